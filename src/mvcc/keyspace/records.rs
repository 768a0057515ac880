//! Encoding of the values of an instance's records.
//!
//! The comments name subspaces by their letters, which the table in the parent module lists. The
//! main ones are `c`, with the live version of each key ([`Current`]), and `h`, with the history of
//! all puts and deletes ([`Change`]). `layout` builds the keys of the records.

use super::{BLOB_CHUNK_BYTES, Revision, compression, fence, truncated};
use crate::error::{Error, Result};
use crate::pb::mvccpb::KeyValue;
use crate::store::BatchId;
use bytes::{Buf, BufMut, Bytes, BytesMut};

// Flags in the first byte of a change.
const IS_PUT: u8 = 1;
const HAS_REPLACED: u8 = 2;
const REPLACED_BLOB: u8 = 4;

// Flags of a state record.
const NO_SPACE: u8 = 1;
const CORRUPT: u8 = 2;
const AUTH_ENABLED: u8 = 4;

/// Every `INDEX_STRIDE`-th version of a key is indexed. Any other version is at most this many
/// steps back from a later indexed or live one.
pub const INDEX_STRIDE: i64 = 8;
/// Typical encoded size of a version, excluding its key and value.
const NUMBERS_BYTES: usize = 32;
/// Encoded size of a [`State`] without auth data.
const STATE_BYTES: usize = 33;

/// The global state of a keyspace. Its record guards every write, and includes the ID of the batch
/// that wrote it so that no two batches produce the same bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct State {
    /// The current revision.
    pub revision: i64,
    /// The compaction revision, or -1 before the first compaction.
    pub compacted: i64,
    /// Whether a NOSPACE alarm is active.
    pub no_space: bool,
    /// Whether a CORRUPT alarm is active.
    pub corrupt: bool,
    /// The version of the auth rules.
    pub auth: AuthState,
    /// The batch that wrote this record.
    pub batch: BatchId,
}

/// Identifies a version of the auth rules: equal states have equal rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AuthState {
    /// Whether authentication is enabled.
    pub enabled: bool,
    /// Increases with every auth change except enabling authentication.
    pub revision: u64,
}

impl AuthState {
    /// Returns whether this state is newer than `other`. Within one revision, the state with
    /// authentication enabled is the later one.
    pub(crate) fn is_after(self, other: Self) -> bool {
        (self.revision, self.enabled) > (other.revision, other.enabled)
    }
}

/// A value, or a reference to it. Many of these are held in memory, so the largest variant is boxed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    /// A value stored in the record itself.
    Inline(Bytes),
    /// A blob stored in subspace `b`.
    Blob(BlobRef),
    /// A blob together with its bytes, which were just written, were read, or are cached. They are
    /// compressed if they are shorter than the blob.
    Fresh(Box<(BlobRef, Bytes)>),
}

const _: () = assert!(size_of::<Value>() == size_of::<Bytes>() + size_of::<u64>());

/// The ID and length of a blob. Packed, because the `u128` would otherwise force 16-byte alignment
/// on every [`Value`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(C, packed(8))]
pub struct BlobRef {
    /// An ID that is never reused.
    pub id: u128,
    /// The length of the whole value.
    pub len_bytes: u64,
}

/// The live version of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Current {
    /// The revision at which the key was created.
    pub create_revision: i64,
    /// The revision at which the key was last modified.
    pub mod_revision: i64,
    /// The index of that write within its transaction.
    pub sub: u32,
    /// The number of writes since the key was created.
    pub version: i64,
    /// The attached lease, or 0 for none.
    pub lease: i64,
    /// The value.
    pub value: Value,
}

/// A put or delete of one key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The key.
    pub key: Bytes,
    /// The new version, or `None` for a delete.
    pub put: Option<Current>,
    /// The replaced version, or `None` if the key did not exist.
    pub replaced: Option<Replaced>,
}

/// The creation or deletion of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyTransition {
    /// The revision at which it happened.
    pub revision: i64,
    /// The key.
    pub key: Bytes,
    /// `true` if the key was created, `false` if it was deleted.
    pub came: bool,
}

