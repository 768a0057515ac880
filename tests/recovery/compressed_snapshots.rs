//! Tests that snapshots are read in the forms in which backup jobs keep them.
#![allow(clippy::unwrap_used)]

use crate::recovery::snapshots::fill;
use crate::support;
use crate::support::mount::Mount;
use crate::support::server::{Program, Server};
use flate2::{Compression, write::GzEncoder};
use std::fs;
use std::io::{Cursor, Write};
use std::path::Path;
use zip::{ZipWriter, write::SimpleFileOptions};

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// Compresses as `zstd --long=31` does in a pipe.
fn with_largest_window(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = zstd::Encoder::new(Vec::new(), 1).unwrap();
    encoder.window_log(31).unwrap();
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn zip(files: &[&[u8]]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (number, bytes) in files.iter().enumerate() {
        let name = format!("backup/{number}");
        archive
            .start_file(name, SimpleFileOptions::default())
            .unwrap();
        archive.write_all(bytes).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

/// Runs `kvtool snapshot` in `directory`, which is also its temporary directory. Returns the exit
/// code and the output.
fn snapshot(directory: &Path, args: &[&str]) -> (Option<i32>, String) {
    let mut command = support::kvtool();
    command.current_dir(directory).env("TMPDIR", directory);
    let output = command.arg("snapshot").args(args).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), text.unwrap())
}

#[tokio::test]
async fn compressed_snapshots_are_read_and_bad_ones_are_explained() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let server = Server::start(&Program::Kvtool, &path.join("server"), &[]);
    fill(&server.endpoint()).await;
    snapshot(path, &["save", "plain", "--endpoints", &server.endpoint()]);
    let plain = fs::read(path.join("plain")).unwrap();
    let read = |name: &str| {
        let data = format!("--data-dir={name}.data");
        let restore = ["restore", name, &data, "--bump-revision=0"];
        [&["status", name][..], &restore].map(|args| snapshot(path, args))
    };
    let expected = read("plain");
    assert!(expected.iter().all(|(code, _)| *code == Some(0)));

    let zstd = zstd::encode_all(&plain[..], 1).unwrap();
    let (front, back) = plain.split_at(plain.len() / 2);
    let skippable = [0x50, 0x2a, 0x4d, 0x18, 0, 0, 0, 0];
    for (name, bytes) in [
        ("gzip", [gzip(front), gzip(back)].concat()),
        ("zstd", zstd.clone()),
        ("pzstd", [&skippable[..], &zstd].concat()),
        ("long zstd", with_largest_window(&plain)),
        ("zip", zip(&[b"settings", &plain])),
    ] {
        fs::write(path.join(name), &bytes).unwrap();
        assert_eq!(read(name), expected, "{name}");
    }
    for (bytes, cause) in [
        (zstd[..zstd.len() - 1].to_vec(), "cannot unpack it"),
        ([gzip(&plain), vec![0; 100]].concat(), "cannot unpack it"),
        (gzip(&[1; 5000]), "corrupt or not a snapshot"),
        (gzip(&[front, &[1], &back[1..]].concat()), "its hash"),
    ] {
        fs::write(path.join("bad"), bytes).unwrap();
        for (code, text) in read("bad") {
            assert!(code == Some(5) && text.contains(cause), "{cause}: {text}");
        }
        assert!(!path.join("bad.data").exists());
    }
    let tar = [&[b'a'; 257][..], b"ustar", &[0; 762], &plain].concat();
    for (bytes, cause) in [
        (gzip(b"text"), "it is text"),
        (gzip(&zstd), "compressed twice"),
        (gzip(&tar), "a tar archive"),
        (zip(&[&plain, &plain]), "holds 2 snapshots"),
        (b"\xfd7zXZ\0\0\x04".to_vec(), "xz -dc"),
        (b"Salted__\x01\x02".to_vec(), "openssl enc"),
        (b"SQLite format 3\0\x10".to_vec(), "kine"),
    ] {
        fs::write(path.join("other"), bytes).unwrap();
        for (code, text) in read("other") {
            assert!(code == Some(2) && text.contains(cause), "{cause}: {text}");
            assert!(!text.contains("corrupt"), "{text}");
        }
    }
    if let Some(mount) = Mount::new("a small temporary directory", "size=256k") {
        fs::create_dir_all(mount.data()).unwrap();
        let file = path.join("zstd");
        let (code, text) = snapshot(&mount.data(), &["status", file.to_str().unwrap()]);
        assert!(code == Some(1) && text.contains("set TMPDIR"), "{text}");
    }
}
