//! Starts a member of a Raft group whose log and state are in memory.
//!
//! A restarted server has forgotten its votes and its log, so it must never act as the member that it
//! was. Each process therefore picks a random member ID and announces it on its peer ports. The
//! leader replaces the old member with the new one, which then receives a snapshot. A new group is
//! bootstrapped only if every listed server is waiting. See ADR 45.

use super::listeners::texts;
use super::member::{self, Identity};
use super::settings::{Backend, ClusterConfig, Settings};
use crate::api::raft::{PeerPort, Traffic, describe, serve_waiting, waiting_member};
use crate::api::transport::dialer::Dialer;
use crate::api::transport::listener::Listener;
use crate::store::local::BlockCache;
use crate::store::raft::{Change, Member, Members, NotChanged, Raft, cluster_id};
use anyhow::{Context, Result};
use futures_util::future::join_all;
use std::convert::Infallible;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::{Instant, sleep};

/// The file system in memory that holds the directories.
const SHARED_MEMORY: &str = "/dev/shm";
/// The start of the name of each directory.
const PREFIX: &str = "kvtool-memory-";
/// The subdirectory with the member's data. It is created only after the directory is locked.
const DATA: &str = "data";
/// The interval at which waiting servers and the leader look for each other.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How often a waiting server warns.
const WARNING_INTERVAL: Duration = Duration::from_secs(15);

/// A private data directory in memory, which is deleted when this is dropped.
pub(super) struct Directory {
    root: TempDir,
    _lock: File,
}

impl Directory {
    /// Creates a directory if the server is a member of a group in memory.
    pub(super) fn of(settings: &Settings) -> Result<Option<Self>> {
        if settings.home != Backend::Memory || settings.group.is_none() {
            return Ok(None);
        }
        let created = Self::create(Path::new(SHARED_MEMORY)).map(Some);
        created.with_context(|| {
            format!("a cluster with --store memory needs a writable {SHARED_MEMORY}")
        })
    }

    /// Deletes the directories that killed servers have left in `parent`, and creates a new one.
    fn create(parent: &Path) -> io::Result<Self> {
        for entry in fs::read_dir(parent)?.flatten() {
            let path = entry.path();
            if entry.file_name().to_string_lossy().starts_with(PREFIX)
                && entry.file_type().is_ok_and(|kind| kind.is_dir())
                && path.join(DATA).exists()
                && File::open(&path).is_ok_and(|lock| lock.try_lock().is_ok())
            {
                // The directory may belong to another user, or another server may be deleting it.
                let _ = fs::remove_dir_all(&path);
            }
        }
        let root = tempfile::Builder::new().prefix(PREFIX).tempdir_in(parent)?;
        let lock = File::open(root.path())?;
        lock.lock()?;
        Ok(Self { root, _lock: lock })
    }

    /// Returns the backend that runs in this directory.
    pub(super) fn backend(&self) -> Backend {
        Backend::Raft(self.root.path().join(DATA))
    }
}

/// Waits until this process is a member of a group, and starts it in the empty directory `path`.
pub(super) async fn open(
    path: PathBuf,
    name: &str,
    config: &ClusterConfig,
    dialer: Dialer,
    listeners: Vec<Listener>,
    blocks: BlockCache,
) -> Result<(Raft, PeerPort)> {
    config.check_listed(name).await?;
    let own = Member {
        id: rand::random_range(1..=u64::MAX),
        peer_urls: texts(config.initial.get(name).unwrap_or(&config.advertised)),
        ..Member::default()
    };
    let others = config.initial.iter().filter(|(other, _)| *other != name);
    let others: Vec<Vec<String>> = others.map(|(_, urls)| texts(urls)).collect();
    // Only one server bootstraps, so that the servers cannot form several groups at once.
    let is_first = config.initial.keys().next().is_some_and(|it| it == name);
    let cluster = tokio::select! {
        cluster = find_group(&own, &others, is_first && !config.joins, &dialer) => cluster,
        never = serve_waiting(&listeners, own.clone()) => match never {},
    };
    // The cluster ID is a hash of the initial members' IDs.
    let initial_members = match cluster.cluster_id == cluster_id(cluster.members.keys().copied()) {
        true => cluster.members.values().map(unstarted).collect(),
        false => Vec::new(),
    };
    let identity = Identity {
        own: own.id,
        peer_view: cluster,
        initial_members,
    };
    let config = ClusterConfig {
        joins: true,
        ..config.clone()
    };
    let (raft, port) = member::start(
        path,
        identity,
        &config,
        dialer.clone(),
        listeners,
        blocks,
        false,
    )
    .await?;
    let (member, traffic) = (raft.clone(), port.traffic());
    tokio::spawn(async move {
        tokio::select! {
            _ = member.failed() => {}
            never = replace_restarted(&member, others, traffic, dialer) => match never {},
        }
    });
    Ok((raft, port))
}

/// Returns a member as it was before it published its name and client URLs.
fn unstarted(member: &Member) -> Member {
    Member {
        id: member.id,
        peer_urls: member.peer_urls.clone(),
        ..Member::default()
    }
}

