//! The format of a merged object, which holds consecutive segments. It has three parts:
//!
//! 1. A line such as `kvtool-merged 2 1234`, with the format and the size of the next part.
//! 2. The compressed *table*. For each segment, it has the two lines of the header and a line with
//!    the size of the records. A reader that needs only headers can stop after it.
//! 3. The records of all segments, one after another.
//!
//! The segments are unchanged, so merging needs no key and keeps the chain of hashes.

use super::ArchiveError;
use super::archive::Span;
use super::segment::{FORMAT, Segment};
use bytes::Bytes;
use std::io::{self, Read};

const MAGIC: &str = "kvtool-merged";
/// The limit on the total size of an object's segments, which also limits its table.
pub(super) const BYTES_MAX: u64 = 16 << 20;
const LINE_BYTES_MAX: usize = 64;

/// Returns the pieces of the object that holds `segments`.
pub(super) fn encode(segments: Vec<Segment>) -> io::Result<Vec<Bytes>> {
    let mut table = Vec::new();
    for segment in &segments {
        table.extend(&segment.lines);
        table.extend(format!("{}\n", segment.records.len()).bytes());
    }
    let table = zstd::encode_all(&table[..], zstd::DEFAULT_COMPRESSION_LEVEL)?;

    let line = format!("{MAGIC} {FORMAT} {}\n", table.len());
    let records = segments.into_iter().map(|segment| segment.records);
    let front = [line.into(), table.into()];
    Ok(front.into_iter().chain(records).collect())
}

/// Returns the first line and its length with the line feed, if that is at most `LINE_BYTES_MAX`.
fn first_line(bytes: &[u8]) -> Option<(&str, usize)> {
    let mut head = bytes.iter().take(LINE_BYTES_MAX);
    let length = head.position(|byte| *byte == b'\n')?;
    Some((str::from_utf8(&bytes[..length]).ok()?, length + 1))
}

/// Returns the format of the object that begins with `bytes`, and the position of its table.
fn parse_first_line(bytes: &[u8]) -> Option<(u32, std::ops::Range<usize>)> {
    let (line, start) = first_line(bytes)?;
    let (format, size) = line.strip_prefix(MAGIC)?.trim_start().split_once(' ')?;
    let end = start.checked_add(size.parse().ok()?)?;
    Some((format.parse().ok()?, start..end))
}

/// Returns whether `bytes`, the start of an object, include its whole table. This also holds once
/// they show that the first line is malformed, because reading more would not help.
pub(super) fn has_table(bytes: &[u8]) -> bool {
    bytes.len() >= parse_first_line(bytes).map_or(LINE_BYTES_MAX, |(_, table)| table.end)
}

/// Returns the segments of an object up to the first corrupt header, and an error for that one.
/// Unless `has_records` is set, `bytes` may end after the table, and only the headers are returned.
pub(super) fn decode(
    span: Span,
    bytes: &Bytes,
    has_records: bool,
) -> Vec<Result<Segment, ArchiveError>> {
    let mut segments = Vec::new();
    if let Err(problem) = decode_into(&mut segments, span, bytes, has_records) {
        segments.push(Err(problem));
    }
    segments
}

/// Adds the segments of an object to `segments`, and fails at the first corrupt header. Corrupt
/// records affect only their own segment.
fn decode_into(
    segments: &mut Vec<Result<Segment, ArchiveError>>,
    span: Span,
    bytes: &Bytes,
    has_records: bool,
) -> Result<(), ArchiveError> {
    let object = span.path();
    let corrupt = || ArchiveError::corrupt(&object, "its table is incomplete or malformed");
    let (format, table_range) = parse_first_line(bytes).ok_or_else(corrupt)?;
    if format > FORMAT {
        return Err(ArchiveError::NewerFormat(format));
    }

    let compressed_table = bytes.get(table_range.clone()).ok_or_else(corrupt)?;
    let mut table = Vec::new();
    zstd::Decoder::new(compressed_table)
        .and_then(|decoder| decoder.take(BYTES_MAX * 2).read_to_end(&mut table))
        .map_err(|_| corrupt())?;

    let mut table = Bytes::from(table);
    let mut records = bytes.slice(table_range.end..);
    for number in span.first..=span.last {
        // `parse` expects a single segment, and so returns all that follows the header as its
        // records. Here that is really the rest of the table, which begins with the records' size.
        let mut segment = Segment::parse(&object, number, &table)?;
        table = std::mem::take(&mut segment.records);
        let (size, line_bytes) = first_line(&table).ok_or_else(corrupt)?;
        let size: usize = size.parse().map_err(|_| corrupt())?;
        table = table.slice(line_bytes..);

        if has_records {
            segment.records = records.split_to(size.min(records.len()));
            segments.push(segment.verified(&object));
        } else {
            segments.push(Ok(segment));
        }
    }
    Ok(())
}
