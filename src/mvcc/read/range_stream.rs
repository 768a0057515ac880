//! Streams a range response in chunks, using constant memory.
//!
//! One task reads pages from the cursor and cuts them into chunks. It starts a task to encode each
//! chunk, and puts that task's future into a short channel, which keeps the chunks in order. When
//! the client reads slowly, the channel fills up and the reading stops.

use super::Selection;
use super::encoding;
use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::keyspace::Value;
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::offload::Threads;
use crate::mvcc::read::{self, Cursor};
use crate::pb::etcdserverpb::range_request::SortTarget;
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse, ResponseHeader};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, Stream, stream};
use prost::Message;
use std::time::Duration;
use std::vec;
use tokio::sync::mpsc;
use tokio::time::Instant;

/// Bytes of keys and values after which a chunk is sent.
const CHUNK_BYTES: usize = 256 * 1024;
/// The memory of a stream: a page of keys, the blobs that are loaded ahead, and a few chunks.
pub const STREAM_BYTES: usize = 6 << 20;
/// Number of chunks that are encoded ahead of the client, each by a task of its own.
const CHUNKS_AHEAD: usize = 4;
/// How long a view is kept while the client reads nothing. An on-disk store cannot delete data that
/// an open view can see.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a view is kept while the client reads slowly.
const VIEW_AGE_MAX: Duration = Duration::from_secs(60);

/// The result of the task that encodes a chunk.
type Encoding = BoxFuture<'static, Result<Bytes>>;

/// The chunks of one range response. The last chunk carries the header, `more` and the count.
///
/// As in etcd, a sort target without a sort order sorts each chunk separately. A request with an
/// explicit order is rejected, because a stream cannot be sorted as a whole.
pub struct RangeChunks {
    cursor: Cursor<'static>,
    request: RangeRequest,
    /// Whether values are read only for sorting and must be removed from the response.
    drops_values: bool,
    header: ResponseHeader,
    /// The items of the current page that belong to no chunk yet.
    page: vec::IntoIter<Item>,
    /// The number of keys in the chunks so far.
    sent: i64,
}

impl RangeChunks {
    /// Creates the chunk source without reading anything.
    pub fn new(cursor: Cursor<'static>, mut request: RangeRequest, header: ResponseHeader) -> Self {
        let drops_values = request.keys_only && request.sort_target() == SortTarget::Value;
        if drops_values {
            request.keys_only = false;
        }
        Self {
            cursor,
            request,
            drops_values,
            header,
            page: vec::IntoIter::default(),
            sent: 0,
        }
    }

    /// Returns the chunks as a stream of encoded `RangeResponse` messages. A task on `threads`
    /// reads their items, so that it can release the view while the client is not polling. That
    /// task holds `memory`.
    pub fn into_stream(
        self,
        threads: &Threads,
        memory: Reservation,
    ) -> impl Stream<Item = Result<Bytes>> + Send + use<> {
        let (chunks, receiver) = mpsc::channel::<Encoding>(CHUNKS_AHEAD);
        threads.spawn(async move {
            let _memory = memory;
            tokio::select! {
                () = self.send(&chunks) => {}
                // The client disconnected.
                () = chunks.closed() => {}
            }
            // The chunks in the channel still take memory. Keep the reservation until the client
            // has taken all but one, which is when the other slots can be reserved.
            let _ = chunks.reserve_many(CHUNKS_AHEAD - 1).await;
        });

        // The box keeps the stream `Unpin`.
        Box::pin(stream::try_unfold(receiver, |mut receiver| async move {
            match receiver.recv().await {
                Some(encoding) => encoding.await.map(|chunk| Some((chunk, receiver))),
                None => Ok(None),
            }
        }))
    }

