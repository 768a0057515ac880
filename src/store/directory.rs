//! Maps instance names to key prefixes, for stores without a directory layer.
//!
//! ```text
//! 0x00 'd' name   ->  instance number, 4 bytes, big endian
//! 0x00 'n'        ->  the last number allocated
//! 0x00 'x' number ->  empty: a removed instance whose keys are being deleted
//! ```
//!
//! An instance's prefix is the byte 0x01 followed by the low 3 bytes of its number. All prefixes
//! have the same length, so none is a prefix of another.
//!
//! An instance is removed in two steps, because its keys may not fit in one batch. [`remove`]
//! deletes its name and marks its number, and [`sweep`] later deletes the keys of marked numbers.
//!
//! Several servers may update the directory at once, and a batch can have an unknown outcome. So
//! each update is guarded, and is repeated from its first read until the result is known.

use super::{
    ApplyError, Batch, BatchId, Consistency, Direction, Guard, Op, PageLimit, Store, StoreError,
    View,
};
use bytes::Bytes;
use std::collections::BTreeMap;

pub(super) const ENTRY: &[u8] = b"\x00d";
const LAST_NUMBER: &[u8] = b"\x00n";
const PENDING_DELETION: &[u8] = b"\x00x";
const NUMBER_MAX: u32 = 0xff_ffff;
const NAME_BYTES_MAX: usize = 255;
const PREFIX_BYTES: usize = 4;

/// The byte after the instance prefix that marks appended keys. These keys are written once, in
/// ascending order, and deleted later. A store may keep them separately.
pub const APPENDED_SUBSPACE: u8 = b'h';

/// The length of an appended key after its subspace byte.
pub const APPENDED_KEY_BYTES: usize = 12;

/// The key of an instance's state record, without the instance prefix. This record guards key
/// writes.
pub const STATE_KEY: &[u8] = b"mrevision";

/// The key of the least revision that an instance may serve, without the instance prefix.
/// The next server to open the instance raises the revision to it.
pub(crate) const FLOOR_KEY: &[u8] = b"mfloor";

/// The bytes after the instance prefix that mark the records of user keys, their revisions and
/// their values.
const BULK_SUBSPACES: [u8; 4] = [b'b', b'c', APPENDED_SUBSPACE, b'k'];

/// Returns whether a key (without its instance prefix) is a bulk key. Bulk keys are never used as
/// guards, so a store need not detect write conflicts on them.
pub fn is_bulk(key: &[u8]) -> bool {
    key.first()
        .is_some_and(|byte| BULK_SUBSPACES.contains(byte))
}

/// Returns the range `[start, end)` of the appended keys of the instance that contains `key`, or
/// `None` if the key is in no instance.
pub fn appended(key: &[u8]) -> Option<([u8; PREFIX_BYTES + 1], [u8; PREFIX_BYTES + 1])> {
    let &[1, a, b, c] = key.first_chunk()? else {
        return None;
    };
    Some((
        [1, a, b, c, APPENDED_SUBSPACE],
        [1, a, b, c, APPENDED_SUBSPACE + 1],
    ))
}

/// Page size for reading directory entries.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};
/// Page size for measuring or deleting an instance's keys.
const SWEEP: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};
/// Maximum attempts of a directory update. Each concurrent update by another server can cost one.
const ATTEMPTS_MAX: u32 = 64;

/// Validates an instance name.
///
/// # Errors
///
/// Fails unless the name is 1 to 255 bytes long.
pub fn check_name(name: &str) -> Result<(), StoreError> {
    if !(1..=NAME_BYTES_MAX).contains(&name.len()) {
        let length = name.len();
        return Err(StoreError::Fatal(
            format!(
                "an instance name must be 1 to {NAME_BYTES_MAX} bytes long, but this one has \
                 {length}"
            )
            .into(),
        ));
    }
    Ok(())
}

/// Returns the prefix of the instance `name`, allocating one on first use.
pub async fn prefix(store: &Store, name: &str) -> Result<Bytes, StoreError> {
    let entry = Bytes::from([ENTRY, name.as_bytes()].concat());
    // Each attempt reads the entry first, which resolves both conflicts and unknown outcomes.
    for sequence in 0..ATTEMPTS_MAX {
        match find_or_allocate(store, &entry, sequence.into()).await {
            Ok(Some(number)) => return prefix_of_number(number),
            Ok(None) | Err(StoreError::ViewExpired) => {}
            Err(error) => return Err(error),
        }
    }
    Err(StoreError::Unavailable(
        format!("cannot allocate a prefix for instance {name} after {ATTEMPTS_MAX} attempts")
            .into(),
    ))
}

