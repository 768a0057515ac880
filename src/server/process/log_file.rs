//! A log file that is rotated as etcd's `--enable-log-rotation` does it.

use crate::error::UsageError;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde::Deserialize;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::{Duration, SystemTime};

const DEFAULT_MEGABYTES: u64 = 100;
const DAY: Duration = Duration::from_secs(24 * 3600);
/// The form of the time in the name of a rotated file, with a zero for each digit.
const TIME_PATTERN: &str = "0000-00-00T00-00-00.000";

/// The value of `--log-rotation-config-json`. A number of 0 selects the default, or no limit.
#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Rotation {
    /// In mebibytes.
    maxsize: u64,
    /// In days.
    maxage: u32,
    maxbackups: usize,
    compress: bool,
}

impl FromStr for Rotation {
    type Err = UsageError;

    fn from_str(text: &str) -> Result<Self, UsageError> {
        match text.trim() {
            "" => Ok(Self::default()),
            // As in etcd, the case of the names does not matter.
            text => serde_json::from_str(&text.to_lowercase()).map_err(|error| {
                UsageError::new(format!("invalid --log-rotation-config-json: {error}"))
            }),
        }
    }
}

/// A file to which the log is appended.
pub(super) struct LogFile {
    path: PathBuf,
    file: File,
    rotation: Option<Rotation>,
}

impl LogFile {
    pub(super) fn open(path: &Path, rotation: Option<Rotation>) -> io::Result<Self> {
        let mut options = File::options();
        if rotation.is_some() {
            // etcd creates the directory and restricts the mode only for a file that it rotates.
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            options.mode(0o600);
        }
        Ok(Self {
            path: path.to_owned(),
            file: options.create(true).append(true).open(path)?,
            rotation,
        })
    }

    /// Appends whole lines. If the rotation fails, they go to the current file.
    pub(super) fn append(&mut self, lines: &[u8]) -> io::Result<()> {
        if let Some(rotation) = self.rotation {
            let megabytes = match rotation.maxsize {
                0 => DEFAULT_MEGABYTES,
                megabytes => megabytes,
            };
            let bytes_max = megabytes.saturating_mul(1 << 20);
            let bytes = self.file.metadata()?.len();
            if bytes > 0 && bytes + lines.len() as u64 > bytes_max {
                let _ = self.rotate(rotation);
            }
        }
        self.file.write_all(lines)
    }

    /// Renames the file, for example from `etcd.log` to `etcd-2025-01-31T12-00-00.000.log`, and
    /// continues in a new one.
    fn rotate(&mut self, rotation: Rotation) -> io::Result<()> {
        let stem = self.path.file_stem().unwrap_or_default().to_string_lossy();
        let extension = self
            .path
            .extension()
            .map(|text| format!(".{}", text.display()));
        let prefix = format!("{stem}-");
        let suffix = extension.unwrap_or_default();
        let name = format!("{prefix}{}{suffix}", time_text(SystemTime::now()));
        let rotated = self.path.with_file_name(name);

        let permissions = self.file.metadata()?.permissions();
        match fs::rename(&self.path, &rotated) {
            // If an operator has deleted the file, there is nothing to rename. The log still needs
            // a new file.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            renamed => renamed?,
        }
        self.file = Self::open(&self.path, None)?.file;
        self.file.set_permissions(permissions)?;

        // Compressing a large file is slow, and logging would block for that long. So it runs on a
        // thread of its own.
        let compress_and_prune = move || {
            let compressed = if rotation.compress {
                compress(&rotated)
            } else {
                Ok(())
            };
            let pruned = prune(&std::path::absolute(&rotated)?, &prefix, &suffix, rotation);
            compressed.and(pruned)
        };
        let thread = std::thread::Builder::new().name("kvtool-rotate".into());
        thread.spawn(move || {
            if let Err(error) = compress_and_prune() {
                tracing::warn!(%error, "cannot compress or delete rotated log files");
            }
        })?;
        Ok(())
    }
}

/// Returns a time in UTC in the form of [`TIME_PATTERN`].
fn time_text(time: SystemTime) -> String {
    let text = humantime::format_rfc3339_millis(time).to_string();
    text.trim_end_matches('Z').replace(':', "-")
}

fn compress(path: &Path) -> io::Result<()> {
    let mut file = File::open(path)?;
    let mut name = path.as_os_str().to_owned();
    name.push(".gz");
    let compressed = File::create(name)?;
    compressed.set_permissions(file.metadata()?.permissions())?;

    let mut encoder = GzEncoder::new(compressed, Compression::default());
    io::copy(&mut file, &mut encoder)?;
    encoder.finish()?.sync_all()?;
    fs::remove_file(path)
}

/// Deletes the rotated files beside `newest` that are too many or too old.
fn prune(newest: &Path, prefix: &str, suffix: &str, rotation: Rotation) -> io::Result<()> {
    let time_of = |name: &str| {
        let name = name.strip_suffix(".gz").unwrap_or(name);
        let time = name.strip_prefix(prefix)?.strip_suffix(suffix)?;
        let pattern = time.replace(|letter: char| letter.is_ascii_digit(), "0");
        (pattern == TIME_PATTERN).then(|| time.to_owned())
    };

    let mut files = Vec::new();
    for entry in fs::read_dir(newest.parent().unwrap_or(newest))? {
        let entry = entry?;
        if let Some(time) = time_of(&entry.file_name().to_string_lossy()) {
            files.push((time, entry.path()));
        }
    }
    files.sort_unstable();

    // The times sort as text. Without a limit on the age, `oldest` is empty, and no time is lower.
    let oldest = SystemTime::now().checked_sub(DAY * rotation.maxage);
    let oldest = oldest.filter(|time| rotation.maxage > 0 && *time > SystemTime::UNIX_EPOCH);
    let oldest = oldest.map(time_text).unwrap_or_default();

    for (newer_files, (time, path)) in files.iter().rev().enumerate() {
        let is_surplus = rotation.maxbackups > 0 && newer_files >= rotation.maxbackups;
        if is_surplus || *time < oldest {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_rotated_files_beyond_a_limit_are_deleted() {
        let days_ago = |days| format!("a-{}.log", time_text(SystemTime::now() - DAY * days));
        for (config, kept) in [("", 3), (r#"{"MaxBackups":2}"#, 2), (r#"{"maxage":2}"#, 1)] {
            let directory = tempfile::tempdir().unwrap();
            let others = ["a.log", "a-old.log", "b-2001-01-01T00-00-00.000.log"].map(String::from);
            let names = [days_ago(1), days_ago(3) + ".gz", days_ago(5)];
            let paths = Vec::from_iter(
                others
                    .iter()
                    .chain(&names)
                    .map(|it| directory.path().join(it)),
            );
            paths.iter().for_each(|path| fs::write(path, "").unwrap());
            prune(&paths[0], "a-", ".log", config.parse().unwrap()).unwrap();
            let left = Vec::from_iter(paths.iter().filter(|path| path.exists()).cloned());
            assert_eq!(left, paths[..others.len() + kept], "{config}");
        }
        assert!(r#"{"maxsize":"1"}"#.parse::<Rotation>().is_err());
    }
}
