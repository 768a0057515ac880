//! Raises the limit of open files, and derives the connection limit from it.

use super::settings::{Backend, Settings};
use crate::api::raft::PEER_CONNECTIONS_MAX;
use crate::store::local::OPEN_FILES_MAX;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// File descriptors reserved for internal use, as in etcd, in addition to those for store tables
/// and peers.
pub(crate) const RESERVED_DESCRIPTORS: usize = 150;

/// Raises the open file limit to the hard limit and returns it. `None` means unlimited.
pub(crate) fn raise_file_limit() -> Option<u64> {
    let limit = getrlimit(Resource::Nofile);
    let raised = Rlimit {
        current: limit.maximum,
        maximum: limit.maximum,
    };
    match setrlimit(Resource::Nofile, raised) {
        Ok(()) => limit.maximum,
        Err(_) => limit.current,
    }
}

/// Raises the open file limit and returns the maximum number of client connections.
pub(crate) fn raise_connection_limit(settings: &Settings) -> usize {
    let current = raise_file_limit();
    let tables = match settings.home {
        Backend::Raft(_) | Backend::Local(_) => OPEN_FILES_MAX,
        Backend::Memory if settings.group.is_some() => OPEN_FILES_MAX,
        Backend::Fdb(_) | Backend::Memory => 0,
    };
    let members = match &settings.group {
        Some(cluster) if !cluster.listen.is_empty() => PEER_CONNECTIONS_MAX,
        _ => 0,
    };
    let files = current.and_then(|files| usize::try_from(files).ok());
    files.map_or(usize::MAX, |files| left_for_clients(files, tables, members))
}

/// Returns how many descriptors remain for clients after reserving some for store tables and peers.
pub(crate) fn left_for_clients(files: usize, tables: usize, members: usize) -> usize {
    let left = files.saturating_sub(RESERVED_DESCRIPTORS + tables.min(files / 4));
    // With a low limit, clients still get half, because peers rarely use their whole share.
    (left - members.min(left / 2)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A store fails if it runs out of file descriptors.
    #[test]
    fn clients_leave_descriptors_for_tables_and_members() {
        let left = |files| left_for_clients(files, OPEN_FILES_MAX, PEER_CONNECTIONS_MAX);
        let kept = RESERVED_DESCRIPTORS + OPEN_FILES_MAX + PEER_CONNECTIONS_MAX;
        for files in [4096, 1 << 20] {
            assert_eq!(left(files), files - kept);
        }
        assert!(left(1024) > 256);
        assert_eq!(left(0), 1);
    }
}
