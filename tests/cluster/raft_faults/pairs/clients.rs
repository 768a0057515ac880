//! A light load on every member. It shows who is served, and its history is checked for safety.

use super::elections;
use super::servers::Servers;
use crate::support::client::Client;
use crate::support::history::{Request, mod_revision};
use crate::support::keyspace::{self, put_request};
use crate::support::load::{Progress, Writer};
use crate::support::model::Model;
use crate::support::random::Random;
use crate::support::recorder::Recorder;
use crate::support::tenant::LeaseHolder;
use crate::support::wait::{eventually, retry};
use crate::support::watcher::ResumingWatcher;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use tokio::time::sleep;

/// A member is judged by the probes that it was sent in a period of this length.
pub const WINDOW: Duration = elections(3);
/// The time that each of those probes may take.
pub const PATIENCE: Duration = elections(4);

const PROBE_INTERVAL: Duration = Duration::from_millis(300);
/// The pause of the other clients between two steps.
const PAUSE: Duration = Duration::from_secs(2);
/// A value needs a large packet.
const VALUE_BYTES: usize = 2000;
/// The number of old keys, which together exceed a small cache.
const OLD_KEYS: u64 = 200;

/// A put of a new key, or a linearizable read. Probes do not wait for each other.
#[derive(Clone)]
pub struct Probe {
    /// The key, if the probe is a put.
    pub written: Option<Bytes>,
    pub sent: Instant,
    pub ended: Option<Instant>,
    /// The revision of the response, if the probe has succeeded.
    pub revision: Option<i64>,
}

impl Probe {
    pub fn ended_in_time(&self) -> bool {
        self.ended
            .is_some_and(|ended| ended <= self.sent + PATIENCE)
    }
}

/// What the clients of one member have seen.
#[derive(Default)]
pub struct Seen {
    pub probes: Vec<Probe>,
    /// The revision of the watcher's last event, and the time of its last error.
    pub watched: i64,
    pub watch_failed: Option<Instant>,
    responses: Vec<WatchResponse>,
}

/// What the clients of one member share.
struct Session {
    member: usize,
    client: Client,
    seen: Mutex<Seen>,
    is_stopped: AtomicBool,
}

/// The clients of all members.
#[derive(Default)]
pub struct Clients {
    sessions: Vec<Arc<Session>>,
    recorder: Recorder,
    writers: JoinSet<Recorder>,
    watchers: JoinSet<()>,
}

impl Clients {
    /// Writes the old keys, which the load later replaces.
    pub async fn write_old_keys(&mut self, site: &impl Servers, random: &mut Random) {
        let mut client = Client::as_kvtool(&site.endpoint(0)).await;
        for number in 0..OLD_KEYS {
            let put = put_request(format!("old/{number}"), value(random));
            self.recorder.execute(&mut client, Request::Put(put)).await;
        }
    }

    /// Moves all data from the members' memory to new files, of which no block is cached.
    pub async fn flush(&self) {
        for session in &self.sessions {
            let mut client = session.client.clone();
            retry(async || client.maintenance.defragment(DefragmentRequest {}).await).await;
        }
    }

    pub async fn start(&mut self, site: &impl Servers, random: &mut Random) {
        for member in site.all() {
            let session = Arc::new(Session {
                member,
                client: Client::as_kvtool(&site.endpoint(member)).await,
                seen: Mutex::default(),
                is_stopped: AtomicBool::new(false),
            });
            self.writers
                .spawn(Arc::clone(&session).probe(random.next()));
            self.writers
                .spawn(Arc::clone(&session).write(random.next()));
            self.writers
                .spawn(Arc::clone(&session).hold_leases(random.next()));
            self.watchers.spawn(Arc::clone(&session).watch());
            self.sessions.push(session);
        }
        eventually("a put succeeds", async || self.newest() > 0).await;
        let newest = self.newest();
        for session in &self.sessions {
            let is_current = async || session.seen.lock().watched >= newest;
            eventually("the watcher has caught up", is_current).await;
        }
    }

    /// Evaluates what the clients of a member have seen so far.
    pub fn seen<T>(&self, member: usize, evaluate: impl FnOnce(&Seen) -> T) -> T {
        evaluate(&self.sessions[member].seen.lock())
    }

    /// Returns the probes of the latest [`WINDOW`] that have all had their time.
    pub fn window(&self, member: usize) -> Vec<Probe> {
        let is_due = |probe: &&Probe| (PATIENCE..PATIENCE + WINDOW).contains(&probe.sent.elapsed());
        self.seen(member, |seen| {
            seen.probes.iter().filter(is_due).cloned().collect()
        })
    }

    /// Returns the key and revision of each acknowledged put among the probes.
    pub fn acknowledged(&self) -> Vec<(Bytes, i64)> {
        let probes = self
            .sessions
            .iter()
            .flat_map(|session| session.seen.lock().probes.clone());
        probes
            .filter_map(|probe| probe.written.zip(probe.revision))
            .collect()
    }

    /// Returns the newest of those revisions.
    pub fn newest(&self) -> i64 {
        let revisions = self
            .acknowledged()
            .into_iter()
            .map(|(_, revision)| revision);
        revisions.max().unwrap_or(0)
    }