/// A reference to the version that a change replaced. Compaction deletes that version, and watchers
/// see it as `prev_kv`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Replaced {
    /// The position of its change in subspace `h`.
    pub revision: Revision,
    /// Whether its value is a blob.
    pub is_blob: bool,
}

/// The stored form of a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LeaseRecord {
    /// The granted TTL.
    pub ttl_seconds: i64,
    /// The expiry time, in milliseconds on the lease clock.
    pub deadline_ms: i64,
    /// The time of its entry in subspace `d`.
    pub due_ms: i64,
}

/// The last applied batch of a writer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WriterRecord {
    /// The batch's sequence number, or 0 before the first batch.
    pub sequence: u64,
    /// The writer's wall-clock time for the batch, in milliseconds since the Unix epoch.
    pub written_ms: i64,
    /// The keyspace time for the batch.
    pub time_ms: i64,
    /// Whether the writer was the leader, whose clock the other servers follow.
    pub leads: bool,
}

/// The marker of a blob whose chunks are being written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StagedBlob {
    /// When staging started, in milliseconds since the Unix epoch on the writer's clock.
    pub begun_ms: i64,
}

impl Current {
    /// Returns the position of this version's change in subspace `h`.
    pub fn revision(&self) -> Revision {
        Revision {
            main: self.mod_revision,
            sub: self.sub,
        }
    }

    /// Returns the reference with which the next change refers to this version.
    pub fn as_replaced(&self) -> Replaced {
        Replaced {
            revision: self.revision(),
            is_blob: !matches!(self.value, Value::Inline(_)),
        }
    }

    /// Converts to the form that clients see. `value` is the full value, read from its blob if
    /// necessary.
    pub fn to_key_value(&self, key: Bytes, value: Bytes) -> KeyValue {
        KeyValue {
            key,
            create_revision: self.create_revision,
            mod_revision: self.mod_revision,
            version: self.version,
            value,
            lease: self.lease,
        }
    }

    /// Encodes the record for subspace `c`.
    pub fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(NUMBERS_BYTES + self.value.inline_bytes());
        self.put(&mut out);
        out.freeze()
    }

    /// Appends the record for subspace `c` to `out`.
    pub fn put(&self, out: &mut BytesMut) {
        put_varint(out, self.mod_revision as u64);
        put_varint(out, u64::from(self.sub));
        self.encode_rest(out);
    }

    /// Decodes a record from subspace `c`.
    ///
    /// # Errors
    ///
    /// Fails if the record is malformed.
    pub fn decode(mut record: Bytes) -> Result<Self> {
        let main = get_varint(&mut record, 'c')? as i64;
        let sub = get_varint(&mut record, 'c')? as u32;
        Self::decode_rest(Revision { main, sub }, record, 'c')
    }

    /// Returns the numbers that every encoded version contains.
    fn numbers(&self) -> [u64; 3] {
        let age = self.mod_revision.wrapping_sub(self.create_revision);
        [age, self.version, self.lease].map(|number| number as u64)
    }

    /// Appends the part of a version that the records in `c` and `h` share: everything but its
    /// revision. A tag before the value says whether it is inline (0) or a blob (1).
    fn encode_rest(&self, out: &mut BytesMut) {
        for number in self.numbers() {
            put_varint(out, number);
        }
        match self.value.blob() {
            None => {
                out.put_u8(0);
                out.put_slice(self.value.inline().map_or(&[], AsRef::as_ref));
            }
            Some(blob) => {
                out.put_u8(1);
                out.put_u128(blob.id);
                put_varint(out, blob.len_bytes);
            }
        }
    }

    /// Decodes what [`encode_rest`](Self::encode_rest) has written for the version at `revision`.
    fn decode_rest(revision: Revision, mut record: Bytes, subspace: char) -> Result<Self> {
        let age = get_varint(&mut record, subspace)? as i64;
        let version = get_varint(&mut record, subspace)? as i64;
        let lease = get_varint(&mut record, subspace)? as i64;
        let value = match get_u8(&mut record, subspace)? {
            0 => Value::Inline(record),
            1 => {
                if record.len() < 16 {
                    return Err(truncated(subspace));
                }
                let id = record.get_u128();
                let len_bytes = get_varint(&mut record, subspace)?;
                Value::Blob(BlobRef { id, len_bytes })
            }
            _ => {
                return Err(Error::CorruptRecord {
                    subspace,
                    detail: "unknown kind of value",
                });
            }
        };
        Ok(Self {
            create_revision: revision.main.wrapping_sub(age),
            mod_revision: revision.main,
            sub: revision.sub,
            version,
            lease,
            value,
        })
    }
}

