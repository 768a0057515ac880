//! The validated parameters of a run.

use super::args::{DataArgs, LoadArgs};
use super::keys::{Keys, Values, index_digits};
use super::watch::STAMP_BYTES;
use crate::error::UsageError;
use serde::Serialize;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

/// The limit on the total size of all keys in memory.
const KEY_BLOCK_BYTES_MAX: u64 = 1 << 30;
/// The value size limit. No server accepts larger values in one request.
const VALUE_BYTES_MAX: usize = 64 << 20;
const CLIENTS_MAX: u64 = 100_000;
/// The connection limit, which the no-op server shares.
pub const CONNECTIONS_MAX: usize = 10_000;
/// The maximum number of watchers in a run.
pub const WATCHERS_MAX: u64 = 1_000_000;
/// The defaults without `--conns`: clients per connection, and the maximum number of connections.
const CLIENTS_PER_CONNECTION: u64 = 10;
const DEFAULT_CONNECTIONS_MAX: u64 = 100;

/// The requests that the clients send.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(tag = "name", rename_all = "kebab-case")]
pub enum Workload {
    /// Puts.
    Put,
    /// Kubernetes-style transactions: compare the mod revision, then put.
    TxnPut {
        /// The percentage of requests that create a new key.
        create_percent: u8,
    },
    /// Single-key reads.
    Get {
        /// Whether reads are serializable instead of linearizable.
        serializable: bool,
    },
    /// Range reads of the whole key space.
    Range {
        /// Whether reads are serializable instead of linearizable.
        serializable: bool,
        /// Whether to omit values.
        keys_only: bool,
        /// Whether to request only the number of keys.
        count_only: bool,
        /// Whether to use `RangeStream`.
        stream: bool,
    },
    /// Paged range reads.
    Page {
        /// Keys per page.
        limit: u64,
        /// Whether to continue with the next page instead of rereading the first.
        walk: bool,
    },
    /// One writer and many watchers.
    Watch {
        /// The total number of watchers.
        watchers: u64,
        /// The number of streams that the watchers share.
        streams: u64,
        /// Whether each watcher has its own key, so that each put reaches one watcher.
        distinct: bool,
        /// Whether to request the previous value.
        prev_kv: bool,
        /// Whether to write to the first endpoint and watch on the others.
        apart: bool,
    },
    /// Watches of all keys that start at a past revision.
    CatchUp {
        /// The number of revisions to replay.
        revisions: u64,
    },
    /// A mix of single-key reads and puts.
    Mixed {
        /// Reads per put.
        reads_per_write: f64,
        /// Whether reads are serializable instead of linearizable.
        serializable: bool,
    },
    /// Grant a lease, keep it alive, revoke it.
    Lease {
        /// Time to live in seconds.
        ttl_seconds: i64,
    },
}

impl Workload {
    /// Returns the name of the subcommand.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Put => "put",
            Self::TxnPut { .. } => "txn-put",
            Self::Get { .. } => "get",
            Self::Range { .. } => "range",
            Self::Page { .. } => "page",
            Self::Watch { .. } => "watch",
            Self::CatchUp { .. } => "catch-up",
            Self::Mixed { .. } => "mixed",
            Self::Lease { .. } => "lease",
        }
    }

    /// Returns the names of the operation kinds that are measured separately.
    pub fn kinds(&self) -> &'static [&'static str] {
        match self {
            Self::TxnPut { .. } => &["update", "create", "conflict"],
            Self::Watch { .. } => &["put", "each watcher", "last watcher"],
            Self::Mixed { .. } => &["get", "put"],
            Self::Lease { .. } => &["grant", "keep-alive", "revoke"],
            Self::Put => &["put"],
            Self::Get { .. } => &["get"],
            Self::Range { .. } => &["range"],
            Self::Page { .. } => &["page"],
            Self::CatchUp { .. } => &["catch-up"],
        }
    }

    /// Returns the indexes of the kinds that count toward the totals. A watch operation completes
    /// when the last watcher receives the put.
    pub fn headline(&self) -> &'static [usize] {
        match self {
            Self::TxnPut { .. } | Self::Lease { .. } => &[0, 1, 2],
            Self::Mixed { .. } => &[0, 1],
            Self::Watch { .. } => &[2],
            _ => &[0],
        }
    }

    /// Returns how many of the `workers` send requests. In a watch run only the first does.
    pub fn senders(&self, workers: usize) -> usize {
        match self {
            Self::Watch { .. } => 1,
            _ => workers,
        }
    }

    /// Returns whether the workload needs every key of the key space to exist.
    pub fn reads(&self) -> bool {
        matches!(
            self,
            Self::Get { .. } | Self::Range { .. } | Self::Page { .. } | Self::Mixed { .. }
        )
    }
}

