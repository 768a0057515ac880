//! Recognizes a member's directory that mixes the files of two states, and separates them.
//!
//! Suppose that an operator copies Monday's backup of a directory over the directory itself on
//! Friday. The copy replaces the files whose names both states have, such as `ACKNOWLEDGED`, each
//! `current` and the first log files. Friday's table lists, their tables and the later log files
//! have names of their own, so they remain, and are called *leftovers* here. The *older* state is
//! the directory without them, and the *newer* state is that of the newest lists. The module
//! `later_lists` explains table lists.
//!
//! [`Directory::sign`] looks for evidence of such a mix. The `open_*` methods open either state in
//! a temporary copy, so that the caller can compare them. Only [`Directory::keep_older`] and
//! [`Directory::keep_newer`] change the member's own files.

use super::data_dir::unreadable;
use super::{marker, offline, position};
use crate::store::StoreError;
use crate::store::local::later_lists::{self, LaterList};
use crate::store::local::scratch::{self, Scratch};
use crate::store::local::{ACKNOWLEDGED, Local, POINT_KEY, aside, sync_directory};
use crate::store::raft::LOG;
use crate::store::raft::protocol::members::{MEMBERS_KEY, Members};
use crate::store::raft::running::wal::{self, LogSurvey};
use prost::Message as _;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// Why no crash can have left a directory as it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Sign {
    #[error("its log files do not continue each other")]
    LogGap,
    #[error("it has later table lists than the ones in use")]
    LaterLists,
    #[error("its tables have entries that its log lacks")]
    LogBehind,
    #[error("its log begins after the last entry in its tables")]
    TablesBehind,
    #[error("its tables do not match their lists or each other")]
    TablesDiffer,
}

/// What the files of a stopped member show, without opening its state or its log.
pub(crate) struct Directory {
    path: PathBuf,
    later_lists: Vec<LaterList>,
    log: LogSurvey,
    /// Whether the member has recorded that it is the only voter.
    pub(crate) is_sole_voter: bool,
}

/// What one of the two states holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Extent {
    /// The cluster ID.
    pub(crate) cluster: u64,
    pub(crate) members: usize,
    /// The index of the last entry in the tables.
    pub(crate) flushed_index: u64,
    /// The index of the last entry in the tables or the log.
    pub(crate) last_index: u64,
}

/// One of the two states, which is open in a temporary directory.
pub(crate) struct Candidate {
    pub(crate) local: Local,
    pub(crate) extent: Extent,
    /// Whether the state includes every entry of its log. Some may not be known to be committed.
    pub(crate) has_applied_all: bool,
    later_log: LaterLog,
    scratch: Scratch,
}

/// Whether a state was opened with the later log files.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LaterLog {
    Included,
    Omitted,
}

impl Directory {
    /// Reads the table lists, log files and saved position in `path`. Fails if a file cannot be
    /// read.
    pub(crate) fn inspect(path: &Path) -> io::Result<Self> {
        let log = wal::survey(&path.join(LOG))?;
        let owns_log = |voters: &[u64]| log.extent.is_none_or(|log| voters == [log.owner]);
        let is_sole_voter = position::load(path).is_some_and(|(point, _)| {
            point.members.voters.len() == 1 && owns_log(&point.members.voters)
        });

        Ok(Self {
            path: path.to_owned(),
            later_lists: later_lists::find(path)?,
            log,
            is_sole_voter,
        })
    }

    /// Returns a sign that the files belong to two states, if their names, times or indexes show
    /// one.
    pub(crate) fn sign(&self) -> Option<Sign> {
        if self.has_log_gap() {
            return Some(Sign::LogGap);
        }
        if self.later_lists.iter().any(is_leftover) {
            return Some(Sign::LaterLists);
        }
        self.compare_tables_with_log()
    }

    /// Returns a sign if the tables end after the log, or before the log begins.
    pub(crate) fn compare_tables_with_log(&self) -> Option<Sign> {
        // A member with peers may apply entries that its own log has not synced, and may receive a
        // snapshot, so its tables can be ahead of its log after an ordinary crash.
        if !self.is_sole_voter {
            return None;
        }
        // An operator who cuts off a corrupt log deletes ACKNOWLEDGED, and the log is then short on
        // purpose.
        if !self.log.is_acknowledged {
            return None;
        }

        let log = self.log.extent?;
        let applied = later_lists::applied_index(&self.path);
        let flushing = later_lists::flushing_index(&self.path);
        if applied.max(flushing) > Some(log.last_index()) {
            return Some(Sign::LogBehind);
        }
        if applied? < log.cut {
            return Some(Sign::TablesBehind);
        }
        None
    }

    pub(crate) fn has_log_gap(&self) -> bool {
        self.log.has_gap
    }

