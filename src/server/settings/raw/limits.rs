//! The flags for limits and for the history.

use clap::Args;
use serde::Serialize;

/// The limits on requests, storage and memory.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct LimitFlags {
    /// Maximum request size, such as 10MiB [default: 1572864]
    #[arg(long, value_name = "BYTES", help_heading = "Limits")]
    max_request_bytes: Option<String>,
    /// Maximum operations in a transaction [default: 128]
    ///
    /// The limit applies separately to the comparisons and to each branch.
    #[arg(long, value_name = "COUNT", help_heading = "Limits")]
    max_txn_ops: Option<String>,
    /// Storage quota, such as 8GiB [default: 0]
    ///
    /// When keys and their history exceed the quota, the NOSPACE alarm is raised and writes that
    /// add data are rejected. 0 or less is unlimited.
    #[arg(
        long,
        value_name = "BYTES",
        allow_hyphen_values = true,
        help_heading = "Limits"
    )]
    quota_backend_bytes: Option<String>,
    /// Memory limit for the server, such as 2GiB [default: auto]
    ///
    /// auto follows the limit of the cgroup, or else is the machine's memory, and 0 is unlimited.
    /// Near the limit, caches shrink, large reads wait, and requests are rejected with
    /// RESOURCE_EXHAUSTED. The limit does not cover the data of --store memory. The minimum is
    /// 128MiB.
    #[arg(long, value_name = "BYTES", help_heading = "Limits")]
    max_memory: Option<String>,
    /// Read cache size, such as 64MiB [default: 268435456]
    ///
    /// The default shrinks to a quarter of --max-memory if that is less.
    /// With --instance-from, each open instance has its own key cache. With --store raft or local,
    /// a quarter of the size (at most 64MiB) caches disk blocks. 0 disables the key cache.
    #[arg(long, value_name = "BYTES", help_heading = "Limits")]
    cache_bytes: Option<String>,
    /// Directory for a disk cache of values from FoundationDB
    ///
    /// Values above 1KiB that do not fit in --cache-bytes are read from this directory instead of
    /// the cluster. Each server needs its own directory, which must hold nothing else. The cache
    /// starts empty every time, and losing it loses no data. Requires --store fdb.
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath, help_heading = "Limits")]
    cache_dir: Option<String>,
    /// Size of the cache in --cache-dir [default: 4GiB]
    ///
    /// The server reserves this disk space when it starts. Each value takes a multiple of 4KiB. All
    /// instances share the cache. The minimum is 128MiB.
    #[arg(long, value_name = "BYTES", help_heading = "Limits")]
    cache_dir_bytes: Option<String>,
    /// Maximum streams per connection [default: 4294967295]
    ///
    /// 0 is unlimited. The calls of one connection may also use at most 512MiB of memory, which
    /// fits about 28,000 streams. Setting this flag raises that limit to 32KiB per stream.
    #[arg(long, value_name = "COUNT", help_heading = "Limits")]
    max_concurrent_streams: Option<String>,
}

/// How much history is kept, and how watchers learn of its progress.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct HistoryFlags {
    /// How history retention is measured [default: periodic]
    ///
    /// With periodic, --auto-compaction-retention is a duration. With revision, it is a number of
    /// revisions.
    #[arg(long, value_parser = ["periodic", "revision"], help_heading = "History")]
    auto_compaction_mode: Option<String>,
    /// History to keep; 0 disables auto-compaction [default: 0]
    ///
    /// In periodic mode, a duration such as 30m, or a number of hours. In revision mode, a number
    /// of revisions.
    #[arg(long, value_name = "RETENTION", help_heading = "History")]
    auto_compaction_retention: Option<String>,
    /// Interval of watch progress notifications [default: 10m]
    ///
    /// Notifications go to idle watchers that requested them. The minimum is 100ms.
    #[arg(
        long,
        alias = "experimental-watch-progress-notify-interval",
        value_name = "DURATION",
        help_heading = "History"
    )]
    watch_progress_notify_interval: Option<String>,
    /// Least time between extra progress notifications [default: 5ms]
    ///
    /// For a moment after a client has requested progress, its watchers with progress_notify are
    /// notified of new revisions without asking. The consistent reads of a Kubernetes API server
    /// then need not wait for its timer. 0 turns the extra notifications off.
    #[arg(long, value_name = "DURATION", help_heading = "History")]
    watch_extra_progress_interval: Option<String>,
}
