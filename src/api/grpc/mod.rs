//! Building blocks of the gRPC services.
//!
//! - `unary`: the fast path for unary KV calls.
//! - `reply`: the forms in which those calls return their responses.
//! - `key_service`: combines the KV service with that fast path.
//! - `call_metrics`: counts calls and logs slow ones.
//! - `outage`: the rule for a server that cannot serve.
//! - `conventions`: etcd's require-leader header and status messages.
//! - `health`: the standard gRPC health service.

pub mod call_metrics;
pub(crate) mod conventions;
pub mod health;
pub(crate) mod key_service;
pub(crate) mod outage;
pub(crate) mod pairs_body;
pub mod range_body;
pub(crate) mod range_stream_body;
pub(crate) mod reply;
pub(crate) mod unary;
