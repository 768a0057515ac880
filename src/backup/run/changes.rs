//! Continues a timeline with the source's changes, and notices a break in its history.

use crate::backup::encryption::Recipients;
use crate::backup::segment::{Cause, Header, hex};
use crate::client::kine;
use crate::mvcc::keyspace::AuthState;
use crate::pb::mvccpb::KeyValue;
use crate::upstream::Upstream;
use crate::upstream::changes::{self, HistoryGone};
use crate::upstream::continuity::Mismatch;
use anyhow::{Result, bail};
use aws_lc_rs::hmac;
use std::time::Duration;
use tokio::time::timeout;

/// How long the source may take to send the archive's last revision again.
const FIRST_EVENT_TIMEOUT: Duration = Duration::from_secs(60);

/// A watch that continues a timeline. It fails with a [`Cause`] if that is impossible.
pub(super) struct Changes {
    watch: changes::Changes,
    is_kine: bool,
}

impl Changes {
    /// Checks that the source has the last revision of the segment `last`, with the same changes.
    pub(super) async fn after(
        last: &Header,
        source: &mut Upstream<'_>,
        recipients: &Recipients,
    ) -> Result<Self> {
        let (enabled, revision) = last.auth;
        let auth = AuthState { enabled, revision };
        let watch = changes::Changes::after(source, last.revision, auth, 0).await;
        let mut watch = watch.map_err(as_cause)?;
        if last.fingerprint.is_some() {
            // An old etcd drops the deletions of the revision at which it compacts.
            let known = timeout(FIRST_EVENT_TIMEOUT, watch.repeated()).await;
            let known = known.map_err(|_| Cause::Compacted)?.map_err(as_cause)?;
            if known.is_empty() {
                bail!(Cause::Compacted);
            }
            if fingerprint(recipients, &known) != last.fingerprint {
                bail!(Cause::OtherHistory);
            }
        }
        let is_kine = source.is_kine();
        Ok(Self { watch, is_kine })
    }

    /// Returns the changes of one or more whole revisions.
    pub(super) async fn next(&mut self) -> Result<Vec<KeyValue>> {
        let mut batch = Vec::new();
        while batch.is_empty() {
            batch = self.watch.next().await.map_err(as_cause)?;
            batch.retain(|kv| !self.is_kine || kv.key != kine::COMPACTION_KEY);
        }
        Ok(batch)
    }
}

/// Replaces an error that ends the timeline with its [`Cause`].
pub(super) fn as_cause(error: anyhow::Error) -> anyhow::Error {
    match Mismatch::of(&error) {
        Some(Mismatch::Cluster) => Cause::OtherCluster.into(),
        Some(_) => Cause::OtherHistory.into(),
        None if error.is::<HistoryGone>() => Cause::Compacted.into(),
        None => error,
    }
}

/// Returns a hash of the changes of the last revision in `changes`.
pub(super) fn fingerprint(recipients: &Recipients, changes: &[KeyValue]) -> Option<String> {
    let mut hash = hmac::Context::with_key(&recipients.fingerprint_key);
    for kv in changes
        .chunk_by(|a, b| a.mod_revision == b.mod_revision)
        .next_back()?
    {
        for number in [
            kv.create_revision,
            kv.key.len() as i64,
            kv.value.len() as i64,
        ] {
            hash.update(&number.to_be_bytes());
        }
        hash.update(&kv.key);
        hash.update(&kv.value);
    }
    Some(hex(hash.sign()))
}
