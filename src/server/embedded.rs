//! A server inside another program, such as a test.

use super::settings::{Layers, RawSettings, validate_strictly};
use super::start::{Host, serve_until};
use crate::client::Client;
use crate::client::default_args;
use crate::error::UsageError;
use clap::{Args, Command, FromArgMatches};
use futures_util::FutureExt;
use std::ffi::{OsStr, OsString};
use std::sync::mpsc;
use std::thread::{self, JoinHandle};
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::sync::oneshot;

/// The flags that apply unless the caller gives others.
const DEFAULT_FLAGS: [&str; 2] = ["--store=memory", "--listen-client-urls=http://127.0.0.1:0"];
/// How long a stopping server waits for its clients. This is short because a client that runs on
/// the thread that stops the server cannot close its connection.
const GRACE: Duration = Duration::from_millis(50);
/// The usual stack size of a main thread, on which `kvtool serve` runs the same code.
const STACK_BYTES: usize = 8 << 20;

/// The reason why an [`EmbeddedServer`] did not start, or did not stop cleanly.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum EmbeddedError {
    /// A flag is unknown or invalid.
    #[error(transparent)]
    Usage(#[from] UsageError),
    /// The server failed, for example because its port or its data directory is in use.
    #[error("the embedded server failed: {0}")]
    Failed(String),
}

/// A server that runs in this process until it is stopped or dropped.
///
/// The server has its own threads, so it works with or without an async runtime. It logs through
/// `tracing`, and raises the process's limit on open files. It installs no signal handlers and
/// ignores the `KVTOOL_*` variables. See `examples/embedded.rs`.
#[derive(Debug)]
pub struct EmbeddedServer {
    endpoint: String,
    /// The server's thread, which stops when the sender is dropped.
    running: Option<(oneshot::Sender<()>, JoinHandle<anyhow::Result<()>>)>,
}

impl EmbeddedServer {
    /// Starts a server that keeps its data in memory and listens on a free port of 127.0.0.1.
    /// Blocks until the server is ready.
    ///
    /// # Errors
    ///
    /// Fails if the server cannot listen or start its threads.
    pub fn start() -> Result<Self, EmbeddedError> {
        Self::launch(Vec::new())
    }

    /// Like [`start`](Self::start), with settings given as flags of `kvtool serve`, such as
    /// `["--store", "raft", "--data-dir", "data"]`. A member of a cluster is ready only once the
    /// cluster has a quorum, so start each member from its own thread.
    ///
    /// # Errors
    ///
    /// Fails if a flag is invalid, or the server cannot listen or open its store.
    pub fn with_flags(flags: impl IntoIterator<Item: AsRef<OsStr>>) -> Result<Self, EmbeddedError> {
        Self::launch(flags.into_iter().map(|flag| flag.as_ref().into()).collect())
    }

    fn launch(flags: Vec<OsString>) -> Result<Self, EmbeddedError> {
        let layers = layers(flags)?;
        let (settings, node) = validate_strictly(&layers)?;

        let (stop, stopped) = oneshot::channel();
        let (announce, announced) = mpsc::sync_channel(1);
        let serve = move || {
            let ready = |urls: &[String]| {
                // The receiver waits for this message, so sending cannot fail.
                let _ = announce.send(urls.first().cloned());
            };
            let host = Host {
                ready: &ready,
                grace: GRACE,
            };
            let signal = stopped.map(drop).boxed();
            Runtime::new()?.block_on(serve_until(&settings, None, node, host, signal))
        };

        let thread = thread::Builder::new().name("kvtool".into());
        let thread = thread.stack_size(STACK_BYTES).spawn(serve);
        let thread = thread.map_err(|error| EmbeddedError::Failed(error.to_string()))?;

        let Ok(Some(endpoint)) = announced.recv() else {
            join(thread)?;
            return Err(EmbeddedError::Failed("it stopped during startup".into()));
        };
        let running = Some((stop, thread));
        Ok(Self { endpoint, running })
    }

    /// Returns the first client URL, such as `http://127.0.0.1:41234`, for any etcd client.
    pub fn endpoint(&self) -> &str {
        &self.endpoint
    }

    /// Connects kvtool's own client, without a certificate or a user. This needs a tokio runtime.
    ///
    /// # Errors
    ///
    /// Fails as [`Client::connect`] does.
    pub async fn client(&self) -> anyhow::Result<Client> {
        Client::connect(&default_args(vec![self.endpoint.clone()])).await
    }

    /// Stops the server, and blocks until it has released its ports and its data directory.
    /// Requests in flight may fail. Dropping the server does the same, but discards the error.
    ///
    /// # Errors
    ///
    /// Fails if the store has failed or cannot be closed.
    pub fn stop(mut self) -> Result<(), EmbeddedError> {
        self.shut_down()
    }

    fn shut_down(&mut self) -> Result<(), EmbeddedError> {
        let Some((stop, thread)) = self.running.take() else {
            return Ok(());
        };
        drop(stop);
        join(thread)
    }
}

impl Drop for EmbeddedServer {
    fn drop(&mut self) {
        let _ = self.shut_down();
    }
}

/// Returns the settings that `flags` and the default flags describe.
fn layers(flags: Vec<OsString>) -> Result<Layers, UsageError> {
    let command = RawSettings::augment_args(Command::new("kvtool serve"));
    let raw = command
        .no_binary_name(true)
        .args_override_self(true)
        .try_get_matches_from(DEFAULT_FLAGS.map(OsString::from).into_iter().chain(flags))
        .and_then(|matches| RawSettings::from_arg_matches(&matches))
        .map_err(|error| UsageError::new(error.to_string()))?;
    Layers::merge(&raw, |_| None, None)
}

/// Waits for the server's thread and returns its result.
fn join(thread: JoinHandle<anyhow::Result<()>>) -> Result<(), EmbeddedError> {
    match thread.join() {
        Ok(outcome) => outcome.map_err(|error| EmbeddedError::Failed(format!("{error:#}"))),
        Err(_) => Err(EmbeddedError::Failed("its thread panicked".into())),
    }
}
