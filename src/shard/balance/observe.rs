//! Gathers the facts from the master and the groups.

use super::facts::{Facts, Room, WriteSample};
use super::journal::{JOURNAL_KEY, Journal};
use super::span::Span;
use crate::shard::backend::{Keyspace, PAGE_KEYS, delete, put, when, with_values};
use crate::shard::config::Configuration;
use crate::shard::history::History;
use crate::shard::layout::{data_range, number_text, parse_number, user_key};
use crate::shard::operator::Operator;
use crate::shard::session::wall_clock;
use crate::shard::survey::{Slice, Survey};
use crate::shard::{Error, Result};
use bytes::Bytes;
use futures_util::future::try_join_all;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout_at};
use tonic::Code;

/// How long the writes are watched for one sample.
const SAMPLE_TIME: Duration = Duration::from_secs(1);
/// The writes and bytes after which the rest of a group's sample is extrapolated.
const SAMPLE_WRITES_MAX: usize = 2000;
const SAMPLE_BYTES_MAX: usize = 8 << 20;

/// The range of the master's keys that name the groups that are leaving.
const LEAVING_START: &str = "kvtool/shard/balance/leaving/";
const LEAVING_END: &str = "kvtool/shard/balance/leaving0";
/// How long such a key counts, in case its process has died. Each step writes it again.
const LEAVING_SECONDS: u64 = 5 * 60;

/// Returns the error for facts that another process has outdated.
pub(super) fn outdated() -> Error {
    Error::Busy("the partitions have changed".to_owned())
}

impl<K: Keyspace> Operator<K> {
    /// Returns the facts that the master has about `known`, without any measurements.
    pub(super) async fn recorded_facts(&self, known: Configuration) -> Result<Facts> {
        let master = &self.0.master().0;
        let stored = master.read_key(&JOURNAL_KEY).await?;
        let mut facts = Facts {
            journal: Journal::read(stored.as_ref().map(|kv| &kv.value[..]), &known)?,
            known,
            now: wall_clock().as_secs(),
            ..Facts::default()
        };

        let request = with_values(&LEAVING_START.into(), &LEAVING_END.into(), PAGE_KEYS);
        for kv in master.read(request).await?.kvs {
            let name = String::from_utf8_lossy(&kv.key[LEAVING_START.len()..]).into_owned();
            let is_current = parse_number(&kv.value).is_some_and(|until| facts.now < until);
            if is_current && facts.known.groups.contains_key(&name) {
                facts.leaving.insert(name);
            }
        }
        Ok(facts)
    }

    /// Records whether a group is leaving, so that other processes move nothing to it.
    pub(super) async fn set_leaving(&self, name: &str, is_leaving: bool) -> Result<()> {
        let key = Bytes::from(format!("{LEAVING_START}{name}"));
        let operation = if is_leaving {
            put(
                &key,
                number_text(wall_clock().as_secs() + LEAVING_SECONDS),
                0,
            )
        } else {
            delete(&key, &Bytes::new())
        };
        let request = when(Vec::new(), vec![operation]);
        self.0.master().0.txn(request).await.map(drop)
    }

    /// Measures all keys. Fails if a group does not serve one of its partitions.
    pub(super) async fn measure_slices(&self, known: &Configuration) -> Result<Vec<Slice>> {
        let mut surveys = Vec::new();
        for name in known.groups.keys() {
            surveys.push(self.survey(known, name, false));
        }

        let mut slices = Vec::new();
        let mut measured = 0;
        for (_, tally) in try_join_all(surveys).await?.into_iter().flatten() {
            slices.extend(tally.slices);
            measured += 1;
        }
        if measured == known.partitions.len() {
            return Ok(slices);
        }

        self.fail_if_outdated(known).await?;
        let problems = self.0.problems(known).await;
        Err(match problems.into_values().next() {
            Some(problem) => Error::rejected(
                "cannot measure the groups",
                Code::FailedPrecondition,
                problem,
            ),
            None => outdated(),
        })
    }

    pub(super) async fn fail_if_outdated(&self, known: &Configuration) -> Result<()> {
        if self.configuration(None).await?.number != known.number {
            return Err(outdated());
        }
        Ok(())
    }

    /// Returns the bytes that a group has in `span`.
    pub(super) async fn measure_span(
        &self,
        known: &Configuration,
        name: &str,
        span: &Span,
    ) -> Result<u64> {
        let mut survey = Survey::new(self.0.group(known, name)?, false);
        let range = data_range(&span.start, span.bound());
        Ok(survey.measure(&range).await?.bytes)
    }

    /// Returns the current revision of each group.
    pub(super) async fn revisions(&self, known: &Configuration) -> Result<BTreeMap<String, i64>> {
        let mut revisions = BTreeMap::new();
        for name in known.groups.keys() {
            revisions.insert(name.clone(), self.0.group(known, name)?.revision().await?);
        }
        Ok(revisions)
    }

    /// Returns the room of each group whose space is limited.
    pub(super) async fn measure_room(
        &self,
        known: &Configuration,
    ) -> Result<BTreeMap<String, Room>> {
        let mut room = BTreeMap::new();
        for name in known.groups.keys() {
            let group = self.0.group(known, name)?;
            if let Some(space) = group.keyspace.space().await {
                room.insert(name.clone(), Room::of(&space));
            }
        }
        Ok(room)
    }

    /// Watches the writes to all groups for a moment.
    pub(super) async fn sample_writes(&self, known: &Configuration) -> Result<WriteSample> {
        let mut samples = Vec::new();
        for name in known.groups.keys() {
            samples.push(self.sample_group(known, name));
        }
        Ok(try_join_all(samples).await?.concat())
    }

    async fn sample_group(&self, known: &Configuration, name: &str) -> Result<WriteSample> {
        let group = self.0.group(known, name)?;
        group.probe().await?;
        let first_revision = group.revision().await?;
        let deadline = Instant::now() + SAMPLE_TIME;

        let mut history = History::of_range(group.clone(), first_revision, data_range(b"", None));
        let mut keys = Vec::new();
        let mut bytes = 0;
        let mut rate = 1.0 / SAMPLE_TIME.as_secs_f64();
        while let Ok(events) = timeout_at(deadline, history.next()).await {
            for event in events? {
                bytes += event.kv.key.len() + event.kv.value.len();
                keys.push(Bytes::copy_from_slice(&user_key(&event.kv.key)));
            }

            if keys.len() >= SAMPLE_WRITES_MAX || bytes >= SAMPLE_BYTES_MAX {
                history.close();
                sleep_until(deadline).await;
                let revisions = group.revision().await? - first_revision;
                rate *= revisions as f64 / (history.revision - first_revision).max(1) as f64;
                break;
            }
        }

        // A group also deletes the keys that moves have left behind, which no client has asked for.
        keys.retain(|key| {
            known
                .partition_of(key)
                .is_some_and(|partition| partition.group == name)
        });
        let stride = keys.len().div_ceil(SAMPLE_WRITES_MAX).max(1);
        let sampled = keys.into_iter().step_by(stride);
        Ok(sampled.map(|key| (key, rate * stride as f64)).collect())
    }
}
