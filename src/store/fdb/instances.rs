//! Instances: each is a directory `("kvtool", NAME)` of FoundationDB's directory layer.

use super::{Fdb, Mode, Shared, errors};
use crate::store::{Batch, Op, StoreError};
use bytes::Bytes;
use foundationdb::directory::{Directory, DirectoryError, DirectoryLayer, DirectoryOutput};
use foundationdb::options::ConflictRangeType;
use foundationdb::tuple::{Subspace, hca::HcaError};
use foundationdb::{FdbError, Transaction};
use futures_util::future::try_join_all;
use std::ops::ControlFlow;

/// The directory that holds the directories of all instances.
const ROOT: &str = "kvtool";
/// Where the directory layer keeps its directories, by their prefixes, and what each of them has there.
const DIRECTORIES: &[u8] = b"\xfe";
const LAYER: &[u8] = b"layer";
/// Tries to make the directory of an instance, or to delete it.
const ATTEMPTS: u32 = 20;
/// Directories opened at once: each takes a few reads, one after the other.
const OPENED_AT_ONCE: usize = if cfg!(test) { 2 } else { 256 };

impl Fdb {
    /// Every directory `("kvtool", NAME)` with its prefix.
    pub async fn instances(&self) -> Result<Vec<(String, Bytes)>, StoreError> {
        let (transaction, ..) = self.0.begin(Mode::Buffered, None).await?;
        let root = [ROOT.to_owned()];
        let names = match DirectoryLayer::default().list(&transaction, &root).await {
            Ok(names) => names,
            Err(DirectoryError::DirectoryDoesNotExists | DirectoryError::PathDoesNotExists) => {
                return Ok(Vec::new());
            }
            Err(error) => return Err(unread(error)),
        };
        let mut instances = Vec::with_capacity(names.len());
        for names in names.chunks(OPENED_AT_ONCE) {
            let prefixes = names
                .iter()
                .map(|name| self.0.prefix_of(&transaction, name));
            let prefixes = try_join_all(prefixes).await.map_err(unread)?;
            let found = names.iter().cloned().zip(prefixes);
            instances.extend(found.filter_map(|(name, prefix)| Some((name, prefix?))));
        }
        Ok(instances)
    }

    /// The prefix of the directory `("kvtool", name)`, if there is one.
    pub async fn find_instance(&self, name: &str) -> Result<Option<Bytes>, StoreError> {
        let (transaction, ..) = self.0.begin(Mode::Buffered, None).await?;
        let prefix = self.0.prefix_of(&transaction, name).await;
        prefix.map_err(unread)
    }

    /// The prefix of the directory `("kvtool", name)`, which is made on first use.
    pub async fn instance_prefix(&self, name: &str) -> Result<Bytes, StoreError> {
        let path = path(name);
        let mut transaction = self.0.transaction(Mode::Buffered)?;
        for _ in 0..ATTEMPTS {
            let made = DirectoryLayer::default()
                .create_or_open(&transaction, &path, None, None)
                .await;
            // Also when it was only opened: then there is nothing to commit.
            match self.0.finish(transaction, made.and_then(prefix)).await? {
                ControlFlow::Break(prefix) => {
                    self.0.prefixes.add(&prefix);
                    return Ok(prefix);
                }
                ControlFlow::Continue(again) => transaction = again,
            }
        }
        Err(StoreError::Unavailable(
            format!("no directory for instance {name} in {ATTEMPTS} attempts").into(),
        ))
    }

    /// Deletes the directory `("kvtool", name)` with all that it holds; false: there is none.
    pub async fn remove_instance(&self, name: &str) -> Result<bool, StoreError> {
        let mut transaction = self.0.transaction(Mode::Buffered)?;
        let mut found = None;
        for _ in 0..ATTEMPTS {
            let removed = self.0.remove(&transaction, name).await;
            // After an outcome that was unknown it may have been this that removed it.
            if let Ok(Some(prefix)) = &removed
                && *found.get_or_insert_with(|| prefix.clone()) != *prefix
            {
                // Somebody has made it anew since.
                return Ok(true);
            }
            match self.0.finish(transaction, removed).await? {
                ControlFlow::Break(_) => return Ok(found.is_some()),
                ControlFlow::Continue(again) => transaction = again,
            }
            // Who writes there all the time would always be first. So all is cleared, whoever was: that takes
            // his guard away. He misses it only if both had the same version, and then it is done again.
            if let Some(prefix) = &found {
                transaction.clear_range(prefix, &end(prefix));
                transaction = match self.0.finish(transaction, Ok(())).await? {
                    ControlFlow::Break(()) => self.0.transaction(Mode::Buffered)?,
                    ControlFlow::Continue(again) => again,
                };
            }
        }
        Err(StoreError::Unavailable(
            format!("instance {name} not deleted in {ATTEMPTS} attempts").into(),
        ))
    }
}

