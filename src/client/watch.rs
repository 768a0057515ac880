//! Watches a key range from a given revision.
//!
//! One revision can have millions of events, for example after a range delete. A server sends them
//! in one response, unless the watch asks for *fragments*: several responses of a limited size, of
//! which all but the last are marked. kvtool builds fragments cheaply, but etcd can need minutes,
//! so a watch on etcd avoids them for as long as it can.

use super::kine::{self, Kine};
use super::scan::KeyRange;
use super::{Client, MESSAGE_LIMIT_BYTES, ServerKind, Transport};
use crate::error::HISTORY_CORRUPT;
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
use tonic::{Code, Status, Streaming};

/// The capacity of the request queue: one create request and one progress request.
const REQUESTS_MAX: usize = 2;
/// The interval between progress requests. A server drops such a request while the watcher is
/// unsynced, that is, still catching up on the history. A single one might never get a response.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);

/// The largest response that is received in one piece: about two million deleted keys of 100 bytes.
const UNFRAGMENTED_BYTES_MAX: usize = 256 << 20;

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

/// Whether a watch asks the server to split large responses into fragments.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fragments {
    Never,
    Always,
    /// Only after a response has exceeded the size limit. That error ends the stream, so a new one
    /// is opened at `next_revision`, which is the first revision that has not been received.
    AfterOversizedResponse {
        next_revision: i64,
    },
}

/// Decides when a watch must be opened again, because etcd's gRPC proxy could skip changes.
///
/// etcd sends a long history in several responses, but the proxy takes a watch for up to date after
/// the first. It may then merge the watch with that of another client, which skips the rest.
#[derive(Clone, Copy)]
pub(crate) struct ProxyGuard {
    is_proxy: bool,
}

impl ProxyGuard {
    pub(crate) async fn of(client: &Client) -> Self {
        // The proxy lists its members by itself, so a server that fails to do that is no proxy.
        let is_proxy = client.is_proxy().await.unwrap_or(false);
        Self { is_proxy }
    }

    /// Returns the revision at which to watch again, if the responses after this one may have a gap.
    pub(crate) fn restart_after(self, response: &WatchResponse) -> Option<i64> {
        let header = response.header?;
        let is_kine = ServerKind::from_cluster_id(header.cluster_id).is_some();
        if !self.is_proxy || is_kine || response.fragment {
            return None;
        }

        let received = response.events.last()?.kv.as_ref()?.mod_revision;
        (received < header.revision).then_some(received + 1)
    }
}

/// A watch on a range.
pub struct RangeWatch {
    client: WatchClient<Transport>,
    range: KeyRange,
    /// On kine, the caller's range. Events are filtered by it, because `range` may be wider.
    wanted: Option<KeyRange>,
    prev_kv: bool,
    fragments: Fragments,
    /// Whether more events of the last revision may follow.
    pub(crate) is_fragment: bool,
    guard: ProxyGuard,
    /// The revision at which a new stream must start before anything more is read.
    restart_at: Option<i64>,
    requests: mpsc::Sender<WatchRequest>,
    responses: Streaming<WatchResponse>,
}

impl RangeWatch {
    /// Watches `range` from revision `start`; `0` means the next revision. Fails on kine for any
    /// other start. Only kvtool is asked for fragments: see
    /// [`open_unfragmented`](Self::open_unfragmented).
    pub async fn open(client: &Client, range: KeyRange, start: i64, prev_kv: bool) -> Result<Self> {
        let (range, start, wanted) = match Kine::detect(&mut client.clone()).await? {
            None => (range, start, None),
            // An old kine takes the revision 0 for the start of its history, and would send all of
            // that. The next revision is therefore requested by its number.
            Some(kine) if start == 0 => (kine.enclosing(&range)?, kine.revision + 1, Some(range)),
            Some(_) => bail!(kine::no_history()),
        };

        let fragments = if client.lacks_kvtool_services().await {
            Fragments::Never
        } else {
            Fragments::Always
        };
        let guard = ProxyGuard::of(client).await;
        let mut client = client.watch.clone();
        let (requests, responses) = create(&mut client, &range, start, prev_kv, fragments).await?;
        Ok(Self {
            client,
            range,
            wanted,
            prev_kv,
            fragments,
            is_fragment: false,
            guard,
            restart_at: None,
            requests,
            responses,
        })
    }

