//! Tests of which markers a move copies, and for how long they last.

use super::{Network, with_groups};
use crate::pb::mvccpb::KeyValue;
use crate::shard::backend::{put, when, with_values};
use crate::shard::layout::{done_key, done_range, idempotency_key};
use crate::shard::request::digest;
use crate::shard::{Batch, ClientId, Identity, Keyspace, RequestId, Write, WriteRequest};

fn append(key: &'static str) -> Write {
    Write::Append(key.into(), "x".into())
}

fn numbered(client: ClientId, number: u64) -> Identity {
    Identity::Numbered(RequestId {
        client,
        number,
        acknowledged: 0,
    })
}

/// Sends an append through a new router, and returns whether it had been applied before.
async fn is_duplicate(network: &Network, key: &'static str, identity: &Identity) -> bool {
    let request = WriteRequest::new(append(key), identity.clone());
    network.router().apply(request).await.unwrap().is_duplicate
}

fn keyspace(network: &Network, group: &str) -> Network {
    network.beside(&[group.to_owned()]).unwrap()
}

/// Returns a group's markers and the floors of its registered clients.
async fn records(network: &Network, group: &str) -> Vec<KeyValue> {
    let (start, end) = done_range();
    let request = with_values(&start, &end, 0);
    keyspace(network, group).range(request).await.unwrap().kvs
}

async fn move_partition_of(network: &Network, key: &str, to: &str) {
    let operator = network.operator();
    let known = operator.configuration(None).await.unwrap();
    let id = known.partition_of(key.as_bytes()).unwrap().id;
    operator.relocate(id, to).await.unwrap();
}

#[tokio::test]
async fn markers_follow_their_keys_through_splits_moves_and_merges() {
    let network = with_groups(1).await;
    let operator = network.operator();
    let client = ClientId::register();
    let writes = [
        ("a", Identity::Key("first".into())),
        ("a", numbered(client, 1)),
        ("a", Identity::Automatic),
        ("n", Identity::Key("second".into())),
        ("n", numbered(client, 2)),
    ];
    for (key, identity) in &writes {
        assert!(!is_duplicate(&network, key, identity).await);
    }

    // An empty partition takes only the floor of the registered client along.
    operator.split(b"x").await.unwrap();
    move_partition_of(&network, "x", "b").await;
    assert_eq!(network.names("b", done_range()).await, [client.floor_key()]);

    operator.split(b"m").await.unwrap();
    move_partition_of(&network, "n", "b").await;
    assert_eq!(records(&network, "b").await.len(), 3);

    move_partition_of(&network, "a", "b").await;
    operator.merge(1).await.unwrap();
    move_partition_of(&network, "a", "c").await;
    for (key, identity) in &writes {
        if *identity != Identity::Automatic {
            assert!(is_duplicate(&network, key, identity).await, "{identity:?}");
        }
    }
}

#[tokio::test]
async fn markers_of_release_0_8_0_move_with_any_partition_and_keep_their_time() {
    let network = with_groups(1).await;
    let client = ClientId::register();
    let source = keyspace(&network, "a");
    let lease = source.grant(600).await.unwrap();
    let fingerprint = Batch::from(append("n")).fingerprint();
    let stored = vec![
        put(
            &idempotency_key(digest([&b"old"[..]])),
            format!("0000000000000000 {fingerprint:032x}"),
            lease,
        ),
        put(&client.floor_key(), "0000000000000001", 0),
        put(&done_key(client.bits, 1), "", 0),
    ];
    source.txn(when(Vec::new(), stored)).await.unwrap();

    network.operator().split(b"m").await.unwrap();
    for group in ["b", "c", "a"] {
        move_partition_of(&network, "n", group).await;
        assert!(is_duplicate(&network, "n", &Identity::Key("old".into())).await);
        assert!(is_duplicate(&network, "n", &numbered(client, 1)).await);

        let lease = records(&network, group).await[0].lease;
        let seconds = keyspace(&network, group).time_to_live(lease).await.unwrap();
        assert!((500..610).contains(&seconds), "{seconds} s in {group}");
    }
}
