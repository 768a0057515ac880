//! Verifies the parts of a file that a walk through its records does not need, but on which bbolt
//! relies: both meta pages, the keys in branch pages, and the use of every page.

use super::read::{DEPTH_MAX, Page, PageReader, Result, meta};
use super::*;

/// The page flag of a free list.
const FREE_LIST: u16 = 0x10;
/// The element count of a free list whose real count is stored as its first element.
const LONG_LIST: usize = 0xffff;

/// What is wrong, or an I/O error.
enum Failure {
    Corrupt(String),
    Io(io::Error),
}

type Checked<T = ()> = std::result::Result<T, Failure>;

fn ensure(holds: bool, id: u64, problem: &str) -> Checked {
    if !holds {
        return Err(Failure::Corrupt(format!("page {id} {problem}")));
    }
    Ok(())
}

impl Database {
    /// Describes each invalid meta page, and the first problem with the other pages.
    ///
    /// Fails on an I/O error.
    pub(crate) fn verify(&self) -> Result<Vec<String>> {
        let mut problems = Vec::new();
        for id in 0..2 {
            let page = self.read_at(id * self.page_bytes as u64, self.page_bytes)?;
            let has_header = u64_at(&page, 0) == Some(id) && u16_at(&page, 8) == Some(META);
            if !has_header || meta(&page[PAGE_HEADER_BYTES..]).is_none() {
                problems.push(format!("meta page {id} is invalid"));
            }
        }

        let mut pages = Pages::new(self);
        let checked = pages.verify_tree(self.root, &[], None, 0);
        match checked.and_then(|()| pages.verify_free_list()) {
            Ok(()) => {}
            Err(Failure::Corrupt(problem)) => problems.push(problem),
            Err(Failure::Io(error)) => return Err(error.into()),
        }
        Ok(problems)
    }

    /// Returns the size of all pages and of those in use, or `None` if a tree cannot be read.
    pub(crate) fn usage(&self) -> Option<(u64, u64)> {
        let mut pages = Pages::new(self);
        pages.verify_tree(self.root, &[], None, 0).ok()?;
        // The two meta pages belong to no tree, but are always in use.
        let used = 2 + pages.is_used.iter().filter(|is_used| **is_used).count();
        Some((
            self.pages * self.page_bytes as u64,
            (used * self.page_bytes) as u64,
        ))
    }

    /// Returns whether the file was written as a snapshot, and has nothing after its pages. A
    /// database in use grows ahead of its pages, and its meta pages describe two different commits.
    pub(crate) fn is_bare_snapshot(&self) -> Result<bool> {
        let metas = self.read_at(0, 2 * self.page_bytes)?;
        let root = |at: usize| meta(&metas[at + PAGE_HEADER_BYTES..]).map(|meta| meta.root);
        let is_exact = self.file.metadata()?.len() == self.pages * self.page_bytes as u64;
        Ok(is_exact && root(0) == root(self.page_bytes))
    }
}

/// Tracks which pages are accounted for.
struct Pages<'a> {
    database: &'a Database,
    reader: PageReader<'a>,
    is_used: Vec<bool>,
}

impl<'a> Pages<'a> {
    fn new(database: &'a Database) -> Self {
        Self {
            database,
            reader: PageReader::new(database),
            is_used: vec![false; database.pages as usize],
        }
    }

    /// Reads a page, and marks it and its overflow pages as used.
    fn claim(&mut self, id: u64) -> Checked<Page> {
        let page = self.reader.page(id).map_err(|error| match error {
            BoltError::Io(error) => Failure::Io(error),
            BoltError::Damaged(what) => Failure::Corrupt(format!("page {id} is invalid: {what}")),
        })?;
        for id in (id..).take(page.bytes.len() / self.database.page_bytes) {
            let was_used = std::mem::replace(&mut self.is_used[id as usize], true);
            ensure(!was_used, id, "is referenced twice")?;
        }
        Ok(page)
    }

