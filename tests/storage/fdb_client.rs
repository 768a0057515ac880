//! Tests the settings of FoundationDB's client on a real cluster: TLS and external libraries.

use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::cluster::{Cluster, Tls};
use crate::support::keyspace::put_request;
use crate::support::server::{Server, free_port};
use std::ffi::OsString;
use std::process::{Command, Output};

/// Returns a `kvtool serve` command for `cluster` with the given flags.
fn serve(cluster: &Cluster, port: u16, flags: &[OsString]) -> Command {
    let mut command = support::kvtool();
    command.args(["serve", "--listen-client-urls"]);
    command.arg(format!("http://127.0.0.1:{port}"));
    command.args(["--store", "fdb", "--fdb-cluster-file"]);
    command.arg(cluster.file()).args(flags);
    for variable in ["CERTIFICATE_FILE", "KEY_FILE", "CA_FILE"] {
        command.env_remove(format!("FDB_TLS_{variable}"));
    }
    command
}

/// Runs a server that must fail at startup, and returns its exit code and error message.
fn refusal(cluster: &Cluster, tls: &[OsString]) -> (Option<i32>, String) {
    let Output { status, stderr, .. } = serve(cluster, free_port(), tls)
        .output()
        .expect("it was built");
    let text = String::from_utf8_lossy(&stderr).into_owned();
    // The error message is the last line, after any log output.
    let message = text.lines().last().unwrap_or_default().to_owned();
    (status.code(), message)
}

#[tokio::test]
async fn tls_cluster_is_reachable_only_with_valid_certificates() {
    let directories = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
    let own = CertificateAuthority::new().issue_files(directories[0].path());
    let foreign = CertificateAuthority::new().issue_files(directories[1].path());
    let Some(cluster) = Cluster::encrypted("FoundationDB over TLS", &own) else {
        return;
    };

    // Valid files, plus a rule for the issuer of the cluster's certificate.
    let signed_by = |name: &str| {
        let mut flags = own.flags("fdb-");
        flags.push(format!("--fdb-tls-verify-peers=I.CN={name}").into());
        flags
    };
    for tls in [own.flags("fdb-"), signed_by("authority")] {
        let port = free_port();
        let command = serve(&cluster, port, &tls);
        let mut server = Server::launch(command, ([127, 0, 0, 1], port).into());
        let mut client = Client::connect(&server.endpoint()).await.expect("connects");
        let put = put_request("over TLS", "");
        client.kv.put(put).await.expect("a response");
        assert!(server.terminate().success());
    }

    // FoundationDB reports no error for an untrusted certificate. The connection just times out.
    let silence = "did not respond within 5 s: check that it is running and reachable, \
                   that the TLS settings are correct,";
    let unknown_client = Tls {
        authority: own.authority.clone(),
        ..foreign.clone()
    };
    let unknown_cluster = Tls {
        authority: foreign.authority.clone(),
        ..own.clone()
    };
    // Run the cases in parallel, because each waits for the timeout.
    std::thread::scope(|scope| {
        for (case, tls) in [
            ("no certificates", Vec::new()),
            ("a foreign authority's", foreign.flags("fdb-")),
            ("a foreign client's", unknown_client.flags("fdb-")),
            ("a foreign cluster's", unknown_cluster.flags("fdb-")),
            ("a rule for others", signed_by("stranger")),
        ] {
            let cluster = &cluster;
            scope.spawn(move || {
                let (code, message) = refusal(cluster, &tls);
                assert!(message.contains(silence), "{case}: {message}");
                assert_eq!(code, Some(3), "{case}: {message}");
            });
        }
    });

    let missing = Tls {
        key: directories[0].path().join("none.pem"),
        ..own
    };
    let (code, message) = refusal(&cluster, &missing.flags("fdb-"));
    let names_it = "--fdb-tls-key-file ";
    let says_why = "none.pem cannot be read (No such file or directory";
    assert!(message.contains(names_it) && message.contains(says_why));
    assert_eq!(code, Some(1), "{message}");
}

/// During an upgrade of FoundationDB, only the external library can reach the cluster.
#[tokio::test]
async fn cluster_is_reachable_through_an_external_library() {
    let Some(cluster) = Cluster::get("an external client library") else {
        return;
    };
    let mut first = Server::spawn_on(cluster, "external-library", "first", free_port());
    assert!(first.wait_for_log("loaded a FoundationDB client library"));
    let maps = std::fs::read_to_string(format!("/proc/{}/maps", first.pid())).expect("it runs");
    let library = maps.split_whitespace().find(|it| it.contains("/libfdb_c"));
    // The usual directory for temporary files may not allow executable code.
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a directory");
    let external = directory.path().join("external.so");
    std::fs::copy(library.expect("it is loaded"), external).expect("a copy");
    first.kill();

    for is_one_unusable in [false, true] {
        if is_one_unusable {
            std::fs::write(directory.path().join("empty.so"), "").expect("a file");
        }
        let port = free_port();
        let flags = ["--fdb-external-client-dir".into(), directory.path().into()];
        let mut command = serve(cluster, port, &flags);
        command.args(["--instance=external-library", "--fdb-datacenter-id=east"]);
        command.env("FDB_NETWORK_OPTION_DISABLE_LOCAL_CLIENT", "");
        let mut server = Server::launch(command, ([127, 0, 0, 1], port).into());
        let mut client = Client::connect(&server.endpoint()).await.expect("connects");
        client
            .kv
            .put(put_request("a", ""))
            .await
            .expect("a response");
        let status = support::kvtool()
            .args([
                "status",
                "--check",
                "-o=json",
                "--endpoints",
                &server.endpoint(),
            ])
            .output()
            .expect("it was built");
        let report = String::from_utf8_lossy(&status.stdout);
        assert!(report.contains("external.so"), "{status:?}");
        assert_eq!(status.status.success(), !is_one_unusable, "{status:?}");
        drop(client);
        assert!(server.terminate().success());
    }
}
