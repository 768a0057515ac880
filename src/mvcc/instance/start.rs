//! Opens an instance: loads its state, connects its parts and starts its background tasks.
//!
//! The steps are:
//!
//! 1. Establish the instance's identity, and create its first records if it is new.
//! 2. Register as a writer, and load the newest state.
//! 3. Join the election, and announce this server to the others.
//! 4. Connect the parts (`Inner::new`), and start their tasks (`Inner::start_tasks`).
//! 5. Raise the keyspace to the current format, if an earlier release has left an older one.
//! 6. Pass the *revision floor*, which is the least revision that the instance may serve after a
//!    recovery. Only then does lease expiry start, because it creates revisions.
//!
//! The *host* of a tenant is the server's own instance, whose leader election the tenant shares.

use super::open::{self, Found, Identity};
use super::standby::Standby;
use super::{
    ELECTION_GRACE, Inner, Instance, Options, corruption_check, cut_off, members, observe,
};
use crate::error::{Error, Result};
use crate::mvcc::Resources;
use crate::mvcc::auth::{Caller, Passwords, Tokens};
use crate::mvcc::cluster::registry::{self, Registration};
use crate::mvcc::cluster::writer_record;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::mvcc::keyspace::{FORMAT, Layout, PeerRecord, clock, lookup, retention};
use crate::mvcc::maintenance::auto_compaction::compact_automatically;
use crate::mvcc::maintenance::clock_sync::sync_clock_forever;
use crate::mvcc::maintenance::compaction::{self, Deletion};
use crate::mvcc::maintenance::gc;
use crate::mvcc::maintenance::leases::expire_forever;
use crate::mvcc::publish::Publisher;
use crate::mvcc::publish::relay::Relay;
use crate::mvcc::publish::tailer::Tailer;
use crate::mvcc::read::count_loader::CountLoader;
use crate::mvcc::read::read_index::ReadIndex;
use crate::mvcc::stats::Stats;
use crate::mvcc::tenant::catalog;
use crate::mvcc::tenant::limits::{self, Overrides, TenantLimits};
use crate::mvcc::tenant::policy::Policy;
use crate::mvcc::tenant::quota::Quota;
use crate::mvcc::tenant::rate_limit::{KeptValues, Rates};
use crate::mvcc::tenant::usage::Size;
use crate::mvcc::watch::Hub;
use crate::mvcc::write::apply::standby::Update;
use crate::mvcc::write::forward::{self, Link};
use crate::mvcc::write::renew::{self, Renewer};
use crate::mvcc::write::{queue, sequencer};
use crate::store::directory::FLOOR_KEY;
use crate::store::{Consistency, Leadership, Store};
use bytes::Bytes;
use futures_util::future::{FutureExt, OptionFuture, TryFutureExt};
use std::sync::Arc;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::try_join;

/// What an instance reads from its store before it starts.
pub(super) struct Loaded {
    hub: Arc<Hub>,
    publisher: Arc<Publisher>,
    deletion: Deletion,
    overrides: Overrides,
    standby: Option<StandbyRecord>,
    /// The record of the least revision that the instance may serve.
    floor: Option<Bytes>,
    resources: Resources,
}

/// The ends of an instance's channels that its background tasks own.
pub(super) struct TaskChannels {
    queue: queue::Receiver,
    keep_alives: mpsc::Receiver<renew::Queued>,
    link: watch::Sender<Option<Arc<dyn Link>>>,
    limits: watch::Sender<TenantLimits>,
    deletion: watch::Sender<Deletion>,
    failed: watch::Sender<Option<Error>>,
}

impl Instance {
    /// Opens the instance `name`, creating it if necessary, and starts its background tasks. It
    /// belongs to no server, and so has no memory limit.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read or written, or the instance's records are corrupt or in an
    /// unsupported format.
    pub async fn open(store: Store, name: &str, options: Options) -> Result<Self> {
        Self::open_in_server(store, name, options, Resources::default(), true).await
    }

