//! Tests of unusable data directories: the server prints one error and exits with a failure, and no
//! data is lost.

use crate::support;
use crate::support::client::{Client, get};
use crate::support::keyspace::put_request;
use crate::support::mount::Mount;
use crate::support::random::Random;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::*;
use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};
use tonic::{Code, Status};

/// Number of keys written before the fault, which must all survive it.
const KEYS: usize = 60;

/// Value sizes. The larger ones trigger key-value separation.
const VALUE_BYTES: [usize; 3] = [10, 3_000, 100_000];

/// Free space left on a disk that is about to fill up.
const SPARE_BYTES: u64 = 4 << 20;

/// Returns whether the backend has a data directory, and prints a `SKIP` line if not.
fn has_directory(test: &str) -> bool {
    let is_shared = std::env::var("KVTOOL_TEST_STORE").as_deref() == Ok("fdb");
    if is_shared {
        support::skip(
            test,
            "there is no data directory with KVTOOL_TEST_STORE=fdb",
        );
    }
    !is_shared
}

fn key(number: usize) -> String {
    format!("key/{number:05}")
}

fn value(number: usize) -> Vec<u8> {
    let length = VALUE_BYTES[number % VALUE_BYTES.len()];
    let mut random = Random::new(number as u64);
    let words = std::iter::repeat_with(|| random.next().to_le_bytes());
    words.flatten().take(length).collect()
}

async fn put(client: &mut Client, number: usize) -> Result<(), Status> {
    let request = put_request(key(number), value(number));
    let put = tokio::time::timeout(TIMEOUT, client.kv.put(request));
    let put = put
        .await
        .map_err(|_| Status::deadline_exceeded("no response"))?;
    put.map(|_| ())
}

/// Reads all keys and returns their number. Panics if a key or value is wrong.
async fn read_all(endpoint: &str) -> Result<usize, Status> {
    let client = Client::connect(endpoint).await;
    let mut client = client.map_err(|error| Status::unavailable(error.to_string()))?;
    let request = RangeRequest {
        key: "key/".into(),
        range_end: "key0".into(),
        ..RangeRequest::default()
    };
    let response = client.kv.range(request).await?.into_inner();
    for (number, kv) in response.kvs.iter().enumerate() {
        assert_eq!(kv.key, key(number));
        assert!(
            kv.value == value(number),
            "{} has a wrong value",
            key(number)
        );
    }
    Ok(response.kvs.len())
}

