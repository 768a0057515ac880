//! Converts configurations and errors to and from protobuf messages.

use crate::pb::kvtool::data::v1 as pb;
use crate::shard::{Configuration, DataError};
use prost::Message;
use prost_types::Any;
use tonic::Status;

/// The gRPC header with the ID of a sharded service.
pub(crate) const SERVICE_HEADER: &str = "kvtool-shard-service";

const BAD_NODE_TYPE: &str = "type.googleapis.com/kvtool.data.v1.BadNode";

/// `google.rpc.Status`, the standard form of a status with details.
#[derive(Clone, PartialEq, Message)]
struct RichStatus {
    #[prost(int32, tag = "1")]
    code: i32,
    #[prost(string, tag = "2")]
    message: String,
    #[prost(message, repeated, tag = "3")]
    details: Vec<Any>,
}

impl From<DataError> for Status {
    fn from(error: DataError) -> Self {
        if let DataError::Shard(error) = error {
            return error.into();
        }

        let code = error.code();
        let message = error.to_string();
        let DataError::BadNode(bad_node) = error else {
            return Self::new(code, message);
        };

        let details = RichStatus {
            code: code as i32,
            message: message.clone(),
            details: vec![Any {
                type_url: BAD_NODE_TYPE.to_owned(),
                value: bad_node.encode_to_vec(),
            }],
        };
        Self::with_details(code, message, details.encode_to_vec().into())
    }
}

/// Returns the owner that a shard node has named in its error, if any.
pub fn bad_node(status: &Status) -> Option<pb::BadNode> {
    let details = RichStatus::decode(status.details()).ok()?.details;
    let found = details.iter().find(|any| any.type_url == BAD_NODE_TYPE)?;
    pb::BadNode::decode(&found.value[..]).ok()
}

impl From<&Configuration> for pb::Configuration {
    fn from(known: &Configuration) -> Self {
        let groups = known.groups.iter().map(|(name, urls)| pb::Group {
            name: name.clone(),
            urls: urls.clone(),
        });
        let partitions = known
            .ranges()
            .into_iter()
            .map(|(partition, end)| pb::Partition {
                id: partition.id,
                start: partition.start.clone(),
                end: end.cloned().unwrap_or_default(),
                group: partition.group.clone(),
                since: partition.since,
            });
        let change = known.change.as_ref().map(|change| change.task.to_string());

        Self {
            number: known.number,
            groups: groups.collect(),
            partitions: partitions.collect(),
            change: change.unwrap_or_default(),
        }
    }
}