/// Returns the description of the server at `urls`, if it responds.
async fn ask(dialer: &Dialer, urls: &[String]) -> Option<Members> {
    for url in urls {
        if let Ok(described) = describe(dialer, url).await {
            return Some(described);
        }
    }
    None
}

/// Waits for a membership that includes `own`.
async fn find_group(
    own: &Member,
    others: &[Vec<String>],
    may_bootstrap: bool,
    dialer: &Dialer,
) -> Members {
    let mut warned = Instant::now();
    loop {
        let asking: Vec<_> = others.iter().map(|urls| ask(dialer, urls)).collect();
        let described = join_all(asking).await;
        if let Some(cluster) = choose(own, &described, may_bootstrap) {
            return cluster;
        }
        if warned.elapsed() > WARNING_INTERVAL {
            tracing::warn!(
                "waiting for the leader to add this server, or for all servers in \
                 --initial-cluster to start: if a majority has restarted, the group is lost, and \
                 restarting the others too starts an empty one"
            );
            warned = Instant::now();
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns the membership with which `own` can start, given the response of each other server.
fn choose(own: &Member, described: &[Option<Members>], may_bootstrap: bool) -> Option<Members> {
    let mut known = described.iter().flatten();
    if let Some(cluster) = known.find(|it| it.members.contains_key(&own.id)) {
        return waiting_member(cluster).is_none().then(|| cluster.clone());
    }
    // A server that does not respond may hold the group's data.
    let mut initial_members = vec![own.clone()];
    for other in described {
        initial_members.push(waiting_member(other.as_ref()?)?.clone());
    }
    let id = cluster_id(initial_members.iter().map(|member| member.id));
    may_bootstrap.then(|| Members::initial(id, &initial_members))
}

/// While this member leads, replaces each member at whose URLs a new process is waiting.
async fn replace_restarted(
    raft: &Raft,
    others: Vec<Vec<String>>,
    traffic: Arc<Traffic>,
    dialer: Dialer,
) -> Infallible {
    loop {
        sleep(POLL_INTERVAL).await;
        for urls in &others {
            let is_leader = raft.leadership().borrow().is_leader;
            if is_leader && let Err(error) = replace(raft, urls, &traffic, &dialer).await {
                tracing::debug!(%error, "cannot replace a restarted member yet");
            }
        }
    }
}

async fn replace(
    raft: &Raft,
    urls: &[String],
    traffic: &Traffic,
    dialer: &Dialer,
) -> Result<(), NotChanged> {
    // The old member is looked up first, so that a late response cannot remove its successor.
    let cluster = raft.members().borrow().clone();
    let is_there = |member: &&Member| member.peer_urls.iter().any(|url| urls.contains(url));
    let old = cluster.members.values().find(is_there).map(|it| it.id);
    let is_connected = (traffic.get().iter()).any(|(id, it)| Some(*id) == old && it.is_connected());
    if is_connected {
        return Ok(());
    }
    let described = ask(dialer, urls).await.unwrap_or_default();
    let Some(new) = waiting_member(&described).filter(|new| Some(new.id) != old) else {
        return Ok(());
    };
    if let Some(old) = old {
        raft.change(Change::Remove(old)).await?;
    }
    raft.change(Change::Add(new.clone())).await?;
    tracing::info!(
        member = format!("{:x}", new.id),
        "added a restarted server as a new member"
    );
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn member(id: u64) -> Member {
        Member {
            id,
            ..Member::default()
        }
    }

    #[test]
    fn a_group_is_bootstrapped_only_if_every_server_waits() {
        let waiting = |id| Some(Members::initial(0, &[member(id)]));
        let running = |ids: [u64; 3]| Some(Members::initial(7, &ids.map(member)));
        let own = member(1);
        let new = choose(&own, &[waiting(2), waiting(3)], true).unwrap();
        assert_eq!(new.cluster_id, cluster_id([1, 2, 3]));
        assert_eq!(choose(&own, &[waiting(2), waiting(3)], false), None);
        assert_eq!(choose(&own, &[waiting(2), None], true), None);
        assert_eq!(choose(&own, &[waiting(2), running([3, 4, 5])], true), None);
        let added = running([1, 2, 3]);
        assert_eq!(choose(&own, &[None, added.clone()], false), added);
    }

    #[test]
    fn only_abandoned_directories_are_deleted() {
        let parent = tempfile::tempdir().unwrap();
        let running = Directory::create(parent.path()).unwrap();
        let in_use = running.root.path().join(DATA);
        let abandoned = parent.path().join(format!("{PREFIX}old/{DATA}"));
        let foreign = parent.path().join("other").join(DATA);
        for path in [&in_use, &abandoned, &foreign] {
            fs::create_dir_all(path).unwrap();
        }
        drop(Directory::create(parent.path()).unwrap());
        assert!(in_use.exists() && foreign.exists() && !abandoned.exists());
        assert_eq!(fs::read_dir(parent.path()).unwrap().count(), 2);
    }
}
