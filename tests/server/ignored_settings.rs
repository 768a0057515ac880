//! Tests that a server does not start if it would ignore a setting about security or data, or if
//! another port would bypass one.
#![allow(clippy::unwrap_used)]

use crate::support::ca::CertificateAuthority;
use crate::support::server::{Server, free_port};
use crate::support::{self, KVTOOL};
use kvtool::error::EXIT_USAGE;

const CLIENT_TLS: &str = "--cert-file=c --key-file=k --trusted-ca-file=ca";
const HTTPS: &str = "--listen-client-urls=https://10.0.0.1:1";
const PEER_TLS: &str = "--listen-peer-urls=https://10.0.0.1:2 --peer-cert-file=c --peer-key-file=k";

/// Checks the settings in `words`, which are flags and variables. Returns the error, if any.
fn refusal(words: &str) -> Option<String> {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("password"), "secret").unwrap();
    let mut command = support::kvtool();
    command.current_dir(directory.path());
    command.args(["serve", "--print-config"]);
    for word in words.split_whitespace() {
        match word.split_once('=') {
            Some((name, value)) if !name.starts_with('-') => command.env(name, value),
            _ => command.arg(word),
        };
    }

    let output = command.output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    if output.status.success() {
        assert_eq!(stderr, "", "{words}");
        return None;
    }
    assert_eq!(output.status.code(), Some(EXIT_USAGE.into()), "{stderr}");
    Some(stderr)
}

#[track_caller]
fn assert_refused(words: &str, advice: &str) {
    let error = refusal(words).unwrap_or_else(|| panic!("accepted: {words}"));
    assert!(error.contains(advice), "{words}: {error}");
    assert!(!error.contains("secret"), "{error}");
}

#[test]
fn tls_settings_need_a_url_with_tls() {
    for words in [CLIENT_TLS, "--auto-tls", "KVTOOL_CLIENT_CERT_AUTH=true"] {
        assert_refused(words, "use https in --listen-client-urls");
    }
    let plain_peers = "--listen-peer-urls=http://127.0.0.1:2 --peer-auto-tls";
    assert_refused(plain_peers, "use https in --listen-peer-urls");
    assert_eq!(refusal("--client-cert-auth=false"), None);
}

#[test]
fn no_port_beyond_loopback_bypasses_the_credentials() {
    let secured = format!("{CLIENT_TLS} {HTTPS}");
    let tenants = format!("{secured} --instance-from=client-cert {PEER_TLS}");
    let plain_peers = "--listen-peer-urls=http://0.0.0.0:2";
    let open_peers = "anyone who can reach the peer port";
    for (words, advice) in [
        (
            format!("{secured},http://10.0.0.1:3"),
            "need no certificate",
        ),
        (
            format!("{secured} --listen-client-http-urls=http://0.0.0.0:3"),
            "need no certificate",
        ),
        (
            format!(
                "{CLIENT_TLS} --listen-client-urls=http://0.0.0.0:1 --listen-metrics-urls=https://0.0.0.0:3"
            ),
            "need no certificate",
        ),
        (format!("{secured} {plain_peers}"), open_peers),
        (format!("{secured} {PEER_TLS}"), open_peers),
        (
            format!("--root-password-file=password {plain_peers}"),
            open_peers,
        ),
        (
            format!("{tenants} --peer-trusted-ca-file=ca"),
            "use another CA",
        ),
    ] {
        assert_refused(&words, advice);
    }

    for words in [
        plain_peers.to_owned(),
        format!("{secured},http://127.0.0.1:3 --listen-peer-urls=http://127.0.0.1:2"),
        format!("{secured} --listen-metrics-urls=http://0.0.0.0:3"),
        format!("{secured} {PEER_TLS} --peer-trusted-ca-file=ca"),
        format!("{tenants} --peer-trusted-ca-file=peer-ca"),
        format!("{secured} {plain_peers} KVTOOL_PEER_ALLOW_UNAUTHENTICATED=true"),
    ] {
        assert_eq!(refusal(&words), None, "{words}");
    }
}

#[test]
fn managed_server_with_tls_must_be_listed_with_it() {
    let listed = |url| {
        format!(
            "{PEER_TLS} --cluster-size=1 --initial-advertise-peer-urls={url} \
             --initial-cluster=default={url}"
        )
    };
    assert_refused(&listed("http://10.0.0.1:2"), "use https in all peer URLs");
    assert_eq!(refusal(&listed("https://10.0.0.1:2")), None);
}

