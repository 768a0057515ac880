use super::*;
use crate::mvcc::auth::{self, Change, Credentials};
use crate::mvcc::tenant::policy::TENANT_WATCH_BYTES;
use crate::mvcc::tests::servers::{FOLLOWS, FOREVER, LEADS, Server};
use crate::mvcc::{Options, TenantLimits};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Store, memory::Memory};
use futures_util::future::join_all;
use futures_util::{FutureExt, StreamExt, stream};
use std::pin::pin;
use tokio::time::timeout;

/// A bcrypt cost at which hashing takes seconds.
const SLOW: u32 = 17;
/// Longer than any operation here that does not hash a password.
const SOON: Duration = Duration::from_secs(2);

async fn open(store: &Store, bcrypt_cost: u32, limits: TenantLimits) -> Instance {
    let options = Options {
        allowance: limits,
        auth: auth::Options {
            bcrypt_cost,
            ..auth::Options::default()
        },
        ..Options::default()
    };
    let opened = Instance::open(store.clone(), "test", options).await;
    opened.unwrap()
}

fn add(name: &str) -> Change {
    Change::UserAdd(AuthUserAddRequest {
        name: name.to_owned(),
        password: name.to_owned(),
        ..AuthUserAddRequest::default()
    })
}

#[tokio::test]
async fn expensive_requests_are_rate_limited() {
    let limits = TenantLimits {
        requests_per_second: Some(1),
        ..TenantLimits::default()
    };
    let store = Store::Memory(Memory::new());
    let instance = open(&store, SLOW, limits).await;
    let caller = instance.anonymous();
    let get = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    // Run this before each request, because the bucket refills every second.
    let exhaust = async || while caller.range(get.clone()).await.is_ok() {};
    let refused = async {
        exhaust().await;
        let mut refused = vec![caller.hash().await.err()];
        exhaust().await;
        refused.push(caller.hash_kv(HashKvRequest::default()).await.err());
        exhaust().await;
        refused.push(caller.snapshot_file().await.err());
        exhaust().await;
        let request = LeaseTimeToLiveRequest::default();
        refused.push(caller.lease_time_to_live(request).await.err());
        exhaust().await;
        refused.push(caller.lease_leases(LeaseLeasesRequest {}).await.err());
        exhaust().await;
        let login = AuthenticateRequest::default();
        refused.push(caller.authenticate(login).await.err());
        exhaust().await;
        refused.push(caller.change_auth(add("user")).await.err());
        exhaust().await;
        refused.push(caller.alarm(AlarmRequest::default()).await.err());
        exhaust().await;
        refused.push(caller.status().await.err());
        exhaust().await;
        refused.push(caller.members(false).await.err());
        exhaust().await;
        refused.push(caller.users().await.err());
        refused
    };
    let refused = timeout(SOON, refused)
        .await
        .expect("no password should be hashed");
    assert_eq!(refused, vec![Some(Error::TooManyRequests); 11]);
    instance.close().await;
}

/// Every server also keeps users and roles in memory.
#[tokio::test]
async fn tenant_users_and_roles_count_against_limits() {
    const BOUND_BYTES: u64 = 64 << 10;
    let of_size = TenantLimits {
        size_bytes: Some(BOUND_BYTES),
        ..TenantLimits::default()
    };
    let of_rate = TenantLimits {
        write_bytes_per_second: Some(1),
        ..TenantLimits::default()
    };
    let refusals = [Error::NoSpace, Error::TooManyRequests];
    for (limits, expected) in [of_size, of_rate].into_iter().zip(refusals) {
        let options = Options {
            is_tenant: true,
            allowance: limits,
            ..Options::default()
        };
        let opened = Instance::open(Store::Memory(Memory::new()), "test", options).await;
        let instance = opened.unwrap();
        let tenant = instance.anonymous();
        let name = |number: u64| format!("{number:04096}");
        let mut added = 0;
        let refusal = loop {
            let role = AuthRoleAddRequest { name: name(added) };
            match tenant.change_auth(Change::RoleAdd(role)).await {
                Ok(_) => added += 1,
                Err(error) => break error,
            }
            assert!(added * 4096 <= BOUND_BYTES, "the limit was not enforced");
        };
        assert_eq!(refusal, expected);
        let role = AuthRoleDeleteRequest { role: name(0) };
        let deleted = tenant.change_auth(Change::RoleDelete(role)).await;
        deleted.expect("deleting a role should be allowed");
        instance.close().await;
    }
}

