//! The rule for a server that cannot serve, because it is starting, joining or cut off.
//!
//! A client that has several endpoints should move on to a healthy one. A client that has only this
//! endpoint should get through the outage as it would with etcd, where a call waits. The server
//! cannot know which kind of client it has, so it decides three things for each call:
//!
//! 1. Whether to refuse it. A server that is cut off refuses a call that needs the newest data only
//!    if the client is known to recover from a refusal, or has asked to fail without a leader. A
//!    server that has not opened its keyspace refuses nearly every call.
//! 2. Which error to return. It must be one after which the client tries its next endpoint.
//! 3. How long to delay that error. etcd's Go client gives up after 100 attempts, which immediate
//!    refusals would use up early in the outage. At 700 ms each, they last for over a minute.
//!    That slows a client that has other endpoints, so the delay shrinks as the call's deadline or
//!    the end of the outage's first 70 seconds comes closer.
//!
//! [`decide`] is that rule. Every part of the API that refuses such a call asks it.

use super::conventions::{CLIENT_API_VERSION, FROM_GATEWAY, is_from_own_client, requires_leader};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::net::transport::protocol;
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::Instant;
use tonic::Code;
use tonic::codegen::http::HeaderMap;

/// How many attempts etcd's Go client makes for a call, whatever its deadline.
const GO_ATTEMPTS: u32 = 100;
/// How long those attempts must last: an outage of a minute, and the election after it.
const OUTAGE_MAX: Duration = Duration::from_secs(70);
/// The shortest time for one attempt, which keeps the client from repeating a call in a busy loop.
const GO_DELAY_MIN: Duration = Duration::from_millis(100);
/// An attempt takes at most this part of the time that the attempts must still cover. They thus get
/// shorter and shorter, and still last until the end.
const REMAINING_PARTS: u32 = 15;
/// If no call has met an outage for this long, the next one that does begins a new outage.
const OUTAGE_GAP: Duration = Duration::from_secs(5);
/// etcd's Go client repeats a write only after this text, which tells it that the write has had no
/// effect. The text must therefore never end a call that has begun.
const NO_CONNECTION: &str = "there is no connection available";

/// Why a server cannot serve.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outage {
    /// It has not opened its keyspace, because it is starting, joining or out of service.
    NotOpen,
    /// It has served, but cannot get the newest data now.
    CutOff,
}

impl Outage {
    /// Returns `None` if the instance can serve.
    pub(crate) fn of(instance: &Instance) -> Option<Self> {
        if instance.is_leaderless() {
            return Some(Self::NotOpen);
        }
        instance.is_cut_off().then_some(Self::CutOff)
    }
}

/// What a client says that it is. This selects the form of a failure, and never grants access.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Client {
    /// etcd's Go client, which Kubernetes and etcdctl use.
    Go,
    Kvtool,
    /// A client of the JSON gateway.
    Gateway,
    Other,
}

/// The kinds of methods that the rule tells apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Method {
    Range,
    RangeStream,
    /// A put, a deletion, a transaction or a compaction.
    Write,
    /// A single call for a lease, a lock or an election.
    Lease,
    /// A `LeaseKeepAlive` stream.
    Renewals,
    Watch,
    /// An `Authenticate` call.
    Login,
    /// A call or a page that describes the server.
    Status,
    Snapshot,
    /// An operator's other calls, which are left to report their own errors.
    Other,
}

pub(crate) const RANGE: &str = "/etcdserverpb.KV/Range";
pub(crate) const RANGE_STREAM: &str = "/etcdserverpb.KV/RangeStream";
pub(crate) const TXN: &str = "/etcdserverpb.KV/Txn";
pub(crate) const RENEWALS: &str = "/etcdserverpb.Lease/LeaseKeepAlive";

/// The path prefixes of each kind of method. The first match counts, so a path must come before any
/// shorter prefix of it, as `RangeStream` comes before `Range`.
const METHODS: [(&str, Method); 20] = [
    (RANGE_STREAM, Method::RangeStream),
    (RANGE, Method::Range),
    ("/etcdserverpb.KV/", Method::Write),
    (RENEWALS, Method::Renewals),
    ("/etcdserverpb.Lease/", Method::Lease),
    ("/v3lockpb.Lock/", Method::Lease),
    ("/v3electionpb.Election/", Method::Lease),
    ("/etcdserverpb.Watch/", Method::Watch),
    ("/etcdserverpb.Auth/Authenticate", Method::Login),
    ("/etcdserverpb.Maintenance/Snapshot", Method::Snapshot),
    ("/etcdserverpb.Maintenance/Status", Method::Status),
    ("/etcdserverpb.Cluster/MemberList", Method::Status),
    ("/kvtool.admin.v1.Selection/GetSelection", Method::Status),
    ("/kvtool.admin.v1.Standby/GetStandby", Method::Status),
    ("/kvtool.admin.v1.Tenants/ListTenants", Method::Status),
    ("/health", Method::Status),
    ("/livez", Method::Status),
    ("/metrics", Method::Status),
    ("/readyz", Method::Status),
    ("/version", Method::Status),
];

