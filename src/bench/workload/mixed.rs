//! A mix of gets and puts.

use super::{ClientSlot, GetSession, PutSession, Session};
use crate::bench::h2_client::Connection;
use rand::{RngExt, SeedableRng, rngs::SmallRng};
use tonic::Status;

// The indexes of this workload's kinds of operation, as in `Workload::kinds`.
const GET: usize = 0;
const PUT: usize = 1;

/// A client that randomly chooses between a get and a put.
pub struct MixedSession {
    get: GetSession,
    put: PutSession<Connection>,
    read_share: f64,
    rng: SmallRng,
}

impl MixedSession {
    /// Creates a client that averages `reads_per_write` gets per put.
    pub fn new(slot: ClientSlot, reads_per_write: f64, serializable: bool) -> Self {
        let ClientSlot {
            number,
            clients,
            client,
            mut picker,
            values,
        } = slot;
        let rng = SmallRng::from_rng(picker.rng());

        let slot_with = |picker| ClientSlot {
            number,
            clients,
            client: client.clone(),
            picker,
            values: values.clone(),
        };
        Self {
            get: GetSession::new(slot_with(picker.fork()), serializable),
            put: PutSession::new(slot_with(picker)),
            read_share: read_share(reads_per_write),
            rng,
        }
    }
}

impl Session for MixedSession {
    async fn send(&mut self, index: u64) -> Result<usize, Status> {
        if self.rng.random_bool(self.read_share) {
            self.get.send(index).await.map(|_| GET)
        } else {
            self.put.send(index).await.map(|_| PUT)
        }
    }
}

/// Returns the fraction of requests that are reads.
fn read_share(reads_per_write: f64) -> f64 {
    1.0 - 1.0 / (1.0 + reads_per_write)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ratio_becomes_a_probability() {
        assert_eq!(read_share(0.0), 0.0);
        assert_eq!(read_share(1.0), 0.5);
        assert_eq!(read_share(4.0), 0.8);
        assert!(read_share(f64::MAX) <= 1.0);
    }
}
