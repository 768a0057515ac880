//! Turns under a name, which locks and elections are: each contender makes a key `name/LEASE`,
//! and the oldest has the turn. The others wait until it is theirs.

use super::authenticate::Door;
use crate::error::{Error, Result};
use crate::mvcc::Instance;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::range_request::{SortOrder, SortTarget};
use crate::pb::etcdserverpb::request_op::Request as Op;
use crate::pb::etcdserverpb::response_op::Response as Done;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::KeyValue;
use crate::pb::mvccpb::event::EventType;
use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use tonic::Status;

/// The lease of a contender that brings none, in seconds; nobody keeps it alive for him.
const LEASE_TTL_SECONDS: i64 = 60;

/// The lease that a contender brings, or a new one.
pub(crate) async fn lease(instance: &Instance, brought: i64) -> Result<i64> {
    if brought != 0 {
        return Ok(brought);
    }
    let request = LeaseGrantRequest {
        ttl: LEASE_TTL_SECONDS,
        id: 0,
    };
    Ok(instance.lease_grant(request).await?.id)
}

/// An error as these services say it: in etcd they are clients of the server themselves, whose
/// errors come with their words and without their codes.
pub(super) fn failed(error: Error) -> Status {
    Status::unknown(Status::from(error).message())
}

/// What all keys under a name begin with.
pub(super) fn prefix(name: &[u8]) -> Bytes {
    [name, b"/"].concat().into()
}

/// The key of a contender.
pub(crate) fn key(name: &[u8], lease: i64) -> Bytes {
    // As Go writes it: with a sign.
    let sign = if lease < 0 { "-" } else { "" };
    let lease = format!("/{sign}{:x}", lease.unsigned_abs());
    [name, lease.as_bytes()].concat().into()
}

/// Reads one of the keys under a prefix: the first by creation, or the last, of those up to a
/// revision (0: of all).
pub(crate) fn one(prefix: &Bytes, order: SortOrder, max_create_revision: i64) -> RangeRequest {
    let mut range_end = prefix.to_vec();
    if let Some(slash) = range_end.last_mut() {
        *slash += 1;
    }
    RangeRequest {
        key: prefix.clone(),
        range_end: range_end.into(),
        limit: 1,
        sort_order: order.into(),
        sort_target: SortTarget::Create.into(),
        max_create_revision,
        ..RangeRequest::default()
    }
}

/// Holds when a key was created at a revision; 0: when it is not there.
pub(super) fn is_created_at(key: &Bytes, revision: i64) -> Compare {
    Compare {
        result: CompareResult::Equal.into(),
        target: CompareTarget::Create.into(),
        key: key.clone(),
        target_union: Some(TargetUnion::CreateRevision(revision)),
        ..Compare::default()
    }
}

/// A branch of a transaction.
pub(super) fn ops(ops: impl IntoIterator<Item = Op>) -> Vec<RequestOp> {
    let op = |op| RequestOp { request: Some(op) };
    ops.into_iter().map(op).collect()
}

/// Writes a value under a lease.
pub(crate) fn put(key: &Bytes, value: Bytes, lease: i64) -> Op {
    Op::RequestPut(PutRequest {
        key: key.clone(),
        value,
        lease,
        ..PutRequest::default()
    })
}

/// Reads a key.
pub(crate) fn get(key: &Bytes) -> RangeRequest {
    RangeRequest {
        key: key.clone(),
        ..RangeRequest::default()
    }
}

/// Deletes a key.
pub(crate) fn delete(key: &Bytes) -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: key.clone(),
        ..DeleteRangeRequest::default()
    }
}

/// The first key that an operation of a transaction has read.
pub(crate) fn read(answer: &TxnResponse, op: usize) -> Option<&KeyValue> {
    match answer.responses.get(op)?.response.as_ref()? {
        Done::ResponseRange(range) => range.kvs.first(),
        _ => None,
    }
}

/// The revision of an answer.
pub(super) fn revision(header: Option<&ResponseHeader>) -> i64 {
    header.map_or(0, |header| header.revision)
}

/// Waits until the key that was created at a revision has the turn under its prefix, and reads it. Its lease may end
/// before that, and the key with it; one that was made anew stands behind others: both are `gone`.
pub(crate) async fn acquire(
    instance: &Instance,
    prefix: &Bytes,
    key: &Bytes,
    created: i64,
    gone: Error,
) -> Result<RangeResponse> {
    wait(instance, prefix, created - 1).await?;
    let own = instance.range(get(key)).await?;
    match own.kvs.iter().any(|kv| kv.create_revision == created) {
        true => Ok(own),
        false => Err(gone),
    }
}

