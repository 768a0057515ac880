//! Turns requests into proposals, reads and membership changes, and responds to their callers.

use super::waiters::Waiter;
use super::{BATCH_REQUESTS_MAX, CloseReply, Driver, DriverRequest};
use crate::runtime::timers;
use crate::store::apply::ApplyResult;
use crate::store::raft::protocol::conf_change::{Change, NotChanged, Refused};
use crate::store::raft::protocol::transfer::Reason;
use crate::store::raft::running::failure::Failure;
use crate::store::raft::{Facts, NotProposed, Policy, Role, encode, quorum_timeout};
use crate::store::{ApplyError, StoreError};
use bytes::Bytes;
use std::time::Instant;
use tokio::sync::{mpsc, oneshot};

/// Maximum number of proposals held back while the cluster accepts none. Further requests stay in
/// the queue.
pub(super) const HELD_MAX: usize = 256;

/// A proposal that is held back until the cluster can accept it.
pub(super) struct Held {
    data: Bytes,
    reply: oneshot::Sender<ApplyResult>,
    since: Instant,
}

impl Driver {
    /// Handles `first` and as many of the requests behind it as fit in one iteration. Stops at a
    /// close request, and returns its reply.
    pub(super) fn handle_requests(
        &mut self,
        first: Option<DriverRequest>,
        requests: &mut mpsc::Receiver<DriverRequest>,
    ) -> Result<Option<CloseReply>, Failure> {
        let mut next = first;
        let mut handled = 0;
        while let Some(request) = next {
            if let Some(reply) = self.handle_request(request)? {
                return Ok(Some(reply));
            }

            handled += 1;
            let is_full = handled >= BATCH_REQUESTS_MAX || self.held.len() >= HELD_MAX;
            if is_full {
                break;
            }
            next = requests.try_recv().ok();
        }
        Ok(None)
    }

    /// Handles one request. Returns the reply if it is a close request.
    fn handle_request(&mut self, request: DriverRequest) -> Result<Option<CloseReply>, Failure> {
        match request {
            DriverRequest::Apply(batch, reply) => self.propose(Held {
                data: encode(&batch),
                reply,
                since: Instant::now(),
            }),
            DriverRequest::Read(reply) => {
                let token = self.waiters.new_token();
                self.waiters.insert(token, Waiter::Read(reply));
                self.node.read(token);
            }
            DriverRequest::Change(change, reply) => self.change(change, reply),
            DriverRequest::Transfer(to, reason, reply) => {
                self.node.request_transfer(to, reason);
                let _ = reply.send(());
            }
            DriverRequest::StepDown(reply) => {
                let transferee = self.node.transferee(|_| true);
                if let Some(to) = transferee {
                    self.node.request_transfer(to, Reason::Stopping);
                }
                let _ = reply.send(transferee);
            }
            DriverRequest::Successor(preferred, reply) => {
                // The preferred member is passed over only if it is unfit and another one is fit.
                let is_better = |id| self.node.is_eligible(id) && !self.node.is_eligible(preferred);
                let _ = reply.send(self.node.transferee(is_better).unwrap_or(preferred));
            }
            DriverRequest::Convert(converted) => self.install_converted(*converted)?,
            DriverRequest::LeaderDown(report) => self.node.leader_is_down(report),
            DriverRequest::Facts(reply) => {
                let _ = reply.send(Facts {
                    id: self.id,
                    members: self.members().clone(),
                    history: self.history.clone(),
                    last: self.node.log().last_entry(),
                    ..Facts::default()
                });
            }
            DriverRequest::StopRemoved => {
                tracing::warn!("{}", StoreError::Removed(self.id));
                return Err(Failure::Removed(self.id));
            }
            DriverRequest::Stop(reason) => {
                tracing::warn!("{reason}");
                return Err(StoreError::Fatal(reason).into());
            }
            DriverRequest::Close(reply) => return Ok(Some(reply)),
        }
        Ok(None)
    }

