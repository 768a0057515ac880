//! Runs transactions, watches and compactions on the simulated cluster, and checks their history.

use super::cluster::{Cluster, SECOND, assert_replays, random, simulate};
use super::*;
use crate::mvcc::tests::servers::put_if;
use crate::pb::mvccpb::Event;
use crate::support::checker::Report;
use crate::support::history::{Outcome, Recorded, Request, Response};
use crate::support::model::Model;
use futures_util::{StreamExt, stream};
use tokio::time::Instant;

const KEYS: [&str; 3] = ["a", "b", "c"];

impl Cluster {
    fn any(&self, random: &mut StdRng) -> Instance {
        self.server(random.random_range(0..3)).instance.clone()
    }

    async fn send_requests(&self, mut random: StdRng, until: Instant) -> Vec<Recorded> {
        let (mut recorded, mut seen) = (Vec::new(), HashMap::new());
        while Instant::now() < until {
            sleep(Duration::from_millis(random.random_range(0..600))).await;
            let (key, prev_kv) = (KEYS[random.random_range(0..3)], random.random_bool(0.3));
            let value = random.random::<u64>().to_string().into();
            let request = match random.random_range(0..8) {
                0 => Request::Delete(DeleteRangeRequest {
                    key: key.into(),
                    prev_kv,
                    ..Default::default()
                }),
                1 | 2 => Request::Put(PutRequest {
                    prev_kv,
                    ..put(key, value)
                }),
                3 | 4 => Request::Range(RangeRequest {
                    key: "a".into(),
                    range_end: "d".into(),
                    ..Default::default()
                }),
                _ => Request::Txn(put_if(key, seen.remove(key.as_bytes()).unwrap_or(0), value)),
            };
            let (instance, called) = (self.any(&mut random), std::time::Instant::now());
            let response = match request.clone() {
                Request::Put(it) => instance.put(it).await.map(Response::Put),
                Request::Delete(it) => instance.delete_range(it).await.map(Response::Delete),
                Request::Txn(it) => instance.txn(it).await.map(Response::Txn),
                Request::Range(it) => instance.range(it).await.map(Response::Range),
                Request::Revoke(_) => unreachable!("no lease is granted"),
            };
            if let Ok(Response::Range(found)) = &response {
                seen = found
                    .kvs
                    .iter()
                    .map(|it| (it.key.clone(), it.mod_revision))
                    .collect();
            }
            recorded.push(Recorded {
                request,
                outcome: response.map_or(Outcome::Unknown, Outcome::Completed),
                called,
                returned: std::time::Instant::now(),
            });
        }
        recorded
    }

    /// Watches on one server after another. Returns each watch's start revision and its events.
    async fn watch_in_turn(&self, mut random: StdRng, until: Instant) -> Vec<(i64, Vec<Event>)> {
        let (mut watches, mut next) = (Vec::new(), 2);
        while Instant::now() < until {
            let (start_revision, mut events) = (next, Vec::new());
            let create = WatchCreateRequest {
                key: "a".into(),
                range_end: "d".into(),
                start_revision,
                ..Default::default()
            };
            let request_union = Some(watch_request::RequestUnion::CreateRequest(create));
            let requests = stream::iter([WatchRequest { request_union }]).chain(stream::pending());
            let responses = self.any(&mut random).watch(None, requests);
            let mut responses = responses.take_until(sleep(3 * SECOND)).boxed();
            while let Some(Ok(response)) = responses.next().await {
                let response = WatchResponse::from(response);
                events.extend(response.events);
                next = response
                    .compact_revision
                    .max(events.last().map_or(next, |it| at(it) + 1));
            }
            watches.push((start_revision, events));
            sleep(SECOND).await;
        }
        watches
    }

    async fn check(&self, seed: u64) -> Result<Report, String> {
        *self.wire.0.losses.lock() = Some(random(seed, 1));
        for number in 0..3 {
            self.server(number)
                .store
                .delay_commits(Duration::from_millis(seed % 4 * 40));
        }
        // This server has no faults, and nothing is compacted before it has seen it.
        let observer = self.wire.open(&self.memory, "observer").await;
        let (mut watch, mut history) = (observer.watch().await, Vec::new());
        let until = Instant::now() + 40 * SECOND;
        let mut observe = async || {
            observer.get("a").await.unwrap();
            let revision = observer.instance.header().revision;
            if history.last().map_or(1, at) < revision {
                history.extend(watch.until(revision).await);
            }
            history.last().map_or(1, at)
        };
        let compacting = async {
            let mut random = random(seed, 2);
            // Late copies and batches must have arrived before the end.
            while Instant::now() < until + 60 * SECOND {
                sleep(5 * SECOND).await;
                let request = CompactionRequest {
                    revision: observe().await,
                    physical: false,
                };
                // A compaction may fail like any other write.
                let _ = self.any(&mut random).compact(request).await;
            }
            observe().await
        };
        let clients = (4..10).map(|number| self.send_requests(random(seed, number), until));
        let watching = self.watch_in_turn(random(seed, 3), until);
        let work = async { tokio::join!(join_all(clients), watching, compacting) };
        let (recorded, watches, revision) = self.disturbed(seed, until, Box::pin(work)).await;
        for (start, events) in watches {
            let expected = history
                .iter()
                .skip_while(|it| at(it) < start)
                .take(events.len());
            let change = |it: &Event| (it.r#type, it.kv.clone());
            assert!(
                events.iter().map(change).eq(expected.map(change)),
                "seed {seed}: watch from {start}"
            );
        }
        let checked = Model::default().check(&history, revision, &recorded.concat());
        checked.map_err(|error| format!("seed {seed}: {error}"))
    }
}

#[test]
fn history_is_linearizable_across_lost_leaders() {
    let mut total = Report::default();
    for report in simulate(12, Cluster::check) {
        total += report.unwrap();
    }
    let was_busy = total.revisions > 100 && total.unknown_done > 0;
    assert!(was_busy || crate::support::seed::is_replay(), "{total:?}");
}

#[test]
fn seed_replays_its_history() {
    assert_replays(Cluster::check);
}

#[test]
fn checker_catches_a_write_that_is_applied_twice() {
    let reports = simulate(2, async |cluster, seed| {
        cluster.wire.0.drops_ids.store(true, Ordering::Relaxed);
        cluster.check(seed).await
    });
    let is_caught = |error: &String| error.contains("no request created revision");
    assert!(
        reports.iter().any(|it| it.as_ref().is_err_and(is_caught)),
        "{reports:?}"
    );
}
