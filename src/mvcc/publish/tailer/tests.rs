use super::*;
use crate::mvcc::cache::Cache;
use crate::mvcc::keyspace::{Layout, Replaced, Value};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::tenant::usage::Size;
use crate::mvcc::tests::servers::LEADS;
use crate::mvcc::watch::Hub;
use crate::store::memory::Memory;
use crate::store::raft::tests::alone;
use crate::store::testing::distant::Distant;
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

/// Returns a tailer at revision 1 of a store that has five more revisions, each deleting a key.
async fn behind(key_bytes: usize) -> Tailer {
    let job = Job {
        store: Store::Memory(Memory::new()),
        layout: Layout::new(Bytes::from_static(b"i")),
        writer: 0,
        leadership: watch::channel(LEADS).1,
        runs_everywhere: false,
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
    let (cache, hub) = (Cache::new(0, 1), Hub::without_history(state(1)));
    let publisher = Publisher::new(Arc::new(cache), Arc::new(hub), Size::default());
    Tailer::new(job, Arc::new(publisher), Relay::new())
}

async fn write(job: &Job, ops: Vec<Op>) {
    let batch = Batch {
        id: job.batch_id(),
        guard: None,
        ops,
    };
    job.store.apply(batch).await.unwrap();
}

/// Returns how many changes the tailer reads to reach `newest`.
async fn pulled(tailer: &Tailer, newest: State) -> Option<usize> {
    let store = &tailer.job.store;
    let view = store.view(Consistency::Linearizable).await.unwrap();
    let pulled = tailer.read_changes(&view, 1, &newest).await.unwrap();
    pulled.map(|changes| changes.len())
}

#[tokio::test]
async fn pull_gives_up_above_byte_limit() {
    let tailer = behind(crate::memory::BUFFER_BYTES_MAX / 4).await;
    assert_eq!(pulled(&tailer, state(4)).await, Some(3));
    assert_eq!(pulled(&tailer, state(6)).await, None);
}

#[tokio::test(start_paused = true)]
async fn pull_gives_up_after_time_limit() {
    let tailer = behind(1).await;
    let slow = Faulty::new(tailer.job.store.clone(), 0, Rates::default());
    slow.slow_down(2 * PULL_TIME);
    let view = Store::Faulty(slow).view(Consistency::Linearizable).await;
    let begin = Instant::now();
    tailer
        .publish_up_to(&view.unwrap(), &state(6))
        .await
        .unwrap();
    assert!(begin.elapsed() < 2 * PULL_TIME);
    assert_eq!(tailer.publisher.state(), state(6));
}

#[tokio::test]
async fn waiting_rounds_share_one_pull_from_another_member() {
    let tailer = behind(1).await;
    let peer = Arc::new(Distant {
        view: tailer
            .job
            .store
            .view(Consistency::Serializable)
            .await
            .unwrap(),
        index: 1000,
        asked: Arc::default(),
    });
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    let _in_use = raft.use_remote(peer.clone());
    let view = Store::Raft(raft.clone())
        .view(Consistency::Serializable)
        .await
        .unwrap();
    let states = [2, 3, 4, 5, 6].map(state);
    let rounds = states.iter().map(|state| tailer.advance(&view, state));
    futures_util::future::try_join_all(rounds).await.unwrap();
    assert_eq!(tailer.publisher.state(), state(6));
    let was_start = |from: &i64| {
        peer.asked
            .lock()
            .contains(&changes::after(&tailer.job.layout, *from))
    };
    assert_eq!(Vec::from_iter((1..6).filter(was_start)), [1, 2]);
    raft.close().await.unwrap();
}

/// Otherwise a tenant could exceed its size limit through a server that had fallen behind.
#[tokio::test]
async fn skipping_changes_resets_size_estimate() {
    let tailer = behind(1).await;
    let (job, size) = (&tailer.job, &tailer.publisher.size);
    size.get(&job.store, &job.layout, 0).await.unwrap();
    assert!(size.estimate().is_some());
    let view = job.store.view(Consistency::Linearizable).await.unwrap();
    let newest = state(PULL_CHANGES_MAX as i64 + 2);
    tailer.publish_up_to(&view, &newest).await.unwrap();
    assert_eq!(size.estimate(), None);
}

/// Users may have been deleted, so the last measured size must not stay marked as exact.
#[tokio::test]
async fn auth_changes_count_towards_size() {
    let tailer = behind(1).await;
    let mut newest = state(1);
    newest.auth.revision += 1;
    let batch = tailer.committed(1, newest, Vec::new());
    assert!(batch.added_bytes >= CHANGE_BYTES);
}

/// Otherwise a full instance would stay full, however many leases were revoked.
#[tokio::test]
async fn a_batch_without_changes_is_counted() {
    let tailer = behind(1).await;
    let batch = tailer.committed(1, state(2), Vec::new());
    assert!(batch.added_bytes > 0);
}

#[tokio::test]
async fn compacted_changes_are_read_until_deleted() {
    let tailer = behind(1).await;
    let newest = State {
        compacted: 6,
        ..state(6)
    };
    assert_eq!(pulled(&tailer, newest).await, Some(5));
    let deleted = compaction::finished(&tailer.job.layout, 6);
    write(&tailer.job, vec![deleted]).await;
    assert_eq!(pulled(&tailer, newest).await, None);
}

#[tokio::test]
async fn tailer_runs_until_instance_is_deleted() {
    let tailer = Arc::new(behind(1).await);
    let job = tailer.job.clone();
    let key = job.layout.state();
    write(&job, vec![Op::Set(key.clone(), state(6).encode())]).await;
    let mut following = Box::pin(tailer.run());
    assert!(following.as_mut().now_or_never().is_none());
    write(&job, vec![Op::Clear(key)]).await;
    let ended = tokio::time::timeout(Duration::from_secs(10), following);
    assert_eq!(ended.await, Ok(Error::InstanceDeleted));
}

/// Otherwise a stalled client would pin much more memory than its events need.
#[tokio::test]
async fn events_do_not_retain_read_buffers() {
    let tailer = behind(1).await;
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
    let (commits, _) = tailer.commits(1, &changes).unwrap();
    drop(changes);
    assert!(records.iter().all(Bytes::is_unique));
    let prev_kv = commits[1].events[0].prev_kv.as_ref();
    assert_eq!(prev_kv.unwrap().value, "v");
}

/// Such a batch would not follow the published state, and would reset the cache.
#[tokio::test]
async fn batch_based_on_stale_state_is_not_published() {
    let tailer = behind(1).await;
    let known = tailer.publisher.state();
    let following = |newest| tailer.committed(known.revision, newest, Vec::new());
    assert!(tailer.publisher.publish_after(&known, following(state(2))));
    assert!(!tailer.publisher.publish_after(&known, following(state(3))));
    assert_eq!(tailer.publisher.state(), state(2));
}

/// Without events, all watchers of this server would have to catch up from the store.
#[tokio::test]
async fn change_of_a_key_that_is_not_cached_has_an_event() {
    let revision = Revision::first_of(1);
    let change = Change {
        key: "k".into(),
        put: None,
        replaced: Some(Replaced {
            revision,
            is_blob: true,
        }),
    };
    let changes = [(Revision::first_of(2), change)];
    let (commits, missing) = behind(1).await.commits(1, &changes).unwrap();
    assert_eq!(commits[0].events.len(), 1);
    assert!(matches!(missing[..], [(_, Previous::Stored(at, _))] if at == revision));
}
