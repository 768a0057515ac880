//! Runs many concurrent clients, so that batches are evaluated while others commit. The responses
//! must match a serial execution of the requests.

use super::servers::{LEADS, Server, put};
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request as Op;
use crate::pb::etcdserverpb::response_op::Response as OpResponse;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::KeyValue;
use crate::store::Store;
use crate::store::memory::Memory;
use crate::store::raft::Standalone;
use crate::store::testing::faulty::Rates;
use bytes::Bytes;
use futures_util::future::join_all;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::BTreeMap;
use std::time::Duration;

const CLIENTS: u64 = 24;
const REQUESTS_PER_CLIENT: usize = 60;
const KEYS: [&str; 4] = ["k0", "k1", "k2", "k3"];
const ALL: (&str, &str) = ("k", "l");

/// A request and its response, both expressed as transactions.
#[derive(Debug)]
struct Done {
    request: TxnRequest,
    response: TxnResponse,
}

fn range(key: &'static str, range_end: &'static str) -> RangeRequest {
    RangeRequest {
        key: key.into(),
        range_end: range_end.into(),
        ..Default::default()
    }
}

fn op(request: Op) -> RequestOp {
    RequestOp {
        request: Some(request),
    }
}

/// Generates a random request. `seen` is a mod revision that the client has observed.
fn draw(random: &mut StdRng, seen: i64) -> TxnRequest {
    let key = KEYS[random.random_range(0..KEYS.len())];
    let value: u32 = random.random();
    let put = PutRequest {
        prev_kv: true,
        ..put(key, Bytes::from(value.to_string()))
    };
    let delete = |(key, range_end): (&'static str, &'static str)| DeleteRangeRequest {
        key: key.into(),
        range_end: range_end.into(),
        prev_kv: true,
    };
    let unconditional = |request| TxnRequest {
        success: vec![op(request)],
        ..Default::default()
    };
    match random.random_range(0..10) {
        0..4 => unconditional(Op::RequestPut(put)),
        4 => unconditional(Op::RequestDeleteRange(delete((key, "")))),
        5 if random.random_bool(0.2) => unconditional(Op::RequestDeleteRange(delete(ALL))),
        rest => TxnRequest {
            compare: vec![Compare {
                result: CompareResult::Equal.into(),
                target: CompareTarget::Mod.into(),
                key: key.into(),
                target_union: Some(TargetUnion::ModRevision(seen)),
                ..Default::default()
            }],
            success: vec![op(Op::RequestPut(put))],
            failure: vec![op(Op::RequestRange(match rest {
                9 => range(ALL.0, ALL.1),
                _ => range(key, ""),
            }))],
        },
    }
}

/// Sends a request through the matching RPC: Put, DeleteRange or Txn.
async fn send(instance: &Instance, txn: TxnRequest) -> Done {
    let single = match (&txn.compare[..], &txn.success[..]) {
        ([], [RequestOp { request }]) => request.clone(),
        _ => None,
    };
    let (header, response) = match single {
        Some(Op::RequestPut(put)) => {
            let response = instance.put(put).await.unwrap();
            (response.header, OpResponse::ResponsePut(response))
        }
        Some(Op::RequestDeleteRange(delete)) => {
            let response = instance.delete_range(delete).await.unwrap();
            (response.header, OpResponse::ResponseDeleteRange(response))
        }
        _ => {
            let txn_response = instance.txn(txn.clone()).await.unwrap();
            return Done {
                request: txn,
                response: txn_response,
            };
        }
    };
    let txn_response = TxnResponse {
        header,
        succeeded: true,
        responses: vec![ResponseOp {
            response: Some(response),
        }],
    };
    Done {
        request: txn,
        response: txn_response,
    }
}

/// Returns the mod revision that a client learns from a response.
fn seen(txn_response: &TxnResponse) -> Option<i64> {
    match txn_response.responses.first()?.response.as_ref()? {
        OpResponse::ResponsePut(_) => Some(txn_response.header.as_ref()?.revision),
        OpResponse::ResponseRange(range) => range.kvs.first().map(|kv| kv.mod_revision),
        _ => Some(0),
    }
}

/// The content of a response, without headers.
#[derive(Debug, PartialEq)]
struct Seen {
    succeeded: bool,
    kvs: Vec<KeyValue>,
    count: i64,
}

impl Done {
    fn revision(&self) -> i64 {
        self.response.header.as_ref().unwrap().revision
    }

    fn seen(&self) -> Seen {
        let response = self.response.responses[0].response.clone().unwrap();
        let (kvs, count) = match response {
            OpResponse::ResponsePut(put) => (put.prev_kv.into_iter().collect(), 0),
            OpResponse::ResponseDeleteRange(deleted) => (deleted.prev_kvs, deleted.deleted),
            OpResponse::ResponseRange(range) => (range.kvs, range.count),
            OpResponse::ResponseTxn(_) => unreachable!("no nested transaction is generated"),
        };
        Seen {
            succeeded: self.response.succeeded,
            kvs,
            count,
        }
    }

