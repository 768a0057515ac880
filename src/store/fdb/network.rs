//! Loads the client library and runs its network thread, once per process.
#![allow(unsafe_code)]

use super::{Options, c_api, libraries};
use crate::pb::kvtool::admin::v1::ClientLibrary;
use crate::store::StoreError;
use foundationdb::api::{FdbApiBuilder, NetworkStop};
use foundationdb::options::NetworkOption;
use parking_lot::Mutex;
use std::path::Path;
use std::sync::OnceLock;
use std::thread::JoinHandle;

/// The API version of the oldest client library that has every call used here. Newer libraries
/// support it too, and a multi-version client with older external libraries cannot select a newer
/// one.
const API_VERSION: i32 = 710;

/// A watch fires only once a read version has reached the change. The library's default retry delay
/// of 10 ms would exceed all other latency on the way to another server's watchers.
const VERSION_KNOB: &str = "future_version_retry_delay=0.001";

/// Disables the library's batching of read version requests, which delays each by half of the
/// previous latency. These requests are already batched in `mvcc::read::read_index`.
const GRV_BATCH_KNOB: &str = "grv_batch_timeout=0";

/// Raises the limit on the response to a range read from 80,000 bytes, so that a page of the history
/// takes one round trip. FoundationDB logs a warning for a message above 2 MiB.
const REPLY_KNOB: &str = "reply_byte_limit=2000000";

static NETWORK: Mutex<Option<Network>> = Mutex::new(None);
/// The client libraries, as they were when the network thread started.
pub(super) static LIBRARIES: OnceLock<Vec<ClientLibrary>> = OnceLock::new();

/// The network thread, which runs all callbacks.
struct Network {
    stop: NetworkStop,
    thread: JoinHandle<()>,
}

/// Stops the network thread, if it is running. The library cannot be used afterwards.
pub(super) extern "C" fn stop() {
    let Some(network) = NETWORK.lock().take() else {
        return;
    };
    if network.stop.stop().is_ok() {
        let _ = network.thread.join();
    }
}

/// Registers `stop` to run at exit, because the thread must stop before the library's destructors
/// run.
///
/// Exit handlers run in reverse order of registration, and the library registers some while it is
/// in use, so this is called again whenever a store is dropped. Prefer calling `stop` directly.
pub(super) fn stop_at_exit() {
    // SAFETY: `stop` neither unwinds nor calls exit, and may run more than once. If registration
    // fails, the process exits without it, as it does when killed.
    unsafe { libc::atexit(stop) };
}

/// Loads the library and starts the network thread. Only the first call has an effect, and its
/// options apply to the whole process.
pub(super) fn start(options: &Options) -> Result<(), StoreError> {
    let mut network = NETWORK.lock();
    if network.is_some() {
        return Ok(());
    }

    check_paths(options)?;
    load(options.library.as_deref())?;
    let newest_api_version = foundationdb::api::get_max_api_version();
    if newest_api_version < API_VERSION {
        return Err(fatal(format!(
            "FoundationDB's client library is too old (it supports API version {newest_api_version}, but \
             {API_VERSION} is required): install version 7.1 or later"
        )));
    }

    let refused = |what: &'static str| {
        move |error: foundationdb::FdbError| {
            fatal(format!(
                "FoundationDB's client library rejected {what}: {error}"
            ))
        }
    };
    let mut builder = FdbApiBuilder::default()
        .set_runtime_version(API_VERSION)
        .build()
        .map_err(refused("the API version"))?;
    for (what, option) in network_options(options) {
        builder = builder.set_option(option).map_err(refused(what))?;
    }
    let (runner, running) = builder.build().map_err(refused("the network setup"))?;

    for library in LIBRARIES.get_or_init(|| libraries::check(options, API_VERSION)) {
        let ClientLibrary {
            path,
            version,
            error,
        } = library;
        match error {
            Some(error) => tracing::warn!(
                path,
                version,
                error,
                "cannot use a FoundationDB client library"
            ),
            None => tracing::info!(path, version, "loaded a FoundationDB client library"),
        }
    }

    let thread = std::thread::Builder::new().name("kvtool-fdb".into());
    let thread = thread.spawn(move || {
        use_batch_scheduling();
        // SAFETY: `stop` runs before the process ends, or the process is killed.
        if let Err(error) = unsafe { runner.run() } {
            tracing::error!(%error, "the FoundationDB network thread failed");
        }
    });
    let thread = thread.map_err(|error| fatal(format!("cannot start a thread: {error}")))?;

    *network = Some(Network {
        stop: running.wait(),
        thread,
    });
    stop_at_exit();
    Ok(())
}

