//! Fetches and parses a server's Prometheus metrics.

use super::endpoint::Endpoint;
use crate::net::tls::HTTP1;
use anyhow::{Context, Result, bail};
use axum::body::{Body, to_bytes};
use hyper::StatusCode;
use hyper::client::conn::http1;
use hyper::header::HOST;
use hyper_util::rt::TokioIo;
use prometheus_parse::{Scrape, Value};
use std::collections::{BTreeMap, HashMap};
use std::io;

/// The maximum size of a metrics page. etcd's has about 1 MiB with `--metrics=extensive`.
const PAGE_BYTES_MAX: usize = 32 << 20;
/// How often a page is fetched to get that of a given member. A load balancer passes each request
/// to any member, so one attempt may not be enough.
const ATTEMPTS: usize = 8;

/// The labels of one series.
type Labels = BTreeMap<String, String>;

/// A bucket of a histogram.
struct Bucket {
    /// The value of the label `le`.
    upper_limit: f64,
    /// The number of observations up to the limit, including those of all lower buckets.
    count: f64,
}

/// The value of every series, by metric name.
#[derive(Debug, Default)]
pub(crate) struct Metrics(HashMap<String, HashMap<Labels, f64>>);

impl Metrics {
    /// Fetches `/metrics` from an endpoint.
    pub(crate) async fn fetch(endpoint: &Endpoint) -> Result<Self> {
        let (code, page) = get(endpoint, "/metrics").await?;
        if !code.is_success() {
            bail!("the server returned {code}");
        }
        Ok(Self::parse(&page)?)
    }

    /// Like [`Metrics::fetch`], but rejects a page that names another member than `id`. It also
    /// tries the port on which a Kubernetes node serves the metrics of its etcd.
    pub(crate) async fn of_member(endpoint: &Endpoint, id: u64) -> Result<Self> {
        let id = format!("{id:x}");
        let is_from_member = |page: &Self| {
            let mut servers = page.series("etcd_server_id");
            servers.any(|(labels, _)| labels.get("server_id") == Some(&id))
        };

        for _ in 0..ATTEMPTS {
            let page = match (Self::fetch(endpoint).await, endpoint.node_metrics()) {
                // The node's port belongs to whichever etcd runs on this machine. Its page counts
                // only if it names the member. Otherwise the endpoint's own error is reported.
                (Err(error), Some(node_endpoint)) => Self::fetch(&node_endpoint)
                    .await
                    .ok()
                    .filter(is_from_member)
                    .ok_or(error)?,
                (page, _) => page?,
            };
            // A page that names no member cannot be checked, and is accepted.
            if page.sum("etcd_server_id").is_none() || is_from_member(&page) {
                return Ok(page);
            }
        }
        bail!("the page is not that of member {id}")
    }

    /// Parses the text format. Lines that are not samples are ignored.
    pub(super) fn parse(page: &str) -> io::Result<Self> {
        // Without the comments that give the types, each bucket of a histogram stays a series.
        let lines = page.lines().filter(|line| !line.starts_with('#'));
        let scrape = Scrape::parse(lines.map(|line| Ok(line.to_owned())))?;

        let mut metrics = Self::default();
        for sample in scrape.samples {
            if let Value::Untyped(value) = sample.value
                && value.is_finite()
            {
                let labels = Labels::from_iter(HashMap::clone(&sample.labels));
                metrics
                    .0
                    .entry(sample.metric)
                    .or_default()
                    .insert(labels, value);
            }
        }
        Ok(metrics)
    }

    /// Returns the growth of each series since `before`. A series that has shrunk was reset by a
    /// restart, so its whole value counts.
    pub(crate) fn since(&self, before: &Self) -> Self {
        let mut growth = Self(self.0.clone());
        for (name, series) in &mut growth.0 {
            for (labels, value) in series {
                let earlier = before.0.get(name).and_then(|series| series.get(labels));
                let earlier = earlier.copied().filter(|earlier| *earlier <= *value);
                *value -= earlier.unwrap_or(0.0);
            }
        }
        growth
    }

    /// Adds the values of `other` to the same series.
    pub(crate) fn add(&mut self, other: Self) {
        for (name, other_series) in other.0 {
            let series = self.0.entry(name).or_default();
            for (labels, value) in other_series {
                *series.entry(labels).or_default() += value;
            }
        }
    }

    /// Returns the labels and value of each series of a metric.
    pub(crate) fn series(&self, name: &str) -> impl Iterator<Item = (&Labels, f64)> {
        let series = self.0.get(name).into_iter().flatten();
        series.map(|(labels, value)| (labels, *value))
    }

    /// Returns the sum of a metric's series, or `None` if it has none.
    pub(crate) fn sum(&self, name: &str) -> Option<f64> {
        self.0.get(name).map(|series| series.values().sum())
    }

