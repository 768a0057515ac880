//! Finds servers that look like one cluster, but are separate ones with their own data.
//!
//! IDs prove nothing. etcd derives them from the peer URLs, so a snapshot that is restored on three
//! nodes with the default flags gives three clusters with the same cluster ID and member ID. And a
//! member that was started with `--force-new-cluster` keeps its IDs, but has left the others.
//!
//! A healthy cluster can look the same: two URLs may lead to one server, and members name different
//! leaders during an election. So a split is reported only for responses that neither could give.

use super::foundationdb;
use super::metrics::Metrics;
use super::survey::{self, Identity, Reached};
use super::{Client, ServerKind};
use crate::pb::etcdserverpb::Member;
use futures_util::future::join_all;
use std::fmt;
use std::time::Duration;
use tokio::time::timeout;

/// How long a server may take to send its metrics, without which fewer facts are compared.
const METRICS_TIMEOUT: Duration = Duration::from_secs(2);

/// Two endpoints whose servers do not share their data, although they seem to.
#[derive(Debug)]
pub(crate) struct Split {
    pub(crate) urls: [String; 2],
    sign: Sign,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sign {
    /// The servers have the same IDs, but differ in what the text names.
    SameIds(&'static str),
    /// One server follows a leader that is not in the member list of the other.
    UnlistedLeader,
    /// The first server lists a member at the second URL, where another cluster responds.
    OwnCluster,
}

impl Split {
    fn new(one: &Reached, other: &Reached, sign: Sign) -> Self {
        Self {
            urls: [one, other].map(|server| server.client.url().to_owned()),
            sign,
        }
    }
}

impl fmt::Display for Split {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [one, other] = &self.urls;
        write!(formatter, "{one} and {other} belong to separate clusters: ")?;
        match self.sign {
            Sign::SameIds(what) => {
                write!(
                    formatter,
                    "they have the same IDs, but different {what} (if they are meant to be \
                     separate, check each by itself)"
                )
            }
            Sign::UnlistedLeader => {
                formatter.write_str("the leader of one is not in the member list of the other")
            }
            Sign::OwnCluster => formatter.write_str(
                "the first lists the second as a member, but that has formed its own cluster",
            ),
        }
    }
}

/// Returns the splits among `servers`. Distinct members with one leader cost no request.
pub(crate) async fn find(servers: &[Reached]) -> Vec<Split> {
    let comparisons = servers.iter().enumerate().map(async |(index, server)| {
        for earlier in &servers[..index] {
            if is_suspicious(earlier, server) && !is_either_a_standby(earlier, server).await {
                return compare(earlier, server).await;
            }
        }
        None
    });
    let mut splits = Vec::from_iter(join_all(comparisons).await.into_iter().flatten());

    splits.extend(find_own_clusters(servers).await);
    splits
}

/// Returns whether two servers with one cluster ID have the same member ID or different leaders.
fn is_suspicious(one: &Reached, other: &Reached) -> bool {
    // All servers of kine have the same IDs, and may share one database.
    let is_kine = ServerKind::from_cluster_id(one.id.cluster) == Some(ServerKind::Kine);
    if is_kine || one.id.cluster != other.id.cluster {
        return false;
    }
    one.id == other.id || are_different_leaders(one.status.leader, other.status.leader)
}

/// A standby is separate on purpose, and with the default flags it has the IDs of its source.
async fn is_either_a_standby(one: &Reached, other: &Reached) -> bool {
    let is_standby = async |server: &Reached| {
        let record = server.client.standby_record().await;
        matches!(record, Ok(Some(record)) if !record.is_promoted())
    };
    one.id == other.id && (is_standby(one).await || is_standby(other).await)
}

/// A server without a leader reports the ID 0.
fn are_different_leaders(one: u64, other: u64) -> bool {
    one != 0 && other != 0 && one != other
}

async fn compare(one: &Reached, other: &Reached) -> Option<Split> {
    // Servers on FoundationDB share their data, whatever they report about themselves.
    let store = foundationdb::State::ask(one.client.transport.clone()).await;
    if store.is_some() {
        return None;
    }

    // A restart or a change of the members can mislead one comparison, so a second must confirm it.
    let read_and_compare = async || {
        let before = Facts::read(one).await?;
        let between = Facts::read(other).await?;
        let after = Facts::read(one).await?;
        tell_apart(&before, &between, &after)
    };
    read_and_compare().await?;
    let sign = read_and_compare().await?;
    Some(Split::new(one, other, sign))
}

/// What a server says about itself at one moment.
#[derive(Clone, Default)]
struct Facts {
    member_id: u64,
    leader: u64,
    /// The Raft term and index, which never decrease on one server.
    position: (u64, u64),
    /// The member list, unless a proxy has replaced it with one that lacks the server.
    members: Option<Vec<Member>>,
    /// The start time of the process, if its metrics can be read.
    started_at: Option<f64>,
}

impl Facts {
    /// Returns `None` if a request fails, or if a load balancer passes it to another member.
    async fn read(server: &Reached) -> Option<Self> {
        let Reached { id, status, .. } = Reached::over(server.client.clone()).await.ok()?;
        let list = survey::list(&server.client).await.ok();
        if id != server.id {
            return None;
        }

        let own_list = list
            .filter(|list| Identity::of(list.header) == id && has_member(&list.members, id.member));
        let mut members = own_list.map(|list| list.members);
        if let Some(members) = &mut members {
            members.sort_by_key(|member| member.id);
        }

        Some(Self {
            member_id: id.member,
            leader: status.leader,
            position: (status.raft_term, status.raft_index),
            members,
            started_at: start_time(&server.client, id.member).await,
        })
    }

