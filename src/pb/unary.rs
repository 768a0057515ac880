//! Lets all unary methods share one copy of tonic's code.
//!
//! The compiler would generate that code again for each pair of message types. Instead, `build.rs`
//! makes the generated clients and servers call this module, which gives tonic the same pair for
//! every method. No message is copied for that.

use super::codec::{buffer_settings, encode};
use bytes::{Buf, Bytes};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use prost::Message;
use tonic::codec::{BufferSettings, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::server::UnaryService;
use tonic::{Request, Response, Status};

/// A message of any type that is about to be sent.
pub(super) struct Outgoing(Box<dyn FnOnce(&mut EncodeBuf<'_>) + Send + Sync>);

impl Outgoing {
    pub(super) fn new(message: impl Message + 'static) -> Self {
        Self(Box::new(move |buffer| encode(&message, buffer)))
    }
}

/// Encodes any message, and leaves the decoding to the method.
pub(super) struct Codec;

impl tonic::codec::Codec for Codec {
    type Encode = Outgoing;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Codec {
    type Item = Outgoing;
    type Error = Status;

    fn encode(&mut self, message: Outgoing, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        message.0(buffer);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        buffer_settings()
    }
}

impl Decoder for Codec {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}

fn decode<T: Message + Default>(encoded: &mut Bytes) -> Result<T, Status> {
    T::decode(std::mem::take(encoded)).map_err(|error| Status::internal(error.to_string()))
}

/// Decodes the response that a client has received.
pub(super) fn decode_response<T: Message + Default>(
    mut response: Response<Bytes>,
) -> Result<Response<T>, Status> {
    let message = decode(response.get_mut())?;
    Ok(response.map(|_| message))
}

type Responding = BoxFuture<'static, Result<Response<Outgoing>, Status>>;

/// Any unary method of a server.
pub(super) struct Method(Box<dyn FnMut(Request<Bytes>) -> Responding + Send>);

impl Method {
    pub(super) fn new<T, S>(mut method: S) -> Self
    where
        T: Message + Default,
        S: UnaryService<T, Response: Message + 'static, Future: Send + 'static> + Send + 'static,
    {
        Self(Box::new(move |mut request| {
            match decode(request.get_mut()) {
                Ok(message) => {
                    let response = method.call(request.map(|_| message));
                    Box::pin(async move { Ok(response.await?.map(Outgoing::new)) })
                }
                Err(status) => ready(Err(status)).boxed(),
            }
        }))
    }
}

impl UnaryService<Bytes> for Method {
    type Response = Outgoing;
    type Future = Responding;

    fn call(&mut self, request: Request<Bytes>) -> Responding {
        self.0(request)
    }
}
