//! A store that injects the faults that the store interface allows.
//!
//! The faults depend only on the seed and the order of calls, so a failing test is reproducible.

use super::packed::appended;
use crate::store::capabilities::Capabilities;
use crate::store::contact::Contact;
use crate::store::memory::MemoryView;
use crate::store::packs::Appended;
use crate::store::packs::read::ReadRecords;
use crate::store::space::Space;
use crate::store::{
    ApplyError, Batch, Consistency, Direction, Leadership, Limits, Op, Packing, Page, PageLimit,
    Store, StoreError, Usage, View,
};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// A zombie (a delayed batch) is applied within this many further calls.
pub const ZOMBIE_CALLS_MAX: u32 = 4;
/// A view that is chosen to expire does so within this many reads.
const VIEW_READS_MAX: u32 = 8;
/// The simulated lifetime of a view.
const VIEW_TIME: Duration = Duration::from_secs(5);
/// How long a read waits for a simulated lagging storage server.
const LAG_TIME: Duration = Duration::from_secs(1);

/// A fault that can be injected into a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// Returns `Conflict` without applying the batch.
    Conflict,
    /// Applies the batch and returns `Unknown`.
    UnknownApplied,
    /// Returns `Unknown` without applying the batch.
    UnknownLost,
    /// Returns `Unknown` and applies the batch a few calls later, if its guard still holds.
    Zombie,
    /// Applies the batch and returns `InstanceRestored`.
    Restored,
}

/// Fault probabilities, each from 0 to 1.
#[derive(Debug, Clone, Copy, Default)]
pub struct Rates {
    /// The probability of [`Fault::Conflict`] per batch.
    pub conflict: f64,
    /// The probability of [`Fault::UnknownApplied`] per batch.
    pub unknown_applied: f64,
    /// The probability of [`Fault::UnknownLost`] per batch.
    pub unknown_lost: f64,
    /// The probability of [`Fault::Zombie`] per batch.
    pub zombie: f64,
    /// The probability that a view returns `ViewExpired` after a few reads.
    pub view_expired: f64,
    /// The probability that opening a view or a read fails with `Unavailable`.
    pub unavailable: f64,
    /// The probability that a serializable view repeats the previous one.
    pub stale: f64,
}

impl Rates {
    /// Rates at which every fault occurs within a few dozen calls.
    pub const ALL: Rates = Rates {
        conflict: 0.1,
        unknown_applied: 0.1,
        unknown_lost: 0.1,
        zombie: 0.1,
        view_expired: 0.2,
        unavailable: 0.02,
        stale: 0.2,
    };
}

/// A store that injects faults. Clones share the same store.
#[derive(Clone)]
pub struct Faulty {
    inner: Box<Store>,
    pub(in crate::store) capabilities: Capabilities,
    plan: Arc<Mutex<Plan>>,
    /// The leadership set by [`Faulty::elect`].
    elected: Arc<Mutex<Option<watch::Sender<Leadership>>>>,
    /// These two act as on FoundationDB once a test feeds them, as `remote.rs` does.
    pub(in crate::store) contact: Arc<Contact>,
    pub(in crate::store) space: Arc<Space>,
}

struct Plan {
    random: StdRng,
    rates: Rates,
    /// Scripted outcomes of the next batches, which take precedence over the rates.
    script: VecDeque<Option<Fault>>,
    /// Batches with more operations than this fail with [`Fault::Conflict`].
    ops_max: usize,
    zombies: Vec<Zombie>,
    /// A key whose reads fail, with the delay and the error.
    failing_key: Option<(Bytes, Duration, StoreError)>,
    /// Number of reads after which every view expires, regardless of the rates.
    view_reads: Option<u32>,
    /// Whether views expire with age.
    views_age: bool,
    /// Whether all calls fail, as they do without a connection.
    is_disconnected: bool,
    /// The delay of scans and usage queries.
    delay: Duration,
    /// The delay before each batch is applied.
    commit_delay: Duration,
    /// The delay of point reads, and of opening a linearizable view.
    read_delay: Duration,
    /// The size estimate to report.
    estimated_bytes: Option<u64>,
    /// The previous serializable view.
    stale: Option<View>,
    /// The number of views that have been opened.
    views: u64,
    /// The number of records that scans and batched reads have returned.
    records: usize,
}

