//! Names, lists, reads and creates the objects of an archive.

use super::ArchiveError;
use super::location::{self, CredentialArgs};
use super::retries::{Retries, WAIT_MAX};
use super::segment::{Base, HEADER_BYTES_MAX, Header, sha256};
use crate::error::UsageError;
use anyhow::bail;
use bytes::Bytes;
use futures_util::future::ready;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use object_store::{
    GetResult, GetResultPayload, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, PutPayload,
};
use std::fs::DirBuilder;
use std::io::Read;
use std::ops::RangeInclusive;
use std::os::unix::fs::DirBuilderExt;
use std::sync::Arc;
use std::time::Duration;

/// The folders of an archive. The name of each object in them begins with a segment's number.
pub(super) const LOG: &str = "log";
pub(super) const BASES: &str = "bases";
/// Holds an empty object for each segment that may announce a base, and is written before it.
pub(super) const INDEX: &str = "index";
const NUMBER_DIGITS: usize = 12;
/// How often an object is sent if the store keeps reporting a conflict but has no such object.
const CONFLICTS_MAX: usize = 5;
pub(super) const REQUESTS_AT_ONCE: usize = 16;

type Result<T> = std::result::Result<T, ArchiveError>;

#[derive(Debug, Clone)]
pub(crate) struct Archive {
    pub(crate) url: String,
    pub(super) store: Arc<dyn ObjectStore>,
    retries: Arc<Retries>,
}

pub(super) fn path(folder: &str, number: u64) -> Path {
    format!("{folder}/{number:0NUMBER_DIGITS$}").into()
}

/// Returns the number of an object in `folder`, or `None` if a backup would not name one like that.
pub(super) fn number_of(folder: &str, object: &str) -> Option<u64> {
    let name = object.strip_prefix(folder)?.strip_prefix('/')?;
    let (number, rest) = name.split_at_checked(NUMBER_DIGITS)?;
    let is_ours = match folder {
        BASES => rest.trim_end_matches(".age").ends_with(".db.zst") && !rest.contains('/'),
        _ => rest.is_empty(),
    };
    number.parse().ok().filter(|_| is_ours)
}

/// Creates the folders of an archive in a directory, so that only their owner can read them.
fn create_folders(url: &str) -> std::io::Result<()> {
    let Some(directory) = location::directory(url) else {
        return Ok(());
    };
    let create = |folder| {
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(directory.join(folder))
    };
    [LOG, BASES, INDEX].into_iter().try_for_each(create)
}

impl Archive {
    /// Opens an archive without sending a request.
    pub(crate) fn open(url: &str, credentials: CredentialArgs) -> anyhow::Result<Self> {
        let is_remote = location::directory(url).is_none();
        Ok(Self {
            url: url.to_owned(),
            store: credentials.open(url)?,
            retries: Retries::new(if is_remote { WAIT_MAX } else { Duration::ZERO }),
        })
    }

    /// Like [`open`](Self::open), but creates a missing directory, and leaves it to the backup to
    /// report errors and to try again.
    pub(crate) fn create(url: &str, credentials: CredentialArgs) -> anyhow::Result<Self> {
        let failed = |error| UsageError::new(format!("cannot create the archive {url}: {error}"));
        create_folders(url).map_err(failed)?;
        Ok(Self {
            retries: Retries::new(Duration::ZERO),
            ..Self::open(url, credentials)?
        })
    }

    /// Returns whether an operand names an archive rather than another source.
    pub(crate) fn is_named_by(operand: &str) -> bool {
        let has_bases = |directory: &std::path::Path| directory.join(BASES).is_dir();
        location::SCHEMES
            .iter()
            .any(|scheme| operand.starts_with(scheme))
            || location::directory(operand).is_some_and(has_bases)
    }

