//! Snapshots in an object store. Each passes through a temporary file.

#[cfg(feature = "backup")]
use crate::copy::backup::{CredentialArgs, Object};
use crate::error::UsageError;
use crate::files::input::temp_dir;
use anyhow::{Context, Result, ensure};
use clap::Args;
use std::fs::File;
use std::io::Write;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

/// How to reach an object store.
#[derive(Debug, Clone, Copy, Args)]
pub(super) struct RemoteArgs {
    #[cfg(feature = "backup")]
    #[command(flatten)]
    credentials: CredentialArgs,
}

/// Returns the URL that stands in place of a path, if there is one.
fn url_in(path: &Path) -> Option<&str> {
    path.to_str().filter(|text| text.contains("://"))
}

pub(super) fn is_url(path: &Path) -> bool {
    url_in(path).is_some()
}

pub(super) fn temporary_file() -> Result<File> {
    tempfile::tempfile_in(temp_dir()).context("cannot create a temporary file")
}

impl RemoteArgs {
    #[cfg(feature = "backup")]
    pub(super) fn object(self, url: &Path) -> Result<Object> {
        Object::open(&url.to_string_lossy(), self.credentials)
    }

    #[cfg(not(feature = "backup"))]
    pub(super) fn object(self, _url: &Path) -> Result<Object> {
        Err(UsageError::new("object stores need a kvtool with the feature `backup`").into())
    }

    /// If `path` is a URL, downloads the object, and makes `path` lead to the copy for as long as
    /// the result is kept. The copy has no name, so it is gone however the process ends.
    pub(super) async fn fetch(self, path: &mut PathBuf) -> Result<Option<File>> {
        let Some(url) = url_in(path) else {
            return Ok(None);
        };
        let copy = self.object(path)?.download().await;
        let copy = copy.with_context(|| format!("cannot download {url}"))?;
        *path = format!("/dev/fd/{}", copy.as_raw_fd()).into();
        Ok(Some(copy))
    }

    pub(super) async fn upload(self, file: File, url: &Path) -> Result<u64> {
        let uploaded = self.object(url)?.upload(file).await;
        uploaded.with_context(|| format!("cannot upload {}", url.display()))
    }

    pub(super) async fn upload_text(self, text: &str, url: &Path) -> Result<()> {
        let mut file = temporary_file()?;
        file.write_all(text.as_bytes())?;
        self.upload(file, url).await.map(drop)
    }

    /// Fails if there are objects below `url`, which could get mixed with those of a new snapshot.
    pub(super) async fn require_empty(self, url: &Path) -> Result<()> {
        ensure!(
            !self.object(url)?.has_objects_below().await?,
            UsageError::new(format!(
                "there are objects below {}, and this snapshot needs a folder of its own: choose \
                 another name",
                url.display()
            ))
        );
        Ok(())
    }

    /// Uploads the snapshot in `directory`. The files at its top go last, because a reader takes
    /// the manifest there for the sign that the snapshot is complete.
    pub(super) async fn upload_directory(self, directory: &Path, url: &Path) -> Result<()> {
        let mut files = Vec::new();
        let mut folders = vec![directory.to_owned()];
        while let Some(folder) = folders.pop() {
            for entry in folder.read_dir()? {
                let path = entry?.path();
                let list = if path.is_dir() {
                    &mut folders
                } else {
                    &mut files
                };
                list.push(path);
            }
        }

        for path in files.iter().rev() {
            let object = url.join(path.strip_prefix(directory)?);
            self.upload(File::open(path)?, &object).await?;
        }
        Ok(())
    }
}

/// No object can be opened without the feature.
#[cfg(not(feature = "backup"))]
pub(super) enum Object {}

#[cfg(not(feature = "backup"))]
impl Object {
    async fn upload(&self, _file: File) -> Result<u64> {
        match *self {}
    }

    async fn download(&self) -> Result<File> {
        match *self {}
    }

    async fn has_objects_below(&self) -> Result<bool> {
        match *self {}
    }
}
