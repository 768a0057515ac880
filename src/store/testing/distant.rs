//! A distant Raft member, for another member to read from.

use crate::store::raft::{AtIndex, RemoteStore};
use crate::store::{
    ApplyError, Consistency, Direction, Page, PageLimit, RemoteView, StoreError, View,
};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const ROUND_TRIP: Duration = Duration::from_millis(100);

/// Shows `view` as the state at the log index `index`.
#[derive(Clone)]
pub(crate) struct Distant {
    pub(crate) view: View,
    pub(crate) index: u64,
    /// The keys that were read, and the starts of the scans.
    pub(crate) asked: Arc<Mutex<Vec<Bytes>>>,
}

impl RemoteStore for Distant {
    fn view(&self, _: Consistency, _: u64) -> BoxFuture<'_, Option<AtIndex<Arc<dyn RemoteView>>>> {
        Box::pin(async {
            sleep(ROUND_TRIP).await;
            Some((Arc::new(self.clone()) as Arc<dyn RemoteView>, self.index))
        })
    }

    fn apply(&self, _: Bytes) -> BoxFuture<'_, AtIndex<Result<(), ApplyError>>> {
        unreachable!("the tests only read")
    }
}

impl RemoteView for Distant {
    fn get_many(&self, keys: Vec<Bytes>) -> BoxFuture<'_, Result<Vec<Option<Bytes>>, StoreError>> {
        self.asked.lock().extend(keys.clone());
        Box::pin(async move {
            sleep(ROUND_TRIP).await;
            self.view.get_many(&keys).await
        })
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> BoxFuture<'_, Result<Page, StoreError>> {
        let [start, end] = [start, end].map(Bytes::copy_from_slice);
        self.asked.lock().push(start.clone());
        Box::pin(async move {
            sleep(ROUND_TRIP).await;
            self.view.scan(&start, &end, limit, direction).await
        })
    }
}
