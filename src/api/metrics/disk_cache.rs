//! The metrics of the disk cache.

use super::text::Page;
use crate::store::disk_cache::DiskCache;

pub(super) fn write(page: &mut Page, cache: &DiskCache) {
    let stats = cache.stats();
    page.gauge(
        "kvtool_disk_cache_capacity_bytes",
        "Disk cache capacity in bytes.",
        cache.capacity_bytes(),
    );
    page.gauge(
        "kvtool_disk_cache_failed",
        "Whether a disk error has turned the disk cache off (1) or not (0).",
        u8::from(cache.has_failed()),
    );
    for (name, help, counter) in [
        (
            "kvtool_disk_cache_hits_total",
            "Number of value chunks served from the disk cache.",
            &stats.hits,
        ),
        (
            "kvtool_disk_cache_misses_total",
            "Number of value chunks read from the store instead of the disk cache.",
            &stats.misses,
        ),
        (
            "kvtool_disk_cache_read_bytes_total",
            "Bytes of values served from the disk cache.",
            &stats.read_bytes,
        ),
        (
            "kvtool_disk_cache_written_bytes_total",
            "Bytes written to the disk cache, with padding.",
            &stats.written_bytes,
        ),
        (
            "kvtool_disk_cache_skipped_writes_total",
            "Number of value chunks that were not cached because the disk was too slow.",
            &stats.skipped_writes,
        ),
    ] {
        page.counter(name, help, counter.get());
    }
}
