//! Damage that merges meet. The tables stay as they were, so it ends merges until the next start, and nothing else: reads
//! that need what is damaged fail.
//!
//! Large values need more. Where a part of a file of them is dead, a merge writes the rest anew. For that the engine reads the
//! whole file, and fails with the first damaged value in it, dead or not. So that is noted, and a tree with a note leaves
//! large values where they are: a file of them goes when all in it is dead.

use fjall::{AbstractTree, AnyTree, LsmError};
use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;

/// The note: an empty file in the directory of a tree.
const NOTE: &str = "damaged";

/// Whether merges of the tree in a directory leave large values where they are.
pub(super) fn is_noted(data: &Path) -> io::Result<bool> {
    let is_noted = data.join(NOTE).try_exists()?;
    if is_noted {
        tracing::warn!(
            "a merge has met damage in {}: large values that are dead may take room there until the data is made anew",
            data.display()
        );
    }
    Ok(is_noted)
}

/// Whether what a merge of a tree has failed with may be damage: what a file holds, or how long it is. Then that is noted, if
/// it may be in a large value.
pub(super) fn note(tree: &AnyTree, error: &LsmError) -> bool {
    if let LsmError::Io(error) = error
        && error.kind() != ErrorKind::UnexpectedEof
    {
        return false;
    }
    let config = tree.tree_config();
    let apart = config.kv_separation_opts.as_ref();
    if apart.is_some_and(|apart| apart.age_cutoff > 0.0) {
        // Without the note the damage is met again after the next start.
        let _ = File::create(config.path.join(NOTE));
    }
    true
}
