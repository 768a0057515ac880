//! The messages sent on a watch stream.

use crate::pb::etcdserverpb::WatchResponse;
use bytes::{BufMut, Bytes};
use prost::Message;
use prost::encoding::int64;

/// The protobuf field number of `WatchResponse.watch_id`.
const WATCH_ID: u32 = 2;

/// One message of a watch stream.
#[derive(Debug, Clone)]
pub enum WatchOutput {
    /// A response for a single watcher or stream.
    Own(WatchResponse),
    /// Events encoded once for all watchers that receive them.
    Shared {
        /// The receiving watcher.
        watch_id: i64,
        /// The encoded [`WatchResponse`], without a watch ID.
        response: Bytes,
    },
}

impl WatchOutput {
    /// Converts the message to a [`WatchResponse`].
    ///
    /// # Errors
    ///
    /// Fails if the shared bytes are not a valid `WatchResponse`.
    pub fn into_response(self) -> Result<WatchResponse, prost::DecodeError> {
        match self {
            Self::Own(response) => Ok(response),
            Self::Shared { watch_id, response } => Ok(WatchResponse {
                watch_id,
                ..WatchResponse::decode(response)?
            }),
        }
    }

    /// Encodes the message as a [`WatchResponse`].
    ///
    /// # Errors
    ///
    /// Fails if `buffer` is too small for an `Own` response.
    pub fn encode(&self, buffer: &mut impl BufMut) -> Result<(), prost::EncodeError> {
        match self {
            Self::Own(response) => response.encode(buffer),
            Self::Shared { watch_id, response } => {
                // Protobuf fields may appear in any order.
                int64::encode(WATCH_ID, watch_id, buffer);
                buffer.put_slice(response);
                Ok(())
            }
        }
    }
}

#[cfg(test)]
impl From<WatchOutput> for WatchResponse {
    fn from(output: WatchOutput) -> Self {
        let mut bytes = Vec::new();
        let read = output.encode(&mut bytes).map(|()| Self::decode(&*bytes));
        match read {
            Ok(Ok(response)) => response,
            other => panic!("{other:?}"),
        }
    }
}
