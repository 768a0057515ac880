//! The sizes of all prefixes, in bounded memory.
//!
//! The key `a/b/c` adds its size to the nodes `a/`, `a/b/` and `a/b/c`. When there are too many
//! nodes, the smaller half is dropped. That is called merging them into their parents, whose sums
//! already include theirs.

use std::collections::HashMap;

/// The number of prefixes and keys kept. Above it, the smaller half is merged into its parents.
const NODES_MAX: usize = if cfg!(test) { 64 } else { 100_000 };
/// The number of path segments. Deeper keys count towards their prefix at this depth.
const DEPTH_MAX: usize = 12;
/// The longest segment. Segments that begin with the same bytes up to here are merged.
const SEGMENT_BYTES_MAX: usize = 128;

/// The totals of some keys.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Sums {
    pub keys: u64,
    pub bytes: u64,
    /// The number of writes since the keys were created.
    pub writes: u64,
    /// The size of all retained versions, including the live ones, if the history was read.
    pub retained: u64,
}

/// A prefix or a key.
#[derive(Debug, Default)]
pub struct Node {
    pub sums: Sums,
    /// The next path segments. They may account for only part of `sums`.
    pub children: HashMap<Box<[u8]>, Node>,
}

/// A tree of path segments.
///
/// A node's sums are exact unless it was merged into its parent and then created again, at zero.
/// That cannot happen to the live keys, which arrive in order: only the prefixes of the latest key
/// can get further keys, and those are never merged.
#[derive(Debug)]
pub struct Tree {
    pub root: Node,
    separator: u8,
    nodes: usize,
}

impl Tree {
    /// Creates an empty tree of paths whose segments end with `separator`.
    pub fn new(separator: u8) -> Self {
        Self {
            root: Node::default(),
            separator,
            nodes: 0,
        }
    }

    /// Adds the sums of one key.
    pub fn add(&mut self, key: &[u8], sums: Sums) {
        let separator = self.separator;
        let path = || {
            let segments = key
                .split_inclusive(move |byte| *byte == separator)
                .take(DEPTH_MAX);
            segments.map(|segment| &segment[..segment.len().min(SEGMENT_BYTES_MAX)])
        };

        let mut node = &mut self.root;
        node.sums.add(sums);
        for segment in path() {
            node = node.children.entry(segment.into()).or_insert_with(|| {
                self.nodes += 1;
                Node::default()
            });
            node.sums.add(sums);
        }

        if self.nodes > NODES_MAX {
            let mut sizes = Vec::with_capacity(self.nodes);
            self.root.collect_sizes(&mut sizes);
            let median = *sizes.select_nth_unstable(self.nodes / 2).1;
            self.nodes = self.root.prune(median, &Vec::from_iter(path()));
        }
    }
}

impl Sums {
    /// Returns the size of the live keys and their history.
    pub fn total(&self) -> u64 {
        self.bytes.max(self.retained)
    }

    /// Adds `other` to the totals.
    pub fn add(&mut self, other: Self) {
        self.keys += other.keys;
        self.bytes += other.bytes;
        self.retained += other.retained;
        self.writes = self.writes.saturating_add(other.writes);
    }
}

impl Node {
    fn collect_sizes(&self, sizes: &mut Vec<u64>) {
        for child in self.children.values() {
            sizes.push(child.sums.total());
            child.collect_sizes(sizes);
        }
    }

    /// Removes the descendants of at most `bytes`, except those on `path`, which may still grow.
    /// Returns the number of descendants left.
    fn prune(&mut self, bytes: u64, path: &[&[u8]]) -> usize {
        let mut kept_count = 0;
        self.children.retain(|segment, child| {
            let on_path = path
                .split_first()
                .filter(|(first, _)| **first == &segment[..]);
            let is_kept = on_path.is_some() || child.sums.total() > bytes;
            if is_kept {
                kept_count += 1 + child.prune(bytes, on_path.map_or(&[][..], |(_, below)| below));
            }
            is_kept
        });
        self.children.shrink_to_fit();
        kept_count
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_prefixes_stay_exact_while_small_keys_are_merged() {
        let mut tree = Tree::new(b'/');
        let prefixes = [("a/", 1000, 10), ("b/", 1, 5000), ("c/", 3000, 1)];
        for (prefix, keys, bytes) in prefixes {
            for key in 0..keys {
                let one = Sums {
                    keys: 1,
                    bytes,
                    writes: 2,
                    retained: 0,
                };
                tree.add(format!("{prefix}{key:04}").as_bytes(), one);
                let mut sizes = Vec::new();
                tree.root.collect_sizes(&mut sizes);
                assert!(sizes.len() <= NODES_MAX);
            }
        }
        for (prefix, keys, bytes) in prefixes {
            let sums = Sums {
                keys,
                bytes: keys * bytes,
                writes: 2 * keys,
                retained: 0,
            };
            assert_eq!(tree.root.children[prefix.as_bytes()].sums, sums);
        }
        assert_eq!(tree.root.sums.keys, 4001);
    }
}
