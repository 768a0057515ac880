//! Parsers for setting values.

use crate::api::etcd::REQUEST_OVERHEAD_BYTES;
use crate::api::gateway::Allowed;
use crate::client::host_url::HostUrl;
use crate::mvcc::AutoCompaction;
use crate::mvcc::auth::COSTS;
use crate::store::disk_cache::CAPACITY_BYTES_MIN;
use crate::units::{duration, size};
use axum::http::Uri;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

/// The shortest interval between watch progress notifications, as in etcd.
pub(crate) const WATCH_PROGRESS_INTERVAL_MIN: Duration = Duration::from_millis(100);
/// The largest message that every gRPC implementation supports, minus etcd's request overhead.
pub(super) const REQUEST_BYTES_MAX: usize = i32::MAX as usize - REQUEST_OVERHEAD_BYTES;
/// The lowest value of `--max-memory`.
const MEMORY_BYTES_MIN: usize = 128 << 20;

pub(super) fn parsed<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: T::Err| error.to_string())
}

/// Parses a value. An empty string is no value.
pub(super) fn optional<T: FromStr<Err: Display>>(text: &str) -> Result<Option<T>, String> {
    (!text.is_empty()).then(|| parsed(text)).transpose()
}

pub(super) fn non_empty<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    optional(text)?.ok_or_else(|| "must not be empty".to_owned())
}

pub(super) fn at_least_one<T: FromStr + PartialOrd + From<u8>>(text: &str) -> Result<T, String> {
    match text.parse::<T>() {
        Ok(number) if number >= T::from(1) => Ok(number),
        _ => Err("not a number in range: expected an integer of 1 or more".to_owned()),
    }
}

pub(super) fn whole_number(text: &str) -> Result<i64, String> {
    text.parse()
        .map_err(|_| "must be a whole number, such as 1 or -1".to_owned())
}

/// Parses a stream limit. As in etcd, 0 means unlimited.
pub(super) fn streams(text: &str) -> Result<u32, String> {
    match text.parse::<u32>() {
        Ok(0) => Ok(u32::MAX),
        number => number.map_err(|_| "not a number from 0 to 4294967295".to_owned()),
    }
}

pub(super) fn bcrypt_cost(text: &str) -> Result<u32, String> {
    let cost = text.parse().ok().filter(|cost| COSTS.contains(cost));
    cost.ok_or_else(|| format!("not a number from {} to {}", COSTS.start(), COSTS.end()))
}

pub(super) fn disk_cache_bytes(text: &str) -> Result<usize, String> {
    match size::parse(text)? {
        ..CAPACITY_BYTES_MIN => Err(format!(
            "the size must be {}MiB or more",
            CAPACITY_BYTES_MIN >> 20
        )),
        bytes => Ok(bytes),
    }
}

/// The value of `--max-memory`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemoryLimit {
    /// The limit of the cgroup or the machine.
    Auto,
    Unlimited,
    Bytes(usize),
}

pub(super) fn memory_limit(text: &str) -> Result<MemoryLimit, String> {
    if text == "auto" {
        return Ok(MemoryLimit::Auto);
    }
    match size::parse(text)? {
        0 => Ok(MemoryLimit::Unlimited),
        1..MEMORY_BYTES_MIN => Err(format!(
            "the limit must be {}MiB or more, auto, or 0 for none",
            MEMORY_BYTES_MIN >> 20
        )),
        bytes => Ok(MemoryLimit::Bytes(bytes)),
    }
}

/// Parses the request size limit. A larger value than gRPC supports is a common way to say
/// "unlimited", so it is lowered instead of rejected.
pub(super) fn request_bytes(text: &str) -> Result<usize, String> {
    match size::parse::<usize>(text)? {
        0 => Err("the size must be 1 or more bytes".to_owned()),
        bytes @ ..=REQUEST_BYTES_MAX => Ok(bytes),
        _ => {
            tracing::warn!(
                limit = REQUEST_BYTES_MAX,
                "--max-request-bytes exceeds gRPC's limit, which applies instead"
            );
            Ok(REQUEST_BYTES_MAX)
        }
    }
}

/// Parses the storage quota. As in etcd, a negative number disables it.
pub(super) fn quota_bytes(text: &str) -> Result<Option<u64>, String> {
    if text.parse::<i64>().is_ok_and(|bytes| bytes <= 0) {
        return Ok(None);
    }
    let bytes: i64 = size::parse(text)?;
    Ok(u64::try_from(bytes).ok().filter(|bytes| *bytes > 0))
}

