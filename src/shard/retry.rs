//! The retry state of one read or write.
//!
//! An attempt is retried if its fence did not match or its group did not respond. The request
//! records either here, and the router uses that to decide whether to reload the configuration
//! before the next attempt.

use super::backend::{Fault, RETRY_TIMEOUT};
use super::{Error, Result};
use crate::error::retry::Backoff;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A configuration that is, or may be, outdated.
#[derive(Clone, Copy)]
pub(super) struct Stale {
    /// The number of the configuration.
    pub(super) number: u64,
    /// When the doubt arose. Only a reload that began after this can confirm the configuration.
    pub(super) detected_at: Instant,
}

impl Stale {
    pub(super) fn detected_now(number: u64) -> Self {
        Self {
            number,
            detected_at: Instant::now(),
        }
    }
}

/// What a request has learned from its failed attempts.
pub(super) struct Retry {
    pub(super) deadline: Instant,
    backoff: Backoff,
    /// Whether a shard node rejects the request instead of sending it to another group.
    pub(super) is_local_only: bool,
    /// The last configuration that did not match a fence.
    pub(super) stale: Option<Stale>,
    /// The last group that failed to respond, and the reason.
    pub(super) unresponsive: Option<(String, Arc<str>)>,
}

impl Retry {
    /// Starts the time limit of a request. With `is_local_only`, a shard node rejects keys of other
    /// groups. Otherwise the request goes to whichever group owns its keys.
    pub(super) fn new(is_local_only: bool) -> Self {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        Self {
            deadline,
            backoff: Backoff::for_request(deadline),
            is_local_only,
            stale: None,
            unresponsive: None,
        }
    }

    /// Records that the configuration with this `number` did not match a fence, and fails if the
    /// deadline has passed. The first retry is immediate, because reloading the configuration may
    /// be enough. Before later ones this sleeps, because a change is probably under way.
    pub(super) async fn fenced(&mut self, number: u64) -> Result<()> {
        let is_repeated = self.stale.is_some();
        self.stale = Some(Stale::detected_now(number));
        if is_repeated {
            self.check()?;
            self.backoff.pause().await;
        }
        self.check()
    }

    /// Records that a group did not respond, and sleeps. A rejection is final and is returned as an
    /// error.
    pub(super) async fn failed(&mut self, group: &str, fault: Fault) -> Result<()> {
        let Fault::Unsettled(reason) = fault else {
            return Err(fault.into_error(group));
        };

        self.unresponsive = Some((group.to_owned(), reason));
        self.check()?;
        self.backoff.pause_after_failure().await;
        // Check again: a suspended process may have slept much longer.
        self.check()
    }

    /// Returns how long the request has been running.
    pub(super) fn elapsed(&self) -> Duration {
        RETRY_TIMEOUT.saturating_sub(self.deadline.saturating_duration_since(Instant::now()))
    }

    /// Fails if the deadline has passed.
    pub(super) fn check(&self) -> Result<()> {
        if self.backoff.may_retry() {
            return Ok(());
        }

        // If all groups have responded, the attempts have failed at a fence or lost to other writes.
        let (group, reason) = self.unresponsive.clone().unwrap_or_else(|| {
            let reason = match self.stale {
                Some(_) => "its partition is moving, or `kvtool shard resume` is needed",
                None => "other servers keep changing the key first: send its writes to one server",
            };
            ("the group".to_owned(), reason.into())
        });
        Err(Error::Unavailable { group, reason })
    }
}
