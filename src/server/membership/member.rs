//! Starts a Raft member by bootstrapping, joining or restarting.
//!
//! A member needs its own ID and the addresses of its peers. They come from one of three places:
//!
//! - To *bootstrap*, each initial member derives all IDs from `--initial-cluster` and the token.
//! - To *join*, a member that was added to a running cluster fetches the membership from a peer,
//!   and finds itself there by its peer URLs.
//! - To *restart*, a member reads both from its data directory.
//!
//! A member that has lost its data must not start under its old ID, because it has forgotten its
//! votes. The first two ways therefore ask the peers whether that ID has started before.

use super::peer_urls;
use crate::advice::Advice;
use crate::advice::procedures::replace_member;
use crate::error::{Error, UsageError};
use crate::net::tls;
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::dialer::Dialer;
use crate::peer::raft::{Described, Network, PeerPort, Traffic, describe};
use crate::server::listeners::texts;
use crate::server::settings::{ClusterConfig, HostUrl, InitialMembers};
use crate::store::local::BlockCache;
use crate::store::raft::{
    Management, Member, Members, Options, Raft, already_started, cluster_id, member_id,
};
use anyhow::{Context, Result, bail};
use futures_util::future::{join_all, select_ok};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// Opens the member's data directory and starts serving its peer ports.
pub(in crate::server) async fn open(
    path: PathBuf,
    name: &str,
    config: &ClusterConfig,
    dialer: Dialer,
    peer_ports: &Acceptor,
    blocks: BlockCache,
    may_repair: bool,
) -> Result<(Raft, PeerPort)> {
    if !Raft::is_member(&path) {
        config.check_listed(name).await?;
    }

    let (own_id, peer_view) = if !config.joins {
        bootstrap(name, &config.initial, &config.token)
    } else if Raft::is_member(&path) {
        // An existing member takes its ID and the membership from its data directory.
        (0, Members::default())
    } else {
        join(config, own_urls(name, config), &dialer).await?
    };
    if !config.joins && !Raft::is_member(&path) {
        check_new(own_id, &peer_view, &dialer).await?;
    }
    let initial_members = if config.joins {
        Vec::new()
    } else {
        peer_view.members.values().cloned().collect()
    };

    let identity = Identity {
        own: own_id,
        peer_view,
        initial_members,
        management: None,
    };
    start(
        path, identity, config, dialer, peer_ports, blocks, may_repair,
    )
    .await
}

/// What a member with an empty data directory starts with.
#[derive(Default)]
pub(super) struct Identity {
    /// The member ID.
    pub(super) own: u64,
    /// The membership, as the flags or a peer describe it.
    pub(super) peer_view: Members,
    /// Empty for a member that joins an existing cluster.
    pub(super) initial_members: Vec<Member>,
    /// The state of a server with `--cluster-size`, which must be in place before the first vote.
    pub(super) management: Option<Arc<Management>>,
}

/// Like [`open`], for a member whose identity has been determined.
pub(super) async fn start(
    path: PathBuf,
    Identity {
        own,
        peer_view,
        initial_members,
        management,
    }: Identity,
    config: &ClusterConfig,
    dialer: Dialer,
    peer_ports: &Acceptor,
    blocks: BlockCache,
    may_repair: bool,
) -> Result<(Raft, PeerPort)> {
    let options = Options {
        id: own,
        cluster_id: peer_view.cluster_id,
        founders: initial_members,
        heartbeat: config.heartbeat,
        election_heartbeats: config.election_heartbeats,
        policy: config.policy,
        blocks,
    };

    let traffic = Arc::new(Traffic::default());
    let network = Arc::new(Network::new(dialer.clone(), traffic.clone()));
    let transport = network.clone();
    // Opening reads the disk and can be slow after a crash, so it runs on a blocking thread.
    let opened = crate::runtime::task::spawn_blocking(move || {
        let opened = Raft::open(&path, &options, transport, may_repair).map_err(Error::from);
        opened.with_context(|| format!("cannot open the data directory {}", path.display()))
    });
    let raft = opened
        .await
        .context("the task opening the data directory failed")??;
    if let Some(management) = management {
        raft.set_management(management);
    }
    tracing::debug!(
        member = format!("{:x}", raft.id()),
        cluster = format!("{:x}", raft.members().borrow().cluster_id),
        "opened the member's data directory"
    );

    // Initial members know each other from the start. A member with an empty membership is joining,
    // whatever its flags say. If it stopped before receiving its first snapshot, it must fetch the
    // membership again.
    let known = raft.members().borrow().clone();
    let has_peer_view = config.joins && !peer_view.members.is_empty();
    let peer_view = if known.members.is_empty() && !has_peer_view {
        refetch_members(config, &dialer, known).await
    } else {
        peer_view
    };

    let links = network.clone();
    let member = raft.clone();
    crate::runtime::task::spawn(async move {
        let follow = || Arc::clone(&links).follow(member.id(), peer_view.clone(), member.members());
        // `follow` returns true if a peer reports that this member was removed. That report may
        // come from a member on which `force-new-cluster` was run, which takes all others for
        // removed even if their cluster still works. A server with a manager therefore keeps going,
        // and leaves it to the manager to compare the histories. Any other server believes the
        // report.
        while follow().await {
            if member.management().is_none() {
                return member.expel().await;
            }
        }
    });

    let port = PeerPort::open(peer_ports, &raft, &network, traffic);
    Ok((raft, port))
}

