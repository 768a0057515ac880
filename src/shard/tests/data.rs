//! Tests of request IDs, conditions, change logs and the pipeline.

use super::{Network, put, with_groups};
use crate::pb::kvtool::data::v1::Position;
use crate::shard::layout::{done_range, router_floor_key, whole_range};
use crate::shard::pipeline::{self, Rejection, Stage};
use crate::shard::session::wall_clock;
use crate::shard::{
    Batch, ClientId, Condition, DataError, DataPlane, Identity, RequestId, Version, Versions,
    Write, WriteRequest, backend,
};
use bytes::Bytes;
use futures_util::future::{BoxFuture, join_all};
use std::sync::atomic::Ordering;
use std::time::Duration;

fn append(word: &'static str) -> Write {
    Write::Append("k".into(), word.into())
}

fn numbered(client: ClientId, number: u64, acknowledged: u64) -> WriteRequest {
    let id = RequestId {
        client,
        number,
        acknowledged,
    };
    WriteRequest::new(append("x"), Identity::Numbered(id))
}

#[tokio::test]
async fn numbered_write_applies_once_in_any_group() {
    let network = with_groups(1).await;
    let (operator, client) = (network.operator(), ClientId::register());
    let send = async |request: WriteRequest| network.router().apply(request).await;
    assert!(!send(numbered(client, 1, 0)).await.unwrap().is_duplicate);
    operator.relocate(1, "b").await.unwrap();
    assert!(send(numbered(client, 1, 0)).await.unwrap().is_duplicate);
    // Once its marker is gone, only the floor can stop a late copy of the write.
    network.router().acknowledge(client, 1).await.unwrap();
    operator.relocate(1, "c").await.unwrap();
    assert_eq!(network.names("c", done_range()).await, [client.floor_key()]);
    let late = send(numbered(client, 1, 0)).await.unwrap_err().to_string();
    assert!(late.contains("already acknowledged"), "{late}");
    assert_eq!(network.router().get(b"k").await.unwrap().unwrap(), "x");
    let router = network.router();
    for number in 2..400 {
        router
            .apply(numbered(client, number, number - 1))
            .await
            .unwrap();
    }
    let markers = network.names("c", done_range()).await.len();
    assert!(markers < 150, "{markers} markers");
}

#[tokio::test]
async fn expired_client_is_rejected_and_its_records_are_deleted() {
    let network = with_groups(1).await;
    let router = network.router();
    let ago = |seconds| ClientId::expiring_at(wall_clock() - Duration::from_secs(seconds));
    let (recent, old) = (ago(60), ago(4000));
    let refused = router.apply(numbered(recent, 1, 0)).await.unwrap_err();
    assert!(refused.to_string().contains("has expired"), "{refused}");
    assert_eq!(router.get(b"k").await, Ok(None));
    let of_router = router_floor_key(old.bits);
    let floors = [recent.floor_key(), old.floor_key(), of_router.clone()];
    let floors = floors.map(|key| backend::put(&key, "", 0));
    let group = network.all.lock()["a"].clone();
    group
        .txn(backend::when(Vec::new(), floors.into()))
        .await
        .unwrap();
    network.operator().clean().await.unwrap();
    assert_eq!(network.names("a", done_range()).await, [recent.floor_key()]);
    assert!(!network.names("a", whole_range()).await.contains(&of_router));
}

#[tokio::test]
async fn conditions_and_idempotency_keys_survive_a_move() {
    let network = with_groups(1).await;
    let router = network.router();
    let send = async |write: Write, key: &'static str, condition: &Condition| {
        let mut request = WriteRequest::new(write, Identity::Key(key.into()));
        request.condition = Some(condition.clone());
        router.apply(request).await.map(|it| it.is_duplicate)
    };
    let missing = Condition {
        if_none_match: Some(Versions::Any),
        ..Condition::default()
    };
    let is_first = Condition {
        if_match: Some(Versions::OneOf(vec![Version::of(b"first")])),
        ..Condition::default()
    };
    let failed = Err(DataError::ConditionFailed);
    assert_eq!(send(put("second"), "a", &is_first).await, failed);
    assert_eq!(send(put("first"), "b", &missing).await, Ok(false));
    network.operator().relocate(1, "b").await.unwrap();
    assert_eq!(send(put("first"), "b", &missing).await, Ok(true));
    let reused = send(put("other"), "b", &missing).await;
    assert_eq!(reused, Err(DataError::KeyReused));
    assert_eq!(send(put("other"), "c", &missing).await, failed);
    assert_eq!(send(append("!"), "d", &is_first).await, Ok(false));
    assert_eq!(
        send(Write::Remove("k".into()), "e", &is_first).await,
        failed
    );
    assert_eq!(router.get(b"k").await.unwrap().unwrap(), "first!");
}

