//! Runs random clients against a model of what every watcher must receive. Each response is checked
//! as it arrives:
//!
//! - A watcher receives exactly the matching events from its start revision on, in whole revisions,
//!   in order and without duplicates, however slow its client is.
//! - After events or a progress notification, nothing up to the header's revision is missing.
//! - Only a watcher with `progress_notify` gets a notification of its own, and none twice.
//! - A progress request gets a response, unless a watcher is canceled, compacted or in the future.
//! - A watcher ends only if it was canceled or the history it needs was compacted.

use super::*;

/// The model's state for one watcher.
#[derive(Debug, Clone)]
struct Watched {
    range: KeyRange,
    puts: bool,
    deletes: bool,
    prev_kv: bool,
    progress_notify: bool,
    /// The revision of the last notification for this watcher alone.
    notified: i64,
    /// The first revision not yet received.
    next: i64,
    start: i64,
}

impl Watched {
    fn wants(&self, event: &Event) -> bool {
        let put = event.r#type == EventType::Put as i32;
        let kind = if put { self.puts } else { self.deletes };
        kind && self.range.contains(&event.kv.as_ref().unwrap().key)
    }

    /// Returns the events through revision `last` that were not yet received.
    fn missing(&self, commits: &[Commit], last: i64) -> Vec<Event> {
        let unseen = self.next..=last;
        let commits = commits
            .iter()
            .filter(|commit| unseen.contains(&commit.revision));
        let events = commits.flat_map(|commit| &commit.events);
        events.filter(|event| self.wants(event)).cloned().collect()
    }
}

struct Observer {
    client: Client,
    asked: VecDeque<Watched>,
    cancels: Vec<i64>,
    watched: HashMap<i64, Watched>,
    /// Watchers ended by compaction that the client has not canceled.
    compacted: Vec<i64>,
    /// Whether no response has come since the last progress request.
    awaits_progress: bool,
    /// Whether the stream has had a watcher for which a progress request may be ignored.
    is_excused: bool,
}

impl Observer {
    /// A stream may end only if a compaction has reached the oversized revision that it was sending.
    fn see_end(&self, error: &crate::error::Error, world: &World) -> Result<(), TestCaseError> {
        let is_overtaken =
            |it: &Watched| !it.missing(&world.commits, world.state.compacted).is_empty();
        prop_assert!(
            error.is_transient() && self.watched.values().any(is_overtaken),
            "{error}"
        );
        Ok(())
    }

    fn see(&mut self, response: WatchResponse, world: &World) -> Result<(), TestCaseError> {
        let revision = response.header.unwrap().revision;
        let id = response.watch_id;
        prop_assert!(revision <= world.state.revision);
        if response.created {
            let mut watched = self.asked.pop_front().unwrap();
            if watched.next == 0 {
                watched.next = revision + 1;
            }
            prop_assert!(self.watched.insert(id, watched).is_none());
        } else if response.canceled && response.compact_revision != 0 {
            let watched = self.watched.remove(&id).unwrap();
            // A watcher with `prev_kv` is also affected at the compacted revision itself.
            let first_whole = response.compact_revision + i64::from(watched.prev_kv);
            prop_assert!(watched.next < first_whole);
            prop_assert!(response.compact_revision <= world.state.compacted);
            self.compacted.push(id);
            self.is_excused = true;
        } else if response.canceled {
            prop_assert!(self.cancels.contains(&id));
            self.cancels.retain(|other| *other != id);
            self.compacted.retain(|other| *other != id);
            self.watched.remove(&id);
        } else if response.events.is_empty() && id != -1 {
            let watched = self.watched.get_mut(&id).unwrap();
            prop_assert!(watched.progress_notify && watched.notified < revision);
            prop_assert!(watched.start <= revision);
            prop_assert_eq!(watched.missing(&world.commits, revision), vec![]);
            (watched.notified, watched.next) = (revision, revision + 1);
        } else if response.events.is_empty() {
            self.awaits_progress = false;
            for (id, watched) in &mut self.watched {
                if self.cancels.contains(id) {
                    // A canceled watcher's queued events may be dropped.
                    continue;
                }
                prop_assert!(watched.start <= revision);
                prop_assert_eq!(watched.missing(&world.commits, revision), vec![]);
                watched.next = watched.next.max(revision + 1);
            }
        } else {
            let watched = self.watched.get_mut(&id).unwrap();
            let expected = watched.missing(&world.commits, revision);
            prop_assert_eq!(expected.len(), response.events.len());
            for (mut expected, got) in expected.into_iter().zip(response.events) {
                let kv = expected.kv.clone().unwrap();
                let compacted = kv.mod_revision <= world.state.compacted;
                let forgotten = compacted && got.prev_kv.is_none();
                if !watched.prev_kv || forgotten {
                    expected.prev_kv = None;
                }
                prop_assert_eq!(expected, got);
            }
            watched.next = revision + 1;
        }
        Ok(())
    }
}

