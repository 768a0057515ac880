//! Sends the same JSON gateway requests to kvtool and, if one is installed, a real etcd, and
//! compares statuses and bodies field by field.
//!
//! - `KVTOOL_TEST_ETCD`: the etcd binary, 3.7 or newer (default `etcd37`, then `etcd`).
//! - `KVTOOL_DIFF_OPS`: ten times the number of random requests.
//! - `KVTOOL_TEST_SEED`: the random seed. The default is fixed, so that the test is not flaky.
#![allow(clippy::unwrap_used)]

mod cases;
mod random;
mod sockets;
mod target;
mod web;

use crate::support;
use crate::support::server::{Etcd, Program, Server};
use crate::support::{note, skip};
use random::Generator;
use std::collections::BTreeMap;
use std::path::Path;
use target::{GatewayRequest, Target};

/// Default for `KVTOOL_DIFF_OPS`, which takes a few seconds.
const DEFAULT_OPERATIONS: u64 = 1000;
/// Each request opens its own connection, so fewer are sent than in the `differential` tests.
const OPERATIONS_PER_REQUEST: u64 = 10;
const DEFAULT_SEED: u64 = 7;
/// Keeps password hashing fast, since it is not under test.
const MIN_BCRYPT_COST: &str = "--bcrypt-cost=4";

fn start(program: &Program, directory: &Path) -> (Server, Target) {
    let server = Server::start(program, directory, &[MIN_BCRYPT_COST]);
    let target = Target::new(server.port());
    (server, target)
}

/// Starts kvtool and an etcd to compare it with.
fn both(test: &str, directory: &Path) -> Option<[(Server, Target); 2]> {
    let Some(etcd) = Etcd::find().filter(|etcd| etcd.version >= (3, 7)) else {
        skip(test, "no etcd 3.7; set KVTOOL_TEST_ETCD");
        return None;
    };
    let ours = start(&Program::subject(), &directory.join("kvtool"));
    Some([ours, start(&Program::Etcd(etcd), &directory.join("etcd"))])
}

async fn compare(
    ours: &mut Target,
    theirs: &mut Target,
    request: &GatewayRequest,
) -> target::GatewayResponse {
    let (found, expected) = tokio::join!(ours.send(request), theirs.send(request));
    let (found, expected) = target::comparable(found, expected);
    assert_eq!(
        found, expected,
        "left is kvtool, right is etcd; {request:#?}"
    );
    expected
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn valid_and_invalid_requests_match_etcd_on_every_path() {
    let directories = tempfile::tempdir().unwrap();
    let Some([(_ours, mut left), (_theirs, mut right)]) = both("gateway", directories.path())
    else {
        return;
    };
    for request in cases::all() {
        compare(&mut left, &mut right, &request).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_requests_match_etcd() {
    let directories = tempfile::tempdir().unwrap();
    let Some([(_ours, mut left), (_theirs, mut right)]) = both("random", directories.path()) else {
        return;
    };
    let operations = support::env_number("KVTOOL_DIFF_OPS", DEFAULT_OPERATIONS);
    let requests = operations / OPERATIONS_PER_REQUEST;
    let seed = support::seed::or(DEFAULT_SEED);
    let mut generator = Generator::new(seed);
    let mut counts: BTreeMap<u16, u64> = BTreeMap::new();
    for _ in 0..requests {
        let response = compare(&mut left, &mut right, &generator.next()).await;
        *counts.entry(response.status).or_default() += 1;
    }
    note("random", &format!("seed {seed}: no difference: {counts:?}"));
    assert!(
        counts[&200] > requests / 4 && counts[&400] > requests / 20,
        "{counts:?}"
    );
}
