//! Decides whether a change is completed or canceled.
//!
//! The master may go down at any step of a change, and requests must not wait for it. So the
//! *outcome*, which is the configuration after the one that names the change, is first stored in
//! the group that owned the partition. Requests follow a completion from there, and the master only
//! records it. A cancellation goes to the same key, so the first of the two wins.
//!
//! A group that is down must not block changes either. If the owner cannot store the outcome:
//!
//! - A finished change is completed by the master alone.
//! - A split or merge is canceled by the master alone. Its keys stay in one group either way.
//! - A move depends on its destination. If that has its fence, it has all keys and may already be
//!   serving them, so the move is completed. Otherwise it stores the cancellation, and will never
//!   accept the fence.

use super::backend::{Keyspace, get, get_results, mod_revision_equals, when};
use super::config::{Configuration, Task};
use super::group::Group;
use super::layout::{change_key, fence_key, saved_configuration_key};
use super::lock::{ChangeLock, Record, WRONG_KEYSPACE};
use super::master::Stored;
use super::router::Router;
use super::{Error, Result, saved};
use std::time::Duration;
use tokio::time::timeout;

/// How long a finished change waits for its owner to store the outcome. Requests are paused
/// meanwhile.
const OWNER_TIMEOUT: Duration = Duration::from_secs(1);

/// The configuration that ends a change.
pub(super) struct Outcome {
    pub(super) next: Configuration,
    /// Whether a group has stored it. Otherwise it counts only once the master has.
    is_in_group: bool,
}

impl Outcome {
    fn in_group(next: Configuration) -> Self {
        Self {
            next,
            is_in_group: true,
        }
    }

    fn for_master(next: Configuration) -> Self {
        Self {
            next,
            is_in_group: false,
        }
    }

    /// Returns the outcome that a group has in its copy of the configuration. Fails with
    /// [`Error::Ahead`] if that copy is anything but an outcome of the change of `known`.
    fn from_copy(known: &Configuration, group: &str, copy: Configuration) -> Result<Self> {
        if copy == known.completed()? || copy == known.cancelled()? {
            return Ok(Self::in_group(copy));
        }
        Err(Error::Ahead(group.to_owned()))
    }

    /// Returns whether this completes the change of `known`, rather than canceling it.
    pub(super) fn completes(&self, known: &Configuration) -> bool {
        known.completed().is_ok_and(|next| next == self.next)
    }
}

/// Stores `next` in the owner as the outcome of the change of `known`, unless it has one already.
/// Returns the outcome that counts.
async fn propose<K: Keyspace>(
    owner: &Group<K>,
    known: &Configuration,
    next: &Configuration,
) -> Result<Outcome> {
    loop {
        let reads = vec![get(&saved_configuration_key()), get(&change_key())];
        let mut results = get_results(owner.txn(when(Vec::new(), reads)).await?);
        let copy = Stored::read(results.next().flatten())?;
        let record = results.next().flatten().ok_or(WRONG_KEYSPACE)?;
        if known.is_behind(&copy.configuration) {
            return Outcome::from_copy(known, &owner.name, copy.configuration);
        }

        // A forced join claims a keyspace with a new record before it stores a configuration there.
        // In between, only the record shows that this change is outdated.
        if Record::read(&record.value)?.number > known.number {
            return Err(Error::Ahead(owner.name.clone()));
        }

        let guards = vec![mod_revision_equals(&change_key(), record.mod_revision)];
        if saved::replace(owner, &copy, next, guards).await? {
            return Ok(Outcome::in_group(next.clone()));
        }
    }
}

/// Cancels the change of `known` in its owner, unless it has been completed there.
async fn cancel_in_owner<K: Keyspace>(owner: Group<K>, known: &Configuration) -> Result<Outcome> {
    owner.probe().await?;

    // Taking the lock stops a running move before it pauses the partition for nothing.
    match ChangeLock::take(known, owner.clone(), known.change_number()).await {
        Ok(_) | Err(Error::Ahead(_)) => propose(&owner, known, &known.cancelled()?).await,
        Err(error) => Err(error),
    }
}

