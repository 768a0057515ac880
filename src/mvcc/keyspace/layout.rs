//! Encoding of the store keys of an instance's records.

use super::{Due, KeyRange, Revision, successor, truncated};
use crate::error::{Error, Result};
use crate::store::{APPENDED_SUBSPACE, STATE_KEY};
use bytes::{Buf, BufMut, Bytes, BytesMut};

/// Builds the store keys of one instance.
#[derive(Debug, Clone)]
pub struct Layout {
    prefix: Bytes,
}

impl Layout {
    /// Creates the layout for an instance's prefix.
    pub fn new(prefix: Bytes) -> Self {
        Self { prefix }
    }

    /// Returns the prefix of all of the instance's keys.
    pub fn prefix(&self) -> &Bytes {
        &self.prefix
    }

    /// Starts a key in `subspace`, with capacity for `capacity` more bytes.
    fn key(&self, subspace: u8, capacity: usize) -> BytesMut {
        let mut out = BytesMut::with_capacity(self.prefix.len() + 1 + capacity);
        self.put_head(subspace, &mut out);
        out
    }

    fn put_head(&self, subspace: u8, out: &mut BytesMut) {
        out.put_slice(&self.prefix);
        out.put_u8(subspace);
    }

    /// Returns the length of the prefix plus the subspace byte.
    pub fn head_bytes(&self) -> usize {
        self.prefix.len() + 1
    }

    /// Returns the range `[start, end)` of a subspace.
    pub fn subspace(&self, subspace: u8) -> (Bytes, Bytes) {
        (
            self.key(subspace, 0).freeze(),
            self.key(subspace + 1, 0).freeze(),
        )
    }

    /// Returns the key of a metadata record.
    pub fn meta(&self, name: &str) -> Bytes {
        let mut out = self.key(b'm', name.len());
        out.put_slice(name.as_bytes());
        out.freeze()
    }

    /// Returns the key used for leader election.
    pub fn leader(&self) -> Bytes {
        self.meta("leader")
    }

    /// Returns the key of the member ID of the server `name`.
    pub fn member(&self, name: &str) -> Bytes {
        self.meta(&format!("member/{name}"))
    }

    /// Returns the key of a server's [`PeerRecord`](super::PeerRecord).
    pub fn peer(&self, member_id: u64) -> Bytes {
        self.meta(&format!("peer/{member_id:016x}"))
    }

    /// Returns the range `[start, end)` of all peer records.
    pub fn peers(&self) -> (Bytes, Bytes) {
        // `0` is the character after `/`, so "peer0" follows every name that starts with "peer/".
        (self.meta("peer/"), self.meta("peer0"))
    }

    /// Returns the member ID in a key from [`peers`](Self::peers).
    ///
    /// # Errors
    ///
    /// Fails if the key is malformed.
    pub fn peer_member(&self, store_key: &Bytes) -> Result<u64> {
        let hex = store_key.slice(self.meta("peer/").len()..);
        let id = std::str::from_utf8(&hex).ok();
        id.and_then(|hex| u64::from_str_radix(hex, 16).ok())
            .ok_or(truncated('m'))
    }

    /// Returns the key of the [`State`](super::State) record.
    pub fn state(&self) -> Bytes {
        Bytes::from([&self.prefix, STATE_KEY].concat())
    }

    /// Returns the key of a user key's live version.
    pub fn current(&self, key: &[u8]) -> Bytes {
        let mut out = BytesMut::with_capacity(self.head_bytes() + key.len());
        self.put_current(key, &mut out);
        out.freeze()
    }

    /// Appends the key that [`current`](Self::current) returns to `out`.
    pub fn put_current(&self, key: &[u8], out: &mut BytesMut) {
        self.put_head(b'c', out);
        out.put_slice(key);
    }

    /// Returns the range `[start, end)` of the live versions in `range`.
    pub fn current_range(&self, range: &KeyRange) -> (Bytes, Bytes) {
        match range {
            KeyRange::Point(key) => (self.current(key), self.current(&successor(key))),
            KeyRange::Span(start, Some(end)) => (self.current(start), self.current(end)),
            KeyRange::Span(start, None) => (self.current(start), self.subspace(b'c').1),
        }
    }

    /// Returns the user key in a store key from subspace `c`.
    pub fn user_key(&self, mut store_key: Bytes) -> Bytes {
        // A slice would allocate a reference count.
        store_key.advance(self.head_bytes());
        store_key
    }

    /// Returns the key of a change in the history.
    pub fn history(&self, revision: Revision) -> Bytes {
        let mut out = BytesMut::with_capacity(self.head_bytes() + 12);
        self.put_history(revision, &mut out);
        out.freeze()
    }

