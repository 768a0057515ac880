//! Raises the limit of open files, and derives the connection limit from it.

use crate::peer::raft::PEER_CONNECTIONS_MAX;
use crate::server::settings::{Backend, Settings};
use crate::store::local::Descriptors;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The most file descriptors that are reserved for general use, as in etcd. The store and the peers
/// have further ones.
const RESERVED_DESCRIPTORS: usize = 150;

/// The limit to ask for if there is no hard limit. macOS may reject more than its `OPEN_MAX`.
const OPEN_MAX: u64 = 10_240;

/// Raises the open file limit to the hard limit and returns it. `None` means unlimited.
pub(crate) fn raise_file_limit() -> Option<u64> {
    let limit = getrlimit(Resource::Nofile);
    let raised = Rlimit {
        current: limit
            .maximum
            .or(limit.current.map(|files| files.max(OPEN_MAX))),
        maximum: limit.maximum,
    };
    match setrlimit(Resource::Nofile, raised) {
        Ok(()) => raised.current,
        Err(_) => limit.current,
    }
}

/// Raises the open file limit and returns the maximum number of client connections.
pub(crate) fn raise_connection_limit(settings: &Settings) -> usize {
    let file_limit = raise_file_limit();
    let has_store = settings.cluster.is_some() || !matches!(settings.backend, Backend::Memory);
    let peer_connections = match &settings.cluster {
        Some(cluster) if !cluster.listen.is_empty() => PEER_CONNECTIONS_MAX,
        _ => 0,
    };

    let files = file_limit.and_then(|files| usize::try_from(files).ok());
    files.map_or(usize::MAX, |files| {
        left_for_clients(files, has_store, peer_connections)
    })
}

/// Returns how many descriptors remain for clients after reserving some for a store's tables or
/// connections, and for up to `peers` connections to other servers. The reserves shrink with the
/// limit, so that 1,024 files serve about as many clients as in etcd.
pub(crate) fn left_for_clients(files: usize, has_store: bool, peers: usize) -> usize {
    let general = (files / 16).clamp(48, RESERVED_DESCRIPTORS);
    let Descriptors { cached, rewritten } = Descriptors::within(files);
    let store = if has_store { cached + rewritten } else { 0 };
    let peers = peers.min((files.saturating_sub(768) / 8).max(32));
    files.saturating_sub(general + store + peers).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A store fails if it runs out of file descriptors.
    #[test]
    fn reserves_grow_with_the_limit() {
        let left = |files| left_for_clients(files, true, PEER_CONNECTIONS_MAX);
        assert_eq!(left(1 << 20), (1 << 20) - 150 - 712 - PEER_CONNECTIONS_MAX);
        assert!((850..=874).contains(&left(1024)), "{}", left(1024));
        assert_eq!(left(0), 1);
    }
}
