//! A baseline that writes directly to FoundationDB, with one transaction per put.
//!
//! It writes the same records as `kvtool serve` into a temporary directory, with a versionstamp in
//! place of the revision. Comparing with it shows a server's overhead per put and its gain from
//! batching.

use super::keys::Keys;
use super::plan::Data;
use super::stop::Stop;
use super::workload::{PutIf, Versions, Writer};
use crate::error::Interrupted;
use crate::mvcc::keyspace::{Layout, Revision};
use crate::store::fdb::{Connection, Options};
use anyhow::{Context, Result, anyhow};
use bytes::{BufMut, Bytes, BytesMut};
use foundationdb::directory::{Directory, DirectoryError, DirectoryLayer};
use foundationdb::options::MutationType;
use foundationdb::{FdbError, RangeOption, Transaction};
use futures_util::{StreamExt, TryStreamExt, stream};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use std::sync::Arc;
use tonic::Status;

/// The hidden `first_in_batch` option of `fdb.options`. It orders the transaction first within its
/// commit version, so no two such transactions share a version.
const FIRST_IN_BATCH: u32 = 710;
/// The size of a versionstamp: the commit version and the order within its batch.
const STAMP_BYTES: usize = 10;
/// The size of the suffix of keys in the history (`h`) and the index (`k`): the versionstamp and
/// the position in the transaction.
const REVISION_BYTES: usize = STAMP_BYTES + 2;
/// Puts per transaction during prefill.
const FILL_PUTS: u64 = 100;
const FILLS_IN_FLIGHT: usize = 16;
/// Maximum attempts to create or remove the directory.
const DIRECTORY_ATTEMPTS: usize = 20;

/// The benchmark's directory in a FoundationDB cluster.
pub struct Cluster {
    connection: Connection,
    layout: Layout,
    path: [String; 1],
    is_first_in_batch: bool,
}

/// The outcome of preparing a put.
enum Preparation {
    /// The put is in the transaction, which can now be committed.
    Ready,
    /// The key has this revision instead of the expected one, so nothing was written.
    Mismatch(i64),
}

impl Cluster {
    /// Connects and creates the directory.
    pub async fn open(options: &Options, is_first_in_batch: bool) -> Result<Self> {
        let connection = Connection::open(options).await;
        let connection = connection.map_err(crate::error::Error::from)?;

        let path = [format!("kvtool-bench-{:016x}", rand::random::<u64>())];
        let prefix = in_directory(&connection, async |transaction| {
            let layer = DirectoryLayer::default();
            let directory = layer.create(transaction, &path, None, None).await?;
            Ok(directory.bytes()?.to_vec())
        });
        Ok(Self {
            layout: Layout::new(prefix.await?.into()),
            connection,
            path,
            is_first_in_batch,
        })
    }

    /// Removes the directory and its contents.
    pub async fn clear(&self) -> Result<()> {
        in_directory(&self.connection, async |transaction| {
            let layer = DirectoryLayer::default();
            layer.remove_if_exists(transaction, &self.path).await
        })
        .await?;
        Ok(())
    }

    /// Writes `puts` values, cycling through the keys of `data`.
    pub async fn fill(&self, data: &Data, puts: u64, stop: &Stop) -> Result<()> {
        let puts_per_txn = FILL_PUTS.min(data.keys.count());
        let fills = (0..puts)
            .step_by(puts_per_txn as usize)
            .map(|from| async move {
                if stop.is_set() {
                    return Err(Interrupted.into());
                }
                let numbers = from..puts.min(from + puts_per_txn);
                let filled = self.fill_some(data, numbers).await;
                filled.context("cannot write the keys")
            });
        let fills = stream::iter(fills).buffer_unordered(FILLS_IN_FLIGHT);
        fills.try_collect::<()>().await
    }

    async fn fill_some(&self, data: &Data, numbers: std::ops::Range<u64>) -> Result<(), FdbError> {
        let mut transaction = self.connection.database().create_trx()?;
        loop {
            let mut rng = SmallRng::seed_from_u64(data.seed.wrapping_add(numbers.start));
            for (position, number) in (0..).zip(numbers.clone()) {
                let key = data.keys.key(number % data.keys.count());
                let value = data.values.pick(&mut rng);
                self.write(&transaction, position, &key, &value, None);
            }

            match transaction.commit().await {
                Ok(_) => return Ok(()),
                Err(failed) => transaction = failed.on_error().await?,
            }
        }
    }

    /// Returns the current revisions of `keys`.
    pub async fn versions(&self, keys: &Keys) -> Result<Versions> {
        let mut versions = Versions::none(keys);
        let (start, end) = self.layout.subspace(b'c');
        let transaction = self.connection.database().create_trx()?;

        let range = RangeOption::from((start.as_ref(), end.as_ref()));
        let mut items = transaction.get_ranges_keyvalues(range, true);
        while let Some(item) = items.try_next().await? {
            let key = &item.key()[self.layout.head_bytes()..];
            versions.add(keys, key, revision_of(item.value()));
        }
        Ok(versions)
    }

