//! Counts writes by prefix, from a watch.

use super::member::STEP_TIMEOUT;
use crate::cli::commands::inspect::prefixes::Naming;
use crate::client::errors::error_message;
use crate::client::scan::KeyRange;
use crate::client::watch::{RangeWatch, Step};
use crate::client::{Client, Dialer};
use crate::error::retry::Backoff;
use crate::output::encoding::Name;
use crate::output::round;
use crate::pb::mvccpb::Event;
use crate::pb::mvccpb::event::EventType;
use anyhow::{Result, bail};
use parking_lot::Mutex;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::Notify;
use tokio::time::timeout;

/// The number of prefixes counted in one interval. Further ones are counted under `--prefix`.
const COUNTED_MAX: usize = 100_000;
/// The longest prefix. Longer ones are cut.
const PREFIX_BYTES_MAX: usize = 256;
/// The number of prefixes in a sample.
const REPORTED_MAX: usize = 100;

/// The write rates of one prefix.
#[derive(Debug, Serialize)]
pub struct Prefix {
    #[serde(flatten)]
    pub prefix: Name,
    pub puts_per_second: f64,
    pub deletes_per_second: f64,
    pub bytes_per_second: u64,
}

/// The counts of the current interval. Clones share them.
#[derive(Clone)]
pub struct Writes(Arc<Mutex<Tally>>);

struct Tally {
    naming: Naming,
    counts: BTreeMap<Vec<u8>, Counts>,
    /// Why there is no watch.
    problem: Option<String>,
}

#[derive(Default)]
struct Counts {
    puts: u64,
    deletes: u64,
    bytes: usize,
}

impl Writes {
    /// Creates empty counts.
    pub fn new(naming: Naming) -> Self {
        Self(Arc::new(Mutex::new(Tally {
            naming,
            counts: BTreeMap::new(),
            problem: None,
        })))
    }

    /// Returns the number of path segments in a prefix.
    pub fn depth(&self) -> usize {
        self.0.lock().naming.depth
    }

    /// Changes the number of path segments for later writes.
    pub fn change_depth(&self, by: isize) {
        let naming = &mut self.0.lock().naming;
        naming.depth = naming.depth.saturating_add_signed(by).max(1);
    }

    /// Ends an interval of `seconds` and resets the counts. Returns the busiest prefixes of that
    /// interval, and any problem with the watch.
    pub fn end_interval(&self, seconds: f64) -> (Vec<Prefix>, Option<String>) {
        let (counts, problem) = {
            let mut tally = self.0.lock();
            (std::mem::take(&mut tally.counts), tally.problem.clone())
        };

        let mut counts = Vec::from_iter(counts);
        counts.sort_by_key(|(_, counts)| Reverse(counts.puts + counts.deletes));
        let busiest = counts.into_iter().take(REPORTED_MAX);
        let rates = busiest.map(|(prefix, counts)| Prefix {
            prefix: Name::new("prefix", prefix),
            puts_per_second: round(counts.puts as f64 / seconds, 2),
            deletes_per_second: round(counts.deletes as f64 / seconds, 2),
            bytes_per_second: (counts.bytes as f64 / seconds) as u64,
        });
        (rates.collect(), problem)
    }

    /// Starts to count the writes to `range`. It waits for the watch to open, so that the calls
    /// which open it are over before the first interval.
    pub async fn start(&self, dialer: Arc<Dialer>, client: Client, range: KeyRange) {
        let tried = Arc::new(Notify::new());
        crate::runtime::task::spawn(self.clone().watch(dialer, client, range, tried.clone()));
        let _ = timeout(STEP_TIMEOUT, tried.notified()).await;
    }

    /// Counts forever, moving to another endpoint after a failure. Notifies `tried` after each
    /// attempt to open the watch.
    async fn watch(
        self,
        dialer: Arc<Dialer>,
        mut client: Client,
        range: KeyRange,
        tried: Arc<Notify>,
    ) {
        let mut backoff = Backoff::endless();
        loop {
            let opened = RangeWatch::open(&client, range.clone(), 0, false).await;
            tried.notify_one();
            let Err(error) = async { self.count_until_failure(opened?).await }.await;
            let problem = format!("cannot watch for writes: {}", error_message(&error));
            self.0.lock().problem = Some(problem);
            backoff.pause().await;
            client = dialer.connect_behind(&client).await.unwrap_or(client);
        }
    }

    async fn count_until_failure(&self, mut watch: RangeWatch) -> Result<!> {
        loop {
            let events = match watch.next().await? {
                Step::Events(events) => events,
                Step::Reached(_) => Vec::new(),
                Step::StartsAt(_) => bail!("the writes were compacted before they were read"),
            };

            let mut tally = self.0.lock();
            tally.problem = None;
            for event in &events {
                tally.add(event);
            }
        }
    }
}

impl Tally {
    fn add(&mut self, event: &Event) {
        let Some(kv) = &event.kv else { return };
        let mut name = self.naming.group(&kv.key);
        name = &name[..name.len().min(PREFIX_BYTES_MAX)];
        if self.counts.len() >= COUNTED_MAX && !self.counts.contains_key(name) {
            name = &name[..name.len().min(self.naming.prefix_len)];
        }

        let counts = self.counts.entry(name.to_vec()).or_default();
        counts.bytes += kv.key.len() + kv.value.len();
        match event.r#type() {
            EventType::Put => counts.puts += 1,
            EventType::Delete => counts.deletes += 1,
        }
    }
}
