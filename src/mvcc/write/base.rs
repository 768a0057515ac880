//! What a scratch is laid over: the keyspace at one state, from the cache or from a view.

use super::publish::Feed;
use crate::error::Result;
use crate::mvcc::auth::Rules;
use crate::mvcc::cache::Snapshot;
use crate::mvcc::keyspace::clock::Clock;
use crate::mvcc::keyspace::{Current, KeyRange, Layout, State};
use crate::mvcc::read;
use crate::store::{Consistency, Store, StoreError, View};
use bytes::Bytes;
use std::sync::{Arc, OnceLock};
use tokio::sync::OnceCell;
use tokio::time::Instant;

/// The keyspace at one state. Its reads answer `ViewExpired` when they can no longer be
/// answered as of that state.
pub struct Base {
    /// The layout of its records.
    pub layout: Layout,
    /// How fresh the view is to be that it opens. One that does not hold this state is not read.
    pub consistency: Consistency,
    state: State,
    feed: Arc<Feed>,
    /// Where to read what the cache does not know; `None` when it is not to be asked.
    cached: Option<Store>,
    view: OnceCell<View>,
    /// When it was begun to open that view.
    opening: OnceLock<Instant>,
}

impl Base {
    /// As a view holds it.
    pub fn of_view(view: View, feed: Arc<Feed>, layout: Layout, state: State) -> Self {
        Self {
            layout,
            consistency: Consistency::Linearizable,
            state,
            feed,
            cached: None,
            view: OnceCell::new_with(Some(view)),
            opening: OnceLock::new(),
        }
    }

    /// As the cache knows it, and the store where it does not; `state` is where the cache is.
    pub fn cached(store: Store, feed: Arc<Feed>, layout: Layout, state: State) -> Self {
        Self {
            layout,
            consistency: Consistency::Linearizable,
            state,
            feed,
            cached: Some(store),
            view: OnceCell::new(),
            opening: OnceLock::new(),
        }
    }

    /// Whether anybody wants to see what is written. Whoever does later reads it from the store.
    pub fn is_watched(&self) -> bool {
        self.feed.is_watched()
    }

    /// The time by which leases end.
    pub fn clock(&self) -> &Clock {
        &self.feed.clock
    }

    /// A view that holds this state.
    pub async fn view(&self) -> Result<&View> {
        let open = || async {
            let Some(store) = &self.cached else {
                return Err(StoreError::ViewExpired.into());
            };
            self.opening.get_or_init(Instant::now);
            let view = store.view(self.consistency).await?;
            if read::state(&view, &self.layout).await? != self.state {
                return Err(StoreError::ViewExpired.into());
            }
            Ok(view)
        };
        self.view.get_or_try_init(open).await
    }

    /// Until when it was read: now, or until it was begun to open a view that is not open. Nothing is read meanwhile,
    /// however long that takes the store.
    pub fn read_until(&self) -> Instant {
        let opening = self.opening.get().filter(|_| !self.view.initialized());
        opening.copied().unwrap_or_else(Instant::now)
    }

    /// Whether a read that failed did so for what it reads: a view is open, and the cache has not moved on.
    pub fn is_readable(&self) -> bool {
        self.view.initialized() && self.known(&[]).is_ok()
    }

    /// The live version of a key.
    pub async fn current(&self, key: &[u8]) -> Result<Option<Current>> {
        if self.cached.is_some()
            && let Some(known) = self.feed.cache.get(key, self.state.revision)?
        {
            return Ok(known);
        }
        read::current(self.view().await?, &self.layout, key).await
    }

    /// What is known without reading the store, of each of some keys.
    pub fn known(&self, keys: &[Bytes]) -> Result<Vec<Option<Option<Current>>>> {
        match &self.cached {
            Some(_) => self.feed.cache.get_many(keys, self.state.revision),
            None => Ok(vec![None; keys.len()]),
        }
    }

    /// A range, if it is known without reading the store, with its first `limit` items.
    pub fn snapshot(&self, range: &KeyRange, limit: usize) -> Result<Option<Snapshot>> {
        match &self.cached {
            Some(_) => {
                let cache = &self.feed.cache;
                cache.snapshot_at(range, limit, self.state.revision)
            }
            None => Ok(None),
        }
    }

    /// Who may do what.
    pub async fn rules(&self) -> Result<Arc<Rules>> {
        let state = self.state.auth;
        match self.feed.rules.get(state) {
            Some(rules) => Ok(rules),
            None => {
                let view = self.view().await?;
                self.feed.rules.load(state, view, &self.layout).await
            }
        }
    }
}
