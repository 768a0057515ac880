//! Tests, on every backend, that two tenants of one server cannot see each other and have
//! independent limits, and that `kvtool instance` manages those limits.
#![allow(clippy::unwrap_used)]

mod compression;
mod coverage;
mod dumps;
#[cfg(feature = "backup")]
mod generations;
mod kamaji;
mod killed;
mod migration;
mod operators;
mod owners;
mod recovery;
mod rollback;
mod switch;

pub use operators::methods;

use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::client::{Client, get};
use crate::support::cluster::Cluster;
use crate::support::keyspace::put_request;
use crate::support::server::{Server, free_port};
use crate::support::sync_fault::SyncFault;
use crate::support::three_members::Trio;
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Output};
use std::time::Duration;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};
use tonic::{Code, Status};

/// One tenant's quota, and a value size of which only a few fit in it.
const QUOTA_BYTES: usize = 128 << 10;
const VALUE_BYTES: usize = 8 << 10;
/// The write rate limit of tenants without their own. These tests never reach it.
const DEFAULT_WRITE_BYTES: u64 = 1 << 30;
/// A value that only one tenant writes.
const SECRET: &str = "what the other must not see";

/// A multi-tenant server and the CA for its tenants' certificates.
struct TenantServer {
    authority: CertificateAuthority,
    directory: tempfile::TempDir,
    store: Vec<String>,
    /// The value of `--instance-from`.
    rule: &'static str,
    /// A random suffix that makes instance names unique in a shared store.
    mark: u32,
    port: u16,
    watched: u16,
    server: Option<Server>,
}

impl TenantServer {
    /// Starts one server per available backend.
    fn all(test: &str) -> Vec<Self> {
        let flag = |store: &str| vec![format!("--store={store}")];
        let mut stores: Vec<_> = ["memory", "local", "raft"].map(flag).into();
        if let Some(cluster) = Cluster::get(test) {
            let file = format!("--fdb-cluster-file={}", cluster.file().display());
            stores.push(vec!["--store=fdb".to_owned(), file]);
        }
        stores.into_iter().map(Self::on).collect()
    }

    /// Starts a server on Raft and one on FoundationDB. Each has a store of its own.
    fn apart(test: &str, flags: &[&str]) -> Vec<(Self, Option<Cluster>)> {
        let start = |store: &[&str]| {
            Self::on(
                [store, flags]
                    .concat()
                    .into_iter()
                    .map(str::to_owned)
                    .collect(),
            )
        };
        let peers = format!("--listen-peer-urls=http://127.0.0.1:{}", free_port());
        let mut sites = vec![(start(&["--store=raft", &peers]), None)];
        if let Some(cluster) = Cluster::own(test) {
            let file = format!("--fdb-cluster-file={}", cluster.file().display());
            sites.push((start(&["--store=fdb", &file]), Some(cluster)));
        }
        sites
    }

    fn on(store: Vec<String>) -> Self {
        let mut site = Self::stopped(store);
        site.start();
        site
    }

    fn stopped(store: Vec<String>) -> Self {
        Self {
            authority: CertificateAuthority::new(),
            directory: tempfile::tempdir().unwrap(),
            store,
            rule: "client-cert:san-dns",
            mark: rand::random(),
            port: free_port(),
            watched: free_port(),
            server: None,
        }
    }

    fn start(&mut self) {
        self.start_as(&self.name("own"));
    }

    fn start_as(&mut self, own_instance: &str) {
        let path = self.directory.path();
        let files = self.authority.issue_files(path);
        let flag = |name: &str, path: &Path| format!("--{name}={}", path.display());
        let mut command = support::kvtool();
        command.arg("serve").args(&self.store).args([
            format!("--instance={own_instance}"),
            format!("--instance-from={}", self.rule),
            "--instances-operators=other,operator".to_owned(),
            format!("--instances-write-bytes={DEFAULT_WRITE_BYTES}"),
            flag("cert-file", &files.certificate),
            flag("key-file", &files.key),
            flag("trusted-ca-file", &files.authority),
            format!("--listen-client-urls=https://127.0.0.1:{}", self.port),
            format!("--listen-metrics-urls=http://127.0.0.1:{}", self.watched),
            format!("--listen-control-urls={}", self.control()),
        ]);
        if self.is_on("local") || self.is_on("raft") {
            command.arg(flag("data-dir", &path.join("data")));
        }
        self.server = Some(Server::launch(command, ([127, 0, 0, 1], self.port).into()));
    }