    /// Fails unless the store refuses to create an object twice, on which the log depends.
    pub(super) async fn check_writable(&self) -> anyhow::Result<()> {
        create_folders(&self.url)?;
        let probe = Path::from("kvtool-probe");
        let create = || self.put_if_absent(&probe, "probe\n".into());
        if create().await? && create().await? {
            bail!(UsageError::new(format!(
                "the store of {} ignores conditional writes (If-None-Match), so backups could \
                 overwrite each other: upgrade it, or use another store",
                self.url
            )));
        }
        Ok(())
    }

    /// Creates an object. Returns `false` if it exists.
    async fn put_if_absent(&self, path: &Path, payload: PutPayload) -> Result<bool> {
        for _ in 0..CONFLICTS_MAX {
            match self
                .store
                .put_opts(path, payload.clone(), PutMode::Create.into())
                .await
            {
                Ok(_) => return Ok(true),
                Err(object_store::Error::AlreadyExists { .. }) => {}
                Err(error) => return Err(error.into()),
            }
            // S3 also reports a conflict when it has stored nothing and wants the request again.
            match self.size_of(path).await {
                Err(ArchiveError::Missing(_)) => {}
                found => return found.map(|_| false),
            }
        }
        Err(ArchiveError::Store(format!(
            "{path} keeps conflicting with another request"
        )))
    }

    /// Stores a segment. Returns `false` if another one has its number. It is safe to repeat.
    pub(super) async fn append(&self, header: &Header, segment: PutPayload) -> Result<bool> {
        if header.base.is_some() {
            self.put_if_absent(&path(INDEX, header.number), PutPayload::new())
                .await?;
        }
        Ok(self
            .put_if_absent(&path(LOG, header.number), segment)
            .await?
            || self.header(header.number).await?.hash == header.hash)
    }

    /// Lists the objects in `folder` with the number `first` or a higher one, in any order.
    pub(super) fn list(
        &self,
        folder: &'static str,
        first: u64,
    ) -> impl Stream<Item = Result<(u64, ObjectMeta)>> + Unpin + use<> {
        self.list_raw(folder, first).err_into()
    }

    fn list_raw(
        &self,
        folder: &'static str,
        first: u64,
    ) -> impl Stream<Item = object_store::Result<(u64, ObjectMeta)>> + Unpin + use<> {
        let prefix = Path::from(folder);
        let objects = match first.checked_sub(1) {
            Some(before) => self
                .store
                .list_with_offset(Some(&prefix), &path(folder, before)),
            None => self.store.list(Some(&prefix)),
        };
        objects.try_filter_map(move |object| {
            let number = number_of(folder, object.location.as_ref());
            // Some stores ignore the offset.
            let number = number.filter(|number| *number >= first);
            ready(Ok(number.map(|number| (number, object))))
        })
    }

    /// Returns the numbers of the objects that [`list`](Self::list) finds, in order.
    pub(super) async fn numbers(&self, folder: &'static str, first: u64) -> Result<Vec<u64>> {
        let list = || {
            self.list_raw(folder, first)
                .map_ok(|(number, _)| number)
                .try_collect()
        };
        let mut numbers: Vec<_> = self.retries.retry(list).await?;
        numbers.sort_unstable();
        Ok(numbers)
    }

    /// Returns whether `base` and its segments up to the number `last` exist.
    pub(super) async fn has_all_from(&self, base: &Base, last: u64) -> Result<bool> {
        match self.size_of(&base.object.as_str().into()).await {
            Err(ArchiveError::Missing(_)) => return Ok(false),
            checked => checked?,
        };
        let segments = self.numbers(LOG, base.first_segment).await?.into_iter();
        Ok(segments
            .filter(|number| *number <= last)
            .eq(base.first_segment..=last))
    }

    /// Returns the size of an object, and fails if it is missing.
    pub(super) async fn size_of(&self, path: &Path) -> Result<u64> {
        let found = self.retries.retry(|| self.store.head(path)).await;
        match found.map_err(|error| read_error(path, error)) {
            // The response to HEAD has no body, so only another request shows the reason.
            Err(error) if error.has_status("400") => Ok(self.get(path).await?.meta.size),
            found => Ok(found?.size),
        }
    }