    /// Returns the server's quota, or `None` if it has none. The status response cannot be used for
    /// this: etcd before 3.6 omits the quota, and a kvtool without one reports etcd's default.
    pub(crate) fn quota_bytes(&self) -> Option<u64> {
        let quota = self.sum("etcd_server_quota_backend_bytes");
        quota.map(|bytes| bytes as u64).filter(|bytes| *bytes > 0)
    }

    /// Estimates a quantile of the series of a histogram that `selects` accepts, by interpolating
    /// within a bucket as Prometheus does. Returns `None` without observations.
    ///
    /// For example, 40 of 100 observations are at most 1 s, and 60 are at most 2 s. The median has
    /// rank 50, which is halfway through that second bucket, so the estimate is 1.5 s.
    pub(crate) fn quantile(
        &self,
        name: &str,
        quantile: f64,
        selects: impl Fn(&Labels) -> bool,
    ) -> Option<f64> {
        let buckets = self.buckets(name, selects);
        let total = buckets.last().filter(|last| last.count > 0.0)?.count;
        let rank = quantile * total;

        let mut lower_limit = 0.0;
        let mut count_below = 0.0;
        for bucket in buckets
            .iter()
            .filter(|bucket| bucket.upper_limit.is_finite())
        {
            if bucket.count >= rank {
                let width = bucket.upper_limit - lower_limit;
                let count_in_bucket = bucket.count - count_below;
                return Some(lower_limit + width * (rank - count_below) / count_in_bucket);
            }
            lower_limit = bucket.upper_limit;
            count_below = bucket.count;
        }

        // The rank is in the `+Inf` bucket, so the highest finite limit is the best estimate.
        Some(lower_limit)
    }

    /// Adds up the series of a histogram that `selects` accepts, and returns the buckets of the sum
    /// in ascending order.
    fn buckets(&self, name: &str, selects: impl Fn(&Labels) -> bool) -> Vec<Bucket> {
        let name = format!("{name}_bucket");
        let selected = self.series(&name).filter(|(labels, _)| selects(labels));
        let mut buckets: Vec<Bucket> = selected
            .filter_map(|(labels, count)| {
                let upper_limit = labels.get("le")?.parse().ok()?;
                Some(Bucket { upper_limit, count })
            })
            .collect();

        buckets.sort_by(|a, b| a.upper_limit.total_cmp(&b.upper_limit));
        buckets
            .chunk_by(|a, b| a.upper_limit == b.upper_limit)
            .map(|same_limit| Bucket {
                upper_limit: same_limit[0].upper_limit,
                count: same_limit.iter().map(|bucket| bucket.count).sum(),
            })
            .collect()
    }
}

/// Fetches a page over HTTP/1.
pub(crate) async fn get(endpoint: &Endpoint, path: &str) -> Result<(StatusCode, String)> {
    let stream = endpoint.stream_for(HTTP1).await?;
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    crate::runtime::task::spawn(connection);

    let host = endpoint.uri().authority().context("the URL has no host")?;
    let request = hyper::Request::get(path).header(HOST, host.as_str());
    let response = sender.send_request(request.body(String::new())?).await?;

    let code = response.status();
    let page = to_bytes(Body::new(response.into_body()), PAGE_BYTES_MAX).await?;
    Ok((code, String::from_utf8_lossy(&page).into_owned()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn labels_may_contain_quotes_braces_and_spaces() {
        let page = "# HELP a 7\na{x=\"b\\\"} 9\",y=\"\\\\\",} 1e3 17\na{} 2\nb NaN\nc{x=\"\nd 4";
        let metrics = Metrics::parse(page).unwrap();
        let sums = ["a", "b", "c", "d"].map(|name| metrics.sum(name));
        assert_eq!(sums, [Some(1002.0), None, None, Some(4.0)]);
    }

    #[test]
    fn growth_survives_a_restart() {
        let before = Metrics::parse("a 5\nb 100").unwrap();
        let growth = Metrics::parse("a 8\nb 2\nc 1").unwrap().since(&before);
        let sums = ["a", "b", "c"].map(|name| growth.sum(name));
        assert_eq!(sums, [3.0, 2.0, 1.0].map(Some));
    }

    #[test]
    fn quantiles_interpolate_over_the_selected_series() {
        let series = |method: &str, counts: [u32; 3]| {
            let buckets = ["1", "3", "+Inf"].into_iter().zip(counts);
            let line = |(le, count)| format!("t_bucket{{m=\"{method}\",le=\"{le}\"}} {count}\n");
            buckets.map(line).collect::<String>()
        };
        let page = "# TYPE t histogram\n".to_owned()
            + &series("a", [0, 4, 4])
            + &series("b", [2, 2, 4])
            + &series("c", [0; 3]);
        let metrics = Metrics::parse(&page).unwrap();
        let of = |method: &str, quantile| metrics.quantile("t", quantile, |it| it["m"] == method);
        assert_eq!([of("a", 0.5), of("b", 0.99)], [Some(2.0), Some(3.0)]);
        assert_eq!(of("c", 0.5), None);
        assert_eq!(metrics.quantile("t", 0.25, |_| true), Some(1.0));
    }
}