    fn is_on(&self, store: &str) -> bool {
        self.store[0] == format!("--store={store}")
    }

    fn control(&self) -> String {
        let socket = self.directory.path().join("control.sock");
        format!("unix://{}", socket.display())
    }

    fn name(&self, tenant: &str) -> String {
        format!("{tenant}-{}", self.mark)
    }

    async fn client(&self, tenant: &str) -> Client {
        Client::over(self.channel(tenant).await)
    }

    /// Returns a command that connects with an operator's certificate.
    fn operator(&self, arguments: &[&str]) -> Command {
        let directory = self.directory.path().join("operator");
        if std::fs::create_dir(&directory).is_ok() {
            let (certificate, key) =
                self.authority
                    .issue_to(self.common_name("operator"), &["operator"], 2);
            for (file, text) in [
                ("ca", self.authority.pem()),
                ("cert", certificate),
                ("key", key),
            ] {
                std::fs::write(directory.join(file), text).unwrap();
            }
        }
        let mut command = support::kvtool();
        command.args(arguments).current_dir(directory);
        command.env(
            "KVTOOL_ENDPOINTS",
            format!("https://localhost:{}", self.port),
        );
        command.envs([
            ("KVTOOL_CACERT", "ca"),
            ("KVTOOL_CERT", "cert"),
            ("KVTOOL_KEY", "key"),
        ]);
        command
            .env("KVTOOL_COMMAND_TIMEOUT", "60s")
            .env("KVTOOL_DIAL_TIMEOUT", "60s");
        command
    }

    /// Runs a command as an operator, checks its exit code, and returns its output and its errors.
    #[track_caller]
    fn operate(&self, arguments: &[&str], code: i32) -> (String, String) {
        let output = self.operator(arguments).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        let texts = (text(output.stdout), text(output.stderr));
        assert_eq!(output.status.code(), Some(code), "{arguments:?}: {texts:?}");
        texts
    }

    /// Returns the operator's view of one instance.
    fn listed(&self, tenant: &str) -> Value {
        let (output, _) = self.operate(&["instance", "list", "-ojson"], 0);
        let listed: Value = serde_json::from_str(&output).unwrap();
        let mut instances = listed["instances"].as_array().unwrap().iter();
        instances
            .find(|it| it["name"] == self.name(tenant))
            .cloned()
            .unwrap_or_default()
    }

    async fn channel(&self, tenant: &str) -> Channel {
        self.channel_as(&self.name(tenant), &self.authority).await
    }

    /// Only the field that selects the instance has its name.
    fn common_name<'a>(&self, name: &'a str) -> &'a str {
        if self.rule == "kamaji" {
            name
        } else {
            "anybody"
        }
    }

    async fn channel_as(&self, name: &str, issuer: &CertificateAuthority) -> Channel {
        let (certificate, key) = issuer.issue_to(self.common_name(name), &[name], 1);
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(self.authority.pem()))
            .identity(Identity::from_pem(certificate, key));
        let endpoint = format!("https://localhost:{}", self.port);
        let endpoint = Endpoint::from_shared(endpoint).unwrap();
        endpoint.tls_config(tls).unwrap().connect().await.unwrap()
    }

    /// Runs `kvtool instance`.
    fn run(&self, arguments: &[&str]) -> Output {
        let mut command = support::kvtool();
        command.arg("instance").args(arguments);
        command.env("KVTOOL_CONTROL_URL", self.control());
        command.output().unwrap()
    }

    /// Runs `kvtool instance`, asserts that it succeeds and returns its JSON output.
    fn run_json(&self, arguments: &[&str]) -> Value {
        let output = self.run(&[arguments, &["-o", "json"]].concat());
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(0), "{arguments:?}: {errors}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    /// Returns a tenant's value of a metric.
    async fn counted(&self, metric: &str, tenant: &str) -> Option<f64> {
        let page = get(self.watched, "/metrics").await;
        let begin = format!("{metric}{{instance_name=\"{}\"}} ", self.name(tenant));
        let line = page.lines().find(|line| line.starts_with(&begin))?;
        line[begin.len()..].parse().ok()
    }
}

