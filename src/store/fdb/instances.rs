//! Maps each instance to the directory `("kvtool", NAME)` in FoundationDB's directory layer.

use super::{Fdb, Mode, Shared, errors};
use crate::store::{Batch, Guard, Op, StoreError};
use bytes::Bytes;
use foundationdb::directory::{Directory, DirectoryError, DirectoryLayer, DirectoryOutput};
use foundationdb::options::ConflictRangeType;
use foundationdb::tuple::{Subspace, hca::HcaError};
use foundationdb::{FdbError, Transaction};
use futures_util::future::try_join_all;
use std::ops::ControlFlow;

/// The directory that holds the directories of all instances.
const ROOT: &str = "kvtool";
/// The directory layer's node subspace, which is keyed by the prefix of each directory.
const DIRECTORIES: &[u8] = b"\xfe";
/// The entry that every node has. Its value is empty for a plain directory.
const LAYER: &[u8] = b"layer";
/// The entry of a node under which the prefixes of its subdirectories are stored, by name.
const SUBDIRECTORIES: i64 = 0;
/// Maximum attempts to create or delete an instance's directory.
const ATTEMPTS: u32 = 20;
/// Number of directories opened concurrently. Each needs a few sequential reads.
const OPENED_AT_ONCE: usize = if cfg!(test) { 2 } else { 256 };

impl Fdb {
    /// Returns the name and prefix of every directory `("kvtool", NAME)`.
    ///
    /// # Errors
    ///
    /// Fails if the cluster is unavailable or the directory layer reports an error.
    pub async fn instances(&self) -> Result<Vec<(String, Bytes)>, StoreError> {
        let (transaction, ..) = self.0.begin(Mode::Buffered, None).await?;
        let root = [ROOT.to_owned()];
        let names = match DirectoryLayer::default().list(&transaction, &root).await {
            Ok(names) => names,
            Err(DirectoryError::DirectoryDoesNotExists | DirectoryError::PathDoesNotExists) => {
                return Ok(Vec::new());
            }
            Err(error) => return Err(read_error(error)),
        };

        let mut instances = Vec::with_capacity(names.len());
        for names in names.chunks(OPENED_AT_ONCE) {
            let prefixes = names
                .iter()
                .map(|name| self.0.prefix_of(&transaction, name));
            let prefixes = try_join_all(prefixes).await.map_err(read_error)?;
            let named_prefixes = names.iter().cloned().zip(prefixes);
            instances.extend(named_prefixes.filter_map(|(name, prefix)| Some((name, prefix?))));
        }
        Ok(instances)
    }

    /// Returns the prefix of the directory `("kvtool", name)`, if it exists.
    ///
    /// # Errors
    ///
    /// Fails if the cluster is unavailable or the directory layer reports an error.
    pub async fn find_instance(&self, name: &str) -> Result<Option<Bytes>, StoreError> {
        let (transaction, ..) = self.0.begin(Mode::Buffered, None).await?;
        let plain = self.0.plain_prefix_of(&transaction, name).await;
        if let Some(prefix) = plain.map_err(errors::read)? {
            self.0.prefixes.add(&prefix);
            return Ok(Some(prefix));
        }

        let prefix = self.0.prefix_of(&transaction, name).await;
        prefix.map_err(read_error)
    }

    /// Prepares this server for the reads and writes of the instance with `prefix`.
    pub(in crate::store) fn begin_use(&self, prefix: &Bytes) {
        self.0.prefixes.add(prefix);
        if let Some(cache) = self.0.disk_cache.get() {
            cache.open_instance(prefix);
        }
    }

    /// Returns the prefix of the directory `("kvtool", name)`, creating it on first use.
    ///
    /// # Errors
    ///
    /// Fails if the cluster is unavailable, the directory layer reports an error or all attempts
    /// conflict.
    pub async fn instance_prefix(&self, name: &str) -> Result<Bytes, StoreError> {
        let path = path(name);
        let mut transaction = self.0.transaction(Mode::Buffered)?;
        for _ in 0..ATTEMPTS {
            let made = DirectoryLayer::default()
                .create_or_open(&transaction, &path, None, None)
                .await;
            // If the directory already existed, the commit is a no-op.
            match self.0.finish(transaction, made.and_then(prefix)).await? {
                ControlFlow::Break(prefix) => {
                    self.begin_use(&prefix);
                    return Ok(prefix);
                }
                ControlFlow::Continue(retry) => transaction = retry,
            }
        }
        Err(StoreError::Unavailable(
            format!("cannot create the directory of instance {name} after {ATTEMPTS} attempts")
                .into(),
        ))
    }

