//! Replaces runs of single segments with merged objects.

use super::archive::{BASES, INDEX, LOG, Span, path};
use super::{Archive, ArchiveError, merged};
use futures_util::TryStreamExt;

/// A merged object holds this many segments, unless they are large or a base ends their run.
pub(super) const SEGMENTS_MAX: u64 = 128;
const SEGMENTS_MIN: u64 = 4;
/// The newest segments stay single, because backups look for them by name.
const TAIL_SEGMENTS: u64 = 16;

type Result<T> = std::result::Result<T, ArchiveError>;

/// A merged object that is to replace single segments.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Merge {
    pub(super) span: Span,
    /// Whether an interrupted run has created the object.
    exists: bool,
}

/// Returns the merges of the segments from `first` on, and where the next search can begin.
pub(super) async fn plan(archive: &Archive, first: u64) -> Result<(Vec<Merge>, u64)> {
    let spans = archive.spans(first).await?;
    let index = archive.numbers(INDEX, first).await?;
    Ok(divide(
        &spans,
        &index,
        &archive.numbers(BASES, first).await?,
        first,
    ))
}

/// The segments in the `index` stay single, because every command reads their headers. The first
/// segments of the `bases` begin an object, so that no loss before a base affects the states after it.
fn divide(spans: &[(Span, u64)], index: &[u64], bases: &[u64], first: u64) -> (Vec<Merge>, u64) {
    let newest = spans.last().map_or(0, |(span, _)| span.last);
    let (mut merges, mut cover) = (Vec::<Merge>::new(), Span::single(0));
    // The current run has the segments from `start` up to, but without, `next`.
    let (mut start, mut next, mut run_bytes) = (first, first, 0);
    for &(span, bytes) in spans {
        if span.last <= cover.last {
            if !span.is_merged() && merges.last().is_none_or(|it| it.span != cover) {
                let (span, exists) = (cover, true);
                merges.push(Merge { span, exists });
            }
            continue;
        }
        let stays = span.is_merged()
            || bytes > merged::BYTES_MAX / SEGMENTS_MIN
            || index.binary_search(&span.first).is_ok();
        let is_full = next - start == SEGMENTS_MAX || run_bytes + bytes > merged::BYTES_MAX;
        if stays || is_full || span.first != next || bases.binary_search(&span.first).is_ok() {
            if next - start >= SEGMENTS_MIN {
                let (first, last, exists) = (start, next - 1, false);
                let span = Span { first, last };
                merges.push(Merge { span, exists });
            }
            (start, run_bytes) = (span.first, 0);
        }
        if !span.is_merged() && span.first + TAIL_SEGMENTS > newest {
            break;
        }
        (next, run_bytes) = (span.last + 1, run_bytes + bytes);
        if stays {
            (start, run_bytes) = (next, 0);
        }
        if span.is_merged() {
            cover = span;
        }
    }
    (merges, start)
}

impl Merge {
    /// Creates the object, and then deletes the single segments.
    pub(super) async fn run(&self, archive: &Archive) -> Result<()> {
        let Self { span, exists } = *self;
        let numbers = span.first..=span.last;
        if exists || !self.create(archive).await? {
            let segments = archive.read([(span, numbers.clone())]);
            segments.try_for_each(async |_| Ok(())).await?;
        }
        let singles = numbers.map(|number| path(LOG, number));
        archive.delete(singles.collect(), || ()).await
    }

    async fn create(&self, archive: &Archive) -> Result<bool> {
        let segments = archive.segments(self.span.first..=self.span.last);
        let pieces = merged::encode(segments.try_collect().await?);
        let pieces = pieces.map_err(|error| ArchiveError::Store(error.to_string()))?;
        let payload = pieces.into_iter().collect();
        archive.put_if_absent(&self.span.path(), payload).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn singles(numbers: impl IntoIterator<Item = u64>, bytes: u64) -> Vec<(Span, u64)> {
        let spans = numbers.into_iter().map(Span::single);
        spans.map(|span| (span, bytes)).collect()
    }

    fn divided(spans: &[(Span, u64)], index: &[u64]) -> (Vec<(u64, u64, bool)>, u64) {
        let (merges, next) = divide(spans, index, &[190], 0);
        let merges = merges
            .iter()
            .map(|it| (it.span.first, it.span.last, it.exists));
        (merges.collect(), next)
    }

    #[test]
    fn runs_end_at_bases_gaps_and_limits() {
        let spans = singles((1..=400).filter(|number| *number != 150), 1000);
        let expected = [(2, 129), (130, 149), (151, 189), (190, 199), (204, 331)];
        assert_eq!(
            divided(&spans, &[1, 200, 203]),
            (expected.map(|(a, b)| (a, b, false)).into(), 332)
        );
        let large = [singles(1..=12, 3 << 20), singles(13..=40, 5 << 20)].concat();
        assert_eq!(divided(&large, &[]).0, [(1, 5, false), (6, 10, false)]);
        // The newest segments stay, although a base has ended their run.
        assert_eq!(divided(&singles(1..=20, 1000), &[1, 19]), (vec![], 2));
    }

    #[test]
    fn interrupted_merge_is_finished_once() {
        let merged = |first, last| vec![(Span { first, last }, 1000)];
        let spans = [merged(1, 9), merged(10, 30), singles(25..=60, 1000)].concat();
        assert_eq!(divided(&spans, &[]), (vec![(10, 30, true)], 31));
    }
}
