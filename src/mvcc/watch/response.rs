//! The messages sent on a watch stream.

use crate::error::Error;
use crate::pb::etcdserverpb::WatchResponse;
use crate::pb::mvccpb::Event;
use bytes::Bytes;
use futures_util::{Stream, TryStreamExt};
use prost::Message;
use prost::encoding::message;
use std::future::ready;

/// The protobuf field number of `WatchResponse.events`, its last field.
const EVENTS: u32 = 11;

/// Returns the encoded size of `events` in a response.
pub(super) fn events_len(events: &[Event]) -> usize {
    message::encoded_len_repeated(EVENTS, events)
}

/// A message of a watch stream, or a piece of one.
#[derive(Debug)]
pub(crate) enum WatchPiece {
    Whole(WatchOutput),
    /// A response without its events, and the encoded size of those.
    Head(WatchResponse, usize),
    /// Further events of that response.
    Events {
        events: Vec<Event>,
        is_last: bool,
    },
}

/// Joins the pieces of each message, for a caller that needs it in memory as a whole.
pub(crate) fn join(
    pieces: impl Stream<Item = Result<WatchPiece, Error>>,
) -> impl Stream<Item = Result<WatchOutput, Error>> {
    let mut response = WatchResponse::default();
    pieces.try_filter_map(move |piece| {
        ready(Ok(match piece {
            WatchPiece::Whole(output) => Some(output),
            WatchPiece::Head(head, _) => {
                response = head;
                None
            }
            WatchPiece::Events { events, is_last } => {
                response.events.extend(events);
                is_last.then(|| WatchOutput::Own(std::mem::take(&mut response)))
            }
        }))
    })
}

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
}

#[cfg(test)]
impl From<WatchOutput> for WatchResponse {
    fn from(output: WatchOutput) -> Self {
        output.into_response().expect("an encoded response")
    }
}
