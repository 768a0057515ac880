//! What the integration tests cannot do through the program or the documented API. This module is
//! no part of that API, and its functions panic if they fail. It exports no internal type, because
//! the compiler would then take all of that type's methods for used.

use crate::mvcc::keyspace::{Current, Layout, Revision, State, Value};
use crate::store::local::BlockCache;
use crate::store::raft::{Purpose, Standalone};
use crate::store::{Batch, BatchId, Consistency, Direction, Op, PageLimit, Store};
use bytes::Bytes;
use clap::CommandFactory;
use std::fs::File;
use std::path::Path;

/// Returns the tree of commands and flags.
pub fn command() -> clap::Command {
    crate::cli::Cli::command()
}

/// Returns the paths and contents of the completions and man pages.
pub fn generated_files() -> Vec<(String, Vec<u8>)> {
    crate::cli::commands::completions::files().expect("the files are rendered in memory")
}

/// Writes an etcd database with these pairs in its bucket `key`, and an empty bucket `meta`.
pub fn write_database(path: &Path, pairs: impl IntoIterator<Item = (Vec<u8>, Vec<u8>)>) {
    let write = || -> anyhow::Result<()> {
        let mut writer = crate::bolt::Writer::new(File::create(path)?)?;
        writer.bucket("key")?;
        for (key, value) in pairs {
            writer.put(key, value)?;
        }
        writer.bucket("meta")?;
        writer.finish()?;
        Ok(())
    };
    write().expect("the database is written");
}

/// Connects to FoundationDB, for the rest of the process.
#[cfg(feature = "foundationdb")]
pub async fn foundationdb(cluster_file: &Path) -> &'static foundationdb::Database {
    use crate::store::fdb::{Connection, Options};

    let options = Options {
        cluster_file: Some(cluster_file.to_owned()),
        ..Options::default()
    };
    let connection = Connection::open(&options).await.expect("FoundationDB runs");
    Box::leak(Box::new(connection)).database()
}

/// A stored record of the instance `default`. docs/reference/layout.md describes them.
#[derive(Debug, Clone, Copy)]
pub enum Record {
    /// The keyspace's format.
    Format,
    /// The keyspace's state.
    State,
    /// The current version of a key.
    Current(&'static str),
    /// The first change of a revision.
    History(i64),
    /// The index entry of a key at a revision.
    Index(&'static str, i64),
    /// A lease.
    Lease(i64),
    /// The attachment of a key to a lease.
    Attachment(i64, &'static str),
    /// The first chunk of a blob.
    Blob(u128),
    /// The mark of a blob that is still being written.
    Staged(u128),
}

impl Record {
    /// Returns the first chunk of any blob in a data directory of `--store local`.
    pub async fn first_blob(directory: &Path) -> Self {
        with_store(directory, async |store, layout| {
            let (start, end) = layout.subspace(b'b');
            let limit = PageLimit { items: 1, bytes: 1 };
            let view = store.view(Consistency::Linearizable).await?;
            let page = view.scan(&start, &end, limit, Direction::Forward).await?;
            let id = &page.items[0].0[start.len()..][..size_of::<u128>()];
            Ok(Self::Blob(u128::from_be_bytes(id.try_into()?)))
        })
        .await
    }

    /// Reads the record from a data directory of `--store local`.
    pub async fn read(self, directory: &Path) -> Option<Bytes> {
        with_store(directory, async |store, layout| {
            let view = store.view(Consistency::Linearizable).await?;
            Ok(view.get(&self.key(layout)).await?)
        })
        .await
    }

    /// Sets or deletes the record in a data directory of `--store local`.
    pub async fn write(self, directory: &Path, value: Option<Bytes>) {
        with_store(directory, async |store, layout| {
            let op = match value {
                Some(value) => Op::Set(self.key(layout), value),
                None => Op::Clear(self.key(layout)),
            };
            let batch = Batch {
                id: BatchId::NOBODY,
                guard: None,
                ops: vec![op],
            };
            store.apply(batch).await?;
            Ok(())
        })
        .await;
    }

    fn key(self, layout: &Layout) -> Bytes {
        match self {
            Self::Format => layout.meta("format"),
            Self::State => layout.state(),
            Self::Current(key) => layout.current(key.as_bytes()),
            Self::History(revision) => layout.history(Revision::first_of(revision)),
            Self::Index(key, at) => layout.index(key.as_bytes(), Revision::first_of(at)),
            Self::Lease(id) => layout.lease(id),
            Self::Attachment(lease, key) => layout.attachment(lease, key.as_bytes()),
            Self::Blob(id) => layout.blob(id, 0),
            Self::Staged(id) => layout.staged(id),
        }
    }
}

/// Returns a [`Record::Current`] with another value.
pub fn with_value(current: Bytes, value: Bytes) -> Bytes {
    let changed = Current {
        value: Value::Inline(value),
        ..Current::decode(current).expect("a current version")
    };
    changed.encode()
}

/// Returns a [`Record::State`] with another revision, and another writer of its last batch.
pub fn with_revision(state: Bytes, revision: i64, writer: u64) -> Bytes {
    let mut state = State::decode(state).expect("a state");
    state.revision = revision;
    state.batch.writer = writer;
    state.encode()
}

async fn with_store<T>(
    directory: &Path,
    work: impl AsyncFnOnce(&Store, &Layout) -> anyhow::Result<T>,
) -> T {
    let opened = Standalone::open(directory, BlockCache::default(), Purpose::Serve).await;
    let store = Store::Standalone(opened.expect("a store"));
    let layout = Layout::new(store.instance_prefix("default").await.expect("an instance"));

    let result = work(&store, &layout).await.expect("the store works");
    store.close().await.expect("the store closes");
    result
}
