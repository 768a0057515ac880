//! Ten API servers share three servers, while one tenant is flooded, one is restored to an earlier
//! time, and a server is replaced.

use super::*;
use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::cluster::Cluster;
use crate::support::long;
use crate::support::wait::{TIMEOUT, eventually};
use futures_util::future::join_all;
use std::cell::Cell;
use std::time::{Duration, Instant, SystemTime};
use tokio::time::sleep;

const TEST: &str = "tenants_survive_a_flood_a_restore_and_a_replaced_server";
const OBJECTS: &str = "/api/v1/namespaces/default/configmaps";
/// The time after the kill of a server in which requests may fail.
const ELECTION: Duration = Duration::from_secs(10);

struct Fleet {
    authority: CertificateAuthority,
    root: tempfile::TempDir,
    /// The client and peer port of each server.
    ports: [[u16; 2]; 3],
    fdb: Option<Cluster>,
}

impl Fleet {
    /// Issues a certificate, and returns `flags` with the paths of it, its key and the CA.
    fn certificate(&self, name: &str, flags: [&str; 3]) -> [String; 3] {
        let directory = tempfile::tempdir_in(&self.root).unwrap().keep();
        let issued = self.authority.issue_to(name, &["localhost"], 1);
        let tls = self.authority.write_files(&directory, issued);
        let paths = [tls.certificate, tls.key, tls.authority];
        std::array::from_fn(|at| format!("--{}={}", flags[at], paths[at].display()))
    }

    fn endpoints(&self) -> String {
        self.ports
            .map(|[port, _]| format!("https://localhost:{port}"))
            .join(",")
    }

    fn peer_url(&self, number: usize) -> String {
        format!("http://127.0.0.1:{}", self.ports[number][1])
    }

    /// Starts a server with an empty disk.
    fn serve(&self, number: usize, state: &str) -> Server {
        let (mut command, port) = (support::kvtool(), self.ports[number][0]);
        command.args([
            "serve",
            "--instance-from=client-cert",
            "--instances-operators=operator",
        ]);
        command.args(self.certificate("server", ["cert-file", "key-file", "trusted-ca-file"]));
        command.arg(format!("--name=m{number}"));
        command.arg(format!("--listen-client-urls=https://localhost:{port}"));
        if let Some(fdb) = &self.fdb {
            command
                .args(["--store=fdb", "--fdb-cluster-file"])
                .arg(fdb.file());
        } else {
            let all = [0, 1, 2].map(|it| format!("m{it}={}", self.peer_url(it)));
            command.args([
                "--initial-cluster",
                &all.join(","),
                "--initial-cluster-state",
                state,
            ]);
            command.args(["--listen-peer-urls", &self.peer_url(number), "--data-dir"]);
            command.arg(tempfile::tempdir_in(&self.root).unwrap().keep());
        }
        Server::launch(command, ([127, 0, 0, 1], port).into())
    }

    fn operator(&self, arguments: &str) -> Command {
        let mut command = support::kvtool();
        command.args(arguments.split(' ')).current_dir(&self.root);
        command.args(self.certificate("operator", ["cert", "key", "cacert"]));
        command.env("KVTOOL_ENDPOINTS", self.endpoints());
        command
    }

    /// Repeats a command until it succeeds, and returns its output.
    async fn operate(&self, arguments: &str) -> String {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let mut command = self.operator(arguments);
            let running = tokio::task::spawn_blocking(move || command.output().unwrap());
            let output = running.await.unwrap();
            if output.status.success() {
                return String::from_utf8(output.stdout).unwrap();
            }
            assert!(Instant::now() < deadline, "{arguments}: {output:?}");
            sleep(Duration::from_secs(1)).await;
        }
    }

    /// Kills the leader, and starts a server with an empty disk in its place.
    async fn replace_leader(&self, servers: &mut [Server], killed: &Cell<Option<Instant>>) {
        let status: Value = serde_json::from_str(&self.operate("status -ojson").await).unwrap();
        let mut endpoints = status.as_array().unwrap().iter();
        let number = endpoints.position(|it| it["leader"] == true).unwrap();
        killed.set(Some(Instant::now()));
        servers[number].kill();
        if self.fdb.is_none() {
            let id = status[number]["member_id"].as_str().unwrap();
            self.operate(&format!("member remove {id}")).await;
            let url = self.peer_url(number);
            self.operate(&format!("member add m{number} --peer-urls={url}"))
                .await;
        }
        servers[number] = self.serve(number, "existing");
        self.operate("status").await;
    }
}

/// Returns the names of the objects that this test has created.
async fn created(api: &Apiserver) -> BTreeSet<String> {
    let list = api.get(OBJECTS).await.body;
    let names = if list["items"].is_array() {
        names(&list)
    } else {
        Vec::new()
    };
    names.into_iter().filter(|it| it.starts_with('t')).collect()
}

