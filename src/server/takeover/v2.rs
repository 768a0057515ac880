//! Finds signs of keys that were written with etcd's v2 API, which a takeover does not import.
//!
//! Those keys are not in etcd's database. They are in the Raft snapshots next to it, as a tree in
//! JSON, and their latest writes are in the WAL. The branch `/0` of the tree has etcd's own records,
//! and the branch `/1` has the keys.

use bytes::Bytes;
use prost::Message;
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;

/// How a key begins in a Raft snapshot.
const KEY_IN_SNAPSHOT: &[u8] = br#""Path":"/1/"#;
/// How much of a Raft snapshot is searched. Only etcd's own records precede the first key.
const SEARCHED_BYTES: u64 = 1 << 20;

/// The fields of a request of the v2 API that are needed here.
#[derive(Message)]
struct Request {
    #[prost(bytes = "bytes", tag = "2")]
    method: Bytes,
    #[prost(bytes = "bytes", tag = "3")]
    path: Bytes,
}

/// Returns whether the data of a Raft entry sets a key.
pub(super) fn sets_key(entry: Bytes) -> bool {
    Request::decode(entry).is_ok_and(|request| {
        matches!(&request.method[..], b"PUT" | b"POST") && request.path.starts_with(b"/1/")
    })
}

/// Returns whether the newest Raft snapshot in `directory` has a key. A file that cannot be read
/// counts as having none, because a takeover does not need it.
pub(super) fn has_key_in_snapshot(directory: &Path) -> bool {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    // The names of the files are their terms and indexes, with a fixed length.
    let newest = entries
        .map(|entry| entry.path())
        .filter(|path| {
            path.extension()
                .is_some_and(|extension| extension == "snap")
        })
        .max();
    let Some(newest) = newest else {
        return false;
    };

    let mut head = Vec::new();
    let read = File::open(newest).and_then(|file| file.take(SEARCHED_BYTES).read_to_end(&mut head));
    let mut windows = head.windows(KEY_IN_SNAPSHOT.len());
    read.is_ok() && windows.any(|window| window == KEY_IN_SNAPSHOT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_write_below_the_branch_of_keys_counts() {
        for (method, path, expected) in [
            ("PUT", "/1/coreos.com/network/config", true),
            ("POST", "/1/queue", true),
            ("QGET", "/1/queue", false),
            ("PUT", "/0/version", false),
        ] {
            let request = Request {
                method: method.into(),
                path: path.into(),
            };
            let entry = request.encode_to_vec().into();
            assert_eq!(sets_key(entry), expected, "{method} {path}");
        }
    }

    #[test]
    fn only_a_key_in_the_newest_snapshot_counts() {
        let directory = tempfile::tempdir().unwrap();
        assert!(!has_key_in_snapshot(directory.path()));

        for (name, children, expected) in [
            ("1.snap", r#"{"a":{"Path":"/1/a"}}"#, true),
            ("2.snap", "{}", false),
        ] {
            let tree = format!(r#"{{"Path":"/1","Children":{children}}}"#);
            fs::write(directory.path().join(name), tree).unwrap();
            assert_eq!(has_key_in_snapshot(directory.path()), expected);
        }
    }
}