pub(super) fn progress_interval(text: &str) -> Result<Duration, String> {
    let interval = duration::parse(text)?;
    if interval < WATCH_PROGRESS_INTERVAL_MIN {
        return Err("the interval must be 100ms or longer".to_owned());
    }
    Ok(interval)
}

pub(super) fn extra_progress_interval(text: &str) -> Result<Duration, String> {
    let interval = duration::parse(text)?;
    if !interval.is_zero() && !(1..=100).contains(&interval.as_millis()) {
        return Err("must be from 1ms to 100ms, or 0 for no extra notifications".to_owned());
    }
    Ok(interval)
}

pub(super) fn positive_duration(text: &str) -> Result<Duration, String> {
    match duration::parse(text)? {
        Duration::ZERO => Err("the duration must be greater than 0".to_owned()),
        time => Ok(time),
    }
}

/// Parses a number of seconds, or a duration.
pub(super) fn seconds(text: &str) -> Result<Duration, String> {
    let time = duration::parse_with_default_unit(text, "s").ok();
    time.filter(|time| time.as_secs() > 0)
        .ok_or_else(|| "expected 1 or more seconds, or a duration such as 5m".to_owned())
}

/// Parses a number of milliseconds, or a duration.
pub(super) fn milliseconds(text: &str) -> Result<u64, String> {
    let time = duration::parse_with_default_unit(text, "ms").ok();
    time.and_then(|time| u64::try_from(time.as_millis()).ok())
        .filter(|time| *time > 0)
        .ok_or_else(|| "expected 1 or more milliseconds, or a duration such as 2s".to_owned())
}

/// The value of `--store`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StoreKind {
    Raft,
    Local,
    Fdb,
    Memory,
}

impl StoreKind {
    pub(crate) fn has_directory(self) -> bool {
        matches!(self, Self::Raft | Self::Local)
    }
}

pub(super) fn store(text: &str) -> Result<StoreKind, String> {
    match text {
        "raft" => Ok(StoreKind::Raft),
        "local" => Ok(StoreKind::Local),
        "fdb" => Ok(StoreKind::Fdb),
        "memory" => Ok(StoreKind::Memory),
        _ => Err("the store must be raft, local, fdb or memory".to_owned()),
    }
}

pub(super) fn is_existing(state: &str) -> Result<bool, String> {
    match state {
        "new" => Ok(false),
        "existing" => Ok(true),
        _ => Err("the cluster state must be new or existing".to_owned()),
    }
}

pub(super) fn is_batch(priority: &str) -> Result<bool, String> {
    match priority {
        "default" => Ok(false),
        "batch" => Ok(true),
        _ => Err("the priority must be default or batch".to_owned()),
    }
}

pub(super) fn is_json(format: &str) -> Result<bool, String> {
    match format {
        "console" => Ok(false),
        "json" => Ok(true),
        _ => Err("the log format must be console or json".to_owned()),
    }
}

pub(super) fn log_level(text: &str) -> Result<tracing::Level, String> {
    // As in etcd, the level is case-insensitive.
    match text.to_ascii_lowercase().as_str() {
        "warning" => Ok(tracing::Level::WARN),
        "debug" | "info" | "warn" | "error" => {
            text.parse().map_err(|_| "not a log level".to_owned())
        }
        // etcd uses these levels for messages that terminate the process.
        "dpanic" | "panic" | "fatal" => Ok(tracing::Level::ERROR),
        _ => Err("the log level must be debug, info, warn or error".to_owned()),
    }
}

/// A log destination.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Output {
    /// Standard error.
    Stderr,
    /// Standard output.
    Stdout,
    /// A file, opened for appending.
    File(PathBuf),
}

pub(super) fn log_outputs(text: &str) -> Result<BTreeSet<Output>, String> {
    let output = |name: &str| match name {
        // systemd copies a service's standard error to the journal.
        "default" | "stderr" | "systemd/journal" => Ok(Output::Stderr),
        "stdout" => Ok(Output::Stdout),
        "" => Err("expected a comma-separated list of stderr, stdout or file paths".to_owned()),
        path => Ok(Output::File(path.into())),
    };
    text.split(',').map(|name| output(name.trim())).collect()
}

/// Parses comma-separated names, in which spaces count.
pub(super) fn names(text: &str) -> Result<Vec<String>, String> {
    let names = text.split(',').filter(|name| !name.is_empty());
    Ok(names.map(str::to_owned).collect())
}

