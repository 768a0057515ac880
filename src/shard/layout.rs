//! The key layout within a group's keyspace.
//!
//! A *user key* is the key that a client names, such as `color`. Its *storage key* is the one in
//! the group's keyspace, such as `kvtool/shard/d/color`.

use bytes::Bytes;

/// The prefix of all keys that the sharded plane stores.
const PREFIX: &str = "kvtool/shard/";
/// The first key after those.
const PREFIX_END: &str = "kvtool/shard0";

/// A range of storage keys: the first key, and the first key after the range.
pub(super) type Range = (Bytes, Bytes);

/// Returns the two ranges of all keys that the sharded plane does not store.
pub(super) fn foreign_ranges() -> [Range; 2] {
    // As a start, a zero byte is the lowest key. As an end, it means no upper bound.
    let unbounded = || Bytes::from_static(b"\0");
    [
        (unbounded(), PREFIX.into()),
        (PREFIX_END.into(), unbounded()),
    ]
}

/// Returns the user key of a storage key in a [`data_range`].
pub(super) fn user_key(key: &Bytes) -> Bytes {
    key.slice(PREFIX.len() + b"d/".len()..)
}

/// Returns the storage key of a user key.
pub(super) fn data_key(key: &[u8]) -> Bytes {
    [PREFIX.as_bytes(), b"d/", key].concat().into()
}

/// Returns the storage range of the user keys in `[start, end)`. `None` means no upper bound.
pub(super) fn data_range(start: &[u8], end: Option<&[u8]>) -> Range {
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
pub(super) fn fence_range() -> Range {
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

/// Returns the plane ID and the group name in a value of [`name_key`].
pub(super) fn parse_name(text: &[u8]) -> (String, String) {
    let text = String::from_utf8_lossy(text);
    let (plane, group) = text.split_once(' ').unwrap_or_default();
    (plane.to_owned(), group.to_owned())
}

/// Returns the key that marks a keyspace as a copy of a group that serves elsewhere.
pub(super) fn copy_key() -> Bytes {
    format!("{PREFIX}copy").into()
}

/// Returns a key that exists for a moment, to find out whether two URLs lead to one keyspace.
pub(super) fn probe_key(nonce: u64) -> Bytes {
    format!("{PREFIX}probe/{nonce:016x}").into()
}

/// Returns the key that records the latest change to touch this group, and the process that runs
/// it.
pub(super) fn change_key() -> Bytes {
    format!("{PREFIX}change").into()
}

/// Returns the key of a group's copy of the configuration.
pub(super) fn saved_configuration_key() -> Bytes {
    format!("{PREFIX}last-configuration").into()
}

/// Returns the key whose create revision is the point from which the group served a partition
/// under the assignment `since`.
pub(super) fn origin_key(partition: u64, since: u64) -> Bytes {
    format!("{PREFIX}o/{partition:016x}/{since:016x}").into()
}

/// Returns the key of the latest timestamp that a write to the partition has received.
pub(super) fn clock_key(partition: u64) -> Bytes {
    format!("{PREFIX}t/{partition:016x}").into()
}

/// Returns the key of a registered client's floor: the lowest request number that it may still use.
pub(super) fn floor_key(client: u128) -> Bytes {
    format!("{PREFIX}s/r/{client:032x}").into()
}

/// Returns the key of the floor of a router's own session. It lies outside [`done_range`], because
/// no move needs to copy it.
pub(super) fn router_floor_key(client: u128) -> Bytes {
    format!("{PREFIX}r/{client:032x}").into()
}

/// Returns whether `key` is the floor of some registered client.
pub(super) fn is_floor_key(key: &[u8]) -> bool {
    let client = key.strip_prefix(PREFIX.as_bytes());
    let client = client.and_then(|rest| rest.strip_prefix(b"s/r/"));
    client.is_some_and(|client| !client.contains(&b'/'))
}

/// Returns the key of the marker that records a completed write of a client.
pub(super) fn done_key(client: u128, number: u64) -> Bytes {
    format!("{PREFIX}s/r/{client:032x}/{number:016x}").into()
}

/// Returns the key of the marker that records a write with an idempotency key.
pub(super) fn idempotency_key(digest: u128) -> Bytes {
    format!("{PREFIX}s/k/{digest:032x}").into()
}

/// Returns the range of all markers, and of the floors of registered clients.
///
/// Release 0.1.0 (6bc1a0a) copies this whole range when it moves a partition. Every kind of marker
/// must be stored within it, so that it also survives a move by that release.
pub(super) fn done_range() -> Range {
    (format!("{PREFIX}s/").into(), format!("{PREFIX}s0").into())
}

/// Returns the key that a move writes in its source at the end of each round of replay.
pub(super) fn step_key() -> Bytes {
    format!("{PREFIX}step").into()
}

/// Returns the range that covers [`done_range`], all clocks and [`step_key`].
pub(super) fn records_range() -> Range {
    (format!("{PREFIX}s/").into(), format!("{PREFIX}t0").into())
}

/// Returns the range of everything that the sharded plane stores.
pub(super) fn whole_range() -> Range {
    (PREFIX.into(), "kvtool/shard0".into())
}

/// Decodes the result of [`number_text`].
pub(super) fn parse_number(text: &[u8]) -> Option<u64> {
    u64::from_str_radix(str::from_utf8(text).ok()?, 16).ok()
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
        assert!((first..last).contains(&done_key(u128::MAX, u64::MAX)));
        let (first, last) = records_range();
        for key in [done_key(0, 0), step_key(), clock_key(u64::MAX)] {
            assert!((&first..&last).contains(&&key));
        }
        assert!(is_floor_key(&floor_key(7)) && !is_floor_key(&done_key(7, 1)));
    }
}
