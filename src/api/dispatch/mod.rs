//! Takes a gRPC call from its connection to the service that handles it.

mod leaderless;
pub mod middleware;
pub mod router;
