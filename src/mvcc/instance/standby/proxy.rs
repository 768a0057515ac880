//! Serves a standby's clients as a Raft follower would: the source executes the writes, and a
//! linearizable read waits until the copy has the source's revision.
//!
//! Only a *proxy*, a standby with `--follow-proxy`, sends writes to the source. Any other standby
//! rejects them. The parent module defines the terms *switch*, *fence* and *record*.

use super::{Access, Instance, Position, Source, Standby};
use crate::error::{Error, Result};
use crate::mvcc::auth::Caller;
use crate::mvcc::keyspace::State;
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::mvcc::overlay::Overlay;
use crate::mvcc::overlay::base::Base;
use crate::mvcc::write::authorize;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::store::Consistency;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long a write may wait for the source or for the switch. The leader aborts a switch sooner.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a proxy's read may wait for the copy. It covers an election on FoundationDB.
const PROXY_READ_TIMEOUT: Duration = Duration::from_secs(15);
/// How long the read of a probe may wait for the copy, and any read without `--follow-proxy`. It
/// is short enough that etcdctl shows the error instead of its own timeout.
const READ_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a serializable read or a new watcher waits for the writes that this server has passed on.
const OWN_WRITES_TIMEOUT: Duration = Duration::from_secs(1);
/// A server that has not read the record for this long may have missed the promotion.
const RECORD_AGE_MAX: Duration = Duration::from_secs(2);
/// How long a write is repeated while the source has a CORRUPT alarm without a switch. The fence of
/// an aborted switch is removed within this time.
const ALARM_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Whether a write is being repeated because the source seems to be fenced.
#[derive(Clone, Copy)]
enum WriteState {
    /// No fence has rejected the write, or it has since waited for the end of the switch.
    Ready,
    /// The source has rejected the write as a fence would. `ALARM_TIMEOUT` runs from `since`.
    Rejected { since: Instant },
}

/// The outcome of sending a write to the source once.
struct Attempt {
    response: Result<Response>,
    /// Whether the response is an error that a fence causes. A real alarm causes the same error.
    looks_fenced: bool,
}

impl Instance {
    /// Waits until a standby's copy is recent enough for a read. The caller must then read as usual:
    /// the source knows nothing of the writes after a promotion.
    pub(in super::super) fn wait_for_source(
        &self,
        consistency: Consistency,
    ) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            let Some(standby) = self.standby() else {
                return Ok(());
            };
            let is_serializable = consistency == Consistency::Serializable;
            let is_proxy = self.proxy().is_some();
            // The server's own reads, such as those of health probes, do not wait for the source,
            // so a standby stays ready when its source is lost. A proxy cannot serve without its
            // source, so its linearizable reads do wait.
            if self.caller == Caller::Server && (is_serializable || !is_proxy) {
                return Ok(());
            }

            if is_serializable {
                // A client that has written through this server expects to read its own write. If
                // the copy takes too long to get there, a stale result is still allowed.
                let acknowledged = standby.acknowledged_revision.load(Ordering::Acquire);
                let copied = self.wait_for_copy(standby, |state| state.revision >= acknowledged);
                let _ = timeout(OWN_WRITES_TIMEOUT, copied).await;
                return Ok(());
            }

            let is_proxied_client = is_proxy && self.caller != Caller::Server;
            if is_proxied_client {
                let synchronized = self.synchronize(standby, self.access());
                return match timeout(PROXY_READ_TIMEOUT, synchronized).await {
                    Ok(Ok(())) => self.check_probe(),
                    Ok(Err(error)) => Err(error),
                    Err(_elapsed) => Err(Error::Timeout),
                };
            }

