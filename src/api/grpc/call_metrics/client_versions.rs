//! Counts calls by the version of the API that their clients were built for.

use crate::stats::Counter;
use std::sync::OnceLock;

/// The version of a client that says none.
pub const UNKNOWN: &str = "unknown";
/// Versions that are told apart; calls of clients of any further one are among those of unknown ones.
const VERSIONS_MAX: usize = 16;
/// Bytes of a version; a longer text is none.
const VERSION_BYTES_MAX: usize = 32;

/// Calls with one message each way, and others.
type Counts = [Counter; 2];

/// The calls of all versions.
#[derive(Debug, Default)]
pub(super) struct Versions {
    unknown: Counts,
    /// In the order in which they came first.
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
        // The first place that is free becomes that of a new version.
        let place = || (Box::from(version), Counts::default());
        let mut known = self.known.iter().map(|known| known.get_or_init(place));
        let found = known.find(|(known, _)| **known == *version);
        found.map_or(&self.unknown, |(_, counts)| counts)
    }

    /// The versions that have come, and first that of who says none.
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
    fn some_versions_are_told_apart_and_no_text_is_kept_that_is_none() {
        let versions = Versions::default();
        let long = "3".repeat(VERSION_BYTES_MAX + 1);
        for version in ["3.7", UNKNOWN, &long, "3.6", "3.7"] {
            versions.count(version, false);
        }
        versions.count("3.6", true);
        let told: Vec<_> = versions.get().collect();
        assert_eq!(told, [(UNKNOWN, [2, 0]), ("3.7", [2, 0]), ("3.6", [1, 1])]);
        for number in 0..VERSIONS_MAX {
            versions.count(&format!("4.{number}"), true);
        }
        assert_eq!(versions.get().count(), 1 + VERSIONS_MAX);
        assert_eq!(versions.get().next(), Some((UNKNOWN, [2, 2])));
    }
}
