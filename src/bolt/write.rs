//! Writes a bbolt file from sorted records, keeping one page per tree level in memory.
//!
//! Each bucket is a B+ tree that is built from the bottom up. Records fill a leaf, at level 0. When
//! the leaf is full, it is appended to the file, and its first key and page ID become an element of
//! the branch at level 1. Branches fill up in the same way. At the end of the bucket, the
//! unfinished pages are written from the leaf upwards, and the last of them is the root.

use super::*;
use std::collections::BTreeMap;
use std::io::{Seek, SeekFrom, Write};

/// The maximum combined size of a key and its value.
const ITEM_BYTES_MAX: usize = u32::MAX as usize / 2;
/// The number of elements that a branch accepts regardless of key size. A full branch passes one
/// element on to the next, and must keep two: etcd crashes when it deletes from a branch with a
/// single element.
const BRANCH_ELEMENTS_MIN: usize = 3;

/// A bbolt file writer. The records of each bucket must be added in key order.
pub struct Writer<F> {
    file: F,
    next_page: u64,
    /// The root page of each finished bucket, by name.
    buckets: BTreeMap<Vec<u8>, u64>,
    /// The name and the tree of the bucket that receives records.
    open: Option<(Vec<u8>, Tree)>,
}

/// A bucket being written: the unfinished page of each level, starting with the leaf.
#[derive(Default)]
struct Tree {
    levels: Vec<Page>,
}

/// A page being filled.
struct Page {
    flags: u16,
    elements: Vec<Element>,
    /// The encoded size, including the header.
    bytes: usize,
}

/// A record in a leaf, or a reference to a child page in a branch.
struct Element {
    /// The flags of a record, or the page ID of a child.
    flags_or_child: u64,
    key: Vec<u8>,
    /// This is empty in a branch.
    value: Vec<u8>,
}

impl Element {
    fn record(flags: u32, key: Vec<u8>, value: Vec<u8>) -> Self {
        Self {
            flags_or_child: u64::from(flags),
            key,
            value,
        }
    }

    fn child(id: u64, first_key: Vec<u8>) -> Self {
        Self {
            flags_or_child: id,
            key: first_key,
            value: Vec::new(),
        }
    }

    fn bytes(&self) -> usize {
        ELEMENT_BYTES + self.key.len() + self.value.len()
    }
}

impl Page {
    fn new(flags: u16) -> Self {
        Self {
            flags,
            elements: Vec::new(),
            bytes: PAGE_HEADER_BYTES,
        }
    }

    /// Returns whether the page accepts `element`. Its first elements are accepted at any size, and
    /// continue in overflow pages.
    fn fits(&self, element: &Element) -> bool {
        let needed = element.bytes();
        let elements_min = match self.flags {
            BRANCH => BRANCH_ELEMENTS_MIN,
            _ => 1,
        };
        self.elements.len() < elements_min || self.bytes + needed <= PAGE_BYTES
    }

    fn add(&mut self, element: Element) {
        self.bytes += element.bytes();
        self.elements.push(element);
    }

    fn encode(&self, id: u64) -> Vec<u8> {
        let pages = self.bytes.div_ceil(PAGE_BYTES);
        let mut page = header(id, self.flags, self.elements.len(), pages - 1);

        // The elements have a fixed size, and all keys and values follow them. Each element points
        // to its key with an offset that counts from the element itself.
        let mut key_position = PAGE_HEADER_BYTES + ELEMENT_BYTES * self.elements.len();
        for (index, element) in self.elements.iter().enumerate() {
            let Element {
                flags_or_child,
                key,
                value,
            } = element;
            let offset = (key_position - PAGE_HEADER_BYTES - ELEMENT_BYTES * index) as u32;
            if self.flags == LEAF {
                page.extend((*flags_or_child as u32).to_le_bytes());
                page.extend(offset.to_le_bytes());
                page.extend((key.len() as u32).to_le_bytes());
                page.extend((value.len() as u32).to_le_bytes());
            } else {
                page.extend(offset.to_le_bytes());
                page.extend((key.len() as u32).to_le_bytes());
                page.extend(flags_or_child.to_le_bytes());
            }
            key_position += key.len() + value.len();
        }

        for Element { key, value, .. } in &self.elements {
            page.extend(key);
            page.extend(value);
        }
        page.resize(pages * PAGE_BYTES, 0);
        page
    }
}

fn header(id: u64, flags: u16, count: usize, overflow: usize) -> Vec<u8> {
    let mut page = Vec::with_capacity((1 + overflow) * PAGE_BYTES);
    page.extend(id.to_le_bytes());
    page.extend(flags.to_le_bytes());
    page.extend((count as u16).to_le_bytes());
    page.extend((overflow as u32).to_le_bytes());
    page
}

