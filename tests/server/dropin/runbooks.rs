//! Follows etcd's runbooks, with etcd's own tools, on kvtool's data directories and logs.

mod copies;
mod files;
mod leaderless;
mod members;

use super::takeover::refusal;
use super::{READY, Server, clean_command, etcd};
use crate::recovery::snapshots::etcdutl;
use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::{header, put_request};
use crate::support::server::{Etcd, free_port};
use crate::support::skip;
use crate::support::wait::{block_until, retry};
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// The members of a cluster, in one directory.
struct Site {
    directory: TempDir,
    /// The client URL and the peer URL of each member.
    urls: Vec<(String, String)>,
}

impl Site {
    fn new(members: usize) -> Self {
        let url = || format!("http://127.0.0.1:{}", free_port());
        Self {
            directory: TempDir::new().unwrap(),
            urls: (0..members).map(|_| (url(), url())).collect(),
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Returns the flags that `etcd` and `etcdutl snapshot restore` share.
    fn identity(&self, member: usize) -> [String; 3] {
        let all = self.urls.iter().enumerate();
        let all: Vec<_> = all.map(|(at, urls)| format!("m{at}={}", urls.1)).collect();
        [
            format!("--name=m{member}"),
            format!("--initial-advertise-peer-urls={}", self.urls[member].1),
            format!("--initial-cluster={}", all.join(",")),
        ]
    }

    fn command(&self, member: usize) -> Command {
        let (clients, peers) = &self.urls[member];
        let mut command = etcd(self.directory.path());
        command
            .args(self.identity(member))
            .arg(format!("--data-dir=m{member}"))
            .args(["--listen-client-urls", clients])
            .args(["--advertise-client-urls", clients])
            .args(["--listen-peer-urls", peers]);
        command
    }

    fn start(&self, members: &[usize]) -> Vec<Server> {
        let spawned = members.iter().map(|at| Server::spawn(self.command(*at)));
        let mut servers: Vec<_> = spawned.collect();
        for server in &mut servers {
            server.wait_for_message(READY);
        }
        servers
    }

    fn tool(&self, program: &str) -> Command {
        clean_command(Path::new(program), self.directory.path())
    }

    /// Runs a script that must succeed, and returns its output. `$K` is kvtool, which connects to the
    /// first member.
    fn shell(&self, script: &str) -> String {
        let mut command = self.tool("sh");
        command
            .env("K", support::KVTOOL)
            .env("KVTOOL_ENDPOINTS", &self.urls[0].0);
        let output = command.args(["-ec", script]).output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    /// Returns the names and checksums of the first member's files.
    fn files(&self) -> String {
        self.shell("find m0 -type f -exec cksum {} + | sort")
    }

    /// Saves a snapshot of the first member, and returns its path.
    fn save(&self, name: &str) -> PathBuf {
        let mut command = self.tool(support::KVTOOL);
        succeed(command.args(["snapshot", "save", name, "--endpoints", &self.urls[0].0]));
        self.path(name)
    }

    /// Restores a snapshot with etcdutl, and puts the result in the place of a member's `member`.
    fn restore(&self, etcdutl: &str, snapshot: &Path, member: usize) {
        let mut command = self.tool(etcdutl);
        command.args(["snapshot", "restore", "--data-dir=restored"]);
        succeed(command.arg(snapshot).args(self.identity(member)));
        let target = self.path(&format!("m{member}/member"));
        fs::create_dir_all(&target).unwrap();
        fs::remove_dir_all(&target).unwrap();
        fs::rename(self.path("restored/member"), target).unwrap();
    }

    async fn client(&self, member: usize) -> Client {
        Client::connect(&self.urls[member].0).await.unwrap()
    }

    async fn put(&self, key: &'static str) {
        let put = put_request(key, "");
        retry(async || self.client(0).await.kv.put(put.clone()).await).await;
    }

    async fn keys(&self, member: usize) -> Vec<bytes::Bytes> {
        let all = RangeRequest {
            key: "\0".into(),
            range_end: "\0".into(),
            ..RangeRequest::default()
        };
        let found = retry(async || self.client(member).await.kv.range(all.clone()).await)
            .await
            .into_inner();
        found.kvs.into_iter().map(|kv| kv.key).collect()
    }

    /// Removes a member and adds it again, deletes its `member` directory, and starts it.
    async fn add_again(&self, member: usize) -> Server {
        let cluster = async || self.client(0).await.cluster;
        let list = MemberListRequest { linearizable: true };
        let listed = retry(async || cluster().await.member_list(list).await)
            .await
            .into_inner();
        let peer_ur_ls = vec![self.urls[member].1.clone()];
        let old = listed.members.iter().find(|it| it.peer_ur_ls == peer_ur_ls);
        let id = old.unwrap().id;
        let remove = MemberRemoveRequest { id };
        retry(async || cluster().await.member_remove(remove).await).await;
        let data = format!("m{member}/member");
        succeed(self.tool("rm").args(["-rf", &data]));
        let add = MemberAddRequest {
            peer_ur_ls,
            is_learner: false,
        };
        retry(async || cluster().await.member_add(add.clone()).await).await;
        self.join(member)
    }

    fn join(&self, member: usize) -> Server {
        let mut command = self.command(member);
        command.arg("--initial-cluster-state=existing");
        Server::start(command)
    }
}

fn succeed(command: &mut Command) {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_directory_of_a_restore_by_kvtool_is_not_enough() {
    let site = Site::new(1);
    let server = Server::start(site.command(0));
    site.put("saved").await;
    site.save("saved.db");
    site.put("later").await;
    server.stop();

    site.shell("$K snapshot restore saved.db --data-dir new; cp -a new/member m0");
    let error = refusal(site.command(0));
    assert!(error.contains("put the whole new directory"), "{error}");

    // An operator may first start a server on the restore, to look at its keys.
    site.shell("$K serve --data-dir new -- true; cp -a new/member m0");
    let error = refusal(site.command(0));
    assert!(error.contains("put the whole new directory"), "{error}");

    let error =
        site.shell("mkdir empty; cp -a new/member empty; ! $K serve --data-dir empty -- true");
    assert!(error.contains("put the whole new directory"), "{error}");

    site.shell("mv m0 old; mv new m0");
    let _server = Server::start(site.command(0));
    assert_eq!(site.keys(0).await, ["saved"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restored_member_directory_replaces_the_keyspace_every_time() {
    let Some(etcdutl) = etcdutl() else {
        return skip("a restored member directory", "no etcdutl");
    };
    let site = Site::new(1);
    let mut servers = site.start(&[0]);
    site.put("saved").await;
    let backup = site.save("backup.db");
    // The first restore replaces a store that kvtool created, and the second one a takeover.
    for replaced in ["m0/kvtool.replaced/log", "m0/kvtool.replaced.2/log"] {
        site.put("later").await;
        let term = header(&site.client(0).await).await.raft_term;
        site.restore(etcdutl, &backup, 0);
        assert!(refusal(site.command(0)).contains("another kvtool process"));
        servers.clear();
        // `kvtool serve` takes nothing over, and must not ignore the restore either.
        let own = ["m0/kvtool", "m0"].map(|name| site.path(name));
        let own = own.iter().find(|path| path.exists()).unwrap();
        let mut serve = site.tool(support::KVTOOL);
        serve.args(["serve", "--listen-client-urls", &site.urls[0].0]);
        let output = serve.arg("--data-dir").arg(own).output().unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(said.contains("m0/member away"), "{said}");

        servers = site.start(&[0]);
        assert_eq!(site.keys(0).await, ["saved"]);
        assert!(header(&site.client(0).await).await.raft_term > term);
        assert!(servers[0].log.iter().all(|line| line["level"] != "error"));
        assert!(site.path(replaced).is_dir());
        // Only the latest restore stays in etcd's form.
        assert!(site.path("m0/member.before-kvtool").is_dir());
        assert!(!site.path("m0/member.before-kvtool.2").exists());
        // An operator's own copy stays, although its name ends in a number too.
        if replaced.contains(".2/") {
            assert!(site.path("m0/member.before-kvtool.20270105").is_dir());
        } else {
            site.shell("cp -a m0/member.before-kvtool m0/member.before-kvtool.20270105");
        }
        // Jobs that work on etcd's files fail, instead of using outdated data.
        for job in [
            &["snapshot", "status", "m0/member/snap/db"],
            &["defrag", "--data-dir", "m0"],
        ] {
            let output = site.tool(etcdutl).args(job).output().unwrap();
            assert!(!output.status.success(), "{output:?}");
        }
    }
    // Deleting etcd's files does not delete the keyspace, but losing kvtool's is noticed.
    site.put("last").await;
    servers.clear();
    fs::remove_dir_all(site.path("m0/member")).unwrap();
    servers = site.start(&[0]);
    assert_eq!(site.keys(0).await, ["last", "saved"]);
    servers.clear();
    fs::remove_dir_all(site.path("m0/kvtool")).unwrap();
    assert!(refusal(site.command(0)).contains("has no data"));
}

/// Before each start, an operator's script restores the last backup if `member` is missing.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_that_is_restored_for_a_missing_member_directory_replaces_nothing() {
    let Some(etcdutl) = etcdutl() else {
        return skip("a missing member directory", "no etcdutl");
    };
    let (site, member) = (Site::new(1), "m0/member");
    let mut servers = site.start(&[0]);
    assert!(site.path(member).is_dir());
    let backup = site.save("backup.db");
    site.put("later").await;
    servers.clear();

    // The releases up to 0.2.0 have left neither of these.
    fs::remove_dir_all(site.path(member)).unwrap();
    fs::remove_file(site.path("m0/HAD_MEMBER")).unwrap();
    site.restore(etcdutl, &backup, 0);
    assert!(refusal(site.command(0)).contains("m0/member away but keep the directory"));
    succeed(
        site.tool("rm")
            .args(["-r", "m0/member/snap", "m0/member/wal"]),
    );
    servers = site.start(&[0]);
    assert_eq!(site.keys(0).await, ["later"]);
    servers.clear();
    site.restore(etcdutl, &backup, 0);
    let _servers = site.start(&[0]);
    assert!(site.keys(0).await.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_serves_while_nobody_reads_its_log() {
    let site = Site::new(1);
    succeed(site.tool("mkfifo").arg("log"));
    let mut options = fs::File::options();
    options
        .read(true)
        .write(true)
        .custom_flags(libc::O_NONBLOCK);
    let mut pipe = options.open(site.path("log")).unwrap();
    while pipe.write(b"\n").is_ok() {}
    let mut command = site.command(0);
    command.arg("--log-outputs=log,stderr");
    let _server = Server::start(command);
    site.put("a").await;
}

#[test]
fn log_file_is_rotated_and_compressed() {
    let site = Site::new(1);
    let rotating = |outputs: &str| {
        let mut command = site.command(0);
        command.args(["--enable-log-rotation", "--log-outputs", outputs]);
        command.arg(r#"--log-rotation-config-json={"maxsize":1,"maxbackups":1,"compress":true}"#);
        command
    };
    let refused = rotating("stderr").output().unwrap();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("exactly one file"));
    let (older, lines) = (
        site.path("logs/etcd-2001-01-01T00-00-00.000.log"),
        "line\n".repeat(1 << 18),
    );
    fs::create_dir(site.path("logs")).unwrap();
    fs::write(site.path("logs/etcd.log"), &lines).unwrap();
    fs::write(&older, "").unwrap();
    let _server = Server::start(rotating("logs/etcd.log,stderr"));
    block_until("the older file is deleted", || !older.exists());
    assert!(fs::metadata(site.path("logs/etcd.log")).unwrap().len() < 1 << 20);
    let unzipped = site
        .tool("sh")
        .args(["-c", "gzip -dc logs/etcd-*"])
        .output();
    assert!(unzipped.unwrap().stdout == lines.as_bytes());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_members_restored_by_etcdutl_form_a_cluster() {
    let Some(etcdutl) = etcdutl() else {
        return skip("three restored members", "no etcdutl");
    };
    let source = Site::new(1);
    let servers = source.start(&[0]);
    source.put("a").await;
    let older = source.save("older.db");
    source.put("b").await;
    let backup = source.save("backup.db");
    drop(servers);

    let site = Site::new(3);
    for (member, snapshot) in [&backup, &backup, &older].into_iter().enumerate() {
        site.restore(etcdutl, snapshot, member);
    }
    // A member that was restored from another snapshot is not let in.
    let mut wrong = Server::spawn(site.command(2));
    let _others = site.start(&[0, 1]);
    site.put("c").await;
    wrong.until(|line| line.to_string().contains("cluster ID mismatch"));
    drop(wrong);
    site.restore(etcdutl, &backup, 2);
    let third = site.start(&[2]);
    for member in 0..3 {
        assert_eq!(site.keys(member).await, ["a", "b", "c"]);
    }
    drop(third);
    let _third = site.add_again(2).await;
    assert_eq!(site.keys(2).await, ["a", "b", "c"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_is_added_again_after_its_member_directory_is_deleted() {
    let site = Site::new(3);
    let mut servers = site.start(&[0, 1, 2]);
    site.put("a").await;
    servers.pop();
    fs::write(site.path("m2/log/0000000000000001.raftlog"), [1; 100]).unwrap();
    let third = site.add_again(2).await;
    assert_eq!(site.keys(2).await, ["a"]);
    assert!(site.path("m2/kvtool.replaced/log").is_dir());
    // The flags stay as they are, and a restart keeps the data.
    drop(third);
    let _third = site.join(2);
    assert_eq!(site.keys(2).await, ["a"]);
    assert!(!site.path("m2/kvtool.replaced.2").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_wal_in_wal_dir_is_never_applied_to_a_backup() {
    let program = Etcd::find().filter(|etcd| etcd.version >= (3, 6));
    let (Some(program), Some(etcdutl)) = (program, etcdutl()) else {
        return skip("a restore with --wal-dir", "no etcd of version 3.6");
    };
    let site = Site::new(1);
    let with_flag = || {
        let mut command = site.command(0);
        command.arg("--wal-dir=wal");
        command
    };
    let start_etcd = |like: Command| {
        let mut command = clean_command(&program.path, site.directory.path());
        command.args(like.get_args());
        let mut server = Server::start(command);
        server.wait_for_message("successfully notified init daemon");
        server
    };
    let theirs = start_etcd(with_flag());
    site.put("saved").await;
    let backup = site.save("backup.db");
    site.put("later").await;
    theirs.stop();

    // The snapshot is copied over the database, or a restore has lost its own WAL.
    fs::copy(&backup, site.path("m0/member/snap/db")).unwrap();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let refused = || {
        let mut command = with_flag();
        // A server that does not refuse the data must fail for another reason.
        command.arg(format!(
            "--listen-metrics-urls=http://{}",
            taken.local_addr().unwrap()
        ));
        refusal(command)
    };
    assert!(refused().contains("its database is a backup"));
    site.restore(etcdutl, &backup, 0);
    fs::remove_dir_all(site.path("m0/member/wal")).unwrap();
    assert!(refused().contains("its database is a backup"));

    // The restored directory was tried without the flag.
    site.restore(etcdutl, &backup, 0);
    start_etcd(site.command(0)).stop();
    assert!(refused().contains("hold different WALs"));

    // The restored WAL was copied to --wal-dir, and etcd crashed before it wrote to its database.
    site.restore(etcdutl, &backup, 0);
    site.shell("mv wal old; cp -r m0/member/wal wal; cp m0/member/snap/db db");
    start_etcd(with_flag()).stop();
    site.shell("cp db m0/member/snap/db");
    assert!(refused().contains("hold different WALs"));
    site.shell("rm -r wal; mv old wal");

    // The first restore is alone in the directory, and the second replaces kvtool's data.
    for _ in 0..2 {
        site.restore(etcdutl, &backup, 0);
        let _ours = Server::start(with_flag());
        assert_eq!(site.keys(0).await, ["saved"]);
        site.put("mistake").await;
    }

    // The way back to etcd replaces the old WAL, as its guide says.
    site.shell("$K snapshot save back.db --data-dir m0; mv m0 m0.kvtool");
    site.restore(etcdutl, &site.path("back.db"), 0);
    site.shell("mv -T wal wal.old; mv -T m0/member/wal wal");
    let _theirs = start_etcd(with_flag());
    assert_eq!(site.keys(0).await, ["mistake", "saved"]);
}
