//! Keeps the source of a promoted standby from serving its clients.
//!
//! The former source can be writable after the promotion, because an operator has disarmed its
//! alarm or because it was down during a forced promotion. So the leader tests the fence regularly,
//! and raises it again. A fenced source still serves reads and renews leases. To stop that as well,
//! `kvtool promote --end-quorum` changes its membership so that it has no quorum.

use super::context::Standby;
use super::fence;
use super::members::{members_of, survey};
use super::problem::is_outage;
use super::switch::Connected;
use super::task::Task;
use crate::client::Client;
use crate::copy::upstream::{SourceError, Upstream};
use crate::error::Error;
use crate::error::retry::{Backoff, may_succeed_later};
use crate::mvcc::Instance;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::standby::{FormerSource, StandbyRecord};
use crate::pb::etcdserverpb::{MemberAddRequest, MemberRemoveRequest};
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::pending;
use std::time::Duration;
use tokio::time::sleep;
use tonic::Status;

const POLL: Duration = Duration::from_secs(1);
/// The peer URL of the voter that never starts. It is a loopback address, so that the source sends
/// its Raft messages to no other machine.
const UNREACHABLE_URL: &str = "http://127.0.0.1:1";
/// How long the membership changes are retried. etcd rejects them for five seconds after a member
/// has connected.
const MEMBERSHIP_TIMEOUT: Duration = Duration::from_secs(30);

/// Fences the former source whenever it is found writable.
pub(super) async fn keep_fenced(standby: &Standby<'_>) -> ! {
    let mut last_client = None;
    let mut source = None;
    while standby.record().guards_source() {
        let guarded = async {
            let mut connected = match source.take() {
                Some(source) => source,
                None => standby.connect_after(&mut last_client).await?,
            };
            guard(standby, &mut connected).await?;
            source = Some(connected);
            Ok::<_, SourceError>(())
        };
        match guarded.await {
            Err(error) if !is_expected_after_promotion(&error) => {
                Task::FormerSource.report(standby, &error).await;
            }
            _ => {
                standby.link.errors.lock().remove(&Task::FormerSource);
            }
        }
        sleep(POLL).await;
    }

    standby.link.errors.lock().remove(&Task::FormerSource);
    pending().await
}

/// Returns whether `error` is no reason for concern. After a promotion, the operator usually stops
/// the former source, and its address may then be given to another cluster.
fn is_expected_after_promotion(error: &SourceError) -> bool {
    is_outage(error) || error.mismatch().is_some()
}

/// Checks the former source once, and fences it if it is writable and should not be.
async fn guard(standby: &Standby<'_>, source: &mut Upstream<'_>) -> Result<()> {
    let record = standby.record();
    let source_record = source.client.standby_record().await?;
    if source_record.is_some_and(|source_record| is_or_was_follower(&source_record, &record)) {
        tracing::info!("the former source has become a standby, and is left alone from now on");
        return record_source(&standby.instance, FormerSource::Ignored).await;
    }

    // This keyspace is fenced itself, so the other side may be the one that should accept
    // writes.
    if standby.instance.newest_state().await?.corrupt {
        return Ok(());
    }

    let mut sides = Connected {
        standby,
        source: source.clone(),
    };
    if fence::restore(&mut sides, record).await? {
        let revision = source.revision().await?;
        tracing::warn!(
            source = source.client.url(),
            revision,
            copied_revision = record.last_revision,
            "fenced the former source; its later revisions are not in this keyspace"
        );
    }

    match record.former_source() {
        FormerSource::Unfenced => record_source(&standby.instance, FormerSource::Fenced).await,
        _ => Ok(()),
    }
}

/// Returns whether the former source is a standby now, or has been promoted after following this
/// keyspace. The latter happens when the operator switches back, and a fence would then stop the
/// cluster that is meant to accept writes.
fn is_or_was_follower(source_record: &StandbyRecord, own_record: &StandbyRecord) -> bool {
    !source_record.is_promoted() || own_record.owns(source_record.source_fence)
}

