//! Streams a range response in chunks, using constant memory.

use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::offload::Threads;
use crate::mvcc::read::{self, Cursor};
use crate::pb::etcdserverpb::range_request::SortTarget;
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse, ResponseHeader};
use crate::pb::mvccpb::KeyValue;
use futures_util::Stream;
use std::cmp::Ordering;
use std::time::Duration;
use std::vec;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;

/// Bytes of keys and values after which a chunk is sent.
const CHUNK_BYTES: usize = 256 * 1024;
/// The memory of a stream: a page of keys, the blobs that are loaded ahead, and a few chunks.
pub const STREAM_BYTES: usize = 6 << 20;
/// Number of chunks produced ahead of the client.
const CHUNKS_AHEAD: usize = 1;
/// How long a view is kept while the client reads nothing. An on-disk store cannot delete data that
/// an open view can see.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a view is kept while the client reads slowly.
const VIEW_AGE_MAX: Duration = Duration::from_secs(60);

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
    read: vec::IntoIter<Item>,
    sent: i64,
}

impl RangeChunks {
    /// Creates the chunk source without reading anything.
    pub fn new(cursor: Cursor<'static>, mut request: RangeRequest, header: ResponseHeader) -> Self {
        let drops_values = request.keys_only && request.sort_target() == SortTarget::Value;
        request.keys_only &= !drops_values;
        Self {
            cursor,
            request,
            drops_values,
            header,
            read: vec::IntoIter::default(),
            sent: 0,
        }
    }

    /// Returns the chunks as a stream. A task on `threads` produces them, so that it can release the
    /// view while the client is not polling. That task holds `memory`.
    pub fn into_stream(
        mut self,
        threads: &Threads,
        memory: Reservation,
    ) -> impl Stream<Item = Result<RangeResponse>> + Send + use<> {
        let (chunks, taken) = mpsc::channel(CHUNKS_AHEAD);
        threads.spawn(async move {
            let _memory = memory;
            tokio::select! {
                () = self.send(&chunks) => {}
                // The client disconnected.
                () = chunks.closed() => {}
            }
        });
        ReceiverStream::new(taken)
    }

    async fn send(&mut self, chunks: &mpsc::Sender<Result<RangeResponse>>) {
        let mut held_since = Instant::now();
        loop {
            if held_since.elapsed() >= VIEW_AGE_MAX {
                self.cursor.release_view();
                held_since = Instant::now();
            }
            let permit = match tokio::time::timeout(IDLE_TIMEOUT, chunks.reserve()).await {
                Ok(permit) => permit,
                Err(_) => {
                    self.cursor.release_view();
                    chunks.reserve().await
                }
            };
            let Ok(permit) = permit else {
                return;
            };
            let next = self.next().await;
            let is_over = !matches!(next, Ok((_, false)));
            permit.send(next.map(|(chunk, _)| chunk));
            if is_over {
                return;
            }
        }
    }

    async fn next(&mut self) -> Result<(RangeResponse, bool)> {
        let (mut chunk, is_last) = self.next_unsorted().await?;
        let target = self.request.sort_target();
        if target != SortTarget::Key {
            chunk.kvs.sort_by(|a, b| compare(target, a, b));
        }
        if self.drops_values {
            chunk.kvs.iter_mut().for_each(|kv| kv.value.clear());
        }
        Ok((chunk, is_last))
    }

    async fn next_unsorted(&mut self) -> Result<(RangeResponse, bool)> {
        let mut chunk = RangeResponse::default();
        let mut bytes = 0;
        // The chunk that reaches the limit must be the last one, whatever its size, because a
        // client may stop reading once it has the number of keys it requested.
        while bytes < CHUNK_BYTES || self.remaining() == 0 {
            let next = read::next_key_value(&self.cursor, &self.request, &mut self.read);
            if let Some(kv) = next.await? {
                bytes += kv.key.len() + kv.value.len();
                chunk.kvs.push(kv);
                self.sent += 1;
                continue;
            }
            let count = match self.remaining() {
                0 => self.cursor.count().await?,
                _ => None,
            };
            let page = match count {
                Some(_) => None,
                None => self.cursor.next_page().await?,
            };
            let Some(mut page) = page else {
                chunk.header = Some(self.header);
                chunk.count = count.unwrap_or(self.cursor.walked()) as i64;
                chunk.more = !self.request.count_only && self.sent < chunk.count;
                return Ok((chunk, true));
            };
            page.truncate(self.remaining());
            self.read = page.into_iter();
        }
        Ok((chunk, false))
    }

    /// Returns how many more keys the limit allows.
    fn remaining(&self) -> usize {
        match self.request.limit {
            _ if self.request.count_only => 0,
            1.. => usize::try_from(self.request.limit - self.sent).unwrap_or(0),
            _ => usize::MAX,
        }
    }
}

fn compare(target: SortTarget, a: &KeyValue, b: &KeyValue) -> Ordering {
    match target {
        SortTarget::Key => a.key.cmp(&b.key),
        SortTarget::Version => a.version.cmp(&b.version),
        SortTarget::Create => a.create_revision.cmp(&b.create_revision),
        SortTarget::Mod => a.mod_revision.cmp(&b.mod_revision),
        SortTarget::Value => a.value.cmp(&b.value),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::error::Error;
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