    /// Appends the key that [`history`](Self::history) returns to `out`.
    pub fn put_history(&self, revision: Revision, out: &mut BytesMut) {
        self.put_head(APPENDED_SUBSPACE, out);
        out.put_i64(revision.main);
        out.put_u32(revision.sub);
    }

    /// Returns the revision in a store key from subspace `h`.
    ///
    /// # Errors
    ///
    /// Fails if the key has the wrong length.
    pub fn history_revision(&self, store_key: &Bytes) -> Result<Revision> {
        revision_at(&store_key[self.head_bytes()..], 'h')
    }

    /// Returns the index key of one version.
    pub fn index(&self, key: &[u8], revision: Revision) -> Bytes {
        let mut out = self.key(b'k', key.len() + 14);
        put_escaped(&mut out, key);
        out.put_i64(revision.main);
        out.put_u32(revision.sub);
        out.freeze()
    }

    /// Returns the length of the longest store key that contains `key`, which is its index key.
    pub fn longest_bytes(&self, key: &[u8]) -> usize {
        let zeros = key.iter().filter(|byte| **byte == 0).count();
        // Escaping adds a byte for each zero, and a terminator. The revision takes 12 bytes.
        self.head_bytes() + key.len() + zeros + 1 + 12
    }

    /// Returns the range `[start, end)` of the index entries in `range`.
    pub fn index_range(&self, range: &KeyRange) -> (Bytes, Bytes) {
        let first_entry_of = |key: &[u8]| {
            let mut out = self.key(b'k', key.len() + 2);
            put_escaped(&mut out, key);
            out.freeze()
        };
        match range {
            KeyRange::Point(key) => (first_entry_of(key), first_entry_of(&successor(key))),
            KeyRange::Span(start, Some(end)) => (first_entry_of(start), first_entry_of(end)),
            KeyRange::Span(start, None) => (first_entry_of(start), self.subspace(b'k').1),
        }
    }

    /// Returns the user key and revision in a store key from subspace `k`.
    ///
    /// # Errors
    ///
    /// Fails if the key is malformed.
    pub fn index_entry(&self, store_key: &Bytes) -> Result<(Bytes, Revision)> {
        let body = store_key.slice(self.head_bytes()..);
        let Some(revision_start) = body.len().checked_sub(12) else {
            return Err(truncated('k'));
        };
        let revision = revision_at(&body[revision_start..], 'k')?;
        Ok((unescape(body.slice(..revision_start))?, revision))
    }

    /// Returns the key of one chunk of a blob.
    pub fn blob(&self, id: u128, chunk: u32) -> Bytes {
        let mut out = self.key(b'b', 20);
        out.put_u128(id);
        out.put_u32(chunk);
        out.freeze()
    }

    /// Returns the range `[start, end)` of a blob's chunks.
    pub fn blob_range(&self, id: u128) -> (Bytes, Bytes) {
        let mut end = self.key(b'b', 21);
        end.put_u128(id);
        end.put_u32(u32::MAX);
        end.put_u8(0);
        (self.blob(id, 0), end.freeze())
    }

    /// Returns the key of a staged blob's marker.
    pub fn staged(&self, id: u128) -> Bytes {
        let mut out = self.key(b's', 16);
        out.put_u128(id);
        out.freeze()
    }

    /// Returns the blob ID in a store key from subspace `s`.
    ///
    /// # Errors
    ///
    /// Fails if the key has the wrong length.
    pub fn staged_id(&self, store_key: &Bytes) -> Result<u128> {
        let mut body = store_key.slice(self.head_bytes()..);
        if body.len() != 16 {
            return Err(truncated('s'));
        }
        Ok(body.get_u128())
    }

    /// Returns the key of a lease.
    pub fn lease(&self, id: i64) -> Bytes {
        let mut out = self.key(b'l', 8);
        out.put_i64(id);
        out.freeze()
    }

    /// Returns the lease ID in a store key from subspace `l`.
    ///
    /// # Errors
    ///
    /// Fails if the key has the wrong length.
    pub fn lease_id(&self, store_key: &Bytes) -> Result<i64> {
        let mut body = store_key.slice(self.head_bytes()..);
        if body.len() != 8 {
            return Err(truncated('l'));
        }
        Ok(body.get_i64())
    }

    /// Returns the key that schedules a lease's expiry check.
    pub fn due(&self, due: Due) -> Bytes {
        let mut out = self.key(b'd', 16);
        out.put_i64(due.due_ms);
        out.put_i64(due.lease);
        out.freeze()
    }