impl<F: Write + Seek> Writer<F> {
    /// Creates a writer. `file` must be positioned at its start.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error.
    pub fn new(mut file: F) -> io::Result<Self> {
        // Reserve the meta pages, which `finish` fills in.
        file.write_all(&[0; 2 * PAGE_BYTES])?;
        Ok(Self {
            file,
            next_page: 2,
            buckets: BTreeMap::new(),
            open: None,
        })
    }

    /// Returns the file, which has received all full pages.
    pub(crate) fn file_mut(&mut self) -> &mut F {
        &mut self.file
    }

    /// Finishes the current bucket and starts a new one.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error.
    pub fn bucket(&mut self, name: &str) -> io::Result<()> {
        self.close_bucket()?;
        self.open = Some((name.as_bytes().to_vec(), Tree::default()));
        Ok(())
    }

    /// Adds a record to the current bucket.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error, if the record is too large, or if no bucket was started.
    pub fn put(&mut self, key: Vec<u8>, value: Vec<u8>) -> io::Result<()> {
        if key.len() + value.len() > ITEM_BYTES_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        let Some((name, mut tree)) = self.open.take() else {
            return Err(io::Error::other(
                "a record was added before the first bucket",
            ));
        };
        let result = self.add(&mut tree, 0, LEAF, Element::record(0, key, value));
        self.open = Some((name, tree));
        result
    }

    /// Writes the remaining pages and the meta pages, and returns the file.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error.
    pub fn finish(mut self) -> io::Result<F> {
        self.close_bucket()?;

        // The root of the file is a tree that maps the name of each bucket to its header, which
        // consists of the bucket's root page and a sequence number.
        let mut buckets = Tree::default();
        for (name, root) in std::mem::take(&mut self.buckets) {
            let mut bucket = root.to_le_bytes().to_vec();
            bucket.extend(0u64.to_le_bytes());
            self.add(
                &mut buckets,
                0,
                LEAF,
                Element::record(IS_BUCKET, name, bucket),
            )?;
        }
        let root = self.close(buckets)?;

        // Both meta pages describe the same tree. Their page IDs, 0 and 1, also serve as their
        // transaction IDs. The two zeros below are the flags and the root bucket's sequence number.
        let pages = self.next_page;
        self.file.seek(SeekFrom::Start(0))?;
        for transaction in 0..2u64 {
            let mut page = header(transaction, META, 0, 0);
            for number in [MAGIC, VERSION, PAGE_BYTES as u32, 0] {
                page.extend(number.to_le_bytes());
            }
            for number in [root, 0, NO_FREE_LIST, pages, transaction] {
                page.extend(number.to_le_bytes());
            }
            page.extend(checksum(&page[PAGE_HEADER_BYTES..]).to_le_bytes());
            page.resize(PAGE_BYTES, 0);
            self.file.write_all(&page)?;
        }

        self.file.seek(SeekFrom::End(0))?;
        Ok(self.file)
    }

    fn close_bucket(&mut self) -> io::Result<()> {
        let Some((name, tree)) = self.open.take() else {
            return Ok(());
        };
        let root = self.close(tree)?;
        self.buckets.insert(name, root);
        Ok(())
    }

    /// Adds an element to a level. A full page is written out and linked from the level above.
    fn add(
        &mut self,
        tree: &mut Tree,
        level: usize,
        flags: u16,
        element: Element,
    ) -> io::Result<()> {
        if tree.levels.len() == level {
            tree.levels.push(Page::new(flags));
        }

        if !tree.levels[level].fits(&element) {
            let mut full = std::mem::replace(&mut tree.levels[level], Page::new(flags));
            // The next branch takes over one element, so that it does not end up with only one.
            if flags == BRANCH
                && let Some(last) = full.elements.pop()
            {
                full.bytes -= last.bytes();
                tree.levels[level].add(last);
            }
            let (id, first_key) = self.write(full)?;
            self.add(tree, level + 1, BRANCH, Element::child(id, first_key))?;
        }
        tree.levels[level].add(element);
        Ok(())
    }

    /// Writes the unfinished pages and returns the root page ID.
    fn close(&mut self, mut tree: Tree) -> io::Result<u64> {
        if tree.levels.is_empty() {
            tree.levels.push(Page::new(LEAF));
        }
        let mut level = 0;
        loop {
            let flags = tree.levels[level].flags;
            let last = std::mem::replace(&mut tree.levels[level], Page::new(flags));
            let (id, first_key) = self.write(last)?;
            level += 1;
            if level == tree.levels.len() {
                return Ok(id);
            }
            self.add(&mut tree, level, BRANCH, Element::child(id, first_key))?;
        }
    }

    /// Writes a page and returns its ID and first key.
    fn write(&mut self, page: Page) -> io::Result<(u64, Vec<u8>)> {
        let id = self.next_page;
        let bytes = page.encode(id);
        self.file.write_all(&bytes)?;
        self.next_page += (bytes.len() / PAGE_BYTES) as u64;
        let first = page.elements.into_iter().next();
        Ok((id, first.map(|element| element.key).unwrap_or_default()))
    }
}
