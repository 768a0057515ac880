//! Tests that a member's views never go back, whichever member serves them.

use super::{alone, batch};
use crate::store::memory::Memory;
use crate::store::raft::{AtIndex, Raft, RemoteStore};
use crate::store::testing::distant::Distant;
use crate::store::{
    ApplyError, Consistency, Direction, Page, PageLimit, RemoteView, Store, StoreError,
};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

/// A peer that applies further entries only if a view must include them.
struct Peer {
    applied: AtomicU64,
}

impl RemoteStore for Peer {
    fn view(
        &self,
        _: Consistency,
        index: u64,
    ) -> BoxFuture<'_, Option<AtIndex<Arc<dyn RemoteView>>>> {
        self.applied.fetch_max(index, Relaxed);
        let view: Arc<dyn RemoteView> = Arc::new(UnreadView);
        ready(Some((view, self.applied.load(Relaxed)))).boxed()
    }

    fn apply(&self, _: Bytes) -> BoxFuture<'_, AtIndex<Result<(), ApplyError>>> {
        ready((Ok(()), self.applied.fetch_add(1, Relaxed) + 1)).boxed()
    }
}

struct UnreadView;

impl RemoteView for UnreadView {
    fn get_many(&self, _: Vec<Bytes>) -> BoxFuture<'_, Result<Vec<Option<Bytes>>, StoreError>> {
        unreachable!("the tests only open views")
    }

    fn scan(
        &self,
        _: &[u8],
        _: &[u8],
        _: PageLimit,
        _: Direction,
    ) -> BoxFuture<'_, Result<Page, StoreError>> {
        unreachable!("the tests only open views")
    }
}

/// Opens a view on a new peer that has reached `applied`, and returns the index of that view.
async fn view_on_peer(raft: &Raft, applied: u64) -> u64 {
    let peer = Arc::new(Peer {
        applied: applied.into(),
    });
    let _in_use = raft.use_remote(peer.clone());
    raft.any_view(Consistency::Serializable).await.unwrap();
    peer.applied.load(Relaxed)
}

#[tokio::test]
async fn view_on_a_peer_includes_the_own_state_and_the_views_of_earlier_peers() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    raft.apply(batch("a", "1")).await.unwrap();
    let own = raft.progress().applied;
    assert!(view_on_peer(&raft, 0).await >= own);
    let seen = view_on_peer(&raft, own + 5).await;
    assert_eq!(view_on_peer(&raft, own).await, seen);
    raft.close().await.unwrap();
}

#[tokio::test]
async fn own_view_waits_for_the_entries_that_a_peer_has_shown() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    raft.apply(batch("a", "old")).await.unwrap();
    view_on_peer(&raft, raft.progress().applied + 5).await;
    let view = || raft.any_view(Consistency::Serializable);
    assert!(view().now_or_never().is_none());
    for _ in 0..5 {
        raft.apply(batch("a", "new")).await.unwrap();
    }
    assert_eq!(view().await.unwrap().get(b"a").unwrap().unwrap(), "new");
    raft.close().await.unwrap();
}

#[tokio::test]
async fn leader_that_goes_on_lagging_writes_through_a_peer() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    raft.apply(batch("a", "1")).await.unwrap();
    let peer = Arc::new(Peer { applied: 0.into() });
    let in_use = raft.use_remote(peer.clone());

    tokio::time::sleep(Duration::from_secs(2)).await;
    raft.any_apply(batch("a", "2")).await.unwrap();
    assert_eq!(peer.applied.load(Relaxed), 1);
    drop(in_use);
    raft.close().await.unwrap();
}

#[tokio::test]
async fn distant_peer_is_asked_only_for_what_the_own_copy_lacks() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    let own = Store::Raft(raft.clone());
    let other = Store::Memory(Memory::new());
    for (store, key) in [(&own, "old"), (&other, "old"), (&other, "new")] {
        store.apply(batch(key, key)).await.unwrap();
    }
    for ahead in [0, 100] {
        let peer = Arc::new(Distant {
            view: other.view(Consistency::Serializable).await.unwrap(),
            index: raft.progress().applied + ahead,
            asked: Arc::default(),
        });
        let _in_use = raft.use_remote(peer.clone());
        let view = own.view(Consistency::Linearizable).await.unwrap();
        assert_eq!(view.remote().is_some(), ahead > 0);
        if ahead > 0 {
            let keys = ["new", "old"].map(Bytes::from);
            let values = view.get_immutable(&keys).await.unwrap();
            assert_eq!(values, keys.map(Some));
            assert_eq!(*peer.asked.lock(), ["new"]);
        }
    }
    raft.close().await.unwrap();
}
