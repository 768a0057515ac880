//! A cluster records whether it has tenants, and nothing covers only the operators' keyspace in
//! silence.

use super::*;
use crate::support;
use crate::support::cluster::Tls;
use crate::support::keyspace::put_request;
use crate::support::wait::eventually;

const REFUSAL: &str = "so it serves no client";

/// Returns a client with the certificate of `name`, which connects on its first request.
fn connect(authority: &CertificateAuthority, port: u16, name: &str) -> Client {
    let (certificate, key) = authority.issue_to(name, &[name], 1);
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(authority.pem()))
        .identity(Identity::from_pem(certificate, key));
    let endpoint = Endpoint::from_shared(format!("https://localhost:{port}")).unwrap();
    Client::over(endpoint.tls_config(tls).unwrap().connect_lazy())
}

/// Returns the number of keys, or `None` if the server does not respond within a second.
async fn count(client: &Client) -> Option<i64> {
    let mut kv = client.kv.clone();
    let read = tokio::time::timeout(Duration::from_secs(1), kv.range(everything()));
    Some(read.await.ok()?.ok()?.into_inner().count)
}

fn start(trio: &Trio, number: usize, files: &Tls, port: u16, flags: &[&str]) -> Server {
    let flag = |name: &str, path: &Path| format!("--{name}={}", path.display());
    let mut command = support::kvtool();
    command.arg("serve").args(trio.flags(number)).args(flags);
    command.args([
        flag("cert-file", &files.certificate),
        flag("key-file", &files.key),
        flag("trusted-ca-file", &files.authority),
        format!("--listen-client-urls=https://127.0.0.1:{port}"),
    ]);
    Server::run(command, ([127, 0, 0, 1], port).into())
}

#[tokio::test]
async fn member_serves_only_while_it_agrees_on_tenants() {
    let (directory, authority) = (tempfile::tempdir().unwrap(), CertificateAuthority::new());
    let trio = Trio::at(&directory.path().join("data"));
    let files = authority.issue_files(directory.path());
    let ports = [(); 3].map(|()| free_port());
    let start = |number: usize, flags: &[&str]| start(&trio, number, &files, ports[number], flags);
    let has = async |number: usize, keys| {
        let client = connect(&authority, ports[number], "tenant");
        eventually("a member serves", async || {
            count(&client).await == Some(keys)
        })
        .await;
    };
    let tenants = ["--instance-from=client-cert"];
    let mut members = [0, 1, 2].map(|number| start(number, &tenants));
    has(1, 0).await;
    let mut tenant = connect(&authority, ports[1], "tenant");
    eventually("a write", async || {
        tenant.kv.put(put_request("a", value())).await.is_ok()
    })
    .await;

    // The member that has lost the flag still votes.
    members[0].kill();
    members[0] = start(0, &[]);
    assert!(members[0].wait_for_log(REFUSAL));
    assert!(members[0].log().contains("--instance-from-change 1 "));
    assert_eq!(count(&connect(&authority, ports[0], "tenant")).await, None);
    members[2].kill();
    has(1, 1).await;

    // The explicit change stops the member that still has tenants.
    members[2] = start(2, &["--instance-from-change=1"]);
    assert!(!members[1].wait_exit().success());
    assert!(members[1].log().contains(REFUSAL));
    has(0, 0).await;

    // The tenant's keys are still there.
    members[1] = start(1, &[tenants[0], "--instance-from-change=2"]);
    assert!(!members[0].wait_exit().success());
    members[0] = start(0, &tenants);
    has(0, 1).await;
}

#[tokio::test]
async fn snapshot_and_standby_do_not_leave_the_tenants_out() {
    let site = TenantServer::on(vec!["--store=local".to_owned()]);
    let mut tenant = site.client("one").await;
    tenant.kv.put(put_request("a", value())).await.unwrap();
    let mut operator = connect(&site.authority, site.port, "operator");
    operator.kv.put(put_request("own", value())).await.unwrap();
    let refusal = operator.maintenance.snapshot(SnapshotRequest {}).await;
    let refusal = refusal.unwrap_err();
    assert!(refusal.message().contains("the tenants"), "{refusal}");

    let address = std::net::SocketAddr::from(([127, 0, 0, 1], free_port()));
    let mut command = site.operator(&["serve", "--store=memory"]);
    for name in [
        "ENDPOINTS",
        "CACERT",
        "CERT",
        "KEY",
        "COMMAND_TIMEOUT",
        "DIAL_TIMEOUT",
    ] {
        command.env_remove(format!("KVTOOL_{name}"));
    }
    command.args([
        "--follow-cacert=ca",
        "--follow-cert=cert",
        "--follow-key=key",
    ]);
    command.arg(format!("--follow=https://localhost:{}", site.port));
    command.arg(format!("--listen-client-urls=http://{address}"));
    let mut standby = Server::run(command, address);
    assert!(!standby.wait_exit().success());
    assert!(standby.log().contains("the source has tenants"));
}

