//! What a login gives on a member that has no leader, and may not know the newest users.
#![allow(clippy::unwrap_used)]

use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::kvtool;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::{TIMEOUT, eventually, retry};
use futures_util::{StreamExt, stream};
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use tonic::{Code, Request};

const PEERS: [usize; 2] = [1, 2];

fn with_token<T>(message: T, token: &str) -> Request<T> {
    let mut request = Request::new(message);
    request
        .metadata_mut()
        .insert("token", token.parse().unwrap());
    request
}

async fn log_in(client: &mut Client, name: &str, password: &str) -> String {
    let login = AuthenticateRequest {
        name: name.to_owned(),
        password: password.to_owned(),
    };
    let response = retry(async || client.auth.authenticate(login.clone()).await).await;
    response.into_inner().token
}

/// Starts three members, gives the users `root` and `alice` the root role, and cuts member 0 off.
async fn cluster_with_cut_off_member() -> RaftCluster {
    let mut cluster = RaftCluster::new(3, &["--bcrypt-cost=4"]);
    cluster.start_all();
    cluster.leader(&[0, 1, 2]).await;

    let mut client = cluster.client(0).await;
    let add = AuthUserAddRequest {
        name: "alice".to_owned(),
        password: "old".to_owned(),
        ..AuthUserAddRequest::default()
    };
    client.auth.user_add(add).await.unwrap();
    let grant = AuthUserGrantRoleRequest {
        user: "alice".to_owned(),
        role: "root".to_owned(),
    };
    client.auth.user_grant_role(grant).await.unwrap();
    client.enable_auth().await;
    let root = log_in(&mut client, "root", "secret").await;

    for peer in PEERS {
        cluster.server(peer).signal("STOP");
    }
    eventually("the member has no leader", async || {
        let status = client
            .maintenance
            .status(with_token(StatusRequest {}, &root));
        status
            .await
            .is_ok_and(|status| status.get_ref().leader == 0)
    })
    .await;
    cluster
}

fn resume_peers(cluster: &mut RaftCluster) {
    for peer in PEERS {
        cluster.server(peer).signal("CONT");
    }
}

#[tokio::test]
async fn login_gives_status_and_snapshot_and_the_rest_once_a_quorum_confirms_it() {
    let mut cluster = cluster_with_cut_off_member().await;
    let endpoint = cluster.endpoint(0);
    let directory = tempfile::tempdir().unwrap();
    for command in [
        &["status"][..],
        &["member", "list"],
        &["snapshot", "save", "saved.db", "--as-is"],
    ] {
        let output = kvtool()
            .args(command)
            .args(["--endpoints", &endpoint, "--user", "alice:old"])
            .current_dir(directory.path())
            .output()
            .unwrap();
        assert!(output.status.success(), "{command:?}: {output:?}");
    }

    let mut client = Client::as_kvtool(&endpoint).await;
    let token = log_in(&mut client, "alice", "old").await;
    let read = RangeRequest {
        key: "secret".into(),
        serializable: true,
        ..RangeRequest::default()
    };
    let refused = client.kv.range(with_token(read, &token)).await;
    assert_eq!(refused.unwrap_err().code(), Code::Unavailable);

    // A command that has logged in during an election must not fail for that reason.
    resume_peers(&mut cluster);
    retry(async || {
        client
            .kv
            .put(with_token(put_request("a", "1"), &token))
            .await
    })
    .await;
}

#[tokio::test]
async fn deleted_user_gets_nothing_once_the_member_has_a_leader() {
    let mut cluster = cluster_with_cut_off_member().await;
    let mut alice = Client::as_kvtool(&cluster.endpoint(0)).await;
    let token = log_in(&mut alice, "alice", "old").await;
    let create = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: "secret".into(),
            ..WatchCreateRequest::default()
        })),
    };
    let requests = stream::iter([create]).chain(stream::pending());
    let watch = alice.watch.watch(with_token(requests, &token)).await;
    let mut events = watch.unwrap().into_inner();
    let status = alice
        .maintenance
        .status(with_token(StatusRequest {}, &token));
    status.await.unwrap();

    // The peers delete the user while member 0 cannot hear of it.
    cluster.server(0).signal("STOP");
    resume_peers(&mut cluster);
    let mut peer = cluster.client(1).await;
    let root = log_in(&mut peer, "root", "secret").await;
    let delete = AuthUserDeleteRequest {
        name: "alice".to_owned(),
    };
    retry(async || {
        peer.auth
            .user_delete(with_token(delete.clone(), &root))
            .await
    })
    .await;
    cluster.server(0).signal("CONT");

    let response = tokio::time::timeout(TIMEOUT, events.message()).await;
    let response = response.unwrap().unwrap().unwrap();
    assert!(response.canceled, "{response:?}");
    let snapshot = alice
        .maintenance
        .snapshot(with_token(SnapshotRequest {}, &token));
    assert_eq!(snapshot.await.unwrap_err().code(), Code::Unauthenticated);
}
