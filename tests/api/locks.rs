//! Sends the same lock and election calls to kvtool and, if one is installed, a real etcd, and
//! compares the responses.

use crate::support::client::Client;
use crate::support::server::{Etcd, Program, Server};
use crate::support::skip;
use crate::support::wait::{POLL_INTERVAL, TIMEOUT};
use kvtool::pb::etcdserverpb::{LeaseGrantRequest, LeaseRevokeRequest, RangeRequest};
use kvtool::pb::mvccpb::KeyValue;
use kvtool::pb::v3electionpb::election_client::ElectionClient;
use kvtool::pb::v3electionpb::*;
use kvtool::pb::v3lockpb::lock_client::LockClient;
use kvtool::pb::v3lockpb::*;
use std::fmt::Debug;
use std::time::Duration;
use tonic::Status;
use tonic::transport::{Channel, Endpoint};

/// A call without a response after this long is considered blocked.
const WAITS: Duration = Duration::from_millis(300);

/// Clients of one server, and a transcript of its responses.
struct Script {
    client: Client,
    locks: LockClient<Channel>,
    elections: ElectionClient<Channel>,
    transcript: Vec<String>,
}

impl Script {
    async fn new(endpoint: String) -> Self {
        let endpoint = Endpoint::from_shared(endpoint).expect("a URL");
        let channel = endpoint.connect().await.expect("a server");
        Self {
            client: Client::over(channel.clone()),
            locks: LockClient::new(channel.clone()),
            elections: ElectionClient::new(channel),
            transcript: Vec::new(),
        }
    }

    fn record(&mut self, what: &str, response: Result<impl Debug, Status>) {
        self.transcript.push(match response {
            Ok(response) => format!("{what}: {response:?}"),
            Err(status) => format!("{what}: {:?} {}", status.code(), status.message()),
        });
    }

    async fn grant(&mut self, ids: &[i64]) {
        for &id in ids {
            let granted = self
                .client
                .lease
                .lease_grant(LeaseGrantRequest { ttl: 600, id });
            granted.await.expect("a lease");
        }
    }

    async fn revoke(&mut self, id: i64) {
        let revoked = self.client.lease.lease_revoke(LeaseRevokeRequest { id });
        revoked.await.expect("a lease");
    }

