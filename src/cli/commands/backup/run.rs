//! `kvtool backup run`.

use super::ArchiveArgs;
use super::maintain::positive_duration;
use crate::api::metrics::CONTENT_TYPE;
use crate::api::transport::listener::listen;
use crate::backup::run::{Backup, Status, check_creation};
use crate::backup::{Archive, RecipientArgs};
use crate::cli::commands::all_tenants::AllTenantsArgs;
use crate::client::endpoint::ClientArgs;
use crate::client::{ConnectError, Dialer};
use crate::error::Interrupted;
use crate::output::{OutputArgs, progress};
use crate::server::signals::Signals;
use crate::upstream::shards::Service;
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
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup run /mnt/backup --endpoints 10.0.0.5:2379,10.0.0.6:2379
  kvtool backup run s3://backups/prod --recipients-file backup.pub --keep 7d \\
      --listen-metrics 127.0.0.1:2382
  kvtool backup run s3://backups/fleet --all-tenants --cert operator.pem --key operator.key
  kvtool backup run s3://backups/service --all-groups --keep 7d

JSON and YAML fields, printed at the end:
  timeline, revision, time
  With --all-tenants: instances (their number)
  With --all-groups: complete_to (the time of the last complete point)")]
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
    /// Back up the whole sharded service whose master is at --endpoints
    ///
    /// Each group gets an archive below the URL. The backup also records complete points, at which
    /// those archives together have each key exactly once, even while partitions move.
    #[arg(long, conflicts_with_all = ["all_tenants", "new_cluster_id", "take_over"])]
    all_groups: bool,
    #[command(flatten)]
    all: AllTenantsArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(super) async fn run(args: RunArgs) -> Result<()> {
    let all_tenants = args.all.is_set()?;
    let recipients = args.recipients.load()?;
    let mut service = None;
    if args.all_groups {
        service = Some(Service::connect(&args.client).await?);
    }

    // The service's flags include the password, so that the user is asked for it only once.
    let master_args = service.as_ref().map(|service| service.master.args());
    let dialer = Dialer::new(master_args.unwrap_or(&args.client))?;
    Box::pin(check_creation(&args.archive.url, &dialer, all_tenants)).await?;
    let archive = Archive::create(&args.archive.url, args.archive.credentials)?;
    if recipients.id.is_none() {
        progress::warn("the backup is not encrypted: --recipient turns encryption on");
    }

    let backup = Backup {
        recipients: Arc::new(recipients),
        archive: archive.of_tenant(dialer.tenant.as_deref()),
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
        if let Some(service) = &service {
            let time = Box::pin(backup.run_groups(service)).await?;
            let report = serde_json::json!({"complete_to": time});
            let draw = |_: &_| format!("the last complete point of the archive is {time}");
            return args.output.print(&report, draw);
        }
        if all_tenants {
            let count = Box::pin(backup.run_all()).await?;
            let report = serde_json::json!({"instances": count});
            let draw = |_: &_| format!("the archives of {count} instances are up to date");
            return args.output.print(&report, draw);
        }

        Box::pin(backup.run()).await?;
        args.output.print(&backup.status.newest(), |newest| {
            format!(
                "the archive ends at revision {} of timeline {}",
                newest.revision, newest.timeline
            )
        })
    };

    tokio::select! {
        result = run_and_report => result,
        second_signal = stop => match second_signal {
            Ok(()) => bail!(Interrupted),
            Err(_timed_out) => bail!(ConnectError::new("the last changes could not be stored in time")),
        },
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
