//! The key layout within a group's keyspace.

use bytes::Bytes;

/// The prefix of all keys that the sharded plane stores.
const PREFIX: &str = "kvtool/shard/";

/// Returns the storage key of a user key.
pub(super) fn data_key(key: &[u8]) -> Bytes {
    [PREFIX.as_bytes(), b"d/", key].concat().into()
}

/// Returns the storage range of the user keys in `[start, end)`. `None` means no upper bound.
pub(super) fn data_range(start: &[u8], end: Option<&[u8]>) -> (Bytes, Bytes) {
    // '0' is the byte after '/', so "d0" sorts after every key that starts with "d/".
    let all = || [PREFIX.as_bytes(), b"d0"].concat().into();
    (data_key(start), end.map_or_else(all, data_key))
}

/// Returns the key of a partition's fence, which exists only while the group owns the partition.
///
/// Its value is the plane ID and the number of the assigning configuration. Every transaction on
/// the partition compares it, so a client with a different configuration is rejected.
pub(super) fn fence_key(partition: u64) -> Bytes {
    format!("{PREFIX}p/{partition:016x}").into()
}

/// Returns the range of all fences.
pub(super) fn fence_range() -> (Bytes, Bytes) {
    (format!("{PREFIX}p/").into(), format!("{PREFIX}p0").into())
}

/// Returns the key that records which group of which plane this keyspace is.
pub(super) fn name_key() -> Bytes {
    format!("{PREFIX}group").into()
}

/// Returns the value stored under [`name_key`].
pub(super) fn name_text(plane: &str, group: &str) -> String {
    format!("{plane} {group}")
}

/// Returns the key that records the latest change to touch this group, and the process that runs
/// it.
pub(super) fn change_key() -> Bytes {
    format!("{PREFIX}change").into()
}

/// Returns the key of a session's floor: the lowest sequence number it may still write with.
pub(super) fn floor_key(session: u64) -> Bytes {
    format!("{PREFIX}f/{session:016x}").into()
}

/// Returns the key of the marker that records a completed write of a session.
pub(super) fn done_key(session: u64, number: u64) -> Bytes {
    format!("{PREFIX}s/{session:016x}/{}", number_text(number)).into()
}

/// Returns the range of all completion markers.
pub(super) fn done_range() -> (Bytes, Bytes) {
    (format!("{PREFIX}s/").into(), format!("{PREFIX}s0").into())
}

/// Encodes a number so that text order matches numeric order.
pub(super) fn number_text(number: u64) -> String {
    format!("{number:016x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_contain_all_their_keys() {
        let (start, end) = data_range(b"", None);
        for key in [&b""[..], b"a", &[0xff; 9]] {
            assert!((&start..&end).contains(&&data_key(key)));
        }
        let (first, last) = fence_range();
        assert!((first..last).contains(&fence_key(u64::MAX)));
        let (first, last) = done_range();
        assert!((first..last).contains(&done_key(u64::MAX, u64::MAX)));
    }
}
