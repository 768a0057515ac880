//! Servers on a shared store that runs out of space, as FoundationDB can.

use super::servers::{FOLLOWS, FOREVER, LEADS, Server};
use crate::bolt::Database;
use crate::error::{Error, Result};
use crate::mvcc::snapshot::{Bump, restore};
use crate::mvcc::write::queue::{QueueSlots, Taken};
use crate::mvcc::write::request::{Call, Request};
use crate::pb::etcdserverpb::{CompactionRequest, DeleteRangeRequest, PutRequest};
use crate::store::Store;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const CAPACITY_BYTES: u64 = 16 << 20;

/// Returns a put of 512 KiB, which cannot be compressed.
fn large_put() -> PutRequest {
    let words = (0..64 << 10).map(|_| rand::random::<u64>());
    let value = Vec::from_iter(words.flat_map(u64::to_le_bytes));
    PutRequest {
        key: "large".into(),
        value: value.into(),
        ..PutRequest::default()
    }
}

/// Rewrites one key through the servers in turn, as many times as would fill the store twice.
async fn rewrite(servers: &[Server]) -> Result<()> {
    for server in servers.iter().cycle().take(64) {
        server.instance.put(large_put()).await?;
        sleep(Duration::from_millis(250)).await;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn history_stops_puts_before_the_store_is_full_and_compaction_ends_that() {
    let memory = Memory::shared();
    let mut servers = Vec::new();
    for (name, leadership) in [("a", LEADS), ("b", FOLLOWS), ("c", FOLLOWS)] {
        let server = Server::open(&memory, name, leadership).await;
        server.store.follow_space(CAPACITY_BYTES);
        servers.push(server);
    }
    servers[0].put("small", "value", 0).await;

    assert_eq!(rewrite(&servers).await, Err(Error::NoSpace));
    assert!(memory.usage().unwrap().live_bytes < CAPACITY_BYTES * 3 / 4);

    sleep(FOREVER).await;
    for server in &servers {
        assert!(server.get("large").await.unwrap().is_some());
    }
    let instance = &servers[1].instance;
    instance.snapshot_file().await.unwrap();
    let delete = DeleteRangeRequest {
        key: "small".into(),
        ..DeleteRangeRequest::default()
    };
    assert_eq!(instance.delete_range(delete).await.unwrap().deleted, 1);

    let compaction = CompactionRequest {
        revision: instance.state().revision,
        physical: true,
    };
    instance.compact(compaction).await.unwrap();
    sleep(FOREVER).await;
    for server in &servers {
        server.instance.put(large_put()).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_full_leader_rejects_forwarded_puts() {
    let leader = Server::open(&Memory::shared(), "a", LEADS).await;
    leader.store.follow_space(0);
    sleep(FOREVER).await;

    let call = Call::internal(Request::Put(large_put()));
    let Taken::Later(outcome) = leader.instance.take(call, None, &QueueSlots::default()) else {
        panic!("the put is queued");
    };
    assert!(matches!(outcome.await, Some(Err(Error::NoSpace))));
}

#[tokio::test(start_paused = true)]
async fn a_restore_stops_before_the_store_is_full() {
    let source = Server::open(&Memory::shared(), "a", LEADS).await;
    for _ in 0..24 {
        source.instance.put(large_put()).await.unwrap();
    }
    let saved = source.instance.snapshot_file().await;
    let file = saved.unwrap();
    let bytes = file.metadata().unwrap().len();
    let database = Arc::new(Database::open(file, bytes).unwrap());

    let memory = Memory::shared();
    let target = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
    target.follow_space(CAPACITY_BYTES);
    sleep(FOREVER).await;

    let restored = restore(&Store::Faulty(target), "copy", database, Bump::default()).await;
    assert_eq!(restored.err(), Some(Error::NoSpace));
    assert!(memory.usage().unwrap().live_bytes < CAPACITY_BYTES * 3 / 4);
}
