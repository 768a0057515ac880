//! Appends, finds and reads segments, whether they are single or merged.
//!
//! A merged object is created before its single segments are deleted. So a reader that misses a
//! single segment finds it in a later listing of the merged objects.

use super::archive::{BASES, INDEX, LOG, MERGED, Span, path};
use super::segment::{Base, HEADER_BYTES_MAX, Header, Segment};
use super::{Archive, ArchiveError, merged};
use bytes::Bytes;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use object_store::{GetResult, GetResultPayload, PutPayload};
use std::cmp::Reverse;
use std::collections::HashMap;
use std::io::Read;
use std::ops::RangeInclusive;
use std::pin::pin;

pub(super) const REQUESTS_AT_ONCE: usize = 16;
/// The number of merged objects that are examined in the search for the one that holds a segment.
const CANDIDATES_MAX: usize = 8;

type Result<T> = std::result::Result<T, ArchiveError>;
/// A range of segment numbers.
type Numbers = RangeInclusive<u64>;

impl Archive {
    /// Stores a segment. Returns `false` if another one has its number. It is safe to repeat.
    pub(super) async fn append(&self, header: &Header, segment: PutPayload) -> Result<bool> {
        if header.base.is_some() {
            self.add_to_index(header.number).await?;
        }

        let object = path(LOG, header.number);
        if self.put_if_absent(&object, segment).await? {
            return Ok(true);
        }

        // The existing segment may be this very one, stored by an attempt whose response was lost.
        Ok(self.single_header(header.number).await?.hash == header.hash)
    }

    pub(super) async fn add_to_index(&self, number: u64) -> Result<()> {
        let entry = path(INDEX, number);
        self.put_if_absent(&entry, PutPayload::new()).await?;
        Ok(())
    }

    /// Returns whether a merged object holds the segment `number` or a later one.
    ///
    /// A backup asks this after an append. Suppose that it pauses before it writes segment 100, and
    /// that another backup takes over, writes 100 to 300 and merges them. The merge deletes the
    /// single segment 100, so the first backup's append succeeds although it has been overtaken.
    pub(super) async fn is_merged_up_to(&self, number: u64) -> Result<bool> {
        Ok(!self.list_merged(number).await?.is_empty())
    }

    /// Lists the merged objects that end at the segment `first` or later, with their sizes. It also
    /// updates the cache of merged objects, from which `locate` chooses.
    pub(super) async fn list_merged(&self, first: u64) -> Result<Vec<(Span, u64)>> {
        let details = |object: object_store::ObjectMeta| {
            Some((Span::of(object.location.as_ref())?, object.size))
        };
        let objects = self.list(MERGED, first, details).await?;
        let objects = Vec::from_iter(objects.into_iter().filter_map(|(_, object)| object));

        // The cache is keyed by last segments. Its entries from `first` on are dropped, so that
        // objects that have been pruned since an earlier listing are forgotten.
        let mut known = self.merged.lock();
        known.split_off(&first);
        known.extend(objects.iter().map(|(span, _)| (span.last, *span)));
        Ok(objects)
    }

    /// Lists all objects with segments from `first` on, with their sizes. They are in order, and a
    /// merged one precedes the single segments that it holds.
    pub(super) async fn spans(&self, first: u64) -> Result<Vec<(Span, u64)>> {
        let singles = self
            .list(LOG, first, |object| object.size)
            .await?
            .into_iter();
        let mut spans = Vec::from_iter(singles.map(|(number, size)| (Span::single(number), size)));
        spans.extend(self.list_merged(first).await?);
        spans.sort_unstable_by_key(|(span, _)| (span.first, Reverse(span.last)));
        Ok(spans)
    }

    /// Returns whether `base` and its segments up to the number `last` exist.
    pub(super) async fn has_all_from(&self, base: &Base, last: u64) -> Result<bool> {
        let first = base.first_segment;
        Ok(self.has(&base.object.as_str().into()).await?
            && gaps(&self.spans(first).await?, first..=last).is_empty())
    }

