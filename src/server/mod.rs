//! Starts and stops a server. [`EmbeddedServer`] runs one inside another program.

// - `settings`: merges and validates flags, environment variables and the config file.
// - `embedded`: runs a server inside another program.
// - `temporary`: runs a server for as long as one command runs.
// - `temporary_directory`: a data directory that is deleted when its server stops.
// - `start`: the life of a server, from binding its ports to its exit.
// - `listeners`, `backend` and `serving`: its steps. They bind the ports, open the store, and open
//   and serve the keyspace.
// - `phase`: what the ports do during each of those steps.
// - `fdb_wait`: lets a server outlast a restore or a failover of FoundationDB.
// - `namesake`: notices another server on FoundationDB that has the same name.
// - `storage`: opens a store that needs no peers, for a server or for a subcommand.
// - `resources`: the memory limit, the threads and the audit log that all instances share.
// - `memory_balance`: divides the memory limit while the server runs.
// - `memory_limit`: finds the memory that the machine and the cgroups allow.
// - `member`: starts a Raft member by bootstrapping, joining or restarting.
// - `copied_backup`: handles a backup that was copied over a member's data directory.
// - `peer_urls`: compares peer URLs by their addresses.
// - `manager`: starts the members of a cluster that manages its own membership.
// - `memory_group`: the data directory of a member in memory.
// - `discovery`: finds the initial members through etcd's v3 discovery protocol.
// - `dns_discovery`: finds them in DNS SRV records.
// - `takeover`: takes over an etcd data directory.
// - `shard`: runs a gateway or a node of the sharded service, and `open_keyspaces` warns about
//   masters and groups without authentication.
// - `logging`: log filtering, formats and destinations.
// - `log_file`: rotates a log file.
// - `library_log`: forwards the log records of the storage libraries.
// - `signals`: the signals that stop a server or a subcommand.
// - `systemd`: readiness notifications for systemd.
// - `file_limit`: raises the limit on open files and derives the connection limit from it.

mod allocator;
mod backend;
pub(crate) mod copied_backup;
pub(crate) mod discovery;
pub(crate) mod dns_discovery;
mod embedded;
mod fdb_wait;
pub(crate) mod file_limit;
mod library_log;
mod listeners;
pub(crate) mod log_file;
pub(crate) mod logging;
pub(crate) mod manager;
pub(super) mod member;
mod memory_balance;
mod memory_group;
pub(crate) mod memory_limit;
mod namesake;
mod peer_urls;
mod phase;
mod resources;
mod serving;
pub(crate) mod settings;
pub(crate) mod shard;
pub(crate) mod signals;
mod start;
mod storage;
pub(crate) mod systemd;
pub(crate) mod takeover;
pub(crate) mod temporary;
mod temporary_directory;
mod tenancy_record;

pub use embedded::{EmbeddedError, EmbeddedServer};
pub(crate) use storage::open_store;

use crate::net::shutdown::SHUTDOWN_GRACE;
use crate::store::fdb;
use anyhow::Result;
use discovery::Discovery;
use futures_util::FutureExt;
use settings::Settings;
use settings::shard::NodeSettings;
use signals::{Signals, hangup};
use start::{Host, serve_until};
use systemd::notify_ready;

/// Serves until SIGTERM or SIGINT arrives or the store fails. With `discovery`, a new member first
/// discovers the other initial members. With `node`, the server is also a node of the sharded
/// service.
pub(crate) async fn serve(
    settings: &Settings,
    discovery: Option<&Discovery>,
    node: Option<NodeSettings>,
) -> Result<()> {
    abort_on_panic();
    let signals = Signals::listen()?;
    // Configurations of logrotate often send SIGHUP after they have moved a log, which would end
    // the process. The audit log does not need that signal, so the server catches and ignores it.
    let _ignored = settings.audit_log.as_ref().map(|_| hangup()).transpose()?;

    let host = Host {
        ready: &|_| notify_ready(),
        grace: SHUTDOWN_GRACE,
    };
    let outcome = serve_until(settings, discovery, node, host, signals.first().boxed()).await;
    fdb::shut_down();
    outcome
}

/// Aborts the process on any panic. Otherwise tokio would keep serving with part of the server in
/// an unknown state.
fn abort_on_panic() {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        default_hook(panic);
        std::process::abort();
    }));
}