    /// Like [`open`](Self::open), but asks for fragments only after a response above `bytes_max`. The
    /// time that etcd needs to build a fragment is quadratic in the number of its events, which
    /// makes a large delete take many minutes. `start` must not be `0`, and the caller must adapt
    /// the range and the events to kine.
    pub(crate) async fn open_unfragmented(
        client: &Client,
        range: KeyRange,
        start: i64,
        prev_kv: bool,
        bytes_max: usize,
    ) -> Result<Self> {
        let guard = ProxyGuard::of(client).await;
        let client = client.watch.clone();
        let mut client = client.max_decoding_message_size(bytes_max.min(UNFRAGMENTED_BYTES_MAX));
        let fragments = Fragments::AfterOversizedResponse {
            next_revision: start,
        };
        let (requests, responses) = create(&mut client, &range, start, prev_kv, fragments).await?;
        Ok(Self {
            client,
            range,
            wanted: None,
            prev_kv,
            fragments,
            is_fragment: false,
            guard,
            restart_at: None,
            requests,
            responses,
        })
    }

    /// Replaces the stream with one that starts at revision `start`.
    async fn reopen(&mut self, start: i64) -> Result<()> {
        (self.requests, self.responses) = create(
            &mut self.client,
            &self.range,
            start,
            self.prev_kv,
            self.fragments,
        )
        .await?;
        self.set_next_revision(start);
        Ok(())
    }

    /// Records where to resume, if the watch may still have to switch to fragments.
    fn set_next_revision(&mut self, revision: i64) {
        if let Fragments::AfterOversizedResponse { next_revision } = &mut self.fragments {
            *next_revision = revision;
        }
    }

    /// Replaces the stream with one that starts at revision `start` and asks for fragments.
    async fn switch_to_fragments(&mut self, start: i64) -> Result<()> {
        tracing::info!(
            revision = start,
            "a watch response is too large for the memory limit; asking for fragments, \
             for which etcd can need minutes after a large delete"
        );
        self.client = self
            .client
            .clone()
            .max_decoding_message_size(MESSAGE_LIMIT_BYTES);
        self.fragments = Fragments::Always;
        self.reopen(start).await
    }

    /// Waits for the next update, requesting progress while the watch is idle.
    pub async fn next(&mut self) -> Result<Step> {
        if let Some(start) = self.restart_at {
            self.reopen(start).await?;
            self.restart_at = None;
        }

        loop {
            let response = tokio::select! {
                response = self.responses.message() => response,
                () = tokio::time::sleep(PROGRESS_INTERVAL) => {
                    // A full queue means that the previous progress request is still unsent.
                    let _ = self.requests.try_send(progress_request());
                    continue;
                }
            };

            if response.as_ref().is_err_and(exceeds_size_limit)
                && let Fragments::AfterOversizedResponse { next_revision } = self.fragments
            {
                self.switch_to_fragments(next_revision).await?;
                continue;
            }

            let Some(mut response) = response? else {
                bail!("the server closed the watch stream");
            };
            if response.cancel_reason == HISTORY_CORRUPT {
                bail!(Status::data_loss(HISTORY_CORRUPT));
            }
            if response.canceled && response.compact_revision > 0 {
                let start = response.compact_revision;
                // Open a new stream: etcd reports no progress on a stream that had a compacted
                // watch.
                self.reopen(start).await?;
                return Ok(Step::StartsAt(start));
            }
            if response.canceled {
                bail!("the server canceled the watch: {}", response.cancel_reason);
            }

            if let Some(last) = response.events.last() {
                if let (Fragments::AfterOversizedResponse { next_revision }, Some(kv)) =
                    (&mut self.fragments, &last.kv)
                {
                    // Without fragments, a response holds whole revisions, so this one is complete.
                    *next_revision = kv.mod_revision + 1;
                }
                self.restart_at = self.guard.restart_after(&response);
                if let Some(wanted) = &self.wanted {
                    kine::correct_events(&mut response.events, wanted);
                }
                self.is_fragment = response.fragment;
                return Ok(Step::Events(response.events));
            }
            // A response without events is a progress notification, unless it confirms the watch.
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
    create(client, range, start_revision, prev_kv, Fragments::Always).await
}

/// Returns whether the status has one of the codes of a message that is too large.
fn exceeds_size_limit(status: &Status) -> bool {
    matches!(status.code(), Code::OutOfRange | Code::ResourceExhausted)
}

async fn create(
    client: &mut WatchClient<Transport>,
    range: &KeyRange,
    start_revision: i64,
    prev_kv: bool,
    fragments: Fragments,
) -> Result<(mpsc::Sender<WatchRequest>, Streaming<WatchResponse>)> {
    let (requests, queue) = mpsc::channel(REQUESTS_MAX);
    // Queue the request first: some servers send response headers only after the first request.
    requests.try_send(WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: range.start.clone(),
            range_end: range.end.clone(),
            start_revision,
            prev_kv,
            fragment: fragments == Fragments::Always,
            ..Default::default()
        })),
    })?;

    let responses = client.watch(ReceiverStream::new(queue)).await?;
    Ok((requests, responses.into_inner()))
}

fn progress_request() -> WatchRequest {
    WatchRequest {
        request_union: Some(RequestUnion::ProgressRequest(WatchProgressRequest {})),
    }
}
