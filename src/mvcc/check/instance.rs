//! Checks the subspaces of an instance against each other.
//!
//! Every record is read, which makes the backend verify its checksums. Each record is then compared
//! with the records that it refers to in the same view. The rules hold in every view, so pages can
//! use different views, and servers can write and compact during the check.
//!
//! Each subspace is named by a letter. These have rules:
//!
//! | Letter | Records | Rule |
//! |---|---|---|
//! | `a` | Attachments of keys to leases | The key exists and has that lease |
//! | `b` | Chunks of blobs | A change refers to the blob, unless it is still staged |
//! | `c` | Current versions of keys | The history has the version, and its lease lists the key |
//! | `h` | The history of changes | The blob, index entry and replaced version exist |
//! | `k` | The index of the history by key | The history has that change |
//! | `l` | Leases | The lease is scheduled to expire |

use super::{Findings, Kind, quoted};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{
    Change, Current, Due, KeyRange, Layout, LeaseRecord, Revision, SUBSPACES, State, blob, changes,
    identity, lookup, successor,
};
use crate::mvcc::reader::{EXPIRED_MAX, KeyspaceReader};
use crate::store::{Direction, PageLimit, StoreError, View};
use bytes::{Buf, Bytes};
use futures_util::future::try_join_all;
use std::collections::BTreeSet;

/// The records that are checked concurrently in one view.
const PAGE: PageLimit = PageLimit {
    items: 128,
    bytes: 1 << 20,
};
/// The limit of a scan that needs only the first record.
const ONE: PageLimit = PageLimit {
    items: 1,
    bytes: usize::MAX,
};

/// Checks an instance, and returns the revision at which the check began. `progress` receives the
/// sizes of the records that were read.
pub(crate) async fn check(
    reader: &KeyspaceReader,
    findings: &mut Findings,
    progress: &dyn Fn(u64),
) -> Result<i64> {
    let (_, state) = reader.view().await?;
    if state.corrupt {
        findings.add(Kind::Alarm, "the CORRUPT alarm is raised".to_owned());
    }

    let mut checker = Checker {
        reader,
        findings,
        progress,
        unused_blobs: BTreeSet::new(),
    };

    // The blobs (`b`) are listed first. The history must then refer to each of them, unless
    // compaction has removed both the blob and its change in the meantime.
    let mut subspaces = SUBSPACES.to_vec();
    subspaces.sort_by_key(|(letter, _)| *letter != b'b');
    for (letter, name) in subspaces {
        if let Err(error) = checker.check_subspace(letter).await {
            let what = format!("the subspace {} ({name}) to its end", char::from(letter));
            checker.findings.add_damage(&what, error)?;
            // Without the whole history, blobs that are in use would be reported as orphans.
            if letter == b'h' {
                checker.unused_blobs.clear();
            }
        }
    }

    checker.report_orphans().await?;
    Ok(state.revision)
}

/// Returns whether an instance without writers passes the check, and has no changes beyond the
/// revision in its state record.
pub(crate) async fn is_sound(reader: &KeyspaceReader) -> Result<bool> {
    let mut findings = Findings::default();
    check(reader, &mut findings, &|_| ()).await?;

    let (view, state) = reader.view().await?;
    let (_, end) = reader.layout.subspace(b'h');
    let later = view
        .scan(
            &reader.changes_after(last_written(&state)),
            &end,
            ONE,
            Direction::Forward,
        )
        .await?;
    Ok(findings.problem_count == 0 && later.items.is_empty())
}

/// Returns whether the history of an instance that nobody writes ends at its revision. This takes
/// two reads, and can be false for a sound instance whose revision was set by a restore.
pub(crate) async fn has_history_up_to_its_revision(reader: &KeyspaceReader) -> Result<bool> {
    let (view, state) = reader.view().await?;
    let (_, end) = reader.layout.subspace(b'h');
    let has_changes_after = async |revision| -> Result<bool> {
        let start = reader.changes_after(revision);
        let page = view.scan(&start, &end, ONE, Direction::Forward).await?;
        Ok(!page.items.is_empty())
    };

    if has_changes_after(last_written(&state)).await? {
        return Ok(false);
    }
    // Revision 1 is the empty keyspace, and compaction may have removed the changes of any revision
    // up to the compacted one. Any later revision must have a change.
    let needs_no_change = state.revision <= state.compacted.max(1);
    Ok(needs_no_change || has_changes_after(state.revision - 1).await?)
}

