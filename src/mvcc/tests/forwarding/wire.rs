//! An in-process network between servers, which can lose and delay requests.

use super::*;

/// The simulated network condition for forwarded requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LinkState {
    Open,
    /// Requests are lost.
    LosesRequests,
    /// Requests are executed, but their responses are lost.
    LosesResponses,
    /// Requests seem to be lost, but arrive after this time.
    DelaysRequests(Duration),
    /// Requests are executed at once, but their responses take this time.
    DelaysResponses(Duration),
    /// No server is reachable.
    Cut,
    /// The leader has disappeared: it neither responds nor closes the connection.
    Silent,
}

/// An in-process network between servers. A server's name is its URL.
#[derive(Clone)]
pub(super) struct Wire(pub(super) Arc<Shared>);

pub(super) struct Shared {
    pub(super) servers: Mutex<HashMap<String, Instance>>,
    pub(super) link_state: Mutex<LinkState>,
    /// The number of forwarded requests.
    calls: AtomicUsize,
    pub(super) capabilities: Capabilities,
    /// If set, an open link loses and delays some requests and responses.
    pub(super) losses: Mutex<Option<StdRng>>,
    /// A deliberate bug: the leaders only claim to detect duplicates.
    pub(super) drops_ids: AtomicBool,
}

impl fmt::Debug for Wire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Wire")
    }
}

#[derive(Clone)]
struct WireLink {
    wire: Wire,
    to: Instance,
    places: QueueSlots,
    closed: watch::Sender<bool>,
}

impl Wire {
    pub(super) fn new() -> Self {
        Self::with(Capabilities::MEMORY)
    }

    pub(super) fn with(capabilities: Capabilities) -> Self {
        Self(Arc::new(Shared {
            servers: Mutex::default(),
            link_state: Mutex::new(LinkState::Open),
            calls: AtomicUsize::new(0),
            capabilities,
            losses: Mutex::default(),
            drops_ids: AtomicBool::default(),
        }))
    }

    pub(super) fn set(&self, link_state: LinkState) {
        *self.0.link_state.lock() = link_state;
    }

    pub(super) fn calls(&self) -> usize {
        self.0.calls.load(Ordering::Relaxed)
    }

    pub(super) async fn open(&self, memory: &Memory, name: &str) -> Server {
        let options = Options {
            name: name.to_owned(),
            advertised: Advertised {
                client_urls: vec![name.to_owned()],
                peer_urls: Vec::new(),
            },
            peers: Some(Arc::new(self.clone())),
            ..Options::default()
        };
        let seed = name.bytes().map(u64::from).sum();
        let store = Faulty::new(Store::Memory(memory.clone()), seed, Rates::default());
        let server =
            Server::open_faulty(store.with(self.0.capabilities), Some(FOLLOWS), options).await;
        let mut servers = self.0.servers.lock();
        servers.insert(name.to_owned(), server.instance.clone());
        server
    }
}

impl Peers for Wire {
    fn connect(
        &self,
        peer: PeerRecord,
        tailer: Arc<Tailer>,
    ) -> BoxFuture<'_, Result<Arc<dyn Link>, String>> {
        async move {
            let to = self.0.servers.lock().get(&peer.client_urls[0]).cloned();
            let to = to
                .filter(|to| to.admits(peer.token) && *self.0.link_state.lock() != LinkState::Cut);
            let to = to.ok_or("the server is unreachable")?;
            let wire = self.clone();
            let mut relayed = to.relayed().unwrap();
            crate::runtime::task::spawn(async move {
                let has_readers = tailer.has_readers();
                while let Ok(batch) = relayed.recv().await {
                    if *wire.0.link_state.lock() == LinkState::Open {
                        let has_readers = *has_readers.borrow();
                        tailer.receive_relayed(batch.encoded(!has_readers));
                    }
                }
            });
            let link = WireLink {
                wire: self.clone(),
                to,
                places: QueueSlots::default(),
                closed: watch::Sender::new(false),
            };
            Ok(Arc::new(link) as Arc<dyn Link>)
        }
        .boxed()
    }
}

impl WireLink {
    async fn forward(self, call: Call, id: Option<RequestId>) -> ForwardOutcome {
        self.wire.0.calls.fetch_add(1, Ordering::Relaxed);
        let mut link_state = *self.wire.0.link_state.lock();
        if link_state == LinkState::Open
            && let Some(random) = &mut *self.wire.0.losses.lock()
        {
            link_state = match random.random_range(0..20) {
                0 => LinkState::LosesRequests,
                1 => LinkState::LosesResponses,
                2 => LinkState::DelaysRequests(Duration::from_millis(
                    1 << random.random_range(0..12),
                )),
                _ => LinkState::Open,
            };
        }
        if link_state == LinkState::Silent {
            return std::future::pending().await;
        }
        if matches!(link_state, LinkState::LosesRequests | LinkState::Cut) {
            return ForwardOutcome::Lost;
        }
        let id = id.filter(|_| !self.wire.0.drops_ids.load(Ordering::Relaxed));
        let (to, places) = (self.to.clone(), self.places.clone());
        let outcome = async move {
            match to.take(call, id, &places) {
                Taken::Queued(queued) => queued.await,
                Taken::Later(later) => later.await,
            }
        };
        if let LinkState::DelaysRequests(delay) = link_state {
            crate::runtime::task::spawn(sleep(delay).then(|()| outcome));
            return ForwardOutcome::Lost;
        }
        let outcome = outcome.await;
        if let LinkState::DelaysResponses(delay) = link_state {
            sleep(delay).await;
        }
        match (link_state, outcome) {
            (_, None) => {
                self.closed.send_replace(true);
                ForwardOutcome::Refused
            }
            (LinkState::LosesResponses, _) => ForwardOutcome::Lost,
            (_, Some(response)) => ForwardOutcome::Answered(response, self.to.state()),
        }
    }
}

impl Link for WireLink {
    fn call(&self, call: Call, id: Option<RequestId>) -> oneshot::Receiver<ForwardOutcome> {
        let (reply, outcome) = oneshot::channel();
        let forwarded = self.clone().forward(call, id);
        crate::runtime::task::spawn(async move { reply.send(forwarded.await) });
        outcome
    }

    fn closed(&self) -> BoxFuture<'_, ()> {
        let mut closed = self.closed.subscribe();
        async move {
            closed.wait_for(|closed| *closed).await.ok();
        }
        .boxed()
    }
}
