//! A keyspace that several servers keep together, by the Raft protocol.
//!
//! - `entry`: a batch as an entry of the log.
//! - `core`: one member of one group. It is told of messages, ticks and proposals, and answers
//!   with what is to be sent, written and applied, and in which order.
//! - `log`: the log as the core reads it.
//! - `proposals`, `reads`: whom this member owes an answer.
//! - `check`: what is refused of what peers send.
//! - `change`: which changes of members are made.
//! - `members`: who belongs to the group, and where they are.
//! - `state`: committed entries applied to a state.
//! - `queue`: messages that wait.
//! - `sim`: whole clusters in one thread, from a seed.
//!
//! Nothing of these touches a disk, a socket or a clock, so a cluster can be run by a simulator.
//! What does:
//! - `wal`: the log on a disk, and `recent`, its end in memory.
//! - `home`: what a member finds on its disk when it starts.
//! - `founding`: a group that begins with a state.
//! - `survivor`: a group of one, of a member whose group has lost its quorum.
//! - `driver`: the one thread that drives a member.
//! - `whole`: whole states, for members that lag behind the log.
//!
//! `docs/adr/0013-raft-store.md` says why the order of its effects is safe.

mod apply;
mod bootstrap;
mod conf_change;
mod data_dir;
mod driver;
mod entry;
mod entry_cache;
pub(crate) mod force_new_cluster;
mod log;
mod logger;
mod members;
mod node;
mod proposals;
mod queue;
mod read_index;
mod ready;
#[cfg(test)]
mod sim;
mod snapshot;
#[cfg(test)]
pub(crate) mod tests;
mod validate;
mod wal;

pub use self::entry::{Malformed, decode, encode};
pub use self::log::{Fit, Log, LogError, Point};
pub use self::members::{Member, Members, cluster_id, member_id};
pub use self::proposals::NotProposed;
pub use self::queue::{MessageReceiver, MessageSender, message_queue};
pub use ::raft::eraftpb;
pub use bootstrap::found_with_state;
pub use conf_change::{Change, NotChanged, Policy, Refused};
pub use force_new_cluster::{Survivor, force_new_cluster};
pub use node::{Core, Role, Settings, Standing};
pub use ready::{Committed, Effects, Payload, Turn, Write};
pub use snapshot::{Incoming, Outgoing};
pub use validate::Refusal;

use super::local::{BlockCache, Local, LocalView, POINT_KEY, sync_directory};
use super::{
    ApplyError, Batch, Changes, Consistency, Leadership, Limits, Progress, StoreError, Usage,
    closed,
};
use crate::stats::{Distribution, Histogram};
use ::raft::eraftpb::Message;
use arc_swap::ArcSwap;
use data_dir::Home;
use driver::{Ask, Driver, Inbox};
use futures_util::future::BoxFuture;
use snapshot::Arrived;
use std::collections::{HashMap, HashSet, VecDeque};
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, OwnedMutexGuard, mpsc, oneshot, watch};
use wal::Wal;

/// Names a caller who waits for an answer; the one who makes it says what it means.
pub type Token = u64;

/// The only group of a process, so far.
const GROUP: u64 = 1;
/// Where the log is in a member's directory.
const LOG: &str = "log";
/// Lies there until the directory is that of a member: a start may be cut short.
const BEGINNING: &str = "BEGINNING";
/// Lies there when the member must not start again: it has founded its group a second time.
const ALREADY_STARTED: &str = "ALREADY_STARTED";
/// The index and the term that a group begins with.
const FIRST: u64 = 1;
/// What waits for the thread; further callers wait their turn.
const QUEUE_ASKS: usize = 1024;
/// What peers have sent and the thread has not taken; further messages are lost.
const QUEUE_MESSAGES: usize = 1024;
/// How long a read waits for a quorum.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a change of members waits for a leader and for others to end, and another member for
/// being the leader.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a member that ends waits for another one to lead.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(1);
/// After this long a change that others were in the way of is tried again.
const CHANGE_PAUSE: Duration = Duration::from_millis(100);

