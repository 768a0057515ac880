//! The clients of each workload.

mod catch_up;
mod lease;
mod mixed;
mod read;
mod txn_put;
mod write;

pub use catch_up::CatchUpSession;
pub use lease::LeaseSession;
pub use mixed::MixedSession;
pub use read::{GetSession, PageSession, RangeSession};
pub use txn_put::{TxnPutSession, Versions, put_if_with_lease, revision_after};
pub use write::PutSession;

use super::h2_client::Connection;
use super::keys::{Keys, Values};
use super::worker::Worker;
use bytes::Bytes;
use rand::{RngExt, SeedableRng, rngs::SmallRng};
use std::sync::Arc;
use tonic::Status;

/// One client of a workload.
pub trait Session {
    /// Sends the next request. `index` counts the thread's requests.
    ///
    /// Returns the index of the operation's kind in `Workload::kinds`, which is 0 for a workload
    /// with only one kind.
    async fn send(&mut self, index: u64) -> Result<usize, Status>;
}

/// A destination for writes: a server or FoundationDB.
pub trait Writer {
    /// Puts a key.
    async fn put(&mut self, key: Bytes, value: Bytes) -> Result<(), Status>;

    /// Puts a key if its mod revision equals `revision`. 0 matches a missing key.
    async fn put_if(&mut self, key: Bytes, value: Bytes, revision: i64) -> Result<PutIf, Status>;
}

/// The result of a conditional put.
pub struct PutIf {
    /// Whether the value was written.
    pub succeeded: bool,
    /// The key's mod revision afterwards, whether or not the put succeeded.
    pub revision: i64,
}

/// The index, connection and data of one client.
pub struct ClientSlot<C = Connection> {
    /// The index among all clients.
    pub number: u64,
    /// The total number of clients.
    pub clients: u64,
    /// The connection.
    pub client: C,
    /// The source of keys.
    pub picker: Picker,
    /// The source of values.
    pub values: Arc<Values>,
}

impl<C: Clone> ClientSlot<C> {
    /// Creates the slot of client `number` on the connection `client`.
    pub fn new(worker: &Worker, number: u64, client: &C) -> Self {
        let data = &worker.plan.data;
        let order = if data.sequential {
            KeyOrder::Sequential {
                worker: worker.number as u64,
                workers: worker.workers as u64,
            }
        } else {
            KeyOrder::Random
        };
        Self {
            number,
            clients: worker.plan.load.clients,
            client: client.clone(),
            picker: Picker {
                keys: data.keys.clone(),
                order,
                // `seed_from_u64` produces unrelated sequences from adjacent seeds.
                rng: SmallRng::seed_from_u64(data.seed.wrapping_add(number)),
            },
            values: data.values.clone(),
        }
    }
}

/// Picks the key of each request.
pub struct Picker {
    keys: Arc<Keys>,
    order: KeyOrder,
    rng: SmallRng,
}

/// The order in which the clients of one worker use the keys.
#[derive(Clone, Copy)]
enum KeyOrder {
    Random,
    /// The workers take the keys in turn. With three workers, worker 1 takes 1, 4, 7 and so on.
    Sequential {
        worker: u64,
        workers: u64,
    },
}

impl Picker {
    /// Returns the key index, below `count`, for the worker's request `index`.
    pub fn index(&mut self, index: u64, count: u64) -> u64 {
        match self.order {
            KeyOrder::Sequential { worker, workers } => (index * workers + worker) % count,
            KeyOrder::Random => self.rng.random_range(0..count),
        }
    }

    /// Returns the key for the worker's request `index`.
    pub fn key(&mut self, index: u64) -> Bytes {
        let number = self.index(index, self.keys.count());
        self.keys.key(number)
    }

    /// Returns a picker of the same keys with an independent random sequence.
    pub fn fork(&mut self) -> Self {
        Self {
            keys: self.keys.clone(),
            order: self.order,
            rng: SmallRng::from_rng(&mut self.rng),
        }
    }

    /// Returns all keys.
    pub fn keys(&self) -> &Keys {
        &self.keys
    }

    /// Returns the random number generator.
    pub fn rng(&mut self) -> &mut SmallRng {
        &mut self.rng
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn picker(order: KeyOrder) -> Picker {
        Picker {
            keys: Arc::new(Keys::new("k", 5, 10)),
            order,
            rng: SmallRng::seed_from_u64(1),
        }
    }

    #[test]
    fn sequential_workers_cover_every_key_once() {
        let mut seen = Vec::new();
        for worker in 0..2 {
            let mut picker = picker(KeyOrder::Sequential { worker, workers: 2 });
            seen.extend((0..5).map(|index| picker.key(index)));
        }
        seen.sort();
        let all: Vec<_> = (0..10)
            .map(|index| picker(KeyOrder::Random).keys().key(index))
            .collect();
        assert_eq!(seen, all);
    }

    #[test]
    fn random_keys_follow_the_seed() {
        let run = |mut picker: Picker| (0..20).map(|i| picker.key(i)).collect::<Vec<_>>();
        assert_eq!(run(picker(KeyOrder::Random)), run(picker(KeyOrder::Random)));
    }
}
