//! Servers that read the size of their cluster from one file.

use crate::support::client::Client;
use crate::support::raft_cluster::RaftCluster;
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

pub const KVTOOL: &str = env!("CARGO_BIN_EXE_kvtool");
const TIMEOUT: Duration = Duration::from_secs(120);

/// Repeats `attempt` until it has a result.
async fn retry<T>(what: &str, mut attempt: impl AsyncFnMut() -> Option<T>) -> T {
    let retrying = async {
        loop {
            match attempt().await {
                Some(result) => return result,
                None => sleep(Duration::from_millis(100)).await,
            }
        }
    };
    timeout(TIMEOUT, retrying).await.expect(what)
}

pub async fn eventually(what: &str, mut is_true: impl AsyncFnMut() -> bool) {
    retry(what, async || is_true().await.then_some(())).await;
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
        retry("the cluster returns to its size", async || {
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
        let put = PutRequest {
            key: key.into(),
            ..PutRequest::default()
        };
        retry("a put", async || {
            self.client(0)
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
        let kvs = retry("a read", read).await.into_inner().kvs;
        Vec::from_iter(kvs.iter().map(|kv| String::from_utf8_lossy(&kv.key))).join(" ")
    }

    pub async fn move_leader(&self, target_id: u64) {
        retry("the leader moves", async || {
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
        let arguments = [
            "status",
            "--command-timeout=30s",
            "--dial-timeout=30s",
            "--endpoints",
        ];
        let output = Command::new(KVTOOL)
            .args(arguments)
            .arg(self.group.endpoint(number))
            .output()
            .unwrap();
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    }
}
