//! The write path: requests are queued, evaluated in batches, committed and published.
//!
//! 1. `queue` admits a `request`, or `forward` sends it to the leader if that is another server.
//! 2. `sequencer` takes the queued requests, after a short wait for more (`linger`).
//! 3. `batch` evaluates them in order against an overlay (`mvcc::overlay`), which buffers their
//!    changes. `authorize` checks each request, and `mvcc::txn`, `mvcc::lease` or `apply` executes
//!    it.
//! 4. `sequencer` commits the result atomically. If the outcome is unknown, the sequencer looks it
//!    up in the writer record (`cluster::writer_record`).
//! 5. `mvcc::publish` passes the committed batch to the cache and the watchers, and then the
//!    clients get their responses.
//!
//! A forwarded write has a number in its server's `session`. It is sent again if the leader is
//! lost, and `duplicates` executes only one of the copies.
//!
//! Most keep-alives need no write, and `renew` responds to them.
//!
//! A *state* is the value of the keyspace's [`State`](super::keyspace::State) record, which every
//! batch rewrites. Each batch is *guarded* by the state that it was evaluated against: like an etcd
//! transaction with one compare, it is applied only if that record is unchanged.

pub(crate) mod apply;
pub mod authorize;
pub(crate) mod batch;
pub(crate) mod duplicates;
pub mod forward;
mod linger;
pub(crate) mod local;
pub(crate) mod queue;
pub(crate) mod renew;
pub(crate) mod request;
pub(crate) mod sequencer;
pub(crate) mod session;
