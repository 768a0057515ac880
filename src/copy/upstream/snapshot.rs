//! Downloads snapshot files, and handles the hash at their end.

use super::proxy::has_same_keys;
use crate::bolt::{Database, open_snapshot};
use crate::client::{Client, MESSAGE_LIMIT_BYTES};
use crate::error::{Error, UsageError};
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::mvcc::snapshot::{OWN_KEYSPACE_HEADER, WARNING_HEADER};
use crate::output::progress;
use crate::pb::etcdserverpb::{SnapshotRequest, SnapshotResponse};
use crate::store::StoreError;
use anyhow::{Context, Result, anyhow, bail};
use aws_lc_rs::digest::{self, Digest};
use futures_util::{Stream, TryStreamExt};
use rustix::fs::{StatVfs, fstatvfs};
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;

/// A database is a whole number of sectors. In a snapshot, its SHA-256 follows.
const SECTOR_BYTES: u64 = 512;
const HASH_BYTES: u64 = 32;
/// The size of the buffer for hashing.
const CHUNK_BYTES: u64 = 1 << 20;

/// Downloads a snapshot to `file` and verifies its hash. `check_room` gets the file's disk and the
/// bytes that are still to come, and fails if the download must stop. If the server warns that the
/// snapshot may lack writes, this prints and returns that warning.
pub(crate) async fn download(
    client: &Client,
    file: File,
    check_room: fn(&StatVfs, u64) -> io::Result<()>,
) -> Result<Option<String>> {
    // The proxy lists its members by itself, so a server that fails to do that is no proxy.
    let is_proxy = client.is_proxy().await.unwrap_or(false);
    let downloaded = file.try_clone()?;
    let warning = fetch(client, &file, check_room).await?;

    // This is slow, so it runs on a blocking thread. An interrupt can then still remove the file.
    let check = crate::runtime::task::spawn_blocking(move || {
        // A temporary file without a name is gone after a crash, so it needs no sync. Syncing it
        // would only delay the syncs of a server that uses the same disk.
        if downloaded.metadata()?.nlink() > 0 {
            downloaded.sync_all()?;
        }
        verify_hash(&downloaded)
    });
    if check.await?.context("cannot write the snapshot")? != Some(true) {
        bail!(corrupt("the downloaded snapshot does not match its hash"));
    }

    if is_proxy && !has_same_keys(client, &SnapshotReader::new(database(&file)?.0)?).await? {
        bail!(UsageError::new(format!(
            "{} is a gRPC proxy that may show only a namespace, but its snapshots have the whole \
             database: connect to a member, or use `kvtool dump` for the keys of the namespace",
            client.url()
        )));
    }
    Ok(warning)
}

/// Like [`download`], but neither syncs the file nor verifies its hash.
pub(crate) async fn fetch(
    client: &Client,
    file: &File,
    check_room: fn(&StatVfs, u64) -> io::Result<()>,
) -> Result<Option<String>> {
    let mut maintenance = client
        .maintenance
        .clone()
        .max_decoding_message_size(MESSAGE_LIMIT_BYTES);
    // Each caller has already settled its scope, so the server need not refuse a part.
    let mut request = tonic::Request::new(SnapshotRequest {});
    let metadata = request.metadata_mut();
    metadata.insert(OWN_KEYSPACE_HEADER, 1_u32.into());
    let response = maintenance.snapshot(request).await;
    let (headers, blobs, _) = response
        .context("the snapshot request failed")?
        .into_parts();
    receive(blobs, file, |bytes| check_room(&fstatvfs(file)?, bytes)).await?;

    let warning = headers
        .get(WARNING_HEADER)
        .and_then(|text| text.to_str().ok());
    if let Some(text) = warning {
        progress::warn(text);
    }
    Ok(warning.map(str::to_owned))
}

/// Writes a snapshot stream to a file.
async fn receive(
    mut blobs: impl Stream<Item = Result<SnapshotResponse, tonic::Status>> + Unpin,
    mut file: impl Write,
    has_room: impl Fn(u64) -> io::Result<()>,
) -> Result<()> {
    let bar = progress::sized("downloading");
    while let Some(message) = blobs
        .try_next()
        .await
        .context("the snapshot stream was cut off")?
    {
        let needed = message
            .remaining_bytes
            .saturating_add(message.blob.len() as u64);
        has_room(needed)
            .and_then(|()| file.write_all(&message.blob))
            .context("cannot write the snapshot")?;

        let done = bar.position() + message.blob.len() as u64;
        progress::advance(&bar, done, done.saturating_add(message.remaining_bytes));
        // Yield, or a stream that is always ready would keep interrupts from being noticed.
        tokio::task::yield_now().await;
    }
    Ok(())
}

