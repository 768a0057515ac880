//! The state file of `compact --older-than`, which maps times to revisions.
//!
//! etcd cannot report which revision was current at a given time, so each run records one sample
//! and compacts to the newest sample that is old enough.
//!
//! The cluster ID does not identify a keyspace either, because clusters bootstrapped with the same
//! flags share it. Each run therefore replaces a marker, a lease without keys. If the previous
//! marker is missing, the samples belong to another keyspace, or to history that a restore has
//! discarded.

use crate::client::endpoint::Endpoint;
use crate::error::UsageError;
use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Enough for one sample per minute for over two days. Above this, every other sample is dropped.
const SAMPLES_MAX: usize = 4096;

/// The samples of one cluster.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Samples {
    cluster_id: String,
    /// The ID of the previous run's marker lease, or 0 if there is none.
    #[serde(default)]
    pub mark: i64,
    samples: Vec<Sample>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Sample {
    /// Seconds since the Unix epoch.
    time: u64,
    revision: i64,
}

impl Samples {
    /// Reads the state file. A missing or empty file has no samples. Fails if the file belongs to
    /// another cluster.
    pub fn load(file: &Path, cluster_id: &str) -> Result<Self> {
        let text = match fs::read(file) {
            Err(error) if error.kind() != ErrorKind::NotFound => {
                return Err(error).context(format!("cannot read {}", file.display()));
            }
            // A device such as /dev/null also reads as empty, but `save` must not replace it. So
            // only a regular file counts as empty, and anything else fails to parse below.
            Ok(text) if !text.is_empty() || !file.is_file() => text,
            // The file is missing, or is an empty regular file.
            _ => {
                return Ok(Self {
                    cluster_id: cluster_id.to_owned(),
                    ..Self::default()
                });
            }
        };

        let samples: Self = serde_json::from_slice(&text).with_context(|| {
            format!(
                "{} is not a state file of kvtool compact: use another file, or move it aside",
                file.display()
            )
        })?;
        if samples.cluster_id != cluster_id {
            return Err(UsageError::new(format!(
                "{} belongs to cluster {}, but this is cluster {cluster_id}: use another \
                 --state file",
                file.display(),
                samples.cluster_id
            ))
            .into());
        }
        Ok(samples)
    }

    /// Records that `revision` is current at `now`, in seconds since the Unix epoch.
    pub fn record(&mut self, now: u64, revision: i64) {
        // Drop samples from the future, which appear after a restore or a clock correction.
        self.samples
            .retain(|sample| sample.revision <= revision && sample.time <= now);
        self.samples.push(Sample {
            time: now,
            revision,
        });

        if self.samples.len() > SAMPLES_MAX {
            let mut index = 0;
            self.samples.retain(|_| {
                index += 1;
                index % 2 == 1
            });
        }
    }

    /// Returns a revision that was current at least `age` before `now`, so that compacting to it
    /// discards nothing newer.
    pub fn older_than(&self, now: u64, age: Duration) -> Option<i64> {
        // Times are truncated to seconds, so the sample's whole second must be old enough.
        let latest = Duration::from_secs(now).checked_sub(age)?.as_secs();
        let mut old = self.samples.iter().filter(|sample| sample.time < latest);
        old.next_back().map(|sample| sample.revision)
    }

    /// Drops the samples below the compacted `revision`.
    pub fn forget_below(&mut self, revision: i64) {
        self.samples.retain(|sample| sample.revision >= revision);
    }

    /// Writes the file atomically.
    pub fn save(&self, file: &Path) -> Result<()> {
        let write_context = || format!("cannot write {}", file.display());
        if let Some(directory) = file.parent() {
            fs::create_dir_all(directory).with_context(write_context)?;
        }

        let mut name = file.as_os_str().to_owned();
        name.push(".new");
        let temporary_path = PathBuf::from(name);
        let text = serde_json::to_vec(self)?;

        let write = || {
            let mut temporary = File::create(&temporary_path)?;
            temporary.write_all(&text)?;
            // Without the sync, the file could be empty after a power loss.
            temporary.sync_all()?;
            fs::rename(&temporary_path, file)
        };
        write().with_context(write_context)
    }
}

