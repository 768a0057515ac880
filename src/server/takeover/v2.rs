//! Finds the keys of etcd's v2 API, which a takeover would lose.
//!
//! Those keys are not in etcd's database. They are in the Raft snapshots next to it, as a tree in
//! JSON, and their latest writes are in the WAL. The branch `/0` of the tree has etcd's own records,
//! and the branch `/1` has the keys.
//!
//! The WAL does not show whether a request has succeeded. A key therefore counts unless it has
//! certainly expired or been deleted, and an unconditional deletion always removes it.

use super::RAFT_SNAPSHOTS;
use super::verify::{numbered_files, read_snap_file};
use super::wal::Entry;
use crate::advice::{Advice, Explanation, Procedure};
use crate::copy::upstream::tenants::some_of;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use prost::Message;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The branch of the tree that has the keys.
const BRANCH: &str = "/1";

/// The expiry of each key, which is `None` if it has no TTL.
type Keys = BTreeMap<String, Option<SystemTime>>;

/// The fields of a request of the v2 API that are needed here.
#[derive(Message)]
struct Request {
    #[prost(string, tag = "2")]
    method: String,
    #[prost(bytes = "bytes", tag = "3")]
    path: Bytes,
    #[prost(bool, tag = "5")]
    is_directory: bool,
    #[prost(bytes = "bytes", tag = "6")]
    previous_value: Bytes,
    #[prost(uint64, tag = "7")]
    previous_index: u64,
    /// In Unix nanoseconds, or 0 without a TTL.
    #[prost(uint64, tag = "9")]
    expiry_ns: u64,
    #[prost(bool, tag = "12")]
    is_recursive: bool,
}

/// A request in the WAL that changes keys.
#[derive(Debug)]
pub(super) struct Write {
    index: u64,
    key: String,
    change: Change,
}

#[derive(Debug)]
enum Change {
    Set { expiry: Option<SystemTime> },
    Delete { is_recursive: bool },
}

impl Write {
    /// Returns `None` unless `entry` may set a key, or certainly deletes one.
    pub(super) fn of(entry: &Entry) -> Option<Self> {
        let request = Request::decode(entry.data.clone()).ok()?;
        let key = key_of(&String::from_utf8_lossy(&request.path))?;

        let expiry = UNIX_EPOCH + Duration::from_nanos(request.expiry_ns);
        let expiry = (request.expiry_ns > 0).then_some(expiry);
        let is_conditional = !request.previous_value.is_empty() || request.previous_index > 0;
        let is_recursive = request.is_recursive;
        let (key, change) = match request.method.as_str() {
            "PUT" if !request.is_directory => (key, Change::Set { expiry }),
            // etcd names the new key in that directory, so only the directory is known.
            "POST" => (key + "/", Change::Set { expiry }),
            "DELETE" if !is_conditional => (key, Change::Delete { is_recursive }),
            _ => return None,
        };
        Some(Self {
            index: entry.index,
            key,
            change,
        })
    }

    fn apply(&self, keys: &mut Keys) {
        match self.change {
            Change::Set { expiry } => {
                // The request may have failed, so the later expiry counts.
                let known = keys.entry(self.key.clone()).or_insert(expiry);
                *known = known.zip(expiry).map(|(known, new)| known.max(new));
            }
            Change::Delete { is_recursive } => {
                keys.remove(&self.key);
                if is_recursive {
                    // The character after the slash is the zero.
                    let below = format!("{}/", self.key)..format!("{}0", self.key);
                    keys.extract_if(below, |_, _| true).for_each(drop);
                }
            }
        }
    }
}

/// Returns the key that clients know for a path in the tree, unless that is in another branch.
fn key_of(path: &str) -> Option<String> {
    let key = path.strip_prefix(BRANCH)?;
    (key.is_empty() || key.starts_with('/')).then(|| key.to_owned())
}

