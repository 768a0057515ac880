//! Verifies the engine's directory before the engine opens it. The engine deletes every file that
//! its table lists do not name, so nothing may be opened until all lists are known to be right.
//!
//! The check covers the marker files, the table lists, the end of each listed file, and then the
//! full contents of as many files as a start can wait for. The scrub reads the others later.

use super::file::{DataFile, Fault};
use super::list::TableList;
use super::{ACCEPT, KNOWN, WAITED_BYTES_MAX};
use crate::store::StoreError;
use crate::store::local::errors;
use crate::store::local::tree::Layout;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// The most that is read of the file [`KNOWN`].
const KNOWN_BYTES_MAX: u64 = 64 << 10;

/// A directory that the engine may open.
pub(in crate::store::local) struct Checked {
    /// The data directory.
    pub(super) directory: PathBuf,
    /// The absolute path of the engine's directory.
    pub(super) data: PathBuf,
    /// The lists of all trees. The last one is that of the main tree.
    lists: Vec<TableList>,
    /// The files that are corrupt, but with which the store may still be used.
    pub(super) faults: Vec<Fault>,
    /// The files of which only the end was verified.
    pub(super) unread: Vec<DataFile>,
    /// Whether the operator has accepted files that may hold wrong data.
    pub(super) accepts_all: bool,
}

impl Checked {
    /// Verifies the engine's files in `data`, inside the data directory `directory`, and changes
    /// nothing. Fails unless the engine would either return the right data or fail to read it.
    pub(in crate::store::local) fn new(directory: &Path, data: &Path) -> Result<Self, StoreError> {
        match Self::check(directory, data) {
            Ok(checked) => checked.map_err(|fault| errors::corrupted(directory, fault)),
            Err(error) => Err(errors::io(directory, "verifying its files", &error)),
        }
    }

    /// The outer error means that a file cannot be checked, and the inner one that it is corrupt.
    fn check(directory: &Path, data: &Path) -> io::Result<Result<Self, Fault>> {
        let data = std::path::absolute(data)?;
        let layout = Layout::of(&data)?;
        if let Some(fault) = first_bad_marker(&layout)? {
            return Ok(Err(fault));
        }

        let mut lists = Vec::new();
        let mut files = Vec::new();
        for tree in layout.settings.iter().chain(&layout.trees) {
            let list = match TableList::read(tree)? {
                Ok(list) => list,
                Err(fault) => return Ok(Err(fault)),
            };
            for file in &list.files {
                match file.check_end()? {
                    Ok(bytes) => files.push((file.clone(), bytes)),
                    Err(fault) => return Ok(Err(fault)),
                }
            }
            lists.push(list);
        }

        let mut checked = Self {
            directory: directory.to_owned(),
            accepts_all: data.join(ACCEPT).try_exists()?,
            data,
            lists,
            faults: Vec::new(),
            unread: Vec::new(),
        };

        let known_corrupt = known_files(&checked.data);
        // The engine keeps its settings in a tree of their own, and panics if it cannot read them.
        // So those files are always verified now, and no fault in them is tolerated.
        let is_setting = |path: &Path| layout.settings.iter().any(|tree| path.starts_with(tree));
        // Tables come first, because they refer to the blob files.
        files.sort_by_key(|(file, bytes)| (!file.is_table, *bytes));

        // Verifying a large directory would delay the start, so only the first `WAITED_BYTES_MAX`
        // are read now. The other files go to `unread`, unless they hold settings or were corrupt
        // during the last run.
        let mut total_bytes = 0;
        for (file, bytes) in files {
            total_bytes += bytes;
            let can_wait = total_bytes > WAITED_BYTES_MAX
                && !is_setting(&file.path)
                && !known_corrupt.contains(&file.path);
            if can_wait {
                checked.unread.push(file);
            } else if let Some(fault) = file.verify(&mut |_| Ok(()))? {
                let is_usable = fault.is_contained || checked.accepts_all;
                if is_setting(&file.path) || !is_usable {
                    return Ok(Err(fault));
                }
                checked.faults.push(fault);
            }
        }
        Ok(Ok(checked))
    }

    /// Returns the paths of the main tree's tables.
    pub(in crate::store::local) fn tables(&self) -> impl Iterator<Item = &Path> {
        let files = self.lists.last().into_iter().flat_map(|list| &list.files);
        files
            .filter(|file| file.is_table)
            .map(|file| file.path.as_path())
    }

    /// Makes the engine open the lists that were verified.
    pub(in crate::store::local) fn make_current(&self) -> Result<(), StoreError> {
        let result = self.lists.iter().try_for_each(TableList::make_current);
        result.map_err(|error| errors::io(&self.directory, "recovering its table list", &error))
    }

    /// Converts an error from opening the engine. If it shows corruption, the result names the file.
    pub(in crate::store::local) fn explain(&self, doing: &str, error: &fjall::Error) -> StoreError {
        let converted = errors::engine(&self.directory, doing, error);
        if !matches!(converted, StoreError::Unreadable(_)) {
            return converted;
        }

        let verify = |file: &DataFile| file.verify(&mut |_| Ok(())).ok().flatten();
        let first_fault = self.faults.first().cloned();
        match first_fault.or_else(|| self.unread.iter().find_map(verify)) {
            Some(fault) => errors::corrupted(&self.directory, fault),
            None => converted,
        }
    }
}

/// Returns the fault of the first marker file that is missing or has unexpected contents.
fn first_bad_marker(layout: &Layout) -> io::Result<Option<Fault>> {
    for (path, contents) in &layout.markers {
        if !path.try_exists()? {
            return Ok(Some(Fault::missing(path)));
        }
        // The length is compared first, so that a huge file is not read into memory.
        if let Some(contents) = contents
            && (path.metadata()?.len() != contents.len() as u64 || fs::read(path)? != *contents)
        {
            return Ok(Some(Fault::new(path, "has unknown contents")));
        }
    }
    Ok(None)
}

/// Returns the files that were corrupt during the last run. The list only sets the order of the
/// checks, so it may be missing or corrupt itself.
fn known_files(data: &Path) -> Vec<PathBuf> {
    let mut text = String::new();
    let file = File::open(data.join(KNOWN));
    let _ = file.and_then(|file| file.take(KNOWN_BYTES_MAX).read_to_string(&mut text));
    text.lines().map(|name| data.join(name)).collect()
}
