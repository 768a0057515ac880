//! Runs a backup for each group of a sharded service, and records its complete points.
//!
//! The backup of one group, called a *part*, is an ordinary one. Beside the parts, a recorder works
//! in rounds:
//!
//! 1. It finds a revision of each group at which that group owns its partitions.
//! 2. It waits until the archives have those revisions.
//! 3. It stores them in the latest epoch, or starts an epoch if a partition has changed.
//!
//! Partitions may move during the wait, because the revisions were found before it.

use super::status::Newest;
use super::{Backup, IDLE_INTERVAL, Status, decisions, identify};
use crate::client::Dialer;
use crate::client::survey::Reached;
use crate::copy::backup::Time;
use crate::copy::backup::epoch::{Epoch, Position, Tenures, advance, complete_to, is_ahead};
use crate::copy::backup::error::Result;
use crate::copy::upstream::SourceError;
use crate::copy::upstream::tenants::some_of;
use crate::error::Error;
use crate::output::progress;
use crate::shard::Configuration;
use crate::shard::clusters::{Service, ShardGroup};
use crate::shard::snapshot::Pinned;
use anyhow::anyhow;
use futures_util::future::{AbortHandle, LocalBoxFuture, abortable, join_all};
use futures_util::{FutureExt, StreamExt, TryStreamExt};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{SetOnce, mpsc};
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_stream::wrappers::UnboundedReceiverStream;

/// The longest time from the start of a round to that of the next, unless the round takes longer.
const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// How long a round waits for a partition that a change has paused.
const CHANGE_PATIENCE: Duration = Duration::from_secs(3);
/// How long a round waits for a part that is not recording, in addition to the time between two
/// segments. Such a part may be reconnecting, or another backup may be writing its archive.
const INACTIVE_PATIENCE: Duration = Duration::from_secs(10);
const ARCHIVED_POLL: Duration = Duration::from_millis(20);
/// The pause before a part that has failed is started again.
const RESTART_PAUSE: Duration = Duration::from_secs(2);

/// The running backup of one group.
struct Part {
    urls: Vec<String>,
    status: Arc<Status>,
    abort: AbortHandle,
}

/// The result of the first step of a round.
struct Observation {
    configuration: Configuration,
    /// When the revisions had been read.
    finished_at: Time,
    /// The positions that the archives of the groups have yet to reach.
    wanted: BTreeMap<String, Position>,
}

struct Recorder<'a> {
    backup: &'a Backup,
    service: &'a Service,
    /// The status of the backup of the master's own keyspace, if that runs too.
    master: Option<&'a Status>,
    parts: BTreeMap<String, Part>,
    /// Passes new parts to the loop that polls them. That loop takes each at once.
    starts: mpsc::UnboundedSender<LocalBoxFuture<'a, Result<()>>>,
    stop_parts: &'a SetOnce<()>,
    /// The last complete point. Its times may be later than the stored ones if the service is idle.
    tenures: Tenures,
    /// The number of the epoch that this process has stored last, or 0.
    epoch_number: u64,
    stored_at: Option<Instant>,
    pruned_at: Option<Instant>,
}

impl Backup {
    /// Like [`run`](Self::run), for all groups. Returns the time of the last complete point.
    ///
    /// If the archive has the master's own keyspace, as it does from before the first group, that
    /// backup goes on too. The master may have other keys, and may be restored from it.
    pub(super) async fn run_service(&self, service: &Service) -> Result<Time> {
        self.archive.check_writable().await?;
        let client = service.master.client().await?;
        let master = Reached::over(client).await.map_err(SourceError::from)?;
        let id = &service.configuration.plane;
        let reserved = self.archive.reserve_for_service(id, master.id.cluster);
        reserved.await?;
        if !self.archive.has_log().await? {
            return self.run_groups(service, None).await;
        }

        let own = Self {
            archive: self.archive.clone(),
            dialer: self.dialer.for_tenant(self.dialer.tenant()),
            recipients: self.recipients.clone(),
            status: Arc::default(),
            group: None,
            stop: SetOnce::new(),
            ..*self
        };
        // A master that fails during the stop must not keep the groups from storing their changes.
        let run_own = async {
            match own.run_until(&self.stop).await {
                Err(error) if !self.stop.initialized() => Err(error),
                outcome => Ok(outcome),
            }
        };
        let run_groups = Box::pin(self.run_groups(service, Some(&own.status)));
        let (time, own_outcome) = tokio::try_join!(run_groups, run_own)?;
        own_outcome.map(|()| time)
    }