/// The way to other members. A message may be lost, or come late, or twice.
pub trait Carrier: Send + Sync {
    /// Takes a message to the member it names, and does not wait; `false` when it is lost.
    fn send(&self, message: Message) -> bool;

    /// Takes a whole state to the member that its message names, and does not wait.
    fn send_state(&self, state: Outgoing);

    /// For how long it has been connected to a member without a break; one that needs no
    /// connections always was.
    fn connected_for(&self, _: u64) -> Duration {
        Duration::MAX
    }

    /// Whether a member has room on its disk, as far as it has said; `None`: nothing was heard of it for long.
    fn has_room(&self, _: u64) -> Option<bool> {
        Some(true)
    }
}

/// A carrier for those who are alone.
#[derive(Debug, Clone, Copy)]
pub struct Nobody;

impl Carrier for Nobody {
    fn send(&self, _: Message) -> bool {
        false
    }

    fn send_state(&self, _: Outgoing) {}
}

/// Who a member is, and how it keeps time.
#[derive(Debug, Clone)]
pub struct Options {
    /// Its id; not 0. As with all that follows up to the founders, a directory that is a member's
    /// already knows better.
    pub id: u64,
    /// The group's id.
    pub cluster_id: u64,
    /// All who found the group, itself too: the same on each of them. None for one that joins a
    /// group which knows of it.
    pub founders: Vec<Member>,
    /// Time between two signs of life of a leader.
    pub heartbeat: Duration,
    /// So many of them are missed before others ask to be elected.
    pub election_heartbeats: usize,
    /// Which changes of the members it refuses while it leads.
    pub policy: Policy,
    /// For its state.
    pub blocks: BlockCache,
}

/// A member of a group. Cheap to clone; clones are the same member.
#[derive(Clone)]
pub struct Raft {
    id: u64,
    /// Its data directory.
    path: Arc<Path>,
    local: Local,
    asks: mpsc::Sender<Ask>,
    messages: MessageSender,
    states: mpsc::Sender<Arrived>,
    /// A state that has not come whole.
    staged: Arc<Mutex<Option<Incoming>>>,
    leadership: watch::Receiver<Leadership>,
    members: watch::Receiver<Members>,
    /// What its log began behind, if there was nothing else in it when it was opened.
    begins_behind: Option<u64>,
    progress: Arc<ArcSwap<Progress>>,
    /// Of what was not proposed here.
    elsewhere: Arc<Changes>,
    write_times: Arc<Histogram>,
    /// No quorum has room on its disks.
    is_full: Arc<AtomicBool>,
}

/// A state that comes in; what there is of it stays for the next try when this is dropped.
pub struct Stage {
    place: OwnedMutexGuard<Option<Incoming>>,
    state: Option<Incoming>,
}

impl Stage {
    /// The state, to be added to.
    pub fn state(&mut self) -> Option<&mut Incoming> {
        self.state.as_mut()
    }

    /// Removes what there is: it has failed, and the next try begins anew.
    pub fn discard(mut self) {
        if let Some(state) = self.state.take() {
            state.into_staged().discard();
        }
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        *self.place = self.state.take();
    }
}

