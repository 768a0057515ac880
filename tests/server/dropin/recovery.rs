//! Takes over the directories of etcds that have crashed or are full, and compares the result with
//! what that etcd itself serves after a restart. Each etcd version on the `PATH` is tried.

use super::takeover::Node;
use crate::support::client::Client;
use crate::support::keyspace::{leased_put, put_request};
use crate::support::mount::Mount;
use crate::support::server::Etcd;
use crate::support::skip;
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::request_op::Request as Op;
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::os::unix::fs::{FileExt, PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

/// Returns one etcd of each version from 3.4 to 3.7, as far as they are installed.
fn etcds(test: &str) -> Vec<Etcd> {
    crate::support::needs("slow build");
    let names = ["etcd37", "etcd36", "etcd35", "etcd34", "etcd"].iter();
    let found = Vec::from_iter(names.filter_map(|name| Etcd::at(Path::new(name))));
    let of_version = |minor| {
        let etcd = found.iter().find(|etcd| etcd.version == (3, minor));
        if etcd.is_none() {
            skip(test, &format!("no etcd of version 3.{minor}"));
        }
        etcd.cloned()
    };
    (4..=7).filter_map(of_version).collect()
}

fn delete(key: &'static str) -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: key.into(),
        ..DeleteRangeRequest::default()
    }
}

async fn set_no_space(client: &mut Client, action: AlarmAction) {
    let alarm = AlarmRequest {
        action: action.into(),
        member_id: 1,
        alarm: AlarmType::Nospace.into(),
    };
    client.maintenance.alarm(alarm).await.unwrap();
}

/// Returns the keys at every revision, the leases and the alarms, as text.
async fn contents(node: &Node, has_auth: bool) -> String {
    let (mut client, mut text) = (node.client().await, String::new());
    let login = match has_auth {
        true => client.as_root(()).await,
        false => tonic::Request::new(()),
    };
    for revision in 1..20 {
        let all = RangeRequest {
            key: "\0".into(),
            range_end: "\0".into(),
            revision,
            ..RangeRequest::default()
        };
        let mut request = tonic::Request::new(all);
        *request.metadata_mut() = login.metadata().clone();
        let keys = client.kv.range(request).await.map(|it| it.into_inner().kvs);
        text += &format!("{:?}\n", keys.map_err(|it| it.message().to_owned()));
    }
    if !has_auth {
        let leases = client.lease.lease_leases(LeaseLeasesRequest {}).await;
        let mut leases = leases.unwrap().into_inner().leases;
        leases.sort_by_key(|lease| lease.id);
        let alarms = client.maintenance.alarm(AlarmRequest::default()).await;
        text += &format!("{leases:?} {:?}", alarms.unwrap().into_inner().alarms);
    }
    text
}

/// Checks that kvtool serves the same from the stopped etcd's directory as that etcd, and returns it.
async fn compare(node: &Node, etcd: &Etcd, has_auth: bool) -> String {
    let mut copy = Command::new("cp");
    copy.args(["-a", "data", "copy"]).current_dir(node.path());
    assert!(copy.status().unwrap().success());
    let open = ["data", "data/member"].map(|name| node.path().join(name));
    for path in &open {
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }
    let ours = node.start_kvtool();
    for path in [&open[0], &open[1].with_extension("before-kvtool")] {
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0);
    }
    let found = contents(node, has_auth).await;
    drop(ours);
    fs::remove_dir_all(node.path().join("data")).unwrap();
    fs::rename(node.path().join("copy"), node.path().join("data")).unwrap();
    let _theirs = node.start_etcd(&etcd.path);
    assert_eq!(found, contents(node, has_auth).await, "{etcd:?}");
    found
}

