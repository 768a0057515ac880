#![allow(clippy::unwrap_used)]

use super::values::REQUEST_BYTES_MAX;
use super::*;
use crate::mvcc::AutoCompaction;
use crate::mvcc::auth::TokenOptions;
use clap::{Args, Command, FromArgMatches};

fn layers(args: &[&str]) -> Layers {
    let command = RawSettings::augment_args(Command::new("serve"));
    let args = std::iter::once(&"serve").chain(args);
    let raw = RawSettings::from_arg_matches(&command.try_get_matches_from(args).unwrap()).unwrap();
    Layers::merge(&raw, |_| None, None).unwrap()
}

fn settings(args: &[&str]) -> Result<Settings, UsageError> {
    Settings::validate(&layers(args))
}

#[test]
fn defaults_match_etcd() {
    let settings = settings(&[]).unwrap();
    assert_eq!(settings.options.name, "default");
    assert_eq!(settings.backend, Backend::Raft("./kvtool.data".into()));
    let cluster = settings.cluster.unwrap();
    assert_eq!(cluster.advertised[0].to_string(), "http://localhost:2380");
    assert_eq!(cluster.initial["default"], cluster.advertised);
    assert_eq!(cluster.heartbeat.as_millis(), 100);
    assert_eq!(cluster.election_heartbeats, 10);
    assert_eq!(cluster.token, "etcd-cluster");
    assert!(cluster.listen.is_empty() && cluster.tls.is_none() && !cluster.joins);
    assert_eq!(settings.listen[0].to_string(), "http://127.0.0.1:2379");
    assert_eq!(settings.options.max_request_bytes, 1_572_864);
    assert_eq!(settings.options.max_txn_ops, 128);
    assert_eq!(settings.options.auto_compaction, AutoCompaction::Off);
    assert_eq!(settings.options.watch_progress_interval.as_secs(), 600);
    assert_eq!(settings.max_concurrent_streams, u32::MAX);
    assert_eq!(settings.keepalive_interval.unwrap().as_secs(), 7200);
    assert_eq!(settings.etcd_version.to_string(), "3.7.1");
    assert_eq!(settings.tls, None);
}

#[test]
fn a_request_outlasts_an_election() {
    for (timeout, seconds) in [("500", 7), ("1000", 7), ("10000", 25)] {
        let settings = settings(&["--election-timeout", timeout]).unwrap();
        assert_eq!(settings.options.request_timeout.as_secs(), seconds);
    }
}

/// As in etcd, leases must survive a leader election.
#[test]
fn the_shortest_lease_outlasts_an_election() {
    for (timeout, seconds) in [("1000", 2), ("5000", 8)] {
        let settings = settings(&["--election-timeout", timeout]).unwrap();
        assert_eq!(settings.options.min_ttl_seconds, seconds);
    }
}

/// As in etcd.
#[test]
fn zero_disables_pings_and_the_stream_limit() {
    for zero in ["--grpc-keepalive-timeout=0s", "--grpc-keepalive-interval=0"] {
        assert_eq!(settings(&[zero]).unwrap().keepalive_interval, None);
    }
    let settings = settings(&["--max-concurrent-streams=0"]).unwrap();
    assert_eq!(settings.max_concurrent_streams, u32::MAX);
}

/// The member may already have data, in which case `--initial-cluster` is ignored.
#[test]
fn error_for_an_unlisted_member_is_deferred() {
    for (members, expected) in [
        ("default=http://localhost:2380", None),
        ("default=http://localhost:2380,", None),
        ("a=http://a:1", Some("add default=URL")),
        (
            "default=http://a:1,default=http://b:1",
            Some("member names must be unique"),
        ),
        (
            "default=http://a:1",
            Some("--initial-advertise-peer-urls, http://localhost:2380"),
        ),
    ] {
        let settings = settings(&["--initial-cluster", members]).unwrap();
        let unlisted = settings.cluster.unwrap().unlisted;
        let message = unlisted.map(|unlisted| unlisted.to_string());
        match expected {
            Some(expected) => assert!(message.unwrap().contains(expected)),
            None => assert_eq!(message, None),
        }
    }
}

