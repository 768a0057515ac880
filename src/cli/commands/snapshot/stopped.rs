//! Saves a snapshot of a stopped server's data directory.

use crate::api::version::EtcdVersion;
use crate::error::{Error, UsageError};
use crate::memory::Reservation;
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::mvcc::reader::KeyspaceReader;
use crate::mvcc::snapshot::{Part, SnapshotMeta, UNSENT_PARTS_MAX, send};
use crate::output::progress;
use crate::server::settings::{Backend, Layers};
use crate::server::takeover::{check_beside, store_in};
use crate::source::store::Stored;
use crate::store::disk::check_fit;
use crate::store::local::ETCD_DATABASE;
use crate::store::raft::Raft;
use crate::store::raft::directory::marker;
use crate::store::raft::directory::offline::is_sole_voter;
use anyhow::{Context, Result, ensure};
use aws_lc_rs::digest;
use rustix::fs::fstatvfs;
use std::fs::File;
use std::io::Write;
use std::path::Path;
use tokio::sync::mpsc;

const MAY_BE_BEHIND: &str = "the snapshot may lack the latest writes, because it has only what this \
    member knew to be committed: another member or a backup may have newer data";

const SAVE_ETCD: &str = "start that etcd, and save the snapshot with --endpoints. After a crash, \
    its latest writes are only in its WAL, so a copy of its database would lose them";

/// Writes a snapshot of an instance in `data_dir` to `file`. If it may lack acknowledged
/// writes, this prints and returns a warning.
pub(super) async fn save(
    data_dir: &Path,
    instance: Option<&str>,
    file: File,
) -> Result<Option<String>> {
    let store_dir = store_in(data_dir);
    ensure!(
        store_dir.is_some() || !data_dir.join(ETCD_DATABASE).is_file(),
        UsageError::new(format!(
            "{} belongs to etcd: {SAVE_ETCD}. If etcd cannot start, give its {ETCD_DATABASE} in \
             place to `kvtool snapshot restore --skip-hash-check`, which checks the WAL",
            data_dir.display()
        ))
    );

    let store_dir = store_dir.unwrap_or_else(|| data_dir.to_owned());
    // When kvtool takes over from etcd, its store lies beside etcd's files. If etcd has run there
    // again since, kvtool's data may be outdated. The command does not guess which side is wanted:
    // it saves kvtool's only if --data-dir names the store's own directory.
    let may_be_abandoned = check_beside(&store_dir).is_err();
    ensure!(
        !may_be_abandoned || store_dir == data_dir,
        UsageError::new(format!(
            "etcd's files in {} may be newer than kvtool's. To save kvtool's data, give {} as \
             --data-dir. To save etcd's, {SAVE_ETCD}",
            data_dir.display(),
            store_dir.display()
        ))
    );

    let (stored, temporary_copy) =
        Stored::open(&Backend::Raft(store_dir.clone()), instance).await?;
    let KeyspaceReader { store, layout } = &stored.reader;
    let (view, state) = stored.reader.view().await?;
    let standby = StandbyRecord::load(&view, layout).await?;

    // On a server with tenants, the default instance may never have been written, and so be at
    // revision 1. Saving it without being asked would give a backup that has none of the data.
    let has_others = store.instances().await.map_err(Error::from)?.len() > 1;
    ensure!(
        instance.is_some() || !has_others || state.revision > 1,
        UsageError::new("the server's own instance is empty: choose another one with --instance")
    );

    // The stopped server's flags are unknown, so this is the default of --etcd-version.
    let version: EtcdVersion = Layers::of(|_| None).get("etcd-version").text.parse()?;
    // The index, the term and the member ID are placeholders, because a restore replaces them.
    let meta = SnapshotMeta {
        version: version.cluster().storage().to_string(),
        index: 1,
        term: 1,
        member_id: 1,
    };

    let (parts, unwritten) = mpsc::channel(UNSENT_PARTS_MAX);
    let write_task = crate::runtime::task::spawn_blocking(move || write(unwritten, file));
    let sent = send(
        store,
        layout,
        view,
        &meta,
        &parts,
        Reservation::up_to(usize::MAX),
    )
    .await;
    // Closing the channel ends the writer. Its error comes first, because a writer that has failed
    // also makes the sender fail.
    drop(parts);
    write_task.await?.context("cannot write the snapshot")?;
    sent.map_err(|error| stored.explain(error.into()))?;

    let has_peers = Raft::is_member(&store_dir)
        && !temporary_copy
            .as_ref()
            .is_some_and(|copy| is_sole_voter(&copy.path()));
    let is_standby = standby.is_some_and(|record| !record.is_promoted());
    // In each of these cases, another server may have acknowledged writes that this directory
    // lacks. A CORRUPT alarm is among them because a switch to a standby fences the source with
    // one.
    let may_be_behind = has_peers
        || is_standby
        || state.corrupt
        || may_be_abandoned
        || marker::is_rolled_back(&store_dir)
        || marker::is_forked(&store_dir);
    if !may_be_behind {
        return Ok(None);
    }

    progress::warn(MAY_BE_BEHIND);
    Ok(Some(MAY_BE_BEHIND.to_owned()))
}

/// Writes the parts and their hash. This blocks.
fn write(mut parts: mpsc::Receiver<Result<Part, Error>>, mut file: File) -> Result<()> {
    let bar = progress::sized("saving");
    let mut hash = digest::Context::new(&digest::SHA256);
    while let Some(Part {
        bytes,
        remaining_bytes,
    }) = parts.blocking_recv().transpose()?
    {
        check_fit(&fstatvfs(&file)?, remaining_bytes)?;
        hash.update(&bytes);
        file.write_all(&bytes)?;

        let done = bar.position() + bytes.len() as u64;
        progress::advance(&bar, done, done + remaining_bytes);
    }

    file.write_all(hash.finish().as_ref())?;
    Ok(file.sync_all()?)
}
