//! What servers of one instance say to each other: writes, on their way to the one that leads.
//!
//! One connection carries all that one server hands to another: an HTTP request that both go on from with
//! messages of their own. What waits goes together, so many requests cost little more than one. It is
//! taken on the client ports, and in a group on the peer ports, from whoever shows the token of this
//! server's record, which is kept with the data.
//!
//! The side that serves says first that it takes no more; the other then ends its requests, gets
//! the answers to all of them, and nothing is in doubt. Only a connection that breaks leaves
//! requests without an outcome.

mod client;
mod framing;
mod server;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod wire;

pub use client::Links;
pub use server::Taking;
pub(super) use server::routes;

use std::time::Duration;

/// Where servers ask each other.
pub(super) const PATH: &str = "/kvtool/peer";
/// What they go on with.
const PROTOCOL: &str = "kvtool-peer-1";
/// The header that holds the token, in hexadecimal.
const TOKEN: &str = "kvtool-peer-token";
/// The server that leads says something this often.
const BEAT: Duration = Duration::from_secs(1);
/// Who has said nothing for so long is frozen, or cut off.
const SILENCE_MAX: Duration = Duration::from_secs(3);
