//! Queries all endpoints, and adds the errors that only a comparison shows: endpoints with separate
//! histories, or a listed member that no endpoint leads to.

use super::StatusArgs;
use super::endpoint::{query_row, row_of};
use super::row::Row;
use crate::client::survey::{self, Reached};
use crate::client::{Dialer, foundationdb, split};
use crate::pb::etcdserverpb::{Member, MemberListResponse};
use anyhow::Result;
use futures_util::future::join_all;
use std::time::Duration;
use tokio::time::timeout;

/// How long `--cluster` waits for a given endpoint that is not in the member list.
const UNLISTED_TIMEOUT: Duration = Duration::from_secs(2);

/// Queries the given endpoints, or with `--cluster` those of the member list.
pub(super) async fn query_rows(dialer: &Dialer, args: &StatusArgs) -> Result<Vec<Row>> {
    let mut endpoints = Vec::new();
    let mut unusable = Vec::new();
    let mut list = MemberListResponse::default();
    let mut listing_client = None;
    if args.cluster {
        list = survey::list(listing_client.insert(dialer.connect().await?)).await?;
    }

    // kine and etcd's gRPC proxy list only themselves, and without an ID.
    list.members.retain(|member| member.id != 0);
    for urls in list.members.iter().map(|member| &member.client_ur_ls) {
        match survey::advertised(dialer, urls) {
            Ok(usable) => endpoints.extend(usable),
            Err(problem) => unusable.push(row_of(&urls[0], Err(problem.into()), None)),
        }
    }
    if endpoints.is_empty() && unusable.is_empty() {
        endpoints = dialer.endpoints().to_vec();
    }

    // Several members may advertise the same URL, such as that of a load balancer, but a query of
    // it reaches only one of them. A member without a URL of its own is called hidden, which
    // includes one that has never started. --endpoints may name hidden members directly, so it is
    // queried too.
    let is_shared = |url: &str| survey::advertisers(&list, url).len() > 1;
    let lacks_own_url = |member: &&Member| member.client_ur_ls.iter().all(|url| is_shared(url));
    let mut hidden = Vec::from_iter(list.members.iter().filter(lacks_own_url));
    if hidden.iter().any(|member| !member.client_ur_ls.is_empty()) {
        for given in dialer.endpoints() {
            if endpoints.iter().all(|listed| listed.url() != given.url()) {
                endpoints.push(given.clone());
            }
        }
    }

    let query_one = |endpoint| query_row(dialer, endpoint, &list, args.requirement());
    let query = || join_all(endpoints.iter().map(query_one));
    let mut rows = query().await;
    // If the leader changes during the query, the old and the new one may both respond as leaders.
    // So a contradiction is reported only if a second query shows one too.
    if rows.iter().any(|row| contradiction(row, &rows).is_some()) {
        rows = query().await;
    }

    if rows.iter().any(|row| contradiction(row, &rows).is_some()) {
        report_contradictions(&mut rows);
    } else if args.check || args.wait.is_none() {
        // A job may wait for several unrelated servers, which have the same IDs by default.
        Box::pin(report_splits(dialer, &mut rows)).await;
    }

    // Servers on FoundationDB form no quorum, and one that was killed stays listed for a while. So
    // a hidden member is no error there.
    if !hidden.is_empty()
        && let Some(client) = listing_client
        && foundationdb::State::ask(client.transport).await.is_some()
    {
        hidden.clear();
    }
    report_hidden(&hidden, &mut rows);

    rows.extend(unusable);
    Ok(rows)
}

/// Adds an error to each status that another endpoint contradicts.
fn report_contradictions(rows: &mut [Row]) {
    let contradictions = Vec::from_iter(rows.iter().map(|row| contradiction(row, rows)));
    for (row, error) in rows.iter_mut().zip(contradictions) {
        if let Some(status) = &mut row.status {
            status.errors.extend(error);
        }
    }
}

/// Adds an error to each status whose server only seems to be in one cluster with another.
async fn report_splits(dialer: &Dialer, rows: &mut [Row]) {
    let statuses = rows.iter().flat_map(|row| &row.status);
    let mut servers = Vec::from_iter(statuses.map(|status| status.server.clone()));
    servers.extend(reach_unlisted(dialer, rows).await);

    for split in split::find(&servers).await {
        let affected = rows
            .iter_mut()
            .filter(|row| split.urls.contains(&row.endpoint));
        for status in affected.flat_map(|row| &mut row.status) {
            status.errors.push(split.to_string());
        }
    }
}

/// Returns the servers at the given endpoints that have no row. `--cluster` takes its rows from the
/// member list of one given endpoint, which says nothing about the other side of a split.
async fn reach_unlisted(dialer: &Dialer, rows: &[Row]) -> Vec<Reached> {
    let given = dialer.endpoints();
    if given.len() == 1 {
        return Vec::new();
    }

    let unlisted = given
        .iter()
        .filter(|endpoint| rows.iter().all(|row| row.endpoint != endpoint.url()));
    let attempts = unlisted.map(async |endpoint| {
        let reach = async {
            let client = dialer.connect_to(endpoint).await.ok()?;
            Reached::over(client).await.ok()
        };
        timeout(UNLISTED_TIMEOUT, reach).await.ok()?
    });
    join_all(attempts).await.into_iter().flatten().collect()
}

/// Adds an error to every status for each member that has no URL of its own and has not responded.
/// A learner that has never started is no error.
fn report_hidden(hidden: &[&Member], rows: &mut [Row]) {
    for member in hidden {
        let id = format!("{:x}", member.id);
        let mut statuses = rows.iter().flat_map(|row| &row.status);
        let error = match member.client_ur_ls.first() {
            None if member.is_learner => continue,
            None => format!("the voter {id} has never started: start it, or remove it"),
            Some(_) if statuses.any(|status| status.member_id == id) => continue,
            Some(url) => format!(
                "the member {id} shares {url} with others, and has not responded: give its own \
                 address in --endpoints"
            ),
        };

        for status in rows.iter_mut().flat_map(|row| &mut row.status) {
            status.errors.push(error.clone());
        }
    }
}

/// Describes another endpoint of the same cluster that has another history than `row`.
fn contradiction(row: &Row, rows: &[Row]) -> Option<String> {
    let status = row.status.as_ref()?;
    rows.iter().find_map(|other| {
        let other_status = other.status.as_ref()?;
        let endpoint = &other.endpoint;
        let members = status.member.as_ref().zip(other_status.member.as_ref());
        // Servers that were set up as one site are compared even if their cluster IDs differ,
        // because they were meant to form a single cluster.
        let is_same_site =
            members.is_some_and(|(one, other)| one.site != 0 && one.site == other.site);
        if status.cluster_id != other_status.cluster_id && !is_same_site {
            return None;
        }

        let are_two_leaders =
            status.leader && other_status.leader && status.member_id != other_status.member_id;
        let problem = if members.is_some_and(|(one, other)| one.generation != other.generation) {
            "belongs to another generation of the cluster"
        } else if are_two_leaders {
            "is a leader too"
        } else {
            return None;
        };
        Some(format!(
            "{endpoint} {problem}, so clients see two histories: stop one side"
        ))
    })
}
