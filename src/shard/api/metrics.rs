//! The metrics of the sharded service: the requests to its data plane, and its health.

use crate::api::grpc::call_metrics::CODES;
use crate::api::metrics::text::Page;
use crate::api::metrics::{MetricsSource, process};
use crate::shard::{ProblemKind, ServiceHealth};
use crate::stats::Histogram;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime};
use tonic::codegen::http::{Request, Response};

/// The start of the paths of all gRPC methods.
const GRPC_PREFIX: &str = "/kvtool.data.v1.";
/// The values of the labels `api` and `method`. Other requests are not counted.
const METHODS: [(&str, &str); 18] = [
    ("grpc", "Get"),
    ("grpc", "Put"),
    ("grpc", "Append"),
    ("grpc", "Remove"),
    ("grpc", "Upsert"),
    ("grpc", "Scan"),
    ("grpc", "Changes"),
    ("grpc", "Register"),
    ("grpc", "Acknowledge"),
    ("grpc", "Locate"),
    ("grpc", "CompareAndSwap"),
    ("grpc", "ScanKeys"),
    ("grpc", "RemovePrefix"),
    ("rest", "GET"),
    ("rest", "HEAD"),
    ("rest", "PUT"),
    ("rest", "POST"),
    ("rest", "DELETE"),
];
/// The first bound and the number of bounds of the duration histograms.
const FIRST_BOUND: Duration = Duration::from_micros(125);
const BOUNDS: usize = 19;

/// The durations and errors of requests, and the result of the last health check.
#[derive(Debug)]
pub(crate) struct ShardCalls {
    started: SystemTime,
    /// One histogram for each of `METHODS`.
    times: [Histogram; METHODS.len()],
    /// The number of errors, by index in `METHODS` and code.
    errors: Mutex<BTreeMap<(usize, String), u64>>,
    last_check: Mutex<Option<HealthCheck>>,
    /// The bytes of each group that has been measured, by its name.
    sizes: Mutex<BTreeMap<String, u64>>,
}

/// What a gateway or node has found out about its service.
#[derive(Debug)]
pub(crate) struct HealthCheck {
    pub(crate) is_master_healthy: bool,
    pub(crate) service: ServiceHealth,
}

impl HealthCheck {
    fn write(&self, page: &mut Page) {
        let help = "Whether the shard master responds, with the current configuration.";
        page.gauge(
            "kvtool_shard_master_healthy",
            help,
            u8::from(self.is_master_healthy),
        );

        let help = "Whether a change of partitions has stopped making progress.";
        let is_stuck = self.service.stuck_change.is_some();
        page.gauge("kvtool_shard_change_stuck", help, u8::from(is_stuck));

        let name = "kvtool_shard_group_problem";
        page.family(name, "gauge", "Whether a group has this problem.");
        for group in &self.service.groups {
            let found = self.service.problems.get(group).map(|problem| problem.kind);
            for kind in ProblemKind::ALL {
                let labels = [("group", group.as_str()), ("problem", kind.name())];
                page.sample(name, &labels, u8::from(found == Some(kind)));
            }
        }
    }
}

/// A request whose response has not started.
pub(crate) struct ShardCall {
    /// The index in `METHODS`.
    method: usize,
    started: Instant,
}

impl ShardCall {
    /// Starts timing a request, if it is one that is counted.
    pub(crate) fn start<B>(request: &Request<B>) -> Option<Self> {
        let path = request.uri().path();
        let labels = match path.strip_prefix(GRPC_PREFIX) {
            Some(name) => ("grpc", name.split_once('/')?.1),
            None if path.starts_with("/v1/") => ("rest", request.method().as_str()),
            None => return None,
        };
        Some(Self {
            method: METHODS.iter().position(|known| *known == labels)?,
            started: Instant::now(),
        })
    }
}

impl ShardCalls {
    pub(crate) fn new() -> Self {
        Self {
            started: SystemTime::now(),
            times: std::array::from_fn(|_| Histogram::of_times(FIRST_BOUND, BOUNDS)),
            errors: Mutex::default(),
            last_check: Mutex::default(),
            sizes: Mutex::default(),
        }
    }

    pub(crate) fn note_health(&self, check: HealthCheck) {
        *self.last_check.lock() = Some(check);
    }

    pub(crate) fn note_sizes(&self, sizes: BTreeMap<String, u64>) {
        *self.sizes.lock() = sizes;
    }

    /// Counts a request when its response starts. A gRPC call that fails before its first message
    /// has its status in the headers.
    pub(crate) fn finish<B>(&self, call: Option<ShardCall>, response: &Response<B>) {
        let Some(ShardCall { method, started }) = call else {
            return;
        };
        self.times[method].note_time(started.elapsed());

        let status = response.headers().get("grpc-status");
        // The label is the name of a gRPC code other than OK, or else an HTTP error status.
        let code = match status.and_then(|code| code.to_str().ok()?.parse::<usize>().ok()) {
            Some(code @ 1..) => CODES.get(code).copied().unwrap_or("Unknown").to_owned(),
            _ if response.status().as_u16() >= 400 => response.status().as_str().to_owned(),
            _ => return,
        };
        *self.errors.lock().entry((method, code)).or_default() += 1;
    }

    /// Renders the metrics of a gateway.
    pub(crate) fn gateway_page(&self) -> String {
        let mut page = Page::default();
        self.write(&mut page);
        process::write(&mut page, self.started);
        page.into_text()
    }
}

impl MetricsSource for ShardCalls {
    fn write(&self, page: &mut Page) {
        let labels = |index: usize| [("api", METHODS[index].0), ("method", METHODS[index].1)];
        let name = "kvtool_shard_request_duration_seconds";
        let help = "Time until the response to a request of the sharded service starts.";
        page.family(name, "histogram", help);
        for (index, times) in self.times.iter().enumerate() {
            page.times_of(name, &labels(index), &times.get());
        }

        let name = "kvtool_shard_request_errors_total";
        let help = "Requests of the sharded service that failed, by gRPC code or HTTP status.";
        page.family(name, "counter", help);
        for ((index, code), count) in self.errors.lock().iter() {
            let [api, method] = labels(*index);
            page.sample(name, &[api, method, ("code", code.as_str())], count);
        }

        if let Some(check) = &*self.last_check.lock() {
            check.write(page);
        }

        let name = "kvtool_shard_group_bytes";
        page.family(
            name,
            "gauge",
            "Size of the keys and values that a group owns.",
        );
        for (group, bytes) in self.sizes.lock().iter() {
            page.sample(name, &[("group", group.as_str())], bytes);
        }
    }
}
