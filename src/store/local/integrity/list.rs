//! Verifies the table list of an LSM tree, which names its tables and blob files.
//!
//! Each flush and merge writes the next list, `vN`, and then replaces the file `current`. The engine
//! ignores the checksum in `current`, and deletes every file that the list does not name.
//!
//! ```text
//! current      N u64, checksum of vN u128, checksum type 0
//! tables       level count u8, and per level: run count u8, and per run: table count u32, and per
//!              table: ID u64, checksum type u8, checksum u128, sequence offset u64
//! blob_files   count u32, and per file: ID u64, checksum type u8, checksum u128
//! ```
//!
//! The last two are sections of `vN`. Integers are little-endian.

use super::archive::{self, checksum};
use super::file::{DataFile, Fault};
use bytes::Buf;
use lsm_tree::file::{CURRENT_VERSION_FILE, rewrite_atomic};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

const CURRENT_BYTES: usize = 25;
/// The most that is read of a list, which is enough for a million files.
const LIST_BYTES_MAX: u64 = 64 << 20;
/// The smallest unit that a disk writes.
const SECTOR_BYTES: usize = 512;
const OUTDATED: &str = "names an outdated table list; if a backup was copied over this directory, \
    copy it to an empty one instead";

/// A verified table list.
pub(super) struct TableList {
    tree: PathBuf,
    number: u64,
    checksum: u128,
    /// Whether `current` names another list, and must be rewritten before the engine opens.
    is_ahead: bool,
    pub(super) files: Vec<DataFile>,
}

impl TableList {
    /// Reads the newest complete list of the tree in a directory.
    pub(super) fn read(tree: &Path) -> io::Result<Result<Self, Fault>> {
        let current = tree.join(CURRENT_VERSION_FILE);
        let Some((_, record)) = read_file(&current)? else {
            return Ok(Err(Fault::missing(&current)));
        };
        if record.len() != CURRENT_BYTES {
            return Ok(Err(Fault::new(&current, "has the wrong length")));
        }
        let mut record = record.as_slice();
        let number = record.get_u64_le();
        let expected = record.get_u128_le();

        let path = list_path(tree, number);
        let Some((file, bytes)) = read_file(&path)? else {
            let problem = "is missing, or the file `current` next to it is corrupt or outdated";
            return Ok(Err(Fault::new(&path, problem)));
        };
        let list = Self::parse(tree, number, &file, &bytes)?;
        let Some(list) = list.filter(|list| list.checksum == expected) else {
            let problem = "does not match the checksum in the file `current` next to it";
            return Ok(Err(Fault::new(&path, problem)));
        };

        // The engine writes list N + 1 and then updates `current`, so a crash can leave one list
        // after the current one, but never two. With more, `current` itself is an old version, and
        // the engine would delete the tables that only the newer lists name.
        Ok(match newest_number(tree)?.saturating_sub(number) {
            0 => Ok(list),
            1 => Ok(list.next()?.unwrap_or(list)),
            _ => Err(Fault::new(&current, OUTDATED)),
        })
    }

    /// Returns the next list, unless a crash has left it incomplete.
    ///
    /// Either a crash came before `current` was replaced, or `current` is outdated. The next list is
    /// right in both cases, because its files were synced before it was written.
    fn next(&self) -> io::Result<Option<Self>> {
        let number = self.number + 1;
        let Some((file, bytes)) = read_file(&list_path(&self.tree, number))? else {
            return Ok(None);
        };

        // Only `current` holds a list's checksum, so this list cannot be verified by one. But a
        // sector that a crash has kept from being written reads as zeros, which shows a torn list.
        let (sectors, _) = bytes.as_chunks();
        if sectors.contains(&[0; SECTOR_BYTES]) {
            return Ok(None);
        }

        let list = Self::parse(&self.tree, number, &file, &bytes)?;
        // Earlier releases opened the list in `current` after such a crash, and the engine then
        // deleted the files that only this list names. If that has begun, this list is unusable.
        let list = list.filter(|list| list.files.iter().all(|file| file.path.exists()));
        Ok(list.map(|list| Self {
            is_ahead: true,
            ..list
        }))
    }

    fn parse(tree: &Path, number: u64, file: &File, bytes: &[u8]) -> io::Result<Option<Self>> {
        let sections = archive::sections(file)?.unwrap_or_default();
        let section = |name: &[u8]| {
            let range = &sections.iter().find(|section| section.name == name)?.range;
            bytes.get(range.start as usize..range.end as usize)
        };

        let files = || {
            let mut files = Vec::new();
            let mut unparsed = section(b"tables")?;
            for _level in 0..unparsed.try_get_u8().ok()? {
                for _run in 0..unparsed.try_get_u8().ok()? {
                    for _ in 0..unparsed.try_get_u32_le().ok()? {
                        let (id, checksum) = take_file(&mut unparsed)?;
                        // Skip the sequence offset.
                        unparsed.try_get_u64_le().ok()?;
                        files.push(DataFile::table(tree, id, checksum));
                    }
                }
            }

            let mut unparsed = section(b"blob_files")?;
            for _ in 0..unparsed.try_get_u32_le().ok()? {
                let (id, checksum) = take_file(&mut unparsed)?;
                files.push(DataFile::blobs(tree, id, checksum));
            }
            Some(files)
        };

        let checksum = checksum(bytes)?;
        Ok(files().map(|files| Self {
            tree: tree.to_owned(),
            number,
            checksum,
            is_ahead: false,
            files,
        }))
    }