    /// Puts a key if its revision is `expected`, or unconditionally if that is `None`.
    async fn commit(
        &self,
        key: &Bytes,
        value: &Bytes,
        expected: Option<i64>,
    ) -> Result<PutIf, FdbError> {
        let mut transaction = self.connection.database().create_trx()?;
        loop {
            let prepared = self.prepare(&transaction, key, value, expected).await;
            match prepared {
                Ok(Preparation::Ready) => {}
                Ok(Preparation::Mismatch(revision)) => {
                    return Ok(PutIf {
                        succeeded: false,
                        revision,
                    });
                }
                Err(error) => {
                    transaction = transaction.on_error(error).await?;
                    continue;
                }
            }

            let stamp = transaction.get_versionstamp();
            match transaction.commit().await {
                Ok(_) => {
                    return Ok(PutIf {
                        succeeded: true,
                        revision: revision_of(&stamp.await?),
                    });
                }
                Err(failed) => transaction = failed.on_error().await?,
            }
        }
    }

    /// Adds one put to a transaction, unless the key's revision differs from `expected`.
    async fn prepare(
        &self,
        transaction: &Transaction,
        key: &Bytes,
        value: &Bytes,
        expected: Option<i64>,
    ) -> Result<Preparation, FdbError> {
        if self.is_first_in_batch {
            transaction.set_raw_option(FIRST_IN_BATCH, None)?;
        }

        let stored = transaction.get(&self.layout.current(key), false).await?;
        let revision = stored.as_deref().map_or(0, revision_of);
        if expected.is_some_and(|expected| expected != revision) {
            return Ok(Preparation::Mismatch(revision));
        }

        self.write(transaction, 0, key, value, stored.as_deref());
        Ok(Preparation::Ready)
    }

    /// Writes the three records of a put at `position` within the transaction: the key's current
    /// value, an entry of the history, and an entry of the index. `replaced` is the key's previous
    /// current record, if it has one.
    fn write(
        &self,
        transaction: &Transaction,
        position: u32,
        key: &Bytes,
        value: &Bytes,
        replaced: Option<&[u8]>,
    ) {
        // This revision is a placeholder. FoundationDB overwrites its start with the versionstamp.
        let revision = Revision {
            main: 0,
            sub: position,
        };

        let mut current = BytesMut::with_capacity(STAMP_BYTES + value.len() + size_of::<u32>());
        current.put_bytes(0, STAMP_BYTES);
        current.put_slice(value);
        // The last four bytes give the offset at which FoundationDB writes the versionstamp.
        current.put_u32_le(0);
        let key_of_current = self.layout.current(key);
        let stamped = MutationType::SetVersionstampedValue;
        transaction.atomic_op(&key_of_current, &current, stamped);

        let replaced = replaced.and_then(|record| record.get(..STAMP_BYTES));
        let change = [replaced.unwrap_or_default(), key, value].concat();
        let stamped = MutationType::SetVersionstampedKey;
        transaction.atomic_op(
            &stamped_key(&self.layout.history(revision)),
            &change,
            stamped,
        );
        let index = stamped_key(&self.layout.index(key, revision));
        transaction.atomic_op(&index, b"1", MutationType::SetVersionstampedKey);
    }
}

impl Writer for Arc<Cluster> {
    async fn put(&mut self, key: Bytes, value: Bytes) -> Result<(), Status> {
        let put = self.commit(&key, &value, None).await;
        put.map(drop).map_err(status)
    }

    async fn put_if(&mut self, key: Bytes, value: Bytes, revision: i64) -> Result<PutIf, Status> {
        let put = self.commit(&key, &value, Some(revision)).await;
        put.map_err(status)
    }
}

/// Appends the versionstamp offset to a key that ends in a revision, as FoundationDB requires.
fn stamped_key(key: &[u8]) -> Vec<u8> {
    let position = (key.len() - REVISION_BYTES) as u32;
    [key, &position.to_le_bytes()].concat()
}

/// Derives a revision from the versionstamp with which `record` begins.
///
/// A versionstamp has ten bytes, and a revision has eight. The two highest bytes are dropped, since
/// they stay constant for years.
fn revision_of(record: &[u8]) -> i64 {
    let low_bytes = record
        .get(2..STAMP_BYTES)
        .and_then(|low_bytes| low_bytes.try_into().ok());
    low_bytes.map_or(0, i64::from_be_bytes)
}

fn status(error: FdbError) -> Status {
    Status::unavailable(format!("FoundationDB: {error}"))
}

/// Runs a directory layer operation in one transaction, with retries.
async fn in_directory<T>(
    connection: &Connection,
    change: impl AsyncFn(&Transaction) -> Result<T, DirectoryError>,
) -> Result<T> {
    let mut transaction = connection.database().create_trx()?;
    for _ in 0..DIRECTORY_ATTEMPTS {
        let error = match change(&transaction).await {
            Ok(changed) => match transaction.commit().await {
                Ok(_) => return Ok(changed),
                Err(failed) => {
                    transaction = failed.on_error().await?;
                    continue;
                }
            },
            Err(DirectoryError::FdbError(error)) => error,
            Err(error) => {
                return Err(anyhow!(
                    "cannot change the benchmark's FoundationDB directory: {error:?}"
                ));
            }
        };
        transaction = transaction.on_error(error).await?;
    }
    Err(anyhow!(
        "cannot change the benchmark's FoundationDB directory after {DIRECTORY_ATTEMPTS} \
         attempts"
    ))
}
