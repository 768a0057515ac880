//! Tests of what compaction deletes and which server deletes it.

use super::*;
use crate::mvcc::keyspace::retention::Holders;
use crate::mvcc::keyspace::{BlobRef, Change, Current, Replaced, Revision, Value, retention};
use crate::mvcc::maintenance::auto_compaction::AutoCompaction;
use crate::mvcc::maintenance::compaction;
use crate::store::testing::faulty::ZOMBIE_CALLS_MAX;

#[tokio::test(start_paused = true)]
async fn physical_compaction_completes_on_every_server() {
    for leaderships in [[LEADS, FOLLOWS], [FOLLOWS, LEADS], [LEADS, LEADS]] {
        let memory = Memory::shared();
        let servers = [
            Server::open(&memory, "a", leaderships[0]).await,
            Server::open(&memory, "b", leaderships[1]).await,
        ];
        // Write several pages of history.
        for number in 0..2500 {
            servers[number % 2].put("k", "v", 0).await;
        }
        for (server, revision) in servers.iter().zip([2000, 2501]) {
            timeout(FOREVER, server.compact(revision)).await.unwrap();
            let left = (revision..=2501).collect::<Vec<_>>();
            assert_eq!(history(&memory).await, left);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn physical_compaction_of_corrupt_history_fails_on_every_server() {
    let memory = Memory::shared();
    let leader = Server::open(&memory, "a", LEADS).await;
    for _ in 0..3 {
        leader.put("k", "v", 0).await;
    }
    let other = Server::open(&memory, "b", FOLLOWS).await;
    let corrupt = layout(&memory).await.history(Revision::first_of(3));
    apply(&memory, vec![Op::Set(corrupt, Bytes::new())]);
    let compact = async |server: &Server, revision| {
        let request = CompactionRequest {
            revision,
            physical: true,
        };
        let compaction = server.instance.compact(request);
        let ended = timeout(2 * compaction::STALL_TIMEOUT, compaction).await;
        ended.unwrap().unwrap_err()
    };
    let found = compact(&leader, 3).await;
    assert!(matches!(found, Error::CorruptRecord { .. }), "{found}");
    assert_eq!(compact(&other, 4).await, Error::NotDeleted);
}

/// As in etcd, a synced watcher receives the events that a compaction removes, even across a short
/// store outage. After a longer outage it is cancelled.
#[tokio::test(start_paused = true)]
async fn compaction_does_not_cancel_watchers_of_a_slightly_lagging_server() {
    let memory = Memory::shared();
    let leader = Server::open(&memory, "a", LEADS).await;
    let lagging = Server::open(&memory, "b", FOLLOWS).await;
    let mut watch = lagging.watch().await;
    let out_of_reach = Rates {
        unavailable: 1.0,
        ..Rates::default()
    };
    let little = compaction::DELETION_DELAY / 2;
    for (lag, gets_events) in [(little, true), (2 * compaction::DELETION_DELAY, false)] {
        lagging.store.set_rates(out_of_reach);
        leader.put("k", "1", 0).await;
        leader.delete("k").await;
        let newest = leader.put("k", "2", 0).await.header.unwrap().revision;
        let request = CompactionRequest {
            revision: newest,
            physical: false,
        };
        leader.instance.compact(request).await.unwrap();
        sleep(lag).await;
        lagging.store.set_rates(Rates::default());
        match gets_events {
            true => {
                let events = watch.until(newest).await;
                assert_eq!(
                    events.iter().map(at).collect::<Vec<_>>(),
                    [newest - 2, newest - 1, newest]
                );
            }
            false => assert_eq!(watch.compacted().await, newest),
        }
    }
}

/// A burst of writes fills the stream's queue, so the watcher needs the history afterwards.
#[tokio::test(start_paused = true)]
async fn deletion_waits_for_a_synced_watcher_on_any_server_while_it_reads() {
    const WRITES: usize = 1500;
    let wait_max = compaction::WATCHERS_WAIT_MAX;
    // The time that the client takes for each response, and the most that the deletion may take.
    let (quick, slow, stopped) = (
        (wait_max / 3000, wait_max / 2),
        (wait_max / 100, wait_max * 5 / 4),
        (wait_max / 2, wait_max / 4),
    );
    for (watched, client) in [(0, quick), (1, quick), (1, slow), (0, stopped)] {
        let memory = Memory::shared();
        let servers = [
            Server::open(&memory, "a", LEADS).await,
            Server::open(&memory, "b", FOLLOWS).await,
        ];
        servers[watched].put("k", "v", 0).await;
        let mut watch = servers[watched].watch().await;
        for _ in 0..WRITES {
            servers[watched].put("k", "v", 0).await;
        }
        let newest = servers[watched].instance.state().revision;
        let compacting = crate::runtime::task::spawn({
            let instance = servers[0].instance.clone();
            let request = CompactionRequest {
                revision: newest,
                physical: true,
            };
            timeout(client.1, async move { instance.compact(request).await })
        });
        let mut events = 0;
        while events < WRITES
            && let Some(Ok(response)) = watch.responses.next().await
            && !response.canceled
        {
            assert!(response.events.iter().all(|it| it.prev_kv.is_some()));
            events += response.events.len();
            if !compacting.is_finished() {
                sleep(client.0).await;
            }
        }
        compacting.await.unwrap().unwrap().unwrap();
        assert_eq!(events == WRITES, client == quick, "{watched} {client:?}");
        assert_eq!(history(&memory).await, [newest]);
    }
}

#[tokio::test(start_paused = true)]
async fn delayed_write_of_former_leader_does_not_undo_compaction() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", FOLLOWS).await;
    for _ in 0..2500 {
        server.put("k", "v", 0).await;
    }
    let compaction = server.compact(2501);
    tokio::pin!(compaction);
    assert!(timeout(FOREVER, &mut compaction).await.is_err());
    // The former leader's first batch of deletions is delayed until the compaction has completed.
    let layout = layout(&memory).await;
    let late = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
    late.script([Some(Fault::Zombie)]);
    let former = Job {
        runs_everywhere: false,
        leadership: tokio::sync::watch::channel(LEADS).1,
        store: Store::Faulty(late),
        layout: layout.clone(),
        writer: 0,
    };
    assert_eq!(
        compaction::delete_page(&former, 2501, &mut None, &mut Holders::new())
            .await
            .unwrap(),
        -1
    );
    server.store.elect(LEADS);
    timeout(FOREVER, &mut compaction).await.unwrap();
    for _ in 0..ZOMBIE_CALLS_MAX {
        let view = former.store.view(Consistency::Linearizable).await.unwrap();
        assert_eq!(retention::complete(&view, &layout).await.unwrap(), 2501);
    }
}

/// Returns a background job that acts as the leader.
async fn leader_job(memory: &Memory) -> Job {
    Job {
        runs_everywhere: false,
        leadership: tokio::sync::watch::channel(LEADS).1,
        store: Store::Memory(memory.clone()),
        layout: layout(memory).await,
        writer: 0,
    }
}

/// Returns the revision at which the next deletion starts.
async fn next(job: &Job) -> Revision {
    let view = job.store.view(Consistency::Linearizable).await.unwrap();
    retention::next(&view, &job.layout).await.unwrap()
}

#[tokio::test(start_paused = true)]
async fn older_compaction_revision_does_not_undo_progress() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", FOLLOWS).await;
    for _ in 0..2500 {
        server.put("k", "v", 0).await;
    }
    let job = leader_job(&memory).await;
    let deleted = compaction::delete_page(&job, 2400, &mut None, &mut Holders::new()).await;
    assert_eq!(deleted.unwrap(), -1);
    let before = next(&job).await;
    assert!(before.main > 500);
    let deleted = compaction::delete_page(&job, 500, &mut None, &mut Holders::new()).await;
    assert_eq!((deleted.unwrap(), next(&job).await), (500, before));
}

/// A server stops partway through the tombstones of a large deletion, at or before the compaction
/// revision. The next server knows only of a different compaction.
#[tokio::test(start_paused = true)]
async fn interrupted_compaction_leaves_no_tombstones() {
    for is_later_known in [true, false] {
        let memory = Memory::shared();
        let server = Server::open(&memory, "a", FOLLOWS).await;
        for number in 0..1500_u16 {
            let put = PutRequest {
                key: number.to_be_bytes().to_vec().into(),
                ..Default::default()
            };
            server.instance.put(put).await.unwrap();
        }
        let all = DeleteRangeRequest {
            key: Bytes::from_static(b"\0"),
            range_end: Bytes::from_static(b"\0"),
            ..Default::default()
        };
        let deleted = server.instance.delete_range(all).await.unwrap();
        assert_eq!(deleted.deleted, 1500);
        let revision = deleted.header.unwrap().revision;
        server.put("k", "v", 0).await;
        let job = leader_job(&memory).await;
        let delete = async |revision| {
            compaction::delete_page(&job, revision, &mut None, &mut Holders::new())
                .await
                .unwrap()
        };
        let later = revision + 1;
        let (begun, known) = match is_later_known {
            true => (revision, later),
            false => (later, revision),
        };
        while next(&job).await < Revision::first_of(revision) {
            assert_eq!(delete(begun).await, -1);
        }
        assert!(next(&job).await > Revision::first_of(revision));
        while delete(known).await < known {}
        assert_eq!(history(&memory).await, [later]);
    }
}

#[tokio::test(start_paused = true)]
async fn held_compaction_deletes_nothing_until_released() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    for _ in 0..10 {
        server.put("k", "v", 0).await;
    }
    let (store, layout) = (Store::Memory(memory.clone()), layout(&memory).await);
    let compaction = server.compact(5);
    tokio::pin!(compaction);
    for _ in 0..10 {
        retention::hold(&store, &layout, 1).await.unwrap();
        let waiting = timeout(Duration::from_secs(10), &mut compaction).await;
        assert!(waiting.is_err());
        let view = store.view(Consistency::Linearizable).await.unwrap();
        assert_eq!(retention::complete(&view, &layout).await.unwrap(), -1);
    }
    retention::hold(&store, &layout, 2).await.unwrap();
    retention::release(&store, &layout, 2).await.unwrap();
    let ended = timeout(Duration::from_secs(10), &mut compaction).await;
    ended.unwrap();
    let view = store.view(Consistency::Linearizable).await.unwrap();
    // The record of a holder that stopped renewing is removed.
    let left = layout.meta("compaction held/0000000000000001");
    assert_eq!(view.get(&left).await, Ok(None));
}