async fn record_source(instance: &Instance, source: FormerSource) -> Result<()> {
    instance.update(vec![Update::FormerSource(source)]).await?;
    Ok(instance.read_standby_record().await.map(drop)?)
}

/// Takes the quorum from the former source, which then renews no leases.
pub(super) async fn end_quorum(standby: &Standby<'_>) -> Result<()> {
    let record = standby.record();
    if record.former_source() == FormerSource::WithoutQuorum {
        return Ok(());
    }
    ensure!(
        record.guards_source() && !standby.instance.state().corrupt,
        "this keyspace is not in charge of a former source: stop that source instead"
    );

    let mut backoff = Backoff::for_command(MEMBERSHIP_TIMEOUT);
    loop {
        match change_membership(standby).await.map_err(SourceError::from) {
            Err(error) if error.status().is_some_and(is_retryable) && backoff.may_retry() => {
                backoff.pause().await;
            }
            changed => break changed?,
        }
    }

    tracing::info!("ended the quorum of the former source");
    record_source(&standby.instance, FormerSource::WithoutQuorum).await
}

/// Removes all members but one, and adds a voter that cannot be reached. The remaining member is
/// then one of two voters, which is no quorum.
async fn change_membership(standby: &Standby<'_>) -> Result<()> {
    let survey = survey(standby).await;
    // Keeping the leader saves an election.
    let voters = survey
        .reached
        .iter()
        .filter(|(_, server)| !server.status.is_learner);
    let Some((&kept_id, member)) = voters.max_by_key(|(id, server)| server.status.leader == **id)
    else {
        let failure = survey
            .failures
            .first()
            .map(|(_, error)| super::describe(error));
        bail!(
            "no member of the source responds: {}",
            failure.unwrap_or_default()
        );
    };
    let mut client = member.client.clone();
    ensure!(
        !is_standby(&client).await?,
        "the source has become a standby"
    );

    let mut others = members_of(&client).await?;
    // An earlier attempt has already made the change.
    if others
        .iter()
        .any(|member| member.peer_ur_ls == [UNREACHABLE_URL])
    {
        return Ok(());
    }

    others.retain(|member| member.id != kept_id);
    // Each removal needs a quorum. If one of three members is down and a healthy one were removed
    // first, the remaining two could commit nothing more. So the members that do not respond or
    // have no leader go first (`false` sorts before `true`).
    others.sort_by_key(|member| {
        survey
            .reached
            .get(&member.id)
            .is_some_and(|server| server.status.leader != 0)
    });
    for other in others {
        let request = client.request(MemberRemoveRequest { id: other.id });
        let removed = client.cluster.member_remove(request).await;
        removed.with_context(|| format!("cannot remove the member {:?}", other.name))?;
    }

    let request = client.request(MemberAddRequest {
        peer_ur_ls: vec![UNREACHABLE_URL.to_owned()],
        is_learner: false,
    });
    let added = client.cluster.member_add(request).await;
    added.context("cannot add a voter").map(drop)
}

/// Returns whether the server is a standby that has not been promoted.
pub(super) async fn is_standby(client: &Client) -> Result<bool> {
    let record = client.standby_record().await?;
    Ok(record.is_some_and(|record| !record.is_promoted()))
}

/// Returns whether a membership change may succeed later. Old versions of etcd send their refusal
/// with the code Unknown.
fn is_retryable(status: &Status) -> bool {
    let error = Error::relayed(Error::UnhealthyCluster.code(), status.message());
    may_succeed_later(status) || error == Error::UnhealthyCluster
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::keyspace::standby::Phase;

    #[test]
    fn former_source_is_not_fenced_once_it_has_followed_this_keyspace() {
        let (ours, mut theirs) = (StandbyRecord::new(1, 0), StandbyRecord::new(2, 0));
        assert!(is_or_was_follower(&theirs, &ours));
        theirs.set_phase(Phase::Promoted);
        assert!(!is_or_was_follower(&theirs, &ours));
        theirs.source_fence = ours.fence;
        assert!(is_or_was_follower(&theirs, &ours));
    }
}