/// Returns the name and prefix of every instance.
pub async fn instances(view: &View) -> Result<Vec<(String, Bytes)>, StoreError> {
    let mut from = ENTRY.to_vec();
    let end = [ENTRY, &[0xff]].concat();
    let mut instances = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        for (key, value) in &page.items {
            let name = String::from_utf8_lossy(&key[ENTRY.len()..]).into_owned();
            instances.push((name, prefix_of_number(decode_number(value)?)?));
        }
        match page.items.last() {
            Some((last, _)) if page.more => from = [last, b"\0".as_slice()].concat(),
            _ => return Ok(instances),
        }
    }
}

impl Store {
    /// Returns the key prefix of the instance `name`, if it exists.
    ///
    /// # Errors
    ///
    /// Fails if the instance directory cannot be read or is corrupt.
    pub async fn find_instance(&self, name: &str) -> Result<Option<Bytes>, StoreError> {
        if let Store::Fdb(store) = self {
            return store.find_instance(name).await;
        }
        let view = self.view(Consistency::Linearizable).await?;
        let number = view.get(&[ENTRY, name.as_bytes()].concat()).await?;
        number
            .map(|number| prefix_of_number(decode_number(&number)?))
            .transpose()
    }

    /// Removes the instance `name` and gives its name to the instance `new`, in one step that takes
    /// effect only while `guard` holds. Returns whether `name` now has the keys of `new`.
    pub(crate) async fn replace_instance(
        &self,
        name: &str,
        new: &str,
        guard: &Guard,
    ) -> Result<bool, StoreError> {
        let Some(prefix) = self.find_instance(new).await? else {
            return Ok(false);
        };

        for _ in 0..ATTEMPTS_MAX {
            let may_have_replaced = match self {
                Store::Fdb(store) => store.try_replace(name, new, guard).await?,
                store => try_replace(store, name, new, guard).await?,
            };
            // The attempt's outcome may be unknown, so the directory decides: the replacement has
            // happened if `name` now leads to the prefix that `new` had.
            let is_replaced = self.find_instance(name).await?.as_ref() == Some(&prefix);
            if is_replaced || !may_have_replaced {
                return Ok(is_replaced);
            }
        }
        Err(StoreError::Unavailable(
            format!("instance {name} could not be replaced in {ATTEMPTS_MAX} attempts").into(),
        ))
    }

    /// Returns whether the store has never had an instance, or only the still empty instance
    /// `name`. Only then does that instance get the same prefix as in any other new store. This
    /// applies only to stores that number their instances.
    ///
    /// # Errors
    ///
    /// Fails if the instance directory cannot be read or is corrupt.
    pub async fn is_new_for(&self, name: &str) -> Result<bool, StoreError> {
        let view = self.view(Consistency::Linearizable).await?;
        let Some(last_number) = view.get(LAST_NUMBER).await? else {
            return Ok(true);
        };

        let number = view.get(&[ENTRY, name.as_bytes()].concat()).await?;
        // The keys of all instances start with the byte 1.
        let one_item = PageLimit { items: 1, ..PAGE };
        let written = view.scan(&[1], &[2], one_item, Direction::Forward).await?;
        Ok(decode_number(&last_number)? == 1 && number.is_some() && written.items.is_empty())
    }
}

/// The state record of each instance, by name. An instance has none until it is first opened.
pub(crate) type States = BTreeMap<String, Option<Bytes>>;

/// Returns the instances of a view.
#[cfg(feature = "backup")]
pub(crate) async fn states(view: &View) -> Result<States, StoreError> {
    let mut states = States::new();
    for (name, prefix) in instances(view).await? {
        states.insert(name, view.get(&[&prefix, STATE_KEY].concat()).await?);
    }
    Ok(states)
}

/// Returns the instances whose entries are among `keys`, in a store that only `get` can read.
pub(super) fn states_of(keys: &[Bytes], get: Get<'_>) -> Result<States, StoreError> {
    let mut states = States::new();
    for key in keys {
        if let Some((name, number)) = key.strip_prefix(ENTRY).zip(get(key)?) {
            let state = get(&[&prefix_of_number(decode_number(&number)?)?, STATE_KEY].concat())?;
            states.insert(String::from_utf8_lossy(name).into_owned(), state);
        }
    }
    Ok(states)
}

/// Reads a record of a store that is not open.
pub(crate) type Get<'a> = &'a dyn Fn(&[u8]) -> Result<Option<Bytes>, StoreError>;

