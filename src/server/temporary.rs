//! The server of `kvtool serve -- COMMAND`, which needs neither a port nor a directory of its own.

use super::abort_on_panic;
use super::process::temporary_directory::TemporaryDirectory;
use super::settings::table::{AUTO_TLS, CERT_FILE, DATA_DIR, LISTEN_CLIENT_URLS, STORE};
use super::settings::{Layers, Source, validate_strictly};
use super::start::{Host, serve_until};
use crate::files::input::temp_dir;
use crate::store::fdb;
use anyhow::{Context, Result};
use futures_util::FutureExt;
use std::time::Duration;
use tokio::sync::{oneshot, watch};

/// The client URL unless the user gives one. Port 0 selects a free port.
const FREE_PORT_URL: &str = "http://127.0.0.1:0";
const FREE_PORT_TLS_URL: &str = "https://127.0.0.1:0";
/// The start of the name of each temporary data directory.
const DIRECTORY_PREFIX: &str = "kvtool-temporary-server-";
/// How long a stopping server waits for its clients. This is short because the command has ended
/// by then, so a client that is still connected is one that the command has left behind.
const GRACE: Duration = Duration::from_millis(50);

/// Serves until the sender of `stop` is dropped or the store fails. It installs no signal handlers.
///
/// Once the server is ready, `endpoint` gets its first client URL. That channel closes when the
/// server has stopped.
pub(crate) async fn serve(
    layers: &Layers,
    endpoint: watch::Sender<Option<String>>,
    stop: oneshot::Receiver<()>,
) -> Result<()> {
    abort_on_panic();
    let directory = create_directory(layers)?;
    let layers = with_temporary_defaults(layers, directory.as_ref())?;
    let (settings, node) = validate_strictly(&layers)?;

    let announce = |urls: &[String]| {
        endpoint.send_replace(urls.first().cloned());
    };
    let host = Host {
        ready: &announce,
        grace: GRACE,
    };
    let signal = stop.map(drop).boxed();
    let outcome = Box::pin(serve_until(&settings, None, node, host, signal)).await;

    fdb::shut_down();
    outcome
}

/// Creates a data directory if the store needs one and the user has given none.
fn create_directory(layers: &Layers) -> Result<Option<TemporaryDirectory>> {
    let needs_directory = layers.value(STORE)?.has_directory();
    if !needs_directory || layers.get(DATA_DIR).source != Source::Default {
        return Ok(None);
    }

    let parent = temp_dir();
    let directory = TemporaryDirectory::create(&parent, DIRECTORY_PREFIX).with_context(|| {
        format!(
            "cannot create a data directory in {} (set TMPDIR, or give --data-dir)",
            parent.display()
        )
    })?;
    Ok(Some(directory))
}

/// Returns the settings with a free port and `directory` in place of the usual defaults.
fn with_temporary_defaults(
    layers: &Layers,
    directory: Option<&TemporaryDirectory>,
) -> Result<Layers> {
    let mut data_dir = layers.get(DATA_DIR).text.clone();
    if let Some(path) = directory.map(TemporaryDirectory::path) {
        let text = path.to_str().context("TMPDIR is not valid UTF-8")?;
        text.clone_into(&mut data_dir);
    }

    // The server would refuse a certificate beside a plain URL.
    let has_certificate = layers.value(CERT_FILE)?.is_some() || layers.value(AUTO_TLS)?;
    let default_url = if has_certificate {
        FREE_PORT_TLS_URL
    } else {
        FREE_PORT_URL
    };

    Ok(Layers::of(|key| {
        let setting = layers.get(key);
        let text = if key.is(DATA_DIR) {
            data_dir.as_str()
        } else if key.is(LISTEN_CLIENT_URLS) && setting.source == Source::Default {
            default_url
        } else {
            setting.text.as_str()
        };
        Some((text.to_owned(), setting.source.clone()))
    }))
}
