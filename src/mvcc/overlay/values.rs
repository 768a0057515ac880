//! Stores and reads the values of an overlay's keys.
//!
//! A small value is stored inline, in the records of its key. A larger one is a *blob*, which is
//! stored once, in chunks. To spare the sequencer work, a request's values may have been compressed
//! ([`Compressed`]) or even written ([`Staged`]) before it was queued. Both share their buffers
//! with the request, so a put finds them by the address of its value, without comparing any bytes.

use super::Overlay;
use crate::error::Result;
use crate::mvcc::keyspace::{
    BLOB_CHUNK_BYTES, BLOB_THRESHOLD_BYTES, BlobRef, Value, blob, compression, lookup,
};
use crate::store::Op;
use bytes::Bytes;

/// A large value whose chunks were written to the store before its request was queued.
#[derive(Debug, Clone)]
pub struct Staged {
    /// The value, sharing its buffer with the request.
    pub value: Bytes,
    /// The location of the chunks.
    pub blob: BlobRef,
}

/// A staged value in an overlay.
pub(super) struct StagedEntry {
    pub(super) staged: Staged,
    /// Whether a put has used the value. If none does, the batch deletes its chunks.
    pub(super) is_used: bool,
}

/// The stored chunks of a request's values, which were compressed before it was queued.
#[derive(Debug, Clone, Default)]
pub struct Compressed(Vec<(Bytes, Vec<Bytes>)>);

impl Compressed {
    /// Compresses those of `values` that become blobs.
    pub fn new<'a>(values: impl Iterator<Item = &'a Bytes>) -> Self {
        let blobs = values.filter(|value| value.len() > BLOB_THRESHOLD_BYTES);
        let with_chunks = |value: &Bytes| {
            let chunks = value
                .chunks(BLOB_CHUNK_BYTES)
                .map(|chunk| value.slice_ref(chunk));
            (value.clone(), chunks.map(compression::compress).collect())
        };
        Self(blobs.map(with_chunks).collect())
    }

    /// Takes the chunks of a value, which its address identifies.
    pub(super) fn take(&mut self, value: &Bytes) -> Vec<Bytes> {
        let entry = self
            .0
            .iter_mut()
            .find(|(known, _)| std::ptr::eq(&known[..], &value[..]));
        entry.map_or_else(Vec::new, |(_, chunks)| std::mem::take(chunks))
    }
}

impl Overlay {
    /// Registers values whose chunks are already in the store.
    pub fn add_staged(&mut self, staged: impl IntoIterator<Item = Staged>) {
        let entries = staged.into_iter().map(|staged| StagedEntry {
            staged,
            is_used: false,
        });
        self.staged.extend(entries);
    }

    /// Returns the bytes of a value, reading its chunks if necessary.
    pub async fn value(&self, value: &Value) -> Result<Bytes> {
        match value.expanded() {
            Some(bytes) => bytes,
            None => {
                self.check_deadline()?;
                lookup::value(self.base.view().await?, &self.layout, value).await
            }
        }
    }

    /// Returns whether the value of a loaded key is only in the store.
    pub fn lacks_value(&self, key: &Bytes) -> bool {
        let current = self.keys.known.get(key).and_then(Option::as_ref);
        current.is_some_and(|current| current.value.held().is_none())
    }

    /// Loads the short blobs of those `keys` that are loaded without them.
    pub(super) async fn prefetch_values(&mut self, keys: &[Bytes]) -> Result<()> {
        let mut items = Vec::new();
        for key in keys {
            if let Some(Some(current)) = self.keys.known.get(key)
                && current.value.unloaded().is_some()
            {
                items.push((key.clone(), current.clone()));
            }
        }
        if items.is_empty() {
            return Ok(());
        }

        // A transaction usually names its key several times.
        items.dedup_by(|(one, _), (other, _)| one == other);
        let view = self.base.view().await?;
        let values = items.iter_mut().map(|(_, current)| &mut current.value);
        let loading = blob::load(view, &self.layout, values);
        loading.await?;
        for (key, current) in items {
            self.learn(key, Some(current));
        }
        Ok(())
    }

    /// Copies a key and value for use in an event. Events are retained, and slices of a request
    /// would keep its whole buffer alive. Large values are not copied.
    pub(super) fn detached(&self, key: Bytes, value: Bytes) -> (Bytes, Bytes) {
        if !self.events.is_collecting() || value.len() > BLOB_CHUNK_BYTES {
            return (key, value);
        }
        let mut buffer = Bytes::from([&key[..], &value[..]].concat());
        (buffer.split_to(key.len()), buffer)
    }

    /// Returns the form in which a new value is stored. If it needs a blob, this writes the blob
    /// and counts it as growth of the instance. `compressed` has its chunks, if they are compressed
    /// already.
    pub(super) fn store_value(&mut self, value: &Bytes, compressed: Vec<Bytes>) -> Value {
        if value.len() <= BLOB_THRESHOLD_BYTES {
            return Value::Inline(value.clone());
        }

        // A staged value shares its buffer with the request, so its address identifies it.
        let entry = self.staged.iter_mut().find(|entry| {
            let staged = &entry.staged.value;
            !entry.is_used && staged.as_ptr() == value.as_ptr() && staged.len() == value.len()
        });
        if let Some(entry) = entry {
            entry.is_used = true;
            self.ops.added_bytes += value.len() as u64;
            return Value::Fresh(Box::new((entry.staged.blob, value.clone())));
        }

        self.write_blob(value, compressed)
    }

    /// Adds the chunks of a new blob to the batch, and returns the value that refers to it.
    fn write_blob(&mut self, value: &Bytes, compressed: Vec<Bytes>) -> Value {
        let blob = match self.last_blob {
            Some(last) => blob::next_ref(last, value),
            None => blob::new_ref_in(self.options.is_partitioned, value),
        };
        self.last_blob = Some(blob);

        let layout = self.layout.clone();
        // `held` is what stays in memory: the stored chunk of a short blob, or else the whole
        // value. The saving is the length of the value minus that of each stored chunk.
        let mut held = value.clone();
        self.ops.saved_bytes += value.len();
        let mut compressed = compressed.into_iter();
        for mut op in blob::chunks(&layout, &blob, value) {
            if let Op::Set(_, chunk) = &mut op {
                if self.options.compresses {
                    let compress = || compression::compress(chunk.clone());
                    *chunk = compressed.next().unwrap_or_else(compress);
                }
                self.ops.saved_bytes -= chunk.len();
                self.ops.added_bytes += chunk.len() as u64;
                if blob.is_short() {
                    held = chunk.clone();
                }
            }
            self.ops.push(op);
        }
        Value::Fresh(Box::new((blob, held)))
    }
}
