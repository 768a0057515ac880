//! Compresses the chunks of blobs (ADR 6).
//!
//! A chunk that is shorter than the part of the value that it holds is a zstd frame with a checksum.
//! The records in `c` and `h` keep the length of the value, so they are the same either way.

use crate::error::{Error, Result};
use bytes::{BufMut, Bytes, BytesMut};
use std::cell::RefCell;
use std::sync::LazyLock;
use zstd::zstd_safe::{
    CCtx, CParameter, DCtx, DDict, ResetDirective, WriteBuf, get_frame_content_size,
};

/// A zstd dictionary of what Kubernetes' objects have in common. Stored chunks cannot be expanded
/// without it, so it is part of format 6 and must never change.
const DICTIONARY: &[u8] = include_bytes!("dictionary.zstd");
/// Level 5 would save a twelfth more, in over twice the time. zstd copies its tables for each chunk
/// above 16 KiB, so they are set smaller than the level's default. That does not worsen the ratio.
const PARAMETERS: [CParameter; 4] = [
    CParameter::CompressionLevel(3),
    CParameter::HashLog(14),
    CParameter::ChainLog(13),
    CParameter::ChecksumFlag(true),
];
/// A chunk is compressed only if that saves at least `1 / SAVING_PART_MIN` of its length.
const SAVING_PART_MIN: usize = 8;
/// A compressed chunk is padded to `1 / RATIO_MAX` of its original length. Quotas count the stored
/// bytes, so this limits the size of a snapshot of an instance that keeps to its quota.
const RATIO_MAX: usize = 16;
/// The start of a frame that zstd skips. Its length follows in four bytes.
const SKIPPABLE_FRAME: u32 = 0x184D_2A50;
const SKIPPABLE_HEADER_BYTES: usize = 8;
/// The number of bytes that are sampled to decide whether a chunk looks random.
const PROBES: usize = 128;
/// A chunk looks random if its sample has more distinct bytes than this. Random data has about 100,
/// and base64 at most 64.
const DISTINCT_PROBES_MAX: usize = 80;

static EXPANSION_DICTIONARY: LazyLock<DDict> = LazyLock::new(|| DDict::create(DICTIONARY));

thread_local! {
    static COMPRESSOR: RefCell<CCtx<'static>> = RefCell::new(compressor());
    static EXPANDER: RefCell<DCtx<'static>> = RefCell::new(DCtx::create());
}

fn compressor() -> CCtx<'static> {
    let mut context = CCtx::create();
    for parameter in PARAMETERS {
        context.set_parameter(parameter).expect("a valid parameter");
    }
    context
        .load_dictionary(DICTIONARY)
        .expect("memory for the dictionary");
    context
}

/// Returns the form in which `chunk` is stored, which is `chunk` itself unless compression pays off.
pub(crate) fn compress(chunk: Bytes) -> Bytes {
    if looks_random(&chunk) {
        return chunk;
    }

    let bytes_max = chunk.len() - chunk.len().div_ceil(SAVING_PART_MIN);
    let mut frame = Vec::with_capacity(bytes_max);
    let written = COMPRESSOR.with_borrow_mut(|context| {
        // If the previous frame on this thread did not fit in its buffer, the context is still in
        // the middle of it.
        context.reset(ResetDirective::SessionOnly)?;
        context.compress2(&mut frame, &chunk)
    });

    pad(&mut frame, chunk.len() / RATIO_MAX);

    if written.is_err() || frame.len() > bytes_max {
        return chunk;
    }
    // A copy does not keep the unused capacity alive.
    Bytes::copy_from_slice(&frame)
}

/// Extends `frame` to `bytes_min` with a frame that zstd skips, unless so little is missing that
/// the header of that frame would fill it.
fn pad(frame: &mut Vec<u8>, bytes_min: usize) {
    let padding = bytes_min.saturating_sub(frame.len());
    if padding <= SKIPPABLE_HEADER_BYTES {
        return;
    }

    frame.put_u32_le(SKIPPABLE_FRAME);
    frame.put_u32_le((padding - SKIPPABLE_HEADER_BYTES) as u32);
    // The padding is random, because the storage engine would compress zeros in some of its files
    // and not in others.
    let start = frame.len();
    frame.put_bytes(0, padding - SKIPPABLE_HEADER_BYTES);
    rand::fill(&mut frame[start..]);
}

/// Recognizes encrypted and compressed data in far less time than zstd would.
fn looks_random(chunk: &[u8]) -> bool {
    let mut is_seen = [false; 256];
    let step = (chunk.len() / PROBES) | 1;
    for byte in chunk.iter().step_by(step).take(PROBES) {
        is_seen[usize::from(*byte)] = true;
    }
    is_seen.into_iter().filter(|is_seen| *is_seen).count() > DISTINCT_PROBES_MAX
}