/// The clock of the holder or of the deleting server may be wrong.
#[tokio::test(start_paused = true)]
async fn compaction_hold_tolerates_clock_skew() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    for _ in 0..10 {
        server.put("k", "v", 0).await;
    }
    let layout = layout(&memory).await;
    let held = layout.meta("compaction held/0000000000000001");
    let compaction = server.compact(5);
    tokio::pin!(compaction);
    for time_ms in 0..10_i64 {
        let record = Bytes::copy_from_slice(&time_ms.to_be_bytes());
        apply(&memory, vec![Op::Set(held.clone(), record)]);
        let waiting = timeout(Duration::from_secs(10), &mut compaction).await;
        assert!(waiting.is_err());
    }
    timeout(FOREVER, compaction).await.unwrap();
}

/// Returns the history record of a put to `k` at revision `main` that replaces the previous
/// revision's value.
fn overwrite(layout: &Layout, main: i64, value: Value) -> Op {
    let replaced = (main > 2).then(|| Replaced {
        revision: Revision::first_of(main - 1),
        is_blob: value.blob().is_some(),
    });
    let put = Current {
        create_revision: 2,
        mod_revision: main,
        sub: 0,
        version: main - 1,
        lease: 0,
        value,
    };
    let change = Change {
        key: "k".into(),
        put: Some(put),
        replaced,
    };
    Op::Set(layout.history(Revision::first_of(main)), change.encode())
}

