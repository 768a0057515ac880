//! The objects and request rates that one Kubernetes node causes.

pub use crate::bench::samples::Resource;
use crate::output::bytes;

/// The default number of pods per node, as in the Kubernetes scalability tests.
pub const PODS_PER_NODE: u64 = 30;
/// The number of pods in a namespace, which one list reads.
pub const NAMESPACE_PODS: u64 = 1000;
/// The page size of client-go and kubectl.
pub const PAGE_KEYS: i64 = 500;
/// The page size with which an API server lists a whole resource.
pub(crate) const WHOLE_PAGE_KEYS: i64 = 10_000;
/// The updates after a pod's creation, which stand for its binding and three changes of its status.
pub(crate) const STARTUP_UPDATES: u64 = 4;

/// What a request does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verb {
    /// Puts an object if its mod revision is unchanged.
    Update,
    /// Puts a new object with a shared lease.
    Create,
    /// Creates a pod under a new name, and then deletes its predecessor.
    Replace,
    /// Reads one object.
    Get,
    /// Reads one namespace.
    List,
}

/// One kind of request.
#[derive(Debug)]
pub struct Kind {
    /// The name in reports.
    pub name: &'static str,
    /// What the request does.
    pub verb: Verb,
    /// The type of its objects.
    pub resource: Resource,
    /// The seconds between two requests for the same object. For events, the object is the node.
    period: u32,
}

/// All kinds of request. The help text shows this table.
pub const MIX: [Kind; 7] = [
    kind("lease-renewal", Verb::Update, Resource::Lease, 10),
    kind("node-status", Verb::Update, Resource::Node, 300),
    kind("pod-update", Verb::Update, Resource::Pod, 300),
    kind("pod-get", Verb::Get, Resource::Pod, 300),
    kind("pod-list", Verb::List, Resource::Pod, 300),
    kind("event", Verb::Create, Resource::Event, 20),
    kind("pod-replace", Verb::Replace, Resource::Pod, 3000),
];

const fn kind(name: &'static str, verb: Verb, resource: Resource, period: u32) -> Kind {
    Kind {
        name,
        verb,
        resource,
        period,
    }
}

/// The size of a cluster.
#[derive(Debug, Clone, Copy)]
pub struct Size {
    /// The number of nodes.
    pub nodes: u64,
    /// The number of pods on each node.
    pub pods_per_node: u64,
    /// The number of clusters of this size. Only the totals include all of them.
    pub clusters: u64,
}

impl Resource {
    /// The resources that are written before a run and watched during it. kube-apiserver has no
    /// watch cache for events.
    pub const WATCHED: [Self; 3] = [Self::Lease, Self::Node, Self::Pod];

    /// Returns the directory of the keys, as under `/registry/`.
    pub fn directory(self) -> &'static str {
        match self {
            Self::Lease => "leases/",
            Self::Node => "minions/",
            Self::Pod => "pods/",
            Self::Event => "events/",
        }
    }
}

impl Size {
    /// Returns the number of pods or, for the other resources, of nodes.
    pub fn objects(self, resource: Resource) -> u64 {
        match resource {
            Resource::Pod => self.nodes * self.pods_per_node,
            _ => self.nodes,
        }
    }

    /// Returns the requests per second of one kind, in all clusters. For example, 30,000 pods that
    /// are each read every 300 seconds cause 100 gets per second, but only 0.1 lists of 1,000 pods.
    pub fn rate(self, kind: &Kind) -> f64 {
        (self.clusters * self.objects(kind.resource)) as f64
            / (kind.objects_each() * u64::from(kind.period)) as f64
    }

    /// Returns the requests per second of all kinds.
    pub fn total_rate(self) -> f64 {
        MIX.iter().map(|kind| self.rate(kind)).sum()
    }

    /// Returns the total size of the live values, without events.
    pub fn live_bytes(self) -> u64 {
        let size = |resource| self.objects(resource) * Resource::value_bytes(resource) as u64;
        self.clusters * Resource::WATCHED.into_iter().map(size).sum::<u64>()
    }
}

impl Kind {
    /// Returns the number of objects that one request covers.
    pub fn objects_each(&self) -> u64 {
        match self.verb {
            Verb::List => NAMESPACE_PODS,
            _ => 1,
        }
    }
}

/// Formats the mix for the help text.
pub fn help() -> String {
    let size = Size {
        nodes: 1000,
        pods_per_node: PODS_PER_NODE,
        clusters: 1,
    };
    let columns = ["KIND", "OBJECTS", "VALUE", "EACH EVERY", "REQUESTS/S"];
    let rows = MIX.iter().map(|kind| {
        [
            kind.name.to_owned(),
            size.objects(kind.resource).to_string(),
            format!("{} B", kind.resource.value_bytes()),
            format!("{} s", kind.period),
            format!("{:.1}", size.rate(kind)),
        ]
    });
    let lines = [columns.map(str::to_owned)].into_iter().chain(rows);
    let lines = lines.map(|[kind, objects, value, period, rate]| {
        format!("  {kind:13}{objects:>9}{value:>9}{period:>12}{rate:>12}\n")
    });

    format!(
        "Load per 1000 nodes with {PODS_PER_NODE} pods each:\n{}\n\
         These are {:.0} requests per second on {} of values, not counting events. Updates are \
         compare-and-put transactions. A replacement creates a pod and then deletes its \
         predecessor. {STARTUP_UPDATES} more updates of the new pod follow, which are reported as \
         pod-startup. Each node creates events, which share leases. Each API server watches leases, \
         nodes and pods. A get or list from its watch cache reads the current revision and waits \
         until the watch has reached it. A list from the server reads a namespace of \
         {NAMESPACE_PODS} pods in pages of {PAGE_KEYS}. \
         The values are objects that a real API server has \
         stored, and the table has their average sizes.",
        lines.collect::<String>(),
        size.total_rate(),
        bytes(size.live_bytes()),
    )
}
