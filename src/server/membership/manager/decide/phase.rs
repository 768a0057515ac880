//! The life cycle of a server's member.

use crate::store::raft::quorum;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(in crate::server) enum Phase {
    /// No member runs. The server looks for its cluster, or reviews its stopped member.
    #[default]
    Starting,
    /// The server has started a cluster by itself, whose first member does not run yet.
    Bootstrapped,
    /// That member runs, and waits for the other servers to join.
    Forming,
    Running,
    /// The member runs, but the server may exit.
    Spared,
    /// The member must stop, so that the server can decide what becomes of it.
    Stopping,
    /// The member has stopped, and the server starts again.
    Restarting,
    Exiting,
}

#[derive(Debug, Clone, Copy)]
pub(in crate::server) enum Event {
    /// The server starts again, or has carried out `force-new-cluster`.
    Reset,
    Bootstrapped,
    Started,
    Ready,
    Spared,
    MustStop,
    /// The member has stopped, because it was removed, has forked or is outdated.
    Excluded,
    /// The member has stopped for any other reason.
    Stopped,
}

impl Phase {
    /// An event that does not apply, such as a late one from a stopped member, changes nothing.
    pub(in crate::server) fn after(self, event: Event) -> Self {
        match (self, event) {
            (Self::Restarting | Self::Bootstrapped, Event::Reset) => Self::Starting,
            (Self::Starting, Event::Bootstrapped) => Self::Bootstrapped,
            (Self::Bootstrapped, Event::Started) => Self::Forming,
            (Self::Starting, Event::Started) | (Self::Forming, Event::Ready) => Self::Running,
            (Self::Forming | Self::Running, Event::Spared) => Self::Spared,
            (Self::Forming | Self::Running, Event::MustStop) => Self::Stopping,
            (Self::Stopping, Event::Stopped) | (_, Event::Excluded) => Self::Restarting,
            (_, Event::Stopped) => Self::Exiting,
            _ => self,
        }
    }

    /// Returns whether a member runs that the cluster may not be able to spare.
    pub(in crate::server) fn is_needed(self) -> bool {
        matches!(self, Self::Forming | Self::Running | Self::Stopping)
    }

    /// Returns how many members must vote before the server serves clients.
    pub(in crate::server) fn voters_needed(self, size: usize) -> usize {
        quorum(if self == Self::Forming { size } else { 1 })
    }
}
