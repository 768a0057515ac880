//! Tests of a batch in flight that changes more leases or sessions than their caches keep.
//!
//! A second batch would drop those records from the cache. A third would then read them from the
//! store, which does not have the changes yet.

use crate::error::Error;
use crate::mvcc::Options;
use crate::mvcc::cache::RECORDS_MAX;
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::session::SessionRecord;
use crate::mvcc::tests::servers::{LEADS, ORDERED, Server, apply, layout, put};
use crate::mvcc::write::duplicates::RequestId;
use crate::mvcc::write::queue::{QueueSlots, Taken};
use crate::mvcc::write::request::{Call, Request};
use crate::pb::etcdserverpb::{LeaseRevokeRequest, PutRequest};
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Op, Store};
use futures_util::FutureExt;
use futures_util::future::{join, join_all};
use std::time::Duration;
use tokio::task::coop::unconstrained;
use tokio::time::sleep;

const COMMIT: Duration = Duration::from_millis(200);

/// Opens a server that has found its commits slow enough to send several at once.
async fn distant(memory: &Memory) -> Server {
    let store = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
    let server = Server::open_faulty(store.with(ORDERED), Some(LEADS), Options::default()).await;
    server.store.delay_commits(COMMIT);
    server.put("unrelated", "v", 0).await;
    server
}

/// Starts an unrelated write and then `third`, both during the commit of `first`.
async fn overlap<F: Future>(server: &Server, first: impl Future, third: F) -> F::Output {
    // The writes of the background jobs end first.
    sleep(10 * COMMIT).await;
    let second = sleep(COMMIT / 4).then(|()| server.put("unrelated", "v", 0));
    let third = sleep(COMMIT / 2).then(|()| third);
    tokio::join!(unconstrained(first), second, third).2
}

#[tokio::test(start_paused = true)]
async fn put_does_not_attach_to_a_lease_that_a_batch_in_flight_revokes() {
    let server = distant(&Memory::shared()).await;
    let id = server.grant(1000).await;
    let revoke = server.instance.lease_revoke(LeaseRevokeRequest { id });
    let grants = join_all((0..RECORDS_MAX).map(|_| server.grant(1000)));
    let request = PutRequest {
        lease: id,
        ..put("k", "v".into())
    };
    // A put is queued as soon as it is called.
    let attach = async { server.instance.put(request).await.map(drop) };
    let attached = overlap(&server, join(revoke, grants), attach).await;
    assert_eq!(attached, Err(Error::LeaseNotFound));
    assert_eq!(server.get("k").await, Ok(None));
}

#[tokio::test(start_paused = true)]
async fn retry_does_not_repeat_a_write_of_a_batch_in_flight() {
    const SESSIONS: u64 = RECORDS_MAX as u64 + 1;
    let memory = Memory::shared();
    let server = distant(&memory).await;
    let layout = layout(&memory).await;
    let record = SessionRecord::default().encode(clock::now_ms());
    let create = |session| Op::Set(layout.writer(session), record.clone());
    apply(&memory, (1..=SESSIONS).map(create).collect());
    let slots = QueueSlots::default();
    let forward = async |session: u64, is_retry: bool| {
        let id = RequestId {
            session,
            number: 1,
            oldest: 1,
            is_retry,
        };
        let call = Call::internal(Request::Put(put("k", "v".into())));
        let Taken::Queued(queued) = server.instance.take(call, Some(id), &slots) else {
            panic!("the write was not queued");
        };
        queued.await.unwrap().unwrap();
    };
    let writes = join_all((1..=SESSIONS).map(|session| forward(session, false)));
    overlap(&server, writes, forward(1, true)).await;
    let found = server.get("k").await.unwrap().unwrap();
    assert_eq!(found.version, SESSIONS as i64);
}
