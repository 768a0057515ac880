//! `kvtool backup run`.

use super::ArchiveArgs;
use super::maintain::positive_duration;
use crate::api::metrics::CONTENT_TYPE;
use crate::cli::commands::scope::ScopeArgs;
use crate::client::endpoint::ClientArgs;
use crate::client::{ConnectError, Dialer};
use crate::copy::backup::run::{Backup, Status, Stored, check_creation};
use crate::copy::backup::{Archive, RecipientArgs};
use crate::copy::upstream::scope::Scope;
use crate::error::Interrupted;
use crate::net::transport::listener::listen;
use crate::output::{OutputArgs, progress};
use crate::server::process::signals::Signals;
use anyhow::{Context, Result, bail};
use axum::Router;
use axum::routing::get;
use clap::Args;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

/// How long a stopped backup may take to store the last changes. Kubernetes waits for 30 seconds.
const STOP_TIMEOUT: Duration = Duration::from_secs(25);

/// Keep an archive up to date with a running server
///
/// Stores a snapshot as a base from time to time, and all changes in between. With authentication,
/// the user needs the root role. Once it runs, the command outlasts outages of the server and the
/// store. On SIGINT or SIGTERM, it stores the server's current revision and exits.
///
/// An operator's backup covers all tenants, and that of a master its whole sharded service, also if
/// the first tenant or group arrives later. Each of them gets an archive below the URL.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup run /mnt/backup --endpoints 10.0.0.5:2379,10.0.0.6:2379
  kvtool backup run s3://backups/prod --recipients-file backup.pub --keep 7d \\
      --listen-metrics 127.0.0.1:2382
  kvtool backup run s3://backups/fleet --cert operator.pem --key operator.key

JSON and YAML fields, printed at the end:
  timeline, revision, time
  For all tenants: instances (their number)
  For a sharded service: complete_to (the time of the last complete point)")]
pub(super) struct RunArgs {
    #[command(flatten)]
    archive: ArchiveArgs,
    #[command(flatten)]
    recipients: RecipientArgs,
    /// Time between two segments of changes
    #[arg(long, value_name = "DURATION", default_value = "1s", value_parser = positive_duration)]
    interval: Duration,
    /// Longest time between two bases
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = positive_duration)]
    base_interval: Duration,
    /// Keep this much time, and prune and merge as `backup prune` does [default: delete nothing]
    #[arg(long, visible_alias = "retention", value_name = "DURATION", value_parser = positive_duration)]
    keep: Option<Duration>,
    /// Let the cluster with this hexadecimal ID continue the archive of another one
    #[arg(long, value_name = "ID", value_parser = |text: &str| u64::from_str_radix(text, 16))]
    new_cluster_id: Option<u64>,
    /// Let the generation with this hexadecimal ID continue the archive of another one
    ///
    /// A cluster that was restored at other addresses, or with --restore-at, needs this.
    #[arg(long, value_name = "ID", value_parser = |text: &str| u64::from_str_radix(text, 16))]
    take_over: Option<u64>,
    /// Serve /metrics over HTTP at this address
    #[arg(long, value_name = "IP:PORT")]
    listen_metrics: Option<SocketAddr>,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(super) async fn run(args: RunArgs) -> Result<()> {
    let requested = args.scope.requested();
    let recipients = args.recipients.load()?;
    let dialer = Dialer::new(&args.client)?;
    let scope = match &requested {
        Some(scope) => scope.clone(),
        None => Scope::of(&dialer, &dialer.connect().await?).await?,
    };
    let scope = scope.refuse_group()?;

    let all_tenants = scope == Scope::Tenants;
    Box::pin(check_creation(&args.archive.url, &dialer, all_tenants)).await?;
    let archive = Archive::create(&args.archive.url, args.archive.credentials)?;
    if recipients.id.is_none() {
        progress::warn("the backup is not encrypted: --recipient turns encryption on");
    }

    let backup = Backup {
        recipients: Arc::new(recipients),
        archive: archive.of_tenant(dialer.tenant()),
        dialer,
        interval: args.interval,
        base_interval: args.base_interval,
        keep: args.keep,
        new_cluster: args.new_cluster_id,
        take_over: args.take_over,
        group: None,
        status: Arc::default(),
        stop: Default::default(),
    };

    let mut signals = Signals::listen()?;
    if let Some(address) = args.listen_metrics {
        serve_metrics(address, backup.status.clone()).await?;
    }

    // The first signal asks the backup to store the last changes. A second signal or the timeout
    // ends the command without them.
    let stop = async {
        signals.next().await;
        let _ = backup.stop.set(());
        tokio::time::timeout(STOP_TIMEOUT, signals.next()).await
    };
    let run_and_report = async {
        let stored = match requested {
            Some(_) => Box::pin(backup.run_scope(scope)).await?,
            None => Box::pin(backup.run_widening(scope)).await?,
        };
        args.output.print(&stored, draw)
    };

    tokio::select! {
        result = run_and_report => result,
        second_signal = stop => match second_signal {
            Ok(()) => bail!(Interrupted),
            Err(_timed_out) => bail!(ConnectError::new("the last changes could not be stored in time")),
        },
    }
}

fn draw(stored: &Stored) -> String {
    match stored {
        Stored::Keyspace(newest) => format!(
            "the archive ends at revision {} of timeline {}",
            newest.revision, newest.timeline
        ),
        Stored::Tenants { instances } => {
            format!("the archives of {instances} instances are up to date")
        }
        Stored::Service { complete_to } => {
            format!("the last complete point of the archive is {complete_to}")
        }
    }
}

async fn serve_metrics(address: SocketAddr, status: Arc<Status>) -> Result<()> {
    let listener = listen(&address.ip().to_string(), address.port()).await;
    let (listener, _) = listener.with_context(|| format!("cannot listen on {address}"))?;
    let page = move || std::future::ready(([("content-type", CONTENT_TYPE)], status.page()));
    let routes = Router::new().route("/metrics", get(page));
    crate::runtime::task::spawn(axum::serve(listener, routes).into_future());
    Ok(())
}