/// The facts about a call that the rule depends on.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CallFacts {
    client: Client,
    method: Method,
    requires_leader: bool,
    /// Whether the message, which has not been decoded yet, may ask only for serializable reads.
    may_be_serializable: bool,
    /// How long the client waits for the call, if it has a deadline.
    timeout: Option<Duration>,
    /// How long the outage had lasted when the call arrived.
    outage_age: Duration,
}

impl CallFacts {
    pub(crate) fn of(path: &str, metadata: &HeaderMap) -> Self {
        let client = if metadata.contains_key(&CLIENT_API_VERSION) {
            Client::Go
        } else if is_from_own_client(metadata) {
            Client::Kvtool
        } else if metadata.contains_key(FROM_GATEWAY) {
            Client::Gateway
        } else {
            Client::Other
        };
        let known = METHODS.iter().find(|(start, _)| path.starts_with(start));

        Self {
            client,
            method: known.map_or(Method::Other, |(_, method)| *method),
            requires_leader: requires_leader(metadata),
            may_be_serializable: [RANGE, RANGE_STREAM, TXN].contains(&path),
            timeout: protocol::timeout(metadata).unwrap_or_default(),
            outage_age: Duration::ZERO,
        }
    }

    /// Returns the facts of a call whose message has been decoded, and has turned out to ask for
    /// more than serializable reads.
    pub(crate) fn linearizable(self) -> Self {
        Self {
            may_be_serializable: false,
            ..self
        }
    }

    /// Returns whether the client does better with a refusal than by waiting for a leader.
    ///
    /// Patroni before 4.1.1 repeats a refused call on the same member until its lease has ended, and
    /// Python's etcd3 avoids that member for minutes. So only known clients count.
    fn recovers_from_refusal(self) -> bool {
        match self.client {
            // The Go client never repeats a streamed range.
            Client::Go => self.method != Method::RangeStream,
            Client::Kvtool => true,
            Client::Gateway | Client::Other => false,
        }
    }

    /// Returns whether the call must take the whole request timeout to fail. Some of the gateway's
    /// clients, such as Patroni before 4.1, choose another endpoint only after a timeout.
    pub(crate) fn needs_timeout(self) -> bool {
        self.client == Client::Gateway && !self.requires_leader
    }

    /// Returns the error that ends an open stream of renewals as soon as the server is cut off, or
    /// `None` if the stream stays open and waits.
    pub(crate) fn end_of_renewals(self) -> Option<Error> {
        // After `NoLeader`, the Go client would give up the leases whose renewals require a leader,
        // although another member could still renew them. So it gets a different error.
        if self.client == Client::Go {
            return Some(no_connection());
        }
        (self.requires_leader || self.recovers_from_refusal()).then_some(Error::NoLeader)
    }
}

/// Measures the age of a server's outage by the calls that meet it, whatever its store and its cause.
#[derive(Debug, Default)]
pub(crate) struct OutageTimer {
    /// When the first and the last call of the latest outage arrived.
    calls: Mutex<Option<(Instant, Instant)>>,
}

impl OutageTimer {
    /// Records that `call` has met an outage, and adds the age of that outage to its facts.
    pub(crate) fn record(&self, call: CallFacts) -> CallFacts {
        let now = Instant::now();
        let mut calls = self.calls.lock();
        let first = match *calls {
            Some((first, last)) if now - last < OUTAGE_GAP => first,
            _ => now,
        };
        *calls = Some((first, now));
        CallFacts {
            outage_age: now - first,
            ..call
        }
    }
}

/// What a server that cannot serve does with a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Decision {
    /// Whether the call fails before it begins. Otherwise it runs, and waits for what it needs.
    pub is_refused: bool,
    /// Whether a refusal says [`NO_CONNECTION`] instead of its reason.
    hides_reason: bool,
    /// The least time after which the call may fail as unavailable.
    pub delay: Duration,
}