    /// Deletes the directory `("kvtool", name)` and its contents. Returns `false` if it does not
    /// exist.
    ///
    /// # Errors
    ///
    /// Fails if the cluster is unavailable, the directory layer reports an error or all attempts
    /// conflict.
    pub async fn remove_instance(&self, name: &str) -> Result<bool, StoreError> {
        let mut transaction = self.0.transaction(Mode::Buffered)?;
        let mut first_prefix = None;
        for _ in 0..ATTEMPTS {
            let removed = self.0.remove(&transaction, name).await;
            // An earlier attempt with an unknown outcome may have removed the directory.
            if let Ok(Some(prefix)) = &removed
                && *first_prefix.get_or_insert_with(|| prefix.clone()) != *prefix
            {
                // The instance has been recreated since.
                return Ok(true);
            }

            match self.0.finish(transaction, removed).await? {
                ControlFlow::Break(_) => return Ok(first_prefix.is_some()),
                ControlFlow::Continue(retry) => transaction = retry,
            }

            // A continuous writer would win every conflict, so clear the contents unconditionally,
            // which deletes its guard key. The writer misses this only if both commits have the
            // same version, and then the loop repeats.
            if let Some(prefix) = &first_prefix {
                transaction.clear_range(prefix, &end(prefix));
                transaction = match self.0.finish(transaction, Ok(())).await? {
                    ControlFlow::Break(()) => self.0.transaction(Mode::Buffered)?,
                    ControlFlow::Continue(retry) => retry,
                };
            }
        }
        Err(StoreError::Unavailable(
            format!("cannot delete instance {name} after {ATTEMPTS} attempts").into(),
        ))
    }

    /// Makes one attempt to replace an instance's directory with that of `new`, if `guard` holds.
    /// Returns `false` if no attempt can succeed.
    pub(crate) async fn try_replace(
        &self,
        name: &str,
        new: &str,
        guard: &Guard,
    ) -> Result<bool, StoreError> {
        let transaction = self.0.transaction(Mode::Buffered)?;
        let replaced = async {
            if transaction.get(&guard.key, false).await?.as_deref() != guard.expected.as_deref() {
                return Ok(false);
            }
            self.0.remove(&transaction, name).await?;
            let layer = DirectoryLayer::default();
            let from = path(new);
            let to = path(name);
            layer.move_to(&transaction, &from, &to).await.map(|_| true)
        };

        let replaced = replaced.await;
        Ok(match self.0.finish(transaction, replaced).await? {
            ControlFlow::Break(is_replaced) => is_replaced,
            // The caller checks whether the commit took effect, and otherwise tries again.
            ControlFlow::Continue(_) => true,
        })
    }
}

impl Shared {
    /// Returns the prefix of an instance's directory in two round trips, where the directory layer
    /// takes five. Returns `None` if that layer must decide, because the directory is missing, a
    /// partition is involved, or the parent has changed since the last call.
    pub(super) async fn plain_prefix_of(
        &self,
        transaction: &Transaction,
        name: &str,
    ) -> Result<Option<Bytes>, FdbError> {
        let nodes = Subspace::from_bytes(DIRECTORIES);
        let get = |key: Vec<u8>| async move {
            let value = transaction.get(&key, false).await?;
            Ok::<_, FdbError>(value.as_deref().map(Bytes::copy_from_slice))
        };

        // The second read needs the parent's prefix. It uses the cached one, so that both reads can
        // run at once, and the first read shows whether that was right.
        let cached_root = self.root.lock().clone();
        let (root, prefix) = tokio::try_join!(
            get(nodes.pack(&(DIRECTORIES, SUBDIRECTORIES, ROOT))),
            get(nodes.pack(&(&cached_root[..], SUBDIRECTORIES, name))),
        )?;

        let is_root_unchanged = root.as_ref() == Some(&cached_root);
        let prefix = match prefix {
            Some(prefix) if is_root_unchanged => prefix,
            _ => {
                *self.root.lock() = root.unwrap_or_default();
                return Ok(None);
            }
        };

        // A partition has the name of a layer, which a plain directory lacks.
        let layer = get(nodes.pack(&(&prefix[..], LAYER))).await?;
        let is_plain = layer.is_some_and(|layer| layer.is_empty());
        Ok(is_plain.then_some(prefix))
    }