fn everything() -> RangeRequest {
    RangeRequest {
        key: "\0".into(),
        range_end: "\0".into(),
        ..RangeRequest::default()
    }
}

/// Returns an incompressible value.
fn value() -> Vec<u8> {
    std::iter::repeat_with(rand::random)
        .take(VALUE_BYTES)
        .collect()
}

/// Writes up to `most` values. Returns the number of successful writes and the first error.
async fn fill(client: &mut Client, most: usize) -> (usize, Option<Status>) {
    for done in 0..most {
        let written = client
            .kv
            .put(put_request(format!("fill/{done}"), value()))
            .await;
        if let Err(status) = written {
            return (done, Some(status));
        }
    }
    (most, None)
}

#[tokio::test]
async fn tenants_cannot_see_each_other() {
    for site in TenantServer::all("tenants_cannot_see_each_other") {
        let (mut one, mut two) = (site.client("one").await, site.client("two").await);
        let create = RequestUnion::CreateRequest(WatchCreateRequest {
            key: "\0".into(),
            range_end: "\0".into(),
            start_revision: 1,
            prev_kv: true,
            ..WatchCreateRequest::default()
        });
        let create = WatchRequest {
            request_union: Some(create),
        };
        let (requests, receiver) = tokio::sync::mpsc::channel(1);
        requests.send(create).await.unwrap();
        let receiver = tokio_stream::wrappers::ReceiverStream::new(receiver);
        let watched = two.watch.watch(receiver).await.unwrap();
        let mut watched = watched.into_inner();
        assert!(watched.message().await.unwrap().unwrap().created);

        for number in 0..20 {
            let secret = put_request(format!("secret/{number}"), SECRET);
            one.kv.put(secret).await.unwrap();
        }
        let written = two.kv.put(put_request("own", "own")).await.unwrap();
        assert_eq!(written.into_inner().header.unwrap().revision, 2);
        let events = watched.message().await.unwrap().unwrap().events;
        let keys: Vec<_> = events
            .iter()
            .map(|event| &event.kv.as_ref().unwrap().key)
            .collect();
        assert_eq!(keys, ["own"]);

        let count = RangeRequest {
            count_only: true,
            ..everything()
        };
        for (client, keys) in [(&mut one, 20), (&mut two, 1)] {
            let counted = client.kv.range(count.clone()).await.unwrap();
            assert_eq!(counted.into_inner().count, keys);
        }
        let hash = |revision| HashKvRequest { revision };
        let hashed = two.maintenance.hash_kv(hash(0)).await.unwrap();
        assert_eq!(hashed.into_inner().hash_revision, 2);
        // A tenant's snapshot contains only its own keys.
        let mut sizes = Vec::new();
        for (client, is_secret) in [(&mut one, true), (&mut two, false)] {
            let snapshot = client.maintenance.snapshot(SnapshotRequest {}).await;
            let mut snapshot = snapshot.unwrap().into_inner();
            let mut file = Vec::new();
            while let Some(chunk) = snapshot.message().await.unwrap() {
                file.extend(chunk.blob);
            }
            let secret = SECRET.as_bytes();
            let found = file.windows(secret.len()).any(|bytes| bytes == secret);
            assert_eq!(found, is_secret);
            let status = client.maintenance.status(StatusRequest {}).await.unwrap();
            sizes.push(status.into_inner().db_size);
        }
        assert!(sizes.iter().all(|size| *size > 0), "{sizes:?}");
        if !site.is_on("fdb") {
            assert!(sizes[0] > sizes[1], "each has its own size: {sizes:?}");
        }
        let compact = CompactionRequest {
            revision: 10,
            physical: true,
        };
        one.kv.compact(compact).await.unwrap();
        let old = RangeRequest {
            revision: 1,
            ..everything()
        };
        two.kv.range(old).await.unwrap();
    }
}

