//! Reads untrusted bbolt files. Every offset is checked, and every walk terminates.

use super::*;
use bytes::Bytes;
use std::fs::File;
use std::os::unix::fs::FileExt;

/// The maximum tree depth. A valid tree this deep would have more records than the file has bytes.
pub(super) const DEPTH_MAX: usize = 32;
/// The maximum size of a page including its overflow. It exceeds etcd's largest request.
const RUN_BYTES_MAX: usize = 1 << 30;
/// The most that is read at once for pages that follow each other in the file.
const READ_AHEAD_BYTES_MAX: usize = 128 << 10;
/// The supported page sizes.
const PAGE_BYTES_RANGE: std::ops::RangeInclusive<usize> = 1024..=65536;

pub(super) type Result<T> = std::result::Result<T, BoltError>;

fn corrupt<T>(what: &'static str) -> Result<T> {
    Err(BoltError::Damaged(what))
}

/// A bbolt file opened for reading.
pub struct Database {
    pub(crate) file: File,
    pub(super) page_bytes: usize,
    pub(super) pages: u64,
    pub(super) root: u64,
    pub(super) free_list: u64,
}

/// A bucket in a bbolt file.
pub struct Bucket<'a> {
    database: &'a Database,
    /// The page of an inline bucket, which has no root page.
    inline: Option<Bytes>,
    root: u64,
}

/// An element of a leaf page.
pub(super) struct Record<'a> {
    /// Whether the value is the header of a nested bucket.
    pub(super) is_bucket: bool,
    pub(super) key: &'a [u8],
    pub(super) value: &'a [u8],
}

/// A page including its overflow pages.
pub(super) struct Page {
    pub(super) bytes: Bytes,
    pub(super) flags: u16,
    pub(super) count: usize,
    /// The position in the file. The page of an inline bucket has none.
    at: Option<u64>,
}

impl Database {
    /// Opens a file by reading its meta pages. Only the first `bytes` bytes belong to the database.
    ///
    /// # Errors
    ///
    /// Fails if neither meta page is valid or the file is truncated.
    pub fn open(file: File, bytes: u64) -> Result<Self> {
        let meta_at = |at: usize| {
            let mut page = [0; PAGE_HEADER_BYTES + META_BYTES];
            file.read_exact_at(&mut page, at as u64).ok()?;
            meta(&page[PAGE_HEADER_BYTES..])
        };

        // The first meta page gives the page size, and so the offset of the second. If the first is
        // corrupt, try each supported page size, from 1 KiB to 64 KiB. A stored value can look like
        // a meta page, but values come after the real one. So take the earliest candidate whose
        // offset equals its own page size.
        let first = meta_at(0);
        let second = match first {
            Some(meta) => meta_at(meta.page_bytes),
            None => (10..=16)
                .map(|shift| 1usize << shift)
                .find_map(|at| meta_at(at).filter(|meta| meta.page_bytes == at)),
        };
        // A valid page is greater than `None`, and of two valid pages the newer one is greater.
        let Some(current) = first.max(second) else {
            return corrupt("neither meta page is valid");
        };

        if current.pages.saturating_mul(current.page_bytes as u64) > bytes {
            return corrupt("it is truncated");
        }
        Ok(Self {
            file,
            page_bytes: current.page_bytes,
            pages: current.pages,
            root: current.root,
            free_list: current.free_list,
        })
    }

    /// Returns the top-level bucket called `name`, if it exists.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error or a corrupt file.
    pub fn bucket(&self, name: &str) -> Result<Option<Bucket<'_>>> {
        let mut bucket_value = None;
        self.top().walk(|key, value, is_bucket| {
            if is_bucket && key == name.as_bytes() {
                bucket_value = Some(value.to_vec());
            }
            Ok::<_, BoltError>(())
        })?;

        let Some(value) = bucket_value else {
            return Ok(None);
        };
        // The value begins with a header of 16 bytes: the root page and a sequence number.
        let root = match u64_at(&value, 0) {
            Some(root) if value.len() >= 16 => root,
            _ => return corrupt("a bucket header is truncated"),
        };
        Ok(Some(Bucket {
            database: self,
            inline: (root == 0).then(|| Bytes::copy_from_slice(&value[16..])),
            root,
        }))
    }

    /// Returns the names of the top-level buckets.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error or a corrupt file.
    pub fn buckets(&self) -> Result<Vec<String>> {
        let mut names = Vec::new();
        self.top()
            .walk(|key, _, is_bucket| match std::str::from_utf8(key) {
                Ok(name) if is_bucket => {
                    names.push(name.to_owned());
                    Ok(())
                }
                _ => corrupt("a top-level entry is not a bucket with a valid name"),
            })?;
        Ok(names)
    }

    /// Returns the root bucket, whose records are the top-level buckets.
    fn top(&self) -> Bucket<'_> {
        Bucket {
            database: self,
            inline: None,
            root: self.root,
        }
    }

    /// Reads `length` bytes at a position in the file.
    pub(crate) fn read_at(&self, at: u64, length: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, at)?;
        Ok(bytes)
    }
}