#[derive(Debug, Clone)]
enum Action {
    /// Puts or deletes keys. The flag says whether the events are published to the hub or must be
    /// read from the store.
    Commit(Vec<(u8, bool)>, bool),
    Create(usize, Box<WatchCreateRequest>),
    Cancel(usize, usize),
    Progress(usize),
    /// A client reads some responses.
    Read(usize, usize),
    /// Compacts this percentage of the remaining history.
    Compact(i64),
    /// Yields to other tasks this many times, for a millisecond each.
    Run(usize),
}

const CLIENTS: usize = 3;

fn key(number: u8) -> String {
    format!("k{number}")
}

fn create() -> impl Strategy<Value = Box<WatchCreateRequest>> {
    let end = prop_oneof![
        2 => Just(None),
        2 => (1u8..6).prop_map(|number| Some(Bytes::from(key(number)))),
        1 => Just(Some(Bytes::from_static(b"\0"))),
    ];
    let filters = prop::collection::vec(
        prop_oneof![
            Just(FilterType::Noput as i32),
            Just(FilterType::Nodelete as i32)
        ],
        0..2,
    );
    (0u8..5, end, -30i64..8, filters, any::<[bool; 2]>()).prop_map(
        |(number, range_end, start_revision, filters, [prev_kv, progress_notify])| {
            Box::new(WatchCreateRequest {
                key: Bytes::from(key(number)),
                range_end: range_end.unwrap_or_default(),
                // Relative to the newest revision, resolved when it is sent.
                start_revision,
                filters,
                prev_kv,
                progress_notify,
                ..WatchCreateRequest::default()
            })
        },
    )
}

fn action() -> impl Strategy<Value = Action> {
    let changes = prop::collection::vec((0u8..5, prop::bool::weighted(0.7)), 1..4);
    prop_oneof![
        10 => (changes, prop::bool::weighted(0.95))
            .prop_map(|(changes, published)| Action::Commit(changes, published)),
        3 => (0..CLIENTS, create()).prop_map(|(client, request)| Action::Create(client, request)),
        1 => (0..CLIENTS, 0usize..8).prop_map(|(client, which)| Action::Cancel(client, which)),
        3 => (0..CLIENTS).prop_map(Action::Progress),
        4 => (0..CLIENTS, 1usize..6).prop_map(|(client, count)| Action::Read(client, count)),
        1 => (0i64..100).prop_map(Action::Compact),
        3 => (1usize..20).prop_map(Action::Run),
    ]
}