/// Fails if `--initial-cluster` lists several members, but this one has never had a peer. Each of the
/// listed servers may then be a cluster of its own. A member whose peers were removed, by a command or
/// by force, may keep its old list. So may a restored one, unless a listed server is in another
/// working cluster, or was so at the previous start (`was_refused`).
///
/// The member must have applied its log, because the peers may have been added just before a crash.
pub(in crate::server) async fn check_not_alone(
    config: &ClusterConfig,
    raft: &Raft,
    is_restored: bool,
    was_refused: bool,
) -> Result<(), UsageError> {
    let cluster = raft.members().borrow().clone();
    let was_always_alone = cluster.members.keys().eq([&raft.id()]) && cluster.removed.is_empty();
    if config.initial.len() <= 1 || !was_always_alone {
        return Ok(());
    }
    if !is_restored {
        return Err(UsageError::new(format!(
            "--initial-cluster lists {} members, but the data directory was first started as a \
             single-member cluster. To keep its data, start without \
             --initial-cluster, and add the others with `kvtool member add` and empty data \
             directories. To start a new cluster, move the data directory aside on every member",
            config.initial.len()
        )));
    }

    let conflict = match find_other_cluster(config, cluster.cluster_id, raft.id()).await {
        Some(url) => format!("{url} in --initial-cluster is in another cluster that has a leader"),
        None if was_refused => {
            "an earlier start found another cluster in --initial-cluster".to_owned()
        }
        None => return Ok(()),
    };
    let advice = Advice::new(format!(
        "the data directory was restored as a single-member cluster, but {conflict}"
    ))
    .note(
        "To keep this member's data, with any writes since the restore, stop the other cluster for \
         good, and start once without --initial-cluster",
    )
    .note(
        "To serve the snapshot on all members, stop them, move their data directories aside, and \
         restore it on each with --initial-cluster",
    )
    .offer(replace_member("To join that cluster instead", None));
    Err(UsageError(advice.into()))
}

/// Returns a URL in `--initial-cluster` whose member has a leader, and is not in `own_cluster`.
async fn find_other_cluster(
    config: &ClusterConfig,
    own_cluster: u64,
    own_id: u64,
) -> Option<String> {
    let dialer = quiet_dialer(config);
    let urls = Vec::from_iter(config.initial.values().flatten().map(HostUrl::to_string));
    // A start must not wait for outdated names in the flags to resolve.
    let requests = urls.iter().map(|url| {
        timeout(
            dialer.timeout(),
            Described::fetch(&dialer, url, Some(own_id)),
        )
    });
    let replies = join_all(Vec::from_iter(requests)).await;

    let is_other =
        |peer: &Described| peer.report.has_leader && peer.cluster.cluster_id != own_cluster;
    let index =
        (replies.iter()).position(|reply| matches!(reply, Ok(Ok(peer)) if is_other(peer)))?;
    Some(urls[index].clone())
}

/// Returns the dialer for peer connections.
pub(in crate::server) fn dialer(config: &ClusterConfig) -> Dialer {
    if let Some(tls::Options {
        self_signed: None,
        authorities: None,
        ..
    }) = &config.tls
    {
        tracing::warn!(
            "peers are not authenticated: without --peer-trusted-ca-file, any client of the \
             peer port is accepted as a member"
        );
    }
    quiet_dialer(config)
}