/// Reads pages, and reads ahead for as long as they follow each other in the file.
pub(super) struct PageReader<'a> {
    database: &'a Database,
    /// What was read last, and its position in the file.
    window: Bytes,
    window_at: u64,
}

impl<'a> PageReader<'a> {
    pub(super) fn new(database: &'a Database) -> Self {
        Self {
            database,
            window: Bytes::new(),
            window_at: 0,
        }
    }

    /// Reads a page with its overflow pages. The IDs 0 and 1 are the meta pages, and are refused.
    pub(super) fn page(&mut self, id: u64) -> Result<Page> {
        let Database {
            pages, page_bytes, ..
        } = *self.database;
        if id < 2 || id >= pages {
            return corrupt("a page ID is out of range");
        }

        let at = id * page_bytes as u64;
        let overflow = u32_at(&self.read(at, page_bytes)?, 12).unwrap_or_default();
        let total_bytes = (u64::from(overflow) + 1).saturating_mul(page_bytes as u64);
        if id + u64::from(overflow) >= pages || total_bytes > RUN_BYTES_MAX as u64 {
            return corrupt("a page's overflow count is too large");
        }

        let bytes = self.read(at, total_bytes as usize)?;
        if u64_at(&bytes, 0) != Some(id) {
            return corrupt("a page's ID does not match its position");
        }
        Page::new(bytes, Some(at))
    }

    /// Returns `length` bytes at a position. They must lie within the database.
    fn read(&mut self, at: u64, length: usize) -> Result<Bytes> {
        let window_end = self.window_at + self.window.len() as u64;
        if at < self.window_at || at + length as u64 > window_end {
            let is_sequential = (self.window_at..=window_end).contains(&at);
            let ahead_bytes = if is_sequential {
                READ_AHEAD_BYTES_MAX.min(2 * self.window.len())
            } else {
                0
            };
            let left_bytes = self.database.pages * self.database.page_bytes as u64 - at;
            let read_bytes = length.max(left_bytes.min(ahead_bytes as u64) as usize);
            self.window = self.database.read_at(at, read_bytes)?.into();
            self.window_at = at;
        }

        let start = (at - self.window_at) as usize;
        Ok(self.window.slice(start..start + length))
    }
}

/// The contents of a meta page. The transaction ID comes first, so that the current page is the
/// greater one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Meta {
    transaction: u64,
    page_bytes: usize,
    pub(super) root: u64,
    pages: u64,
    free_list: u64,
}

/// Parses a meta page, or returns `None` if it is invalid.
pub(super) fn meta(bytes: &[u8]) -> Option<Meta> {
    let page_bytes = u32_at(bytes, 8)? as usize;
    let is_valid = u32_at(bytes, 0)? == MAGIC
        && u32_at(bytes, 4)? == VERSION
        && PAGE_BYTES_RANGE.contains(&page_bytes)
        && page_bytes.is_power_of_two()
        && u64_at(bytes, META_BYTES - 8)? == checksum(bytes.get(..META_BYTES - 8)?);
    if !is_valid {
        return None;
    }

    Some(Meta {
        transaction: u64_at(bytes, 48)?,
        page_bytes,
        root: u64_at(bytes, 16)?,
        pages: u64_at(bytes, 40)?,
        free_list: u64_at(bytes, 32)?,
    })
}

impl Page {
    pub(super) fn new(bytes: Bytes, at: Option<u64>) -> Result<Self> {
        let (Some(flags), Some(count)) = (u16_at(&bytes, 8), u16_at(&bytes, 10)) else {
            return corrupt("a page is truncated");
        };
        let count = usize::from(count);
        // Only branches and leaves have elements of `ELEMENT_BYTES`. A free list holds page IDs of
        // 8 bytes, so a valid one could fail this check.
        let is_in_tree = flags & (BRANCH | LEAF) != 0;
        if is_in_tree && PAGE_HEADER_BYTES + count * ELEMENT_BYTES > bytes.len() {
            return corrupt("a page's element count exceeds its size");
        }
        Ok(Self {
            bytes,
            flags,
            count,
            at,
        })
    }

