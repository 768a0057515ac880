//! Measures the bytes that a server writes and the disk space that it uses.
//!
//! A `Meter` takes one `Reading` before a load and one after it, and their difference is a
//! `Storage` report. A server may go on flushing and merging files after its last response. Those
//! writes are part of the load's cost, so each reading first waits for the server to *settle*: to
//! write almost nothing for the duration of `--settle`.

use super::process::Usage;
use super::stats::ratio;
use super::stop::Stop;
use super::target::{BenchServer, BenchServers};
use crate::client::Client;
use crate::error::UsageError;
use crate::output::{bytes, or_dash, progress, round};
use crate::pb::etcdserverpb::StatusRequest;
use crate::units::duration;
use anyhow::{Context, Result};
use clap::Args;
use rustix::fs::{Dev, major, minor};
use serde::Serialize;
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

/// Processes that write less than this count as idle. An idle FoundationDB still writes a little.
const IDLE_BYTES_PER_SECOND: f64 = (1 << 20) as f64;
/// The maximum wait for background writes, as a multiple of `--settle`.
const SETTLE_WINDOWS_MAX: usize = 60;
/// The unit of `st_blocks`, and of the sectors in a device's statistics.
const BLOCK_BYTES: u64 = 512;

/// The index of the written sectors in a device's statistics.
const WRITTEN_SECTORS_FIELD: usize = 6;

/// How written bytes and disk use are read.
#[derive(Debug, Args)]
#[command(next_help_heading = "Storage")]
pub struct StorageArgs {
    /// Report the disk space of a server's local directory
    ///
    /// NAME is the server's name. May be repeated; directories with the same name are summed.
    /// The report then also shows the bytes that the directory's device received from all programs.
    /// Without this flag, the report shows the database size from the Status RPC.
    #[arg(long, value_name = "NAME=PATH")]
    data_dir: Vec<String>,
    /// Idle time that shows that background writes have ended
    ///
    /// Written bytes are write_bytes of /proc/PID/io. They are read once the --pid and --watch-pid
    /// processes have written less than 1 MiB/s for this long, or after 60 times this duration.
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = duration::parse)]
    settle: Duration,
}

/// Reads the counters of one server.
#[derive(Debug)]
pub struct Meter<'a> {
    /// The server.
    pub side: &'a BenchServer,
    /// The load generator, followed by the `--watch-pid` processes.
    others: Vec<(String, u32)>,
    directories: Vec<PathBuf>,
    settle: Duration,
}

/// The counters of one server at one time.
#[derive(Debug, Clone)]
pub struct Reading {
    /// The summed usage of the `--pid` processes, if there are any.
    pub server: Option<Usage>,
    /// The usage of the load generator, followed by that of each `--watch-pid` process.
    others: Vec<(String, Usage)>,
    /// The allocated size of the `--data-dir` directories or, without any, the database size.
    disk_bytes: Option<u64>,
    /// The bytes that the devices of those directories have received since the machine started.
    device_bytes: Option<u64>,
    /// Whether background writes had ended, instead of the wait timing out or being stopped.
    is_settled: bool,
}

/// What a server wrote and stored between two readings.
#[derive(Debug, Serialize)]
pub struct Storage {
    /// Name of the server.
    pub server: String,
    /// The total size of the values that were put.
    value_bytes: u64,
    /// The bytes that the `--pid` processes wrote.
    written_bytes: Option<u64>,
    written_per_value_byte: Option<f64>,
    /// The bytes that the `--watch-pid` processes wrote.
    watched_written_bytes: Option<u64>,
    watched_written_per_value_byte: Option<f64>,
    /// The bytes that the devices of the `--data-dir` directories received, from all programs.
    device_written_bytes: Option<u64>,
    device_written_per_value_byte: Option<f64>,
    /// The disk space in use at the end.
    disk_bytes: Option<u64>,
    disk_growth_per_value_byte: Option<f64>,
    /// The resident memory at the end, without mapped files.
    anonymous_bytes: Option<u64>,
    /// Whether background writes had ended.
    is_settled: bool,
}

