//! `kvtool watch`: prints the changes of a key or a range.

use super::RangeArgs;
use super::print::{PrintArgs, Printer, header, without_defaults};
use super::service::{KeyspaceArgs, Service, pair, reject};
use crate::client::endpoint::ClientArgs;
use crate::client::errors::status_message;
use crate::client::watch::ProxyGuard;
use crate::client::{Client, Dialer};
use crate::error::Error;
use crate::error::retry::{Backoff, may_succeed_later};
use crate::output::{one_line, progress};
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::{WatchCreateRequest, WatchRequest, WatchResponse};
use crate::pb::mvccpb::Event;
use crate::pb::mvccpb::event::EventType;
use crate::shard::RangeWatch;
use anyhow::{Context, Result};
use clap::Args;
use futures_util::{StreamExt, stream};
use serde_json::json;
use std::io::{self, Write};
use std::time::Duration;
use tonic::metadata::MetadataValue;
use tonic::{Code, Request, Status, Streaming};

/// How long a broken watch waits for a server.
const RETRY_TIMEOUT: Duration = Duration::from_secs(60);

/// Print the changes of a key or a range of keys
///
/// If the server or its leader is lost, the command tries all endpoints for a minute, and continues
/// without a gap. If changes have been compacted before they were printed, the exit code is 4.
///
/// On the master of a sharded service, this watches the keys of that service, also while their
/// partitions move. The changes of each key are in order, but those of different partitions are not.
/// It waits 30 seconds for a group.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool watch greeting
  kvtool watch /registry/pods/shop/ --prefix --decode kubernetes

JSON fields, with one response on each line:
  Header, Events (type, which is 1 for a deletion, and kv and prev_kv as in `kvtool get`)
  A sharded service has no Header.")]
pub(crate) struct WatchArgs {
    #[command(flatten)]
    range: RangeArgs,
    /// Revision to start at [default: the next revision]
    ///
    /// To serve an old revision, etcd reads all later changes of all keys into its memory.
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(0..))]
    rev: Option<i64>,
    /// Also print the previous version of each key
    #[arg(long)]
    prev_kv: bool,
    #[command(flatten)]
    keyspace: KeyspaceArgs,
    #[command(flatten)]
    print: PrintArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: WatchArgs) -> Result<()> {
    let range = args.range.request()?;
    let mut watch = WatchCreateRequest {
        key: range.key,
        range_end: range.range_end,
        start_revision: args.rev.unwrap_or_default(),
        prev_kv: args.prev_kv,
        // Without progress notifications, the watch of a key that rarely changes would resume at
        // its last event, whose revision may have been compacted long ago.
        progress_notify: true,
        ..WatchCreateRequest::default()
    };

    let mut printer = Printer::new(&args.print)?;
    let dialer = Dialer::new(&args.client)?;
    let mut client = dialer.connect().await?;
    if let Some(service) = args.keyspace.service(&dialer, &client).await? {
        reject("revisions", &[("--rev", watch.start_revision != 0)])?;
        reject(
            "previous values in their change logs",
            &[("--prev-kv", args.prev_kv)],
        )?;
        return watch_service(service, &args.range, printer).await;
    }
    let mut responses = open(&mut client, &watch).await;
    let guard = ProxyGuard::of(&client).await;

    // There are no retries until the first response, so a watch that cannot be created fails at
    // once. Each response then starts a new backoff, for the next outage.
    let mut backoff = Backoff::for_command(Duration::ZERO);
    let mut is_working = false;
    loop {
        let response = match &mut responses {
            Ok(responses) => responses.message().await,
            Err(status) => Err(status.clone()),
        };
        let response = match response {
            Err(status) if may_succeed_later(&status) && backoff.may_retry() => {
                // Only the first failure of an outage gets a note.
                if is_working {
                    is_working = false;
                    progress::note(format_args!("{}; trying again", status_message(&status)));
                }
                backoff.pause().await;
                client = dialer.connect_behind(&client).await.unwrap_or(client);
                responses = open(&mut client, &watch).await;
                continue;
            }
            response => response?.context("the server closed the watch stream")?,
        };

        backoff = Backoff::for_command(RETRY_TIMEOUT);
        is_working = true;

        let oldest = response.compact_revision;
        if oldest > 0 {
            return Err(Error::Compacted).context(format!("the oldest revision is {oldest}"));
        }
        if response.canceled {
            let reason = Error::relayed(Code::FailedPrecondition, &response.cancel_reason);
            return Err(reason).context("the server canceled the watch");
        }

        // Remember where to resume after a reconnect. A response without events normally means that
        // everything up to its revision has been sent. The one that confirms the creation is an
        // exception: for a watch from revision 10 on a server at 50, it has revision 50, and the
        // events from 10 on are still to come. So it counts only if no start revision was given.
        if let Some(last) = response.events.last().and_then(|event| event.kv.as_ref()) {
            watch.start_revision = last.mod_revision + 1;
            print(&mut printer, &response)?;
            if guard.restart_after(&response).is_some() {
                responses = open(&mut client, &watch).await;
            }
        } else if !response.created || watch.start_revision == 0 {
            let next = response.header.unwrap_or_default().revision + 1;
            watch.start_revision = watch.start_revision.max(next);
        }
    }
}

async fn watch_service(service: Service, range: &RangeArgs, mut printer: Printer) -> Result<()> {
    let (start, end) = range.bounds()?;
    let started = RangeWatch::start(service.router, &start, end.as_deref()).await;
    let mut watch = started.map_err(Error::from)?;
    loop {
        let changes = match watch.next().await.map_err(Error::from) {
            Err(error) if error.code() == Code::OutOfRange => {
                return Err(Error::Compacted).context("the watch has fallen behind");
            }
            changes => changes?,
        };

        let events = changes.into_iter().map(|change| {
            let kind = if change.removed {
                EventType::Delete
            } else {
                EventType::Put
            };
            Event {
                r#type: kind.into(),
                kv: Some(pair(change.key, change.value)),
                prev_kv: None,
            }
        });
        let response = WatchResponse {
            events: events.collect(),
            ..WatchResponse::default()
        };
        print(&mut printer, &response)?;
    }
}

pub(super) async fn open(
    client: &mut Client,
    watch: &WatchCreateRequest,
) -> Result<Streaming<WatchResponse>, Status> {
    let request_union = Some(RequestUnion::CreateRequest(watch.clone()));
    let requests = stream::iter([WatchRequest { request_union }]).chain(stream::pending());
    let mut request = Request::new(requests);
    // A member that is cut off from its leader sees no changes, so the watch would just be silent.
    // This header makes the member end the stream, and the command then tries another endpoint.
    let required = MetadataValue::from_static("true");
    request.metadata_mut().insert("hasleader", required);
    Ok(client.watch.watch(request).await?.into_inner())
}

fn print(printer: &mut Printer, response: &WatchResponse) -> io::Result<()> {
    let mut events = Vec::new();
    for event in &response.events {
        let versions = [event.prev_kv.as_ref(), event.kv.as_ref()];
        if printer.is_json {
            let [old, new] = versions.map(|kv| kv.map(|kv| printer.json(kv)));
            let event = json!({"type": event.r#type, "kv": new, "prev_kv": old});
            events.push(without_defaults(event));
        } else {
            printer.line(event.r#type().as_str_name())?;
            for kv in versions.into_iter().flatten() {
                printer.pair(kv)?;
            }
        }
    }

    if printer.is_json {
        let line = json!({"Header": header(response.header), "Events": events});
        printer.line(one_line(without_defaults(line)))?;
    }
    printer.out.flush()
}
