//! Lists everything that could hold data in proportion to the keyspace, the history or the clients, and
//! runs it from several clients at once on a server with the lowest memory limit. Each must complete or
//! be refused with `RESOURCE_EXHAUSTED`, and the process must stay within the limit.

use super::containers::metric;
use super::*;
use crate::support::client::Client;
use crate::support::keyspace::{leased_put, revision};
use crate::support::server::{Program, Server};
use crate::support::wait::retry;
use crate::support::{env_number, note};
use futures_util::future::join_all;
use kvtool::pb::etcdserverpb::range_request::{SortOrder, SortTarget};
use kvtool::pb::etcdserverpb::request_op::Request as Op;
use kvtool::pb::etcdserverpb::*;
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

const LIMIT_MIB: u64 = 128;
/// The limit on a server's data segment, which protects the machine if the test fails.
const CAP_BYTES: u64 = 4 << 30;
const CLIENTS: usize = 3;
const LEASE: i64 = 7;

/// Every RPC, by the start of its path, with what limits its memory.
const RPCS: [(&str, &str); 4] = [
    (
        "run here",
        "etcdserverpb.KV/ etcdserverpb.Watch/ etcdserverpb.Lease/LeaseRevoke etcdserverpb.Lease/LeaseTimeToLive \
         etcdserverpb.Lease/LeaseLeases etcdserverpb.Maintenance/Hash etcdserverpb.Maintenance/Snapshot \
         etcdserverpb.Maintenance/Defragment",
    ),
    (
        "hold one record, or one for each member, tenant, client, user or role",
        "etcdserverpb.Lease/LeaseGrant etcdserverpb.Lease/LeaseKeepAlive etcdserverpb.Auth/ etcdserverpb.Cluster/ \
         etcdserverpb.Maintenance/Alarm etcdserverpb.Maintenance/Status etcdserverpb.Maintenance/MoveLeader \
         etcdserverpb.Maintenance/Downgrade grpc.health. kvtool.control. kvtool.admin.v1.Backend/ \
         kvtool.admin.v1.Clients/ kvtool.admin.v1.Selection/",
    ),
    (
        "consist of the calls above, or restore a snapshot as the standby here does",
        "v3lockpb. v3electionpb. kvtool.data. kvtool.master. kvtool.admin.v1.Tenants/ kvtool.admin.v1.Standby/",
    ),
    ("have queues of their own", "kvtool.raft."),
];

#[test]
fn every_rpc_is_listed() {
    for path in
        crate::server::tenants::methods(concat!(env!("CARGO_MANIFEST_DIR"), "/proto").as_ref())
    {
        let mut listed = RPCS.iter().flat_map(|it| it.1.split_whitespace());
        assert!(listed.any(|start| path[1..].starts_with(start)), "{path}");
    }
}

struct Limited {
    server: Server,
    client: Client,
    _directory: TempDir,
}

impl Limited {
    async fn start(flags: &[&str]) -> Self {
        let (directory, limit) = (
            TempDir::new().unwrap(),
            format!("--max-memory={LIMIT_MIB}MiB"),
        );
        let flags = [flags, &[&limit]].concat();
        let server = Server::start(&Program::Kvtool, &directory.path().join("data"), &flags);
        let (current, maximum) = (Some(CAP_BYTES), Some(CAP_BYTES));
        let pid = Pid::from_raw(server.pid() as i32);
        prlimit(pid, Resource::Data, Rlimit { current, maximum }).unwrap();
        let client = Client::connect(&server.endpoint()).await.unwrap();
        Self {
            server,
            client,
            _directory: directory,
        }
    }

    /// Checks the peak of the memory so far, without the pages of the program itself.
    fn assert_within_limit(&self, after: &str) {
        let [peak, program] = ["VmHWM", "RssFile"].map(|it| self.server.memory_kib(it).unwrap());
        let peak_mib = (peak - program) >> 10;
        println!("{peak_mib} MiB after {after}");
        assert!(peak_mib < LIMIT_MIB, "{peak_mib} MiB after {after}");
    }