/// Parses comma-separated names, without the spaces around them.
pub(super) fn trimmed_names(text: &str) -> Result<Vec<String>, String> {
    let names = text.split(',').map(str::trim);
    Ok(names
        .filter(|name| !name.is_empty())
        .map(str::to_owned)
        .collect())
}

/// Parses comma-separated `name=url` pairs. A member with several URLs appears once for each. The
/// members that have not started yet share the empty name.
pub(super) fn members(text: &str) -> Result<BTreeMap<String, Vec<HostUrl>>, String> {
    const FORM: &str =
        "expected a list such as name=http://10.0.0.1:2380,other=http://10.0.0.2:2380";
    let mut members = BTreeMap::<_, Vec<HostUrl>>::new();
    let mut seen = BTreeSet::new();
    let parts = text.split(',').map(str::trim);
    // As in etcd, a trailing comma is allowed.
    for part in parts.filter(|part| !part.is_empty()) {
        let (name, url) = part.split_once('=').ok_or(FORM)?;
        let url: HostUrl = url.parse()?;
        if !seen.insert(url.to_string()) {
            return Err(format!("{url} is given twice"));
        }
        members.entry(name.to_owned()).or_default().push(url);
    }

    // Reject a list of only commas, as left by unset variables: each member would bootstrap its own
    // cluster.
    if members.is_empty() && !text.is_empty() {
        return Err(FORM.to_owned());
    }
    Ok(members)
}

/// Parses comma-separated URLs. An empty string is an empty list.
pub(super) fn urls(text: &str) -> Result<Vec<HostUrl>, String> {
    if text.is_empty() {
        return Ok(Vec::new());
    }
    text.split(',').map(|url| parsed(url.trim())).collect()
}

/// Parses comma-separated CORS origins, or `*`.
pub(super) fn origins(text: &str) -> Result<Allowed, String> {
    allowed(text, |origin| {
        let uri: Option<Uri> = origin.parse().ok();
        // Any scheme is allowed, because browser extensions and desktop apps have their own.
        uri.is_some_and(|uri| uri.scheme().is_some() && !origin.ends_with('/') && uri.path() == "/")
    })
    .ok_or_else(|| "not an origin: expected a form such as http://console.example:8080".to_owned())
}

/// Parses comma-separated hosts, or `*`.
pub(super) fn hosts(text: &str) -> Result<Allowed, String> {
    let is_host = |host: &str| !host.is_empty() && !host.contains(['/', ' ']);
    match text {
        // As in etcd, an empty list allows any host.
        "" => Ok(Allowed::Any),
        text => allowed(text, is_host)
            .ok_or_else(|| "not a host: omit the scheme and the port".to_owned()),
    }
}

/// Parses a comma-separated list, in which `*` allows everything. Returns `None` if a name before
/// any `*` is not valid.
fn allowed(text: &str, is_valid: impl Fn(&str) -> bool) -> Option<Allowed> {
    let mut names = BTreeSet::new();
    for name in text.split(',').map(str::trim) {
        match name {
            "*" => return Some(Allowed::Any),
            "" if text.is_empty() => {}
            name if is_valid(name) => {
                names.insert(name.to_owned());
            }
            _ => return None,
        }
    }
    Some(Allowed::Only(names))
}

/// The value of `--auto-compaction-mode`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CompactionMode {
    Periodic,
    Revision,
}

pub(super) fn compaction_mode(text: &str) -> Result<CompactionMode, String> {
    match text {
        "periodic" => Ok(CompactionMode::Periodic),
        "revision" => Ok(CompactionMode::Revision),
        _ => Err("the mode must be periodic or revision".to_owned()),
    }
}