    /// Opens the instance `name` with the `resources` of a server. Fails for a missing instance
    /// unless `may_create`.
    pub(crate) async fn open_in_server(
        store: Store,
        name: &str,
        options: Options,
        resources: Resources,
        may_create: bool,
    ) -> Result<Self> {
        let attempt = || async {
            let found = Found::by_name(&store, name, may_create).await?;
            Self::open_found(
                store.clone(),
                name,
                found,
                options.clone(),
                resources.clone(),
            )
            .await
        };
        open::repeat_if_deleted(|| attempt().boxed()).await
    }

    /// Opens an instance that the caller has looked up. Fails with [`Error::InstanceDeleted`] if it
    /// has been deleted or replaced since.
    pub(crate) async fn open_found(
        store: Store,
        name: &str,
        found: Found,
        options: Options,
        resources: Resources,
    ) -> Result<Self> {
        let (instance, floor) = Self::start(store, name, found, options, resources).await?;
        if let Err(error) = instance.pass_revision_floor(floor).await {
            instance.close().await;
            return Err(error);
        }

        let inner = &instance.inner;
        let job = inner.registration.job.clone();
        inner.spawn(expire_forever(
            job,
            inner.publisher.clone(),
            inner.sequencer.clone(),
            inner.resources.host.clone(),
            inner.policy,
        ));
        Ok(instance)
    }

    /// Like [`open`](Self::open), but no lease expires, so that only the caller creates revisions.
    pub(crate) async fn open_for_replay(
        store: Store,
        name: &str,
        options: Options,
    ) -> Result<Self> {
        let found = Found::by_name(&store, name, true).await?;
        let start = Self::start(store, name, found, options, Resources::default());
        let (instance, _) = start.boxed().await?;
        Ok(instance)
    }

    /// Returns the running instance, and the record of its revision floor.
    async fn start(
        store: Store,
        name: &str,
        found: Found,
        options: Options,
        resources: Resources,
    ) -> Result<(Self, Option<Bytes>)> {
        let layout = found.layout.clone();
        store.begin_use(layout.prefix());
        let identity = open::establish(&store, found, &options.name, &resources).await?;
        let ((), registry_record, (writer, mut loaded)) = try_join!(
            // Another server may have deleted the instance while its first records were being
            // written. Those records then lie under a prefix that is no longer in use, and anything
            // else written there would be lost.
            catalog::check_not_deleted(&store, name, &layout),
            registry::stored(&store, &layout, identity.member_id),
            load_as_writer(&store, &layout, &options, resources).boxed(),
        )?;
        let floor = loaded.floor.take();

        let host = loaded.resources.host.as_ref();
        let leadership = match host {
            Some(host) => host.leadership.clone(),
            None => wait_for_leader(&store, &layout, identity.member_id).await,
        };
        let job = Job {
            runs_everywhere: host.is_some() || (options.is_tenant && store.member().is_some()),
            leadership,
            store,
            layout,
            writer,
        };

        let registration = register(job, identity.member_id, &options, registry_record).await?;
        let (inner, channels) = Inner::new(name, options, identity, registration, loaded);
        inner.start_tasks(channels);

        let instance = Self {
            inner: Arc::new(inner),
            caller: Caller::Server,
            is_counted: false,
            is_for_operators: false,
            remote: None,
        };

        if let Err(error) = instance.raise_format().await {
            instance.close().await;
            return Err(error);
        }

        let inner = &instance.inner;
        if inner.quota.is_some() && inner.store.member().is_some() {
            inner.spawn(instance.clone().watch_space());
        }
        if inner.policy.alarm_ends_by_itself {
            inner.spawn(instance.clone().disarm_when_freed());
        }
        if inner.standby.is_some() {
            inner.spawn(instance.clone().track_standby());
        }
        if let Some(check) = inner.options.audit.clone() {
            inner.spawn(corruption_check::check_forever(instance.clone(), check));
        }
        Ok((instance, floor))
    }

