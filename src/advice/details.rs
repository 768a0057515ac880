//! The metadata that accompanies the texts of a status or an error. etcd's clients read only those
//! texts.

use super::Details;
use prost::Message;
use tonic::metadata::{MetadataMap, MetadataValue};

const HEADER: &str = "kvtool-details-bin";

impl Details {
    /// Returns what a server has sent, which is empty for etcd.
    pub(crate) fn of(metadata: &MetadataMap) -> Self {
        let bytes = metadata
            .get_bin(HEADER)
            .and_then(|value| value.to_bytes().ok());
        let details = bytes.and_then(|bytes| Self::decode(bytes).ok());
        details.unwrap_or_default()
    }

    pub(crate) fn add_to(&self, metadata: &mut MetadataMap) {
        if *self != Self::default() {
            metadata.insert_bin(HEADER, MetadataValue::from_bytes(&self.encode_to_vec()));
        }
    }
}
