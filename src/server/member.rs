//! A server as a member of a group.

use super::texts;
use crate::api::raft::{Network, PeerPort, Traffic, describe};
use crate::api::tls;
use crate::api::transport::dialer::Dialer;
use crate::api::transport::listener::Listener;
use crate::cli::exit::UsageError;
use crate::cli::settings::{Founders, Group, HostUrl};
use crate::error::Error;
use crate::store::local::BlockCache;
use crate::store::raft::{Member, Members, Options, Raft, already_started, cluster_id, member_id};
use anyhow::{Context, Result, bail};
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Opens a member's directory, and its peer ports for the others.
pub(super) async fn open(
    path: PathBuf,
    name: &str,
    group: &Group,
    dialer: Dialer,
    listeners: Vec<Listener>,
    blocks: BlockCache,
) -> Result<(Raft, PeerPort)> {
    if let Some(unlisted) = &group.unlisted
        && !Raft::is_member(&path)
    {
        return Err(unlisted.clone().into());
    }
    let (own, heard) = match group.joins {
        true if Raft::is_member(&path) => (0, Members::default()),
        true => join(group, own_urls(name, group), &dialer).await?,
        false => found(name, &group.initial, &group.token),
    };
    if !group.joins && !Raft::is_member(&path) {
        check_new(own, &heard, &dialer).await?;
    }
    let founders = match group.joins {
        true => Vec::new(),
        false => heard.members.values().cloned().collect(),
    };
    let options = Options {
        id: own,
        cluster_id: heard.cluster_id,
        founders,
        heartbeat: group.heartbeat,
        election_heartbeats: group.election_heartbeats,
        policy: group.policy,
        blocks,
    };
    let traffic = Arc::new(Traffic::default());
    let network = Arc::new(Network::new(dialer.clone(), traffic.clone()));
    let carrier = network.clone();
    // Opening reads the disk, which may take a while after a crash, so it gets a thread of its own.
    let opened = tokio::task::spawn_blocking(move || {
        let opened = Raft::open(&path, &options, carrier).map_err(Error::from);
        opened.with_context(|| format!("cannot open the data directory {}", path.display()))
    });
    let raft = opened.await.context("opening was cut off")??;
    tracing::debug!(
        member = format!("{:x}", raft.id()),
        cluster = format!("{:x}", raft.members().borrow().cluster_id),
        "opened the directory of a member"
    );
    // Founders know each other from the start. Whoever knows nobody joins, whatever its flags say, and when it was
    // stopped before its first state came it has to hear of the others again.
    let known = raft.members().borrow().clone();
    let has_heard = group.joins && !heard.members.is_empty();
    let heard = match known.members.is_empty() && !has_heard {
        true => hear_again(group, &dialer, known).await,
        false => heard,
    };
    let following = network.clone().follow(raft.id(), heard, raft.members());
    let member = raft.clone();
    tokio::spawn(async move {
        if following.await {
            member.expel().await;
        }
    });
    let port = PeerPort::open(listeners, &raft, &network, traffic);
    Ok((raft, port))
}

/// How a member calls others.
pub(super) fn dialer(group: &Group) -> Dialer {
    if let Some(tls::Options {
        self_signed: None,
        authorities: None,
        ..
    }) = &group.tls
    {
        tracing::warn!(
            "without --peer-trusted-ca-file whoever reaches the peer port is taken for a member"
        );
    }
    let dialer = speaking(group.tls.as_ref(), group.calls_as.clone());
    dialer.from_address(group.calls_from)
}

/// How to call others whose ports are like one's own: with the same certificate, or with another, and
/// trusting whom one asks for a certificate of.
pub(super) fn speaking(tls: Option<&tls::Options>, calls_as: Option<(PathBuf, PathBuf)>) -> Dialer {
    let Some(tls) = tls else {
        return Dialer::default();
    };
    if tls.self_signed.is_some() {
        return Dialer::with_any_certificate();
    }
    let own = || (tls.certificate.clone(), tls.key.clone());
    let (certificate, key) = calls_as.unwrap_or_else(own);
    Dialer::with_tls(certificate, key, tls.authorities.clone())
}