impl BlobRef {
    /// Returns whether the blob has a single chunk. Only such blobs are cached and read ahead.
    pub(crate) fn is_short(&self) -> bool {
        self.len_bytes <= BLOB_CHUNK_BYTES as u64
    }
}

impl Value {
    /// Returns the bytes if they are stored in the record itself.
    pub fn inline(&self) -> Option<&Bytes> {
        match self {
            Value::Inline(bytes) => Some(bytes),
            Value::Blob(_) | Value::Fresh(_) => None,
        }
    }

    /// Returns the bytes if they are in memory and not compressed.
    pub fn bytes(&self) -> Option<&Bytes> {
        self.held()
            .filter(|held| held.len() as u64 == self.len_bytes())
    }

    /// Returns the bytes if they are in memory, and expands them if necessary.
    pub(crate) fn expanded(&self) -> Option<Result<Bytes>> {
        let held = self.held()?.clone();
        Some(compression::expand(held, self.len_bytes() as usize))
    }

    /// Returns whether the value is in memory, in its compressed form.
    pub(crate) fn is_compressed(&self) -> bool {
        self.held().is_some() && self.bytes().is_none()
    }

    /// Replaces the compressed form in memory, if any, by the value's bytes.
    pub(crate) fn expand(&mut self) -> Result<()> {
        if let Value::Fresh(fresh) = self {
            let (blob, held) = &mut **fresh;
            *held = compression::expand(held.clone(), blob.len_bytes as usize)?;
        }
        Ok(())
    }

    /// Returns what is in memory of the value, which may be compressed.
    pub(crate) fn held(&self) -> Option<&Bytes> {
        match self {
            Value::Inline(bytes) => Some(bytes),
            Value::Fresh(fresh) => Some(&fresh.1),
            Value::Blob(_) => None,
        }
    }

    /// Returns the blob that holds the value, if any.
    pub fn blob(&self) -> Option<BlobRef> {
        match self {
            Value::Inline(_) => None,
            Value::Blob(blob) => Some(*blob),
            Value::Fresh(fresh) => Some(fresh.0),
        }
    }

    /// Returns the length of the value, whether or not it is in memory.
    pub(crate) fn len_bytes(&self) -> u64 {
        self.blob()
            .map_or(self.inline_bytes() as u64, |blob| blob.len_bytes)
    }

    /// Returns the blob if it is [short](BlobRef::is_short) and its bytes are not in memory.
    pub(crate) fn unloaded(&self) -> Option<BlobRef> {
        match self {
            Value::Blob(blob) if blob.is_short() => Some(*blob),
            _ => None,
        }
    }

    /// Adds the chunk of an [unloaded](Self::unloaded) blob, unless it has the wrong length.
    pub(crate) fn load(&mut self, bytes: Bytes) {
        if let Some(blob) = self.unloaded()
            && compression::is_form_of(&bytes, blob.len_bytes as usize)
        {
            *self = Value::Fresh(Box::new((blob, bytes)));
        }
    }

    /// Returns a deep copy for long-term storage, without the bytes of a long blob.
    pub(crate) fn detached(&self) -> Self {
        match self {
            Value::Inline(bytes) => Value::Inline(Bytes::copy_from_slice(bytes)),
            Value::Blob(blob) => Value::Blob(*blob),
            Value::Fresh(fresh) => {
                let (blob, stored) = &**fresh;
                if blob.is_short() {
                    Value::Fresh(Box::new((*blob, Bytes::copy_from_slice(stored))))
                } else {
                    Value::Blob(*blob)
                }
            }
        }
    }