    /// Verifies a subtree, whose keys must be at least `low` and less than `high`.
    fn verify_tree(&mut self, id: u64, low: &[u8], high: Option<&[u8]>, depth: usize) -> Checked {
        let page = self.claim(id)?;
        self.verify_node(&page, id, low, high, depth)
    }

    /// Verifies the page `id` of a tree, or the page of an inline bucket within it.
    fn verify_node(
        &mut self,
        page: &Page,
        id: u64,
        low: &[u8],
        high: Option<&[u8]>,
        depth: usize,
    ) -> Checked {
        ensure(depth < DEPTH_MAX, id, "is nested too deeply")?;
        let is_branch = page.flags == BRANCH && page.count > 0;
        let has_type = is_branch || page.flags == LEAF;
        ensure(has_type, id, "is neither a branch nor a leaf")?;

        let key = |index| {
            if is_branch {
                page.branch_key(index)
            } else {
                page.record(index).map(|record| record.key)
            }
        };
        let keys: Vec<&[u8]> = (0..page.count).map_while(key).collect();
        ensure(keys.len() == page.count, id, "has a key outside of it")?;
        let is_sorted = keys.is_sorted_by(|a, b| a < b);
        let starts_within = keys.first().is_none_or(|first| *first >= low);
        let ends_within = keys
            .last()
            .zip(high)
            .is_none_or(|(last, high)| *last < high);
        let is_within = starts_within && ends_within;
        ensure(is_sorted && is_within, id, "has a key that is out of order")?;

        for (index, key) in keys.iter().enumerate() {
            if is_branch {
                // A child holds the keys from its own key in the branch up to that of the next
                // child. The last child inherits the upper limit of the branch.
                let child = page.child(index).unwrap_or_default();
                self.verify_tree(child, key, keys.get(index + 1).copied().or(high), depth + 1)?;
            } else if let Some(record) = page.record(index)
                && record.is_bucket
            {
                self.verify_bucket(record.value, id, depth + 1)?;
            }
        }
        Ok(())
    }

    /// Verifies a bucket whose header is stored in page `id`.
    ///
    /// The header has 16 bytes, and starts with the ID of the bucket's root page. A small bucket is
    /// stored inline instead: that ID is 0, and its only leaf follows the header.
    fn verify_bucket(&mut self, header: &[u8], id: u64, depth: usize) -> Checked {
        let invalid = || ensure(false, id, "has an invalid bucket");
        let (Some(root), Some(inline)) = (u64_at(header, 0), header.get(16..)) else {
            return invalid();
        };
        if root != 0 {
            return self.verify_tree(root, &[], None, depth);
        }

        match Page::new(inline.to_vec().into(), None) {
            Ok(page) if page.flags == LEAF => self.verify_node(&page, id, &[], None, depth),
            _ => invalid(),
        }
    }

    /// Verifies that a stored free list has exactly the pages that the trees do not use.
    fn verify_free_list(&mut self) -> Checked {
        let id = self.database.free_list;
        if id == NO_FREE_LIST {
            return Ok(());
        }
        let page = self.claim(id)?;
        ensure(page.flags == FREE_LIST, id, "is not the free list")?;

        let (numbers, _) = page.bytes[PAGE_HEADER_BYTES..].as_chunks();
        let mut numbers = numbers.iter().copied().map(u64::from_le_bytes);
        let count = match page.count {
            LONG_LIST => numbers.next().unwrap_or_default() as usize,
            count => count,
        };
        ensure(count <= numbers.len(), id, "has a truncated free list")?;

        for free in numbers.take(count) {
            let exists = (2..self.database.pages).contains(&free);
            ensure(exists, free, "is in the free list, but is out of range")?;
            let was_used = std::mem::replace(&mut self.is_used[free as usize], true);
            ensure(!was_used, free, "is in the free list twice, or is in use")?;
        }

        match (2..self.database.pages).find(|id| !self.is_used[*id as usize]) {
            Some(lost) => ensure(false, lost, "is neither in use nor in the free list"),
            None => Ok(()),
        }
    }
}