    /// Returns the prefix of an instance's directory, if it exists.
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

    /// Returns whether the directory that a batch writes to still exists, or `true` if this process
    /// does not know the instance. A concurrent removal conflicts with this read.
    pub(super) async fn has_instance(
        &self,
        transaction: &Transaction,
        batch: &Batch,
    ) -> Result<bool, FdbError> {
        let first_set_key = batch.ops.iter().find_map(|op| match op {
            Op::Set(key, _) => Some(key),
            Op::Clear(_) | Op::ClearRange(..) => None,
        });
        let Some(prefix) = first_set_key.and_then(|key| self.prefixes.of(key)) else {
            return Ok(true);
        };

        // A partition keeps its node subspace under its own prefix, which the prefixes of its
        // directories extend.
        for partition_bytes in 0..prefix.len() {
            let directories = [&prefix[..partition_bytes], DIRECTORIES].concat();
            let layer = Subspace::from_bytes(directories).pack(&(&prefix[..], LAYER));
            if transaction.get(&layer, false).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Removes an instance's directory and returns its prefix, if it exists. The transaction
    /// conflicts with any concurrent write to the instance.
    ///
    /// Without that conflict, a batch could commit just before the removal in the same version. Its
    /// writer would cache the guard as valid at that version, conflict only with later versions,
    /// and keep writing.
    pub(super) async fn remove(
        &self,
        transaction: &Transaction,
        name: &str,
    ) -> Result<Option<Bytes>, DirectoryError> {
        let prefix = self.prefix_of(transaction, name).await?;
        if let Some(prefix) = &prefix {
            // Add the range before clearing it, because reads of a transaction's own writes cause
            // no conflicts.
            transaction.add_conflict_range(prefix, &end(prefix), ConflictRangeType::Read)?;
            let path = path(name);
            DirectoryLayer::default().remove(transaction, &path).await?;
        }
        Ok(prefix)
    }

    /// Commits a directory change. Returns `Continue` with a reset transaction if it must be
    /// retried.
    async fn finish<T>(
        &self,
        transaction: Transaction,
        changed: Result<T, DirectoryError>,
    ) -> Result<ControlFlow<T, Transaction>, StoreError> {
        let (error, retry) = match changed {
            Ok(changed) => match transaction.commit().await {
                Ok(_) => return Ok(ControlFlow::Break(changed)),
                Err(failed) => {
                    let error = *failed;
                    (error, self.retry(Mode::Buffered, failed.on_error()).await)
                }
            },
            Err(error) => {
                let error = to_fdb_error(error)?;
                let backoff = transaction.on_error(error);
                (error, self.retry(Mode::Buffered, backoff).await)
            }
        };
        let retry = retry.map_err(|_| errors::read(error))?;
        Ok(ControlFlow::Continue(retry))
    }
}

/// Returns the exclusive end of an instance's key range.
pub(super) fn end(prefix: &[u8]) -> Vec<u8> {
    [prefix, &[u8::MAX]].concat()
}

fn path(name: &str) -> [String; 2] {
    [ROOT.to_owned(), name.to_owned()]
}

fn prefix(directory: DirectoryOutput) -> Result<Bytes, DirectoryError> {
    directory.bytes().map(Bytes::copy_from_slice)
}

fn read_error(error: DirectoryError) -> StoreError {
    match to_fdb_error(error) {
        Ok(error) => errors::read(error),
        Err(error) => error,
    }
}

/// Extracts the FoundationDB error, which may be transient. Any other directory error is fatal.
fn to_fdb_error(error: DirectoryError) -> Result<FdbError, StoreError> {
    match error {
        DirectoryError::FdbError(error) | DirectoryError::HcaError(HcaError::FdbError(error)) => {
            Ok(error)
        }
        error => Err(StoreError::Fatal(
            format!("FoundationDB directory layer error: {error:?}").into(),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_fdb_errors_are_extracted() {
        let conflict = FdbError::from_code(1020);
        let errors = [
            DirectoryError::FdbError(conflict),
            DirectoryError::HcaError(HcaError::FdbError(conflict)),
        ];
        for error in errors {
            assert!(to_fdb_error(error).is_ok_and(|error| error.code() == 1020));
        }
        assert!(to_fdb_error(DirectoryError::PrefixNotEmpty).is_err());
    }
}