#[test]
fn cache_is_split_between_keys_and_blocks() {
    let kept = |backend: &[&str], bytes: &str| {
        let settings = settings(&[backend, &["--cache-bytes", bytes]].concat()).unwrap();
        (settings.block_cache, settings.options.cache_bytes)
    };
    let of_blocks = |bytes| BlockCache::divide(bytes).0;
    assert_eq!(kept(&[], "64MiB"), (of_blocks(64 << 20), 48 << 20));
    assert_eq!(kept(&[], "67108864"), kept(&[], "64MiB"));
    let few = ["--store", "local"];
    assert_eq!(kept(&few, "4KiB"), (of_blocks(0), 3 << 10));
    assert_eq!(kept(&few, "0"), (of_blocks(0), 0));
    assert_eq!(kept(&["--store", "memory"], "1GiB").1, 1 << 30);
    // Once the block cache reaches its maximum, the rest goes to keys.
    let (all, much) = kept(&[], "1GiB");
    assert_eq!((all, much), (BlockCache::default(), (1 << 30) - (64 << 20)));
}

#[test]
fn sizes_and_durations_take_units() {
    let given = settings(&[
        "--max-request-bytes=1.5Mi",
        "--quota-backend-bytes=2GB",
        "--heartbeat-interval=0.25s",
        "--election-timeout=2s",
        "--auth-token-ttl=5m",
    ]);
    let Settings {
        options, cluster, ..
    } = given.unwrap();
    assert_eq!(options.max_request_bytes, 1_572_864);
    assert_eq!(options.quota_bytes, Some(2_000_000_000));
    let tokens = options.auth.tokens;
    assert!(matches!(tokens, TokenOptions::Simple(ttl) if ttl.as_secs() == 300));
    let cluster = cluster.unwrap();
    assert_eq!(cluster.heartbeat.as_millis(), 250);
    assert_eq!(cluster.election_heartbeats, 8);
    let unlimited = settings(&["--max-request-bytes=2147483647"]).unwrap();
    assert_eq!(unlimited.options.max_request_bytes, REQUEST_BYTES_MAX);
}

#[test]
fn tls_takes_certificate_key_and_an_https_url() {
    let files = ["--cert-file", "c", "--key-file", "k"];
    let https = [
        "--listen-client-urls",
        "https://127.0.0.1:0,http://127.0.0.1:0",
    ];
    let settings = settings(&[&files[..], &https].concat()).unwrap();
    let tls = settings.tls.unwrap();
    assert_eq!((tls.certificate, tls.key), ("c".into(), "k".into()));
    assert_eq!(tls.authorities, None);
}

/// Only a server under the name `etcd` starts with such settings.
#[test]
fn certificates_are_ignored_where_no_url_is_https() {
    for args in [
        &["--cert-file=c"][..],
        &["--key-file=k", "--trusted-ca-file=a"],
        &["--client-cert-auth", "--auto-tls"],
    ] {
        assert_eq!(settings(args).unwrap().tls, None, "{args:?}");
    }
    let peers = settings(&["--peer-cert-file=c", "--peer-client-cert-auth"]);
    assert_eq!(peers.unwrap().cluster.unwrap().tls, None);
    // A proxy terminates TLS, and peers are dialed at their https URLs.
    let behind = settings(&[
        "--listen-peer-urls=http://127.0.0.1:1",
        "--initial-advertise-peer-urls=https://a:1",
        "--initial-cluster=default=https://a:1",
        "--peer-cert-file=c",
        "--peer-key-file=k",
    ]);
    assert!(behind.unwrap().cluster.unwrap().tls.is_some());
}

