//! The page of `inspect-keyspace --html`: a treemap of prefixes, value sizes, churn and the largest
//! keys. It shows the names of keys, but no values.

mod tree;

use crate::error::UsageError;
use crate::output::encoding::printable;
use crate::output::html::treemap::{self, Item};
use crate::output::html::{Markup, Page, bar_table};
use crate::output::{bytes, or_dash};
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;
use tree::{Node, Sums, Tree};

/// The number of rows in each ranking of keys.
const RANKED_KEYS: usize = 20;
/// The number of tiles of one prefix. The smaller parts share one more.
const TILES_MAX: usize = 80;
const NAME_CHARS_MAX: usize = 160;
/// The colors of the treemap. Each but the first covers a factor of ten.
const HEATS: [&str; 5] = [
    "under 2 writes per key",
    "2 to 9",
    "10 to 99",
    "100 to 999",
    "1000 or more",
];

/// Collects the figures of the page, in bounded memory.
pub struct KeyspacePage {
    page: Page,
    tree: Tree,
    /// The keys by value size, rounded up to a power of four.
    sizes: BTreeMap<u64, Sums>,
    largest: Ranking,
    most_written: Ranking,
    /// Whether the source counts the writes of a key. If not, all sums of writes are 0.
    has_writes: bool,
}

/// The keys with the highest scores, highest first.
#[derive(Default)]
struct Ranking(Vec<Ranked>);

struct Ranked {
    score: u64,
    key: String,
    sums: Sums,
}

impl KeyspacePage {
    /// Starts a page, and fails if `path` cannot be written. Path segments end with `separator`.
    pub fn new(path: &Path, separator: u8, has_writes: bool) -> Result<Self> {
        Ok(Self {
            page: Page::new(path, "Keyspace")
                .map_err(|error| UsageError::new(error.to_string()))?,
            tree: Tree::new(separator),
            sizes: BTreeMap::new(),
            largest: Ranking::default(),
            most_written: Ranking::default(),
            has_writes,
        })
    }

    /// Counts a live key.
    pub fn add(&mut self, kv: &KeyValue) {
        let key = &kv.key[..];
        let value_bytes = kv.value.len() as u64;
        let sums = Sums {
            keys: 1,
            bytes: key.len() as u64 + value_bytes,
            writes: if self.has_writes {
                kv.version.max(1) as u64
            } else {
                0
            },
            retained: 0,
        };
        self.tree.add(key, sums);

        // The size is rounded up to a power of four, which is a power of two with an even exponent.
        // For 100 bytes, the next power of two is 2^7, so the value counts towards 2^8 = 256.
        let bits = value_bytes.max(16).next_power_of_two().ilog2();
        self.sizes
            .entry(1 << bits.next_multiple_of(2))
            .or_default()
            .add(sums);

        self.largest.add(sums.bytes, key, sums);
        self.most_written.add(sums.writes, key, sums);
    }

    /// Counts a retained version or deletion.
    pub fn add_version(&mut self, kv: &KeyValue) {
        let retained = (kv.key.len() + kv.value.len()) as u64;
        self.tree.add(
            &kv.key,
            Sums {
                retained,
                ..Sums::default()
            },
        );
    }

    /// Writes the page for the keys of `source` at `revision`.
    pub fn write(mut self, source: &str, revision: i64) -> Result<()> {
        let total = self.tree.root.sums;
        let heading = format!("{source} at revision {revision}");
        if total.total() == 0 {
            self.page.section(&heading, "There are no keys.", []);
            return self.page.write();
        }

        let mut root = item(Vec::new(), &self.tree.root, total);
        if root.children.is_empty() {
            // A panel shows only the children of its item, so a single key needs a parent.
            root.children.push(item(Vec::new(), &self.tree.root, total));
        }
        let heats = if self.has_writes {
            HEATS
        } else {
            ["writes are not counted"; 5]
        };
        self.page.section(
            &heading,
            "The area of a prefix is the size of its live keys and values, and of their history if \
             --versions or --kubernetes was given. Its color is their churn. Click a prefix to \
             zoom in, and the path above to zoom out.",
            [treemap::draw(&root, heats)],
        );

        let by_size = |weight: fn(&Sums) -> u64, column: &str, text: fn(u64) -> String| {
            let rows = self.sizes.iter().map(|(limit, sums)| {
                let cells = vec![format!("up to {}", bytes(*limit)), text(weight(sums))];
                (cells, weight(sums) as f64)
            });
            bar_table(&["Value size", column], rows)
        };
        let figures = [
            by_size(|sums| sums.keys, "Keys", |keys| keys.to_string()),
            by_size(|sums| sums.bytes, "Total size", bytes),
        ];
        let text = "How many keys have values of each size, and how much space they take.";
        self.page.section("Value sizes", text, figures);

        let text = "The size of each key with its current value.";
        self.page
            .section("Largest keys", text, [self.largest.table()]);

        let text = "The keys with the most writes since their creation. Each write is stored until \
                    it is compacted.";
        if self.has_writes {
            self.page
                .section("Churn", text, [self.most_written.table()]);
        }
        self.page.write()
    }
}

