//! Checks that no other user can read the files that hold keys or values.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::{Server, free_port};
use crate::support::skip;
use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

const OTHER_UID: u32 = 54_321;
/// The files of a data directory that hold neither keys nor values.
const PUBLIC: [&str; 3] = ["FORMAT", "LOCK", "ACKNOWLEDGED"];

/// Returns the files at or below `path` that other users can reach and read.
fn exposed(path: &Path) -> Vec<PathBuf> {
    let metadata = fs::metadata(path).unwrap();
    if metadata.permissions().mode() & 0o077 == 0 || PUBLIC.iter().any(|it| path.ends_with(it)) {
        return Vec::new();
    }
    match fs::read_dir(path) {
        Ok(entries) => entries
            .flat_map(|it| exposed(&it.unwrap().path()))
            .collect(),
        Err(_) => vec![path.to_owned()],
    }
}

fn open_to_all(path: &Path) {
    fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
    for entry in fs::read_dir(path).into_iter().flatten() {
        open_to_all(&entry.unwrap().path());
    }
}

/// Returns a command that runs kvtool with a umask that protects nothing.
fn kvtool() -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", r#"umask 0 && exec "$0" "$@""#, support::KVTOOL]);
    command
}

async fn serve_and_write(store: &str, directory: &Path) -> Server {
    let port = free_port();
    let mut command = kvtool();
    command.args(["serve", "--store", store, "--data-dir"]);
    command.arg(directory);
    command.args(["--listen-client-urls", &format!("http://127.0.0.1:{port}")]);
    let server = Server::run(command, ([127, 0, 0, 1], port).into());
    assert!(server.wait_for_log("ready to serve client requests"));
    let put = put_request("password", "");
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    client.kv.put(put).await.unwrap();
    server
}

#[tokio::test]
async fn new_and_existing_data_directories_become_private() {
    for owner in [None, Some(OTHER_UID)] {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        if chown(path, owner, None).is_err() {
            return skip("another user's directory", "only root can change the owner");
        }
        // The second start converts the directory, and the third finds it as a release left it.
        for store in ["local", "raft", "raft"] {
            open_to_all(path);
            drop(serve_and_write(store, path).await);
            assert_eq!(exposed(path), [] as [PathBuf; 0], "{store} {owner:?}");
            // A process that is not the owner may depend on the directory's mode.
            let mode = fs::metadata(path).unwrap().permissions().mode() & 0o777;
            assert_eq!(mode, owner.map_or(0o700, |_| 0o755));
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn files_that_the_subcommands_write_are_private() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let server = serve_and_write("raft", &path.join("data")).await;
    fs::write(path.join("old.html"), "").unwrap();
    fs::create_dir(path.join("restored")).unwrap();
    for open in ["", "old.html", "restored"] {
        fs::set_permissions(path.join(open), Permissions::from_mode(0o755)).unwrap();
    }
    let endpoint = server.endpoint();
    for arguments in [
        format!("inspect-keyspace --html new.html --endpoints {endpoint}"),
        format!("inspect-keyspace --html old.html --endpoints {endpoint}"),
        format!("snapshot save backup.db --endpoints {endpoint}"),
        "snapshot restore backup.db --data-dir restored".to_owned(),
    ] {
        let mut command = kvtool();
        let output = command.args(arguments.split(' ')).current_dir(path);
        let output = output.output().unwrap();
        assert!(output.status.success(), "{arguments}: {output:?}");
    }
    assert_eq!(fs::read_dir(path).unwrap().count(), 5);
    assert_eq!(exposed(path), [] as [PathBuf; 0]);
}