    /// Sends a request from all clients at once. Each must get one of the `allowed` codes.
    async fn call(&self, name: &str, method: &str, request: Bytes, allowed: &[Code]) {
        let path = format!("/etcdserverpb.{method}");
        let call = async |_| {
            let connection = Connection::open(self.server.port()).await;
            connection
                .call(head(&path), request.clone())
                .await
                .status()
                .await
        };
        let codes = join_all((0..CLIENTS).map(call)).await;
        assert!(
            codes.iter().all(|it| allowed.contains(it)),
            "{name}: {codes:?}"
        );
        self.assert_within_limit(name);
    }

    /// Posts JSON, and returns the first line of the response that contains `word`.
    async fn post(&self, route: &str, body: &str, word: &str) -> String {
        let head = format!(
            "POST /v3/{route} HTTP/1.0\r\nHost: x\r\nContent-Length: {}",
            body.len()
        );
        let mut stream = TcpStream::connect(("127.0.0.1", self.server.port()))
            .await
            .unwrap();
        stream
            .write_all(format!("{head}\r\n\r\n{body}").as_bytes())
            .await
            .unwrap();
        let mut lines = BufReader::new(stream).lines();
        loop {
            let line = lines.next_line().await.unwrap().expect(word);
            if line.contains(word) {
                return line;
            }
        }
    }
}

/// The keys under `k/`. Their values compress well, so they grow sixteenfold when they are read.
#[derive(Clone, Copy)]
struct Data {
    keys: usize,
    key_bytes: usize,
    value_bytes: usize,
}

impl Data {
    fn key(self, number: usize) -> String {
        format!("k/{number:0width$}", width = self.key_bytes)
    }

    fn value(self, number: usize) -> Vec<u8> {
        vec![number as u8; self.value_bytes]
    }

    async fn write(self, mut client: Client) {
        let grant = LeaseGrantRequest {
            id: LEASE,
            ttl: 3600,
        };
        client.lease.lease_grant(grant).await.unwrap();
        let at_once = 128.min((1 << 20) / (self.key_bytes + self.value_bytes));
        for first in (0..self.keys).step_by(at_once) {
            let put = |it| Op::RequestPut(leased_put(self.key(it), self.value(it), LEASE));
            client
                .kv
                .txn(txn((first..self.keys).take(at_once).map(put)))
                .await
                .unwrap();
        }
    }

    /// Watches from `start_revision`, and checks every deletion with its previous value.
    async fn expect_deletions(self, server: &Server, start_revision: i64, fragment: bool) {
        let create = RequestUnion::CreateRequest(WatchCreateRequest {
            key: all().key,
            range_end: all().range_end,
            start_revision,
            fragment,
            prev_kv: true,
            ..WatchCreateRequest::default()
        });
        let client = Client::connect(&server.endpoint()).await.unwrap();
        let mut watch = client.watch.max_decoding_message_size(usize::MAX);
        let requests = tokio_stream::once(WatchRequest {
            request_union: Some(create),
        });
        let mut responses = watch.watch(requests).await.unwrap().into_inner();
        let mut deleted = 0;
        while deleted < self.keys {
            let response = responses.message().await.unwrap().unwrap();
            assert!(!response.canceled);
            for previous in response.events.into_iter().filter_map(|it| it.prev_kv) {
                assert!(previous.key == self.key(deleted) && previous.value == self.value(deleted));
                deleted += 1;
            }
            assert!(deleted % self.keys == 0 || fragment && response.fragment);
            assert!(deleted < self.keys || !response.fragment);
        }
    }
}

fn all() -> RangeRequest {
    RangeRequest {
        key: "k/".into(),
        range_end: "k0".into(),
        ..RangeRequest::default()
    }
}

fn delete_all(prev_kv: bool) -> DeleteRangeRequest {
    let RangeRequest { key, range_end, .. } = all();
    DeleteRangeRequest {
        key,
        range_end,
        prev_kv,
    }
}