    fn has_written(&self) -> bool {
        match self.response.responses[0].response.as_ref().unwrap() {
            OpResponse::ResponsePut(_) => true,
            OpResponse::ResponseDeleteRange(deleted) => deleted.deleted > 0,
            _ => false,
        }
    }
}

/// Applies a request to the serial model.
fn replay(model: &mut BTreeMap<Bytes, KeyValue>, txn: &TxnRequest, revision: i64) -> Seen {
    let holds = |compare: &Compare| {
        let found = model.get(&compare.key).map_or(0, |kv| kv.mod_revision);
        compare.target_union == Some(TargetUnion::ModRevision(found))
    };
    let succeeded = txn.compare.iter().all(holds);
    let ops = if succeeded {
        &txn.success
    } else {
        &txn.failure
    };
    let within = |key: &Bytes, start: &Bytes, end: &Bytes| match end.is_empty() {
        true => key == start,
        false => start <= key && key < end,
    };
    let (kvs, count) = match ops[0].request.as_ref().unwrap() {
        Op::RequestPut(put) => {
            let before = model.get(&put.key).cloned();
            let after = KeyValue {
                key: put.key.clone(),
                value: put.value.clone(),
                mod_revision: revision,
                create_revision: before.as_ref().map_or(revision, |kv| kv.create_revision),
                version: before.as_ref().map_or(1, |kv| kv.version + 1),
                lease: 0,
            };
            model.insert(put.key.clone(), after);
            (before.into_iter().collect(), 0)
        }
        Op::RequestDeleteRange(delete) => {
            let gone = |key: &Bytes, _: &mut KeyValue| within(key, &delete.key, &delete.range_end);
            let deleted: Vec<_> = model.extract_if(.., gone).map(|(_, kv)| kv).collect();
            let count = deleted.len() as i64;
            (deleted, count)
        }
        Op::RequestRange(range) => {
            let inside = |kv: &&KeyValue| within(&kv.key, &range.key, &range.range_end);
            let found: Vec<_> = model.values().filter(inside).cloned().collect();
            let count = found.len() as i64;
            (found, count)
        }
        Op::RequestTxn(_) => unreachable!("no nested transaction is generated"),
    };
    Seen {
        succeeded,
        kvs,
        count,
    }
}

/// Runs the clients against a server and compares their responses with a serial replay.
async fn check(instance: &Instance) {
    let client = async |client: u64| {
        let mut random = StdRng::seed_from_u64(client);
        let (mut done, mut known) = (Vec::new(), 0);
        for _ in 0..REQUESTS_PER_CLIENT {
            let sent = send(instance, draw(&mut random, known)).await;
            known = seen(&sent.response).unwrap_or(0);
            done.push(sent);
        }
        done
    };
    let first = instance.header().revision + 1;
    let done = join_all((0..CLIENTS).map(client)).await;
    let mut done: Vec<_> = done.into_iter().flatten().collect();
    // A read at a revision sorts after the write that created the revision.
    done.sort_by_key(|done| (done.revision(), !done.has_written()));
    let mut model = BTreeMap::new();
    let mut newest = first - 1;
    for done in &done {
        if done.has_written() {
            newest += 1;
        }
        assert_eq!(done.revision(), newest, "{done:?}");
        let expected = replay(&mut model, &done.request, newest);
        assert_eq!(done.seen(), expected, "at {newest}: {:?}", done.request);
    }
    let left = instance.range(range(ALL.0, ALL.1)).await.unwrap();
    assert_eq!(left.kvs, model.into_values().collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_requests_match_serial_execution() {
    let conflicts = Rates {
        conflict: 0.2,
        ..Rates::default()
    };
    for (rates, cache_bytes) in [
        (Rates::default(), 256 << 20),
        (conflicts, 256 << 20),
        (conflicts, 1000),
        (Rates::default(), 0),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let store = Store::Standalone(Standalone::at(directory.path()).unwrap());
        let options = Options {
            cache_bytes,
            ..Options::default()
        };
        let server = Server::open_with(store.clone(), Some(LEADS), options).await;
        server.store.set_rates(rates);
        check(&server.instance).await;
        server.instance.close().await;
        store.close().await.unwrap();
    }
}

/// Reads ahead end before, during and after the commits, in views that may lag.
#[tokio::test(start_paused = true)]
async fn requests_that_read_ahead_match_serial_execution() {
    for (read_ms, cache_bytes) in [(1, 1), (3, 1), (7, 1), (2, 1000)] {
        let options = Options {
            cache_bytes,
            ..Options::default()
        };
        let server = Server::open_with(Store::Memory(Memory::shared()), Some(LEADS), options).await;
        server.store.delay_commits(Duration::from_millis(5));
        server.store.delay_reads(Duration::from_millis(read_ms));
        server.store.set_rates(Rates {
            conflict: 0.1,
            unknown_applied: 0.1,
            stale: 0.4,
            ..Rates::default()
        });
        check(&server.instance).await;
    }
}