struct Zombie {
    calls_left: u32,
    batch: Batch,
    packing: Packing,
}

impl Plan {
    fn next_fault(&mut self, ops: usize) -> Option<Fault> {
        if self.is_disconnected {
            return Some(Fault::UnknownLost);
        }
        if ops > self.ops_max {
            return Some(Fault::Conflict);
        }
        if let Some(outcome) = self.script.pop_front() {
            return outcome;
        }

        let faults = [
            (self.rates.conflict, Fault::Conflict),
            (self.rates.unknown_applied, Fault::UnknownApplied),
            (self.rates.unknown_lost, Fault::UnknownLost),
            (self.rates.zombie, Fault::Zombie),
        ];
        let mut chance: f64 = self.random.random();
        for (rate, fault) in faults {
            chance -= rate;
            if chance < 0.0 {
                return Some(fault);
            }
        }
        None
    }

    /// Counts a new view, and returns after how many reads it expires, if it does.
    fn open_view(&mut self) -> Result<Option<u32>, StoreError> {
        self.views += 1;
        self.check_available()?;

        let random_reads = if self.random.random_bool(self.rates.view_expired) {
            Some(self.random.random_range(0..VIEW_READS_MAX))
        } else {
            None
        };
        Ok(self.view_reads.or(random_reads))
    }

    /// Returns the previous serializable view, if the next one is chosen to repeat it.
    fn repeated_view(&mut self) -> Option<View> {
        if !self.random.random_bool(self.rates.stale) {
            return None;
        }
        self.stale.clone()
    }

    fn check_available(&mut self) -> Result<(), StoreError> {
        if self.is_disconnected || self.random.random_bool(self.rates.unavailable) {
            return Err(StoreError::Unavailable("injected".into()));
        }
        Ok(())
    }

    /// Counts a call and returns the zombies that are now due.
    fn take_due_zombies(&mut self) -> Vec<Zombie> {
        let is_due = |zombie: &mut Zombie| {
            zombie.calls_left -= 1;
            zombie.calls_left == 0
        };
        self.zombies.extract_if(.., is_due).collect()
    }
}

impl Faulty {
    /// Wraps `inner` in a store that fails at the given rates.
    pub fn new(inner: Store, seed: u64, rates: Rates) -> Self {
        let plan = Plan {
            random: StdRng::seed_from_u64(seed),
            rates,
            script: VecDeque::new(),
            ops_max: usize::MAX,
            zombies: Vec::new(),
            failing_key: None,
            view_reads: None,
            views_age: false,
            is_disconnected: false,
            delay: Duration::ZERO,
            commit_delay: Duration::ZERO,
            read_delay: Duration::ZERO,
            estimated_bytes: None,
            stale: None,
            views: 0,
            records: 0,
        };
        Self {
            capabilities: inner.capabilities(),
            inner: Box::new(inner),
            plan: Arc::new(Mutex::new(plan)),
            elected: Arc::default(),
            contact: Arc::default(),
            space: Arc::default(),
        }
    }

    /// Gives a store in memory other capabilities. All handles of its data need the same ones.
    pub(crate) fn with(self, capabilities: Capabilities) -> Self {
        assert!(self.is_in_memory() && !capabilities.is_on_disk);
        Self {
            capabilities,
            ..self
        }
    }

    /// Scripts the outcomes of the next batches. `None` means no fault.
    pub fn script(&self, outcomes: impl IntoIterator<Item = Option<Fault>>) {
        self.plan.lock().script.extend(outcomes);
    }

    /// Changes the rates, for example to disable faults before a final check.
    pub fn set_rates(&self, rates: Rates) {
        self.plan.lock().rates = rates;
    }

    /// Simulates a competing writer that wins against every batch with more than `ops_max`
    /// operations.
    pub fn conflict_above(&self, ops_max: usize) {
        self.plan.lock().ops_max = ops_max;
    }

