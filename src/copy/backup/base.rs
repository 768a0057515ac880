//! Uploads and downloads bases, which are the snapshots in an archive.

use super::archive::{BASES, path};
use super::encryption::{Identities, Recipients};
use super::error::Result;
use super::http::with_refusal;
use super::segment::Base;
use super::{Archive, ArchiveError};
use crate::copy::upstream::snapshot::{database, hash_of};
use crate::files::input::TemporaryFile;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::output::progress;
use crate::runtime::task::spawn_blocking;
use anyhow::Context;
use aws_lc_rs::digest;
use bytes::{Buf, Bytes};
use futures_util::TryStreamExt;
use futures_util::stream::BoxStream;
use indicatif::ProgressBar;
use object_store::{GetResultPayload, MultipartUpload, ObjectStoreExt};
use std::fs::File;
use std::io::{self, BufWriter, Read, Seek, Write};
use std::path::Path;
use std::sync::Arc;
use tokio::io::AsyncReadExt;
use tokio::runtime::Handle;

/// The size of one part of an upload, unless that would make more parts than S3 allows.
const PART_BYTES: u64 = 8 << 20;
const PARTS_MAX: u64 = 10_000;
const BUFFER_BYTES: usize = 1 << 20;

/// Encodes and uploads a snapshot. Returns the name and the hash of the object.
pub(super) async fn upload(
    archive: &Archive,
    recipients: Arc<Recipients>,
    mut snapshot: File,
    first_segment: u64,
) -> Result<(String, String)> {
    let is_encrypted = recipients.id.is_some();
    let suffix = if is_encrypted { ".age" } else { "" };
    let unique: u64 = rand::random();
    let prefix = path(BASES, first_segment);
    let object = format!("{prefix}-{unique:016x}.db.zst{suffix}");

    let encode = move || {
        let mut encoded = TemporaryFile::new(Path::new(""))?;
        snapshot.rewind()?;
        recipients.encode(snapshot, &mut encoded)?;
        encoded.file.rewind()?;
        io::Result::Ok((hash_of(&encoded.file, encoded.bytes, &drop)?, encoded))
    };
    let encoded = spawn_blocking(encode).await?;
    let (hash, encoded) = encoded.context("cannot compress the base")?;

    upload_file(
        archive,
        &object.as_str().into(),
        encoded.file,
        encoded.bytes,
    )
    .await?;
    Ok((object, hex::encode(hash)))
}

/// Creates or replaces an object with the `bytes` of `file`. It appears only when it is complete.
pub(super) async fn upload_file(
    archive: &Archive,
    object: &object_store::path::Path,
    file: File,
    bytes: u64,
) -> Result<()> {
    let upload = with_refusal(archive.store.put_multipart(object)).await;
    let mut upload = upload.map_err(ArchiveError::from)?;
    let sent = send_parts(&mut *upload, file, bytes);

    if let Err(error) = sent.await {
        // A failure to abort is ignored: the store is probably unreachable, and the first error
        // says more.
        let _ = upload.abort().await;
        return Err(error);
    }
    Ok(())
}

/// Sends the `bytes` of `file` one part at a time, and completes the upload.
async fn send_parts(upload: &mut dyn MultipartUpload, file: File, bytes: u64) -> Result<()> {
    let mut file = tokio::fs::File::from_std(file);
    let part_bytes = PART_BYTES.max(bytes.div_ceil(PARTS_MAX));
    let bar = progress::sized("uploading");
    for sent_bytes in (0..bytes).step_by(part_bytes as usize) {
        progress::advance(&bar, sent_bytes, bytes);
        let mut part = vec![0; part_bytes.min(bytes - sent_bytes) as usize];
        file.read_exact(&mut part).await?;

        // The store gets a clone, so that the buffer is freed here, where it was allocated.
        let part = Bytes::from(part);
        let sent = with_refusal(upload.put_part(part.clone().into())).await;
        sent.map_err(ArchiveError::from)?;
    }

    let completed = with_refusal(upload.complete()).await;
    completed.map_err(ArchiveError::from)?;
    Ok(())
}

