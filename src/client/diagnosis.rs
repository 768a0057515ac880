//! Finds the cause when a command hangs or fails. A cluster without a quorum only lets requests time
//! out, and a server that rejects a certificate may only seem to close the connection.

use super::endpoint::Endpoint;
use super::foundationdb::State;
use super::{Token, Transport};
use crate::error::Error;
use crate::net::headers::REQUIRE_LEADER;
use crate::net::tls::HTTP1;
use crate::pb::etcdserverpb::StatusRequest;
use crate::pb::etcdserverpb::maintenance_client::MaintenanceClient;
use parking_lot::Mutex;
use std::time::Duration;
use tokio::io::AsyncReadExt;
use tokio::time::timeout;
use tokio_rustls::rustls;
use tonic::metadata::MetadataValue;
use tonic::{Request, Status};

const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

/// The endpoint that this process has dialed last, which `cause` probes. It is a global because a
/// command may dial in any of its tasks, and the diagnosis runs outside of the command.
pub(super) static DIALED: Mutex<Option<Endpoint>> = Mutex::new(None);

/// Makes a server without a leader reject the request at once.
pub(crate) fn requiring_leader<T>(mut request: Request<T>) -> Request<T> {
    let name = REQUIRE_LEADER.as_str();
    let value = MetadataValue::from_static("true");
    request.metadata_mut().insert(name, value);
    request
}

/// Returns whether a request was rejected because the server has no leader.
pub(crate) fn is_leaderless(status: &Status) -> bool {
    Error::relayed(status.code(), status.message()) == Error::NoLeader
}

/// Says why the endpoint that was dialed last cannot serve requests, if a probe shows that.
///
/// `has_failed` is set if the command has already failed, rather than being slow. Only then is a
/// server that has a leader also asked about the state of its FoundationDB cluster.
pub(crate) async fn cause(has_failed: bool) -> Option<String> {
    let endpoint = DIALED.lock().clone()?;
    let url = endpoint.url();

    if let Ok(channel) = timeout(PROBE_TIMEOUT, endpoint.connect()).await.ok()? {
        // The probe does not log in, because a login needs the quorum that may be missing. It works
        // without a token, because the server checks for a leader before it checks the token.
        let request = requiring_leader(Request::new(StatusRequest {}));
        let mut maintenance = MaintenanceClient::new(channel.clone());
        let response = timeout(PROBE_TIMEOUT, maintenance.status(request))
            .await
            .ok()?;
        let lacks_leader = response.as_ref().is_err_and(is_leaderless);

        if (lacks_leader || has_failed)
            && let Some(store) = State::ask(Transport::new(channel, Token::default())).await
        {
            let problem = store.problem(lacks_leader)?;
            return Some(format!("{url} reports that {problem}"));
        }
        if lacks_leader {
            return Some(format!(
                "{url} has no leader, so its cluster has no quorum or it is cut off (`kvtool \
                 doctor` shows which members are down)"
            ));
        }
        if response.is_ok() {
            return None;
        }
    }

    // The connection or the request has failed, perhaps because the server rejects the certificate.
    timeout(PROBE_TIMEOUT, rejection(&endpoint)).await.ok()?
}

/// Describes the TLS alert with which the server rejects this client, if it sends one.
async fn rejection(endpoint: &Endpoint) -> Option<String> {
    let url = endpoint.url();
    if !endpoint.is_encrypted() {
        return None;
    }

    // In TLS 1.3 the server checks the client's certificate only after the client has finished its
    // handshake. A client that writes at once may see only a closed connection, and miss the alert.
    // This one sends nothing, and waits for the alert in a read.
    let mut stream = endpoint.stream_for(HTTP1).await.ok()?;
    let error = stream.read_u8().await.err()?;
    match error.get_ref()?.downcast_ref()? {
        rustls::Error::AlertReceived(alert) => Some(format!(
            "{url} rejects this client ({alert:?}): --cert must be a valid certificate from a CA \
             in the server's --trusted-ca-file"
        )),
        _ => None,
    }
}
