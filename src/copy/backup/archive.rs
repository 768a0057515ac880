//! Names, lists, reads and creates the objects of an archive.
//!
//! An archive is a local directory or a prefix in an object store, with four folders:
//!
//! - `log` has the *segments*, which are numbered consecutively and hold the source's changes.
//! - `merged` has objects that each replace a range of segments.
//! - `bases` has snapshots of the source, each named after the first segment that follows it.
//! - `index` says which segments *announce* a base, that is, have its details in their header.

use super::error::{ArchiveError, BackupError};
use super::http::{Refusal, with_refusal};
use super::location::{self, CredentialArgs};
use super::retries::{Retries, WAIT_MAX};
use crate::copy::upstream::tenants::{file_name_of, path_of};
use crate::error::UsageError;
use futures_util::future::ready;
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{GetResult, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, PutPayload};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::sync::Arc;
use std::time::Duration;

/// The folders of an archive. The name of each object in them begins with a segment's number.
pub(super) const LOG: &str = "log";
pub(super) const MERGED: &str = "merged";
pub(super) const BASES: &str = "bases";
/// Holds an empty object for each segment that may announce a base. The entry is written before its
/// segment, so after a crash it can name a segment that is missing or that announces nothing.
pub(super) const INDEX: &str = "index";
const NUMBER_DIGITS: usize = 12;
/// How often an object is sent if the store keeps reporting a conflict but has no such object.
const CONFLICTS_MAX: usize = 5;
/// Google Cloud Storage and Cloudflare R2 allow one write per second to an object's name.
const WRITE_INTERVAL: Duration = Duration::from_secs(1);
/// How often a write waits for that interval before its error is reported.
const WRITE_WAITS_MAX: usize = 2;

type Result<T, E = ArchiveError> = std::result::Result<T, E>;

#[derive(Debug, Clone)]
pub(crate) struct Archive {
    pub(crate) url: String,
    pub(super) store: Arc<dyn ObjectStore>,
    pub(super) retries: Arc<Retries>,
    /// The merged objects that the last listing has found, by their last segments.
    pub(super) merged: Arc<Mutex<BTreeMap<u64, Span>>>,
    /// For a tenant's archive, the archive of all tenants and the tenant's name.
    pub(super) parent: Option<Arc<(Archive, String)>>,
}

/// An object that holds one segment, or several merged ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Span {
    pub(super) first: u64,
    pub(super) last: u64,
}

impl Span {
    pub(super) fn single(number: u64) -> Self {
        Self {
            first: number,
            last: number,
        }
    }

    /// Parses the name of a merged object. For example, `merged/000000000132-000000000005` holds
    /// the segments 5 to 132.
    pub(super) fn of(object: &str) -> Option<Self> {
        let (last, first) = object.strip_prefix(MERGED)?.get(1..)?.split_once('-')?;
        let span = Self {
            first: first.parse().ok()?,
            last: last.parse().ok()?,
        };
        let is_ours = span.is_merged() && span.path().as_ref() == object;
        is_ours.then_some(span)
    }

    pub(super) fn is_merged(self) -> bool {
        self.first < self.last
    }

    /// The last number comes first, so that a listing can start at the object that holds a segment.
    pub(super) fn path(self) -> Path {
        if !self.is_merged() {
            return path(LOG, self.last);
        }
        format!("{}-{:0NUMBER_DIGITS$}", path(MERGED, self.last), self.first).into()
    }
}

/// Returns the name for `number` in `folder`, such as `log/000000000042`.
pub(super) fn path(folder: &str, number: u64) -> Path {
    format!("{folder}/{number:0NUMBER_DIGITS$}").into()
}

/// Returns the number of an object in `folder`, or `None` if a backup would not name one like that.
pub(super) fn number_of(folder: &str, object: &str) -> Option<u64> {
    let name = object.strip_prefix(folder)?.strip_prefix('/')?;
    let (number, suffix) = name.split_at_checked(NUMBER_DIGITS)?;
    let is_ours = match folder {
        BASES => suffix.trim_end_matches(".age").ends_with(".db.zst") && !suffix.contains('/'),
        MERGED => Span::of(object).is_some(),
        _ => suffix.is_empty(),
    };
    if !is_ours {
        return None;
    }
    number.parse().ok()
}