    /// Gives the keyspace the current format, so that no request meets an older one.
    ///
    /// This goes through the sequencer, because another write could keep conflicting with those of
    /// busy servers.
    async fn raise_format(&self) -> Result<()> {
        if self.inner.publisher.state().has_current_format() {
            return Ok(());
        }

        self.inner.sequencer.update(vec![Update::Format]).await?;
        tracing::info!(
            instance = self.name(),
            format = FORMAT,
            "raised the keyspace format"
        );
        Ok(())
    }
}

impl Inner {
    /// Connects the parts of an instance, without starting its tasks.
    pub(super) fn new(
        name: &str,
        options: Options,
        identity: Identity,
        registration: Registration,
        loaded: Loaded,
    ) -> (Self, TaskChannels) {
        let job = registration.job.clone();
        let publisher = loaded.publisher;
        let stats = Arc::new(Stats::default());
        let relay = Relay::new();
        let new_tailer = || Arc::new(Tailer::new(job.clone(), publisher.clone(), relay.clone()));
        let tailer = job.store.is_shared().then(new_tailer);
        let count_loader = CountLoader::new(job.clone(), publisher.clone(), tailer.clone());

        let (link, link_receiver) = watch::channel(None);
        let resources = loaded.resources;
        let (sequencer, queue) = open_queue(
            &job,
            link_receiver,
            &options,
            &resources,
            &publisher,
            &stats,
        );
        let (renewer, keep_alives) = Renewer::open(publisher.clone());

        let channels = TaskChannels {
            queue,
            keep_alives,
            link,
            limits: watch::Sender::new(loaded.overrides.over(options.allowance)),
            deletion: watch::Sender::new(loaded.deletion),
            failed: watch::Sender::new(None),
        };

        let policy = if options.is_tenant {
            Policy::of_tenant(&job.store, &resources.memory)
        } else {
            Policy::OWN
        };
        // The key prefix identifies the tenant: it is never reused, even after deletion.
        let tenant = options
            .is_tenant
            .then(|| format!("{:x}", job.layout.prefix()));

        let inner = Self {
            registration,
            leadership: job.leadership,
            store: job.store,
            layout: job.layout,
            quota: options.quota_bytes.map(Quota::new),
            limits: channels.limits.subscribe(),
            rates: Rates::default(),
            watch_rates: Rates::default(),
            watch_budget: Arc::new(Semaphore::new(policy.watch_bytes_max)),
            snapshots: Arc::new(Semaphore::new(policy.snapshots_max)),
            name: name.to_owned(),
            is_leaderless: false,
            is_stuck: watch::Sender::new(false),
            shares_name: Default::default(),
            obstacle: Default::default(),
            tokens: Tokens::new(&options.auth.tokens, name, tenant),
            passwords: Passwords::new(options.auth.bcrypt_cost),
            options,
            policy,
            resources,
            cluster_id: identity.cluster_id,
            member_id: identity.member_id,
            sequencer,
            renewer,
            forwarded_at: Default::default(),
            standby: loaded.standby.map(Standby::new),
            source: Default::default(),
            hub: loaded.hub,
            read_index: ReadIndex::new(publisher.clone(), tailer.clone(), stats.clone()),
            tailer,
            relay,
            count_loader: Arc::new(count_loader),
            publisher,
            stats,
            hashes: Default::default(),
            deletion: channels.deletion.subscribe(),
            failed: channels.failed.clone(),
            closing: watch::Sender::new(false),
            tasks: Default::default(),
        };
        (inner, channels)
    }

