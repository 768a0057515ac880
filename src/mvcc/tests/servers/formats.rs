//! Tests of keyspaces that have another format than the current one (ADR 39).

use super::*;
use crate::mvcc::keyspace::{FORMAT, State, check_format, identity, lookup};
use crate::mvcc::reader::KeyspaceReader;
use crate::store::raft::tests::Trio;

async fn layout_in(store: &Store) -> Layout {
    Layout::new(store.instance_prefix(INSTANCE).await.unwrap())
}

/// Writes the state record, and `format` into the record of that name.
async fn write_format(store: &Store, state: State, format: u32) {
    let layout = layout_in(store).await;
    let mut ops = identity::first_records(&layout, &state);
    ops.push(identity::format(&layout, format));
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops,
    };
    store.apply(batch).await.unwrap();
}

/// Creates an empty keyspace in an older `format`.
async fn create(store: &Store, format: u32) {
    let in_state = if format < 4 { 0 } else { format };
    write_format(store, State::initial().with_format(in_state), format).await;
}

/// Returns the formats in the state record and in the record `format`.
async fn formats(store: &Store) -> (Option<u32>, u32) {
    let layout = layout_in(store).await;
    let opened = lookup::open_view(store, &layout, Consistency::Linearizable).await;
    let (view, state) = opened.unwrap();
    let record = view.get(&layout.meta(identity::META_FORMAT)).await.unwrap();
    let number = identity::number(record.unwrap()).unwrap();
    (state.fenced_format(), number)
}

#[tokio::test(start_paused = true)]
async fn older_format_is_raised_by_a_server_but_not_by_a_reader() {
    for format in 2..FORMAT {
        let store = Store::Memory(Memory::new());
        create(&store, format).await;
        let prefix = store.instance_prefix(INSTANCE).await.unwrap();
        KeyspaceReader::open(store.clone(), prefix).await.unwrap();
        assert_eq!(formats(&store).await.1, format);

        let server = Server::open_on(store.clone(), "one", None).await;
        assert_eq!(formats(&store).await, (Some(FORMAT), FORMAT));
        assert_eq!(server.put("key", "", 0).await.header.unwrap().revision, 2);
        assert!(server.instance.progress().applied < 100);
    }
}

#[tokio::test(start_paused = true)]
async fn servers_raise_the_format_at_the_same_time_while_commits_fail() {
    for seed in 0..20 {
        let store = Store::Memory(Memory::shared());
        create(&store, 2).await;
        let open = |seed, name: &str, leadership| {
            let rates = Rates {
                conflict: 0.1,
                unknown_applied: 0.1,
                unknown_lost: 0.1,
                zombie: 0.1,
                ..Rates::default()
            };
            let faulty = Faulty::new(store.clone(), seed, rates);
            faulty.delay_commits(Duration::from_millis(2));
            let options = Options {
                name: name.to_owned(),
                ..Options::default()
            };
            Server::open_faulty(faulty, Some(leadership), options)
        };
        let (one, other) = tokio::join!(open(seed, "one", LEADS), open(!seed, "other", FOLLOWS));
        assert_eq!(formats(&store).await, (Some(FORMAT), FORMAT), "{seed}");
        for (server, revision) in [(&other, 2), (&one, 3)] {
            let header = server.put("key", "", 0).await.header.unwrap();
            assert_eq!(header.revision, revision, "{seed}");
        }
    }
}

/// FoundationDB gives up on a commit after six seconds, and its outcome is then unknown.
#[tokio::test(start_paused = true)]
async fn start_outlasts_commits_of_the_format_that_time_out() {
    for last in [Fault::UnknownLost, Fault::UnknownApplied] {
        // Other batches register the server first, so each position is tried.
        let mut timeouts_of_sequencer = 0;
        for position in 0..8 {
            let store = Store::Memory(Memory::shared());
            create(&store, 2).await;
            let faulty = Faulty::new(store.clone(), 0, Rates::default());
            faulty.delay_commits(Duration::from_secs(6));
            faulty.script(std::iter::repeat_n(None, position));
            faulty.script([Some(Fault::UnknownLost), Some(last)]);
            let server = Server::open_faulty(faulty, Some(LEADS), Options::default()).await;
            assert_eq!(formats(&store).await, (Some(FORMAT), FORMAT), "{position}");
            timeouts_of_sequencer += server.instance.stats().unknown.get();
        }
        assert!(timeouts_of_sequencer >= 2, "{last:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn follower_raises_the_format_while_a_member_is_down() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (leader_id, leader) = trio.leader().await;
    let (follower_id, follower) = trio.follower().await;
    let away = (1..=3).find(|id| ![leader_id, follower_id].contains(id));
    trio.stop(away.unwrap()).await;

    let leader = Store::Raft(leader);
    create(&leader, 2).await;
    let server = Server::open_on(Store::Raft(follower), "one", None).await;
    assert_eq!(formats(&leader).await, (Some(FORMAT), FORMAT));
    server.instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn format_1_is_refused_and_left_alone() {
    let store = Store::Memory(Memory::new());
    create(&store, 1).await;
    let opened = Instance::open(store.clone(), INSTANCE, Options::default()).await;
    assert_eq!(opened.err(), Some(Error::UnreleasedFormat { found: 1 }));
    assert_eq!(formats(&store).await, (None, 1));
}

#[tokio::test(start_paused = true)]
async fn newer_format_stops_a_server_that_has_the_keyspace_open() {
    let server = Server::open(&Memory::shared(), "one", LEADS).await;
    server.put("key", "1", 0).await;
    let store = server.instance.store();
    let newer = FORMAT + 1;
    write_format(store, server.instance.state().with_format(newer), newer).await;

    let refusal = check_format(newer).unwrap_err();
    let reason = timeout(FOREVER, server.instance.failed()).await.unwrap();
    assert_eq!(*reason, refusal.to_string());
    assert_eq!(server.get("key").await, Err(refusal.clone()));
    let opened = Instance::open(store.clone(), INSTANCE, Options::default()).await;
    assert_eq!(opened.err(), Some(refusal));
}
