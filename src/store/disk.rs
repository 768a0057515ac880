//! Free space checks for a store's disk. They are advisory: the store keeps writing and fails when
//! the disk is full.

use rustix::fs::{StatVfs, statvfs};
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

/// A disk is nearly full below this much free space, or below a quarter of its size if that is
/// less. An LSM compaction writes several hundred MiB of new tables before it deletes the old ones.
const NEARLY_FULL_BYTES: u64 = 1 << 30;
/// A small disk is also nearly full if it has no space for a copy of the tables, up to this size,
/// which covers one regular LSM compaction.
const MERGED_BYTES_MAX: u64 = 640 << 20;
/// Minimum interval between free space checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a disk that was below its threshold needs a margin above it.
const MARGIN_TIME: Duration = Duration::from_secs(5);

fn free_bytes(disk: &StatVfs) -> u64 {
    disk.f_bavail * disk.f_frsize
}

/// Returns the free space below which the disk is nearly full: 1 GiB, or 500 MiB on a disk of
/// 2,000 MiB, for example.
fn nearly_full_bytes(disk: &StatVfs) -> u64 {
    (disk.f_blocks * disk.f_frsize / 4).clamp(1, NEARLY_FULL_BYTES)
}

/// Returns the bytes that the store may still use, or `None` if the file system reports no size.
pub fn spare_bytes(disk: &StatVfs) -> Option<u64> {
    (disk.f_blocks > 0).then(|| free_bytes(disk).saturating_sub(nearly_full_bytes(disk)))
}

/// Returns whether the remaining space should be reserved for the store's compactions and logs.
///
/// Each compaction takes space and then frees it, so the result could flip back and forth near the
/// threshold. A disk that was below it a moment ago therefore needs a quarter more.
fn is_nearly_full(disk: &StatVfs, table_bytes: u64, needs_margin: bool) -> bool {
    let threshold = nearly_full_bytes(disk).max(table_bytes.min(MERGED_BYTES_MAX));
    let margin = if needs_margin { threshold / 4 } else { 0 };
    disk.f_blocks > 0 && free_bytes(disk) < threshold + margin
}

/// Checks that 1.5 times the nearly-full threshold stays free after `bytes` have been written.
/// Always passes if the file system reports no size.
///
/// # Errors
///
/// Fails with the required and the free space if there is too little.
pub fn check_room(disk: &StatVfs, bytes: u64) -> io::Result<()> {
    check_free(disk, bytes, nearly_full_bytes(disk) / 2 * 3)
}

/// Like [`check_room`], for a file that the operator wants on this disk even if it is nearly full.
/// Only a sixteenth of the threshold must stay free.
pub(crate) fn check_fit(disk: &StatVfs, bytes: u64) -> io::Result<()> {
    check_free(disk, bytes, nearly_full_bytes(disk) / 16)
}

/// Fails unless `reserve_bytes` stay free after `bytes` have been written.
fn check_free(disk: &StatVfs, bytes: u64, reserve_bytes: u64) -> io::Result<()> {
    if disk.f_blocks == 0 {
        return Ok(());
    }

    let free = free_bytes(disk);
    let needed = bytes.saturating_add(reserve_bytes);
    if free < needed {
        let needed_mib = needed.div_ceil(1 << 20);
        let free_mib = free >> 20;
        let message = format!(
            "not enough disk space: {needed_mib} MiB must be free, but only {free_mib} MiB are \
             available"
        );
        return Err(io::Error::other(message));
    }
    Ok(())
}

/// What a store needs free space for.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Needs {
    /// The size of its tables.
    pub(super) table_bytes: u64,
    /// The free space that a running defragmentation must leave. It gives back what it takes, so the
    /// disk does not become nearly full while that much is left.
    pub(super) rewrite_reserve_bytes: Option<u64>,
}

/// Periodically checks the free space of the disk that holds a directory.
#[derive(Debug)]
pub(super) struct Disk {
    directory: Box<Path>,
    checked_at: Option<Instant>,
    /// When the free space was last below the threshold.
    short_at: Option<Instant>,
    /// Whether the disk was nearly full at the last check.
    pub(super) is_full: bool,
}

