//! Calls every etcd method, over gRPC and JSON, without sufficient permissions. A denied call must
//! return etcd's error, reveal no data and change nothing. If a real etcd is installed, its results
//! are compared too.
#![allow(clippy::unwrap_used)]

mod call;
mod table;

use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::json::Http;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use call::{Outcome, Target};
use std::collections::BTreeSet;
use std::path::Path;
use table::{Allowed, CALLERS, Case};

/// Keeps password hashing fast, since it is not under test.
const MIN_BCRYPT_COST: &str = "--bcrypt-cost=4";

async fn start(program: &Program, directory: &Path) -> (Server, Target) {
    let server = Server::start(program, directory, &[MIN_BCRYPT_COST]);
    let mut target = Target::connect(server.port()).await;
    for (method, body) in table::SETUP {
        let outcome = target.grpc(method, body, None).await;
        assert!(outcome.refusal.is_none(), "{method} {body}: {outcome:?}");
    }
    target.login(&CALLERS).await;
    (server, target)
}

/// Returns the expected code and message for a caller with no token, with an invalid token, or
/// without permission.
fn refusal(caller: &str) -> (&'static str, &'static str) {
    match caller {
        "nobody" => ("InvalidArgument", "etcdserver: user name is empty"),
        "stranger" => ("Unauthenticated", "etcdserver: invalid auth token"),
        _ => ("PermissionDenied", "etcdserver: permission denied"),
    }
}

fn is_refusal(outcome: &Outcome) -> bool {
    let is_auth_error = |error: &String| {
        let mut words = ["nobody", "stranger", "other"].map(refusal).into_iter();
        words.any(|(_, words)| error.ends_with(words))
    };
    outcome.refusal.as_ref().is_some_and(is_auth_error)
}

/// Returns whether `outcome` is the expected denial for this caller.
fn is_right_refusal(outcome: &Outcome, case: &Case, caller: &str) -> bool {
    let error = outcome.refusal.as_deref();
    let (code, words) = refusal(caller);
    let is_right = match case.silent {
        Some(_) => error.is_none(),
        // etcd implements locks and elections through an internal client, which loses the status
        // code.
        None if case.method.starts_with("v3") => error.is_some_and(|error| error.ends_with(words)),
        None => error == Some(&format!("{code} {words}")),
    };
    is_right && outcome.shown.is_empty()
}

