//! Keeps the sample of a full keyspace, which grants no lease, on this machine.
//!
//! Without it, the history that has filled the keyspace would never be known to be old enough. The
//! file exists only from the first refused lease until the next run that finds space.

use super::samples::Sample;
use crate::client::Dialer;
use crate::files::output::{directory_of, write_private};
use anyhow::{Context, Result};
use std::path::{Path, PathBuf};
use std::{env, fs};

pub struct SampleFile {
    /// `None` for a user without a home directory.
    path: Option<PathBuf>,
}

impl SampleFile {
    /// Names the file of a keyspace, which is next to `state` if that is given.
    pub fn new(dialer: &Dialer, cluster_id: u64, state: Option<&Path>) -> Self {
        let directory = state.map(|file| directory_of(file).to_owned());
        // Clusters with the same settings have the same ID.
        let address = dialer.args.endpoints.join(",") + dialer.tenant().unwrap_or_default();
        let hash = crc32c::crc32c(address.as_bytes());
        let name = format!("full-{cluster_id:x}-{hash:08x}.json");
        Self {
            path: directory.or_else(state_home).map(|path| path.join(name)),
        }
    }

    /// An unreadable file counts as none, which only delays a compaction.
    pub fn read(&self) -> Option<Sample> {
        serde_json::from_slice(&fs::read(self.path.as_ref()?).ok()?).ok()
    }

    pub fn write(&self, sample: Sample) -> Result<()> {
        let path = self.path.as_ref().context("XDG_STATE_HOME is not set")?;
        let text = serde_json::to_vec(&sample)?;
        fs::create_dir_all(directory_of(path))
            .and_then(|()| write_private(path, &text))
            .with_context(|| format!("cannot write {}", path.display()))
    }

    /// Errors are ignored, because there is usually no file.
    pub fn remove(&self) {
        if let Some(path) = &self.path {
            let _ = fs::remove_file(path);
        }
    }
}

fn state_home() -> Option<PathBuf> {
    let chosen = env::var_os("XDG_STATE_HOME").filter(|path| !path.is_empty());
    let home = || Some(env::home_dir()?.join(".local/state"));
    Some(chosen.map(PathBuf::from).or_else(home)?.join("kvtool"))
}
