//! Checks a running cluster: the hashes of its members, its alarms and its leases.

use super::replay::Leased;
use crate::cli::commands::alarm;
use crate::client::errors::status_message;
use crate::client::kine::HEALTH_KEY;
use crate::client::survey::{self, Reached, Survey};
use crate::client::{Client, Dialer, foundationdb, header, is_compacted, split};
use crate::error::retry::is_transient;
use crate::mvcc::check::{Findings, Kind, quoted};
use crate::pb::etcdserverpb::{HashKvRequest, HashKvResponse, LeaseLeasesRequest, RangeRequest};
use crate::source::server::Server;
use anyhow::{Context, Result};
use bytes::Bytes;
use futures_util::future::join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tonic::{Code, Status};

/// How often hashes are requested while a compaction has reached only some members.
const HASH_ATTEMPTS: usize = 5;
/// The pause between those attempts.
const HASH_PAUSE: Duration = Duration::from_millis(500);
/// The number of leases that are checked concurrently.
const CONCURRENT_LEASES: usize = 32;

fn name(member: &Reached) -> String {
    format!("{:x} ({})", member.id.member, member.client.url())
}

fn revision_of(member: &Reached) -> i64 {
    member.status.header.unwrap_or_default().revision
}

/// Asks a member for the hash of its keys at `revision`, and verifies which member has responded.
pub(crate) async fn hash(member: &Reached, revision: i64) -> Result<HashKvResponse, Status> {
    // There is no timeout, because the member reads all of its data.
    let mut maintenance = member.client.maintenance.clone();
    let response = match maintenance.hash_kv(HashKvRequest { revision }).await {
        // A member may be compacted at its current revision. Some versions of etcd then reject that
        // revision by its number, but hash it if they are asked for the latest one, with 0.
        Err(status) if is_compacted(&status) && revision == revision_of(member) => {
            maintenance.hash_kv(HashKvRequest { revision: 0 }).await?
        }
        response => response?,
    };

    let verified = member.verify(response.get_ref().header);
    verified.map_err(|problem| Status::unavailable(problem.to_string()))?;
    Ok(response.into_inner())
}

/// Returns the members that can be hashed, and reports the others.
fn voters<'a>(survey: &'a Survey, findings: &mut Findings) -> Vec<&'a Reached> {
    let mut voters = Vec::new();
    for member in &survey.members {
        if let Ok(server) = &member.reached
            && let Some(error) = &server.details.corruption
        {
            findings.add(Kind::Checksum, format!("member {}: {error}", name(server)));
        }

        let id = member.id.member;
        match &member.reached {
            _ if member.listed.is_learner => {
                let note = format!("member {id:x} is a learner, which serves no hash");
                findings.notes.push(note);
            }
            Ok(server) => voters.push(server),
            Err(cause) => {
                findings.add(Kind::Member, format!("cannot check member {id:x}: {cause}"))
            }
        }
    }

    for server in survey.given.iter().flatten() {
        if survey.members.iter().all(|member| member.id != server.id) {
            let message = format!("{} is not a member of this cluster", name(server));
            findings.add(Kind::Member, message);
        }
    }
    for problem in survey.given.iter().filter_map(|given| given.as_ref().err()) {
        let note = format!("an endpoint was not compared with the members: {problem}");
        findings.notes.push(note);
    }
    voters
}

/// Turns the unreachable servers on FoundationDB into notes. One that was killed stays listed for a
/// while, and has no data that the others lack.
fn skip_unreachable(survey: &mut Survey, findings: &mut Findings) {
    // With no server to hash, the check must not pass.
    if survey.members.iter().all(|member| member.reached.is_err()) {
        return;
    }

    for member in &survey.members {
        if let Err(cause) = &member.reached {
            let id = member.id.member;
            let note = format!("member {id:x} has no data of its own, and was skipped: {cause}");
            findings.notes.push(note);
        }
    }
    survey.members.retain(|member| member.reached.is_ok());
}

/// Reports the members that cannot serve the latest revision, or that disagree about it.
///
/// The hashes are compared at a revision that all members have. They therefore match although one
/// member has stopped at that revision, or has gone on with writes of its own.
async fn compare_revisions(members: &[&Reached], findings: &mut Findings) {
    let mut failed = BTreeSet::new();
    let mut previous: Option<(&Reached, i64)> = None;

    // The members are read in turn, twice, so that each is read after all the others. In a healthy
    // cluster, a linearizable read never returns a lower revision than an earlier one.
    for &member in members.iter().chain(members) {
        if failed.contains(&member.id.member) {
            continue;
        }
        let revision = match header(&mut member.client.clone(), HEALTH_KEY).await {
            Ok(header) => header.revision,
            Err(status) if is_transient(&status) => {
                failed.insert(member.id.member);
                let cause = status_message(&status);
                let message = format!("member {} cannot serve a read: {cause}", name(member));
                findings.add(Kind::Member, message);
                continue;
            }
            // Other steps of the check report an alarm or a missing permission.
            Err(_) => continue,
        };

        if let Some((ahead, higher)) = previous
            && revision < higher
        {
            let message = format!(
                "a read returned revision {higher} on {}, and a later one {revision} on {}",
                name(ahead),
                name(member)
            );
            return findings.add(Kind::Hash, message);
        }
        previous = Some((member, revision));
    }
}