#[tokio::test(start_paused = true)]
async fn rate_limited_watchers_wait_instead_of_failing() {
    let limits = TenantLimits {
        requests_per_second: Some(1),
        ..TenantLimits::default()
    };
    let instance = open(&Store::Memory(Memory::new()), 4, limits).await;
    let create = RequestUnion::CreateRequest(WatchCreateRequest::default());
    let create = WatchRequest {
        request_union: Some(create),
    };
    let begin = tokio::time::Instant::now();
    let requests = stream::iter(vec![create; 4]);
    let responses = instance.watch(Some(Credentials::default()), requests);
    let responses = responses.map(|response| response.unwrap().into_response().unwrap());
    let responses: Vec<_> = responses.take(4).collect().await;
    let is_created = |response: &WatchResponse| response.created && !response.canceled;
    assert!(responses.iter().all(is_created));
    assert!(begin.elapsed() >= Duration::from_secs(1));
    instance.close().await;
}

/// Otherwise a tenant could use all the memory of a shared server.
#[tokio::test]
async fn tenant_watcher_memory_is_limited() {
    const KEY_BYTES: usize = 1 << 20;
    let options = Options {
        is_tenant: true,
        ..Options::default()
    };
    let opened = Instance::open(Store::Memory(Memory::new()), "test", options).await;
    let instance = opened.unwrap();
    let create = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: vec![b'k'; KEY_BYTES].into(),
            ..WatchCreateRequest::default()
        })),
    };
    let most = TENANT_WATCH_BYTES / KEY_BYTES;
    // The second round checks that the memory was released.
    for _ in 0..2 {
        let responses = instance.watch(None, stream::iter(vec![create.clone(); most]));
        let mut responses = pin!(responses.map(|it| it.unwrap().into_response().unwrap()));
        for _ in 1..most {
            assert!(!responses.next().await.unwrap().canceled);
        }
        let refusal = responses.next().await.unwrap().cancel_reason;
        assert!(refusal.ends_with("too many requests"), "{refusal}");
        let streams = std::iter::repeat_with(|| instance.watch(None, stream::pending()));
        let mut streams: Vec<_> = streams.take(100).collect();
        let last = pin!(streams.pop().unwrap()).next().now_or_never();
        assert!(matches!(last, Some(Some(Err(Error::TooManyRequests)))));
    }
    instance.close().await;
}

/// Otherwise a request of a few bytes could write a megabyte, at any rate.
#[tokio::test(start_paused = true)]
async fn ignore_value_puts_count_against_write_rate() {
    const VALUE_BYTES: usize = 10_000;
    let limits = TenantLimits {
        write_bytes_per_second: Some(VALUE_BYTES as u64 * 5 / 2),
        ..TenantLimits::default()
    };
    let instance = open(&Store::Memory(Memory::new()), 4, limits).await;
    let tenant = instance.anonymous();
    let put = |value_bytes| {
        tenant.put(PutRequest {
            key: "key".into(),
            value: vec![b'v'; value_bytes].into(),
            ignore_value: value_bytes == 0,
            ..PutRequest::default()
        })
    };
    put(VALUE_BYTES).await.unwrap();
    let kept = join_all((0..100).map(|_| put(0))).await;
    assert_eq!(kept.iter().flatten().count(), 3);
    assert_eq!(put(0).await, Err(Error::TooManyRequests));
    assert_eq!(instance.header().revision, 5);
    sleep(Duration::from_secs(1)).await;
    put(0).await.unwrap();
    instance.close().await;
}

