//! Finds the resources and keys that fill a database, in one pass over its versions.
//!
//! A version counts as *live* until the next version of its key, or a deletion, turns it into
//! *history*. So the pass remembers the size of each key's live version, and moves those bytes from
//! live to history when it meets that key again. The *writer* of a Kubernetes object is the field
//! manager that has changed it last.

use super::DoctorArgs;
use crate::bolt::Database;
use crate::cli::commands::inspect::prefixes::{Naming, size};
use crate::client::scan::KeyRange;
use crate::client::{Client, ServerKind};
use crate::copy::upstream::proxy::has_same_keys;
use crate::error::Error;
use crate::kubernetes::{self, Decoded};
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;
use crate::source::snapshot::Snapshot;
use crate::source::{Query, Source, Values};
use anyhow::{Result, ensure};
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::hash::BuildHasher;

/// The number of keys whose sizes are remembered. Their table then takes 136 MiB.
const KEYS_MAX: usize = 7_000_000;
/// The number of resources that have a row from their first version on.
const RESOURCES_MAX: usize = 10_000;
/// The writer of a row is sampled whenever the row has grown by the bytes read so far, divided by
/// this. After 640 MB, that is once for every 10 MB.
const SAMPLE_DIVISOR: u64 = 64;
/// How keys other than those of Kubernetes are grouped.
const PREFIXES: Naming = Naming {
    prefix_len: 0,
    depth: 1,
    separator: b'/',
};

#[derive(Default, Serialize)]
pub struct Space {
    pub revision: i64,
    pub live_bytes: u64,
    /// This is `None` on kine, as it is in the rows.
    pub history_bytes: Option<u64>,
    pub resources: Vec<Row>,
    pub keys: Vec<Row>,
    /// For a snapshot, the size of all pages and of those in use.
    #[serde(skip)]
    pub page_bytes: Option<(u64, u64)>,
    /// For a snapshot, an estimate of its size after a defragmentation.
    #[serde(skip)]
    pub packed_bytes: Option<u64>,
    /// The leases of a snapshot.
    #[serde(skip)]
    pub leases: Leases,
}

impl Space {
    /// Marks the history as unknown, after a read of only the live keys.
    fn omit_history(&mut self) {
        self.history_bytes = None;
        for row in self.resources.iter_mut().chain(&mut self.keys) {
            row.history_bytes = None;
        }
    }
}

#[derive(Clone, Copy, Default)]
pub struct Leases {
    pub count: u64,
    /// The pages that they take after a defragmentation.
    pub bytes: u64,
}

impl Leases {
    fn read(database: &Database) -> Result<Self, Error> {
        let mut count = 0;
        let mut packing = Packing::default();
        if let Some(bucket) = database.bucket("lease")? {
            bucket.walk::<Error>(|id, record, _| {
                count += 1;
                packing.add(id.len() + record.len());
                Ok(())
            })?;
        }
        Ok(Self {
            count,
            bytes: packing.total_bytes(),
        })
    }
}

/// Fills pages as etcd's defragmentation does: to 90%, and with at least two records each.
#[derive(Default)]
struct Packing {
    bytes: u64,
    leaf_bytes: u64,
    leaf_records: usize,
}

impl Packing {
    const PAGE_BYTES: u64 = 4096;
    const RECORD_HEADER_BYTES: u64 = 16;
    /// The size of the revision under which a version is stored.
    const REVISION_BYTES: usize = 17;

    /// Adds a record whose key and value have this size together.
    fn add(&mut self, record_bytes: usize) {
        let size = record_bytes as u64 + Self::RECORD_HEADER_BYTES;
        if self.leaf_records >= 2 && self.leaf_bytes + size > Self::PAGE_BYTES * 9 / 10 {
            self.bytes += self.leaf_bytes.next_multiple_of(Self::PAGE_BYTES);
            self.leaf_bytes = 0;
            self.leaf_records = 0;
        }
        self.leaf_bytes += size;
        self.leaf_records += 1;
    }

    fn total_bytes(&self) -> u64 {
        self.bytes + self.leaf_bytes
    }
}

/// A resource or a key. Its texts are escaped.
#[derive(Default, Serialize)]
pub struct Row {
    pub name: String,
    pub live_bytes: u64,
    pub history_bytes: Option<u64>,
    pub writer: Option<String>,
    /// The bytes that the samples attribute to each writer.
    #[serde(skip)]
    pub written: BTreeMap<Option<String>, u64>,
    #[serde(skip)]
    pub sampled_bytes: u64,
}

impl Row {
    fn bytes(&self) -> u64 {
        self.live_bytes + self.history_bytes.unwrap_or_default()
    }

