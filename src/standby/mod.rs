//! `kvtool serve --follow`: keeps an instance a copy of its source, until its promotion (ADR 62).
//!
//! - `seed` makes the first copy, before the instance is opened, and `resync` makes later ones.
//! - `link` is each member's connection to the source. It carries the requests of clients
//!   (`requests`) and measures the `lag`.
//! - On the leader, `revisions` and `unversioned` copy the changes, `members` follows the source's
//!   membership, and `comparison` makes sure that the copy equals the source.
//! - `promote` serves the command after its `checks`. The leader then makes the `switch`, by the rules
//!   of `fence`, and looks after the `former_source`.
//! - `problem` describes errors to the operator.

mod checks;
mod comparison;
mod fence;
mod former_source;
mod lag;
mod link;
mod members;
mod problem;
mod promote;
mod requests;
mod resync;
mod revisions;
mod seed;
mod switch;
mod unversioned;

pub(crate) use problem::describe;
pub(crate) use seed::seed;

use crate::client::endpoint::ClientArgs;
use crate::client::{Client, Dialer};
use crate::mvcc::Instance;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::standby::{Mismatch, Phase, StandbyRecord};
use crate::retry::{Backoff, needs_reauthentication};
use crate::upstream::Upstream;
use crate::upstream::continuity::Checkpoint;
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, pending, select_all};
use link::{Command, Link};
use problem::Problem;
use std::cell::{Cell, RefCell};
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, mpsc, watch};
use tokio::time::Instant;

/// A task that has run for this long starts again with a short pause.
const HEALTHY_RUN: Duration = Duration::from_secs(1);

/// The validated `--follow` settings.
pub(crate) struct Options {
    pub(crate) dialer: Dialer,
    /// The settings for connections to the members that `--follow` does not name.
    pub(crate) args: ClientArgs,
    pub(crate) is_proxy: bool,
}

/// The tasks of one member of a standby.
struct Follower<'a> {
    dialer: &'a Dialer,
    args: &'a ClientArgs,
    instance: Instance,
    record: watch::Receiver<StandbyRecord>,
    link: Arc<Link>,
    /// Announces the URL of a member of the source that all tasks should leave.
    frozen: watch::Sender<String>,
    /// The newest checkpoint of the source that this member has read.
    seen: Cell<Checkpoint>,
    /// The stored list of the source's members, as the dialer knows it.
    members: RefCell<Bytes>,
    /// Held while a new copy is being made.
    new_copy: Mutex<()>,
    /// The directory for downloaded snapshots.
    scratch: PathBuf,
}

/// Connects `instance` to the source, and returns the work that the server must drive. Fails if a
/// standby has no `options`, or a keyspace that no standby has replaced has some.
pub(crate) async fn start<'a>(
    options: Option<&'a Options>,
    instance: &Instance,
    scratch: PathBuf,
) -> Result<LocalBoxFuture<'a, Infallible>> {
    let record = instance.standby_record();
    let is_copy = record.as_ref().is_some_and(|it| !it.borrow().is_promoted());
    let Some(options) = options else {
        ensure!(!is_copy, seed::needs_source());
        return Ok(pending().boxed_local());
    };
    if record.is_none() {
        resync::check_superseded(options, instance).await?;
    }
    // A keyspace that has never been a standby copies nothing, so it is treated as promoted.
    let own_data = StandbyRecord {
        phase: Phase::Promoted.into(),
        ..StandbyRecord::default()
    };
    let (link, commands) = Link::new(options.is_proxy);
    instance.follow(link.clone());
    let follower = Follower {
        dialer: &options.dialer,
        args: &options.args,
        instance: instance.clone(),
        record: record.unwrap_or_else(|| watch::channel(own_data).1),
        link,
        frozen: watch::Sender::default(),
        seen: Cell::default(),
        members: RefCell::default(),
        new_copy: Mutex::default(),
        scratch,
    };
    options.dialer.discover(Vec::new());
    Ok(follower.run(commands).boxed_local())
}