    /// Reads the chunks and passes each to a task that encodes it, until the last one or an error.
    async fn send(mut self, chunks: &mpsc::Sender<Encoding>) {
        let mut held_since = Instant::now();
        // How much of the channel must be free before the next chunk is read.
        let mut free_slots = 1;
        loop {
            if held_since.elapsed() >= VIEW_AGE_MAX {
                self.cursor.release_view();
                held_since = Instant::now();
            }

            let reserve = || chunks.reserve_many(free_slots);
            let permits = match tokio::time::timeout(IDLE_TIMEOUT, reserve()).await {
                Ok(permits) => permits,
                Err(_elapsed) => {
                    self.cursor.release_view();
                    reserve().await
                }
            };
            let Some(permit) = permits.ok().and_then(|mut permits| permits.next()) else {
                return;
            };

            let Selection { items, response } = match self.next().await {
                Ok(chunk) => chunk,
                Err(error) => return permit.send(async { Err(error) }.boxed()),
            };
            let is_last = response.header.is_some();
            // A single value can be many times the usual size of a chunk, and a channel full of
            // those would exceed `STREAM_BYTES`. After one, wait until the channel is empty.
            let is_large = items
                .iter()
                .any(|item| encoding::item_len(item) > CHUNK_BYTES);
            free_slots = if is_large { CHUNKS_AHEAD } else { 1 };

            let work = async move { encoding::encode(&items, response) };
            permit.send(Threads::default().run(work).boxed());
            if is_last {
                return;
            }
        }
    }

    async fn next(&mut self) -> Result<Selection> {
        let mut chunk = self.next_unsorted().await?;
        let target = self.request.sort_target();
        if target != SortTarget::Key {
            chunk.items.sort_by(|a, b| read::compare(target, a, b));
        }
        if self.drops_values {
            for (_, item) in &mut chunk.items {
                item.value = Value::Inline(Bytes::new());
            }
        }
        Ok(chunk)
    }

    /// Takes the next item of the page, with its value in memory.
    async fn next_item(&mut self) -> Result<Option<Item>> {
        if !self.request.keys_only {
            self.cursor.load_ahead(self.page.as_mut_slice()).await?;
        }
        let Some((key, mut item)) = self.page.next() else {
            return Ok(None);
        };

        if self.request.keys_only {
            // etcd serves `keys_only` from its index, which has no leases.
            item.value = Value::Inline(Bytes::new());
            item.lease = 0;
        } else if item.value.held().is_none() || self.request.sort_target() == SortTarget::Value {
            item.value = Value::Inline(self.cursor.value(&item).await?);
        }
        Ok(Some((key, item)))
    }

    async fn next_unsorted(&mut self) -> Result<Selection> {
        let mut items = Vec::new();
        let mut response = RangeResponse::default();
        let mut bytes = 0;
        // The chunk that reaches the limit must be the last one, whatever its size, because a
        // client may stop reading once it has the number of keys it requested.
        while bytes < CHUNK_BYTES || self.remaining() == 0 {
            if let Some((key, item)) = self.next_item().await? {
                bytes += key.len() + item.value.len_bytes() as usize;
                items.push((key, item));
                self.sent += 1;
                continue;
            }

            // The page is used up. Past the limit, further pages are read only if the remaining
            // keys cannot be counted without them.
            let count = match self.remaining() {
                0 => self.cursor.count().await?,
                _ => None,
            };
            let page = match count {
                Some(_) => None,
                None => self.cursor.next_page().await?,
            };
            let Some(mut page) = page else {
                response.header = Some(self.header);
                response.count = count.unwrap_or(self.cursor.walked()) as i64;
                response.more = !self.request.count_only && self.sent < response.count;
                break;
            };
            page.truncate(self.remaining());
            self.page = page.into_iter();
        }
        Ok(Selection { items, response })
    }

    /// Returns how many more keys the limit allows.
    fn remaining(&self) -> usize {
        if self.request.count_only {
            return 0;
        }
        match self.request.limit {
            1.. => usize::try_from(self.request.limit - self.sent).unwrap_or(0),
            _ => usize::MAX,
        }
    }
}

