//! The keys and values of a run, generated before measuring starts.

use super::samples::Resource;
use crate::client::scan::KeyRange;
use crate::mvcc::keyspace::successor;
use bytes::Bytes;
use rand::{RngExt, SeedableRng, rngs::SmallRng, seq::SliceRandom};
use std::ops::Range;

/// Each value is a slice of one pool of random bytes. The pool has the size of `POOL_VALUES`
/// values, within these limits. A small pool stays in the CPU's cache. But in one that is too
/// small, consecutive values would often overlap, and a store could compress them together.
const POOL_BYTES_MIN: usize = 1 << 20;
const POOL_BYTES_MAX: usize = 16 << 20;
const POOL_VALUES: usize = 4096;

/// Fixed-length keys, each a prefix followed by a zero-padded index, such as `bench/000042`.
///
/// All keys share one buffer, so taking one does not allocate.
#[derive(Debug)]
pub struct Keys {
    prefix: Bytes,
    /// All keys, one after another.
    block: Bytes,
    key_bytes: usize,
    count: u64,
}

impl Keys {
    /// Generates `count` keys of `key_bytes` each. The caller must ensure that prefix and index
    /// fit.
    pub fn new(prefix: &str, key_bytes: usize, count: u64) -> Self {
        let digits = key_bytes - prefix.len();
        let mut block = String::with_capacity(key_bytes * count as usize);
        for index in 0..count {
            block.push_str(prefix);
            push_padded(&mut block, index, digits);
        }
        Self {
            prefix: Bytes::copy_from_slice(prefix.as_bytes()),
            block: block.into(),
            key_bytes,
            count,
        }
    }

    /// Returns the same keys in random order, for which [`Keys::range`] is meaningless.
    pub fn shuffled(&self, seed: u64) -> Self {
        let mut keys: Vec<_> = self.block.chunks(self.key_bytes).collect();
        keys.shuffle(&mut SmallRng::seed_from_u64(seed));
        Self {
            prefix: self.prefix(),
            block: keys.concat().into(),
            ..*self
        }
    }

    /// Returns the keys at these positions.
    pub fn slice(&self, positions: Range<u64>) -> Self {
        let offset = |position| position as usize * self.key_bytes;
        Self {
            prefix: self.prefix(),
            block: self
                .block
                .slice(offset(positions.start)..offset(positions.end)),
            key_bytes: self.key_bytes,
            count: positions.end - positions.start,
        }
    }

    /// Returns the number of keys.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the key size in bytes, including the prefix.
    pub fn key_bytes(&self) -> usize {
        self.key_bytes
    }

    /// Returns the key at `index`, which must be below [`Keys::count`].
    pub fn key(&self, index: u64) -> Bytes {
        let start = index as usize * self.key_bytes;
        self.block.slice(start..start + self.key_bytes)
    }

    /// Builds the key with any `index`, without looking it up. For an index of at least
    /// [`Keys::count`], that is a new key outside the set, which a request can create.
    pub fn fresh(&self, index: u64) -> Bytes {
        let mut key = String::with_capacity(self.key_bytes);
        key.push_str(&String::from_utf8_lossy(&self.prefix));
        push_padded(&mut key, index, self.key_bytes - self.prefix.len());
        key.into()
    }

    /// Returns the index of `key`, if it has the format of these keys.
    pub fn index_of(&self, key: &[u8]) -> Option<u64> {
        let digits = key.strip_prefix(self.prefix.as_ref())?;
        std::str::from_utf8(digits).ok()?.parse().ok()
    }

    /// Returns the prefix of all keys.
    pub fn prefix(&self) -> Bytes {
        self.prefix.clone()
    }

    /// Returns the range from the first key to just after the last. Other keys may share the
    /// prefix.
    pub fn range(&self) -> (Bytes, Bytes) {
        (self.key(0), successor(&self.key(self.count - 1)))
    }

    /// Returns the end of the range of all keys with the prefix.
    pub fn prefix_end(&self) -> Bytes {
        KeyRange::prefix(&self.prefix).end
    }
}

/// Returns the number of decimal digits in the largest of `count` indexes.
pub fn index_digits(count: u64) -> usize {
    count.saturating_sub(1).max(1).ilog10() as usize + 1
}

fn push_padded(text: &mut String, index: u64, digits: usize) {
    use std::fmt::Write;
    // Writing into a String cannot fail.
    let _ = write!(text, "{index:0digits$}");
}

/// The values of a run.
#[derive(Debug)]
pub enum Values {
    /// Fixed-length slices of random bytes, which no store can compress or deduplicate.
    Random { pool: Bytes, value_bytes: usize },
    /// Real Kubernetes pods.
    Pods,
}

impl Values {
    /// Creates random values of `value_bytes` each. The same seed produces the same values.
    pub fn new(value_bytes: usize, seed: u64) -> Self {
        let pool_bytes = (value_bytes * POOL_VALUES).clamp(POOL_BYTES_MIN, POOL_BYTES_MAX);
        let mut pool = vec![0; pool_bytes + value_bytes];
        SmallRng::seed_from_u64(seed).fill(&mut pool[..]);
        Self::Random {
            pool: pool.into(),
            value_bytes,
        }
    }

    /// Returns the average value size in bytes.
    pub fn value_bytes(&self) -> usize {
        match self {
            Self::Random { value_bytes, .. } => *value_bytes,
            Self::Pods => Resource::Pod.value_bytes(),
        }
    }

    /// Returns one of the values at random.
    pub fn pick(&self, rng: &mut SmallRng) -> Bytes {
        match self {
            Self::Random { pool, value_bytes } => {
                let start = rng.random_range(0..pool.len() - value_bytes);
                pool.slice(start..start + value_bytes)
            }
            Self::Pods => Resource::Pod.pick(rng).clone(),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn keys_have_their_length_and_order() {
        let keys = Keys::new("bench/", 12, 1001);
        assert_eq!(keys.key(0), "bench/000000");
        assert_eq!(keys.key(1000), "bench/001000");
        assert_eq!(keys.fresh(1001), "bench/001001");
        assert_eq!(
            keys.range(),
            ("bench/000000".into(), "bench/001000\0".into())
        );
        assert_eq!(keys.index_of(b"bench/000042"), Some(42));
        assert_eq!(keys.index_of(b"other/000042"), None);
        assert_eq!(keys.index_of(b"bench/x"), None);
        assert_eq!(
            (keys.prefix(), keys.prefix_end()),
            ("bench/".into(), "bench0".into())
        );
    }

    #[test]
    fn index_digits_cover_the_largest_index() {
        for (count, digits) in [(1, 1), (10, 1), (11, 2), (100, 2), (101, 3), (1_000_000, 6)] {
            assert_eq!(index_digits(count), digits, "{count}");
        }
    }

    #[test]
    fn values_have_their_length_and_follow_the_seed() {
        let pick = |seed| Values::new(300, seed).pick(&mut SmallRng::seed_from_u64(7));
        assert_eq!(pick(1).len(), 300);
        assert_eq!(pick(1), pick(1));
        assert_ne!(pick(1), pick(2));
        assert!(
            Values::new(0, 1)
                .pick(&mut SmallRng::seed_from_u64(7))
                .is_empty()
        );
    }
}