    /// Makes every read that includes `key` take so long that its view expires.
    pub fn expire_reads_of(&self, key: Bytes) {
        self.plan.lock().failing_key = Some((key, VIEW_TIME, StoreError::ViewExpired));
    }

    /// Makes every read that includes `key` fail as if a storage server lagged behind the view.
    pub fn lag(&self, key: Bytes) {
        self.plan.lock().failing_key = Some((key, LAG_TIME, StoreError::ViewExpired));
    }

    /// Makes every read that includes `key` fail after `time`, as if the disk had a bad sector.
    pub fn corrupt(&self, key: Bytes, time: Duration) {
        let error = StoreError::Unreadable("injected".into());
        self.plan.lock().failing_key = Some((key, time, error));
    }

    /// Returns the number of views that have been opened.
    pub fn views(&self) -> u64 {
        self.plan.lock().views
    }

    /// Returns how many records scans and batched reads have returned since the last call.
    pub(crate) fn take_records_read(&self) -> usize {
        std::mem::take(&mut self.plan.lock().records)
    }

    /// Makes every view expire after this many reads.
    pub fn expire_after(&self, reads: u32) {
        self.plan.lock().view_reads = Some(reads);
    }

    /// Makes every view expire after five seconds, as on FoundationDB.
    pub(crate) fn expire_with_age(&self) {
        self.plan.lock().views_age = true;
    }

    /// Makes all reads and batches fail, or lets them work again.
    pub(crate) fn set_disconnected(&self, is_disconnected: bool) {
        self.plan.lock().is_disconnected = is_disconnected;
    }

    /// Delays each scan page and each usage query.
    pub fn slow_down(&self, delay: Duration) {
        self.plan.lock().delay = delay;
    }

    /// Delays each batch before it is applied, as a slow disk does.
    pub fn delay_commits(&self, delay: Duration) {
        self.plan.lock().commit_delay = delay;
    }

    /// Delays each point read and each linearizable view, as a network does.
    pub(crate) fn delay_reads(&self, delay: Duration) {
        self.plan.lock().read_delay = delay;
    }

    /// Makes the store report a fixed size estimate.
    pub fn estimate(&self, bytes: u64) {
        self.plan.lock().estimated_bytes = Some(bytes);
    }

    /// Overrides the leadership of the inner store. The first call must precede any use of the
    /// store.
    pub fn elect(&self, leadership: Leadership) {
        let mut elected = self.elected.lock();
        let sender = elected.get_or_insert_with(|| watch::Sender::new(leadership));
        sender.send_replace(leadership);
    }

    async fn apply_due_zombies(&self) {
        let due = self.plan.lock().take_due_zombies();
        for Zombie { batch, packing, .. } in due {
            // A zombie usually fails because its guard no longer holds.
            let _ = self.inner.apply_with(batch, packing).await;
        }
    }

    pub(crate) async fn view(&self, consistency: Consistency) -> Result<View, StoreError> {
        self.apply_due_zombies().await;
        let reads_left = self.plan.lock().open_view()?;

        Ok(View::Faulty(Box::new(FaultyView {
            inner: self.inner_view(consistency).await?,
            packs: self.capabilities.packs,
            reads_left: Arc::new(Mutex::new(reads_left)),
            opened_at: Instant::now(),
            plan: self.plan.clone(),
        })))
    }

    async fn inner_view(&self, consistency: Consistency) -> Result<View, StoreError> {
        if consistency == Consistency::Linearizable {
            delay_read(&self.plan).await;
            return self.inner.view(consistency).await;
        }

        if let Some(stale) = self.plan.lock().repeated_view() {
            return Ok(stale);
        }

        let view = self.inner.view(consistency).await?;
        self.plan.lock().stale = Some(view.clone());
        Ok(view)
    }

