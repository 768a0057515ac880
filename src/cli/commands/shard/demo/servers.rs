//! The demo's server processes.

use crate::client::Client;
use crate::client::default_args;
use crate::pb::etcdserverpb::StatusRequest;
use anyhow::{Context, Result, bail};
use parking_lot::Mutex;
use serde::Serialize;
use std::fs::{self, File};
use std::net::TcpListener;
use std::ops::Range;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::timeout;

/// The names of the groups.
pub(super) const GROUPS: [&str; 3] = ["a", "b", "c"];
/// The number of members of each group.
pub(super) const MEMBERS: usize = 3;
/// The ports to choose from. They are below the ephemeral range, so that no outgoing connection
/// takes the port of a killed server.
const PORTS: Range<u16> = 12_000..20_000;
/// How long a server may take to report its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

/// What the demo knows about a server.
#[derive(Clone, Serialize)]
pub(super) struct Row {
    pub(super) name: String,
    /// `None` for the master.
    pub(super) group: Option<&'static str>,
    pub(super) url: String,
    pub(super) state: &'static str,
    pub(super) revision: i64,
    pub(super) kills: u32,
}

/// A server, which is killed when this is dropped.
pub(super) struct Server {
    pub(super) row: Mutex<Row>,
    arguments: Vec<String>,
    directory: PathBuf,
    child: Mutex<Option<Child>>,
}

impl Server {
    pub(super) fn start(&self) -> Result<()> {
        fs::create_dir_all(&self.directory)?;
        let mut command = Command::new(std::env::current_exe()?);
        // The user's settings are meant for other servers.
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("KVTOOL_") {
                command.env_remove(name);
            }
        }
        command.arg("serve").args(&self.arguments);
        command.arg("--data-dir").arg(self.directory.join("data"));
        command.stdin(Stdio::null()).stdout(Stdio::null());
        command.stderr(File::create(self.directory.join("log"))?);

        *self.child.lock() = Some(command.spawn().context("cannot start a server")?);
        self.row.lock().state = "starting";
        Ok(())
    }

    /// Kills the process with SIGKILL.
    pub(super) fn kill(&self) {
        if let Some(mut child) = self.child.lock().take() {
            // These calls fail only if the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
        let mut row = self.row.lock();
        row.state = "killed";
        row.kills += 1;
    }

    /// Updates the row. Fails if the server has exited by itself.
    pub(super) async fn refresh(&self) -> Result<()> {
        let args = default_args(vec![self.row.lock().url.clone()]);
        let request_status = async {
            let mut client = Client::connect(&args).await.ok()?;
            let response = client.maintenance.status(StatusRequest {}).await.ok()?;
            let status = response.into_inner();
            Some((status.leader, status.header?))
        };
        let status = timeout(STATUS_TIMEOUT, request_status).await.ok().flatten();

        let exited = match self.child.lock().as_mut() {
            Some(child) => child.try_wait()?,
            None => return Ok(()),
        };
        let mut row = self.row.lock();
        if let Some(exit) = exited {
            let log = fs::read_to_string(self.directory.join("log")).unwrap_or_default();
            let last = log.lines().next_back().unwrap_or_default();
            bail!("server {} has stopped ({exit}): {last}", row.name);
        }

        match status {
            Some((leader, header)) => {
                row.revision = header.revision;
                row.state = if leader == header.member_id {
                    "leader"
                } else {
                    "follower"
                };
            }
            None if row.state == "starting" => {}
            None => row.state = "no response",
        }
        Ok(())
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
    }
}

/// The master and the groups. Dropping this kills them and then deletes their directories.
pub(super) struct Servers {
    /// The master comes first.
    pub(super) all: Vec<Server>,
    _root: TempDir,
}

impl Servers {
    pub(super) fn start() -> Result<Self> {
        let root = TempDir::with_prefix_in("kvtool-demo-", crate::files::input::temp_dir());
        let root = root.context("cannot create a temporary directory")?;

        let first = rand::random_range(PORTS);
        let ports = (first..PORTS.end).chain(PORTS.start..first);
        let mut ports = ports.filter(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok());
        let mut free_url = || {
            let port = ports.next().context("no port is free on 127.0.0.1");
            port.map(|port| format!("http://127.0.0.1:{port}"))
        };

        let server = |name: String, group: Option<&'static str>, url: String, flags: &[String]| {
            let named = [
                format!("--name={name}"),
                format!("--listen-client-urls={url}"),
            ];
            Server {
                arguments: [&named[..], flags].concat(),
                directory: root.path().join(&name),
                child: Mutex::default(),
                row: Mutex::new(Row {
                    name,
                    group,
                    url,
                    state: "starting",
                    revision: 0,
                    kills: 0,
                }),
            }
        };

        let master = free_url()?;
        let mut all = vec![server("master".to_owned(), None, master.clone(), &[])];
        for group in GROUPS {
            let mut peers = Vec::new();
            for number in 1..=MEMBERS {
                peers.push((format!("{group}{number}"), free_url()?));
            }
            let initial = peers.iter().map(|(name, url)| format!("{name}={url}"));
            let initial = Vec::from_iter(initial).join(",");
            for (name, peer_url) in peers {
                let flags = [
                    format!("--listen-peer-urls={peer_url}"),
                    format!("--initial-cluster={initial}"),
                    format!("--shard-group={group}"),
                    format!("--shard-master={master}"),
                ];
                all.push(server(name, Some(group), free_url()?, &flags));
            }
        }

        let servers = Self { all, _root: root };
        for server in &servers.all {
            server.start()?;
        }
        Ok(servers)
    }

    pub(super) fn rows(&self) -> Vec<Row> {
        self.all
            .iter()
            .map(|server| server.row.lock().clone())
            .collect()
    }

    /// Returns the server that last reported that it leads `group`.
    pub(super) fn leader(&self, group: &str) -> Option<&Server> {
        self.all.iter().find(|server| {
            let row = server.row.lock();
            row.group == Some(group) && row.state == "leader"
        })
    }
}