/// Creates the folders of an archive in a directory, so that only their owner can read them.
pub(super) fn create_folders(url: &str) -> std::io::Result<()> {
    let Some(directory) = location::directory(url) else {
        return Ok(());
    };

    let mut builder = DirBuilder::new();
    builder.recursive(true).mode(0o700);
    for folder in [LOG, MERGED, BASES, INDEX] {
        builder.create(directory.join(folder))?;
    }
    Ok(())
}

/// Sends a write, and repeats it after a pause if the store refuses it as too frequent. The retries
/// of `object_store` follow each other too quickly for that limit.
async fn write_paced<T, F>(write: impl Fn() -> F) -> object_store::Result<T>
where
    F: Future<Output = object_store::Result<T>>,
{
    for _ in 0..WRITE_WAITS_MAX {
        match with_refusal(write()).await {
            Err(error) if Refusal::of(&error) == Some(Refusal::Status(429)) => {}
            result => return result,
        }
        tokio::time::sleep(WRITE_INTERVAL).await;
    }
    with_refusal(write()).await
}

impl Archive {
    /// Opens an archive without sending a request.
    pub(crate) fn open(url: &str, credentials: CredentialArgs) -> anyhow::Result<Self> {
        let is_remote = location::directory(url).is_none();
        Ok(Self {
            url: url.to_owned(),
            store: credentials.open(url)?,
            retries: Retries::new(if is_remote { WAIT_MAX } else { Duration::ZERO }),
            merged: Arc::default(),
            parent: None,
        })
    }

    /// Returns whether `url` names a directory that does not exist.
    pub(super) fn is_missing(url: &str) -> bool {
        location::directory(url).is_some_and(|path| path.try_exists().is_ok_and(|exists| !exists))
    }

    /// Like [`open`](Self::open), but for a backup. It creates a missing directory. It also turns
    /// off the retries of reads, because a backup reports each error and then tries again itself.
    pub(crate) fn create(url: &str, credentials: CredentialArgs) -> anyhow::Result<Self> {
        let failed = |error| UsageError::new(format!("cannot create the archive {url}: {error}"));
        create_folders(url).map_err(failed)?;
        Ok(Self {
            retries: Retries::new(Duration::ZERO),
            ..Self::open(url, credentials)?
        })
    }

    /// Returns the archive of a tenant below this one, or else this one.
    pub(crate) fn of_tenant(&self, name: Option<&str>) -> Self {
        let Some(name) = name else {
            return self.clone();
        };
        Self {
            parent: Some(Arc::new((self.clone(), name.to_owned()))),
            ..self.below(path_of(name))
        }
    }

    /// Returns the archive of a group below this one, which is that of a sharded service.
    pub(crate) fn of_group(&self, name: &str) -> Self {
        self.below(format!("groups/{}", file_name_of(name)))
    }

    fn below(&self, path: String) -> Self {
        Self {
            url: format!("{}/{path}", self.url.trim_end_matches('/')),
            store: Arc::new(PrefixStore::new(self.store.clone(), path)),
            retries: self.retries.clone(),
            merged: Arc::default(),
            parent: None,
        }
    }

    /// Creates or replaces an object.
    pub(super) async fn overwrite(&self, object: &str, text: String) -> Result<()> {
        let path = Path::from(object);
        let payload = PutPayload::from(text);
        write_paced(|| self.store.put(&path, payload.clone())).await?;
        Ok(())
    }

    /// Returns whether an operand names an archive rather than another source.
    pub(crate) fn is_named_by(operand: &str) -> bool {
        let has_bases = |directory: &std::path::Path| directory.join(BASES).is_dir();
        let has_scheme = location::SCHEMES
            .iter()
            .any(|scheme| operand.starts_with(scheme));
        has_scheme || location::directory(operand).is_some_and(has_bases)
    }

    /// Fails unless the store refuses to create an object twice, on which the log depends.
    pub(super) async fn check_writable(&self) -> Result<(), BackupError> {
        create_folders(&self.url)?;
        let probe = Path::from("kvtool-probe");
        let create = || self.put_if_absent(&probe, "probe\n".into());

        // A store that honors the condition cannot create the probe twice in a row. The probe is
        // never deleted, so in an existing archive the first attempt is already refused.
        if create().await? && create().await? {
            Err(UsageError::new(format!(
                "the store of {} ignores conditional writes (If-None-Match), so backups could \
                 overwrite each other: upgrade it, or use another store",
                self.url
            )))?;
        }
        Ok(())
    }

