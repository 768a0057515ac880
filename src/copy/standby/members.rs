//! Follows the source's membership and the growth of its Raft log, and stores both in the keyspace.
//!
//! The stored URLs let a member of the standby find the source after the endpoints in `--follow`
//! are gone. The stored *checkpoint* says how far the source's log had come, so that a member that
//! has restarted still notices if the source is restored to an earlier state.

use super::context::Standby;
use crate::client::endpoint::Endpoint;
use crate::client::host_url::HostUrl;
use crate::client::survey::{Reached, list};
use crate::client::{Client, ServerKind, is_unsupported};
use crate::copy::upstream::{Result, SourceError, Upstream};
use crate::mvcc::instance::standby::Update;
use crate::net::transport::listener::ListenAddress;
use crate::pb::etcdserverpb::Member;
use futures_util::FutureExt;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// How often the checkpoint is stored.
const CHECKPOINT_MS: i64 = 10_000;
/// The number of client URLs that are stored. A cluster has at most a few members.
const URLS_MAX: usize = 64;

/// What all known endpoints of the source have responded.
#[derive(Default)]
pub(super) struct Survey {
    /// The members by their IDs.
    pub(super) reached: BTreeMap<u64, Reached>,
    pub(super) failures: Vec<(Endpoint, SourceError)>,
}

/// Stores the URLs of the source's members if they have changed, and a checkpoint if one is due.
pub(super) async fn store(standby: &Standby<'_>, source: &Upstream<'_>) -> Result<()> {
    let instance = &standby.instance;
    let mut updates = Vec::new();
    if !source.is_known_as(ServerKind::Kine) {
        let members = members_of(&source.client).await?;
        let used_url = source.client.url();
        let urls = urls_of(
            &members,
            used_url,
            standby.options.dialer.is_given(used_url),
        );
        if urls != instance.source_members().await? {
            tracing::info!(urls, "the source's members have changed");
            updates.push(Update::Members(urls.into()));
        }
    }

    let lag = &standby.link.lag;
    let complete_ms = lag.lock().advance_to(instance.state().revision).complete_ms;
    if complete_ms - standby.record().complete_ms > CHECKPOINT_MS {
        let seen = standby.checkpoint();
        updates.push(Update::Checkpoint {
            complete_ms,
            raft_index: seen.raft_index,
            revision: seen.revision,
        });
    }

    Ok(instance.update(updates).await?)
}

/// Returns the members' client URLs that can safely replace the `used` one, one on each line.
/// `is_given` says whether `--follow` names the `used` URL.
fn urls_of(members: &[Member], used: &str, is_given: bool) -> String {
    // `--follow` may name a tunnel to a source with a single member. The URL which that member
    // advertises may then lead somewhere else from here, and there is no other member to fail over
    // to.
    if members.len() == 1 && is_given {
        return String::new();
    }

    let urls = members.iter().flat_map(|member| &member.client_ur_ls);
    let urls = urls.filter(|url| may_stand_in(url, used)).take(URLS_MAX);
    let mut urls = Vec::from_iter(urls.map(String::as_str));
    urls.sort_unstable();
    urls.join("\n")
}

/// Asks every known endpoint for its status.
pub(super) async fn survey(standby: &Standby<'_>) -> Survey {
    standby.load_members().await;
    let dialer = &standby.options.dialer;
    let ask = async |endpoint: &Endpoint| {
        let asked = Reached::over(dialer.connect_to(endpoint).await?).map(Ok);
        let server = dialer.in_time(endpoint, asked).await??;
        let cluster = server.id.cluster;
        standby.check_identity(&server.client, cluster).await?;
        Ok::<_, SourceError>(Box::new(server))
    };

    let endpoints = dialer.all_endpoints();
    let mut survey = Survey::default();
    let responses = join_all(endpoints.iter().map(ask)).await;
    for (endpoint, response) in endpoints.into_iter().zip(responses) {
        match response {
            Ok(server) => match survey.reached.get(&server.id.member) {
                // Two endpoints have led to the same member, so one may be a load balancer, whose
                // next request can go elsewhere. The first is kept if it is confirmed to lead
                // there.
                Some(first) if first.confirm().await.is_ok() => {}
                _ => drop(survey.reached.insert(server.id.member, *server)),
            },
            Err(error) => survey.failures.push((endpoint, error)),
        }
    }
    survey
}

/// Lists the members, or none if the source lacks that request.
pub(super) async fn members_of(client: &Client) -> Result<Vec<Member>> {
    match list(client).await {
        Err(error) if error.downcast_ref().is_some_and(is_unsupported) => Ok(Vec::new()),
        listed => Ok(listed?.members),
    }
}

/// Returns whether an advertised URL is as safe as the `used` one, and means the same server here as
/// on the source's machine. Older releases use the stored URLs without checking them again.
fn may_stand_in(url: &str, used: &str) -> bool {
    let (Ok(url), Ok(used)) = (url.parse::<HostUrl>(), used.parse::<HostUrl>()) else {
        return false;
    };

    let is_local = |url: &HostUrl| match &url.place {
        ListenAddress::Tcp { host, .. } => {
            let address = host.parse::<IpAddr>();
            host == "localhost"
                || address.is_ok_and(|address| address.is_loopback() || address.is_unspecified())
        }
        ListenAddress::Unix(_) => true,
    };
    let drops_tls = used.tls && !url.tls;
    let leads_here = is_local(&url) && !is_local(&used);
    !drops_tls && !leads_here
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_of_a_single_member_does_not_replace_a_tunnel() {
        let members = ["http://b:1", "http://a:1"].map(|url| Member {
            client_ur_ls: vec![url.to_owned()],
            ..Member::default()
        });
        let used = "http://tunnel:1";
        assert_eq!(urls_of(&members[..1], used, true), "");
        assert_eq!(urls_of(&members[..1], used, false), "http://b:1");
        assert_eq!(urls_of(&members, used, true), "http://a:1\nhttp://b:1");
    }

    #[test]
    fn advertised_url_must_not_drop_tls_or_lead_to_this_machine() {
        let used = "https://a.example:2379";
        assert!(may_stand_in("https://b.example:2379", used));
        for url in [
            "http://b.example:2379",
            "https://localhost:2379",
            "https://0.0.0.0:2379",
            "b",
        ] {
            assert!(!may_stand_in(url, used), "{url}");
        }
        assert!(may_stand_in("http://127.0.0.1:2", "http://127.0.0.1:1"));
    }
}