/// As in etcd, the member with the smallest quota decides.
#[tokio::test]
async fn quota_of_another_server_stops_writes() {
    let memory = Memory::shared();
    let one = Server::open(&memory, "one", LEADS).await;
    let options = Options {
        name: "two".to_owned(),
        quota_bytes: Some(1),
        ..Options::default()
    };
    let two = Server::open_with(Store::Memory(memory), Some(FOLLOWS), options).await;
    let watching = crate::runtime::task::spawn(two.instance.clone().watch_space());
    let put = || PutRequest {
        key: "key".into(),
        ..PutRequest::default()
    };
    let refused = async { while one.instance.put(put()).await != Err(Error::NoSpace) {} };
    timeout(FOREVER, refused)
        .await
        .expect("the quota should be exceeded");
    two.instance.close().await;
    timeout(FOREVER, watching)
        .await
        .expect("the task should stop")
        .unwrap();
    one.instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn writes_continue_during_usage_measurement() {
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    let options = Options {
        quota_bytes: Some(1 << 20),
        ..Options::default()
    };
    let opened = Instance::open(Store::Faulty(faulty.clone()), "test", options).await;
    let instance = opened.unwrap();
    let put = || {
        instance.put(PutRequest {
            key: "key".into(),
            ..PutRequest::default()
        })
    };
    put().await.unwrap();
    faulty.slow_down(2 * SOON);
    // Let the last measurement expire.
    tokio::time::sleep(SOON).await;
    let mut pending = Box::pin(put());
    assert!(pending.as_mut().now_or_never().is_none());
    timeout(SOON, put())
        .await
        .expect("other writes should proceed")
        .unwrap();
    pending.await.unwrap();
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn measurement_is_reused_while_alarm_is_raised() {
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    let options = Options {
        quota_bytes: Some(1),
        ..Options::default()
    };
    let opened = Instance::open(Store::Faulty(faulty.clone()), "test", options).await;
    let instance = opened.unwrap();
    let put = || {
        instance.put(PutRequest {
            key: "key".into(),
            ..PutRequest::default()
        })
    };
    assert_eq!(put().await, Err(Error::NoSpace));
    faulty.slow_down(2 * SOON);
    let refused = timeout(SOON, put()).await;
    let refused = refused.expect("the store should not be measured again");
    assert_eq!(refused, Err(Error::NoSpace));
    faulty.slow_down(Duration::ZERO);
    let disarm = AlarmRequest {
        action: AlarmAction::Deactivate.into(),
        alarm: AlarmType::Nospace.into(),
        member_id: instance.member_id(),
    };
    instance.alarm(disarm).await.unwrap();
    assert!(!instance.state().no_space);
    assert_eq!(put().await, Err(Error::NoSpace));
    assert!(
        instance.state().no_space,
        "the store should have been measured again"
    );
    instance.close().await;
}

/// A client can have any number of calls open.
#[tokio::test(start_paused = true)]
async fn requests_waiting_for_measurement_are_bounded() {
    const VALUE_BYTES: usize = 1 << 20;
    const WAITING_MAX: usize = 100;
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    let limits = TenantLimits {
        size_bytes: Some(1 << 30),
        ..TenantLimits::default()
    };
    let instance = open(&Store::Faulty(faulty.clone()), 4, limits).await;
    faulty.slow_down(SOON);
    let put = PutRequest {
        key: "key".into(),
        value: vec![7; VALUE_BYTES].into(),
        ..PutRequest::default()
    };
    let mut waiting = Vec::new();
    let refused = loop {
        let mut pending = Box::pin(instance.put(put.clone()));
        match pending.as_mut().now_or_never() {
            Some(response) => break response.err(),
            None => waiting.push(pending),
        }
        assert!(waiting.len() < WAITING_MAX, "the backlog is unbounded");
    };
    assert_eq!(refused, Some(Error::TooManyRequests));
    let first = waiting.swap_remove(0);
    first.await.expect("the first put should fit");
    drop(waiting);
    instance.close().await;
}

#[tokio::test]
async fn anonymous_caller_triggers_no_hashing_or_alarm() {
    let store = Store::Memory(Memory::new());
    let limits = TenantLimits {
        size_bytes: Some(1 << 20),
        ..TenantLimits::default()
    };
    let instance = open(&store, 4, limits).await;
    let grant = AuthUserGrantRoleRequest {
        user: "root".to_owned(),
        role: "root".to_owned(),
    };
    let enable = Change::Enable(AuthEnableRequest {});
    for change in [add("root"), Change::UserGrantRole(grant), enable] {
        instance.change_auth(change).await.unwrap();
    }
    instance.close().await;
    let instance = open(&store, SLOW, limits).await;
    let anonymous = instance.anonymous();
    let large = PutRequest {
        key: "key".into(),
        value: vec![0; 1 << 20].into(),
        ..PutRequest::default()
    };
    assert_eq!(anonymous.put(large).await, Err(Error::UserEmpty));
    assert!(!instance.state().no_space);
    let refused = timeout(SOON, anonymous.change_auth(add("user"))).await;
    let refused = refused.expect("no password should be hashed");
    assert_eq!(refused.err(), Some(Error::UserEmpty));
    instance.close().await;
}

#[tokio::test]
async fn tenant_watchers_leave_most_of_a_small_server_to_others() {
    let options = Options {
        is_tenant: true,
        ..Options::default()
    };
    let resources = crate::mvcc::Resources {
        memory: crate::memory::Memory::new(4 << 20),
        ..Default::default()
    };
    let opened = Instance::open_in_server(
        Store::Memory(Memory::new()),
        "test",
        options,
        resources,
        true,
    );
    let instance = opened.await.unwrap();
    let streams = std::iter::repeat_with(|| instance.watch(None, stream::pending()));
    let mut streams: Vec<_> = streams.take(100).collect();
    let last = pin!(streams.pop().unwrap()).next().now_or_never();
    assert!(matches!(last, Some(Some(Err(Error::TooManyRequests)))));
    instance.close().await;
}