/// Starts a server in `directory`, writes `KEYS` keys and stops it.
async fn fill(directory: &Path) {
    let mut server = Server::start(&Program::Kvtool, directory, &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    for number in 0..KEYS {
        put(&mut client, number).await.expect("puts");
    }
    let status = server.terminate();
    assert!(status.success(), "{status}: {}", server.log());
}

/// Waits for a server to exit with a failure, and returns its error message.
pub(super) fn refused(server: &mut Server) -> String {
    let status = server.wait_exit();
    let log = server.log();
    assert!(!status.success(), "the server exited successfully: {log}");
    assert!(!log.contains("panicked"), "{log}");
    let errors = log.lines().filter_map(|line| line.strip_prefix("kvtool: "));
    let errors = Vec::from_iter(errors);
    assert_eq!(errors.len(), 1, "expected exactly one error message: {log}");
    errors[0].to_owned()
}

fn start_refused(directory: &Path) -> String {
    refused(&mut Server::spawn(
        &Program::Kvtool,
        directory,
        free_port(),
        &[],
    ))
}

async fn assert_intact(directory: &Path) {
    let server = Server::start(&Program::Kvtool, directory, &[]);
    assert_eq!(read_all(&server.endpoint()).await.expect("reads"), KEYS);
}

/// Returns every file under `directory` with its content.
pub(super) fn files(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in std::fs::read_dir(directory).expect("lists") {
        let path = entry.expect("lists").path();
        if path.is_dir() {
            found.extend(files(&path));
        } else {
            let content = std::fs::read(&path).expect("reads");
            found.insert(path, content);
        }
    }
    found
}

/// Returns the length of a file without its trailing zeros. Journals end in a sparse region.
fn written_bytes(content: &[u8]) -> usize {
    let last = content.iter().rposition(|byte| *byte != 0);
    last.map_or(1, |last| last + 1)
}

/// Restores a directory to the given files.
fn restore(directory: &Path, whole: &BTreeMap<PathBuf, Vec<u8>>) {
    for path in files(directory).into_keys() {
        std::fs::remove_file(path).expect("removes");
    }
    for (path, content) in whole {
        std::fs::create_dir_all(path.parent().expect("in a directory")).expect("makes");
        let mut file = std::fs::File::create(path).expect("creates");
        let written = written_bytes(content).min(content.len());
        file.write_all(&content[..written]).expect("writes");
        file.set_len(content.len() as u64).expect("sets its length");
    }
}

#[tokio::test]
async fn second_process_is_refused_and_the_first_keeps_serving() {
    if !has_directory("crash disk second process") {
        return;
    }
    let directory = tempfile::tempdir().expect("a temporary directory");
    let server = Server::start(&Program::Kvtool, directory.path(), &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    put(&mut client, 0).await.expect("puts");
    let message = start_refused(directory.path());
    assert!(
        message.contains("another kvtool process is using"),
        "{message}"
    );
    put(&mut client, 1).await.expect("puts");
    assert_eq!(read_all(&server.endpoint()).await.expect("reads"), 2);
}

#[tokio::test]
async fn a_newer_format_is_refused_and_not_touched() {
    if !has_directory("crash disk newer format") {
        return;
    }
    let directory = tempfile::tempdir().expect("a temporary directory");
    fill(directory.path()).await;
    let format = directory.path().join("FORMAT");
    let ours = std::fs::read_to_string(&format).expect("reads");
    std::fs::write(&format, "kvtool data format 999\n").expect("writes");
    let before = files(directory.path());
    let message = start_refused(directory.path());
    assert!(message.contains("use a newer kvtool"), "{message}");
    assert!(files(directory.path()) == before, "the directory changed");
    std::fs::write(&format, ours).expect("writes");
    assert_intact(directory.path()).await;
}

/// After one byte of any file is corrupted, startup fails, a read fails, or all data is intact.
#[tokio::test]
async fn corrupt_file_never_causes_a_wrong_response() {
    if !has_directory("crash disk damaged file") {
        return;
    }
    let directory = tempfile::tempdir().expect("a temporary directory");
    fill(directory.path()).await;
    let whole = files(directory.path());
    let mut outcomes = BTreeMap::<_, usize>::new();
    for (path, content) in &whole {
        if content.is_empty() {
            continue;
        }
        restore(directory.path(), &whole);
        let mut random = Random::new(content.len() as u64);
        let at = random.below(written_bytes(content) as u64) as usize;
        let mut damaged = content.clone();
        damaged[at] ^= 0x40;
        std::fs::write(path, &damaged).expect("writes");
        let mut server = Server::spawn(&Program::Kvtool, directory.path(), free_port(), &[]);
        let read = if server.ready() {
            read_all(&server.endpoint()).await
        } else {
            Err(Status::unavailable("it does not start"))
        };
        let outcome = match read {
            Ok(count) => {
                assert_eq!(count, KEYS, "byte {at} of {} is damaged", path.display());
                "nothing is lost"
            }
            // An unreachable server must have exited with an error message.
            Err(status) if status.code() == Code::Unavailable => {
                refused(&mut server);
                "the server refuses to run"
            }
            Err(status) => {
                assert!(!server.log().contains("panicked"), "{status}");
                "reads are refused"
            }
        };
        *outcomes.entry(outcome).or_default() += 1;
    }
    support::note("crash disk", &format!("one damaged byte: {outcomes:?}"));
}

#[tokio::test]
async fn a_read_only_disk_is_refused() {
    if !has_directory("crash disk read-only") {
        return;
    }
    let Some(mount) = Mount::new("crash disk read-only", "size=256m") else {
        return;
    };
    fill(&mount.data()).await;
    mount.remount("ro");
    let message = start_refused(&mount.data());
    assert!(message.contains("read-only"), "{message}");
    mount.remount("rw");
    assert_intact(&mount.data()).await;
}

/// A standalone server keeps serving requests that need no space.
#[tokio::test]
async fn nearly_full_disk_rejects_writes() {
    if !has_directory("crash disk nearly full") {
        return;
    }
    let Some(mount) = Mount::new("crash disk nearly full", "size=256m") else {
        return;
    };
    let server = Server::start(&Program::Kvtool, &mount.data(), &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    for number in 0..KEYS {
        put(&mut client, number).await.expect("puts");
    }
    let status = client.maintenance.status(StatusRequest {}).await;
    let status = status.expect("a status").into_inner();
    // The quota is three quarters of the disk.
    assert!(
        (160 << 20..=193 << 20).contains(&status.db_size_quota),
        "{status:?}"
    );
    let filler = mount.fill(24 << 20);
    let refusal = loop {
        if let Err(status) = put(&mut client, 0).await {
            break status;
        }
    };
    assert_eq!(refusal.code(), Code::ResourceExhausted, "{refusal}");
    assert_eq!(read_all(&server.endpoint()).await.expect("reads"), KEYS);
    assert_eq!(passing_checks(&server, &mut client).await, [false; 3]);
    let liveness = "/health?exclude=NOSPACE&serializable=true";
    assert!(is_ok(&server, liveness).await, "a restart would not help");
    let mut compact = support::kvtool();
    compact.args([
        "compact",
        "--keep-last=0",
        "--endpoints",
        &server.endpoint(),
    ]);
    let compacted = compact.output().expect("runs");
    let advises_defrag = String::from_utf8_lossy(&compacted.stderr).contains("defrag");
    assert!(
        compacted.status.success() && !advises_defrag,
        "{compacted:?}"
    );

    std::fs::remove_file(filler).expect("removes");
    let taken = async { while put(&mut client, 0).await.is_err() {} };
    let taken = tokio::time::timeout(TIMEOUT, taken).await;
    taken.expect("writes succeed once space is freed");
    assert_eq!(passing_checks(&server, &mut client).await, [true; 3]);
}

async fn is_ok(server: &Server, path: &str) -> bool {
    get(server.port(), path).await.starts_with("HTTP/1.1 200")
}

/// Returns whether `status --check` and `/health` succeed, and whether the list of alarms is empty.
async fn passing_checks(server: &Server, client: &mut Client) -> [bool; 3] {
    let mut check = crate::support::kvtool();
    check.args(["status", "--check", "--endpoints", &server.endpoint()]);
    let alarms = client.maintenance.alarm(AlarmRequest::default()).await;
    [
        check.output().expect("runs").status.success(),
        is_ok(server, "/health").await,
        alarms.expect("lists").into_inner().alarms.is_empty(),
    ]
}

#[tokio::test]
async fn a_full_disk_loses_nothing_acknowledged() {
    if !has_directory("crash disk full") {
        return;
    }
    let Some(mount) = Mount::new("crash disk full", "size=192m") else {
        return;
    };
    let mut server = Server::start(&Program::Kvtool, &mount.data(), &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    put(&mut client, 0).await.expect("puts");
    let filler = mount.fill(SPARE_BYTES);
    let mut acknowledged = 1;
    let refusal = loop {
        match put(&mut client, acknowledged).await {
            Ok(()) => acknowledged += 1,
            Err(status) => break status,
        }
    };
    // The server may have noticed the low disk space before a write failed.
    match refusal.code() {
        Code::ResourceExhausted => server.kill(),
        _ => {
            let message = refused(&mut server);
            assert!(message.contains("is full"), "{message} ({refusal})");
        }
    }
    std::fs::remove_file(filler).expect("removes");
    let server = Server::start(&Program::Kvtool, &mount.data(), &[]);
    let found = read_all(&server.endpoint()).await.expect("reads");
    // The failed put may have reached the disk, but no earlier one may be missing.
    assert!(
        (acknowledged..=acknowledged + 1).contains(&found),
        "{acknowledged} were acknowledged, {found} are there"
    );
}
