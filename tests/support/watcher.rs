//! Watchers that resume after a disconnect and record the events they receive.

use super::client::Client;
use super::history::{covers, mod_revision};
use super::wait::TIMEOUT;
use bytes::Bytes;
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::Event;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

/// Interval at which a dropped progress request is resent.
const PROGRESS_RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A busy watcher requests progress after this many messages.
const PROGRESS_MESSAGES: u64 = 20;

type Stream = (mpsc::Sender<WatchRequest>, Streaming<WatchResponse>);

/// A watcher that resumes from its last revision when it reconnects.
pub struct ResumingWatcher {
    key: Bytes,
    range_end: Bytes,
    /// The first revision not yet covered by an event or a progress notification.
    next: i64,
    /// Events not yet checked.
    events: Vec<Event>,
    /// Revision of each progress notification, with the length of `events` at that time.
    bookmarks: Vec<(i64, usize)>,
    stream: Option<Stream>,
}

impl ResumingWatcher {
    /// Creates a watcher of a range that starts at the first write.
    pub fn new(key: &str, range_end: &str) -> Self {
        Self {
            key: key.to_owned().into(),
            range_end: range_end.to_owned().into(),
            next: 2,
            events: Vec::new(),
            bookmarks: Vec::new(),
            stream: None,
        }
    }

    /// Connects, resumes and reads until it has all events up to `revision`.
    pub async fn catch_up(&mut self, client: &Client, revision: i64) -> Result<(), String> {
        self.stream = Some(self.open(client).await?);
        let deadline = Instant::now() + TIMEOUT;
        while self.next <= revision {
            if Instant::now() > deadline {
                return Err(format!("at {}, not at {revision}", self.next - 1));
            }

            let (requests, responses) = self.stream.as_mut().expect("just opened");
            request_progress(requests).await?;
            let wait = tokio::time::timeout(PROGRESS_RETRY_INTERVAL, responses.message());
            if let Ok(response) = wait.await {
                let response = response.map_err(|error| error.to_string())?;
                self.take(response.ok_or("the stream ended")?)?;
            }
        }
        Ok(())
    }

    /// Reads until the stream ends.
    pub async fn follow(mut self) -> Result<Self, String> {
        let Some((requests, mut responses)) = self.stream.take() else {
            return Ok(self);
        };

        let mut messages = 0_u64;
        while let Ok(Some(response)) = responses.message().await {
            self.take(response)?;
            messages += 1;
            if messages.is_multiple_of(PROGRESS_MESSAGES)
                && request_progress(&requests).await.is_err()
            {
                break;
            }
        }
        Ok(self)
    }

    /// Reads, reconnecting as needed, until it has all events up to the revision in `until`.
    /// Reopens its stream every `renewal` and publishes its progress in `reached`.
    pub async fn run_until(
        mut self,
        client: Client,
        renewal: Duration,
        reached: watch::Sender<i64>,
        until: watch::Receiver<i64>,
    ) -> Result<Self, String> {
        while self.next <= *until.borrow() {
            let opening = tokio::time::timeout(renewal, self.open(&client));
            let Ok(Ok((requests, mut responses))) = opening.await else {
                tokio::time::sleep(PROGRESS_RETRY_INTERVAL).await;
                continue;
            };

            let end = Instant::now() + renewal;
            let mut messages = 0_u64;
            while self.next <= *until.borrow() && Instant::now() < end {
                let wait = tokio::time::timeout(PROGRESS_RETRY_INTERVAL, responses.message());
                let wants_progress = match wait.await {
                    Ok(Ok(Some(response))) => {
                        self.take(response)?;
                        reached.send_replace(self.next - 1);
                        messages += 1;
                        messages.is_multiple_of(PROGRESS_MESSAGES)
                    }
                    Ok(_) => break,
                    Err(_) => true,
                };

                // If a stalled server has not consumed the queued requests, another adds nothing.
                if wants_progress
                    && requests.capacity() > 0
                    && request_progress(&requests).await.is_err()
                {
                    break;
                }
            }
        }
        Ok(self)
    }

