//! etcd's flags, classified as supported, ignored or rejected, and a parser that matches etcd's.

use super::discovery::{self, DiscoveryFlag};
use super::flag_type::{Kind, parse_bool};
use crate::server::settings::declaration::{Declaration, InEtcd, Syntax};
use crate::server::settings::{spelling, table};

/// How kvtool handles an etcd flag.
#[derive(Debug, Clone, Copy)]
pub(super) enum Meaning {
    /// The flag maps to this setting.
    Setting(&'static Declaration),
    /// The flag is not a setting, but affects startup. Holds its name and help text.
    Startup(&'static str, &'static str),
    /// The flag configures member discovery, through DNS or another cluster.
    Discovery(DiscoveryFlag),
    /// The flag is ignored for this reason.
    Ignored(&'static str),
    /// The flag is rejected for this reason, because ignoring it would be harmful.
    Refused(&'static str),
}

/// Classifies a flag, variable or config key by its flag name. Returns `None` if no etcd version
/// has it.
pub(super) fn meaning(name: &str) -> Option<Meaning> {
    let name = current_name(name);
    if let Some(setting) = setting(name) {
        return Some(Meaning::Setting(setting));
    }
    if let Some((name, description)) = STARTUP_FLAGS.iter().find(|(startup, _)| *startup == name) {
        return Some(Meaning::Startup(name, description));
    }
    if let Some(flag) = discovery::find(name) {
        return Some(Meaning::Discovery(flag));
    }
    if OBSOLETE_FLAGS.contains(&name) {
        return Some(Meaning::Ignored("etcd ignores it too"));
    }
    if let Some((_, _, reason)) = IGNORED_FLAGS.iter().find(|(ignored, ..)| *ignored == name) {
        return Some(Meaning::Ignored(reason));
    }
    let refused = REFUSED.iter().find(|(refused, _)| *refused == name);
    refused.map(|(_, reason)| Meaning::Refused(reason))
}

/// Returns a flag's name in the current etcd version.
fn current_name(name: &str) -> &str {
    // etcd 3.6 and older have flags with this prefix that later lost it.
    name.strip_prefix("experimental-").unwrap_or(name)
}

/// Returns the setting that has this flag in some version of etcd.
fn setting(name: &str) -> Option<&'static Declaration> {
    table::find(name).filter(|setting| setting.in_etcd != InEtcd::Absent)
}

/// Returns the settings that are also flags of the current etcd.
fn supported() -> impl Iterator<Item = &'static Declaration> {
    let settings = table::ALL.iter().copied();
    settings.filter(|setting| setting.in_etcd == InEtcd::Flag)
}

/// Returns the feature gates that map to settings.
pub(super) fn gates() -> impl Iterator<Item = (&'static str, &'static Declaration)> {
    table::ALL
        .iter()
        .filter_map(|setting| match setting.in_etcd {
            InEtcd::Gate(name) => Some((name, *setting)),
            InEtcd::Absent | InEtcd::Flag => None,
        })
}

/// Returns all etcd flags except the obsolete ones.
pub(crate) fn all() -> impl Iterator<Item = &'static str> {
    supported()
        .map(|setting| setting.name)
        .chain(STARTUP_FLAGS.map(|(name, _)| name))
        .chain(discovery::FLAGS.map(|flag| flag.name))
        .chain(IGNORED_FLAGS.iter().map(|(name, ..)| *name))
        .chain(REFUSED.iter().map(|(name, _)| *name))
}

/// A flag that affects startup but is not a setting.
pub(super) const FORCE_NEW_CLUSTER: &str = "force-new-cluster";
pub(super) const LOG_ROTATION: &str = "enable-log-rotation";
pub(super) const ROTATION_CONFIG: &str = "log-rotation-config-json";
pub(super) const LOGGER: &str = "logger";
pub(super) const FEATURE_GATES: &str = "feature-gates";

