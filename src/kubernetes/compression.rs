//! The frame in which kube-apiserver 1.38 can compress a value, before it encrypts it.
//!
//! | Bytes | Content |
//! |---|---|
//! | 4 | [`MAGIC`] |
//! | 1 | The algorithm |
//! | 4 | The CRC32C of all other bytes, little-endian |
//! | the rest | For algorithm 0, the value. For 1, its length as a varint, and a raw DEFLATE stream. |

use flate2::{Decompress, FlushDecompress, Status};
use std::borrow::Cow;

pub(super) const MAGIC: &[u8] = b"\0k8s";
const STORED: u8 = 0;
const DEFLATE: u8 = 1;
/// Maximum size of an expanded value. kube-apiserver compresses none above 1.5 MiB.
const EXPANDED_BYTES_MAX: usize = 8 << 20;

const CORRUPT: &str = "the compressed value is corrupt";

/// Returns the value in a frame, or the reason why it cannot be read.
pub(super) fn expand(frame: &[u8]) -> Result<Cow<'_, [u8]>, &'static str> {
    // The head is the magic number and the algorithm.
    let (head, rest) = frame.split_first_chunk::<5>().ok_or(CORRUPT)?;
    let (checksum, mut body) = rest.split_first_chunk().ok_or(CORRUPT)?;
    if u32::from_le_bytes(*checksum) != crc32c::crc32c_append(crc32c::crc32c(head), body) {
        return Err(CORRUPT);
    }

    match head[MAGIC.len()] {
        STORED => return Ok(body.into()),
        DEFLATE => {}
        _ => return Err("the value is compressed with an algorithm that kvtool does not know"),
    }

    let length = prost::decode_length_delimiter(&mut body).map_err(|_| CORRUPT)?;
    if length > EXPANDED_BYTES_MAX {
        return Err("the compressed value expands to more than 8 MiB");
    }

    // `decompress_vec` fills only the vector's capacity. That has one spare byte, so that a stream
    // that is longer than `length` is noticed.
    let mut plain = Vec::with_capacity(length + 1);
    let mut stream = Decompress::new(false);
    let status = stream.decompress_vec(body, &mut plain, FlushDecompress::Finish);
    let is_whole = plain.len() == length && stream.total_in() == body.len() as u64;
    match status {
        Ok(Status::StreamEnd) if is_whole => Ok(plain.into()),
        _ => Err(CORRUPT),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::kubernetes::{Decoded, decode, secrets};
    use flate2::Compression;
    use flate2::write::DeflateEncoder;
    use std::io::Write;

    const SECRET: &[u8] = br#"{"apiVersion":"v1","kind":"Secret","data":{"a":"Yg=="}}"#;

    fn frame(algorithm: u8, body: &[u8]) -> Vec<u8> {
        let head = [MAGIC, &[algorithm]].concat();
        let checksum = crc32c::crc32c(&[&head[..], body].concat());
        [&head[..], &checksum.to_le_bytes(), body].concat()
    }

    fn deflated(length: usize, plain: &[u8]) -> Vec<u8> {
        let mut body = Vec::new();
        prost::encode_length_delimiter(length, &mut body).unwrap();
        let mut encoder = DeflateEncoder::new(body, Compression::fast());
        encoder.write_all(plain).unwrap();
        encoder.finish().unwrap()
    }

    #[test]
    fn framed_secret_is_decoded_and_hidden() {
        let body = deflated(SECRET.len(), SECRET);
        for frame in [frame(STORED, SECRET), frame(DEFLATE, &body)] {
            assert_eq!(decode(&frame), decode(SECRET));
            assert!(secrets::may_reveal(b"/other", &frame));
        }
    }

    #[test]
    fn unreadable_frame_is_withheld() {
        let body = deflated(SECRET.len(), SECRET);
        let mut flipped = frame(STORED, SECRET);
        flipped[6] ^= 1;
        for (frame, reason) in [
            (MAGIC.to_vec(), "corrupt"),
            (flipped, "corrupt"),
            (frame(DEFLATE, &body[..body.len() - 2]), "corrupt"),
            (frame(DEFLATE, &[&body[..], b"x"].concat()), "corrupt"),
            (
                frame(DEFLATE, &deflated(SECRET.len() + 1, SECRET)),
                "corrupt",
            ),
            (frame(DEFLATE, &deflated(10, &[b' '; 1 << 16])), "corrupt"),
            (
                frame(DEFLATE, &deflated(EXPANDED_BYTES_MAX + 1, b"")),
                "8 MiB",
            ),
            (frame(2, SECRET), "algorithm"),
            (frame(STORED, &frame(STORED, SECRET)), "not an object"),
        ] {
            let decoded = decode(&frame).unwrap();
            assert!(matches!(decoded, Decoded::Envelope(_)), "{reason}");
            assert!(decoded.summary().contains(reason), "{}", decoded.summary());
            assert!(secrets::may_reveal(b"/other", &frame));
        }
    }
}