/// Returns whether `stored` can be a form of a chunk of `len_bytes`, without expanding it.
pub(crate) fn is_form_of(stored: &[u8], len_bytes: usize) -> bool {
    if stored.len() >= len_bytes {
        return stored.len() == len_bytes;
    }
    let announced = get_frame_content_size(stored).ok().flatten();
    announced == Some(len_bytes as u64)
}

/// Returns the chunk of `len_bytes` that is stored as `stored`.
pub(crate) fn expand(stored: Bytes, len_bytes: usize) -> Result<Bytes> {
    if stored.len() == len_bytes {
        return Ok(stored);
    }
    let mut chunk = Vec::with_capacity(len_bytes);
    expand_frame(&stored, len_bytes, &mut chunk)?;
    Ok(chunk.into())
}

/// Like [`expand`], but appends the chunk to `out`. After an error, the end of `out` is undefined.
pub(crate) fn expand_into(stored: &[u8], len_bytes: usize, out: &mut BytesMut) -> Result<()> {
    if stored.len() == len_bytes {
        out.put_slice(stored);
        return Ok(());
    }
    let start = out.len();
    out.put_bytes(0, len_bytes);
    expand_frame(stored, len_bytes, &mut out[start..])
}

fn expand_frame(frame: &[u8], len_bytes: usize, out: &mut (impl WriteBuf + ?Sized)) -> Result<()> {
    if is_form_of(frame, len_bytes) {
        let written = EXPANDER.with_borrow_mut(|context| {
            context.decompress_using_ddict(out, frame, &EXPANSION_DICTIONARY)
        });
        if written == Ok(len_bytes) {
            return Ok(());
        }
    }
    Err(Error::CorruptRecord {
        subspace: 'b',
        detail: "blob chunk has the wrong length or checksum",
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bench::samples::{Resource, samples};
    use crate::mvcc::keyspace::{BLOB_CHUNK_BYTES, BLOB_THRESHOLD_BYTES};
    use rand::{RngExt, SeedableRng, rngs::SmallRng};

    /// Returns the stored size of `chunk`, after checking that it expands again.
    fn stored_bytes(chunk: &Bytes) -> usize {
        let stored = compress(chunk.clone());
        assert_eq!(expand(stored.clone(), chunk.len()).as_ref(), Ok(chunk));
        let mut out = BytesMut::from("head");
        expand_into(&stored, chunk.len(), &mut out).unwrap();
        assert!(out == [b"head", &chunk[..]].concat());
        stored.len()
    }

    #[test]
    fn dictionary_is_that_of_format_6() {
        assert_eq!(crc32c::crc32c(DICTIONARY), 0xA973_7AE7);
    }

    /// The samples had no part in training the dictionary. Without it, they would take 0.28.
    #[test]
    fn pods_take_less_than_a_sixth() {
        let pods = samples(Resource::Pod);
        let stored: usize = pods.iter().map(stored_bytes).sum();
        assert!(stored * 6 < pods.iter().map(Bytes::len).sum(), "{stored}");
    }

    #[test]
    fn chunks_of_any_content_expand_again_and_have_a_limited_ratio() {
        let mut rng = SmallRng::seed_from_u64(1);
        let edges = [1, 9, BLOB_THRESHOLD_BYTES + 1, BLOB_CHUNK_BYTES];
        let lengths = edges.into_iter().chain((0..30).map(|it| 17 + it * it * 13));
        for length in lengths {
            // zstd gives up on 128 symbols, so the next chunk also tests the context after a failure.
            for symbols in [1_u16, 128, 2, 16, 256] {
                let byte = |_| rng.random_range(0..symbols) as u8;
                let stored = stored_bytes(&Bytes::from_iter((0..length).map(byte)));
                assert!(stored + SKIPPABLE_HEADER_BYTES >= length / RATIO_MAX);
                match symbols {
                    128.. => assert_eq!(stored, length),
                    _ => assert!(length < 1000 || stored < length * 3 / 4),
                }
            }
        }
    }

    #[test]
    fn padding_cannot_be_compressed_away() {
        let stored = [(); 10].map(|()| compress(vec![0; 16_000].into())).concat();
        assert!(zstd::bulk::compress(&stored, 3).unwrap().len() > stored.len() * 9 / 10);
    }

    #[test]
    fn corrupt_frame_never_expands_to_another_value() {
        let pod = &samples(Resource::Pod)[0];
        let stored = compress(pod.clone());
        assert!(stored.len() < pod.len());
        for at in 0..stored.len() {
            let mut changed = stored.to_vec();
            changed[at] ^= 1 << (at % 8);
            assert!(!expand(changed.into(), pod.len()).is_ok_and(|it| it != pod));
            assert!(expand(stored.slice(..at), pod.len()).is_err());
        }
        assert!(expand(stored, pod.len() + 1).is_err());
    }
}
