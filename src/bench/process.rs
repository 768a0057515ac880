//! Reads a local process's resource use from `/proc`.

use anyhow::{Context, Result};
use serde::Serialize;
use std::fs;

/// `/proc` reports CPU time in hundredths of a second on every Linux platform.
const TICKS_PER_SECOND: f64 = 100.0;
/// The index of the user time in `/proc/PID/stat`, counting from the field after the name.
const USER_TIME_FIELD: usize = 11;

/// The memory, CPU time and disk writes of a process.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Usage {
    /// Current resident memory.
    pub resident_bytes: u64,
    /// Peak resident memory.
    pub peak_resident_bytes: u64,
    /// CPU seconds used since the process started.
    pub cpu_seconds: f64,
    /// Resident memory without mapped files, if the kernel reports it.
    pub anonymous_bytes: Option<u64>,
    /// Bytes written to disk since the process started. Only its owner and root can read them.
    pub written_bytes: Option<u64>,
}

impl Usage {
    /// Reads the usage of process `pid`.
    pub fn of(pid: u32) -> Result<Self> {
        let read = |file| {
            fs::read_to_string(format!("/proc/{pid}/{file}"))
                .with_context(|| format!("cannot inspect process {pid}: is it still running?"))
        };
        let io = read("io").unwrap_or_default();
        parse(&read("status")?, &read("stat")?, &io)
            .with_context(|| format!("process {pid} reports no memory use: is it a kernel thread?"))
    }

    /// Returns the summed usage of `pids`, or `None` if there are none. The peak is the sum of the
    /// individual peaks.
    pub fn of_all(pids: &[u32]) -> Result<Option<Self>> {
        let usages: Vec<_> = pids.iter().copied().map(Self::of).collect::<Result<_>>()?;
        let add = |a: Option<u64>, b: Option<u64>| Some(a? + b?);
        Ok(usages.into_iter().reduce(|sum, usage| Self {
            resident_bytes: sum.resident_bytes + usage.resident_bytes,
            peak_resident_bytes: sum.peak_resident_bytes + usage.peak_resident_bytes,
            cpu_seconds: sum.cpu_seconds + usage.cpu_seconds,
            anonymous_bytes: add(sum.anonymous_bytes, usage.anonymous_bytes),
            written_bytes: add(sum.written_bytes, usage.written_bytes),
        }))
    }
}

/// Parses the files `status`, `stat` and `io` of a process. The first and the last have lines such
/// as `VmRSS:  1024 kB` and `write_bytes: 9`.
fn parse(status: &str, stat: &str, io: &str) -> Option<Usage> {
    let number = |text: &str, name: &str| -> Option<u64> {
        let line = text.lines().find_map(|line| line.strip_prefix(name))?;
        line.trim_start_matches(':')
            .split_whitespace()
            .next()?
            .parse()
            .ok()
    };

    // The name is in parentheses and may itself contain parentheses and spaces.
    let (_, fields) = stat.rsplit_once(") ")?;
    // The system time follows the user time.
    let ticks: f64 = fields
        .split_whitespace()
        .skip(USER_TIME_FIELD)
        .take(2)
        .filter_map(|field| field.parse::<f64>().ok())
        .sum();

    Some(Usage {
        resident_bytes: number(status, "VmRSS")? << 10,
        peak_resident_bytes: number(status, "VmHWM")? << 10,
        cpu_seconds: ticks / TICKS_PER_SECOND,
        anonymous_bytes: number(status, "RssAnon").map(|kib| kib << 10),
        written_bytes: number(io, "write_bytes"),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn parses_proc_status_and_stat() {
        let status = "Name:\ta b\nVmHWM:\t    2048 kB\nVmRSS:\t    1024 kB\nRssAnon:\t 3 kB\n";
        let stat = "7 (a) b) S 1 7 7 0 -1 4194560 1 0 0 0 250 50 0 0 20 0 1 0 9 1 1";
        let usage = parse(status, stat, "cancelled_write_bytes: 1\nwrite_bytes: 9\n").unwrap();
        assert_eq!(
            (usage.anonymous_bytes, usage.written_bytes),
            (Some(3072), Some(9))
        );
        assert_eq!(
            (usage.resident_bytes, usage.peak_resident_bytes),
            (1 << 20, 2 << 20)
        );
        assert_eq!(usage.cpu_seconds, 3.0);
        assert_eq!(parse("Name:\tkthread\n", stat, ""), None);
    }

    #[test]
    fn this_process_uses_memory() {
        assert!(Usage::of(std::process::id()).unwrap().resident_bytes > 0);
        assert!(
            Usage::of(u32::MAX)
                .unwrap_err()
                .to_string()
                .contains("process")
        );
    }
}
