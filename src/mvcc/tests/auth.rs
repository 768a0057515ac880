//! Tests of authentication with several servers on one store. A change made through one server
//! takes effect on all of them immediately.

use super::servers::{FOLLOWS, LEADS, Server};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::mvcc::auth::{self, Caller, Change, Credentials, Jwt, TokenOptions};
use crate::mvcc::{Advertised, Options};
use crate::pb::authpb::{Permission, permission::Type};
use crate::pb::etcdserverpb::*;
use crate::store::Store;
use crate::store::memory::Memory;
use crate::store::testing::faulty::Rates;
use base64::{Engine, engine::general_purpose::STANDARD};
use futures_util::FutureExt;
use std::time::Duration;
use tokio::sync::mpsc;

/// The number of times each race is repeated.
const ROUNDS: u32 = 30;
/// The number of writers that race with an auth change.
const WRITERS: usize = 4;

pub(crate) async fn open(memory: &Memory, name: &str, leads: bool) -> Server {
    let options = Options {
        name: name.to_owned(),
        advertised: Advertised::default(),
        auth: auth::Options {
            bcrypt_cost: 4,
            ..auth::Options::default()
        },
        ..Options::default()
    };
    let leadership = if leads { LEADS } else { FOLLOWS };
    Server::open_with(Store::Memory(memory.clone()), Some(leadership), options).await
}

fn grant_a() -> Change {
    Change::RoleGrantPermission(AuthRoleGrantPermissionRequest {
        name: "r".to_owned(),
        perm: Some(Permission {
            perm_type: Type::Readwrite.into(),
            key: "a".into(),
            range_end: "b".into(),
        }),
    })
}

fn revoke_a() -> Change {
    Change::RoleRevokePermission(AuthRoleRevokePermissionRequest {
        role: "r".to_owned(),
        key: "a".into(),
        range_end: "b".into(),
    })
}

/// Creates the users `root` and `alice`, grants `alice` the role `r`, and enables authentication.
pub(crate) async fn set_up(instance: &Instance) {
    let user = |name: &str| {
        Change::UserAdd(AuthUserAddRequest {
            name: name.to_owned(),
            password: name.to_owned(),
            ..Default::default()
        })
    };
    let role = |name: &str| {
        Change::RoleAdd(AuthRoleAddRequest {
            name: name.to_owned(),
        })
    };
    let grant = |user: &str, role: &str| {
        Change::UserGrantRole(AuthUserGrantRoleRequest {
            user: user.to_owned(),
            role: role.to_owned(),
        })
    };
    let changes = [
        user("root"),
        user("alice"),
        role("r"),
        grant("root", "root"),
        grant("alice", "r"),
        grant_a(),
        Change::Enable(AuthEnableRequest {}),
    ];
    for change in changes {
        instance.change_auth(change).await.unwrap();
    }
}

pub(crate) async fn log_in(
    instance: &Instance,
    name: &str,
    password: &str,
) -> Result<Credentials, Error> {
    let request = AuthenticateRequest {
        name: name.to_owned(),
        password: password.to_owned(),
    };
    Ok(Credentials {
        token: Some(instance.authenticate(request).await?.token.into()),
        certified: None,
    })
}

async fn put(
    instance: &Instance,
    credentials: &Credentials,
    key: &'static str,
) -> Result<i64, Error> {
    let request = PutRequest {
        key: key.into(),
        ..Default::default()
    };
    let response = instance.admit(credentials).await?.put(request).await?;
    Ok(response.header.unwrap().revision)
}

