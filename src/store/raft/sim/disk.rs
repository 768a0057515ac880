//! A simulated disk that loses a random amount of unsynced data in a crash.

use crate::store::apply::{Base, ChangeSet};
use crate::store::raft::protocol::ready::Write;
use crate::store::raft::{Fit, Log, LogError, Point};
use crate::support::random::Random;
use bytes::Bytes;
use imbl::OrdMap;
use raft::eraftpb::{Entry, HardState};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::rc::Rc;

/// The number of entries at the end of a log that count as cached.
const RECENT_ENTRIES: u64 = 4;

/// A state machine. The map is persistent, so keeping many versions is cheap.
pub type Map = OrdMap<Bytes, Bytes>;

/// Writes changes to a state.
pub fn change(map: &mut Map, changes: ChangeSet) {
    for (key, value) in changes {
        match value {
            Some(value) => map.insert(key, value),
            None => map.remove(&key),
        };
    }
}

impl Base for Map {
    type Error = Infallible;

    fn get(&self, key: &Bytes) -> Result<Option<Bytes>, Infallible> {
        Ok(OrdMap::get(self, key).cloned())
    }

    fn keys(&self, start: &Bytes, end: &Bytes) -> impl Iterator<Item = Result<Bytes, Infallible>> {
        let range = self.range::<_, Bytes>(start..end);
        range.map(|(key, _)| Ok(key.clone()))
    }
}

/// One atomic log write. It survives a crash entirely or not at all.
#[derive(Debug, Clone, Default)]
struct Record {
    /// Deletes all entries and restarts the log after this index and term.
    reset: Option<(u64, u64)>,
    entries: Vec<Entry>,
    hard_state: Option<HardState>,
    /// Compacts the log up to and including this index.
    cut: Option<u64>,
}

impl Record {
    fn of(write: &Write) -> Self {
        let install = write.install.as_ref().map(Point::of);
        Self {
            reset: install.map(|point| (point.index, point.term)),
            entries: write.entries.clone(),
            hard_state: write.hard_state.clone(),
            cut: None,
        }
    }
}

/// The content of a log, either current or as it would be after a crash.
#[derive(Debug, Clone, Default)]
pub struct Image {
    cut: (u64, u64),
    entries: VecDeque<Entry>,
    pub hard_state: HardState,
}

impl Image {
    fn take(&mut self, record: &Record) {
        if let Some(reset) = record.reset {
            self.cut = reset;
            self.entries.clear();
        }
        if let Some(first) = record.entries.first() {
            let keep = first.index - self.cut.0 - 1;
            assert!(
                keep <= self.entries.len() as u64,
                "a hole before {}",
                first.index
            );
            assert!(
                record
                    .entries
                    .is_sorted_by(|entry, next| entry.index + 1 == next.index),
                "the entries of a record are not consecutive"
            );
            self.entries.truncate(keep as usize);
            self.entries.extend(record.entries.iter().cloned());
        }
        if let Some(hard_state) = &record.hard_state {
            self.hard_state = hard_state.clone();
        }
        if let Some(cut) = record.cut.filter(|cut| *cut > self.cut.0) {
            self.cut = (cut, self.get(cut).expect("a cut is at an entry").term);
            while self.entries.front().is_some_and(|entry| entry.index <= cut) {
                self.entries.pop_front();
            }
        }
    }

    fn get(&self, index: u64) -> Option<&Entry> {
        let behind = index.checked_sub(self.cut.0 + 1)?;
        self.entries.get(behind as usize)
    }

    /// Returns whether an entry is in the log or was compacted.
    pub fn holds(&self, index: u64, term: u64) -> bool {
        index <= self.cut.0 || self.get(index).is_some_and(|entry| entry.term == term)
    }

    /// Returns the term at an index, if it is known.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        match index == self.cut.0 {
            true => Some(self.cut.1),
            false => self.get(index).map(|entry| entry.term),
        }
    }
}

/// A log file.
#[derive(Debug, Default)]
pub struct LogFile {
    /// The log as its member reads it.
    pub current: Image,
    /// The log that is guaranteed to survive a crash.
    pub durable: Image,
    /// The writes that wait for the next sync, merged as the real log writer merges them.
    queued: Write,
    unsynced: VecDeque<Record>,
    /// The number of those writes that the sync in progress covers.
    syncing: usize,
}

impl LogFile {
    fn write(&mut self, record: Record) {
        self.current.take(&record);
        self.unsynced.push_back(record);
    }

    /// Appends the queued writes to the file as one record. Returns whether it must be synced.
    fn write_queued(&mut self) -> bool {
        let write = std::mem::take(&mut self.queued);
        self.unsynced.push_back(Record::of(&write));
        write.must_sync
    }

    pub fn sync(&mut self) {
        self.write_queued();
        self.reach(self.unsynced.len());
    }

