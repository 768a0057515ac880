//! Readiness notifications for systemd.

use std::env;
use std::ffi::OsStr;
#[cfg(target_os = "linux")]
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::pin::pin;
use std::time::Duration;

/// How far each notification extends systemd's start timeout during a slow start.
const START_EXTENSION: Duration = Duration::from_secs(60);

/// The pause between two such notifications.
const START_EXTENSION_PAUSE: Duration = Duration::from_secs(20);

/// Awaits a slow startup step while extending systemd's start timeout.
pub(crate) async fn extend_start<T>(work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    let extension = format!("EXTEND_TIMEOUT_USEC={}", START_EXTENSION.as_micros());
    loop {
        notify_init(&extension);
        if let Ok(done) = tokio::time::timeout(START_EXTENSION_PAUSE, &mut work).await {
            return done;
        }
    }
}

/// Sends a state notification to systemd, if it started this server as a `Type=notify` service.
pub(crate) fn notify_init(state: &str) {
    let Some(path) = env::var_os("NOTIFY_SOCKET") else {
        return;
    };

    let path = path.as_encoded_bytes();
    let address = SocketAddr::from_pathname(OsStr::from_bytes(path));
    // A leading `@` names a socket in Linux's abstract namespace.
    #[cfg(target_os = "linux")]
    let address = (path.strip_prefix(b"@")).map_or(address, SocketAddr::from_abstract_name);

    let sent = address
        .and_then(|address| UnixDatagram::unbound()?.send_to_addr(state.as_bytes(), &address));
    if let Err(error) = sent {
        tracing::warn!(%error, state, "failed to notify the init system");
    }
}
