//! Replaces the keyspace with a new copy of the source.
//!
//! This happens on `kvtool resync`, and by itself if the standby cannot copy the next revision. The
//! new copy is built as another instance in the same store, while the old keyspace stays in
//! service. Once all its keys have been compared with the source's, it takes the old one's name in
//! one guarded write, and the servers open the keyspace again.

use super::context::Standby;
use super::revisions::Keyspace;
use super::task::Task;
use super::{Options, seed};
use crate::copy::upstream::continuity::{Mismatch, check_not_fenced};
use crate::copy::upstream::feed::Feed;
use crate::copy::upstream::replica::Replica;
use crate::copy::upstream::verify::{first_contradiction, first_difference};
use crate::copy::upstream::{SourceError, Upstream};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::mvcc::snapshot::{Mirror, set_floor};
use crate::pb::kvtool::admin::v1::{ResyncRequest, ResyncResponse};
use crate::runtime::timers;
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::pending;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

/// The pause after a failed new copy is at least this many times as long as the attempt.
const IDLE_FACTOR: u32 = 3;
/// How often the free space is checked while a copy is made.
const SPACE_POLL: Duration = Duration::from_millis(50);

/// Handles a keyspace that has never been a standby, but is started with `--follow`.
///
/// That is valid for a former source that is to follow its promoted standby. Such a keyspace is
/// normally fenced already. If it was down during a forced promotion, it has no fence yet, so this
/// function raises one. In any other case the flag is a mistake, and the function fails.
pub(super) async fn fence_if_superseded(options: &Options, instance: &Instance) -> Result<()> {
    if instance.state().corrupt {
        return Ok(());
    }

    let record = async { Ok(options.dialer.connect().await?.standby_record().await?) };
    match record.await {
        Ok(Some(record)) if record.is_promoted() && record.source == instance.cluster_id() => {
            Ok(instance.raise_corrupt(record.fence).await?)
        }
        Ok(_) => bail!(seed::has_own_data()),
        Err(error) => bail!(seed::may_be_superseded(&error)),
    }
}

/// Makes the new copies of one member, one at a time.
pub(super) struct Replacer<'a> {
    standby: &'a Standby<'a>,
    /// Held while a new copy is being made.
    new_copy: Mutex<()>,
}

impl<'a> Replacer<'a> {
    pub(super) fn new(standby: &'a Standby<'a>) -> Self {
        let new_copy = Mutex::default();
        Self { standby, new_copy }
    }

    /// Replaces a copy that has fallen behind a compaction or cannot hold the next revision.
    ///
    /// Returns `Ok` if no new copy is needed after all. After a successful replacement it never
    /// returns, because the server stops this keyspace's tasks and opens the new one. After a
    /// failure it pauses, so that repeated downloads do not overload the source, and then returns
    /// the error.
    pub(super) async fn replace_stuck_copy(
        &self,
        source: Upstream<'_>,
        cause: &SourceError,
    ) -> Result<(), SourceError> {
        let started_at = Instant::now();
        let Err(error) = self.check_and_replace(source, cause).await else {
            return Ok(());
        };

        let error = error.context("the new copy has failed");
        Task::Revisions.report(self.standby, &error).await;
        let shortest = timers::RESYNC_PAUSE.get();
        sleep(shortest.max(IDLE_FACTOR * started_at.elapsed())).await;
        Err(error)
    }

    /// Makes one attempt of [`replace_stuck_copy`](Self::replace_stuck_copy).
    async fn check_and_replace(
        &self,
        mut source: Upstream<'_>,
        cause: &SourceError,
    ) -> Result<(), SourceError> {
        source.reconnect().await?;
        let instance = &self.standby.instance;
        let revision = instance.state().revision;
        let is_too_large = matches!(cause, SourceError::RevisionTooLarge(_));
        if !is_too_large && !source.has_compacted(revision).await? {
            return Ok(());
        }

        // A source that was restored from an older backup with a revision bump also reports the
        // copy's revision as compacted. The copy may then hold writes that the source has lost, so
        // it is replaced only if nothing suggests that the source has another history.
        source.check_not_bumped(self.standby.checkpoint()).await?;
        let old = Keyspace { instance, revision };
        let newest = source.revision().await?;
        if let Some(difference) = first_contradiction(&source, &old, newest).await? {
            return Err(Mismatch::History.because(difference));
        }

        if is_too_large {
            tracing::warn!("{cause}; making a new copy");
        } else {
            tracing::warn!(
                revision,
                "the copy is behind a compaction; making a new one"
            );
        }
        self.replace(source).await?;
        pending().await
    }