/// Waits until no key under a prefix is left that was created up to a revision.
async fn wait(instance: &Instance, prefix: &Bytes, up_to: i64) -> Result<()> {
    loop {
        let request = one(prefix, SortOrder::Descend, up_to);
        let found = instance.range(request).await?;
        let Some(before) = found.kvs.first() else {
            return Ok(());
        };
        let from = WatchCreateRequest {
            key: before.key.clone(),
            start_revision: revision(found.header.as_ref()) + 1,
            ..WatchCreateRequest::default()
        };
        let mut answers = Box::pin(watch(instance, from));
        while let Some(answer) = answers.next().await {
            let answer = match answer {
                // The key may be there yet, or not: that is looked up anew.
                Err(Error::Compacted) => break,
                answer => answer?,
            };
            let mut events = answer.events.into_iter();
            if events.any(|event| event.r#type() == EventType::Delete) {
                break;
            }
        }
    }
}

/// One watcher, of what the caller was just let read: nobody asks him again. Its end is an error: `Compacted` when
/// another one can go on from a newer revision.
pub(crate) fn watch(
    instance: &Instance,
    request: WatchCreateRequest,
) -> impl Stream<Item = Result<WatchResponse>> + Send + 'static {
    let request = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(request)),
    };
    let requests = stream::once(async { request }).chain(stream::pending());
    let ended = stream::once(async { Err(Error::Stopped) });
    let answers = instance.watch(None, requests).map(|answer| {
        let answer = match answer.map(|answer| answer.into_response()) {
            Ok(Ok(answer)) => answer,
            Err(Error::TooManyRequests) => return Err(Error::TooManyRequests),
            // Any other error ends all watchers, those to come too. What is encoded was encoded by this process.
            _ => return Err(Error::Stopped),
        };
        match (answer.canceled, answer.compact_revision) {
            (false, _) => Ok(answer),
            // Of the reasons to refuse a watcher, only the want of room can hold for these.
            (true, 0) if answer.created => Err(Error::TooManyRequests),
            (true, 0) => Err(Error::Stopped),
            (true, _) => Err(Error::Compacted),
        }
    });
    answers.chain(ended)
}

/// Gives a place up when its contender is not heard of any more.
///
/// That is tried once, at once, and not for an entry that is still under way. A client that asks again with the same
/// lease is given the same key: were it deleted after that, he would hold a lock that others get too.
pub(super) struct Place {
    door: Door,
    given_up: Option<TxnRequest>,
}

impl Place {
    /// The place of the key that was created at a revision.
    pub(crate) fn new(door: &Door, key: &Bytes, created: i64) -> Self {
        Self {
            door: door.clone(),
            given_up: Some(TxnRequest {
                compare: vec![is_created_at(key, created)],
                success: ops([Op::RequestDeleteRange(delete(key))]),
                failure: Vec::new(),
            }),
        }
    }