    pub(super) async fn get(&self, path: &Path) -> Result<GetResult> {
        let response = self.retries.get(&self.store, path).await;
        response.map_err(|error| read_error(path, error))
    }

    /// Reads only the header of a segment.
    pub(super) async fn header(&self, number: u64) -> Result<Header> {
        let mut chunks = self.get(&path(LOG, number)).await?.into_stream();
        let (mut bytes, mut lines) = (Vec::new(), 0);
        while lines < 2
            && bytes.len() < HEADER_BYTES_MAX
            && let Some(chunk) = chunks.try_next().await?
        {
            lines += chunk.iter().filter(|byte| **byte == b'\n').take(2).count();
            bytes.extend_from_slice(&chunk);
        }
        Ok(parse(number, &bytes)?.0)
    }

    /// Reads the headers of segments in order.
    pub(super) fn headers(
        &self,
        numbers: impl IntoIterator<Item = u64>,
    ) -> impl Stream<Item = Result<Header>> {
        stream::iter(numbers)
            .map(|number| self.header(number))
            .buffered(REQUESTS_AT_ONCE)
    }

    /// Reads segments in order, and returns each header with the encoded records. The requests
    /// overlap, but only one body is in memory at a time.
    pub(super) fn segments(
        &self,
        numbers: RangeInclusive<u64>,
    ) -> impl Stream<Item = Result<(Header, Bytes)>> {
        let request =
            move |number| async move { Ok((number, self.get(&path(LOG, number)).await?)) };
        let responses = stream::iter(numbers)
            .map(request)
            .buffered(REQUESTS_AT_ONCE);
        responses.and_then(async |(number, response): (u64, GetResult)| {
            let bytes = read_body(response).await?;
            let (header, records) = parse(number, &bytes)?;
            if sha256(records) != header.records_sha256 {
                return Err(hash_mismatch(path(LOG, number)));
            }
            Ok((header, bytes.slice_ref(records)))
        })
    }
}

/// Reads a response into a buffer that this thread allocates. This blocks for a file.
async fn read_body(response: GetResult) -> Result<Bytes> {
    let GetResultPayload::File(mut file, path) = response.payload else {
        return Ok(response.bytes().await?);
    };
    let mut bytes = Vec::new();
    match file.read_to_end(&mut bytes) {
        Ok(_) => Ok(bytes.into()),
        Err(error) => Err(ArchiveError::Store(format!("{}: {error}", path.display()))),
    }
}

fn parse(number: u64, bytes: &[u8]) -> Result<(Header, &[u8])> {
    let object = path(LOG, number);
    match Header::parse(&object, bytes)? {
        (header, records) if header.number == number => Ok((header, records)),
        _ => Err(ArchiveError::corrupt(
            object,
            "it is a copy of another segment",
        )),
    }
}

fn read_error(path: &Path, error: object_store::Error) -> ArchiveError {
    match error {
        object_store::Error::NotFound { .. } => ArchiveError::Missing(path.to_string()),
        // These are the codes of S3 and of Azure.
        _ if ["InvalidObjectState", "BlobArchived"]
            .iter()
            .any(|it| error.to_string().contains(it)) =>
        {
            ArchiveError::Cold(path.to_string())
        }
        error => error.into(),
    }
}

pub(super) fn hash_mismatch(object: impl std::fmt::Display) -> ArchiveError {
    ArchiveError::corrupt(
        object,
        "it does not match its hash, so it was cut off or altered",
    )
}

/// Fails unless `header` follows the segment with the hash `previous`, which it then replaces.
pub(super) fn follow_chain(previous: &mut String, header: &Header) -> Result<()> {
    if std::mem::replace(previous, header.hash.clone()) == header.previous {
        return Ok(());
    }
    Err(ArchiveError::corrupt(
        path(LOG, header.number),
        "it does not continue the segment before it, so one of them is from another archive",
    ))
}