/// The field of a Raft snapshot that holds the tree.
#[derive(Message)]
struct RaftSnapshot {
    #[prost(bytes = "bytes", tag = "1")]
    tree: Bytes,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Tree {
    root: Node,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Node {
    path: String,
    /// In RFC 3339. A node without a TTL has a time in the year 1.
    #[serde(default)]
    expire_time: String,
    /// `None` for a key.
    children: Option<BTreeMap<String, Node>>,
}

impl Node {
    fn add_to(&self, keys: &mut Keys) {
        if let Some(children) = &self.children {
            children.values().for_each(|child| child.add_to(keys));
        } else if let Some(key) = key_of(&self.path) {
            keys.insert(key, humantime::parse_rfc3339(&self.expire_time).ok());
        }
    }
}

/// Returns the index and the keys of the newest Raft snapshot in `directory`. As in etcd, a file that
/// is corrupt is skipped.
fn read_snapshot(directory: &Path) -> Result<(u64, Keys)> {
    let mut keys = Keys::new();
    for file in numbered_files(directory, "snap")?.iter().rev() {
        let Some(data) = read_snap_file(&file.path)? else {
            continue;
        };
        let tree = RaftSnapshot::decode(data)?.tree;
        if !tree.is_empty() {
            let tree: Tree = serde_json::from_slice(&tree)?;
            tree.root.add_to(&mut keys);
        }
        return Ok((file.index, keys));
    }
    Ok((0, keys))
}

/// Returns the keys that may be live at `now`, after the `writes` to those of a snapshot.
fn live_keys<'a>(
    mut keys: Keys,
    writes: impl IntoIterator<Item = &'a Write>,
    now: SystemTime,
) -> Vec<String> {
    for write in writes {
        write.apply(&mut keys);
    }
    keys.retain(|_, expiry| expiry.is_none_or(|expiry| expiry > now));
    keys.into_keys().collect()
}

/// Fails if the etcd in `data_dir`, whose WAL has `writes`, has keys of the v2 API.
pub(super) fn check_no_keys(data_dir: &Path, writes: &[Write]) -> Result<()> {
    let snapshot = read_snapshot(&data_dir.join(RAFT_SNAPSHOTS));
    let (index, keys) = snapshot.context("cannot read its newest Raft snapshot")?;
    let later_writes = writes.iter().filter(|write| write.index > index);
    let keys = live_keys(keys, later_writes, SystemTime::now());
    if keys.is_empty() {
        return Ok(());
    }

    let delete = Procedure::new("Once their clients use the v3 API")
        .step("start etcd again, with --enable-v2")
        .step("delete those keys with `ETCDCTL_API=2 etcdctl rm --recursive`")
        .step("stop etcd, and start kvtool");
    let advice = Advice::new(format!(
        "it has keys of the v2 API, which kvtool cannot serve: {}",
        some_of(&keys)
    ))
    .note("Nothing was changed")
    .offer(delete);
    bail!(Explanation::from(advice))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn request(method: &str, path: &'static str) -> Request {
        Request {
            method: method.to_owned(),
            path: path.into(),
            ..Request::default()
        }
    }

    #[test]
    fn a_key_counts_until_it_is_certainly_gone() {
        let requests = [
            request("PUT", "/0/version"),
            request("QGET", "/1/read"),
            request("PUT", "/1/deleted"),
            request("DELETE", "/1/deleted"),
            request("POST", "/1/tree/queue"),
            request("PUT", "/1/tree-top"),
            Request {
                is_recursive: true,
                ..request("DELETE", "/1/tree")
            },
            Request {
                expiry_ns: 1,
                ..request("PUT", "/1/expired")
            },
            request("PUT", "/1/lock"),
            Request {
                previous_index: 7,
                ..request("DELETE", "/1/lock")
            },
        ];
        let entries = requests.map(|request| Entry {
            data: request.encode_to_vec().into(),
            ..Entry::default()
        });
        let writes = Vec::from_iter(entries.iter().filter_map(Write::of));
        let live = live_keys(Keys::new(), &writes, SystemTime::now());
        assert_eq!(live, ["/lock", "/tree-top"]);
    }
}
