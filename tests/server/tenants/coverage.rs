//! Lists every subcommand and RPC, with what it does for an operator who names no tenant. None may
//! cover only the server's own instance in silence, so a new one must be added here.

use super::*;
use crate::support::keyspace::put_request;

/// The subcommands, by the start of their names.
const COMMANDS: [(&str, &str); 7] = [
    (
        "name the keys, leases or users that they use, or manage the caller's own users",
        "auth del elect get history lease-grant lease-keep-alive lease-revoke lease-timetolive lock \
         put revert role txn undelete user watch",
    ),
    ("hash one instance, as their help says", "endpoint-hashkv"),
    (
        "read or change each instance in turn, or fail",
        "alarm backup-run check compact diff doctor dump inspect-keyspace lease-list load make-mirror migrate \
         snapshot-save",
    ),
    (
        "cover all instances",
        "defrag downgrade enable-compression endpoint-health endpoint-status force-new-cluster \
         instance member move-leader status top",
    ),
    (
        "refuse a source or an archive with tenants",
        "backup-list backup-prune backup-restore backup-verify promote resync serve",
    ),
    (
        "read one file, or no data",
        "completions snapshot-restore snapshot-status version",
    ),
    ("use only keys of their own", "bench shard"),
];

/// The RPCs, by the start of their paths.
const RPCS: [(&str, &str); 4] = [
    (
        "name the keys, leases or users that they use",
        "etcdserverpb.KV/ etcdserverpb.Watch/ etcdserverpb.Lease/ etcdserverpb.Auth/ v3lockpb. v3electionpb. kvtool.data. kvtool.master.",
    ),
    (
        "cover the whole server",
        "etcdserverpb.Cluster/ etcdserverpb.Maintenance/Defragment etcdserverpb.Maintenance/MoveLeader etcdserverpb.Maintenance/Downgrade \
         etcdserverpb.Maintenance/Status grpc.health. kvtool.admin.v1.Backend/ kvtool.admin.v1.Clients/ kvtool.admin.v1.Selection/ \
         kvtool.admin.v1.Tenants/ kvtool.control. kvtool.peer. kvtool.raft.",
    ),
    (
        "have responses without room for a warning, so `kvtool status` and `kvtool check` name the tenants",
        "etcdserverpb.Maintenance/Alarm etcdserverpb.Maintenance/Hash",
    ),
    (
        "are refused",
        "etcdserverpb.Maintenance/Snapshot kvtool.admin.v1.Standby/",
    ),
];

fn is_in(table: &[(&str, &str)], name: &str) -> bool {
    table
        .iter()
        .flat_map(|it| it.1.split_whitespace())
        .any(|start| name.starts_with(start))
}

#[test]
fn every_subcommand_and_rpc_is_listed() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    for page in root.join("man").read_dir().unwrap() {
        let page = page.unwrap().file_name().into_string().unwrap();
        let name = page
            .trim_start_matches("kvtool")
            .trim_start_matches('-')
            .trim_end_matches(".1");
        // A page such as `kvtool-backup` only lists its subcommands.
        let is_parent = ["", "backup", "endpoint", "lease", "snapshot"].contains(&name);
        assert!(is_parent || is_in(&COMMANDS, name), "{name}");
    }
    for path in methods(&root.join("proto")) {
        assert!(is_in(&RPCS, &path[1..]), "{path}");
    }
}

/// Runs a command that must succeed, and returns its JSON for a tenant.
fn report_of(site: &TenantServer, command: &[&str], tenant: &str) -> Value {
    let (output, _) = site.operate(&[command, &["-ojson"]].concat(), 0);
    let reports: Value = serde_json::from_str(&output).unwrap();
    let mut reports = reports["tenants"].as_array().unwrap().iter();
    let found = reports.find(|report| report["name"] == site.name(tenant));
    found.unwrap().clone()
}

#[tokio::test]
async fn reports_and_compactions_cover_all_tenants() {
    for (mut site, _cluster) in TenantServer::apart("reports on tenants", &[]) {
        let mut client = site.client("one").await;
        for value in ["1", "2"] {
            client.kv.put(put_request("a", value)).await.unwrap();
        }

        assert_eq!(report_of(&site, &["check"], "one")["checked"]["keys"], 1);
        let inspected = report_of(&site, &["inspect-keyspace", "--versions"], "one");
        assert_eq!(inspected["total"]["versions"], 2);
        for command in [
            &["diff", "@1"][..],
            &["compact", "--revision=2"],
            &["compaction", "2"],
            &["lease", "list"],
            &["make-mirror", "127.0.0.1:1"],
        ] {
            assert!(site.operate(command, 2).1.contains("--tenant"));
        }

        site.operate(&["lease", "list", "--own-keyspace"], 0);

        let by_age = ["compact", "--older-than=1s", "--defrag"];
        assert_eq!(report_of(&site, &by_age, "one")["outcome"], "nothing-to-do");
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert_eq!(report_of(&site, &by_age, "one")["compact_revision"], 3);

        if site.is_on("raft") {
            site.operate(&["instance", "create", "default"], 0);
            site.operate(&["check", "--tenant=default"], 0);
            site.operate(&["instance", "create", "unopened"], 0);
            site.server = None;
            let (output, _) = site.operate(&["check", "--data-dir=../data", "-ojson"], 0);
            let checked: Value = serde_json::from_str(&output).unwrap();
            assert_eq!(checked["checked"]["keys"], 1, "{checked}");
            let (_, error) = site.operate(&["inspect-keyspace", "--data-dir=../data"], 2);
            assert!(error.contains("--instance"), "{error}");
        }
    }
}