/// Returns the default state file. Its name includes a hash of the endpoints and `cert`, to
/// separate clusters that share an ID and tenants that share a cluster.
pub fn default_file(
    cluster_id: &str,
    endpoints: &[Endpoint],
    cert: Option<&Path>,
) -> Result<PathBuf> {
    let directory = |name| {
        std::env::var_os(name)
            .filter(|value| !value.is_empty())
            .map(PathBuf::from)
    };
    let state = directory("XDG_STATE_HOME")
        .or_else(|| directory("HOME").map(|home| home.join(".local/state")))
        .ok_or_else(|| {
            UsageError::new(
                "--older-than needs --state FILE: neither XDG_STATE_HOME nor HOME is set",
            )
        })?;

    let mut source_hash = endpoints.iter().fold(0, |hash, endpoint| {
        crc32c::crc32c_append(hash, endpoint.url().as_bytes())
    });
    if let Some(cert) = cert {
        let path = std::path::absolute(cert)?;
        source_hash = crc32c::crc32c_append(source_hash, path.as_os_str().as_encoded_bytes());
    }

    Ok(state
        .join("kvtool")
        .join(format!("compact-{cluster_id}-{source_hash:08x}.json")))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    fn samples(list: &[(u64, i64)]) -> Samples {
        let mut samples = Samples::default();
        for &(time, revision) in list {
            samples.record(time, revision);
        }
        samples
    }

    #[test]
    fn picks_the_newest_that_is_old_enough() {
        let samples = samples(&[(1000, 5), (1060, 9), (1100, 20)]);
        assert_eq!(samples.older_than(1060, MINUTE), None);
        assert_eq!(samples.older_than(1061, MINUTE), Some(5));
        let longer = MINUTE + Duration::from_millis(1);
        assert_eq!(samples.older_than(1061, longer), None);
        assert_eq!(samples.older_than(1159, MINUTE), Some(9));
        assert_eq!(samples.older_than(5000, MINUTE), Some(20));
        assert_eq!(samples.older_than(10, MINUTE), None);
    }

    #[test]
    fn restore_and_clock_correction_drop_invalid_samples() {
        assert_eq!(
            samples(&[(1000, 50), (1060, 7)]).older_than(1061, Duration::ZERO),
            Some(7)
        );
        assert_eq!(samples(&[(9000, 5), (1000, 7)]).samples.len(), 1);
    }

    #[test]
    fn the_file_stays_small_and_spans_the_same_time() {
        let many = samples(
            &(0..=SAMPLES_MAX as u64)
                .map(|n| (n, n as i64))
                .collect::<Vec<_>>(),
        );
        assert_eq!(many.samples.len(), SAMPLES_MAX / 2 + 1);
        assert_eq!(many.samples.first().unwrap().time, 0);
        assert_eq!(many.samples.last().unwrap().time, SAMPLES_MAX as u64);
    }

    #[test]
    fn state_file_round_trips_for_its_own_cluster_only() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("deep/state.json");
        let mut written = Samples::load(&file, "c1").unwrap();
        written.record(1000, 5);
        written.record(1001, 6);
        written.forget_below(6);
        written.save(&file).unwrap();
        assert_eq!(Samples::load(&file, "c1").unwrap(), written);
        assert!(Samples::load(&file, "c2").unwrap_err().is::<UsageError>());
        fs::write(&file, "{").unwrap();
        assert!(Samples::load(&file, "c1").is_err());
    }

    /// Rejecting an empty file would make every later run fail.
    #[test]
    fn accepts_an_empty_file_and_rejects_a_device() {
        let empty = tempfile::NamedTempFile::new().unwrap();
        let none = Samples::load(Path::new("/nowhere"), "c1").unwrap();
        assert_eq!(Samples::load(empty.path(), "c1").unwrap(), none);
        assert!(Samples::load(Path::new("/dev/null"), "c1").is_err());
    }
}
