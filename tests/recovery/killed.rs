//! Kills the commands that write a file or a data directory. What they leave must be absent, refused
//! or complete, and the same command line must finish the job.
#![allow(clippy::unwrap_used)]

use crate::recovery::snapshots::{run, text};
use crate::support::client::Client;
use crate::support::keyspace::put;
use crate::support::kill::{at_each_stage, at_each_stage_of_any_thread};
use crate::support::mount::Mount;
use crate::support::server::{Program, Server, free_port};
use crate::support::{self, KVTOOL};
use kvtool::pb::authpb::Permission;
use kvtool::pb::etcdserverpb::{
    AuthRoleAddRequest, AuthRoleGrantPermissionRequest, AuthUserAddRequest,
    AuthUserGrantRoleRequest,
};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const KEY: &str = "the-key";

/// A running server with one key, and a directory for the results.
struct Source {
    server: Server,
    directory: TempDir,
}

impl Source {
    async fn start() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let server = Server::start(&Program::Kvtool, &directory.path().join("source"), &[]);
        let client = Client::connect(&server.endpoint()).await.unwrap();
        put(&client, KEY, "value").await;
        Self { server, directory }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Returns a command that runs in the directory, and connects to the server if it needs one.
    fn command(&self, line: &str) -> Command {
        let mut command = support::kvtool();
        command.args(line.split(' ')).current_dir(&self.directory);
        command.env("KVTOOL_ENDPOINTS", self.server.endpoint());
        command
    }

    #[track_caller]
    fn succeed(&self, line: &str) {
        let output = self.command(line).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
    }

    #[track_caller]
    fn fail(&self, line: &str, reason: &str) {
        let output = self.command(line).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        let is_refused = !output.status.success() && errors.contains(reason);
        assert!(is_refused, "{line}: {output:?}");
    }

    /// Kills `line`, which writes the data directory `copy`. That must get the entries `expected`.
    fn kill_while_writing_directory(&self, line: &str, expected: &[&str]) {
        let copy = self.path("copy");
        at_each_stage(line, &self.command(line), || {
            if !has_key("--data-dir", &copy) {
                assert_server_refuses(&copy, "has not finished");
                self.succeed(line);
                assert!(has_key("--data-dir", &copy));
            }

            for name in expected {
                assert!(copy.join(name).exists(), "{name} is missing");
            }
            fs::remove_dir_all(&copy).unwrap();
        });
    }

    /// Kills `line`, which writes the snapshot `name` into the directory `out`.
    fn kill_while_writing_file(&self, line: &str, name: &str) {
        let directory = self.path("out");
        let file = directory.join(name);
        fs::create_dir(&directory).unwrap();

        at_each_stage(line, &self.command(line), || {
            if !file.exists() {
                self.succeed(line);
            }
            assert!(has_key("--snapshot", &file));

            fs::remove_file(&file).unwrap();
            let leftovers = Vec::from_iter(directory.read_dir().unwrap());
            assert!(leftovers.is_empty(), "{leftovers:?}");
        });
    }
}

/// Returns whether a reader accepts `path`. If so, it must find the key.
fn has_key(flag: &str, path: &Path) -> bool {
    let (is_read, output) = run(KVTOOL, &["dump", flag, text(path)]);
    assert!(!is_read || output.contains(KEY), "{output}");
    is_read
}

