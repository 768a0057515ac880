//! Key sets stored as disjoint, non-adjacent ranges.

use bytes::Bytes;

/// A start key and an exclusive end key. `None` is unbounded.
pub(crate) type Range = (Bytes, Option<Bytes>);

/// Ranges in ascending order, with gaps between them.
#[derive(Debug, Default)]
pub struct Ranges(Vec<Range>);

/// Converts an etcd range: an empty `range_end` is one key, and `"\0"` is every key from `key` on.
pub fn range(key: &Bytes, range_end: &Bytes) -> Range {
    let end = match range_end.as_ref() {
        [] => Some(crate::mvcc::keyspace::successor(key)),
        [0] => None,
        _ => Some(range_end.clone()),
    };
    (key.clone(), end)
}

impl FromIterator<Range> for Ranges {
    fn from_iter<I: IntoIterator<Item = Range>>(ranges: I) -> Self {
        let mut sorted: Vec<_> = ranges.into_iter().collect();
        sorted.sort();

        let mut merged: Vec<Range> = Vec::with_capacity(sorted.len());
        for (start, end) in sorted {
            match merged.last_mut() {
                // The range overlaps or touches the previous one, which is extended if necessary.
                Some((_, last_end))
                    if last_end.as_ref().is_none_or(|last_end| start <= *last_end) =>
                {
                    if !is_up_to(end.as_deref(), last_end.as_deref()) {
                        *last_end = end;
                    }
                }
                _ => merged.push((start, end)),
            }
        }
        Self(merged)
    }
}

/// Builds the union of several sets, sharing their key buffers.
impl<'a> FromIterator<&'a Ranges> for Ranges {
    fn from_iter<I: IntoIterator<Item = &'a Ranges>>(sets: I) -> Self {
        let ranges = sets.into_iter().flat_map(|set| &set.0);
        ranges.cloned().collect()
    }
}

impl Ranges {
    /// Returns whether the set contains all of an etcd range.
    pub fn contains(&self, key: &[u8], range_end: &[u8]) -> bool {
        self.end(key).is_some_and(|end| match range_end {
            [] => true,
            [0] => end.is_none(),
            _ => is_up_to(Some(range_end), end.as_deref()),
        })
    }

    /// Returns the gaps around the ranges, that is, the keys that are not in the set. If there are
    /// more than `count_max`, neighboring gaps are joined across the ranges between them. The
    /// result then also covers some keys of the set.
    pub fn gaps(&self, count_max: usize) -> Vec<Range> {
        // `n` ranges have up to `n + 1` gaps around them. If that is too many, only every `step`th
        // range separates two gaps. With 9 ranges and a `count_max` of 4, the step is 3: the third,
        // sixth and ninth range are kept, and the others become part of the 4 gaps.
        let step = (self.0.len() + 1).div_ceil(count_max);
        let mut gaps = Vec::new();
        let mut gap_start = Some(Bytes::new());
        for (start, end) in self.0.iter().skip(step - 1).step_by(step) {
            if let Some(from) = gap_start
                && from < *start
            {
                gaps.push((from, Some(start.clone())));
            }
            gap_start = end.clone();
        }

        // A last gap follows, unless the last range is unbounded.
        if let Some(from) = gap_start {
            gaps.push((from, None));
        }
        gaps
    }

    /// Returns the end of the range that contains `key`, or `None` if no range does. `Some(None)`
    /// means that the range is unbounded.
    pub fn end(&self, key: &[u8]) -> Option<&Option<Bytes>> {
        let before = self.0.partition_point(|(start, _)| start <= key);
        let (_, end) = &self.0[before.checked_sub(1)?];
        let contains_key = end.as_ref().is_none_or(|end| key < end.as_ref());
        contains_key.then_some(end)
    }
}

/// Returns whether `end` is at or before `other`. `None` is unbounded, and so after every key.
fn is_up_to(end: Option<&[u8]>, other: Option<&[u8]>) -> bool {
    match (end, other) {
        (_, None) => true,
        (None, Some(_)) => false,
        (Some(end), Some(other)) => end <= other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = Bytes> {
        prop::collection::vec(0..3u8, 1..4).prop_map(Bytes::from)
    }

    fn any_range() -> impl Strategy<Value = (Bytes, Bytes)> {
        let end = prop_oneof![Just(Bytes::new()), Just(Bytes::from_static(&[0])), key()];
        (key(), end).prop_filter("a range", |(key, end)| {
            end.is_empty() || end.as_ref() == [0] || key < end
        })
    }

    fn holds(one: &(Bytes, Bytes), key: &[u8]) -> bool {
        match one.1.as_ref() {
            [] => one.0 == key,
            [0] => one.0.as_ref() <= key,
            end => one.0.as_ref() <= key && key < end,
        }
    }

    proptest! {
        #[test]
        fn gaps_have_all_other_keys_and_no_more_unless_they_are_joined(
            granted in prop::collection::vec(any_range(), 0..8), key in key(), count_max in 1..6usize,
        ) {
            let ranges: Ranges = granted.iter().map(|(key, end)| range(key, end)).collect();
            let gaps = Ranges(ranges.gaps(count_max));
            prop_assert!(gaps.0.len() <= count_max);
            let (is_granted, is_in_gap) = (ranges.contains(&key, &[]), gaps.contains(&key, &[]));
            prop_assert!(is_granted || is_in_gap);
            prop_assert!(is_granted != is_in_gap || ranges.0.len() >= count_max);
        }

        /// Checks against all keys that are short enough to affect the result.
        #[test]
        fn contains_a_range_only_if_it_contains_all_its_keys(
            granted in prop::collection::vec(any_range(), 0..6), asked in any_range(),
        ) {
            let set = |some: &[(Bytes, Bytes)]| -> Ranges {
                some.iter().map(|(key, end)| range(key, end)).collect()
            };
            let (ranges, sets): (_, Vec<_>) = (set(&granted), granted.chunks(2).map(set).collect());
            let together: Ranges = sets.iter().collect();
            let digits = [0u8, 1, 2, 3];
            let mut keys: Vec<Vec<u8>> = digits.iter().map(|a| vec![*a]).collect();
            for length in 1..5 {
                let longer: Vec<_> = keys.iter().filter(|key| key.len() == length)
                    .flat_map(|key| digits.iter().map(move |digit| [&key[..], &[*digit]].concat()))
                    .collect();
                keys.extend(longer);
            }
            let is_held = keys.iter().filter(|key| holds(&asked, key))
                .all(|key| granted.iter().any(|one| holds(one, key)));
            prop_assert_eq!(ranges.contains(&asked.0, &asked.1), is_held);
            prop_assert_eq!(ranges.end(&asked.0).is_some(), granted.iter().any(|one| holds(one, &asked.0)));
            prop_assert_eq!(together.contains(&asked.0, &asked.1), is_held);
        }
    }

    #[test]
    fn adjacent_ranges_are_merged() {
        let ranges: Ranges = [("a", "c"), ("c", "d"), ("x", "")]
            .map(|(key, end)| range(&key.into(), &end.into()))
            .into_iter()
            .collect();
        assert_eq!(ranges.0.len(), 2);
        assert!(ranges.contains(b"a", b"d"));
        assert!(ranges.contains(b"x", b""));
        assert!(!ranges.contains(b"x", b"y"));
        assert!(!ranges.contains(b"a", &[0]));
    }
}
