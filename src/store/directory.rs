//! Which key prefix belongs to which instance, for stores that have no directory of their own.
//!
//! ```text
//! 0x00 'd' name  ->  number, 4 bytes, big endian
//! 0x00 'n'       ->  the last number given
//! 0x00 'x' number ->  empty: an instance without a name, whose keys are being deleted
//! ```
//!
//! The prefix of an instance is the byte 0x01 and the low 3 bytes of its number, so prefixes are
//! equally long and none begins another.

use super::{
    ApplyError, Batch, BatchId, Consistency, Direction, Guard, Op, PageLimit, Store, StoreError,
    View,
};
use bytes::Bytes;

const ENTRY: &[u8] = b"\x00d";
const LAST_NUMBER: &[u8] = b"\x00n";
const DOOMED: &[u8] = b"\x00x";
const NUMBER_MAX: u32 = 0xff_ffff;
const NAME_BYTES_MAX: usize = 255;
const PREFIX_BYTES: usize = 4;

/// The byte behind an instance's prefix that only its appended keys have: those that are written once,
/// each behind the ones before, and later deleted. A store may keep them apart.
pub const APPENDED_SUBSPACE: u8 = b'h';

/// Bytes of an appended key behind that one.
pub const APPENDED_KEY_BYTES: usize = 12;

/// What is behind an instance's prefix in the key of its state, by which the writes of keys are guarded.
pub const STATE_KEY: &[u8] = b"mrevision";

/// The bytes behind an instance's prefix that the records of its keys and of their versions have.
const BULK_SUBSPACES: [u8; 3] = [b'c', APPENDED_SUBSPACE, b'k'];

/// Whether a key, without its instance's prefix, is of those of which no guard is: a store need not
/// notice that two batches write the same one.
pub fn is_bulk(key: &[u8]) -> bool {
    key.first()
        .is_some_and(|byte| BULK_SUBSPACES.contains(byte))
}

/// The appended keys of the instance that a key is of, as `[start, end)`; `None`: it is of none.
pub fn appended(key: &[u8]) -> Option<([u8; PREFIX_BYTES + 1], [u8; PREFIX_BYTES + 1])> {
    let &[1, a, b, c] = key.first_chunk()? else {
        return None;
    };
    Some((
        [1, a, b, c, APPENDED_SUBSPACE],
        [1, a, b, c, APPENDED_SUBSPACE + 1],
    ))
}
/// Entries read at once.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};
/// Keys looked at once while they are added up or deleted.
const SWEEP: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};
/// Other servers that make instances at the same moment cost one attempt each.
const ATTEMPTS_MAX: u32 = 64;

/// Refuses what cannot be the name of an instance.
pub fn check_name(name: &str) -> Result<(), StoreError> {
    if !(1..=NAME_BYTES_MAX).contains(&name.len()) {
        let length = name.len();
        return Err(StoreError::Fatal(
            format!("an instance name has 1 to {NAME_BYTES_MAX} bytes and this one has {length}")
                .into(),
        ));
    }
    Ok(())
}

/// The prefix of the instance `name`, which is given one on first use.
pub async fn prefix(store: &Store, name: &str) -> Result<Bytes, StoreError> {
    let entry = Bytes::from([ENTRY, name.as_bytes()].concat());
    // Found by looking, after a conflict and after an unknown outcome alike.
    for sequence in 0..ATTEMPTS_MAX {
        match attempt(store, &entry, sequence.into()).await {
            Ok(Some(number)) => return encode(number),
            Ok(None) | Err(StoreError::ViewExpired) => {}
            Err(error) => return Err(error),
        }
    }
    Err(StoreError::Unavailable(
        format!("no prefix for instance {name} in {ATTEMPTS_MAX} attempts").into(),
    ))
}

/// Every instance with its prefix.
pub async fn instances(view: &View) -> Result<Vec<(String, Bytes)>, StoreError> {
    let (mut from, end) = (ENTRY.to_vec(), [ENTRY, &[0xff]].concat());
    let mut instances = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        for (key, value) in &page.items {
            let name = String::from_utf8_lossy(&key[ENTRY.len()..]).into_owned();
            instances.push((name, encode(decode(value)?)?));
        }
        match page.items.last() {
            Some((last, _)) if page.more => from = [last, b"\0".as_slice()].concat(),
            _ => return Ok(instances),
        }
    }
}

impl Store {
    /// The key prefix of the instance `name`, if there is one; makes none.
    pub async fn find_instance(&self, name: &str) -> Result<Option<Bytes>, StoreError> {
        if let Store::Fdb(store) = self {
            return store.find_instance(name).await;
        }
        let view = self.view(Consistency::Linearizable).await?;
        let number = view.get(&[ENTRY, name.as_bytes()].concat()).await?;
        number.map(|number| encode(decode(&number)?)).transpose()
    }