    /// Serves a request of `kvtool resync`.
    pub(super) async fn resync(&self, request: ResyncRequest) -> Result<ResyncResponse> {
        let instance = &self.standby.instance;
        self.check_replaceable().await?;

        let mut source = Upstream::connect(&self.standby.options.dialer).await?;
        let url = source.client.url().to_owned();
        let record = self.standby.record();
        // A fence that one of this standby's aborted switches has left is no obstacle.
        let mut alarms = source.alarms().await?;
        alarms.retain(|alarm| !record.aborted_fences().contains(&alarm.member_id));
        ensure!(
            check_not_fenced(&alarms).is_ok(),
            "{url} is fenced or corrupt: restart all members with --follow naming the cluster that \
             accepts writes"
        );

        let source_record = source.client.standby_record().await?;
        let is_own_copy = source_record.is_some_and(|source_record| {
            is_downstream(&source_record, &record, instance.cluster_id())
        });
        ensure!(
            !is_own_copy,
            "{url} is this keyspace or a standby of it: check --follow"
        );

        let revision = instance.newest_state().await?.revision;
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
        let instance = &self.standby.instance;
        let record = match instance.read_standby_record().await {
            // A former source has no stored record, and counts as promoted.
            Err(Error::NotStandby) => self.standby.record(),
            record => record?,
        };
        ensure!(
            !record.is_switching(),
            "a switch is in progress: wait for it, or run `kvtool promote --abort <connection \
             flags>`"
        );
        ensure!(
            !record.is_promoted() || instance.newest_state().await?.corrupt,
            "this keyspace accepts writes, and only a standby or a fenced keyspace can be replaced: \
             check --endpoints"
        );
        Ok(())
    }

    /// Makes a new copy and puts it in the keyspace's place. After a failure, the copy is deleted.
    async fn replace(&self, source: Upstream<'_>) -> Result<()> {
        let instance = &self.standby.instance;
        let _copy_guard = self.new_copy.lock().await;
        let disk_becomes_full = async {
            while !instance.store().is_full() {
                sleep(SPACE_POLL).await;
            }
        };
        let replaced = async {
            let name = instance.original().begin_copy().await?;
            tokio::select! {
                biased;
                () = disk_becomes_full => bail!("the disk has no space for a second copy: free some"),
                made = self.make_copy(source, &name) => made?,
            }

            // Making the copy takes long, and a switch may have begun in the meantime.
            self.check_replaceable().await?;
            ensure!(
                instance.replace_with(name).await?,
                "the standby has been promoted, or another leader is making a copy"
            );
            tracing::info!("replaced the keyspace with a new copy of the source");
            Ok(())
        };

        let replaced = replaced.await;
        if replaced.is_err() {
            instance.original().discard_copies().await?;
        }
        replaced
    }