            // Any other caller is told only that the copy is behind, whatever the cause.
            match timeout(READ_TIMEOUT, self.synchronize(standby, self.access())).await {
                Ok(Ok(())) => self.check_probe(),
                Ok(Err(_)) | Err(_) => Err(Error::StandbyBehind),
            }
        })
    }

    /// Fails the linearizable read of a health probe if this server is a proxy, and a switch has
    /// left its fence on the source, so that every write is rejected.
    /// Probes of liveness read serializably and still pass, because a restart would not help.
    fn check_probe(&self) -> Result<()> {
        let is_fenced = self.proxy().is_some_and(|source| source.is_left_fenced());
        if is_fenced && self.caller == Caller::Server {
            let text = "this proxy cannot write, because its source is fenced: see `kvtool status`";
            return Err(Error::relayed(tonic::Code::Unavailable, text));
        }
        Ok(())
    }

    /// Returns the source, if this server is a proxy for it.
    pub(in super::super) fn proxy(&self) -> Option<&Arc<dyn Source>> {
        self.standby()
            .and(self.source().ok())
            .filter(|source| source.is_proxy())
    }

    /// Returns whether this server is a proxy whose source rejects puts for lack of space.
    pub(crate) fn is_source_full(&self) -> bool {
        self.proxy().is_some_and(|source| source.is_full())
    }

    /// Has the source execute a write. Returns `None` if this server must execute it instead.
    pub(in super::super) fn write_to_source<'a>(
        &'a self,
        call: &'a Call,
    ) -> BoxFuture<'a, Result<Option<Response>>> {
        async move {
            // Alarms and downgrades concern the standby's own members.
            let is_local = matches!(call.request, Request::Alarm(_) | Request::Downgrade(_));
            if is_local {
                return Ok(None);
            }
            let Some(standby) = self.standby() else {
                return Ok(None);
            };
            if self.proxy().is_none() {
                if self.read_standby_record().await?.is_promoted() {
                    return Ok(None);
                }
                return Err(Error::Standby);
            }

            let _reservation = self.inner.sequencer.reserve_backlog(call)?;
            let written = timeout(WRITE_TIMEOUT, self.send_or_hold(standby, call)).await;
            written.unwrap_or(Err(Error::Timeout))
        }
        .boxed()
    }

    /// Sends a write to the source. Returns `None` if this server must execute it instead, because
    /// the standby has been promoted.
    ///
    /// A fenced source rejects a write without executing it, so the write can wait for the end of
    /// the switch and go to whichever cluster is then writable.
    async fn send_or_hold(&self, standby: &Standby, call: &Call) -> Result<Option<Response>> {
        let mut access = self.access();
        let mut write_state = WriteState::Ready;
        loop {
            write_state = self.wait_before_sending(standby, call, write_state).await;
            self.synchronize_and_authorize(standby, call, access)
                .await?;
            if self.standby().is_none() {
                return Ok(None);
            }

            let Attempt {
                response,
                looks_fenced,
            } = self.send_once(call, access).await?;
            if looks_fenced {
                let since = match write_state {
                    WriteState::Ready => Instant::now(),
                    WriteState::Rejected { since } => since,
                };
                write_state = WriteState::Rejected { since };
                if since.elapsed() < ALARM_TIMEOUT {
                    continue;
                }
            }

            match response {
                Err(Error::InvalidAuthToken) if access == Access::Anonymous => access = Access::Own,
                Err(Error::SourceUnreachable) if self.standby().is_none() => return Ok(None),
                response => return self.confirm_write(standby, call, response?).await,
            }
        }
    }

    /// Holds a write until a switch ends, or pauses before a retry, if either is needed. Returns
    /// the state of the write after that.
    async fn wait_before_sending(
        &self,
        standby: &Standby,
        call: &Call,
        write_state: WriteState,
    ) -> WriteState {
        let was_rejected = matches!(write_state, WriteState::Rejected { .. });
        let is_recent = standby.read_at.lock().elapsed() < RECORD_AGE_MAX;
        let record = if is_recent && !was_rejected {
            standby.record()
        } else {
            self.newest_record().await
        };

        // During a switch, a write waits if the fence has rejected it. It also waits if no fence
        // would stop it, because the source could then execute it after the last change was copied.
        let source_lacks_fence = !record.can_fence();
        let is_exempt_from_fence = matches!(call.request, Request::Auth(_));
        if record.is_switching() && (was_rejected || source_lacks_fence || is_exempt_from_fence) {
            standby.wait_for(|newer| !newer.is_switching()).await;
            // The switch explains any rejection, so it does not count towards `ALARM_TIMEOUT`.
            return WriteState::Ready;
        }

        if was_rejected && !record.is_promoted() {
            sleep(RETRY_PAUSE).await;
        }
        write_state
    }

    /// Waits for the copy and checks the client's permissions in it, if the write needs that.
    ///
    /// With its own credentials, the standby acts for the client, so it must first authorize the
    /// client by the source's current rules. A compaction waits for the copy too, because it must
    /// not remove revisions that the copy lacks.
    async fn synchronize_and_authorize(
        &self,
        standby: &Standby,
        call: &Call,
        access: Access,
    ) -> Result<()> {
        if access == Access::Own || matches!(call.request, Request::Compact(_)) {
            self.synchronize(standby, access).await?;
            self.authorize(call).await?;
        }
        Ok(())
    }

    /// Sends a write to the source, and judges whether a fence may have rejected it.
    async fn send_once(&self, call: &Call, access: Access) -> Result<Attempt> {
        let response = self.source()?.write(call.request.clone(), access).await;
        let looks_fenced = match response {
            Err(Error::Corrupt) => true,
            // The fence of etcd 3.5 begins with a NOSPACE alarm.
            Err(Error::NoSpace) => self.newest_record().await.may_have_fenced(),
            _ => false,
        };
        Ok(Attempt {
            response,
            looks_fenced,
        })
    }

    /// Returns the source's response, or `None` if a promotion has made the write ineffective.
    ///
    /// Suppose that the source executes a write just after the switch has copied its last change.
    /// The promoted standby lacks that write, so the client must not be told that it succeeded. The
    /// fence prevents this for most writes. For the others, this waits until the outcome is known.
    async fn confirm_write(
        &self,
        standby: &Standby,
        call: &Call,
        response: Response,
    ) -> Result<Option<Response>> {
        let revision = revision_of(&response);
        standby
            .acknowledged_revision
            .fetch_max(revision, Ordering::AcqRel);

        let is_effective = match call.request {
            // The fence does not stop keep-alives. If the standby was promoted meanwhile, the lease
            // must be renewed here instead.
            Request::LeaseKeepAlive(_) => !self.newest_record().await.is_promoted(),
            Request::Auth(_) => {
                // This fails if the change has locked out the standby's own user.
                let is_copied = self.synchronize(standby, Access::Own).await.is_ok();
                let record = self.newest_record().await;
                // A switch may or may not have copied the change.
                if record.is_promoted() || (record.is_switching() && !is_copied) {
                    return Err(Error::Timeout);
                }
                true
            }
            // The client expects its next read here to see the compaction, so wait until the copy
            // has it. In two cases that wait might never end, so they are left out:
            //
            // - A source without a fence, such as kine, may ignore the request.
            // - A compaction shows when a read of an earlier revision fails, but there is no
            //   revision to read before revision 1.
            Request::Compact(compacted @ 2..) if standby.record().can_fence() => {
                self.wait_for_copy(standby, |state| state.compacted >= compacted)
                    .await;
                true
            }
            // Without a fence, the write counts only if it was copied before any promotion.
            _ if !standby.record().can_fence() => {
                self.wait_for_copy(standby, |state| state.revision >= revision)
                    .await;
                let record = self.newest_record().await;
                !record.is_promoted() || revision <= record.last_revision
            }
            _ => true,
        };
        Ok(is_effective.then_some(response))
    }

    /// Returns the credentials to try first, judging by the auth state of the copy.
    fn access(&self) -> Access {
        if self.state().auth.enabled {
            Access::Own
        } else {
            Access::Anonymous
        }
    }

    /// Waits until the copy has the source's current revision and rules, or has been promoted.
    async fn synchronize(&self, standby: &Standby, access: Access) -> Result<()> {
        let source = self.source()?;
        let position_request = async {
            match source.clone().position(access).await {
                Err(Error::InvalidAuthToken) => source.clone().position(Access::Own).await,
                position => position,
            }
        };
        let Position { revision, auth } = tokio::select! {
            biased;
            () = standby.promoted() => return Ok(()),
            position = position_request => match position {
                // The promotion has closed the connection.
                Err(_) if self.standby().is_none() => return Ok(()),
                position => position?,
            },
        };

        let has_rules = |state: &State| !auth.is_some_and(|auth| auth.is_after(state.auth));
        self.wait_for_copy(standby, |state| {
            state.revision >= revision && has_rules(state)
        })
        .await;
        Ok(())
    }

    /// Waits until the copy meets `condition` or has been promoted.
    async fn wait_for_copy(&self, standby: &Standby, condition: impl FnMut(&State) -> bool) {
        tokio::select! {
            biased;
            () = self.wait_for_state(condition) => {}
            () = standby.promoted() => {}
        }
    }

    /// Checks the caller's permissions against the users and roles in the copy.
    async fn authorize(&self, call: &Call) -> Result<()> {
        let (view, state) = self.view(Consistency::Linearizable).await?;
        let publisher = self.inner.publisher.clone();
        let layout = self.inner.layout.clone();
        let mut overlay = Overlay::new(Base::from_view(view, publisher, layout, state), state);
        authorize::check(&mut overlay, &call.caller, &call.request).await
    }

    /// Reads the record, and retries while the standby's own store is unavailable.
    async fn newest_record(&self) -> StandbyRecord {
        loop {
            match self.read_standby_record().await {
                Ok(record) => return record,
                Err(_) => sleep(RETRY_PAUSE).await,
            }
        }
    }
}

/// Returns the revision of a write that may have changed keys, or else 0.
fn revision_of(response: &Response) -> i64 {
    let header = match response {
        Response::Put(put) => put.header,
        Response::Delete(delete) => delete.header,
        Response::Txn(txn) => txn.header,
        Response::LeaseRevoke(revision) => return *revision,
        _ => None,
    };
    header.map_or(0, |header| header.revision)
}