impl StorageArgs {
    /// Returns one meter per server. Fails if `--data-dir` names no server or no directory.
    pub fn meters<'a>(&self, servers: &'a BenchServers) -> Result<Vec<Meter<'a>>, UsageError> {
        let meter = |side| Meter {
            side,
            others: servers.other_processes(),
            directories: Vec::new(),
            settle: self.settle,
        };
        let mut meters: Vec<_> = servers.all.iter().map(meter).collect();

        for spec in &self.data_dir {
            let invalid = |why: &str| UsageError::new(format!("--data-dir {spec}: {why}"));
            let (name, path) = spec
                .split_once('=')
                .ok_or_else(|| invalid("expected NAME=PATH, such as etcd=/var/lib/etcd"))?;
            let meter = meters.iter_mut().find(|meter| meter.side.name == name);
            let meter = meter.ok_or_else(|| invalid("no server in this run has that name"))?;
            fs::read_dir(path).map_err(|error| invalid(&error.to_string()))?;
            meter.directories.push(path.into());
        }
        Ok(meters)
    }
}

impl Meter<'_> {
    /// Connects to the server.
    pub async fn connect(&self) -> Result<Client> {
        Client::connect(&self.side.client).await
    }

    /// Waits for background writes to end and reads the counters. Fails if a process has exited or
    /// a directory is unreadable.
    pub async fn settle_and_read(&self, stop: &Stop) -> Result<Reading> {
        let message = format!("waiting for the background writes of {}", self.side.name);
        let status_line = progress::status().with_message(message);

        let idle_bytes = (IDLE_BYTES_PER_SECOND * self.settle.as_secs_f64()) as u64;
        let mut reading = self.read_processes()?;
        for _ in 0..SETTLE_WINDOWS_MAX {
            let before = reading.all_written();
            let stopped = tokio::time::timeout(self.settle, stop.wait()).await.is_ok();
            reading = self.read_processes()?;
            reading.is_settled = !stopped && reading.all_written() <= before + idle_bytes;
            if stopped || reading.is_settled {
                break;
            }
        }
        status_line.finish_and_clear();

        reading.disk_bytes = if self.directories.is_empty() {
            self.database_bytes().await
        } else {
            Some(self.directory_bytes()?)
        };
        Ok(reading)
    }

    fn directory_bytes(&self) -> Result<u64> {
        let sizes = self.directories.iter().map(|path| {
            disk_bytes(path).with_context(|| format!("cannot read {}", path.display()))
        });
        sizes.sum()
    }

    /// Reads the counters of the processes and devices. The caller fills in the other fields.
    fn read_processes(&self) -> Result<Reading> {
        let others = self.others.iter();
        let others = others.map(|(name, pid)| Ok((name.clone(), Usage::of(*pid)?)));
        Ok(Reading {
            server: Usage::of_all(&self.side.pids)?,
            others: others.collect::<Result<_>>()?,
            disk_bytes: None,
            device_bytes: device_bytes(&self.directories),
            is_settled: false,
        })
    }

    async fn database_bytes(&self) -> Option<u64> {
        let mut client = self.connect().await.ok()?;
        let request = client.request(StatusRequest {});
        let status = client.maintenance.status(request).await.ok()?;
        status.into_inner().db_size.try_into().ok()
    }
}

impl Reading {
    /// Returns the name and the earlier and current usage of each process other than the server.
    pub fn others_since(&self, before: &Self) -> Vec<(String, Usage, Usage)> {
        let both = before.others.iter().zip(&self.others);
        both.map(|((name, before), (_, after))| (name.clone(), *before, *after))
            .collect()
    }