/// The startup flags, with their help texts.
const STARTUP_FLAGS: [(&str, &str); 5] = [
    (
        FORCE_NEW_CLUSTER,
        "'false': make this member a single-member cluster",
    ),
    (
        LOG_ROTATION,
        "'false': rotate the one file in --log-outputs",
    ),
    (
        ROTATION_CONFIG,
        "'': maxsize (100 MB), maxage (days), maxbackups and compress",
    ),
    (LOGGER, "'zap': the only supported logger"),
    (
        FEATURE_GATES,
        "'': only InitialCorruptCheck, SetMemberLocalAddr and CompactHashCheck have an effect",
    ),
];

/// Cipher suites that etcd accepts and kvtool's TLS library does not support.
pub(super) const GO_ONLY_CIPHERS: [&str; 16] = [
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
    "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
    "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
    "TLS_RSA_WITH_RC4_128_SHA",
    "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
    "TLS_RSA_WITH_AES_128_CBC_SHA",
    "TLS_RSA_WITH_AES_256_CBC_SHA",
    "TLS_RSA_WITH_AES_128_CBC_SHA256",
    "TLS_RSA_WITH_AES_128_GCM_SHA256",
    "TLS_RSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
    "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
    "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
];

/// The flag that places etcd's WAL outside its data directory.
pub(super) const WAL_DIR: &str = "wal-dir";

const OTHER_FILE_FORMATS: &str = "kvtool does not use etcd's file formats";
const TRACING: &str = "distributed tracing is not supported";
const LATENCIES_IN_METRICS: &str = "request latencies are available at /metrics";

/// Ignored flags, with the value type that is still validated and the reason.
const IGNORED_FLAGS: &[(&str, Kind, &str)] = &[
    (
        WAL_DIR,
        Kind::Text,
        "the log is stored in the data directory; this flag only locates the WAL of an etcd \
         that is taken over",
    ),
    (
        "snapshot-count",
        Kind::Unsigned,
        "log truncation does not depend on the number of entries",
    ),
    (
        "snapshot-catchup-entries",
        Kind::Unsigned,
        "log retention depends on size",
    ),
    (
        "initial-election-tick-advance",
        Kind::Switch,
        "a single member does not wait for an election",
    ),
    (
        "max-snapshots",
        Kind::Unsigned,
        "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8: kvtool does \
         not use etcd's file formats",
    ),
    ("client-cert-file", Kind::Text, NO_LOOPBACK),
    ("client-key-file", Kind::Text, NO_LOOPBACK),
    (
        "client-skip-client-san-verification",
        Kind::Switch,
        "a client's address is never compared with its certificate",
    ),
    ("max-wals", Kind::Unsigned, OTHER_FILE_FORMATS),
    ("memory-mlock", Kind::Switch, OTHER_FILE_FORMATS),
    (
        "backend-bbolt-freelist-type",
        Kind::Text,
        OTHER_FILE_FORMATS,
    ),
    ("backend-batch-interval", Kind::Duration, OTHER_FILE_FORMATS),
    ("backend-batch-limit", Kind::Signed, OTHER_FILE_FORMATS),
    (
        "bootstrap-defrag-threshold-megabytes",
        Kind::Unsigned,
        OTHER_FILE_FORMATS,
    ),
    ("pre-vote", Kind::Switch, "pre-vote is always enabled"),
    (
        "raft-read-timeout",
        Kind::Duration,
        "peers detect dead connections with pings",
    ),
    (
        "raft-write-timeout",
        Kind::Duration,
        "peers detect dead connections with pings",
    ),
    (
        "grpc-keepalive-min-time",
        Kind::Duration,
        "client pings are not rate-limited",
    ),
    (
        "socket-reuse-port",
        Kind::Switch,
        "sharing a port is not supported",
    ),
    (
        "socket-reuse-address",
        Kind::Switch,
        "addresses can always be reused immediately",
    ),
    (
        "compaction-batch-limit",
        Kind::Signed,
        "compaction yields to requests automatically",
    ),
    (
        "compaction-sleep-interval",
        Kind::Duration,
        "compaction yields to requests automatically",
    ),
    (
        "downgrade-check-time",
        Kind::Duration,
        "downgrades need no checks",
    ),
    (
        "v2-deprecation",
        V2_STAGES,
        "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is \
         enforced, ignoring user input: there is no v2 API",
    ),
    ("enable-v2", Kind::Switch, "there is no v2 API"),
    ("enable-v2v3", Kind::Text, "there is no v2 API"),
    (
        "enable-pprof",
        Kind::Switch,
        "pprof is specific to Go: see /metrics",
    ),
    ("metrics", Kind::Text, "all metrics are always exported"),
    (
        "warning-apply-duration",
        Kind::Duration,
        LATENCIES_IN_METRICS,
    ),
    ("enable-distributed-tracing", Kind::Switch, TRACING),
    ("distributed-tracing-address", Kind::Text, TRACING),
    ("distributed-tracing-service-name", Kind::Text, TRACING),
    ("distributed-tracing-instance-id", Kind::Text, TRACING),
    ("distributed-tracing-sampling-rate", Kind::Signed, TRACING),
    (
        "enable-lease-checkpoint",
        Kind::Switch,
        "remaining lease TTLs are always persisted",
    ),
    (
        "enable-lease-checkpoint-persist",
        Kind::Switch,
        "remaining lease TTLs are always persisted",
    ),
    (
        "stop-grpc-service-on-defrag",
        Kind::Switch,
        "defragmentation does not block requests",
    ),
    (
        "txn-mode-write-with-shared-buffer",
        Kind::Switch,
        OTHER_FILE_FORMATS,
    ),
    (
        "wait-cluster-ready-timeout",
        Kind::Duration,
        "the server accepts clients as soon as it is ready",
    ),
    (
        "discovery-fallback",
        Kind::OneOf(&["exit"]),
        "there is no discovery fallback",
    ),
];