    /// Returns whether the member list is known, and lacks the member `id`.
    fn lacks(&self, id: u64) -> bool {
        let members = self.members.as_ref();
        members.is_some_and(|members| !has_member(members, id))
    }
}

fn has_member(members: &[Member], id: u64) -> bool {
    members.iter().any(|member| member.id == id)
}

async fn start_time(client: &Client, member_id: u64) -> Option<f64> {
    let request = Metrics::of_member(client.endpoint(), member_id);
    let page = timeout(METRICS_TIMEOUT, request).await.ok()?.ok()?;
    // A page that names no member may be that of a proxy, which has a start time of its own.
    page.sum("etcd_server_id")?;
    page.sum("process_start_time_seconds")
}

/// Compares the facts of one endpoint, read `before` and `after`, with those of another that were
/// read in `between`. If both lead to one server, the three readings are its history in order.
fn tell_apart(before: &Facts, between: &Facts, after: &Facts) -> Option<Sign> {
    if before.member_id != between.member_id {
        let has_other_leader =
            before.leader == after.leader && are_different_leaders(before.leader, between.leader);
        let is_unlisted = between.lacks(after.leader) || after.lacks(between.leader);
        return (has_other_leader && is_unlisted).then_some(Sign::UnlistedLeader);
    }

    if is_odd_one_out(&before.members, &between.members, &after.members) {
        return Some(Sign::SameIds("member lists"));
    }
    if is_odd_one_out(&before.started_at, &between.started_at, &after.started_at) {
        return Some(Sign::SameIds("start times"));
    }

    // The position of one server goes back only if it has been restored meanwhile.
    let was_restored = after.position < before.position;
    let is_in_order = (before.position..=after.position).contains(&between.position);
    if !was_restored && !is_in_order {
        return Some(Sign::SameIds("Raft logs"));
    }
    None
}

/// Returns whether all three values are known, and only the one in the middle differs.
fn is_odd_one_out<T: PartialEq>(
    before: &Option<T>,
    between: &Option<T>,
    after: &Option<T>,
) -> bool {
    before.is_some() && between.is_some() && before == after && before != between
}

/// Finds the servers that respond at the URL of a member of another cluster.
async fn find_own_clusters(servers: &[Reached]) -> Vec<Split> {
    let mut splits = Vec::new();
    for (index, server) in servers.iter().enumerate() {
        let is_same_cluster = |other: &Reached| other.id.cluster == server.id.cluster;
        let is_first_of_cluster = !servers[..index].iter().any(is_same_cluster);
        if !is_first_of_cluster || servers.iter().all(is_same_cluster) {
            continue;
        }
        let Ok(list) = survey::list(&server.client).await else {
            continue;
        };

        for stranger in servers.iter().filter(|other| !is_same_cluster(other)) {
            // A URL such as http://localhost:2379 may lead to an unrelated server from here. That
            // is likely if several members advertise it, or if the member has responded elsewhere.
            if let [member] = survey::advertisers(&list, stranger.client.url())[..]
                && member.member != 0
                && servers.iter().all(|other| other.id != member)
            {
                splits.push(Split::new(server, stranger, Sign::OwnCluster));
            }
        }
    }
    splits
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listing(ids: &[u64]) -> Option<Vec<Member>> {
        let member = |id: &u64| Member {
            id: *id,
            ..Member::default()
        };
        Some(ids.iter().map(member).collect())
    }

    /// Changes three readings of a lone leader, and compares them.
    fn sign_after(change: fn(&mut [Facts; 3])) -> Option<Sign> {
        let facts = Facts {
            member_id: 1,
            leader: 1,
            position: (2, 10),
            members: listing(&[1]),
            started_at: Some(100.0),
        };
        let mut readings = [facts.clone(), facts.clone(), facts];
        change(&mut readings);
        let [before, between, after] = &readings;
        tell_apart(before, between, after)
    }

    #[test]
    fn one_server_may_write_restart_and_gain_members() {
        let changes: [fn(&mut [Facts; 3]); 6] = [
            |_| {},
            |[_, between, after]| (between.position, after.position) = ((2, 11), (3, 11)),
            |[before, ..]| before.position = (9, 900),
            |[before, ..]| before.started_at = Some(50.0),
            |[.., after]| after.members = listing(&[1, 2]),
            |[_, between, _]| (between.members, between.started_at) = (None, None),
        ];
        for (row, change) in changes.into_iter().enumerate() {
            assert_eq!(sign_after(change), None, "row {row}");
        }
    }

    #[test]
    fn any_fact_can_tell_servers_with_the_same_ids_apart() {
        let lists = sign_after(|[_, between, _]| between.members = listing(&[1, 2]));
        assert_eq!(lists, Some(Sign::SameIds("member lists")));
        let starts = sign_after(|[_, between, _]| between.started_at = Some(100.5));
        assert_eq!(starts, Some(Sign::SameIds("start times")));
        let logs = sign_after(|[_, between, _]| between.position = (2, 11));
        assert_eq!(logs, Some(Sign::SameIds("Raft logs")));
    }

    #[test]
    fn different_leaders_are_a_split_only_if_one_is_not_listed() {
        let left = sign_after(|[_, between, _]| {
            between.member_id = 2;
            between.leader = 3;
            between.members = listing(&[1, 2, 3]);
        });
        assert_eq!(left, Some(Sign::UnlistedLeader));

        let election = sign_after(|readings| {
            readings[1].member_id = 2;
            readings[1].leader = 3;
            for facts in readings {
                facts.members = listing(&[1, 2, 3]);
            }
        });
        assert_eq!(election, None);
    }
}