    /// Returns what `server` has written since `before`, for `value_bytes` of values.
    pub fn since(&self, before: &Self, server: &str, value_bytes: u64) -> Storage {
        let growth =
            |read: fn(&Self) -> Option<u64>| Some(read(self)?.saturating_sub(read(before)?));
        let per_value_byte =
            |count: Option<u64>| Some(round(ratio(count? as f64, value_bytes as f64)?, 3));
        let written = growth(Self::written);
        let watched = growth(Self::watched_written);
        let device = growth(|reading| reading.device_bytes);

        Storage {
            server: server.to_owned(),
            value_bytes,
            written_bytes: written,
            written_per_value_byte: per_value_byte(written),
            watched_written_bytes: watched,
            watched_written_per_value_byte: per_value_byte(watched),
            device_written_bytes: device,
            device_written_per_value_byte: per_value_byte(device),
            disk_bytes: self.disk_bytes,
            disk_growth_per_value_byte: per_value_byte(growth(|reading| reading.disk_bytes)),
            anonymous_bytes: self.server.and_then(|usage| usage.anonymous_bytes),
            is_settled: self.is_settled,
        }
    }

    fn written(&self) -> Option<u64> {
        self.server?.written_bytes
    }

    /// Returns the bytes that the `--watch-pid` processes have written, if there are any. The load
    /// generator, which comes first in `others`, is left out.
    fn watched_written(&self) -> Option<u64> {
        let watched = self.others.get(1..).filter(|watched| !watched.is_empty())?;
        watched.iter().map(|(_, usage)| usage.written_bytes).sum()
    }

    fn all_written(&self) -> u64 {
        self.written().unwrap_or(0) + self.watched_written().unwrap_or(0)
    }
}

impl Storage {
    /// The titles of [`Storage::cells`].
    pub const COLUMNS: [&str; 7] = [
        "values put",
        "written (per byte)",
        "written by --watch-pid (per byte)",
        "received by the device (per byte)",
        "disk (growth per byte)",
        "anonymous memory",
        "settled",
    ];

    /// Formats the figures as human-readable text.
    pub fn cells(&self) -> [String; 7] {
        let cell = |count: Option<u64>, per_byte: Option<f64>| {
            let per_byte = per_byte.map(|ratio| format!(" ({ratio:.2})"));
            or_dash(count.map(bytes)) + &per_byte.unwrap_or_default()
        };
        [
            bytes(self.value_bytes),
            cell(self.written_bytes, self.written_per_value_byte),
            cell(
                self.watched_written_bytes,
                self.watched_written_per_value_byte,
            ),
            cell(
                self.device_written_bytes,
                self.device_written_per_value_byte,
            ),
            cell(self.disk_bytes, self.disk_growth_per_value_byte),
            cell(self.anonymous_bytes, None),
            if self.is_settled { "yes" } else { "no" }.to_owned(),
        ]
    }
}

/// Returns the bytes that the block devices of `directories` have received since the machine started,
/// or `None` if there is no directory or one of them has no such device.
fn device_bytes(directories: &[PathBuf]) -> Option<u64> {
    if directories.is_empty() {
        return None;
    }

    let device = |path: &PathBuf| Some(fs::metadata(path).ok()?.dev() as Dev);
    let devices: BTreeSet<_> = directories.iter().map(device).collect::<Option<_>>()?;
    let written = |device: &Dev| {
        let path = format!("/sys/dev/block/{}:{}/stat", major(*device), minor(*device));
        let numbers = fs::read_to_string(path).ok()?;
        let sectors = numbers.split_whitespace().nth(WRITTEN_SECTORS_FIELD)?;
        Some(sectors.parse::<u64>().ok()? * BLOCK_BYTES)
    };
    devices.iter().map(written).sum()
}

/// Returns the allocated size of a directory's contents, without following symbolic links.
fn disk_bytes(directory: &Path) -> io::Result<u64> {
    let entry_bytes = |entry: io::Result<fs::DirEntry>| {
        let entry = entry?;
        let metadata = entry.metadata()?;
        if metadata.is_dir() {
            disk_bytes(&entry.path())
        } else {
            Ok(metadata.blocks() * BLOCK_BYTES)
        }
    };
    let sizes = fs::read_dir(directory)?.map(|entry| match entry_bytes(entry) {
        // A running server may delete a file after it was listed.
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(0),
        size => size,
    });
    sizes.sum()
}
