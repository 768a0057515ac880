//! Watches a key range from a given revision.

use super::scan::KeyRange;
use super::{Client, Transport};
use crate::pb::{
    etcdserverpb::{
        WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchResponse,
        watch_client::WatchClient, watch_request::RequestUnion,
    },
    mvccpb::Event,
};
use anyhow::{Result, bail};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

/// The capacity of the request queue: one create request and one progress request.
const REQUESTS_MAX: usize = 2;
/// The interval between progress requests. They are repeated because a server drops them while the
/// watcher is unsynced.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);

/// An update from a watch.
#[derive(Debug)]
pub enum Step {
    /// Changes, in revision order.
    Events(Vec<Event>),
    /// Every change up to this revision has been delivered.
    Reached(i64),
    /// The start revision was compacted, so the watch starts at this revision instead.
    StartsAt(i64),
}

/// A watch on a range.
pub struct RangeWatch {
    client: WatchClient<Transport>,
    range: KeyRange,
    prev_kv: bool,
    requests: mpsc::Sender<WatchRequest>,
    responses: Streaming<WatchResponse>,
}

impl RangeWatch {
    /// Watches `range` from revision `start`; `0` means the next revision.
    pub async fn open(client: &Client, range: KeyRange, start: i64, prev_kv: bool) -> Result<Self> {
        let mut client = client.watch.clone();
        let (requests, responses) = stream(&mut client, &range, start, prev_kv).await?;
        Ok(Self {
            client,
            range,
            prev_kv,
            requests,
            responses,
        })
    }

    /// Waits for the next update, requesting progress while the watch is idle.
    pub async fn next(&mut self) -> Result<Step> {
        loop {
            let response = tokio::select! {
                response = self.responses.message() => response?,
                () = tokio::time::sleep(PROGRESS_INTERVAL) => {
                    // A full queue means that the previous progress request is still unsent.
                    let _ = self.requests.try_send(progress());
                    continue;
                }
            };
            let Some(response) = response else {
                bail!("the server closed the watch stream");
            };
            if response.canceled && response.compact_revision > 0 {
                let start = response.compact_revision;
                // Open a new stream: etcd reports no progress on a stream that had a compacted
                // watch.
                (self.requests, self.responses) =
                    stream(&mut self.client, &self.range, start, self.prev_kv).await?;
                return Ok(Step::StartsAt(start));
            }
            if response.canceled {
                bail!("the server canceled the watch: {}", response.cancel_reason);
            }
            if !response.events.is_empty() {
                return Ok(Step::Events(response.events));
            }
            if !response.created
                && let Some(header) = response.header
            {
                return Ok(Step::Reached(header.revision));
            }
        }
    }
}

/// Opens a watch on `range` from `start_revision`. Dropping the sender ends the watch.
pub(crate) async fn stream(
    client: &mut WatchClient<Transport>,
    range: &KeyRange,
    start_revision: i64,
    prev_kv: bool,
) -> Result<(mpsc::Sender<WatchRequest>, Streaming<WatchResponse>)> {
    let (requests, queue) = mpsc::channel(REQUESTS_MAX);
    // Queue the request first: some servers send response headers only after the first request.
    requests.try_send(WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: range.start.clone(),
            range_end: range.end.clone(),
            start_revision,
            prev_kv,
            fragment: true,
            ..Default::default()
        })),
    })?;
    let responses = client.watch(ReceiverStream::new(queue)).await?;
    Ok((requests, responses.into_inner()))
}

fn progress() -> WatchRequest {
    WatchRequest {
        request_union: Some(RequestUnion::ProgressRequest(WatchProgressRequest {})),
    }
}