impl Raft {
    /// Opens a member in a directory. An empty one becomes that of a founder, or of one that
    /// joins; one that a single server has kept alone becomes a group of one with all it holds.
    pub fn open(
        path: &Path,
        options: &Options,
        carrier: Arc<dyn Carrier>,
    ) -> Result<Self, StoreError> {
        let local = Local::open_replica(path, options.blocks)?;
        let shared = local.shared().clone();
        let engine = shared.engine().map_err(StoreError::Fatal)?;
        let fault = |error| engine.fault("reading its point", &error);
        let beginning = path.join(BEGINNING);
        let failed = |error: io::Error| {
            let directory = path.display();
            StoreError::Fatal(format!("cannot make {directory} that of a member: {error}").into())
        };
        if !path.join(LOG).exists() {
            let marked = File::create(&beginning).and_then(|_| sync_directory(path));
            marked.map_err(failed)?;
        }
        let wal = Wal::open(&path.join(LOG))?;
        let home = match engine.record(POINT_KEY).map_err(fault)? {
            Some(point) => Home::known(&engine, &wal, &point)?,
            None => Home::found(&engine, &wal, options)?,
        };
        if beginning.exists() {
            let done = fs::remove_file(&beginning).and_then(|()| sync_directory(path));
            done.map_err(failed)?;
        }
        drop(engine);
        let Home {
            log,
            hard_state,
            point,
            members,
        } = home;
        if log.is_half_forced(&point) {
            return Err(StoreError::Fatal(HALF_FORCED.into()));
        }
        let id = log.owner;
        if path.join(ALREADY_STARTED).exists() {
            return Err(StoreError::Fatal(founded_again(id).into()));
        }
        let committed = hard_state.commit;
        let (cut, cut_term) = log.cut();
        // There may be nothing behind a whole state either, but that is of a later term.
        let is_new = log.last_index() == cut && cut_term <= FIRST;
        let settings = Settings {
            id,
            opening: rand::random(),
            election_ticks: options.election_heartbeats,
            heartbeat_ticks: 1,
        };
        let write_times = log.write_times.clone();
        let is_alone = point.members.voters == [id];
        // Else a log whose member never runs for long enough to fill memtables would not be cut.
        let durable = log.file_ends(point.index).collect();
        let mut core = Core::new(&settings, log, hard_state, point);
        if is_alone {
            core.campaign();
        }
        let (leadership, told) = watch::channel(Leadership {
            is_leader: false,
            leader: None,
            is_heard: true,
            term: 0,
            until: None,
        });
        let progress = Arc::new(ArcSwap::from_pointee(Progress::default()));
        let (members, members_told) = watch::channel(members);
        let (asks, asked) = mpsc::channel(QUEUE_ASKS);
        let (messages, said) = message_queue(QUEUE_MESSAGES);
        let (states, arrived) = mpsc::channel(1);
        let staged = Arc::new(Mutex::new(None));
        let (reporting, reports) = mpsc::unbounded_channel();
        let elsewhere = Arc::new(Changes::new());
        let election = options.election_heartbeats as u32;
        let is_full = Arc::<AtomicBool>::default();
        let mut driver = Driver {
            id,
            core,
            shared,
            carrier,
            policy: options.policy,
            leadership,
            progress: progress.clone(),
            elsewhere: elsewhere.clone(),
            members,
            tick: options.heartbeat,
            tenure: options.heartbeat * election,
            waiting: HashMap::new(),
            next_token: 0,
            held: VecDeque::new(),
            unapplied: VecDeque::new(),
            unapplied_bytes: 0,
            applied_at: Instant::now(),
            sealed: VecDeque::new(),
            durable,
            reporting,
            staged: staged.clone(),
            arrived: None,
            refused: HashSet::new(),
            ends_at: None,
            is_full: is_full.clone(),
            yielded_at: None,
            closing: None,
        };
        let inbox = Inbox {
            asks: asked,
            messages: said,
            states: arrived,
            reports,
        };
        // Before anybody is told who belongs to the group, or sees a state that is ahead in parts.
        driver.catch_up(committed)?;
        driver.leave_if_removed();
        driver::start(driver, inbox)?;
        Ok(Self {
            id,
            path: path.into(),
            local,
            asks,
            messages,
            states,
            staged,
            leadership: told,
            members: members_told,
            begins_behind: is_new.then_some(cut),
            progress,
            elsewhere,
            write_times,
            is_full,
        })
    }

    /// Its id.
    pub fn id(&self) -> u64 {
        self.id
    }