/// A larger batch might exceed the store's limit. The batch must not shrink when reads are slow.
#[tokio::test(start_paused = true)]
async fn deletion_batch_covers_one_page_of_history() {
    for delay in [Duration::ZERO, Duration::from_secs(2)] {
        let memory = Memory::new();
        let layout = layout(&memory).await;
        // One page holds four of these values.
        let value = Value::Inline(vec![b'v'; 300_000].into());
        let write = |main| overwrite(&layout, main, value.clone());
        apply(&memory, (2..=9).map(write).collect());
        let store = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
        store.slow_down(delay);
        let job = Job {
            runs_everywhere: false,
            leadership: tokio::sync::watch::channel(LEADS).1,
            store: Store::Faulty(store),
            layout,
            writer: 0,
        };
        let (mut ahead, mut holders) = (None, Holders::new());
        for complete in [-1, 9] {
            let deleted = compaction::delete_page(&job, 9, &mut ahead, &mut holders).await;
            assert_eq!(deleted.unwrap(), complete, "{delay:?}");
        }
        assert_eq!(history(&memory).await, [9]);
    }
}

/// A store may have to read the values to delete them, whether or not it packs appended records.
#[tokio::test]
async fn deletion_batch_limits_large_values() {
    for packs in [false, true] {
        let memory = Memory::new();
        let layout = layout(&memory).await;
        // Two of these values reach the limit.
        let write = |main: i64| {
            let blob = BlobRef {
                id: main.unsigned_abs().into(),
                len_bytes: compaction::LARGE_VALUES_BYTES / 2,
            };
            overwrite(&layout, main, Value::Blob(blob))
        };
        apply(&memory, (2..=5).map(write).collect());
        let store = Store::Memory(memory.clone());
        let job = Job {
            runs_everywhere: false,
            leadership: tokio::sync::watch::channel(LEADS).1,
            store: match packs {
                true => Store::Faulty(
                    Faulty::new(store, 0, Rates::default()).with(Capabilities::FOUNDATIONDB),
                ),
                false => store,
            },
            layout,
            writer: 0,
        };
        let (mut ahead, mut holders) = (None, Holders::new());
        for complete in [-1, 5] {
            let deleted = compaction::delete_page(&job, 5, &mut ahead, &mut holders).await;
            assert_eq!(deleted.unwrap(), complete, "{packs}");
        }
        assert_eq!(history(&memory).await, [5]);
    }
}

