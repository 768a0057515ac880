//! A member's connection to the source, as its instance uses it.
//!
//! The instance calls the link through the [`Source`] trait, to pass on the requests of clients and
//! to report the standby's status. The link opens no connections itself. The task in `lag` checks
//! each new connection and then installs it here. A request that finds the connection broken
//! notifies that task, and waits for the next connection if it is safe to send the request again.

use super::lag::Lag;
use super::problem::{Problem, Reason, kept_fence};
use super::requests;
use super::task::Task;
use crate::client::Client;
use crate::error::retry::{broken_connection, is_transient, needs_reauthentication, timed_out};
use crate::error::{Error, Result};
use crate::mvcc::instance::standby::{Access, Position, Source};
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::standby::Mismatch;
use crate::mvcc::write::request::{Request, Response};
use crate::pb::etcdserverpb::{LeaseStatus, LeaseTimeToLiveResponse};
use crate::pb::kvtool::admin::v1::{
    PromoteRequest, PromoteResponse, ResyncRequest, ResyncResponse, StandbyRecord, StandbyStatus,
};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, pending};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::error::Error as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout_at};
use tonic::Status;

/// How long a request waits for a connection. This is etcd's own timeout for a write.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(7);
/// A member with more lag reports an error, even if no task has failed.
const HEALTHY_LAG_MS: i64 = 30_000;
/// A fence without a switch is reported after this time. Until then, the leader may be removing it,
/// or this member may not have learned of the switch yet.
const FENCE_GRACE: Duration = Duration::from_secs(3);
/// The number of commands that may wait for an earlier one.
const COMMANDS_MAX: usize = 16;

/// A request of an operator, and the channel for its response.
pub(super) enum Command {
    Promote(PromoteRequest, Reply<PromoteResponse>),
    Resync(ResyncRequest, Reply<ResyncResponse>),
}

pub(super) type Reply<T> = oneshot::Sender<Result<T>>;

/// The source's last position, and when it was requested.
type LastPosition = tokio::sync::Mutex<Option<(Instant, Result<Position>)>>;

/// What a member's instance shares with the tasks that follow the source.
pub(super) struct Link {
    is_proxy: bool,
    state: watch::Sender<State>,
    /// One entry for each [`Access`].
    positions: [LastPosition; 2],
    commands: mpsc::Sender<Command>,
    pub(super) lag: Mutex<Lag>,
    /// The last error of each failing task.
    pub(super) errors: Mutex<BTreeMap<Task, Problem>>,
    /// Whether the source has a NOSPACE alarm that is not part of a fence.
    pub(super) is_full: AtomicBool,
    /// Whether the source has a fence of this standby that has outlasted its switch.
    is_left_fenced: AtomicBool,
    /// When the source was last seen without such a fence.
    unfenced_at: Mutex<Option<Instant>>,
    /// Whether the copy has not advanced for a long time.
    pub(super) is_stalled: watch::Sender<bool>,
    /// Announces the URL of a member of the source that has stopped responding. Each task that is
    /// connected to that member then connects to another one.
    pub(super) frozen: watch::Sender<String>,
}

#[derive(Clone)]
enum State {
    Connecting,
    Connected(Arc<Connection>),
    /// The standby has been promoted.
    Closed,
}

struct Connection {
    /// The client that uses the standby's own credentials.
    own: Client,
    /// The client for requests with [`Access::Anonymous`].
    anonymous: Client,
    /// Takes the first error after which the connection must be replaced. It is `None` once that
    /// error has been sent, so `Some` means that the connection is still usable.
    broken: Mutex<Option<oneshot::Sender<Status>>>,
}

impl Link {
    pub(super) fn new(is_proxy: bool) -> (Arc<Self>, mpsc::Receiver<Command>) {
        let (commands, receiver) = mpsc::channel(COMMANDS_MAX);
        let link = Self {
            is_proxy,
            state: watch::Sender::new(State::Connecting),
            positions: Default::default(),
            commands,
            lag: Mutex::default(),
            errors: Mutex::default(),
            is_full: AtomicBool::new(false),
            is_left_fenced: AtomicBool::new(false),
            unfenced_at: Mutex::default(),
            is_stalled: watch::Sender::new(false),
            frozen: watch::Sender::default(),
        };
        (Arc::new(link), receiver)
    }