    /// Returns whether the older state has the whole log, and differs from the newer one only in
    /// its lists.
    pub(crate) fn has_only_later_lists(&self) -> bool {
        !self.later_lists.is_empty() && self.log.later_files.is_empty()
    }

    /// Returns whether a crash can have left the later lists, apart from their times.
    pub(crate) fn has_only_next_lists(&self) -> bool {
        self.has_only_later_lists() && self.later_lists.iter().all(|list| list.is_next)
    }

    /// Returns whether a tree has a second table list. A crash can leave one too.
    pub(crate) fn has_unused_lists(&self) -> bool {
        later_lists::has_unused(&self.path).unwrap_or(false)
    }

    /// Returns whether all files of the older state were modified after all leftovers. Neither a
    /// server nor a copy that is resumed writes them in that order.
    ///
    /// A member that runs during the copy still appends to its last log file. So a log file counts
    /// from its creation.
    pub(crate) fn is_older_copied_last(&self) -> bool {
        let Ok(mut older) = later_lists::current_files(&self.path) else {
            return false;
        };
        older.extend(self.log.earlier_files.iter().cloned());
        older.push(position::path(&self.path));

        let later_lists = self.later_lists.iter().map(|list| modified(&list.path));
        let later_log = self.log.later_files.iter().map(|file| first_written(file));
        were_written_after(&older, later_lists.chain(later_log))
    }

    /// Opens the tables that an ordinary start would use, without the log.
    pub(crate) fn open_tables(&self) -> Result<(Local, Scratch), StoreError> {
        let scratch = Scratch::new(&self.path)?;
        scratch::fill_without_log(&self.path, &scratch.path())?;
        Ok((Local::open_for_replay(&scratch.path())?, scratch))
    }

    /// Opens the state that an ordinary start would serve.
    pub(crate) fn open_unchanged(&self) -> Result<Candidate, StoreError> {
        Candidate::open(self.copy_without(&[])?, LaterLog::Included)
    }

    /// Opens the state and the log that remain without the leftovers.
    pub(crate) fn open_older(&self) -> Result<Candidate, StoreError> {
        let mut leftovers = self.log.later_files.clone();
        leftovers.extend(self.later_lists.iter().map(|list| list.path.clone()));
        let mut older = Candidate::open(self.copy_without(&leftovers)?, LaterLog::Omitted)?;

        // The tables may be from before the last change of membership, and the saved position may
        // then know of more members.
        if let Some((_, saved)) = position::load(&self.path) {
            older.extent.members = older.extent.members.max(saved.members.len());
        }
        Ok(older)
    }

    /// Opens the state of the newest table lists, with as much of the log as continues it.
    pub(crate) fn open_newer(&self) -> Result<Candidate, StoreError> {
        let open_with = |later_log: LaterLog| {
            let omitted: &[PathBuf] = match later_log {
                LaterLog::Included => &[],
                LaterLog::Omitted => &self.log.later_files,
            };
            let scratch = self.copy_without(omitted)?;
            later_lists::adopt(&scratch.path()).map_err(failed)?;
            Candidate::open(scratch, later_log)
        };

        // The backup has replaced the first log files, so the later ones may not continue them. The
        // newer tables may still be usable without the later files.
        match open_with(LaterLog::Included) {
            Err(StoreError::Unreadable(_)) if !self.log.later_files.is_empty() => {
                open_with(LaterLog::Omitted)
            }
            opened => opened,
        }
    }

    /// Copies the member to a temporary directory. `ACKNOWLEDGED` is left out as well, because it
    /// may be that of the other state.
    fn copy_without(&self, omitted: &[PathBuf]) -> Result<Scratch, StoreError> {
        let scratch = Scratch::new(&self.path)?;
        let copy = scratch.path();
        scratch::fill(&self.path, &copy)?;

        remove_acknowledged(&copy).map_err(failed)?;
        for file in omitted {
            let name = file.strip_prefix(&self.path).map_err(io::Error::other);
            fs::remove_file(copy.join(name.map_err(failed)?)).map_err(failed)?;
        }
        Ok(scratch)
    }

    /// Leaves only the older state, marked as rolled back. Returns the directory that keeps `newer`
    /// and the later log files.
    pub(crate) fn keep_older(&self, newer: Option<Candidate>) -> Result<PathBuf, StoreError> {
        let newer = newer.map(Candidate::close);
        let aside_dir = aside::keep_copy(&self.path, newer.as_ref().map(Scratch::path).as_deref())?;

        self.mark_rolled_back()?;
        self.move_later_log(&aside_dir).map_err(failed)?;
        self.forget_other_state().map_err(failed)?;
        Ok(aside_dir)
    }