    /// Returns the names of the bases and the log's objects from the segment `first` on. Each comes
    /// with its stamp: a text of its size, modification time and ETag, which changes when the
    /// object is altered.
    pub(super) async fn stamps(&self, first: u64) -> Result<HashMap<String, String>> {
        let stamp = |object: object_store::ObjectMeta| {
            let stamp = format!(
                "{} {} {:?}",
                object.size, object.last_modified, object.e_tag
            );
            (object.location.into(), stamp)
        };

        let mut stamps = HashMap::new();
        for folder in [BASES, MERGED, LOG] {
            let listed = self.list(folder, first, stamp).await?;
            stamps.extend(listed.into_iter().map(|(_, stamp)| stamp));
        }
        Ok(stamps)
    }

    /// Returns the objects from which `numbers` are read, each with the numbers that it supplies.
    ///
    /// This makes no request. A segment that no cached merged object holds is taken to be single,
    /// and `request` finds the merged object if that turns out to be wrong.
    pub(super) fn locate(&self, numbers: Numbers) -> impl Iterator<Item = (Span, Numbers)> {
        let (mut next, end) = numbers.into_inner();
        std::iter::from_fn(move || {
            if next > end {
                return None;
            }

            let first = next;
            let known = self.merged.lock();
            // The cache is ordered by last segments, so the first object that ends at `first` or
            // later usually holds it. But objects overlap if two programs have merged at once: with
            // 20-30 and 10-40, segment 15 is only in the second. So a few more are tried.
            let mut candidates = known
                .range(first..)
                .take(CANDIDATES_MAX)
                .map(|(_, span)| *span);
            let span = candidates.find(|span| span.first <= first);
            let span = span.unwrap_or(Span::single(first));
            next = span.last.saturating_add(1);
            Some((span, first..=span.last.min(end)))
        })
    }

    /// Requests an object, or the merged one that has replaced it.
    async fn request(&self, span: Span) -> Result<(Span, GetResult)> {
        match self.get(&span.path()).await {
            Err(missing @ ArchiveError::Missing(_)) if !span.is_merged() => {
                let mut merged = self.list_merged(span.last).await?.into_iter();
                let holder = merged.find(|(candidate, _)| candidate.first <= span.first);
                let (span, _) = holder.ok_or(missing)?;
                Ok((span, self.get(&span.path()).await?))
            }
            response => Ok((span, response?)),
        }
    }

    /// Reads the header of a segment that is too new to be merged.
    pub(super) async fn single_header(&self, number: u64) -> Result<Header> {
        let span = Span::single(number);
        let bytes = read_headers(span, self.get(&span.path()).await?).await?;
        Ok(Segment::parse(span.path(), number, &bytes)?.header)
    }

    pub(super) async fn header(&self, number: u64) -> Result<Header> {
        let header = pin!(self.headers(number..=number)).try_next().await?;
        header.ok_or_else(|| ArchiveError::Missing(path(LOG, number).into()))
    }

    /// Reads the headers of segments in order.
    pub(super) fn headers(&self, numbers: Numbers) -> impl Stream<Item = Result<Header>> {
        let read = move |(span, wanted)| async move {
            let (span, response) = self.request(span).await?;
            Ok((span, wanted, read_headers(span, response).await?))
        };
        let objects = stream::iter(self.locate(numbers)).map(read);
        let objects = objects.buffered(REQUESTS_AT_ONCE);
        split(objects, Extent::Headers).map_ok(|segment| segment.header)
    }

    /// Reads segments in order, and compares them with their hashes. The requests overlap, but only
    /// one object is in memory at a time.
    pub(super) fn segments(&self, numbers: Numbers) -> impl Stream<Item = Result<Segment>> {
        self.read(self.locate(numbers))
    }

    /// Like [`segments`](Self::segments), but for objects that the caller has chosen.
    pub(super) fn read(
        &self,
        objects: impl IntoIterator<Item = (Span, Numbers)>,
    ) -> impl Stream<Item = Result<Segment>> {
        let request = move |(span, wanted)| async move { Ok((self.request(span).await?, wanted)) };
        let responses = stream::iter(objects).map(request);
        let read = |((span, response), wanted)| async move {
            Ok((span, wanted, read_body(response).await?))
        };
        let objects = responses.buffered(REQUESTS_AT_ONCE).and_then(read);
        split(objects, Extent::Whole)
    }
}