    /// Opens a stream that resumes where the last one ended.
    async fn open(&self, client: &Client) -> Result<Stream, String> {
        let (requests, receiver) = mpsc::channel(4);
        let create = WatchCreateRequest {
            key: self.key.clone(),
            range_end: self.range_end.clone(),
            start_revision: self.next,
            prev_kv: true,
            ..WatchCreateRequest::default()
        };
        send_request(&requests, RequestUnion::CreateRequest(create)).await?;

        let mut client = client.watch.clone();
        let responses = client.watch(ReceiverStream::new(receiver)).await;
        let responses = responses.map_err(|error| error.to_string())?;
        Ok((requests, responses.into_inner()))
    }

    /// Validates and records a watch response.
    pub fn take(&mut self, response: WatchResponse) -> Result<(), String> {
        let revision = response.header.as_ref().map_or(0, |header| header.revision);
        if response.canceled {
            return Err(format!("canceled: {response:?}"));
        }
        if response.created {
            return Ok(());
        }

        for event in response.events {
            if mod_revision(&event) < self.next {
                return Err(format!("again, or below {}: {event:?}", self.next));
            }
            self.events.push(event);
        }
        let newest = self.events.last().map_or(0, mod_revision);
        if revision < newest {
            return Err(format!("at {revision}, but it sent {newest}"));
        }

        // A response to a progress request has this watch ID.
        if response.watch_id == -1 {
            self.bookmarks.push((revision, self.events.len()));
            self.next = self.next.max(revision + 1);
        }
        // Without fragmentation, all events of a revision arrive in one response.
        self.next = self.next.max(newest + 1);
        Ok(())
    }

    /// Compares the events received up to `revision` with the history since the last check.
    pub fn check(&mut self, history: &[Event], revision: i64) -> Result<(), String> {
        let key = &self.key;
        let covered = |event: &&Event| {
            let kv = event.kv.as_ref();
            kv.is_some_and(|kv| covers(key, &self.range_end, &kv.key))
        };
        let expected = Vec::from_iter(history.iter().filter(covered));

        let seen = self.events.len();
        if expected.len() != seen {
            let mut pairs = std::iter::zip(&self.events, &expected);
            let at = pairs.position(|(seen, expected)| seen.kv != expected.kv);
            let at = at.unwrap_or(seen.min(expected.len()));
            return Err(format!(
                "watcher {key:?} saw {seen} events up to {revision}, not {}; event {at} was {:?}, \
                 not {:?}",
                expected.len(),
                self.events.get(at),
                expected.get(at),
            ));
        }

        for (event, expected) in self.events.iter().zip(&expected) {
            let is_same_change = event.kv == expected.kv && event.r#type == expected.r#type;
            // `prev_kv` is absent if it has been compacted.
            let has_wrong_previous = event.prev_kv.is_some() && event.prev_kv != expected.prev_kv;
            if !is_same_change || has_wrong_previous {
                return Err(format!("watcher {key:?} saw {event:?}, not {expected:?}"));
            }
        }

        for (bookmark, count) in &self.bookmarks {
            let due = expected.partition_point(|event| mod_revision(event) <= *bookmark);
            if due > *count {
                return Err(format!(
                    "watcher {key:?} got progress {bookmark} after {count} events, but {due} \
                     were due"
                ));
            }
        }

        self.events.clear();
        self.bookmarks.clear();
        Ok(())
    }
}

async fn send_request(
    requests: &mpsc::Sender<WatchRequest>,
    union: RequestUnion,
) -> Result<(), String> {
    let request = WatchRequest {
        request_union: Some(union),
    };
    let sent = requests.send(request).await;
    sent.map_err(|_| "the request stream is closed".to_owned())
}

async fn request_progress(requests: &mpsc::Sender<WatchRequest>) -> Result<(), String> {
    let progress = RequestUnion::ProgressRequest(WatchProgressRequest {});
    send_request(requests, progress).await
}
