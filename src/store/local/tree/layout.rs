//! Where the engine keeps its LSM trees.

use super::has_journal;
use std::io;
use std::path::{Path, PathBuf};

/// The subdirectory for the tree of appended keys.
pub(super) const APPENDED: &str = "appended";
/// The watermark file, which exists exactly if the tree of appended keys does.
pub(super) const WATERMARK: &str = "reach";

/// The parts of an engine's directory. Without one of them, the engine would create a new tree and
/// delete the existing data.
pub(in super::super) struct Layout {
    /// The files that must exist outside the trees, with their contents if those are fixed.
    pub(in super::super) markers: Vec<(PathBuf, Option<&'static [u8]>)>,
    /// The tree in which a journaled engine keeps its own settings.
    pub(in super::super) settings: Option<PathBuf>,
    /// The trees with the data. The main tree is the last.
    pub(in super::super) trees: Vec<PathBuf>,
}

impl Layout {
    /// Returns the parts that the existing engine in `data` must have.
    pub(in super::super) fn of(data: &Path) -> io::Result<Self> {
        if has_journal(data) {
            return Ok(Self {
                markers: vec![
                    (data.join("version"), Some(b"FJL\x03")),
                    (data.join("lock"), None),
                ],
                settings: Some(data.join("keyspaces/0")),
                trees: vec![data.join("keyspaces/1")],
            });
        }

        if has_two_trees(data)? {
            return Ok(Self {
                markers: vec![(data.join(WATERMARK), None)],
                settings: None,
                trees: vec![data.join(APPENDED), data.to_owned()],
            });
        }

        Ok(Self {
            markers: Vec::new(),
            settings: None,
            trees: vec![data.to_owned()],
        })
    }
}

/// Returns whether the unjournaled engine in `data` has a tree for appended keys.
pub(super) fn has_two_trees(data: &Path) -> io::Result<bool> {
    Ok(data.join(APPENDED).try_exists()? || data.join(WATERMARK).try_exists()?)
}
