//! Counts calls by client API version.

use crate::stats::Counter;
use std::sync::OnceLock;

/// The label for clients that send no version.
pub const UNKNOWN: &str = "unknown";
/// Maximum number of distinct versions. Further versions are counted as unknown.
const VERSIONS_MAX: usize = 16;
/// Maximum length of a version. Longer strings are counted as unknown.
const VERSION_BYTES_MAX: usize = 32;

/// Counts of unary and streaming calls.
type Counts = [Counter; 2];

/// Call counts for all versions.
#[derive(Debug, Default)]
pub(super) struct Versions {
    unknown: Counts,
    /// Versions in the order in which they were first seen.
    known: [OnceLock<(Box<str>, Counts)>; VERSIONS_MAX],
}

impl Versions {
    /// Counts a call.
    pub(super) fn count(&self, version: &str, is_stream: bool) {
        self.counts(version)[usize::from(is_stream)].add(1);
    }

    fn counts(&self, version: &str) -> &Counts {
        if version == UNKNOWN || version.len() > VERSION_BYTES_MAX {
            return &self.unknown;
        }

        // A new version claims the first free slot.
        let new_slot = || (Box::from(version), Counts::default());
        let mut known = self.known.iter().map(|known| known.get_or_init(new_slot));
        let found = known.find(|(known, _)| **known == *version);
        found.map_or(&self.unknown, |(_, counts)| counts)
    }

    /// Returns the counts for each version seen, starting with the unknown version.
    pub(super) fn get(&self) -> impl Iterator<Item = (&str, [u64; 2])> {
        let known = self.known.iter().filter_map(OnceLock::get);
        let known = known.map(|(version, counts)| (&**version, counts));
        let all = std::iter::once((UNKNOWN, &self.unknown)).chain(known);
        all.map(|(version, counts)| (version, counts.each_ref().map(Counter::get)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn excess_and_oversized_versions_count_as_unknown() {
        let versions = Versions::default();
        let long = "3".repeat(VERSION_BYTES_MAX + 1);
        for version in ["3.7", UNKNOWN, &long, "3.6", "3.7"] {
            versions.count(version, false);
        }
        versions.count("3.6", true);
        let counts: Vec<_> = versions.get().collect();
        assert_eq!(
            counts,
            [(UNKNOWN, [2, 0]), ("3.7", [2, 0]), ("3.6", [1, 1])]
        );
        for number in 0..VERSIONS_MAX {
            versions.count(&format!("4.{number}"), true);
        }
        assert_eq!(versions.get().count(), 1 + VERSIONS_MAX);
        assert_eq!(versions.get().next(), Some((UNKNOWN, [2, 2])));
    }
}
