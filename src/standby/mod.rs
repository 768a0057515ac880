//! `kvtool serve --follow`: keeps an instance a copy of its source, until its promotion (ADR 62).
//!
//! - `seed` makes the first copy, before the instance is opened.
//! - `link` is each member's connection to the source. It carries the requests of clients
//!   (`requests`) and measures the `lag`.
//! - On the leader, `revisions` and `unversioned` copy the changes.
//! - `promote` serves the command after its `checks`, and the leader then makes the `switch`.

mod checks;
mod lag;
mod link;
mod promote;
mod requests;
mod revisions;
mod seed;
mod switch;
mod unversioned;

pub(crate) use seed::seed;

use crate::client::errors::error_message;
use crate::client::{Client, Dialer};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::retry::needs_reauthentication;
use crate::upstream::Upstream;
use crate::upstream::changes::HistoryGone;
use anyhow::{Result, ensure};
use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, pending, select_all};
use link::{Command, Link};
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep};

/// The pauses before a task reconnects. The first is short, because writes may be waiting.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// The validated `--follow` settings.
pub(crate) struct Options {
    pub(crate) dialer: Dialer,
    pub(crate) is_proxy: bool,
}

/// The tasks of one member of a standby.
struct Follower<'a> {
    dialer: &'a Dialer,
    instance: Instance,
    record: watch::Receiver<StandbyRecord>,
    link: Arc<Link>,
    /// Announces the URL of a member of the source that all tasks should leave.
    frozen: watch::Sender<String>,
    /// The directory for downloaded snapshots.
    scratch: PathBuf,
}

/// Connects `instance` to its source if it is a standby, and returns the work that the server must
/// drive. Fails if a standby has no `options`, or another keyspace has some.
pub(crate) fn start<'a>(
    options: Option<&'a Options>,
    instance: &Instance,
    scratch: PathBuf,
) -> Result<LocalBoxFuture<'a, Infallible>> {
    let record = instance.standby_record();
    let is_promoted = record.as_ref().is_some_and(|it| it.borrow().is_promoted());
    let (options, record) = match (options, record) {
        (Some(_), _) if is_promoted => {
            tracing::warn!("ignoring --follow, because this standby has been promoted");
            return Ok(pending().boxed_local());
        }
        (Some(options), Some(record)) => (options, record),
        (Some(_), None) => return Err(seed::has_own_data().into()),
        (None, Some(_)) if !is_promoted => return Err(seed::needs_source().into()),
        (None, _) => return Ok(pending().boxed_local()),
    };
    let (link, commands) = Link::new(options.is_proxy);
    instance.follow(link.clone());
    let follower = Follower {
        dialer: &options.dialer,
        instance: instance.clone(),
        record,
        link,
        frozen: watch::Sender::default(),
        scratch,
    };
    Ok(follower.run(commands).boxed_local())
}

impl<'a> Follower<'a> {
    async fn run(self, commands: mpsc::Receiver<Command>) -> Infallible {
        let following = async {
            tokio::select! {
                biased;
                _ = self.wait_for(StandbyRecord::is_promoted) => {}
                _ = self.repeat(lag::TASK, |it| self.measure_lag(it).boxed_local()) => {}
                () = self.copy_while_leader() => {}
            }
            self.link.close();
            let record = self.wait_for(StandbyRecord::is_promoted).await;
            tracing::info!(
                revision = record.last_revision,
                "promoted; this server accepts writes"
            );
        };
        tokio::join!(following, self.serve_commands(commands));
        pending().await
    }