/// Reads a log to its end. Returns the changes as text, and the successors.
async fn read_log(network: &Network, after: Position) -> (Vec<String>, Vec<Position>) {
    let mut reader = network.router().changes(after).await.unwrap();
    let (mut changes, mut next) = (Vec::new(), Vec::new());
    while let Some(response) = reader.next().await.unwrap() {
        for it in response.changes {
            let sign = if it.removed { "-" } else { "=" };
            changes.push(format!(
                "{}{sign}{}",
                it.key.escape_ascii(),
                it.value.escape_ascii()
            ));
        }
        next.extend(response.next.into_iter().filter_map(|it| it.position));
    }
    (changes, next)
}

#[tokio::test]
async fn change_log_continues_across_splits_moves_and_merges() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("before")).await.unwrap();
    let now = Position {
        partition: 1,
        ..Position::default()
    };
    let first = router.changes(now).await.unwrap().next().await.unwrap();
    let start = first.unwrap().position.unwrap();
    router.write(put("a")).await.unwrap();
    router.write(append("b")).await.unwrap();
    operator.relocate(1, "b").await.unwrap();
    operator.clean().await.unwrap();
    router.write(Write::Remove("k".into())).await.unwrap();
    operator.split(b"m").await.unwrap();
    router
        .write(Write::Append("z".into(), "c".into()))
        .await
        .unwrap();
    router.write(put("d")).await.unwrap();
    operator.merge(1).await.unwrap();

    network.set_faults(5);
    let (changes, moved) = read_log(&network, start).await;
    assert_eq!(changes, ["k=a", "k=ab"]);
    let (changes, halves) = read_log(&network, moved[0]).await;
    assert_eq!(changes, ["k-"]);
    assert_eq!((moved.len(), halves.len()), (1, 2));
    let (lower, upper) = (
        read_log(&network, halves[0]).await,
        read_log(&network, halves[1]).await,
    );
    assert_eq!([lower.0, upper.0].concat(), ["k=d", "z=c"]);
    assert_eq!(lower.1, upper.1);
    let future = Position {
        revision: 1 << 40,
        ..start
    };
    let refused = router.changes(future).await.err().unwrap();
    assert_eq!(refused.code(), tonic::Code::OutOfRange);
}

/// A stage in which earlier writes take longer.
#[derive(serde::Deserialize)]
struct Slow {}

impl Stage for Slow {
    fn process<'a>(&'a self, _: u64, batch: &'a mut Batch) -> BoxFuture<'a, Result<(), Rejection>> {
        let number = u64::from(batch.bounds().0[1]);
        Box::pin(async move {
            tokio::time::sleep(Duration::from_millis(30 - number)).await;
            Ok(())
        })
    }
}

fn plane(network: &Network, pipeline: &str) -> DataPlane<Network> {
    DataPlane::new(network.router(), serde_yaml::from_str(pipeline).unwrap())
}

#[tokio::test]
async fn writes_keep_their_order_through_an_asynchronous_stage() {
    pipeline::register::<Slow>("slow");
    let network = with_groups(1).await;
    let plane = plane(&network, "stages: [slow, timestamp, slow]");
    plane.router.write(put("")).await.unwrap();
    // The last write sets the same key as the first.
    let write = |number: u8| {
        let pair = (
            Bytes::from(vec![b'k', number % 30]),
            Bytes::from(vec![number]),
        );
        plane.write(WriteRequest::new(
            Write::Put([pair].into()),
            Identity::Automatic,
        ))
    };
    let outcomes = join_all((0..=30).map(write)).await.into_iter();
    let timestamps: Vec<_> = outcomes.map(|it| it.unwrap().timestamp).collect();
    assert!(
        timestamps.is_sorted_by(|one, next| one < next),
        "{timestamps:?}"
    );
    assert_eq!(
        plane.router.get(b"k\0").await.unwrap().unwrap(),
        vec![30_u8]
    );
}

#[tokio::test]
async fn timestamps_increase_after_a_server_with_a_fast_clock() {
    let network = with_groups(1).await;
    let operator = network.operator();
    let stamp = async |clock: u64| {
        let plane = plane(&network, "stages: [timestamp: {field: at}]");
        plane.router.clock().store(clock, Ordering::Relaxed);
        let request = WriteRequest::new(put("{}"), Identity::Automatic);
        plane.write(request).await.unwrap().timestamp
    };
    let mut timestamps = vec![stamp(2 * wall_clock().as_micros() as u64).await];
    timestamps.push(stamp(0).await);
    operator.relocate(1, "b").await.unwrap();
    timestamps.push(stamp(0).await);
    operator.split(b"c").await.unwrap();
    timestamps.push(stamp(0).await);
    operator.merge(1).await.unwrap();
    timestamps.push(stamp(0).await);
    assert!(
        timestamps.is_sorted_by(|one, next| one < next),
        "{timestamps:?}"
    );
    let value = network.router().get(b"k").await.unwrap().unwrap();
    assert_eq!(value, format!(r#"{{"at":{}}}"#, timestamps[4]));
}
