//! Writers that send random requests and record the outcome of each.

use super::client::Client;
use super::history::{Request, Response};
use super::keyspace::put_request;
use super::random::Random;
use super::recorder::{RESPONSE_TIMEOUT, Recorder, lost, refused};
use bytes::Bytes;
use kvtool::pb::etcdserverpb::compare::{CompareTarget, TargetUnion};
use kvtool::pb::etcdserverpb::request_op::Request as OpRequest;
use kvtool::pb::etcdserverpb::response_op::Response as OpResponse;
use kvtool::pb::etcdserverpb::*;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::watch;

/// Number of keys. All writers share them, so that their requests conflict.
const KEYS: u64 = 24;

/// Value sizes that trigger key-value separation and chunking, respectively.
const LARGE_BYTES: usize = 3_000;
const CHUNKED_BYTES: usize = 100_000;

/// TTL of the writers' leases, far longer than any test.
const LEASE_SECONDS: i64 = 100_000;

/// A counter key. Each write increments the value it replaces.
pub const COUNTER: &str = "key/count";

/// Pause after a request with an unknown outcome.
const PAUSE: Duration = Duration::from_millis(200);

/// State shared by the writers of one round.
#[derive(Default)]
pub struct Progress {
    /// Number of completed requests.
    pub completed: AtomicU64,
    /// Notified for each completed request.
    pub changed: tokio::sync::Notify,
    /// The newest revision that may be compacted.
    pub compactable: AtomicI64,
}

fn key(random: &mut Random) -> Bytes {
    Bytes::from(format!("key/{:02}", random.below(KEYS)))
}

/// The key [`COUNTER`] as a writer last saw it.
#[derive(Clone, Copy, Default)]
struct Counter {
    revision: i64,
    value: u64,
}

impl Counter {
    /// Returns the counter after a transaction that has either incremented it or read it.
    fn after(self, response: &TxnResponse) -> Self {
        if let Some(first) = response.responses.first()
            && let Some(OpResponse::ResponseRange(range)) = &first.response
        {
            let Some(kv) = range.kvs.first() else {
                return Self::default();
            };
            return Self {
                revision: kv.mod_revision,
                value: counted(&kv.value),
            };
        }

        Self {
            revision: response.header.as_ref().map_or(0, |header| header.revision),
            value: self.value + 1,
        }
    }
}

/// One writer.
pub struct Writer {
    name: String,
    random: Random,
    leases: Vec<i64>,
    written: u64,
    counter: Counter,
    pub recorder: Recorder,
}

impl Writer {
    /// Creates a writer. `name` and `seed` must be unique.
    pub fn new(name: String, seed: u64) -> Self {
        Self {
            name,
            random: Random::new(seed),
            leases: Vec::new(),
            written: 0,
            counter: Counter::default(),
            recorder: Recorder::default(),
        }
    }

    /// Writes until the server is gone, and returns the recorded requests.
    pub async fn run(mut self, mut client: Client, progress: Arc<Progress>) -> Recorder {
        while self.step(&mut client, &progress).await || self.recorder.is_leader_lost {}
        self.recorder
    }

    /// Writes until `stop` is set, even if requests fail.
    pub async fn run_until(
        mut self,
        mut client: Client,
        progress: Arc<Progress>,
        mut stop: watch::Receiver<bool>,
    ) -> Recorder {
        while !*stop.borrow() {
            if !self.step(&mut client, &progress).await {
                let stopped = stop.wait_for(|stop| *stop);
                // The loop condition checks `stop`, so the result is not needed.
                let _ = tokio::time::timeout(PAUSE, stopped).await;
            }
        }
        self.recorder
    }

    /// Sends one request. Returns false if its outcome is unknown.
    pub async fn step(&mut self, client: &mut Client, progress: &Progress) -> bool {
        let is_known = match self.random.below(40) {
            0 => self.grant(client).await,
            1 => self.compact(client, progress).await,
            2..5 => self.count(client).await,
            _ => {
                let request = self.request();
                self.recorder.execute(client, request).await.is_known()
            }
        };

        if is_known {
            progress.completed.fetch_add(1, Ordering::Relaxed);
            progress.changed.notify_one();
        }
        is_known
    }

    /// Grants a lease. Grants are not part of the history, but the attached keys are.
    async fn grant(&mut self, client: &mut Client) -> bool {
        let request = LeaseGrantRequest {
            ttl: LEASE_SECONDS,
            id: 0,
        };
        let granted = client.lease.lease_grant(request);
        match self.recorder.within("a grant", granted).await {
            Ok(response) => {
                self.leases.push(response.into_inner().id);
                true
            }
            Err(_) => false,
        }
    }

