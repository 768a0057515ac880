//! Tests that compacted data stops counting as in use, and gives its disk space back, on both
//! backends that have a data directory.

use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::mount::Mount;
use crate::support::random::Random;
use crate::support::server::{Server, free_port};
use crate::support::timers::Timers;
use crate::support::wait::eventually;
use bytes::Bytes;
use kvtool::pb::etcdserverpb::*;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use tonic::{Code, Status};

const STORES: [&str; 2] = ["raft", "local"];
const MIB: u64 = 1 << 20;
/// The size of every value.
const VALUE_BYTES: u64 = MIB / 4;

async fn start(store: &str, data: &Path, flags: &[&str]) -> (Server, Client) {
    let port = free_port();
    let mut command = support::kvtool();
    command.args(["serve", "--store", store, "--data-dir"]);
    command.arg(data).args(flags).arg("--listen-client-urls");
    command.arg(format!("http://127.0.0.1:{port}"));
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    assert!(server.wait_for_log("ready to serve client requests"));
    let client = Client::connect(&server.endpoint()).await.expect("connects");
    (server, client)
}

/// Returns a value that cannot be compressed.
fn noise() -> Bytes {
    let mut random = Random::new(1);
    let words = (0..VALUE_BYTES / 8).map(|_| random.next().to_le_bytes());
    Vec::from_iter(words).concat().into()
}

fn key(number: u64) -> Bytes {
    format!("key/{number:06}").into()
}

/// Writes the first `mebibytes` of the keys.
async fn write(client: &mut Client, mebibytes: u64) -> Result<(), Status> {
    let value = noise();
    for number in 0..mebibytes * MIB / VALUE_BYTES {
        let put = put_request(key(number), value.clone());
        client.kv.put(put).await?;
    }
    Ok(())
}

/// Deletes all but the first `mebibytes` of the keys, and compacts all history.
async fn keep(client: &mut Client, mebibytes: u64) {
    let delete = DeleteRangeRequest {
        key: key(mebibytes * MIB / VALUE_BYTES),
        range_end: "key0".into(),
        ..DeleteRangeRequest::default()
    };
    let deleted = client.kv.delete_range(delete).await.expect("deletes");
    let request = CompactionRequest {
        revision: deleted.into_inner().header.expect("a header").revision,
        physical: true,
    };
    client.kv.compact(request).await.expect("compacts");
}

async fn in_use(client: &mut Client) -> u64 {
    let status = client.maintenance.status(StatusRequest {}).await;
    status.expect("a status").into_inner().db_size_in_use as u64
}

/// Returns the disk space of a file or directory. Files may vanish while it is measured.
fn disk_bytes(path: &Path) -> u64 {
    let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    let below: u64 = entries.map(|entry| disk_bytes(&entry.path())).sum();
    below + path.metadata().map_or(0, |it| it.blocks() * 512)
}

#[tokio::test]
async fn quota_counts_only_what_is_retained() {
    for store in STORES {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let quota = format!("--quota-backend-bytes={}", 10 * MIB);
        let (_server, mut client) = start(store, directory.path(), &[&quota]).await;
        for _ in 0..12 {
            write(&mut client, 4).await.expect(store);
            keep(&mut client, 4).await;
        }
        let refused = write(&mut client, 8).await.expect_err(store);
        assert_eq!(refused.code(), Code::ResourceExhausted);
    }
}

#[tokio::test]
async fn idle_server_gives_the_space_of_compacted_data_back() {
    Timers::Real.choose();
    const KEPT: u64 = 8;
    for store in STORES {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let (mut server, mut client) = start(store, directory.path(), &[]).await;
        write(&mut client, 200).await.expect(store);
        keep(&mut client, KEPT).await;
        let retained = KEPT * MIB..(KEPT + 1) * MIB;
        eventually(store, async || {
            retained.contains(&in_use(&mut client).await)
        })
        .await;
        let allowed = (KEPT * 3 / 2 + 128) * MIB;
        let what = format!("the directory of {store} stays too large");
        eventually(&what, async || disk_bytes(directory.path()) <= allowed).await;
        server.kill();
        let (_server, mut client) = start(store, directory.path(), &[]).await;
        let last = RangeRequest {
            key: key(KEPT * MIB / VALUE_BYTES - 1),
            range_end: "key0".into(),
            ..RangeRequest::default()
        };
        let found = client.kv.range(last).await.expect(store).into_inner().kvs;
        assert!(found.len() == 1 && found[0].value == noise(), "{store}");
    }
}

