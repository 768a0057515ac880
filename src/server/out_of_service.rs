//! What a member does after it has stopped because its history has forked from the cluster's.
//!
//! The process stays, so that probes and clients learn why the member is out of service, and so that
//! it can report the fork once the other members have a quorum.

use super::file_limit::raise_connection_limit;
use super::listeners::bind_all;
use super::member;
use super::settings::Settings;
use crate::api::probes::forked_router;
use crate::api::server::serve_refusals;
use crate::peer::raft::report_fork;
use crate::store::raft::Raft;
use futures_util::future::FusedFuture;

/// Has the CORRUPT alarm raised, and refuses all requests until `stop` completes.
pub(super) async fn refuse_until(
    stop: impl FusedFuture<Output = ()>,
    settings: &Settings,
    raft: &Raft,
) {
    if stop.is_terminated() {
        return;
    }

    let report = async {
        if let Some(cluster) = &settings.cluster {
            report_fork(raft, &member::dialer(cluster)).await;
        }
    };
    let refuse = async {
        let mut listeners = Vec::new();
        for urls in [
            &settings.listen,
            &settings.listen_http,
            &settings.listen_metrics,
        ] {
            match bind_all(urls, settings.tls.as_ref()).await {
                Ok(bound) => listeners.extend(bound),
                Err(error) => tracing::warn!("{error:#}"),
            }
        }
        let limits = settings.limits(raise_connection_limit(settings));
        serve_refusals(forked_router(), listeners, &limits).await;
    };

    tokio::select! {
        _ = async { tokio::join!(report, refuse) } => {}
        () = stop => {}
    }
}
