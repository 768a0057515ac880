//! Compares the copy with its source.

use crate::cli::commands::waiting::waiting;
use crate::client::{is_compacted, is_unsupported};
use crate::copy::upstream::snapshot::corrupt;
use crate::copy::upstream::verify::first_difference;
use crate::copy::upstream::{Result, Upstream};
use crate::mvcc::snapshot::Mirror;
use crate::pb::etcdserverpb::HashKvRequest;
use serde::Serialize;

/// What was found to be equal on both sides.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Comparison {
    /// etcd's hash of the keys and their history.
    Hashes,
    /// Every live key.
    Keys,
}

/// Compares the hashes or, if the source has no comparable hash, the keys. Fails if they differ.
/// Returns `None` if the source has compacted the copy's revision.
pub async fn compare(source: &Upstream<'_>, mirror: &Mirror<'_>) -> Result<Option<Comparison>> {
    let what = "comparing hashes".to_owned();
    let hashes = waiting(what, &source.client, hashes_match(source, mirror));
    let difference = match hashes.await? {
        Some(true) => return Ok(Some(Comparison::Hashes)),
        Some(false) => "the hashes do not match".to_owned(),
        None => match first_difference(source, mirror, mirror.revision()).await {
            Ok(None) => return Ok(Some(Comparison::Keys)),
            Ok(Some(difference)) => difference,
            Err(error) if error.status().is_some_and(is_compacted) => return Ok(None),
            Err(error) => return Err(error),
        },
    };

    let message = format!(
        "the copy differs from its server ({difference}): start again with a new, empty target"
    );
    Err(corrupt(&message).into())
}

/// Returns whether the hashes match, or `None` if the source has no comparable hash. A source that
/// has compacted the copy's revision caches at most one older hash.
async fn hashes_match(source: &Upstream<'_>, mirror: &Mirror<'_>) -> Result<Option<bool>> {
    if !mirror.has_sources_hash().await? {
        return Ok(None);
    }

    let revision = mirror.revision();
    let mut maintenance = source.client.maintenance.clone();
    // Set no timeout, because the server reads all its data.
    let request = maintenance.hash_kv(HashKvRequest { revision });
    // Both sides hash at the same time, because their compacted revisions are usually equal.
    let (response, own_hash) = tokio::join!(request, mirror.hash(mirror.compacted()));
    let response = match response {
        Ok(response) => response.into_inner(),
        Err(status) if is_compacted(&status) || is_unsupported(&status) => return Ok(None),
        Err(status) => return Err(status.into()),
    };

    if response.compact_revision < mirror.compacted() {
        return Ok(None);
    }
    let hash = if response.compact_revision == mirror.compacted() {
        own_hash?
    } else {
        mirror.hash(response.compact_revision).await?
    };
    Ok(Some(hash == response.hash))
}