/// Returns the prefix of every instance that a store has ever had.
pub(super) fn prefixes(get: Get<'_>) -> Result<Vec<Bytes>, StoreError> {
    let last = get(LAST_NUMBER)?.as_ref().map_or(Ok(0), decode_number)?;
    (1..=last).map(prefix_of_number).collect()
}

/// Removes the instance `name`. Returns `false` if it does not exist.
///
/// The name and the state record are deleted atomically, so the instance can no longer be opened,
/// and servers that have it open notice before any of its keys disappear. Its number is never
/// reused. [`sweep`] deletes the remaining keys.
pub async fn remove(store: &Store, name: &str) -> Result<bool, StoreError> {
    let entry = Bytes::from([ENTRY, name.as_bytes()].concat());
    let mut first_seen = None;
    for _ in 0..ATTEMPTS_MAX {
        let view = store.view(Consistency::Linearizable).await?;
        let Some(value) = view.get(&entry).await? else {
            // If an earlier attempt saw the instance, this call or a concurrent one has removed it.
            return Ok(first_seen.is_some());
        };
        // An attempt with an unknown outcome may have removed the instance, and another server may
        // then have created a new one under the same name. That one has another number, and must
        // not be removed too.
        let original_number = first_seen.get_or_insert_with(|| value.clone());
        if *original_number != value {
            return Ok(true);
        }

        let prefix = prefix_of_number(decode_number(&value)?)?;
        let guard = Guard {
            key: entry.clone(),
            expected: Some(value.clone()),
        };
        let mut ops = removal(&value)?;
        ops.push(Op::Clear(entry.clone()));
        tracing::info!(name, ?prefix, "deleting instance");
        match apply(store, Some(guard), ops).await {
            Ok(()) => return Ok(true),
            Err(ApplyError::Conflict | ApplyError::Unknown) => {}
            Err(error) => return Err(to_store_error(error)),
        }
    }
    Err(StoreError::Unavailable(
        format!("instance {name} could not be deleted in {ATTEMPTS_MAX} attempts").into(),
    ))
}

/// Returns the operations that mark the instance with this number for deletion, and delete its
/// state record. The caller deals with its name.
fn removal(number: &Bytes) -> Result<Vec<Op>, StoreError> {
    let prefix = prefix_of_number(decode_number(number)?)?;
    Ok(vec![
        Op::Set([PENDING_DELETION, number].concat().into(), Bytes::new()),
        Op::Clear([&prefix, STATE_KEY].concat().into()),
    ])
}

/// Makes one attempt of [`Store::replace_instance`]. Returns `true` if it has or may have taken
/// effect, and `false` if no attempt can succeed.
async fn try_replace(
    store: &Store,
    name: &str,
    new: &str,
    guard: &Guard,
) -> Result<bool, StoreError> {
    let entry = Bytes::from([ENTRY, name.as_bytes()].concat());
    let new_entry = Bytes::from([ENTRY, new.as_bytes()].concat());
    let view = store.view(Consistency::Linearizable).await?;
    let Some((old_number, new_number)) = view.get(&entry).await?.zip(view.get(&new_entry).await?)
    else {
        return Ok(false);
    };

    let mut ops = removal(&old_number)?;
    // An earlier attempt with an unknown outcome may still arrive after this one, and must not take
    // effect as well. Clearing the guard's key makes it fail its guard.
    ops.push(Op::Clear(guard.key.clone()));
    ops.extend([Op::Set(entry, new_number), Op::Clear(new_entry)]);
    match apply(store, Some(guard.clone()), ops).await {
        Ok(()) | Err(ApplyError::Unknown) => Ok(true),
        Err(ApplyError::Conflict) => Ok(false),
        Err(error) => Err(to_store_error(error)),
    }
}

/// Deletes the remaining keys of removed instances in bounded batches. If it is interrupted, the
/// next sweep resumes the work.
pub async fn sweep(store: &Store) -> Result<(), StoreError> {
    let end = [PENDING_DELETION, &[0xff; 5]].concat();
    loop {
        let view = store.view(Consistency::Linearizable).await?;
        let pending = view
            .scan(PENDING_DELETION, &end, PAGE, Direction::Forward)
            .await?;
        // An open view would keep the deleted data on disk.
        drop(view);

        let Some((mark, _)) = pending.items.into_iter().next() else {
            return Ok(());
        };
        let prefix = prefix_of_number(decode_number(&mark.slice(PENDING_DELETION.len()..))?)?;

        // Repeat until a pass finds nothing. A pass can miss late writes by servers that have not
        // noticed the removal, and deletions with an unknown outcome.
        while clear_all(store, &prefix).await? {}
        clear(store, vec![Op::Clear(mark)]).await?;
        store.announce_deletion();
    }
}