/// Appends a record to the WAL of which only the length and the first bytes have reached the disk.
fn tear(node: &Node) {
    let name = "data/member/wal/0000000000000000-0000000000000000.wal";
    let mut options = fs::File::options();
    let file = options.read(true).write(true).open(node.path().join(name));
    let (file, mut offset, mut head) = (file.unwrap(), 0, [1; 8]);
    while head != [0; 8] {
        file.read_exact_at(&mut head, offset).unwrap();
        let length = u64::from_le_bytes(head) & 0xffff_ffff;
        offset += if length == 0 {
            0
        } else {
            8 + length.next_multiple_of(8)
        };
    }
    let record = [&4096_u64.to_le_bytes()[..], &[8, 2, 16, 1, 26, 0xf9, 0x1f]];
    file.write_all_at(&record.concat(), offset).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_that_are_only_in_a_torn_wal_are_applied() {
    for etcd in etcds("takeover after a power loss") {
        let node = Node::new();
        let theirs = node.start_etcd(&etcd.path);
        let mut client = node.client().await;
        for key in ["a", "a", "b"] {
            client.kv.put(put_request(key, "v")).await.unwrap();
        }
        let compaction = CompactionRequest {
            revision: 3,
            physical: true,
        };
        client.kv.compact(compaction).await.unwrap();
        // From here on, etcd has no reason to save its database.
        for (id, key) in [(7, "c"), (8, "d")] {
            let grant = LeaseGrantRequest { ttl: 600, id };
            client.lease.lease_grant(grant).await.unwrap();
            client.kv.put(leased_put(key, "v", id)).await.unwrap();
        }
        client
            .kv
            .put(leased_put("no lease", "v", 9))
            .await
            .unwrap_err();
        set_no_space(&mut client, AlarmAction::Activate).await;
        client
            .kv
            .put(put_request("no space", "v"))
            .await
            .unwrap_err();
        set_no_space(&mut client, AlarmAction::Deactivate).await;
        let operations = [
            Op::RequestPut(put_request("e", "v")),
            Op::RequestPut(leased_put("last", "v", 7)),
        ];
        let txn = TxnRequest {
            success: (operations.map(|it| RequestOp { request: Some(it) })).into(),
            ..TxnRequest::default()
        };
        client.kv.txn(txn).await.unwrap();
        drop(theirs);
        tear(&node);
        let found = compare(&node, &etcd, false).await;
        assert!(
            found.contains("last") && !found.contains("b\"no "),
            "{found}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn write_that_etcd_denied_is_not_applied() {
    for etcd in etcds("takeover with authentication") {
        let node = Node::new();
        let theirs = node.start_etcd(&etcd.path);
        let mut client = node.client().await;
        client.enable_auth().await;
        let request = client.as_root(put_request("first", "v")).await;
        client.kv.put(request).await.unwrap();
        drop(client);
        theirs.stop();
        let theirs = node.start_etcd(&etcd.path);
        let mut client = node.client().await;
        client.kv.put(put_request("denied", "v")).await.unwrap_err();
        let request = client.as_root(put_request("permitted", "v")).await;
        client.kv.put(request).await.unwrap();
        drop(theirs);
        let found = compare(&node, &etcd, true).await;
        assert!(found.contains("permitted") && !found.contains("denied"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn etcd_that_was_stopped_under_an_alarm_is_taken_over() {
    for etcd in etcds("takeover under an alarm") {
        let node = Node::new();
        let theirs = node.start_etcd(&etcd.path);
        let mut client = node.client().await;
        for key in ["a", "b"] {
            client.kv.put(put_request(key, "v")).await.unwrap();
        }
        set_no_space(&mut client, AlarmAction::Activate).await;
        client.kv.delete_range(delete("a")).await.unwrap();
        client.kv.put(put_request("c", "v")).await.unwrap_err();
        drop(client);
        theirs.stop();
        let found = compare(&node, &etcd, false).await;
        assert!(found.contains("Nospace"), "{found}");
    }
}

#[test]
fn database_on_another_volume_is_not_taken_over() {
    let Some(volume) = Mount::new("a volume at `member`", "size=1m") else {
        return;
    };
    let node = Node::new();
    fs::create_dir_all(volume.data().join("snap")).unwrap();
    fs::write(volume.data().join("snap/db"), "").unwrap();
    fs::create_dir(node.path().join("data")).unwrap();
    symlink(volume.data(), node.path().join("data/member")).unwrap();
    let refusal = node.refusal();
    assert!(refusal.contains("on another volume"), "{refusal}");
    assert_eq!(fs::read_dir(node.path().join("data")).unwrap().count(), 1);
}
