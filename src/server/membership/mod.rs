//! How a server becomes a member of a Raft cluster.
//!
//! - `manager`: starts the members of a cluster that manages its own membership.
//! - `memory_group`: the data directory of a member in memory.
//! - `copied_backup`: handles a backup that was copied over a member's data directory.
//! - `discovery`: finds the initial members through etcd's v3 discovery protocol.
//! - `dns_discovery`: finds them in DNS SRV records.
//! - `member`: starts a Raft member by bootstrapping, joining or restarting.
//! - `peer_urls`: compares peer URLs by their addresses.

pub(crate) mod copied_backup;
pub(crate) mod discovery;
pub(crate) mod dns_discovery;
pub(crate) mod manager;
pub(crate) mod member;
pub(super) mod memory_group;
pub(super) mod peer_urls;