impl Ranking {
    fn add(&mut self, score: u64, key: &[u8], sums: Sums) {
        let index = self.0.partition_point(|ranked| ranked.score >= score);
        if index < RANKED_KEYS {
            let key = printable(key, NAME_CHARS_MAX);
            self.0.insert(index, Ranked { score, key, sums });
            self.0.truncate(RANKED_KEYS);
        }
    }

    fn table(self) -> Markup {
        let rows = self.0.into_iter().map(|Ranked { score, key, sums }| {
            let writes = (sums.writes > 0).then(|| sums.writes.to_string());
            let cells = vec![key, bytes(sums.bytes), or_dash(writes)];
            (cells, score as f64)
        });
        bar_table(&["Key", "Size", "Writes"], rows)
    }
}

/// Converts a node to a treemap item. `total` has the sums of the whole keyspace.
///
/// A prefix whose keys all continue with the same segment is joined with it. So `/`, `registry/`
/// becomes one tile named `/registry/`, and the user need not click through both.
fn item(mut name: Vec<u8>, mut node: &Node, total: Sums) -> Item {
    while let Some((segment, only)) = node
        .children
        .iter()
        .find(|(_, child)| child.sums == node.sums)
    {
        name.extend_from_slice(segment);
        node = only;
    }

    let mut largest = Vec::from_iter(&node.children);
    largest.sort_unstable_by_key(|&(segment, child)| (Reverse(child.sums.total()), segment));
    largest.truncate(TILES_MAX);

    let mut shown = Sums::default();
    let mut children = Vec::new();
    for (segment, child) in largest {
        shown.add(child.sums);
        children.push(item(segment.to_vec(), child, total));
    }

    // One more tile stands for the children beyond the limit, and those that the tree has dropped.
    if !children.is_empty() && shown.total() < node.sums.total() {
        let others = Sums {
            keys: node.sums.keys - shown.keys,
            bytes: node.sums.bytes - shown.bytes,
            retained: node.sums.retained - shown.retained,
            writes: node.sums.writes.saturating_sub(shown.writes),
        };
        children.push(leaf("(others)".to_owned(), others, total));
        children.sort_by_key(|child| Reverse(child.weight));
    }

    let name = if name.is_empty() {
        "(all keys)".to_owned()
    } else {
        printable(&name, NAME_CHARS_MAX)
    };
    Item {
        children,
        ..leaf(name, node.sums, total)
    }
}

fn leaf(name: String, sums: Sums, total: Sums) -> Item {
    let share = 100.0 * sums.total() as f64 / total.total() as f64;
    let history = match sums.total() - sums.bytes {
        0 => String::new(),
        size => format!(", {} of history", bytes(size)),
    };
    let count = |count: u64, thing: &str| match count {
        1 => format!("1 {thing}"),
        count => format!("{count} {thing}s"),
    };

    let writes = match sums.writes {
        0 => String::new(),
        writes => format!(", {}", count(writes, "write")),
    };

    let writes_per_key = sums.writes / sums.keys.max(1);
    Item {
        name,
        summary: bytes(sums.total()),
        details: format!(
            "{} ({share:.1}%), {}{writes}{history}",
            bytes(sums.total()),
            count(sums.keys, "key")
        ),
        weight: sums.total().max(1),
        heat: [2, 10, 100, 1000].partition_point(|threshold| *threshold <= writes_per_key),
        children: Vec::new(),
    }
}
