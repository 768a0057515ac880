//! The role of each member, and the latency of the watch events that it has sent.

use super::operations::MEMBER_WATCH;
use crate::bench::record::Record;
use crate::bench::report::{Kind, time};
use crate::client::Dialer;
use crate::client::endpoint::Endpoint;
use futures_util::future::join_all;
use serde::Serialize;

/// The results of one endpoint.
#[derive(Debug, Serialize)]
pub(crate) struct MemberReport {
    endpoint: String,
    /// `leader` or `follower` after the step, or `None` if the member did not name a leader.
    role: Option<&'static str>,
    watch: Kind,
}

impl MemberReport {
    /// Asks each endpoint for its role, and summarizes its events in a step of `seconds`.
    pub(crate) async fn all(dialer: &Dialer, record: &Record, seconds: f64) -> Vec<Self> {
        let members = dialer.endpoints().iter().zip(MEMBER_WATCH..);
        let reports = members.map(|(endpoint, kind)| async move {
            Self {
                endpoint: endpoint.url().to_owned(),
                role: role(dialer, endpoint).await,
                watch: Kind::of("watch", record.kind(kind), seconds),
            }
        });
        join_all(reports).await
    }

    /// Formats the results as a line of text, unless the member has sent no events.
    pub(crate) fn text(&self) -> Option<String> {
        if self.watch.operations == 0 {
            return None;
        }
        Some(format!(
            "watch on {} ({}): {} events, p50 {}, p99 {}\n",
            self.endpoint,
            self.role.unwrap_or("unknown role"),
            self.watch.operations,
            time(self.watch.latency.p50_us),
            time(self.watch.latency.p99_us),
        ))
    }
}

async fn role(dialer: &Dialer, endpoint: &Endpoint) -> Option<&'static str> {
    let client = dialer.connect_to(endpoint).await.ok()?;
    let (status, _) = client.status().await.ok()?;
    if status.leader == 0 {
        return None;
    }
    let is_leader = status.leader == status.header?.member_id;
    Some(if is_leader { "leader" } else { "follower" })
}
