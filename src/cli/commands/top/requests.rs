//! Request rates and latencies by gRPC method.

use super::member::milliseconds;
use crate::client::metrics::Metrics;
use crate::output::round;
use serde::Serialize;
use std::collections::BTreeMap;

/// The calls of one method that completed during an interval.
#[derive(Debug, Serialize)]
pub struct Method {
    pub method: String,
    pub per_second: f64,
    pub errors_per_second: f64,
    pub p50_ms: Option<f64>,
    pub p99_ms: Option<f64>,
}

/// The calls that the command itself has made, which do not count.
#[derive(Debug, Default)]
pub struct Own {
    pub statuses: f64,
    pub ranges: f64,
}

/// Returns the methods that were called, busiest first, given the metrics' growth over `seconds`.
pub fn summarize(growth: &Metrics, own: &Own, seconds: f64) -> Vec<Method> {
    // All calls and the failed ones, by method. Two counts start below zero, to cancel out this
    // command's own calls. `ListClients` and `GetFoundationDb`, which it also calls, are left out.
    let mut counts = BTreeMap::from([
        ("Status", (-own.statuses, 0.0)),
        ("Range", (-own.ranges, 0.0)),
    ]);
    for (labels, count) in growth.series("grpc_server_handled_total") {
        let method = labels
            .get("grpc_method")
            .filter(|name| !["ListClients", "GetFoundationDb"].contains(&name.as_str()));
        if let (Some(method), Some(code)) = (method, labels.get("grpc_code")) {
            let (calls, errors) = counts.entry(method.as_str()).or_default();
            *calls += count;
            // Streams normally end with Canceled.
            if !["OK", "Canceled"].contains(&code.as_str()) {
                *errors += count;
            }
        }
    }

    let called = counts.into_iter().filter(|(_, (calls, _))| *calls > 0.0);
    let mut methods: Vec<_> = called
        .map(|(method, (calls, errors))| Method {
            method: method.to_owned(),
            per_second: round(calls / seconds, 2),
            errors_per_second: round(calls.min(errors) / seconds, 2),
            p50_ms: latency(growth, method, 0.5),
            p99_ms: latency(growth, method, 0.99),
        })
        .collect();
    methods.sort_by(|a, b| b.per_second.total_cmp(&a.per_second));
    methods
}

/// Returns a quantile of a method's latency. etcd has the gRPC histogram only with
/// `--metrics=extensive`, but since 3.7 it always has one by request type.
pub fn latency(growth: &Metrics, method: &str, quantile: f64) -> Option<f64> {
    let quantile_of = |name: &str, label: &str, texts: &[&str]| {
        growth.quantile(name, quantile, |labels| {
            labels
                .get(label)
                .is_some_and(|text| texts.contains(&text.as_str()))
        })
    };
    let types = match method {
        "Txn" => ["Txn", "ReadonlyTxn"],
        "Compact" => ["Compaction"; 2],
        other => [other; 2],
    };
    quantile_of("grpc_server_handling_seconds", "grpc_method", &[method])
        .or_else(|| quantile_of("etcd_server_request_duration_seconds", "type", &types))
        .map(milliseconds)
}
