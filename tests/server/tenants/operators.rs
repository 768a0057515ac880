//! What operators can do with tenants, and tenants cannot.

use super::*;
use crate::support;
use crate::support::keyspace::put_request;
use crate::support::server::Program;
use crate::support::wait::eventually;
use tonic::codegen::http;
use tower::ServiceExt;

/// Returns the path of every method in the contracts below `directory`.
pub fn methods(directory: &Path) -> Vec<String> {
    let mut paths = Vec::new();
    for entry in directory.read_dir().unwrap().map(|it| it.unwrap().path()) {
        if entry.is_dir() {
            paths.extend(methods(&entry));
            continue;
        }
        let text = std::fs::read_to_string(entry).unwrap();
        let (mut package, mut service) = ("", "");
        for line in text.lines() {
            match Vec::from_iter(line.trim().split([' ', '(', ';']))[..] {
                ["package", name, ..] => package = name,
                ["service", name, ..] => service = name,
                ["rpc", name, ..] => paths.push(format!("/{package}.{service}/{name}")),
                _ => {}
            }
        }
    }
    paths
}

/// Sends an empty request, and returns the gRPC status or else the HTTP status.
async fn status_of(channel: &Channel, path: &str, selected: Option<&str>) -> String {
    let (content_type, body) = match path.contains('.') {
        true => ("application/grpc", "\0\0\0\0\0"),
        false => ("application/json", "{}"),
    };
    let mut request = http::Request::post(path).header("content-type", content_type);
    if let Some(name) = selected {
        request = request.header("kvtool-tenant", name);
    }
    let request = request
        .body(tonic::body::Body::new(body.to_owned()))
        .unwrap();
    let response = channel.clone().oneshot(request).await.unwrap();
    let status = response
        .headers()
        .get("grpc-status")
        .map(|it| it.to_str().unwrap());
    status.unwrap_or(response.status().as_str()).to_owned()
}

#[tokio::test]
async fn no_request_of_a_tenant_selects_another_instance() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    site.client("two")
        .await
        .kv
        .put(put_request("a", value()))
        .await
        .unwrap();
    let methods = methods(&Path::new(env!("CARGO_MANIFEST_DIR")).join("proto"));
    assert!(methods.len() > 60, "{methods:?}");
    let routes = [
        "/v3/kv/range",
        "/v3/watch",
        "/health",
        "/readyz",
        "/metrics",
        "/version",
        "/debug/vars",
    ];
    let bound = site.channel("one").await;
    for path in methods
        .iter()
        .filter(|it| it.contains(".Tenants/") || it.contains(".control."))
    {
        assert_eq!(status_of(&bound, path, None).await, "12", "{path}");
    }
    for other in [site.name("two"), site.name("own")] {
        for channel in [&bound, &site.channel("one").await] {
            for path in &methods {
                let status = status_of(channel, path, Some(&other)).await;
                // Another server that looks for the leader gets the status 412.
                assert!(status == "7" || status == "412", "{path}: {status}");
            }
            for path in routes {
                assert_eq!(
                    status_of(channel, path, Some(&other)).await,
                    "403",
                    "{path}"
                );
            }
        }
    }
    let own = Some(site.name("one"));
    assert_eq!(
        status_of(&site.channel("one").await, "/version", own.as_deref()).await,
        "405"
    );
}

#[tokio::test]
async fn operator_uses_any_instance_and_learns_what_is_left_out() {
    for (site, fdb) in TenantServer::apart("an operator on FoundationDB", &[]) {
        let (name, mut one) = (site.name("one"), site.client("one").await);
        one.kv.put(put_request("a", "1")).await.unwrap();
        one.kv.put(put_request("a", SECRET)).await.unwrap();
        one.enable_auth().await;
        assert!(
            site.operate(&["dump", "--tenant", &name], 0)
                .0
                .contains(SECRET)
        );
        assert_eq!(site.operate(&["dump", "--own-keyspace"], 0).0, "");
        // The operator's connection has not opened the instance to the tenant's anonymous clients.
        site.client("one")
            .await
            .kv
            .range(everything())
            .await
            .unwrap_err();
        assert!(
            site.operate(&["dump", "--tenant", &site.name("typo")], 4)
                .1
                .contains("not found")
        );
        assert_eq!(site.listed("typo"), Value::Null);

        for command in [&["check"][..], &["compact", "--keep-last=0"]] {
            assert!(site.operate(command, 0).0.contains(&name), "{command:?}");
            let (output, _) = site.operate(&[command, &["--all-tenants", "-ojson"]].concat(), 0);
            let report = &serde_json::from_str::<Value>(&output).unwrap()["tenants"][0];
            assert_eq!(
                (&report["name"], &report["revision"]),
                (&name.as_str().into(), &3.into())
            );
        }
        assert!(
            site.operate(&["dump", "--tenant", &name, "--rev=2"], 4)
                .1
                .contains("compacted")
        );

        if fdb.is_none() {
            let url = format!("--peer-urls=http://127.0.0.1:{}", free_port());
            site.operate(&["member", "add", "second", "--learner", &url], 0);
        }
    }
    // This server would otherwise compact its only keyspace.
    let directory = tempfile::tempdir().unwrap();
    let plain = Server::start(&Program::Kvtool, directory.path(), &[]);
    let mut compact = support::kvtool();
    compact.args([
        "compact",
        "--keep-last=0",
        "--tenant=a",
        "--endpoints",
        &plain.endpoint(),
    ]);
    assert_eq!(compact.output().unwrap().status.code(), Some(4));
}

