//! Tests that span several modules of `mvcc`.

pub(crate) mod auth;
mod batching;
mod counts;
mod fdb_costs;
mod forwarding;
mod history;
mod lists;
mod long_reads;
mod model;
mod remote_space;
mod round_trips;
pub(crate) mod servers;