    /// Ends the load on a healthy cluster. Panics unless all responses, events, expiries and the
    /// keys of every member agree with one linearizable history.
    pub async fn assert_safety(mut self) {
        for session in &self.sessions {
            session.is_stopped.store(true, Ordering::Relaxed);
        }
        for recorder in self.writers.join_all().await {
            self.recorder.extend(recorder);
        }
        let mut client = self.sessions[0].client.clone();
        let leased = RangeRequest {
            key: "leased/".into(),
            range_end: "leased0".into(),
            ..RangeRequest::default()
        };
        let revision = retry(async || {
            let left = client.kv.range(leased.clone()).await?.into_inner();
            anyhow::ensure!(left.count == 0, "leases do not expire: {:?}", left.kvs);
            Ok(left.header.unwrap_or_default().revision)
        })
        .await;
        let history = keyspace::history(&client, 2, revision).await;
        let mut model = Model::default();
        let checked = model.check(&history, revision, &self.recorder.recorded);
        checked.expect("the history is linearizable");
        for session in &self.sessions {
            let has_all = async || session.seen.lock().watched >= revision;
            eventually("the watcher has all events", has_all).await;
            let mut watcher = ResumingWatcher::new("\0", "\0");
            let responses = std::mem::take(&mut session.seen.lock().responses);
            for mut response in responses {
                response
                    .events
                    .retain(|event| mod_revision(event) <= revision);
                watcher.take(response).expect("the events are in order");
            }
            watcher
                .check(&history, revision)
                .expect("no event is missed");
            let keys = keyspace::everything(&session.client, revision).await;
            assert!(
                keys == model.live(),
                "member {} has other keys",
                session.member
            );
        }
    }
}

impl Session {
    async fn continues_after(&self, pause: Duration) -> bool {
        sleep(pause).await;
        !self.is_stopped.load(Ordering::Relaxed)
    }

    async fn probe(self: Arc<Self>, seed: u64) -> Recorder {
        let mut random = Random::new(seed);
        let mut probes = JoinSet::new();
        while self.continues_after(PROBE_INTERVAL).await {
            let key = format!("probe/{}/{}", self.member, probes.len() / 4);
            let request = match probes.len() % 4 {
                0 => Request::Put(put_request(key, value(&mut random))),
                _ => Request::Range(RangeRequest {
                    key: key.into(),
                    ..RangeRequest::default()
                }),
            };
            probes.spawn(Arc::clone(&self).send_probe(request));
        }
        let mut all = Recorder::default();
        for recorder in probes.join_all().await {
            all.extend(recorder);
        }
        all
    }

    async fn send_probe(self: Arc<Self>, request: Request) -> Recorder {
        let written = match &request {
            Request::Put(put) => Some(put.key.clone()),
            _ => None,
        };
        let index = {
            let probes = &mut self.seen.lock().probes;
            probes.push(Probe {
                written,
                sent: Instant::now(),
                ended: None,
                revision: None,
            });
            probes.len() - 1
        };
        let mut recorder = Recorder::default();
        let outcome = recorder.execute(&mut self.client.clone(), request).await;
        let probe = &mut self.seen.lock().probes[index];
        probe.ended = Some(Instant::now());
        probe.revision = outcome.response().map(|response| response.revision());
        recorder
    }

    /// Sends random requests, and replaces old keys, whose values the members then have to read.
    async fn write(self: Arc<Self>, seed: u64) -> Recorder {
        let mut client = self.client.clone();
        let mut random = Random::new(seed);
        let mut writer = Writer::new(self.member.to_string(), random.next());
        while self.continues_after(PAUSE).await {
            writer.step(&mut client, &Progress::default()).await;
            let key = format!("old/{}", random.below(OLD_KEYS));
            let put = PutRequest {
                prev_kv: true,
                ..put_request(key, random.next().to_string())
            };
            writer
                .recorder
                .execute(&mut client, Request::Put(put))
                .await;
        }
        writer.recorder
    }

    async fn hold_leases(self: Arc<Self>, seed: u64) -> Recorder {
        let mut holder = LeaseHolder::new(self.member, seed);
        while self.continues_after(3 * PAUSE).await {
            holder.use_lease(&mut self.client.clone()).await;
        }
        holder.recorder
    }

    /// Watches all keys as Kubernetes does: with previous values, and only with a leader.
    async fn watch(self: Arc<Self>) {
        loop {
            let create = WatchCreateRequest {
                key: "\0".into(),
                range_end: "\0".into(),
                start_revision: self.seen.lock().watched + 1,
                prev_kv: true,
                ..WatchCreateRequest::default()
            };
            let create = WatchRequest {
                request_union: Some(RequestUnion::CreateRequest(create)),
            };
            let mut request = tonic::Request::new(stream::iter([create]).chain(stream::pending()));
            request
                .metadata_mut()
                .insert("hasleader", "true".parse().expect("text"));
            if let Ok(mut responses) = self.client.watch.clone().watch(request).await {
                while let Ok(Some(response)) = responses.get_mut().message().await {
                    if response.canceled {
                        break;
                    }
                    let mut seen = self.seen.lock();
                    seen.watched = response.events.last().map_or(seen.watched, mod_revision);
                    seen.responses.push(response);
                }
            }
            self.seen.lock().watch_failed = Some(Instant::now());
            sleep(PAUSE).await;
        }
    }
}

fn value(random: &mut Random) -> Vec<u8> {
    Vec::from_iter((0..VALUE_BYTES / 8).flat_map(|_| random.next().to_le_bytes()))
}