    /// Counts a version that replaces `replaced` live bytes.
    ///
    /// Finding the writer means decoding the value, which is slow. So that happens only for the
    /// first put, and whenever the row has grown by `stride` bytes. All of that growth is then
    /// attributed to the writer of this version.
    fn add(&mut self, kv: &KeyValue, replaced: u64, stride: u64) {
        let total = self.bytes() + size(kv);
        let live = live_size(kv);
        self.live_bytes = (self.live_bytes + live).saturating_sub(replaced);
        self.history_bytes = Some(total - self.live_bytes);
        if live > 0 && (self.written.is_empty() || total - self.sampled_bytes >= stride) {
            *self.written.entry(writer(&kv.value)).or_default() += total - self.sampled_bytes;
            self.sampled_bytes = total;
        }
    }
}

/// Returns the bytes that a version keeps live. A deletion, which has the version 0, keeps none.
fn live_size(kv: &KeyValue) -> u64 {
    if kv.version == 0 { 0 } else { size(kv) }
}

/// Returns the field manager that has changed an object last.
fn writer(value: &[u8]) -> Option<String> {
    let Decoded::Object { object, .. } = kubernetes::decode(value)? else {
        return None;
    };
    let entries = object["metadata"]["managedFields"].as_array()?;
    let last = entries.iter().max_by_key(|entry| entry["time"].as_str())?;
    Some(printable(
        last["manager"].as_str()?.as_bytes(),
        NAME_CHARS_MAX,
    ))
}

/// The bytes of one key so far.
#[derive(Clone, Copy, Default)]
struct KeySizes {
    /// The size of its latest version, or 0 after a deletion.
    live: u32,
    /// The size of all its versions and deletions.
    total: u32,
}

/// The largest rows so far, largest first. A row's total only grows, so none is missed.
struct Ranking {
    rows_max: usize,
    rows: Vec<(Vec<u8>, Row)>,
}

impl Ranking {
    fn new(rows_max: u8) -> Self {
        Self {
            rows_max: rows_max.into(),
            rows: Vec::new(),
        }
    }

    /// Returns the row of `name`, if it is among the largest once it has grown by `added` bytes. A
    /// row that enters the list starts with the live and total bytes that it had before.
    fn row(&mut self, name: &[u8], (live, total): (u64, u64), added: u64) -> Option<&mut Row> {
        self.rows.sort_by_key(|(_, row)| Reverse(row.bytes()));
        if let Some(index) = self.rows.iter().position(|(known, _)| known == name) {
            return Some(&mut self.rows[index].1);
        }

        let smallest = self.rows.get(self.rows_max - 1);
        if smallest.is_some_and(|(_, row)| row.bytes() >= total + added) {
            return None;
        }
        self.rows.truncate(self.rows_max - 1);
        let row = Row {
            live_bytes: live,
            history_bytes: Some(total - live),
            ..Row::default()
        };
        self.rows.push((name.to_vec(), row));
        self.rows.last_mut().map(|(_, row)| row)
    }
}

/// The sums over the versions that have been read so far.
struct Tally<'a> {
    args: &'a DoctorArgs,
    bytes: u64,
    live_bytes: u64,
    /// The sizes of each key, by its hash. The keys themselves would take too much memory.
    sizes: HashMap<u64, KeySizes>,
    resources: BTreeMap<Vec<u8>, Row>,
    /// The live and total bytes of each resource beyond [`RESOURCES_MAX`], by its hash.
    further_sizes: HashMap<u64, (u64, u64)>,
    further_resources: Ranking,
    keys: Ranking,
}