impl Shared {
    /// The prefix of an instance's directory, if there is one.
    async fn prefix_of(
        &self,
        transaction: &Transaction,
        name: &str,
    ) -> Result<Option<Bytes>, DirectoryError> {
        let path = path(name);
        let layer = DirectoryLayer::default();
        let opened = layer.open(transaction, &path, None).await;
        match opened.and_then(prefix) {
            Ok(prefix) => {
                self.prefixes.add(&prefix);
                Ok(Some(prefix))
            }
            Err(DirectoryError::DirectoryDoesNotExists | DirectoryError::PathDoesNotExists) => {
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Whether there is a directory for what a batch sets, as far as this process knows instances. Who removes
    /// it conflicts with this.
    pub(super) async fn has_instance(
        &self,
        transaction: &Transaction,
        batch: &Batch,
    ) -> Result<bool, FdbError> {
        let set = batch.ops.iter().find_map(|op| match op {
            Op::Set(key, _) => Some(key),
            Op::Clear(_) | Op::ClearRange(..) => None,
        });
        let Some(prefix) = set.and_then(|key| self.prefixes.of(key)) else {
            return Ok(true);
        };
        // A partition keeps its directories behind its own prefix, with which theirs begin.
        for partition_bytes in 0..prefix.len() {
            let directories = [&prefix[..partition_bytes], DIRECTORIES].concat();
            let layer = Subspace::from_bytes(directories).pack(&(&prefix[..], LAYER));
            if transaction.get(&layer, false).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Removes an instance's directory, unless somebody writes there before this is committed; its prefix,
    /// if there is one.
    ///
    /// Without that condition a batch could come before the removal in the same version. Its writer would know
    /// that its guard held at that version, which conflicts with later ones only, and go on writing.
    pub(super) async fn remove(
        &self,
        transaction: &Transaction,
        name: &str,
    ) -> Result<Option<Bytes>, DirectoryError> {
        let prefix = self.prefix_of(transaction, name).await?;
        if let Some(prefix) = &prefix {
            // Before it is cleared: what a transaction has written itself it does not read.
            transaction.add_conflict_range(prefix, &end(prefix), ConflictRangeType::Read)?;
            let path = path(name);
            DirectoryLayer::default().remove(transaction, &path).await?;
        }
        Ok(prefix)
    }

    /// Commits a change of directories; `Continue` with the transaction in which to make it again.
    async fn finish<T>(
        &self,
        transaction: Transaction,
        changed: Result<T, DirectoryError>,
    ) -> Result<ControlFlow<T, Transaction>, StoreError> {
        let (error, again) = match changed {
            Ok(changed) => match transaction.commit().await {
                Ok(_) => return Ok(ControlFlow::Break(changed)),
                Err(failed) => {
                    let error = *failed;
                    (error, self.again(Mode::Buffered, failed.on_error()).await)
                }
            },
            Err(error) => {
                let error = of_cluster(error)?;
                let pause = transaction.on_error(error);
                (error, self.again(Mode::Buffered, pause).await)
            }
        };
        let again = again.map_err(|_| errors::read(error))?;
        Ok(ControlFlow::Continue(again))
    }
}

/// The first key behind all of an instance.
pub(super) fn end(prefix: &[u8]) -> Vec<u8> {
    [prefix, &[u8::MAX]].concat()
}

fn path(name: &str) -> [String; 2] {
    [ROOT.to_owned(), name.to_owned()]
}

fn prefix(directory: DirectoryOutput) -> Result<Bytes, DirectoryError> {
    directory.bytes().map(Bytes::copy_from_slice)
}

fn unread(error: DirectoryError) -> StoreError {
    match of_cluster(error) {
        Ok(error) => errors::read(error),
        Err(error) => error,
    }
}

/// The cluster's own error, which may pass; any other is told.
fn of_cluster(error: DirectoryError) -> Result<FdbError, StoreError> {
    match error {
        DirectoryError::FdbError(error) | DirectoryError::HcaError(HcaError::FdbError(error)) => {
            Ok(error)
        }
        error => Err(StoreError::Fatal(
            format!("FoundationDB's directory of instances: {error:?}").into(),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_of_the_cluster_is_one_wherever_it_was_met() {
        let conflict = FdbError::from_code(1020);
        let told = [
            DirectoryError::FdbError(conflict),
            DirectoryError::HcaError(HcaError::FdbError(conflict)),
        ];
        for error in told {
            assert!(of_cluster(error).is_ok_and(|error| error.code() == 1020));
        }
        assert!(of_cluster(DirectoryError::PrefixNotEmpty).is_err());
    }
}
