//! Tests that a running cluster moves its peer traffic to TLS and back by its settings alone.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::retry;
use kvtool::pb::etcdserverpb::{MemberListRequest, MemberUpdateRequest};
use std::process::Command;
use tempfile::TempDir;

const ALL: &[usize] = &[0, 1, 2];
const MANAGED: &[&str] = &["--cluster-size=3"];
const MODES: [&[&str]; 2] = [&[], MANAGED];

/// Returns the member's command with TLS in every peer URL. The certificate is put in `directory`.
fn secured(cluster: &RaftCluster, number: usize, directory: &TempDir) -> Command {
    let own = cluster.peer_url(number);
    let mut command = support::kvtool();
    for word in cluster.command(number).get_args() {
        let word = word.to_str().unwrap();
        if word.contains(own) {
            command.arg(word.replace("http://", "https://"));
        } else {
            command.arg(word);
        }
    }

    command.current_dir(directory.path()).args([
        "--peer-cert-file=certificate.pem",
        "--peer-key-file=key.pem",
        "--peer-trusted-ca-file=authority.pem",
    ]);
    command
}

async fn write_through(cluster: &RaftCluster, numbers: &[usize]) {
    for &number in numbers {
        let mut client = cluster.client(number).await;
        retry(async || client.kv.put(put_request("key", "value")).await).await;
    }
}

/// Starts a cluster without TLS, and restarts the members of each step together, with TLS. Also
/// returns the directory of the certificate.
async fn move_to_tls(flags: &[&str], steps: &[&[usize]]) -> (RaftCluster, TempDir) {
    let directory = TempDir::new().unwrap();
    let authority = CertificateAuthority::new();
    authority.write_files(
        directory.path(),
        authority.issue_to("peer", &["127.0.0.1"], 1),
    );

    let mut cluster = RaftCluster::new(3, flags);
    cluster.start_all();
    write_through(&cluster, ALL).await;

    for step in steps {
        for &number in *step {
            cluster.kill(number);
        }
        for &number in *step {
            let command = secured(&cluster, number, &directory);
            cluster.start_as(number, command);
        }
        write_through(&cluster, ALL).await;
    }
    (cluster, directory)
}

#[tokio::test(flavor = "multi_thread")]
async fn members_move_to_tls_one_at_a_time() {
    for flags in MODES {
        let (cluster, _directory) = move_to_tls(flags, &[&[0], &[1], &[2]]).await;

        let mut client = cluster.client(0).await.cluster;
        let list = retry(async || client.member_list(MemberListRequest::default()).await).await;
        for member in list.into_inner().members {
            let address = member.peer_ur_ls[0].strip_prefix("http://").unwrap();
            let update = MemberUpdateRequest {
                id: member.id,
                peer_ur_ls: vec![format!("https://{address}")],
            };
            retry(async || client.member_update(update.clone()).await).await;
        }
        write_through(&cluster, ALL).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn members_that_have_moved_are_dialed_only_with_tls() {
    for flags in MODES {
        let (mut cluster, _directory) = move_to_tls(flags, &[ALL]).await;
        for &number in ALL {
            // This is how a port with TLS reports a connection without it.
            assert_eq!(cluster.server(number).logged("corrupt message"), 0);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn old_settings_undo_the_move() {
    for flags in MODES {
        let (mut cluster, _directory) = move_to_tls(flags, &[&[0], &[1]]).await;
        for number in [0, 1] {
            cluster.kill(number);
            cluster.start(number);
            write_through(&cluster, ALL).await;
        }

        cluster.kill(2);
        write_through(&cluster, &[0, 1]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn member_joins_with_tls_while_the_stored_urls_lack_it() {
    let (mut cluster, directory) = move_to_tls(&[], &[ALL]).await;
    cluster.wipe(2);
    cluster.replace_member(2).await;

    let mut command = secured(&cluster, 2, &directory);
    command.arg("--initial-cluster-state=existing");
    cluster.start_as(2, command);
    write_through(&cluster, ALL).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn managed_server_is_replaced_while_the_stored_urls_lack_tls() {
    let (mut cluster, directory) = move_to_tls(MANAGED, &[ALL]).await;
    cluster.wipe(2);

    let command = secured(&cluster, 2, &directory);
    cluster.start_as(2, command);
    write_through(&cluster, ALL).await;
}