    /// Waits until exactly `count` keys exist, and returns them.
    async fn keys(&mut self, count: usize) -> Vec<KeyValue> {
        for _ in 0..1000 {
            let everything = RangeRequest {
                key: "\0".into(),
                range_end: "\0".into(),
                ..RangeRequest::default()
            };
            let found = self.client.kv.range(everything).await.expect("a response");
            let kvs = found.into_inner().kvs;
            if kvs.len() == count {
                return kvs;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        panic!("there are never {count} keys");
    }

    fn lock(&self, name: &'static str, lease: i64) -> Waiting<LockResponse> {
        let (mut locks, name) = (self.locks.clone(), name.into());
        let locked = async move { locks.lock(LockRequest { name, lease }).await };
        Waiting(tokio::spawn(async {
            locked.await.map(tonic::Response::into_inner)
        }))
    }

    fn campaign(&self, lease: i64, value: &'static str) -> Waiting<CampaignResponse> {
        let mut elections = self.elections.clone();
        let request = CampaignRequest {
            name: "e".into(),
            lease,
            value: value.into(),
        };
        let elected = async move { elections.campaign(request).await };
        Waiting(tokio::spawn(async {
            elected.await.map(tonic::Response::into_inner)
        }))
    }

    async fn locks(&mut self) {
        self.grant(&[1, 2, 3, 4]).await;
        let response = self.lock("l", 1).response().await.map(without_ids_lock);
        self.record("lock", response);
        let response = self.lock("l", 1).response().await.map(without_ids_lock);
        self.record("lock again", response);
        let mut second = self.lock("l", 2);
        self.keys(2).await;
        let mut third = self.lock("l", 3);
        self.keys(3).await;
        assert!(second.waits().await && third.waits().await);
        // A cancelled waiter leaves no key behind.
        second.cancel();
        let kvs = self.keys(2).await;
        self.transcript.push(format!("{kvs:?}"));
        let mut fourth = self.lock("l", 4);
        self.keys(3).await;
        let unlock = UnlockRequest { key: "l/1".into() };
        let response = self.locks.unlock(unlock).await.map(revision_of_unlock);
        self.record("unlock", response);
        let response = third.response().await.map(without_ids_lock);
        self.record("third", response);
        assert!(fourth.waits().await);
        self.revoke(4).await;
        self.revoke(3).await;
        let response = fourth.response().await;
        self.record("without its lease", response);
        let response = self.lock("l", 77).response().await;
        self.record("without a lease", response);
        // With lease 0, the server grants a lease itself.
        let response = self.lock("own", 0).response().await.expect("a lock");
        let kvs = self.keys(1).await;
        assert_eq!(response.key, format!("own/{:x}", kvs[0].lease));
        let own = kvs[0].lease;
        self.revoke(own).await;
        let unlock = UnlockRequest { key: "l/9".into() };
        let response = self.locks.unlock(unlock).await.map(revision_of_unlock);
        self.record("unlock nothing", response);
    }

    async fn elections(&mut self) {
        self.grant(&[11, 12, 13]).await;
        let ask = |name: &str| LeaderRequest {
            name: name.to_owned().into(),
        };
        let response = self.elections.leader(ask("e")).await;
        self.record("no leader", response.map(|_| ()));
        // etcd does not respond until there is a leader.
        let mut elections = self.elections.clone();
        let observed = tokio::spawn(async move { elections.observe(ask("e")).await });
        let elected = self.campaign(11, "a").response().await.map(without_ids);
        self.record("elected", elected);
        let observed = observed.await.expect("no panic");
        let mut observed = observed.expect("a stream").into_inner();
        let first = observed.message().await.map(|leader| leader.map(leader_of));
        self.record("observed", first);
        let again = self.campaign(11, "b").response().await.map(without_ids);
        self.record("again", again);
        let second = observed.message().await.map(|leader| leader.map(leader_of));
        self.record("observed", second);
        let mut next = self.campaign(12, "c");
        self.keys(2).await;
        let mut gone = self.campaign(13, "d");
        self.keys(3).await;
        assert!(next.waits().await);
        gone.cancel();
        self.keys(2).await;
        let key = |key: &str, rev, lease| {
            Some(LeaderKey {
                name: "e".into(),
                key: key.to_owned().into(),
                rev,
                lease,
            })
        };
        let leader = self
            .elections
            .leader(ask("e"))
            .await
            .map(|leader| leader.into_inner());
        let rev = leader.as_ref().map_or(0, |leader| {
            leader.kv.as_ref().map_or(0, |kv| kv.create_revision)
        });
        self.record("leader", leader.map(leader_of));
        for (what, leader) in [
            ("proclaim", key("e/b", rev, 11)),
            ("proclaim without lead", key("e/b", rev + 1, 11)),
            ("proclaim with another's lease", key("e/b", rev, 77)),
            ("proclaim nothing", None),
        ] {
            let value = what.into();
            let response = self
                .elections
                .proclaim(ProclaimRequest { leader, value })
                .await;
            let response =
                response.map(|response| response.into_inner().header.map(|header| header.revision));
            self.record(what, response);
        }
        let third = observed.message().await.map(|leader| leader.map(leader_of));
        self.record("observed", third);
        for (what, leader) in [
            ("resign without lead", key("e/b", rev + 1, 11)),
            ("resign", key("e/b", rev, 11)),
            ("resign nothing", None),
        ] {
            let response = self.elections.resign(ResignRequest { leader }).await;
            let response =
                response.map(|response| response.into_inner().header.map(|header| header.revision));
            self.record(what, response);
        }
        let elected = next.response().await.map(without_ids);
        self.record("next", elected);
        let fourth = observed.message().await.map(|leader| leader.map(leader_of));
        self.record("observed", fourth);
        let response = self.campaign(77, "x").response().await.map(without_ids);
        self.record("without a lease", response);
    }
}

fn without_ids_lock(response: LockResponse) -> (Option<i64>, bytes::Bytes) {
    (response.header.map(|header| header.revision), response.key)
}

fn revision_of_unlock(response: tonic::Response<UnlockResponse>) -> Option<i64> {
    response.into_inner().header.map(|header| header.revision)
}

fn without_ids(response: CampaignResponse) -> (Option<i64>, Option<LeaderKey>) {
    (
        response.header.map(|header| header.revision),
        response.leader,
    )
}

fn leader_of(response: LeaderResponse) -> (Option<i64>, Option<KeyValue>) {
    (response.header.map(|header| header.revision), response.kv)
}

/// A lock or campaign call that may block, running in its own task.
struct Waiting<T>(tokio::task::JoinHandle<Result<T, Status>>);

impl<T> Waiting<T> {
    async fn waits(&mut self) -> bool {
        tokio::time::timeout(WAITS, &mut self.0).await.is_err()
    }

    async fn response(&mut self) -> Result<T, Status> {
        let response = tokio::time::timeout(TIMEOUT, &mut self.0).await;
        response.expect("in time").expect("no panic")
    }

    fn cancel(&mut self) {
        self.0.abort();
    }
}

async fn run_script(program: &Program) -> Vec<String> {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let server = Server::start(program, directory.path(), &[]);
    let mut script = Script::new(server.endpoint()).await;
    script.locks().await;
    script.elections().await;
    script.transcript
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn locks_and_elections_match_etcd() {
    crate::support::repeat_on(&["fdb"]);
    let found = run_script(&Program::subject()).await;
    let has_line = |line: &str| found.iter().any(|entry| entry == line);
    assert!(
        has_line("without its lease: Unknown mutex: session is expired"),
        "{found:#?}"
    );
    assert!(
        has_line("no leader: Unknown election: no leader"),
        "{found:#?}"
    );
    match Etcd::find().filter(|etcd| etcd.version >= (3, 7)) {
        None => skip("locks_and_elections_match_etcd", "no etcd to compare with"),
        Some(etcd) => assert_eq!(found, run_script(&Program::Etcd(etcd)).await),
    }
}