#[tokio::test]
async fn suspended_and_deleted_tenants_are_refused() {
    for (site, _fdb) in
        TenantServer::apart("suspension on FoundationDB", &["--instances-create=false"])
    {
        let (name, mut one) = (site.name("one"), site.client("one").await);
        let refusal = async |client: &mut Client| {
            client
                .kv
                .range(everything())
                .await
                .err()
                .map(|it| it.message().to_owned())
        };
        assert_eq!(refusal(&mut one).await.unwrap(), "keyspace not found");
        site.operate(&["instance", "create", &name], 0);
        one.kv.put(put_request("a", SECRET)).await.unwrap();

        site.operate(&["instance", "suspend", &name], 0);
        let suspended = Some("the keyspace is suspended".to_owned());
        eventually("a refusal", async || refusal(&mut one).await == suspended).await;
        assert!(
            site.operate(&["dump", "--tenant", &name], 0)
                .0
                .contains(SECRET)
        );
        assert_eq!(refusal(&mut site.client("one").await).await, suspended);
        assert_eq!(site.listed("one")["suspended"], true);
        site.operate(&["instance", "resume", &name], 0);
        eventually("a response", async || refusal(&mut one).await.is_none()).await;
        assert_eq!(
            one.kv.range(everything()).await.unwrap().into_inner().count,
            1
        );

        site.operate(&["instance", "delete", &name, "--yes"], 0);
        assert_eq!(refusal(&mut one).await.unwrap(), "keyspace not found");
        assert_eq!(site.listed("one"), Value::Null);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn busiest_tenant_comes_first() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    site.client("a").await.kv.range(everything()).await.unwrap();
    let mut busy = site.client("b").await;
    site.operate(&["instance", "create", &site.name("b"), "--requests=2"], 0);
    tokio::spawn(async move {
        loop {
            let _ = busy.kv.range(everything()).await;
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    });
    eventually("the load shows", async || {
        let (table, _) = site.operate(&["instance", "list"], 0);
        let top: Value = serde_json::from_str(&site.operate(&["top", "-ojson"], 0).0).unwrap();
        table.lines().nth(1).unwrap().starts_with(&site.name("b"))
            && top["tenants"][0]["name"] == site.name("b")
            && top["tenants"][0]["refusals_per_second"].as_f64() > Some(0.0)
    })
    .await;
}

#[test]
fn top_tells_a_tenant_what_it_cannot_see() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let (certificate, key) = site.authority.issue_to("anybody", &["one"], 1);
    let mut top = site.operator(&["top", "--once", "--interval=100ms", "--no-watch"]);
    for (variable, text) in [("KVTOOL_CERT", certificate), ("KVTOOL_KEY", key)] {
        let file = site.directory.path().join(variable);
        std::fs::write(&file, text).unwrap();
        top.env(variable, file);
    }
    let shown = String::from_utf8(top.output().unwrap().stdout).unwrap();
    assert!(shown.contains("a tenant cannot see"), "{shown}");
    assert!(!shown.contains("--metrics-urls"), "{shown}");
}

#[tokio::test]
async fn benchmark_deletes_only_the_instances_that_it_has_created() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    site.operate(&["instance", "create", "bench-00002"], 0);
    let bench = "bench kubernetes --tenants=3 --nodes=40 --pods-per-node=1 --watches=5 \
                 --duration=1s --compact-interval=300ms --settle=1ms --cleanup -ojson";
    let (report, _) = site.operate(&Vec::from_iter(bench.split(' ')), 0);
    let step = &serde_json::from_str::<Value>(&report).unwrap()["servers"][0]["steps"][0];
    assert_eq!(step["clusters"], 3);
    assert!(step["compactions"].as_u64() > Some(0), "{step}");
    let mut kinds = step["kinds"].as_array().unwrap().iter();
    let events = kinds.find(|kind| kind["name"] == "watch").unwrap();
    assert!(events["operations"].as_u64() > Some(10), "{step}");
    let (listed, _) = site.operate(&["instance", "list"], 0);
    assert_eq!(listed.matches("bench-").count(), 1, "{listed}");
    assert_eq!(site.operate(&["dump", "--tenant=bench-00002"], 0).0, "");
}

