//! Corrupts each file of a data directory in each way, on the `raft` and the `local` backend. The
//! store must return the right data or an error, a start that fails must delete no data, and the
//! offline check must find every corruption that has an effect.
//!
//! `KVTOOL_TEST_SEED` selects the first seed, and `KVTOOL_TEST_LONG=1` runs
//! `KVTOOL_CORRUPTION_ROUNDS` seeds (40).

use super::*;
use crate::store::local::tests::corruption::{copy as copy_of, files};
use crate::store::raft::directory::offline;
use crate::store::{Direction, PageLimit};
use rand::rngs::StdRng;
use rand::{Rng, RngExt, SeedableRng};
use std::collections::BTreeMap;
use tempfile::TempDir;

const SECTOR_BYTES: usize = 512;

type Contents = BTreeMap<Bytes, Bytes>;
type Open = fn(&Path) -> Result<Store, StoreError>;

fn open_member(path: &Path) -> Result<Store, StoreError> {
    Raft::open(path, &options(1, 1), Arc::new(NullTransport), false).map(Store::Raft)
}

fn open_local(path: &Path) -> Result<Store, StoreError> {
    Standalone::at(path).map(Store::Standalone)
}

fn flush(store: &Store) {
    let local = match store {
        Store::Standalone(store) => store.state(),
        store => &store.member().unwrap().local,
    };
    local.shared().engine().unwrap().flush().unwrap();
}

/// Overwrites, adds and deletes small values, large values and appended keys.
async fn write(store: &Store, round: u8, random: &mut StdRng, contents: &mut Contents) {
    let mut ops = Vec::new();
    for number in 0..30 {
        let key = |subspace, round| Bytes::from(vec![1, 0, 0, 1, subspace, round, number]);
        let mut value = vec![0; if number % 10 == 0 { 3000 } else { 100 }];
        random.fill_bytes(&mut value);
        let deleted = key(b'd', round.wrapping_sub(1));
        contents.remove(&deleted);
        ops.push(Op::Clear(deleted));
        for key in [
            key(b'c', 0),
            key(b'd', round),
            key(APPENDED_SUBSPACE, round),
        ] {
            contents.insert(key.clone(), value.clone().into());
            ops.push(Op::Set(key, value.clone().into()));
        }
    }
    store
        .apply(Batch {
            ops,
            ..batch("", "")
        })
        .await
        .unwrap();
}

/// Returns the contents of a store, and copies of its directory at several times. The last two are
/// the final state after a crash and after a clean stop.
async fn history(open: Open, seed: u64) -> (Contents, Vec<TempDir>) {
    let (mut random, mut contents) = (StdRng::seed_from_u64(seed), Contents::new());
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    open(path).unwrap().close().await.unwrap();
    let store = open(path).unwrap();
    let (mut copies, mut views) = (Vec::new(), Vec::new());
    for round in 0..4 {
        write(&store, round, &mut random, &mut contents).await;
        copies.push(copy_of(path));
        // The view keeps the older table lists on the disk, where an older `current` finds them.
        views.push(store.view(Consistency::Linearizable).await.unwrap());
        if round < 3 {
            flush(&store);
        }
    }
    store.close().await.unwrap();
    copies.push(copy_of(path));
    (contents, copies)
}

fn scan(view: &LocalView) -> Result<Contents, StoreError> {
    let all = PageLimit {
        items: usize::MAX,
        bytes: usize::MAX,
    };
    let page = view.scan(&[1], &[2], all, Direction::Forward)?;
    Ok(page.items.into_iter().collect())
}

/// Verifies and reads a directory as `kvtool check` does.
fn check(path: &Path) -> Result<Contents, StoreError> {
    let scratch = tempfile::tempdir().unwrap();
    let (local, _) = offline::open_copy(path, scratch.path())?;
    match local.verify_files(&|_| ())?.pop() {
        Some(error) => Err(error),
        None => scan(&local.view()?),
    }
}

