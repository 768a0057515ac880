//! Reports and maintenance at a master cover its whole service.

use super::toolkit::{Service, assert_fails, kvtool, report, stderr};
use crate::support::client::Client;
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::{AlarmRequest, AlarmType, alarm_request::AlarmAction};

#[tokio::test]
async fn checks_fail_for_a_group_that_is_down() {
    let mut service = Service::with_fruit().await;
    eventually("a healthy service", async || {
        service.run(&["status", "--check"]).status.success()
    })
    .await;
    let checked = report(&service.run(&["check", "-ojson"]));
    assert_eq!(checked["groups"][1]["problem_count"], 0);

    service.kill("b");
    for command in [
        &["status", "--check"][..],
        &["status", "--wait=1s"],
        &["check"],
    ] {
        assert_fails(&service.run(command), 3, "the command failed for b");
        let own = service.run(&[command, &["--own-keyspace"]].concat());
        assert!(own.status.success(), "{command:?}: {}", stderr(&own));
    }
}

#[tokio::test]
async fn reports_read_the_keys_of_the_service() {
    let service = Service::with_fruit().await;
    let inspected = report(&service.run(&["inspect-keyspace", "-ojson"]));
    assert_eq!(inspected["total"]["keys"], 3);
    let versions = service.run(&["inspect-keyspace", "--versions"]);
    assert_fails(&versions, 2, "--own-keyspace");

    let files = tempfile::tempdir().unwrap();
    let dump = files.path().join("dump");
    std::fs::write(&dump, r#"{"key":"melon","value":"new"}"#).unwrap();
    let compared = service.run(&["diff", dump.to_str().unwrap(), "--prefix=m", "-ojson"]);
    assert_eq!(report(&compared)["unchanged"], 1);
}

#[tokio::test]
async fn maintenance_reaches_every_group() {
    let service = Service::with_fruit().await;
    let group = service.nodes["b"].endpoint();
    assert_fails(
        &service.run(&["compact", "--revision=2"]),
        2,
        "--own-keyspace",
    );
    report(&service.run(&["compact", "--keep-last=0", "-ojson"]));
    let old = kvtool(&["inspect-keyspace", "--rev=2", "--endpoints", &group]);
    assert_fails(&old, 4, "compacted");
    let defragmented = report(&service.run(&["defrag", "--min-gain=0", "-ojson"]));
    assert_eq!(
        defragmented["groups"][1]["members"][0]["outcome"],
        "defragmented"
    );

    let alarm = AlarmRequest {
        action: AlarmAction::Activate.into(),
        alarm: AlarmType::Nospace.into(),
        ..AlarmRequest::default()
    };
    let mut client = Client::connect(&group).await.unwrap();
    client.maintenance.alarm(alarm).await.unwrap();
    for action in ["list", "disarm"] {
        let listed = report(&service.run(&["alarm", action, "-ojson"]));
        assert_eq!(listed["alarms"][0]["group"], "b");
    }
    assert!(service.run(&["alarm", "list"]).stdout.is_empty());
}