    /// Makes these clients the current connection, and waits until a request finds it broken.
    /// Returns the error of that request.
    pub(super) async fn connect(&self, own: Client, anonymous: Client) -> Status {
        let (broken, error) = oneshot::channel();
        let broken = Mutex::new(Some(broken));
        let connection = Connection {
            own,
            anonymous,
            broken,
        };
        self.state
            .send_replace(State::Connected(Arc::new(connection)));
        match error.await {
            Ok(status) => status,
            // The connection was replaced without an error.
            Err(_) => pending().await,
        }
    }

    /// Returns the current connection.
    pub(super) fn client(&self) -> Option<Client> {
        match &*self.state.borrow() {
            State::Connected(connection) => Some(connection.own.clone()),
            State::Connecting | State::Closed => None,
        }
    }

    pub(super) fn disconnect(&self) {
        self.state.send_replace(State::Connecting);
    }

    pub(super) fn close(&self) {
        self.state.send_replace(State::Closed);
        self.is_stalled.send_replace(false);
        self.errors.lock().clear();
    }

    /// Clears the error of a task.
    pub(super) fn succeeded(&self, task: Task) {
        if self.errors.lock().remove(&task).is_some() {
            tracing::info!("can {task} again");
        }
    }

    /// Records whether the source has a fence of this standby although no switch is in progress.
    pub(super) fn note_fence(&self, has_fence: bool) {
        let mut unfenced_at = self.unfenced_at.lock();
        if !has_fence {
            *unfenced_at = Some(Instant::now());
        }

        let is_left_fenced =
            has_fence && unfenced_at.is_none_or(|time| time.elapsed() > FENCE_GRACE);
        let was_left_fenced = self.is_left_fenced.swap(is_left_fenced, Ordering::Relaxed);
        if is_left_fenced && !was_left_fenced {
            let advice = kept_fence("the source is fenced, so neither side accepts writes");
            tracing::warn!("{advice}");
        }
    }

    /// Waits until there is a connection.
    pub(super) async fn connected(&self) {
        let is_connected = |state: &State| matches!(state, State::Connected(_));
        // The sender lives as long as `self`.
        let _ = self.state.subscribe().wait_for(is_connected).await;
    }

    /// Returns a future that completes when the current connection has ended.
    pub(super) fn next_change(&self) -> impl Future<Output = ()> + use<> {
        let mut states = self.state.subscribe();
        async move { _ = states.changed().await }
    }

    /// Queues an operator's command for `promote::serve_commands`, and waits for its response.
    async fn queue_command<T>(&self, command: impl FnOnce(Reply<T>) -> Command) -> Result<T> {
        let (reply, response) = oneshot::channel();
        let queued = self.commands.try_send(command(reply));
        queued.map_err(|_| Error::TooManyRequests)?;
        response.await.unwrap_or(Err(Error::Stopped))
    }

    /// Waits for a usable connection, until `deadline` or the promotion.
    async fn connection(&self, deadline: Instant) -> Result<Arc<Connection>> {
        let mut states = self.state.subscribe();
        let settled = states.wait_for(|state| match state {
            State::Connecting => false,
            State::Connected(connection) => connection.broken.lock().is_some(),
            State::Closed => true,
        });
        let Ok(Ok(state)) = timeout_at(deadline, settled).await else {
            return Err(Error::SourceUnreachable);
        };
        match &*state {
            State::Connected(connection) => Ok(connection.clone()),
            State::Connecting | State::Closed => Err(Error::SourceUnreachable),
        }
    }

    /// Completes when `used` is no longer the current connection.
    async fn replacement_of(&self, used: &Arc<Connection>) {
        let is_used = |state: &State| matches!(state, State::Connected(current) if Arc::ptr_eq(current, used));
        // The sender lives as long as `self`.
        let _ = self
            .state
            .subscribe()
            .wait_for(|state| !is_used(state))
            .await;
    }