/// The values that etcd accepts for `--v2-deprecation`.
const V2_STAGES: Kind = Kind::SomeOf(&[
    "write-only",
    "write-only-skip-check",
    "write-only-drop-data",
    "gone",
]);

const OTHER_DISCOVERY: &str = "list the members with --initial-cluster, or use --discovery-srv, or \
     --discovery-endpoints and --discovery-token";
const NO_LOOPBACK: &str = "etcd uses it only for connections to itself, which kvtool does not make";

/// Flags that are rejected, because ignoring them would give a different server than intended.
const REFUSED: &[(&str, &str)] = &[
    ("discovery", OTHER_DISCOVERY),
    (
        "discovery-config",
        "use top-level keys named after the flags, such as discovery-token",
    ),
    ("discovery-proxy", OTHER_DISCOVERY),
];

/// Returns whether a value is equivalent to omitting the flag.
pub(super) fn means_unset(value: &str) -> bool {
    value.is_empty() || spelling::boolean(value) == Some(false)
}

/// Obsolete flags that etcd accepts and ignores.
const OBSOLETE_FLAGS: [&str; 13] = [
    "cluster-active-size",
    "cluster-remove-delay",
    "cluster-sync-interval",
    "config",
    "force",
    "max-result-buffer",
    "max-retry-attempts",
    "peer-heartbeat-interval",
    "peer-election-timeout",
    "retry-interval",
    "snapshot",
    "v",
    "vv",
];

/// The boolean flags that are in no other table with their type.
const SWITCHES: [&str; 5] = ["version", "help", "h", LOG_ROTATION, FORCE_NEW_CLUSTER];

/// Returns the type of a flag's value. Most settings are plain text here and are validated later.
pub(crate) fn kind(name: &str) -> Kind {
    let name = current_name(name);
    if OBSOLETE_FLAGS.contains(&name) {
        return Kind::Ignored;
    }
    if SWITCHES.contains(&name) || setting(name).is_some_and(|it| it.syntax == Syntax::Switch) {
        return Kind::Switch;
    }
    if let Some(flag) = discovery::find(name) {
        return flag.kind;
    }

    let entry = IGNORED_FLAGS.iter().find(|(flag, ..)| *flag == name);
    entry.map_or(Kind::Text, |(_, kind, _)| *kind)
}

/// A command line error, worded as in Go. `Boolean` and `Value` hold the flag's name, its value and
/// the problem with that value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Invalid {
    #[error("flag provided but not defined: -{0}")]
    Undefined(String),
    #[error("flag needs an argument: -{0}")]
    NoValue(String),
    #[error("bad flag syntax: {0}")]
    Syntax(String),
    #[error("invalid boolean value \"{1}\" for -{0}: {2}")]
    Boolean(String, String, String),
    #[error("invalid value \"{1}\" for flag -{0}: {2}")]
    Value(String, String, String),
    #[error("\"{0}\" is not a valid flag")]
    NoFlag(String),
}

