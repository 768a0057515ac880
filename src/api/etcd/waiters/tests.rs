use super::super::election::Election;
use super::super::lock::Lock;
use super::*;
use crate::mvcc::auth::Change;
use crate::mvcc::{Options, TenantLimits, auth};
use crate::net::shutdown::Stopping;
use crate::pb::v3electionpb::election_server::Election as _;
use crate::pb::v3electionpb::{CampaignRequest, LeaderRequest, LeaderResponse};
use crate::pb::v3lockpb::LockRequest;
use crate::pb::v3lockpb::lock_server::Lock as _;
use crate::store::Store;
use crate::store::memory::Memory;
use futures_util::future::join3;
use std::time::Duration;
use tokio::time::timeout;
use tonic::Request;
use tonic::codegen::BoxStream;

/// Upper bound for any operation in these tests.
const TIMEOUT: Duration = Duration::from_secs(20);
/// More than the total number of requests that alice makes.
const REQUESTS_PER_SECOND: u64 = 10;

/// A keyspace with authentication enabled, where `l/1` holds the lock `l` and `e/1` is the leader
/// of `e`.
struct Fixture {
    instance: Instance,
    locks: Lock,
    elections: Election,
    /// The token of alice, who has the root role.
    token: String,
    _stop: tokio::sync::watch::Sender<bool>,
}