impl Decision {
    /// Returns the error for a call that has not begun, and cannot begin because of `reason`.
    pub(crate) fn error(self, reason: Error) -> Error {
        if self.hides_reason {
            return no_connection();
        }
        reason
    }
}

fn no_connection() -> Error {
    Error::relayed(Code::Unavailable, NO_CONNECTION)
}

/// Decides what a server does with a call during an outage.
pub(crate) fn decide(outage: Outage, call: CallFacts, request_timeout: Duration) -> Decision {
    // As in etcd, a client can ask to fail at once on a running server.
    if outage == Outage::CutOff && call.requires_leader {
        return Decision {
            is_refused: true,
            hides_reason: false,
            delay: Duration::ZERO,
        };
    }

    // The Go client repeats a read whatever the error says, so the error can give the real reason.
    // It repeats other calls only after `NO_CONNECTION`, which then has to replace the reason.
    let is_read = matches!(
        call.method,
        Method::Range | Method::RangeStream | Method::Watch | Method::Status | Method::Snapshot
    );
    Decision {
        is_refused: is_refused(outage, call),
        hides_reason: call.client == Client::Go && !is_read,
        delay: delay(outage, call, request_timeout),
    }
}

/// Returns whether the call fails before it begins.
fn is_refused(outage: Outage, call: CallFacts) -> bool {
    match (call.method, outage) {
        (Method::Status, _) => false,
        // The Go client logs in at one endpoint and sends that token to all of them. A refusal
        // makes it log in at a server that can serve.
        (Method::Login, _) => call.client == Client::Go,
        // This member's data may be old. kvtool's own client warns of that, but other clients do
        // not, so a backup job would take the snapshot for a current one.
        (Method::Snapshot, Outage::NotOpen) => call.client != Client::Kvtool,
        // Not even serializable reads are served, because the member may be far behind.
        (_, Outage::NotOpen) => true,
        (Method::Watch | Method::Snapshot | Method::Other, Outage::CutOff) => false,
        // A member that is cut off still serves serializable reads. A call that may be one passes
        // here, and is checked again once its message has been decoded.
        (_, Outage::CutOff) => call.recovers_from_refusal() && !call.may_be_serializable,
    }
}

/// Returns the least time after which the call may fail as unavailable.
fn delay(outage: Outage, call: CallFacts, request_timeout: Duration) -> Duration {
    let waits_for_leader = outage == Outage::CutOff && !call.recovers_from_refusal();
    if waits_for_leader || call.needs_timeout() {
        return request_timeout;
    }
    if call.client != Client::Go {
        return Duration::ZERO;
    }

    // Spread the Go client's attempts over the time for which it must keep trying. For example,
    // 70 s over 100 attempts is 700 ms for each. The delay also slows a client that has other
    // endpoints, so each kind of call gets the shortest time that it needs.
    let attempts_must_last = match (call.method, outage) {
        // The client opens these streams again without a limit.
        (Method::Watch | Method::Renewals, _) => Duration::ZERO,
        // Kubernetes' writes have long deadlines, and each must move on to another member quickly.
        (Method::Write, Outage::CutOff) => request_timeout,
        _ => OUTAGE_MAX,
    };
    let rest_of_outage = OUTAGE_MAX.saturating_sub(call.outage_age);
    let remaining = rest_of_outage.min(call.timeout.unwrap_or(Duration::MAX));
    let delay = (attempts_must_last / GO_ATTEMPTS).min(remaining / REMAINING_PARTS);
    delay.max(GO_DELAY_MIN)
}

/// Like [`decide`], for the present state of `instance`. Returns `None` if it can serve.
pub(crate) fn decide_for(instance: &Instance, call: CallFacts) -> Option<Decision> {
    let outage = Outage::of(instance)?;
    Some(decide(outage, call, instance.options().request_timeout))
}

/// Fails if `instance` cannot serve, and the rule refuses the call.
pub(crate) fn check(instance: &Instance, call: impl FnOnce() -> CallFacts) -> Result<(), Error> {
    let Some(outage) = Outage::of(instance) else {
        return Ok(());
    };
    let decision = decide(outage, call(), instance.options().request_timeout);
    if !decision.is_refused {
        return Ok(());
    }

    Err(decision.error(match outage {
        Outage::NotOpen => instance.leaderless_error(),
        Outage::CutOff => Error::NoLeader,
    }))
}

#[cfg(test)]
mod tests;