/// The end condition of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Limit {
    /// After this many requests.
    Total(u64),
    /// After this duration.
    Time(Duration),
}

/// The intensity and duration of the load.
#[derive(Debug, Clone)]
pub struct Load {
    /// Concurrent clients.
    pub clients: u64,
    /// Connections shared by the clients.
    pub connections: usize,
    /// Generator threads, at most one per connection.
    pub threads: usize,
    /// Target requests per second, or `None` for no limit.
    pub rate: Option<f64>,
    /// The end condition.
    pub limit: Limit,
    /// Time under load before measuring starts.
    pub warmup: Duration,
}

/// Keys and values.
#[derive(Debug, Clone)]
pub struct Data {
    /// All keys.
    pub keys: Arc<Keys>,
    /// All values.
    pub values: Arc<Values>,
    /// Whether keys are used in order instead of at random.
    pub sequential: bool,
    /// The random seed.
    pub seed: u64,
    /// Whether to write all keys first.
    pub prefill: bool,
}

/// The workload, load and data of a run.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The requests to send.
    pub workload: Workload,
    /// The intensity and duration.
    pub load: Load,
    /// The keys and values.
    pub data: Data,
}

impl Plan {
    /// Validates the flags together. An error names the flag to change.
    pub fn new(workload: Workload, load: &LoadArgs, data: &DataArgs) -> Result<Self, UsageError> {
        check_workload(&workload, load, data)?;
        let load = Load::new(&workload, load)?;
        Ok(Self {
            workload,
            load,
            data: Data::new(data)?,
        })
    }

    /// Returns the size of the keys and values that the run is known to put, or `None` if it puts
    /// nothing. With a duration but no rate, the number of requests is unknown, so only the prefill
    /// counts.
    pub fn least_written_bytes(&self) -> Option<u64> {
        let put_share = match self.workload {
            Workload::Put | Workload::TxnPut { .. } | Workload::Watch { .. } => 1.0,
            Workload::Mixed {
                reads_per_write, ..
            } => 1.0 / (1.0 + reads_per_write),
            _ if self.data.prefill => 0.0,
            _ => return None,
        };

        let requests = match self.load.limit {
            Limit::Total(total) => total as f64,
            Limit::Time(time) => time.as_secs_f64() * self.load.rate.unwrap_or_default(),
        };

        let prefilled = if self.data.prefill {
            self.data.keys.count()
        } else {
            0
        };
        let put_bytes = self.data.keys.key_bytes() + self.data.values.value_bytes();
        Some(((requests * put_share + prefilled as f64) * put_bytes as f64) as u64)
    }
}

impl Load {
    fn new(workload: &Workload, args: &LoadArgs) -> Result<Self, UsageError> {
        bounded("--clients", args.clients, CLIENTS_MAX)?;

        // A watch run has one writer, and its streams share the connections.
        let (clients, conn_users) = match workload {
            Workload::Watch { streams, .. } => (1, *streams),
            _ => (args.clients, args.clients),
        };
        let connections = match args.conns {
            Some(count) => {
                bounded("--conns", count as u64, CONNECTIONS_MAX as u64)?;
                if count as u64 > conn_users {
                    return usage_error(format!(
                        "--conns {count} exceeds the {conn_users} clients or streams that would \
                         share them: lower --conns or raise --clients (for watch, --streams)"
                    ));
                }
                count
            }
            None => {
                (conn_users / CLIENTS_PER_CONNECTION).clamp(1, DEFAULT_CONNECTIONS_MAX) as usize
            }
        };

        let threads = match args.threads {
            Some(0) => return usage_error("--threads must be at least 1"),
            Some(count) => count,
            None => thread::available_parallelism().map_or(1, |cores| cores.get()),
        };

        if let Some(rate) = args.rate
            && !(rate.is_finite() && rate > 0.0)
        {
            return usage_error("--rate must be more than 0");
        }

        let limit = match args.total {
            Some(0) => return usage_error("--total must be at least 1"),
            Some(total) => Limit::Total(total),
            None if args.duration.is_zero() => {
                return usage_error("--duration must be more than 0");
            }
            None => Limit::Time(args.duration),
        };

        Ok(Self {
            clients,
            connections,
            threads: threads.min(connections),
            rate: args.rate,
            limit,
            warmup: args.warmup,
        })
    }
}

