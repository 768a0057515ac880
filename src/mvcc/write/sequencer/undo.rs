//! Undoes the steps of a large transaction that was interrupted (ADR 4).
//!
//! The changes are undone from last to first. The store therefore always holds a prefix of the
//! transaction, which readers can ignore and another server can continue to undo.

use crate::error::Result;
use crate::mvcc::keyspace::lookup::missing_change;
use crate::mvcc::keyspace::{Change, Current, Layout, Revision, blob, changes};
use crate::mvcc::overlay::steps::Steps;
use crate::store::{Direction, Op, PageLimit, View};
use bytes::Bytes;

/// Number of replaced versions that are read at a time. Each value may be 64 KiB.
const READ_KEYS: usize = 128;

/// Removes the changes of the unfinished transaction. Steps do not advance the state's revision, so
/// if the state is at revision 7, these are the history records of revision 8.
pub async fn undo(steps: &mut Steps, layout: &Layout) -> Result<()> {
    let revision = steps.state().revision;
    let start = changes::after(layout, revision);
    let mut end = changes::after(layout, revision + 1);
    let limit = PageLimit {
        items: usize::MAX,
        // Undoing a change writes its key at least twice.
        bytes: steps.step_bytes / 2,
    };

    loop {
        let view = steps.view().await?;
        let page = view.scan(&start, &end, limit, Direction::Backward).await?;
        let UndoStep { mut ops, undone } = plan_step(steps, &view, layout, page.items).await?;
        let Some(earliest_undone) = undone.last().cloned() else {
            return Ok(());
        };
        ops.extend(view.prune(&earliest_undone, &end, undone).await?);
        steps.commit(ops).await?;
        end = earliest_undone;
    }
}

/// The changes that one step undoes.
struct UndoStep {
    /// The ops that restore the keys.
    ops: Vec<Op>,
    /// The keys of the changes' history records, newest first. `ops` does not delete them.
    undone: Vec<Bytes>,
}

/// Returns a step that undoes as many of the history `records` as fit. It writes nothing.
async fn plan_step(
    steps: &Steps,
    view: &View,
    layout: &Layout,
    records: Vec<(Bytes, Bytes)>,
) -> Result<UndoStep> {
    let mut ops = Vec::new();
    let mut undone = Vec::new();
    let mut bytes = 0;
    for records in records.chunks(READ_KEYS) {
        let decode = |(key, record): &(Bytes, Bytes)| changes::decode(layout, key, record.clone());
        let decoded = records.iter().map(decode).collect::<Result<Vec<_>>>()?;
        let replaced_versions = decoded.iter().filter_map(|(_, change)| change.replaced);
        let keys =
            Vec::from_iter(replaced_versions.map(|version| layout.history(version.revision)));
        let mut replaced_records = view.get_many(&keys).await?.into_iter();

        for (at, change) in decoded {
            let before = match change.replaced {
                Some(version) => {
                    let record = replaced_records
                        .next()
                        .flatten()
                        .ok_or_else(missing_change)?;
                    Change::decode(version.revision, record)?.put
                }
                None => None,
            };

            let ops_before = ops.len();
            ops.extend(restore(layout, at, &change, before));
            // Delete the blob that the change has written, unless it was staged before the request
            // was queued. The request may be tried again, and would then refer to the same blob.
            if let Some(value) = change.put.and_then(|put| put.value.blob())
                && view.get(&layout.staged(value.id)).await?.is_none()
            {
                ops.push(blob::clear(layout, &value));
                // Some stores read a blob to delete it.
                bytes += value.len_bytes as usize;
            }

            undone.push(layout.history(at));
            bytes += ops[ops_before..].iter().map(Op::size_bytes).sum::<usize>();
            if bytes >= steps.step_bytes {
                return Ok(UndoStep { ops, undone });
            }
        }

        if steps.is_slow() {
            break;
        }
    }
    Ok(UndoStep { ops, undone })
}

/// Returns the ops that give the key of `change` the version `before` again.
fn restore(layout: &Layout, at: Revision, change: &Change, before: Option<Current>) -> Vec<Op> {
    let key = &change.key;
    let mut ops = Vec::new();
    if change.index_record().is_some() {
        ops.push(Op::Clear(layout.index(key, at)));
    }
    if let Some(put) = change.put.as_ref().filter(|put| put.lease != 0) {
        ops.push(Op::Clear(layout.attachment(put.lease, key)));
    }
    if let Some(before) = before.as_ref().filter(|before| before.lease != 0) {
        ops.push(Op::Set(layout.attachment(before.lease, key), Bytes::new()));
    }
    ops.push(match before {
        Some(before) => Op::Set(layout.current(key), before.encode()),
        None => Op::Clear(layout.current(key)),
    });
    ops
}
