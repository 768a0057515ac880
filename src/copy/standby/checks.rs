//! What `kvtool promote` checks before a switch.
//!
//! A switch stops the source's writes, so whatever could make it fail or harm clients is checked
//! first: that the standby is healthy and has caught up, that the source can be fenced, that no
//! clients depend on the source directly, and that both sides have the same data.

use super::comparison::is_overtaken;
use super::context::Standby;
use super::coverage;
use super::describe;
use super::fence::{self, Sides};
use super::former_source::is_standby;
use super::members::{Survey, members_of, survey};
use super::problem::resync;
use super::revisions::Keyspace;
use super::switch::Connected;
use super::unversioned::{catch_up, copy_compaction, copy_leases};
use crate::advice::{Advice, Explanation, Procedure};
use crate::client::endpoint::Endpoint;
use crate::client::kine::{HEALTH_KEY, ONLY_SLASH_KEYS};
use crate::client::metrics::Metrics;
use crate::client::scan::KeyRange;
use crate::client::{Client, Dialer, ServerKind};
use crate::copy::upstream::continuity::check_not_fenced;
use crate::copy::upstream::verify::first_difference;
use crate::copy::upstream::{SourceError, Upstream};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::net::limits::REQUEST_OVERHEAD_BYTES;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{HashKvRequest, RangeRequest, RequestOp, TxnRequest};
use crate::pb::kvtool::admin::v1::{PromoteRequest, PromoteResponse};
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::join_all;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// The standby must reach the source's current revision within this time.
const LAG_MAX: Duration = Duration::from_secs(3);
const RECOVERY_POLL: Duration = Duration::from_millis(50);
/// How often a comparison is repeated if a compaction overtakes it.
const COMPARISON_RETRIES: usize = 3;
const METRICS_TIMEOUT: Duration = Duration::from_secs(3);
/// How many times the source's open streams are counted, to find clients that bypass the proxy. The
/// proxy itself opens a short stream for each keep-alive that it passes on. Taking the lowest of
/// several counts leaves only the streams that stay open.
const STREAM_COUNTS: usize = 20;
const COUNT_PAUSE: Duration = Duration::from_millis(50);
/// The source's limits are probed with requests just above the standby's. If the standby's limit
/// exceeds these values, the probe would be too large, and the limit is assumed to be high enough.
const PROBE_BYTES_MAX: usize = 64 << 20;
const PROBE_OPS_MAX: usize = 100_000;

/// Fails unless both sides are ready for the switch. It adds its findings to `response`, and returns
/// its connection to the source.
pub(super) async fn check<'a>(
    standby: &Standby<'a>,
    request: &PromoteRequest,
    response: &mut PromoteResponse,
) -> Result<Upstream<'a>> {
    let source = standby.connect_after(&mut None).await;
    let mut source = source.context(
        "cannot reach the source (if it is lost, see --force, which discards the history and the \
         writes that were not copied, so save a snapshot of the standby first)",
    )?;
    ensure!(
        !is_standby(&source.client).await?,
        "the source is itself a standby, so a fence would not stop its writes: promote it first"
    );
    coverage::check(standby.options, &mut source).await?;

    check_standby(&standby.instance).await?;
    check_lag(standby, &mut source).await?;

    let warnings = &mut response.warnings;
    if source.is_known_as(ServerKind::Kine) {
        check_kine(&source, request, warnings)?;
    } else {
        let survey = survey(standby).await;
        let members = members_of(&source.client).await?;
        let reached_all_members = members
            .iter()
            .all(|member| survey.reached.contains_key(&member.id));
        check_fence(standby, source.clone()).await?;
        for problem in problems_of(&standby.options.dialer, &survey, reached_all_members) {
            ensure!(
                request.allow_unhealthy,
                "{problem}; to go on, add --allow-unhealthy"
            );
            warnings.push(problem);
        }

        warnings.extend(check_direct_clients(&survey, reached_all_members, request).await?);
        warnings.extend(higher_limits(&standby.instance, &source.client).await);
        copy_leases(&standby.instance, &mut source).await?;
    }

    if !request.skip_hash_check {
        response.comparison = compare(standby, &source).await?.to_owned();
        // The comparison can take long, so the connection and the lag are checked again.
        source.reconnect().await?;
        check_lag(standby, &mut source).await?;
    }
    Ok(source)
}

/// Fails unless the request accepts that a kine source can be neither fenced nor deprived of a
/// quorum.
fn check_kine(
    source: &Upstream<'_>,
    request: &PromoteRequest,
    warnings: &mut Vec<String>,
) -> Result<()> {
    ensure!(
        request.allow_unfenced,
        "kine cannot be fenced, so its direct clients could go on writing to it: stop \
         them or move them to the proxy, and add --allow-unfenced"
    );
    ensure!(
        !request.end_quorum,
        "kine has no quorum: stop it after the switch"
    );

    warnings.push("kine stays writable: stop it after the switch".to_owned());
    if source.range == KeyRange::prefix(b"/") {
        warnings.push(ONLY_SLASH_KEYS.to_owned());
    }
    Ok(())
}