    /// Decodes a store key from subspace `d`.
    ///
    /// # Errors
    ///
    /// Fails if the key has the wrong length.
    pub fn due_entry(&self, store_key: &Bytes) -> Result<Due> {
        let mut body = store_key.slice(self.head_bytes()..);
        if body.len() != 16 {
            return Err(truncated('d'));
        }
        Ok(Due {
            due_ms: body.get_i64(),
            lease: body.get_i64(),
        })
    }

    /// Returns the key that attaches a user key to a lease.
    pub fn attachment(&self, lease: i64, key: &[u8]) -> Bytes {
        let mut out = self.key(b'a', 8 + key.len());
        out.put_i64(lease);
        out.put_slice(key);
        out.freeze()
    }

    /// Returns the range `[start, end)` of a lease's attachments.
    pub fn attachment_range(&self, lease: i64) -> (Bytes, Bytes) {
        // Negative IDs sort after all others, so -1 is the last.
        let end = match lease {
            -1 => self.subspace(b'a').1,
            _ => self.attachment(lease.wrapping_add(1), &[]),
        };
        (self.attachment(lease, &[]), end)
    }

    /// Returns the user key in a store key from subspace `a`.
    pub fn attached_key(&self, store_key: &Bytes) -> Bytes {
        store_key.slice(self.head_bytes() + 8..)
    }

    /// Returns the key that points to the current checkpoint of the key counts.
    pub fn counts(&self) -> Bytes {
        self.meta("counts")
    }

    /// Returns the key of one chunk of a checkpoint.
    pub fn counts_piece(&self, token: u128, chunk: u32) -> Bytes {
        let mut out = self.key(b'n', 20);
        out.put_u128(token);
        out.put_u32(chunk);
        out.freeze()
    }

    /// Returns the range `[start, end)` of a checkpoint's chunks.
    pub fn counts_pieces(&self, token: u128) -> (Bytes, Bytes) {
        let end = match token.checked_add(1) {
            Some(next) => self.counts_piece(next, 0),
            None => self.subspace(b'n').1,
        };
        (self.counts_piece(token, 0), end)
    }

    /// Returns the key of a user.
    pub fn user(&self, name: &str) -> Bytes {
        self.named(b'u', b'u', name)
    }

    /// Returns the key of a role.
    pub fn role(&self, name: &str) -> Bytes {
        self.named(b'u', b'r', name)
    }

    /// Returns the key of the secret that signs tokens.
    pub fn secret(&self) -> Bytes {
        self.named(b'u', b's', "")
    }

    fn named(&self, subspace: u8, kind: u8, name: &str) -> Bytes {
        let mut out = self.key(subspace, 1 + name.len());
        out.put_u8(kind);
        out.put_slice(name.as_bytes());
        out.freeze()
    }

    /// Returns the key of a writer record.
    pub fn writer(&self, writer: u64) -> Bytes {
        let mut out = self.key(b'w', 8);
        out.put_u64(writer);
        out.freeze()
    }
}

fn revision_at(mut body: &[u8], subspace: char) -> Result<Revision> {
    if body.len() != 12 {
        return Err(truncated(subspace));
    }
    Ok(Revision {
        main: body.get_i64(),
        sub: body.get_u32(),
    })
}

/// Appends `key` with each `0` escaped as `0 255`, followed by a terminating `0`. The revision that
/// follows never starts with 255, so keys keep their order and a key's versions stay adjacent.
fn put_escaped(out: &mut BytesMut, key: &[u8]) {
    // Most keys have no zero byte, and `contains` is much faster than splitting.
    if key.contains(&0) {
        for part in key.split_inclusive(|byte| *byte == 0) {
            out.put_slice(part);
            if part.ends_with(&[0]) {
                out.put_u8(0xff);
            }
        }
    } else {
        out.put_slice(key);
    }
    out.put_u8(0);
}

fn unescape(escaped: Bytes) -> Result<Bytes> {
    let Some((0, body)) = escaped.split_last() else {
        return Err(truncated('k'));
    };
    if !body.contains(&0) {
        return Ok(escaped.slice(..body.len()));
    }

    let mut out = BytesMut::with_capacity(body.len());
    let mut bytes = body.iter();
    while let Some(byte) = bytes.next() {
        out.put_u8(*byte);
        if *byte == 0 && bytes.next() != Some(&0xff) {
            return Err(Error::CorruptRecord {
                subspace: 'k',
                detail: "unescaped zero byte",
            });
        }
    }
    Ok(out.freeze())
}