    /// Sends a request. It is repeated on a new connection if it `is_idempotent`, or if the source
    /// has certainly not executed it.
    async fn call<T>(
        &self,
        access: Access,
        is_idempotent: bool,
        send: impl Fn(&Client) -> BoxFuture<'_, Result<T, Status>>,
    ) -> Result<T> {
        let deadline = Instant::now() + CONNECT_TIMEOUT;
        loop {
            let connection = self.connection(deadline).await?;
            let client = match access {
                Access::Anonymous => &connection.anonymous,
                Access::Own => &connection.own,
            };
            let response = tokio::select! {
                biased;
                response = send(client) => response,
                () = self.replacement_of(&connection), if is_idempotent => continue,
            };
            let status = match response {
                Ok(response) => return Ok(response),
                Err(status) => status,
            };

            let error = to_client_error(&status);
            // The transport could not log in, or the standby has no user. A new connection reports
            // the cause. etcd also returns `UserEmpty` for a change to a user without a name, which
            // would fail on every connection. Only such a change is not idempotent.
            let lacks_token = is_idempotent && error == Error::UserEmpty;
            let needs_login =
                access == Access::Own && (needs_reauthentication(&status) || lacks_token);
            if !needs_login && !is_transient(&status) {
                return Err(error);
            }

            // The connection is replaced in any case. A write that the source may have executed is
            // not sent again, because it could then be applied twice.
            let may_repeat = is_idempotent || needs_login || is_unsent(&status);
            if let Some(broken) = connection.broken.lock().take() {
                // The receiver is gone if a poll has failed first.
                let _ = broken.send(status);
            }
            if !may_repeat {
                return Err(error);
            }
        }
    }

    /// Asks for the source's position, with one request in flight at a time. The callers that
    /// arrive during a request wait for the lock. The first of them sends the next request, and the
    /// others reuse its result.
    async fn shared_position(self: Arc<Self>, access: Access) -> Result<Position> {
        let arrived_at = Instant::now();
        let mut last = self.positions[access as usize].lock().await;
        // Only a request that began after this call can reflect all writes before the call.
        if let Some((_, position)) = last.as_ref().filter(|(asked_at, _)| *asked_at > arrived_at) {
            return position.clone();
        }

        let asked_at = Instant::now();
        let position = self.call(access, true, |client| {
            requests::position(client, access).boxed()
        });
        let position = position.await;
        *last = Some((asked_at, position.clone()));
        position
    }

    /// Adds the lag of an unpromoted standby at `revision` to `status`, and the problems that are
    /// not the error of any task.
    fn add_lag_and_health(&self, status: &mut StandbyStatus, record: StandbyRecord, revision: i64) {
        let progress = self.lag.lock().advance_to(revision);
        status.proxy = self.is_proxy;
        status.lag_revisions = progress.missing_revisions;
        status.lag_ms = (clock::now_ms() - progress.complete_ms.max(record.complete_ms)).max(0);

        if status.errors.is_empty() && status.lag_ms > HEALTHY_LAG_MS {
            status
                .errors
                .push("has not caught up with the source".to_owned());
        }
        if self.is_proxy && self.is_full() {
            let text = "cannot pass on puts, because the source has a NOSPACE alarm: free \
                        space on the source and disarm the alarm there";
            status.errors.push(text.to_owned());
        }
        if self.is_left_fenced() && !record.is_switching() {
            let advice = kept_fence("has a fenced source, so neither accepts writes");
            status.errors.push(advice.to_string());
            status.advice.push(advice);
        }
    }
}

/// Returns the error that a client gets if its request to the source has failed with `status`.
fn to_client_error(status: &Status) -> Error {
    if broken_connection(status) {
        Error::LeaderLost
    } else if timed_out(status) {
        Error::Timeout
    } else {
        Error::relayed(status.code(), status.message())
    }
}

/// Returns whether a request failed before any of it was sent.
fn is_unsent(status: &Status) -> bool {
    let mut causes = std::iter::successors(status.source(), |cause| (*cause).source());
    causes.any(|cause| cause.is::<tonic::ConnectError>())
}

impl Source for Link {
    fn is_proxy(&self) -> bool {
        self.is_proxy
    }

