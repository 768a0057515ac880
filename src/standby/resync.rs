//! Replaces the keyspace with a new copy of the source. The old keyspace stays in service until the
//! new copy has been verified.

use super::former_source::is_standby;
use super::revisions::{self, Keyspace};
use super::{Follower, Options, seed};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::snapshot::Mirror;
use crate::pb::kvtool::admin::v1::{ResyncRequest, ResyncResponse};
use crate::upstream::Upstream;
use crate::upstream::continuity::{Mismatch, check_not_fenced};
use crate::upstream::feed::Feed;
use crate::upstream::replica::Replica;
use crate::upstream::verify::{first_contradiction, first_difference};
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::pending;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The shortest pause after a new copy has failed. The source pays for each attempt.
const FAILURE_PAUSE: Duration = Duration::from_secs(5);
/// That pause is at least this many times as long as the attempt.
const IDLE_FACTOR: u32 = 3;
/// How often the free space is checked while a copy is made.
const SPACE_POLL: Duration = Duration::from_millis(50);

/// Fails unless this keyspace, which has never been a standby, is fenced or has a promoted standby
/// at `--follow`. After a forced promotion that cluster may not have fenced it yet, so this
/// function does.
pub(super) async fn check_superseded(options: &Options, instance: &Instance) -> Result<()> {
    if instance.state().corrupt {
        return Ok(());
    }
    let record = async {
        options
            .dialer
            .connect()
            .await
            .ok()?
            .standby_status()
            .await
            .ok()??
            .record
    };
    match record.await {
        Some(record) if record.is_promoted() && record.source == instance.cluster_id() => {
            Ok(instance.raise_corrupt(record.fence).await?)
        }
        _ => bail!(seed::has_own_data()),
    }
}

impl Follower<'_> {
    /// Replaces a copy that has fallen behind a compaction, and returns only if that is not the case.
    pub(super) async fn heal(&self, mut source: Upstream<'_>) -> Result<()> {
        let begun = Instant::now();
        let healing = async {
            source.reconnect().await?;
            let (instance, revision) = (&self.instance, self.instance.state().revision);
            if !source.has_compacted(revision).await? {
                return Ok(());
            }
            // After a restore with a revision bump, the old copy may be the better one.
            source.check_not_bumped(self.checkpoint()).await?;
            let (old, newest) = (Keyspace { instance, revision }, source.revision().await?);
            if let Some(difference) = first_contradiction(&source, &old, newest).await? {
                return Err(Mismatch::History).context(difference);
            }
            tracing::warn!(
                revision,
                "the copy is behind a compaction; making a new one"
            );
            self.replace(source).await?;
            pending().await
        };
        let healed = healing.await.context("the new copy has failed");
        if let Err(error) = &healed {
            self.report(revisions::TASK, error).await;
            sleep(FAILURE_PAUSE.max(IDLE_FACTOR * begun.elapsed())).await;
        }
        healed
    }

    /// Serves a request of `kvtool resync`.
    pub(super) async fn resync(&self, request: ResyncRequest) -> Result<ResyncResponse> {
        self.check_replaceable().await?;
        let mut source = Upstream::connect(self.dialer).await?;
        let (url, record) = (source.client.url().to_owned(), self.record());
        let mut alarms = source.alarms().await?;
        alarms.retain(|alarm| !record.aborted_fences().contains(&alarm.member_id));
        ensure!(
            check_not_fenced(&alarms).is_ok(),
            "{url} is fenced or corrupt: restart all members with --follow naming the cluster that \
             accepts writes"
        );
        let theirs = source
            .client
            .standby_status()
            .await?
            .and_then(|it| it.record);
        let is_downstream = theirs.is_some_and(|it| {
            record.owns(it.fence)
                || (record.is_promoted() && it.source == self.instance.cluster_id())
        });
        ensure!(
            !(is_downstream && is_standby(&source.client).await?),
            "{url} is this keyspace or a standby of it: check --follow"
        );
        let (instance, revision) = (&self.instance, self.instance.newest_state().await?.revision);
        let source_revision = source.revision().await?;
        let response = ResyncResponse {
            source: url,
            old_revision: revision,
            old_keys: Keyspace { instance, revision }.count().await?,
            revision: source_revision,
            keys: source.scan(source_revision).await?.count().await?,
        };
        if !request.dry_run {
            let replaced = self.replace(source).await;
            replaced.context("the old keyspace is kept, because the new copy has failed")?;
        }
        Ok(response)
    }

    /// Fails if the keyspace accepts writes, or is about to.
    async fn check_replaceable(&self) -> Result<()> {
        let record = match self.instance.read_standby_record().await {
            Err(Error::NotStandby) => self.record(),
            record => record?,
        };
        ensure!(
            !record.is_switching(),
            "a switch is in progress: wait for it, or run `kvtool promote --abort`"
        );
        ensure!(
            !record.is_promoted() || self.instance.newest_state().await?.corrupt,
            "this keyspace accepts writes, and only a standby or a fenced keyspace can be replaced: \
             check --endpoints"
        );
        Ok(())
    }

    async fn replace(&self, source: Upstream<'_>) -> Result<()> {
        let _only = self.new_copy.lock().await;
        let is_full = async {
            while !self.instance.store().is_full() {
                sleep(SPACE_POLL).await;
            }
        };
        let replaced = async {
            let name = self.instance.original().begin_copy().await?;
            tokio::select! {
                biased;
                () = is_full => bail!("the disk has no space for a second copy: free some"),
                made = self.make_copy(source, &name) => made?,
            }
            self.check_replaceable().await?;
            ensure!(
                self.instance.replace_with(name).await?,
                "the standby has been promoted, or another leader is making a copy"
            );
            tracing::info!("replaced the keyspace with a new copy of the source");
            Ok(())
        };
        let replaced = replaced.await;
        if replaced.is_err() {
            self.instance.original().discard_copies().await?;
        }
        replaced
    }

    /// Makes the instance `name` a standby, and compares all its keys with the source's.
    async fn make_copy(&self, mut source: Upstream<'_>, name: &str) -> Result<()> {
        let (store, old) = (self.instance.store(), self.record());
        let mut record = seed::download(&mut source, store, name, &self.scratch).await?;
        // The fences of aborted switches must still be removed.
        if !old.is_promoted() {
            record.fence = old.fence + u64::from(old.is_switching());
        }
        let layout = Layout::new(store.instance_prefix(name).await.map_err(Error::from)?);
        let mut mirror = Mirror::open(store, &layout, source.cluster).await?;
        source.reconnect().await?;
        let wanted = source.revision().await?;
        let mut feed = Feed::open(&mut source, &mirror).await?;
        while mirror.revision() < wanted {
            feed.step(&mut source, &mut mirror, wanted).await?;
        }
        drop(feed);
        if let Some(difference) = first_difference(&source, &mirror, mirror.revision()).await? {
            bail!("it differs from the source ({difference}): check the source's members");
        }
        Ok(mirror.make_standby(record).await?)
    }

    /// Frees the space of the copies that are no longer being made, and of a replaced keyspace.
    pub(super) async fn discard_new_copies(&self) {
        if let Ok(_only) = self.new_copy.try_lock()
            && let Err(error) = self.instance.original().discard_copies().await
        {
            tracing::debug!(%error, "could not delete an unused copy of the source");
        }
    }
}