    /// The group's id.
    pub fn cluster_id(&self) -> u64 {
        self.members.borrow().cluster_id
    }

    /// Who belongs to the group, now and as it changes.
    pub fn members(&self) -> watch::Receiver<Members> {
        self.members.clone()
    }

    /// Takes a message that another member has sent; it is lost when too many wait, or too large ones.
    pub fn receive(&self, message: Message) {
        self.messages.send(message);
    }

    /// Whether this member is as far as the state that goes with a message.
    pub fn has_state(&self, message: &Message) -> bool {
        Point::of(message.get_snapshot()).index <= self.progress().applied
    }

    /// Begins to take in the state that goes with a message, or goes on where that was left;
    /// `None` while another one comes in, or when its sender leads no more.
    pub fn stage(&self, message: &Message) -> Result<Option<Stage>, StoreError> {
        // The message would not be heeded, and the state must not take the place of a newer one.
        if message.term < self.leadership.borrow().term {
            return Ok(None);
        }
        let Ok(mut place) = self.staged.clone().try_lock_owned() else {
            return Ok(None);
        };
        let point = Point::of(message.get_snapshot());
        let state = match place.take() {
            Some(state) if state.is(&point) => state,
            other => {
                // First, for both have one place on the disk.
                drop(other);
                let engine = self.local.shared().engine();
                let staged = engine.map_err(StoreError::Fatal)?.stage()?;
                Incoming::new(point, staged)
            }
        };
        Ok(Some(Stage {
            place,
            state: Some(state),
        }))
    }

    /// Takes a message, with the state that goes with it: whole and durable.
    pub async fn install(&self, message: Message, mut stage: Stage) -> Result<(), StoreError> {
        let (taken, answer) = oneshot::channel();
        if let Some(state) = stage.state.take() {
            let arrived = Arrived {
                message,
                state,
                taken,
            };
            // An error is the end of the thread, which the answer tells of.
            let _ = self.states.send(arrived).await;
        }
        let lost = || StoreError::Unavailable("the state was not taken".into());
        stage.state = answer.await.map_err(|_| lost())?;
        // What was no news would only take room. What an error leaves goes at the next start.
        let _ = tokio::task::spawn_blocking(move || stage.discard()).await;
        Ok(())
    }

    /// Whether the disks of so many members are nearly full that no quorum has room.
    pub fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    /// Whether the disk of this one is.
    pub fn is_disk_full(&self) -> bool {
        self.local.shared().disk.lock().is_full
    }

    /// A snapshot.
    pub async fn view(&self, consistency: Consistency) -> Result<LocalView, StoreError> {
        // Who is alone has applied whatever was acknowledged, and nobody has to be asked.
        if consistency == Consistency::Linearizable && self.progress().alone_since.is_none() {
            let (reply, safe) = oneshot::channel();
            match tokio::time::timeout(READ_TIMEOUT, self.ask(Ask::Read(reply), safe)).await {
                Ok(safe) => safe.map_err(StoreError::Fatal)?,
                Err(_) => {
                    let sentence = "no quorum of the members says how far the data goes";
                    return Err(StoreError::Unavailable(sentence.into()));
                }
            }
        }
        self.local.view()
    }

