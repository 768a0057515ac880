//! What a recovery learns from the archive of `--restore-from`.

use super::archive::{back_up, backed_up};
use super::liveness::{assert_done, assert_refused};
use super::site::{Site, copy, kvtool};
use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::Server;
use crate::support::wait::eventually;
use std::fs;
use std::net::TcpListener;

#[tokio::test]
async fn a_survivor_that_restores_the_archive_serves_alone() {
    let (mut site, archive) = backed_up(3).await;
    site.keys(2).await;
    site.group.kill(2);
    site.put("b").await;
    back_up(&mut site, &archive);
    (0..2).for_each(|number| site.group.kill(number));
    site.group.start(2);
    site.wait_for_status(2, "no quorum").await;
    assert_done(site.force(2, &[]));
    assert_eq!(site.keys(2).await, "a b");
}

#[tokio::test]
async fn a_backup_that_goes_on_prevents_a_recovery() {
    let (mut site, archive) = backed_up(2).await;
    site.keys(1).await;
    site.group.kill(1);
    // The cluster goes on at addresses that m0 does not know.
    let mut other = Site::with(1, |_| RaftCluster::new(1, &[]));
    copy(site.group.directory(1), other.group.directory(0));
    let directory = other.group.directory(0).to_str().unwrap();
    assert_done(kvtool(&["force-new-cluster", "--data-dir", directory]));
    site.group.wipe(1);
    site.group.start(1);
    other.group.start(0);
    other.put("b").await;
    let _backup = archive.run(other.group.server(0), &[]);
    eventually("the empty server learns of the backup", async || {
        other.put("b").await;
        site.status(1).contains("backup still writes")
    })
    .await;
    assert_refused(site.force(0, &[]), "backup still writes");
}

#[tokio::test]
async fn a_silent_archive_holds_up_neither_the_member_nor_the_command() {
    let store = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut site = Site::start(2, 2, &[]);
    site.settle().await;
    site.put("a").await;
    site.group.kill(0);
    site.group.wipe(1);
    let mut command = site.group.command(0);
    command
        .arg("--restore-from=s3://bucket/archive")
        .env_clear();
    command.env(
        "AWS_ENDPOINT_URL",
        format!("http://{}", store.local_addr().unwrap()),
    );
    command.envs([
        ("AWS_ACCESS_KEY_ID", "test"),
        ("AWS_SECRET_ACCESS_KEY", "test"),
        ("AWS_REGION", "us-east-1"),
        ("AWS_ALLOW_HTTP", "true"),
    ]);
    site.group.start_as(0, command);
    site.group.start(1);
    site.wait_for_status(0, "force-new-cluster").await;

    let mut command = support::kvtool();
    command.args([
        "force-new-cluster",
        "--online",
        "--keep=archive",
        "--data-dir",
    ]);
    command.arg(site.group.directory(0));
    let mut interrupted = Server::run(command, store.local_addr().unwrap());
    assert!(interrupted.wait_for_log("waiting for the server"));
    interrupted.kill();
    let refusal = site.force(0, &[]);
    assert!(
        !refusal.1.contains("kvtool force-new-cluster"),
        "{refusal:?}"
    );
    assert_refused(refusal, "cannot be read");
    assert_eq!(site.group.server(0).logged("stopping the member"), 0);
    assert_done(site.force(0, &["--keep=own"]));
    assert_eq!(site.keys(0).await, "a");
}

#[tokio::test]
async fn tenants_that_the_archive_lacks_are_reported_and_never_served_empty() {
    let (mut site, archive) = backed_up(1).await;
    fs::create_dir(site.file("tls")).unwrap();
    let tls = CertificateAuthority::new().issue_files(&site.file("tls"));
    let control = format!("unix://{}", site.file("control").display());
    let instance =
        |words: &[&str]| kvtool(&[&["instance"], words, &["--control-url", &control]].concat());
    let start_with_tenants = |site: &mut Site| {
        site.group.kill(0);
        let (common, plain) = (site.group.command(0), site.group.endpoint(0));
        let secure = plain.replace("http:", "https:");
        let mut command = support::kvtool();
        command.args(
            common
                .get_args()
                .map(|it| it.to_str().unwrap().replace(&plain, &secure)),
        );
        command.args([
            "--instance-from=client-cert",
            "--instance-from-change=1",
            "--listen-control-urls",
            &control,
        ]);
        command.arg("--cert-file").arg(&tls.certificate);
        command.arg("--key-file").arg(&tls.key);
        command.arg("--trusted-ca-file").arg(&tls.authority);
        site.group.start_as(0, command);
    };
    // The archive gets a write that the copy lacks, and the copy gets a tenant.
    let (directory, old) = (site.group.directory(0).to_owned(), site.file("old"));
    site.group.kill(0);
    copy(&directory, &old);
    copy(archive.url.as_ref(), &site.file("earlier"));
    site.group.start(0);
    for _ in 0..50 {
        site.put("b").await;
    }
    back_up(&mut site, &archive);
    site.group.wipe(0);
    fs::rename(old, directory).unwrap();
    fs::rename(&archive.url, site.file("later")).unwrap();
    fs::rename(site.file("earlier"), &archive.url).unwrap();
    start_with_tenants(&mut site);
    assert!(site.group.server(0).wait_for_log("ready to serve"));
    assert_done(instance(&["create", "blue"]));
    assert!(site.group.server(0).wait_for_log("lacks the tenants blue"));

    fs::remove_dir_all(&archive.url).unwrap();
    fs::rename(site.file("later"), &archive.url).unwrap();
    start_with_tenants(&mut site);
    assert!(site.group.server(0).wait_for_log("force-new-cluster"));
    assert_refused(site.force(0, &[]), "the tenants blue");
    assert_done(site.force(0, &["--keep=archive"]));
    eventually("the tenant is suspended", async || {
        let (_, list) = instance(&["list"]);
        list.lines()
            .any(|it| it.contains("blue") && it.contains("suspended"))
    })
    .await;
}
