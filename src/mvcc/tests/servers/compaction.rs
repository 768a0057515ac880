//! What compactions delete, and who does it.

use super::*;
use crate::mvcc::keyspace::{BlobRef, Change, Current, Replaced, Revision, Value};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::maintenance::compaction::{AutoCompaction, Holders};
use crate::store::testing::faulty::ZOMBIE_CALLS_MAX;

#[tokio::test(start_paused = true)]
async fn a_physical_compaction_ends_on_every_server() {
    for leaderships in [[LEADS, FOLLOWS], [FOLLOWS, LEADS], [LEADS, LEADS]] {
        let memory = Memory::shared();
        let servers = [
            Server::open(&memory, "a", leaderships[0]).await,
            Server::open(&memory, "b", leaderships[1]).await,
        ];
        // Several pages of it.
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
async fn a_physical_compaction_of_damaged_history_fails_on_every_server() {
    let memory = Memory::shared();
    let leader = Server::open(&memory, "a", LEADS).await;
    for _ in 0..3 {
        leader.put("k", "v", 0).await;
    }
    let other = Server::open(&memory, "b", FOLLOWS).await;
    let damaged = layout(&memory).await.history(Revision::first_of(3));
    apply(&memory, vec![Op::Set(damaged, Bytes::new())]);
    let compact = async |server: &Server, revision| {
        let request = CompactionRequest {
            revision,
            physical: true,
        };
        let compaction = server.instance.compact(request);
        let ended = timeout(2 * compaction::STALLED, compaction).await;
        ended.unwrap().unwrap_err()
    };
    let found = compact(&leader, 3).await;
    assert!(matches!(found, Error::CorruptRecord { .. }), "{found}");
    assert_eq!(compact(&other, 4).await, Error::NotDeleted);
}

/// Watchers that have everything are told of what a compaction takes, as by etcd, also where the
/// store cannot be read for a while; for longer they are ended.
#[tokio::test(start_paused = true)]
async fn a_compaction_ends_no_watcher_of_a_server_that_lags_a_little() {
    let memory = Memory::shared();
    let leader = Server::open(&memory, "a", LEADS).await;
    let lagging = Server::open(&memory, "b", FOLLOWS).await;
    let mut watch = lagging.watch().await;
    let out_of_reach = Rates {
        unavailable: 1.0,
        ..Rates::default()
    };
    let little = compaction::DELETION_DELAY / 2;
    for (lag, is_told) in [(little, true), (2 * compaction::DELETION_DELAY, false)] {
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
        match is_told {
            true => {
                let told = watch.until(newest).await;
                assert_eq!(
                    told.iter().map(at).collect::<Vec<_>>(),
                    [newest - 2, newest - 1, newest]
                );
            }
            false => assert_eq!(watch.compacted().await, newest),
        }
    }
}

#[tokio::test(start_paused = true)]
async fn what_a_former_leader_writes_late_does_not_turn_a_compaction_back() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", FOLLOWS).await;
    for _ in 0..2500 {
        server.put("k", "v", 0).await;
    }
    let compaction = server.compact(2501);
    tokio::pin!(compaction);
    assert!(timeout(FOREVER, &mut compaction).await.is_err());
    // The first page of the former leader, on its way for longer than all that follows takes.
    let layout = layout(&memory).await;
    let late = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
    late.script([Some(Fault::Zombie)]);
    let former = Job {
        is_everybodys: false,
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
        assert_eq!(compaction::complete(&view, &layout).await.unwrap(), 2501);
    }
}

/// Deletes in the place of a server that leads.
async fn deleting(memory: &Memory) -> Job {
    Job {
        is_everybodys: false,
        leadership: tokio::sync::watch::channel(LEADS).1,
        store: Store::Memory(memory.clone()),
        layout: layout(memory).await,
        writer: 0,
    }
}

/// Where the next deletion begins.
async fn next(job: &Job) -> Revision {
    let view = job.store.view(Consistency::Linearizable).await.unwrap();
    compaction::next(&view, &job.layout).await.unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_server_that_knows_of_an_older_compaction_turns_nothing_back() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", FOLLOWS).await;
    for _ in 0..2500 {
        server.put("k", "v", 0).await;
    }
    let job = deleting(&memory).await;
    let deleted = compaction::delete_page(&job, 2400, &mut None, &mut Holders::new()).await;
    assert_eq!(deleted.unwrap(), -1);
    let before = next(&job).await;
    assert!(before.main > 500);
    let deleted = compaction::delete_page(&job, 500, &mut None, &mut Holders::new()).await;
    assert_eq!((deleted.unwrap(), next(&job).await), (500, before));
}

/// A server ends in the midst of a large deletion, at the compacted revision or before it, and the next one knows of
/// another compaction alone.
#[tokio::test(start_paused = true)]
async fn a_compaction_that_was_left_unfinished_leaves_no_deletions_behind() {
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
        let job = deleting(&memory).await;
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
async fn a_compaction_that_is_held_deletes_nothing_until_nobody_holds_it() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    for _ in 0..10 {
        server.put("k", "v", 0).await;
    }
    let (store, layout) = (Store::Memory(memory.clone()), layout(&memory).await);
    let compaction = server.compact(5);
    tokio::pin!(compaction);
    for _ in 0..10 {
        compaction::hold(&store, &layout, 1).await.unwrap();
        let waiting = timeout(Duration::from_secs(10), &mut compaction).await;
        assert!(waiting.is_err());
        let view = store.view(Consistency::Linearizable).await.unwrap();
        assert_eq!(compaction::complete(&view, &layout).await.unwrap(), -1);
    }
    compaction::hold(&store, &layout, 2).await.unwrap();
    compaction::release(&store, &layout, 2).await.unwrap();
    let ended = timeout(Duration::from_secs(10), &mut compaction).await;
    ended.unwrap();
    let view = store.view(Consistency::Linearizable).await.unwrap();
    // Who has died leaves nothing.
    let left = layout.meta("compaction held/0000000000000001");
    assert_eq!(view.get(&left).await, Ok(None));
}

/// The clock of who holds it may be wrong, or that of who deletes.
#[tokio::test(start_paused = true)]
async fn a_compaction_is_held_whatever_the_time_is_elsewhere() {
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

/// The change of a revision that gives the one key a value, in place of that of the revision before.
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

/// No more, or a store might refuse it, and no less where reading takes long.
#[tokio::test(start_paused = true)]
async fn a_batch_of_deletions_is_for_what_is_read_at_once() {
    for delay in [Duration::ZERO, Duration::from_secs(2)] {
        let memory = Memory::new();
        let layout = layout(&memory).await;
        // Four of them are read at once.
        let value = Value::Inline(vec![b'v'; 300_000].into());
        let write = |main| overwrite(&layout, main, value.clone());
        apply(&memory, (2..=9).map(write).collect());
        let store = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
        store.slow_down(delay);
        let job = Job {
            is_everybodys: false,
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

/// A store may read them for that, whether it packs what is appended or not.
#[tokio::test]
async fn a_batch_of_deletions_has_few_large_values() {
    for packs in [false, true] {
        let memory = Memory::new();
        let layout = layout(&memory).await;
        // Two of them are enough.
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
            is_everybodys: false,
            leadership: tokio::sync::watch::channel(LEADS).1,
            store: match packs {
                true => Store::Faulty(Faulty::new(store, 0, Rates::default())),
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

/// The other one would compact earlier, and more.
#[tokio::test(start_paused = true)]
async fn of_several_servers_only_the_one_that_leads_compacts_by_itself() {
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

/// It heeds no samples from before its start, but the others do.
#[tokio::test(start_paused = true)]
async fn a_server_that_leads_for_a_moment_forgets_no_samples() {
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

/// Such as that of a tenant who comes every ten minutes, where the history of an hour is kept.
#[tokio::test(start_paused = true)]
async fn a_keyspace_that_is_open_for_short_times_is_compacted_by_itself() {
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
    // Nobody writes, so there is nothing to note.
    let key = layout(&memory).await.meta("compaction samples");
    let samples = || memory.view().unwrap().get(&key);
    let before = samples();
    assert!(before.is_some());
    sleep(age / 2).await;
    assert_eq!(samples(), before);
}

/// They were noted by a wrong clock, or before the store was put back.
#[tokio::test(start_paused = true)]
async fn samples_of_what_is_to_come_are_not_heeded() {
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

/// The clock may have been another one then, and what it says to be old may be new.
#[tokio::test(start_paused = true)]
async fn samples_from_before_a_start_are_a_tenants_alone() {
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
