//! Detects corruption by comparing keyspace hashes across the members of a Raft cluster.
//!
//! All members apply the same batches in the same order, so their hashes match at the same revision
//! and compacted revision. A member with a different hash was corrupted by its disk or by a bug and
//! would keep returning wrong results. The CORRUPT alarm is raised for it, which blocks writes
//! until an operator replaces the member and disarms the alarm.
//!
//! The leader runs the check. It does not apply to a single server or to servers that share one
//! store.

use crate::error::Result;
use crate::mvcc::Instance;
pub use crate::mvcc::maintenance::hash::KvHash;
use futures_util::future::BoxFuture;
use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Maximum number of checks after one compaction while some members are missing from the result.
const ATTEMPTS_MAX: u32 = 5;
/// The member ID reported when the corrupt member cannot be identified.
const UNKNOWN_MEMBER: u64 = 0;

/// Fetches hashes from the other members.
pub trait PeerHashes: fmt::Debug + Send + Sync {
    /// Returns each other member's ID and its hash at `revision`, or `None` if it did not respond.
    fn ask(&self, revision: i64) -> BoxFuture<'_, Vec<(u64, Option<KvHash>)>>;
}

/// The configuration of the corruption check.
#[derive(Debug, Clone)]
pub struct CorruptionCheck {
    /// The members to compare with.
    pub others: Arc<dyn PeerHashes>,
    /// The interval of the periodic check.
    pub every: Option<Duration>,
    /// The interval of the check that runs only after a compaction.
    pub after_compactions: Option<Duration>,
}

/// The hashes of several members at the same revision and compacted revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Comparison {
    /// The ID and the hash of each member.
    hashes: Vec<(u64, u32)>,
    /// Whether every member is included.
    is_complete: bool,
}

impl Comparison {
    /// Combines the hash of member `id` with those of `others` that have the same revision and
    /// compacted revision.
    pub fn new(id: u64, own: KvHash, others: &[(u64, Option<KvHash>)]) -> Self {
        let is_comparable = |reported: &KvHash| {
            (reported.revision, reported.compacted) == (own.revision, own.compacted)
        };
        let comparable = others
            .iter()
            .filter_map(|(id, reported)| Some((*id, reported.filter(is_comparable)?.hash)));
        let hashes: Vec<_> = [(id, own.hash)].into_iter().chain(comparable).collect();
        Self {
            is_complete: hashes.len() == others.len() + 1,
            hashes,
        }
    }

    /// Returns whether all hashes are equal.
    pub fn all_equal(&self) -> bool {
        self.hashes
            .iter()
            .all(|(_, hash)| *hash == self.hashes[0].1)
    }

    /// Returns the members that differ from the majority, or `UNKNOWN_MEMBER` if there is no
    /// majority.
    pub fn outliers(&self) -> Vec<u64> {
        let mut counts = HashMap::<u32, usize>::new();
        for (_, hash) in &self.hashes {
            *counts.entry(*hash).or_default() += 1;
        }
        let majority = counts
            .iter()
            .find(|(_, count)| *count * 2 > self.hashes.len());
        match majority {
            Some((majority, _)) => {
                let outliers = self.hashes.iter().filter(|(_, hash)| hash != majority);
                outliers.map(|(id, _)| *id).collect()
            }
            None => vec![UNKNOWN_MEMBER],
        }
    }
}

/// Which members took part in a check. A member is left out if it does not respond, or reports a
/// hash for another revision or compacted revision.
enum Participation {
    AllMembers,
    SomeMissing,
}

/// Runs the check while this server is the leader, and raises the CORRUPT alarm on a mismatch.
pub async fn check_forever(instance: Instance, check: CorruptionCheck) {
    let intervals = [check.every, check.after_compactions];
    let Some(pause) = intervals.into_iter().flatten().min() else {
        return;
    };

    let mut checked_at = Instant::now();
    let mut checked_compaction = instance.state().compacted;
    let mut attempts = 0;
    loop {
        tokio::time::sleep(pause).await;
        let state = instance.state();
        let is_period_over = check
            .every
            .is_some_and(|every| checked_at.elapsed() >= every);
        let was_compacted =
            check.after_compactions.is_some() && state.compacted != checked_compaction;
        let is_due = is_period_over || was_compacted;
        if state.corrupt || !instance.leadership().borrow().leads() || !is_due {
            continue;
        }

        checked_at = Instant::now();
        attempts = if was_compacted { attempts + 1 } else { 0 };
        let outcome = compare_and_raise(&instance, &*check.others).await;
        if let Err(error) = &outcome {
            tracing::warn!(%error, "failed to run the corruption check");
        }

        // A member may be down or lagging, so the check after a compaction is retried until every
        // member has taken part, or the attempts are used up.
        if matches!(outcome, Ok(Participation::AllMembers)) || attempts >= ATTEMPTS_MAX {
            checked_compaction = state.compacted;
            attempts = 0;
        }
    }
}

