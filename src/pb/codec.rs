//! The protobuf codec for gRPC messages.

use std::marker::PhantomData;
use tonic::Status;
use tonic::codec::{BufferSettings, EncodeBuf, Encoder};
use tonic_prost::ProstDecoder;

/// The initial buffer size, which fits most messages.
const INITIAL_BUFFER_BYTES: usize = 512;
/// Ready messages of a stream are coalesced up to about this size.
const YIELD_THRESHOLD_BYTES: usize = 32 * 1024;

/// Encodes messages of type `T` and decodes messages of type `U`.
pub struct Codec<T, U>(PhantomData<(T, U)>);

/// An encoder that reserves a message's full size before writing it.
pub struct Writer<T>(PhantomData<T>);

impl<T, U> Default for Codec<T, U> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<T, U> tonic::codec::Codec for Codec<T, U>
where
    T: prost::Message + 'static,
    U: prost::Message + Default + 'static,
{
    type Encode = T;
    type Decode = U;
    type Encoder = Writer<T>;
    type Decoder = ProstDecoder<U>;

    fn encoder(&mut self) -> Self::Encoder {
        Writer(PhantomData)
    }

    fn decoder(&mut self) -> Self::Decoder {
        ProstDecoder::default()
    }
}

impl<T: prost::Message> Encoder for Writer<T> {
    type Item = T;
    type Error = Status;

    fn encode(&mut self, message: T, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        encode(&message, buffer);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        buffer_settings()
    }
}

pub(super) fn encode(message: &impl prost::Message, buffer: &mut EncodeBuf<'_>) {
    // Reserving up front avoids copying a large message each time the buffer grows.
    buffer.reserve(message.encoded_len());
    message.encode_raw(buffer);
}

pub(super) fn buffer_settings() -> BufferSettings {
    BufferSettings::new(INITIAL_BUFFER_BYTES, YIELD_THRESHOLD_BYTES)
}