    async fn run_groups(&self, service: &Service, master: Option<&Status>) -> Result<Time> {
        let stop_parts = SetOnce::new();
        let (starts, started) = mpsc::unbounded_channel();
        let recorder = Recorder {
            backup: self,
            service,
            master,
            parts: BTreeMap::new(),
            starts,
            stop_parts: &stop_parts,
            tenures: Tenures::new(),
            epoch_number: 0,
            stored_at: None,
            pruned_at: None,
        };

        let parts = UnboundedReceiverStream::new(started).map(Ok);
        let run_parts = parts.try_for_each_concurrent(None, |part| part);
        let (time, ()) = tokio::try_join!(recorder.run(), run_parts)?;
        Ok(time)
    }
}

impl<'a> Recorder<'a> {
    /// Runs rounds until the backup is stopped, and then a last one that must cover every group.
    async fn run(mut self) -> Result<Time> {
        let backup = self.backup;
        let service = self.service;
        self.update_parts(&service.configuration);

        while !backup.stop.initialized() {
            let next_round = Instant::now() + backup.interval.min(ROUND_INTERVAL);
            let result = self.run_round().await;
            backup.status.set_active(result.is_ok());
            if let Err(error) = result {
                backup.status.report(error);
            }
            self.summarize();
            let _ = timeout_at(next_round, backup.stop.wait()).await;
        }

        // A part that stops stores its group's current revision, which includes the observed one.
        let observation = self.observe().await;
        let _ = self.stop_parts.set(());
        let reached = self.wait_for_archives(&observation).await;
        self.store(&observation, &reached).await?;

        let mut missed = Vec::from_iter(observation.configuration.assignments().into_keys());
        missed.retain(|name| !reached.contains_key(name));
        if !missed.is_empty() {
            let groups = some_of(&missed);
            return Err(anyhow!("the last changes of {groups} were not stored").into());
        }
        Ok(complete_to(&self.tenures))
    }

    async fn run_round(&mut self) -> Result<()> {
        let observation = self.observe().await;
        let reached = tokio::select! {
            reached = self.wait_for_archives(&observation) => reached,
            _ = self.backup.stop.wait() => return Ok(()),
        };

        // An idle service gets one write a minute, like an idle cluster.
        let assignments = observation.configuration.assignments();
        let is_recent = |at: Instant| at.elapsed() < IDLE_INTERVAL;
        if let Some(tenures) = advance(&self.tenures, assignments, &reached)
            && has_same_states(&tenures, &self.tenures)
            && self.stored_at.is_some_and(is_recent)
        {
            self.tenures = tenures;
            return Ok(());
        }
        self.store(&observation, &reached).await?;

        if let Some(keep) = self.backup.keep
            && !self.pruned_at.is_some_and(is_recent)
        {
            self.pruned_at = Some(Instant::now());
            self.backup.archive.prune_epochs(keep).await?;
        }
        Ok(())
    }

