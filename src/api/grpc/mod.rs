//! gRPC handling that all services share: routing, middleware, metrics and health.

pub mod call_metrics;
pub(crate) mod conventions;
pub mod health;
pub(crate) mod key_service;
pub(crate) mod unary;