    /// Leaves it to the lease.
    pub(crate) fn keep(mut self) {
        self.given_up = None;
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let Some(given_up) = self.given_up.take() else {
            return;
        };
        let door = self.door.clone();
        tokio::spawn(async move {
            if let Err(error) = door.clean_up(given_up).await {
                tracing::debug!(%error, "a place that nobody waits for ends with its lease");
            }
        });
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::{election::Election, lock::Lock};
    use super::*;
    use crate::api::server::Stopping;
    use crate::mvcc::auth::{self, Change};
    use crate::mvcc::{Allowance, Options};
    use crate::pb::v3electionpb::election_server::Election as _;
    use crate::pb::v3electionpb::{CampaignRequest, LeaderRequest, LeaderResponse};
    use crate::pb::v3lockpb::{LockRequest, lock_server::Lock as _};
    use crate::store::{Store, memory::Memory};
    use futures_util::future::join3;
    use std::time::Duration;
    use tokio::time::timeout;
    use tonic::Request;
    use tonic::codegen::BoxStream;

    /// Longer than anything here takes that ends.
    const PATIENCE: Duration = Duration::from_secs(20);
    /// More than alice asks in all.
    const REQUESTS_PER_SECOND: u64 = 10;

    /// A keyspace with users, where `l/1` has the lock `l` and `e/1` leads in `e`.
    struct Site {
        instance: Instance,
        locks: Lock,
        elections: Election,
        /// Of alice, who may do everything.
        token: String,
        _stop: tokio::sync::watch::Sender<bool>,
    }

    impl Site {
        async fn open() -> Self {
            let options = Options {
                allowance: Allowance {
                    requests_per_second: Some(REQUESTS_PER_SECOND),
                    ..Allowance::default()
                },
                auth: auth::Options {
                    bcrypt_cost: 4,
                    ..auth::Options::default()
                },
                ..Options::default()
            };
            let store = Store::Memory(Memory::new());
            let instance = Instance::open(store, "test", options).await.unwrap();
            for key in ["l/1", "e/1"] {
                let put = PutRequest {
                    key: key.into(),
                    ..PutRequest::default()
                };
                instance.put(put).await.unwrap();
            }
            let lease = LeaseGrantRequest { id: 2, ttl: 600 };
            instance.lease_grant(lease).await.unwrap();
            for name in ["root", "alice"] {
                let user = AuthUserAddRequest {
                    name: name.to_owned(),
                    password: name.to_owned(),
                    ..AuthUserAddRequest::default()
                };
                let role = AuthUserGrantRoleRequest {
                    user: name.to_owned(),
                    role: "root".to_owned(),
                };
                for change in [Change::UserAdd(user), Change::UserGrantRole(role)] {
                    instance.change_auth(change).await.unwrap();
                }
            }
            let enable = Change::Enable(AuthEnableRequest {});
            instance.change_auth(enable).await.unwrap();
            let login = AuthenticateRequest {
                name: "alice".to_owned(),
                password: "alice".to_owned(),
            };
            let token = instance.authenticate(login).await.unwrap().token;
            let (_stop, stopping) = Stopping::new();
            let door = Door::new(instance.clone());
            Self {
                instance,
                locks: Lock::new(door.clone(), stopping.clone()),
                elections: Election::new(door, stopping),
                token,
                _stop,
            }
        }

        fn by_alice<T>(&self, message: T) -> Request<T> {
            let mut request = Request::new(message);
            let token = self.token.parse().unwrap();
            request.metadata_mut().insert("token", token);
            request
        }

        /// Who leads under a name, as alice is told.
        async fn observe(&self, name: &'static str) -> BoxStream<LeaderResponse> {
            let request = self.by_alice(LeaderRequest { name: name.into() });
            let observed = self.elections.observe(request).await;
            observed.unwrap().into_inner()
        }

        /// Something happens while alice waits for the lock and to be elected, then her turn comes: the keys that
        /// she is given.
        async fn take_turns(
            &self,
            meanwhile: impl Future<Output = ()>,
        ) -> [Result<Bytes, Status>; 2] {
            let (name, lease) = ("l".into(), 2);
            let locked = self.by_alice(LockRequest { name, lease });
            let locked = self.locks.lock(locked);
            let elected = self.by_alice(CampaignRequest {
                name: "e".into(),
                lease,
                value: Bytes::new(),
            });
            let elected = self.elections.campaign(elected);
            let changed = async {
                for own in ["l/2", "e/2"] {
                    let from = WatchCreateRequest {
                        key: own.into(),
                        start_revision: 1,
                        ..WatchCreateRequest::default()
                    };
                    let mut answers = Box::pin(watch(&self.instance, from));
                    while answers.next().await.unwrap().unwrap().events.is_empty() {}
                }
                meanwhile.await;
                for first in ["l/1", "e/1"] {
                    let delete = delete(&first.into());
                    self.instance.delete_range(delete).await.unwrap();
                }
            };
            let all = timeout(PATIENCE, join3(locked, elected, changed));
            let (locked, elected, ()) = all.await.unwrap();
            [
                locked.map(|answer| answer.into_inner().key),
                elected.map(|answer| answer.into_inner().leader.unwrap().key),
            ]
        }

        /// The same, where users change meanwhile.
        async fn change(&self, change: Change) -> [Result<Bytes, Status>; 2] {
            let changed = async {
                self.instance.change_auth(change).await.unwrap();
            };
            self.take_turns(changed).await
        }
    }

    /// The key of the next leader; `None` when nothing more is told.
    async fn next(leaders: &mut BoxStream<LeaderResponse>) -> Option<Bytes> {
        let leader = timeout(PATIENCE, leaders.next()).await.unwrap()?;
        Some(leader.unwrap().kv.unwrap().key)
    }

    #[tokio::test]
    async fn who_waits_is_not_asked_again_who_he_is() {
        let site = Site::open().await;
        let mut leaders = site.observe("e").await;
        assert_eq!(next(&mut leaders).await.unwrap(), "e/1");
        // With it the token is worth nothing.
        let password = AuthUserChangePasswordRequest {
            name: "alice".to_owned(),
            password: "new".to_owned(),
            ..AuthUserChangePasswordRequest::default()
        };
        let [locked, elected] = site.change(Change::UserChangePassword(password)).await;
        assert_eq!(locked.unwrap(), "l/2");
        assert_eq!(elected.unwrap(), "e/2");
        assert_eq!(next(&mut leaders).await.unwrap(), "e/2");
    }

    #[tokio::test]
    async fn who_waits_gets_his_turn_while_others_ask_too_much() {
        for is_asked in [true, false] {
            let site = Site::open().await;
            if !is_asked {
                let disable = Change::Disable(AuthDisableRequest {});
                site.instance.change_auth(disable).await.unwrap();
            }
            let mut leaders = site.observe("e").await;
            assert_eq!(next(&mut leaders).await.unwrap(), "e/1");
            let others = site.instance.unasked();
            let too_much = async { while others.check_rate(0).is_ok() {} };
            let [locked, elected] = site.take_turns(too_much).await;
            assert_eq!(locked.unwrap(), "l/2");
            assert_eq!(elected.unwrap(), "e/2");
            assert_eq!(next(&mut leaders).await.unwrap(), "e/2");
        }
    }

    #[tokio::test]
    async fn who_may_not_wait_any_more_is_in_nobodys_way() {
        let site = Site::open().await;
        let mut leaders = site.observe("nobody").await;
        let delete = AuthUserDeleteRequest {
            name: "alice".to_owned(),
        };
        for refused in site.change(Change::UserDelete(delete)).await {
            let refused = refused.unwrap_err();
            assert_eq!(refused.message(), "etcdserver: permission denied");
        }
        for name in ["l", "e"] {
            let prefix = prefix(name.as_bytes());
            let free = wait(&site.instance, &prefix, i64::MAX);
            timeout(PATIENCE, free).await.unwrap().unwrap();
        }
        let put = PutRequest {
            key: "nobody/1".into(),
            ..PutRequest::default()
        };
        site.instance.put(put).await.unwrap();
        assert_eq!(next(&mut leaders).await, None);
    }

    #[tokio::test]
    async fn who_waits_keeps_his_place_when_what_he_missed_is_compacted() {
        /// As much as may wait for who watches.
        const VALUE_BYTES: usize = 1 << 20;
        /// Longer than it takes to begin to watch.
        const WAITS: Duration = Duration::from_millis(300);
        let site = Site::open().await;
        let prefix = prefix(b"l");
        let mut free = Box::pin(wait(&site.instance, &prefix, i64::MAX));
        assert!(timeout(WAITS, &mut free).await.is_err());
        // Nobody reads meanwhile what the watcher is told.
        for _ in 0..3 {
            let put = PutRequest {
                key: "l/1".into(),
                value: vec![0; VALUE_BYTES].into(),
                ..PutRequest::default()
            };
            site.instance.put(put).await.unwrap();
        }
        let compaction = CompactionRequest {
            revision: site.instance.state().revision,
            physical: false,
        };
        site.instance.compact(compaction).await.unwrap();
        assert!(timeout(WAITS, &mut free).await.is_err());
        let delete = delete(&"l/1".into());
        site.instance.delete_range(delete).await.unwrap();
        timeout(PATIENCE, free).await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn whose_key_is_gone_gets_no_turn() {
        // With its lease; or made anew, and so behind others.
        for anew in [&[][..], &["l/2", "e/2"]] {
            let site = Site::open().await;
            let gone = async {
                let lease = LeaseRevokeRequest { id: 2 };
                site.instance.lease_revoke(lease).await.unwrap();
                for &key in anew {
                    let put = PutRequest {
                        key: key.into(),
                        ..PutRequest::default()
                    };
                    site.instance.put(put).await.unwrap();
                }
            };
            let refused = site.take_turns(gone).await;
            let refused = refused.map(|answer| answer.unwrap_err().message().to_owned());
            assert_eq!(
                refused,
                ["mutex: session is expired", "election: not leader"]
            );
        }
    }

    #[test]
    fn keys_are_written_as_go_writes_them() {
        assert_eq!(key(b"a", 0x694d_0000_0000_00ff), "a/694d0000000000ff");
        assert_eq!(key(b"", -0x10), "/-10");
        let request = one(&prefix(b"a"), SortOrder::Ascend, 0);
        assert_eq!(
            (&request.key[..], &request.range_end[..]),
            (&b"a/"[..], &b"a0"[..])
        );
    }
}
