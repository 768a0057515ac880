//! `kvtool serve --follow`: keeps an instance a copy of its source, until its promotion (ADR 62).
//!
//! The *source* is the cluster that `--follow` names. The *switch* is the orderly way to a
//! promotion: the standby raises an alarm on the source that makes it reject writes (the *fence*),
//! copies the last changes, and then accepts writes itself. The standby's *record* stores whether
//! it is following, switching or promoted.
//!
//! - `seed` makes the first copy, before the instance is opened, and `resync` makes later ones.
//! - `link` is each member's connection to the source. It carries the requests of clients
//!   (`requests`) and measures the `lag`.
//! - On the leader, `revisions` and `unversioned` copy the changes, `members` follows the source's
//!   membership, and `comparison` makes sure that the copy equals the source.
//! - `coverage` checks that the source has no data besides its keyspace.
//! - `promote` serves the command after its `checks`. The leader then makes the `switch`, by the rules
//!   of `fence`, and looks after the `former_source`.
//! - `task` restarts the tasks, `context` has what they share, and `problem` describes their errors.

mod checks;
mod comparison;
mod context;
mod coverage;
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
mod task;
mod unversioned;

pub(crate) use seed::seed;

use crate::advice::after_snapshot;
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::mvcc::Instance;
use crate::mvcc::keyspace::standby::StandbyRecord;
use anyhow::{Result, ensure};
use context::Standby;
use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, pending, select_all};
use link::Command;
pub(crate) use problem::describe;
use resync::Replacer;
use task::Task;
use tokio::sync::mpsc;

/// The validated `--follow` settings.
pub(crate) struct Options {
    pub(crate) dialer: Dialer,
    /// The flags from which the dialer was made.
    pub(crate) args: ClientArgs,
    pub(crate) is_proxy: bool,
    /// Whether the source may have tenants or groups, which are not copied.
    pub(crate) is_own_keyspace_only: bool,
}

/// Connects `instance` to the source, and returns the work that the server must drive.
///
/// Fails if an unpromoted standby is started without `--follow`. It also fails if a keyspace that
/// has never been a standby is started with that flag, unless it is fenced or its own standby has
/// been promoted. Such a keyspace is served as fenced, until `kvtool resync` replaces it.
pub(crate) async fn start<'a>(
    options: Option<&'a Options>,
    instance: &Instance,
) -> Result<LocalBoxFuture<'a, !>> {
    let record = instance.standby_record();
    let is_copy = record
        .as_ref()
        .is_some_and(|record| !record.borrow().is_promoted());
    let Some(options) = options else {
        ensure!(!is_copy, seed::needs_source());
        return Ok(pending().boxed_local());
    };

    if record.is_none() {
        resync::fence_if_superseded(options, instance).await?;
    }

    let (standby, commands) = Standby::new(options, instance);
    Ok(async move { run(&standby, commands).await }.boxed_local())
}

/// Runs the tasks of one member. It follows the source until the promotion, and keeps the former
/// source fenced afterwards. The operator's commands are served in both periods.
async fn run(standby: &Standby<'_>, commands: mpsc::Receiver<Command>) -> ! {
    let replacer = &Replacer::new(standby);
    let following = async {
        let copy = || copy(standby, replacer).boxed_local();
        tokio::select! {
            biased;
            _ = standby.wait_for(StandbyRecord::is_promoted) => {}
            _ = Task::Lag.repeat(standby, |source| lag::measure(standby, source)) => {}
            _ = lag::notice_stalls(&standby.instance, &standby.link) => {}
            () = while_leader(standby, replacer, copy) => {}
        }

        standby.link.close();
        let record = standby.wait_for(StandbyRecord::is_promoted).await;
        if standby.instance.state().corrupt {
            tracing::warn!(
                "this keyspace is fenced or corrupt: to discard its data for a copy of the cluster \
                 that --follow names, run {} on this server",
                after_snapshot!("kvtool resync")
            );
        } else {
            tracing::info!(
                revision = record.last_revision,
                "promoted; this server accepts writes"
            );
        }

        let guard = || former_source::keep_fenced(standby).boxed_local();
        while_leader(standby, replacer, guard).await;
    };

    let serving = promote::serve_commands(standby, replacer, commands);
    tokio::join!(following, serving, standby.warn_without_password());
    pending().await
}

/// Runs `work` whenever this server is the leader, for as long as the election runs.
async fn while_leader<'a>(
    standby: &Standby<'_>,
    replacer: &Replacer<'_>,
    work: impl Fn() -> LocalBoxFuture<'a, !>,
) {
    let mut leadership = standby.instance.leadership();
    while leadership.wait_for(|state| state.is_leader).await.is_ok() {
        tokio::select! {
            _ = async { tokio::join!(replacer.discard_new_copies(), work()) } => {}
            _ = leadership.wait_for(|state| !state.is_leader) => {}
        }

        // When a new copy replaces the keyspace, the old keyspace's election ends, and its last
        // state may still name this server as the leader. The work must not start again then.
        // Returning is no option either, because the caller would close the link, which the
        // requests in flight still need.
        if leadership.has_changed().is_err() {
            return pending().await;
        }

        // Only the task that measures the lag also runs on a follower. The other tasks have been
        // stopped, so nothing else would clear their errors.
        let errors = &standby.link.errors;
        errors.lock().retain(|task, _| *task == Task::Lag);
    }
}

/// Runs the tasks of the leader.
async fn copy<'a>(standby: &'a Standby<'a>, replacer: &'a Replacer<'a>) -> ! {
    use unversioned::{copy_compaction, copy_leases, copy_users};

    tracing::info!("copying the changes of the source");
    let instance = &standby.instance;
    let tasks = select_all([
        Task::Revisions.repeat(standby, |source| {
            revisions::copy_or_replace(standby, replacer, source)
        }),
        Task::Leases.poll(standby, async |source| copy_leases(instance, source).await),
        Task::Compactions.poll(standby, async |source| {
            copy_compaction(instance, source).await
        }),
        Task::Users.poll(standby, async |source| copy_users(instance, source).await),
        Task::Members.poll(standby, async |source| {
            members::store(standby, source).await
        }),
        Task::Coverage.poll(standby, async |source| {
            coverage::check_scope(standby.options, source).await
        }),
        Task::Comparison.repeat(standby, |source| {
            comparison::compare_regularly(standby, source)
        }),
        Task::Switch.repeat(standby, |source| switch::await_switch(standby, source)),
        switch::abort_slow_switches(standby).boxed_local(),
    ]);
    tasks.await.0
}