impl Disk {
    pub(super) fn of(directory: &Path) -> Self {
        Self {
            directory: directory.into(),
            checked_at: None,
            short_at: None,
            is_full: false,
        }
    }

    /// Checks the free space unless it was checked recently.
    pub(super) fn refresh(&mut self, needs: impl FnOnce() -> Needs) {
        let is_recent = |checked_at: Instant| checked_at.elapsed() < CHECK_INTERVAL;
        if self.checked_at.is_some_and(is_recent) {
            return;
        }

        let now = Instant::now();
        self.checked_at = Some(now);
        let needs = needs();
        let is_full = statvfs(&*self.directory).is_ok_and(|disk| self.judge(&disk, needs, now));
        match (self.is_full, is_full) {
            (false, true) => tracing::warn!("the disk is nearly full"),
            (true, false) => tracing::info!("the disk is no longer nearly full"),
            _ => {}
        }
        self.is_full = is_full;
    }

    /// Returns whether the disk counts as nearly full at the time `now`.
    fn judge(&mut self, disk: &StatVfs, needs: Needs, now: Instant) -> bool {
        let keeps_reserve = |reserve| free_bytes(disk) >= reserve;
        if !self.is_full && needs.rewrite_reserve_bytes.is_some_and(keeps_reserve) {
            return false;
        }

        if is_nearly_full(disk, needs.table_bytes, false) {
            self.short_at = Some(now);
        }
        let needs_margin = self.short_at.is_some_and(|at| now < at + MARGIN_TIME);
        is_nearly_full(disk, needs.table_bytes, needs_margin)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn free_space_checks_keep_a_reserve() {
        let mut disk = statvfs("/").unwrap();
        (disk.f_frsize, disk.f_blocks, disk.f_bavail) = (1, 1000, 378);
        assert_eq!(spare_bytes(&disk), Some(128));
        assert!(check_room(&disk, 3).is_ok());
        let reason = check_room(&disk, 4).unwrap_err().to_string();
        assert!(reason.contains("must be free"), "{reason}");
        let nearly_full = [249, 250, 311, 312].map(|free| {
            disk.f_bavail = free;
            [false, true].map(|was_full| is_nearly_full(&disk, 0, was_full))
        });
        let expected = [[true, true], [false, true], [false, true], [false, false]];
        assert_eq!(nearly_full, expected);
        let with_tables = [312, 313].map(|table_bytes| is_nearly_full(&disk, table_bytes, false));
        assert_eq!(with_tables, [false, true]);
    }

    /// Returns whether a disk of 1,000 bytes is full after each check. A check has its second, the
    /// free bytes, and the reserve of a defragmentation.
    fn verdicts<const N: usize>(checks: [(u64, u64, Option<u64>); N]) -> [bool; N] {
        let start = Instant::now();
        let mut disk = Disk::of(Path::new("/"));
        let mut space = statvfs("/").unwrap();
        checks.map(|(second, free, rewrite_reserve_bytes)| {
            (space.f_frsize, space.f_blocks, space.f_bavail) = (1, 1000, free);
            let needs = Needs {
                table_bytes: 0,
                rewrite_reserve_bytes,
            };
            disk.is_full = disk.judge(&space, needs, start + Duration::from_secs(second));
            disk.is_full
        })
    }

    #[test]
    fn disk_that_stays_just_above_the_threshold_stops_being_full() {
        let checks = [(0, 249, None), (4, 260, None), (5, 260, None)];
        assert_eq!(verdicts(checks), [true, true, false]);
    }

    #[test]
    fn defragmentation_neither_fills_a_disk_nor_hides_a_full_one() {
        let within_reserve = [(0, 100, Some(100)), (1, 260, None)];
        assert_eq!(verdicts(within_reserve), [false, false]);
        let beyond_reserve = [(0, 99, Some(100)), (1, 200, Some(100))];
        assert_eq!(verdicts(beyond_reserve), [true, true]);
    }
}
