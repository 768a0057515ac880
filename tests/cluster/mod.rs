//! Several servers, their membership and their faults.

pub mod cut_off;
pub mod fdb_faults;
pub mod fork;
pub mod forward;
pub mod interrupted_snapshot;
pub mod leader_priority;
pub mod leader_shutdown;
pub mod managed;
pub mod members;
pub mod memory_group;
pub mod peer_tls;
pub mod raft;
pub mod raft_faults;
pub mod slow_disk;
pub mod slow_link;
pub mod unconfirmed_login;
pub mod upgrade;
