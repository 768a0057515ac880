//! Takes a gRPC call from its connection to the service that handles it.

pub mod middleware;
pub mod router;