#[tokio::test]
async fn deleting_and_compacting_gets_a_server_out_of_a_full_disk() {
    for store in STORES {
        let Some(mount) = Mount::new("recovery from a full disk", "size=640m") else {
            return;
        };
        let (_server, mut client) = start(store, &mount.data(), &[]).await;
        // The server checks the free space once a second, so the disk must not fill too fast.
        write(&mut client, 120).await.expect(store);
        let disk = rustix::fs::statvfs(mount.data()).expect("has statistics");
        let filler = vec![0; (disk.f_bavail * disk.f_frsize - 140 * MIB) as usize];
        std::fs::write(mount.data().with_file_name("filler"), filler).expect("writes");
        eventually(store, async || write(&mut client, 1).await.is_err()).await;
        let refused = write(&mut client, 1).await.expect_err(store);
        assert_eq!(refused.code(), Code::ResourceExhausted);
        keep(&mut client, 4).await;
        eventually(store, async || write(&mut client, 1).await.is_ok()).await;
    }
}

/// Sizes another file on the disk so that `mebibytes` stay free.
fn leave_free(mount: &Mount, mebibytes: u64) {
    let path = mount.data().with_file_name("filler");
    let mut file = std::fs::File::options();
    let file = file.create(true).append(true).open(path).expect("opens");
    let disk = rustix::fs::statvfs(mount.data()).expect("has statistics");
    let filled = file.metadata().expect("has a size").len();
    let size = filled + disk.f_bavail * disk.f_frsize - mebibytes * MIB;

    file.set_len(size).expect("resizes");
    let flags = rustix::fs::FallocateFlags::empty();
    rustix::fs::fallocate(&file, flags, 0, size).expect("allocates");
}

async fn takes_puts(client: &mut Client) -> bool {
    client.kv.put(put_request("small", "1")).await.is_ok()
}

#[tokio::test]
async fn puts_resume_with_the_free_space_that_a_restart_would_accept() {
    let Some(mount) = Mount::new("a disk just above its reserve", "size=400m") else {
        return;
    };
    let (_server, mut client) = start("raft", &mount.data(), &[]).await;
    leave_free(&mount, 90);
    eventually("a full disk", async || !takes_puts(&mut client).await).await;
    leave_free(&mount, 115);
    eventually("a put", async || takes_puts(&mut client).await).await;
}

/// Runs a command of the toolkit, and returns its exit code and all that it has printed.
fn run(server: &Server, words: &str) -> (Option<i32>, String) {
    let mut command = support::kvtool();
    command.args(words.split(' ')).arg("--endpoints");
    let output = command.arg(server.endpoint()).output().expect("runs");
    let printed = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), printed.expect("is text"))
}

#[tokio::test]
async fn alarm_of_a_full_disk_is_not_reported_as_cleared() {
    let Some(mount) = Mount::new("the alarm of a full disk", "size=400m") else {
        return;
    };
    let (server, mut client) = start("raft", &mount.data(), &[]).await;
    leave_free(&mount, 90);
    eventually("a full disk", async || !takes_puts(&mut client).await).await;

    for words in ["alarm disarm", "defrag"] {
        let (code, printed) = run(&server, words);
        assert_eq!(code, Some(4), "{printed}");
        assert!(printed.contains("too little free disk space"), "{printed}");
        assert!(!printed.contains("alarm:NOSPACE") && !printed.contains("cleared"));
    }

    leave_free(&mount, 115);
    let (code, printed) = run(&server, "defrag");
    assert_eq!(code, Some(0), "{printed}");
    assert!(takes_puts(&mut client).await);
}

#[tokio::test]
async fn doctor_proposes_a_compaction_only_if_history_fills_the_disk() {
    let Some(mount) = Mount::new("history on a full disk", "size=640m") else {
        return;
    };
    let quota = "--quota-backend-bytes=8GiB";
    let (server, mut client) = start("raft", &mount.data(), &[quota]).await;
    for (rounds, remedy) in [(1, "Enlarge that disk"), (20, "kvtool compact")] {
        for _ in 0..rounds {
            write(&mut client, 4).await.expect("has space");
        }
        leave_free(&mount, 70);
        eventually("a full disk", async || !takes_puts(&mut client).await).await;

        let (_, printed) = run(&server, "doctor --interval=1s");
        assert!(printed.contains("nospace:"), "{printed}");
        assert!(printed.contains(remedy), "{printed}");

        std::fs::remove_file(mount.data().with_file_name("filler")).expect("removes");
        eventually("a put", async || takes_puts(&mut client).await).await;
    }
}