impl Data {
    /// Checks that the keys fit in memory and a value fits in a request, then generates both.
    pub fn new(args: &DataArgs) -> Result<Self, UsageError> {
        if args.key_space == 0 {
            return usage_error("--key-space must be at least 1");
        }

        let digits = index_digits(args.key_space);
        let needed = args.prefix.len() + digits;
        if args.key_size < needed {
            return usage_error(format!(
                "--key-size {} is too small: the prefix {:?} and {digits} digits for {} keys take \
                 {needed} bytes",
                args.key_size, args.prefix, args.key_space
            ));
        }

        if args.key_space.saturating_mul(args.key_size as u64) > KEY_BLOCK_BYTES_MAX {
            return usage_error(format!(
                "{} keys of {} bytes do not fit in the generator's {} MiB: lower --key-space",
                args.key_space,
                args.key_size,
                KEY_BLOCK_BYTES_MAX >> 20
            ));
        }
        if args.value_size > VALUE_BYTES_MAX {
            return usage_error(format!("--value-size must be from 0 to {VALUE_BYTES_MAX}"));
        }

        let keys = Keys::new(&args.prefix, args.key_size, args.key_space);
        let values = if args.pods {
            Values::Pods
        } else {
            Values::new(args.value_size, args.seed)
        };
        Ok(Self {
            keys: Arc::new(keys),
            values: Arc::new(values),
            sequential: args.sequential,
            seed: args.seed,
            prefill: args.prefill,
        })
    }
}

fn check_workload(workload: &Workload, load: &LoadArgs, data: &DataArgs) -> Result<(), UsageError> {
    match *workload {
        Workload::TxnPut { .. } if data.key_space < load.clients => usage_error(format!(
            "txn-put gives each client its own keys: raise --key-space to at least {}",
            load.clients
        )),
        Workload::Page { limit: 0, .. } => usage_error("--limit must be at least 1"),
        Workload::CatchUp { revisions: 0 } => usage_error("--revisions must be at least 1"),
        Workload::Watch {
            watchers,
            streams,
            distinct,
            ..
        } => {
            bounded("--watchers", watchers, WATCHERS_MAX)?;
            bounded("--streams", streams, watchers)?;

            if data.value_size < STAMP_BYTES {
                return usage_error(format!(
                    "watch stores a timestamp in each value: --value-size must be at least \
                     {STAMP_BYTES}"
                ));
            }
            if distinct && data.key_space < watchers {
                return usage_error(format!(
                    "--distinct gives each watcher its own key: raise --key-space to at \
                     least {watchers}"
                ));
            }
            Ok(())
        }
        Workload::Mixed {
            reads_per_write, ..
        } if !(reads_per_write.is_finite() && reads_per_write >= 0.0) => {
            usage_error("--reads-per-write must be 0 or more")
        }
        Workload::Lease { ttl_seconds } if ttl_seconds < 1 => {
            usage_error("--ttl must be at least 1 second")
        }
        _ => Ok(()),
    }
}

/// Checks that a flag's value is between 1 and `max`.
pub fn bounded(flag: &str, value: u64, max: u64) -> Result<(), UsageError> {
    if (1..=max).contains(&value) {
        return Ok(());
    }
    usage_error(format!("{flag} must be from 1 to {max}"))
}

fn usage_error<T>(message: impl Into<String>) -> Result<T, UsageError> {
    Err(UsageError::new(message))
}