/// Reports alarms, servers that belong to separate clusters, and members whose data differs.
pub(super) async fn compare_members(
    server: &Server,
    revision: Option<i64>,
    findings: &mut Findings,
) -> Result<()> {
    let client = server.dialer.connect().await?;
    findings.add_alarms(&alarm::list(&client).await?);

    let list = survey::list(&client).await?;
    let mut survey = Survey::take(&server.dialer, list, Duration::MAX).await;
    let has_unreachable = survey.members.iter().any(|member| member.reached.is_err());
    if has_unreachable && foundationdb::is_store_of(&client).await {
        skip_unreachable(&mut survey, findings);
    }

    let members = voters(&survey, findings);
    for split in split::find(&survey.servers()).await {
        findings.add(Kind::Member, split.to_string());
    }
    compare_revisions(&members, findings).await;

    let lowest_revision = members.iter().copied().map(revision_of).min();
    let revision = revision.or(lowest_revision).unwrap_or_default();

    let responses = hash_all(&members, revision).await;

    // The names of the members, by compacted revision and then by hash. Hashes can be compared only
    // among members that are compacted at the same revision.
    let mut hashes: BTreeMap<i64, BTreeMap<u32, Vec<String>>> = BTreeMap::new();
    for (member, response) in members.iter().zip(responses) {
        let name = name(member);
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

/// Returns the response of each member to a request for its hash at `revision`.
///
/// A hash covers the history since the member's last compaction. While a compaction has reached
/// only some members, their hashes differ although nothing is wrong. So the requests are repeated
/// a few times, until all members report the same compacted revision.
async fn hash_all(members: &[&Reached], revision: i64) -> Vec<Result<HashKvResponse, Status>> {
    let mut responses = Vec::new();
    for _ in 0..HASH_ATTEMPTS {
        responses = join_all(members.iter().map(|member| hash(member, revision))).await;
        let compactions = responses
            .iter()
            .flatten()
            .map(|response| response.compact_revision);
        if compactions.collect::<BTreeSet<_>>().len() <= 1 {
            break;
        }
        tokio::time::sleep(HASH_PAUSE).await;
    }
    responses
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
    let response = client.lease.lease_leases(request).await?.into_inner();
    for lease in response.leases {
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
    keys_with_lease: BTreeSet<Box<[u8]>>,
) -> Result<Vec<String>> {
    let listed = attached(&client, id).await?.unwrap_or_default();

    // A key is suspect if it has the lease but is not listed by it, or the reverse. But clients may
    // have written since the keys were read. So a suspect counts only if the key stays the same
    // while the lease is read again.
    let mut suspects = Vec::new();
    for key in keys_with_lease.symmetric_difference(&listed) {
        suspects.push((key, read_key_state(&mut client, key).await?));
    }
    let mut problems = Vec::new();
    if suspects.is_empty() {
        return Ok(problems);
    }

    let listed_now = attached(&client, id).await?;
    for (key, before) in suspects {
        let has_lease = before.lease == id;
        let problem = match &listed_now {
            None if has_lease => "has that lease, which does not exist",
            Some(keys) if has_lease && !keys.contains(key) => {
                "has that lease, but is not attached to it"
            }
            Some(keys) if !has_lease && keys.contains(key) => {
                "is attached to that lease, but does not have it"
            }
            _ => continue,
        };
        if read_key_state(&mut client, key).await? == before {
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

/// The lease of a key, and the revision that shows whether the key has been written since. Both are
/// 0 if the key does not exist.
#[derive(Default, PartialEq, Eq)]
struct KeyState {
    lease: i64,
    mod_revision: i64,
}

async fn read_key_state(client: &mut Client, key: &[u8]) -> Result<KeyState> {
    let request = client.request(RangeRequest {
        key: Bytes::copy_from_slice(key),
        ..RangeRequest::default()
    });
    let found = client.kv.range(request).await?.into_inner().kvs.pop();
    let Some(kv) = found else {
        return Ok(KeyState::default());
    };
    Ok(KeyState {
        lease: kv.lease,
        mod_revision: kv.mod_revision,
    })
}