    /// Makes the instance `name` a standby, and compares all its keys with the source's.
    async fn make_copy(&self, mut source: Upstream<'_>, name: &str) -> Result<()> {
        let instance = &self.standby.instance;
        let old = self.standby.record();
        let store = instance.store();
        let temp_dir = &instance.options().scratch;
        let mut record = seed::download(&mut source, store, name, temp_dir).await?;
        // The source may still have the fences of this standby's aborted switches. The new record
        // continues the old one's numbering, so that it recognizes and removes them. A switch that
        // is in progress counts as aborted, which advances the number by one.
        if !old.is_promoted() {
            record.fence = old.fence;
            if old.is_switching() {
                record.fence += 1;
            }
        }

        // The source has moved on during the download, so the later revisions are copied too.
        let layout = Layout::new(store.instance_prefix(name).await.map_err(Error::from)?);
        let mut mirror = Mirror::open(store, &layout, source.cluster).await?;
        source.reconnect().await?;
        let target_revision = source.revision().await?;
        source.revision_bytes_max = self.standby.revision_bytes_max();
        let mut feed = Feed::open(&mut source, &mirror).await?;
        while mirror.revision() < target_revision {
            feed.step(&mut source, &mut mirror, target_revision).await?;
        }
        drop(feed);

        if let Some(difference) = first_difference(&source, &mirror, mirror.revision()).await? {
            bail!("it differs from the source ({difference}): check the source's members");
        }

        // A recovered standby has a floor, because it may have forgotten a promotion (see `fence`).
        // Clients may have seen the revisions of that promotion whichever copy is in use, so the
        // new copy inherits the floor.
        let floor = instance.pending_floor().await?;
        if floor > mirror.revision() {
            set_floor(store, &layout, floor).await?;
        }
        Ok(mirror.make_standby(record).await?)
    }

    /// Frees the space of the copies that are no longer being made, and of a replaced keyspace.
    pub(super) async fn discard_new_copies(&self) {
        if let Ok(_copy_guard) = self.new_copy.try_lock()
            && let Err(error) = self.standby.instance.original().discard_copies().await
        {
            tracing::debug!(%error, "could not delete an unused copy of the source");
        }
    }
}

/// Returns whether the server at `--follow`, which has the record `other`, gets its data from this
/// keyspace, which has the record `own` and the ID `cluster`. That is so if it is this very
/// standby, or an unpromoted standby of this keyspace.
fn is_downstream(other: &StandbyRecord, own: &StandbyRecord, cluster: u64) -> bool {
    let is_this_standby = own.owns(other.fence);
    let follows_this_keyspace = own.is_promoted() && other.source == cluster;
    !other.is_promoted() && (is_this_standby || follows_this_keyspace)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::client::Dialer;
    use crate::client::testing::AuthServer;
    use crate::error::UsageError;
    use crate::mvcc::auth::TokenOptions;
    use crate::mvcc::keyspace::standby::Phase;

    #[tokio::test]
    async fn emptying_the_data_directory_is_advised_only_if_the_source_responds() {
        let server = AuthServer::open(TokenOptions::default()).await;
        let refusal = async |scheme| {
            let mut args = server.client.clone();
            args.endpoints[0] = args.endpoints[0].replace("http", scheme);
            args.insecure_skip_tls_verify = true;
            let options = Options {
                dialer: Dialer::new(&args).unwrap(),
                args,
                is_proxy: false,
                is_own_keyspace_only: false,
            };
            let checked = fence_if_superseded(&options, &server.instance).await;
            checked.unwrap_err().downcast::<UsageError>().unwrap()
        };
        let message = refusal("http").await.to_string();
        assert!(message.contains("empty data directories"), "{message}");
        let message = refusal("https").await.to_string();
        assert!(message.contains("the server uses TLS"), "{message}");
        assert!(!message.contains("empty data directories"), "{message}");
    }

    #[test]
    fn keyspace_is_not_copied_from_itself_or_its_standby() {
        let record = |source, fence: u64, phase: Phase| StandbyRecord {
            source,
            fence: fence << 32,
            phase: phase.into(),
            ..StandbyRecord::default()
        };
        let (following, fenced) = (
            record(1, 1, Phase::Following),
            record(1, 1, Phase::Promoted),
        );
        assert!(is_downstream(&following, &following, 2));
        assert!(is_downstream(&record(2, 2, Phase::Following), &fenced, 2));
        assert!(!is_downstream(&record(2, 2, Phase::Promoted), &fenced, 2));
        assert!(!is_downstream(&record(3, 2, Phase::Following), &fenced, 2));
    }
}
