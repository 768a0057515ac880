//! What an open engine knows about its corrupt files.
//!
//! The engine's errors do not say which file they concern. A failed read therefore only raises a
//! suspicion, and the scrub then searches for the file. The store counts as corrupt from the failed
//! read on, until the engine has deleted all corrupt files.
//!
//! If the engine's own checksums catch the damage, only the reads of that part fail, and the rest
//! of the store stays usable. Otherwise, as when a file was replaced by another valid one, the
//! engine would return wrong data without an error. The whole store is then refused, unless the
//! operator has accepted that risk.

use super::file::{DataFile, Fault};
use super::start::Checked;
use super::{KNOWN, WAITED_BYTES_MAX};
use crate::store::StoreError;
use crate::store::local::errors;
use crate::store::local::tree::Trees;
use fjall::AbstractTree;
use parking_lot::Mutex;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The number of corrupt files that are remembered.
const FAULTS_MAX: usize = 1000;

/// The corrupt files of an open engine.
pub(in crate::store::local) struct Corruption {
    /// The data directory.
    directory: PathBuf,
    /// The absolute path of the engine's directory.
    data: PathBuf,
    trees: Trees,
    /// Whether the operator accepts files that may hold wrong data, by the file `ACCEPT_CORRUPT`.
    accepts_all: bool,
    faults: Mutex<Vec<Fault>>,
    /// The error of every further read, once a file may have returned wrong data.
    refusal: OnceLock<StoreError>,
}

impl Corruption {
    pub(in crate::store::local) fn new(checked: &Checked, trees: Trees) -> Self {
        Self {
            directory: checked.directory.clone(),
            data: checked.data.clone(),
            trees,
            accepts_all: checked.accepts_all,
            faults: Mutex::new(checked.faults.clone()),
            refusal: OnceLock::new(),
        }
    }

    /// Describes the corruption, if there is any. Clients see the text, so it has no absolute path.
    pub(in crate::store::local) fn summary(&self) -> Option<String> {
        let faults = self.faults.lock();
        let what = match faults.first() {
            Some(fault) => {
                let directory = self.data.parent().unwrap_or(&self.data);
                format!("the file {}", relative(fault, directory).display())
            }
            None if self.trees.suspicion.is_raised() => "a file".to_owned(),
            None => return None,
        };
        Some(format!("{what} {}", crate::store::IS_CORRUPT))
    }

    /// Fails if a file may return wrong data.
    pub(in crate::store::local) fn check_usable(&self) -> Result<(), StoreError> {
        match self.refusal.get() {
            Some(error) => Err(error.clone()),
            None => Ok(()),
        }
    }

    /// Returns the error for the first file that is known to be corrupt.
    pub(in crate::store::local) fn error(&self) -> Option<StoreError> {
        let faults = self.faults.lock();
        Some(errors::corrupted(&self.directory, faults.first()?))
    }

    /// Like [`error`](Self::error), but first searches a limited amount of data if no file is known.
    pub(in crate::store::local) fn search(&self) -> Option<StoreError> {
        let mut searched_bytes = 0;
        let mut check_limit = |bytes| {
            searched_bytes += bytes;
            if searched_bytes > WAITED_BYTES_MAX {
                return Err(io::Error::other("the search has reached its limit"));
            }
            Ok(())
        };

        for file in self.files() {
            if self.has_faults() || self.verify_and_record(&file, &mut check_limit).is_err() {
                break;
            }
        }
        self.error()
    }

    /// Verifies all files, and calls `report` with the size of each read. Returns an error for each
    /// file that is corrupt.
    pub(in crate::store::local) fn verify_all(
        &self,
        report: &dyn Fn(u64),
    ) -> Result<Vec<StoreError>, StoreError> {
        let mut corrupt_files = Vec::new();
        for file in self.files() {
            let verified = file.verify(&mut |bytes| {
                report(bytes);
                Ok(())
            });
            let failed = |error| errors::io(&self.directory, "verifying its files", &error);
            let fault = verified.map_err(failed)?;
            corrupt_files.extend(fault.map(|fault| errors::corrupted(&self.directory, fault)));
        }
        Ok(corrupt_files)
    }

    /// Returns the files that the engine uses now.
    pub(super) fn files(&self) -> Vec<DataFile> {
        let mut files = Vec::new();
        for tree in self.trees.each() {
            let path = &tree.tree_config().path;
            let version = tree.current_version();
            for table in version.iter_tables() {
                let checksum = table.checksum().into_u128();
                files.push(DataFile::table(path, table.id(), checksum));
            }
            for blob_file in version.blob_files.iter() {
                let checksum = blob_file.checksum().into_u128();
                files.push(DataFile::blobs(path, blob_file.id(), checksum));
            }
        }
        files
    }

    /// Verifies a file. If it is corrupt, this logs and saves that, and makes the store refuse all
    /// further reads if the file may return wrong data.
    pub(super) fn verify_and_record(
        &self,
        file: &DataFile,
        report: &mut dyn FnMut(u64) -> io::Result<()>,
    ) -> io::Result<()> {
        let Some(fault) = file.verify(report)? else {
            return Ok(());
        };
        // A merge may have deleted the file since it was listed. It then looks missing, but the
        // engine no longer needs it.
        if !self.files().contains(file) {
            return Ok(());
        }

        let mut faults = self.faults.lock();
        let is_usable = fault.is_contained || self.accepts_all;
        let error = errors::corrupted(&self.directory, &fault);
        if faults.len() < FAULTS_MAX && faults.iter().all(|known| known.path != fault.path) {
            tracing::error!("{error}");
            faults.push(fault);
            self.save(&faults);
        }

        if !is_usable {
            self.refusal.get_or_init(|| error);
        }
        Ok(())
    }

    /// Logs and saves the corrupt files that were found before the engine opened.
    pub(super) fn log_and_save(&self) {
        let faults = self.faults.lock();
        for fault in faults.iter() {
            tracing::error!("{}", errors::corrupted(&self.directory, fault));
        }
        self.save(&faults);
    }

    pub(super) fn has_faults(&self) -> bool {
        !self.faults.lock().is_empty()
    }

    /// Returns whether a read has failed, although no file is known to be corrupt.
    pub(super) fn is_unexplained(&self) -> bool {
        self.trees.suspicion.is_raised() && !self.has_faults()
    }

    /// Forgets the corrupt files that the engine has deleted.
    pub(super) fn forget_deleted(&self) {
        if !self.has_faults() {
            return;
        }

        let files = self.files();
        let mut faults = self.faults.lock();
        let count_before = faults.len();
        faults.retain(|fault| files.iter().any(|file| file.path == fault.path));
        if faults.len() < count_before {
            self.save(&faults);
        }

        if faults.is_empty() {
            self.trees.suspicion.clear();
            tracing::info!("the corrupt files are no longer in use");
        }
    }

    /// Writes the paths of the corrupt files to [`KNOWN`], or deletes that file if there are none.
    fn save(&self, faults: &[Fault]) {
        let path = self.data.join(KNOWN);
        let line = |fault| format!("{}\n", relative(fault, &self.data).display());
        let saved = match faults {
            [] => fs::remove_file(&path),
            faults => fs::write(&path, String::from_iter(faults.iter().map(line))),
        };
        if let Err(error) = saved
            && error.kind() != ErrorKind::NotFound
        {
            tracing::warn!(%error, path = %path.display(), "cannot update the list of corrupt files");
        }
    }
}

fn relative<'a>(fault: &'a Fault, directory: &Path) -> &'a Path {
    fault.path.strip_prefix(directory).unwrap_or(&fault.path)
}