#[test]
fn invalid_settings_get_specific_errors() {
    const HTTPS: &str = "--listen-client-urls=https://127.0.0.1:1";
    const PEERS_HTTPS: &str = "--listen-peer-urls=https://127.0.0.1:1";
    for (args, message) in [
        (&["--name", ""][..], "--name : must not be empty"),
        (&["--instance="], "must not be empty"),
        (&["--data-dir="], "must not be empty"),
        (&["--max-txn-ops", "0"], "1 or more"),
        (
            &["--max-txn-ops", "many"],
            "--max-txn-ops many: not a number",
        ),
        (
            &["--cache-bytes", "none"],
            "--cache-bytes none: not a number of bytes",
        ),
        (&["--max-request-bytes=-1"], "not a number"),
        (&["--max-request-bytes", "0KiB"], "1 or more"),
        (&["--max-concurrent-streams", "4294967296"], "not a number"),
        (
            &["--watch-progress-notify-interval", "99ms"],
            "100ms or longer",
        ),
        (
            &["--watch-progress-notify-interval", "10"],
            "not a duration",
        ),
        (&["--grpc-keepalive-interval=-1s"], "not a duration"),
        (&["--etcd-version", "3.7"], "invalid version"),
        (&["--auto-compaction-retention", "1x"], "not a duration"),
        (
            &[
                "--auto-compaction-mode=revision",
                "--auto-compaction-retention=1h",
            ],
            "number of revisions",
        ),
        (&["--listen-client-urls", "127.0.0.1:2379"], "not a URL"),
        (&["--listen-client-urls="], "at least one URL"),
        (
            &["--listen-client-urls", "http://etcd.example:1"],
            "has a host name",
        ),
        (
            &[
                "--listen-client-urls",
                "http://127.0.0.1:1,http://127.0.0.1:1",
            ],
            "given twice",
        ),
        (&["--advertise-client-urls", "http://a"], "needs a port"),
        (&["--initial-advertise-peer-urls", "a"], "not a URL"),
        (
            &["--listen-client-urls", "https://127.0.0.1:1"],
            "https needs",
        ),
        (
            &["--listen-metrics-urls", "https://127.0.0.1:1"],
            "--listen-metrics-urls https://127.0.0.1:1: client TLS key/cert (--cert-file, --key-file) must",
        ),
        (
            &["--listen-metrics-urls", "http://127.0.0.1:2379"],
            "given twice",
        ),
        (&["--cert-file", "c", HTTPS], "add --key-file"),
        (&["--key-file", "k", HTTPS], "add --cert-file"),
        (&["--client-cert-auth", HTTPS], "--trusted-ca-file"),
        (
            &[
                "--tls-min-version",
                "TLS1.1",
                "--listen-client-urls=https://127.0.0.1:1",
                "--cert-file=c",
                "--key-file=k",
            ],
            "TLS1.2 or TLS1.3",
        ),
        (
            &[
                "--cipher-suites",
                "x",
                "--listen-client-urls=https://127.0.0.1:1",
                "--cert-file=c",
                "--key-file=k",
            ],
            "unsupported cipher suite x; supported suites: TLS_",
        ),
        (
            &[
                "--client-crl-file",
                "x",
                "--listen-client-urls=https://127.0.0.1:1",
                "--cert-file=c",
                "--key-file=k",
            ],
            "--trusted-ca-file",
        ),
        (
            &[
                "--auto-tls",
                "--store=memory",
                "--listen-client-urls=https://127.0.0.1:1",
            ],
            "data directory",
        ),
        (
            &[
                "--auto-tls",
                "--client-cert-auth",
                "--trusted-ca-file=a",
                "--listen-client-urls=https://127.0.0.1:1",
            ],
            "--trusted-ca-file a: conflicts with --auto-tls, which generates a certificate",
        ),
        (
            &[
                "--peer-auto-tls",
                "--peer-cert-allowed-cn=a",
                "--listen-peer-urls=https://127.0.0.1:1",
            ],
            "--peer-cert-allowed-cn a: conflicts with --peer-auto-tls",
        ),
        (&["--instance-from", "client-cert"], "--trusted-ca-file"),
        (
            &["--instance-from=client-cert", "--trusted-ca-file=a"],
            "listen on https",
        ),
        (
            &["--auth-token-ttl", "0"],
            "--auth-token-ttl 0: expected 1 or more",
        ),
        (&["--auth-token", "x"], "simple or jwt"),
        (&["--auth-token", "jwt,x=y"], "x=y: expected sign-method="),
        (&["--auth-token", "jwt"], "sign-method=RS256"),
        (
            &["--auth-token", "jwt,sign-method=x"],
            "unsupported sign-method: expected HS256",
        ),
        (
            &["--auth-token", "jwt,sign-method=ES256"],
            "missing JWT key",
        ),
        (&["--auth-token", "jwt,priv-key=/none"], "cannot read /none"),
        (&["--bcrypt-cost", "3"], "from 4 to 31"),
        (
            &["--initial-cluster", "default=http://a:1,b=http://a:1"],
            "given twice",
        ),
        (&["--initial-cluster", "default"], "expected a list such as"),
        (&["--initial-cluster", ",,"], "expected a list such as"),
        (
            &[
                "--initial-cluster",
                "default=http://localhost:2380,b=http://b:1",
            ],
            "add --listen-peer-urls",
        ),
        (
            &["--listen-peer-urls", "http://127.0.0.1:2379"],
            "given twice",
        ),
        (
            &["--listen-peer-urls", "https://127.0.0.1:1"],
            "https needs --peer-cert-file",
        ),
        (
            &["--peer-cert-file", "c", PEERS_HTTPS],
            "add --peer-key-file",
        ),
        (
            &["--peer-client-cert-auth", PEERS_HTTPS],
            "--peer-trusted-ca-file",
        ),
        (&["--election-timeout", "499"], "5 heartbeats"),
        (&["--election-timeout", "50001"], "too long"),
        (&["--heartbeat-interval", "0"], "1 or more"),
        (&["--max-learners", "0"], "1 or more"),
        (&["--quota-backend-bytes", "2X"], "not a number of bytes"),
        (&["--initial-cluster-token="], "must not be empty"),
        (
            &["--store=local", "--initial-cluster=default=http://a:1"],
            "requires --store raft",
        ),
        (
            &["--store", "memory", "--data-dir", "d"],
            "remove this setting",
        ),
        (
            &["--store", "fdb", "--data-dir", "d"],
            "remove this setting",
        ),
        (&["--fdb-cluster-file", "f"], "requires --store fdb"),
        (
            &[
                "--store=fdb",
                "--fdb-cluster-file=f",
                "--fdb-connection-string=a:b@c:1",
            ],
            "set only one of them",
        ),
    ] {
        let error = settings(args).err().unwrap().to_string();
        assert!(error.contains(message), "{args:?}: {error}");
    }
}