    /// Starts the sequencer, and then the maintenance tasks.
    fn start_tasks(&self, channels: TaskChannels) {
        let job = &self.registration.job;
        let options = &self.options;

        let context = sequencer::Context {
            job: job.clone(),
            publisher: self.publisher.clone(),
            tailer: self.tailer.clone(),
            relay: self.relay.clone(),
            link: channels.link.subscribe(),
            stats: self.stats.clone(),
            kept: KeptValues::new(self.limits.clone()),
            failed: channels.failed.clone(),
            count_loader: self.count_loader.clone(),
            batch_bytes_max: self.policy.batch_bytes_max,
            response_bytes_max: self.resources.memory.pool_bytes() / 3,
            compresses: self.resources.compresses,
            host: self.resources.host.clone(),
        };
        let closing = self.closing.subscribe();
        self.spawn(sequencer::run(context, channels.queue, closing));

        self.spawn(renew::run(
            job.clone(),
            self.publisher.clone(),
            self.stats.clone(),
            channels.keep_alives,
        ));

        self.spawn_reading(compaction::delete_forever(
            job.clone(),
            self.hub.clone(),
            self.stats.clone(),
            channels.deletion,
        ));
        let auto_compaction = compact_automatically(
            job.clone(),
            self.sequencer.clone(),
            self.publisher.clone(),
            options.auto_compaction,
            self.policy.sampling,
        );
        // A standby applies only the compactions of its source.
        let promoted = OptionFuture::from(self.standby.as_ref().map(Standby::promoted));
        self.spawn(promoted.then(|_| auto_compaction));

        let activity = self.publisher.activity(job);
        self.spawn(gc::collect_forever(
            job.clone(),
            self.policy.sweeps_store,
            activity,
        ));
        self.spawn(observe::count_leaders(
            job.leadership.clone(),
            self.stats.clone(),
        ));
        self.spawn_reading(self.count_loader.clone().run());
        self.spawn(limits::follow_forever(
            job.clone(),
            options.allowance,
            channels.limits,
        ));

        if let Some(tailer) = &self.tailer {
            self.start_peer_tasks(tailer, channels.link, channels.failed);
        }
    }

    /// Starts the tasks that are needed only if other servers share the store.
    fn start_peer_tasks(
        &self,
        tailer: &Arc<Tailer>,
        link: watch::Sender<Option<Arc<dyn Link>>>,
        failed: watch::Sender<Option<Error>>,
    ) {
        let job = &self.registration.job;
        let options = &self.options;

        let run_tailer = tailer.clone().run();
        self.spawn(async move {
            let reason = run_tailer.await;
            // The sequencer would only notice on the next write, which may never come.
            failed.send_replace(Some(reason));
        });

        self.spawn(cut_off::check_forever(
            job.store.clone(),
            self.read_index.clone(),
            self.publisher.clone(),
            options.request_timeout,
            self.is_stuck.clone(),
        ));

        let activity = self.publisher.activity(job);
        self.spawn(self.registration.clone().renew_forever(activity));
        self.spawn(sync_clock_forever(
            job.clone(),
            self.publisher.clone(),
            self.sequencer.clone(),
        ));
        self.spawn(members::publish(
            job.store.clone(),
            options.name.clone(),
            options.advertised.client_urls.clone(),
        ));

        if let Some(peers) = options.peers.clone() {
            if let Some(host) = &self.resources.host {
                self.spawn(forward::ask_for_leader_forever(
                    job.clone(),
                    host.layout.clone(),
                    self.name.clone(),
                    self.publisher.clone(),
                ));
            }

            let session = self.sequencer.session.clone();
            self.spawn(session.keep_open(job.clone(), link.subscribe()));
            self.spawn(forward::connect_forever(
                job.clone(),
                self.member_id,
                peers,
                tailer.clone(),
                link,
            ));
        }
    }

    /// Runs `task` until the instance closes.
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks.lock().push(crate::runtime::task::spawn(task));
    }

    /// Like [`spawn`](Self::spawn), for a task that reads much from the store.
    fn spawn_reading(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks.lock().push(self.resources.disk.spawn(task));
    }
}

