//! Performs each kind of operation through an API server, and records its result.
//!
//! A record keeps one histogram for each kind in `MIX`, followed by those that the constants below
//! name. The latency of an operation counts from the time at which it was *due*, not from when it
//! was sent. Each value carries that time, so that a watcher can compute the latency of its event.

use super::KubernetesArgs;
use super::api_server::{ApiServer, Watcher};
use super::client::Written;
use super::mix::{Kind, MIX, PAGE_KEYS, Resource, STARTUP_UPDATES, Verb};
use super::objects::Objects;
use super::traffic::Version;
use crate::bench::record::Record;
use crate::client::errors::status_message;
use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};
use tonic::Status;

/// The index of watch delivery in a record. The kinds of [`MIX`] come before it.
pub(crate) const WATCH: usize = MIX.len();
/// The index of the updates that follow a pod's creation.
pub(crate) const POD_STARTUP: usize = WATCH + 1;
/// The index of the lists of all pods.
pub(crate) const WHOLE_LIST: usize = WATCH + 2;
/// The index of watch delivery by the first member. The other members follow.
pub(crate) const MEMBER_WATCH: usize = WATCH + 3;
/// The age of a whole list's revision. An API server lists at the revision of its watch cache, which
/// is behind the newest in a busy cluster.
const WHOLE_LIST_AGE: Duration = Duration::from_millis(50);

/// The operations of one step.
pub(crate) struct Operations {
    start: Instant,
    version: Version,
    event_ttl: i64,
    api_servers: i64,
    pub(crate) record: RefCell<Record>,
    /// The number of operations in flight, plus the watch events that have yet to arrive. It can be
    /// negative, because a write that returned an error may have been applied and cause events.
    pub(crate) pending: Cell<i64>,
    /// The total size of the values that were put.
    pub(crate) value_bytes: Cell<u64>,
    /// The number of progress requests that reads from a watch cache have sent.
    pub(crate) progress_requests: Cell<u64>,
}

impl Operations {
    /// Prepares a step that begins at `start`, on clusters with this number of `members`.
    pub(crate) fn new(args: &KubernetesArgs, start: Instant, members: usize) -> Self {
        Self {
            start,
            version: args.traffic.kubernetes_version,
            event_ttl: args.event_ttl,
            api_servers: args.api_servers as i64,
            record: RefCell::new(Record::new(start, MEMBER_WATCH + members, &[])),
            pending: Cell::new(0),
            value_bytes: Cell::new(0),
            progress_requests: Cell::new(0),
        }
    }

    /// Records an error.
    pub(crate) fn failed(&self, text: String) {
        let now = Instant::now();
        self.record.borrow_mut().failed(now, now, text);
    }

    /// Records an operation that was due at `due` and has completed just now.
    fn done(&self, kind: usize, due: Instant) {
        self.record.borrow_mut().done(kind, due, Instant::now());
    }

    /// Performs the kind `MIX[kind_index]` on object `index` or, in a list, on namespace `index`.
    pub(crate) async fn perform(
        &self,
        server: &ApiServer,
        kind_index: usize,
        index: u64,
        due: Instant,
    ) {
        let Kind { verb, resource, .. } = MIX[kind_index];
        let performing = async {
            match verb {
                Verb::Get | Verb::List => self.read(server, verb, resource, index).await?,
                _ => self.write(server, verb, resource, index, due).await?,
            }
            self.done(kind_index, due);

            // A new pod is bound to a node and then reports its status, one update after another.
            if verb == Verb::Replace {
                for _ in 0..STARTUP_UPDATES {
                    let due = Instant::now();
                    self.write(server, Verb::Update, resource, index, due)
                        .await?;
                    self.done(POD_STARTUP, due);
                }
            }
            Ok::<_, Status>(())
        };

        self.pending.update(|count| count + 1);
        let result = performing.await;
        self.pending.update(|count| count - 1);
        if let Err(status) = result {
            self.failed(status_message(&status));
            // A request on a closed connection fails without waiting. A client without a rate
            // would then loop forever and starve the other tasks of this thread.
            tokio::task::yield_now().await;
        }
    }

