//! Scans and change logs that survive broken connections.

use super::routing::{RETRY_TIMEOUT, Routing, Target};
use crate::error::retry::{Backoff, is_transient};
use crate::pb::kvtool::data::v1 as pb;
use std::sync::Arc;
use tokio::time::Instant;
use tonic::{Status, Streaming};

/// Sleeps before a broken stream is reopened. Returns its error instead if that is permanent, or if
/// the time for retries is over.
///
/// `backoff` is `None` until the first failure. A change log may be idle for hours before it
/// breaks, and that wait must not count as time spent on retries.
async fn pause_or_fail(status: Status, backoff: &mut Option<Backoff>) -> Result<(), Status> {
    let backoff = backoff.get_or_insert(Backoff::for_request(Instant::now() + RETRY_TIMEOUT));
    if !is_transient(&status) || !backoff.may_retry() {
        return Err(status);
    }
    backoff.pause_after_failure().await;
    Ok(())
}

/// A scan in progress.
pub struct Scan {
    routing: Arc<Routing>,
    /// The rest of the scan, or `None` if it has ended.
    request: Option<pb::ScanRequest>,
    responses: Option<Streaming<pb::ScanResponse>>,
    omits_values: bool,
}

impl Scan {
    pub(super) fn new(routing: Arc<Routing>, request: pb::ScanRequest) -> Self {
        Self {
            routing,
            request: Some(request),
            responses: None,
            omits_values: false,
        }
    }

    pub(super) fn keys_only(self) -> Self {
        Self {
            omits_values: true,
            ..self
        }
    }

    /// Returns further keys in order, or `None` at the end.
    ///
    /// # Errors
    ///
    /// Fails if the server rejects the scan, or a group stays unavailable.
    pub async fn page(&mut self) -> Result<Option<Vec<pb::Pair>>, Status> {
        let mut backoff = None;
        while let Some(mut request) = self.request.clone() {
            let mut responses = match self.responses.take() {
                Some(responses) => responses,
                None => {
                    // The call goes to the owner of the first key that can still match.
                    let start = request.start.clone().max(request.prefix.clone());
                    let omits_values = self.omits_values;
                    let call = self.routing.call(Target::Key(start), |stub| {
                        let request = request.clone();
                        async move {
                            if omits_values {
                                stub.ranges().scan_keys(request).await
                            } else {
                                stub.data().scan(request).await
                            }
                        }
                    });
                    call.await?
                }
            };

            match responses.message().await {
                Ok(Some(pb::ScanResponse { pairs })) => {
                    // Reduce the request to what remains, in case the stream has to be reopened.
                    // Appending a zero byte gives the smallest key after the last one.
                    if let Some(last) = pairs.last() {
                        request.start = [&last.key[..], b"\0"].concat().into();
                    }
                    // A limit of 0 means that there is none.
                    let received = pairs.len() as u64;
                    let is_complete = request.limit != 0 && received >= request.limit;
                    request.limit = request.limit.saturating_sub(received);
                    self.request = if is_complete { None } else { Some(request) };
                    self.responses = Some(responses);
                    return Ok(Some(pairs));
                }
                Ok(None) => self.request = None,
                Err(status) => pause_or_fail(status, &mut backoff).await?,
            }
        }
        Ok(None)
    }
}

/// A reader of one partition's change log.
pub struct Changes {
    routing: Arc<Routing>,
    /// The position after the last response, or `None` if the log has ended. A log ends when its
    /// partition is split or merged, for example. The last response then says where to continue.
    after: Option<pb::Position>,
    responses: Option<Streaming<pb::ChangesResponse>>,
}

impl Changes {
    pub(super) fn new(routing: Arc<Routing>, after: pb::Position) -> Self {
        Self {
            routing,
            after: Some(after),
            responses: None,
        }
    }

    /// Waits for the next response. Returns `None` after the response whose `next` says where the
    /// log continues.
    ///
    /// # Errors
    ///
    /// Fails with `OUT_OF_RANGE` if the changes have been compacted, or if the group stays
    /// unavailable.
    pub async fn message(&mut self) -> Result<Option<pb::ChangesResponse>, Status> {
        let mut backoff = None;
        while self.after.is_some() {
            let after = self.after;
            let mut responses = match self.responses.take() {
                Some(responses) => responses,
                None => {
                    let call = self.routing.call(Target::Any, |stub| async move {
                        stub.data().changes(pb::ChangesRequest { after }).await
                    });
                    call.await?
                }
            };

            let status = match responses.message().await {
                Ok(Some(response)) => {
                    let has_ended = !response.next.is_empty();
                    self.after = if has_ended { None } else { response.position };
                    self.responses = Some(responses);
                    return Ok(Some(response));
                }
                // A log ends only with a response that has `next`, so this stream was cut short.
                Ok(None) => Status::unavailable("the server ended the stream"),
                Err(status) => status,
            };
            pause_or_fail(status, &mut backoff).await?;
        }
        Ok(None)
    }
}
