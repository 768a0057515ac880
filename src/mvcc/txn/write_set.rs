//! Detects transactions that write the same key twice, using only the request.

use crate::error::{Error, Result};
use crate::pb::etcdserverpb::RequestOp;
use crate::pb::etcdserverpb::request_op::Request;
use std::collections::{BTreeMap, BTreeSet};

/// The keys that a branch writes. No key may be put twice, or both put and deleted.
///
/// When two sets are compared or merged, the smaller one is iterated. This keeps the check fast for
/// large, deeply nested transactions.
#[derive(Default)]
pub struct WriteSet<'a> {
    puts: BTreeSet<&'a [u8]>,
    deletes: Deletes<'a>,
}

/// The deleted keys and ranges.
#[derive(Default)]
struct Deletes<'a> {
    points: BTreeSet<&'a [u8]>,
    /// Maps the start of each range to its end. The ranges neither overlap nor touch.
    spans: BTreeMap<&'a [u8], &'a [u8]>,
}

impl<'a> WriteSet<'a> {
    /// Returns the write set of a branch, including its nested transactions.
    pub fn of(ops: &'a [RequestOp]) -> Result<Self> {
        let mut all = Self::default();
        // Deletes may overlap each other, so they need no check. They are collected first, because
        // a put conflicts with a delete of its branch even if the delete comes later.
        for op in ops {
            if let Some(Request::RequestDeleteRange(delete)) = &op.request {
                all.deletes.add(&delete.key, &delete.range_end);
            }
        }

        for op in ops {
            let Some(Request::RequestTxn(txn)) = &op.request else {
                continue;
            };
            let success = Self::of(&txn.success)?;
            let failure = Self::of(&txn.failure)?;
            // Only one of the two branches runs, so they may share keys.
            all.add_puts(union(success.puts, failure.puts))?;
            all.deletes.merge(success.deletes);
            all.deletes.merge(failure.deletes);
        }

        let puts = ops.iter().filter_map(|op| match &op.request {
            Some(Request::RequestPut(put)) => Some(put.key.as_ref()),
            _ => None,
        });
        for key in puts {
            if all.deletes.contains(key) || !all.puts.insert(key) {
                return Err(Error::DuplicateKey);
            }
        }
        Ok(all)
    }

    fn add_puts(&mut self, puts: BTreeSet<&'a [u8]>) -> Result<()> {
        if !self.puts.is_disjoint(&puts) || self.deletes.contains_any(&puts) {
            return Err(Error::DuplicateKey);
        }
        self.puts = union(std::mem::take(&mut self.puts), puts);
        Ok(())
    }
}

impl<'a> Deletes<'a> {
    fn add(&mut self, key: &'a [u8], range_end: &'a [u8]) {
        if range_end.is_empty() {
            self.points.insert(key);
        } else if key < range_end {
            self.add_span(key, range_end);
        }
        // Elsewhere, a `range_end` of "\0" means all keys from `key` on. etcd's duplicate check
        // takes it literally, as an empty range, and so accepts a put within it. This does the
        // same.
    }

    /// Adds a range, and merges it with all those that it overlaps or touches.
    fn add_span(&mut self, mut start: &'a [u8], mut end: &'a [u8]) {
        while let Some((other_start, other_end)) = self.spans.range(..=end).next_back()
            && *other_end >= start
        {
            let other_start = *other_start;
            start = start.min(other_start);
            end = end.max(other_end);
            self.spans.remove(other_start);
        }
        self.spans.insert(start, end);
    }

    fn merge(&mut self, mut other: Self) {
        if self.spans.len() < other.spans.len() {
            std::mem::swap(&mut self.spans, &mut other.spans);
        }
        for (start, end) in other.spans {
            self.add_span(start, end);
        }
        self.points = union(std::mem::take(&mut self.points), other.points);
    }