/// Each server knows only the instances that it has open.
#[tokio::test]
async fn list_covers_every_given_server() {
    let site = TenantServer::stopped(Vec::new());
    let trio = Trio::at(&site.directory.path().join("data"));
    let files = site.authority.issue_files(site.directory.path());
    let ports = [(); 3].map(|()| free_port());
    let flags = [
        "--instance-from=client-cert:san-dns",
        "--instances-operators=operator",
    ];
    let members = [0, 1, 2].map(|number| start(&trio, number, &files, ports[number], &flags));
    assert!(members.iter().all(|it| it.wait_for_log("ready to serve")));
    let tenant = connect(&site.authority, ports[2], "tenant");
    eventually("a read", async || count(&tenant).await.is_some()).await;
    let endpoints = [ports[0], ports[2], ports[1]].map(|it| format!("https://localhost:{it}"));
    let endpoints = format!("--endpoints={}", endpoints.join(","));
    let (output, _) = site.operate(&["instance", "list", "-ojson", &endpoints], 0);
    let listed = &serde_json::from_str::<Value>(&output).unwrap()["instances"][1];
    assert!(listed["name"] == "tenant" && listed["open"] == true && listed["load"].is_object());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_without_a_quorum_saves_all_tenants() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    let authority = CertificateAuthority::new();
    let trio = Trio::at(&path("data"));
    let files = authority.issue_files(directory.path());
    let ports = [(); 2].map(|()| free_port());
    let flags = [
        "--instance-from=client-cert",
        "--instances-operators=operator",
    ];
    let managed = [&flags[..], &["--cluster-size=3"]].concat();
    let start_managed = || start(&trio, 0, &files, ports[0], &managed);
    let start = |number: usize| start(&trio, number, &files, ports[number], &flags);
    let (certificate, key) = authority.issue_to("operator", &["operator"], 1);
    std::fs::write(path("operator.crt"), certificate).unwrap();
    std::fs::write(path("operator.key"), key).unwrap();
    let run = |arguments: &str| {
        let mut command = support::kvtool();
        command
            .current_dir(directory.path())
            .args(arguments.split(' '));
        command
            .env(
                "KVTOOL_ENDPOINTS",
                format!("https://localhost:{}", ports[0]),
            )
            .env("KVTOOL_CACERT", &files.authority);
        command.envs([
            ("KVTOOL_CERT", "operator.crt"),
            ("KVTOOL_KEY", "operator.key"),
        ]);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let save = |name: &str| {
        run(&format!("snapshot save {name} --as-is"));
        assert!(run(&format!("snapshot status {name}/tenants/one.db")).contains(" 1 keys"));
    };
    let mut members = [0, 1].map(start);
    let mut tenant = connect(&authority, ports[0], "one");
    eventually("a write", async || {
        tenant.kv.put(put_request("a", value())).await.is_ok()
    })
    .await;
    // The restart closes the tenant's instance.
    members[0].kill();
    members[0] = start(0);
    assert!(members[0].wait_for_log("ready to serve"));
    members[1].kill();
    eventually("the leader is lost", async || {
        run("status").contains("no leader")
    })
    .await;
    save("running");

    members[0].kill();
    members[0] = start_managed();
    assert!(members[0].wait_for_log("no leader is known: serving"));
    save("restarted");
    let mut tenant = connect(&authority, ports[0], "one");
    let refused = tenant
        .maintenance
        .snapshot(SnapshotRequest {})
        .await
        .unwrap_err();
    assert_eq!(refused.code(), tonic::Code::Unavailable);
}