/// Parses the history retention. As in etcd, a number without a unit is hours in `periodic` mode.
pub(super) fn auto_compaction(
    mode: CompactionMode,
    retention: &str,
) -> Result<AutoCompaction, String> {
    let count = retention.parse::<u32>();
    match (mode, count) {
        (_, Ok(0)) => Ok(AutoCompaction::Off),
        (CompactionMode::Periodic, Ok(hours)) => Ok(AutoCompaction::Periodic(Duration::from_secs(
            u64::from(hours) * 3600,
        ))),
        (CompactionMode::Periodic, Err(_)) => match duration::parse(retention)? {
            Duration::ZERO => Ok(AutoCompaction::Off),
            age => Ok(AutoCompaction::Periodic(age)),
        },
        (CompactionMode::Revision, _) => match retention.parse::<i64>() {
            Ok(revisions @ 1..) => Ok(AutoCompaction::Revisions(revisions)),
            _ => Err(
                "with --auto-compaction-mode revision, expected a number of revisions, such as \
                 1000"
                    .to_owned(),
            ),
        },
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::net::transport::listener::ListenAddress;

    #[test]
    fn parses_valid_urls() {
        for (text, tls, host, port) in [
            ("http://127.0.0.1:2379", false, "127.0.0.1", 2379),
            ("https://etcd.example:1", true, "etcd.example", 1),
            ("http://[::1]:0/", false, "::1", 0),
        ] {
            let url: HostUrl = text.parse().unwrap();
            let host = host.to_owned();
            let place = ListenAddress::Tcp { host, port };
            assert_eq!(url, HostUrl { tls, place });
            assert_eq!(url.to_string(), text.trim_end_matches('/'));
        }
        for (text, tls, path) in [
            ("unix:///run/a.sock", false, "/run/a.sock"),
            // As in etcd, this is a socket path too.
            ("unixs://localhost:2379", true, "localhost:2379"),
        ] {
            let url: HostUrl = text.parse().unwrap();
            let place = ListenAddress::Unix(path.into());
            assert_eq!(url, HostUrl { tls, place });
            assert_eq!(url.to_string(), text);
        }
        assert_eq!(urls("").unwrap(), []);
        assert_eq!(urls("http://a:1, https://b:2").unwrap().len(), 2);
    }

    #[test]
    fn rejects_invalid_urls() {
        for text in [
            "",
            "127.0.0.1:2379",
            "http://127.0.0.1",
            "http://:2379",
            "http://a:99999",
            "http://a:1/path",
            "http://a:1?q",
            "http://user@a:1",
            "ftp://a:1",
            "unix://",
            "http://a b:1",
        ] {
            assert!(text.parse::<HostUrl>().is_err(), "{text}");
        }
        assert!(urls("http://a:1,").is_err());
    }

    #[test]
    fn parses_origins_and_hosts() {
        let only = |names: &[&str]| {
            let names = names.iter().map(|name| (*name).to_owned());
            Ok(Allowed::Only(names.collect()))
        };
        assert_eq!(origins(""), only(&[]));
        assert_eq!(origins("*"), Ok(Allowed::Any));
        assert_eq!(
            origins("http://a:1, https://b"),
            only(&["http://a:1", "https://b"])
        );
        let programs = ["chrome-extension://abc", "tauri://localhost"];
        assert_eq!(origins(&programs.join(",")), only(&programs));
        assert_eq!(origins("http://a:1,*"), Ok(Allowed::Any));
        for text in [
            "a",
            "http://",
            "http://a/",
            "http://a/b",
            "null",
            "http://a,",
        ] {
            assert!(origins(text).is_err(), "{text}");
        }
        assert_eq!(hosts(""), Ok(Allowed::Any));
        assert_eq!(hosts("*"), Ok(Allowed::Any));
        assert_eq!(hosts("a,127.0.0.1,::1"), only(&["a", "127.0.0.1", "::1"]));
        for text in ["http://a", "a,", "a b"] {
            assert!(hosts(text).is_err(), "{text}");
        }
    }

    #[test]
    fn only_addresses_and_localhost_are_local() {
        let local = |text: &str| text.parse::<HostUrl>().unwrap().is_local();
        assert!(local("http://0.0.0.0:1"));
        assert!(local("http://[::]:1"));
        assert!(local("http://localhost:1"));
        assert!(local("unix://etcd.example:1"));
        assert!(!local("http://etcd.example:1"));
    }

    #[test]
    fn parses_retention_like_etcd() {
        let parse = |mode, retention| auto_compaction(compaction_mode(mode)?, retention);
        let hours = |hours: u64| AutoCompaction::Periodic(Duration::from_secs(hours * 3600));
        for (mode, retention, expected) in [
            ("periodic", "0", AutoCompaction::Off),
            ("periodic", "0s", AutoCompaction::Off),
            ("periodic", "1", hours(1)),
            ("periodic", "72h", hours(72)),
            ("periodic", "120m", hours(2)),
            ("revision", "0", AutoCompaction::Off),
            ("revision", "1000", AutoCompaction::Revisions(1000)),
        ] {
            assert_eq!(parse(mode, retention), Ok(expected));
        }
        for (mode, retention) in [
            ("periodic", "-1"),
            ("periodic", "x"),
            ("revision", "30m"),
            ("revision", "-1"),
            ("other", "1"),
            ("other", "0"),
        ] {
            assert!(parse(mode, retention).is_err(), "{mode} {retention}");
        }
    }
}
