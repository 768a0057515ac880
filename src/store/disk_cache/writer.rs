//! The thread that writes the entries of the disk cache, and its queue.
//!
//! foyer does not report a failed write, and its flusher can panic on the next one, which would end
//! the process. The writer therefore hands foyer one group of entries at a time, checks that the
//! group was stored, and stops at the first failure. foyer's tasks run on the writer's thread, so
//! they see each group whole and stop with the writer.

use super::directory::FILE_NAME;
use super::{Disk, Key, Options};
use bytes::Bytes;
use foyer::{
    BlockEngineConfig, DeviceBuilder, FileDeviceBuilder, HybridCache, HybridCachePolicy,
    RecoverMode,
};
use std::io;
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

/// Maximum size of the entries that are queued or being written, as they are stored on the disk.
/// foyer has two buffers of the same size.
pub(super) const QUEUE_BYTES: usize = 16 << 20;
/// foyer pads each entry to a multiple of this size.
const PAGE_BYTES: usize = 4096;
/// The size of foyer's entry header, with the lengths of the key and the value.
const HEADER_BYTES: usize = 52;
/// Maximum number of concurrent reads and writes of the file.
const IO_THREADS: usize = 16;
const THREAD_NAME: &str = "disk-cache";

/// The queue of entries to write. Dropping it ends the writer.
#[derive(Debug)]
pub(super) struct Queue {
    entries: mpsc::UnboundedSender<Entry>,
    /// The free space of the queue, in bytes.
    pub(super) room: Arc<Semaphore>,
}

struct Entry {
    key: Key,
    chunk: Bytes,
    /// The entry's share of [`QUEUE_BYTES`], which is freed when the entry is dropped.
    room: OwnedSemaphorePermit,
}

impl Queue {
    /// Queues an entry. Returns `false` if the queue is full or the writer has stopped.
    pub(super) fn push(&self, key: Key, chunk: &[u8]) -> bool {
        let bytes = (HEADER_BYTES + key.len() + chunk.len()).next_multiple_of(PAGE_BYTES);
        let Ok(room) = self.room.clone().try_acquire_many_owned(bytes as u32) else {
            return false;
        };
        // A slice of a request would keep the request's whole buffer alive.
        let chunk = Bytes::copy_from_slice(chunk);
        self.entries.send(Entry { key, chunk, room }).is_ok()
    }
}

/// Starts the writer on the cache's file, which must have been claimed.
pub(super) async fn start(options: Options) -> io::Result<(Arc<Disk>, Queue)> {
    let (entries, receiver) = mpsc::unbounded_channel();
    let (reply, opened) = oneshot::channel();
    let run = move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .max_blocking_threads(IO_THREADS)
            .thread_name(THREAD_NAME)
            .build();
        match runtime {
            Ok(runtime) => runtime.block_on(async {
                let opened = open(options).await.map_err(io::Error::other);
                let disk = opened.as_ref().ok().cloned();
                // The writer runs only if the cache has opened and the caller still waits for it.
                if let (Ok(()), Some(disk)) = (reply.send(opened), disk) {
                    write(&disk, receiver).await;
                }
            }),
            Err(error) => drop(reply.send(Err(error))),
        }
    };

    let thread = std::thread::Builder::new().name(THREAD_NAME.to_owned());
    thread.spawn(run)?;
    let disk = opened.await.map_err(io::Error::other)??;
    let room = Arc::new(Semaphore::new(QUEUE_BYTES));
    Ok((disk, Queue { entries, room }))
}

async fn open(options: Options) -> foyer::Result<Arc<Disk>> {
    let file = FileDeviceBuilder::new(options.directory.join(FILE_NAME));
    let engine = BlockEngineConfig::new(file.with_capacity(options.capacity_bytes).build()?)
        .with_buffer_pool_size(QUEUE_BYTES)
        .with_submit_queue_size_threshold(QUEUE_BYTES);
    let entries = HybridCache::builder()
        .with_policy(HybridCachePolicy::WriteOnInsertion)
        .with_flush_on_close(false)
        // The key cache already holds values in memory, so foyer gets the minimum of one entry.
        .memory(1)
        .with_shards(1)
        .storage()
        .with_engine_config(engine)
        .with_recover_mode(RecoverMode::None);
    Ok(Arc::new(Disk {
        entries: entries.build().await?.into(),
        options,
        stats: Default::default(),
        has_failed: Default::default(),
        overdue_reads: Default::default(),
    }))
}

/// Writes the queued entries until the queue is dropped or the cache fails.
async fn write(disk: &Disk, mut receiver: mpsc::UnboundedReceiver<Entry>) {
    let storage = disk.entries.storage();
    let mut group = Vec::new();
    while !disk.has_failed() && receiver.recv_many(&mut group, usize::MAX).await > 0 {
        for entry in &group {
            disk.entries.insert(entry.key.clone(), entry.chunk.clone());
        }
        storage.wait().await;

        if group.iter().all(|entry| storage.may_contains(&entry.key)) {
            let bytes = group.iter().map(|entry| entry.room.num_permits() as u64);
            disk.stats.written_bytes.add(bytes.sum());
        } else {
            disk.fail("a write failed");
        }
        group.clear();
    }
}
