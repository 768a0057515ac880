//! Breaks in the source's history, and two backups that share an archive.

use super::archive::{catch_up, metric};
use super::*;
use crate::support;
use crate::support::cgroup::Cgroup;
use crate::support::keyspace::put_request;
use crate::support::wait::block_until;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn compaction_starts_a_timeline_only_if_it_overtakes_the_backup() {
    for program in programs("backup across etcd's compaction") {
        let (mut source, archive) = (Source::start(&program).await, Archive::new());
        let mut backup = archive.run(&source.server, &[]);
        source.put("a", "1").await;
        let delete = DeleteRangeRequest {
            key: "a".into(),
            ..Default::default()
        };
        source.client.kv.delete_range(delete).await.unwrap();
        assert!(backup.terminate().success());
        source.compact().await;
        source.put("a", "2").await;
        assert!(archive.run(&source.server, &[]).terminate().success());

        source.put("a", "3").await;
        let in_gap = now();
        source.put("a", "4").await;
        source.compact().await;
        let backup = archive.run(&source.server, &[]);
        assert_eq!(
            backup.logged("starting timeline 2, because the source compacted"),
            1
        );
        let listing = archive.json("list", &[]);
        assert_eq!(listing["periods"][0]["last_revision"], 4);
        assert_eq!(listing["periods"][1]["first_revision"], 6);
        assert!(
            listing["gaps"][0]["reason"]
                .to_string()
                .contains("compacted")
        );
        archive.refuses(&["--to-revision=5"], 4, "in the gap");
        archive.refuses(&["--to-time", &in_gap], 4, "in the gap");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaced_source_starts_a_timeline() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let backup = archive.run(&source.server, &[]);
    source.put("a", "old").await;
    source.put("b", "old").await;
    let latest = || archive.kvtool(&["dump", "--backup", &archive.url, "--at=latest"]);
    // The source is at the same revision, then at a lower one, and then is empty and has another ID.
    for (timeline, puts, flags, cause) in [
        (2, 2, &[][..], "another history"),
        (3, 1, &[], "another history"),
        (
            4,
            0,
            &["--initial-cluster-token=other"],
            "another cluster ID",
        ),
    ] {
        catch_up(&backup, &source).await;
        backup.signal("STOP");
        source.server.kill();
        source.data = tempfile::tempdir().unwrap();
        source.restart(&Program::Kvtool, flags).await;
        for _ in 0..puts {
            source.put("a", "new").await;
        }
        backup.signal("CONT");
        if puts == 0 {
            let errors = metric(&backup, "errors_total");
            block_until("the backup has met the empty source", || {
                metric(&backup, "errors_total") > errors + 3.0 || metric(&backup, "timeline") == 4.0
            });
            assert!(latest().1.contains("new"), "the latest state is empty");
            source.put("a", "other").await;
        }
        assert!(backup.wait_for_log(&format!("of timeline {timeline}")));
        let warning = "went back from 3 to 2 after timeline 2";
        let (code, _, errors) = archive.kvtool(&["dump", "--backup", &archive.url]);
        let expected = if timeline >= 3 { (2, true) } else { (0, false) };
        assert_eq!((code, errors.contains(warning)), expected, "{errors}");
        assert_eq!(
            backup.logged(&format!("{timeline}, because the source has {cause}")),
            1
        );
    }
    archive.refuses(&["--to-revision=3"], 2, "timelines 1 and 2");
    for (timeline, value) in [("--timeline=1", "old"), ("--timeline=2", "new")] {
        assert!(
            archive
                .kvtool(&["dump", "--backup", &archive.url, timeline])
                .1
                .contains(value)
        );
    }

    // Neither command chooses between the data before and after the lower revision.
    let choice = "--timeline 2 for the earlier data, or --timeline 4 for the newest";
    archive.refuses(&[], 2, choice);
    archive.refuses(&["--dry-run"], 2, choice);
    let (code, _, errors) = archive.kvtool(&["backup", "verify", &archive.url]);
    assert!(code == 2 && errors.contains(choice), "{errors}");
    archive.json("verify", &["--timeline=2"]);
    assert_eq!(archive.restore(&["--timeline=4"]).1["revision"], 2);

    // The timeline before the lower revision expires only after a choice.
    let oldest_after = |flags: &[&str]| {
        archive.json("prune", &[&["--keep=1ms"], flags].concat());
        archive.json("list", &[])["periods"][0]["timeline"].take()
    };
    assert_eq!(oldest_after(&[]), 2);
    assert_eq!(oldest_after(&["--expire-timeline=1"]), 2);
    assert!(archive.json("list", &[])["warnings"][0].is_string());
    let chosen = archive.json("prune", &["--keep=1ms", "--expire-timeline=2", "--dry-run"]);
    assert!(chosen["objects"].as_u64() > Some(0));
    let endpoint = source.server.endpoint();
    archive.kvtool(&[
        "compact",
        "--bump-revision=1000000000",
        "--endpoints",
        &endpoint,
    ]);
    assert!(backup.wait_for_log("of timeline 5"));
    assert_eq!(archive.restore(&[]).1["timeline"], 5);
    assert_eq!(oldest_after(&[]), 5);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_backup_waits_and_takes_over() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let mut backups = [(); 2].map(|()| archive.run(&source.server, &[]));
    source.put("a", "1").await;
    block_until("one waits", || {
        backups.iter().any(|it| it.logged("this one waits") > 0)
    });
    backups.sort_by_key(|backup| metric(backup, "active") == 0.0);
    let [active, waiting] = &backups;
    active.signal("STOP");
    source.put("a", "2").await;
    catch_up(waiting, &source).await;
    active.signal("CONT");
    source.put("a", "3").await;
    catch_up(active, &source).await;
    archive.json("verify", &[]);
    let (_, history, _) = archive.kvtool(&["dump", "--history", "--backup", &archive.url]);
    assert_eq!(history.lines().count(), 3);
    assert_eq!(metric(active, "timeline"), 1.0);

    source.server.kill();
    block_until("the age grows", || metric(active, "age_seconds") > 2.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_of_another_server_cannot_take_an_archive_in_use() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    source.put("a", "1").await;
    let backup = archive.run(&source.server, &[]);
    let wrong = Source::start(&Program::Kvtool).await;
    let mut intruder = archive.spawn(&wrong.server, &[]);
    assert!(intruder.wait_for_log("still runs"));
    source.put("a", "2").await;
    assert_eq!(intruder.wait_exit().code(), Some(2));
    catch_up(&backup, &source).await;
    assert_eq!(archive.restore(&[]).1["timeline"], 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_cluster_continues_a_stopped_archive_only_on_request() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    assert!(archive.run(&source.server, &[]).terminate().success());
    source.data = tempfile::tempdir().unwrap();
    let flags = ["--initial-cluster-token=other"];
    source.restart(&Program::Kvtool, &flags).await;
    let mut refused = archive.spawn(&source.server, &["--new-cluster-id=1"]);
    assert_eq!(refused.wait_exit().code(), Some(2));
    assert_eq!(archive.restore(&[]).1["timeline"], 1);
    let log = refused.log();
    let (_, advice) = log.split_once("add --new-cluster-id ").unwrap();
    let id = advice.split(' ').next().unwrap();
    let _backup = archive.run(&source.server, &["--new-cluster-id", id]);
    assert_eq!(archive.restore(&[]).1["timeline"], 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revision_that_is_too_large_for_the_memory_starts_one_timeline() {
    let mut source = Source::start(&Program::Kvtool).await;
    // The files of a tmpfs would count against the limit.
    let scratch = env!("CARGO_TARGET_TMPDIR").to_owned();
    let mut archive = Archive::within(tempfile::tempdir_in(&scratch).unwrap());
    archive.variables.push(("TMPDIR", scratch));
    archive.cgroup = Cgroup::new("a backup in a small container", 128);
    if archive.cgroup.is_none() {
        return;
    }
    for (prefix, key_bytes, count) in [("a", 8, 5000), ("b", 3000, 13_000)] {
        for first in (0..count).step_by(100) {
            let put = |it| {
                request_op::Request::RequestPut(put_request(
                    format!("{prefix}{it:0key_bytes$}"),
                    "",
                ))
            };
            let success = Vec::from_iter((first..first + 100).map(|it| RequestOp {
                request: Some(put(it)),
            }));
            source
                .client
                .kv
                .txn(TxnRequest {
                    success,
                    ..TxnRequest::default()
                })
                .await
                .unwrap();
        }
    }
    let mut backup = archive.run(&source.server, &[]);
    for (key, range_end) in [("a", "b"), ("b", "c")] {
        let (key, range_end, prev_kv) = (key.into(), range_end.into(), false);
        source
            .client
            .kv
            .delete_range(DeleteRangeRequest {
                key,
                range_end,
                prev_kv,
            })
            .await
            .unwrap();
        catch_up(&backup, &source).await;
    }
    source.put("after", "1").await;
    catch_up(&backup, &source).await;
    assert!(backup.terminate().success());
    assert_eq!(backup.logged("starting timeline"), 1, "{}", backup.log());
    assert_eq!(backup.logged("too large for the backup's memory"), 1);
    for (timeline, keys) in [("--timeline=1", 13_000), ("--timeline=2", 1)] {
        let (file, _) = archive.restore(&[timeline]);
        let mut dump = support::kvtool();
        let output = dump
            .args(["inspect-keyspace", "-o=json", "--snapshot", text(&file)])
            .output();
        let report: serde_json::Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
        assert_eq!(report["total"]["keys"], keys, "{timeline}");
        fs::remove_file(file).unwrap();
    }
}
