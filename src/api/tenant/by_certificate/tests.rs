use super::*;
use crate::api::tenant::pool::IDLE;
use crate::mvcc::Overrides;
use crate::mvcc::instance::open;
use crate::mvcc::keyspace::{PeerRecord, WriterRecord};
use crate::mvcc::tenant::suspension::Suspension;
use crate::mvcc::tenant::{catalog, wanted};
use crate::net::tls::CertificateNames;
use crate::pb::etcdserverpb::PutRequest;
use crate::store::Consistency;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Fault, Faulty, Rates};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep};

fn origin(name: &str) -> Origin {
    Origin {
        shown: Some(Arc::new(CertificateNames::issued_to(name))),
        ..Origin::default()
    }
}

#[tokio::test]
async fn limits_without_override_use_default() {
    let store = Store::Memory(Memory::new());
    let operators = Instance::open(store.clone(), "default", Options::default());
    let operators = operators.await.unwrap();
    let bounded = TenantLimits {
        size_bytes: Some(1 << 30),
        requests_per_second: Some(5),
        ..TenantLimits::default()
    };
    let unbounded = Overrides {
        requests_per_second: Some(0),
        ..Overrides::default()
    };
    let said = catalog::create(&store, "said", unbounded).await;
    said.unwrap();
    let sized = TenantLimits {
        requests_per_second: None,
        ..bounded
    };
    let options = Options {
        allowance: bounded,
        ..Options::default()
    };
    let receiver = ForwardReceiver::default();
    let tenants = CertificateTenancy::new(
        Access::default(),
        Rule::CommonName,
        store,
        options,
        2,
        operators,
        receiver,
    );
    assert_eq!(tenants.allowance(), bounded);
    for (name, expected) in [("unsaid", bounded), ("said", sized)] {
        let tenant = tenants.enter(&origin(name)).await.unwrap();
        assert_eq!(tenant.allowance(), expected, "{name}");
    }
    assert_eq!(tenants.pool.operators.allowance(), TenantLimits::default());
    tenants.pool.close_all().await;
}

/// Returns a tenancy that keeps at most `open_max` instances open.
async fn tenants(open_max: usize) -> CertificateTenancy {
    tenants_of(Store::Memory(Memory::shared()), open_max).await
}

async fn tenants_of(store: Store, open_max: usize) -> CertificateTenancy {
    let options = Options::default();
    let operators = Instance::open(store.clone(), "default", options.clone())
        .await
        .unwrap();
    CertificateTenancy::new(
        Access::default(),
        Rule::CommonName,
        store,
        options,
        open_max,
        operators,
        ForwardReceiver::default(),
    )
}

const ROUND_TRIP: Duration = Duration::from_millis(10);
/// The name and the format take two each, the state three, and the registry one.
const ROUND_TRIPS_OF_AN_OPEN: u32 = 8;

/// A server with a distant store, in which another server has written to the tenant "one".
struct Distant {
    tenants: CertificateTenancy,
    faulty: Faulty,
    /// The same store without a delay.
    store: Store,
}

impl Distant {
    async fn new() -> Self {
        let store = Store::Memory(Memory::shared());
        let other = tenants_of(store.clone(), 1).await;
        write(&other.enter(&origin("one")).await.unwrap()).await;
        other.pool.close_all().await;
        other.pool.operators.close().await;
        let faulty = Faulty::new(store.clone(), 0, Rates::default());
        let tenants = tenants_of(Store::Faulty(faulty.clone()), 1).await;
        faulty.delay_reads(ROUND_TRIP);
        faulty.delay_commits(ROUND_TRIP);
        faulty.slow_down(ROUND_TRIP);
        Self {
            tenants,
            faulty,
            store,
        }
    }

    /// Opens the tenant, and runs `change` during the given round trip.
    async fn open_during(&self, round_trip: u32, change: impl Future) -> Result<Instance> {
        let changing = sleep(ROUND_TRIP * round_trip + ROUND_TRIP / 2).then(|()| change);
        let origin = origin("one");
        let (opened, _) = tokio::join!(self.tenants.enter(&origin), changing);
        // A change after the last read is left to the instance's own tasks.
        sleep(20 * ROUND_TRIP).await;
        opened
    }

    async fn close(self) {
        self.tenants.pool.close_all().await;
        self.tenants.pool.operators.close().await;
    }
}