/// Creates objects until `is_over`, and checks them. Returns the times of the failed requests.
async fn work(tenant: usize, api: &Apiserver, is_over: &Cell<bool>) -> (usize, Vec<Instant>) {
    let (mut acknowledged, mut failed) = (BTreeSet::new(), Vec::new());
    let mut watch = api.watch(&format!("{OBJECTS}?watch=true")).await;
    while !is_over.get() {
        let (name, begun) = (
            format!("t{tenant}-{}", acknowledged.len() + failed.len()),
            Instant::now(),
        );
        match api.create(OBJECTS, map(&name, "value")).await.status {
            201 => _ = acknowledged.insert(name),
            _ => failed.push(begun),
        }
        sleep(Duration::from_millis(200)).await;
    }
    let (found, own) = (created(api).await, format!("t{tenant}-"));
    assert!(found.is_superset(&acknowledged) && found.iter().all(|it| it.starts_with(&own)));
    let mut unseen = found;
    while !unseen.is_empty() {
        let event = watch.next().await.expect("the watch continues");
        assert!(
            unseen.remove(event["object"]["metadata"]["name"].as_str().unwrap()),
            "{event}"
        );
    }
    (acknowledged.len(), failed)
}

#[tokio::test]
async fn tenants_survive_a_flood_a_restore_and_a_replaced_server() {
    // Beside other tests, the new server can lack the CPU time to respond to its peers.
    crate::support::needs("all cores");
    if !long() {
        return skip(TEST, "it takes minutes; set KVTOOL_TEST_LONG=1");
    }
    let Some(program) = apiserver::find() else {
        return skip(TEST, "there is no kube-apiserver");
    };
    let fleet = Fleet {
        authority: CertificateAuthority::new(),
        root: tempfile::tempdir().unwrap(),
        ports: [(); 3].map(|()| [free_port(), free_port()]),
        fdb: (crate::support::server::test_store() == "fdb").then(|| Cluster::own(TEST).unwrap()),
    };
    let mut servers = [0, 1, 2].map(|number| fleet.serve(number, "new"));
    let mut apis = Vec::new();
    for name in (0..10).map(|number| format!("t{number}")) {
        let tls = fleet.certificate(&name, ["etcd-certfile", "etcd-keyfile", "etcd-cafile"]);
        let usual = [
            "--etcd-compaction-interval=5m",
            "--etcd-db-metric-poll-interval=30s",
        ];
        let flags = Vec::from_iter(tls.iter().map(String::as_str).chain(usual));
        let directory = fleet.root.path().join(name);
        apis.push(
            Apiserver::start(&program, &directory, &fleet.endpoints(), &flags)
                .await
                .0,
        );
    }
    let background = |line| Server::run(fleet.operator(line), ([127, 0, 0, 1], 0).into());
    let _backup = background("backup run archive --all-tenants");
    eventually("the first backup", async || {
        let mut list = support::kvtool();
        list.args(["backup", "list", "archive", "--tenant=t1"]);
        let listed = list.current_dir(&fleet.root).output().unwrap();
        listed.status.success()
    })
    .await;
    let (is_over, killed) = (Cell::new(false), Cell::new(None));
    let disturbing = async {
        let _flood = background("bench put --tenant=t0 --clients=64 --duration=1h");
        apis[1]
            .create(OBJECTS, map("t1-good", "value"))
            .await
            .expect(201);
        let at = humantime::format_rfc3339_millis(SystemTime::now() + Duration::from_secs(8));
        sleep(Duration::from_secs(10)).await;
        apis[1]
            .create(OBJECTS, map("t1-mistake", "value"))
            .await
            .expect(201);
        fleet
            .operate(&format!(
                "instance restore t1 --backup=archive --at={at} --replace"
            ))
            .await;
        // With this parameter, the API server responds from its cache.
        eventually("the API server reloads", async || {
            let cached = apis[1].get(&format!("{OBJECTS}?resourceVersion=0")).await;
            cached.status == 200 && names(&cached.body) == ["t1-good"]
        })
        .await;
        fleet.replace_leader(&mut servers, &killed).await;
        // The tenants go on beyond the time in which their requests may fail.
        let end = killed.get().unwrap() + ELECTION;
        sleep(end.saturating_duration_since(Instant::now()) + Duration::from_secs(3)).await;
        is_over.set(true);
    };
    let others = apis.iter().enumerate().skip(2);
    let working = join_all(others.map(|(tenant, api)| work(tenant, api, &is_over)));
    let ((), results) = tokio::join!(disturbing, working);
    // A request that began shortly before the kill can fail too.
    let election = killed.get().unwrap() - Duration::from_secs(2)..killed.get().unwrap() + ELECTION;
    for (writes, failed) in results {
        note(TEST, &format!("{writes} writes, {} failed", failed.len()));
        assert!(
            writes > 10 && failed.iter().all(|at| election.contains(at)),
            "{failed:?} {election:?}"
        );
    }
    assert_eq!(Vec::from_iter(created(&apis[1]).await), ["t1-good"]);
}
