//! What `kvtool promote` checks before a switch.

use super::revisions::Keyspace;
use super::{Follower, describe};
use crate::client::endpoint::Endpoint;
use crate::client::is_compacted;
use crate::client::kine::ONLY_SLASH_KEYS;
use crate::client::metrics::Metrics;
use crate::client::scan::KeyRange;
use crate::error::Error;
use crate::pb::etcdserverpb::{HashKvRequest, MemberListRequest, StatusRequest};
use crate::pb::kvtool::admin::v1::{PromoteRequest, PromoteResponse};
use crate::upstream::Upstream;
use crate::upstream::verify::first_difference;
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::{join_all, try_join_all};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// The standby must reach the source's current revision within this time.
const LAG_MAX: Duration = Duration::from_secs(3);
const RECOVERY_POLL: Duration = Duration::from_millis(50);
/// How often a comparison is repeated if a compaction overtakes it.
const COMPARISON_RETRIES: usize = 3;
const METRICS_TIMEOUT: Duration = Duration::from_secs(3);
/// The streams of a proxy's keep-alives are short, so the lowest of several counts omits them.
const STREAM_COUNTS: usize = 5;
const COUNT_PAUSE: Duration = Duration::from_millis(50);

impl Follower<'_> {
    /// Fails unless both sides are ready for the switch. It adds its findings to `response`.
    pub(super) async fn check(
        &self,
        request: &PromoteRequest,
        response: &mut PromoteResponse,
    ) -> Result<()> {
        let source = self.connect_after(&mut None).await;
        let mut source = source.context("cannot reach the source (if it is lost, see --force)")?;
        ensure!(
            source.client.standby_status().await.is_none(),
            "the source is itself a standby, so a fence would not stop its writes: promote it first"
        );
        self.check_standby().await?;
        self.check_lag(&mut source).await?;
        let warnings = &mut response.warnings;
        if source.is_kine() {
            ensure!(
                request.allow_unfenced,
                "kine cannot be fenced, so its direct clients could go on writing to it: stop \
                 them or move them to the proxy, and add --allow-unfenced"
            );
            warnings.push("kine stays writable: stop it after the switch".to_owned());
            if source.range == KeyRange::prefix(b"/") {
                warnings.push(ONLY_SLASH_KEYS.to_owned());
            }
        } else {
            for problem in self.problems_of(&mut source).await? {
                ensure!(
                    request.allow_unhealthy,
                    "{problem}; to go on, add --allow-unhealthy"
                );
                warnings.push(problem);
            }
            warnings.extend(self.direct_clients(&mut source).await?);
        }
        if !request.skip_hash_check {
            response.comparison = self.compare(&source).await?.to_owned();
            source.reconnect().await?;
            self.check_lag(&mut source).await?;
        }
        Ok(())
    }

    /// Fails if the standby would reject writes after the switch.
    async fn check_standby(&self) -> Result<()> {
        let status = self.instance.status().await?;
        if let Some(error) = self.instance.standby_quota_error(&status) {
            bail!(error);
        }
        if let Some(alarm) = status.alarms.first() {
            let alarm = alarm.alarm().as_str_name();
            bail!("the standby has a {alarm} alarm: remove its cause and disarm it");
        }
        Ok(())
    }

    async fn check_lag(&self, source: &mut Upstream<'_>) -> Result<()> {
        let deadline = Instant::now() + LAG_MAX;
        let caught_up = timeout_at(deadline, self.catch_up(source)).await;
        // After an outage, each task reports its last error until its next attempt has succeeded.
        while !self.link.errors.lock().is_empty() && Instant::now() < deadline {
            sleep(RECOVERY_POLL).await;
        }
        let status = self.instance.standby_status().await?;
        if let Some(error) = status.errors.first() {
            bail!("the standby {error}");
        }
        let Ok(caught_up) = caught_up else {
            bail!(
                "the standby is {} revisions and more than {} s behind its source: wait until \
                 `kvtool status` shows a smaller lag",
                status.lag_revisions,
                LAG_MAX.as_secs()
            );
        };
        caught_up.map(drop)
    }

    /// Describes the source's unhealthy endpoints. Fails if the source has a CORRUPT alarm.
    async fn problems_of(&self, source: &mut Upstream<'_>) -> Result<Vec<String>> {
        self.remove_aborted_fences(source).await?;
        self.check_no_other_fence(source).await?;
        let health = async |endpoint: &Endpoint| {
            let mut client = self.dialer.connect_to(endpoint).await?;
            let request = client.request(StatusRequest {});
            let errors = client
                .maintenance
                .status(request)
                .await?
                .into_inner()
                .errors;
            ensure!(errors.is_empty(), "{}", errors.join(", "));
            Ok(())
        };
        let problems = self.dialer.endpoints().iter().map(async |endpoint| {
            let error = describe(&health(endpoint).await.err()?);
            Some(format!(
                "the source's member {} is unhealthy: {error}",
                endpoint.url()
            ))
        });
        Ok(join_all(problems).await.into_iter().flatten().collect())
    }

    /// Returns a warning if the source has, or may have, clients other than this standby.
    async fn direct_clients(&self, source: &mut Upstream<'_>) -> Result<Option<String>> {
        let unknown = |why| {
            Some(format!(
                "cannot tell whether the source has direct clients: {why}"
            ))
        };
        let (endpoints, mut others) = (self.dialer.endpoints(), u64::MAX);
        for _ in 0..STREAM_COUNTS {
            match try_join_all(endpoints.iter().map(open_streams)).await {
                // One stream is this standby's watch.
                Ok(counts) => others = others.min(counts.iter().sum::<u64>().saturating_sub(1)),
                Err(error) => return Ok(unknown(describe(&error))),
            }
            if others == 0 {
                let request = source.client.request(MemberListRequest::default());
                let list = source
                    .client
                    .cluster
                    .member_list(request)
                    .await?
                    .into_inner();
                let why = "--follow does not name all of its members".to_owned();
                return Ok(unknown(why).filter(|_| list.members.len() > endpoints.len()));
            }
            sleep(COUNT_PAUSE).await;
        }
        Ok(Some(format!(
            "the source has direct clients, with {others} watch or keep-alive streams: after the \
             switch they read stale data and lose their leases without an error, so move them to \
             the standby"
        )))
    }

    /// Fails if the copy differs from the source, and returns what was compared.
    async fn compare(&self, used: &Upstream<'_>) -> Result<&'static str> {
        // An etcd member applies no writes while it hashes, so ask one that the proxy does not use.
        let used = self.link.client().unwrap_or_else(|| used.client.clone());
        let mut source = self.connect_after(&mut Some(used)).await?;
        for _ in 0..COMPARISON_RETRIES {
            match self.compare_once(&mut source).await {
                Err(error) if error.downcast_ref().is_some_and(is_compacted) => {}
                Err(error) if error.downcast_ref() == Some(&Error::Compacted) => {}
                compared => return compared,
            }
        }
        bail!("the source compacts too often to be compared: add --skip-hash-check")
    }

    async fn compare_once(&self, source: &mut Upstream<'_>) -> Result<&'static str> {
        self.copy_compaction(source).await?;
        let (instance, state) = (&self.instance, self.instance.state());
        let revision = state.revision;
        // etcd has no hash for the revision at which it has compacted.
        if !source.is_kine() && state.compacted < revision {
            // This read makes sure that the member has the revision.
            source.revision().await?;
            let theirs = source
                .client
                .maintenance
                .hash_kv(HashKvRequest { revision })
                .await?;
            if instance.compute_hash(revision).await?.hash == theirs.get_ref().hash {
                return Ok("hashes");
            }
        }
        // The hashes also differ after a concurrent compaction, or a restore with a revision bump.
        match first_difference(source, &Keyspace { instance, revision }, revision).await? {
            None => Ok("keys"),
            Some(difference) => {
                let message = format!(
                    "the standby differs from {} ({difference}): check the source's members, and \
                     start the standby again with an empty keyspace",
                    source.client.url()
                );
                Err(Error::relayed(tonic::Code::DataLoss, &message).into())
            }
        }
    }
}

/// Returns the number of watch and keep-alive streams on a member of the source.
async fn open_streams(endpoint: &Endpoint) -> Result<u64> {
    let fetch = async { timeout(METRICS_TIMEOUT, Metrics::fetch(endpoint)).await? };
    let metrics = fetch
        .await
        .with_context(|| format!("cannot fetch {}/metrics", endpoint.url()))?;
    let count = |name| -> f64 {
        let is_stream = |method: &String| method == "Watch" || method == "LeaseKeepAlive";
        let series = metrics.series(name);
        let streams = series.filter(|(labels, _)| labels.get("grpc_method").is_some_and(is_stream));
        streams.map(|(_, value)| value).sum()
    };
    Ok((count("grpc_server_started_total") - count("grpc_server_handled_total")) as u64)
}
