//! Reads all groups of a sharded service, or its snapshot, under the keys that its clients use.
//!
//! Each group is read at one revision, which is fixed when the source is opened. Partitions may
//! move meanwhile, because their keys stay in the history of the old group.

use super::records::{Head, Query, Sink, Values};
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest};
use crate::copy::upstream::tenants::some_of;
use crate::error::Error;
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;
use crate::shard::clusters::Service;
use crate::shard::snapshot::{DirectoryWriter, Piece, Pinned, SavedKeys};
use anyhow::{Context, Result};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// The snapshot of a master with keys of its own, in the directory of its service's snapshot.
pub(crate) const MASTER_SNAPSHOT: &str = "master.db";
/// How long a partition may stay unserved before the read fails. A move pauses it far more briefly.
const CHANGE_PATIENCE: Duration = Duration::from_secs(10);

/// An open sharded service.
pub(crate) struct Groups {
    pub(crate) service: Service,
    pinned: Pinned,
    /// The dialers of the groups that have been read. Each logs in once for all partitions.
    dialers: Mutex<HashMap<String, Arc<Dialer>>>,
}

impl Groups {
    /// Connects to the master at `args`, and fixes the revisions of the groups.
    pub(crate) async fn open(args: &ClientArgs) -> Result<Self> {
        let service = Service::connect(args).await?;
        let pinned = service.router.pin(CHANGE_PATIENCE).await;
        Ok(Self {
            service,
            pinned,
            dialers: Mutex::default(),
        })
    }

    /// Returns the endpoints of the master.
    pub(super) fn name(&self) -> String {
        self.service.master.args().endpoints.join(",")
    }

    /// Sends the keys of the query's range. The head has no revision, since each group has its own.
    pub(super) async fn keys(&self, query: &Query, sink: &mut Sink) -> Result<()> {
        let (start, end) = bounds(&query.range);
        let pieces = self.pinned.pieces(start, end).map_err(Error::from)?;

        sink.start(&Head::default());
        for piece in pieces {
            let sent = self.send_piece(&piece, query, sink).await;
            sent.with_context(|| cannot_read(&piece))?;
        }
        Ok(())
    }

    async fn send_piece(&self, piece: &Piece, query: &Query, sink: &mut Sink) -> Result<()> {
        let request = ScanRequest {
            keys_only: query.values == Values::Omitted,
            limit: query.limit,
            page_keys: query.page_keys,
            ..scan_request(piece)
        };
        let dialer = self.dialer(piece)?;
        let mut scan = Scan::open(&dialer, request).await?;
        while let Some(batch) = scan.next().await? {
            let batch = batch.into_iter().map(Piece::with_user_key).collect();
            sink.send(batch).await?;
        }
        Ok(())
    }

    /// Saves all partitions in a new or empty directory, which the caller then finishes.
    pub(crate) async fn save(&self, path: &Path) -> Result<DirectoryWriter> {
        let router = &self.service.router;
        router.check_no_restore().await.map_err(Error::from)?;
        let pieces = self.pinned.pieces(b"", None).map_err(Error::from)?;
        let configuration = self.pinned.configuration.clone();
        let mut directory = DirectoryWriter::create(path, configuration).map_err(Error::from)?;

        let bar = progress::counted("saving", "partitions");
        bar.set_length(pieces.len() as u64);
        for piece in pieces {
            let saved = self.save_partition(&piece, &mut directory).await;
            saved.with_context(|| format!("cannot save partition {}", piece.partition))?;
            bar.inc(1);
        }
        bar.finish_and_clear();

        Ok(directory)
    }

    async fn save_partition(&self, piece: &Piece, directory: &mut DirectoryWriter) -> Result<()> {
        let dialer = self.dialer(piece)?;
        let mut scan = Scan::open(&dialer, scan_request(piece)).await?;
        let keys = scan.count().await?;

        let file = directory.start(piece.partition, piece.revision, keys);
        let mut file = file.map_err(Error::from)?;
        while let Some(batch) = scan.next().await? {
            for kv in batch {
                file.append(Piece::with_user_key(kv)).map_err(Error::from)?;
            }
        }
        Ok(directory.add(file).map_err(Error::from)?)
    }

    fn dialer(&self, piece: &Piece) -> Result<Arc<Dialer>> {
        let mut dialers = self.dialers.lock();
        if let Some(dialer) = dialers.get(&piece.group) {
            return Ok(dialer.clone());
        }

        let urls = self.pinned.configuration.endpoints(&piece.group);
        let urls = urls.map_err(Error::from)?;
        let dialer = Dialer::new(&self.service.master.args_beside(urls)?)?;
        let dialer = Arc::new(dialer.sharing_logins());
        dialers.insert(piece.group.clone(), dialer.clone());
        Ok(dialer)
    }
}

/// Sends the keys of the query's range from a snapshot. This blocks.
pub(super) fn saved_keys(saved: &SavedKeys, query: &Query, sink: &mut Sink) -> Result<()> {
    let (start, end) = bounds(&query.range);
    sink.start(&Head::default());
    for partition in saved.partitions(start, end) {
        let mut partition = partition.map_err(Error::from)?;
        while let Some((key, value)) = partition.next_pair().map_err(Error::from)? {
            if end.is_some_and(|end| key[..] >= *end) {
                break;
            }
            // The version 0 would stand for a deletion.
            let kv = KeyValue {
                key,
                value,
                version: 1,
                ..KeyValue::default()
            };
            if kv.key[..] >= *start && sink.add(kv) {
                sink.blocking_flush()?;
            }
        }
    }
    sink.blocking_flush()
}

/// Returns the start and the end of a range of etcd's, where a zero byte stands for a missing bound.
fn bounds(KeyRange { start, end }: &KeyRange) -> (&[u8], Option<&[u8]>) {
    let start: &[u8] = if start[..] == [0] { &[] } else { &start[..] };
    (start, Some(&end[..]).filter(|end| *end != [0]))
}

fn scan_request(piece: &Piece) -> ScanRequest {
    ScanRequest {
        range: KeyRange::between(&piece.start, &piece.end),
        revision: piece.revision,
        keys_only: false,
        limit: 0,
        page_keys: PAGE_KEYS_MAX as usize,
    }
}

fn cannot_read(piece: &Piece) -> String {
    let group = some_of(&[&piece.group]);
    format!("cannot read partition {} from {group}", piece.partition)
}