/// The other server has a shorter retention, so it would compact earlier and further.
#[tokio::test(start_paused = true)]
async fn only_the_leader_auto_compacts() {
    let memory = Memory::shared();
    let age = Duration::from_secs(100);
    let open = async |name: &str, leadership, age| {
        let options = Options {
            name: name.to_owned(),
            auto_compaction: AutoCompaction::Periodic(age),
            ..Options::default()
        };
        Server::open_with(Store::Memory(memory.clone()), Some(leadership), options).await
    };
    let leader = open("a", LEADS, age).await;
    let _other = open("b", FOLLOWS, age / 10).await;
    for _ in 2..=4 {
        leader.put("k", "old", 0).await;
    }
    sleep(age / 2).await;
    for _ in 5..=6 {
        leader.put("k", "young", 0).await;
    }
    sleep(age / 4).await;
    assert_eq!(history(&memory).await, [2, 3, 4, 5, 6]);
    sleep(age / 2).await;
    assert_eq!(history(&memory).await, [4, 5, 6]);
}

/// A server ignores revision samples from before its start, but other servers still use them.
#[tokio::test(start_paused = true)]
async fn brief_leadership_keeps_revision_samples() {
    let memory = Memory::shared();
    let age = Duration::from_secs(100);
    let open = async |name: &str| {
        let options = Options {
            name: name.to_owned(),
            auto_compaction: AutoCompaction::Periodic(age),
            ..Options::default()
        };
        Server::open_with(Store::Memory(memory.clone()), Some(LEADS), options).await
    };
    let leader = open("a").await;
    for _ in 2..=3 {
        leader.put("k", "v", 0).await;
    }
    sleep(age / 2).await;
    let other = open("b").await;
    other.store.elect(FOLLOWS);
    assert_eq!(history(&memory).await, [2, 3]);
    sleep(age * 3 / 4).await;
    assert_eq!(history(&memory).await, [3]);
}

async fn open_with_age(memory: &Memory, age: Duration, is_tenant: bool) -> Server {
    let options = Options {
        auto_compaction: AutoCompaction::Periodic(age),
        is_tenant,
        ..Options::default()
    };
    Server::open_with(Store::Memory(memory.clone()), Some(LEADS), options).await
}

/// For example, a tenant connects every ten minutes and the retention is one hour.
#[tokio::test(start_paused = true)]
async fn briefly_opened_keyspace_is_auto_compacted() {
    let memory = Memory::new();
    let age = Duration::from_secs(100);
    for _ in 2..=7 {
        let server = open_with_age(&memory, age, true).await;
        server.put("k", "v", 0).await;
        server.instance.close().await;
        sleep(age * 3 / 10).await;
    }
    let _server = open_with_age(&memory, age, true).await;
    sleep(age / 100).await;
    assert_eq!(history(&memory).await, [3, 4, 5, 6, 7]);
    // Without writes, no new sample is recorded.
    let key = layout(&memory).await.meta("compaction samples");
    let samples = || memory.view().unwrap().get(&key);
    let before = samples();
    assert!(before.is_some());
    sleep(age / 2).await;
    assert_eq!(samples(), before);
}

/// Such samples come from a wrong clock or from before the store was restored.
#[tokio::test(start_paused = true)]
async fn samples_from_the_future_are_ignored() {
    let memory = Memory::new();
    let age = Duration::from_secs(100);
    let server = open_with_age(&memory, age, true).await;
    for _ in 2..=3 {
        server.put("k", "v", 0).await;
    }
    server.instance.close().await;
    let samples = [0, 99, i64::MAX, 2].map(i64::to_be_bytes).concat();
    let key = layout(&memory).await.meta("compaction samples");
    apply(&memory, vec![Op::Set(key, samples.into())]);
    let server = open_with_age(&memory, age, true).await;
    server.put("k", "v", 0).await;
    sleep(age + age / 20).await;
    assert_eq!(history(&memory).await, [3, 4]);
}

/// The clock may have changed since then, so a revision that looks old may be recent.
#[tokio::test(start_paused = true)]
async fn only_tenants_use_samples_from_before_startup() {
    let age = Duration::from_secs(100);
    for (is_tenant, oldest) in [(false, 2), (true, 3)] {
        let memory = Memory::new();
        let server = open_with_age(&memory, age, is_tenant).await;
        for _ in 2..=3 {
            server.put("k", "v", 0).await;
        }
        server.instance.close().await;
        let samples = [0, 3].map(i64::to_be_bytes).concat();
        let key = layout(&memory).await.meta("compaction samples");
        apply(&memory, vec![Op::Set(key, samples.into())]);
        let _server = open_with_age(&memory, age, is_tenant).await;
        sleep(age / 2).await;
        assert_eq!(history(&memory).await[0], oldest);
    }
}
