//! Compares `--restore-from` (the *archive*) with the server's member. That serves three purposes:
//!
//! - `compare_archive` finds out which of the two is newer, for a recovery and before a sole voter
//!   starts.
//! - `watch_backup` notices that the archive is still being written while this member has no
//!   leader. The rest of the cluster may then be alive, so a recovery refuses.
//! - `check_archive` warns while the cluster runs if the archive could not bring it back.

use super::archive::{Contents, Part, open, snapshot_of, state_of, within};
use super::decide::recovery::{Archived, Backup};
use super::request::{Pending, while_awaited};
use super::{Manager, Subject};
use crate::copy::backup::{Rollback, Time};
use crate::copy::upstream::tenants::some_of;
use crate::server::settings::membership::Restore;
use crate::store::directory::{self, States};
use crate::store::raft::{Generation, Raft, Stopped};
use crate::store::{Consistency, Replica, Store};
use anyhow::{Context, Result, bail, ensure};
use std::future::pending;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The shortest and the longest pause between two checks. Each check lists the archive.
const CHECK_PAUSE_MIN: Duration = Duration::from_secs(5);
const CHECK_PAUSE_MAX: Duration = Duration::from_secs(300);
/// How long a check waits for each read.
const CHECK_WAIT: Duration = Duration::from_secs(60);

/// Where the backup of one instance ends. The order of the fields makes the latest end the
/// greatest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct BackupEnd {
    time: Time,
    revision: i64,
    /// The revision that the member has for the same instance.
    own_revision: i64,
}

/// Compares an archive with the instances of a member whose log ends at `last_index`.
///
/// The archive is ahead if it has newer keys or users for any instance, and behind if it has older
/// ones for any. It can be both. Fails if the archive of a tenant is damaged.
fn compare(contents: &Contents, states: &States, last_index: u64) -> Result<Backup> {
    // The archive may list a tenant as deleted that this member still has. Either the member missed
    // the deletion, or the archive missed that the tenant was created again. So either side may be
    // ahead.
    let has_deleted = contents
        .skipped
        .iter()
        .any(|name| states.contains_key(name));
    let mut backup = Backup {
        generation: contents.origin.as_ref().map(|origin| origin.generation),
        missing: contents.missing(states),
        is_ahead: has_deleted,
        is_behind: has_deleted,
        ..Backup::default()
    };

    let mut latest = None;
    for part in &contents.instances {
        // A corrupt backup may have had writes that this server lacks, so it cannot be skipped.
        if let Some(damage) = &part.damage {
            bail!("the instance {}: {damage:#}", some_of(&[&part.name]));
        }

        let state = state_of(states, &part.name)?;
        // An instance without a state or a backup counts as empty, which is revision 1.
        let own_revision = state.as_ref().map_or(1, |state| state.revision);
        let Some(end) = part.end() else {
            backup.is_behind |= own_revision > 1;
            continue;
        };

        backup.is_ahead |= end.revision > own_revision;
        backup.is_behind |= end.revision < own_revision;
        if let Some(state) = state {
            backup.is_ahead |= end.auth.is_after(state.auth);
            backup.is_behind |= state.auth.is_after(end.auth);
            backup.has_later_index |= end.raft_index > last_index;
        }
        latest = latest.max(Some(BackupEnd {
            time: end.time,
            revision: end.revision,
            own_revision,
        }));
    }

    if let Some(BackupEnd {
        time,
        revision,
        own_revision,
    }) = latest
    {
        backup.time_ms = time.millis();
        backup.end = format!("revision {revision} of {time}, where this server has {own_revision}");
    }
    Ok(backup)
}

/// Returns the instances as a running member has applied them.
async fn applied(raft: &Raft) -> Result<States> {
    let own_replica = Store::Raft(raft.clone()).reading(Replica::Own);
    let view = own_replica.view(Consistency::Serializable).await?;
    Ok(directory::states(&view).await?)
}