/// A caller's outcomes over gRPC and, if the method has a gateway path, over JSON.
type CallerOutcomes = (&'static str, [Option<Outcome>; 2]);

async fn call_as(target: &mut Target, case: &Case, caller: &'static str) -> CallerOutcomes {
    let grpc = target.grpc(case.method, case.body, Some(caller)).await;
    let json = match case.path {
        "" => None,
        path => Some(target.json(path, case.body, caller).await),
    };
    (caller, [Some(grpc), json])
}

/// Runs a case as every caller. Unauthorized callers go first and must not change any state.
async fn call_as_all(target: &mut Target, case: &Case) -> Vec<CallerOutcomes> {
    let (allowed, denied): (Vec<_>, Vec<_>) = CALLERS
        .into_iter()
        .partition(|caller| case.allowed.allows(caller));
    let before = target.state().await;
    let mut results = Vec::new();
    for caller in denied {
        results.push(call_as(target, case, caller).await);
    }
    assert_eq!(
        target.state().await,
        before,
        "{case:?} has changed something"
    );
    for caller in allowed {
        results.push(call_as(target, case, caller).await);
    }
    results
}

/// A caller's outcomes, reduced to authentication and authorization errors.
type Refused = (&'static str, [Option<Option<String>>; 2]);

fn refusals(results: &[CallerOutcomes]) -> Vec<Refused> {
    let refused = |outcome: &Option<Outcome>| {
        let outcome = outcome.as_ref()?;
        Some(outcome.refusal.clone().filter(|_| is_refusal(outcome)))
    };
    let by = |(caller, outcomes): &CallerOutcomes| (*caller, outcomes.each_ref().map(refused));
    results.iter().map(by).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_method_rejects_unauthorized_callers() {
    crate::support::repeat_on(&["fdb"]);
    let directories = tempfile::tempdir().unwrap();
    let (_ours, mut left) = start(&Program::subject(), &directories.path().join("kvtool")).await;
    let etcd = Etcd::find().filter(|etcd| etcd.version >= (3, 7));
    let mut right = match etcd {
        Some(etcd) => {
            let program = Program::Etcd(etcd);
            Some(start(&program, &directories.path().join("etcd")).await)
        }
        None => {
            skip("denied beside etcd", "no etcd 3.7; set KVTOOL_TEST_ETCD");
            None
        }
    };
    let mut wrong = Vec::new();
    for case in table::CASES {
        let results = call_as_all(&mut left, case).await;
        for (caller, outcomes) in &results {
            for outcome in outcomes.iter().flatten() {
                let is_right = match case.allowed.allows(caller) {
                    true => !is_refusal(outcome),
                    false => is_right_refusal(outcome, case, caller),
                };
                if !is_right {
                    wrong.push(format!("{case:?} by {caller}: {outcome:?}"));
                }
            }
        }
        if let Some((_, right)) = &mut right {
            let theirs = call_as_all(right, case).await;
            for (ours, theirs) in refusals(&results).into_iter().zip(refusals(&theirs)) {
                if ours != theirs {
                    wrong.push(format!("{case:?}: {ours:?}, but etcd {theirs:?}"));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn every_method_is_in_the_table() {
    let named: BTreeSet<_> = table::CASES
        .iter()
        .map(|case| case.method.to_owned())
        .collect();
    assert_eq!(named, call::methods());
    // Every method except these must have a case that denies an authenticated user.
    let open = [
        "etcdserverpb.Auth/Authenticate",
        "etcdserverpb.Auth/AuthStatus",
        "etcdserverpb.Cluster/MemberList",
        "etcdserverpb.Lease/LeaseGrant",
        "etcdserverpb.Maintenance/Status",
    ];
    for method in &named {
        let mut cases = table::CASES.iter().filter(|case| case.method == method);
        let is_open = cases.all(|case| {
            matches!(
                case.allowed,
                Allowed::All | Allowed::NoInvalidToken | Allowed::Users
            )
        });
        assert_eq!(is_open, open.contains(&method.as_str()), "{method}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watcher_sees_only_keys_it_may_read() {
    crate::support::repeat_on(&["fdb"]);
    let directory = tempfile::tempdir().unwrap();
    let (server, mut target) = start(&Program::subject(), directory.path()).await;
    // Both watchers share a stream, so anything leaked to the first would arrive before the
    // second's events.
    let watch = r#"{"create_request":{"key":"YQ==","range_end":"eg==","start_revision":"1"}}
        {"create_request":{"key":"Yg==","range_end":"ZA==","start_revision":"1","watch_id":"7"}}"#;
    let token = target.token("reader");
    let headers = [("Authorization", token.as_str())];
    let mut response = support::json::post(server.port(), "/v3/watch", &headers, watch).await;
    let refused = response.value().await;
    assert_eq!(refused["result"]["canceled"], true, "{refused}");
    assert_eq!(refused["result"]["events"], serde_json::Value::Null);
    for (key, is_seen) in [
        ("YQ==", false),
        ("Yno=", true),
        ("ZA==", false),
        ("Y3o=", true),
    ] {
        let put = format!(r#"{{"key":"{key}","value":"bmV3"}}"#);
        let outcome = target.grpc("etcdserverpb.KV/Put", &put, Some("root")).await;
        assert_eq!(outcome.refusal, None);
        if !is_seen {
            continue;
        }
        loop {
            let seen = response.value().await.to_string();
            assert!(
                !seen.contains(r#""key":"YQ=="#) && !seen.contains(r#""key":"ZA=="#),
                "{seen}"
            );
            if seen.contains(key) {
                break;
            }
        }
    }
}

#[tokio::test]
async fn expired_client_certificate_is_rejected() {
    crate::support::repeat_on(&["fdb"]);
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::new();
    let files = authority.issue_files(directory.path());
    let port = free_port();
    let mut command = support::kvtool();
    command.args(["serve", "--store", "memory"]);
    command.arg(format!("--listen-client-urls=https://127.0.0.1:{port}"));
    for (flag, path) in [
        ("cert-file", &files.certificate),
        ("key-file", &files.key),
        ("trusted-ca-file", &files.authority),
    ] {
        command.arg(format!("--{flag}={}", path.display()));
    }
    let _server = Server::launch(command, ([127, 0, 0, 1], port).into());
    let trusted = authority.pem();
    let ask = async |shown: Option<&(String, String)>, path: &str| {
        // With TLS 1.3, a client may see the rejection only after its handshake completes.
        let http = Http::connect_tls(port, &trusted, shown).await.ok()?;
        let asked = http.request("POST", path, &[], "{}").await.ok()?;
        Some(asked.status)
    };
    let good = authority.issue_to("client", &["localhost"], 1);
    for path in [
        "/v3/maintenance/status",
        "/v3/maintenance/snapshot",
        "/v3/cluster/member/list",
    ] {
        assert_eq!(ask(Some(&good), path).await, Some(200), "{path}");
        assert_eq!(
            ask(Some(&authority.issue_expired()), path).await,
            None,
            "{path}"
        );
        assert_eq!(ask(None, path).await, None, "{path}");
    }
}
