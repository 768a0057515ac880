//! The write path: requests are queued, evaluated in batches, committed and published.

pub(crate) mod base;
pub(crate) mod batch;
mod linger;
pub(crate) mod overlay;
pub(crate) mod publish;
pub(crate) mod queue;
pub(crate) mod request;
pub(crate) mod sequencer;
pub(crate) mod writer_record;
