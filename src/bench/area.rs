//! Tells the keys of benchmarks from all others.
//!
//! A benchmark writes only keys of one *area*: a prefix, followed by names of one pattern. Before
//! its first write, it makes sure that no key has such a name, and stores a *marker* under the
//! prefix. Later runs may overwrite the keys of a marked area.

use super::keys::Keys;
use crate::client::Dialer;
use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest};
use crate::error::UsageError;
use crate::output::encoding::printable_key;
use anyhow::Result;
use bytes::Bytes;

/// What follows the prefix in a marker. It sorts before all names of its area.
const MARKER: &str = "!kvtool-bench-";
const KUBERNETES: &str = "kubernetes";
/// About the longest name of an object of `bench kubernetes`.
const OBJECT_NAME_BYTES: usize = 64;

/// The keys that a benchmark may write.
#[derive(Debug, Clone)]
pub struct Area {
    prefix: String,
    /// The width of the zero-padded numbers, or `None` for the objects of `bench kubernetes`.
    digits: Option<usize>,
}

impl Area {
    pub fn numbered(keys: &Keys) -> Self {
        let prefix = String::from_utf8_lossy(&keys.prefix()).into_owned();
        let digits = Some(keys.key_bytes() - prefix.len());
        Self { prefix, digits }
    }

    pub fn kubernetes(prefix: String) -> Self {
        let digits = None;
        Self { prefix, digits }
    }

    fn of_marker(key: &[u8]) -> Option<Self> {
        let (prefix, names) = str::from_utf8(key).ok()?.rsplit_once(MARKER)?;
        let digits = match names {
            KUBERNETES => None,
            digits => Some(digits.parse().ok()?),
        };
        let prefix = prefix.to_owned();
        Some(Self { prefix, digits })
    }

    pub fn marker(&self) -> Bytes {
        let names = self
            .digits
            .map_or(KUBERNETES.to_owned(), |digits| digits.to_string());
        format!("{}{MARKER}{names}", self.prefix).into()
    }

    /// Returns a range that has all keys of the area, and possibly others.
    pub fn range(&self) -> KeyRange {
        let (first, after_last) = if self.digits.is_some() {
            ('0', ':')
        } else {
            ('a', '{')
        };
        KeyRange {
            start: format!("{}{first}", self.prefix).into(),
            end: format!("{}{after_last}", self.prefix).into(),
        }
    }

    /// Returns about how long a key is.
    pub fn key_bytes(&self) -> usize {
        self.prefix.len() + self.digits.unwrap_or(OBJECT_NAME_BYTES)
    }

    pub fn contains(&self, key: &[u8]) -> bool {
        let Some(name) = key.strip_prefix(self.prefix.as_bytes()) else {
            return false;
        };
        let Some(digits) = self.digits else {
            let object = name.split(|byte| *byte == b'/').nth(1).unwrap_or_default();
            return object.starts_with(b"node-") || object.starts_with(b"namespace-");
        };

        // The keys that `txn-put` creates may outgrow the width.
        let has_width = name.len() == digits || (name.len() > digits && name[0] != b'0');
        has_width && name.iter().all(u8::is_ascii_digit)
    }

    /// Returns the error for a `key` of this area that exists although the area has no marker.
    pub fn occupied_by(&self, key: &[u8]) -> UsageError {
        UsageError::new(format!(
            "the benchmark could overwrite the key {}: choose another --prefix, or delete that key \
             and its like if an earlier release has left them",
            printable_key(key)
        ))
    }
}

/// Returns the first key in `range` for which `is_wanted` holds.
pub async fn find_key(
    dialer: &Dialer,
    range: KeyRange,
    mut is_wanted: impl FnMut(&Bytes) -> bool,
) -> Result<Option<Bytes>> {
    let request = ScanRequest {
        range,
        revision: 0,
        keys_only: true,
        limit: 0,
        page_keys: PAGE_KEYS_MAX as usize,
    };
    let mut scan = Scan::open(dialer, request).await?;
    while let Some(batch) = scan.next().await? {
        if let Some(key) = batch.into_iter().map(|kv| kv.key).find(&mut is_wanted) {
            return Ok(Some(key));
        }
    }
    Ok(None)
}

/// Returns the first key in `ranges`, which must be in order, that no benchmark has written.
pub async fn find_other_key(dialer: &Dialer, ranges: &[KeyRange]) -> Result<Option<Bytes>> {
    // The marked areas whose prefix the scan has not left yet.
    let mut areas: Vec<Area> = Vec::new();
    let mut is_other = |key: &Bytes| {
        areas.retain(|area| key.starts_with(area.prefix.as_bytes()));
        let Some(area) = Area::of_marker(key) else {
            return !areas.iter().any(|area| area.contains(key));
        };
        areas.push(area);
        false
    };

    for range in ranges {
        if let Some(key) = find_key(dialer, range.clone(), &mut is_other).await? {
            return Ok(Some(key));
        }
    }
    Ok(None)
}
