//! Restores the snapshot of a whole service into a running one.
//!
//! The keys are restored with ordinary writes, and the saved URLs and fences are not used. After
//! the loss of a service, the target is therefore a new one with an identity of its own, and a
//! rehearsal cannot reach the servers of the original.

use super::directory::{Contents, partition_path, verify};
use super::{Restore, Unfinished, blocking};
use crate::shard::backend::Keyspace;
use crate::shard::config::Configuration;
use crate::shard::layout::Range;
use crate::shard::operator::Operator;
use crate::shard::router::Router;
use crate::shard::{Error, Result};
use bytes::Bytes;
use std::path::{Path, PathBuf};
use tonic::Code;

/// A restore of all partitions, whose files are verified.
pub(crate) struct ServiceRestore<K> {
    pub(crate) contents: Contents,
    operator: Operator<K>,
    directory: PathBuf,
    saved: Configuration,
    /// Whether the target has no keys, so that it can get the saved partitions without a copy.
    is_target_empty: bool,
    is_same_service: bool,
}

impl<K: Keyspace> ServiceRestore<K> {
    /// Verifies the snapshot in `directory`. Without `force`, the target must be the service that
    /// was saved, or have no keys.
    pub(crate) async fn prepare(
        operator: &Operator<K>,
        directory: &Path,
        force: bool,
    ) -> Result<Self> {
        let name = directory.display().to_string();
        let path = directory.to_owned();
        let (saved, contents) = blocking(&name, move || Ok(verify(&path))).await??;

        let router = &operator.0;
        router.fail_if_master_is_copy().await?;

        // A restore that was killed while it created the partitions has left its change unfinished.
        let restores = router.unfinished_restores().await?;
        if restores.iter().any(Unfinished::is_of_service) {
            operator.resume().await?;
        }

        let is_same_service = router.load().await?.configuration.plane == saved.plane;
        let is_target_empty = router.scan(Bytes::new(), None, 1).await?.pairs.is_empty();
        if !is_same_service && !is_target_empty && !force {
            let problem = "it is a snapshot of another sharded service, and this one has keys: \
                           check --endpoints. To replace all those keys, as when you repeat an \
                           interrupted restore, add --force";
            return Err(Error::rejected(name, Code::FailedPrecondition, problem));
        }

        Ok(Self {
            contents,
            operator: operator.clone(),
            directory: directory.to_owned(),
            saved,
            is_target_empty,
            is_same_service,
        })
    }

    /// Returns whether the restore would take the saved service itself back, and replace its keys.
    pub(crate) fn rolls_back(&self) -> bool {
        self.is_same_service && !self.is_target_empty
    }

    /// Records the start of the restore. The one record covers the creation of the partitions and
    /// all files, so that the restore is listed as unfinished wherever it is interrupted.
    pub(crate) async fn begin(&self) -> Result<Unfinished> {
        // The default range has no bounds, and 0 names no partition.
        let all_keys = Range::default();
        Unfinished::begin(&self.operator.0, 0, all_keys, &self.contents.directory).await
    }

    /// Gives an empty target the saved partitions, each in the group with the saved name. Returns
    /// the names that the target lacks; those partitions stay where they are.
    ///
    /// A target that has keys keeps its partitions, because moving them would copy data that is
    /// about to be replaced.
    pub(crate) async fn arrange_partitions(&self) -> Result<Vec<String>> {
        if !self.is_target_empty {
            return Ok(Vec::new());
        }

        let operator = &self.operator;
        for saved in &self.saved.partitions {
            let known = operator.configuration(None).await?;
            let enclosing = known.partition_of(&saved.start).ok_or(Error::NoGroups)?;
            let is_id_free = known.find(saved.id).is_err();
            if is_id_free {
                // If a partition already starts at this key, the split only changes its ID.
                let split = |known: &Configuration| known.split_as(&saved.start, saved.id);
                operator.run_change(split).await?;
            } else if enclosing.start != saved.start {
                operator.split(&saved.start).await?;
            }
        }

        let known = operator.configuration(None).await?;
        for partition in &known.partitions {
            let saved = self.saved.partition_of(&partition.start);
            let group = &saved.ok_or(Error::NoGroups)?.group;
            if *group != partition.group && known.groups.contains_key(group) {
                operator.relocate(partition.id, group).await?;
            }
        }

        operator
            .declare(|partition| self.saved.partition_of(&partition.start)?.is_atomic)
            .await?;

        let owners = self.saved.assignments().into_keys();
        Ok(owners
            .filter(|group| !known.groups.contains_key(group))
            .collect())
    }

    /// Makes the service hold exactly the saved keys, and removes the `record` that
    /// [`begin`](Self::begin) has returned. `progress` receives the number of keys so far.
    pub(crate) async fn run(&self, record: &Unfinished, progress: impl Fn(u64)) -> Result<()> {
        let router = &self.operator.0;
        let mut restored_keys = 0;
        for saved in &self.contents.partitions {
            let path = partition_path(&self.directory, saved.partition);
            let name = path.display().to_string();
            let restore = Restore::open(router, path, name).await?;
            restore
                .write_keys(record, |keys| progress(restored_keys + keys))
                .await?;
            restored_keys += saved.keys;
        }
        record.remove(router).await
    }
}

impl<K: Keyspace> Router<K> {
    /// Fails if a restore has left any range with a mixture of old and restored keys.
    pub(crate) async fn check_no_restore(&self) -> Result<()> {
        Unfinished::check_none_in(self, Range::default()).await
    }
}