async fn check(actions: Vec<Action>) -> Result<(), TestCaseError> {
    let expiring = Rates {
        view_expired: 0.2,
        ..Rates::default()
    };
    let mut world = World::new(TINY, Some(expiring));
    let mut observers: Vec<_> = (0..CLIENTS)
        .map(|_| Observer {
            client: world.open(),
            asked: VecDeque::new(),
            cancels: Vec::new(),
            watched: HashMap::new(),
            compacted: Vec::new(),
            awaits_progress: false,
            is_excused: false,
        })
        .collect();
    for action in actions {
        match action {
            Action::Commit(changes, published) => {
                let mut wanted = BTreeMap::new();
                for (number, put) in changes {
                    let key = key(number);
                    if put || world.live.contains_key(key.as_bytes()) {
                        wanted.insert(key, put.then_some("value"));
                    }
                }
                let changes: Vec<_> = wanted.iter().map(|(key, put)| (&**key, *put)).collect();
                if !changes.is_empty() {
                    let commit = world.write(&changes);
                    let commits = if published { vec![commit] } else { Vec::new() };
                    world.context.hub.publish(world.state, commits, Vec::new());
                }
            }
            Action::Create(client, mut request) => {
                let range = KeyRange::new(request.key.clone(), request.range_end.clone());
                if range.is_empty() {
                    continue;
                }
                request.start_revision = match request.start_revision {
                    -30..-20 => 0,
                    offset => (world.state.revision + offset).max(1),
                };
                let start = request.start_revision;
                observers[client].is_excused |= start > world.state.revision;
                observers[client].asked.push_back(Watched {
                    range,
                    puts: !request.filters.contains(&(FilterType::Noput as i32)),
                    deletes: !request.filters.contains(&(FilterType::Nodelete as i32)),
                    prev_kv: request.prev_kv,
                    progress_notify: request.progress_notify,
                    notified: 0,
                    next: start,
                    start,
                });
                observers[client].client.create(*request);
            }
            Action::Cancel(client, which) => {
                let observer = &mut observers[client];
                let mut ids: Vec<_> = observer.watched.keys().chain(&observer.compacted).collect();
                ids.sort_unstable();
                ids.retain(|id| !observer.cancels.contains(id));
                if let Some(id) = ids.get(which).copied().copied() {
                    observer.cancels.push(id);
                    observer.is_excused = true;
                    observer.client.cancel(id);
                }
            }
            Action::Progress(client) => {
                let observer = &mut observers[client];
                observer.awaits_progress = observer.watched.len() + observer.asked.len() > 0;
                observer.client.ask_progress();
            }
            Action::Read(client, count) => {
                for _ in 0..count {
                    let next = observers[client].client.responses.next().now_or_never();
                    if let Some(Some(response)) = next {
                        match response {
                            Ok(response) => observers[client].see(response, &world)?,
                            Err(error) => return observers[client].see_end(&error, &world),
                        }
                    }
                    tokio::task::yield_now().await;
                }
            }
            Action::Compact(percent) => {
                let oldest = world.state.compacted.max(0);
                let revision = oldest + (world.state.revision - oldest) * percent / 100;
                if revision > world.state.compacted {
                    world.compact(revision);
                }
            }
            Action::Run(yields) => {
                for _ in 0..yields {
                    tokio::time::advance(Duration::from_millis(1)).await;
                }
            }
        }
    }
    let newest = world.state.revision;
    for observer in &mut observers {
        while let Some(response) = observer.client.next().await {
            match response {
                Ok(response) => observer.see(response, &world)?,
                Err(error) => return observer.see_end(&error, &world),
            }
        }
        prop_assert!(observer.asked.is_empty());
        prop_assert!(observer.cancels.is_empty());
        prop_assert!(!observer.awaits_progress || observer.is_excused);
        for watched in observer.watched.values() {
            prop_assert_eq!(watched.missing(&world.commits, newest), vec![]);
        }
        observer.client.ask_progress();
        let all_there = observer.compacted.is_empty()
            && !observer.watched.is_empty()
            && observer
                .watched
                .values()
                .all(|watched| watched.start <= newest);
        let expected = all_there.then(|| Ok(progress(-1, newest)));
        prop_assert_eq!(observer.client.next().await, expected);
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]
    #[test]
    fn watchers_match_the_model(
        actions in prop::collection::vec(action(), 1..120),
    ) {
        tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .unwrap()
            .block_on(check(actions))?;
    }
}