fn assert_server_refuses(directory: &Path, reason: &str) {
    let server = Server::spawn(&Program::Kvtool, directory, free_port(), &[]);
    assert!(!server.wait_for_log("ready to serve"), "it is served");
    assert!(server.log().contains(reason), "{}", server.log());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_of_a_member() {
    let source = Source::start().await;
    source.succeed("snapshot save saved.db");

    let peer = format!("http://127.0.0.1:{}", free_port());
    let line = format!(
        "snapshot restore saved.db --data-dir copy --name a --initial-advertise-peer-urls {peer} \
         --initial-cluster a={peer}"
    );
    source.kill_while_writing_directory(&line, &["log", "RESTORED", "member/snap"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn migration() {
    let source = Source::start().await;
    source.kill_while_writing_directory("migrate --data-dir copy", &["RESTORED", "member/snap"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn saving_of_a_snapshot() {
    let source = Source::start().await;
    source.kill_while_writing_file("snapshot save out/saved.db.gz", "saved.db.gz");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writing_of_a_page() {
    const EARLIER: &str = "an earlier page";
    let source = Source::start().await;
    let directory = source.path("out");
    let file = directory.join("page.html");
    fs::create_dir(&directory).unwrap();
    fs::write(&file, EARLIER).unwrap();

    let line = "inspect-keyspace --html out/page.html";
    at_each_stage_of_any_thread(line, &source.command(line), || {
        if fs::read_to_string(&file).unwrap() == EARLIER {
            source.succeed(line);
        }
        assert!(fs::read_to_string(&file).unwrap().ends_with("</html>\n"));
        assert_eq!(directory.read_dir().unwrap().count(), 1);
        fs::write(&file, EARLIER).unwrap();
    });

    let piped = source
        .command("inspect-keyspace --html /dev/stdout")
        .output();
    assert!(String::from_utf8_lossy(&piped.unwrap().stdout).contains("</html>"));
}

#[cfg(feature = "backup")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_of_an_archive() {
    let source = Source::start().await;
    let archive = crate::recovery::backup::Archive::new();
    assert!(archive.run(&source.server, &[]).terminate().success());

    let restore = format!("backup restore {}", archive.url);
    source.kill_while_writing_file(&format!("{restore} out/restored.db"), "restored.db");

    source.fail(&format!("{restore} out --dry-run"), "not a new file");
    source.fail(&format!("{restore} missing/a --dry-run"), "cannot write");
}

/// Adds the user `reader`, who may read all keys but gets no snapshot.
async fn add_reader(client: &mut Client) {
    let name = || "reader".to_owned();
    let user = AuthUserAddRequest {
        name: name(),
        password: "secret".to_owned(),
        ..AuthUserAddRequest::default()
    };
    client.auth.user_add(user).await.unwrap();
    let role = AuthRoleAddRequest { name: name() };
    client.auth.role_add(role).await.unwrap();

    let permission = AuthRoleGrantPermissionRequest {
        name: name(),
        perm: Some(Permission {
            key: "\0".into(),
            range_end: "\0".into(),
            ..Permission::default()
        }),
    };
    client.auth.role_grant_permission(permission).await.unwrap();
    let grant = AuthUserGrantRoleRequest {
        user: name(),
        role: name(),
    };
    client.auth.user_grant_role(grant).await.unwrap();
}

/// FoundationDB is such a store too.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn instance_in_an_existing_store_is_refused_from_the_download_on() {
    let source = Source::start().await;
    source.succeed("migrate --data-dir copy --instance other");

    let mut client = Client::connect(&source.server.endpoint()).await.unwrap();
    add_reader(&mut client).await;
    client.enable_auth().await;
    let as_reader = "migrate --data-dir copy --user reader:secret";
    source.fail(&format!("{as_reader} --dry-run"), "needs the root role");
    source.fail(as_reader, "nothing was copied");

    // The server must not make the directory a cluster member, which no migration writes to.
    assert_server_refuses(&source.path("copy"), "was interrupted");

    source.succeed("migrate --data-dir copy --user root:secret");
    assert!(has_key("--data-dir", &source.path("copy")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dry_runs_refuse_the_targets_that_the_real_runs_refuse() {
    let source = Source::start().await;
    fs::create_dir(source.path("used")).unwrap();
    fs::write(source.path("used/notes"), "").unwrap();
    source.fail("migrate --data-dir used --dry-run", "contains notes");
    source.fail("migrate --data-dir used/notes/a --dry-run", "cannot write");

    let Some(mount) = Mount::new("a dry run on a read-only disk", "size=256m") else {
        return;
    };
    let read_only = mount.data();
    let peers = "--initial-cluster a=http://127.0.0.1:1,b=http://127.0.0.1:2 --name a \
                 --initial-advertise-peer-urls http://127.0.0.1:1";
    let target = format!("--data-dir {}", text(&read_only));
    source.succeed("snapshot save saved.db");
    source.succeed(&format!("snapshot restore saved.db {target} {peers}"));
    source.succeed(&format!("force-new-cluster {target} --dry-run"));

    mount.remount("ro");
    source.fail(&format!("migrate {target}.new --dry-run"), "cannot write");
    source.fail(
        &format!("force-new-cluster {target} --dry-run"),
        "cannot write",
    );
}