/// Returns the highest revision that has records.
///
/// A large transaction is written in steps. Until its last step, the state stays at, say, revision
/// 10, while records of revision 11 exist. Those follow the same rules as committed changes.
fn last_written(state: &State) -> i64 {
    state.revision + i64::from(state.is_partial())
}

struct Checker<'a> {
    reader: &'a KeyspaceReader,
    findings: &'a mut Findings,
    progress: &'a dyn Fn(u64),
    /// The blobs that are not staged, and that no change so far refers to.
    unused_blobs: BTreeSet<u128>,
}

/// What the check of one record has found: a problem, a stored blob, or a change that uses a blob.
enum Found {
    Problem(Kind, String),
    Blob(u128),
    BlobReference(u128),
}

impl Checker<'_> {
    /// Checks all records of the subspace with this letter, page by page.
    async fn check_subspace(&mut self, letter: u8) -> Result<()> {
        let (mut from, mut end) = self.reader.layout.subspace(letter);
        if letter == b'h' {
            // Servers may append to the history faster than it is checked, and the check would then
            // never end. So it stops at the revision that is the newest now.
            let (_, state) = self.reader.view().await?;
            end = changes::after(&self.reader.layout, last_written(&state));
        }

        let mut expired_views = 0;
        loop {
            // Large values can make a page outlast its view, so each expiry halves the page size.
            let items = (PAGE.items >> expired_views).max(1);
            match self.check_page(letter, &from, &end, items).await {
                Ok(Some(next)) => {
                    from = next;
                    expired_views = 0;
                }
                Ok(None) => return Ok(()),
                Err(Error::Store(StoreError::ViewExpired)) if expired_views < EXPIRED_MAX => {
                    expired_views += 1
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Checks one page in a new view. Returns the start of the next page, or `None` after the last.
    async fn check_page(
        &mut self,
        letter: u8,
        from: &Bytes,
        end: &Bytes,
        items: usize,
    ) -> Result<Option<Bytes>> {
        let (view, state) = self.reader.view().await?;
        let layout = &self.reader.layout;
        let limit = PageLimit { items, ..PAGE };
        let page = view.scan(from, end, limit, Direction::Forward).await?;

        let rules = Rules {
            view: &view,
            layout,
            state,
        };
        let records = page.items.iter();
        let checks =
            try_join_all(records.map(|(key, value)| rules.check_record(letter, key, value)));
        for found in checks.await?.into_iter().flatten() {
            match found {
                Found::Problem(kind, message) => self.findings.add(kind, message),
                Found::Blob(id) => _ = self.unused_blobs.insert(id),
                Found::BlobReference(id) => _ = self.unused_blobs.remove(&id),
            }
        }

        let label = match letter {
            b'c' => "keys",
            b'h' => "changes",
            b'l' => "leases",
            _ => "other_records",
        };
        self.findings.count(label, page.items.len());
        let sizes = page
            .items
            .iter()
            .map(|(key, value)| key.len() + value.len());
        (self.progress)(sizes.sum::<usize>() as u64);

        // Reads from a local disk never suspend, so an interrupt would go unnoticed.
        tokio::task::yield_now().await;
        match page.items.last() {
            Some((key, _)) if page.more => Ok(Some(successor(key))),
            _ => Ok(None),
        }
    }

    /// Reports the unused blobs that compaction has not removed since they were listed.
    async fn report_orphans(&mut self) -> Result<()> {
        for id in std::mem::take(&mut self.unused_blobs) {
            let (view, _) = self.reader.view().await?;
            let (start, end) = self.reader.layout.blob_range(id);
            let chunks = view.scan(&start, &end, ONE, Direction::Forward).await?;
            if !chunks.items.is_empty() {
                let message =
                    format!("blob {id:x} is orphaned: no version of any key refers to it");
                self.findings.add(Kind::Blob, message);
            }
        }
        Ok(())
    }
}

/// The rules for the records of one view.
struct Rules<'a> {
    view: &'a View,
    layout: &'a Layout,
    state: State,
}

impl Rules<'_> {
    /// Checks one record by the rule of its subspace. A corrupt record is reported as a problem.
    async fn check_record(
        &self,
        letter: u8,
        store_key: &Bytes,
        value: &Bytes,
    ) -> Result<Vec<Found>> {
        let value = value.clone();
        let found = match letter {
            b'a' => self.check_attachment(store_key).await,
            b'b' => self.check_chunk(store_key).await,
            b'c' => self.check_current(store_key, value).await,
            b'h' => self.check_change(store_key, value).await,
            b'k' => self.check_index_entry(store_key, value).await,
            b'l' => self.check_lease(store_key, value).await,
            _ => Ok(Vec::new()),
        };
        match found {
            Err(error @ Error::CorruptRecord { .. }) => {
                let name = quoted(&store_key[self.layout.prefix().len()..]);
                let message = format!("cannot check the record {name}: {error}");
                Ok(vec![Found::Problem(Kind::Record, message)])
            }
            found => found,
        }
    }

    async fn has(&self, store_key: Bytes) -> Result<bool> {
        Ok(self.view.get(&store_key).await?.is_some())
    }

    /// Returns the change at a revision, if it is a change of `key`.
    async fn change_of(&self, key: &Bytes, at: Revision) -> Result<Option<Change>> {
        let record = self.view.get(&self.layout.history(at)).await?;
        let change = record
            .map(|record| Change::decode(at, record))
            .transpose()?;
        Ok(change.filter(|change| change.key == *key))
    }

    /// Checks that the current version of a key matches its change in the history, and that it is
    /// attached to its lease.
    async fn check_current(&self, store_key: &Bytes, value: Bytes) -> Result<Vec<Found>> {
        let key = self.layout.user_key(store_key.clone());
        let current = Current::decode(value)?;
        let mod_revision = current.mod_revision;
        let lease = current.lease;
        let mut found = Vec::new();
        let mut problem = |kind: Kind, text: String| {
            found.push(Found::Problem(kind, format!("key {} {text}", quoted(&key))));
        };

        if mod_revision > last_written(&self.state) {
            problem(
                Kind::History,
                format!("has the future revision {mod_revision}"),
            );
        }
        match self.change_of(&key, current.revision()).await? {
            Some(change) if change.put.as_ref() == Some(&current) => {}
            Some(_) => problem(
                Kind::History,
                format!("differs from its change at revision {mod_revision}"),
            ),
            None => problem(
                Kind::History,
                format!("has no change at its revision {mod_revision}"),
            ),
        }

        if lease != 0 && !self.has(self.layout.lease(lease)).await? {
            problem(
                Kind::Lease,
                format!("has lease {lease:x}, which does not exist"),
            );
        }
        if lease != 0 && !self.has(self.layout.attachment(lease, &key)).await? {
            problem(
                Kind::Lease,
                format!("has lease {lease:x}, but is not attached to it"),
            );
        }
        Ok(found)
    }

    /// Checks a change in the history against its blob, the key's current version, the index and
    /// the version that it replaces.
    async fn check_change(&self, store_key: &Bytes, value: Bytes) -> Result<Vec<Found>> {
        let (at, change) = changes::decode(self.layout, store_key, value)?;
        let key = &change.key;
        let blob = change.put.as_ref().and_then(|put| put.value.blob());
        let mut found = Vec::from_iter(blob.map(|blob| Found::BlobReference(blob.id)));
        let mut problem = |kind: Kind, text: String| {
            let message = format!("key {} at revision {} {text}", quoted(key), at.main);
            found.push(Found::Problem(kind, message));
        };

        if let Some(blob) = blob {
            match blob::read(self.view, self.layout, &blob).await {
                Err(Error::CorruptRecord { .. }) => {
                    let id = blob.id;
                    problem(
                        Kind::Blob,
                        format!("has its value in blob {id:x}, which is incomplete or corrupt"),
                    );
                }
                read => drop(read?),
            }
        }

        match lookup::current(self.view, self.layout, key).await? {
            Some(current) if current.revision() < at => {
                let older = current.mod_revision;
                problem(
                    Kind::History,
                    format!("is newer than its current version, of revision {older}"),
                );
            }
            None if change.put.is_some() && !self.is_deleted_after(key, at).await? => {
                problem(
                    Kind::History,
                    "was never deleted, but has no current version".to_owned(),
                );
            }
            _ => {}
        }

        // Compaction removes records in several steps, so the index entry and the replaced version
        // must exist only for changes above the compacted revision.
        if at.main > self.state.compacted {
            if let Some(expected) = change.index_record()
                && self.view.get(&self.layout.index(key, at)).await? != Some(expected)
            {
                problem(Kind::Index, "is missing from the index".to_owned());
            }
            if let Some(replaced) = change.replaced
                && self.change_of(key, replaced.revision).await?.is_none()
            {
                let main = replaced.revision.main;
                problem(
                    Kind::History,
                    format!("replaces a version of revision {main}, which is missing"),
                );
            }
        }
        Ok(found)
    }

    /// Returns whether the last index entry of a key is a deletion after `at`.
    async fn is_deleted_after(&self, key: &Bytes, at: Revision) -> Result<bool> {
        let start = self.layout.index(key, at);
        let (_, end) = self.layout.index_range(&KeyRange::Point(key.clone()));
        let last = self
            .view
            .scan(&start, &end, ONE, Direction::Backward)
            .await?;
        // An index entry holds 0 for a deletion, and 1 for a put.
        Ok(last.items.iter().any(|(_, kind)| kind[..] == [0]))
    }

    /// Checks that the history has the put or deletion that an index entry lists.
    async fn check_index_entry(&self, store_key: &Bytes, value: Bytes) -> Result<Vec<Found>> {
        let (key, at) = self.layout.index_entry(store_key)?;
        let is_put = value[..] == [1];
        if at.main <= self.state.compacted {
            return Ok(Vec::new());
        }

        let change = self.change_of(&key, at).await?;
        if change.is_some_and(|change| change.put.is_some() == is_put) {
            return Ok(Vec::new());
        }

        let message = format!(
            "the index lists a {} of key {} at revision {}, which the history lacks",
            if is_put { "put" } else { "deletion" },
            quoted(&key),
            at.main
        );
        Ok(vec![Found::Problem(Kind::Index, message)])
    }

    /// Checks that a key that is attached to a lease exists and has that lease.
    async fn check_attachment(&self, store_key: &Bytes) -> Result<Vec<Found>> {
        let mut key = store_key.slice(self.layout.head_bytes()..);
        let lease = key.try_get_i64().map_err(|_| malformed('a'))?;
        let current = lookup::current(self.view, self.layout, &key).await?;
        let problem = match current {
            Some(current) if current.lease == lease => return Ok(Vec::new()),
            Some(_) => "does not have that lease",
            None => "does not exist",
        };
        let message = format!(
            "lease {lease:x} lists key {}, which {problem}",
            quoted(&key)
        );
        Ok(vec![Found::Problem(Kind::Lease, message)])
    }

    /// Checks that a lease is scheduled to expire.
    async fn check_lease(&self, store_key: &Bytes, value: Bytes) -> Result<Vec<Found>> {
        let lease = self.layout.lease_id(store_key)?;
        let due_ms = LeaseRecord::decode(value)?.due_ms;
        if self.has(self.layout.due(Due { due_ms, lease })).await?
            || identity::awaits_first_open(self.view, self.layout).await?
        {
            return Ok(Vec::new());
        }
        let message = format!("lease {lease:x} is not scheduled to expire");
        Ok(vec![Found::Problem(Kind::Lease, message)])
    }

    /// Reports the blob that a chunk belongs to, so that it can be matched with a reference.
    async fn check_chunk(&self, store_key: &Bytes) -> Result<Vec<Found>> {
        let mut name = store_key.slice(self.layout.head_bytes()..);
        let id = name.try_get_u128().map_err(|_| malformed('b'))?;
        // A staged blob is being written, or garbage collection will remove it.
        if self.has(self.layout.staged(id)).await? {
            return Ok(Vec::new());
        }
        Ok(vec![Found::Blob(id)])
    }
}

fn malformed(subspace: char) -> Error {
    Error::CorruptRecord {
        subspace,
        detail: "the key is too short",
    }
}
