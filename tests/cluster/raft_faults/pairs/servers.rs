//! What the clients and the rules need to know about the servers, on Raft and on FoundationDB.

use super::rules::Rule;
use std::ops::Range;

/// Numbered servers, of which some have standing faults.
pub trait Servers {
    fn all(&self) -> Range<usize>;

    fn endpoint(&self, member: usize) -> String;

    /// Returns the path of a temporary file, which is on no member's disk.
    fn file(&self, name: &str) -> String;

    /// Returns what a member must do under the standing faults.
    fn rules_for(&self, member: usize) -> Vec<Rule>;

    /// Returns whether no fault stands.
    fn is_healthy(&self) -> bool;

    /// Returns whether the member runs, and a restart could not help it.
    fn is_sound(&self, member: usize) -> bool;

    /// Returns whether the member is certainly of no use to its cluster.
    fn cannot_count(&self, member: usize) -> bool;

    /// Returns whether the member has closed its client port, but waits before it exits.
    fn hangs_in_shutdown(&self, member: usize) -> bool;
}