/// Creates the write queue of an instance. If the instance has a host, the queue's activity is
/// counted in the host's statistics.
fn open_queue(
    job: &Job,
    link: forward::Current,
    options: &Options,
    resources: &Resources,
    publisher: &Arc<Publisher>,
    stats: &Arc<Stats>,
) -> (queue::Handle, queue::Receiver) {
    let state = publisher.state();
    let totals = resources.host.as_ref().map_or(stats, |host| &host.stats);
    let (handle, receiver) = queue::open(job, state, link, options.request_timeout, totals.clone());

    let handle = handle
        .awaiting_links(publisher.link_deadline.subscribe())
        .limited_to(resources.memory.pool_bytes() / 6)
        .compressing(resources.compresses)
        .waiting_for(publisher.last_step.clone());
    (handle, receiver)
}

/// Creates the record of a new writer, and loads the instance. Returns the writer's ID too.
async fn load_as_writer(
    store: &Store,
    layout: &Layout,
    options: &Options,
    resources: Resources,
) -> Result<(u64, Loaded)> {
    let writer = writer_record::register(store, layout, clock::now_ms());
    let loaded = load(store, layout, options, resources);
    if store.is_on_disk() {
        // An earlier open of this instance may have left a batch in the store's queue. A state that
        // is loaded before that batch commits would be stale at once. The commit of the writer's
        // record waits for the batch, so the state is loaded only afterwards.
        return Ok((writer.await?, loaded.await?));
    }
    try_join!(writer, loaded)
}

/// Reads the newest state, and creates an empty cache and watch hub at it.
pub(super) async fn load(
    store: &Store,
    layout: &Layout,
    options: &Options,
    resources: Resources,
) -> Result<Loaded> {
    let (view, state) = lookup::open_view(store, layout, Consistency::Linearizable).await?;

    let floor_key = [layout.prefix(), FLOOR_KEY].concat();
    let (complete, size, overrides, last_stamp, standby, floor) = try_join!(
        retention::complete(&view, layout),
        Size::load(&view, layout, &state),
        Overrides::load(&view, layout),
        writer_record::last_known(&view, layout, state.batch.writer),
        StandbyRecord::load(&view, layout),
        view.get(&floor_key).map_err(Error::from),
    )?;

    let hub = Arc::new(Hub::new(state, store, layout, &resources));
    let cache = resources.caches.open(options.cache_bytes, state.revision);
    let publisher = Arc::new(Publisher::new(cache, hub.clone(), size));
    if let Some(stamp) = last_stamp {
        publisher.clock.resume(&stamp.record);
        // A stamp that was saved before the last batch can be arbitrarily old, so the lease clock
        // continues only from the stamp of that batch itself.
        if stamp.record.sequence == state.batch.sequence {
            publisher.lease_clock.resume(&stamp);
        }
    }

    Ok(Loaded {
        hub,
        publisher,
        deletion: Deletion {
            complete,
            failure: None,
        },
        overrides,
        standby,
        floor,
        resources,
    })
}

/// Joins the election and waits briefly for a leader, so that the first clients do not see "no
/// leader". The server can start without one.
async fn wait_for_leader(
    store: &Store,
    layout: &Layout,
    member_id: u64,
) -> watch::Receiver<Leadership> {
    let mut leadership = store.leadership(&layout.leader(), member_id);
    let known = leadership.wait_for(Leadership::is_known);
    let _ = tokio::time::timeout(ELECTION_GRACE, known).await;
    leadership
}

/// Creates this server's registry record, and writes it if other servers share the store. `stored`
/// is the record that it replaces.
async fn register(
    job: Job,
    member_id: u64,
    options: &Options,
    stored: Option<Bytes>,
) -> Result<Registration> {
    let registration = Registration {
        job,
        member_id,
        record: PeerRecord {
            token: rand::random(),
            written_ms: clock::now_ms(),
            name: options.name.clone(),
            client_urls: options.advertised.client_urls.clone(),
            peer_urls: options.advertised.peer_urls.clone(),
        },
    };
    if registration.job.store.is_shared() {
        registration.write(stored).await?;
    }
    Ok(registration)
}