    /// Whether a store that gives numbers has given none but the first, to the instance `name`, which is empty; or
    /// none at all. Only then has that instance the same keys as in other new stores.
    pub async fn is_new_for(&self, name: &str) -> Result<bool, StoreError> {
        let view = self.view(Consistency::Linearizable).await?;
        let Some(last) = view.get(LAST_NUMBER).await? else {
            return Ok(true);
        };
        let number = view.get(&[ENTRY, name.as_bytes()].concat()).await?;
        let one = PageLimit { items: 1, ..PAGE };
        let written = view.scan(&[1], &[2], one, Direction::Forward).await?;
        Ok(decode(&last)? == 1 && number.is_some() && written.items.is_empty())
    }
}

/// Takes the instance `name` away; false: there is none.
///
/// It loses its name and its state at once, so that nobody opens it any more, and who has it open notices before any
/// of its keys is gone. Its number is not given again. The rest is left to [`sweep`].
pub async fn remove(store: &Store, name: &str) -> Result<bool, StoreError> {
    let entry = Bytes::from([ENTRY, name.as_bytes()].concat());
    let mut found = None;
    for _ in 0..ATTEMPTS_MAX {
        let view = store.view(Consistency::Linearizable).await?;
        let Some(value) = view.get(&entry).await? else {
            return Ok(found.is_some());
        };
        // Should it be gone at the next look, or be another that was made anew, it was this that removed it, or somebody.
        if *found.get_or_insert_with(|| value.clone()) != value {
            return Ok(true);
        }
        let prefix = encode(decode(&value)?)?;
        let guard = Guard {
            key: entry.clone(),
            expected: Some(value.clone()),
        };
        let ops = vec![
            Op::Clear(entry.clone()),
            Op::Set(Bytes::from([DOOMED, &value].concat()), Bytes::new()),
            Op::Clear(Bytes::from([&prefix, STATE_KEY].concat())),
        ];
        tracing::info!(name, ?prefix, "the instance is deleted");
        match apply(store, Some(guard), ops).await {
            Ok(()) => return Ok(true),
            Err(ApplyError::Conflict | ApplyError::Unknown) => {}
            Err(error) => return Err(failed(error)),
        }
    }
    Err(StoreError::Unavailable(
        format!("instance {name} could not be deleted in {ATTEMPTS_MAX} attempts").into(),
    ))
}

/// Deletes what instances without a name have left, in bounded batches. Where its caller, the process or the store ends
/// it, the next sweep goes on.
pub async fn sweep(store: &Store) -> Result<(), StoreError> {
    let end = [DOOMED, &[0xff; 5]].concat();
    loop {
        let view = store.view(Consistency::Linearizable).await?;
        let doomed = view.scan(DOOMED, &end, PAGE, Direction::Forward).await?;
        // It would keep on the disk what is deleted while it is there.
        drop(view);
        let Some((mark, _)) = doomed.items.into_iter().next() else {
            return Ok(());
        };
        let prefix = encode(decode(&mark.slice(DOOMED.len()..))?)?;
        // A pass misses what is written behind it, by who has not noticed yet, and deletions of an unknown outcome.
        while clear_all(store, &prefix).await? {}
        clear(store, vec![Op::Clear(mark)]).await?;
    }
}

/// Deletes the keys with a prefix in one pass; false: there were none.
async fn clear_all(store: &Store, prefix: &Bytes) -> Result<bool, StoreError> {
    let (mut from, end) = (prefix.to_vec(), [prefix.as_ref(), &[0xff]].concat());
    let mut is_found = false;
    loop {
        let view = store.view(Consistency::Linearizable).await?;
        let page = view.scan(&from, &end, SWEEP, Direction::Forward).await?;
        let Some((last, _)) = page.items.last() else {
            return Ok(is_found);
        };
        is_found = true;
        // A scan from the start would step over the tombstones of all pages before.
        from = [last, b"\0".as_slice()].concat();
        let keys = page.items.into_iter().map(|(key, _)| key);
        clear(store, keys.map(Op::Clear).collect()).await?;
        // Other work on this thread comes first.
        tokio::task::yield_now().await;
    }
}

/// Applies deletions; of an unknown outcome the next look shows it.
async fn clear(store: &Store, ops: Vec<Op>) -> Result<(), StoreError> {
    match apply(store, None, ops).await {
        Ok(()) | Err(ApplyError::Unknown) => Ok(()),
        Err(error) => Err(failed(error)),
    }
}

