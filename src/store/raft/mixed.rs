//! Separates the two states in a member's directory over which a backup was copied.
//!
//! The copy overwrites every file whose name the backup has, including `ACKNOWLEDGED` and each
//! `current`. Of the newer state, the later table lists, their tables and the later log files remain.

use super::data_dir::unreadable;
use super::members::{MEMBERS_KEY, Members};
use super::{LOG, marker, offline, position, wal};
use crate::store::StoreError;
use crate::store::local::scratch::{self, Scratch};
use crate::store::local::{Local, POINT_KEY, aside, later_lists, sync_directory};
use prost::Message as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The files that are newer than the directory's own records say.
pub(crate) struct Leftovers {
    lists: Vec<(u64, PathBuf)>,
    log: Vec<PathBuf>,
}

/// What one of the two states holds.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Extent {
    /// The cluster ID.
    pub(crate) cluster: u64,
    pub(crate) members: usize,
    /// The index of the last entry.
    pub(crate) index: u64,
}

/// One of the two states, which is open in a scratch directory.
pub(crate) struct Candidate {
    pub(crate) local: Local,
    pub(crate) extent: Extent,
    scratch: Scratch,
}

impl Leftovers {
    /// Returns `None` if there are none, or if the directory's records cannot be read.
    pub(crate) fn find(path: &Path) -> Option<Self> {
        let lists = later_lists::find(path).ok()?;
        let log = wal::later_files(&path.join(LOG)).ok()??;
        (!lists.is_empty() || !log.is_empty()).then_some(Self { lists, log })
    }

    /// Returns whether a crash can leave these table lists.
    pub(crate) fn may_be_of_crash(&self) -> bool {
        self.lists.iter().all(|(distance, _)| *distance == 1)
    }

    pub(crate) fn has_log_files(&self) -> bool {
        !self.log.is_empty()
    }

    /// Returns the index of the first entry in the log files.
    pub(crate) fn first_index(&self) -> Option<u64> {
        wal::first_index(self.log.first()?)
    }

    pub(crate) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.log
            .iter()
            .chain(self.lists.iter().map(|(_, path)| path))
    }

    /// Copies the member in `path` to a scratch directory, except for `omitted`.
    fn copy_without<'a>(
        path: &Path,
        omitted: impl Iterator<Item = &'a PathBuf>,
    ) -> Result<Scratch, StoreError> {
        let scratch = Scratch::new(path)?;
        scratch::fill(path, &scratch.path())?;
        for file in omitted.filter_map(|file| file.strip_prefix(path).ok()) {
            fs::remove_file(scratch.path().join(file)).map_err(failed)?;
        }
        Ok(scratch)
    }

    /// Opens the state and the log that remain without these files, with all checks of a start.
    pub(crate) fn open_older(&self, path: &Path) -> Result<Candidate, StoreError> {
        let mut older = Candidate::open(Self::copy_without(path, self.paths())?)?;
        older.extent.index = offline::replay(&older.local, &older.scratch.path())?;
        // The tables may be from before the last change of membership.
        if let Some((_, saved)) = position::load(path) {
            older.extent.members = older.extent.members.max(saved.members.len());
        }
        Ok(older)
    }

    /// Opens the state of the newest table lists. Its log has been overwritten.
    pub(crate) fn open_newer(&self, path: &Path) -> Result<Candidate, StoreError> {
        let scratch = Self::copy_without(path, self.log.iter())?;
        later_lists::adopt(&scratch.path()).map_err(failed)?;
        Candidate::open(scratch)
    }

    /// Keeps a copy of `newer`, moves these files there, and returns where that is. The member is marked
    /// as rolled back first, so that it cannot start before its revision has been raised.
    pub(crate) fn set_aside(&self, path: &Path, newer: Candidate) -> Result<PathBuf, StoreError> {
        drop(newer.local);
        let kept = aside::keep_copy(path, &newer.scratch.path())?;
        marker::write(
            path,
            marker::ROLLED_BACK,
            "A backup was copied over this directory.",
        );
        for file in &self.log {
            fs::rename(file, kept.join(file.file_name().unwrap_or_default())).map_err(failed)?;
        }
        sync_directory(&path.join(LOG)).map_err(failed)?;
        for (_, list) in &self.lists {
            fs::remove_file(list)
                .and_then(|()| sync_directory(list.parent().unwrap_or(path)))
                .map_err(failed)?;
        }
        Ok(kept)
    }
}

impl Candidate {
    fn open(scratch: Scratch) -> Result<Self, StoreError> {
        let local = Local::open_for_replay(&scratch.path())?;
        let view = local.view()?;
        let point = view
            .get(POINT_KEY)?
            .and_then(|record| wal::decode_point(&record));
        let members = view
            .get(MEMBERS_KEY)?
            .and_then(|record| Members::decode(record).ok());
        let (point, members) = point
            .zip(members)
            .ok_or_else(|| unreadable("the member's state is missing"))?;
        let extent = Extent {
            cluster: members.cluster_id,
            members: members.members.len(),
            index: point.index,
        };
        Ok(Self {
            local,
            extent,
            scratch,
        })
    }
}

fn failed(error: io::Error) -> StoreError {
    StoreError::Fatal(format!("cannot separate the files of two states: {error}").into())
}