#[test]
fn a_flag_is_refused_outside_its_scope() {
    for (args, message) in [
        (
            "--store=local --peer-key-file=k",
            "--peer-key-file k: requires --store raft",
        ),
        (
            "--fdb-datacenter-id=a",
            "--fdb-datacenter-id a: requires --store fdb",
        ),
        (
            "--store=fdb --cache-dir-bytes=1GiB",
            "1GiB: requires --cache-dir",
        ),
        ("--shutdown-wait=1s", "1s: requires --cluster-size"),
        ("--restore-at=latest", "latest: requires --cluster-size"),
        (
            "--cluster-size=1 --restore-identity=f",
            "f: requires --restore-from",
        ),
        ("--follow-proxy", "--follow-proxy true: requires --follow"),
        ("--shard-user=u", "u: only a shard node uses it"),
        ("--instances-max=1", "1: requires --instance-from"),
    ] {
        let layers = layers(&Vec::from_iter(args.split(' ')));
        let error = validate_strictly(&layers).err().unwrap().to_string();
        assert!(error.contains(message), "{args}: {error}");
    }
}

/// A printed config file contains all settings, including those of other backends.
#[test]
fn config_file_may_set_only_defaults_for_other_backends() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("kvtool.yaml");
    let settings = |text: &str| {
        std::fs::write(&path, text).unwrap();
        let layers = Layers::merge(&RawSettings::default(), |_| None, Some(&path))?;
        Settings::validate(&layers).map(|_| layers.to_yaml())
    };
    for store in ["raft", "local", "fdb", "memory"] {
        let printed = settings(&format!("store: {store}")).unwrap();
        assert!(settings(&printed).is_ok(), "{store}");
    }
    // etcd's config files give durations in nanoseconds.
    let times = "store: local\ncorrupt-check-time: 0\ncompact-hash-check-time: 60000000000";
    assert!(settings(times).is_ok());
    let cluster = "store: local\ninitial-cluster: default=http://a:1,b=http://b:1";
    let error = settings(cluster).unwrap_err().to_string();
    assert!(error.contains("requires --store raft"), "{error}");
}

#[test]
fn environment_variables_are_validated_like_flags() {
    for (name, message) in [
        (
            "KVTOOL_STORE",
            "KVTOOL_STORE=bad: the store must be raft, local, fdb or memory",
        ),
        ("KVTOOL_LOG_LEVEL", "the log level must be"),
        ("KVTOOL_LOG_FORMAT", "the log format must be"),
        ("KVTOOL_CLIENT_CERT_AUTH", "KVTOOL_CLIENT_CERT_AUTH=bad"),
    ] {
        let environment = |asked: &str| match asked {
            "KVTOOL_DATA_DIR" => Some("d".to_owned()),
            _ => (asked == name).then(|| "bad".to_owned()),
        };
        let layers = Layers::merge(&RawSettings::default(), environment, None).unwrap();
        let validated = Log::validate(&layers).and_then(|_| Settings::validate(&layers));
        let error = validated.err().unwrap().to_string();
        assert!(error.contains(message), "{error}");
    }
}
