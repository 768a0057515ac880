//! Reads an instance in a stopped server's data directory or in FoundationDB.

use super::records::{Head, Query, Sink, Values};
use crate::copy::upstream::tenants::some_of;
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::lookup::check_revision;
use crate::mvcc::reader::KeyspaceReader;
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::progress;
use crate::server::settings::Backend;
use crate::server::takeover::check_beside;
use crate::server::tenancy_record::has_tenants;
use crate::store::Store;
use crate::store::fdb::Fdb;
use crate::store::local::ETCD_DATABASE;
use crate::store::local::scratch::Scratch;
use crate::store::raft::directory::offline::open_copy;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use std::path::Path;

/// The instance that a server opens by default.
const DEFAULT_INSTANCE: &str = "default";
/// The number of instances that an error lists.
const LISTED_INSTANCES_MAX: usize = 10;

/// A store that is open for reading.
pub(crate) struct OpenStore {
    pub(crate) store: Store,
    /// The temporary directory that is opened in place of a data directory, so that the original is
    /// not modified. It must outlive the reads.
    scratch: Option<Scratch>,
    /// The size of a data directory's tables.
    table_bytes: u64,
}

impl OpenStore {
    pub(crate) async fn open(backend: &Backend) -> Result<Self> {
        match backend {
            Backend::Memory => bail!(UsageError::new(
                "the memory store cannot be read directly: query the server with --endpoints"
            )),
            Backend::Fdb(options) => {
                let fdb = Fdb::open(options).await.map_err(Error::from);
                Ok(Self {
                    store: Store::Fdb(fdb.context("cannot open the FoundationDB store")?),
                    scratch: None,
                    table_bytes: 0,
                })
            }
            Backend::Raft(path) | Backend::Local(path) => {
                let opened = Self::open_directory(path).await;
                opened.with_context(|| format!("cannot read the data directory {}", path.display()))
            }
        }
    }

    /// Returns the path of the temporary copy of a data directory.
    pub(crate) fn copy(&self) -> Option<std::path::PathBuf> {
        self.scratch.as_ref().map(Scratch::path)
    }

    /// Makes the error of a read name the data directory `path`, and not its temporary copy.
    pub(crate) fn explain(&self, error: Error, path: &Path) -> anyhow::Error {
        let shown = path.display().to_string();
        let error = match self.copy() {
            Some(copy) => with_original_path(error, &(copy.display().to_string(), shown.clone())),
            None => error,
        };
        anyhow::Error::from(error).context(format!("cannot read {shown}"))
    }

    async fn open_directory(path: &Path) -> Result<Self> {
        let scratch = Scratch::new(path).map_err(Error::from)?;
        if check_beside(path).is_err() {
            progress::note(format!(
                "reading kvtool's data in {}; the etcd files next to it may hold other data, which \
                 --snapshot reads from {ETCD_DATABASE}",
                path.display()
            ));
        }

        let original = path.to_owned();
        let copy = scratch.path();
        let opened =
            crate::runtime::task::spawn_blocking(move || open_copy(&original, &copy)).await?;
        let paths = (
            scratch.path().display().to_string(),
            path.display().to_string(),
        );
        let (local, table_bytes) =
            opened.map_err(|error| with_original_path(error.into(), &paths))?;
        Ok(Self {
            store: Store::Local(local),
            scratch: Some(scratch),
            table_bytes,
        })
    }
}

/// Makes an error name the `original` data directory instead of its temporary `copy`.
fn with_original_path(error: Error, (copy, original): &(String, String)) -> Error {
    match error {
        Error::Store(error) => error.with_original_path(copy, original).into(),
        error => error,
    }
}

/// An open instance.
pub(crate) struct Stored {
    pub(crate) name: String,
    pub(crate) reader: KeyspaceReader,
    /// The names and prefixes of the other instances of the cluster, unless one was chosen. Those
    /// in FoundationDB belong to other clusters unless this one has tenants.
    pub(crate) others: Vec<(String, Bytes)>,
    /// A rough size, for progress bars.
    pub(crate) bytes: u64,
    /// The paths of the temporary copy and of the data directory, if there is one.
    pub(crate) paths: Option<(String, String)>,
}