    pub(crate) async fn apply_with(
        &self,
        batch: Batch,
        packing: Packing,
    ) -> Result<(), ApplyError> {
        self.space.note_write(&batch.ops);
        let commit = self.clone().commit(batch, packing);
        if !self.capabilities.orders_commits {
            return commit.await;
        }

        // As in a log, a batch proceeds without its caller.
        let outcome = crate::runtime::task::spawn(commit).await;
        outcome.unwrap_or(Err(ApplyError::Unknown))
    }

    fn commit(self, batch: Batch, packing: Packing) -> BoxFuture<'static, Result<(), ApplyError>> {
        Box::pin(async move { self.commit_with_faults(batch, packing).await })
    }

    async fn commit_with_faults(
        &self,
        mut batch: Batch,
        packing: Packing,
    ) -> Result<(), ApplyError> {
        let delay = self.plan.lock().commit_delay;
        if !delay.is_zero() {
            tokio::time::sleep(delay).await;
        }

        self.apply_due_zombies().await;
        let fault = self.plan.lock().next_fault(batch.ops.len());
        if packing == Packing::Packed
            && self.capabilities.packs
            && self.is_in_memory()
            && let Some(appended) = batch.guard.as_ref().and_then(|guard| appended(&guard.key))
        {
            batch.ops = appended.pack(&batch.ops);
        }

        match fault {
            None => self.inner.apply_with(batch, packing).await,
            Some(Fault::Conflict) => Err(ApplyError::Conflict),
            Some(Fault::UnknownLost) => Err(ApplyError::Unknown),
            Some(Fault::UnknownApplied) => match self.inner.apply_with(batch, packing).await {
                Ok(()) | Err(ApplyError::Conflict) => Err(ApplyError::Unknown),
                Err(error) => Err(error),
            },
            Some(Fault::Zombie) => {
                let mut plan = self.plan.lock();
                let calls_left = plan.random.random_range(1..=ZOMBIE_CALLS_MAX);
                plan.zombies.push(Zombie {
                    calls_left,
                    batch,
                    packing,
                });
                Err(ApplyError::Unknown)
            }
            Some(Fault::Restored) => {
                self.inner.apply_with(batch, packing).await?;
                Err(ApplyError::InstanceRestored)
            }
        }
    }

    pub(crate) fn changed(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        self.refresh_after(self.inner.changed(key))
    }

    pub(crate) fn changed_elsewhere(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        self.refresh_after(self.inner.changed_elsewhere(key))
    }

    /// Discards the stale view now, because `changed` does not report earlier changes, and again
    /// when `changed` completes, because a notified caller must see the change.
    fn refresh_after(&self, changed: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
        self.plan.lock().stale = None;
        let plan = self.plan.clone();
        Box::pin(async move {
            changed.await;
            plan.lock().stale = None;
        })
    }

    pub(crate) fn leadership(&self, key: &Bytes, candidate: u64) -> watch::Receiver<Leadership> {
        match self.elected.lock().as_ref() {
            Some(elected) => elected.subscribe(),
            None => self.inner.leadership(key, candidate),
        }
    }

    /// Returns whether the inner store is in memory, and so has no threads of its own.
    pub fn is_in_memory(&self) -> bool {
        matches!(*self.inner, Store::Memory(_))
    }

    pub(crate) fn is_shared(&self) -> bool {
        self.inner.is_shared()
    }

    pub(crate) fn member(&self) -> Option<&crate::store::raft::Raft> {
        self.inner.member()
    }

    pub(crate) fn limits(&self) -> Limits {
        self.inner.limits()
    }

    pub(crate) async fn usage(&self, prefix: &Bytes) -> Result<Usage, StoreError> {
        delay(&self.plan).await;
        self.inner.usage(prefix).await
    }

    pub(crate) fn estimated_size(&self) -> Option<u64> {
        self.plan.lock().estimated_bytes
    }

    pub(crate) async fn reclaim(&self) -> Result<(), StoreError> {
        self.inner.reclaim().await
    }

    pub(crate) async fn close(&self) -> Result<(), StoreError> {
        self.inner.close().await
    }
}

async fn delay(plan: &Mutex<Plan>) {
    let delay = plan.lock().delay;
    if !delay.is_zero() {
        tokio::time::sleep(delay).await;
    }
}