    fn inline_bytes(&self) -> usize {
        self.inline().map_or(0, Bytes::len)
    }
}

impl Change {
    /// Returns the change's record for subspace `k`. Only deletes and every [`INDEX_STRIDE`]-th
    /// version have one.
    pub fn index_record(&self) -> Option<Bytes> {
        match &self.put {
            None => Some(Bytes::from_static(&[0])),
            Some(put) if put.version % INDEX_STRIDE == 0 => Some(Bytes::from_static(&[1])),
            Some(_) => None,
        }
    }

    /// Returns whether the replaced version may be in the index. A put of version 9 replaces
    /// version 8, which is indexed. A delete does not record the version that it replaces, so that
    /// may be any.
    pub fn may_replace_indexed(&self) -> bool {
        let follows_indexed = |put: &Current| (put.version - 1) % INDEX_STRIDE == 0;
        self.put.as_ref().is_none_or(follows_indexed)
    }

    /// Returns the length of the inline value.
    pub fn value_bytes(&self) -> usize {
        self.put.as_ref().map_or(0, |put| put.value.inline_bytes())
    }

    /// Returns the value that the change writes, unless it is a delete.
    pub(crate) fn value_mut(&mut self) -> Option<&mut Value> {
        self.put.as_mut().map(|put| &mut put.value)
    }

    /// Returns the creation or deletion of the key, if this change at `revision` is one.
    pub(crate) fn transition(&self, revision: Revision) -> Option<KeyTransition> {
        let came = self.put.is_some();
        // A put that replaces a version only updates the key, and a delete that replaces none would
        // change nothing.
        if came == self.replaced.is_some() {
            return None;
        }
        Some(KeyTransition {
            revision: revision.main,
            key: self.key.clone(),
            came,
        })
    }

    /// Returns a deep copy for long-term storage. Slices of a record may keep a much larger buffer
    /// alive.
    pub fn detached(&self) -> Self {
        // The key and an inline value share one allocation.
        let inline = self.put.as_ref().and_then(|put| put.value.inline());
        let inline = inline.map_or(&[][..], AsRef::as_ref);
        let mut buffer = Bytes::from([&self.key[..], inline].concat());
        let key = buffer.split_to(self.key.len());

        let put = self.put.as_ref().map(|put| Current {
            value: match &put.value {
                Value::Inline(_) => Value::Inline(buffer),
                blob => blob.detached(),
            },
            ..*put
        });
        Self { key, put, ..*self }
    }

    /// Encodes the record for subspace `h`.
    pub fn encode(&self) -> Bytes {
        let bytes = NUMBERS_BYTES + self.key.len() + self.value_bytes();
        let mut out = BytesMut::with_capacity(bytes);
        self.put(&mut out);
        out.freeze()
    }

    /// Appends the record for subspace `h` to `out`.
    pub fn put(&self, out: &mut BytesMut) {
        let flags = [
            (IS_PUT, self.put.is_some()),
            (HAS_REPLACED, self.replaced.is_some()),
            (
                REPLACED_BLOB,
                self.replaced.is_some_and(|replaced| replaced.is_blob),
            ),
        ];
        out.put_u8(flags.iter().map(|(bit, set)| bit * u8::from(*set)).sum());

        put_varint(out, self.key.len() as u64);
        out.put_slice(&self.key);
        if let Some(Replaced { revision, .. }) = self.replaced {
            put_varint(out, revision.main as u64);
            put_varint(out, u64::from(revision.sub));
        }
        if let Some(put) = &self.put {
            put.encode_rest(out);
        }
    }