/// Parses a command line into flags and values, in order. If a flag is repeated, its last value
/// applies.
pub(crate) fn parse(
    args: impl IntoIterator<Item = String>,
) -> Result<Vec<(String, String)>, Invalid> {
    let mut args = args.into_iter();
    let mut parsed = Vec::new();
    while let Some(arg) = args.next() {
        let Some(flag) = arg.strip_prefix('-').filter(|flag| !flag.is_empty()) else {
            return Err(Invalid::NoFlag(arg));
        };
        let flag = flag.strip_prefix('-').unwrap_or(flag);
        if flag.is_empty() {
            // `--` ends the flags, and etcd accepts no positional arguments.
            return match args.next() {
                Some(positional) => Err(Invalid::NoFlag(positional)),
                None => Ok(parsed),
            };
        }
        if flag.starts_with(['-', '=']) {
            return Err(Invalid::Syntax(arg));
        }

        let (name, value) = match flag.split_once('=') {
            Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
            None => (flag.to_owned(), None),
        };
        // These flags are valid, but are in none of the tables that `meaning` searches.
        let is_general_flag = ["version", "help", "h", "config-file"].contains(&name.as_str());
        if !is_general_flag && meaning(&name).is_none() {
            return Err(Invalid::Undefined(name));
        }

        let kind = kind(&name);
        let value = match value {
            Some(value) => value,
            None if kind.stands_alone() => "true".to_owned(),
            None => args.next().ok_or_else(|| Invalid::NoValue(name.clone()))?,
        };
        if let Err(problem) = kind.check(&value) {
            return Err(match kind {
                Kind::Switch => Invalid::Boolean(name, value, problem),
                _ => Invalid::Value(name, value, problem),
            });
        }

        let value = normalize_switch(&name, value);
        parsed.push((name, value));
    }
    Ok(parsed)
}

/// Returns the name of a flag's environment variable, such as `ETCD_DATA_DIR` for `data-dir`. An
/// empty name gives the prefix of all such variables.
pub(super) fn variable(name: &str) -> String {
    format!("ETCD_{}", name.replace('-', "_").to_uppercase())
}