/// Deletes the keys with `prefix` in one pass. Returns whether there were any.
async fn clear_all(store: &Store, prefix: &Bytes) -> Result<bool, StoreError> {
    let mut from = prefix.to_vec();
    let end = [prefix.as_ref(), &[0xff]].concat();
    let mut has_found_keys = false;
    loop {
        let view = store.view(Consistency::Linearizable).await?;
        let page = view.scan(&from, &end, SWEEP, Direction::Forward).await?;
        let Some((last, _)) = page.items.last() else {
            return Ok(has_found_keys);
        };
        has_found_keys = true;

        // Scanning from the start would have to skip the tombstones of all earlier pages.
        from = [last, b"\0".as_slice()].concat();
        let keys = page.items.into_iter().map(|(key, _)| key);
        clear(store, keys.map(Op::Clear).collect()).await?;
        // Let other tasks on this thread run.
        tokio::task::yield_now().await;
    }
}

/// Applies deletions. An unknown outcome is not an error, because the next scan resolves it.
async fn clear(store: &Store, ops: Vec<Op>) -> Result<(), StoreError> {
    match apply(store, None, ops).await {
        Ok(()) | Err(ApplyError::Unknown) => Ok(()),
        Err(error) => Err(to_store_error(error)),
    }
}

/// Returns the total size of the keys with `prefix` and their values.
pub async fn size(store: &Store, prefix: &Bytes) -> Result<u64, StoreError> {
    let mut from = prefix.to_vec();
    let end = [prefix.as_ref(), &[0xff]].concat();
    let mut bytes = 0;
    let view = store.view(Consistency::Serializable).await?;
    loop {
        let page = view.scan(&from, &end, SWEEP, Direction::Forward).await?;
        let sizes = page
            .items
            .iter()
            .map(|(key, value)| key.len() + value.len());
        bytes += sizes.sum::<usize>() as u64;
        match page.items.last() {
            Some((last, _)) if page.more => from = [last, b"\0".as_slice()].concat(),
            _ => return Ok(bytes),
        }
        // Let other tasks on this thread run.
        tokio::task::yield_now().await;
    }
}

async fn apply(store: &Store, guard: Option<Guard>, ops: Vec<Op>) -> Result<(), ApplyError> {
    let id = BatchId {
        writer: rand::random(),
        sequence: 0,
    };
    store.apply(Batch { id, guard, ops }).await
}

fn to_store_error(error: ApplyError) -> StoreError {
    match error {
        ApplyError::Fatal(message) => StoreError::Fatal(message),
        ApplyError::Removed(id) => StoreError::Removed(id),
        error => StoreError::Unavailable(error.to_string().into()),
    }
}

/// Returns the key prefix of an instance. For example, number 2 has the prefix `01 00 00 02`.
fn prefix_of_number(number: u32) -> Result<Bytes, StoreError> {
    if number > NUMBER_MAX {
        let message = format!("the store has used all {NUMBER_MAX} instance numbers");
        return Err(StoreError::Fatal(message.into()));
    }
    let [_, a, b, c] = number.to_be_bytes();
    Ok(Bytes::copy_from_slice(&[1, a, b, c]))
}

fn decode_number(value: &Bytes) -> Result<u32, StoreError> {
    let number = value.as_ref().try_into().map(u32::from_be_bytes);
    number.map_err(|_| StoreError::Unreadable("the instance directory is corrupt".into()))
}

