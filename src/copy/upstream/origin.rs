//! The generation of a source, as an archive records it.

#[cfg(feature = "backup")]
use crate::store::raft::{Generation, Summary};
use serde::{Deserialize, Serialize};

/// The generation and the site of a source. An archive of an earlier release records none, and
/// neither does one of a source that is not a Raft member of kvtool.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Origin {
    pub(crate) generation: u64,
    pub(crate) ancestors: Vec<u64>,
    /// A hash of the first server's peer URLs, or 0 for a source without `--cluster-size`.
    pub(crate) site: u64,
}

#[cfg(feature = "backup")]
impl Origin {
    pub(crate) fn of(summary: &Summary) -> Self {
        Self {
            generation: summary.generation.id,
            ancestors: summary.generation.ancestors.clone(),
            site: summary.site,
        }
    }

    /// Returns the origin of an archive that records none.
    pub(crate) fn of_cluster(cluster: u64) -> Self {
        Self {
            generation: cluster,
            ..Self::default()
        }
    }

    /// Returns the generation that a restore starts. It inherits the archive only if it replaces the
    /// source, which means that it has the latest state and the same `site`.
    pub(crate) fn restored(&self, now_ms: i64, site: u64, is_latest: bool) -> Generation {
        let parent = Generation {
            ancestors: self.ancestors.clone(),
            ..Generation::first(self.generation, 0)
        };
        let may_be_same_site = self.site == 0 || self.site == site;
        let is_heir = is_latest && may_be_same_site;
        parent.restored(rand::random(), now_ms, is_heir)
    }
}