/// Asserts that `docs/reference/metrics.md` lists exactly the tenant metrics on `page`.
fn documented(page: &str) {
    let named = |text: &str, begin: &str| -> BTreeSet<String> {
        let lines = text.lines().filter_map(|line| line.strip_prefix(begin));
        let names = lines.filter_map(|rest| Some(rest.split(['`', ' ']).next()?.to_owned()));
        names
            .filter(|name| name.starts_with("kvtool_instance"))
            .collect()
    };
    let manual = named(include_str!("../../../docs/reference/metrics.md"), "| `");
    assert_eq!(named(page, "# TYPE "), manual);
}

#[tokio::test]
async fn tenant_limits_are_independent() {
    for mut site in TenantServer::all("tenant_limits_are_independent") {
        let (name, other) = (site.name("one"), site.name("two"));
        let quota = QUOTA_BYTES.to_string();
        site.run_json(&["create", &name, "--size", &quota]);
        let (mut one, mut two) = (site.client("one").await, site.client("two").await);
        // The first request creates an instance that does not exist yet.
        two.kv.range(everything()).await.unwrap();
        // FoundationDB's size estimate is too coarse for such a small quota.
        if !site.is_on("fdb") {
            let (done, status) = fill(&mut one, 100).await;
            let status = status.expect("it is full at last");
            assert_eq!(status.code(), Code::ResourceExhausted);
            assert_eq!(
                status.message(),
                "etcdserver: mvcc: database space exceeded"
            );
            let most = QUOTA_BYTES / VALUE_BYTES;
            assert!((most / 4..=most).contains(&done), "{done} of {most}");
            // The other tenant shares the disk but has no quota.
            assert_eq!(fill(&mut two, most).await.0, most);
            let refused = site.counted("kvtool_instance_refused_space_total", "one");
            assert!(refused.await >= Some(1.0));
            // A rejection based on an estimate raises no alarm. That follows once the size is
            // measured.
            let mut status = StatusResponse::default();
            eventually("the alarm is raised", async || {
                let refused = one.kv.put(put_request("more", value())).await;
                assert_eq!(refused.unwrap_err().code(), Code::ResourceExhausted);
                let report = one.maintenance.status(StatusRequest {}).await;
                status = report.unwrap().into_inner();
                !status.errors.is_empty()
            })
            .await;
            assert_eq!(status.db_size_quota, QUOTA_BYTES as i64);
            assert!(status.db_size <= QUOTA_BYTES as i64 + 4096, "{status:?}");
            assert!(status.errors[0].contains("NOSPACE"), "{:?}", status.errors);
            let of_two = two.maintenance.status(StatusRequest {}).await.unwrap();
            assert!(of_two.into_inner().errors.is_empty());
            assert_eq!(site.listed("one")["alarms"][0], "NOSPACE");
            assert!(site.listed("two")["alarms"][0].is_null());
            let named = format!("the tenant {name} has the alarm NOSPACE");
            assert!(site.operate(&["status", "--check"], 3).0.contains(&named));
            site.operate(&["status", "--check", "--own-keyspace"], 0);
            assert!(
                site.operate(&["top", "--interval=100ms"], 0)
                    .0
                    .contains(&named)
            );
            // Writes succeed again after deleting and compacting, since the alarm ends by itself.
            let delete = DeleteRangeRequest {
                key: "\0".into(),
                range_end: "\0".into(),
                ..DeleteRangeRequest::default()
            };
            one.kv.delete_range(delete).await.unwrap();
            let now = one.kv.range(everything()).await.unwrap().into_inner();
            let compact = CompactionRequest {
                revision: now.header.unwrap().revision,
                physical: true,
            };
            one.kv.compact(compact).await.unwrap();
            eventually("there is room again", async || {
                one.kv.put(put_request("again", value())).await.is_ok()
            })
            .await;
        }

        // Set a rate limit for the other tenant, which the running server applies shortly.
        site.run_json(&["quota", &other, "--requests", "5"]);
        let mut refusal = None;
        eventually("too many requests", async || {
            refusal = two.kv.range(everything()).await.err();
            refusal.is_some()
        })
        .await;
        let status = refusal.unwrap();
        assert_eq!(status.message(), "etcdserver: too many requests");
        for _ in 0..50 {
            one.kv.range(everything()).await.unwrap();
        }
        let refused = "kvtool_instance_refused_rate_total";
        assert!(site.counted(refused, "two").await >= Some(1.0));
        assert_eq!(site.counted(refused, "one").await, Some(0.0));
        documented(&get(site.watched, "/metrics").await);
        // Keep-alives are not rate limited, so no lease is lost.
        let keep_alive = LeaseKeepAliveRequest { id: 77 };
        for _ in 0..20 {
            let kept = two
                .lease
                .lease_keep_alive(tokio_stream::iter([keep_alive]))
                .await;
            let kept = kept.unwrap().into_inner().message().await.unwrap();
            assert_eq!(kept.unwrap().ttl, 0, "the lease does not exist");
        }
        // Byte rate limit: a large write is admitted, and later writes pay for it.
        site.run_json(&["quota", &other, "--requests", "none", "--write-bytes", "64"]);
        // Send a larger burst than the previous limit allowed.
        eventually("the former bound is gone", async || {
            for _ in 0..20 {
                if two.kv.range(everything()).await.is_err() {
                    return false;
                }
            }
            true
        })
        .await;
        let large = two.kv.put(put_request("large", value())).await;
        large.expect("one is let in, however large");
        let refused = two.kv.put(put_request("small", Vec::new())).await;
        assert_eq!(
            refused.unwrap_err().message(),
            "etcdserver: too many requests"
        );
        two.kv.range(everything()).await.expect("reads go on");

        if site.is_on("memory") {
            continue;
        }
        // Limits are stored with the instance.
        drop((one, two));
        assert!(site.server.take().unwrap().terminate().success());
        site.start();
        let report = site.run_json(&["list"]);
        let rows = report["instances"].as_array().unwrap();
        let row = |name: &str| rows.iter().find(|row| row["name"] == name).unwrap();
        assert_eq!(row(&name)["quota_bytes"], QUOTA_BYTES);
        assert_eq!(row(&name)["open"], false);
        assert!(row(&name)["size_bytes"].as_u64() > Some(0), "{report}");
        assert_eq!(row(&other)["requests_per_second"], Value::Null);
        assert_eq!(row(&other)["write_bytes_per_second"], 64);
    }
}