/// Loads the client library, from `library` or from where the system finds it.
fn load(library: Option<&Path>) -> Result<(), StoreError> {
    let path = library.unwrap_or(Path::new(c_api::LIBRARY_NAME));
    // SAFETY: the operator specified this file as the FoundationDB client library.
    unsafe { c_api::load(path) }.map_err(|error| {
        fatal(format!(
            "FoundationDB's client library {} cannot be loaded ({error}): install \
             FoundationDB's client package, 7.1 or later, or specify the library with \
             --fdb-client-library",
            path.display()
        ))
    })
}

/// Keeps this thread from preempting the thread that wakes it. That thread usually has more
/// operations to submit, and a context switch for each costs more than the submission.
fn use_batch_scheduling() {
    #[cfg(target_os = "linux")]
    // SAFETY: the arguments are plain values and affect only this thread. If the call fails, the
    // thread keeps the default policy.
    unsafe {
        let parameters: libc::sched_param = std::mem::zeroed();
        libc::sched_setscheduler(0, libc::SCHED_BATCH, &parameters);
    }
}

/// Checks the configured paths. The library would ignore unreadable ones or report them obscurely.
fn check_paths(options: &Options) -> Result<(), StoreError> {
    let tls = &options.tls;
    let files = [
        ("--fdb-tls-certificate-file", &tls.certificate_file),
        ("--fdb-tls-key-file", &tls.key_file),
        ("--fdb-tls-ca-file", &tls.ca_file),
    ];
    for (flag, path) in files {
        if let Some(path) = path
            && let Err(error) = std::fs::File::open(path)
        {
            let path = path.display();
            return Err(fatal(format!("{flag} {path} cannot be read ({error})")));
        }
    }

    let directories = [
        ("--fdb-trace-dir", &options.trace_dir),
        ("--fdb-external-client-dir", &options.external_client_dir),
    ];
    for (flag, path) in directories {
        if let Some(path) = path
            && !path.is_dir()
        {
            return Err(fatal(format!(
                "{flag} {} is not a directory",
                path.display()
            )));
        }
    }
    Ok(())
}

/// Returns the options to set, each with a description for the error if the library rejects it.
fn network_options(options: &Options) -> Vec<(&'static str, NetworkOption)> {
    let path = |path: &Option<std::path::PathBuf>| {
        path.as_ref()
            .map(|path| path.to_string_lossy().into_owned())
    };
    let tls = &options.tls;
    let knob = |setting: &str| Some(NetworkOption::Knob(setting.into()));

    let named = [
        ("a knob setting", knob(VERSION_KNOB)),
        ("a knob setting", knob(GRV_BATCH_KNOB)),
        ("a knob setting", knob(REPLY_KNOB)),
        (
            "the TLS certificate",
            path(&tls.certificate_file).map(NetworkOption::TLSCertPath),
        ),
        (
            "the TLS key",
            path(&tls.key_file).map(NetworkOption::TLSKeyPath),
        ),
        (
            "the TLS CA file",
            path(&tls.ca_file).map(NetworkOption::TLSCaPath),
        ),
        (
            "the TLS verification rule",
            tls.verify_peers
                .clone()
                .map(|rule| NetworkOption::TLSVerifyPeers(rule.into_bytes())),
        ),
        (
            "the trace directory",
            path(&options.trace_dir).map(NetworkOption::TraceEnable),
        ),
        (
            "the external client directory",
            path(&options.external_client_dir).map(NetworkOption::ExternalClientDirectory),
        ),
    ];

    named
        .into_iter()
        .filter_map(|(what, option)| Some((what, option?)))
        .collect()
}

fn fatal(message: String) -> StoreError {
    StoreError::Fatal(message.into())
}