    /// Starts a sync if the queued writes ask for one. It covers only the writes so far.
    pub fn start_sync(&mut self) {
        if self.write_queued() {
            self.syncing = self.unsynced.len();
        }
    }

    pub fn finish_sync(&mut self) {
        self.reach(self.syncing);
    }

    /// Makes the first `count` unsynced writes durable.
    fn reach(&mut self, count: usize) {
        self.syncing = 0;
        for record in self.unsynced.drain(..count) {
            self.durable.take(&record);
        }
    }
}

/// A log that its member and the disk share.
pub type Shared = Rc<RefCell<LogFile>>;

impl Log for Shared {
    fn cut(&self) -> (u64, u64) {
        self.borrow().current.cut
    }

    fn last_index(&self) -> u64 {
        let log = self.borrow();
        log.current.cut.0 + log.current.entries.len() as u64
    }

    fn term(&self, index: u64) -> Result<u64, LogError> {
        let log = self.borrow();
        Ok(log
            .current
            .get(index)
            .expect("the requested entry exists")
            .term)
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, LogError> {
        let log = self.borrow();
        let mut bytes = 0;
        let mut entries = Vec::new();
        for index in low..high {
            let entry = log.current.get(index).expect("the requested entry exists");
            bytes += entry.data.len() as u64;
            if !entries.is_empty() && bytes > bytes_max {
                break;
            }
            entries.push(entry.clone());
        }
        Ok(entries)
    }

    fn is_recent(&self, index: u64) -> bool {
        index + RECENT_ENTRIES > self.last_index()
    }
}

/// The disk of one member.
pub struct Disk {
    pub log: Shared,
    /// The versions of the state since the last flush. The last one is current.
    states: Vec<(Point, Map)>,
}

impl Disk {
    /// Creates the disk of an initial member, or an empty disk for a joining member.
    pub fn new(point: Point) -> Self {
        let mut log = LogFile::default();
        log.write(Record {
            reset: Some((point.index, point.term)),
            hard_state: Some(HardState {
                term: point.term,
                commit: point.index,
                ..HardState::default()
            }),
            ..Record::default()
        });
        log.sync();
        Self {
            log: Rc::new(RefCell::new(log)),
            states: vec![(point, Map::new())],
        }
    }

    /// Returns the current state.
    pub fn state(&self) -> &(Point, Map) {
        self.states.last().expect("never empty")
    }

    /// Returns the position of the durable state.
    pub fn flushed(&self) -> &Point {
        &self.states[0].0
    }

    pub fn apply(&mut self, point: Point, changes: ChangeSet) {
        let mut map = self.state().1.clone();
        change(&mut map, changes);
        self.states.push((point, map));
    }

    /// Makes the state durable.
    pub fn flush(&mut self) {
        self.states.drain(..self.states.len() - 1);
    }

    /// Replaces the state, durably.
    pub fn install(&mut self, point: Point, map: Map) {
        self.states = vec![(point, map)];
    }

    /// Queues the log part of a `Ready`. The snapshot data is installed separately.
    pub fn write(&mut self, write: &Write) {
        let mut log = self.log.borrow_mut();
        log.current.take(&Record::of(write));
        log.queued.merge(Write {
            install: write.install.clone(),
            entries: write.entries.clone(),
            hard_state: write.hard_state.clone(),
            must_sync: write.must_sync,
        });
    }

    /// Compacts the log up to and including `index`. As in the real log writer, this reaches the
    /// file before the queued writes.
    pub fn cut(&mut self, index: u64) {
        self.log.borrow_mut().write(Record {
            cut: Some(index),
            ..Record::default()
        });
    }

    /// Simulates a power failure. A random prefix of the unsynced writes survives.
    pub fn crash(&mut self, random: &mut Random) {
        let mut log = self.log.borrow_mut();
        log.write_queued();
        let survive = random.below(log.unsynced.len() as u64 + 1) as usize;
        log.reach(survive);
        log.unsynced.clear();
        log.current = log.durable.clone();
        drop(log);
        self.states
            .truncate(1 + random.below(self.states.len() as u64) as usize);
        self.flush();
    }

    /// Reconciles the log with the state, as a member does first at startup.
    pub fn recover(&mut self) {
        let point = self.state().0.clone();
        match point.fit(&self.log).expect("this log can be read") {
            Fit::Whole => {}
            Fit::LogBehind => {
                let mut log = self.log.borrow_mut();
                log.write(Record {
                    reset: Some((point.index, point.term)),
                    ..Record::default()
                });
                log.sync();
            }
            Fit::Gap => panic!("the log starts after the applied index {}", point.index),
        }
    }
}

impl std::fmt::Debug for Disk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let log = self.log.borrow();
        let Image { cut, entries, .. } = &log.current;
        let terms: Vec<u64> = entries.iter().map(|entry| entry.term).collect();
        let hard_state = &log.current.hard_state;
        write!(
            f,
            "{:?}, log {terms:?} behind {cut:?}, {hard_state:?}",
            self.state().0
        )
    }
}