/// Fails if the standby would reject writes after the switch.
async fn check_standby(instance: &Instance) -> Result<()> {
    let status = instance.status().await?;
    if let Some(error) = instance.standby_quota_error(&status) {
        bail!(error);
    }
    ensure!(
        !instance.store().is_full(),
        "the standby is out of space, so it would reject puts: free some first"
    );
    if let Some(alarm) = status.alarms.first() {
        let alarm = alarm.alarm().as_str_name();
        bail!("the standby has a {alarm} alarm: remove its cause and disarm it");
    }
    Ok(())
}

/// Waits up to [`LAG_MAX`] for the standby to catch up and for its tasks to work, and fails if they
/// do not.
async fn check_lag(standby: &Standby<'_>, source: &mut Upstream<'_>) -> Result<()> {
    let deadline = Instant::now() + LAG_MAX;
    let caught_up = timeout_at(deadline, catch_up(&standby.instance, source)).await;
    // After an outage, each task reports its last error until its next attempt has succeeded.
    while !standby.link.errors.lock().is_empty() && Instant::now() < deadline {
        sleep(RECOVERY_POLL).await;
    }

    let status = standby.instance.standby_status().await?;
    let has_failed = !standby.link.errors.lock().is_empty();
    // The status also lists problems that no task has, such as a NOSPACE alarm on the source. That
    // is one more reason to switch, so the status counts only if a task has failed.
    if has_failed && let Some(error) = status.errors.first() {
        bail!(Explanation::new(
            format!("the standby {error}"),
            &status.advice
        ));
    }

    let Ok(caught_up) = caught_up else {
        bail!(
            "the standby is {} revisions and more than {} s behind its source: wait until \
             `kvtool status` shows a smaller lag",
            status.lag_revisions,
            LAG_MAX.as_secs()
        );
    };
    Ok(caught_up?)
}

/// Removes the fences of this standby's aborted switches. Then fails if the source cannot be
/// fenced, or already has the fence of another standby.
async fn check_fence(standby: &Standby<'_>, source: Upstream<'_>) -> Result<()> {
    let mut sides = Connected { standby, source };
    let record = standby.record();
    fence::remove_aborted(&mut sides, record).await?;
    let mut alarms = sides.alarms().await?;
    alarms.retain(|alarm| !record.owns(alarm.member_id));
    check_not_fenced(&alarms)?;
    // This raises no alarm. It fails if a fence would be unsafe on the source's version.
    sides.required_alarms().await?;
    Ok(())
}

/// Describes the source's unhealthy members. If all members were reached, an endpoint that does not
/// respond belongs to none of them, and is no problem.
fn problems_of(dialer: &Dialer, survey: &Survey, reached_all_members: bool) -> Vec<String> {
    let failures = survey
        .failures
        .iter()
        .filter(|(endpoint, _)| !reached_all_members && dialer.is_given(endpoint.url()));
    let failures = failures.map(|(endpoint, error)| (endpoint, describe(error).to_string()));
    // A source that is out of space has lost nothing, and is one more reason to switch.
    let errors = survey.reached.values().map(|member| {
        let errors = Vec::from_iter(member.errors_beyond_space());
        (member.client.endpoint(), errors.join(", "))
    });
    let problems = failures
        .chain(errors)
        .filter(|(_, error)| !error.is_empty());
    Vec::from_iter(problems.map(|(endpoint, error)| {
        format!(
            "the source's member {} is unhealthy: {error}",
            endpoint.url()
        )
    }))
}

/// Describes the limits on requests that are higher on the source. No RPC reports them, so it sends
/// reads that just exceed those of the standby.
async fn higher_limits(instance: &Instance, source: &Client) -> Vec<String> {
    let options = instance.options();
    let read = |key| RangeRequest {
        key,
        serializable: true,
        count_only: true,
        ..RangeRequest::default()
    };

    // A read is not subject to --max-request-bytes, but to the transport's limit, which is larger
    // by this overhead.
    let bytes = options
        .max_request_bytes
        .saturating_add(REQUEST_OVERHEAD_BYTES);
    let accepts_more_bytes = async || {
        let request = source.request(read(vec![b'x'; bytes].into()));
        source.kv.clone().range(request).await.is_ok()
    };
    let accepts_more_ops = async || {
        let request = Some(Request::RequestRange(read(HEALTH_KEY)));
        let request = source.request(TxnRequest {
            failure: vec![RequestOp { request }; options.max_txn_ops + 1],
            ..TxnRequest::default()
        });
        source.kv.clone().txn(request).await.is_ok()
    };

    let warning = |name: &str, limit: usize| {
        format!(
            "the source has a higher --max-{name} than the standby's {limit}, so requests that \
             work today may be rejected: give the standby the same value"
        )
    };
    let mut warnings = Vec::new();
    if bytes <= PROBE_BYTES_MAX && accepts_more_bytes().await {
        warnings.push(warning("request-bytes", options.max_request_bytes));
    }
    if options.max_txn_ops <= PROBE_OPS_MAX && accepts_more_ops().await {
        warnings.push(warning("txn-ops", options.max_txn_ops));
    }
    warnings
}

