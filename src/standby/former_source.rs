//! Keeps the source of a promoted standby from serving its clients.

use super::Follower;
use super::fence;
use super::members::members_of;
use super::problem::may_pass;
use crate::client::Client;
use crate::error::Error;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::standby::FormerSource;
use crate::pb::etcdserverpb::{MemberAddRequest, MemberRemoveRequest};
use crate::retry::{Backoff, may_succeed_later};
use crate::upstream::Upstream;
use crate::upstream::continuity::Mismatch;
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::pending;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::sleep;
use tonic::Status;

const TASK: &str = "fence the former source, which may accept writes";
const POLL: Duration = Duration::from_secs(1);
/// The peer URL of the voter that never starts. It keeps the source's traffic on its own machine.
const UNREACHABLE_URL: &str = "http://127.0.0.1:1";
/// How long the membership changes are retried. etcd rejects them for five seconds after a member
/// has connected.
const MEMBERSHIP_TIMEOUT: Duration = Duration::from_secs(30);

impl<'a> Follower<'a> {
    /// Fences the former source whenever it is found writable.
    pub(super) async fn guard_former_source(&self) -> Infallible {
        let (mut last, mut source) = (None, None);
        while self.record().guards_source() {
            let guarded = async {
                let mut connected = match source.take() {
                    Some(source) => source,
                    None => self.connect_after(&mut last).await?,
                };
                self.guard(&mut connected).await?;
                source = Some(connected);
                Ok(())
            };
            match guarded.await {
                // A former source is expected to be gone.
                Err(error) if !may_pass(&error) && Mismatch::of(&error).is_none() => {
                    self.report(TASK, &error).await;
                }
                _ => _ = self.link.errors.lock().remove(TASK),
            }
            sleep(POLL).await;
        }
        self.link.errors.lock().remove(TASK);
        pending().await
    }

    async fn guard(&self, source: &mut Upstream<'a>) -> Result<()> {
        let record = self.record();
        let theirs = source
            .client
            .standby_status()
            .await?
            .and_then(|it| it.record);
        // The former source has become a standby of this keyspace, and may since have been
        // promoted. It must not be fenced.
        if theirs.is_some_and(|it| !it.is_promoted() || record.owns(it.source_fence)) {
            tracing::info!("the former source has become a standby, and is left alone from now on");
            return self.record_source(FormerSource::Ignored).await;
        }
        // This keyspace is fenced itself, so the other side may be the one that should accept
        // writes.
        if self.instance.newest_state().await?.corrupt {
            return Ok(());
        }
        if fence::restore(&mut self.with(source.clone()), record).await? {
            let revision = source.revision().await?;
            tracing::warn!(
                source = source.client.url(),
                revision,
                copied_revision = record.last_revision,
                "fenced the former source; its later revisions are not in this keyspace"
            );
        }
        match record.former_source() {
            FormerSource::Unfenced => self.record_source(FormerSource::Fenced).await,
            _ => Ok(()),
        }
    }

    async fn record_source(&self, source: FormerSource) -> Result<()> {
        self.instance
            .update(vec![Update::FormerSource(source)])
            .await?;
        Ok(self.instance.read_standby_record().await.map(drop)?)
    }

    /// Takes the quorum from the former source, which then renews no leases.
    pub(super) async fn end_quorum(&self) -> Result<()> {
        let record = self.record();
        if record.former_source() == FormerSource::WithoutQuorum {
            return Ok(());
        }
        ensure!(
            record.guards_source() && !self.instance.state().corrupt,
            "this keyspace is not in charge of a former source: stop that source instead"
        );
        let mut backoff = Backoff::for_command(MEMBERSHIP_TIMEOUT);
        loop {
            match self.change_membership().await {
                Err(error)
                    if error.downcast_ref().is_some_and(may_change) && backoff.may_retry() =>
                {
                    backoff.pause().await;
                }
                changed => break changed?,
            }
        }
        tracing::info!("ended the quorum of the former source");
        self.record_source(FormerSource::WithoutQuorum).await
    }

    /// Removes all members but one, and adds a voter that cannot be reached.
    async fn change_membership(&self) -> Result<()> {
        let survey = self.survey().await;
        // Keeping the leader saves an election.
        let members = survey
            .reached
            .iter()
            .filter(|(_, it)| !it.status.is_learner);
        let Some((&kept, member)) = members.max_by_key(|(id, it)| it.status.leader == **id) else {
            let failure = survey
                .failures
                .into_iter()
                .next()
                .map(|(_, error)| super::describe(&error));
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
        if others.iter().any(|it| it.peer_ur_ls == [UNREACHABLE_URL]) {
            return Ok(());
        }
        others.retain(|it| it.id != kept);
        // The members that are down go first, or the quorum would end before the last removal.
        others.sort_by_key(|it| survey.reached.contains_key(&it.id));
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
}

/// Returns whether the server is a standby that has not been promoted.
pub(super) async fn is_standby(client: &Client) -> Result<bool> {
    let record = client.standby_status().await?.and_then(|it| it.record);
    Ok(record.is_some_and(|it| !it.is_promoted()))
}

/// Returns whether a membership change may succeed later. Old versions of etcd send their refusal
/// with the code Unknown.
fn may_change(status: &Status) -> bool {
    let error = Error::relayed(Error::UnhealthyCluster.code(), status.message());
    may_succeed_later(status) || error == Error::UnhealthyCluster
}