    fn position(self: Arc<Self>, access: Access) -> BoxFuture<'static, Result<Position>> {
        // The request holds a lock that other callers wait for. This caller may be a stream that is
        // no longer polled, and would then block them all. A task of its own always finishes.
        let task = crate::runtime::task::spawn(self.shared_position(access));
        task.map(|joined| joined.unwrap_or(Err(Error::Stopped)))
            .boxed()
    }

    fn write(&self, request: Request, access: Access) -> BoxFuture<'_, Result<Response>> {
        let is_idempotent = request.is_idempotent();
        Box::pin(self.call(access, is_idempotent, move |client| {
            requests::write(client, request.clone()).boxed()
        }))
    }

    fn lease(&self, id: i64) -> BoxFuture<'_, Result<LeaseTimeToLiveResponse>> {
        Box::pin(self.call(Access::Own, true, move |client| {
            client.look_up_lease(id, false).boxed()
        }))
    }

    fn leases(&self) -> BoxFuture<'_, Result<Vec<LeaseStatus>>> {
        Box::pin(self.call(Access::Own, true, |client| requests::leases(client).boxed()))
    }

    fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    fn is_left_fenced(&self) -> bool {
        self.is_left_fenced.load(Ordering::Relaxed)
    }

    fn stalled(&self) -> BoxFuture<'static, ()> {
        let mut is_stalled = self.is_stalled.subscribe();
        Box::pin(async move { _ = is_stalled.wait_for(|is_stalled| *is_stalled).await })
    }

    fn status(&self, record: Option<StandbyRecord>, revision: i64) -> StandbyStatus {
        let problems = self.errors.lock();
        let is_stopped =
            |record: &StandbyRecord| !record.is_promoted() && record.mismatch() != Mismatch::None;
        let stored_problem = record
            .filter(is_stopped)
            .map(|record| Problem::of(&record.mismatch().into()));
        // The standby is *cut off* if it has stopped copying for good, or has no usable connection.
        let cut_off = stored_problem.as_ref().or(problems.get(&Task::Lag));

        // While the standby is cut off, the other tasks' errors only repeat that. The exception is
        // a new copy after a compaction, which can fail for its own reasons.
        let others = problems.iter().filter(|(_, problem)| {
            cut_off.is_none_or(|cut_off| {
                cut_off.reason == Some(Reason::Compacted) && problem.reason.is_none()
            })
        });
        let shown = cut_off
            .map(|problem| (&Task::Lag, problem))
            .into_iter()
            .chain(others);
        let reason = shown.clone().find_map(|(_, problem)| problem.reason);

        let mut status = StandbyStatus {
            record,
            stopped: reason.map_or("", Reason::name).to_owned(),
            ..StandbyStatus::default()
        };
        for (task, problem) in shown {
            let error = problem.message.context(format_args!("cannot {task}"));
            status.errors.push(error.to_string());
            status.advice.extend(error.advice().cloned());
        }

        if let Some(record) = record.filter(|record| !record.is_promoted()) {
            self.add_lag_and_health(&mut status, record, revision);
        }
        status
    }

    fn promote(&self, request: PromoteRequest) -> BoxFuture<'_, Result<PromoteResponse>> {
        Box::pin(self.queue_command(move |reply| Command::Promote(request, reply)))
    }

    fn resync(&self, request: ResyncRequest) -> BoxFuture<'_, Result<ResyncResponse>> {
        Box::pin(self.queue_command(move |reply| Command::Resync(request, reply)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::copy::upstream::SourceError;

    /// Returns the reason and the failing tasks that the status shows after these errors.
    fn shown(errors: Vec<(Task, SourceError)>) -> (String, Vec<String>) {
        let (link, _) = Link::new(false);
        let problems = errors.iter().map(|(task, it)| (*task, Problem::of(it)));
        link.errors.lock().extend(problems);
        let status = link.status(None, 1);
        let tasks = status.errors.iter().filter_map(|it| it.split(':').next());
        (status.stopped, tasks.map(str::to_owned).collect())
    }

    #[test]
    fn lost_source_hides_other_errors_unless_a_new_copy_is_needed() {
        let failure = || (Task::Revisions, SourceError::from(Error::NoSpace));
        let (stopped, tasks) = shown(vec![failure(), (Task::Lag, SourceError::Fenced(1))]);
        assert_eq!(stopped, "fenced");
        assert_eq!(tasks, ["cannot follow the source"]);
        let (stopped, tasks) = shown(vec![failure(), (Task::Lag, SourceError::HistoryGone(1))]);
        assert_eq!(stopped, "compacted");
        assert_eq!(
            tasks,
            [
                "cannot follow the source",
                "cannot copy the source's changes"
            ]
        );
    }
}
