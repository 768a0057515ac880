//! Servers that read the size of their cluster from one file.

use crate::support;
use crate::support::client::Client;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::{eventually, until_some};
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// Runs kvtool, and returns whether it has succeeded and what it has printed.
pub fn kvtool(arguments: &[&str]) -> (bool, String) {
    let output = support::kvtool().args(arguments).output().unwrap();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    (output.status.success(), text)
}

pub fn copy(from: &Path, to: &Path) {
    let copied = Command::new("cp").arg("-a").args([from, to]).status();
    assert!(copied.unwrap().success());
}

pub struct Site {
    pub group: RaftCluster,
    pub size: usize,
    files: TempDir,
}

impl Site {
    /// Starts `listed` servers, of which `size` are desired.
    pub fn start(listed: usize, size: usize, flags: &[&str]) -> Self {
        let mut site = Self::with(size, |size| {
            RaftCluster::new(listed, &[flags, &[size]].concat())
        });
        site.group.start_all();
        site
    }

    /// `configure` gets the flag `--cluster-size`.
    pub fn with(size: usize, configure: impl FnOnce(&str) -> RaftCluster) -> Self {
        let files = tempfile::tempdir().unwrap();
        let group = configure(&format!("--cluster-size={}/size", files.path().display()));
        let mut site = Self { group, size, files };
        site.resize(size);
        site
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.files.path().join(name)
    }

    pub fn resize(&mut self, size: usize) {
        self.size = size;
        fs::write(self.file("new"), format!("{size}\n")).unwrap();
        fs::rename(self.file("new"), self.file("size")).unwrap();
    }

    async fn client(&self, number: usize) -> Option<Client> {
        Client::connect(&self.group.endpoint(number)).await.ok()
    }

    /// Returns the members, if the server has a quorum and is one of them.
    pub async fn members(&self, number: usize) -> Option<Vec<Member>> {
        let request = MemberListRequest { linearizable: true };
        let list = self
            .client(number)
            .await?
            .cluster
            .member_list(request)
            .await
            .ok()?
            .into_inner();
        let own = list.header?.member_id;
        list.members
            .iter()
            .any(|it| it.id == own)
            .then_some(list.members)
    }

    /// Waits until exactly the desired servers vote and serve, and returns their member IDs.
    pub async fn settle(&self) -> Vec<u64> {
        until_some("the cluster returns to its size", async || {
            let mut views = Vec::new();
            for number in 0..self.size {
                let mut members = self.members(number).await?;
                members.sort_by_key(|member| member.name.clone());
                let is_desired = |(number, it): (usize, &Member)| {
                    it.name == format!("m{number}") && !it.is_learner
                };
                if members.len() != self.size || !members.iter().enumerate().all(is_desired) {
                    return None;
                }
                views.push(Vec::from_iter(members.iter().map(|member| member.id)));
            }
            views.dedup();
            views.pop().filter(|_| views.is_empty())
        })
        .await
    }

    pub async fn put(&self, key: &'static str) -> ResponseHeader {
        self.put_through(0, key).await
    }

    pub async fn put_through(&self, number: usize, key: &'static str) -> ResponseHeader {
        let put = PutRequest {
            key: key.into(),
            ..PutRequest::default()
        };
        until_some("a put", async || {
            self.client(number)
                .await?
                .kv
                .put(put.clone())
                .await
                .ok()?
                .into_inner()
                .header
        })
        .await
    }

    /// Returns the keys, with spaces between them.
    pub async fn keys(&self, number: usize) -> String {
        let range = RangeRequest {
            key: "a".into(),
            range_end: "z".into(),
            ..RangeRequest::default()
        };
        let read = async || {
            self.client(number)
                .await?
                .kv
                .range(range.clone())
                .await
                .ok()
        };
        let kvs = until_some("a read", read).await.into_inner().kvs;
        Vec::from_iter(kvs.iter().map(|kv| String::from_utf8_lossy(&kv.key))).join(" ")
    }

    pub async fn move_leader(&self, target_id: u64) {
        until_some("the leader moves", async || {
            let leader = self.group.leader(&Vec::from_iter(0..self.size)).await;
            self.client(leader)
                .await?
                .maintenance
                .move_leader(MoveLeaderRequest { target_id })
                .await
                .ok()
        })
        .await;
    }

    /// Returns what `kvtool status` prints.
    pub fn status(&self, number: usize) -> String {
        let endpoint = self.group.endpoint(number);
        let timeouts = ["--command-timeout=30s", "--dial-timeout=30s"];
        kvtool(&[&["status", "--endpoints", &endpoint], &timeouts[..]].concat()).1
    }

    pub async fn wait_for_status(&self, number: usize, text: &str) {
        eventually(text, async || self.status(number).contains(text)).await;
    }

    /// Returns whether `status --check` passes on the desired servers.
    pub fn is_healthy(&self) -> bool {
        let endpoints = Vec::from_iter((0..self.size).map(|it| self.group.endpoint(it)));
        kvtool(&["status", "--check", "--endpoints", &endpoints.join(",")]).0
    }

    pub fn generation(&self, number: usize) -> String {
        let (_, text) = kvtool(&[
            "status",
            "-o=json",
            "--endpoints",
            &self.group.endpoint(number),
        ]);
        let rows: serde_json::Value = serde_json::from_str(&text).unwrap();
        rows[0]["generation"].as_str().unwrap().to_owned()
    }

    /// Runs `force-new-cluster --online`, and returns whether it has succeeded and its output.
    pub fn force(&self, number: usize, flags: &[&str]) -> (bool, String) {
        force(self.group.directory(number), flags)
    }

    /// Runs that command on all servers at once, and returns those that have agreed.
    pub fn force_everywhere(&self, flags: &[&str]) -> Vec<usize> {
        std::thread::scope(|scope| {
            let directories = (0..self.group.len()).map(|number| self.group.directory(number));
            let commands = Vec::from_iter(directories.map(|it| scope.spawn(|| force(it, flags).0)));
            let results = commands.into_iter().map(|it| it.join().unwrap());
            Vec::from_iter(results.enumerate().filter(|it| it.1).map(|it| it.0))
        })
    }

    /// Raises the revision through a server.
    pub fn bump(&self, number: usize) -> (bool, String) {
        let endpoint = format!("--endpoints={}", self.group.endpoint(number));
        kvtool(&[
            "compact",
            "--bump-revision=1000000000",
            "--dial-timeout=30s",
            &endpoint,
        ])
    }

    /// Returns the dumps of the stores that a server has set aside.
    pub fn replaced(&self, number: usize) -> String {
        let entries = fs::read_dir(self.group.directory(number)).unwrap();
        let paths = entries.map(|it| it.unwrap().path().to_str().unwrap().to_owned());
        let stores = paths.filter(|it| it.contains("/replaced"));
        String::from_iter(stores.map(|it| kvtool(&["dump", "--data-dir", &it]).1))
    }

    /// Restarts a server with the file `own` in place of the common size.
    pub fn restart_with_own_size(&mut self, number: usize, size: usize) {
        self.group.kill(number);
        fs::write(self.file("own"), size.to_string()).unwrap();
        let common = self.group.command(number);
        let arguments = common.get_args().map(|it| it.to_str().unwrap());
        let mut command = support::kvtool();
        command.args(arguments.map(|it| it.replace("/size", "/own")));
        self.group.start_as(number, command);
    }
}

fn force(directory: &Path, flags: &[&str]) -> (bool, String) {
    let directory = directory.to_str().unwrap();
    kvtool(
        &[
            &["force-new-cluster", "--online", "--data-dir", directory],
            flags,
        ]
        .concat(),
    )
}
