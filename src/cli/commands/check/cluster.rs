//! Checks a running cluster: the hashes of its members, its alarms and its leases.

use super::replay::Leased;
use crate::client::errors::{error_message, status_message};
use crate::client::{Client, Dialer, is_compacted};
use crate::mvcc::check::{Findings, Kind, quoted};
use crate::pb::etcdserverpb::{
    AlarmRequest, HashKvRequest, HashKvResponse, LeaseLeasesRequest, MemberListRequest,
    RangeRequest, StatusRequest,
};
use crate::retry::is_transient;
use crate::source::server::Server;
use crate::store::IS_CORRUPT;
use anyhow::{Context, Result, anyhow};
use bytes::Bytes;
use futures_util::future::join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tonic::{Code, Status};

/// How often hashes are requested while a compaction has reached only some members, and the pause
/// in between.
const HASH_ATTEMPTS: usize = 5;
const HASH_PAUSE: Duration = Duration::from_millis(500);
/// The number of leases that are checked concurrently.
const CONCURRENT_LEASES: usize = 32;

/// A member that has responded.
struct Member {
    id: u64,
    client: Client,
    revision: i64,
    /// What the member says about its corrupt files.
    corruption: Option<String>,
}

impl Member {
    async fn new(client: Result<Client>) -> Result<Self> {
        let mut client = client?;
        let request = client.request(StatusRequest {});
        let status = client.maintenance.status(request).await?.into_inner();
        let header = status.header.unwrap_or_default();
        Ok(Self {
            id: header.member_id,
            client,
            revision: header.revision,
            corruption: status
                .errors
                .into_iter()
                .find(|it| it.ends_with(IS_CORRUPT)),
        })
    }

    /// Connects to the first of a member's URLs at which it responds.
    async fn at(server: &Server, id: u64, urls: &[String]) -> Result<Self> {
        let mut failure = anyhow!("it has no client URL, so it has not started yet");
        for url in urls {
            let reached = async {
                let endpoint = server.args.endpoint(url)?;
                Self::new(server.dialer.connect_to(&endpoint).await).await
            };
            failure = match reached.await {
                Ok(member) if member.id == id => return Ok(member),
                Ok(_) => anyhow!("{url} is another member: add its address to --endpoints"),
                Err(error) => error,
            };
        }
        Err(failure)
    }

    fn name(&self) -> String {
        format!("{:x} ({})", self.id, self.client.url())
    }

    async fn hash(&self, revision: i64) -> Result<HashKvResponse, Status> {
        // There is no timeout, because the member reads all of its data.
        let mut maintenance = self.client.maintenance.clone();
        let response = match maintenance.hash_kv(HashKvRequest { revision }).await {
            // Some versions of etcd hash the compacted revision only as the latest one.
            Err(status) if is_compacted(&status) && revision == self.revision => {
                maintenance.hash_kv(HashKvRequest { revision: 0 }).await
            }
            response => response,
        };
        Ok(response?.into_inner())
    }
}

/// Connects to every member: at the given endpoints if possible, and else at its own URLs.
async fn members(
    server: &Server,
    client: &mut Client,
    findings: &mut Findings,
) -> Result<Vec<Member>> {
    let request = client.request(MemberListRequest::default());
    let listed = client.cluster.member_list(request).await;
    let listed = listed.context("cannot list the members")?.into_inner();
    let mut reached = BTreeMap::new();
    for endpoint in server.dialer.endpoints() {
        // An endpoint that fails is reported below, as the member that it belongs to.
        if let Ok(member) = Member::new(server.dialer.connect_to(endpoint).await).await {
            reached.insert(member.id, member);
        }
    }
    let mut members = Vec::new();
    for member in listed.members {
        let found = match reached.remove(&member.id) {
            Some(found) => Ok(found),
            None => Member::at(server, member.id, &member.client_ur_ls).await,
        };
        if let Ok(found) = &found
            && let Some(corruption) = &found.corruption
        {
            findings.add(
                Kind::Checksum,
                format!("member {}: {corruption}", found.name()),
            );
        }
        match found {
            _ if member.is_learner => {
                let note = format!("member {:x} is a learner, which serves no hash", member.id);
                findings.notes.push(note);
            }
            Ok(found) => members.push(found),
            Err(error) => {
                let message = format!(
                    "cannot check member {:x}: {}",
                    member.id,
                    error_message(&error)
                );
                findings.add(Kind::Member, message);
            }
        }
    }
    for other in reached.values() {
        findings.add(
            Kind::Member,
            format!("{} is not a member of this cluster", other.name()),
        );
    }
    Ok(members)
}