#[tokio::test]
async fn instance_that_an_operator_has_created_uses_the_disk_cache() {
    let Some(cluster) = Cluster::own("a tenant's disk cache") else {
        return;
    };
    let cache = tempfile::tempdir().unwrap();
    let mut site = TenantServer::on(vec![
        "--store=fdb".to_owned(),
        format!("--fdb-cluster-file={}", cluster.file().display()),
        format!("--cache-dir={}", cache.path().display()),
        "--cache-dir-bytes=128MiB".to_owned(),
        "--instances-create=false".to_owned(),
    ]);
    site.operate(&["instance", "create", &site.name("one")], 0);
    // The server that has created the instance knows it already.
    site.server = None;
    site.start();
    let mut one = site.client("one").await;
    one.kv
        .put(put_request("a", vec![1; VALUE_BYTES]))
        .await
        .unwrap();
    eventually("the value is cached", async || {
        !get(site.watched, "/metrics")
            .await
            .contains("kvtool_disk_cache_written_bytes_total 0\n")
    })
    .await;
}

#[tokio::test]
async fn alarm_ends_when_the_operator_raises_the_limit_that_caused_it() {
    let quota = format!("--quota-backend-bytes={QUOTA_BYTES}");
    for flags in [vec![], vec![quota]] {
        let mut site = TenantServer::on([vec!["--store=local".to_owned()], flags.clone()].concat());
        let name = site.name("one");
        site.run_json(&[
            "create",
            &name,
            if flags.is_empty() {
                "--size=128KiB"
            } else {
                "--size=none"
            },
        ]);
        let mut one = site.client("one").await;
        eventually("the tenant's own quota", async || {
            let mut doctor =
                site.operator(&["doctor", "--interval=100ms", "-ojson", "--tenant", &name]);
            let report = serde_json::from_slice::<Value>(&doctor.output().unwrap().stdout);
            report.is_ok_and(|report| report["database"]["quota_bytes"] == QUOTA_BYTES)
        })
        .await;
        let has_alarm = |site: &TenantServer| site.listed("one")["alarms"][0] == "NOSPACE";
        eventually("the alarm", async || {
            fill(&mut one, 50).await.1.is_some() && has_alarm(&site)
        })
        .await;
        let (found, _) = site.operate(&["doctor", "--interval=100ms", "--tenant", &name], 1);
        assert!(
            found.contains("nospace:") && !found.contains("disarm"),
            "{found}"
        );
        if flags.is_empty() {
            site.server = None;
            site.store.push("--log-level=debug".to_owned());
            site.start();
            eventually("the metric", async || {
                site.counted("kvtool_instance_alarm", "one").await == Some(1.0)
            })
            .await;
            one = site.client("one").await;
            let server = site.server.as_ref().unwrap();
            assert!(server.wait_for_log("checked whether the NOSPACE alarm can end"));
            assert!(has_alarm(&site));
            site.run_json(&["quota", &name, "--size=1GiB"]);
        } else {
            site.server = None;
            site.store.pop();
            site.start();
            one = site.client("one").await;
        }
        eventually("a write", async || {
            one.kv.put(put_request("a", value())).await.is_ok()
        })
        .await;
        assert!(!has_alarm(&site));
    }
}

#[tokio::test]
async fn stalled_snapshots_of_tenants_do_not_hold_up_the_operator() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let mut stalled = Vec::new();
    for tenant in ["one", "two", "three", "four"] {
        let mut client = site.client(tenant).await;
        for key in ["a", "b", "c", "d", "e", "f"] {
            client
                .kv
                .put(put_request(key, vec![1; 1 << 20]))
                .await
                .unwrap();
        }
        for _ in 0..2 {
            let mut client = site.client(tenant).await;
            stalled.push(
                client
                    .maintenance
                    .snapshot(SnapshotRequest {})
                    .await
                    .unwrap(),
            );
        }
        let third = client.maintenance.snapshot(SnapshotRequest {});
        tokio::time::timeout(Duration::from_millis(200), third)
            .await
            .unwrap_err();
    }
    site.operate(
        &["snapshot", "save", "one.db", "--tenant", &site.name("one")],
        0,
    );
    assert_eq!(site.server.unwrap().logged("snapshot"), 0);
}

