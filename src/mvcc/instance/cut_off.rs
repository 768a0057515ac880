//! Detects that a running server is *cut off*, which means that it cannot get the newest data.
//!
//! There are two signs of this. Usually the store itself reports that it has lost contact with its
//! cluster. But a store whose local copy lags may be in contact with its cluster and still get no
//! data from it. So while the copy lags, a background task tries to read the newest state. If that
//! keeps failing and no newer data arrives either, the server is *stuck*, which is the second sign.

use super::Instance;
use crate::mvcc::publish::Publisher;
use crate::mvcc::read::read_index::ReadIndex;
use crate::store::Store;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// The pause between two reads that check whether a lagging server gets the newest data.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

impl Instance {
    /// Returns whether this server is cut off. A proxy never is, because it depends on its source.
    pub(crate) fn is_cut_off(&self) -> bool {
        let lacks_data = self.store().is_cut_off() || *self.inner.is_stuck.borrow();
        lacks_data && self.proxy().is_none()
    }

    /// Returns a future that completes when this server has been [cut off](Self::is_cut_off) for
    /// `duration`, or is a proxy that receives nothing from its source.
    pub(crate) fn cut_off(&self, duration: Duration) -> BoxFuture<'static, ()> {
        match self.proxy() {
            Some(source) => source.stalled(),
            None => self.signs().cut_off_for(duration).boxed(),
        }
    }

    /// Returns a future that completes when this server is not [cut off](Self::is_cut_off).
    pub(crate) fn reconnected(&self) -> BoxFuture<'static, ()> {
        let mut signs = self.signs();
        async move { signs.wait_for(|is_cut_off| !is_cut_off).await }.boxed()
    }

    fn signs(&self) -> Signs {
        Signs {
            is_store_cut_off: self.store().cut_off_changes(),
            is_stuck: self.inner.is_stuck.subscribe(),
        }
    }
}

/// The two signs that a server is cut off. Either one is enough.
struct Signs {
    /// Whether the store itself reports that it is cut off.
    is_store_cut_off: watch::Receiver<bool>,
    /// Whether the store's own copy lags and gets no newer data. [`check_forever`] sets this.
    is_stuck: watch::Receiver<bool>,
}

impl Signs {
    /// Waits until `is_wanted` returns true. Its argument is whether the server is cut off.
    async fn wait_for(&mut self, is_wanted: fn(bool) -> bool) {
        loop {
            let is_store_cut_off = *self.is_store_cut_off.borrow_and_update();
            let is_stuck = *self.is_stuck.borrow_and_update();
            if is_wanted(is_store_cut_off || is_stuck) {
                return;
            }

            tokio::select! {
                Ok(()) = self.is_store_cut_off.changed() => {}
                Ok(()) = self.is_stuck.changed() => {}
                // Both senders are gone, so nothing can change any more.
                else => pending().await,
            }
        }
    }

    /// Completes when the server has been cut off for `duration` without interruption.
    async fn cut_off_for(mut self, duration: Duration) {
        loop {
            self.wait_for(|is_cut_off| is_cut_off).await;
            let reconnected = self.wait_for(|is_cut_off| !is_cut_off);
            if timeout(duration, reconnected).await.is_err() {
                return;
            }
        }
    }
}

/// Sets `is_stuck` while the store's own copy lags, and no newer data has arrived for `limit`.
pub(super) async fn check_forever(
    store: Store,
    read_index: ReadIndex,
    publisher: Arc<Publisher>,
    limit: Duration,
    is_stuck: watch::Sender<bool>,
) {
    loop {
        store.wait_until_lagging().await;

        let mut progress = Box::pin(wait_for_progress(&read_index, &publisher));
        if timeout(limit, &mut progress).await.is_err() {
            tracing::warn!(
                "this server's copy lags and gets no newer data; refusing requests that need it"
            );
            is_stuck.send_replace(true);
            progress.await;
            is_stuck.send_replace(false);
            tracing::info!("this server gets the newest data again");
        }

        sleep(CHECK_INTERVAL).await;
    }
}

/// Completes when the server has published newer data, or has found that there is none.
async fn wait_for_progress(read_index: &ReadIndex, publisher: &Publisher) {
    let sequence_before = publisher.state().batch.sequence;
    let mut states = publisher.states();
    let advanced = states.wait_for(|state| state.batch.sequence > sequence_before);
    let confirmed_current = async {
        while read_index.newest().await.is_err() {
            sleep(CHECK_INTERVAL).await;
        }
    };

    tokio::select! {
        () = advanced.map(drop) => {}
        () = confirmed_current => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn time_counts_while_either_sign_is_present() {
        let store = watch::Sender::new(false);
        let stuck = watch::Sender::new(false);
        let signs = Signs {
            is_store_cut_off: store.subscribe(),
            is_stuck: stuck.subscribe(),
        };
        let mut cut_off = Box::pin(signs.cut_off_for(3 * SECOND));

        // An interruption starts the time again.
        for is_cut_off in [true, false, true] {
            store.send_replace(is_cut_off);
            assert!(timeout(2 * SECOND, &mut cut_off).await.is_err());
        }

        stuck.send_replace(true);
        store.send_replace(false);
        assert!(timeout(2 * SECOND, &mut cut_off).await.is_ok());
    }
}