impl Stored {
    /// Opens an instance: the named one, or else the default one or the only one.
    pub(crate) async fn open(
        backend: &Backend,
        instance: Option<&str>,
    ) -> Result<(Self, Option<Scratch>)> {
        let opened = OpenStore::open(backend).await?;
        let is_chosen = instance.is_some();
        let (instance, prefix) = find_instance(&opened.store, instance).await?;
        let mut others = Vec::new();
        let layout = Layout::new(prefix.clone());
        if !is_chosen && (opened.store.is_on_disk() || has_tenants(&opened.store, &layout).await?) {
            others = opened.store.instances().await.map_err(Error::from)?;
            others.retain(|(name, _)| *name != instance);
        }
        let name = match backend.directory() {
            Some(path) => path.display().to_string(),
            None => format!("fdb:{instance}"),
        };

        let estimate = opened.store.estimated_size(&prefix).await;
        let reader = KeyspaceReader::open(opened.store, prefix).await;
        let copy = opened.scratch.as_ref().map(Scratch::path);
        let stored = Self {
            reader: reader.with_context(|| format!("cannot read {name}"))?,
            bytes: estimate.ok().flatten().unwrap_or(opened.table_bytes),
            paths: copy.map(|copy| (copy.display().to_string(), name.clone())),
            name,
            others,
        };
        Ok((stored, opened.scratch))
    }

    /// Fails if a read would leave out instances that the user may not know of.
    pub(super) fn require_choice(&self) -> Result<(), UsageError> {
        if self.others.is_empty() {
            return Ok(());
        }
        let others = Vec::from_iter(self.others.iter().map(|(name, _)| name));
        Err(UsageError::new(format!(
            "{} has the instances {} beside {DEFAULT_INSTANCE}: choose one with --instance",
            self.name,
            some_of(&others)
        )))
    }

    /// Adds the name of the source to the error of a read.
    pub(crate) fn explain(&self, error: anyhow::Error) -> anyhow::Error {
        let error: anyhow::Error = match (error.downcast::<Error>(), &self.paths) {
            (Ok(error), Some(paths)) => with_original_path(error, paths).into(),
            (Ok(error), None) => error.into(),
            (Err(error), _) => error,
        };
        error.context(format!("cannot read {}", self.name))
    }

    pub(super) async fn keys(&self, query: &Query, sink: &mut Sink) -> Result<()> {
        let mut cursor = self.reader.keys(query.span(), query.revision).await?;
        sink.start(&Head {
            revision: cursor.revision(),
            ..Head::default()
        });

        while let Some(page) = cursor.next_page().await? {
            let mut page = page.into_iter();
            loop {
                // Large values are stored separately. The cursor loads those of the next keys
                // together, instead of one at a time.
                if !matches!(query.values, Values::Omitted) {
                    cursor.load_ahead(page.as_mut_slice()).await?;
                }
                let Some((key, current)) = page.next() else {
                    break;
                };
                let value = match query.values {
                    Values::Omitted => Bytes::new(),
                    Values::Whole | Values::Sizes => cursor.value(&current).await?,
                };
                if sink.add(current.to_key_value(key, value)) {
                    sink.flush().await?;
                }
            }
        }
        sink.flush().await
    }

    pub(super) async fn history(&self, query: &Query, sink: &mut Sink) -> Result<()> {
        let (_, state) = self.reader.view().await?;
        check_revision(query.revision, &state)?;
        let compacted = state.compacted.max(0);
        let revision = match query.revision {
            0 => state.revision,
            revision => revision,
        };

        sink.start(&Head {
            revision,
            compacted,
            count: None,
        });

        if compacted > 0 {
            let at_compaction = Query {
                revision: compacted,
                ..query.clone()
            };
            self.keys(&at_compaction, sink).await?;
        }

        let range = query.span();
        let mut next = Some(self.reader.changes_after(compacted));
        while let Some(start) = next {
            let (batch, next_start) = self.reader.changes(&range, &start, revision).await?;
            sink.send(batch).await?;
            next = next_start;
        }
        Ok(())
    }
}

/// Returns the name and the prefix of the `wanted` instance, or else of the default or only one.
async fn find_instance(store: &Store, wanted: Option<&str>) -> Result<(String, Bytes)> {
    let name = wanted.unwrap_or(DEFAULT_INSTANCE);
    if let Some(prefix) = store.find_instance(name).await.map_err(Error::from)? {
        return Ok((name.to_owned(), prefix));
    }

    let instances = store.instances().await.map_err(Error::from)?;
    if let ([only], None) = (&instances[..], wanted) {
        return Ok(only.clone());
    }

    let names = instances.iter().take(LISTED_INSTANCES_MAX);
    let names = Vec::from_iter(names.map(|(name, _)| printable(name.as_bytes(), NAME_CHARS_MAX)));
    let hint = if names.is_empty() {
        "it is empty".to_owned()
    } else {
        format!("select one with --instance, such as {}", names.join(", "))
    };
    bail!(UsageError::new(format!(
        "the store has no instance {name}: {hint}"
    )))
}