async fn delay_read(plan: &Mutex<Plan>) {
    let delay = plan.lock().read_delay;
    if !delay.is_zero() {
        tokio::time::sleep(delay).await;
    }
}

/// Returns the error after the delay.
async fn fail_after((time, error): (Duration, StoreError)) -> StoreError {
    tokio::time::sleep(time).await;
    error
}

/// A view that injects read faults.
#[derive(Clone)]
pub struct FaultyView {
    inner: View,
    packs: bool,
    /// Reads left before expiry, shared by all clones. `None` means that the view never expires.
    reads_left: Arc<Mutex<Option<u32>>>,
    opened_at: Instant,
    plan: Arc<Mutex<Plan>>,
}

impl FaultyView {
    /// Returns the records and the instance of `key`, if this view has to unpack them.
    fn packed(&self, key: &[u8]) -> Option<(&MemoryView, Appended)> {
        match &self.inner {
            View::Memory(view) if self.packs => Some((view, appended(key)?)),
            _ => None,
        }
    }

    async fn value(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        match self.packed(key).filter(|(_, appended)| appended.has(key)) {
            Some((view, appended)) => view.get_appended(&appended, key).await,
            None => self.inner.get(key).await,
        }
    }

    /// Counts a read, and fails it if the store is unavailable or the view has expired.
    fn check(&self) -> Result<(), StoreError> {
        self.plan.lock().check_available()?;
        if self.plan.lock().views_age && self.opened_at.elapsed() > VIEW_TIME {
            return Err(StoreError::ViewExpired);
        }
        match self.reads_left.lock().as_mut() {
            None => Ok(()),
            Some(0) => Err(StoreError::ViewExpired),
            Some(left) => {
                *left -= 1;
                Ok(())
            }
        }
    }

    /// Returns the delay and the error to inject into a read of `key`, if any.
    fn failure_for(&self, key: &[u8]) -> Option<(Duration, StoreError)> {
        let plan = self.plan.lock();
        let (failing_key, time, error) = plan.failing_key.as_ref()?;
        (failing_key == key).then(|| (*time, error.clone()))
    }

    pub(crate) async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.check()?;
        if let Some(failure) = self.failure_for(key) {
            return Err(fail_after(failure).await);
        }
        delay_read(&self.plan).await;
        self.value(key).await
    }

    pub(crate) async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, StoreError> {
        self.check()?;
        if let Some(failure) = keys.iter().find_map(|key| self.failure_for(key)) {
            return Err(fail_after(failure).await);
        }

        self.plan.lock().records += keys.len();
        delay_read(&self.plan).await;

        match keys.first().and_then(|key| self.packed(key)) {
            Some((view, appended)) if keys.iter().all(|key| appended.has(key)) => {
                view.get_many_appended(&appended, keys).await
            }
            Some(_) => {
                let mut values = Vec::new();
                for key in keys {
                    values.push(self.value(key).await?);
                }
                Ok(values)
            }
            None => self.inner.get_many(keys).await,
        }
    }

    pub(crate) async fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        self.check()?;
        delay(&self.plan).await;

        let page = match self.packed(start) {
            Some((view, appended)) => {
                view.scan_packed(Some(appended), start, end, limit, direction)
                    .await?
            }
            None => self.inner.scan(start, end, limit, direction).await?,
        };
        self.plan.lock().records += page.items.len();
        Ok(page)
    }

    pub(crate) async fn scan_once(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
    ) -> Result<Page, StoreError> {
        self.check()?;
        delay(&self.plan).await;
        let page = self.inner.scan_once(start, end, limit).await?;
        self.plan.lock().records += page.items.len();
        Ok(page)
    }

    pub(crate) async fn prune(
        &self,
        start: &[u8],
        end: &[u8],
        keys: Vec<Bytes>,
    ) -> Result<Vec<Op>, StoreError> {
        self.check()?;
        match self.packed(start) {
            Some((view, appended)) => view.prune_packed(&appended, start, end, keys).await,
            None => self.inner.prune(start, end, keys).await,
        }
    }
}