/// Decodes a chunk of [`RangeChunks::into_stream`] without copying its keys and values.
pub(crate) fn decode_chunk(chunk: Bytes) -> RangeResponse {
    RangeResponse::decode(chunk).expect("this module has encoded the chunk")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::error::Error;
    use crate::mvcc::keyspace::BLOB_CHUNK_BYTES;
    use crate::mvcc::tests::servers::{Server, without_cache};
    use crate::mvcc::{Instance, Options};
    use crate::pb::etcdserverpb::{CompactionRequest, PutRequest};
    use crate::store::{Store, memory::Memory};
    use futures_util::StreamExt;

    /// More keys than are read ahead of the client.
    const KEYS: usize = 40;
    const VALUE_BYTES: usize = 50_000;

    async fn put(instance: &Instance, number: usize) -> i64 {
        let request = PutRequest {
            key: format!("{number:02}").into(),
            value: vec![b'v'; VALUE_BYTES].into(),
            ..PutRequest::default()
        };
        let response = instance.put(request).await.unwrap();
        response.header.unwrap().revision
    }

    /// Opens an instance with `keys` keys and no cache.
    async fn open(keys: usize) -> Instance {
        let options = Options {
            cache_bytes: 0,
            ..Options::default()
        };
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", options).await.unwrap();
        for number in 0..keys {
            put(&instance, number).await;
        }
        instance
    }

    fn all() -> RangeRequest {
        RangeRequest {
            key: "0".into(),
            range_end: "\0".into(),
            ..RangeRequest::default()
        }
    }

    /// Data can be compacted once the view is released. If it was not, the client still receives
    /// it.
    #[tokio::test(start_paused = true)]
    async fn idle_client_does_not_hold_a_view() {
        let instance = open(KEYS).await;
        let before = instance.range_stream(all()).await.unwrap();
        let behind = instance.range_stream(all()).await.unwrap();
        tokio::time::sleep(2 * IDLE_TIMEOUT).await;
        let revision = put(&instance, KEYS - 1).await;
        let chunks: Vec<_> = before.map(Result::unwrap).collect().await;
        let kvs = chunks.iter().flat_map(|chunk| &chunk.kvs);
        assert_eq!(kvs.map(|kv| kv.version).sum::<i64>(), KEYS as i64);
        let request = CompactionRequest {
            revision,
            ..CompactionRequest::default()
        };
        instance.compact(request).await.unwrap();
        let chunks: Vec<_> = behind.collect().await;
        assert_eq!(chunks.last(), Some(&Err(Error::Compacted)));
        instance.close().await;
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_is_read_ahead_of_a_large_value() {
        let Server { store, instance } = without_cache(&Memory::new()).await;
        for key in ["1", "2", "3"] {
            let request = PutRequest {
                key: key.into(),
                value: vec![b'v'; 8 * BLOB_CHUNK_BYTES].into(),
                ..PutRequest::default()
            };
            instance.put(request).await.unwrap();
        }
        instance.counted().await;
        store.take_records_read();
        let chunks = instance.range_stream(all()).await.unwrap();
        tokio::time::sleep(Duration::from_millis(10)).await;
        assert!((8..16).contains(&store.take_records_read()));
        assert_eq!(chunks.map(Result::unwrap).count().await, 4);
        instance.close().await;
    }

    /// This matches etcd. The Kubernetes API server stops reading at the limit and would otherwise
    /// miss the revision.
    #[tokio::test]
    async fn chunk_that_reaches_the_limit_is_last() {
        let filling = CHUNK_BYTES.div_ceil(VALUE_BYTES);
        let instance = open(filling + 1).await;
        let request = RangeRequest {
            limit: filling as i64,
            ..all()
        };
        let chunks = instance.range_stream(request).await.unwrap();
        let chunks: Vec<_> = chunks.map(Result::unwrap).collect().await;
        assert_eq!(chunks.len(), 1);
        let last = &chunks[0];
        assert_eq!(last.kvs.len(), filling);
        assert!(last.header.is_some() && last.more);
        assert_eq!(last.count as usize, filling + 1);
        instance.close().await;
    }
}
