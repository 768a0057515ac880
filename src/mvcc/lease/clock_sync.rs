//! Servers agree on the time by which leases end.

use crate::mvcc::keyspace::Due;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::clock::Clock;
use crate::mvcc::write::publish::Feed;
use crate::mvcc::write::queue::Handle;
use crate::mvcc::write::request::{Call, Request};
use crate::mvcc::write::writer_record;
use crate::store::Consistency;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How often a server looks at the clock of each other one that writes.
const CLOCK_INTERVAL: Duration = Duration::from_secs(1);

/// Keeps all clocks of a keyspace with the leader's, who ends leases: the others go by the batches that he makes. Where
/// one of them writes by another time, he makes a batch for him even if he has nothing to write.
pub async fn keep_time_forever(job: Job, feed: Arc<Feed>, sequencer: Handle) {
    /// No lease has it, so looking at it changes nothing, but in a batch.
    const NOTHING_DUE: Due = Due {
        due_ms: 0,
        lease: 0,
    };
    let (clock, mut states) = (&feed.clock, feed.states());
    let (mut heard, mut since) = (HashSet::new(), Instant::now());
    while states.changed().await.is_ok() {
        let since_ms = clock.now_ms();
        let writer = states.borrow_and_update().batch.writer;
        let is_leader = job.leadership.borrow().is_leader;
        if writer == job.writer {
            if is_leader {
                // The others hear of this one.
                tokio::time::sleep(CLOCK_INTERVAL).await;
                // What came meanwhile was made at any time.
                states.borrow_and_update();
            }
            continue;
        }
        if since.elapsed() >= CLOCK_INTERVAL {
            heard.clear();
            since = Instant::now();
        }
        // Whatever goes wrong, a later batch will do.
        if heard.insert(writer)
            && let Ok(view) = job.store.view(Consistency::Linearizable).await
            && let Ok(Some(last)) = writer_record::last(&view, &job.layout, writer).await
        {
            let until_ms = clock.now_ms();
            if !is_leader && (last.leads || job.is_everybodys) {
                clock.confine(last.time_ms, since_ms, until_ms);
            } else if is_leader && Clock::contradicts(last.time_ms, since_ms, until_ms) {
                let batch = Call::of_server(Request::LeaseExpire(NOTHING_DUE));
                let _ = sequencer.submit(batch).await;
            }
        }
    }
}