/// Reads the entry and, if it is missing, tries once to create it. Returns the instance's number,
/// or `None` if the caller must try again.
async fn find_or_allocate(
    store: &Store,
    entry: &Bytes,
    sequence: u64,
) -> Result<Option<u32>, StoreError> {
    let view = store.view(Consistency::Linearizable).await?;
    if let Some(value) = view.get(entry).await? {
        return decode_number(&value).map(Some);
    }

    let last_number = view.get(LAST_NUMBER).await?;
    let number = last_number
        .as_ref()
        .map(decode_number)
        .transpose()?
        .unwrap_or(0)
        + 1;
    // A number that does not fit in a prefix must not be stored.
    prefix_of_number(number)?;
    let value = Bytes::copy_from_slice(&number.to_be_bytes());

    let applied = store
        .apply(Batch {
            id: BatchId {
                writer: rand::random(),
                sequence,
            },
            guard: Some(Guard {
                key: Bytes::from_static(LAST_NUMBER),
                expected: last_number,
            }),
            ops: vec![
                Op::Set(Bytes::from_static(LAST_NUMBER), value.clone()),
                Op::Set(entry.clone(), value),
            ],
        })
        .await;

    match applied {
        Ok(()) => Ok(Some(number)),
        Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(None),
        Err(ApplyError::TooLarge) => Err(StoreError::Fatal(
            "the instance name exceeds the store's key size limit".into(),
        )),
        Err(error) => Err(to_store_error(error)),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::{Fault, Faulty, Rates};

    fn key(prefix: &Bytes, number: u16) -> Bytes {
        [prefix, number.to_be_bytes().as_slice()].concat().into()
    }

    /// Creates an instance with `keys` keys, removes it and returns its prefix.
    async fn removed(store: &Store, keys: u16) -> Bytes {
        let prefix = store.instance_prefix("one").await.unwrap();
        let sets = (0..keys).map(|number| Op::Set(key(&prefix, number), Bytes::new()));
        apply(store, None, sets.collect()).await.unwrap();
        assert_eq!(store.remove_instance("one").await, Ok(true));
        prefix
    }

    #[tokio::test]
    async fn find_instance_matches_the_exact_name() {
        let store = Store::Memory(Memory::new());
        let prefix = store.instance_prefix("one").await.unwrap();
        assert_eq!(store.find_instance("one").await, Ok(Some(prefix)));
        for name in ["", "on", "one more"] {
            assert_eq!(store.find_instance(name).await, Ok(None));
        }
    }

    #[tokio::test]
    async fn store_is_new_only_while_its_first_instance_is_empty() {
        let store = Store::Memory(Memory::new());
        assert_eq!(store.is_new_for("one").await, Ok(true));
        let prefix = store.instance_prefix("one").await.unwrap();
        assert_eq!(store.is_new_for("one").await, Ok(true));
        assert_eq!(store.is_new_for("two").await, Ok(false));
        let written = vec![Op::Set(prefix, Bytes::new())];
        apply(&store, None, written).await.unwrap();
        assert_eq!(store.is_new_for("one").await, Ok(false));
        // Instance numbers are never reused.
        store.remove_instance("one").await.unwrap();
        store.sweep().await.unwrap();
        assert_eq!(store.is_new_for("one").await, Ok(false));
    }

    /// A removal must delete only the instance that it first saw, even after an unknown outcome.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn removal_does_not_delete_a_recreated_instance() {
        const REMOVALS: u32 = 1000;
        let rates = Rates {
            unknown_applied: 0.2,
            ..Rates::default()
        };
        let store = Store::Faulty(Faulty::new(Store::Memory(Memory::new()), 0, rates));
        let recreator = store.clone();
        let recreator = crate::runtime::task::spawn(async move {
            loop {
                recreator.instance_prefix("one").await.unwrap();
                tokio::task::yield_now().await;
            }
        });
        for _ in 0..REMOVALS {
            while !store.remove_instance("one").await.unwrap() {}
        }
        recreator.abort();
        assert!(recreator.await.unwrap_err().is_cancelled());
        let last = store.instance_prefix("one").await;
        assert_eq!(last, prefix_of_number(REMOVALS + 1));
    }

    /// The failure may have taken a long time, so the caller decides whether to retry.
    #[tokio::test]
    async fn unavailable_store_is_not_retried() {
        let rates = Rates {
            unavailable: 1.0,
            ..Rates::default()
        };
        let store = Store::Faulty(Faulty::new(Store::Memory(Memory::new()), 0, rates));
        let refused = StoreError::Unavailable("injected".into());
        assert_eq!(store.instance_prefix("one").await, Err(refused));
    }

    /// Otherwise, on disk, each page would have to skip the tombstones of all earlier pages.
    #[tokio::test]
    async fn sweep_resumes_after_the_last_key_then_rescans() {
        let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        let store = Store::Faulty(faulty.clone());
        let prefix = removed(&store, 2500).await;
        // The first page's deletion is lost, the second succeeds, and the third fails the sweep.
        faulty.script([Some(Fault::UnknownLost), None, Some(Fault::Conflict)]);
        assert!(store.sweep().await.is_err());
        let view = store.view(Consistency::Linearizable).await.unwrap();
        for (number, is_left) in [(0, true), (1000, false), (2000, true)] {
            let value = view.get(&key(&prefix, number)).await.unwrap();
            assert_eq!(value.is_some(), is_left, "{number}");
        }
        faulty.script([Some(Fault::UnknownLost)]);
        assert_eq!(store.sweep().await, Ok(()));
        assert_eq!(store.size(&prefix).await, Ok(0));
    }
}
