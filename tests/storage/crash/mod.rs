//! Kills the server with `kill -9` at random moments under load, and checks that no acknowledged
//! write is lost and none is partially applied.
//!
//! - `KVTOOL_CRASH_ROUNDS`: how often the server is killed.
//! - `KVTOOL_TEST_SEED`: the random seed. It reproduces the requests but not their timing.
//! - `KVTOOL_TEST_SUBJECT`: an etcd to run instead of kvtool, to validate the test itself.

mod checker;
mod disk;
mod lease;
mod log;

use crate::support;
use crate::support::checker::Report;
use crate::support::client::Client;
use crate::support::keyspace::{everything, history, revision};
use crate::support::load::{Progress, Writer};
use crate::support::model::Model;
use crate::support::random::Random;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::TIMEOUT;
use crate::support::watcher::ResumingWatcher;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Default number of rounds. Each round kills every server once.
const DEFAULT_ROUNDS: u64 = 5;

/// Minimum and maximum number of requests, over all writers, before a kill.
const REQUESTS: (i64, i64) = (20, 600);

const WRITERS: u64 = 8;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_acknowledged_is_lost_by_kill_9() {
    crate::support::repeat_on(&["fdb"]);
    let rounds = support::env_number("KVTOOL_CRASH_ROUNDS", DEFAULT_ROUNDS);
    let seed = support::seed::or(1);
    let mut random = Random::new(seed);
    let program = Program::subject();
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = Vec::from_iter(server_names().iter().map(|_| free_port()));
    let start_all = || {
        let started = std::iter::zip(server_names(), &ports).map(|(name, port)| {
            Server::start_at(&program, directory.path(), *port, &["--name", name])
        });
        Vec::from_iter(started)
    };
    let begin = Instant::now();
    let mut restarts = Duration::ZERO;
    let mut model = Model::default();
    let mut total = Report::default();
    let mut recorded = Vec::new();
    let mut watchers = vec![
        ResumingWatcher::new("key/", "key0"),
        ResumingWatcher::new("key/05", "key/15"),
        ResumingWatcher::new("key/07", ""),
    ];
    for round in 0..=rounds {
        let context = |error: String| -> ! {
            panic!("KVTOOL_TEST_SEED={seed}, after {round} rounds: {error}")
        };
        if random.one_in(4) {
            // Kill the server during startup, at a point that varies between runs.
            let mut server = Server::spawn(&program, directory.path(), ports[0], &[]);
            tokio::time::sleep(Duration::from_micros(random.below(40_000))).await;
            server.kill();
        }
        let start = Instant::now();
        let mut servers = start_all();
        restarts += start.elapsed();
        let mut clients = Vec::new();
        for server in &servers {
            clients.push(Client::connect(&server.endpoint()).await.expect("connects"));
        }
        let clients = Vec::from_iter(&clients);
        let client = random.pick(&clients);
        let revision = revision(client).await;
        let events = history(client, model.revision() + 1, revision).await;
        for watcher in &mut watchers {
            let caught_up = watcher.catch_up(random.pick(&clients), revision).await;
            let checked = caught_up.and_then(|()| watcher.check(&events, revision));
            checked.unwrap_or_else(|error| context(error));
        }
        let report = model.check(&events, revision, &recorded);
        total += report.unwrap_or_else(|error| context(error));
        let live = everything(client, revision).await;
        if live != model.live() {
            context(format!("the keys are {live:#?}, not {:#?}", model.live()));
        }
        if round == rounds {
            break;
        }
        let progress = Arc::<Progress>::default();
        progress.compactable.store(revision, Ordering::Relaxed);
        let mut writers = Vec::new();
        for number in 0..WRITERS {
            let writer = Writer::new(format!("{round}/{number}"), random.next());
            let server = &servers[number as usize % servers.len()];
            let client = Client::connect(&server.endpoint()).await.expect("connects");
            writers.push(tokio::spawn(writer.run(client, Arc::clone(&progress))));
        }
        let watching = watchers.into_iter().map(ResumingWatcher::follow);
        let watching = Vec::from_iter(watching.map(tokio::spawn));
        // With several servers, the others keep serving for a while after the first is killed.
        let mut requests = 0;
        while !servers.is_empty() {
            requests += random.between(REQUESTS.0, REQUESTS.1) as u64;
            let enough = async {
                while progress.completed.load(Ordering::Relaxed) < requests {
                    progress.changed.notified().await;
                }
            };
            let done = tokio::time::timeout(TIMEOUT, enough).await;
            done.expect("the writers do their requests in time");
            let victim = random.below(servers.len() as u64) as usize;
            servers.swap_remove(victim).kill();
        }
        recorded = Vec::new();
        for writer in writers {
            let recorder = writer.await.expect("writers do not panic");
            recorded.extend(recorder.recorded);
        }
        watchers = Vec::new();
        for watcher in watching {
            let watcher = watcher.await.expect("watchers do not panic");
            watchers.push(watcher.unwrap_or_else(|error| context(error)));
        }
    }
    support::note(
        "crash",
        &format!(
            "seed {seed}: {} kills, {total:?}, {:.1} s, {:.0} ms to restart",
            rounds as usize * ports.len(),
            begin.elapsed().as_secs_f64(),
            restarts.as_secs_f64() * 1000.0 / (rounds + 1) as f64,
        ),
    );
    assert!(total.revisions > 0, "the writers wrote nothing");
}

/// Returns the names of the servers that serve the keyspace: several if the backend can be shared.
fn server_names() -> &'static [&'static str] {
    match std::env::var("KVTOOL_TEST_STORE").as_deref() {
        Ok("fdb") => &["one", "two"],
        _ => &["default"],
    }
}
