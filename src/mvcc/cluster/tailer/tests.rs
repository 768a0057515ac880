use super::*;
use crate::mvcc::cache::Cache;
use crate::mvcc::keyspace::{Layout, Replaced, Value};
use crate::mvcc::tenant::usage::Size;
use crate::mvcc::tests::servers::LEADS;
use crate::mvcc::watch::Hub;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Batch, BatchId, Op, Store};

fn state(revision: i64) -> State {
    State {
        revision,
        ..State::new(BatchId {
            writer: 1,
            sequence: revision as u64,
        })
    }
}

/// A server that knows revision 1 of a store with five more, each the deletion of a key.
async fn behind(key_bytes: usize) -> Follower {
    let job = Job {
        store: Store::Memory(Memory::new()),
        layout: Layout::new(Bytes::from_static(b"i")),
        writer: 0,
        leadership: watch::channel(LEADS).1,
        is_everybodys: false,
    };
    let deletion = Change {
        key: vec![b'k'; key_bytes].into(),
        put: None,
        replaced: None,
    };
    let record = deletion.encode();
    let at = |revision| job.layout.history(Revision::first_of(revision));
    let ops = (2..=6).map(|revision| Op::Set(at(revision), record.clone()));
    write(&job, ops.collect()).await;
    let (cache, hub) = (Cache::new(0, 1), Hub::new(state(1)));
    let feed = Feed::new(Arc::new(cache), Arc::new(hub), Size::default());
    Follower::new(job, Arc::new(feed), Relay::new())
}

async fn write(job: &Job, ops: Vec<Op>) {
    let batch = Batch {
        id: job.batch_id(),
        guard: None,
        ops,
    };
    job.store.apply(batch).await.unwrap();
}

/// How many changes it reads to come to a state.
async fn pulled(follower: &Follower, newest: State) -> Option<usize> {
    let store = &follower.job.store;
    let view = store.view(Consistency::Linearizable).await.unwrap();
    let pulled = follower.pull(&view, 1, &newest).await.unwrap();
    pulled.map(|changes| changes.len())
}

#[tokio::test]
async fn too_many_bytes_are_not_read() {
    let follower = behind(PULL_BYTES_MAX / 4).await;
    assert_eq!(pulled(&follower, state(4)).await, Some(3));
    assert_eq!(pulled(&follower, state(6)).await, None);
}

#[tokio::test(start_paused = true)]
async fn what_takes_too_long_is_not_read() {
    let follower = behind(1).await;
    let slow = Faulty::new(follower.job.store.clone(), 0, Rates::default());
    slow.slow_down(2 * PULL_TIME);
    let view = Store::Faulty(slow).view(Consistency::Linearizable).await;
    let begin = Instant::now();
    follower.bring(&view.unwrap(), &state(6)).await.unwrap();
    assert!(begin.elapsed() < 2 * PULL_TIME);
    assert_eq!(follower.feed.state(), state(6));
}

/// Else a tenant could exceed its bound through a server that was behind.
#[tokio::test]
async fn who_skips_changes_forgets_what_the_instance_takes() {
    let follower = behind(1).await;
    let (job, size) = (&follower.job, &follower.feed.size);
    size.get(&job.store, &job.layout, 0).await.unwrap();
    assert!(size.estimate().is_some());
    let view = job.store.view(Consistency::Linearizable).await.unwrap();
    let newest = state(PULL_CHANGES_MAX as i64 + 2);
    follower.bring(&view, &newest).await.unwrap();
    assert_eq!(size.estimate(), None);
}

/// Some may have been deleted, and the size that was measured before would still be taken for exact.
#[tokio::test]
async fn that_users_have_changed_is_counted() {
    let follower = behind(1).await;
    let mut newest = state(1);
    newest.auth.revision += 1;
    let batch = follower.committed(1, newest, Vec::new());
    assert!(batch.added_bytes >= CHANGE_BYTES);
}

/// A full instance would stay so, however many leases have ended.
#[tokio::test]
async fn a_batch_without_changes_is_counted() {
    let follower = behind(1).await;
    let batch = follower.committed(1, state(2), Vec::new());
    assert!(batch.added_bytes > 0);
}

#[tokio::test]
async fn what_is_compacted_is_read_while_it_is_there() {
    let follower = behind(1).await;
    let newest = State {
        compacted: 6,
        ..state(6)
    };
    assert_eq!(pulled(&follower, newest).await, Some(5));
    let deleted = compaction::finished(&follower.job.layout, 6);
    write(&follower.job, vec![deleted]).await;
    assert_eq!(pulled(&follower, newest).await, None);
}

#[tokio::test]
async fn it_follows_until_the_instance_is_deleted() {
    let follower = Arc::new(behind(1).await);
    let job = follower.job.clone();
    let key = job.layout.state();
    write(&job, vec![Op::Set(key.clone(), state(6).encode())]).await;
    let mut following = Box::pin(follower.run());
    assert!(following.as_mut().now_or_never().is_none());
    write(&job, vec![Op::Clear(key)]).await;
    let ended = tokio::time::timeout(Duration::from_secs(10), following);
    assert_eq!(ended.await, Ok(Error::InstanceDeleted));
}

/// Else a client that does not read would keep much more in memory than it is to see.
#[tokio::test]
async fn events_keep_nothing_of_what_was_read() {
    let follower = behind(1).await;
    let record = |main: i64| {
        let put = Current {
            create_revision: 2,
            mod_revision: main,
            sub: 0,
            version: main - 1,
            lease: 0,
            value: Value::Inline("v".into()),
        };
        let replaced = (main > 2).then(|| Replaced {
            revision: Revision::first_of(main - 1),
            is_blob: false,
        });
        let change = Change {
            key: "k".into(),
            put: Some(put),
            replaced,
        };
        change.encode()
    };
    let records = [2, 3].map(record);
    let read = |(main, record): (i64, &Bytes)| {
        let revision = Revision::first_of(main);
        (revision, Change::decode(revision, record.clone()).unwrap())
    };
    let changes: Vec<_> = (2..).zip(&records).map(read).collect();
    let commits = follower.commits(1, &changes).unwrap();
    drop(changes);
    assert!(records.iter().all(Bytes::is_unique));
    let prev_kv = commits[1].events[0].prev_kv.as_ref();
    assert_eq!(prev_kv.unwrap().value, "v");
}

/// It would join nothing, and the cache would forget all it knows.
#[tokio::test]
async fn what_follows_an_older_state_is_not_told() {
    let follower = behind(1).await;
    let known = follower.feed.state();
    let following = |newest| follower.committed(known.revision, newest, Vec::new());
    assert!(follower.feed.publish_after(&known, following(state(2))));
    assert!(!follower.feed.publish_after(&known, following(state(3))));
    assert_eq!(follower.feed.state(), state(2));
}