#[tokio::test]
async fn instances_are_created_listed_and_deleted() {
    for site in TenantServer::all("instances_are_created_listed_and_deleted") {
        let (one, own) = (site.name("one"), site.name("own"));
        let code = |arguments: &[&str]| site.run(arguments).status.code();
        let made = site.run_json(&["create", &one, "--requests", "1000"]);
        assert_eq!(made["instances"][0]["requests_per_second"], 1000);
        assert_eq!(made["instances"][0]["revision"], Value::Null);
        assert_eq!(code(&["create", &one]), Some(4), "there is one");
        for no_name in ["", &"n".repeat(256)] {
            let refused = site.run(&["create", no_name]);
            assert_eq!(refused.status.code(), Some(2));
            let error = String::from_utf8_lossy(&refused.stderr);
            assert!(error.contains("1 to 255 bytes"), "{error}");
        }
        assert_eq!(code(&["quota", "nobody", "--size", "1MiB"]), Some(4));
        assert_eq!(code(&["quota", &one, "--size", "much"]), Some(2));
        // Changing or resetting one limit leaves the others unchanged.
        let bounds = [("64", 64), ("none", 0), ("default", DEFAULT_WRITE_BYTES)];
        for (limit, expected) in bounds {
            let report = site.run_json(&["quota", &one, "--write-bytes", limit]);
            let row = &report["instances"][0];
            let found = row["write_bytes_per_second"].as_u64();
            assert_eq!(found.unwrap_or(0), expected, "{limit}");
            assert_eq!(row["requests_per_second"], 1000);
        }
        assert_eq!(
            code(&["list", "--control-url", "http://192.0.2.1:1"]),
            Some(2)
        );
        assert_eq!(code(&["list", "--control-url", "unix:///nowhere"]), Some(3));

        let mut client = site.client("one").await;
        client.kv.put(put_request("a", value())).await.unwrap();
        let listed = site.run_json(&["list"]);
        let rows = listed["instances"].as_array().unwrap();
        let row = |name: &str| rows.iter().find(|row| row["name"] == *name).cloned();
        let open = row(&one).unwrap();
        assert_eq!(
            (&open["open"], &open["revision"]),
            (&true.into(), &2.into())
        );
        assert_eq!(row(&own).unwrap()["open"], true);
        let table = site.run(&["list"]).stdout;
        assert!(String::from_utf8_lossy(&table).starts_with("NAME"));

        // Without a terminal there is no confirmation prompt, and the server's own instance cannot
        // be deleted.
        let refused = site.run(&["delete", &one]);
        assert_eq!(refused.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&refused.stderr).contains("--yes"));
        assert_eq!(code(&["delete", &own, "--yes"]), Some(4));
        let deleted = site.run_json(&["delete", &one, "--yes"]);
        assert_eq!(deleted["deleted"], one);
        assert_eq!(code(&["delete", &one, "--yes"]), Some(4));
        let listed = site.run_json(&["list"]);
        let rows = listed["instances"].as_array().unwrap();
        assert!(rows.iter().all(|row| row["name"] != one), "{listed}");
        // A client of the deleted instance gets a new, empty one on the same connection.
        let mut found = None;
        eventually("the client is served again", async || {
            found = client.kv.range(everything()).await.ok();
            found.is_some()
        })
        .await;
        let found = found.unwrap().into_inner();
        assert_eq!((found.count, found.header.unwrap().revision), (0, 1));
        client.kv.put(put_request("a", value())).await.unwrap();
    }
}

