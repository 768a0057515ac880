//! Saves snapshots to temporary files, for tests.

use super::save::{Part, SnapshotMeta, UNSENT_PARTS_MAX, newest_view, send};
use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::keyspace::Layout;
use crate::store::Store;
use futures_util::{Stream, TryStreamExt};
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::pin::pin;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

/// Writes the parts of a snapshot to an unlinked file in `directory`.
pub(crate) async fn collect(
    parts: impl Stream<Item = Result<Part>>,
    directory: &Path,
) -> Result<File> {
    let mut file = tempfile::tempfile_in(directory).expect("a temporary file");
    let mut parts = pin!(parts);
    while let Some(part) = parts.try_next().await? {
        file.write_all(&part.bytes).expect("free space");
    }
    Ok(file)
}

/// Writes a keyspace and its history to an unlinked file in `directory`.
pub(crate) async fn save(
    store: &Store,
    layout: &Layout,
    meta: &SnapshotMeta,
    directory: &Path,
) -> Result<File> {
    let (view, _) = newest_view(store).await?;
    let (sender, receiver) = mpsc::channel(UNSENT_PARTS_MAX);
    let sending = async move {
        let memory = Reservation::up_to(usize::MAX);
        send(store, layout, view, meta, &sender, memory).await
    };

    let (file, sent) = tokio::join!(collect(ReceiverStream::new(receiver), directory), sending);
    sent.and(file)
}
