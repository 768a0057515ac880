//! Reads of the history that take longer than a view lasts.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::{Layout, Revision, State};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::read;
use crate::store::{Consistency, Store, StoreError, View};
use std::time::Duration;
use tokio::time::Instant;

/// How often a read may begin anew. The second time nothing is deleted meanwhile, unless this server stands still.
const ATTEMPTS_MAX: usize = 10;
/// New views that may expire at once.
const EXPIRED_MAX: usize = 100;
/// Views that one read may take, some 14 hours long on FoundationDB: what it reads at the end has to fit into
/// one, and compactions do not wait for ever.
const VIEWS_MAX: usize = 10_000;
/// How long a read goes on asking a store that is out of reach.
const OUTAGE_MAX: Duration = Duration::from_secs(600);
/// Pause before a store that was out of reach is asked again.
const OUTAGE_PAUSE: Duration = Duration::from_millis(500);

/// Views one after the other, between which no history is lost.
///
/// What a compaction deletes between two views would be missing, deletions of keys among it. So
/// compactions [wait](compaction::hold) from the second one on.
pub struct Views<'a> {
    store: &'a Store,
    layout: &'a Layout,
    /// The last one.
    pub view: View,
    /// The keyspace's state in it.
    pub state: State,
    /// The first change whose predecessor may still have to be deleted.
    pub next: Revision,
    attempts: usize,
    views: usize,
    /// Since when the store has been out of reach again and again, and no view has lasted until it expired.
    outage: Option<Instant>,
    /// This read, among all who hold compactions.
    holder: u64,
}

impl<'a> Views<'a> {
    /// Begins with a view.
    pub async fn begin(store: &'a Store, layout: &'a Layout, view: View) -> Result<Self> {
        let (view, state, next) = look(store, layout, view).await?;
        Ok(Self {
            store,
            layout,
            view,
            state,
            next,
            attempts: 1,
            views: 1,
            outage: None,
            holder: rand::random(),
        })
    }

    /// Takes a new view when reading has failed because the last one has expired, or the store was out of reach; any
    /// other error is answered. False if a compaction was faster: then whatever was read has to be read anew. Fails if
    /// the store was put back to an older state meanwhile.
    pub async fn renew(&mut self, error: Error) -> Result<bool> {
        match error {
            Error::Store(StoreError::ViewExpired) => self.outage = None,
            error => self.wait_out(error).await?,
        }
        if self.views == VIEWS_MAX {
            return Err(StoreError::ViewExpired.into());
        }
        self.views += 1;
        let (view, state, next) = loop {
            match self.open().await {
                Ok(opened) => break opened,
                Err(error) => self.wait_out(error).await?,
            }
        };
        if state.lacks(&self.state) {
            return Err(Error::InstanceRestored);
        }
        (self.view, self.state) = (view, state);
        if next == self.next {
            return Ok(true);
        }
        if self.attempts == ATTEMPTS_MAX {
            let sentence = "compactions have deleted history all the time while it was being read";
            return Err(StoreError::Unavailable(sentence.into()).into());
        }
        self.next = next;
        self.attempts += 1;
        Ok(false)
    }

    /// A view for which compactions wait, with the state and how far they have come in it.
    async fn open(&self) -> Result<(View, State, Revision)> {
        compaction::hold(self.store, self.layout, self.holder).await?;
        let view = self.store.view(Consistency::Linearizable).await?;
        look(self.store, self.layout, view).await
    }

    /// Pauses after an error that says that the store is out of reach. A member of a group answers that too: it may
    /// have lost the others for good.
    async fn wait_out(&mut self, error: Error) -> Result<()> {
        let is_outage = matches!(error, Error::Store(StoreError::Unavailable(_)));
        let since = *self.outage.get_or_insert_with(Instant::now);
        if !is_outage || self.store.member().is_some() || since.elapsed() >= OUTAGE_MAX {
            return Err(error);
        }
        tokio::time::sleep(OUTAGE_PAUSE).await;
        Ok(())
    }

    /// Lets compactions go on.
    pub async fn end(self) {
        if self.views > 1
            && let Err(error) = compaction::release(self.store, self.layout, self.holder).await
        {
            tracing::debug!(%error, "compactions wait a little longer");
        }
    }
}

/// The keyspace's state in a view and how far compactions have come, or in one after it if that has expired.
async fn look(store: &Store, layout: &Layout, mut view: View) -> Result<(View, State, Revision)> {
    for _ in 0..EXPIRED_MAX {
        let found = tokio::try_join!(read::state(&view, layout), compaction::next(&view, layout));
        match found {
            Err(Error::Store(StoreError::ViewExpired)) => {
                view = store.view(Consistency::Linearizable).await?;
            }
            found => {
                let (state, next) = found?;
                return Ok((view, state, next));
            }
        }
    }
    Err(StoreError::ViewExpired.into())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::memory::Memory;
    use crate::store::{Batch, BatchId, Op};
    use bytes::Bytes;

    async fn write(store: &Store, layout: &Layout, writer: u64, sequence: u64) {
        let state = State::new(BatchId { writer, sequence });
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: None,
            ops: vec![Op::Set(layout.state(), state.encode())],
        };
        store.apply(batch).await.unwrap();
    }

    /// How soon a store says that it is out of reach differs.
    #[tokio::test(start_paused = true)]
    async fn a_read_waits_for_its_store_for_some_time_however_often_it_asks() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(Bytes::from_static(b"i"));
        write(&store, &layout, 1, 1).await;
        let view = store.view(Consistency::Linearizable).await.unwrap();
        let mut views = Views::begin(&store, &layout, view).await.unwrap();
        let outage = Error::Store(StoreError::Unavailable("injected".into()));
        for _ in 0..2 {
            let begin = Instant::now();
            while views.renew(outage.clone()).await == Ok(true) {}
            assert!(begin.elapsed() >= OUTAGE_MAX);
            // It has been read meanwhile.
            assert_eq!(views.renew(StoreError::ViewExpired.into()).await, Ok(true));
        }
    }

    /// What a snapshot had copied until then would be in one file with what came instead.
    #[tokio::test]
    async fn no_read_goes_on_in_a_store_that_was_put_back() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(Bytes::from_static(b"i"));
        for (writer, sequence) in [(1, 1), (2, 2)] {
            write(&store, &layout, 1, 2).await;
            let view = store.view(Consistency::Linearizable).await.unwrap();
            let mut views = Views::begin(&store, &layout, view).await.unwrap();
            assert_eq!(views.renew(StoreError::ViewExpired.into()).await, Ok(true));
            write(&store, &layout, writer, sequence).await;
            let renewed = views.renew(StoreError::ViewExpired.into()).await;
            assert_eq!(renewed, Err(Error::InstanceRestored));
        }
    }
}
