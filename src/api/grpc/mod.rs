//! gRPC handling that all services share: routing, middleware, metrics and health.

pub mod call_metrics;
pub mod health;
pub mod middleware;
pub mod router;
pub(crate) mod unary;