/// The group that its first members found, and the id of one of them: all come to the same without
/// talking.
fn found(own: &str, initial: &BTreeMap<String, Vec<HostUrl>>, token: &str) -> (u64, Members) {
    let founder = |(name, urls): (&String, &Vec<HostUrl>)| {
        let peer_urls = texts(urls);
        Member {
            id: member_id(&peer_urls, token, None),
            name: name.clone(),
            peer_urls,
            ..Member::default()
        }
    };
    let founders: Vec<_> = initial.iter().map(founder).collect();
    let id = founders.iter().find(|founder| founder.name == own);
    let id = id.map_or(0, |founder| founder.id);
    let cluster = cluster_id(founders.iter().map(|founder| founder.id));
    (id, Members::founded(cluster, &founders))
}

/// The group that the member `name` founds alone, whomever its flags name beside it.
pub(crate) fn found_alone(name: &str, group: &Group) -> (u64, Members) {
    found(name, &group.alone(name).initial, &group.token)
}

/// The group that is founded out of a snapshot. Its id tells what it begins with: members that were
/// given something else keep away from it.
pub(crate) fn found_with_state(founders: &Founders, state: u64) -> (u64, Members) {
    let (id, mut group) = found(&founders.name, &founders.initial, &founders.token);
    group.cluster_id = cluster_id(group.members.keys().copied().chain([state]));
    (id, group)
}

/// The group that the member `name` founds alone with what was restored to its directory, whomever its flags name:
/// nobody else has that. The id of the restore tells it apart from the group whose place it takes, whose members may
/// still call. Refuses if one of those that the flags name waits for this member: without it they may have no quorum.
pub(super) async fn restored(
    path: &Path,
    name: &str,
    group: &Group,
    restore_id: u64,
    dialer: &Dialer,
) -> Result<Group> {
    let alone = Group {
        token: format!("{}{restore_id:x}", group.token),
        ..group.alone(name)
    };
    let own_urls = own_urls(name, group);
    let own = texts(own_urls);
    let named = group.initial.values().flatten().map(HostUrl::to_string);
    let others: Vec<_> = named.filter(|url| !own.contains(url)).collect();
    // Once it is a member, its data knows better than any of this.
    if others.is_empty() || Raft::is_member(path) {
        return Ok(alone);
    }
    let known = join_all(others.iter().map(|url| ask(dialer, url))).await;
    let is_awaited = |known: &&Members| !has_started(id_at(own_urls, known), known);
    if let Some(waiting) = known.iter().flatten().find(is_awaited) {
        return Err(UsageError::new(format!(
            "the cluster {:x} waits for this member, and {} holds what was restored from a snapshot: empty it to join \
             that cluster; or, to found another one with what it holds, name no other member in --initial-cluster",
            waiting.cluster_id,
            path.display(),
        ))
        .into());
    }
    tracing::warn!(
        ignored = others.join(","),
        "what was restored here is served as a cluster of one, without the others that --initial-cluster names: \
         restore none of them like this, but add them to this one with empty data directories"
    );
    Ok(alone)
}

/// Where the others were told that the member `name` is which joins them.
fn own_urls<'a>(name: &str, group: &'a Group) -> &'a [HostUrl] {
    group.initial.get(name).unwrap_or(&group.advertised)
}

/// The group as its members know it, and the id that the one at its `own` URLs has there.
async fn join(group: &Group, own: &[HostUrl], dialer: &Dialer) -> Result<(u64, Members)> {
    let own_texts = texts(own);
    let mut reasons = Vec::new();
    for url in group.initial.values().flatten().map(HostUrl::to_string) {
        if own_texts.contains(&url) {
            continue;
        }
        match ask(dialer, &url).await {
            Ok(known) => return check(group, own, known),
            Err(reason) => reasons.push(format!("{url}: {reason}")),
        }
    }
    let reasons = match reasons.is_empty() {
        true => "--initial-cluster names no other member".to_owned(),
        false => reasons.join("; "),
    };
    bail!(
        "cannot fetch cluster info from peer urls: could not retrieve cluster information from \
         the given URLs ({reasons})"
    );
}

