//! Process resource metrics. Values that the operating system does not provide are omitted.

use super::text::Page;
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, clock_gettime};
use std::fs;
use std::time::{SystemTime, UNIX_EPOCH};

/// Writes the metrics of this process, which started at `started`.
pub fn write(page: &mut Page, started: SystemTime) {
    let cpu = clock_gettime(ClockId::ProcessCPUTime);
    page.family(
        "process_cpu_seconds_total",
        "counter",
        "CPU time used by all threads, in seconds.",
    );
    let seconds = cpu.tv_sec as f64 + cpu.tv_nsec as f64 / 1e9;
    page.sample("process_cpu_seconds_total", &[], seconds);

    if let Ok(started) = started.duration_since(UNIX_EPOCH) {
        page.gauge(
            "process_start_time_seconds",
            "Start time of the server, in seconds since the Unix epoch.",
            started.as_secs_f64(),
        );
    }

    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    if let Some(bytes) = memory_bytes(&status, "VmRSS:") {
        page.gauge(
            "process_resident_memory_bytes",
            "Resident memory in bytes.",
            bytes,
        );
    }
    if let Some(bytes) = memory_bytes(&status, "VmSize:") {
        page.gauge(
            "process_virtual_memory_bytes",
            "Virtual memory in bytes.",
            bytes,
        );
    }

    if let Ok(open) = fs::read_dir("/proc/self/fd") {
        // Exclude the descriptor used to read the directory.
        let count = open.count().saturating_sub(1);
        for name in ["process_open_fds", "os_fd_used"] {
            page.gauge(name, "Open file descriptors.", count);
        }
    }
    if let Some(limit) = descriptors_max() {
        for name in ["process_max_fds", "os_fd_limit"] {
            page.gauge(name, "Maximum number of open file descriptors.", limit);
        }
    }
}

/// Returns the file descriptor limit, or `None` if there is none.
pub fn descriptors_max() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// Returns a field of `/proc/self/status`, converted from KiB to bytes.
fn memory_bytes(status: &str, field: &str) -> Option<u64> {
    let line = status.lines().find_map(|line| line.strip_prefix(field))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kib * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_field_is_parsed_or_omitted() {
        let status = "Name:\tkvtool\nVmSize:\t  20 kB\nVmRSS:\t 7 kB\n";
        assert_eq!(memory_bytes(status, "VmRSS:"), Some(7168));
        assert_eq!(memory_bytes(status, "VmSwap:"), None);
        assert_eq!(memory_bytes("VmRSS:\tmuch", "VmRSS:"), None);
    }
}
