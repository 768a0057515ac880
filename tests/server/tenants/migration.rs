//! Tests that an operator's `kvtool migrate` covers all tenants without being asked to.

use super::*;

async fn put(site: &TenantServer, tenant: &str, value: &'static str) {
    let mut client = site.client(tenant).await;
    client.kv.put(put_request("a", value)).await.unwrap();
}

/// Returns what `kvtool dump` prints for a tenant in the copy, or `None` if it fails.
fn copied(site: &TenantServer, tenant: &str) -> Option<String> {
    let mut dump = support::kvtool();
    dump.args(["dump", "--instance", &site.name(tenant), "--data-dir"]);
    let output = dump.arg(site.directory.path().join("operator/copy"));
    let output = output.output().unwrap();
    let keys = String::from_utf8(output.stdout).unwrap();
    output.status.success().then_some(keys)
}

fn follow(site: &TenantServer, flags: &[&str]) -> Server {
    let mut command = site.operator(&["migrate", "--data-dir=copy", "--follow"]);
    command.args(flags);
    Server::run(command, ([127, 0, 0, 1], 0).into())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tenants_are_copied_by_default() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    put(&site, "one", "first").await;

    site.operate(&["migrate", "--data-dir=copy", "--instance=renamed"], 2);
    site.operate(
        &["migrate", "--data-dir=copy", "--own-keyspace", "--dry-run"],
        0,
    );
    let (plans, _) = site.operate(&["migrate", "--data-dir=copy", "--dry-run"], 0);
    assert!(plans.contains(&site.name("one")), "{plans}");
    site.operate(&["migrate", "--data-dir=copy"], 0);
    assert!(copied(&site, "one").unwrap().contains("first"));

    put(&site, "one", "second").await;
    let mut follower = follow(&site, &["--until-quiet=1s"]);
    assert!(follower.wait_exit().success());
    assert!(copied(&site, "one").unwrap().contains("second"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tenants_that_come_and_go_are_followed() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let mut follower = follow(&site, &["--instance", &site.name("own")]);
    assert!(follower.wait_for_log("lag 0 revisions"));

    put(&site, "gone", "first").await;
    assert!(follower.wait_for_log("all its tenants"));
    put(&site, "late", "second").await;
    site.operate(&["instance", "delete", &site.name("gone"), "--yes"], 0);
    assert!(follower.terminate().success());

    assert!(copied(&site, "late").unwrap().contains("second"));
    assert_eq!(copied(&site, "gone"), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn renamed_copy_fails_when_the_first_tenant_arrives() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let mut follower = follow(&site, &[]);
    assert!(follower.wait_for_log("lag 0 revisions"));

    put(&site, "one", "first").await;
    follower.signal("TERM");
    assert!(!follower.wait_exit().success());
    assert!(follower.log().contains("now has tenants"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn store_is_opened_once_for_all_tenants() {
    let openings = async |tenants: usize| {
        let site = TenantServer::on(vec!["--store=memory".to_owned()]);
        for number in 0..tenants {
            put(&site, &format!("t{number}"), "first").await;
        }

        let migrate = site.operator(&["migrate", "--data-dir=copy"]);
        let mut traced = support::clean("strace");
        traced.args(["-f", "--seccomp-bpf", "--trace=flock"]);
        traced.arg(migrate.get_program()).args(migrate.get_args());
        traced.envs(
            migrate
                .get_envs()
                .filter_map(|(name, value)| Some((name, value?))),
        );
        let output = traced
            .current_dir(migrate.get_current_dir().unwrap())
            .output()
            .ok()?;
        assert!(output.status.success(), "{output:?}");
        // Opening a store locks its directory.
        Some(
            String::from_utf8_lossy(&output.stderr)
                .matches("flock(")
                .count(),
        )
    };

    let Some(for_one) = openings(1).await else {
        return support::skip("the openings of a migration's store", "there is no strace");
    };
    assert!(for_one > 0);
    assert_eq!(openings(5).await, Some(for_one));
}
