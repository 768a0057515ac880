//! Tests that a running cluster moves its peer traffic to TLS by a change of the settings alone.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::{eventually, retry};
use kvtool::pb::etcdserverpb::MemberListRequest;
use std::process::Command;
use tempfile::TempDir;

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

async fn write_through_each(cluster: &RaftCluster) {
    for number in 0..cluster.len() {
        let mut client = cluster.client(number).await;
        retry(async || client.kv.put(put_request("key", "value")).await).await;
    }
}

/// Restarts the members of each step together, with TLS.
async fn move_to_tls(flags: &[&str], steps: &[&[usize]]) {
    let directory = TempDir::new().unwrap();
    let authority = CertificateAuthority::new();
    authority.write_files(
        directory.path(),
        authority.issue_to("peer", &["127.0.0.1"], 1),
    );

    let mut cluster = RaftCluster::new(3, flags);
    cluster.start_all();
    write_through_each(&cluster).await;

    for step in steps {
        for &number in *step {
            cluster.kill(number);
        }
        for &number in *step {
            let command = secured(&cluster, number, &directory);
            cluster.start_as(number, command);
        }
        write_through_each(&cluster).await;
    }

    let mut client = cluster.client(0).await;
    eventually("all stored peer URLs have TLS", async || {
        let list = client.cluster.member_list(MemberListRequest::default());
        let members = list.await.unwrap().into_inner().members;
        let mut urls = members.iter().flat_map(|member| &member.peer_ur_ls);
        members.len() == 3 && urls.all(|url| url.starts_with("https://"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn members_move_to_tls_one_at_a_time() {
    for flags in [&[][..], &["--cluster-size=3"]] {
        move_to_tls(flags, &[&[0], &[1], &[2]]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn members_move_to_tls_all_at_once() {
    for flags in [&[][..], &["--cluster-size=3"]] {
        move_to_tls(flags, &[&[0, 1, 2]]).await;
    }
}
