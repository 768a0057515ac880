//! Replays the requests with which Kamaji's controller adds, moves and removes a control plane.

use super::*;
use crate::support;
use crate::support::keyspace::put_request;
use crate::support::server::{Etcd, Program};
use crate::support::wait::eventually;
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
async fn replay(program: &Program) -> (Option<Code>, Result<i64, Code>) {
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
    let flags = Vec::from_iter(tls.iter().map(String::as_str));
    let data = directory.path().join("data");
    let server = match program {
        Program::Etcd(_) => Server::spawn(program, &data, port, &flags),
        Program::Kvtool => {
            let mut command = support::kvtool();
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
    api_server.kv.put(put_request(KEY, value())).await.unwrap();
    let outside = api_server
        .kv
        .put(put_request("/default_planet/a", value()))
        .await;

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
        assert_eq!(replay(program).await, (Some(denied), Err(denied)));
    }
}

/// Sends the requests that give `user` the keys of `schema`.
async fn set_up(root: &mut Client, user: &str, schema: &str) -> Result<(), Code> {
    let options = Some(UserAddOptions { no_password: true });
    let added = AuthUserAddRequest {
        name: user.into(),
        options,
        ..AuthUserAddRequest::default()
    };
    // Two control planes can name the same user.
    let _ = root.auth.user_add(added).await;
    root.auth
        .role_add(AuthRoleAddRequest {
            name: schema.into(),
        })
        .await
        .map_err(|it| it.code())?;
    let grant = AuthUserGrantRoleRequest {
        user: user.into(),
        role: schema.into(),
    };
    root.auth
        .user_grant_role(grant)
        .await
        .map(drop)
        .map_err(|it| it.code())
}

fn prefix_of(schema: &str) -> RangeRequest {
    RangeRequest {
        key: format!("/{schema}/").into(),
        range_end: format!("/{schema}0").into(),
        ..RangeRequest::default()
    }
}

async fn delete_keys(root: &mut Client, schema: &str) -> i64 {
    let RangeRequest { key, range_end, .. } = prefix_of(schema);
    let delete = DeleteRangeRequest {
        key,
        range_end,
        prev_kv: false,
    };
    root.kv
        .delete_range(delete)
        .await
        .unwrap()
        .into_inner()
        .deleted
}

async fn count(site: &TenantServer, user: &str) -> Result<i64, Code> {
    let found = site.client(user).await.kv.range(everything()).await;
    found.map(|it| it.get_ref().count).map_err(|it| it.code())
}

#[tokio::test]
async fn control_plane_is_created_moved_and_deleted_with_its_instance() {
    let fdb = Cluster::own("Kamaji on FoundationDB");
    let mut stores = [
        vec!["--store=raft".to_owned()],
        vec!["--store=memory".to_owned()],
    ];
    if let Some(cluster) = &fdb {
        stores[1] = vec![
            "--store=fdb".to_owned(),
            format!("--fdb-cluster-file={}", cluster.file().display()),
        ];
    }
    let [old, new] = stores.map(|store| {
        let mut site = TenantServer {
            rule: "kamaji",
            mark: 1,
            ..TenantServer::stopped(store)
        };
        site.start();
        site
    });
    let root_of = async |site: &TenantServer| {
        Client::over(site.channel_as("operator", &site.authority).await)
    };
    let (mut source, mut target) = (root_of(&old).await, root_of(&new).await);
    let (user, schema) = (old.name("user"), old.name("schema"));
    assert_eq!(count(&old, "user").await, Err(Code::PermissionDenied));
    set_up(&mut source, &user, &schema).await.unwrap();
    assert_eq!(
        set_up(&mut source, &user, "second").await,
        Err(Code::FailedPrecondition)
    );
    // Kamaji starts again at the role, which it may add twice only until a user has it.
    set_up(&mut source, "own-user", "second").await.unwrap();
    let shared = set_up(&mut source, "third-user", "second").await;
    assert_eq!(shared, Err(Code::FailedPrecondition));
    let key = format!("/{schema}/namespaces/default");
    old.client("user")
        .await
        .kv
        .put(put_request(&key, value()))
        .await
        .unwrap();
    assert_eq!(old.listed("schema")["revision"], 2);
    // The name of an instance gives no access.
    assert_eq!(count(&old, "schema").await, Err(Code::PermissionDenied));

    // A move must not succeed with nothing.
    assert_eq!(
        target
            .kv
            .range(prefix_of(&schema))
            .await
            .unwrap_err()
            .code(),
        Code::NotFound
    );
    assert_eq!(delete_keys(&mut target, &schema).await, 0);
    for kv in source
        .kv
        .range(prefix_of(&schema))
        .await
        .unwrap()
        .into_inner()
        .kvs
    {
        let copy = put_request(kv.key, kv.value);
        target.kv.put(copy).await.unwrap();
    }
    set_up(&mut target, &user, &schema).await.unwrap();
    assert_eq!(count(&new, "user").await, Ok(1));

    let (mut connected, role) = (old.client("user").await, schema.clone());
    connected.kv.range(everything()).await.unwrap();
    let revoke = AuthUserRevokeRoleRequest {
        name: user.clone(),
        role: role.clone(),
    };
    source.auth.user_revoke_role(revoke).await.unwrap();
    eventually("an open connection is refused", async || {
        connected
            .kv
            .range(everything())
            .await
            .is_err_and(|it| it.code() == Code::PermissionDenied)
    })
    .await;
    source
        .auth
        .user_grant_role(AuthUserGrantRoleRequest { user, role })
        .await
        .unwrap();

    // Before a move back, Kamaji deletes only the keys.
    assert_eq!(delete_keys(&mut source, &schema).await, 1);
    assert_eq!(count(&old, "user").await, Ok(0));

    old.client("user")
        .await
        .kv
        .put(put_request("outside", value()))
        .await
        .unwrap();
    for (site, root, deleted, stays) in
        [(&old, &mut source, 0, true), (&new, &mut target, 1, false)]
    {
        root.auth
            .role_delete(AuthRoleDeleteRequest {
                role: schema.clone(),
            })
            .await
            .unwrap();
        assert_eq!(delete_keys(root, &schema).await, deleted);
        assert_eq!(count(site, "user").await, Err(Code::PermissionDenied));
        assert_eq!(site.listed("schema").is_object(), stays);
        assert_eq!(site.listed("own")["revision"], 1);
    }
}
