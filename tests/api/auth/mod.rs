//! Differential test of users and roles: kvtool and a real etcd must return the same responses and
//! errors for the same random calls from several users.
//!
//! - `KVTOOL_TEST_ETCD`: the etcd binary, 3.7 or newer (default `etcd37`, then `etcd`).
//! - `KVTOOL_DIFF_OPS`: the number of calls.
//! - `KVTOOL_TEST_SEED`: the random seed. The default is fixed, so that the test is not flaky.

mod call;

use crate::support;
use crate::support::server::{Etcd, Program, Server};
use call::{Call, Generator, Target};
use std::collections::{BTreeMap, VecDeque};

/// Default number of calls, which takes a few seconds.
const DEFAULT_CALLS: u64 = 1000;
const DEFAULT_SEED: u64 = 7;
/// Number of preceding calls printed with a mismatch.
const SHOWN: usize = 20;
/// Keeps password hashing fast, since it is not under test.
const MIN_BCRYPT_COST: &str = "--bcrypt-cost=4";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_calls_match_etcd_with_simple_tokens() {
    crate::support::repeat_on(&["raft3", "fdb"]);
    compare("auth", DEFAULT_CALLS, "simple").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_calls_match_etcd_with_jwt_tokens() {
    crate::support::repeat_on(&["raft3", "fdb"]);
    let keys = tempfile::tempdir().expect("a temporary directory");
    let pair =
        rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("generates a key");
    let file = keys.path().join("key.pem");
    std::fs::write(&file, pair.serialize_pem()).expect("writes the file");
    let tokens = format!("jwt,sign-method=ES256,priv-key={}", file.display());
    compare("auth with JWT", DEFAULT_CALLS / 2, &tokens).await;
}

async fn compare(test: &str, default_calls: u64, tokens: &str) {
    let etcd = Etcd::find().filter(|etcd| etcd.version >= (3, 7));
    let Some(etcd) = etcd else {
        return support::skip(test, "no etcd 3.7; set KVTOOL_TEST_ETCD");
    };
    let calls = support::env_number("KVTOOL_DIFF_OPS", default_calls);
    let seed = support::seed::or(DEFAULT_SEED);
    let directories = tempfile::tempdir().expect("a temporary directory");
    let start = |program: &Program, name: &str| {
        Server::start(
            program,
            &directories.path().join(name),
            &[MIN_BCRYPT_COST, &format!("--auth-token={tokens}")],
        )
    };
    let kvtool = start(&Program::subject(), "kvtool");
    let etcd = start(&Program::Etcd(etcd), "etcd");
    let mut left = Target::connect(&kvtool.endpoint()).await;
    let mut right = Target::connect(&etcd.endpoint()).await;
    let mut generator = Generator::new(seed);
    let mut trace = VecDeque::new();
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for done in 0..calls {
        let call: Call = generator.next();
        let (ours, theirs) = tokio::join!(left.execute(&call), right.execute(&call));
        trace.push_back(format!("#{done} {call:?}\n     {theirs}"));
        if trace.len() > SHOWN {
            trace.pop_front();
        }
        // Some backends do not support membership changes.
        if ours.starts_with("refused Unimplemented") && theirs.contains("member not found") {
            continue;
        }
        assert_eq!(
            ours,
            theirs,
            "left is kvtool, right is etcd; after\n{}\n\nagain: KVTOOL_TEST_SEED={seed} \
             KVTOOL_DIFF_OPS={} cargo test --test integration auth::",
            Vec::from(trace).join("\n"),
            done + 1
        );
        let kind = if theirs.starts_with("refused") {
            theirs
        } else {
            "succeeded".to_owned()
        };
        *counts.entry(kind).or_default() += 1;
    }
    support::note(
        test,
        &format!("seed {seed}: {calls} calls, no difference: {counts:#?}"),
    );
    for needed in [
        "succeeded",
        "permission denied",
        "user name is empty",
        "invalid auth token",
    ] {
        assert!(counts.keys().any(|kind| kind.contains(needed)), "{needed}");
    }
}

#[tokio::test]
async fn passwords_and_tokens_are_not_logged() {
    crate::support::repeat_on(&["raft3", "fdb"]);
    let directory = tempfile::tempdir().expect("a temporary directory");
    let mut server = Server::start(
        &Program::Kvtool,
        directory.path(),
        &[MIN_BCRYPT_COST, "--log-level=debug"],
    );
    let mut target = Target::connect(&server.endpoint()).await;
    let password = "hidden-from-all-eyes";
    for call in call::with_secrets(password, "garbage-from-elsewhere") {
        target.execute(&call).await;
    }
    let tokens = target.tokens();
    assert_eq!(tokens.len(), 2);
    server.terminate();
    let log = server.log();
    assert!(log.contains("stopped"), "{log}");
    let secrets = tokens.iter().map(String::as_str);
    for secret in secrets.chain([password, "garbage-from-elsewhere", "$2b$"]) {
        assert!(!log.contains(secret), "{log}");
    }
}