    /// Creates an object. Returns `false` if it exists.
    pub(super) async fn put_if_absent(&self, path: &Path, payload: PutPayload) -> Result<bool> {
        for _ in 0..CONFLICTS_MAX {
            let create = || {
                self.store
                    .put_opts(path, payload.clone(), PutMode::Create.into())
            };
            match write_paced(create).await {
                Ok(_) => return Ok(true),
                Err(object_store::Error::AlreadyExists { .. }) => {}
                Err(error) => return Err(error.into()),
            }

            // A conflict does not prove that the object exists. S3 also reports one if concurrent
            // requests have collided, and then expects the request to be sent again.
            if self.has(path).await? {
                return Ok(false);
            }
        }

        let reason = format!("{path} keeps conflicting with another request");
        Err(ArchiveError::store(reason))
    }

    /// Lists the objects in `folder` with the number `first` or a higher one, in order, and keeps
    /// the `details` of each.
    pub(super) async fn list<T>(
        &self,
        folder: &str,
        first: u64,
        details: impl Fn(ObjectMeta) -> T,
    ) -> Result<Vec<(u64, T)>> {
        let prefix = Path::from(folder);
        let list = || {
            // A listing starts after its offset, so the offset is the number before `first`.
            let objects = match first.checked_sub(1) {
                Some(previous_number) => {
                    (self.store).list_with_offset(Some(&prefix), &path(folder, previous_number))
                }
                None => self.store.list(Some(&prefix)),
            };
            let wanted = objects.try_filter_map(|object| {
                let number = number_of(folder, object.location.as_ref());
                // Some stores ignore the offset.
                let number = number.filter(|number| *number >= first);
                ready(Ok(number.map(|number| (number, details(object)))))
            });
            wanted.try_collect()
        };

        let mut objects: Vec<_> = self.retries.retry(list).await?;
        objects.sort_unstable_by_key(|(number, _)| *number);
        Ok(objects)
    }

    /// Returns the numbers of the objects that [`list`](Self::list) finds.
    pub(super) async fn numbers(&self, folder: &str, first: u64) -> Result<Vec<u64>> {
        let objects = self.list(folder, first, drop).await?;
        Ok(objects.into_iter().map(|(number, ())| number).collect())
    }

    /// Deletes objects, roughly in order, and calls `deleted` after each. They may be gone already.
    pub(super) async fn delete(&self, paths: Vec<Path>, deleted: impl Fn()) -> Result<()> {
        let paths = stream::iter(paths).map(Ok).boxed();
        let deletions = self.store.delete_stream(paths).map(|result| match result {
            Ok(_) | Err(object_store::Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(error),
        });
        Ok(with_refusal(deletions.inspect_ok(|()| deleted()).try_collect()).await?)
    }

    pub(super) async fn has(&self, path: &Path) -> Result<bool> {
        match self.size_of(path).await {
            Ok(_) => Ok(true),
            Err(ArchiveError::Missing(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Returns the size of an object, and fails if it is missing.
    pub(super) async fn size_of(&self, path: &Path) -> Result<u64> {
        match self.retries.retry(|| self.store.head(path)).await {
            Ok(object) => Ok(object.size),
            // The response to HEAD has no body, so the status 400 comes without a reason. GET fails
            // with a body that says what is wrong.
            Err(error) if Refusal::of(&error) == Some(Refusal::Status(400)) => {
                Ok(self.get(path).await?.meta.size)
            }
            Err(error) => Err(read_error(path, error)),
        }
    }

    pub(super) async fn get(&self, path: &Path) -> Result<GetResult> {
        let response = self.retries.get(&self.store, path).await;
        response.map_err(|error| read_error(path, error))
    }
}

fn read_error(path: &Path, error: object_store::Error) -> ArchiveError {
    match error {
        object_store::Error::NotFound { .. } => ArchiveError::Missing(path.to_string()),
        _ if Refusal::of(&error) == Some(Refusal::Cold) => ArchiveError::Cold(path.to_string()),
        error => error.into(),
    }
}