    async fn compact(&mut self, client: &mut Client, progress: &Progress) -> bool {
        let newest = progress.compactable.load(Ordering::Relaxed);
        let request = CompactionRequest {
            revision: newest - self.random.between(0, 20),
            physical: self.random.one_in(2),
        };

        let compacted = client.kv.compact(request);
        let response = if request.physical {
            // A physical compaction waits for the deletion, which can stall, so a timeout is not
            // recorded as a hang.
            match tokio::time::timeout(RESPONSE_TIMEOUT, compacted).await {
                Ok(response) => response,
                Err(_) => return false,
            }
        } else {
            self.recorder.within("a compaction", compacted).await
        };

        match response {
            Ok(_) => true,
            Err(status) => refused(&status) || lost(&status),
        }
    }

    /// Increments the counter, unless another writer changed it since it was last seen.
    async fn count(&mut self, client: &mut Client) -> bool {
        self.written += 1;
        let value = format!("{} {}/{}", self.counter.value + 1, self.name, self.written);
        let put = put_request(COUNTER, value);
        let range = RangeRequest {
            key: COUNTER.into(),
            ..RangeRequest::default()
        };
        let request = TxnRequest {
            compare: vec![Compare {
                key: COUNTER.into(),
                target: CompareTarget::Mod as i32,
                target_union: Some(TargetUnion::ModRevision(self.counter.revision)),
                ..Compare::default()
            }],
            success: vec![operation(OpRequest::RequestPut(put))],
            failure: vec![operation(OpRequest::RequestRange(range))],
        };

        let outcome = self.recorder.execute(client, Request::Txn(request)).await;
        if let Some(Response::Txn(response)) = outcome.response() {
            self.counter = self.counter.after(response);
        }
        outcome.is_known()
    }

    fn request(&mut self) -> Request {
        match self.random.below(20) {
            0..8 => Request::Put(self.put()),
            8..10 => Request::Delete(self.delete()),
            10..15 => Request::Txn(self.txn()),
            15 if !self.leases.is_empty() => {
                let index = self.random.below(self.leases.len() as u64) as usize;
                let id = self.leases.swap_remove(index);
                Request::Revoke(LeaseRevokeRequest { id })
            }
            _ => Request::Range(RangeRequest {
                key: key(&mut self.random),
                range_end: if self.random.one_in(3) {
                    Bytes::from_static(b"key0")
                } else {
                    Bytes::new()
                },
                serializable: self.random.one_in(3),
                ..RangeRequest::default()
            }),
        }
    }

    /// Returns a put with a unique value, which identifies the request in the history.
    fn put(&mut self) -> PutRequest {
        self.written += 1;
        let lease = if !self.leases.is_empty() && self.random.one_in(3) {
            self.random.pick(&self.leases)
        } else {
            0
        };

        let mut value = format!("{}/{}", self.name, self.written);
        if self.random.one_in(50) {
            value.push_str(&" ".repeat(CHUNKED_BYTES));
        } else if self.random.one_in(8) {
            value.push_str(&" ".repeat(LARGE_BYTES));
        }

        PutRequest {
            key: key(&mut self.random),
            value: value.into(),
            lease,
            prev_kv: self.random.one_in(3),
            ..PutRequest::default()
        }
    }

    fn delete(&mut self) -> DeleteRangeRequest {
        let key = key(&mut self.random);
        DeleteRangeRequest {
            range_end: if self.random.one_in(4) {
                Bytes::from([&key[..], b"9"].concat())
            } else {
                Bytes::new()
            },
            key,
            prev_kv: self.random.one_in(2),
        }
    }

    /// Returns a transaction with a random compare, two puts on success and a range on failure.
    fn txn(&mut self) -> TxnRequest {
        let first = self.put();
        let mut second = self.put();
        let range = RangeRequest {
            key: first.key.clone(),
            ..RangeRequest::default()
        };
        let compare = self.compare(first.key.clone());

        // A transaction must not put the same key twice.
        if second.key == first.key {
            second.key = Bytes::from_static(b"key/of two");
        }

        TxnRequest {
            compare: vec![compare],
            success: vec![
                operation(OpRequest::RequestPut(first)),
                operation(OpRequest::RequestPut(second)),
            ],
            failure: vec![operation(OpRequest::RequestRange(range))],
        }
    }

    /// Returns a random compare of the version or the modification revision of `key`.
    fn compare(&mut self, key: Bytes) -> Compare {
        let result = self.random.below(4) as i32;
        let (target, operand) = if self.random.one_in(2) {
            let version = self.random.between(0, 3);
            (CompareTarget::Version, TargetUnion::Version(version))
        } else {
            (CompareTarget::Mod, TargetUnion::ModRevision(0))
        };

        Compare {
            result,
            key,
            target: target as i32,
            target_union: Some(operand),
            ..Compare::default()
        }
    }
}

fn operation(request: OpRequest) -> RequestOp {
    RequestOp {
        request: Some(request),
    }
}

/// Parses the number in a counter value.
pub fn counted(value: &[u8]) -> u64 {
    let text = String::from_utf8_lossy(value);
    let number = text.split(' ').next().unwrap_or_default();
    number.parse().expect("only writers write the counter")
}
