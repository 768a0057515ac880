//! The response to a KV call. A large one is encoded while it is sent, and counts against the server's
//! memory until then.

use crate::api::grpc::pairs_body::{HasPairs, PairsBody};
use crate::api::grpc::range_body::Unfolds;
use crate::error::Result;
use crate::memory::{Held, Memory};
use crate::mvcc::{EncodedRange, RangeOutput};
use crate::pb::etcdserverpb::RangeResponse;
use prost::Message;
use std::sync::Arc;
use tonic::Status;

/// A response without a reservation is encoded at once up to this size. The transport then counts it.
const WHOLE_BYTES_MAX: usize = 2 << 20;

/// A response of type `T`.
pub enum Reply<T> {
    /// A message that is encoded at once.
    Whole(T),
    /// A list whose values may still have to be read.
    Listing(Box<EncodedRange>),
    /// Any other large message.
    Pairs(Box<PairsBody>),
}

impl<T> Reply<T> {
    /// Chooses the form of a response. Fails if it has no reservation, and `memory` has no room.
    pub(crate) fn new((response, reserved): Held<T>, memory: &Arc<Memory>) -> Result<Self>
    where
        T: HasPairs,
    {
        if reserved.is_none() {
            let bytes = response.encoded_len();
            if bytes <= WHOLE_BYTES_MAX {
                memory.admit_response(bytes)?;
                return Ok(Self::Whole(response));
            }
        }

        let mut body = PairsBody::new(response)?;
        match reserved {
            Some(reserved) => body.hold(reserved),
            None => {
                let bytes = body.memory_bytes();
                // The memory of a rejected response must be released too.
                let admitted = memory.admit_response(bytes);
                body.hold(Arc::new((memory.queue(bytes), memory.builders(bytes))));
                admitted?;
            }
        }
        Ok(Self::Pairs(body))
    }

    /// Returns the response for tonic. The router puts the body of a large one in its place.
    ///
    /// A large response travels in the extensions of an empty message. `unfolds` is present if the
    /// request has come through the router.
    pub(crate) fn into_tonic(self, unfolds: Option<Unfolds>) -> Result<tonic::Response<T>, Status>
    where
        T: Message + Default,
    {
        let mut response = tonic::Response::new(T::default());
        match self {
            Self::Whole(message) => *response.get_mut() = message,
            Self::Listing(range) => {
                response.extensions_mut().insert(*range);
            }
            // A user of the library may serve the service without the router.
            Self::Pairs(body) if unfolds.is_none() => {
                let message = body.into_message();
                *response.get_mut() =
                    message.map_err(|error| Status::internal(error.to_string()))?;
            }
            Self::Pairs(body) => {
                response.extensions_mut().insert(*body);
            }
        }
        Ok(response)
    }
}

impl From<RangeOutput> for Reply<RangeResponse> {
    fn from(output: RangeOutput) -> Self {
        match output {
            RangeOutput::Whole(response) => Self::Whole(response),
            RangeOutput::Listing(range) => Self::Listing(Box::new(range)),
        }
    }
}
