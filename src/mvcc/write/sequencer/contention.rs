//! Other servers that write by themselves, where only one batch at a time can be the next.

use crate::mvcc::cluster::forward;
use crate::mvcc::write::queue::Pending;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Conflicts in a row after which a pause comes before the next evaluation.
const CONFLICTS_AT_ONCE: u32 = 2;
/// The longest pause after a conflict at first; it doubles with each further one.
const CONFLICT_PAUSE: Duration = Duration::from_millis(2);
/// The longest pause after any number of conflicts.
const CONFLICT_PAUSE_MAX: Duration = Duration::from_millis(16);
/// A server that was beaten this lately has rivals, and makes room for them after its own batches.
const RIVALRY: Duration = Duration::from_secs(1);
/// The longest time it makes room for.
const ROOM_MAX: Duration = Duration::from_millis(64);

/// What a server knows of them.
#[derive(Default)]
pub struct Rivals {
    /// When one of them was first, the last time.
    beaten: Option<Instant>,
}

impl Rivals {
    /// One of them was first.
    pub fn won(&mut self) {
        self.beaten = Some(Instant::now());
    }

    /// Whether one of them was first lately.
    pub fn are_near(&self) -> bool {
        self.beaten.is_some_and(|at| at.elapsed() < RIVALRY)
    }

    /// After a batch that took so long, lets them have theirs. Who has just won knows the newest
    /// state and is ready again before anybody else: without a pause he wins for ever.
    pub async fn make_room(&self, took: Duration) {
        if self.are_near() {
            let pause = took.mul_f64(2.0 * rand::random::<f64>());
            sleep(pause.min(ROOM_MAX)).await;
        }
    }
}

/// Where the server that leads can be reached again, it is better asked than competed with:
/// gives back what came in before. Nothing of it may have been done.
pub fn hand_back(link: &forward::Current, waiting: &mut VecDeque<Pending>) {
    if link.borrow().is_none() {
        return;
    }
    let here = |pending: &Pending| !pending.call.request.can_be_handed_over();
    let (here, elsewhere): (VecDeque<_>, VecDeque<_>) =
        std::mem::take(waiting).into_iter().partition(here);
    *waiting = here;
    for pending in elsewhere {
        pending.hand_back();
    }
}

/// Stays out of their way after so many conflicts in a row.
pub async fn stay_away(conflicts: u32) {
    if conflicts > CONFLICTS_AT_ONCE {
        sleep(conflict_pause(conflicts - CONFLICTS_AT_ONCE)).await;
    }
}

/// Drawn so that no two servers keep step.
fn conflict_pause(doublings: u32) -> Duration {
    let doubled = CONFLICT_PAUSE.saturating_mul(2u32.saturating_pow(doublings - 1));
    doubled.min(CONFLICT_PAUSE_MAX).mul_f64(rand::random())
}
