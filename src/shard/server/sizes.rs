//! Measures the groups now and then, so that an alert can report a service that is far from even.

use crate::runtime::timers;
use crate::shard::api::metrics::ShardCalls;
use crate::shard::remote::Remote;
use crate::shard::{Configuration, Operator};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The shortest pause between two measurements.
const PAUSE_MIN: Duration = Duration::from_secs(10 * 60);
/// A measurement reads many keys, so the pause is also this many times as long as it took.
const PAUSE_FACTOR: u32 = 200;

/// Keeps the sizes in the metrics current.
pub(super) async fn measure_forever(operator: Operator<Remote>, metrics: Arc<ShardCalls>) {
    let router = &operator.0;
    sleep(timers::SHARD_FIRST_MEASUREMENT.get()).await;
    loop {
        let stored = router.cached();
        let started = Instant::now();
        metrics.note_sizes(measure(&operator, &stored.configuration).await);

        let due = Instant::now() + PAUSE_MIN.max(started.elapsed() * PAUSE_FACTOR);
        while Instant::now() < due {
            sleep(timers::SHARD_HEALTH_INTERVAL.get()).await;
            // The change may have evened out the groups, and old sizes would keep the alert firing.
            if router.cached().configuration.number != stored.configuration.number {
                metrics.note_sizes(BTreeMap::new());
            }
        }
    }
}

/// Returns the bytes of each monitored group that serves all its partitions.
async fn measure(operator: &Operator<Remote>, known: &Configuration) -> BTreeMap<String, u64> {
    let mut sizes = BTreeMap::new();
    for name in operator.0.monitored_groups(known) {
        match operator.survey(known, &name, false).await {
            Ok(tallies) if tallies.len() == known.load(&name) => {
                sizes.insert(name, tallies.iter().map(|(_, tally)| tally.bytes).sum());
            }
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, name, "cannot measure a group"),
        }
    }
    sizes
}