    /// Decodes the record at `revision` in subspace `h`.
    ///
    /// # Errors
    ///
    /// Fails if the record is malformed.
    pub fn decode(revision: Revision, mut record: Bytes) -> Result<Self> {
        let flags = get_u8(&mut record, 'h')?;
        let key_len = get_varint(&mut record, 'h')? as usize;
        if record.len() < key_len {
            return Err(truncated('h'));
        }
        let key = record.split_to(key_len);

        let replaced = if flags & HAS_REPLACED != 0 {
            Some(Replaced {
                revision: Revision {
                    main: get_varint(&mut record, 'h')? as i64,
                    sub: get_varint(&mut record, 'h')? as u32,
                },
                is_blob: flags & REPLACED_BLOB != 0,
            })
        } else {
            None
        };
        let put = if flags & IS_PUT != 0 {
            Some(Current::decode_rest(revision, record, 'h')?)
        } else {
            None
        };
        Ok(Self { key, put, replaced })
    }
}

impl State {
    /// Returns the state before the first write: revision 1, with nothing compacted.
    pub fn new(batch: BatchId) -> Self {
        Self {
            revision: 1,
            compacted: -1,
            no_space: false,
            corrupt: false,
            auth: AuthState::default(),
            batch,
        }
    }

    /// Returns whether this state is neither `other` nor a successor of it. Sequence numbers and
    /// revisions never decrease, and no two batches share a sequence number.
    pub fn lacks(&self, other: &Self) -> bool {
        let is_later =
            self.batch.sequence > other.batch.sequence && self.revision >= other.revision;
        self.batch != other.batch && !is_later
    }

    /// Encodes the record for subspace `m`.
    ///
    /// The format is left out unless the batch number has it, and the auth revision until auth is
    /// in use.
    pub fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(STATE_BYTES + 12);
        out.put_i64(self.revision);
        out.put_i64(self.compacted);
        let flags = [
            (NO_SPACE, self.no_space),
            (CORRUPT, self.corrupt),
            (AUTH_ENABLED, self.auth.enabled),
        ];
        out.put_u8(flags.iter().map(|(bit, set)| bit * u8::from(*set)).sum());

        out.put_u64(self.batch.writer);
        out.put_u64(self.batch.sequence);
        if let Some(format) = self.fenced_format() {
            out.put_u32(format);
        }
        if self.auth != AuthState::default() {
            out.put_u64(self.auth.revision);
        }
        out.freeze()
    }

    /// Decodes the record from subspace `m`.
    ///
    /// # Errors
    ///
    /// Fails if the record has the wrong length or a newer format.
    pub fn decode(mut record: Bytes) -> Result<Self> {
        if record.len() < STATE_BYTES {
            return Err(truncated('m'));
        }

        let revision = record.get_i64();
        let compacted = record.get_i64();
        let flags = record.get_u8();
        let batch = BatchId {
            writer: record.get_u64(),
            sequence: record.get_u64(),
        };
        if let Some(format) = fence::format_of(batch.sequence) {
            if record.try_get_u32().ok() != Some(format) {
                return Err(truncated('m'));
            }
            fence::check_format(format)?;
        }

        let auth = match record.len() {
            0 => AuthState::default(),
            8 => AuthState {
                enabled: flags & AUTH_ENABLED != 0,
                revision: record.get_u64(),
            },
            _ => return Err(truncated('m')),
        };

        Ok(Self {
            revision,
            compacted,
            no_space: flags & NO_SPACE != 0,
            corrupt: flags & CORRUPT != 0,
            auth,
            batch,
        })
    }
}

impl Default for AuthState {
    /// Returns the state before the first auth change.
    fn default() -> Self {
        Self {
            enabled: false,
            revision: 1,
        }
    }
}

impl LeaseRecord {
    /// The `due_ms` of a lease whose TTL has not started. It has no expiry check.
    pub(crate) const NOT_STARTED: i64 = i64::MIN;

    pub(crate) fn is_started(&self) -> bool {
        self.due_ms != Self::NOT_STARTED
    }

    /// Returns the record of a lease that the primary renews in memory, up to `bound_ms`.
    ///
    /// The record has no flag for this. It is marked by a `due_ms` that is one millisecond after
    /// its deadline, which no other started lease has.
    pub(crate) fn in_memory(ttl_seconds: i64, bound_ms: i64) -> Self {
        Self {
            ttl_seconds,
            deadline_ms: bound_ms,
            due_ms: bound_ms.saturating_add(1),
        }
    }

