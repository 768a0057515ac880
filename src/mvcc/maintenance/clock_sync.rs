//! Synchronizes the clocks of all servers, so that they agree on when tokens and leases expire.

use crate::mvcc::cluster::writer_record;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::clock::Clock;
use crate::mvcc::publish::Publisher;
use crate::mvcc::write::queue::Handle;
use crate::mvcc::write::request::Call;
use crate::store::Consistency;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How often a server checks the clock of each other writing server.
const CLOCK_INTERVAL: Duration = Duration::from_secs(1);

/// Keeps this server's clocks in sync with the leader's.
///
/// Other servers follow the timestamps in the leader's batches. If the leader sees a batch with an
/// inconsistent timestamp, it commits a no-op batch for that server to synchronize to.
pub async fn sync_clock_forever(job: Job, publisher: Arc<Publisher>, sequencer: Handle) {
    let clock = &publisher.clock;
    let mut states = publisher.states();
    // The writers whose clocks have been checked in the current interval.
    let mut checked = HashSet::new();
    let mut interval_began = Instant::now();

    while states.changed().await.is_ok() {
        let since_ms = clock.now_ms();
        let writer = states.borrow_and_update().batch.writer;
        let is_leader = job.leadership.borrow().is_leader;
        if writer == job.writer {
            if is_leader {
                // The other servers can synchronize to this batch.
                tokio::time::sleep(CLOCK_INTERVAL).await;
                // Skip batches that arrived during the sleep, because their commit times are not
                // known.
                states.borrow_and_update();
            }
            continue;
        }

        if interval_began.elapsed() >= CLOCK_INTERVAL {
            checked.clear();
            interval_began = Instant::now();
        }

        // Errors are ignored, because any later batch works as well.
        if checked.insert(writer)
            && let Ok(view) = job.store.view(Consistency::Linearizable).await
            && let Ok(Some(stamp)) = writer_record::last(&view, &job.layout, writer).await
        {
            let record = stamp.record;
            let until_ms = clock.now_ms();
            if !is_leader && (record.leads || job.runs_everywhere) {
                clock.synchronize(record.time_ms, since_ms, until_ms);
            } else if is_leader && Clock::contradicts(record.time_ms, since_ms, until_ms) {
                let _ = sequencer.submit(Call::no_op()).await;
            }
        }
    }
}
