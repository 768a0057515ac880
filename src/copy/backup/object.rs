//! Reads and writes one object that belongs to no archive, such as a snapshot.

use super::base::upload_file;
use super::http::with_refusal;
use super::location::{self, CredentialArgs};
use super::{Archive, ArchiveError};
use crate::error::UsageError;
use crate::files::input::TemporaryFile;
use crate::output::progress;
use anyhow::{Context, Result, ensure};
use futures_util::TryStreamExt;
use object_store::path::Path;
use std::fs::File;
use std::io::{Seek, Write};

pub(crate) struct Object {
    bucket: Archive,
    name: Path,
}

impl Object {
    /// Checks the URL and that there are credentials, without sending a request.
    pub(crate) fn open(url: &str, credentials: CredentialArgs) -> Result<Self> {
        let expected = || {
            UsageError::new(
                "expected a path, s3://BUCKET/NAME, gs://BUCKET/NAME or az://CONTAINER/NAME, \
                 without a final slash, credentials or options",
            )
        };
        let is_plain = !url.ends_with('/') && !url.contains(['@', '?']);
        ensure!(is_plain && location::directory(url).is_none(), expected());

        let (scheme, rest) = url.split_once("://").ok_or_else(expected)?;
        let (bucket, name) = rest.split_once('/').ok_or_else(expected)?;
        Ok(Self {
            name: Path::parse(name).map_err(|_| expected())?,
            bucket: Archive::open(&format!("{scheme}://{bucket}"), credentials)?,
        })
    }

    /// Creates or replaces the object in one step, and returns its size.
    pub(crate) async fn upload(&self, mut file: File) -> Result<u64> {
        file.rewind()?;
        let bytes = file.metadata()?.len();
        upload_file(&self.bucket, &self.name, file, bytes).await?;
        Ok(bytes)
    }

    pub(crate) async fn exists(&self) -> Result<bool> {
        Ok(self.bucket.has(&self.name).await?)
    }

    /// Copies the object into a temporary file without a name.
    pub(crate) async fn download(&self) -> Result<File> {
        let response = self.bucket.get(&self.name).await?;
        let bar = progress::sized("downloading");
        bar.set_length(response.meta.size);

        let mut copy = TemporaryFile::new(std::path::Path::new(""))?;
        let mut chunks = response.into_stream();
        while let Some(chunk) = chunks.try_next().await.map_err(ArchiveError::from)? {
            copy.write_all(&chunk)
                .context("cannot write a temporary file")?;
            bar.inc(chunk.len() as u64);
        }
        copy.file.rewind()?;
        Ok(copy.file)
    }

    /// Returns whether the name of any object begins with this one's and a slash.
    pub(crate) async fn has_objects_below(&self) -> Result<bool> {
        let mut listing = self.bucket.store.list(Some(&self.name));
        let first = with_refusal(listing.try_next()).await;
        Ok(first.map_err(ArchiveError::from)?.is_some())
    }
}