/// Returns corrupt versions of a file. `None` stands for its removal.
fn corruptions(
    bytes: &[u8],
    others: Vec<Vec<u8>>,
    random: &mut StdRng,
) -> Vec<(String, Option<Vec<u8>>)> {
    let mut all = vec![("removed".to_owned(), None)];
    let written = bytes.iter().rposition(|byte| *byte != 0);
    if let Some(last) = written {
        // The end of a file has most of the fields that describe the rest.
        for first in [0, last.saturating_sub(300)] {
            let (at, mut flipped) = (random.random_range(first..=last), bytes.to_vec());
            flipped[at] ^= 1 << random.random_range(0..8);
            all.push((format!("flipped at {at}"), Some(flipped)));
        }
        let (at, mut zeroed) = (random.random_range(0..=last), bytes.to_vec());
        let sector = zeroed.chunks_mut(SECTOR_BYTES).nth(at / SECTOR_BYTES);
        sector.unwrap().fill(0);
        all.push((format!("zeroed around {at}"), Some(zeroed)));
        all.push((format!("cut at {at}"), Some(bytes[..at].to_vec())));
    }
    for (number, other) in others.into_iter().enumerate() {
        all.push((format!("replaced by version {number}"), Some(other)));
    }
    all.retain(|(_, corrupt)| corrupt.as_deref() != Some(bytes));
    all
}

/// Opens a corrupt directory, and returns whether the corruption had an effect.
async fn open_corrupt(
    open: Open,
    path: &Path,
    name: &Path,
    expected: &Contents,
    intact: &Path,
    case: &str,
) -> bool {
    let checked = check(path);
    let read = match open(path) {
        Ok(store) => {
            let view = match &store {
                Store::Standalone(store) => store.state().view(),
                store => {
                    store
                        .member()
                        .unwrap()
                        .view(Consistency::Linearizable)
                        .await
                }
            };
            let read = view.and_then(|view| scan(&view));
            // A store that has failed cannot be closed.
            let _ = store.close().await;
            read
        }
        Err(error) => {
            // Merges of an intact tree may have replaced files, so compare the data, not the names.
            fs::copy(intact.join(name), path.join(name)).unwrap();
            let is_kept = check(path).is_ok_and(|contents| contents == *expected);
            assert!(is_kept, "{case}: the failed start has lost data: {error}");
            Err(error)
        }
    };
    for contents in [&checked, &read].into_iter().flatten() {
        assert!(contents == expected, "{case}: wrong data");
    }
    let Err(error) = read else {
        return false;
    };
    assert!(checked.is_err(), "{case}: the check missed: {error}");
    // A list and `current` vouch for each other, so the error cannot say which is corrupt.
    let is_named = |message: &str| match name.file_name().unwrap().to_str().unwrap() {
        "FORMAT" => true,
        "current" => message.contains("current"),
        _ => message.contains(name.to_str().unwrap()),
    };
    assert!(is_named(&error.to_string()), "{case}: {error}");
    true
}

async fn corrupt_each_file(open: Open, seed: u64) {
    let (expected, copies) = history(open, seed).await;
    // This directory has other files under the same names, as it would before a restore.
    let (_, mut foreign) = history(open, !seed).await;
    let foreign = foreign.pop().unwrap();
    let mut random = StdRng::seed_from_u64(seed);
    let intact = copies[copies.len() - 1 - (seed % 2) as usize].path();
    let mut effects = 0;
    for file in files(intact) {
        let name = file.strip_prefix(intact).unwrap();
        let is_immutable = name.iter().any(|part| part == "tables" || part == "blobs");
        let older = copies.iter().take_while(|copy| copy.path() != intact);
        let others = older.chain(is_immutable.then_some(&foreign));
        let mut others =
            Vec::from_iter(others.filter_map(|it| fs::read(it.path().join(name)).ok()));
        others.dedup();
        for (how, bytes) in corruptions(&fs::read(&file).unwrap(), others, &mut random) {
            let copy = copy_of(intact);
            match bytes {
                Some(bytes) => fs::write(copy.path().join(name), bytes).unwrap(),
                None => fs::remove_file(copy.path().join(name)).unwrap(),
            }
            let case = format!("seed {seed}, {} {how}", name.display());
            effects +=
                usize::from(open_corrupt(open, copy.path(), name, &expected, intact, &case).await);
        }
    }
    assert!(effects > 20, "only {effects} corruptions had an effect");
}

/// An odd seed starts from a crash, and an even one from a clean stop.
fn seeds() -> std::ops::Range<u64> {
    let first = crate::support::seed::or(1);
    let count = std::env::var("KVTOOL_CORRUPTION_ROUNDS").map_or(40, |it| it.parse().unwrap());
    first
        ..first
            + if crate::support::report::long() {
                count
            } else {
                1
            }
}

#[tokio::test]
async fn corrupt_file_of_a_member_causes_no_wrong_data() {
    for seed in seeds() {
        corrupt_each_file(open_member, seed).await;
    }
}

#[tokio::test]
async fn corrupt_file_of_a_local_store_causes_no_wrong_data() {
    for seed in seeds() {
        corrupt_each_file(open_local, seed).await;
    }
}