/// Normalizes an already validated value, so that booleans are `true` or `false`.
pub(super) fn normalize_switch(name: &str, text: String) -> String {
    match parse_bool(&text) {
        Some(value) if kind(name) == Kind::Switch => value.to_string(),
        _ => text,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// The flags in `etcd --help` of etcd 3.7.1.
    const ETCD: &str = "\
        name data-dir wal-dir snapshot-count heartbeat-interval election-timeout \
        initial-election-tick-advance listen-peer-urls listen-client-urls listen-client-http-urls \
        max-snapshots max-wals memory-mlock quota-backend-bytes backend-bbolt-freelist-type \
        backend-batch-interval backend-batch-limit max-txn-ops max-request-bytes \
        max-concurrent-streams grpc-keepalive-min-time grpc-keepalive-interval \
        grpc-keepalive-timeout socket-reuse-port socket-reuse-address enable-grpc-gateway \
        raft-read-timeout raft-write-timeout feature-gates initial-advertise-peer-urls \
        initial-cluster initial-cluster-state initial-cluster-token advertise-client-urls discovery \
        discovery-token discovery-endpoints discovery-dial-timeout discovery-request-timeout \
        discovery-keepalive-time discovery-keepalive-timeout discovery-insecure-transport \
        discovery-insecure-skip-tls-verify discovery-cert discovery-key discovery-cacert \
        discovery-user discovery-password discovery-fallback discovery-proxy discovery-srv \
        discovery-srv-name strict-reconfig-check pre-vote auto-compaction-retention \
        auto-compaction-mode v2-deprecation cert-file key-file client-cert-auth client-cert-file \
        client-key-file client-crl-file client-cert-allowed-hostname trusted-ca-file auto-tls \
        peer-cert-file peer-key-file peer-client-cert-auth peer-client-cert-file \
        peer-client-key-file peer-trusted-ca-file peer-cert-allowed-cn peer-cert-allowed-hostname \
        peer-auto-tls self-signed-cert-validity peer-crl-file cipher-suites cors host-whitelist \
        tls-min-version tls-max-version auth-token bcrypt-cost auth-token-ttl enable-pprof metrics \
        listen-metrics-urls logger log-outputs log-level log-format enable-log-rotation \
        log-rotation-config-json warning-unary-request-duration enable-distributed-tracing \
        distributed-tracing-address distributed-tracing-service-name \
        distributed-tracing-instance-id distributed-tracing-sampling-rate corrupt-check-time \
        compact-hash-check-time compaction-batch-limit peer-skip-client-san-verification \
        watch-progress-notify-interval warning-apply-duration bootstrap-defrag-threshold-megabytes \
        max-learners compaction-sleep-interval downgrade-check-time snapshot-catchup-entries \
        force-new-cluster unsafe-no-fsync";

    #[test]
    fn every_etcd_flag_is_classified_once() {
        let etcd: BTreeSet<_> = ETCD.split_whitespace().collect();
        for name in &etcd {
            assert!(meaning(name).is_some(), "{name}");
        }
        let listed: Vec<_> = all().collect();
        let distinct: BTreeSet<_> = listed.iter().collect();
        assert_eq!(listed.len(), distinct.len(), "a flag has two meanings");
        // etcd has this setting only in its config file.
        for setting in supported().filter(|setting| !setting.is(table::CLIENT_CERT_ALLOWED_CN)) {
            let name = setting.name;
            assert!(etcd.contains(name), "{name} is not an etcd flag");
        }
        for (gate, setting) in gates() {
            let older = meaning(&format!("experimental-{}", setting.name));
            let is_same = matches!(older, Some(Meaning::Setting(older)) if older.is(setting));
            assert!(is_same, "{gate}");
        }
    }

    fn parsed(args: &[&str]) -> Result<Vec<(String, String)>, Invalid> {
        parse(args.iter().map(|arg| (*arg).to_owned()))
    }

    #[test]
    fn parses_command_lines_like_go() {
        let given = parsed(&[
            "-name",
            "a",
            "--data-dir=/d=e",
            "--client-cert-auth",
            "-force-new-cluster=F",
            "--experimental-initial-corrupt-check=true",
            "--experimental-set-member-localaddr",
            "--listen-metrics-urls=",
            "--",
        ]);
        let expected = [
            ("name", "a"),
            ("data-dir", "/d=e"),
            ("client-cert-auth", "true"),
            ("force-new-cluster", "false"),
            ("experimental-initial-corrupt-check", "true"),
            ("experimental-set-member-localaddr", "true"),
            ("listen-metrics-urls", ""),
        ];
        let expected = expected.map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(given, Ok(expected.to_vec()));
    }

    #[test]
    fn invalid_command_lines_get_etcd_error_messages() {
        for (args, expected) in [
            (
                &["--store=fdb"][..],
                "flag provided but not defined: -store",
            ),
            (&["--names=a"], "flag provided but not defined: -names"),
            (&["--name"], "flag needs an argument: -name"),
            (&["---name"], "bad flag syntax: ---name"),
            (
                &["--pre-vote=2"],
                "invalid boolean value \"2\" for -pre-vote: parse error",
            ),
            (&["--pre-vote", "true"], "\"true\" is not a valid flag"),
            (
                &["--max-snapshots", "abc"],
                "invalid value \"abc\" for flag -max-snapshots: parse error",
            ),
            (
                &["--experimental-warning-apply-duration=5"],
                "invalid value \"5\" for flag -experimental-warning-apply-duration: parse error",
            ),
            (
                &["--v2-deprecation=not-yet"],
                "invalid value \"not-yet\" for flag -v2-deprecation: invalid value \"not-yet\"",
            ),
            (
                &["--discovery-dial-timeout="],
                "invalid value \"\" for flag -discovery-dial-timeout: parse error",
            ),
            (&["--", "x"], "\"x\" is not a valid flag"),
            (&["-"], "\"-\" is not a valid flag"),
        ] {
            assert_eq!(parsed(args).unwrap_err().to_string(), expected);
        }
    }
}