impl Fixture {
    async fn open() -> Self {
        let options = Options {
            allowance: TenantLimits {
                requests_per_second: Some(REQUESTS_PER_SECOND),
                ..TenantLimits::default()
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
        let authenticator = Authenticator::new(instance.clone());
        Self {
            instance,
            locks: Lock::new(authenticator.clone(), stopping.clone()),
            elections: Election::new(authenticator, stopping),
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

    /// Observes an election as alice.
    async fn observe(&self, name: &'static str) -> BoxStream<LeaderResponse> {
        let request = self.by_alice(LeaderRequest { name: name.into() });
        let observed = self.elections.observe(request).await;
        observed.unwrap().into_inner()
    }

    /// Runs `action` while alice waits for the lock and the election, then releases both and
    /// returns the keys she acquires.
    async fn acquire_after(&self, action: impl Future<Output = ()>) -> [Result<Bytes, Status>; 2] {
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
                let mut responses = Box::pin(watch(&self.instance, from));
                while responses.next().await.unwrap().unwrap().events.is_empty() {}
            }
            action.await;
            for first in ["l/1", "e/1"] {
                let delete = delete(&first.into());
                self.instance.delete_range(delete).await.unwrap();
            }
        };
        let all = timeout(TIMEOUT, join3(locked, elected, changed));
        let (locked, elected, ()) = all.await.unwrap();
        [
            locked.map(|response| response.into_inner().key),
            elected.map(|response| response.into_inner().leader.unwrap().key),
        ]
    }

    /// Acquires the lock and the election, applying an auth change during the wait.
    async fn change(&self, change: Change) -> [Result<Bytes, Status>; 2] {
        let changed = async {
            self.instance.change_auth(change).await.unwrap();
        };
        self.acquire_after(changed).await
    }
}

/// Returns the key of the next leader, or `None` if the stream has ended.
async fn next(leaders: &mut BoxStream<LeaderResponse>) -> Option<Bytes> {
    let leader = timeout(TIMEOUT, leaders.next()).await.unwrap()?;
    Some(leader.unwrap().kv.unwrap().key)
}

#[tokio::test]
async fn waiter_is_not_reauthenticated() {
    let fixture = Fixture::open().await;
    let mut leaders = fixture.observe("e").await;
    assert_eq!(next(&mut leaders).await.unwrap(), "e/1");
    // Changing the password invalidates the token.
    let password = AuthUserChangePasswordRequest {
        name: "alice".to_owned(),
        password: "new".to_owned(),
        ..AuthUserChangePasswordRequest::default()
    };
    let [locked, elected] = fixture.change(Change::UserChangePassword(password)).await;
    assert_eq!(locked.unwrap(), "l/2");
    assert_eq!(elected.unwrap(), "e/2");
    assert_eq!(next(&mut leaders).await.unwrap(), "e/2");
}

#[tokio::test]
async fn waiter_acquires_despite_exhausted_rate_limit() {
    for is_asked in [true, false] {
        let fixture = Fixture::open().await;
        if !is_asked {
            let disable = Change::Disable(AuthDisableRequest {});
            fixture.instance.change_auth(disable).await.unwrap();
        }
        let mut leaders = fixture.observe("e").await;
        assert_eq!(next(&mut leaders).await.unwrap(), "e/1");
        let others = fixture.instance.anonymous();
        let too_much = async { while others.check_rate(0).is_ok() {} };
        let [locked, elected] = fixture.acquire_after(too_much).await;
        assert_eq!(locked.unwrap(), "l/2");
        assert_eq!(elected.unwrap(), "e/2");
        assert_eq!(next(&mut leaders).await.unwrap(), "e/2");
    }
}

#[tokio::test]
async fn waiter_that_loses_permission_is_removed() {
    let fixture = Fixture::open().await;
    let mut leaders = fixture.observe("nobody").await;
    let delete = AuthUserDeleteRequest {
        name: "alice".to_owned(),
    };
    for refused in fixture.change(Change::UserDelete(delete)).await {
        let refused = refused.unwrap_err();
        assert_eq!(refused.message(), "etcdserver: permission denied");
    }
    for name in ["l", "e"] {
        let prefix = prefix(name.as_bytes());
        let free = wait_for_deletions(&fixture.instance, &prefix, i64::MAX);
        timeout(TIMEOUT, free).await.unwrap().unwrap();
    }
    let put = PutRequest {
        key: "nobody/1".into(),
        ..PutRequest::default()
    };
    fixture.instance.put(put).await.unwrap();
    assert_eq!(next(&mut leaders).await, None);
}

#[tokio::test]
async fn waiter_keeps_position_after_compaction() {
    /// Large enough to fill the watcher's buffer.
    const VALUE_BYTES: usize = 1 << 20;
    /// Longer than it takes to start a watch.
    const WAITS: Duration = Duration::from_millis(300);
    let fixture = Fixture::open().await;
    let prefix = prefix(b"l");
    let mut free = Box::pin(wait_for_deletions(&fixture.instance, &prefix, i64::MAX));
    assert!(timeout(WAITS, &mut free).await.is_err());
    // The watcher is not polled during these writes.
    for _ in 0..3 {
        let put = PutRequest {
            key: "l/1".into(),
            value: vec![0; VALUE_BYTES].into(),
            ..PutRequest::default()
        };
        fixture.instance.put(put).await.unwrap();
    }
    let compaction = CompactionRequest {
        revision: fixture.instance.state().revision,
        physical: false,
    };
    fixture.instance.compact(compaction).await.unwrap();
    assert!(timeout(WAITS, &mut free).await.is_err());
    let delete = delete(&"l/1".into());
    fixture.instance.delete_range(delete).await.unwrap();
    timeout(TIMEOUT, free).await.unwrap().unwrap();
}

#[tokio::test]
async fn waiter_whose_key_was_deleted_fails() {
    // The key is either deleted with its lease, or recreated at the back of the queue.
    for recreated in [&[][..], &["l/2", "e/2"]] {
        let fixture = Fixture::open().await;
        let gone = async {
            let lease = LeaseRevokeRequest { id: 2 };
            fixture.instance.lease_revoke(lease).await.unwrap();
            for &key in recreated {
                let put = PutRequest {
                    key: key.into(),
                    ..PutRequest::default()
                };
                fixture.instance.put(put).await.unwrap();
            }
        };
        let refused = fixture.acquire_after(gone).await;
        let refused = refused.map(|response| response.unwrap_err().message().to_owned());
        assert_eq!(
            refused,
            ["mutex: session is expired", "election: not leader"]
        );
    }
}

#[test]
fn key_format_matches_etcd() {
    assert_eq!(key(b"a", 0x694d_0000_0000_00ff), "a/694d0000000000ff");
    assert_eq!(key(b"", -0x10), "/-10");
    let request = first_by_age(&prefix(b"a"), SortOrder::Ascend, 0);
    assert_eq!(
        (&request.key[..], &request.range_end[..]),
        (&b"a/"[..], &b"a0"[..])
    );
}