    /// Applies a batch, by way of the member that leads.
    pub async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.limits().check(&batch)?;
        let (reply, answer) = oneshot::channel();
        let answer = self.ask(Ask::Apply(batch, reply), answer).await;
        answer.map_err(ApplyError::Fatal)?
    }

    /// Changes who belongs to the group, by way of the member that leads. `Ok` when the change is
    /// in the [`members`](Self::members) of this one.
    pub async fn change(&self, change: Change) -> Result<(), NotChanged> {
        let deadline = Instant::now() + CHANGE_TIMEOUT;
        let mut members = self.members();
        loop {
            members.mark_unchanged();
            let (reply, answer) = oneshot::channel();
            let asked = self.ask(Ask::Change(change.clone(), reply), answer).await;
            match asked.map_err(NotChanged::Fatal)? {
                Err(NotChanged::Refused(Refused::Busy) | NotChanged::NoLeader)
                    if Instant::now() < deadline =>
                {
                    // Most often it is another change that ends.
                    let _ = tokio::time::timeout(CHANGE_PAUSE, members.changed()).await;
                }
                answer => return answer,
            }
        }
    }

    /// Ends the member: others say that it was removed, which it could not hear of. One that has heard of it
    /// ends by itself, when it has given its last votes.
    pub async fn expel(&self) {
        if !self.members.borrow().was_removed(self.id) {
            self.end(removed(self.id)).await;
        }
    }

    /// Others say that this member has started before. One that knows nothing of it has lost its disk, with
    /// what it had acknowledged and for whom it had voted: it ends, and the error says why.
    pub async fn remember(&self) -> Result<(), String> {
        // Before the members are looked at: whoever is added in between calls later than now.
        let progress = self.progress();
        let is_new = |begin: u64| progress.applied <= begin;
        let sentence = if self.has_added_nobody() {
            if progress.alone_since.is_none() {
                return Err("its log may name members that its state does not have yet".to_owned());
            }
            let sentence = founded_again(self.id);
            // Else each further start would serve until somebody calls. If this fails, the next one does.
            let _ = std::fs::write(self.path.join(ALREADY_STARTED), &sentence);
            sentence
        } else if self.begins_behind.is_some_and(is_new) {
            already_started(self.id)
        } else {
            return Ok(());
        };
        self.end(sentence.as_str().into()).await;
        Err(sentence)
    }

    /// Whether this member has founded its group alone and knows of no other, so that no other can know it. One that
    /// was made a group of one by force may have missed that members were added, but it has removed some.
    fn has_added_nobody(&self) -> bool {
        let members = self.members.borrow();
        members.members.keys().eq([&self.id]) && members.removed.is_empty()
    }

    async fn end(&self, sentence: Arc<str>) {
        // One that has ended already need not be told.
        let _ = self.asks.send(Ask::End(sentence)).await;
    }

    /// Whether it has ended because it was removed.
    pub fn was_removed(&self) -> bool {
        let ended = self.local.shared().engine().err();
        ended.is_some_and(|sentence| sentence == removed(self.id))
    }

    /// Lets another member lead, if this one does and that one can; false when it does not in time.
    pub async fn transfer(&self, to: u64) -> Result<bool, Arc<str>> {
        let mut leadership = self.leadership();
        let (reply, answer) = oneshot::channel();
        self.ask(Ask::Transfer(to, reply), answer).await?;
        let leads = |now: &Leadership| match to == self.id {
            true => now.is_leader,
            false => now.leader == Some(to),
        };
        let led = tokio::time::timeout(CHANGE_TIMEOUT, leadership.wait_for(leads)).await;
        Ok(matches!(led, Ok(Ok(_))))
    }

    /// Lets another member lead, if this one does and one can: for one that is about to end, so that
    /// the others need not find out that it has.
    pub async fn hand_over(&self) {
        let (reply, answer) = oneshot::channel();
        let handing_over = async {
            if let Ok(Some(heir)) = self.ask(Ask::Heir(reply), answer).await {
                let _ = self.transfer(heir).await;
            }
        };
        // Else they do find out.
        let _ = tokio::time::timeout(HAND_OVER_TIMEOUT, handing_over).await;
    }

    /// Asks the thread; the error is why it has gone.
    async fn ask<T>(&self, ask: Ask, answer: oneshot::Receiver<T>) -> Result<T, Arc<str>> {
        if self.asks.send(ask).await.is_ok()
            && let Ok(answer) = answer.await
        {
            return Ok(answer);
        }
        match self.local.shared().engine() {
            Ok(_) if self.members.borrow().was_removed(self.id) => Err(removed(self.id)),
            Ok(_) => Err("the thread of the store has died: start kvtool again".into()),
            Err(sentence) => Err(sentence),
        }
    }

    /// Whether a directory is that of a member already.
    pub fn is_member(path: &Path) -> bool {
        path.join(LOG).is_dir() && !path.join(BEGINNING).exists()
    }

    /// Completes with the reason when the member serves nobody any more: it has ended, or was removed and
    /// stays for its last votes alone.
    pub async fn failed(&self) -> Arc<str> {
        let mut members = self.members();
        let is_gone = |members: &Members| members.was_removed(self.id);
        if members.wait_for(is_gone).await.is_ok() {
            return removed(self.id);
        }
        let engine = self.local.shared().engine();
        engine.err().unwrap_or_else(closed)
    }

    /// Completes after the next batch of any key that is applied here, whoever wrote it.
    pub fn changed(&self) -> BoxFuture<'static, ()> {
        self.local.changed()
    }

    /// Completes after the next batch that is applied here and was not proposed here.
    pub fn changed_elsewhere(&self) -> BoxFuture<'static, ()> {
        self.elsewhere.next()
    }

    /// Who leads the group.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.clone()
    }

    /// What a batch may hold.
    pub fn limits(&self) -> Limits {
        self.local.limits()
    }

    /// What the state occupies.
    pub fn usage(&self) -> Result<Usage, StoreError> {
        self.local.usage()
    }

    /// How far it is.
    pub fn progress(&self) -> Progress {
        **self.progress.load()
    }

    /// How long writes of the log took that had to become durable, in nanoseconds.
    pub fn disk_times(&self) -> Distribution {
        self.write_times.get()
    }

    /// How long writes of the state took, in nanoseconds; `None` once it has ended.
    pub fn commit_times(&self) -> Option<Distribution> {
        self.local.disk_times()
    }

    /// Rewrites the state without what is dead.
    pub async fn reclaim(&self) -> Result<(), StoreError> {
        self.local.reclaim().await
    }

    /// Finishes what is waiting and gives up the directory; one that was removed gives its last votes first.
    pub async fn close(&self) -> Result<(), StoreError> {
        // Before it is asked: the thread may be waiting for them.
        self.local.shared().end_merges();
        let (reply, answer) = oneshot::channel();
        let closed = self.ask(Ask::Close(reply), answer).await;
        closed.map_err(StoreError::Fatal)
    }
}

