//! The directory that holds the snapshots of all tenants.

use crate::copy::upstream::tenants::{MANIFEST, Manifest, path_of, snapshot_of};
use crate::error::UsageError;
use crate::files::output::sync_name;
use anyhow::{Context, Result, ensure};
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::Write;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

/// The name of the manifest while snapshots are being saved. Readers refuse a directory without a
/// manifest, and the next run recognizes by this file that it may replace the snapshots.
const PARTIAL_MANIFEST: &str = "tenants.json.partial";

/// A directory whose snapshots are being saved.
pub(crate) struct PartialDirectory {
    path: PathBuf,
    /// The manifest, whose lock keeps other runs out.
    _manifest: File,
}

impl PartialDirectory {
    /// Prepares `path`, which must be new, empty or left by an interrupted run. It then has no
    /// snapshots, so that those of two runs do not get mixed.
    pub(crate) fn begin(path: &Path, manifest: &Manifest) -> Result<Self> {
        let shown = path.display();
        let not_empty = || {
            UsageError::new(format!(
                "{shown} is not a new or empty directory, which the snapshots of all tenants need: \
                 choose another one"
            ))
        };
        let cannot_write = || format!("cannot write {shown}");

        let partial = path.join(PARTIAL_MANIFEST);
        let is_usable = !path.exists() || is_empty_directory(path) || partial.is_file();
        ensure!(is_usable, not_empty());

        let mut builder = DirBuilder::new();
        builder.recursive(true).mode(0o700);
        builder.create(path).with_context(cannot_write)?;
        let opened = File::options().create(true).append(true).open(partial);
        let mut file = opened.with_context(cannot_write)?;

        let is_in_use = matches!(file.try_lock(), Err(TryLockError::WouldBlock));
        ensure!(
            !is_in_use,
            "another process is saving snapshots to {shown}: wait for it, or choose another directory"
        );
        // Another run may have finished since the first check.
        ensure!(!path.join(MANIFEST).exists(), not_empty());

        let mut start_over = || -> Result<()> {
            let snapshots = path.join(path_of(""));
            if snapshots.exists() {
                fs::remove_dir_all(&snapshots)?;
            }
            builder.create(snapshots)?;

            file.set_len(0)?;
            file.write_all(manifest.encode()?.as_bytes())?;
            Ok(file.sync_all()?)
        };
        start_over().with_context(cannot_write)?;

        Ok(Self {
            path: path.to_owned(),
            _manifest: file,
        })
    }

    /// Returns the path of the snapshot of the instance `name`.
    pub(crate) fn file_of(&self, name: &str) -> PathBuf {
        snapshot_of(&self.path, name)
    }

    /// Makes the directory available to readers.
    pub(crate) fn finish(self) -> Result<()> {
        let manifest = self.path.join(MANIFEST);
        fs::rename(self.path.join(PARTIAL_MANIFEST), &manifest)
            .and_then(|()| sync_name(&manifest))
            .and_then(|()| sync_name(&self.path))
            .with_context(|| format!("cannot write {}", manifest.display()))
    }
}

fn is_empty_directory(path: &Path) -> bool {
    path.read_dir()
        .is_ok_and(|mut entries| entries.next().is_none())
}