/// Like [`dialer`], but without the warning. Operators raise the election timeout on a network with
/// long round trips, so the dial timeout grows with it, as in etcd.
fn quiet_dialer(config: &ClusterConfig) -> Dialer {
    let election_timeout = config.heartbeat * config.election_heartbeats as u32;
    let dialer = tls_dialer(config.tls.as_ref(), config.client_identity.clone());
    let dialer = dialer.waiting(Duration::from_secs(1) + election_timeout);
    dialer
        .preferring_tls()
        .with_source_address(config.source_address)
}

/// Returns a dialer for servers with the same TLS settings as this one. It presents `client_identity` or
/// this server's certificate, and applies the CAs and the allowlist with which this server verifies
/// clients.
pub(in crate::server) fn tls_dialer(
    tls: Option<&tls::Options>,
    client_identity: Option<(PathBuf, PathBuf)>,
) -> Dialer {
    let Some(tls) = tls else {
        return Dialer::default();
    };
    if tls.self_signed.is_some() {
        return Dialer::with_any_certificate();
    }

    let own = || (tls.certificate.clone(), tls.key.clone());
    let (certificate, key) = client_identity.unwrap_or_else(own);
    Dialer::with_tls(certificate, key, tls.authorities.clone()).allowing(tls.allowlist())
}

/// Returns the ID of the member `own_name` and the initial membership. The result is deterministic,
/// so all members agree without communicating.
fn bootstrap(
    own_name: &str,
    initial: &BTreeMap<String, Vec<HostUrl>>,
    token: &str,
) -> (u64, Members) {
    let initial_member = |(name, urls): (&String, &Vec<HostUrl>)| {
        let peer_urls = texts(urls);
        Member {
            id: member_id(&peer_urls, token, None),
            name: name.clone(),
            peer_urls,
            ..Member::default()
        }
    };
    let initial_members: Vec<_> = initial.iter().map(initial_member).collect();

    let id = initial_members
        .iter()
        .find(|member| member.name == own_name);
    let id = id.map_or(0, |member| member.id);
    let cluster = cluster_id(initial_members.iter().map(|member| member.id));
    (id, Members::initial(cluster, &initial_members))
}

/// Bootstraps a cluster with `name` as its only member, ignoring any others in the flags.
pub(crate) fn bootstrap_single(name: &str, config: &ClusterConfig) -> (u64, Members) {
    bootstrap(name, &config.alone(name).initial, &config.token)
}

/// Bootstraps a cluster from a snapshot. The cluster ID depends on the snapshot digest `state`, so
/// members restored from different data cannot join each other.
pub(crate) fn bootstrap_from_snapshot(
    initial_members: &InitialMembers,
    state: u64,
) -> (u64, Members) {
    let (id, mut cluster) = bootstrap(
        &initial_members.name,
        &initial_members.initial,
        &initial_members.token,
    );
    cluster.cluster_id = cluster_id(cluster.members.keys().copied().chain([state]));
    (id, cluster)
}

/// Returns the single-member configuration for a restored data directory. Other members in the
/// flags are ignored, because they do not have the data.
///
/// The restore ID makes the cluster ID differ from that of the replaced cluster, whose members may
/// still connect. Fails if a listed member is waiting for this one, because its cluster may need
/// this member for quorum.
pub(in crate::server) async fn restored(
    path: &Path,
    name: &str,
    config: &ClusterConfig,
    restore_id: u64,
    dialer: &Dialer,
) -> Result<ClusterConfig> {
    let alone = ClusterConfig {
        token: format!("{}{restore_id:x}", config.token),
        ..config.alone(name)
    };

    let own_urls = own_urls(name, config);
    let own_texts = texts(own_urls);
    let listed_urls = config.initial.values().flatten().map(HostUrl::to_string);
    let others: Vec<_> = listed_urls.filter(|url| !own_texts.contains(url)).collect();
    // An existing member takes the membership from its data.
    if others.is_empty() || Raft::is_member(path) {
        return Ok(alone);
    }

    let memberships = join_all(others.iter().map(|url| fetch_members(dialer, url))).await;
    for cluster in memberships.iter().flatten() {
        let awaited = Vec::from_iter(unstarted(cluster).map(peer_urls_of));
        let awaited = moved_like(own_urls, &awaited);
        if !matches!(peer_urls::find(own_urls, &awaited).await, Ok(Some(_))) {
            continue;
        }
        return Err(UsageError::new(format!(
            "cluster {:x} waits for this member, but {} contains a restored snapshot: move the \
             directory aside to join that cluster, or remove the other members from \
             --initial-cluster to start a new cluster from the snapshot",
            cluster.cluster_id,
            path.display(),
        ))
        .into());
    }
    Ok(alone)
}