/// What a member says that was to become a group of one, and has only a part of the state for it.
const HALF_FORCED: &str = "`kvtool force-new-cluster` was not completed here: run it again; or, if the other members \
                           are back, remove this one, empty its data directory and add it again";

/// What a member says that others know from before, and that has nothing of it.
pub fn already_started(id: u64) -> String {
    format!(
        "member {id:x} has already been bootstrapped, and its data directory has lost what it held: remove \
         it from the cluster with `kvtool member remove`, add it again, and start it with an empty \
         data directory and --initial-cluster-state existing"
    )
}

/// The same of one that has founded its group alone, a second time.
fn founded_again(id: u64) -> String {
    let sentence = already_started(id);
    format!(
        "{sentence}; or, if the members that call it are of another cluster, stop those and delete the file \
         {ALREADY_STARTED} in its data directory"
    )
}

/// How it begins what a member says that was removed from its group: in etcd's words, for scripts wait for them.
const REMOVED: &str = "the member has been permanently removed from the cluster";

/// What a member says that was removed from its group.
pub fn removed(id: u64) -> Arc<str> {
    format!(
        "{REMOVED}: to join again, {id:x} needs an empty data directory and a new id, which `kvtool member \
         add` gives"
    )
    .into()
}

/// Whether a store has ended with that sentence.
pub fn tells_removal(sentence: &str) -> bool {
    sentence.starts_with(REMOVED)
}
