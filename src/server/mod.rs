//! Starts and stops a server. [`EmbeddedServer`] runs one inside another program.

// - `settings`: merges and validates flags, environment variables and the config file.
// - `embedded`: runs a server inside another program.
// - `temporary`: runs a server for as long as one command runs.
// - `start`: the life of a server, from binding its ports to its exit.
// - `listeners`, `backend` and `serving`: its steps. They bind the ports, open the store, and open
//   and serve the keyspace.
// - `phase`: what the ports do during each of those steps.
// - `fdb_wait`: lets a server outlast a restore or a failover of FoundationDB.
// - `storage`: opens a store that needs no peers, for a server or for a subcommand.
// - `tenancy_record`: makes the servers of a cluster agree on `--instance-from`.
// - `membership`: how a server becomes a member of a Raft cluster.
// - `takeover`: takes over an etcd data directory.
// - `shard`: binds the ports of a gateway or a node of the sharded service.
// - `process`: logs, signals, threads, and the limits on memory and files.

mod backend;
mod embedded;
mod fdb_wait;
mod listeners;
pub(crate) mod membership;
mod phase;
pub(crate) mod process;
mod serving;
pub(crate) mod settings;
pub(crate) mod shard;
mod start;
mod storage;
pub(crate) mod takeover;
pub(crate) mod temporary;
pub(crate) mod tenancy_record;

pub use embedded::{EmbeddedError, EmbeddedServer};
pub(crate) use storage::{open_for_restore, open_store, open_to_inspect};

use crate::net::shutdown::SHUTDOWN_GRACE;
use crate::store::fdb;
use anyhow::Result;
use futures_util::FutureExt;
use membership::discovery::Discovery;
use process::signals::{Signals, hangup};
use process::systemd::notify_ready;
use settings::Settings;
use settings::shard::NodeSettings;
use start::{Host, serve_until};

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