/// Returns the peer URLs under which the joining member `name` was added.
fn own_urls<'a>(name: &str, config: &'a ClusterConfig) -> &'a [HostUrl] {
    config.initial.get(name).unwrap_or(&config.advertised)
}

/// Fetches the membership from an existing member. Returns it with the ID of the member at the
/// given `own_urls`.
async fn join(
    config: &ClusterConfig,
    own_urls: &[HostUrl],
    dialer: &Dialer,
) -> Result<(u64, Members)> {
    let own_texts = texts(own_urls);
    let mut reasons = Vec::new();
    for url in config.initial.values().flatten().map(HostUrl::to_string) {
        if own_texts.contains(&url) {
            continue;
        }
        match fetch_members(dialer, &url).await {
            Ok(known) => return check_membership(config, own_urls, known).await,
            Err(reason) => reasons.push(format!("{url}: {reason}")),
        }
    }

    let reasons = if reasons.is_empty() {
        "--initial-cluster lists no other member".to_owned()
    } else {
        reasons.join("; ")
    };
    bail!(
        "cannot fetch cluster info from peer urls: could not retrieve cluster information from \
         the given URLs ({reasons})"
    );
}

/// Returns the ID under which the cluster waits for the joining member `name` to start for the first
/// time, according to the first other member that responds.
pub(in crate::server) async fn awaited_id(name: &str, config: &ClusterConfig) -> Option<u64> {
    let dialer = quiet_dialer(config);
    let own = own_urls(name, config);
    let urls = config.initial.values().flatten().map(HostUrl::to_string);
    let others: Vec<_> = urls.filter(|url| !texts(own).contains(url)).collect();
    if others.is_empty() {
        return None;
    }

    let requests = others
        .iter()
        .map(|url| Box::pin(fetch_members(&dialer, url)));
    let (known, _) = select_ok(requests).await.ok()?;
    // `check_membership` may wait for the names in the flags to resolve, and those can be outdated.
    // An ordinary restart must not be delayed by that, so the check is skipped unless the cluster
    // waits for some member.
    unstarted(&known).next()?;
    check_membership(config, own, known)
        .await
        .ok()
        .map(|(id, _)| id)
}

/// Fetches the current membership, which may differ from the flags, from the first member that
/// responds. If none does, returns `known`: it has the cluster ID, so the others can still connect
/// to this member.
async fn refetch_members(config: &ClusterConfig, dialer: &Dialer, known: Members) -> Members {
    for url in config.initial.values().flatten().map(HostUrl::to_string) {
        if let Ok(reported) = fetch_members(dialer, &url).await
            && reported.cluster_id == known.cluster_id
        {
            return reported;
        }
    }
    known
}

/// Fetches the membership from the member at `url`.
async fn fetch_members(dialer: &Dialer, url: &str) -> Result<Members, String> {
    let known = describe(dialer, url).await?;
    if known.members.is_empty() {
        return Err("that member is still joining and has no state yet".to_owned());
    }
    Ok(known)
}

/// Checks with the reachable peers that it is safe to bootstrap.
///
/// Fails if this member has started before: it has lost its vote record and could vote twice. An
/// unreachable peer reports that later, when it connects (`Raft::remember`). Also fails if a peer
/// belongs to another cluster, for example after a restore: the remaining members could form a
/// quorum and serve an empty keyspace next to it.
async fn check_new(own_id: u64, cluster: &Members, dialer: &Dialer) -> Result<()> {
    let others = cluster
        .members
        .values()
        .filter(|member| member.id != own_id);
    let urls: Vec<_> = others.flat_map(|member| &member.peer_urls).collect();
    let known = join_all(urls.iter().map(|url| fetch_members(dialer, url))).await;
    let is_same_cluster = |known: &Members| known.cluster_id == cluster.cluster_id;
    let mut same_cluster = known
        .iter()
        .flatten()
        .filter(|known| is_same_cluster(known));
    if same_cluster.any(|known| has_started(own_id, known)) {
        bail!(already_started(own_id));
    }

    for (url, known) in urls.iter().zip(&known) {
        if let Ok(other) = known
            && !is_same_cluster(other)
        {
            return Err(UsageError::new(format!(
                "{url} already belongs to cluster {:x}: to join it, add this member there \
                 and start with --initial-cluster-state existing; to bootstrap a new cluster, \
                 stop its members first",
                other.cluster_id,
            ))
            .into());
        }
    }
    Ok(())
}