    /// Gets an object or lists a namespace, from the server or through the watch cache, as the
    /// simulated Kubernetes version would.
    async fn read(
        &self,
        server: &ApiServer,
        verb: Verb,
        resource: Resource,
        index: u64,
    ) -> Result<(), Status> {
        let objects = &server.cluster.objects;
        let client = server.client(resource);
        match verb {
            Verb::Get if self.version < Version::GETS_FROM_CACHE => {
                let key = objects.key(resource, index);
                let is_missing = client.get(key.clone()).await?.kvs.is_empty();
                // Another request may have replaced the pod and deleted this key during the read.
                // The pod then has a new key, and the absence of the old one is no error.
                if is_missing && key == objects.key(resource, index) {
                    return Err(missing_key());
                }
            }
            Verb::List if self.version < Version::LISTS_FROM_CACHE => {
                let namespace = objects.namespace(resource, index);
                if client.list(&namespace, 0, PAGE_KEYS).await? == 0 {
                    return Err(missing_key());
                }
            }
            _ => {
                // Newer versions read from the watch cache, once it has the current revision.
                let revision = client.revision(&objects.directory(resource)).await?;
                let cache = server.cache(resource);
                cache.wait_for(revision, &self.progress_requests).await;
            }
        }
        Ok(())
    }

    /// Creates, updates or replaces an object. A replacement puts the new pod under a new key, and
    /// then deletes the old one.
    async fn write(
        &self,
        server: &ApiServer,
        verb: Verb,
        resource: Resource,
        index: u64,
        due: Instant,
    ) -> Result<(), Status> {
        let objects = &server.cluster.objects;
        let client = server.client(resource);
        // Only events are created with a lease, and nothing watches them. Any other write causes
        // one watch event on each API server.
        let (lease, expected_events) = match verb {
            Verb::Create => (server.lease(self.event_ttl).await?, 0),
            _ => (0, self.api_servers),
        };
        let (mut key, mut revision) = match verb {
            Verb::Replace => (objects.next_pod_key(index), 0),
            _ => (
                objects.key(resource, index),
                objects.revision(resource, index),
            ),
        };
        let value = objects.value(resource, due);

        // The watch events are counted first, because they may arrive before the response.
        self.pending.update(|count| count + expected_events);
        // Like kube-apiserver, retry a conflict with the key's current revision.
        let revision = loop {
            match client.put(&key, &value, revision, lease).await {
                Ok(Written::At(revision)) => break revision,
                Ok(Written::Conflict(current)) => revision = current,
                Err(status) => {
                    self.pending.update(|count| count - expected_events);
                    return Err(status);
                }
            }
            if verb == Verb::Update {
                // The conflict may mean that the pod was replaced. Retrying with its old key would
                // create the deleted pod again.
                key = objects.key(resource, index);
            }
        };

        let previous_revision = objects.revision(resource, index);
        objects.set_revision(resource, index, revision);
        self.value_bytes.update(|sum| sum + value.len() as u64);

        if verb == Verb::Replace
            && let Some(old_key) = objects.switch_pod_key(index, &key)
        {
            client.delete(&old_key, previous_revision).await?;
        }
        Ok(())
    }

    /// Lists all objects of a resource, and records the time if they are pods. Fails if the list is
    /// incomplete.
    pub(crate) async fn list_whole(
        &self,
        server: &ApiServer,
        resource: Resource,
    ) -> Result<(), Status> {
        let objects = &server.cluster.objects;
        let client = server.client(resource);
        let directory = objects.directory(resource);
        let revision = client.revision(&directory).await?;
        tokio::time::sleep(WHOLE_LIST_AGE).await;

        let due = Instant::now();
        let listed = client.list_whole(&directory, revision).await?;
        let expected = objects.count(resource);
        if listed < expected {
            return Err(missing_key());
        }

        if resource == Resource::Pod {
            // A pod that is being replaced exists under two keys, so a few extra pods are normal.
            // More than a tenth suggests that an earlier run has left its pods under the prefix.
            if listed > expected + expected.div_ceil(10) {
                return Err(Status::failed_precondition(format!(
                    "a whole list had {listed} pods instead of {expected}: use another --prefix \
                     to leave out those of earlier runs"
                )));
            }
            self.done(WHOLE_LIST, due);
        }
        Ok(())
    }

    /// Receives the responses of a watch until it fails.
    pub(crate) async fn watch(&self, objects: &Objects, mut watcher: Watcher) {
        loop {
            let response = match watcher.stream.next().await {
                Ok(response) => response,
                Err(reason) => return self.failed(reason),
            };
            watcher.cache.advance(&response);

            let written = response.events.iter().filter_map(|event| event.kv.as_ref());
            for due in written.filter_map(|kv| objects.due(&kv.value)) {
                // A write that an earlier step abandoned may be applied during this one. Its event
                // was never added to `pending` here, so it is ignored.
                if due >= self.start {
                    self.pending.update(|count| count - 1);
                    self.done(WATCH, due);
                    self.done(MEMBER_WATCH + watcher.member, due);
                }
            }
        }
    }
}

fn missing_key() -> Status {
    Status::not_found("key not found: is another client deleting keys?")
}