/// Reports alarms, and members whose hash at a revision differs.
pub(super) async fn compare_members(
    server: &Server,
    revision: Option<i64>,
    findings: &mut Findings,
) -> Result<()> {
    let mut client = server.dialer.connect().await?;
    let request = client.request(AlarmRequest::default());
    let alarms = client.maintenance.alarm(request).await;
    findings.add_alarms(
        &alarms
            .context("cannot list the alarms")?
            .into_inner()
            .alarms,
    );
    let members = members(server, &mut client, findings).await?;
    let common = members.iter().map(|member| member.revision).min();
    let revision = revision.or(common).unwrap_or_default();
    let mut responses = Vec::new();
    for _ in 0..HASH_ATTEMPTS {
        responses = join_all(members.iter().map(|member| member.hash(revision))).await;
        let compactions = responses.iter().flatten().map(|it| it.compact_revision);
        if compactions.collect::<BTreeSet<_>>().len() <= 1 {
            break;
        }
        tokio::time::sleep(HASH_PAUSE).await;
    }
    // The members with each hash, by compacted revision. Only those can be compared.
    let mut hashes: BTreeMap<i64, BTreeMap<u32, Vec<String>>> = BTreeMap::new();
    for (member, response) in members.iter().zip(responses) {
        let name = member.name();
        match response {
            Ok(response) => {
                findings.count("members", 1);
                let comparable = hashes.entry(response.compact_revision).or_default();
                comparable.entry(response.hash).or_default().push(name);
            }
            Err(status) => {
                let message = format!("cannot hash member {name} at revision {revision}");
                let kind = match status.code() {
                    Code::DataLoss => Kind::Checksum,
                    _ if is_transient(&status) => Kind::Member,
                    _ => return Err(status).context(message),
                };
                findings.add(kind, format!("{message}: {}", status_message(&status)));
            }
        }
    }
    if hashes.len() > 1 {
        let revisions = Vec::from_iter(hashes.keys());
        let message = format!("the members are compacted at different revisions: {revisions:?}");
        findings.add(Kind::Member, message);
    }
    for groups in hashes.values().filter(|groups| groups.len() > 1) {
        let mut groups = Vec::from_iter(groups);
        groups.sort_by_key(|(_, names)| names.len());
        let groups = groups
            .iter()
            .map(|(hash, names)| format!("{hash} on {}", names.join(" and ")));
        let groups = Vec::from_iter(groups).join(", but ");
        findings.add(
            Kind::Hash,
            format!("the hash at revision {revision} is {groups}"),
        );
    }
    Ok(())
}

/// Compares the keys that each lease lists with the keys that have that lease.
pub(super) async fn check_leases(
    server: &Server,
    leased: Leased,
    findings: &mut Findings,
) -> Result<()> {
    let checked = compare_leases(&server.dialer, leased, findings).await;
    checked.context("cannot check the leases")
}

async fn compare_leases(
    dialer: &Dialer,
    mut leased: Leased,
    findings: &mut Findings,
) -> Result<()> {
    let mut client = dialer.connect().await?;
    let request = client.request(LeaseLeasesRequest {});
    for lease in client
        .lease
        .lease_leases(request)
        .await?
        .into_inner()
        .leases
    {
        leased.entry(lease.id).or_default();
    }
    findings.count("leases", leased.len());
    let checks = stream::iter(leased).map(|(id, keys)| check_lease(client.clone(), id, keys));
    let mut checks = checks.buffered(CONCURRENT_LEASES);
    while let Some(problems) = checks.try_next().await? {
        for message in problems {
            findings.add(Kind::Lease, message);
        }
    }
    Ok(())
}

async fn check_lease(
    mut client: Client,
    id: i64,
    keys: BTreeSet<Box<[u8]>>,
) -> Result<Vec<String>> {
    let listed = attached(&client, id).await?.unwrap_or_default();
    // Clients may have written since the keys were read. A suspect counts only if it stays the same
    // while the lease is read again.
    let mut suspects = Vec::new();
    for key in keys.symmetric_difference(&listed) {
        suspects.push((key, lease_of(&mut client, key).await?));
    }
    let mut problems = Vec::new();
    if suspects.is_empty() {
        return Ok(problems);
    }
    let listed_now = attached(&client, id).await?;
    for (key, before) in suspects {
        let is_listed = listed_now.as_ref().map(|keys| keys.contains(key));
        let problem = match (before.0 == id, is_listed) {
            (true, None) => "has that lease, which does not exist",
            (true, Some(false)) => "has that lease, but is not attached to it",
            (false, Some(true)) => "is attached to that lease, but does not have it",
            _ => continue,
        };
        if lease_of(&mut client, key).await? == before {
            problems.push(format!("lease {id:x}: key {} {problem}", quoted(key)));
        }
    }
    Ok(problems)
}

/// Returns the keys that a lease lists, or `None` if it does not exist.
async fn attached(client: &Client, id: i64) -> Result<Option<BTreeSet<Box<[u8]>>>> {
    let lease = client.look_up_lease(id, true).await?;
    let keys = lease.keys.iter().map(|key| Box::from(&key[..]));
    Ok((lease.granted_ttl > 0).then(|| keys.collect()))
}

/// Returns the lease and the revision of a key, or zeros if it does not exist.
async fn lease_of(client: &mut Client, key: &[u8]) -> Result<(i64, i64)> {
    let request = client.request(RangeRequest {
        key: Bytes::copy_from_slice(key),
        ..RangeRequest::default()
    });
    let found = client.kv.range(request).await?.into_inner().kvs.pop();
    Ok(found.map_or((0, 0), |kv| (kv.lease, kv.mod_revision)))
}
