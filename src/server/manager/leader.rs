//! The changes with which the leader brings the membership to the desired servers.
//!
//! Raft's strict checks refuse each change that would leave no quorum of healthy members. The next
//! round then tries again.

use super::Manager;
use super::survey::{Reply, names};
use crate::api::raft::Traffic;
use crate::server::settings::membership::Server;
use crate::store::raft::{Change, Member, Members, NotChanged, Raft};
use std::sync::atomic::Ordering;

impl Manager {
    /// Runs one round, and returns what the leader waits for. A learner is promoted once it has
    /// applied the entry `earlier`, which the leader had applied a round ago.
    pub(super) async fn lead(
        &self,
        raft: &Raft,
        traffic: &Traffic,
        desired: &[Server],
        earlier: u64,
    ) -> Option<String> {
        // The membership is read first, so that a late response cannot remove a newer member.
        let cluster = raft.members().borrow().clone();
        let connected = Vec::from_iter(
            traffic
                .get()
                .iter()
                .filter(|(_, it)| it.is_connected())
                .map(|(id, _)| *id),
        );
        let is_desired =
            |member: &Member| self.is_in_memory || desired.iter().any(|it| it.hosts(member));
        // Members that are down go first, because each of them counts against the quorum.
        let surplus = cluster
            .members
            .values()
            .filter(|member| !is_desired(member));
        let surplus =
            surplus.min_by_key(|member| (member.id == raft.id(), connected.contains(&member.id)));
        let is_settled = |server: &Server| {
            let member = server.member_in(&cluster);
            surplus.is_none()
                && member.is_some_and(|it| !it.is_learner && connected.contains(&it.id))
        };
        let replies = self
            .survey(raft.id(), |it| desired.contains(it) && !is_settled(it))
            .await;
        let mut refusal = None;
        for reply in &replies {
            if let Err(error) = advance(raft, &cluster, reply, earlier).await {
                refusal = Some(format!(
                    "{} cannot become a voting member yet: {error}",
                    reply.server.name
                ));
            }
        }
        let is_voter =
            |server: &&Server| server.member_in(&cluster).is_some_and(|it| !it.is_learner);
        if let Some(missing) = desired.iter().find(|server| !is_voter(server)) {
            return refusal.or_else(|| Some(awaited(missing, &cluster, &replies)));
        }
        let Some(surplus) = surplus else {
            return refusal;
        };
        // While a new size spreads, the leader may still have the old one, or a mistyped one.
        let hash = self.status.desired.load(Ordering::Relaxed);
        if let Some(others) = names(&replies, |it| {
            it.member().is_none_or(|it| it.report.desired != hash)
        }) {
            return Some(format!(
                "no member is removed until the same --cluster-size, --initial-cluster and \
                 --restore-from are in effect on {others}"
            ));
        }
        if surplus.id == raft.id() {
            let successor = desired[0].member_in(&cluster)?;
            let _ = raft.transfer(successor.id).await;
            return None;
        }
        let removed = change(
            raft,
            Change::Remove(surplus.id),
            surplus,
            "removed a member that is not desired",
        )
        .await;
        removed
            .err()
            .map(|error| format!("{} cannot be removed yet: {error}", surplus.name))
    }
}

/// Takes a desired server one step closer to being a voting member.
async fn advance(
    raft: &Raft,
    cluster: &Members,
    reply: &Reply<'_>,
    earlier: u64,
) -> Result<(), NotChanged> {
    let Ok(described) = &reply.outcome else {
        return Ok(());
    };
    let report = &described.report;
    match (reply.server.member_in(cluster), described.waiting()) {
        (old, Some(new)) if !report.has_data && old.is_none_or(|old| old.id != new.id) => {
            if let Some(old) = old {
                change(
                    raft,
                    Change::Remove(old.id),
                    old,
                    "removed a member that has lost its data",
                )
                .await?;
            }
            let learner = Member {
                id: new.id,
                peer_urls: reply.server.urls.clone(),
                is_learner: true,
                ..Member::default()
            };
            change(
                raft,
                Change::Add(learner.clone()),
                &learner,
                "added an empty server as a learner",
            )
            .await
        }
        // A member publishes its name once it has opened its keyspace.
        (Some(own), None)
            if own.is_learner
                && !own.name.is_empty()
                && report.applied.is_none_or(|it| it >= earlier) =>
        {
            change(
                raft,
                Change::Promote(own.id),
                own,
                "promoted a learner that has caught up",
            )
            .await
        }
        _ => Ok(()),
    }
}

async fn change(
    raft: &Raft,
    change: Change,
    member: &Member,
    done: &str,
) -> Result<(), NotChanged> {
    raft.change(change).await?;
    tracing::info!(
        member = format!("{:x}", member.id),
        urls = member.peer_urls.join(","),
        "{done}"
    );
    Ok(())
}

/// Says why a desired server is not a voting member.
fn awaited(server: &Server, cluster: &Members, replies: &[Reply<'_>]) -> String {
    let reply = replies.iter().find(|reply| reply.server == server);
    let reason = match reply.map(|reply| &reply.outcome) {
        Some(Err(reason)) => format!("it does not respond ({reason})"),
        _ if server.member_in(cluster).is_some() => "it is catching up".to_owned(),
        Some(Ok(described)) if described.waiting().is_some() && !described.report.has_data => "it has just been added".to_owned(),
        _ => "no member has its peer URL: if its address has changed, run `kvtool member update`, and \
              otherwise empty its data directory".to_owned(),
    };
    format!(
        "{} is not a voting member at its listed address, because {reason}",
        server.name
    )
}
