//! Asks the listed servers for their state.

use super::Manager;
use crate::api::raft::Described;
use crate::server::settings::membership::Server;
use futures_util::future::join_all;

/// What a server has responded, or why it has not.
pub(super) struct Reply<'a> {
    pub(super) server: &'a Server,
    pub(super) outcome: Result<Described, String>,
}

impl Reply<'_> {
    /// Returns the response of a server that belongs to a cluster.
    pub(super) fn member(&self) -> Option<&Described> {
        self.outcome
            .as_ref()
            .ok()
            .filter(|it| it.waiting().is_none())
    }

    /// Returns the response of a server that belongs to no cluster.
    pub(super) fn waiting(&self) -> Option<&Described> {
        self.outcome
            .as_ref()
            .ok()
            .filter(|it| it.waiting().is_some())
    }
}

/// Returns the names of the servers whose replies are chosen, or `None` if there are none.
pub(super) fn names(
    replies: &[Reply<'_>],
    is_chosen: impl Fn(&Reply<'_>) -> bool,
) -> Option<String> {
    let chosen = replies.iter().filter(|reply| is_chosen(reply));
    let names = Vec::from_iter(chosen.map(|reply| reply.server.name.as_str()));
    (!names.is_empty()).then(|| names.join(", "))
}

impl Manager {
    /// Asks the other servers that `is_wanted` accepts, on behalf of the member `caller`.
    pub(super) async fn survey(
        &self,
        caller: u64,
        is_wanted: impl Fn(&Server) -> bool,
    ) -> Vec<Reply<'_>> {
        let servers = self.membership.servers.iter();
        let others = servers.filter(|server| server.name != self.name && is_wanted(server));
        let asking = Vec::from_iter(others.map(|server| self.ask(caller, server)));
        join_all(asking).await
    }

    async fn ask<'a>(&self, caller: u64, server: &'a Server) -> Reply<'a> {
        let mut outcome = Err(String::new());
        for url in &server.urls {
            outcome = Described::fetch(&self.dialer, url, Some(caller)).await;
            if outcome.is_ok() {
                break;
            }
        }
        Reply { server, outcome }
    }
}

#[cfg(test)]
pub(super) mod fixtures {
    use super::*;
    use crate::store::raft::{Member, Members};

    /// Returns the servers a, b and so on, each of which has its name as its URL.
    pub(in super::super) fn servers(count: usize) -> Vec<Server> {
        let server = |name: char| Server {
            name: name.into(),
            urls: vec![name.into()],
        };
        ('a'..).take(count).map(server).collect()
    }

    /// Describes a member of the cluster whose members, from a onwards, have these IDs.
    pub(in super::super) fn running(ids: &[u64]) -> Described {
        let member = |(id, server): (&u64, Server)| Member {
            id: *id,
            peer_urls: server.urls,
            ..Member::default()
        };
        let members = Vec::from_iter(ids.iter().zip(servers(ids.len())).map(member));
        Described {
            cluster: Members::initial(7, &members),
            ..Described::default()
        }
    }

    pub(in super::super) fn waiting() -> Described {
        let mut described = running(&[99]);
        described.cluster.cluster_id = 0;
        described
    }

    pub(in super::super) fn replies<'a>(
        servers: &'a [Server],
        outcomes: &[Option<Described>],
    ) -> Vec<Reply<'a>> {
        let reply = |(server, outcome): (_, &Option<_>)| Reply {
            server,
            outcome: outcome.clone().ok_or("refused".into()),
        };
        servers.iter().zip(outcomes).map(reply).collect()
    }
}
