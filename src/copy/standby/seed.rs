//! Makes the first copy of the source, before any server opens the keyspace.

use super::problem::is_outage;
use super::{Options, coverage, describe};
use crate::client::ServerKind;
use crate::copy::upstream::{SourceError, Upstream};
use crate::error::retry::Backoff;
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::mvcc::keyspace::{Layout, clock, identity};
use crate::mvcc::snapshot::{Bump, Mirror, has_copy, restore_with_progress};
use crate::store::{Consistency, Store, StoreError};
use anyhow::{Result, anyhow, ensure};
use std::collections::HashSet;
use std::path::Path;
use std::time::Duration;
use tokio::time::sleep;

/// The pause between two checks of the progress of another server.
const PAUSE: Duration = Duration::from_millis(250);
/// A server that makes the copy writes at least once within this many pauses, which is 10 seconds.
const OTHER_WRITER_PAUSES: usize = 40;
/// The number of different reasons for waiting that are logged.
const REASONS_MAX: usize = 100;

/// Waits until the keyspace `name` exists, which the Raft leader copies from the source. On
/// FoundationDB, the first server that writes makes the copy.
pub(crate) async fn seed(
    options: &Options,
    store: &Store,
    name: &str,
    temp_dir: &Path,
) -> Result<()> {
    let source = options.dialer.endpoints();
    let mut logged = HashSet::new();
    let mut backoff = Backoff::for_standby();
    loop {
        let attempt = async {
            let is_ready = match is_ready(store, name).await {
                // Opening the keyspace repairs or reports the corruption.
                Err(Error::Store(StoreError::Unreadable(_))) => true,
                is_ready => is_ready?,
            };
            if !is_ready && may_make_copy(store) {
                return copy(options, store, name, temp_dir).await.map(|()| true);
            }
            Ok(is_ready)
        };

        let reason = match attempt.await.map_err(SourceError::from) {
            Ok(true) => return Ok(()),
            Ok(false) => "the leader is copying the source".to_owned(),
            Err(error) if is_outage(&error) || wait_for_other_writer(store, name, &error).await => {
                describe(&error).to_string()
            }
            Err(error) => return Err(anyhow!(describe(&error).context("cannot copy the source"))),
        };

        if logged.len() < REASONS_MAX && logged.insert(reason.clone()) {
            tracing::warn!(reason, ?source, "waiting for the standby's keyspace");
        }
        backoff.pause().await;
    }
}

/// Returns whether this server may make the copy. In a Raft cluster, only the leader does.
fn may_make_copy(store: &Store) -> bool {
    store
        .member()
        .is_none_or(|raft| raft.leadership().borrow().leads())
}

/// Returns whether the keyspace is a standby or has been opened before.
async fn is_ready(store: &Store, name: &str) -> Result<bool, Error> {
    let Some(layout) = store.find_instance(name).await?.map(Layout::new) else {
        return Ok(false);
    };

    let view = store.view(Consistency::Linearizable).await?;
    let format = view.get(&layout.meta(identity::META_FORMAT)).await?;
    Ok(match format.map(identity::number).transpose()? {
        // No copy has been begun, or its restore has not finished.
        None | Some(identity::UNFINISHED) => false,
        // The snapshot has been restored. Storing the standby record is the last step.
        Some(identity::RESTORED) => StandbyRecord::load(&view, &layout).await?.is_some(),
        Some(_) => true,
    })
}

/// Restores a snapshot of the source, unless a migration or a restore has left a copy.
async fn copy(options: &Options, store: &Store, name: &str, temp_dir: &Path) -> Result<()> {
    let mut source = Upstream::connect(&options.dialer).await?;
    coverage::check(options, &mut source).await?;

    let record = if has_copy(store, name).await? {
        // The age of an existing copy is unknown.
        StandbyRecord::new(source.cluster, 0)
    } else {
        let downloaded = download(&mut source, store, name, temp_dir).await;
        if downloaded.is_err() && store.is_remote_full() {
            // This deletes the partial copy, which makes the other instances reject puts.
            has_copy(store, name).await?;
        }
        downloaded?
    };

    let layout = Layout::new(store.instance_prefix(name).await.map_err(Error::from)?);
    let mirror = Mirror::open(store, &layout, source.cluster).await?;
    Ok(mirror.make_standby(record).await?)
}

/// Restores a snapshot of the source as the instance `name`, and returns its standby record.
pub(super) async fn download(
    source: &mut Upstream<'_>,
    store: &Store,
    name: &str,
    temp_dir: &Path,
) -> Result<StandbyRecord> {
    ensure!(
        source.auth_state().await?.is_some() || source.is_known_as(ServerKind::Kine),
        "a standby needs etcd 3.5 or later: upgrade the source, or use `kvtool migrate`"
    );

    tracing::info!(source = source.client.url(), "downloading the keyspace");
    let mut record = StandbyRecord::new(source.cluster, clock::now_ms());
    let source_record = source.client.standby_record().await?;
    record.source_fence = source_record.map_or(0, |source_record| source_record.fence);
    source.check_log().await?;
    record.raft_index = source.seen.raft_index;
    record.raft_revision = source.seen.revision;

    let (database, bytes) = source.snapshot(temp_dir).await?;
    tracing::info!(bytes, "restoring the keyspace");
    let bump = Bump::default();
    restore_with_progress(store, name, database, bump, |database| database, |_, _| {}).await?;
    Ok(record)
}

/// Returns whether `error` comes from another server that is making the copy at the same time.
///
/// On a shared store, several servers may begin the copy, and all but one get a fatal error. That
/// error can also have a permanent cause. To tell the two apart, this waits for up to 10 seconds to
/// see whether anything writes to the keyspace.
async fn wait_for_other_writer(store: &Store, name: &str, error: &SourceError) -> bool {
    let is_refusal = matches!(
        error.root(),
        SourceError::Local(Error::Store(StoreError::Fatal(_)))
    );
    let read_state_record = async || {
        let layout = Layout::new(store.find_instance(name).await.ok()??);
        let read = store
            .view_and_get(&layout.state(), Consistency::Linearizable)
            .await;
        let (_, state_record) = read.ok()?;
        state_record
    };
    if !is_refusal || !store.is_shared() {
        return false;
    }

    // If another server is making the copy, the state record soon changes or the copy is finished.
    let before = read_state_record().await;
    for _ in 0..OTHER_WRITER_PAUSES {
        sleep(PAUSE).await;
        if read_state_record().await != before || is_ready(store, name).await == Ok(true) {
            return true;
        }
    }
    false
}

pub(super) fn has_own_data() -> UsageError {
    UsageError::new(
        "--follow needs a new keyspace, but a server has run on this one without that flag, and \
         --follow does not reach a standby of it that has been promoted: start all members with \
         --follow and new, empty data directories, or with another --instance",
    )
}

pub(super) fn may_be_superseded(cause: &SourceError) -> UsageError {
    UsageError::new(format!(
        "--follow needs a new keyspace or must name a promoted standby of this one, which cannot \
         be checked: {}",
        describe(cause)
    ))
}

pub(super) fn needs_source() -> UsageError {
    UsageError::new(
        "this keyspace is a standby: start the server with --follow, even if the source is lost, \
         and run `kvtool promote <connection flags>` to make it writable",
    )
}
