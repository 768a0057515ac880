//! The flags that choose the requests and their rates, and what each Kubernetes version sends.

use super::mix::{MIX, Size};
use crate::bench::plan::bounded;
use crate::error::UsageError;
use crate::units::duration;
use clap::Args;
use clap::builder::PossibleValuesParser;
use std::time::Duration;

const RATE_MAX: u64 = 1_000_000;
const CLIENTS_MAX: u64 = 10_000;
const WHOLE_LISTS_MAX: u64 = 1000;
const LIST_INTERVAL_MAX: Duration = Duration::from_secs(24 * 3600);

/// Which requests are sent, and how often.
#[derive(Debug, Args)]
#[command(next_help_heading = "Traffic")]
pub(crate) struct TrafficArgs {
    /// Send the requests of this Kubernetes version, from 1.30 to 1.38
    ///
    /// 1.30 reads everything from the server. 1.31 serves lists from the watch cache, 1.34 adds the
    /// periodic whole lists in pages of 10000, and 1.37 reads those with RangeStream if the server
    /// has it. 1.38 also serves gets from the watch cache, watches without prev_kv, and has no
    /// failure branch in its transactions.
    #[arg(long, value_name = "VERSION", default_value = "1.38", value_parser = Version::parse)]
    pub(crate) kubernetes_version: Version,
    /// Send only these kinds of request
    #[arg(long, value_name = "KIND,...", value_delimiter = ',')]
    #[arg(value_parser = PossibleValuesParser::new(MIX.map(|kind| kind.name)))]
    only: Vec<String>,
    /// Total requests per second [default: set by --nodes]
    ///
    /// The kinds keep their proportions. The limit is 1000000.
    #[arg(long, value_name = "PER_SECOND", conflicts_with = "max_p99")]
    rate: Option<u64>,
    /// Keep this many requests in flight, instead of a fixed rate
    ///
    /// The kinds keep their proportions. The limit is 10000.
    #[arg(long, value_name = "N", conflicts_with_all = ["rate", "max_p99"])]
    pub(crate) clients: Option<u64>,
    /// List all leases, nodes and pods this often (0 to disable)
    ///
    /// Since 1.34, each API server does this to check its watch cache. The first lists of the API
    /// servers are spread over one interval, so a shorter run may have none. The kind whole-list
    /// reports the completed lists of pods. The limit is 24h.
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    list_interval: Duration,
    /// List all pods this many times in a row, and then end the run
    ///
    /// The other requests continue until the last list is complete. The limit is 1000.
    #[arg(long, value_name = "N")]
    #[arg(conflicts_with_all = ["duration", "list_interval", "max_p99", "tenants"])]
    pub(crate) whole_lists: Option<u64>,
}

impl TrafficArgs {
    /// Fails if a flag is outside its limits.
    pub(crate) fn check(&self) -> Result<(), UsageError> {
        if self.list_interval > LIST_INTERVAL_MAX {
            return Err(UsageError::new("--list-interval must be at most 24h"));
        }
        bounded("--rate", self.rate.unwrap_or(1), RATE_MAX)?;
        bounded("--clients", self.clients.unwrap_or(1), CLIENTS_MAX)?;
        let lists = self.whole_lists.unwrap_or(1);
        bounded("--whole-lists", lists, WHOLE_LISTS_MAX)
    }

    /// Returns the requests per second that `size` causes for each kind, or 0 if it is left out.
    pub(crate) fn weights(&self, size: Size) -> [f64; MIX.len()] {
        MIX.map(|kind| {
            let is_sent = self.only.is_empty() || self.only.iter().any(|name| name == kind.name);
            if is_sent { size.rate(&kind) } else { 0.0 }
        })
    }

    /// Returns the total requests per second, or `None` if the rate is unlimited.
    pub(crate) fn rate(&self, size: Size) -> Option<f64> {
        match (self.clients, self.rate) {
            (Some(_), _) => None,
            (None, Some(rate)) => Some(rate as f64),
            (None, None) => Some(self.weights(size).iter().sum()),
        }
    }

    /// Returns the interval of the periodic whole lists, if there are any.
    pub(crate) fn list_interval(&self) -> Option<Duration> {
        let is_on = self.kubernetes_version >= Version::CHECKS_CACHE && self.whole_lists.is_none();
        if !is_on || self.list_interval.is_zero() {
            return None;
        }
        Some(self.list_interval)
    }
}

/// A minor version of Kubernetes. Each constant is the first that behaves so by default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Version(u8);

impl Version {
    pub(crate) const LISTS_FROM_CACHE: Self = Self(31);
    const CHECKS_CACHE: Self = Self(34);
    pub(crate) const STREAMS_LISTS: Self = Self(37);
    pub(crate) const GETS_FROM_CACHE: Self = Self(38);
    pub(crate) const OMITS_PREV_KV: Self = Self(38);
    pub(crate) const OMITS_FAILURE_BRANCH: Self = Self(38);

    fn parse(text: &str) -> Result<Self, &'static str> {
        match text.strip_prefix("1.").map(str::parse) {
            Some(Ok(minor @ 30..=38)) => Ok(Self(minor)),
            _ => Err("expected a minor version from 1.30 to 1.38"),
        }
    }
}

impl std::fmt::Display for Version {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "1.{}", self.0)
    }
}
