//! The survivor of a lost quorum gives its data to its operator, and to nobody else.

use super::*;
use crate::support::client::get;
use std::time::Duration;

/// Starts a member with `--cluster-size`, and waits until it responds without a leader.
fn start_managed(site: &Site, member: usize) -> support::server::Server {
    let mut command = site.tool(support::KVTOOL);
    command.arg("serve").args(site.command(member).get_args());
    command.arg(format!("--cluster-size={}", site.urls.len()));
    let address = site.urls[member].0.trim_start_matches("http://");
    let server = support::server::Server::run(command, address.parse().unwrap());
    assert!(server.wait_for_log("no leader is known: serving"));
    server
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survivor_gives_a_snapshot_before_and_after_a_restart() {
    let site = Site::new(2);
    let mut servers = site.start(&[0, 1]);
    site.put("a").await;
    site.client(0).await.enable_auth().await;
    let save = |source: &str| {
        let said = site.shell(&format!(
            "! $K snapshot save last.db {source} && $K snapshot save last.db {source} --as-is && \
             $K snapshot status last.db"
        ));
        assert!(
            said.contains("may lack") && said.contains(" 1 keys"),
            "{said}"
        );
    };
    let port = site.urls[0].0.rsplit(':').next().unwrap().parse().unwrap();
    servers.pop();
    support::wait::eventually("the leader is lost", async || {
        get(port, "/metrics")
            .await
            .contains("etcd_server_has_leader 0")
    })
    .await;
    save("--user root:secret");
    servers.clear();
    save("--data-dir m0");

    // Clients pass over a member only if it does not respond.
    let silent = Server::spawn(site.command(0));
    block_until("the port is open", || {
        std::net::TcpStream::connect(("127.0.0.1", port)).is_ok()
    });
    let response = tokio::time::timeout(Duration::from_secs(10), get(port, "/version")).await;
    assert!(response.is_err(), "{response:?}");
    drop(silent);

    let survivor = start_managed(&site, 0);
    save("--user root:secret");
    assert!(
        site.shell("$K status --user root:secret")
            .contains("no leader")
    );
    // The member may be the master of a sharded service, so a command must not guess its scope.
    for command in ["dump", "backup run archive"] {
        let said = site.shell(&format!("! timeout 60 $K {command} --user root:secret"));
        assert!(said.contains("part of a sharded service"), "{said}");
    }
    site.shell("! $K snapshot save no.db && ! $K snapshot save no.db --user root:wrong");
    for (path, code) in [("/livez", 200), ("/metrics", 200), ("/health", 503)] {
        assert!(
            get(port, path)
                .await
                .starts_with(&format!("HTTP/1.1 {code}")),
            "{path}"
        );
    }
    let mut client = support::client::Client::as_kvtool(&site.urls[0].0).await;
    let mut watches = tonic::Request::new(futures_util::stream::pending::<WatchRequest>());
    watches
        .metadata_mut()
        .insert("hasleader", "true".parse().unwrap());
    let list = MemberListRequest { linearizable: true };
    let snapshot = client.as_root(SnapshotRequest {}).await;
    let mut backup_job = site.client(0).await.maintenance;
    for refused in [
        backup_job.snapshot(snapshot).await.unwrap_err(),
        client.kv.put(put_request("b", "")).await.unwrap_err(),
        client.watch.watch(watches).await.unwrap_err(),
        client.cluster.member_list(list).await.unwrap_err(),
    ] {
        assert_eq!(refused.code(), tonic::Code::Unavailable);
        // etcd's clients take this text for the final end of a watch.
        assert!(!refused.message().contains("etcdserver: no leader"));
    }

    // The gateway's clients go elsewhere only after a timeout.
    let call = support::json::post(port, "/v3/kv/put", &[], r#"{"key":"aw=="}"#);
    let waited = tokio::time::timeout(Duration::from_millis(500), call).await;
    assert!(waited.is_err());

    // The same client gets the real keyspace once the quorum is back.
    let _other = site.start(&[1]);
    assert!(survivor.wait_for_log(READY));
    let put = client.as_root(put_request("b", "")).await;
    client.kv.put(put).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_comes_from_the_survivor_with_the_newest_data() {
    let site = Site::new(4);
    let mut servers = site.start(&[0, 1, 2, 3]);
    site.put("a").await;
    assert_eq!(site.keys(3).await, ["a"]);
    servers.pop().unwrap().stop();
    site.put("b").await;
    servers.truncate(1);
    block_until("the leader is lost", || {
        site.shell("$K status 2>notes || true")
            .contains("no leader")
    });
    let _outdated = start_managed(&site, 3);

    let [newer, older] = [0, 3].map(|member| &site.urls[member].0);
    let said = site.shell(&format!(
        "$K snapshot save last.db --as-is --endpoints {older},{newer}; $K snapshot status last.db"
    ));
    assert!(said.contains(" 2 keys"), "{said}");
    let said = site.shell(&format!("! $K snapshot save old.db --endpoints {older}"));
    assert!(said.contains(&format!("--endpoints {newer}")), "{said}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_snapshot_of_the_last_voter_has_no_warning() {
    let site = Site::new(2);
    let mut servers = site.start(&[0, 1]);
    site.put("a").await;
    let status = site
        .client(1)
        .await
        .maintenance
        .status(StatusRequest {})
        .await;
    let id = status.unwrap().into_inner().header.unwrap().member_id;
    let mut cluster = site.client(0).await.cluster;
    retry(async || cluster.member_remove(MemberRemoveRequest { id }).await).await;
    servers[1].until(|line| line.to_string().contains("removed from"));
    site.put("b").await;
    servers.clear();
    for (member, warns) in [(0, false), (1, true)] {
        let said = site.shell(&format!(
            "$K snapshot save last.db --as-is --data-dir m{member}"
        ));
        assert_eq!(said.contains("may lack"), warns, "{said}");
    }
}
