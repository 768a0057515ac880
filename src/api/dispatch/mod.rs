//! Takes a gRPC call from its connection to the service that handles it.

mod delay;
pub mod middleware;
pub mod router;