/// Waits for `pause`, or until the cluster gets its first tenant.
///
/// A backup that runs without `--all-tenants` is complete only while the server's own instance is
/// the only one. The operator should learn soon that this is no longer so.
async fn wait_for_next_check(raft: &Raft, pause: Duration, had_tenants: bool) {
    let due = Instant::now() + pause;
    while Instant::now() < due {
        if !had_tenants && applied(raft).await.unwrap_or_default().len() > 1 {
            return;
        }
        sleep(CHECK_PAUSE_MIN).await;
    }
}

impl Manager {
    /// Compares the archive with the end of a stopped member's log, or with the state of a running
    /// one. The archive counts as unreadable if a read takes longer than `wait`.
    pub(super) async fn compare_archive(
        &self,
        subject: Subject<'_>,
        wait: Duration,
        pending: Option<&Pending>,
    ) -> Archived {
        let Some(options) = self.own_archive() else {
            return Archived::Nothing;
        };

        match self.read_and_compare(options, subject, wait, pending).await {
            Ok(Some(backup)) => Archived::Found(backup),
            Ok(None) => Archived::Nothing,
            Err(error) => Archived::Unreadable(format!("{error:#}")),
        }
    }

    /// Returns `None` if the archive has no backup of the member's cluster.
    async fn read_and_compare(
        &self,
        options: &Restore,
        subject: Subject<'_>,
        wait: Duration,
        pending: Option<&Pending>,
    ) -> Result<Option<Backup>> {
        let (archive, _) = open(options)?;
        let member = self.describe(subject).await?;

        let reading = self.contents(&archive, wait, |tenant| tenant.deleted_ms.is_none());
        let contents = match pending {
            Some(_) => while_awaited(pending, reading).await?,
            // A server that starts must not wait for each of many tenants, so the limit also
            // applies to all reads together.
            None => within(wait, reading).await??,
        };
        let Some(contents) = contents else {
            return Ok(None);
        };
        if contents.cluster != member.cluster.cluster_id {
            return Ok(None);
        }

        let states = match subject {
            Subject::Running(raft) => applied(raft).await?,
            Subject::Stopped(_) => self.on_disk(|path| Stopped::open(path)?.states()).await?,
        };
        let mut backup = compare(&contents, &states, member.report.last_index)?;

        // A copy that ran on other servers descends from this cluster, but has not replaced it.
        if let Some(origin) = contents.origin
            && origin.site == self.status.site
        {
            backup.ancestors = origin.ancestors;
        }

        self.note_archived(backup.time_ms);
        Ok(Some(backup))
    }

    /// Keeps recording when the archive was last written, whenever the member has no leader. A
    /// backup that still advances suggests that the cluster works without this member.
    pub(super) async fn watch_backup(&self, subject: Subject<'_>) -> ! {
        loop {
            sleep(CHECK_PAUSE_MIN).await;
            // An archive that cannot be read is no sign of life, and the command reports it.
            self.note_archived(self.last_archived_ms(subject).await.unwrap_or(0));
        }
    }

    /// Returns when this cluster's backup last wrote to its archive. Returns `None` if that is
    /// unknown, or if the member has a leader.
    async fn last_archived_ms(&self, subject: Subject<'_>) -> Option<i64> {
        let options = self.own_archive()?;
        let member = self.describe(subject).await.ok()?;

        // Only a member without a leader needs this sign that the others are alive.
        if member.report.has_leader {
            return None;
        }

        let (root, _) = open(options).ok()?;
        let contents = self
            .contents(&root, CHECK_WAIT, |tenant| tenant.is_own)
            .await;
        let contents = contents.ok().flatten()?;
        if contents.cluster != member.cluster.cluster_id {
            return None;
        }

        // The backup of an idle cluster has no changes to store, and writes only a marker. If that
        // marker is missing or unreadable, the changes alone count.
        let idle_marker = within(CHECK_WAIT, root.idle()).await.ok()?;
        let idle_time = idle_marker.ok().map(|marker| marker.time);
        let ends = contents.instances.iter().filter_map(Part::end);
        let latest = ends.map(|end| end.time).chain(idle_time).max()?;
        Some(latest.millis())
    }

