//! Tests of the log writes that arrive during a sync, and so become one write.

use crate::store::raft::{Point, Write};
use raft::eraftpb::{Entry, HardState};
use std::ops::RangeInclusive;

fn append(indexes: RangeInclusive<u64>, term: u64) -> Write {
    let entry = |index| Entry {
        index,
        term,
        ..Entry::default()
    };
    Write {
        entries: indexes.map(entry).collect(),
        must_sync: true,
        ..Write::default()
    }
}

fn vote(term: u64) -> Write {
    let hard_state = HardState {
        term,
        vote: 2,
        ..HardState::default()
    };
    Write {
        hard_state: Some(hard_state),
        must_sync: true,
        ..Write::default()
    }
}

fn merged(writes: impl IntoIterator<Item = Write>) -> Write {
    let mut all = Write::default();
    for write in writes {
        all.merge(write);
    }
    all
}

fn indexes_and_terms(write: &Write) -> Vec<(u64, u64)> {
    Vec::from_iter(write.entries.iter().map(|entry| (entry.index, entry.term)))
}

#[test]
fn write_is_synced_if_any_of_its_parts_must_be() {
    assert!(merged([append(2..=3, 1), Write::default()]).must_sync);
    assert!(merged([Write::default(), append(2..=3, 1)]).must_sync);
    assert!(!merged([Write::default(), Write::default()]).must_sync);
}

#[test]
fn last_vote_is_written_although_entries_follow_it() {
    let write = merged([vote(2), vote(3), append(2..=3, 3)]);
    assert_eq!(write.hard_state, vote(3).hard_state);
}

#[test]
fn later_entries_replace_the_earlier_ones_from_their_index_on() {
    for (index, expected) in [
        (2, vec![(2, 2)]),
        (3, vec![(3, 2)]),
        (4, vec![(3, 1), (4, 2)]),
        (5, vec![(3, 1), (4, 1), (5, 2)]),
    ] {
        let write = merged([append(3..=4, 1), append(index..=index, 2)]);
        assert_eq!(indexes_and_terms(&write), expected);
    }
}

#[test]
fn snapshot_replaces_the_earlier_entries_but_not_the_vote() {
    let point = Point {
        index: 9,
        term: 2,
        ..Point::default()
    };
    let install = Write {
        install: Some(point.snapshot()),
        must_sync: true,
        ..Write::default()
    };
    let write = merged([append(2..=3, 1), vote(2), install, append(10..=10, 2)]);
    assert_eq!(write.install, Some(point.snapshot()));
    assert_eq!(indexes_and_terms(&write), [(10, 2)]);
    assert_eq!(write.hard_state, vote(2).hard_state);
}
