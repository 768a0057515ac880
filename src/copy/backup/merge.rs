//! Replaces runs of single segments with merged objects.
//!
//! A backup stores each segment as an object of its own, a *single* segment, so a busy source soon
//! leaves very many small objects. A *merged* object holds consecutive segments unchanged. A *span*
//! is the range of segment numbers in an object of either kind, and a *run* is a series of
//! consecutive single segments that can share one merged object.
//!
//! `plan` chooses the merges from listings alone. `Merge::run` creates the merged object before
//! it deletes the single segments, so an interruption leaves segments stored twice but loses none.
//! A later plan finds such leftovers and finishes the merge.

use super::archive::{BASES, INDEX, LOG, Span, path};
use super::{Archive, ArchiveError, merged};
use futures_util::TryStreamExt;

/// A merged object holds this many segments, unless they are large or a base ends their run.
pub(super) const SEGMENTS_MAX: u64 = 128;
/// A shorter run of segments is not merged.
const SEGMENTS_MIN: u64 = 4;
/// The newest segments stay single, because backups look for them by name.
const TAIL_SEGMENTS: u64 = 16;

type Result<T> = std::result::Result<T, ArchiveError>;

/// A merged object that is to replace single segments.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Merge {
    pub(super) span: Span,
    /// Whether an interrupted merge has created the object, but has left single segments behind.
    exists: bool,
}

/// Returns the merges of the segments from `first` on, and where the next search can begin.
pub(super) async fn plan(archive: &Archive, first: u64) -> Result<(Vec<Merge>, u64)> {
    let spans = archive.spans(first).await?;
    let index = archive.numbers(INDEX, first).await?;
    let bases = archive.numbers(BASES, first).await?;
    Ok(divide(&spans, &index, &bases, first))
}

/// Divides the ordered `spans` into runs of single segments, and returns a merge for each run that
/// has ended. The last run can still grow, so its first segment is where the next search begins.
///
/// `index` has the numbers of the segments in the index, and `bases` has the first segment of each
/// base. Both are sorted.
fn divide(spans: &[(Span, u64)], index: &[u64], bases: &[u64], first: u64) -> (Vec<Merge>, u64) {
    let newest = spans.last().map_or(0, |(span, _)| span.last);
    let mut merges = Vec::new();
    let mut run = Run::at(first);
    let mut remaining_spans = spans;
    while let Some(&(span, bytes)) = remaining_spans.split_off_first() {
        // A segment stays single if it is so large that the shortest run of its like would not fit
        // in a merged object. So does one in the index, because every command reads its header.
        let can_merge = !span.is_merged()
            && bytes <= merged::BYTES_MAX / SEGMENTS_MIN
            && index.binary_search(&span.first).is_err();

        // A restore from a base needs only the log from that base's first segment on. If a merged
        // object held earlier segments too, corruption among those could make the later ones
        // unreadable. So the first segment of a base begins a new run.
        let begins_base = bases.binary_search(&span.first).is_ok();
        if !can_merge || begins_base || !run.accepts(span.first, bytes) {
            merges.extend(run.merge());
            run = Run::at(span.first);
        }

        let is_in_tail = !span.is_merged() && span.first + TAIL_SEGMENTS > newest;
        if is_in_tail {
            break;
        }
        if can_merge {
            run.end += 1;
            run.bytes += bytes;
        } else {
            run = Run::at(span.last + 1);
        }

        // The spans that lie within this one follow it directly, and are skipped. If the merged
        // object 10-30 is followed by the single segments 25 to 30, its merge was interrupted
        // while it deleted them, and has to be finished.
        let within = remaining_spans
            .iter()
            .take_while(|(later, _)| later.last <= span.last);
        if within.clone().any(|(later, _)| !later.is_merged()) {
            merges.push(Merge { span, exists: true });
        }
        remaining_spans = &remaining_spans[within.count()..];
    }
    (merges, run.first)
}

/// Single segments from `first` up to, but without, `end` that fit in one merged object.
struct Run {
    first: u64,
    end: u64,
    bytes: u64,
}

impl Run {
    fn at(first: u64) -> Self {
        Self {
            first,
            end: first,
            bytes: 0,
        }
    }

    /// Returns whether the segment `number` follows the run and fits in it.
    fn accepts(&self, number: u64, bytes: u64) -> bool {
        let fits = self.end - self.first < SEGMENTS_MAX && self.bytes + bytes <= merged::BYTES_MAX;
        fits && number == self.end
    }