    /// Returns whether `deadline_ms` is only an upper bound, because the primary renews the lease
    /// in memory.
    pub(crate) fn is_in_memory(&self) -> bool {
        self.deadline_ms.checked_add(1) == Some(self.due_ms)
    }

    /// Encodes the record for subspace `l`.
    pub fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(24);
        out.put_i64(self.ttl_seconds);
        out.put_i64(self.deadline_ms);
        out.put_i64(self.due_ms);
        out.freeze()
    }

    /// Decodes a record from subspace `l`.
    ///
    /// # Errors
    ///
    /// Fails if the record has the wrong length.
    pub fn decode(mut record: Bytes) -> Result<Self> {
        if record.len() != 24 {
            return Err(truncated('l'));
        }
        Ok(Self {
            ttl_seconds: record.get_i64(),
            deadline_ms: record.get_i64(),
            due_ms: record.get_i64(),
        })
    }
}

impl WriterRecord {
    /// Encodes the record for subspace `w`.
    pub fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(25);
        out.put_u64(self.sequence);
        out.put_i64(self.written_ms);
        out.put_i64(self.time_ms);
        out.put_u8(self.leads.into());
        out.freeze()
    }

    /// Decodes a record from subspace `w`. Records of other builds may have fewer or more trailing
    /// fields.
    ///
    /// # Errors
    ///
    /// Fails if the record is too short.
    pub fn decode(mut record: Bytes) -> Result<Self> {
        if record.len() < 16 {
            return Err(truncated('w'));
        }
        let sequence = record.get_u64();
        let written_ms = record.get_i64();
        Ok(Self {
            sequence,
            written_ms,
            time_ms: record.try_get_i64().unwrap_or(written_ms),
            leads: record.try_get_u8().is_ok_and(|leads| leads == 1),
        })
    }
}

impl StagedBlob {
    /// Encodes the record for subspace `s`.
    pub fn encode(&self) -> Bytes {
        Bytes::copy_from_slice(&self.begun_ms.to_be_bytes())
    }

    /// Decodes a record from subspace `s`.
    ///
    /// # Errors
    ///
    /// Fails if the record has the wrong length.
    pub fn decode(mut record: Bytes) -> Result<Self> {
        if record.len() != 8 {
            return Err(truncated('s'));
        }
        Ok(Self {
            begun_ms: record.get_i64(),
        })
    }
}

fn get_u8(record: &mut Bytes, subspace: char) -> Result<u8> {
    if record.is_empty() {
        return Err(truncated(subspace));
    }
    Ok(record.get_u8())
}

pub(super) fn put_varint(out: &mut BytesMut, mut number: u64) {
    while number >= 0x80 {
        out.put_u8(number as u8 | 0x80);
        number >>= 7;
    }
    out.put_u8(number as u8);
}

pub(super) fn get_varint(record: &mut Bytes, subspace: char) -> Result<u64> {
    let mut number = 0u64;
    for shift in (0..64).step_by(7) {
        let byte = get_u8(record, subspace)?;
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Ok(number);
        }
    }
    Err(Error::CorruptRecord {
        subspace,
        detail: "varint exceeds 64 bits",
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// During a rolling upgrade, servers of different versions share a keyspace.
    #[test]
    fn writer_record_decodes_with_fewer_or_more_fields() {
        let record = WriterRecord {
            sequence: 1,
            written_ms: 2,
            time_ms: 3,
            leads: true,
        };
        let longer = [&record.encode()[..], &[7; 8]].concat();
        assert_eq!(WriterRecord::decode(longer.into()).unwrap(), record);
        let shorter = WriterRecord {
            time_ms: 2,
            leads: false,
            ..record
        };
        let encoded = record.encode();
        assert_eq!(WriterRecord::decode(encoded.slice(..16)).unwrap(), shorter);
        assert!(WriterRecord::decode(encoded.slice(..15)).is_err());
    }
}
