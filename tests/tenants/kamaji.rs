//! Replays the requests with which Kamaji's controller adds and removes a control plane.

use super::*;
use crate::support::server::{Etcd, Program};
use kvtool::pb::authpb::{Permission, UserAddOptions, permission};

/// Kamaji names the user, the role and the prefix after the control plane.
const PLANE: &str = "default_plane";
const PREFIX: [&str; 2] = ["/default_plane/", "/default_plane0"];
const KEY: &str = "/default_plane/namespaces/default";

async fn add_user(root: &mut Client, name: &str) {
    let user = AuthUserAddRequest {
        name: name.into(),
        options: Some(UserAddOptions { no_password: true }),
        ..AuthUserAddRequest::default()
    };
    root.auth.user_add(user).await.unwrap();
}

async fn add_role(root: &mut Client, name: &str) {
    root.auth
        .role_add(AuthRoleAddRequest { name: name.into() })
        .await
        .unwrap();
    let (user, role) = (name.into(), name.into());
    root.auth
        .user_grant_role(AuthUserGrantRoleRequest { user, role })
        .await
        .unwrap();
}

/// Returns whether the user and the role exist. The controller compares the error messages.
async fn look_up(root: &mut Client) -> [bool; 2] {
    let user = root
        .auth
        .user_get(AuthUserGetRequest { name: PLANE.into() })
        .await;
    let role = root
        .auth
        .role_get(AuthRoleGetRequest { role: PLANE.into() })
        .await;
    let user = user.map(|it| assert_eq!(it.into_inner().roles, [PLANE]));
    [(user, "user"), (role.map(drop), "role")].map(|(found, what)| {
        let message = format!("etcdserver: {what} name not found");
        found
            .map_err(|status| assert_eq!(status.message(), message))
            .is_ok()
    })
}

/// Starts a server whose client certificates name users, and replays the life of a control plane.
/// Returns the error of a write outside the prefix, and what the API server reads after the removal.
async fn replay(program: &Program, flags: &[&str]) -> (Option<Code>, Result<i64, Code>) {
    let (authority, directory) = (CertificateAuthority::new(), tempfile::tempdir().unwrap());
    let (files, port) = (authority.issue_files(directory.path()), free_port());
    let url = format!("https://localhost:{port}");
    let tls = [
        format!("--listen-client-urls={url}"),
        format!("--advertise-client-urls={url}"),
        format!("--cert-file={}", files.certificate.display()),
        format!("--key-file={}", files.key.display()),
        format!("--trusted-ca-file={}", files.authority.display()),
        "--client-cert-auth".to_owned(),
    ];
    let flags = Vec::from_iter(tls.iter().map(String::as_str).chain(flags.iter().copied()));
    let data = directory.path().join("data");
    let server = match program {
        Program::Etcd(_) => Server::spawn(program, &data, port, &flags),
        Program::Kvtool => {
            let mut command = Command::new(env!("CARGO_BIN_EXE_kvtool"));
            command.args(["serve", "--data-dir"]).arg(data).args(flags);
            Server::run(command, ([127, 0, 0, 1], port).into())
        }
    };
    assert!(server.ready(), "{}", server.log());
    let connect = async |name| {
        let (certificate, key) = authority.issue_to(name, &[], 1);
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(authority.pem()))
            .identity(Identity::from_pem(certificate, key));
        let endpoint = Endpoint::from_shared(url.clone()).unwrap().tls_config(tls);
        Client::over(endpoint.unwrap().connect().await.unwrap())
    };
    let mut root = connect("root").await;
    add_user(&mut root, "root").await;
    add_role(&mut root, "root").await;
    root.auth.auth_enable(AuthEnableRequest {}).await.unwrap();

    root.auth.auth_status(AuthStatusRequest {}).await.unwrap();
    assert_eq!(look_up(&mut root).await, [false, false]);
    add_user(&mut root, PLANE).await;
    add_role(&mut root, PLANE).await;
    let perm = Some(Permission {
        perm_type: permission::Type::Readwrite.into(),
        key: PREFIX[0].into(),
        range_end: PREFIX[1].into(),
    });
    let grant = AuthRoleGrantPermissionRequest {
        name: PLANE.into(),
        perm,
    };
    root.auth.role_grant_permission(grant).await.unwrap();
    assert_eq!(look_up(&mut root).await, [true, true]);

    let mut api_server = connect(PLANE).await;
    api_server
        .maintenance
        .status(StatusRequest {})
        .await
        .unwrap();
    api_server.kv.put(put(KEY, value())).await.unwrap();
    let outside = api_server.kv.put(put("/default_planet/a", value())).await;

    root.auth
        .role_delete(AuthRoleDeleteRequest { role: PLANE.into() })
        .await
        .unwrap();
    let delete = DeleteRangeRequest {
        key: PREFIX[0].into(),
        range_end: PREFIX[1].into(),
        prev_kv: false,
    };
    root.kv.delete_range(delete).await.unwrap();
    root.auth
        .user_delete(AuthUserDeleteRequest { name: PLANE.into() })
        .await
        .unwrap();
    assert_eq!(look_up(&mut root).await, [false, false]);
    assert_eq!(
        root.kv.range(everything()).await.unwrap().get_ref().count,
        0
    );
    let read = RangeRequest {
        key: KEY.into(),
        ..RangeRequest::default()
    };
    let left = api_server.kv.range(read).await.map(|it| it.get_ref().count);
    (
        outside.err().map(|it| it.code()),
        left.map_err(|it| it.code()),
    )
}

#[tokio::test]
async fn control_planes_share_a_keyspace_as_on_etcd() {
    let etcd = Etcd::reference("Kamaji on etcd").map(Program::Etcd);
    for program in etcd.iter().chain([&Program::Kvtool]) {
        let denied = Code::PermissionDenied;
        assert_eq!(replay(program, &[]).await, (Some(denied), Err(denied)));
    }
}

/// The controller cannot reach the instance, so the guide tells the operator to delete it.
#[tokio::test]
async fn each_control_plane_gets_an_instance_that_outlives_it() {
    let flags = ["--instance-from=client-cert", "--instances-operators=root"];
    assert_eq!(replay(&Program::Kvtool, &flags).await, (None, Ok(1)));
}