    /// Finds the position that each group's archive must reach, and starts the parts of new groups.
    async fn observe(&mut self) -> Observation {
        // A revision belongs to the timeline that its archive had before the revision was read,
        // unless a new timeline begins before the archive has reached it.
        let parts = self.parts.iter();
        let archived: BTreeMap<String, Newest> = parts
            .map(|(name, part)| (name.clone(), part.status.newest()))
            .collect();
        let time = Time::now();
        let Pinned {
            configuration,
            revisions,
        } = self.service.router.pin(CHANGE_PATIENCE).await;
        let finished_at = Time::now();
        self.update_parts(&configuration);

        let mut wanted = BTreeMap::new();
        for (name, revision) in revisions {
            let newest = archived.get(&name).copied().unwrap_or_default();
            match revision {
                Err(error) => self.backup.status.report(Error::from(error)),
                // The part has no timeline yet, or needs a new one because the group went back.
                Ok(revision) if newest.timeline == 0 || revision < newest.revision => {}
                Ok(revision) => {
                    let position = Position {
                        timeline: newest.timeline,
                        revision,
                        time,
                    };
                    wanted.insert(name, position);
                }
            }
        }
        Observation {
            configuration,
            finished_at,
            wanted,
        }
    }

    /// Returns those of the wanted positions that the archives reach.
    async fn wait_for_archives(&self, observation: &Observation) -> BTreeMap<String, Position> {
        let wanted = &observation.wanted;
        let waits = wanted
            .iter()
            .map(|(name, position)| self.wait_for_archive(name, *position));
        let results = join_all(waits).await;

        let mut reached = BTreeMap::new();
        for ((name, position), is_reached) in wanted.iter().zip(results) {
            if is_reached {
                reached.insert(name.clone(), *position);
            }
        }
        reached
    }

    /// Returns whether the archive of the group `name` reaches `position`.
    async fn wait_for_archive(&self, name: &str, position: Position) -> bool {
        let Some(Part { status, .. }) = self.parts.get(name) else {
            return false;
        };
        let patience = self.backup.interval.saturating_add(INACTIVE_PATIENCE);
        let started = Instant::now();
        loop {
            let newest = status.newest();
            if newest.timeline != position.timeline {
                return false;
            }
            if newest.revision >= position.revision {
                return true;
            }
            if !status.is_active() && started.elapsed() > patience {
                return false;
            }
            sleep(ARCHIVED_POLL).await;
        }
    }

    /// Stores the complete point that follows from the `reached` positions, if there is one.
    async fn store(
        &mut self,
        observation: &Observation,
        reached: &BTreeMap<String, Position>,
    ) -> Result<()> {
        if reached.is_empty() {
            return Ok(());
        }

        // The latest epoch is read each time, because a second backup may have written another.
        let archive = &self.backup.archive;
        let listed = archive.epoch_numbers(self.epoch_number).await?.pop();
        let latest_number = listed.unwrap_or(self.epoch_number);
        let latest = match archive.epoch(latest_number).await {
            Err(error) if error.is_data_loss() => None,
            read => Some(read?),
        };

        // The second backup may also have stored a later point while this one waited.
        if let Some(epoch) = &latest
            && is_ahead(&epoch.groups, reached)
        {
            self.tenures = epoch.groups.clone();
            return Ok(());
        }

        let configuration = &observation.configuration;
        let earlier = latest.as_ref().map_or(&self.tenures, |epoch| &epoch.groups);
        let Some(tenures) = advance(earlier, configuration.assignments(), reached) else {
            return Ok(());
        };
        let (number, from) = match latest {
            Some(epoch) if epoch.is_continued_by(&tenures) => (latest_number, epoch.from),
            _ => (latest_number + 1, observation.finished_at),
        };

        let epoch = Epoch::new(from, tenures, configuration, &self.backup.recipients)?;
        archive.put_epoch(number, &epoch).await?;
        if self.stored_at.is_none() {
            let time = complete_to(&epoch.groups);
            progress::note(format_args!("the service can be restored as of {time}"));
        }
        self.tenures = epoch.groups;
        self.epoch_number = number;
        self.stored_at = Some(Instant::now());
        Ok(())
    }