/// Cancels the move of `partition` in its destination, unless that has taken the partition over.
async fn cancel_in_destination<K: Keyspace>(
    destination: Group<K>,
    known: &Configuration,
    partition: u64,
) -> Result<Outcome> {
    destination.probe().await?;
    let number = known.change_number();
    let cancelled = known.cancelled()?;

    let lock = match ChangeLock::take(known, destination.clone(), number).await {
        Ok(lock) => Some(lock),
        Err(Error::Ahead(_)) => return stored_outcome(&destination, known).await,
        // A destination that has lost its data serves nothing.
        Err(error) if error == WRONG_KEYSPACE => return Ok(Outcome::for_master(cancelled)),
        // A full group cannot store the lock, but neither can it store the fence.
        Err(error) if error.is_full() => None,
        Err(error) => return Err(error),
    };

    let fence = destination.read_key(&fence_key(partition)).await?;
    if fence.is_some_and(|fence| fence.value == known.fence_value(number)) {
        return Ok(Outcome::for_master(known.completed()?));
    }
    if let Some(mut lock) = lock {
        lock.write(vec![saved::put_copy(&cancelled)?]).await?;
    }
    Ok(Outcome::for_master(cancelled))
}

/// Returns the outcome of the change of `known` from a group that has seen a later configuration.
pub(super) async fn stored_outcome<K: Keyspace>(
    group: &Group<K>,
    known: &Configuration,
) -> Result<Outcome> {
    let copy = saved::load(group).await?;
    Outcome::from_copy(known, &group.name, copy.configuration)
}

impl<K: Keyspace> Router<K> {
    /// Completes the change of `known`, whose steps are done, unless it has been canceled.
    pub(super) async fn decide_to_complete(&self, known: &Configuration) -> Result<Outcome> {
        let owner = self.group(known, known.owner_of_change()?)?;
        let next = known.completed()?;
        let proposed = timeout(OWNER_TIMEOUT, propose(&owner, known, &next)).await;
        match proposed {
            Ok(result @ (Ok(_) | Err(Error::Ahead(_)))) => result,
            Ok(Err(_)) | Err(_) => Ok(Outcome::for_master(next)),
        }
    }

    /// Cancels the change of `known`, unless requests may already be following its completion.
    /// Fails for a move if neither of its groups can tell.
    pub(super) async fn decide_to_cancel(&self, known: &Configuration) -> Result<Outcome> {
        let cancelled = known.cancelled()?;
        let in_owner = async {
            let owner = self.group(known, known.owner_of_change()?)?;
            cancel_in_owner(owner, known).await
        };
        if let result @ (Ok(_) | Err(Error::Ahead(_))) = in_owner.await {
            return result;
        }

        let Some(Task::Move { partition, to }) = known.task() else {
            return Ok(Outcome::for_master(cancelled));
        };
        match cancel_in_destination(self.group(known, to)?, known, *partition).await {
            Err(Error::Unavailable { group, reason }) => {
                let reason = format!(
                    "{reason}; the source of the move cannot say either whether it has taken \
                     effect: start one of the two groups, with an empty data directory if it is \
                     lost"
                );
                let reason = reason.into();
                Err(Error::Unavailable { group, reason })
            }
            result => result,
        }
    }

    /// Stores the outcome of the change of `stored` in the master, and tells the destination of a
    /// completed move. Returns `None` if the master has another successor.
    pub(super) async fn record(
        &self,
        stored: &Stored,
        outcome: &Outcome,
    ) -> Result<Option<Stored>> {
        let known = &stored.configuration;
        let is_completed = outcome.completes(known);
        let storing = self.master().store(stored, outcome.next.clone());
        let telling = async {
            if is_completed
                && let Some(Task::Move { to, .. }) = known.task()
                && let Ok(destination) = self.group(known, to)
            {
                saved::offer(&destination, &outcome.next).await;
            }
        };

        if !outcome.is_in_group {
            let recorded = storing.await?;
            if recorded.is_some() {
                telling.await;
            }
            return Ok(recorded);
        }

        // The destination's nodes need the outcome most if the master does not respond.
        match tokio::join!(storing, telling).0 {
            Err(Error::Unavailable { group, reason }) if is_completed => {
                let reason = format!(
                    "{reason}; the change has taken effect, and a gateway, a node or `kvtool shard \
                     resume` records it when the master is back"
                );
                let reason = reason.into();
                Err(Error::Unavailable { group, reason })
            }
            result => result,
        }
    }
}