/// How much of each object has been read.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    Headers,
    Whole,
}

/// Returns the wanted segments of each object.
fn split(
    objects: impl Stream<Item = Result<(Span, Numbers, Bytes)>>,
    extent: Extent,
) -> impl Stream<Item = Result<Segment>> {
    let has_records = extent == Extent::Whole;
    let segments = objects.map_ok(move |(span, wanted, bytes)| {
        let segments = if span.is_merged() {
            merged::decode(span, &bytes, has_records)
        } else {
            vec![match Segment::parse(span.path(), span.first, &bytes) {
                Ok(segment) if has_records => segment.verified(span.path()),
                parsed => parsed,
            }]
        };

        // Parsing stops at a corrupt header, whose error is then the last entry. Suppose that the
        // object holds 10 to 30, header 15 is corrupt, and the caller wants 20 to 25. It would get
        // neither segments nor an error, so the range is extended back to 15.
        let last_parsed = (segments.len() as u64 - 1).saturating_add(span.first);
        let wanted = last_parsed.min(*wanted.start())..=*wanted.end();
        let numbered = (span.first..=span.last).zip(segments);
        let numbered = numbered.filter(move |(number, _)| wanted.contains(number));
        stream::iter(numbered.map(|(_, segment)| segment))
    });
    segments.try_flatten()
}

/// Reads as much of an object as its headers take.
async fn read_headers(span: Span, response: GetResult) -> Result<Bytes> {
    let mut chunks = response.into_stream();
    let mut bytes = Vec::new();
    let mut lines = 0;
    while let Some(chunk) = chunks.try_next().await? {
        lines += chunk.iter().filter(|byte| **byte == b'\n').take(2).count();
        bytes.extend_from_slice(&chunk);

        // A merged object begins with a table of its headers. A single segment has its header in
        // its first two lines.
        let has_all = if span.is_merged() {
            merged::has_table(&bytes)
        } else {
            lines >= 2 || bytes.len() >= HEADER_BYTES_MAX
        };
        if has_all {
            break;
        }
    }
    Ok(bytes.into())
}

/// Reads a response into a buffer that this thread allocates. This blocks for a file.
async fn read_body(response: GetResult) -> Result<Bytes> {
    let GetResultPayload::File(mut file, path) = response.payload else {
        return Ok(response.bytes().await?);
    };
    let mut bytes = Vec::new();
    match file.read_to_end(&mut bytes) {
        Ok(_) => Ok(bytes.into()),
        Err(error) => Err(ArchiveError::store(format!("{}: {error}", path.display()))),
    }
}

/// Returns the ranges of `numbers` that none of the ordered `spans` holds.
pub(super) fn gaps(spans: &[(Span, u64)], numbers: Numbers) -> Vec<Numbers> {
    let (mut next, last) = numbers.into_inner();
    let mut gaps = Vec::new();
    for (span, _) in spans.iter().filter(|(span, _)| span.first <= last) {
        if span.first > next {
            gaps.push(next..=span.first - 1);
        }
        next = next.max(span.last + 1);
    }
    if next <= last {
        gaps.push(next..=last);
    }
    gaps
}

/// Returns the error for a gap in the log.
pub(super) fn missing(gap: &Numbers) -> ArchiveError {
    let first = path(LOG, *gap.start());
    let last = path(LOG, *gap.end());
    if first == last {
        return ArchiveError::Missing(first.into());
    }
    ArchiveError::Missing(format!("{first} to {last} (single or in {MERGED}/)"))
}

/// Checks one link in the chain of hashes: fails unless `header` names `previous` as the hash of
/// its predecessor. Even then, it sets `previous` to the hash of `header` for the next call.
pub(super) fn follow_chain(previous: &mut String, header: &Header) -> Result<()> {
    let is_successor = *previous == header.previous;
    previous.clone_from(&header.hash);
    if is_successor {
        return Ok(());
    }
    let reason =
        "it does not continue the segment before it, so one of them is from another archive";
    Err(ArchiveError::corrupt(path(LOG, header.number), reason))
}
