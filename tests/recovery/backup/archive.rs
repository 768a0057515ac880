//! Runs the commands on one archive.

use super::*;
use crate::recovery::snapshots::{etcdutl, run};
use crate::server::metrics::Page;
use crate::support;
use crate::support::cgroup::Cgroup;
use crate::support::keyspace::put_request;
use crate::support::server::free_port;
use crate::support::wait::block_until;
use serde_json::Value;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// Returns the metric `kvtool_backup_NAME` of a running backup.
pub fn metric(backup: &Server, name: &str) -> f64 {
    Page::of(([127, 0, 0, 1], backup.port()).into()).sample(&format!("kvtool_backup_{name}"))
}

/// Waits until the archive has the source's current revision.
pub async fn catch_up(backup: &Server, source: &Source) {
    let revision = revision(&source.client).await as f64;
    block_until("the backup catches up", || {
        metric(backup, "revision") == revision
    });
}

/// Restores a snapshot with the program's own tool, and starts a server on it. Without `flags`, the
/// revisions are kept.
pub fn start_from(program: &Program, file: &Path, flags: &[&str]) -> Server {
    let (tool, data) = match program {
        Program::Kvtool => (support::KVTOOL, file.with_extension("kvtool")),
        Program::Etcd(_) => (etcdutl().expect("etcdutl"), file.with_extension("etcd")),
    };
    let restore = ["snapshot", "restore", text(file), "--data-dir", text(&data)];
    let flags = match (program, flags) {
        (Program::Kvtool, []) => &["--bump-revision=0"],
        _ => flags,
    };
    let (done, output) = run(tool, &[&restore, flags].concat());
    assert!(done, "{output}");
    Server::start(program, &data, &[])
}

/// A server to back up.
pub struct Source {
    pub server: Server,
    pub client: Client,
    pub data: TempDir,
}

impl Source {
    pub async fn start(program: &Program) -> Self {
        let data = tempfile::tempdir().unwrap();
        let server = Server::start(program, data.path(), &[]);
        let client = Client::connect(&server.endpoint()).await.unwrap();
        Self {
            server,
            client,
            data,
        }
    }

    /// Kills the server, and starts it again on the same port.
    pub async fn restart(&mut self, program: &Program, flags: &[&str]) {
        self.server.kill();
        self.server = Server::start_at(program, self.data.path(), self.server.port(), flags);
        self.client = Client::connect(&self.server.endpoint()).await.unwrap();
    }

    pub async fn put(&mut self, key: &'static str, value: &'static str) {
        let put = put_request(key, value);
        self.client.kv.put(put).await.unwrap();
    }

    pub async fn compact(&mut self) {
        let revision = revision(&self.client).await;
        self.client
            .kv
            .compact(CompactionRequest {
                revision,
                physical: true,
            })
            .await
            .unwrap();
    }
}

pub struct Archive {
    pub url: String,
    pub variables: Vec<(&'static str, String)>,
    /// The cgroup in which all commands run.
    pub cgroup: Option<Cgroup>,
    directory: TempDir,
}

impl Archive {
    pub fn new() -> Self {
        Self::within(tempfile::tempdir().unwrap())
    }

    /// Keeps the archive and the files that are restored from it in `directory`.
    pub fn within(directory: TempDir) -> Self {
        let url = text(&directory.path().join("archive")).to_owned();
        Self {
            url,
            variables: Vec::new(),
            cgroup: None,
            directory,
        }
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = support::kvtool();
        if let Some(cgroup) = &self.cgroup {
            command = Command::new("/bin/sh");
            command.args([
                "-ec",
                &format!(r#"{}; exec "$0" "$@""#, cgroup.entry()),
                support::KVTOOL,
            ]);
        }
        // The machine's own credentials, endpoints and proxies must have no effect.
        command.env_clear().env("TMPDIR", self.directory.path());
        command.envs(self.variables.clone()).args(arguments);
        command
    }

    /// Returns the exit code, the standard output and the standard error of a command.
    pub fn kvtool(&self, arguments: &[&str]) -> (i32, String, String) {
        let output = self.command(arguments).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        (
            output.status.code().unwrap(),
            text(output.stdout),
            text(output.stderr),
        )
    }

    #[track_caller]
    pub fn json(&self, action: &str, flags: &[&str]) -> Value {
        let (code, output, errors) =
            self.kvtool(&[&["backup", action, &self.url, "-o=json"], flags].concat());
        assert_eq!(code, 0, "{action} {flags:?}: {output}{errors}");
        serde_json::from_str(&output).unwrap()
    }

    pub fn spawn(&self, source: &Server, flags: &[&str]) -> Server {
        self.spawn_at(&source.endpoint(), flags)
    }

    pub fn spawn_at(&self, endpoint: &str, flags: &[&str]) -> Server {
        let metrics = SocketAddr::from(([127, 0, 0, 1], free_port()));
        let mut command = self.command(&["backup", "run", &self.url]);
        if !flags.iter().any(|flag| flag.starts_with("--interval")) {
            command.arg("--interval=100ms");
        }
        command.args([
            "--endpoints",
            endpoint,
            "--command-timeout=60s",
            "--dial-timeout=60s",
        ]);
        command
            .arg(format!("--listen-metrics={metrics}"))
            .args(flags);
        Server::run(command, metrics)
    }

    /// Starts a backup, and waits until it records the source.
    pub fn run(&self, source: &Server, flags: &[&str]) -> Server {
        let backup = self.spawn(source, flags);
        assert!(backup.wait_for_log("backing up"));
        backup
    }

    /// Waits until the current time can be restored. An idle backup takes a minute for that.
    pub fn wait_until_now(&self) {
        let now = SystemTime::now();
        block_until("the archive reaches the present", || {
            let listing = self.json("list", &[]);
            let period = listing["periods"].as_array().unwrap().last().unwrap();
            humantime::parse_rfc3339(period["to"].as_str().unwrap()).unwrap() > now
        });
    }

    /// Returns a path in a new, empty directory.
    fn new_path(&self) -> PathBuf {
        tempfile::tempdir_in(&self.directory)
            .unwrap()
            .keep()
            .join("file")
    }

    /// Writes a file outside the archive, and returns its path.
    pub fn save(&self, contents: &str) -> String {
        let path = self.new_path();
        fs::write(&path, contents).unwrap();
        text(&path).to_owned()
    }

    /// Returns a restored snapshot and the command's report.
    #[track_caller]
    pub fn restore(&self, flags: &[&str]) -> (PathBuf, Value) {
        let file = self.new_path();
        let report = self.json("restore", &[&[text(&file)], flags].concat());
        (file, report)
    }

    /// Checks that a restore fails and leaves no file.
    #[track_caller]
    pub fn refuses(&self, flags: &[&str], code: i32, message: &str) {
        let file = self.new_path();
        let (found, _, errors) =
            self.kvtool(&[&["backup", "restore", &self.url, text(&file)], flags].concat());
        assert!(
            found == code && errors.contains(message),
            "{message}: {found} {errors}"
        );
        assert_eq!(fs::read_dir(file.parent().unwrap()).unwrap().count(), 0);
    }

    /// Returns the complete files in one of the archive's folders, in order.
    pub fn files(&self, folder: &str) -> Vec<PathBuf> {
        let entries = fs::read_dir(Path::new(&self.url).join(folder)).unwrap();
        let mut files = Vec::from_iter(entries.map(|entry| entry.unwrap().path()));
        files.retain(|file| !text(file).contains('#'));
        files.sort();
        files
    }
}