    fn contains(&self, key: &[u8]) -> bool {
        let last = self.spans.range(..=key).next_back();
        last.is_some_and(|(_, end)| key < *end) || self.points.contains(key)
    }

    fn contains_any(&self, keys: &BTreeSet<&[u8]>) -> bool {
        if keys.len() < self.spans.len() {
            return keys.iter().any(|key| self.contains(key));
        }
        let mut spans = self.spans.iter();
        !self.points.is_disjoint(keys)
            || spans.any(|(start, end)| keys.range(*start..*end).next().is_some())
    }
}

fn union<'a>(mut one: BTreeSet<&'a [u8]>, mut other: BTreeSet<&'a [u8]>) -> BTreeSet<&'a [u8]> {
    if one.len() < other.len() {
        std::mem::swap(&mut one, &mut other);
    }
    one.extend(other);
    one
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pb::etcdserverpb::{DeleteRangeRequest, PutRequest, TxnRequest};
    use rustix::time::{ClockId, clock_gettime};

    fn put(key: String) -> Request {
        Request::RequestPut(PutRequest {
            key: key.into(),
            ..PutRequest::default()
        })
    }

    fn delete(key: String, range_end: String) -> Request {
        Request::RequestDeleteRange(DeleteRangeRequest {
            key: key.into(),
            range_end: range_end.into(),
            ..DeleteRangeRequest::default()
        })
    }

    fn branch(requests: impl IntoIterator<Item = Request>) -> Vec<RequestOp> {
        let op = |request| RequestOp {
            request: Some(request),
        };
        requests.into_iter().map(op).collect()
    }

    fn nested(success: Vec<RequestOp>, failure: Vec<RequestOp>) -> Request {
        Request::RequestTxn(TxnRequest {
            success,
            failure,
            ..TxnRequest::default()
        })
    }

    #[test]
    fn adjacent_ranges_are_merged() {
        let text = |text: &str| text.to_owned();
        let ranges = [("b", "d"), ("f", "h"), ("d", "e"), ("x", "c"), ("g", "k")];
        let deletes = ranges.map(|(start, end)| delete(text(start), text(end)));
        let deletes = branch(deletes.into_iter().chain([delete(text("m"), text(""))]));
        let writes = WriteSet::of(&deletes).unwrap_or_default();
        assert_eq!(writes.deletes.spans.len(), 2);
        for (key, is_deleted) in [
            ("a", false),
            ("b", true),
            ("d", true),
            ("e", false),
            ("f", true),
            ("jj", true),
            ("k", false),
            ("m", true),
            ("mm", false),
            ("x", false),
        ] {
            assert_eq!(writes.deletes.contains(key.as_bytes()), is_deleted, "{key}");
            let keys = BTreeSet::from([key.as_bytes()]);
            assert_eq!(writes.deletes.contains_any(&keys), is_deleted, "{key}");
        }
    }

    /// Uses many operations and deep nesting, which would be slow with a quadratic check.
    #[test]
    fn large_transaction_is_checked_quickly() {
        const COUNT: usize = 20_000;
        const DEPTH: usize = 40;
        let puts = (0..COUNT).map(|number| put(format!("{number:05}")));
        let deletes = (0..COUNT).map(|number| delete(format!("{number:05}a"), String::new()));
        let spans =
            (0..COUNT).map(|number| delete(format!("{number:05}b"), format!("{number:05}c")));
        let mut ops = branch(deletes.chain(spans).chain(puts));
        for level in 0..DEPTH {
            let own = delete(format!("x{level}"), format!("x{level}a"));
            ops = branch([own, nested(ops, Vec::new())]);
        }
        let cpu_seconds = || clock_gettime(ClockId::ThreadCPUTime).tv_sec;
        let begin = cpu_seconds();
        assert!(WriteSet::of(&ops).is_ok());
        assert!(cpu_seconds() - begin < 5);
        ops.extend(branch([put("00007b".to_owned())]));
        assert!(WriteSet::of(&ops).is_err());
    }
}