/// Fails if the copy differs from the source, and returns what was compared.
async fn compare(standby: &Standby<'_>, used: &Upstream<'_>) -> Result<&'static str> {
    // An etcd member applies no writes while it hashes, so ask one that the proxy does not use.
    let used = standby.link.client().unwrap_or_else(|| used.client.clone());
    let mut source = standby.connect_after(&mut Some(used)).await?;
    for _ in 0..COMPARISON_RETRIES {
        match compare_once(&standby.instance, &mut source).await {
            Err(error) if is_overtaken(&error) => {}
            compared => return Ok(compared?),
        }
    }
    bail!("the source compacts too often to be compared: add --skip-hash-check")
}

async fn compare_once(
    instance: &Instance,
    source: &mut Upstream<'_>,
) -> Result<&'static str, SourceError> {
    copy_compaction(instance, source).await?;

    let state = instance.state();
    let revision = state.revision;
    // etcd has no hash for the revision at which it has compacted.
    if !source.is_known_as(ServerKind::Kine) && state.compacted < revision {
        // The request may go to a member of the source that lags. After this linearizable read,
        // that member has the revision that is to be hashed.
        source.revision().await?;
        let source_hash = source
            .client
            .maintenance
            .hash_kv(HashKvRequest { revision })
            .await?;
        if instance.compute_hash(revision).await?.hash == source_hash.get_ref().hash {
            return Ok("hashes");
        }
    }

    // Different hashes do not prove that the data differs: they also differ after a concurrent
    // compaction, or a restore with a revision bump. So the keys themselves decide.
    match first_difference(source, &Keyspace { instance, revision }, revision).await? {
        None => Ok("keys"),
        Some(difference) => {
            let url = source.client.url();
            let text = Advice::new(format!("the standby differs from {url} ({difference})"))
                .note("Check the source's members")
                .offer(resync(Procedure::new(
                    "If their data is right, on the standby",
                )))
                .into();
            let code = tonic::Code::DataLoss;
            Err(Error::Relayed { code, text }.into())
        }
    }
}

/// Returns a warning if the source has, or may have, clients other than this standby. Fails if they
/// renew leases, unless the request provides for that.
async fn check_direct_clients(
    survey: &Survey,
    reached_all_members: bool,
    request: &PromoteRequest,
) -> Result<Option<String>> {
    let unknown = |why: &str| format!("cannot tell whether the source has direct clients: {why}");
    let mut warning =
        (!reached_all_members).then(|| unknown("some of its members cannot be reached"));
    let mut watches = u64::MAX;
    let mut keep_alives = u64::MAX;
    for _ in 0..STREAM_COUNTS {
        let members = survey.reached.values();
        let counts = join_all(members.map(|member| open_streams(member.client.endpoint()))).await;
        let mut total = Streams::default();
        for count in counts {
            match count {
                Ok(streams) => {
                    total.watches += streams.watches;
                    total.keep_alives += streams.keep_alives;
                }
                Err(error) => warning = Some(unknown(&describe(&error.into()))),
            }
        }

        // One watch is this standby's.
        watches = watches.min(total.watches.saturating_sub(1));
        keep_alives = keep_alives.min(total.keep_alives);
        if watches + keep_alives == 0 {
            return Ok(warning);
        }
        sleep(COUNT_PAUSE).await;
    }

    ensure!(
        keep_alives == 0 || request.allow_direct_clients || request.end_quorum,
        "the source has direct clients, with {keep_alives} keep-alive streams. A fenced source still \
         renews their leases, so they would believe that they hold locks that others have taken: \
         move them to the standby, or add --end-quorum or --allow-direct-clients"
    );

    let effect = if request.end_quorum {
        "they lose their leases and get no more responses"
    } else {
        "they read stale data and lose their leases without an error"
    };
    Ok(Some(format!(
        "the source has direct clients, with {watches} watch and {keep_alives} keep-alive streams: \
         after the switch {effect}, so move them to the standby"
    )))
}

/// The numbers of open streams.
#[derive(Default)]
struct Streams {
    watches: u64,
    keep_alives: u64,
}

/// Counts the streams on a member of the source.
async fn open_streams(endpoint: &Endpoint) -> Result<Streams> {
    let fetch = async { timeout(METRICS_TIMEOUT, Metrics::fetch(endpoint)).await? };
    let metrics = fetch
        .await
        .with_context(|| format!("cannot fetch {}/metrics", endpoint.url()))?;

    let count = |name, method: &str| -> f64 {
        let series = metrics.series(name);
        let calls = series.filter(|(labels, _)| {
            labels
                .get("grpc_method")
                .is_some_and(|label| label == method)
        });
        calls.map(|(_, value)| value).sum()
    };
    // A stream is open if it has been started and not yet handled.
    let count_open = |method| {
        (count("grpc_server_started_total", method) - count("grpc_server_handled_total", method))
            as u64
    };
    Ok(Streams {
        watches: count_open("Watch"),
        keep_alives: count_open("LeaseKeepAlive"),
    })
}