#[test]
fn variable_that_is_meant_as_a_setting_is_not_ignored() {
    for (words, advice) in [
        ("KVTOOL_DATADIR=secret", "use KVTOOL_DATA_DIR"),
        ("KVTOOL_INSTANCE_FORM=secret", "use KVTOOL_INSTANCE_FROM"),
        (
            "KVTOOL_ROOT_PASSWORD=secret",
            "use KVTOOL_ROOT_PASSWORD_FILE",
        ),
        ("KVTOOL_TLS_CERT=secret", "kvtool help serve"),
        ("ETCD_DATA_DIR=secret", "use KVTOOL_DATA_DIR or --data-dir"),
        ("ETCD_ROOT_PASSWORD=secret", "--root-password-file"),
        ("ETCD_CONFIG_FILE=secret", "--config-file"),
        ("KVTOOL_FDB_CLUSTER_FILE=f", "requires --store fdb"),
        ("KVTOOL_RESTORE_FROM=/archive", "requires --cluster-size"),
        (
            "--store=local KVTOOL_INITIAL_CLUSTER=a=http://a:1",
            "requires --store raft",
        ),
        ("--instances-size=1GiB", "requires --instance-from"),
    ] {
        assert_refused(words, advice);
    }
}

#[test]
fn peers_must_not_trust_the_tenants_ca_through_any_file() {
    let directory = tempfile::tempdir().unwrap();
    let root = CertificateAuthority::new();
    let tenants = root.intermediate("tenants").pem();
    let peers = root.intermediate("peers").pem();
    let tenants_file = directory.path().join("tenants");
    let peers_file = directory.path().join("peers");
    let words = format!(
        "{HTTPS} {PEER_TLS} --instance-from=client-cert --cert-file=c --key-file=k \
         --trusted-ca-file={} --peer-trusted-ca-file={}",
        tenants_file.display(),
        peers_file.display()
    );
    let trust = |for_tenants: &str, for_peers: &str| {
        std::fs::write(&tenants_file, for_tenants).unwrap();
        std::fs::write(&peers_file, for_peers).unwrap();
    };

    for for_peers in [tenants.clone(), peers.clone() + &tenants, root.pem()] {
        trust(&tenants, &for_peers);
        assert_refused(&words, "use another CA");
    }
    for for_tenants in [tenants, root.pem(), CertificateAuthority::new().pem()] {
        trust(&for_tenants, &peers);
        assert_eq!(refusal(&words), None);
    }
}

#[test]
fn variables_of_others_are_left_alone() {
    for words in [
        "KVTOOL_SERVICE_HOST=a KVTOOL_PORT=tcp://a:1 KVTOOL_PORT_2379_TCP_ADDR=a",
        "KVTOOL_TLS_SERVICE_PORT=1 KVTOOL_TLS_PORT=tcp://a:1 KVTOOL_DATA_PORT_1_TCP_PROTO=tcp",
        "KVTOOL_ENDPOINTS=a:1 KVTOOL_CERT=c KVTOOL_KEY=k KVTOOL_USER=a KVTOOL_PASSWORD=b",
        "KVTOOL_CACERT=ca KVTOOL_SHARD_CERT_FILE=c KVTOOL_CONTROL_URL=unix://a",
        "KVTOOL_VERSION=1 KVTOOL_NAMESPACE=a KVTOOL_IMAGE=a KVTOOL_GUIDE=a KVTOOL_DIFF_OPS=1",
        "KVTOOL_TEST_KEYS=1 KVTOOL_LARGE_DATA_FACTOR=1 KVTOOL_FDB_FAULT_PAIRS=1",
        "ETCD_VERSION=3 ETCD_SERVICE_HOST=a ETCD_PORT=tcp://a:1",
        "ETCD_DATA_DIR=d --data-dir=d KVTOOL_FDB_CLUSTER_FILE=f",
    ] {
        assert_eq!(refusal(words), None, "{words}");
    }
}

#[test]
fn server_under_the_name_etcd_starts_as_etcd_does() {
    let directory = tempfile::tempdir().unwrap();
    let etcd = directory.path().join("etcd");
    std::os::unix::fs::symlink(KVTOOL, &etcd).unwrap();
    let [client, peer, other] = [(); 3].map(|()| free_port());
    let url = |port| format!("http://127.0.0.1:{port}");

    let alone = format!("default={}", url(peer));
    for (members, is_ignored) in [(alone.clone(), 0), (format!("{alone},b={}", url(other)), 1)] {
        let mut command = support::clean(&etcd);
        command.current_dir(directory.path());
        command.args(CLIENT_TLS.split(' '));
        for (flag, value) in [
            ("--listen-client-urls", url(client)),
            ("--advertise-client-urls", url(client)),
            ("--listen-peer-urls", url(peer)),
            ("--initial-advertise-peer-urls", url(peer)),
            ("--initial-cluster", members),
        ] {
            command.args([flag, &value]);
        }

        let mut server = Server::run(command, ([127, 0, 0, 1], client).into());
        assert!(server.wait_for_log("ready to serve client requests"));
        assert_eq!(server.logged("no client URL uses TLS"), 1);
        assert_eq!(server.logged("ignoring --initial-cluster"), is_ignored);
        server.terminate();
    }
}
