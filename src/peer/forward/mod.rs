//! Forwards writes from the other servers of an instance to its leader.
//!
//! Each server forwards all its writes over one connection, upgraded from HTTP to a custom
//! protocol. Queued requests are sent together, so many cost little more than one. The connection
//! is accepted on the client ports, or on the peer ports in a Raft cluster. It must present the
//! token from the leader's server record, which is stored with the data.
//!
//! To close a connection, the leader announces that it accepts no more requests. The other server
//! then stops sending and receives all remaining responses.

mod client;
mod framing;
mod server;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod wire;

pub use client::Links;
pub use server::ForwardReceiver;
pub(crate) use server::{routes, token};

use std::time::Duration;

/// The HTTP path of the upgrade request.
pub(crate) const PATH: &str = "/kvtool/peer";
/// The protocol name in the `Upgrade` header.
const PROTOCOL: &str = "kvtool-peer-1";
/// The header that holds the token, in hexadecimal.
const TOKEN: &str = "kvtool-peer-token";
/// The leader sets this header to confirm that it detects duplicates by the IDs of requests.
const SESSIONS: &str = "kvtool-peer-sessions";
/// Interval between the leader's heartbeats.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
/// A leader that is silent for this long is considered frozen or unreachable.
const SILENCE_MAX: Duration = Duration::from_secs(3);
