//! Clients that grant short leases, attach keys, keep them alive for a while and let them expire.

use super::keyspace::leased_put;
use crate::support::client::Client;
use crate::support::history::{Outcome, Recorded, Request};
use crate::support::random::Random;
use crate::support::recorder::Recorder;
use kvtool::pb::etcdserverpb::*;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tonic::Status;

/// Minimum and maximum lease TTL in seconds.
pub const TTL_SECONDS: (i64, i64) = (2, 5);

/// Maximum number of keys and of keep-alives per lease.
const MAX_KEYS: i64 = 3;
const MAX_KEEP_ALIVES: i64 = 3;

/// Rounding tolerance: servers truncate times to milliseconds.
const CLOCK_GRAIN: Duration = Duration::from_millis(2);

/// Pause between steps.
const PAUSE: Duration = Duration::from_millis(150);

/// A client that uses one short lease after another.
pub struct LeaseHolder {
    random: Random,
    pub recorder: Recorder,
    /// The next lease id. Ids are never reused.
    next: i64,
}

impl LeaseHolder {
    /// Creates a lease holder. `number` must be unique, because it selects the range of lease ids.
    pub fn new(number: usize, seed: u64) -> Self {
        Self {
            random: Random::new(seed),
            recorder: Recorder::default(),
            next: (number as i64 + 1) << 32,
        }
    }

    /// Runs until `stop` is set, and returns the recorded requests and lease expiries.
    pub async fn run(mut self, mut client: Client, mut stop: watch::Receiver<bool>) -> Recorder {
        while !*stop.borrow() {
            self.use_lease(&mut client).await;
            let stopped = stop.wait_for(|stop| *stop);
            // The loop condition checks `stop`, so the result is not needed.
            let _ = tokio::time::timeout(PAUSE, stopped).await;
        }
        self.recorder
    }

    /// Grants one lease, uses it and leaves it to expire.
    pub async fn use_lease(&mut self, client: &mut Client) {
        let id = self.next;
        self.next += 1;
        let ttl = self.random.between(TTL_SECONDS.0, TTL_SECONDS.1);

        let requested = Instant::now();
        let grant = client.lease.lease_grant(LeaseGrantRequest { ttl, id });
        let granted = self.recorder.within("a grant", grant).await.is_ok();

        for number in 0..self.random.between(1, MAX_KEYS) {
            let request = leased_put(
                format!("leased/{id}/{number}"),
                format!("{id}/{number}"),
                id,
            );
            let put = self.recorder.execute(client, Request::Put(request));
            if !put.await.is_known() {
                break;
            }
        }

        let mut last_extended = requested;
        for _ in 0..self.random.between(0, MAX_KEEP_ALIVES) {
            tokio::time::sleep(PAUSE).await;
            let called = Instant::now();
            let response = self.recorder.within("a keep-alive", keep_alive(client, id));
            match response.await {
                Ok(ttl) if ttl > 0 => last_extended = called,
                _ => break,
            }
        }

        // The lease can expire no sooner than one TTL after it was last extended. A grant that got
        // no response may have taken effect at any later time.
        let shortest_life = Duration::from_secs(ttl as u64).saturating_sub(CLOCK_GRAIN);
        self.recorder.recorded.push(Recorded {
            request: Request::Revoke(LeaseRevokeRequest { id }),
            outcome: Outcome::Due,
            called: if granted {
                last_extended + shortest_life
            } else {
                requested
            },
            returned: Instant::now(),
        });
    }
}

async fn keep_alive(client: &mut Client, id: i64) -> Result<i64, Status> {
    let requests = tokio_stream::iter([LeaseKeepAliveRequest { id }]);
    let mut responses = client.lease.lease_keep_alive(requests).await?.into_inner();
    let response = responses.message().await?;
    Ok(response.map_or(0, |response| response.ttl))
}
