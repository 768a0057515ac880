//! The write path: requests are queued, evaluated in batches, committed and published.
//!
//! 1. `queue` admits a request, or forwards it if another server is the leader.
//! 2. `sequencer` takes the queued requests, after a short wait for more (`linger`).
//! 3. `batch` evaluates them in order against an `overlay`, which buffers their changes on top of a
//!    `base` state.
//! 4. `sequencer` commits the result atomically. If the outcome is unknown, the `writer_record`
//!    resolves it.
//! 5. `publish` passes the committed batch to the cache and the watchers, and then the clients get
//!    their responses.

pub(crate) mod apply;
pub mod authorize;
pub(crate) mod batch;
pub mod forward;
mod linger;
pub(crate) mod queue;
pub(crate) mod request;
pub(crate) mod sequencer;
