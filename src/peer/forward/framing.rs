//! Length-delimited messages on a byte stream.

use bytes::{Buf, BytesMut};
use prost::Message;
use std::io;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// Maximum message size. It is twice the largest client request or response, which leaves space for
/// the envelope.
const MESSAGE_BYTES_MAX: usize = u32::MAX as usize;
/// Initial size of the read buffer, which decoded messages share.
const BUFFER_BYTES: usize = 64 << 10;
/// Minimum and maximum capacity reserved for one read.
const READ_BYTES_MIN: usize = 4 << 10;
const READ_BYTES_MAX: usize = 1 << 20;
/// Maximum size of a varint length prefix.
const LENGTH_BYTES_MAX: usize = 10;
/// Maximum write buffer capacity retained between sends.
const KEPT_BYTES_MAX: usize = 256 << 10;

/// Reads messages from a stream.
pub(super) struct FrameReader<R> {
    stream: R,
    /// The bytes that have been read but not yet returned as a message.
    buffer: BytesMut,
    /// Number of bytes still missing from the current message.
    missing_bytes: usize,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    pub(super) fn new(stream: R) -> Self {
        Self {
            stream,
            buffer: BytesMut::with_capacity(BUFFER_BYTES),
            missing_bytes: 0,
        }
    }

    /// Reads more data, and returns false at the end of the stream. This is cancel safe.
    pub(super) async fn read(&mut self) -> io::Result<bool> {
        let wanted = self.missing_bytes.clamp(READ_BYTES_MIN, READ_BYTES_MAX);
        self.buffer.reserve(wanted);
        Ok(self.stream.read_buf(&mut self.buffer).await? > 0)
    }

    /// Returns the next message if it has been read completely.
    pub(super) fn next<M: Message + Default>(&mut self) -> io::Result<Option<M>> {
        // Decoding the length advances this slice past the prefix.
        let mut payload = &self.buffer[..];
        let length = match prost::decode_length_delimiter(&mut payload) {
            Ok(length) if length <= MESSAGE_BYTES_MAX => length,
            // The rest of the prefix may still arrive.
            Err(_) if self.buffer.len() < LENGTH_BYTES_MAX => return Ok(None),
            _ => return Err(io::ErrorKind::InvalidData.into()),
        };

        self.missing_bytes = length.saturating_sub(payload.len());
        if self.missing_bytes > 0 {
            return Ok(None);
        }

        let prefix_bytes = self.buffer.len() - payload.len();
        self.buffer.advance(prefix_bytes);
        Ok(Some(M::decode(self.buffer.split_to(length).freeze())?))
    }
}

/// Writes messages to a stream.
pub(super) struct FrameWriter<W> {
    stream: W,
    /// Encoded messages waiting to be sent.
    pub(super) bytes: Vec<u8>,
}

impl<W: AsyncWrite + Unpin> FrameWriter<W> {
    pub(super) fn new(stream: W) -> Self {
        Self {
            stream,
            bytes: Vec::new(),
        }
    }

    /// Writes and flushes the buffered messages.
    pub(super) async fn send(&mut self) -> io::Result<()> {
        self.stream.write_all(&self.bytes).await?;
        self.stream.flush().await?;
        self.bytes.clear();
        if self.bytes.capacity() > KEPT_BYTES_MAX {
            self.bytes = Vec::new();
        }
        Ok(())
    }

    /// Closes the write side of the stream.
    pub(super) async fn end(mut self) -> io::Result<()> {
        self.stream.shutdown().await
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::pb::kvtool::peer::v1::Record;
    use proptest::prelude::*;
    use tokio::runtime::Builder;

    fn record(bytes: usize) -> Record {
        Record {
            key: vec![1; bytes / 2].into(),
            change: vec![2; bytes - bytes / 2].into(),
        }
    }

    /// Writes `bytes` in chunks of `step` bytes.
    async fn trickle(mut stream: impl AsyncWrite + Unpin, bytes: &[u8], step: usize) {
        for some in bytes.chunks(step) {
            stream.write_all(some).await.unwrap();
            tokio::task::yield_now().await;
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(100))]

        #[test]
        fn messages_round_trip_with_any_chunk_size(
            sizes in prop::collection::vec(prop_oneof![0..300_usize, 0..3 * BUFFER_BYTES], 0..20),
            step in prop_oneof![1..20_usize, 1000..200_000_usize],
        ) {
            let mut sent = Vec::new();
            for bytes in &sizes {
                record(*bytes).encode_length_delimited(&mut sent).unwrap();
            }
            let step = step.max(sent.len() / 10_000);
            let (near, far) = tokio::io::duplex(step);
            let receiving = async {
                let (mut inbox, mut received) = (FrameReader::new(far), Vec::new());
                while inbox.read().await.unwrap() {
                    while let Some(record) = inbox.next::<Record>().unwrap() {
                        received.push(record);
                    }
                }
                received
            };
            let runtime = Builder::new_current_thread().build().unwrap();
            let (received, ()) = runtime.block_on(async {
                tokio::join!(receiving, trickle(near, &sent, step))
            });
            prop_assert_eq!(received, sizes.into_iter().map(record).collect::<Vec<_>>());
        }
    }

    #[tokio::test]
    async fn invalid_length_prefix_is_an_error() {
        for (sent, is_error) in [
            (&[0xff; 9][..], false),
            (&[0xff; 10], true),
            (&[0xff, 0xff, 0xff, 0xff, 15], false),
            (&[0x80, 0x80, 0x80, 0x80, 16], true),
            (&[3, 0, 0, 0], true),
        ] {
            let mut inbox = FrameReader::new(sent);
            assert!(inbox.read().await.unwrap());
            assert_eq!(inbox.next::<Record>().is_err(), is_error, "{sent:?}");
        }
    }
}