/// The group as the first of its members knows it that answers: others may belong to it by now than the flags say. Where
/// none does, they call this one, which knows the id of the group.
async fn hear_again(group: &Group, dialer: &Dialer, known: Members) -> Members {
    for url in group.initial.values().flatten().map(HostUrl::to_string) {
        if let Ok(told) = ask(dialer, &url).await
            && told.cluster_id == known.cluster_id
        {
            return told;
        }
    }
    known
}

/// Asks the member at a URL who belongs to its group; the error says why it cannot tell.
async fn ask(dialer: &Dialer, url: &str) -> Result<Members, String> {
    let known = describe(dialer, url).await?;
    match known.members.is_empty() {
        true => Err("it joins the cluster itself, and has no state yet".to_owned()),
        false => Ok(known),
    }
}

/// Refuses to found a group anew that has this member already, when another member can say so:
/// this one would vote, and has forgotten for whom it did before. Who does not answer yet says so when it
/// calls (`Raft::remember`). Refuses, too, if one of the others has a cluster without this member, such as what was
/// restored there: those that are left may be a quorum, and would serve an empty keyspace beside it.
async fn check_new(own: u64, group: &Members, dialer: &Dialer) -> Result<()> {
    let others = group.members.values().filter(|member| member.id != own);
    let urls: Vec<_> = others.flat_map(|member| &member.peer_urls).collect();
    let known = join_all(urls.iter().map(|url| ask(dialer, url))).await;
    let is_same = |known: &Members| known.cluster_id == group.cluster_id;
    let mut same = known.iter().flatten().filter(|known| is_same(known));
    if same.any(|known| has_started(own, known)) {
        bail!(already_started(own));
    }
    for (url, known) in urls.iter().zip(&known) {
        if let Ok(other) = known
            && !is_same(other)
        {
            return Err(UsageError::new(format!(
                "{url} is of the cluster {:x} already: to join that, add this member there, and start it with \
                 --initial-cluster-state existing; to found another one, stop its members first",
                other.cluster_id,
            ))
            .into());
        }
    }
    Ok(())
}

/// Whether the others know a member from an earlier start, or have removed it.
fn has_started(id: u64, group: &Members) -> bool {
    let member = group.members.get(&id);
    member.is_none_or(|member| !member.client_urls.is_empty())
}

/// The id of the member that a group knows at these URLs; 0: it knows none there.
fn id_at(urls: &[HostUrl], group: &Members) -> u64 {
    let urls = set(texts(urls));
    let mut members = group.members.values();
    let member = members.find(|member| set(member.peer_urls.clone()) == urls);
    member.map_or(0, |member| member.id)
}

fn set(urls: Vec<String>) -> BTreeSet<String> {
    urls.into_iter().collect()
}

/// Refuses a group that is not the one that was meant.
fn check(group: &Group, own: &[HostUrl], known: Members) -> Result<(u64, Members)> {
    let meant = group.initial.values().map(|urls| set(texts(urls)));
    let meant: BTreeSet<_> = meant.collect();
    let members = known.members.values();
    let there = members.map(|member| set(member.peer_urls.clone()));
    let there: BTreeSet<_> = there.collect();
    if meant != there {
        let said = |all: &BTreeSet<BTreeSet<String>>| {
            let all = all
                .iter()
                .map(|urls| Vec::from_iter(urls.clone()).join("+"));
            all.collect::<Vec<_>>().join(", ")
        };
        return Err(UsageError::new(format!(
            "--initial-cluster is not the cluster {:x}, which has {} at {}, and {} was given: \
             add this member there first, and name all of them",
            known.cluster_id,
            known.members.len(),
            said(&there),
            said(&meant),
        ))
        .into());
    }
    let id = id_at(own, &known);
    if has_started(id, &known) {
        return Err(UsageError::new(already_started(id)).into());
    }
    Ok((id, known))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