/// Opens a snapshot and verifies its hash, which may be missing if `optional` is set. Returns the
/// database, its size and the open file, because the path may be replaced later.
pub(crate) fn open(path: &Path, optional: bool) -> Result<(Database, u64, File)> {
    let shown = crate::files::input::name(path);
    let file = open_snapshot(path).map_err(|error| {
        let message = format!("cannot read {shown}: {error}");
        match error.kind() {
            ErrorKind::InvalidData => anyhow!(corrupt(&message)),
            ErrorKind::StorageFull => anyhow!(message),
            _ => anyhow!(UsageError::new(message)),
        }
    })?;

    match verify_hash(&file).with_context(|| format!("cannot read {shown}"))? {
        Some(true) => {}
        Some(false) => bail!(corrupt("the snapshot does not match its hash")),
        None if optional => {}
        None => {
            return Err(UsageError::new(format!(
                "{shown} has no hash at its end, so it is truncated or not a snapshot. If it is \
                 the database of a stopped etcd, add --skip-hash-check"
            ))
            .into());
        }
    }

    let (database, bytes) = database(&file).with_context(|| format!("cannot read {shown}"))?;
    Ok((database, bytes, file))
}

/// Opens the database in a snapshot file, and returns it with its size excluding the hash.
pub(crate) fn database(file: &File) -> Result<(Database, u64)> {
    let bytes = file.metadata()?.len();
    let bytes = bytes - bytes % SECTOR_BYTES;
    let database = Database::open(file.try_clone()?, bytes).map_err(Error::from)?;
    Ok((database, bytes))
}

/// Returns whether a file matches the hash at its end, or `None` if it has none. `progress`
/// receives the numbers of bytes read.
pub(crate) fn matches_hash(file: &File, progress: &dyn Fn(u64)) -> io::Result<Option<bool>> {
    let length = file.metadata()?.len();
    match length % SECTOR_BYTES {
        0 => return Ok(None),
        HASH_BYTES => {}
        // The file was cut off within its hash, or something was appended.
        _ => return Ok(Some(false)),
    }

    let end = length - HASH_BYTES;
    let mut expected = [0; HASH_BYTES as usize];
    file.read_exact_at(&mut expected, end)?;
    Ok(Some(hash_of(file, end, progress)?.as_ref() == expected))
}

/// Returns whether a file of this length has a hash after its database, as a snapshot has.
pub(crate) fn ends_with_hash(length: u64) -> bool {
    length % SECTOR_BYTES == HASH_BYTES
}

/// Returns whether a file of this length is neither a snapshot nor a database without a hash.
pub(crate) fn has_odd_end(length: u64) -> bool {
    !ends_with_hash(length) && !length.is_multiple_of(SECTOR_BYTES)
}

/// Like [`matches_hash`], but shows a progress bar, and takes a partial hash for a missing one.
pub(crate) fn verify_hash(file: &File) -> io::Result<Option<bool>> {
    let length = file.metadata()?.len();
    if !ends_with_hash(length) {
        return Ok(None);
    }
    let bar = progress::sized("checking the hash");
    progress::advance(&bar, 0, length);
    matches_hash(file, &|bytes| bar.inc(bytes))
}

/// Returns the SHA-256 of the first `end` bytes of a file.
pub(crate) fn hash_of(file: &File, end: u64, progress: &dyn Fn(u64)) -> io::Result<Digest> {
    let mut hash = digest::Context::new(&digest::SHA256);
    let mut buffer = vec![0; CHUNK_BYTES as usize];
    for at in (0..end).step_by(buffer.len()) {
        let chunk = &mut buffer[..CHUNK_BYTES.min(end - at) as usize];
        file.read_exact_at(chunk, at)?;
        hash.update(chunk);
        progress(chunk.len() as u64);
    }
    Ok(hash.finish())
}

/// Returns the error for corrupt data.
pub(crate) fn corrupt(what: &str) -> Error {
    Error::Store(StoreError::Unreadable(what.into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::{FutureExt, stream};

    /// Otherwise the process would exit without removing its partial file.
    #[test]
    fn always_ready_snapshot_stream_can_be_interrupted() {
        let blobs = stream::iter([Ok(SnapshotResponse::default())]);
        let received = receive(blobs, std::io::sink(), |_| Ok(()));
        assert!(received.now_or_never().is_none());
    }
}