#[tokio::test]
async fn tenant_writes_are_forwarded_to_the_leader() {
    let directory = tempfile::tempdir().unwrap();
    let trio = Trio::at(&directory.path().join("data"));
    check_forwarding(|number, command| _ = command.args(trio.flags(number))).await;
}

#[tokio::test]
async fn tenant_writes_are_forwarded_on_foundationdb() {
    let Some(cluster) = Cluster::own("forwarding for tenants") else {
        return;
    };
    check_forwarding(|number, command| {
        command.args(["--store=fdb", &format!("--name=server-{number}")]);
        command.arg("--fdb-cluster-file").arg(cluster.file());
    })
    .await;
}

/// Starts three servers, and returns them with a function that connects a tenant to one of them.
fn start_three(
    directory: &Path,
    add_flags: impl Fn(usize, &mut Command),
) -> ([Server; 3], impl AsyncFn(usize, &str) -> Client) {
    let authority = CertificateAuthority::new();
    let files = authority.issue_files(directory);
    let ports = [(); 3].map(|()| free_port());
    let flag = |name: &str, path: &Path| format!("--{name}={}", path.display());
    let start = |number: usize| {
        let mut command = support::kvtool();
        add_flags(number, command.arg("serve"));
        command.args([
            format!(
                "--advertise-client-urls=https://localhost:{}",
                ports[number]
            ),
            "--instance-from=client-cert:san-dns".to_owned(),
            "--log-level=debug".to_owned(),
            flag("cert-file", &files.certificate),
            flag("key-file", &files.key),
            flag("trusted-ca-file", &files.authority),
            format!("--listen-client-urls=https://127.0.0.1:{}", ports[number]),
        ]);
        Server::run(command, ([127, 0, 0, 1], ports[number]).into())
    };
    let members = [0, 1, 2].map(start);
    assert!(members.iter().all(Server::ready));
    let connect = async move |number: usize, tenant: &str| {
        let (certificate, key) = authority.issue_to("anybody", &[tenant], 1);
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(authority.pem()))
            .identity(Identity::from_pem(&certificate, &key));
        let endpoint = format!("https://localhost:{}", ports[number]);
        let endpoint = Endpoint::from_shared(endpoint).unwrap();
        Client::over(endpoint.tls_config(tls).unwrap().connect_lazy())
    };
    (members, connect)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backend_quota_holds_for_a_tenant_on_a_slow_member() {
    let directory = tempfile::tempdir().unwrap();
    let trio = Trio::at(&directory.path().join("data"));
    let (members, connect) = start_three(directory.path(), |number, command| {
        command
            .args(trio.flags(number))
            .args(["--quota-backend-bytes=2000000", "--instances-max=2"]);
    });
    // The leader has no room for another tenant.
    for number in 0..3 {
        for tenant in ["other", "idle"] {
            let mut kv = connect(number, tenant).await.kv;
            kv.put(put_request("small", "")).await.unwrap();
        }
    }
    let mut maintenance = connect(0, "other").await.maintenance;
    let status = maintenance
        .status(StatusRequest {})
        .await
        .unwrap()
        .into_inner();
    let follower = usize::from(status.leader == status.header.unwrap().member_id);
    let mut kv = connect(follower, "tenant").await.kv;
    eventually("an idle tenant makes room", async || {
        kv.put(put_request("large", "")).await.is_ok()
    })
    .await;
    let Some(_delay) = SyncFault::delay(members[follower].pid(), Duration::from_millis(300)).await
    else {
        return support::skip("a slow disk", "strace is missing or cannot attach");
    };
    let value = Vec::from_iter((0..200_000).map(|_| rand::random::<u8>()));
    for _ in 0..150 {
        let written = kv.put(put_request("large", value.clone())).await;
        if written.is_err_and(|status| status.code() == Code::ResourceExhausted) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    panic!("the tenant has written many times the quota");
}

/// Such a member cannot open the tenant, which the first call on a connection needs.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_that_is_cut_off_sends_a_new_go_client_elsewhere() {
    let directory = tempfile::tempdir().unwrap();
    let trio = Trio::at(&directory.path().join("data"));
    let (mut members, connect) = start_three(directory.path(), |number, command| {
        command.args(trio.flags(number));
    });
    assert!(members[0].wait_for_log("ready to serve"));
    members[1].kill();
    members[2].kill();
    assert!(members[0].wait_for_log("has no working leader"));

    let mut put = tonic::Request::new(put_request("a", ""));
    let metadata = put.metadata_mut();
    metadata.insert("client-api-version", "3.7".parse().unwrap());
    let refused = connect(0, "tenant").await.kv.put(put).await.unwrap_err();
    assert_eq!(refused.message(), "there is no connection available");
}