    /// Updates the metrics. The age of the whole backup is that of its last complete point.
    fn summarize(&self) {
        let point = Status::default();
        point.confirm(complete_to(&self.tenures));

        let owners = self.tenures.keys().filter_map(|name| self.parts.get(name));
        let statuses = owners.map(|part| &*part.status).chain([&point]);
        self.backup.status.summarize(statuses.chain(self.master));
    }

    /// Makes each group of `configuration` have a part that reads from its present URLs.
    fn update_parts(&mut self, configuration: &Configuration) {
        let mut earlier_parts = std::mem::take(&mut self.parts);
        for (name, urls) in &configuration.groups {
            let part = match earlier_parts.remove(name) {
                Some(part) if part.urls == *urls => part,
                Some(part) => {
                    part.abort.abort();
                    part.status.set_active(false);
                    self.start_part(name, urls, part.status)
                }
                None => {
                    let status = Arc::new(Status::part_of(&self.backup.status));
                    self.start_part(name, urls, status)
                }
            };
            self.parts.insert(name.clone(), part);
        }

        for (name, part) in earlier_parts {
            part.abort.abort();
            progress::note(some_of(&[name]) + " has left the service, but its archive stays");
        }
    }

    fn start_part(&self, name: &str, urls: &[String], status: Arc<Status>) -> Part {
        let task = PartTask {
            whole: self.backup,
            service: self.service,
            stop: self.stop_parts,
            name: name.to_owned(),
            urls: urls.to_vec(),
            status: status.clone(),
        };
        let running = async move { progress::about(&task.name, task.run()).await };
        let (running, abort) = abortable(running);

        // The receiver lives as long as the recorder. An aborted part has not failed.
        let running = running.map(|ended| ended.unwrap_or(Ok(())));
        let _ = self.starts.send(running.boxed_local());
        Part {
            urls: urls.to_vec(),
            status,
            abort,
        }
    }
}

/// Returns whether two points differ at most in their times.
fn has_same_states(one: &Tenures, other: &Tenures) -> bool {
    one.len() == other.len()
        && one.iter().all(|(name, one)| {
            other.get(name).is_some_and(|other| {
                one.partitions == other.partitions
                    && one.last.timeline == other.last.timeline
                    && one.last.revision == other.last.revision
            })
        })
}

/// The work of a part.
struct PartTask<'a> {
    whole: &'a Backup,
    service: &'a Service,
    stop: &'a SetOnce<()>,
    name: String,
    urls: Vec<String>,
    status: Arc<Status>,
}

impl PartTask<'_> {
    /// Backs up the group until it is stopped. A group that is down must not end the backup of the
    /// others, so this tries again after most errors.
    async fn run(&self) -> Result<()> {
        loop {
            let Err(error) = self.attempt().await else {
                return Ok(());
            };
            if decisions::ends_all_groups(&error, self.status.has_started()) {
                let group = some_of(&[&self.name]);
                return Err(error.context(format!("cannot back up the group {group}")));
            }

            self.status.report(error);
            if timeout(RESTART_PAUSE, self.stop.wait()).await.is_ok() {
                return Ok(());
            }
        }
    }

    async fn attempt(&self) -> Result<()> {
        // The master decides which cluster is the group, for example after `kvtool shard join
        // --force`. That cluster may take over the group's archive, and an emptied one may not.
        let dialer = Dialer::new(&self.service.master.args_beside(&self.urls)?)?;
        let client = dialer.connect().await.map_err(SourceError::from)?;
        let summary = identify(&client, 0).await?.summary;
        let group = ShardGroup {
            router: self.service.router.clone(),
            name: self.name.clone(),
        };
        group.confirm().await?;

        let backup = Backup {
            archive: self.whole.archive.of_group(&self.name),
            dialer,
            recipients: self.whole.recipients.clone(),
            status: self.status.clone(),
            take_over: summary.map(|summary| summary.generation.id),
            group: Some(group),
            stop: SetOnce::new(),
            ..*self.whole
        };
        backup.run_until(self.stop).await
    }
}
