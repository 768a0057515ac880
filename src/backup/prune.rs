//! Deletes what no restore of a recent time needs.

use super::archive::{BASES, INDEX, LOG, number_of};
use super::catalog::Catalog;
use super::segment::Base;
use super::{Archive, ArchiveError, Time, base, location};
use crate::output::progress;
use anyhow::{Context, Result};
use futures_util::future::ready;
use futures_util::{StreamExt, TryStreamExt, stream};
use serde::Serialize;
use std::path::Path;
use std::time::Duration;

#[derive(Debug, Serialize)]
pub(crate) struct Pruned {
    pub(crate) objects: u64,
    pub(crate) bytes: u64,
    /// The earliest state that remains.
    pub(crate) first_revision: i64,
    pub(crate) first_time: Time,
}

/// Deletes the objects that no restore of the last `keep` needs. The latest state always remains.
pub(crate) async fn prune(archive: &Archive, keep: Duration, is_dry_run: bool) -> Result<Pruned> {
    let first = first_kept(archive, keep).await?;
    let mut pruned = Pruned {
        objects: 0,
        bytes: 0,
        first_revision: first.revision,
        first_time: first.time,
    };
    // The index goes first, so that an interrupted run leaves no base that lacks its segments.
    for folder in [INDEX, BASES, LOG] {
        let objects = archive.list(folder, 0);
        let old = objects.try_filter(|(number, _)| ready(*number < first.first_segment));
        let old = old.map_ok(|(_, object)| (object.location, object.size));
        let mut old: Vec<_> = old.try_collect().await?;
        pruned.objects += old.len() as u64;
        pruned.bytes += old.iter().map(|(_, bytes)| bytes).sum::<u64>();
        if is_dry_run {
            continue;
        }
        // A backup that has fallen behind must find its last segment gone before the next one is.
        old.sort_unstable();
        let bar = progress::counted("deleting", "objects");
        bar.set_length(old.len() as u64);
        let paths = stream::iter(old).map(|(path, _)| Ok(path));
        let mut deletions = archive.store.delete_stream(paths.boxed());
        while let Some(deleted) = deletions.next().await {
            match deleted {
                Ok(_) | Err(object_store::Error::NotFound { .. }) => bar.inc(1),
                Err(error) => return Err(ArchiveError::from(error).into()),
            }
        }
        if let Some(directory) = location::directory(&archive.url) {
            remove_partial_files(directory, folder, first.first_segment)?;
        }
    }
    Ok(pruned)
}

/// Returns the oldest base that must stay, and verifies it if older ones are to be deleted.
async fn first_kept(archive: &Archive, keep: Duration) -> Result<Base> {
    let catalog = Catalog::read_existing(archive).await?;
    // The last state of a timeline stays the best one for the times in the gap after it.
    let bases = Vec::from_iter(catalog.periods.iter().flat_map(|period| &period.bases));
    let older = bases
        .iter()
        .take_while(|base| base.time.age() >= keep)
        .count();
    let first = bases[older.saturating_sub(1)].clone();
    let refusal = "nothing was deleted, because the oldest base to keep cannot be verified";
    match catalog.problems.into_iter().next() {
        // The unreadable segment may announce an older base that the kept time needs.
        Some(problem) if older == 0 => return Err(problem).context(refusal),
        _ if older <= 1 => return Ok(first),
        _ => {}
    }
    let archive = archive.clone();
    let check = move || base::check(&archive, &first).map(|()| first);
    tokio::task::spawn_blocking(check).await?.context(refusal)
}

/// Removes the files `NAME#N` that a killed backup has left. Listings of the store omit them.
fn remove_partial_files(directory: &Path, folder: &str, first_kept: u64) -> std::io::Result<()> {
    for entry in directory.join(folder).read_dir()? {
        let file = format!("{folder}/{}", entry?.file_name().display());
        let number = file
            .split_once('#')
            .and_then(|(object, _)| number_of(folder, object));
        if number.is_some_and(|number| number < first_kept) {
            std::fs::remove_file(directory.join(file))?;
        }
    }
    Ok(())
}