    /// Makes the engine open this list.
    pub(super) fn make_current(&self) -> io::Result<()> {
        if !self.is_ahead {
            return Ok(());
        }
        File::open(list_path(&self.tree, self.number))?.sync_all()?;

        let number = self.number.to_le_bytes();
        let checksum = self.checksum.to_le_bytes();
        let record = [&number[..], &checksum, &[0]].concat();
        rewrite_atomic(&self.tree.join(CURRENT_VERSION_FILE), &record)
    }
}

/// Returns the lists that are newer than the one in `current`, each with its distance from that one,
/// and the newest last. The result is empty if that list is missing.
pub(in crate::store::local) fn later_lists(tree: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let Some(current) = current_number(tree)?.filter(|number| list_path(tree, *number).is_file())
    else {
        return Ok(Vec::new());
    };
    let later = numbers(tree)?
        .into_iter()
        .filter(|number| *number > current);
    Ok(later
        .map(|number| (number - current, list_path(tree, number)))
        .collect())
}

/// Returns whether the tree has a list other than the one that `current` names.
pub(in crate::store::local) fn has_unused_list(tree: &Path) -> io::Result<bool> {
    let current = current_number(tree)?;
    Ok(numbers(tree)?.iter().any(|number| Some(*number) != current))
}

/// Returns `current`, the list that it names, and the files in that list.
pub(in crate::store::local) fn files_in_use(tree: &Path) -> io::Result<Vec<PathBuf>> {
    let number = current_number(tree)?.ok_or(ErrorKind::InvalidData)?;
    let path = list_path(tree, number);
    let (file, bytes) = read_file(&path)?.ok_or(ErrorKind::NotFound)?;
    let list = TableList::parse(tree, number, &file, &bytes)?.ok_or(ErrorKind::InvalidData)?;

    let mut paths = vec![tree.join(CURRENT_VERSION_FILE), path];
    paths.extend(list.files.into_iter().map(|file| file.path));
    Ok(paths)
}

/// Returns the tables that a start would open, or `None` if the list or the end of a table is
/// corrupt.
pub(in crate::store::local) fn intact_tables(tree: &Path) -> io::Result<Option<Vec<PathBuf>>> {
    let Ok(list) = TableList::read(tree)? else {
        return Ok(None);
    };

    let mut tables = Vec::new();
    for file in list.files.into_iter().filter(|file| file.is_table) {
        if file.check_end()?.is_err() {
            return Ok(None);
        }
        tables.push(file.path);
    }
    Ok(Some(tables))
}

/// Makes the engine open the newest list, whatever `current` says.
pub(in crate::store::local) fn use_newest_list(tree: &Path) -> io::Result<()> {
    let number = newest_number(tree)?;

    // Rewriting `current` computes the checksum from the list as it is now. If `current` already
    // names this list, that would replace the true checksum and hide any corruption of the list.
    if current_number(tree)? == Some(number) {
        return Ok(());
    }
    use_list(tree, number)
}

/// Gives the list in use a higher number than any other list has.
pub(in crate::store::local) fn renumber_list(tree: &Path) -> io::Result<()> {
    let current = current_number(tree)?.ok_or(ErrorKind::InvalidData)?;
    // A start takes list N + 1 for the successor of list N that a crash has left (see
    // `TableList::next`). One number is skipped, so that this list is never taken for that.
    let number = newest_number(tree)? + 2;

    let contents = fs::read(list_path(tree, current))?;
    rewrite_atomic(&list_path(tree, number), &contents)?;
    use_list(tree, number)
}

fn use_list(tree: &Path, number: u64) -> io::Result<()> {
    let list = TableList {
        tree: tree.to_owned(),
        number,
        checksum: checksum(File::open(list_path(tree, number))?)?,
        is_ahead: true,
        files: Vec::new(),
    };
    list.make_current()
}

/// Returns the number of the list that `current` names, if that file has one.
pub(in crate::store::local) fn current_number(tree: &Path) -> io::Result<Option<u64>> {
    let record = read_file(&tree.join(CURRENT_VERSION_FILE))?;
    Ok(record.and_then(|(_, record)| record.as_slice().try_get_u64_le().ok()))
}

fn list_path(tree: &Path, number: u64) -> PathBuf {
    tree.join(format!("v{number}"))
}

/// Returns a file with its contents, or `None` if it does not exist.
fn read_file(path: &Path) -> io::Result<Option<(File, Vec<u8>)>> {
    let file = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        file => file?,
    };
    let mut bytes = Vec::new();
    (&file).take(LIST_BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(Some((file, bytes)))
}

/// Returns the highest number of a list in the directory.
fn newest_number(tree: &Path) -> io::Result<u64> {
    Ok(numbers(tree)?.pop_last().unwrap_or(0))
}

fn numbers(tree: &Path) -> io::Result<BTreeSet<u64>> {
    let mut numbers = BTreeSet::new();
    for entry in fs::read_dir(tree)? {
        let entry = entry?;
        let name = entry.file_name();
        let number = name.to_str().and_then(|name| name.strip_prefix('v'));
        if let Some(number) = number.and_then(|number| number.parse().ok())
            && entry.file_type()?.is_file()
        {
            numbers.insert(number);
        }
    }
    Ok(numbers)
}

/// Removes the first file from `unparsed`, and returns its ID and checksum.
fn take_file(unparsed: &mut &[u8]) -> Option<(u64, u128)> {
    let id = unparsed.try_get_u64_le().ok()?;
    let _checksum_type = unparsed.try_get_u8().ok()?;
    let checksum = unparsed.try_get_u128_le().ok()?;
    Some((id, checksum))
}
