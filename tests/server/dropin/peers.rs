//! Tests etcd's peer certificate flags and the log entries for rejected peers.

use super::{Server, etcd};
use crate::support::ca::CertificateAuthority;
use crate::support::server::free_port;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

/// Returns the command for a member that uses the peer certificate in `directory`.
fn member(directory: &Path, name: &str, cluster: &str, url: &str) -> Command {
    let mut command = etcd(directory);
    let clients = format!("http://localhost:{}", free_port());
    command
        .args(["--name", name, "--initial-cluster", cluster])
        .args(["--listen-peer-urls", url])
        .args(["--initial-advertise-peer-urls", url])
        .args(["--listen-client-urls", &clients])
        .args(["--advertise-client-urls", &clients])
        .args([
            "--peer-cert-file=certificate.pem",
            "--peer-key-file=key.pem",
        ]);
    command
}

#[test]
fn peer_with_disallowed_common_name_is_rejected_and_logged() {
    let authority = CertificateAuthority::new();
    let directories = [(); 3].map(|()| TempDir::new().unwrap());
    let urls = [(); 3].map(|()| format!("https://localhost:{}", free_port()));
    let names = ["a", "b", "c"];
    let cluster = names.iter().zip(&urls);
    let cluster = Vec::from_iter(cluster.map(|(name, url)| format!("{name}={url}"))).join(",");
    let mut servers = Vec::new();
    for index in 0..3 {
        let directory = directories[index].path();
        let common_name = if index < 2 { "good" } else { "bad" };
        let certificate = authority.issue_to(common_name, &["localhost"], index as u64 + 1);
        authority.write_files(directory, certificate);
        let mut command = member(directory, names[index], &cluster, &urls[index]);
        command
            .args([
                "--peer-trusted-ca-file=authority.pem",
                "--peer-client-cert-auth",
            ])
            .args(["--peer-cert-allowed-cn", common_name]);
        servers.push(Server::spawn(command));
    }
    for server in &mut servers[..2] {
        server.until(|entry| entry["msg"] == "ready to serve client requests");
    }
    let rejected = "rejected connection on peer endpoint";
    // As in etcd, the allowlist also applies to the server of a connection, which is checked first.
    for server in &mut servers {
        let entry = server.until(|entry| entry["msg"] == rejected);
        assert_eq!(entry["server-name"], "localhost");
        server.until(|entry| {
            let reason = entry["reason"].as_str().unwrap_or_default();
            reason.contains("client certificate authentication failed")
        });
    }
}

#[test]
fn peer_tls_without_a_ca_starts_with_a_warning() {
    let directory = TempDir::new().unwrap();
    let authority = CertificateAuthority::new();
    authority.issue_files(directory.path());
    let url = format!("https://localhost:{}", free_port());
    let mut command = member(directory.path(), "a", &format!("a={url}"), &url);
    command.arg("--feature-gates=SetMemberLocalAddr=true");
    let mut server = Server::start(command);
    for warning in ["any client of the peer port", "no non-loopback IP address"] {
        server.until(|entry| entry["msg"].as_str().is_some_and(|it| it.contains(warning)));
    }
    assert_eq!(server.stop(), Some(0));
}