impl Tally<'_> {
    /// Counts a version, or a deletion with the version 0. Those of one key must come in order.
    fn add(&mut self, kv: &KeyValue) {
        self.bytes += size(kv);
        let stride = self.bytes / SAMPLE_DIVISOR;

        let before = self.update_sizes(kv);
        let replaced = u64::from(before.live);
        self.live_bytes = self.live_bytes + live_size(kv) - replaced;
        if let Some(row) = self.row_of_resource(kv, replaced) {
            row.add(kv, replaced, stride);
        }
        let sizes = (replaced, u64::from(before.total));
        if let Some(row) = self.keys.row(&kv.key, sizes, size(kv)) {
            row.add(kv, replaced, stride);
        }
    }

    /// Records a version in the sizes of its key, and returns the sizes before it. A key that the
    /// full table has no space for seems to be new each time.
    fn update_sizes(&mut self, kv: &KeyValue) -> KeySizes {
        let hash = self.sizes.hasher().hash_one(&kv.key);
        let known = self.sizes.get(&hash).copied();
        let before = known.unwrap_or_default();
        if known.is_some() || self.sizes.len() < KEYS_MAX {
            let sizes = KeySizes {
                live: live_size(kv) as u32,
                total: before.total.saturating_add(size(kv) as u32),
            };
            self.sizes.insert(hash, sizes);
        }
        before
    }

    /// Returns the row of a version's Kubernetes resource, or else of the first segment of its key.
    fn row_of_resource(&mut self, kv: &KeyValue, replaced: u64) -> Option<&mut Row> {
        let mut name = match kubernetes::key::resource(&kv.key, &self.args.etcd_prefix) {
            Some((resource, _)) => resource.into_bytes(),
            None => PREFIXES.group(&kv.key).into(),
        };
        name.truncate(NAME_CHARS_MAX);
        if name.is_empty() {
            name = b"(other)".into();
        }
        if self.resources.len() < RESOURCES_MAX || self.resources.contains_key(&name) {
            return Some(self.resources.entry(name).or_default());
        }
        // There are no more resources than keys, and with too many of those the result is void.
        if self.sizes.len() >= KEYS_MAX {
            return None;
        }

        let hash = self.further_sizes.hasher().hash_one(&name);
        let sizes = self.further_sizes.entry(hash).or_default();
        let before @ (live, total) = *sizes;
        *sizes = (
            (live + live_size(kv)).saturating_sub(replaced),
            total + size(kv),
        );
        self.further_resources.row(&name, before, size(kv))
    }

    /// Reads the file in its own order, which needs no index of the keys. This blocks.
    fn read_snapshot(mut self, Snapshot { reader, file, .. }: &Snapshot) -> Result<Space> {
        // With --rev, this is the last revision that counts.
        let last = self
            .args
            .rev
            .map(|revision| reader.resolve(revision))
            .transpose()?;
        let bar = progress::sized("reading");
        bar.set_length(file.metadata()?.len());

        let mut revision = reader.compacted.max(1);
        let mut packing = Packing::default();
        reader.changes::<Error>(|change| {
            let change = change?;
            let mut kv = change.kv;
            let main = change.at.main;
            packing.add(Packing::REVISION_BYTES + prost::Message::encoded_len(&kv));
            // `add` recognizes a deletion by the version 0.
            kv.version = i64::from(!change.is_deletion);
            if last.is_none_or(|last| main <= last) && !kv.key.is_empty() {
                revision = revision.max(main);
                self.add(&kv);
                bar.set_position(self.bytes);
            }
            Ok(())
        })?;

        let mut space = self.finish(revision, reader.database.usage())?;
        space.leases = Leases::read(&reader.database)?;
        space.packed_bytes = Some(packing.total_bytes() + space.leases.bytes);
        Ok(space)
    }

    fn finish(self, revision: i64, page_bytes: Option<(u64, u64)>) -> Result<Space> {
        ensure!(
            self.sizes.len() < KEYS_MAX,
            "there are {KEYS_MAX} keys or more: use `kvtool inspect-keyspace --versions`"
        );

        let largest = |mut rows: Vec<(Vec<u8>, Row)>| {
            rows.sort_by_key(|(_, row)| Reverse(row.bytes()));
            rows.truncate(self.args.top.into());
            Vec::from_iter(rows.into_iter().map(|(name, row)| {
                Row {
                    name: printable(&name, NAME_CHARS_MAX),
                    writer: row
                        .written
                        .iter()
                        .max_by_key(|(_, bytes)| **bytes)
                        .and_then(|(writer, _)| writer.clone()),
                    ..row
                }
            }))
        };

        let resources = self.resources.into_iter();
        Ok(Space {
            revision,
            live_bytes: self.live_bytes,
            history_bytes: Some(self.bytes - self.live_bytes),
            resources: largest(resources.chain(self.further_resources.rows).collect()),
            keys: largest(self.keys.rows),
            page_bytes,
            packed_bytes: None,
            leases: Leases::default(),
        })
    }
}

/// Reads a source. For a running cluster, `client` is connected to a member that responds.
pub async fn read(source: &Source, client: Option<&Client>, args: &DoctorArgs) -> Result<Space> {
    let mut tally = Tally {
        args,
        bytes: 0,
        sizes: HashMap::new(),
        resources: BTreeMap::new(),
        live_bytes: 0,
        further_sizes: HashMap::new(),
        further_resources: Ranking::new(args.top),
        keys: Ranking::new(args.top),
    };
    let query = Query::new(KeyRange::prefix(b""), args.rev, Values::Whole);
    // A request for the status needs no quorum.
    let mut is_kine = false;
    if let Some(client) = client
        && let Ok((status, _)) = client.status().await
    {
        let cluster_id = status.header.unwrap_or_default().cluster_id;
        is_kine = ServerKind::from_cluster_id(cluster_id) == Some(ServerKind::Kine);
    }

    let mut records = match (source, client) {
        (Source::Snapshot(snapshot), _) => return tally.read_snapshot(snapshot),
        // The history of kine cannot be read, so only its live keys are counted.
        _ if is_kine => source.keys(query).await?,
        (_, Some(client)) if client.lacks_kvtool_services().await => {
            let snapshot = Snapshot::download(client).await?;
            ensure!(
                has_same_keys(client, &snapshot.reader).await?,
                "the proxy does not show the keys of the whole database: connect to a member"
            );
            return tally.read_snapshot(&snapshot);
        }
        _ => source.history(query).await?,
    };

    let bar = progress::sized("reading");
    progress::without_length(&bar);
    while let Some(batch) = records.next().await? {
        for kv in &batch {
            tally.add(kv);
        }
        bar.set_position(tally.bytes);
    }

    let mut space = tally.finish(records.head.revision, None)?;
    if is_kine {
        space.omit_history();
    }
    Ok(space)
}
