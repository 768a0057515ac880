//! Reads whole revisions from the source, and notices a break in its history.

use crate::backup::encryption::Recipients;
use crate::backup::segment::{Cause, Header, hex};
use crate::client::watch::{RangeWatch, Step};
use crate::client::{is_compacted, kine};
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::upstream::Upstream;
use anyhow::{Result, bail};
use aws_lc_rs::hmac;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::timeout;

/// A batch takes no further revision at this size. One response of etcd can have 1,000 revisions.
const BATCH_BYTES: usize = 1 << 20;
/// How long the source may take to send the archive's last revision again.
const FIRST_EVENT_TIMEOUT: Duration = Duration::from_secs(60);

/// A watch that continues a timeline. It fails with a [`Cause`] if that is impossible.
pub(super) struct Changes {
    watch: RangeWatch,
    is_kine: bool,
    /// The last revision that was returned.
    revision: i64,
    /// Changes that have not been returned yet.
    received: VecDeque<KeyValue>,
}

impl Changes {
    /// Checks that the source has the last revision of the segment `last`, with the same changes.
    pub(super) async fn after(
        last: &Header,
        source: &mut Upstream<'_>,
        recipients: &Recipients,
    ) -> Result<Self> {
        let revision = last.revision;
        if source.revision().await? < revision {
            bail!(Cause::OtherHistory);
        }
        let watch =
            RangeWatch::open_unfragmented(&source.client, source.range.clone(), revision, false);
        let mut changes = Self {
            watch: watch.await?,
            is_kine: source.is_kine(),
            revision,
            received: VecDeque::new(),
        };
        // kine's watches do not report a compaction.
        let read = source.client.request(RangeRequest {
            key: kine::HEALTH_KEY,
            revision,
            ..RangeRequest::default()
        });
        match source.client.kv.range(read).await {
            Err(status) if is_compacted(&status) => bail!(Cause::Compacted),
            read => read?,
        };
        if last.fingerprint.is_some() {
            // An old etcd drops the deletions of the revision at which it compacts.
            let first = timeout(FIRST_EVENT_TIMEOUT, changes.receive()).await;
            first.map_err(|_| Cause::Compacted)??;
            let received = changes.received.make_contiguous();
            let known = received.partition_point(|kv| kv.mod_revision <= revision);
            if known == 0 {
                bail!(Cause::Compacted);
            }
            if fingerprint(recipients, &received[..known]) != last.fingerprint {
                bail!(Cause::OtherHistory);
            }
        }
        Ok(changes)
    }

    /// Returns the changes of one or more whole revisions.
    pub(super) async fn next(&mut self) -> Result<Vec<KeyValue>> {
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while batch.is_empty() {
            self.receive().await?;
            while bytes < BATCH_BYTES
                && let Some(revision) = self.whole_revision()
            {
                // An old etcd can skip changes during a compaction.
                if revision > self.revision + 1 && !self.is_kine {
                    bail!(Cause::Compacted);
                }
                let count = self
                    .received
                    .iter()
                    .take_while(|kv| kv.mod_revision == revision)
                    .count();
                let is_new = revision > self.revision;
                for kv in self.received.drain(..count).filter(|_| is_new) {
                    bytes += kv.key.len() + kv.value.len();
                    batch.push(kv);
                }
                self.revision = self.revision.max(revision);
            }
        }
        Ok(batch)
    }

    /// Returns the first received revision, unless more of its changes may follow.
    fn whole_revision(&self) -> Option<i64> {
        let (first, last) = (
            self.received.front()?.mod_revision,
            self.received.back()?.mod_revision,
        );
        (first != last || !self.watch.is_fragment).then_some(first)
    }

    /// Waits until a whole revision has been received.
    async fn receive(&mut self) -> Result<()> {
        while self.whole_revision().is_none() {
            match self.watch.next().await? {
                Step::Events(events) => {
                    let changes =
                        Vec::from_iter(events.into_iter().filter_map(|it| self.change(it)));
                    self.received.extend(changes);
                }
                Step::Reached(_) => {}
                Step::StartsAt(_) => bail!(Cause::Compacted),
            }
        }
        Ok(())
    }

    fn change(&self, event: Event) -> Option<KeyValue> {
        let (kind, mut kv) = (event.r#type(), event.kv?);
        if self.is_kine {
            kv.version = kine::least_version(&kv);
        }
        match kind {
            _ if self.is_kine && kv.key == kine::COMPACTION_KEY => None,
            EventType::Put => Some(kv),
            EventType::Delete => Some(KeyValue {
                key: kv.key,
                mod_revision: kv.mod_revision,
                ..KeyValue::default()
            }),
        }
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