/// Both CAs have the same subject, as those of kubeadm do.
#[tokio::test]
async fn tenant_belongs_to_the_ca_of_its_first_client() {
    for (mut site, _cluster) in TenantServer::apart("two CAs on FoundationDB", &[]) {
        let second = CertificateAuthority::new();
        let trust_both = |site: &TenantServer| {
            let file = site.directory.path().join("authority.pem");
            std::fs::write(file, site.authority.pem() + &second.pem()).unwrap();
        };
        let restart = |site: &mut TenantServer| {
            site.server.take().unwrap().terminate();
            site.start();
            assert!(site.server.as_ref().unwrap().wait_for_log("ready to serve"));
            trust_both(site);
        };
        let put = async |site: &TenantServer, name: &str, issuer: &CertificateAuthority| {
            let mut client = Client::over(site.channel_as(name, issuer).await);
            let response = client.kv.put(put_request("a", "b")).await;
            response.map(drop).map_err(|status| status.code())
        };
        let (one, two) = (site.name("one"), site.name("two"));
        let denied = Err(Code::PermissionDenied);

        put(&site, &one, &site.authority).await.unwrap();
        trust_both(&site);
        assert_eq!(put(&site, &one, &second).await, denied);
        put(&site, &two, &second).await.unwrap();
        assert_eq!(put(&site, &two, &site.authority).await, denied);
        assert_eq!(put(&site, "operator", &second).await, denied);

        // Neither a restore nor a restart gives the tenant to whoever comes first.
        site.operate(&["snapshot", "save", "one.db", "--tenant", &one], 0);
        site.operate(
            &[
                "instance",
                "restore",
                &one,
                "--snapshot=one.db",
                "--replace",
            ],
            0,
        );
        restart(&mut site);
        assert_eq!(put(&site, &one, &second).await, denied);
        put(&site, &one, &site.authority).await.unwrap();

        let server = site.server.as_ref().unwrap();
        assert!(server.wait_for_log("--instances-ca-rotations "));
        let log = server.log();
        let (_, advice) = log.split_once("--instances-ca-rotations ").unwrap();
        let rotation = advice.split_whitespace().next().unwrap();
        site.store
            .push(format!("--instances-ca-rotations={rotation}"));
        restart(&mut site);
        for name in [one.as_str(), two.as_str(), "operator"] {
            put(&site, name, &second).await.unwrap();
            put(&site, name, &site.authority).await.unwrap();
        }
    }
}

#[tokio::test]
async fn library_client_selects_a_tenant_with_an_operators_certificate() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let mut tenant = site.client("one").await;
    tenant.kv.put(put_request("owner", "one")).await.unwrap();

    // The command writes the operator's TLS files.
    let command = site.operator(&[]);
    let files = command.get_current_dir().unwrap();
    let mut operator =
        kvtool::client::Client::builder([format!("https://localhost:{}", site.port)])
            .ca_file(files.join("ca"))
            .certificate_files(files.join("cert"), files.join("key"))
            .tenant(site.name("one"))
            .dial_timeout(Duration::from_secs(60))
            .connect()
            .await
            .unwrap();

    let read = RangeRequest {
        key: "owner".into(),
        ..RangeRequest::default()
    };
    let found = operator.kv.range(read).await.unwrap().into_inner();
    assert_eq!(found.kvs[0].value, "one");
}

#[tokio::test]
async fn operator_enables_the_authentication_of_a_tenant_without_a_user() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let mut one = site.client("one").await;
    one.kv.put(put_request("a", "1")).await.unwrap();

    let tenant = format!("--tenant={}", site.name("one"));
    site.operate(&["user", "add", "root:secret", &tenant], 0);
    site.operate(&["auth", "enable", &tenant], 0);
    one.kv.put(put_request("a", "2")).await.unwrap_err();
    site.operate(&["put", "a", "3", &tenant], 0);
}

#[tokio::test]
async fn operator_finds_and_frees_the_history_with_which_a_tenant_fills_the_server() {
    let flags = ["--store=local", "--quota-backend-bytes=8000000"];
    let site = TenantServer::on(Vec::from(flags.map(str::to_owned)));
    let name = site.name("one");
    site.run_json(&["create", &name, "--size=none"]);
    let mut one = site.client("one").await;
    eventually("a full server", async || {
        fill(&mut one, 100).await.1.is_some()
    })
    .await;

    let (found, _) = site.operate(&["doctor", "--interval=100ms"], 1);
    assert!(
        found.contains("quota:") && !found.contains("--own-keyspace"),
        "{found}"
    );

    site.operate(
        &["compact", "--keep-last=0", "--defrag", "--tenant", &name],
        0,
    );
    one.kv.put(put_request("a", "1")).await.unwrap();
}