async fn write(tenant: &Instance) {
    let put = PutRequest {
        key: "k".into(),
        ..PutRequest::default()
    };
    tenant.put(put).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn tenant_opens_in_few_round_trips() {
    let server = Distant::new().await;
    for is_operator in [false, true] {
        let begun = Instant::now();
        let (tenant, _) = server.tenants.pool.open("one", is_operator).await.unwrap();
        assert_eq!(begun.elapsed(), ROUND_TRIP * ROUND_TRIPS_OF_AN_OPEN);
        assert_eq!(tenant.state().revision, 2);
        server.tenants.release("one").await;
    }
    server.close().await;
}

#[tokio::test(start_paused = true)]
async fn tenant_that_is_deleted_while_it_opens_is_not_served() {
    for round_trip in 0..ROUND_TRIPS_OF_AN_OPEN {
        for is_recreated in [false, true] {
            let server = Distant::new().await;
            let store = &server.store;
            let change = async {
                catalog::delete(store, "one").await.unwrap();
                if is_recreated {
                    store.instance_prefix("one").await.unwrap();
                }
            };
            let first = server.open_during(round_trip, change).await.unwrap();
            let second = server.tenants.enter(&origin("one")).await.unwrap();
            // The state is read in the view that the fifth round trip opens.
            assert_eq!(first.is_closed(), round_trip >= 5, "{round_trip}");
            assert_eq!(second.state().revision, 1, "{round_trip}");
            catalog::check_not_deleted(store, "one", second.layout())
                .await
                .unwrap();
            server.close().await;
        }
    }
}

/// A server that has not noticed the deletion writes the first records again.
#[tokio::test(start_paused = true)]
async fn records_under_a_deleted_prefix_are_not_served() {
    let server = Distant::new().await;
    let store = &server.store;
    let old = catalog::layout(store, "one").await.unwrap();
    let change = async {
        catalog::delete(store, "one").await.unwrap();
        store.sweep().await.unwrap();
        open::create(store, &old).await.unwrap();
    };
    let tenant = server.open_during(1, change).await.unwrap();
    assert_ne!(tenant.layout().prefix(), old.prefix());
}

#[tokio::test(start_paused = true)]
async fn tenant_that_is_suspended_while_it_opens_is_not_served() {
    for round_trip in 0..ROUND_TRIPS_OF_AN_OPEN {
        for is_recreated in [false, true] {
            let server = Distant::new().await;
            let store = &server.store;
            let old = catalog::layout(store, "one").await.unwrap();
            let change = async {
                if is_recreated {
                    catalog::delete(store, "one").await.unwrap();
                    store.instance_prefix("one").await.unwrap();
                }
                let layout = catalog::layout(store, "one").await.unwrap();
                Suspension::save(Some(Suspension::ByOperator), store, &layout)
                    .await
                    .unwrap();
            };
            match server.open_during(round_trip, change).await {
                Ok(first) => {
                    assert!(first.is_closed(), "{round_trip}");
                    assert_eq!(first.layout().prefix(), old.prefix(), "{round_trip}");
                }
                Err(error) => assert_eq!(error, Error::InstanceSuspended),
            }
            let second = server.tenants.enter(&origin("one")).await;
            assert_eq!(second.err(), Some(Error::InstanceSuspended));
            server.close().await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn open_writes_its_records_whatever_happens_to_its_commits() {
    use Fault::*;
    let faults = [
        None,
        Some(Conflict),
        Some(UnknownApplied),
        Some(UnknownLost),
        Some(Zombie),
    ];
    for script in faults
        .map(|first| faults.map(|second| [first, second]))
        .concat()
    {
        let server = Distant::new().await;
        server.faulty.script(script);
        let tenant = server.tenants.enter(&origin("one")).await.unwrap();
        write(&tenant).await;
        let view = server.store.view(Consistency::Linearizable).await.unwrap();
        let batch = tenant.state().batch;
        let record = async |key: Bytes| view.get(&key).await.unwrap().unwrap();
        let writer = WriterRecord::decode(record(tenant.layout().writer(batch.writer)).await);
        assert_eq!(writer.unwrap().sequence, batch.sequence, "{script:?}");
        let host = server.tenants.pool.resources.host.clone().unwrap();
        let peer = PeerRecord::decode(record(tenant.layout().peer(host.member_id)).await);
        assert_eq!(peer.unwrap().token, tenant.open_id(), "{script:?}");
        server.close().await;
    }
}

#[tokio::test]
async fn cancelled_open_still_completes() {
    let tenants = tenants(1).await;
    tenants.enter(&origin("one")).await.unwrap();
    // The first instance is evicted for the second.
    let asked = origin("two");
    assert!(tenants.enter(&asked).now_or_never().is_none());
    drop(tenants.pool.lock_of("two").lock().await);
    let open = tenants.open_instances().await;
    assert_eq!(Vec::from_iter(open.iter().map(Instance::name)), ["two"]);
    tenants.pool.close_all().await;
}

/// Without a quorum, an open takes a long time and then fails.
#[tokio::test(start_paused = true)]
async fn slow_open_does_not_block_other_instances() {
    let faulty = Faulty::new(Store::Memory(Memory::shared()), 0, Rates::default());
    let store = Store::Faulty(faulty.clone());
    let tenants = tenants_of(store.clone(), 3).await;
    let first = tenants.enter(&origin("one")).await.unwrap();
    let layout = crate::mvcc::keyspace::Layout::new(store.instance_prefix("two").await.unwrap());
    faulty.corrupt(layout.state(), IDLE);
    let two = origin("two");
    let mut opening = tenants.enter(&two);
    assert!((&mut opening).now_or_never().is_none());
    sleep(Duration::from_secs(1)).await;
    let begun = Instant::now();
    tenants.enter(&origin("three")).await.unwrap();
    assert!(begun.elapsed() < Duration::from_millis(100));
    let open = tenants.open_instances().now_or_never().unwrap();
    assert_eq!(open.len(), 2);
    let again = tenants.enter(&origin("one")).now_or_never().unwrap();
    assert_eq!(again.unwrap().open_id(), first.open_id());
    tenants.pool.close_all().await;
    assert_eq!(opening.await.err(), Some(Error::Stopped));
    assert!(first.is_closed());
}

#[tokio::test]
async fn open_limit_evicts_only_idle_instances() {
    let tenants = tenants(2).await;
    let (one, two) = (origin("one"), origin("two"));
    assert!(tenants.instance(&one).unwrap().is_none());
    let first = tenants.enter(&one).await.unwrap();
    assert_eq!(
        tenants.instance(&one).unwrap().unwrap().open_id(),
        first.open_id()
    );
    assert_ne!(
        tenants.enter(&two).await.unwrap().open_id(),
        first.open_id()
    );
    let operators = tenants.enter(&origin("default")).await;
    assert_eq!(operators.err(), Some(Error::InstanceInUse));
    let third = tenants.enter(&origin("three")).await;
    assert_eq!(third.err(), Some(Error::TooManyInstances));
    drop(two);
    tenants.enter(&origin("three")).await.unwrap();
    let again = tenants.enter(&origin("one")).await.unwrap();
    assert_eq!(again.open_id(), first.open_id());
    // "three" has no connections now.
    let two = tenants.enter(&origin("two")).await.unwrap();
    assert!(!two.is_closed());
    assert_eq!(tenants.tenant(&one), Some("one"));
    for nameless in [Origin::default(), origin("")] {
        assert_eq!(tenants.tenant(&nameless), Some(""));
        assert_eq!(
            tenants.enter(&nameless).await.err(),
            Some(Error::NoInstance)
        );
    }
    tenants.pool.close_all().await;
    assert!(first.is_closed());
}

#[tokio::test]
async fn failed_open_is_logged() {
    let tenants = tenants(1).await;
    tenants.enter(&origin("one")).await.unwrap();
    assert!(tenants.pool.warned.lock().is_none());
    let too_long = "n".repeat(256);
    assert!(tenants.enter(&origin(&too_long)).await.is_err());
    assert!(tenants.pool.warned.lock().is_some());
    tenants.pool.close_all().await;
}

/// Another server deletes the instance, and this one finds out on its next write.
#[tokio::test]
async fn deleted_instance_is_closed_and_reopened() {
    let tenants = tenants(1).await;
    let one = origin("one");
    let first = tenants.enter(&one).await.unwrap();
    let mut closed = tenants.closed();
    catalog::delete(first.store(), "one").await.unwrap();
    let put = PutRequest {
        key: "a".into(),
        ..PutRequest::default()
    };
    first.put(put).await.unwrap_err();
    let changed = tokio::time::timeout(Duration::from_secs(10), closed.changed());
    changed.await.unwrap().unwrap();
    assert!(first.is_closed());
    let again = tenants.enter(&one).await.unwrap();
    assert_ne!(again.open_id(), first.open_id());
    tenants.pool.close_all().await;
}

#[tokio::test]
async fn watch_ends_as_compacted_when_instance_is_deleted() {
    let tenants = tenants(1).await;
    for is_deleted_elsewhere in [false, true] {
        let one = tenants.enter(&origin("one")).await.unwrap();
        let mut watched = pin!(one.watch(None, stream::pending()));
        match is_deleted_elsewhere {
            false => tenants.release("one").await,
            true => catalog::delete(one.store(), "one").await.unwrap(),
        }
        let ended = tokio::time::timeout(Duration::from_secs(10), watched.next());
        let reason = ended.await.unwrap().and_then(Result::err);
        assert_eq!(reason, Some(Error::Compacted));
    }
    tenants.pool.close_all().await;
}

#[test]
fn a_certificate_names_one_instance_or_none() {
    let owned = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
    let shown = |names: &[&str], dns: &[&str], uris: &[&str]| CertificateNames {
        common_names: owned(names),
        dns_names: owned(dns),
        uris: owned(uris),
        ..CertificateNames::default()
    };
    let rule = |text: &str| text.parse::<Rule>().unwrap();
    let shown_one = shown(&["cn"], &["dns"], &["spiffe://x"]);
    assert_eq!(rule("client-cert").name(&shown_one), Some("cn"));
    assert_eq!(rule("client-cert:san-dns").name(&shown_one), Some("dns"));
    assert_eq!(
        rule("client-cert:san-uri").name(&shown_one),
        Some("spiffe://x")
    );
    let shown_several = shown(&["a", "b"], &["a", "b"], &[]);
    for text in ["client-cert", "client-cert:san-dns", "client-cert:san-uri"] {
        assert_eq!(rule(text).name(&shown_several), None, "{text}");
    }
    assert!("certificate".parse::<Rule>().is_err());
}

/// The leases of a closed instance would never expire.
#[tokio::test(start_paused = true)]
async fn instance_stays_open_until_its_leases_have_expired() {
    let tenants = tenants(1).await;
    let instance = tenants.enter(&origin("one")).await.unwrap();
    let ttl = 2 * IDLE.as_secs() as i64;
    let grant = crate::pb::etcdserverpb::LeaseGrantRequest { ttl, id: 1 };
    instance.lease_grant(grant).await.unwrap();
    for unused in [0, 1] {
        tokio::time::sleep(IDLE * 3 / 2).await;
        assert_eq!(tenants.pool.remove_unused().len(), unused);
    }
}

#[tokio::test(start_paused = true)]
async fn idle_tenants_cause_no_periodic_work_and_their_leases_expire_in_time() {
    const TTL: Duration = Duration::from_secs(600);
    let mut views = Vec::new();
    for count in [1, 10] {
        let faulty = Faulty::new(Store::Memory(Memory::shared()), 0, Rates::default());
        let tenants = tenants_of(Store::Faulty(faulty.clone()), count).await;
        let (mut open, begun) = (Vec::new(), Instant::now());
        for number in 0..count {
            let tenant = tenants.enter(&origin(&number.to_string())).await.unwrap();
            let ttl = TTL.as_secs() as i64;
            let grant = crate::pb::etcdserverpb::LeaseGrantRequest { ttl, id: 1 };
            tenant.lease_grant(grant).await.unwrap();
            open.push(tenant);
        }
        // By then, the deadlines have been written.
        sleep(Duration::from_secs(15)).await;
        let before = (faulty.views(), open[0].state());
        sleep(Duration::from_secs(100)).await;
        views.push(faulty.views() - before.0);
        assert_eq!(open[0].state(), before.1);
        let margin = Duration::from_secs(2);
        for (at, has_leases) in [(TTL - margin, true), (TTL + margin, false)] {
            tokio::time::sleep_until(begun + at).await;
            assert!(open.iter().all(|it| it.has_leases() == has_leases));
        }
        // An idle tenant commits only a few batches, which record its lease clock.
        assert!((10..40).contains(&open[0].state().batch_number()));
        tenants.pool.close_all().await;
    }
    assert!(views[1] <= views[0] + 10, "{views:?}");
}

#[tokio::test(start_paused = true)]
async fn leader_opens_all_wanted_tenants_and_keeps_those_whose_writes_it_receives() {
    use crate::mvcc::write::forward::{Call, Request};
    use crate::mvcc::{QueueSlots, Taken};
    let tenants = tenants(100).await;
    let (store, own) = (&tenants.pool.store, &tenants.pool.operators);
    for name in (0..20).map(|number| format!("t{number}")) {
        catalog::create(store, &name, Overrides::default())
            .await
            .unwrap();
        wanted::ask(store, own.layout(), &name).await.unwrap();
    }
    let _ = tokio::time::timeout(Duration::from_secs(1), tenants.pool.open_wanted()).await;
    let open = tenants.open_instances().await;
    assert_eq!(open.len(), 20);
    sleep(IDLE).await;
    let commits = own.stats().commit_times.get().count;
    let put = Request::Put(PutRequest {
        key: "k".into(),
        ..PutRequest::default()
    });
    let Taken::Queued(queued) = open[0].take(Call::internal(put), None, &QueueSlots::default())
    else {
        panic!("the leader should queue the write");
    };
    queued.await.unwrap().unwrap();
    assert_eq!(tenants.pool.remove_unused().len(), 19);
    assert!(tenants.pool.remove_oldest_idle().is_none());
    assert_eq!(own.stats().taken.get(), 1);
    assert_eq!(own.stats().commit_times.get().count, commits + 1);
}