/// Downloads, verifies and decodes a base into an unnamed temporary file. This blocks.
pub(super) fn open(archive: &Archive, keys: &Identities, base: &Base) -> Result<SnapshotReader> {
    let mut download = Download::start(archive, base)?;
    let mut copy = TemporaryFile::new(Path::new(""))?;
    let decoder = keys.decode(&mut download, base.object.ends_with(".age"));
    let decoded = decoder.and_then(|mut decoder| {
        let mut output = BufWriter::with_capacity(BUFFER_BYTES, &mut copy);
        let copied = io::copy(&mut decoder, &mut output).and_then(|_| output.flush());
        copied.with_context(|| format!("cannot unpack {}", base.object))
    });

    // A corrupt object makes the decoder fail as if the key were wrong or the compression invalid.
    // So the hash is checked before the decoder's error is returned, to report the real cause.
    download.finish(base)?;
    decoded?;
    Ok(SnapshotReader::new(database(&copy.file)?.0)?)
}

/// Compares a base with its hash, which needs no key. This blocks.
pub(super) fn check(archive: &Archive, base: &Base) -> Result<(), ArchiveError> {
    Download::start(archive, base)?.finish(base)
}

/// A blocking reader that hashes an object.
struct Download {
    body: Box<dyn Read>,
    hash: digest::Context,
    bar: ProgressBar,
    /// The error with which the store has cut the download short. Without it, `finish` would find a
    /// wrong hash, and report an intact object as corrupt.
    failure: Option<ArchiveError>,
}

impl Download {
    fn start(archive: &Archive, base: &Base) -> Result<Self, ArchiveError> {
        let response = Handle::current().block_on(archive.get(&base.object.as_str().into()))?;
        let bar = progress::sized("reading the base");
        bar.set_length(response.meta.size);
        Ok(Self {
            body: match response.payload {
                GetResultPayload::File(file, _) => Box::new(file),
                GetResultPayload::Stream(chunks) => Box::new(Body {
                    chunk: Bytes::new(),
                    chunks,
                }),
            },
            hash: digest::Context::new(&digest::SHA256),
            bar,
            failure: None,
        })
    }

    /// Reads the rest of the object, and fails unless it has the hash that `base` records.
    fn finish(mut self, base: &Base) -> Result<(), ArchiveError> {
        // The hash covers the whole object, so whatever the caller has left is read now.
        let mut buffer = vec![0; BUFFER_BYTES];
        while self.failure.is_none() && self.read(&mut buffer).is_ok_and(|count| count > 0) {}

        match self.failure {
            Some(error) => Err(error),
            None if hex::encode(self.hash.finish()) == base.sha256 => Ok(()),
            None => Err(ArchiveError::hash_mismatch(&base.object)),
        }
    }
}

impl Read for Download {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.body.read(buffer).map_err(|error| {
            let error = error.downcast().unwrap_or_else(ArchiveError::store);
            io::Error::other(self.failure.insert(error).clone())
        })?;
        self.hash.update(&buffer[..count]);
        self.bar.inc(count as u64);
        Ok(count)
    }
}

/// A blocking reader of a response's body.
struct Body {
    /// The unread part of the current chunk.
    chunk: Bytes,
    /// The chunks after that one.
    chunks: BoxStream<'static, object_store::Result<Bytes>>,
}

impl Read for Body {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Self { chunk, chunks } = self;
        while chunk.is_empty() {
            match Handle::current().block_on(chunks.try_next()) {
                Ok(Some(next)) => *chunk = next,
                Ok(None) => break,
                Err(error) => return Err(io::Error::other(ArchiveError::from(error))),
            }
        }
        chunk.reader().read(buffer)
    }
}