async fn get(
    instance: &Instance,
    credentials: &Credentials,
    key: &'static str,
) -> Result<i64, Error> {
    let request = RangeRequest {
        key: key.into(),
        ..Default::default()
    };
    Ok(instance
        .admit(credentials)
        .await?
        .range(request)
        .await?
        .count)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn auth_change_takes_effect_on_all_servers_immediately() {
    let memory = Memory::shared();
    let (one, other) = (
        open(&memory, "one", true).await,
        open(&memory, "other", false).await,
    );
    let (one, other) = (&one.instance, &other.instance);
    set_up(one).await;
    let anonymous = Credentials::default();
    assert_eq!(put(other, &anonymous, "a").await, Err(Error::UserEmpty));
    assert_eq!(get(other, &anonymous, "a").await, Err(Error::UserEmpty));
    assert_eq!(
        log_in(other, "alice", "x").await.err(),
        Some(Error::AuthFailed)
    );
    // A token issued by one server is valid on the other.
    let alice = log_in(one, "alice", "alice").await.unwrap();
    put(other, &alice, "a").await.unwrap();
    assert_eq!(get(other, &alice, "a").await, Ok(1));
    assert_eq!(put(other, &alice, "b").await, Err(Error::PermissionDenied));
    for _ in 0..ROUNDS {
        one.change_auth(revoke_a()).await.unwrap();
        let refused = [get(other, &alice, "a").await, put(other, &alice, "a").await];
        for response in refused {
            // `AuthOldRevision` occurs if the token was checked against rules that had just
            // changed.
            assert!(
                matches!(
                    response,
                    Err(Error::PermissionDenied | Error::AuthOldRevision)
                ),
                "{response:?}"
            );
        }
        one.change_auth(grant_a()).await.unwrap();
    }
    // A password change invalidates the token on every server.
    let change = AuthUserChangePasswordRequest {
        name: "alice".to_owned(),
        password: "new".to_owned(),
        ..Default::default()
    };
    let root = other
        .admit(&log_in(other, "root", "root").await.unwrap())
        .await
        .unwrap();
    root.change_auth(Change::UserChangePassword(change))
        .await
        .unwrap();
    for server in [one, other] {
        assert_eq!(get(server, &alice, "a").await, Err(Error::InvalidAuthToken));
        let alice = log_in(server, "alice", "new").await.unwrap();
        assert_eq!(get(server, &alice, "a").await, Ok(1));
        assert_eq!(
            log_in(server, "alice", "alice").await.err(),
            Some(Error::AuthFailed)
        );
    }
    // After authentication is disabled and re-enabled, every user must log in again.
    one.change_auth(Change::Disable(AuthDisableRequest {}))
        .await
        .unwrap();
    get(other, &anonymous, "a").await.unwrap();
    one.change_auth(Change::Enable(AuthEnableRequest {}))
        .await
        .unwrap();
    let old = other
        .admit(&log_in(one, "alice", "new").await.unwrap())
        .await;
    assert!(old.is_ok());
    // Until the other server has seen the change, it ignores the token and finds no user.
    assert_eq!(get(other, &anonymous, "a").await, Err(Error::UserEmpty));
    assert_eq!(get(other, &alice, "a").await, Err(Error::InvalidAuthToken));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_write_succeeds_after_permission_is_revoked() {
    let memory = Memory::shared();
    let (one, other) = (
        open(&memory, "one", true).await,
        open(&memory, "other", false).await,
    );
    let (one, other) = (one.instance, other.instance);
    set_up(&one).await;
    let alice = log_in(&one, "alice", "alice").await.unwrap();
    for _ in 0..ROUNDS {
        let (written, mut writes) = mpsc::channel(1);
        let writing = (0..WRITERS).map(|number| {
            let server = if number % 2 == 0 {
                one.clone()
            } else {
                other.clone()
            };
            let (alice, written) = (alice.clone(), written.clone());
            crate::runtime::task::spawn(async move {
                while put(&server, &alice, "a").await.is_ok() {
                    // The test waits for the first write.
                    let _ = written.try_send(());
                }
            })
        });
        let writing: Vec<_> = writing.collect();
        drop(written);
        writes.recv().await.expect("alice may write");
        let forbidden = one.change_auth(revoke_a()).await.unwrap().revision;
        for writer in writing {
            writer.await.unwrap();
        }
        let request = RangeRequest {
            key: "a".into(),
            ..Default::default()
        };
        let last = other.range(request).await.unwrap().kvs[0].mod_revision;
        assert!(
            last <= forbidden,
            "{last} was written after it was forbidden at {forbidden}"
        );
        one.change_auth(grant_a()).await.unwrap();
    }
}

/// Each put needs write permission on all keys of the lease. Reading them once per put would
/// outlast the view.
#[tokio::test]
async fn puts_on_one_lease_read_its_keys_once_for_authorization() {
    const PUTS: usize = 100;
    let server = open(&Memory::new(), "one", true).await;
    set_up(&server.instance).await;
    let alice = log_in(&server.instance, "alice", "alice").await.unwrap();
    let alice = server.instance.admit(&alice).await.unwrap();
    let lease = server.grant(600).await;
    let put = |number: usize| {
        let put = PutRequest {
            key: format!("a{number}").into(),
            lease,
            ..Default::default()
        };
        RequestOp {
            request: Some(request_op::Request::RequestPut(put)),
        }
    };
    let puts = TxnRequest {
        success: (0..PUTS).map(put).collect(),
        ..Default::default()
    };
    server.store.set_rates(Rates {
        view_expired: 1.0,
        ..Rates::default()
    });
    alice.txn(puts).await.unwrap();
}

/// A scan of the permitted keys would also pass over all that the lease has ever had.
#[tokio::test(start_paused = true)]
async fn lease_is_authorized_by_its_keys_outside_the_permitted_ranges_alone() {
    let server = open(&Memory::new(), "one", true).await;
    set_up(&server.instance).await;
    let alice = log_in(&server.instance, "alice", "alice").await.unwrap();
    let alice = server.instance.admit(&alice).await.unwrap();
    let lease = server.grant(600).await;
    let request = |key: &'static str| PutRequest {
        key: key.into(),
        lease,
        ..Default::default()
    };
    server.instance.counted().await;
    for key in ["a", "a1", "a2", "a3"] {
        alice.put(request(key)).await.unwrap();
    }
    server.store.take_records_read();
    alice.put(request("a")).await.unwrap();
    assert_eq!(server.store.take_records_read(), 0);
    for forbidden in ["A", "b", "c"] {
        // The first check sees the key in its own batch, and the second one in the store.
        let (attached, refused) = tokio::join!(
            server.instance.put(request(forbidden)),
            alice.put(request("a"))
        );
        attached.unwrap();
        assert_eq!(refused, Err(Error::PermissionDenied));
        let renewed = alice.lease_keep_alive(LeaseKeepAliveRequest { id: lease });
        assert_eq!(renewed.await, Err(Error::PermissionDenied));
        server.put(forbidden, "", 0).await;
        alice.put(request("a")).await.unwrap();
    }
    alice
        .lease_revoke(LeaseRevokeRequest { id: lease })
        .await
        .unwrap();
    assert_eq!(server.get("a3").await, Ok(None));
}

/// Checking a password takes time, and a JWT issued at an older auth revision is rejected.
#[tokio::test]
async fn login_handles_concurrent_auth_change() {
    let jwt = Jwt::new("HS256", Some(b"secret"), None, Duration::from_secs(600));
    let options = Options {
        auth: auth::Options {
            tokens: TokenOptions::Jwt(jwt.unwrap()),
            bcrypt_cost: 4,
        },
        ..Options::default()
    };
    let store = Store::Memory(Memory::new());
    let server = Server::open_with(store, Some(LEADS), options).await;
    let instance = &server.instance;
    set_up(instance).await;
    let change_password = Change::UserChangePassword(AuthUserChangePasswordRequest {
        name: "alice".to_owned(),
        password: "new".to_owned(),
        ..Default::default()
    });
    for (change, expected) in [
        (grant_a(), Ok(0)),
        (change_password, Err(Error::AuthFailed)),
    ] {
        // This caches the auth rules, so the next login first suspends at the password check.
        log_in(instance, "alice", "alice").await.unwrap();
        let login = loop {
            let mut login = Box::pin(log_in(instance, "alice", "alice"));
            // The check may finish immediately. Retry until it is pending.
            if (&mut login).now_or_never().is_none() {
                break login;
            }
        };
        instance.change_auth(change).await.unwrap();
        let found = match login.await {
            Ok(alice) => get(instance, &alice, "a").await,
            Err(error) => Err(error),
        };
        assert_eq!(found, expected);
    }
}

/// etcd accepts both hashed passwords and unknown permission types.
#[tokio::test]
async fn hashed_passwords_are_accepted_and_unknown_permissions_grant_nothing() {
    let server = open(&Memory::shared(), "a", true).await;
    let instance = &server.instance;
    set_up(instance).await;
    let hash = bcrypt::hash("new", 4).unwrap();
    let change = Change::UserChangePassword(AuthUserChangePasswordRequest {
        name: "alice".to_owned(),
        password: String::new(),
        hashed_password: STANDARD.encode(hash),
    });
    instance.change_auth(change).await.unwrap();
    let alice = log_in(instance, "alice", "new").await.unwrap();
    assert_eq!(
        log_in(instance, "alice", "alice").await.err(),
        Some(Error::AuthFailed)
    );
    let unknown = Change::RoleGrantPermission(AuthRoleGrantPermissionRequest {
        name: "r".to_owned(),
        perm: Some(Permission {
            perm_type: 7,
            key: "x".into(),
            range_end: "y".into(),
        }),
    });
    instance.change_auth(unknown).await.unwrap();
    get(instance, &alice, "a").await.unwrap();
    assert_eq!(
        get(instance, &alice, "x").await,
        Err(Error::PermissionDenied)
    );
}

#[tokio::test]
async fn oversized_role_error_names_the_role() {
    let memory = Memory::shared();
    let server = open(&memory, "one", true).await;
    set_up(&server.instance).await;
    let max = memory.limits().value_bytes;
    let role = "r".to_owned();
    let grant = Change::RoleGrantPermission(AuthRoleGrantPermissionRequest {
        name: role.clone(),
        perm: Some(Permission {
            key: vec![b'a'; max].into(),
            ..Permission::default()
        }),
    });
    let refused = server.instance.change_auth(grant).await;
    assert_eq!(refused, Err(Error::RoleTooLarge { role, max }));
}

#[test]
fn debug_output_redacts_secrets() {
    let secret = "hidden-from-all-eyes";
    let shown = [
        format!(
            "{:?}",
            Change::UserAdd(AuthUserAddRequest {
                name: "alice".to_owned(),
                password: secret.to_owned(),
                hashed_password: secret.to_owned(),
                ..Default::default()
            })
        ),
        format!(
            "{:?}",
            AuthenticateRequest {
                name: "alice".to_owned(),
                password: secret.to_owned(),
            }
        ),
        format!(
            "{:?}",
            AuthenticateResponse {
                header: None,
                token: secret.to_owned(),
            }
        ),
        format!(
            "{:?}",
            Credentials {
                token: Some(secret.into()),
                certified: Some("alice".into()),
            }
        ),
        format!(
            "{:?}",
            Caller::User {
                name: "alice".into(),
                revision: 1,
            }
        ),
    ];
    for shown in shown {
        assert!(!shown.contains(secret), "{shown}");
    }
}