fn txn(ops: impl IntoIterator<Item = Op>) -> TxnRequest {
    let success = ops
        .into_iter()
        .map(|it| RequestOp { request: Some(it) })
        .collect();
    TxnRequest {
        success,
        ..TxnRequest::default()
    }
}

async fn run_reads(site: &Limited) {
    const DONE: &[Code] = &[Code::Ok];
    const REFUSED: &[Code] = &[Code::ResourceExhausted];
    const EITHER: &[Code] = &[Code::Ok, Code::ResourceExhausted];
    let revision = revision(&site.client).await - 1;
    let sorted = |target: SortTarget| {
        let (sort_target, sort_order) = (target.into(), SortOrder::Descend.into());
        framed(&RangeRequest {
            sort_target,
            sort_order,
            ..all()
        })
    };
    let (list, write) = (
        Op::RequestRange(all()),
        Op::RequestPut(put_request("other", "")),
    );
    let compare = vec![Compare {
        key: all().key,
        range_end: all().range_end,
        target: compare::CompareTarget::Value.into(),
        result: compare::CompareResult::Greater.into(),
        target_union: None,
    }];
    let keys_of_lease = LeaseTimeToLiveRequest {
        id: LEASE,
        keys: true,
    };
    for (name, method, request, allowed) in [
        ("a list", "KV/Range", framed(&all()), EITHER),
        (
            "an old list",
            "KV/Range",
            framed(&RangeRequest { revision, ..all() }),
            EITHER,
        ),
        (
            "a list of keys",
            "KV/Range",
            framed(&RangeRequest {
                keys_only: true,
                ..all()
            }),
            EITHER,
        ),
        (
            "a count",
            "KV/Range",
            framed(&RangeRequest {
                count_only: true,
                ..all()
            }),
            DONE,
        ),
        (
            "a sort by revision",
            "KV/Range",
            sorted(SortTarget::Mod),
            EITHER,
        ),
        (
            "a sort by value",
            "KV/Range",
            sorted(SortTarget::Value),
            EITHER,
        ),
        ("a stream", "KV/RangeStream", framed(&all()), DONE),
        (
            "a list in a read",
            "KV/Txn",
            framed(&txn([list.clone()])),
            EITHER,
        ),
        (
            "a list in a write",
            "KV/Txn",
            framed(&txn([write, list])),
            REFUSED,
        ),
        (
            "a comparison",
            "KV/Txn",
            framed(&TxnRequest { compare, ..txn([]) }),
            DONE,
        ),
        (
            "the keys of a lease",
            "Lease/LeaseTimeToLive",
            framed(&keys_of_lease),
            EITHER,
        ),
        ("all leases", "Lease/LeaseLeases", framed(&()), DONE),
        ("a hash", "Maintenance/Hash", framed(&()), DONE),
        (
            "a hash of the keys",
            "Maintenance/HashKV",
            framed(&()),
            DONE,
        ),
        ("a snapshot", "Maintenance/Snapshot", framed(&()), DONE),
    ] {
        site.call(name, method, request, allowed).await;
    }
    let refused = site.client.kv.clone().delete_range(delete_all(true)).await;
    assert_eq!(refused.unwrap_err().code(), Code::ResourceExhausted);
    site.assert_within_limit("a delete that returns its values");
    let list = |_| site.post("kv/range", r#"{"key":"ay8=","range_end":"azA="}"#, "HTTP");
    for status in join_all((0..CLIENTS).map(list)).await {
        assert!(status.contains("429"), "{status}");
    }
    site.assert_within_limit("a list as JSON");
}

/// Runs everything on `data`, which `delete` must remove in one revision.
async fn run(mut data: Data, delete: impl AsyncFnOnce(Client)) {
    // The clients together ask for more than the limit. With a factor of 8, each of them does, which
    // takes too long on an unoptimized build.
    data.keys *= env_number("KVTOOL_LARGE_DATA_FACTOR", 1);
    let site = Limited::start(&[]).await;
    data.write(site.client.clone()).await;
    run_reads(&site).await;
    let standby = Limited::start(&["--follow", &site.server.endpoint()]).await;
    standby.assert_within_limit("a standby's first copy");

    let deletion = revision(&site.client).await + 1;
    let live =
        join_all([false, false, true].map(|it| data.expect_deletions(&site.server, deletion, it)));
    tokio::join!(live, delete(site.client.clone()));
    site.assert_within_limit("a delete under watchers");
    join_all([false, true].map(|it| data.expect_deletions(&site.server, 1, it))).await;
    site.assert_within_limit("a watch of the whole history");
    let create = format!(
        r#"{{"create_request":{{"key":"ay8=","range_end":"azA=","prev_kv":true,"start_revision":{deletion}}}}}"#
    );
    let line = site.post("watch", &create, "events").await;
    let line: serde_json::Value = serde_json::from_str(&line).unwrap();
    assert_eq!(
        line["result"]["events"].as_array().unwrap().len(),
        data.keys
    );
    site.assert_within_limit("a watch as JSON");

    let copied = retry(async || standby.client.kv.clone().range(all()).await)
        .await
        .into_inner();
    assert_eq!(
        (copied.count, copied.header.unwrap().revision),
        (0, deletion)
    );
    standby.assert_within_limit("a standby's delete");
    note(
        "new copies of the standby",
        &standby.server.logged("making a new copy").to_string(),
    );

    let compact = CompactionRequest {
        revision: deletion,
        physical: true,
    };
    site.client.kv.clone().compact(compact).await.unwrap();
    site.call(
        "a compaction",
        "Maintenance/Defragment",
        framed(&()),
        &[Code::Ok],
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_values_stay_within_the_limit() {
    let data = Data {
        keys: 1000,
        key_bytes: 8,
        value_bytes: 60_000,
    };
    run(data, async |mut client| {
        _ = client.kv.delete_range(delete_all(false)).await.unwrap()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_keys_stay_within_the_limit() {
    let data = Data {
        keys: 30_000,
        key_bytes: 100,
        value_bytes: 900,
    };
    let revoke = LeaseRevokeRequest { id: LEASE };
    run(data, async |mut client| {
        _ = client.lease.lease_revoke(revoke).await.unwrap()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn long_keys_stay_within_the_limit() {
    let data = Data {
        keys: 24_000,
        key_bytes: 1500,
        value_bytes: 1,
    };
    let mut site = Limited::start(&[]).await;
    data.write(site.client.clone()).await;
    site.client
        .kv
        .delete_range(delete_all(false))
        .await
        .unwrap();
    data.expect_deletions(&site.server, 1, true).await;
    site.assert_within_limit("a delete of long keys");
}

/// Only a few of these responses fit in memory together.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn responses_count_until_they_have_been_sent() {
    let site = Limited::start(&[]).await;
    let data = Data {
        keys: 100,
        key_bytes: 8,
        value_bytes: 80_000,
    };
    data.write(site.client.clone()).await;
    let list = framed(&txn([Op::RequestRange(all())]));
    let page = framed(&RangeRequest { limit: 99, ..all() });
    for (method, request) in [("Txn", list), ("Range", page)] {
        // A request that names an encoding does not take the fast path.
        for encoding in [None, Some("identity")] {
            let call = async |_| {
                let mut head = head(&format!("/etcdserverpb.KV/{method}"));
                if let Some(encoding) = encoding {
                    head = head.header("grpc-encoding", encoding);
                }
                let connection = Connection::open(site.server.port()).await;
                let mut call = connection.call(head, request.clone()).await;
                let (first, mut body) = call.first_data().await?;
                let reads = metric(&site.server, r#"kvtool_memory_used_bytes{share="reads"}"#);
                assert!(reads >= (99 * data.value_bytes) as f64, "{method}: {reads}");
                body.flow_control().release_capacity(first.len()).unwrap();
                Ok::<_, Code>(status(body).await)
            };
            let codes = join_all((0..2 * CLIENTS).map(call)).await;
            assert!(codes.contains(&Ok(Code::Ok)), "{method}: {codes:?}");
            site.assert_within_limit(method);
        }
    }
}
