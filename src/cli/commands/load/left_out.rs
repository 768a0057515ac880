//! Finds the objects of a namespace that were deleted before the namespace itself.
//!
//! `kubectl delete -f` and `helm uninstall` delete objects one by one, often the namespace last. Its
//! last revision then lacks the others. Nothing tells them from objects that were deleted on purpose
//! a little earlier, so they are named and not restored.

use crate::client::scan::KeyRange;
use crate::kubernetes::key::{self, Parts};
use crate::mvcc::check::quoted;
use crate::output::progress;
use crate::source::{Query, Source, Values};
use anyhow::Result;
use bytes::Bytes;
use std::cmp::Reverse;
use std::collections::HashMap;

/// The number of objects that are named.
const NAMED_MAX: usize = 10;
/// The number of deletions that are remembered.
const REMEMBERED_MAX: usize = 100_000;
/// The resources whose objects come and go all the time.
const SHORT_LIVED: [&str; 2] = ["events", "leases"];

/// Says what a dump of the namespace at `revision` lacks.
pub(super) async fn describe(source: &Source, namespace: &Parts<'_>, revision: i64) -> String {
    let spinner = progress::status();
    spinner.set_message("reading the history of the namespace");
    // The names are only an aid, so a history that cannot be read is no error.
    let deleted = deleted_keys(source, namespace, revision).await;
    let deleted = deleted.unwrap_or_default();
    spinner.finish_and_clear();

    let mut names = Vec::from_iter(deleted.iter().take(NAMED_MAX).map(|key| quoted(key)));
    if deleted.len() > NAMED_MAX {
        names.push("and older ones".to_owned());
    }
    let examples = if names.is_empty() {
        String::new()
    } else {
        format!(", such as {}", names.join(", "))
    };
    format!(
        "That leaves out any objects that were deleted before the namespace{examples}. To get them \
         too, undelete them afterwards, or use an older --rev"
    )
}

/// Returns the keys in the namespace whose last change up to `revision` is a deletion, newest first.
async fn deleted_keys(source: &Source, namespace: &Parts<'_>, revision: i64) -> Result<Vec<Bytes>> {
    if source.is_history_costly().await? {
        return Ok(Vec::new());
    }

    let is_of_interest = |key: &[u8]| {
        key::parts(key, namespace.prefix).is_some_and(|parts| {
            parts.namespace == Some(namespace.name) && !SHORT_LIVED.contains(&parts.plural)
        })
    };
    let range = KeyRange::prefix(format!("{}/", namespace.prefix).as_bytes());
    let query = Query::new(range, Some(revision), Values::Omitted);
    let mut history = source.history(query).await?;

    let mut deleted_at: HashMap<Bytes, i64> = HashMap::new();
    while let Some(batch) = history.next().await? {
        for kv in batch.iter().filter(|kv| is_of_interest(&kv.key)) {
            if kv.version > 0 {
                deleted_at.remove(&kv.key);
                continue;
            }
            if deleted_at.len() == REMEMBERED_MAX {
                deleted_at.clear();
            }
            // A copy does not keep the whole batch in memory.
            deleted_at.insert(Bytes::copy_from_slice(&kv.key), kv.mod_revision);
        }
    }

    let mut deletions = Vec::from_iter(deleted_at);
    deletions.sort_by_key(|(_, revision)| Reverse(*revision));
    Ok(deletions.into_iter().map(|(key, _)| key).collect())
}