    fn note_archived(&self, time_ms: i64) {
        let mut liveness = self.status.liveness.lock();
        liveness.archived_ms = time_ms.max(liveness.archived_ms);
    }

    /// Returns `--restore-from` if it is meant to hold this cluster's ongoing backup. A snapshot or
    /// a fixed point in time only provides the initial data, so there is nothing to compare with.
    fn own_archive(&self) -> Option<&Restore> {
        let options = self.membership.restore.as_ref();
        options.filter(|options| options.at.is_none() && snapshot_of(options).is_none())
    }

    /// Reports, for as long as the member runs, whether `--restore-from` would bring it back.
    pub(super) async fn check_archive(&self, raft: &Raft) -> ! {
        let Some(options) = self.own_archive() else {
            pending::<!>().await;
        };

        let mut pause = CHECK_PAUSE_MIN;
        loop {
            let Some(generation) = raft.generation() else {
                sleep(CHECK_PAUSE_MIN).await;
                continue;
            };

            let states = applied(raft).await.unwrap_or_default();
            let has_tenants = states.len() > 1;
            if has_tenants {
                // The backup needs a moment to record a new tenant.
                sleep(CHECK_PAUSE_MIN).await;
            }

            let checked = self.check_restorable(options, raft.cluster_id(), &generation, &states);
            let problem = checked.await.err().map(|error| {
                format!("--restore-from would not bring this cluster back: {error:#}")
            });
            let previous_problem =
                std::mem::replace(&mut *self.status.archive.lock(), problem.clone());
            match (&problem, &previous_problem) {
                (Some(problem), None) => tracing::warn!("{problem}"),
                (None, Some(_)) => tracing::info!("--restore-from holds a backup of this cluster"),
                _ => {}
            }

            // The first backup usually starts soon after its cluster. A new problem is therefore
            // checked again soon, and then less and less often.
            pause = match (problem, previous_problem) {
                (Some(_), None) => CHECK_PAUSE_MIN,
                (Some(_), Some(_)) => CHECK_PAUSE_MAX.min(pause * 3 / 2),
                (None, _) => CHECK_PAUSE_MAX,
            };
            wait_for_next_check(raft, pause, has_tenants).await;
        }
    }

    /// Fails, with the reason, unless a restore would bring this cluster back. That requires that:
    ///
    /// 1. The archive holds a backup of this cluster, and of this generation if it names one.
    /// 2. The backup of the server's own instance has not gone back, and can be decrypted.
    /// 3. The archive has a record of every instance in `states`.
    async fn check_restorable(
        &self,
        options: &Restore,
        cluster: u64,
        generation: &Generation,
        states: &States,
    ) -> Result<()> {
        let (root, identities) = open(options)?;
        let contents = self
            .contents(&root, CHECK_WAIT, |tenant| tenant.is_own)
            .await?;
        let contents = contents.with_context(|| format!("{} holds no backup", root.url))?;

        if contents.cluster != cluster {
            bail!(
                "{} holds a backup of the cluster {:x}",
                root.url,
                contents.cluster
            );
        }

        if let Some(origin) = &contents.origin
            && origin.generation != generation.id
        {
            let age = if origin.ancestors.contains(&generation.id) {
                "a later generation, whose writes this cluster lacks"
            } else {
                "another generation"
            };
            bail!(
                "{} holds a backup of {age} ({:x})",
                root.url,
                origin.generation
            );
        }

        for (archive, end) in contents.instances.iter().flat_map(|part| &part.backup) {
            if let Some(rollback) = end.rollback {
                bail!("{rollback}: {}", Rollback::TO_ACCEPT);
            }
            within(CHECK_WAIT, end.check_keys(archive, &identities.load()?)).await??;
        }

        let missing = contents.missing(states);
        ensure!(
            missing.is_empty(),
            "{} lacks the tenants {}: run the backup with --all-tenants",
            root.url,
            some_of(&missing)
        );
        Ok(())
    }
}