    /// Returns `length` bytes at `offset` from the element that begins at the position `element`.
    fn slice(&self, element: usize, offset: usize, length: usize) -> Option<&[u8]> {
        let start = element.checked_add(offset)?;
        self.bytes.get(start..start.checked_add(length)?)
    }

    /// Returns a leaf element, or `None` if any part of it lies outside the page.
    pub(super) fn record(&self, index: usize) -> Option<Record<'_>> {
        let at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
        let u32_field = |field| Some(u32_at(&self.bytes, at + field)? as usize);
        let offset = u32_field(4)?;
        let key_bytes = u32_field(8)?;
        let value_bytes = u32_field(12)?;
        Some(Record {
            is_bucket: u32_at(&self.bytes, at)? & IS_BUCKET != 0,
            key: self.slice(at, offset, key_bytes)?,
            value: self.slice(at, offset.checked_add(key_bytes)?, value_bytes)?,
        })
    }

    /// Returns the key of a branch element.
    pub(super) fn branch_key(&self, index: usize) -> Option<&[u8]> {
        let at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
        let u32_field = |field| Some(u32_at(&self.bytes, at + field)? as usize);
        self.slice(at, u32_field(0)?, u32_field(4)?)
    }

    /// Returns the child page ID of a branch element.
    pub(super) fn child(&self, index: usize) -> Option<u64> {
        u64_at(&self.bytes, PAGE_HEADER_BYTES + index * ELEMENT_BYTES + 8)
    }
}

impl Bucket<'_> {
    /// Calls `visit` with each record in key order: its key, its value and whether it is a nested
    /// bucket.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error, on corruption such as unordered keys, or if `visit` fails.
    pub fn walk<E: From<BoltError>>(
        &self,
        mut visit: impl FnMut(&[u8], &[u8], bool) -> std::result::Result<(), E>,
    ) -> std::result::Result<(), E> {
        self.walk_with_positions(|key, value, is_bucket, _| visit(key, value, is_bucket))
    }

    /// Like [`walk`](Self::walk), but also passes the position of each value in the file, unless the
    /// bucket is inline.
    pub(crate) fn walk_with_positions<E: From<BoltError>>(
        &self,
        mut visit: impl FnMut(&[u8], &[u8], bool, Option<u64>) -> std::result::Result<(), E>,
    ) -> std::result::Result<(), E> {
        let mut reader = PageReader::new(self.database);
        let mut last_key: Option<Vec<u8>> = None;
        // The pages from the root down, each with the index of its next element.
        let mut path = vec![(self.root(&mut reader)?, 0)];
        // More visits than pages means that the page references form a cycle.
        let mut visits_left = self.database.pages;
        while let Some((page, next)) = path.last_mut() {
            if *next == page.count {
                path.pop();
                continue;
            }
            let index = *next;
            *next += 1;

            if page.flags & LEAF != 0 {
                let Some(Record {
                    is_bucket,
                    key,
                    value,
                }) = page.record(index)
                else {
                    return Err(BoltError::Damaged("a record lies outside its page").into());
                };
                if last_key.as_deref().is_some_and(|last_key| last_key >= key) {
                    return Err(BoltError::Damaged("its keys are not in order").into());
                }
                let key_buffer = last_key.get_or_insert_default();
                key_buffer.clear();
                key_buffer.extend_from_slice(key);

                // `value` is a slice of the page, so the addresses give its offset in the page.
                let offset = (value.as_ptr().addr() - page.bytes.as_ptr().addr()) as u64;
                visit(key, value, is_bucket, page.at.map(|at| at + offset))?;
                continue;
            }

            // The page is a branch, so descend into its next child.
            let child = page.child(index).unwrap_or_default();
            if path.len() == DEPTH_MAX || visits_left == 0 {
                return Err(BoltError::Damaged("its page references form a cycle").into());
            }
            visits_left -= 1;
            path.push((self.expect_tree_page(reader.page(child)?)?, 0));
        }
        Ok(())
    }

    fn root(&self, reader: &mut PageReader<'_>) -> Result<Page> {
        self.expect_tree_page(match &self.inline {
            Some(bytes) => Page::new(bytes.clone(), None)?,
            None => reader.page(self.root)?,
        })
    }

    /// Returns `page` if it is either a branch or a leaf.
    fn expect_tree_page(&self, page: Page) -> Result<Page> {
        match page.flags & (BRANCH | LEAF) {
            BRANCH | LEAF => Ok(page),
            _ => corrupt("a tree page is neither a branch nor a leaf"),
        }
    }
}