    /// Leaves only the state `newer`, marked as rolled back, because it may lack its last writes.
    pub(crate) fn keep_newer(&self, newer: Candidate) -> Result<(), StoreError> {
        let later_log = newer.later_log;
        let _lock = newer.close();

        // The marker means that the lists in use are those of the chosen state. If it were written
        // first, a crash between the two steps would leave it beside the older state's lists.
        later_lists::adopt(&self.path).map_err(failed)?;
        self.mark_rolled_back()?;

        if later_log == LaterLog::Omitted {
            let aside_dir = aside::keep_copy(&self.path, None)?;
            self.move_later_log(&aside_dir).map_err(failed)?;
        }
        self.forget_other_state().map_err(failed)
    }

    /// Keeps the member from starting until its revision has been raised.
    fn mark_rolled_back(&self) -> Result<(), StoreError> {
        let reason = "The files of two states were mixed in this directory.";
        marker::try_write(&self.path, marker::ROLLED_BACK, reason).map_err(failed)
    }

    fn move_later_log(&self, aside_dir: &Path) -> io::Result<()> {
        // The newest file goes first, so that a crash leaves no gap in the numbers.
        for file in self.log.later_files.iter().rev() {
            fs::rename(file, aside_dir.join(file.file_name().unwrap_or_default()))?;
        }
        sync_directory(aside_dir)?;
        sync_directory(&self.path.join(LOG))
    }

    /// Removes what may still describe the state that was not chosen.
    fn forget_other_state(&self) -> io::Result<()> {
        remove_acknowledged(&self.path)?;
        sync_directory(&self.path)?;

        // The lists get higher numbers than those of any backup. If another backup is copied here,
        // they therefore remain as leftovers, and show that the directory has gone back again.
        later_lists::supersede(&self.path)
    }
}

impl Candidate {
    /// Opens the member in `scratch` with all checks of a start, and replays its log in memory.
    fn open(scratch: Scratch, later_log: LaterLog) -> Result<Self, StoreError> {
        let local = Local::open_for_replay(&scratch.path())?;
        let view = local.view()?;
        let point_record = view.get(POINT_KEY)?;
        let point = point_record.and_then(|record| wal::decode_point(&record));
        let members_record = view.get(MEMBERS_KEY)?;
        let members = members_record.and_then(|record| Members::decode(record).ok());
        let (Some(point), Some(members)) = (point, members) else {
            return Err(unreadable("the member's state is missing"));
        };
        drop(view);

        let replayed = offline::replay(&local, &scratch.path())?;
        let extent = Extent {
            cluster: members.cluster_id,
            members: members.members.len(),
            flushed_index: point.index,
            last_index: replayed.last_index,
        };
        Ok(Self {
            local,
            extent,
            has_applied_all: replayed.applied_index == replayed.last_index,
            later_log,
            scratch,
        })
    }

    /// Closes the state, and returns the temporary directory with its files.
    pub(crate) fn close(self) -> Scratch {
        self.scratch
    }
}

/// Returns whether a later list must be a leftover, because no crash can have left it.
///
/// The engine stores a new list before `current` names it. A crash in between leaves a later list,
/// but only the next one, and it is then the last file of its tree to have been written.
fn is_leftover(list: &LaterList) -> bool {
    let in_use = list.current_files().unwrap_or_default();
    !list.is_next || were_written_after(&in_use, [modified(&list.path)])
}

fn modified(file: &Path) -> io::Result<SystemTime> {
    file.metadata()?.modified()
}

/// Returns when a file was created, or when it was modified if that is earlier. Some file systems do
/// not record the first, and a copy keeps only the second.
fn first_written(file: &Path) -> io::Result<SystemTime> {
    let metadata = file.metadata()?;
    let modified = metadata.modified()?;
    Ok(metadata.created().unwrap_or(modified).min(modified))
}

/// Returns whether there are files and times, and each file was modified after all the times.
fn were_written_after(
    files: &[PathBuf],
    times: impl IntoIterator<Item = io::Result<SystemTime>>,
) -> bool {
    let later: io::Result<Vec<SystemTime>> = files.iter().map(|file| modified(file)).collect();
    let earlier: io::Result<Vec<SystemTime>> = times.into_iter().collect();
    let (Ok(later), Ok(earlier)) = (later, earlier) else {
        return false;
    };

    !earlier.is_empty() && later.iter().min() > earlier.iter().max()
}

fn remove_acknowledged(directory: &Path) -> io::Result<()> {
    match fs::remove_file(directory.join(ACKNOWLEDGED)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

fn failed(error: io::Error) -> StoreError {
    StoreError::Fatal(format!("cannot separate the files of two states: {error}").into())
}
