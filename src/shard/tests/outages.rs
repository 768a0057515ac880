//! Tests of changes whose master goes down or is lost, at each of their steps.

use super::network::empty_keyspace;
use super::{Network, assert_no_leftovers, with_groups};
use crate::pb::kvtool::data::v1::Position;
use crate::shard::{DataError, Error, Operator, Result, Router, Write};
use bytes::Bytes;
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// One key on each side of every boundary that the changes make.
const KEYS: [&str; 3] = ["c", "k", "z"];

#[derive(Debug, Clone, Copy)]
enum Kind {
    Move,
    Split,
    Merge,
}

/// A service whose group `a` has two partitions, and a gateway that has used both.
struct Service {
    network: Network,
    gateway: Router<Network>,
    /// The value of each of the keys.
    value: String,
}

impl Service {
    async fn new() -> Self {
        let network = with_groups(1).await;
        network.operator().split(b"m").await.unwrap();
        let mut service = Self {
            gateway: network.router(),
            network,
            value: String::new(),
        };
        service.append_and_check().await;
        service
    }

    async fn append_and_check(&mut self) {
        self.value.push('x');
        for key in KEYS {
            let append = Write::Append(key.into(), "x".into());
            self.gateway.write(append).await.unwrap();
            let value = self.gateway.get(key.as_bytes()).await.unwrap();
            assert_eq!(value.unwrap(), self.value, "{key}");
        }
    }
}

async fn change(network: Network, kind: Kind) -> Result<()> {
    let operator = network.operator();
    match kind {
        Kind::Move => operator.relocate(1, "b").await,
        Kind::Split => operator.split(b"f").await,
        Kind::Merge => operator.merge(1).await,
    }
}

/// Silences the master, and lets `changing` run until it waits for the master. The clock is paused,
/// so the timeout expires only when nothing else can happen.
async fn run_without_master(network: &Network, changing: impl Future) {
    network.silent.lock().insert("master".to_owned());
    let _ = timeout(Duration::from_millis(200), changing).await;
}

#[tokio::test(start_paused = true)]
async fn partitions_are_served_if_the_master_goes_down_at_any_step() {
    for kind in [Kind::Move, Kind::Split, Kind::Merge] {
        for step in 0.. {
            let mut service = Service::new().await;
            let network = service.network.clone();
            let mut changing = Box::pin(change(network.clone(), kind));
            if !network.run_for(step, &mut changing).await {
                assert!(step > 5, "{kind:?} took {step} steps");
                break;
            }

            println!("{kind:?}, step {step}");
            run_without_master(&network, changing).await;
            service.append_and_check().await;

            // A gateway that starts when the master is back finds the change still in progress.
            network.silent.lock().clear();
            service.gateway = network.router();
            service.append_and_check().await;
            network.operator().resume().await.unwrap();
            service.append_and_check().await;
            assert_no_leftovers(&network).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn master_is_rebuilt_after_any_step() {
    for kind in [Kind::Move, Kind::Split, Kind::Merge] {
        for step in 0.. {
            let mut service = Service::new().await;
            let network = service.network.clone();
            if !network.run_for(step, change(network.clone(), kind)).await {
                break;
            }

            println!("{kind:?}, step {step}");
            let _ = service.gateway.check().await;
            network.open("master", empty_keyspace().await);
            let operator = network.operator();

            // This group takes no part in the change, and only leads to the others.
            let given = [vec!["c".to_owned()]];
            let plan = operator.plan_rebuild(&given, false).await.unwrap();
            assert_eq!(operator.configuration(None).await.unwrap().number, 0);
            operator.rebuild(&plan).await.unwrap();

            service.gateway.check().await.unwrap();
            service.append_and_check().await;
            assert_no_leftovers(&network).await;
            operator.relocate(1, "c").await.unwrap();
            service.append_and_check().await;
        }
    }
}

/// Canceling must neither discard what the destination has accepted, nor leave two owners.
#[tokio::test(start_paused = true)]
async fn move_is_canceled_or_completed_after_any_step_with_either_group_down() {
    for down in ["a", "b"] {
        let mut completed = 0;
        for step in 0.. {
            let mut service = Service::new().await;
            let network = service.network.clone();
            let mut moving = pin!(change(network.clone(), Kind::Move));
            if !network.run_for(step, &mut moving).await {
                break;
            }

            println!("{down} is down, step {step}");
            let is_written = has_outcome(&network).await;
            if is_written {
                service.append_and_check().await;
            }
            let closed = network.close(down);
            let result = network.operator().cancel().await;
            network.open(down, closed);
            assert!(
                matches!(result, Ok(()) | Err(Error::Refused(_))),
                "{result:?}"
            );

            // The process of the move wakes up. It may not even have started the change yet.
            let _ = moving.await;
            assert_no_leftovers(&network).await;
            service.append_and_check().await;
            completed += usize::from(is_written);
        }
        assert!(completed > 0);
    }
}

/// Returns whether the source of the move knows that partition 1 has a new owner.
async fn has_outcome(network: &Network) -> bool {
    let source = network.router().group_at("a", &["a".to_owned()]).unwrap();
    let copy = crate::shard::saved::load(&source).await.unwrap();
    copy.configuration.partitions[0].group == "b"
}

#[tokio::test(start_paused = true)]
async fn nodes_follow_a_move_without_the_master() {
    let service = Service::new().await;
    let network = &service.network;
    let source = network.node("a", "a");
    let destination = network.node("b", "b");
    source.check().await.unwrap();
    destination.check().await.unwrap();

    let mut moving = Box::pin(change(network.clone(), Kind::Move));
    while network
        .operator()
        .configuration(None)
        .await
        .unwrap()
        .change
        .is_none()
    {
        assert!(network.run_for(1, &mut moving).await);
    }
    run_without_master(network, moving).await;

    let Err(DataError::BadNode(redirect)) = source.read(b"k", false).await else {
        panic!("the source has not named the new owner");
    };
    assert_eq!(redirect.owner.unwrap().name, "b");
    let value = destination.get(b"k").await.unwrap();
    assert_eq!(value, Some(Bytes::from(service.value)));

    // The process of the move has given up. A node records the outcome long before a takeover.
    network.silent.lock().clear();
    let _ = timeout(Duration::from_secs(5), Operator::new(source).attend()).await;
    let known = network.operator().configuration(None).await.unwrap();
    assert_eq!((known.load("b"), known.change), (1, None));
}

#[tokio::test(start_paused = true)]
async fn change_log_continues_across_a_rebuild() {
    let mut service = Service::new().await;
    let network = service.network.clone();
    let operator = network.operator();
    let present = Position {
        partition: 1,
        ..Position::default()
    };
    let mut reader = service.gateway.changes(present).await.unwrap();
    let position = reader.next().await.unwrap().unwrap().position.unwrap();

    // After another change, no group has the configuration that assigned the partition.
    operator.split(b"t").await.unwrap();
    service.append_and_check().await;
    network.open("master", empty_keyspace().await);
    let given = [vec!["a".to_owned()]];
    let plan = operator.plan_rebuild(&given, false).await.unwrap();
    operator.rebuild(&plan).await.unwrap();
    operator.relocate(1, "b").await.unwrap();

    let mut reader = service.gateway.changes(position).await.unwrap();
    let mut keys = Vec::new();
    let mut successors = Vec::new();
    while let Some(response) = reader.next().await.unwrap() {
        keys.extend(response.changes.into_iter().map(|change| change.key));
        successors.extend(response.next);
    }
    assert_eq!(keys, ["c", "k"]);
    assert_eq!(successors[0].group.as_ref().unwrap().name, "b");
}