#[tokio::test]
async fn alarm_of_a_tenant_reaches_its_operator() {
    for (site, _cluster) in TenantServer::apart("alarms of tenants", &[]) {
        let name = site.name("one");
        let mut client = site.client("one").await;
        client.kv.put(put_request("a", "1")).await.unwrap();
        site.operate(&["status", "--check"], 0);

        site.operate(&["instance", "quota", &name, "--size=128KiB"], 0);
        eventually("a full tenant", async || {
            fill(&mut client, 100).await.1.is_some()
        })
        .await;
        eventually("the alarm", async || {
            let (listed, _) = site.operate(&["alarm", "list"], 0);
            listed.contains(&format!("alarm:NOSPACE tenant:{name}"))
        })
        .await;
        assert!(site.operate(&["status", "--check"], 3).0.contains(&name));
        site.operate(&["status", "--check", "--own-keyspace"], 0);
        site.operate(&["status"], 0);
        assert!(site.operate(&["doctor"], 1).0.contains(&name));
    }
}

#[tokio::test]
async fn compaction_by_age_fails_until_a_full_tenant_has_space() {
    let site = TenantServer::on(vec![
        "--store=raft".to_owned(),
        format!("--listen-peer-urls=http://127.0.0.1:{}", free_port()),
    ]);
    let name = site.name("one");
    site.operate(&["instance", "create", &name, "--size=128KiB"], 0);
    let mut client = site.client("one").await;
    client.kv.put(put_request("a", "1")).await.unwrap();
    let job = [
        "compact",
        "--older-than=1s",
        "--defrag",
        "--min-gain=0",
        "--state=state",
    ];
    assert_eq!(site.operate(&job, 0).1, "");

    eventually("the alarm", async || {
        while client.kv.put(put_request("a", value())).await.is_ok() {}
        site.listed("one")["alarms"][0] == "NOSPACE"
    })
    .await;

    // The first run waits for the alarm to end, which makes its sample old enough for the second.
    let (_, error) = site.operate(&job, 4);
    assert!(
        error.contains(&format!("NOSPACE stays for {name}")),
        "{error}"
    );
    site.operate(&job, 0);
    client.kv.put(put_request("a", value())).await.unwrap();
}

#[tokio::test]
async fn snapshots_of_all_tenants_are_a_source() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    for tenant in ["one", "two"] {
        let mut client = site.client(tenant).await;
        client
            .kv
            .put(put_request("a", format!("of {tenant}")))
            .await
            .unwrap();
    }
    site.operate(&["snapshot", "save", "all"], 0);

    let one = format!("--tenant={}", site.name("one"));
    for source in ["--source=all", "--snapshot=all"] {
        assert_eq!(
            report_of(&site, &["check", source], "two")["checked"]["keys"],
            1
        );
        assert_eq!(site.operate(&["dump", source], 0).0.lines().count(), 2);
    }
    let (value, _) = site.operate(&["get", "a", "--snapshot=all", &one], 0);
    assert!(value.contains("of one"), "{value}");
    site.operate(&["diff", "all", &one], 0);
    assert!(
        site.operate(&["get", "a", "--source=all"], 2)
            .1
            .contains("--tenant")
    );
    assert!(
        site.operate(&["snapshot", "status", "all"], 2)
            .1
            .contains("kvtool check")
    );

    let file = format!("operator/all/tenants/{}.db", site.name("two"));
    std::fs::remove_file(site.directory.path().join(file)).unwrap();
    assert!(site.operate(&["check", "all"], 5).1.contains("is missing"));
}

#[tokio::test]
async fn reading_foundationdb_directly_leaves_out_no_tenant() {
    let Some(cluster) = Cluster::own("tenants in a store that is read directly") else {
        return;
    };
    let file = format!("--fdb-cluster-file={}", cluster.file().display());
    let mut site = TenantServer::stopped(vec!["--store=fdb".to_owned(), file.clone()]);
    site.start_as("default");
    let mut client = site.client("one").await;
    client.kv.put(put_request("a", "1")).await.unwrap();

    let (_, error) = site.operate(&["dump", "--store=fdb", &file], 2);
    assert!(error.contains(&site.name("one")), "{error}");
    let (output, _) = site.operate(&["check", "--store=fdb", &file, "-ojson"], 0);
    let checked: Value = serde_json::from_str(&output).unwrap();
    assert_eq!(checked["checked"]["keys"], 1, "{checked}");
}
