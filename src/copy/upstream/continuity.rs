//! Checks that the source is still the one that a copy was made from.
//!
//! Suppose that a copy has reached revision 500, and the source is restored from a backup at 400.
//! The source keeps its cluster ID and soon passes 500 again, with other writes, so neither the ID
//! nor the revision reveals the restore. Its Raft log starts again, however, so the checks here
//! follow the Raft index. `changes` and `verify` compare the history and the keys in addition.

use super::{Result, SourceError, Upstream, if_supported, newest};
use crate::client::ServerKind;
use crate::mvcc::keyspace::AuthState;
use crate::pb::etcdserverpb::{AlarmMember, AlarmType, StatusRequest};
use std::fmt;

pub(crate) use crate::mvcc::keyspace::standby::Mismatch;

/// An index that the source's Raft log has reached, and a revision that the source had afterwards.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Checkpoint {
    pub(crate) raft_index: u64,
    pub(crate) revision: i64,
}

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "the source matches the copy",
            Self::Restored => "the source was restored from a backup, or is a different server",
            Self::History => "the copy's history differs from the source's",
            Self::Users => "the source's users and roles do not continue those of the copy",
            Self::Cluster => "the endpoint belongs to another cluster than the one being copied",
        })
    }
}

/// Fails if the copy is ahead of its source.
pub(crate) fn check_not_ahead(copy_revision: i64, source_revision: i64) -> Result<()> {
    if copy_revision > source_revision {
        let text = format!(
            "the copy is at revision {copy_revision} but the server is at {source_revision}"
        );
        return Err(Mismatch::Restored.because(text));
    }
    Ok(())
}

/// Fails if one of the alarms is a CORRUPT alarm. A source with that alarm is *fenced*: it accepts
/// no more writes.
pub(crate) fn check_not_fenced(alarms: &[AlarmMember]) -> Result<()> {
    match alarms
        .iter()
        .find(|alarm| alarm.alarm() == AlarmType::Corrupt)
    {
        Some(alarm) => Err(SourceError::Fenced(alarm.member_id)),
        None => Ok(()),
    }
}

impl Upstream<'_> {
    /// Fails if the source's Raft log is shorter than it was, and advances [`seen`](Self::seen).
    pub(crate) async fn check_log(&mut self) -> Result<()> {
        // kine stores its data in SQL, and has no Raft log.
        if self.is_known_as(ServerKind::Kine) {
            return Ok(());
        }

        // After a linearizable read, the member knows of every entry that was committed before.
        let member = newest(&mut self.client).await?.member_id;
        let request = self.client.request(StatusRequest {});
        let status =
            if_supported(self.client.maintenance.status(request).await)?.unwrap_or_default();
        let revision = self.revision().await?;

        // A gRPC proxy can send each request to another member. The status counts only if it comes
        // from the member that has served the read.
        if status
            .header
            .is_some_and(|header| header.member_id == member)
        {
            let raft_index = status.raft_index;
            let seen = self.seen.raft_index;
            if raft_index < seen {
                let text = format!("the Raft index has gone back from {seen} to {raft_index}");
                return Err(Mismatch::Restored.because(text));
            }
            self.seen = Checkpoint {
                raft_index,
                revision,
            };
        }
        Ok(())
    }

    /// Fails if the source is behind its last checkpoint, or behind a copy that has `revision` and
    /// `auth`.
    pub(crate) async fn check_continues(&mut self, revision: i64, auth: AuthState) -> Result<()> {
        check_not_ahead(revision, self.revision().await?)?;
        self.check_log().await?;
        self.auth_state_after(auth).await.map(drop)
    }

    /// Fails if the source has gained more revisions since `earlier` than its Raft log can explain.
    ///
    /// A source that no longer has the next revision of the copy may have been compacted, or
    /// restored with a revision bump. Only the bump adds revisions without log entries: an etcd
    /// that has gained 1,000,000 revisions in 50 entries cannot have got them from writes.
    pub(crate) async fn check_not_bumped(&mut self, earlier: Checkpoint) -> Result<()> {
        /// kvtool puts a batch of writes in one entry, whereas an entry of etcd has one write.
        const KVTOOL_REVISIONS_PER_ENTRY: u64 = 1 << 16;

        let revision = self.revision().await?;
        self.check_log().await?;
        let standby = self.client.standby_status().await?;
        let server_kind = ServerKind::from_standby_status(standby.as_ref());
        let per_entry = if server_kind == Some(ServerKind::Kvtool) {
            KVTOOL_REVISIONS_PER_ENTRY
        } else {
            1
        };

        let entries = self.seen.raft_index.saturating_sub(earlier.raft_index);
        let gained = revision.abs_diff(earlier.revision);
        if !self.is_known_as(ServerKind::Kine) && gained > entries.saturating_mul(per_entry) {
            let text = format!("{gained} revisions have taken only {entries} Raft entries");
            return Err(Mismatch::Restored.because(text));
        }
        Ok(())
    }

    /// Fails if the source has been restored, or if it is fenced and a copy at `revision` has all
    /// that it will ever get.
    pub(crate) async fn check_health(&mut self, revision: i64) -> Result<()> {
        self.check_log().await?;
        if self.is_known_as(ServerKind::Kine) || self.revision().await? > revision {
            return Ok(());
        }
        check_not_fenced(&self.alarms().await?)
    }
}