/// What the keys with a prefix, and their values, take.
pub async fn size(store: &Store, prefix: &Bytes) -> Result<u64, StoreError> {
    let (mut from, end) = (prefix.to_vec(), [prefix.as_ref(), &[0xff]].concat());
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
        // Other work on this thread comes first.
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

fn failed(error: ApplyError) -> StoreError {
    match error {
        ApplyError::Fatal(sentence) => StoreError::Fatal(sentence),
        error => StoreError::Unavailable(error.to_string().into()),
    }
}

fn encode(number: u32) -> Result<Bytes, StoreError> {
    if number > NUMBER_MAX {
        let sentence = format!("the store has given all {NUMBER_MAX} instance numbers");
        return Err(StoreError::Fatal(sentence.into()));
    }
    let [_, a, b, c] = number.to_be_bytes();
    Ok(Bytes::copy_from_slice(&[1, a, b, c]))
}

fn decode(value: &Bytes) -> Result<u32, StoreError> {
    let number = value.as_ref().try_into().map(u32::from_be_bytes);
    number.map_err(|_| StoreError::Unreadable("the directory of instances is damaged".into()))
}

/// Looks for the entry, and tries once to make it.
async fn attempt(store: &Store, entry: &Bytes, sequence: u64) -> Result<Option<u32>, StoreError> {
    let view = store.view(Consistency::Linearizable).await?;
    if let Some(value) = view.get(entry).await? {
        return decode(&value).map(Some);
    }
    let last = view.get(LAST_NUMBER).await?;
    let number = last.as_ref().map(decode).transpose()?.unwrap_or(0) + 1;
    encode(number)?;
    let value = Bytes::copy_from_slice(&number.to_be_bytes());
    let applied = store
        .apply(Batch {
            id: BatchId {
                writer: rand::random(),
                sequence,
            },
            guard: Some(Guard {
                key: Bytes::from_static(LAST_NUMBER),
                expected: last,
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
            "the instance name is longer than a key of the store".into(),
        )),
        Err(error) => Err(failed(error)),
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

    /// The prefix of an instance that was removed with so many keys.
    async fn removed(store: &Store, keys: u16) -> Bytes {
        let prefix = store.instance_prefix("one").await.unwrap();
        let sets = (0..keys).map(|number| Op::Set(key(&prefix, number), Bytes::new()));
        apply(store, None, sets.collect()).await.unwrap();
        assert_eq!(store.remove_instance("one").await, Ok(true));
        prefix
    }

    #[tokio::test]
    async fn an_instance_is_found_by_its_whole_name() {
        let store = Store::Memory(Memory::new());
        let prefix = store.instance_prefix("one").await.unwrap();
        assert_eq!(store.find_instance("one").await, Ok(Some(prefix)));
        for name in ["", "on", "one more"] {
            assert_eq!(store.find_instance(name).await, Ok(None));
        }
    }

    #[tokio::test]
    async fn a_store_is_new_for_its_first_instance_while_that_is_empty() {
        let store = Store::Memory(Memory::new());
        assert_eq!(store.is_new_for("one").await, Ok(true));
        let prefix = store.instance_prefix("one").await.unwrap();
        assert_eq!(store.is_new_for("one").await, Ok(true));
        assert_eq!(store.is_new_for("two").await, Ok(false));
        let written = vec![Op::Set(prefix, Bytes::new())];
        apply(&store, None, written).await.unwrap();
        assert_eq!(store.is_new_for("one").await, Ok(false));
        // Its number is not given again.
        store.remove_instance("one").await.unwrap();
        store.sweep().await.unwrap();
        assert_eq!(store.is_new_for("one").await, Ok(false));
    }

    /// Whoever removes it was asked to remove that one alone, also where he is not told whether he has.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_instance_that_is_made_anew_outlives_the_removal() {
        const REMOVALS: u32 = 1000;
        let rates = Rates {
            unknown_applied: 0.2,
            ..Rates::default()
        };
        let store = Store::Faulty(Faulty::new(Store::Memory(Memory::new()), 0, rates));
        let returning = store.clone();
        let returning = tokio::spawn(async move {
            loop {
                returning.instance_prefix("one").await.unwrap();
                tokio::task::yield_now().await;
            }
        });
        for _ in 0..REMOVALS {
            while !store.remove_instance("one").await.unwrap() {}
        }
        returning.abort();
        assert!(returning.await.unwrap_err().is_cancelled());
        let last = store.instance_prefix("one").await;
        assert_eq!(last, encode(REMOVALS + 1));
    }

    /// It may have taken long to say so: whoever asked decides whether to go on.
    #[tokio::test]
    async fn a_store_that_is_out_of_reach_is_asked_once() {
        let rates = Rates {
            unavailable: 1.0,
            ..Rates::default()
        };
        let store = Store::Faulty(Faulty::new(Store::Memory(Memory::new()), 0, rates));
        let refused = StoreError::Unavailable("injected".into());
        assert_eq!(store.instance_prefix("one").await, Err(refused));
    }

    /// On a disk, each page would else step over the tombstones of all before it.
    #[tokio::test]
    async fn a_sweep_goes_on_behind_the_last_key_and_looks_again_from_the_start() {
        let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        let store = Store::Faulty(faulty.clone());
        let prefix = removed(&store, 2500).await;
        // The first page stays, the second one is deleted, and the third one ends the sweep.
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
