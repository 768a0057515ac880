//! A model of the programs that copy directories, which can stop after any file.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

#[derive(Clone, PartialEq, Eq, Hash)]
pub struct StoredFile {
    pub bytes: Vec<u8>,
    pub modified: SystemTime,
}

/// The contents of a directory, by relative path.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Contents {
    directories: BTreeSet<PathBuf>,
    pub files: BTreeMap<PathBuf, StoredFile>,
}

impl Contents {
    pub fn read(root: &Path) -> Self {
        let mut contents = Self::default();
        let mut unread = vec![PathBuf::new()];
        while let Some(directory) = unread.pop() {
            for entry in fs::read_dir(root.join(&directory)).unwrap() {
                let entry = entry.unwrap();
                let name = directory.join(entry.file_name());
                let metadata = entry.metadata().unwrap();
                if metadata.is_dir() {
                    unread.push(name);
                    continue;
                }

                let file = StoredFile {
                    bytes: fs::read(entry.path()).unwrap(),
                    modified: metadata.modified().unwrap(),
                };
                contents.files.insert(name, file);
            }
            contents.directories.insert(directory);
        }
        contents
    }

    /// Replaces the directory `root` with these contents.
    pub fn write(&self, root: &Path) {
        if root.exists() {
            fs::remove_dir_all(root).unwrap();
        }
        for directory in &self.directories {
            fs::create_dir_all(root.join(directory)).unwrap();
        }
        for (name, file) in &self.files {
            write_file(&root.join(name), &file.bytes, file.modified);
        }
    }

    /// Moves the times into the past, and turns each millisecond after `start` into a second. rsync
    /// compares whole seconds, so what it skips would otherwise depend on the speed of the machine.
    pub fn aged(mut self, start: SystemTime) -> Self {
        let long_ago = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
        for file in self.files.values_mut() {
            let age = file.modified.duration_since(start).unwrap_or_default();
            file.modified = long_ago + 1000 * age;
        }
        self
    }
}

fn write_file(path: &Path, bytes: &[u8], modified: SystemTime) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, bytes).unwrap();
    let file = fs::File::options().write(true).open(path).unwrap();
    file.set_modified(modified).unwrap();
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Program {
    /// `cp -r` overwrites a file in place, and gives it the present time.
    CpRecursive,
    /// `cp -a` overwrites a file in place, and keeps the source's time.
    CpArchive,
    /// `cp -an` skips the files that exist.
    CpNoClobber,
    /// `rsync -a` skips a file with the same size and time, and replaces the others by renaming.
    Rsync,
}

/// cp takes the entries of a directory in an order that depends on the file system.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    ByName,
    Reversed,
    /// By name, but with the files of a directory before its subdirectories, as in rsync.
    FilesFirst,
}

impl Order {
    pub fn of(self, source: &Contents) -> Vec<PathBuf> {
        let mut names = Vec::from_iter(source.files.keys().cloned());
        match self {
            Self::ByName => {}
            Self::Reversed => names.reverse(),
            Self::FilesFirst => names.sort_by_key(|name| name.parent().map(Path::to_owned)),
        }
        names
    }
}

impl Program {
    pub const ALL: [Self; 4] = [
        Self::CpRecursive,
        Self::CpArchive,
        Self::CpNoClobber,
        Self::Rsync,
    ];

    pub fn orders(self) -> &'static [Order] {
        match self {
            Self::Rsync => &[Order::FilesFirst],
            _ => &[Order::ByName, Order::Reversed, Order::FilesFirst],
        }
    }

    /// Copies these files of `source` into the directory `target`.
    pub fn copy(self, source: &Contents, names: &[PathBuf], target: &Path) {
        for name in names {
            let file = &source.files[name];
            let path = target.join(name);
            match self {
                Self::CpRecursive => write_file(&path, &file.bytes, SystemTime::now()),
                Self::CpNoClobber if path.exists() => {}
                Self::CpArchive | Self::CpNoClobber => {
                    write_file(&path, &file.bytes, file.modified)
                }
                Self::Rsync if has_size_and_time(&path, file) => {}
                Self::Rsync => {
                    let temporary = path.with_extension("rsync");
                    write_file(&temporary, &file.bytes, file.modified);
                    fs::rename(temporary, path).unwrap();
                }
            }
        }
    }

    /// Returns the real program, which needs a source and a target.
    pub fn command(self) -> Command {
        let (program, flags) = match self {
            Self::CpRecursive => ("cp", "-r"),
            Self::CpArchive => ("cp", "-a"),
            Self::CpNoClobber => ("cp", "-an"),
            Self::Rsync => ("rsync", "-av"),
        };
        let mut command = Command::new(program);
        command.arg(flags);
        command
    }
}

fn has_size_and_time(path: &Path, file: &StoredFile) -> bool {
    let seconds = file.modified.duration_since(UNIX_EPOCH).unwrap().as_secs();
    path.metadata().is_ok_and(|existing| {
        existing.len() == file.bytes.len() as u64 && existing.mtime() == seconds as i64
    })
}
