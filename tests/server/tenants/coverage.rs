//! Lists every subcommand and RPC, with what it does for an operator who names no tenant. None may
//! cover only the server's own instance in silence, so a new one must be added here.

use super::*;
use crate::support::keyspace::put_request;

/// These name the instances that they leave out, and end with this exit code.
const NAMING: [(&str, i32); 12] = [
    ("alarm disarm", 0),
    ("alarm list", 0),
    ("backup run archive", 2),
    ("check", 0),
    ("compact --keep-last=0", 0),
    ("diff own.db", 0),
    ("dump", 0),
    ("inspect-keyspace", 0),
    ("inspect-keyspace --kubernetes", 0),
    ("load --dry-run one.jsonl", 0),
    ("migrate", 2),
    ("snapshot save all.db", 2),
];

/// The other subcommands, by the start of their names.
const COMMANDS: [(&str, &str); 6] = [
    ("name the keys that they use", "del get put undelete watch"),
    (
        "warn as `dump` does, and have an exit code that depends on the machine",
        "doctor",
    ),
    (
        "cover all instances",
        "defrag enable-compression force-new-cluster instance member move-leader status top",
    ),
    (
        "refuse a source or an archive with tenants",
        "backup-list backup-prune backup-restore backup-verify promote resync serve",
    ),
    (
        "read one file, or no data",
        "completions snapshot-restore snapshot-status",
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
        let is_naming = NAMING
            .iter()
            .any(|it| it.0.replace(' ', "-").starts_with(name));
        assert!(is_naming || is_in(&COMMANDS, name), "{name}");
    }
    for path in methods(&root.join("proto")) {
        assert!(is_in(&RPCS, &path[1..]), "{path}");
    }
}

#[tokio::test]
async fn commands_name_the_tenants_that_they_leave_out() {
    let mut site = TenantServer::on(vec!["--store=raft".to_owned()]);
    let name = site.name("one");
    site.operate(&["snapshot", "save", "own.db"], 0);
    site.client("one")
        .await
        .kv
        .put(put_request("a", "1"))
        .await
        .unwrap();
    let (dump, errors) = site.operate(&["dump", "--tenant", &name], 0);
    assert!(!errors.contains("warning"), "{errors}");
    std::fs::write(site.directory.path().join("operator/one.jsonl"), dump).unwrap();
    for (command, code) in NAMING {
        let (_, errors) = site.operate(&Vec::from_iter(command.split(' ')), code);
        assert!(errors.contains(&name), "{command}: {errors}");
    }
    site.operate(&["instance", "create", "default"], 0);
    site.operate(&["dump", "--tenant=default"], 0);
    site.server = None;
    let (_, errors) = site.operate(&["dump", "--data-dir=../data"], 0);
    assert!(errors.contains(&name), "{errors}");
}
