//! A client of the proxy has its own rights, and never those of the standby.

use super::site::{EtcdCluster, connect};
use super::{Node, put, put_of};
use crate::server::metrics::Page;
use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::server::Program;
use crate::support::wait::eventually;
use kvtool::pb::authpb::Permission;
use kvtool::pb::authpb::permission::Type;
use kvtool::pb::etcdserverpb::*;
use tonic::{Code, Request};

/// The standby's certificate names the user `root`, so it needs no login to have all rights.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changes_of_rights_on_the_source_apply_to_the_next_write() {
    let Some(etcd) = EtcdCluster::start("a proxy with authentication", 1).await else {
        return;
    };
    let flags = etcd.follow_flags();
    let standby = Node::start(
        Program::Kvtool,
        &Vec::from_iter(flags.iter().map(String::as_str)),
    )
    .await;
    let (mut root, mut client) = (connect(&etcd.url(0), &etcd.tls), standby.client.clone());
    let (name, password) = (String::from("alice"), String::from("wonder"));
    let alice = AuthUserAddRequest {
        name: name.clone(),
        password: password.clone(),
        ..Default::default()
    };
    client.auth.user_add(alice).await.unwrap();
    root.auth
        .role_add(AuthRoleAddRequest { name: name.clone() })
        .await
        .unwrap();
    let perm = Some(Permission {
        perm_type: Type::Readwrite.into(),
        key: "own".into(),
        ..Default::default()
    });
    let permission = AuthRoleGrantPermissionRequest {
        name: name.clone(),
        perm,
    };
    root.auth.role_grant_permission(permission).await.unwrap();
    let role = AuthUserGrantRoleRequest {
        user: name.clone(),
        role: name.clone(),
    };
    root.auth.user_grant_role(role.clone()).await.unwrap();
    put(&client, "other", 0).await.unwrap();

    root.enable_auth().await;
    let refusal = put(&client, "other", 0).await.unwrap_err();
    assert_eq!(refusal.message(), "etcdserver: user name is empty");
    let login = AuthenticateRequest {
        name: name.clone(),
        password,
    };
    let token = client
        .auth
        .authenticate(login)
        .await
        .unwrap()
        .into_inner()
        .token;
    let write = async |client: &Client, key| {
        let mut request = Request::new(put_of(key, 0));
        request
            .metadata_mut()
            .insert("token", token.parse().unwrap());
        client
            .kv
            .clone()
            .put(request)
            .await
            .map(drop)
            .map_err(|it| it.code())
    };
    assert_eq!(write(&client, "own").await, Ok(()));
    assert_eq!(write(&client, "other").await, Err(Code::PermissionDenied));
    assert!(
        client
            .auth
            .auth_disable(AuthDisableRequest {})
            .await
            .is_err()
    );
    standby.refuses(&["--user=alice:wonder"], "permission denied");

    let revoke = AuthUserRevokeRoleRequest {
        name: name.clone(),
        role: name,
    };
    root.auth.user_revoke_role(revoke).await.unwrap();
    assert!(write(&client, "own").await.is_err());
    root.auth.user_grant_role(role).await.unwrap();
    eventually("the role", async || write(&client, "own").await.is_ok()).await;

    assert_eq!(
        standby.promote(&["--user=root:secret"])["outcome"],
        "promoted"
    );
    assert_eq!(write(&client, "own").await, Ok(()));
    assert_eq!(write(&client, "other").await, Err(Code::PermissionDenied));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_reads_a_changed_password_from_its_file() {
    let mut source = Node::start(Program::Kvtool, &["--bcrypt-cost=4"]).await;
    source.client.enable_auth().await;
    let file = source.directory.path().join("password");
    std::fs::write(&file, "\u{feff}secret\r\n").unwrap();
    let flags = [
        "--follow-user=root",
        "--follow-password-file",
        file.to_str().unwrap(),
    ];
    let standby = Node::standby(&source.url(), &flags).await;
    let (name, password) = (String::from("root"), String::from("changed"));
    let login = AuthenticateRequest {
        name: name.clone(),
        password: password.clone(),
    };
    let change = AuthUserChangePasswordRequest {
        name,
        password,
        ..Default::default()
    };
    let change = source.client.as_root(change).await;
    source
        .client
        .auth
        .user_change_password(change)
        .await
        .unwrap();
    std::fs::write(&file, "changed").unwrap();
    let is_copied = async || {
        standby
            .client
            .auth
            .clone()
            .authenticate(login.clone())
            .await
            .is_ok()
    };
    eventually("the new password", is_copied).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn certificate_is_not_shared_and_its_rejection_is_no_loss_of_the_source() {
    let Some(etcd) = EtcdCluster::start("a standby with a certificate", 1).await else {
        return;
    };
    let flags = etcd.follow_flags();
    let mut open = support::kvtool();
    open.args([
        "serve",
        "--print-config",
        "--listen-client-urls=http://0.0.0.0:1",
    ]);
    let refusal = open.args(&flags).output().unwrap();
    assert!(
        String::from_utf8_lossy(&refusal.stderr).contains("need no certificate"),
        "{refusal:?}"
    );

    let mut standby = Node::start(
        Program::Kvtool,
        &Vec::from_iter(flags.iter().map(String::as_str)),
    )
    .await;
    standby.server.terminate();
    let other = CertificateAuthority::new().issue_files(standby.directory.path());
    standby.flags[1] = format!("--follow-cacert={}", other.authority.display());
    standby.restart().await;
    standby.refuses(&["--force"], "still responds");
}

/// The standby sees only the result of both changes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tokens_end_when_the_source_disables_authentication_unseen() {
    let mut source = Node::source().await;
    source.client.enable_auth().await;
    let directory = tempfile::tempdir().unwrap();
    let password = directory.path().join("password");
    std::fs::write(&password, "secret").unwrap();
    let password = format!("--follow-password-file={}", password.display());
    let flags = ["--follow-proxy", "--follow-user=root", &password];
    let mut standby = Node::standby(&source.url(), &flags).await;
    let login = standby.client.as_root(()).await;
    for disables in [false, true] {
        standby.server.terminate();
        let root = &mut source.client;
        if disables {
            let disable = root.as_root(AuthDisableRequest {}).await;
            root.auth.auth_disable(disable).await.unwrap();
            root.auth.auth_enable(AuthEnableRequest {}).await.unwrap();
        }
        for name in ["a", "b"].map(|name| format!("{name}{disables}")) {
            let add = root.as_root(AuthRoleAddRequest { name }).await;
            root.auth.role_add(add).await.unwrap();
        }
        standby.restart().await;
        // This write waits until the standby has the source's rules.
        eventually("a write", async || {
            let mut client = standby.client.clone();
            let put = client.as_root(put_of("new", 0)).await;
            client.kv.put(put).await.is_ok()
        })
        .await;
        let mut put = Request::new(put_of("old", 0));
        *put.metadata_mut() = login.metadata().clone();
        let refusal = standby.client.kv.put(put).await.err().map(|it| it.code());
        assert_eq!(refusal, disables.then_some(Code::Unauthenticated));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_logs_in_once_and_warns_when_clients_need_no_password() {
    const LOGINS: &str = r#"grpc_server_started_total{grpc_method="Authenticate",grpc_service="etcdserverpb.Auth",grpc_type="unary"}"#;
    const WARNING: &str = "clients need no password";
    let mut source = Node::source().await;
    source.client.enable_auth().await;
    let password = source.directory.path().join("password");
    std::fs::write(&password, "secret").unwrap();
    let password = format!("--follow-password-file={}", password.display());
    let standby = Node::standby(&source.url(), &["--follow-user=root", &password]).await;
    let checked = standby.promote(&["--dry-run", "--user=root:secret"]);
    let page = Page::of(([127, 0, 0, 1], source.server.port()).into());
    assert_eq!(page.sample(LOGINS), 1.0);
    assert!(!checked.to_string().contains(WARNING) && standby.server.logged(WARNING) == 0);

    let disable = source.client.as_root(AuthDisableRequest {}).await;
    source.client.auth.auth_disable(disable).await.unwrap();
    assert!(standby.server.wait_for_log(WARNING));
    assert!(standby.promote(&[]).to_string().contains(WARNING));
}