/// Returns whether the cluster has seen this member start before, or has removed it. A member is
/// added with only its peer URLs, and publishes its client URLs when it first starts.
fn has_started(id: u64, cluster: &Members) -> bool {
    let member = cluster.members.get(&id);
    member.is_none_or(|member| !member.client_urls.is_empty())
}

/// Returns the members that have been added but have never started.
fn unstarted(cluster: &Members) -> impl Iterator<Item = &Member> {
    let members = cluster.members.values();
    members.filter(|member| !has_started(member.id, cluster))
}

fn peer_urls_of(member: &Member) -> Vec<HostUrl> {
    let urls = member.peer_urls.iter();
    urls.filter_map(|url| url.parse().ok()).collect()
}

/// Returns the `stored` URLs of members, with TLS if all `listed` ones have it. The settings of a
/// cluster move to TLS before its membership does.
fn moved_like(listed: &[HostUrl], stored: &[Vec<HostUrl>]) -> Vec<Vec<HostUrl>> {
    let has_moved = listed.iter().all(|url| url.tls);
    let mut moved = stored.to_vec();
    for url in moved.iter_mut().flatten() {
        url.tls |= has_moved;
    }
    moved
}

/// Returns the URLs of each member in `--initial-cluster`.
///
/// A member that has not started yet has no name, so the flag can read `a=URL1,=URL2,=URL3`. That
/// does not show whether the last two URLs belong to one member or to two. Neighboring URLs without
/// a name are therefore grouped by the member of `known` that has them.
fn listed_members<'a>(config: &'a ClusterConfig, known: &Members) -> Vec<&'a [HostUrl]> {
    let owner = |url: &HostUrl| {
        known.members.values().position(|member| {
            peer_urls_of(member)
                .iter()
                .any(|own| own.place == url.place)
        })
    };
    let mut listed = Vec::new();
    for (name, urls) in &config.initial {
        listed.extend(urls.chunk_by(|url, next| !name.is_empty() || owner(url) == owner(next)));
    }
    listed
}

/// Checks that the fetched membership matches `--initial-cluster` and that this member has not
/// started before.
async fn check_membership(
    config: &ClusterConfig,
    own_urls: &[HostUrl],
    known: Members,
) -> Result<(u64, Members)> {
    let mismatch = |detail: String| {
        let actual = known
            .members
            .values()
            .map(|member| member.peer_urls.join("+"));
        let listed = config.initial.values().map(|urls| texts(urls).join("+"));
        UsageError::new(format!(
            "--initial-cluster does not match cluster {:x}, which has {} members at {}, \
             while the flag lists {}: add this member to the cluster first, and list all \
             members{detail}",
            known.cluster_id,
            known.members.len(),
            Vec::from_iter(actual).join(", "),
            Vec::from_iter(listed).join(", "),
        ))
    };

    let mut listed = listed_members(config, &known);
    if listed.len() != known.members.len() {
        return Err(mismatch(String::new()).into());
    }

    let members = known.members.values();
    let (mut ids, mut actual): (Vec<_>, Vec<_>) = members
        .map(|member| (member.id, peer_urls_of(member)))
        .unzip();

    // Each listed member is paired with one actual member, which then leaves the candidates. Those
    // whose URLs are spelled the same go first. Their host names then never have to be resolved,
    // which could fail for a member that is down.
    listed
        .sort_by_key(|urls| peer_urls::find_literally(urls, &moved_like(urls, &actual)).is_none());
    let mut own_id = 0;
    for urls in listed {
        let found = peer_urls::find(urls, &moved_like(urls, &actual)).await;
        let found = found.map_err(|error| mismatch(format!("; {error}")))?;
        let index = found.ok_or_else(|| mismatch(String::new()))?;
        actual.swap_remove(index);
        let id = ids.swap_remove(index);
        if urls == own_urls {
            own_id = id;
        }
    }

    if has_started(own_id, &known) {
        return Err(UsageError(already_started(own_id)).into());
    }
    Ok((own_id, known))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