impl<'a> Follower<'a> {
    async fn run(self, commands: mpsc::Receiver<Command>) -> Infallible {
        let following = async {
            tokio::select! {
                biased;
                _ = self.wait_for(StandbyRecord::is_promoted) => {}
                _ = self.repeat(lag::TASK, |it| self.measure_lag(it).boxed_local()) => {}
                _ = self.notice_stalls() => {}
                () = self.while_leader(|| self.copy().boxed_local()) => {}
            }
            self.link.close();
            let record = self.wait_for(StandbyRecord::is_promoted).await;
            if self.instance.state().corrupt {
                tracing::warn!(
                    "this keyspace is fenced or corrupt: `kvtool resync` replaces it with a copy \
                     of the cluster that --follow names"
                );
            } else {
                tracing::info!(
                    revision = record.last_revision,
                    "promoted; this server accepts writes"
                );
            }
            self.while_leader(|| self.guard_former_source().boxed_local())
                .await;
        };
        tokio::join!(following, self.serve_commands(commands));
        pending().await
    }

    /// Runs `work` whenever this server is the leader, until the store is closed.
    async fn while_leader<'s>(&'s self, work: impl Fn() -> LocalBoxFuture<'s, Infallible>) {
        let mut leadership = self.instance.leadership();
        while leadership.wait_for(|it| it.is_leader).await.is_ok() {
            tokio::select! {
                _ = async { tokio::join!(self.discard_new_copies(), work()) } => {}
                _ = leadership.wait_for(|it| !it.is_leader) => {}
            }
            self.link.errors.lock().retain(|task, _| *task == lag::TASK);
        }
    }

    /// Runs the tasks of the leader.
    async fn copy(&self) -> Infallible {
        use unversioned::{COMPACTIONS, LEASES, USERS};
        tracing::info!("copying the changes of the source");
        let tasks = select_all([
            self.repeat(revisions::TASK, |it| self.copy_or_heal(it).boxed_local()),
            self.repeat(LEASES, |it| self.poll_leases(it).boxed_local()),
            self.repeat(COMPACTIONS, |it| self.poll_compactions(it).boxed_local()),
            self.repeat(USERS, |it| self.poll_users(it).boxed_local()),
            self.repeat(members::TASK, |it| self.poll_members(it).boxed_local()),
            self.repeat(comparison::TASK, |it| {
                self.compare_regularly(it).boxed_local()
            }),
            self.repeat(switch::TASK, |it| self.await_switch(it).boxed_local()),
            self.abort_slow_switches().boxed_local(),
        ]);
        tasks.await.0
    }

    /// Runs `task` on its own connection, and again on the next endpoint after each failure. The
    /// failure is reported until the task calls [`succeeded`](Self::succeeded).
    fn repeat<'s>(
        &'s self,
        name: &'static str,
        task: impl Fn(Upstream<'a>) -> LocalBoxFuture<'s, Result<Infallible>> + 's,
    ) -> LocalBoxFuture<'s, Infallible> {
        Box::pin(async move {
            let (mut failed, mut backoff) = (None, Backoff::for_standby());
            loop {
                let begun = Instant::now();
                let Err(error) = match self.connect_after(&mut failed).await {
                    Ok(source) => {
                        let url = source.client.url().to_owned();
                        tokio::select! {
                            biased;
                            // A fence must be removed even from a source that is not copied.
                            error = self.mismatch(), if name != switch::TASK => Err(error),
                            failed = task(source) => failed,
                            () = self.freezing_of(url) => continue,
                        }
                    }
                    Err(error) => Err(error),
                };
                if name == lag::TASK {
                    self.link.disconnect();
                }
                if begun.elapsed() > HEALTHY_RUN {
                    backoff = Backoff::for_standby();
                }
                self.report(name, &error).await;
                backoff.pause().await;
            }
        })
    }

    async fn freezing_of(&self, url: String) {
        let mut frozen = self.frozen.subscribe();
        while frozen.changed().await.is_ok() && *frozen.borrow() != url {}
    }

    /// Waits until the copying has been stopped, and returns the reason.
    async fn mismatch(&self) -> anyhow::Error {
        let record = self.wait_for(|it| it.mismatch() != Mismatch::None).await;
        record.mismatch().into()
    }

    /// Shows the error of a task. If the source does not continue the copy, it also stops the
    /// copying for good, because a later check could miss the difference.
    async fn report(&self, task: &'static str, error: &anyhow::Error) {
        if error.downcast_ref().is_some_and(needs_reauthentication) {
            return;
        }
        let record = self.record();
        let is_final = |mismatch: &Mismatch| match mismatch {
            // The operator may only have mistyped an endpoint.
            Mismatch::Cluster => false,
            // A kine can send an event before it reports that revision.
            Mismatch::Restored => record.can_fence(),
            _ => true,
        };
        if let Some(mismatch) = Mismatch::of(error).filter(is_final)
            && record.mismatch() == Mismatch::None
        {
            // A member can see new writes just before it learns of the promotion.
            if self
                .instance
                .read_standby_record()
                .await
                .is_ok_and(|it| it.is_promoted())
            {
                return;
            }
            if self.instance.leadership().borrow().leads() {
                tracing::error!(error = describe(error), "the standby stops copying");
                // If this fails, the next attempt of the task finds the mismatch again.
                let _ = self.instance.update(vec![Update::Mismatch(mismatch)]).await;
            }
        }
        let problem = Problem::of(error);
        let (message, reason) = (problem.message.clone(), problem.reason);
        let previous = self.link.errors.lock().insert(task, problem);
        if previous.is_none_or(|it| it.reason != reason) {
            tracing::warn!(error = message, "cannot {task}; retrying");
        }
    }

    fn succeeded(&self, task: &'static str) {
        if self.link.errors.lock().remove(task).is_some() {
            tracing::info!("can {task} again");
        }
    }

    /// Connects to the first usable endpoint after that of `last`, which it replaces.
    async fn connect_after(&self, last: &mut Option<Client>) -> Result<Upstream<'a>> {
        self.load_members().await;
        let client = match last {
            Some(last) => self.dialer.connect_behind(last).await?,
            None => self.dialer.connect().await?,
        };
        let mut source = Upstream::over(self.dialer, last.insert(client).clone()).await?;
        self.check_identity(&source.client, source.cluster).await?;
        source.seen = self.checkpoint();
        Ok(source)
    }

    /// Fails unless `client`, whose server reports `cluster`, is connected to the source.
    async fn check_identity(&self, client: &Client, cluster: u64) -> Result<()> {
        let record = self.record();
        // Clusters with default settings share an ID, and the source's address may have been given
        // to the standby.
        let is_itself = async || {
            let theirs = client.standby_status().await?.and_then(|it| it.record);
            anyhow::Ok(theirs.is_some_and(|it| record.owns(it.fence)))
        };
        if cluster != record.source
            || (cluster == self.instance.cluster_id() && is_itself().await?)
        {
            return Err(Mismatch::Cluster).context(client.url().to_owned());
        }
        Ok(())
    }

    /// Waits until the copy's history has been compared with the source's, and makes sure that
    /// `source` has not been restored since then.
    async fn await_check(&self, task: &'static str, source: &mut Upstream<'a>) -> Result<()> {
        if self.link.client().is_none() {
            // The task that reconnects reports the error, so this task's own error is cleared.
            self.link.errors.lock().remove(task);
            self.link.connected().await;
            *source = self.connect_after(&mut None).await?;
        }
        let state = self.instance.state();
        source.check_continues(state.revision, state.auth).await
    }

    /// Returns how far the source is known to have come.
    fn checkpoint(&self) -> Checkpoint {
        let record = self.record();
        self.seen.get().max(Checkpoint {
            raft_index: record.raft_index,
            revision: record.raft_revision,
        })
    }

    fn record(&self) -> StandbyRecord {
        *self.record.borrow()
    }

    async fn wait_for(&self, condition: impl FnMut(&StandbyRecord) -> bool) -> StandbyRecord {
        // The sender of a record that can change lives as long as the instance.
        let _ = self.record.clone().wait_for(condition).await;
        self.record()
    }
}