    /// Runs the leader's tasks whenever this server is the leader, until the store is closed.
    async fn copy_while_leader(&self) {
        let mut leadership = self.instance.leadership();
        while leadership.wait_for(|it| it.is_leader).await.is_ok() {
            tracing::info!("copying the changes of the source");
            let tasks = select_all([
                self.repeat(revisions::TASK, |it| self.copy_revisions(it).boxed_local()),
                self.repeat(unversioned::LEASES, |it| self.poll_leases(it).boxed_local()),
                self.repeat(unversioned::COMPACTIONS, |it| {
                    self.poll_compactions(it).boxed_local()
                }),
                self.repeat(unversioned::USERS, |it| self.poll_users(it).boxed_local()),
                self.repeat(switch::TASK, |it| self.await_switch(it).boxed_local()),
                self.abort_slow_switches().boxed_local(),
            ]);
            tokio::select! {
                _ = tasks => {}
                _ = leadership.wait_for(|it| !it.is_leader) => {}
            }
            self.link.errors.lock().retain(|task, _| *task == lag::TASK);
        }
    }

    /// Runs `task` on its own connection, and again on the next endpoint after each failure. The
    /// failure is reported until the task calls [`succeeded`](Self::succeeded).
    fn repeat<'s>(
        &'s self,
        name: &'static str,
        task: impl Fn(Upstream<'a>) -> LocalBoxFuture<'s, Result<Infallible>> + 's,
    ) -> LocalBoxFuture<'s, Infallible> {
        Box::pin(async move {
            let (mut failed, mut pause) = (None, FIRST_PAUSE);
            loop {
                let begun = Instant::now();
                let Err(error) = match self.connect_after(&mut failed).await {
                    Ok(source) => {
                        let url = source.client.url().to_owned();
                        tokio::select! {
                            biased;
                            failed = task(source) => failed,
                            () = self.freezing_of(url) => continue,
                        }
                    }
                    Err(error) => Err(error),
                };
                if begun.elapsed() > LONGEST_PAUSE {
                    pause = FIRST_PAUSE;
                }
                if !error.downcast_ref().is_some_and(needs_reauthentication) {
                    let message = describe(&error);
                    if self
                        .link
                        .errors
                        .lock()
                        .insert(name, message.clone())
                        .is_none()
                    {
                        tracing::warn!(error = message, "cannot {name}; retrying");
                    }
                }
                sleep(pause).await;
                pause = LONGEST_PAUSE.min(2 * pause);
            }
        })
    }

    async fn freezing_of(&self, url: String) {
        let mut frozen = self.frozen.subscribe();
        while frozen.changed().await.is_ok() && *frozen.borrow() != url {}
    }

    fn succeeded(&self, task: &'static str) {
        if self.link.errors.lock().remove(task).is_some() {
            tracing::info!("can {task} again");
        }
    }

    /// Connects to the first usable endpoint after that of `last`, which it replaces.
    async fn connect_after(&self, last: &mut Option<Client>) -> Result<Upstream<'a>> {
        let client = match last {
            Some(last) => self.dialer.connect_behind(last).await?,
            None => self.dialer.connect().await?,
        };
        let source = Upstream::over(self.dialer, last.insert(client).clone()).await?;
        ensure!(
            source.cluster == self.record().source,
            "{} belongs to another cluster than the one that this standby has copied: check --follow",
            source.client.url()
        );
        Ok(source)
    }

    fn record(&self) -> StandbyRecord {
        *self.record.borrow()
    }

    async fn wait_for(&self, condition: impl FnMut(&StandbyRecord) -> bool) -> StandbyRecord {
        // The sender lives as long as the instance.
        let _ = self.record.clone().wait_for(condition).await;
        self.record()
    }
}

/// Returns the message of an error, with the flags and remedies of a standby.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    let mut message = error_message(error).replace("; see --command-timeout", "");
    for flag in ["cacert", "cert", "key", "user"] {
        message = message.replace(&format!("--{flag}"), &format!("--follow-{flag}"));
    }
    if error.is::<HistoryGone>() || error.downcast_ref() == Some(&Error::Diverged) {
        message += ": start all members of the standby with empty data directories, or with \
                    another --instance";
    } else if message.ends_with(&Error::PermissionDenied.to_string()) {
        message += ": the user of --follow-user or --follow-cert needs the root role";
    }
    message
}