    /// Returns the merge of the run, unless the run is too short.
    fn merge(&self) -> Option<Merge> {
        if self.end - self.first < SEGMENTS_MIN {
            return None;
        }
        let span = Span {
            first: self.first,
            last: self.end - 1,
        };
        Some(Merge {
            span,
            exists: false,
        })
    }
}

impl Merge {
    /// Creates the object, and then deletes the single segments. An object that this call has not
    /// created is read and verified first, because it becomes the only copy of its segments.
    pub(super) async fn run(&self, archive: &Archive) -> Result<()> {
        let Self { span, exists } = *self;
        let numbers = span.first..=span.last;
        let is_created = !exists && self.create(archive).await?;
        if !is_created {
            let segments = archive.read([(span, numbers.clone())]);
            segments.try_for_each(async |_| Ok(())).await?;
        }

        let singles = numbers.map(|number| path(LOG, number));
        archive.delete(singles.collect(), || ()).await
    }

    /// Creates the merged object. Returns `false` if it exists.
    async fn create(&self, archive: &Archive) -> Result<bool> {
        let segments = archive.segments(self.span.first..=self.span.last);
        let pieces = merged::encode(segments.try_collect().await?);
        let payload = pieces.map_err(ArchiveError::store)?.into_iter().collect();
        archive.put_if_absent(&self.span.path(), payload).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use std::cmp::Reverse;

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

    /// Returns the spans, the index and the bases of a log with gaps, large segments, and merged
    /// objects that may overlap.
    fn random_log(seed: u64) -> (Vec<(Span, u64)>, Vec<u64>, Vec<u64>) {
        let mut random = StdRng::seed_from_u64(seed);
        let (mut spans, mut index, mut bases) = (Vec::new(), Vec::new(), Vec::new());
        let rarity = [8, 40, 1000][random.random_range(0..3)];
        let mib_max: u64 = [0, 1, 5][random.random_range(0..3)];
        let mut deleted_up_to = 0;
        for first in 1u64..random.random_range(1..400) {
            let [is_merged, is_lost, is_indexed, is_base] =
                [(); 4].map(|()| random.random_ratio(1, rarity));
            if is_merged {
                let last = first + random.random_range(1..30);
                spans.push((Span { first, last }, 1000));
                deleted_up_to = random.random_range(first - 1..last + 30).min(last);
            }
            if !is_lost && first > deleted_up_to {
                spans.push((Span::single(first), random.random_range(0..=mib_max) << 20));
            }
            index.extend(is_indexed.then_some(first));
            bases.extend(is_base.then_some(first));
        }
        spans.sort_by_key(|(span, _)| (span.first, Reverse(span.last)));
        (spans, index, bases)
    }

    #[test]
    fn merges_of_random_logs_keep_the_rules() {
        for seed in 0..500 {
            let (spans, index, bases) = random_log(seed);
            let (merges, next) = divide(&spans, &index, &bases, 0);
            let newest = spans.last().map_or(0, |(span, _)| span.last);
            for Merge { span, exists } in &merges {
                let has = |number: &u64| (span.first..=span.last).contains(number);
                let parts = spans
                    .iter()
                    .filter(|(it, _)| has(&it.first) || has(&it.last));
                assert!(span.last < next, "seed {seed}");
                if *exists {
                    assert!(parts.clone().any(|(it, _)| it == span), "seed {seed}");
                    assert!(parts.clone().any(|(it, _)| !it.is_merged()), "seed {seed}");
                    continue;
                }
                let singles = (span.first..=span.last).map(Span::single);
                assert!(parts.clone().map(|it| it.0).eq(singles), "seed {seed}");
                let count = parts.clone().count() as u64;
                assert!(
                    (SEGMENTS_MIN..=SEGMENTS_MAX).contains(&count),
                    "seed {seed}"
                );
                assert!(
                    parts.map(|it| it.1).sum::<u64>() <= merged::BYTES_MAX,
                    "seed {seed}"
                );
                assert!(span.last + TAIL_SEGMENTS <= newest, "seed {seed}");
                assert!(!index.iter().any(has), "seed {seed}");
                assert!(
                    !bases.iter().any(|it| has(it) && *it > span.first),
                    "seed {seed}"
                );
            }
            // The next search finds nothing to do until the log grows.
            let rest = Vec::from_iter(spans.into_iter().filter(|(it, _)| it.last >= next));
            assert_eq!(
                divide(&rest, &index, &bases, next),
                (vec![], next),
                "seed {seed}"
            );
        }
    }
}