/// Compares hashes, and raises the alarm for each member that differs twice in a row. Returns which
/// members took part in the first comparison.
async fn compare_and_raise(instance: &Instance, others: &dyn PeerHashes) -> Result<Participation> {
    let first = instance.compare(others).await?;
    let participation = if first.is_complete {
        Participation::AllMembers
    } else {
        Participation::SomeMissing
    };
    let outliers = first.outliers();
    tracing::debug!(
        members = first.hashes.len(),
        odd = outliers.len(),
        "compared member hashes"
    );
    if outliers.is_empty() {
        return Ok(participation);
    }

    tracing::warn!(hashes = ?first.hashes, "member hashes differ; checking again");
    // Real corruption persists, so confirm it with a second comparison.
    let confirmed_outliers = instance.compare(others).await?.outliers();
    for id in outliers
        .into_iter()
        .filter(|id| confirmed_outliers.contains(id))
    {
        tracing::error!(
            member = format!("{id:x}"),
            "a member's keyspace is corrupt; raising the CORRUPT alarm, which blocks writes"
        );
        instance.raise_corrupt(id).await?;
    }
    Ok(participation)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::Options;
    use crate::pb::etcdserverpb::{CompactionRequest, PutRequest};
    use crate::store::{Store, memory::Memory};
    use futures_util::FutureExt;
    use std::sync::atomic::{AtomicUsize, Ordering};

    /// Two peers, one with a matching hash and one without. Neither responds to the first request.
    struct Late {
        instance: Instance,
        asked: AtomicUsize,
    }

    impl fmt::Debug for Late {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("Late")
        }
    }

    impl PeerHashes for Late {
        fn ask(&self, revision: i64) -> BoxFuture<'_, Vec<(u64, Option<KvHash>)>> {
            async move {
                if self.asked.fetch_add(1, Ordering::Relaxed) == 0 {
                    return vec![(2, None), (3, None)];
                }
                let good = self.instance.compute_hash(revision).await.unwrap();
                let hash = good.hash ^ 1;
                vec![(2, Some(good)), (3, Some(KvHash { hash, ..good }))]
            }
            .boxed()
        }
    }

    #[tokio::test]
    async fn check_after_compaction_retries_until_all_members_respond() {
        let store = Store::Memory(Memory::new());
        let opened = Instance::open(store, "test", Options::default()).await;
        let instance = opened.unwrap();
        let check = CorruptionCheck {
            others: Arc::new(Late {
                instance: instance.clone(),
                asked: AtomicUsize::new(0),
            }),
            every: None,
            after_compactions: Some(Duration::from_millis(1)),
        };
        let checking = crate::runtime::task::spawn(check_forever(instance.clone(), check));
        for _ in 0..2 {
            let put = PutRequest {
                key: "key".into(),
                ..PutRequest::default()
            };
            instance.put(put).await.unwrap();
        }
        let compaction = CompactionRequest {
            revision: 2,
            physical: true,
        };
        instance.compact(compaction).await.unwrap();
        let raised = async {
            loop {
                let raised = instance.raised().await.unwrap();
                if !raised.is_empty() {
                    return raised;
                }
                tokio::task::yield_now().await;
            }
        };
        let raised = tokio::time::timeout(Duration::from_secs(20), raised).await;
        assert_eq!(raised.unwrap()[0].member_id, 3);
        checking.abort();
        instance.close().await;
    }

    fn kv_hash(hash: u32) -> KvHash {
        KvHash {
            revision: 7,
            compacted: 3,
            hash,
        }
    }

    #[test]
    fn member_that_differs_from_the_majority_is_reported() {
        let compare = |others: &[(u64, KvHash)]| {
            let others: Vec<_> = others
                .iter()
                .map(|(id, reported)| (*id, Some(*reported)))
                .collect();
            Comparison::new(1, kv_hash(5), &others)
        };
        let compared = |others: &[(u64, KvHash)]| compare(others).outliers();
        assert!(compare(&[(2, kv_hash(6))]).is_complete);
        assert!(!Comparison::new(1, kv_hash(5), &[(2, None)]).is_complete);
        assert!(compared(&[]).is_empty());
        assert!(compared(&[(2, kv_hash(5)), (3, kv_hash(5))]).is_empty());
        assert_eq!(compared(&[(2, kv_hash(5)), (3, kv_hash(6))]), [3]);
        assert_eq!(compared(&[(2, kv_hash(6)), (3, kv_hash(6))]), [1]);
        assert_eq!(compared(&[(2, kv_hash(6))]), [UNKNOWN_MEMBER]);
        assert_eq!(
            compared(&[(2, kv_hash(6)), (3, kv_hash(8))]),
            [UNKNOWN_MEMBER]
        );
        // Hashes at another revision or compacted revision are ignored.
        let elsewhere = [
            KvHash {
                revision: 6,
                ..kv_hash(6)
            },
            KvHash {
                compacted: 4,
                ..kv_hash(6)
            },
        ];
        for other in elsewhere {
            assert!(compared(&[(2, other)]).is_empty(), "{other:?}");
            assert!(!compare(&[(2, other)]).is_complete, "{other:?}");
        }
    }
}