/// The leader executes a tenant's writes if it has the instance open.
async fn check_forwarding(add_flags: impl Fn(usize, &mut Command)) {
    const LOG_LINE: &str = "forwarding writes to the leader";
    let directory = tempfile::tempdir().unwrap();
    let (members, connect) = start_three(directory.path(), add_flags);
    let mut clients = futures_util::future::join_all((0..3).map(|it| connect(it, "tenant"))).await;
    for client in &mut clients {
        eventually("a member serves", async || {
            client.kv.range(everything()).await.is_ok()
        })
        .await;
    }
    // Two followers each forward for two instances: their own and the tenant's.
    // A follower that has opened the tenant before the leader connects after the next write.
    let mut last = 0;
    eventually("writes are forwarded", async || {
        let written = clients[0].kv.put(put_request("0", value())).await.unwrap();
        last = written.into_inner().header.unwrap().revision;
        let count: usize = members.iter().map(|member| member.logged(LOG_LINE)).sum();
        count >= 4
    })
    .await;
    for (number, client) in clients.iter_mut().enumerate() {
        let written = client
            .kv
            .put(put_request(format!("{number}"), value()))
            .await;
        let revision = written.unwrap().into_inner().header.unwrap().revision;
        assert_eq!(revision, last + 1 + number as i64);
        let read = client.kv.range(everything()).await.unwrap().into_inner();
        assert_eq!(read.kvs.len(), number + 1);
    }
    // The leader opens a tenant that only a follower serves, to renew its leases without writes.
    for number in 0..3 {
        let client = connect(number, &format!("holder{number}")).await;
        let grant = LeaseGrantRequest { ttl: 600, id: 1 };
        client.lease.clone().lease_grant(grant).await.unwrap();
        let index = async || {
            let status = client.maintenance.clone().status(StatusRequest {}).await;
            status.unwrap().into_inner().raft_index
        };
        eventually("renewals need no write", async || {
            let before = index().await;
            for _ in 0..10 {
                let requests = tokio_stream::iter([LeaseKeepAliveRequest { id: 1 }]);
                let responses = client.lease.clone().lease_keep_alive(requests).await;
                let response = responses.unwrap().into_inner().message().await;
                assert_eq!(response.unwrap().unwrap().ttl, 600);
            }
            index().await < before + 5
        })
        .await;
    }
}