    /// Proposes a batch, or holds it back if the cluster cannot accept it now. A batch that has
    /// waited too long for a leader fails instead.
    fn propose(&mut self, held: Held) {
        // Preserve the order of proposals.
        if !self.held.is_empty() {
            self.held.push_back(held);
            return;
        }

        let token = self.waiters.new_token();
        match self.node.propose(held.data.clone(), token) {
            Ok(()) => self.waiters.insert(token, Waiter::Write(held.reply)),
            Err(NotProposed::NoLeader)
                if held.since.elapsed() >= quorum_timeout(self.election_timeout) =>
            {
                let _ = held.reply.send(Err(ApplyError::NoLeader));
            }
            Err(NotProposed::NoLeader | NotProposed::Busy) => self.held.push_back(held),
        }
    }

    /// Retries the proposals that were held back, in order.
    pub(super) fn propose_held(&mut self) {
        for held in std::mem::take(&mut self.held) {
            self.propose(held);
        }
    }

    /// Proposes a membership change, forwarding it if this member is not the leader.
    fn change(&mut self, change: Change, reply: oneshot::Sender<Result<(), NotChanged>>) {
        let is_leading = self.node.status().role == Role::Leader;
        let planned = if is_leading {
            self.plan(change)
        } else {
            Ok(change.to_bytes())
        };

        let token = self.waiters.new_token();
        let proposed = planned.map_err(NotChanged::Refused).and_then(|data| {
            let proposed = self.node.propose_change(data.into(), token);
            proposed.map_err(NotChanged::from)
        });
        match proposed {
            Ok(()) => self.waiters.insert(token, Waiter::Change(reply)),
            Err(error) => {
                let _ = reply.send(Err(error));
            }
        }
    }

    /// Validates a change on the leader and returns the data of its log entry.
    fn plan(&self, change: Change) -> Result<Vec<u8>, Refused> {
        if self.node.is_changing() {
            return Err(Refused::Busy);
        }

        let mut health = self.node.peer_health();
        let is_steady = |id: &u64| {
            *id == self.id
                || self.transport.connected_for(*id) >= timers::MEMBER_HEALTHY_AFTER.get()
        };
        let active = health.active.iter().copied();
        health.steady = active.filter(is_steady).collect();

        // With managed membership, a learner may be added in order to replace a dead member, which
        // the strict checks would refuse. That is safe, because a learner is no part of the quorum.
        let is_managed = self.publisher.status.management.get().is_some();
        let skips_strict_checks =
            is_managed && matches!(&change, Change::Add(member) if member.is_learner);
        let policy = Policy {
            is_strict: self.policy.is_strict && !skips_strict_checks,
            ..self.policy
        };
        self.members().plan(change, &health, policy)
    }

    /// Accepts or rejects the membership changes that other members forwarded.
    pub(super) fn handle_forwarded_changes(&mut self) {
        for (from, mut entry) in self.node.take_forwarded_changes() {
            let proposal_id = entry.context.clone();
            let change = Change::from_bytes(&entry.data).ok_or(Refused::Busy);
            let granted = change.and_then(|change| {
                entry.data = self.plan(change)?.into();
                self.node.grant(entry).map_err(|_| Refused::Busy)
            });
            if let Err(refused) = granted {
                self.node.refuse(from, proposal_id, refused as u64);
            }
        }
    }

    /// Responds to the proposals whose outcome is unknown, and to those that the leader rejected.
    pub(super) fn respond_to_lost(&mut self) {
        for token in self.node.lost() {
            self.waiters.respond(token, Err(ApplyError::Unknown));
        }
        for (token, reason) in self.node.refused() {
            self.waiters
                .refuse_change(token, Refused::from_code(reason));
        }
    }

    /// Responds to the linearizable reads that have become safe.
    pub(super) fn respond_to_reads(&mut self) {
        for token in self.node.safe_reads() {
            self.waiters.allow_read(token);
        }
    }

    /// Drops cancelled reads, which would otherwise accumulate while there is no leader.
    pub(super) fn drop_cancelled_reads(&mut self) {
        self.waiters.drop_cancelled_reads();
        self.node.retain_reads(|token| self.waiters.contains(token));
    }
}
