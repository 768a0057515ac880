//! Compares appended keys with a map while they are written in order, pruned from the oldest, and
//! read.

use super::*;
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::{Config, TestRunner};

const CASES: u32 = 24;

#[derive(Debug, Clone)]
enum Step {
    /// Appends one key for each of these value lengths.
    Append(Vec<usize>),
    /// Deletes every Nth key before the chosen one.
    Prune(Index, usize),
}

#[derive(Debug, Clone)]
struct Scan {
    range: (Index, Index),
    limit: PageLimit,
}

fn step() -> impl Strategy<Value = Step> {
    let length = prop_oneof![6 => 0..600_usize, 1 => 3_000..6_000_usize];
    prop_oneof![
        3 => proptest::collection::vec(length, 1..60).prop_map(Step::Append),
        2 => (any::<Index>(), 1..4_usize).prop_map(|(until, every)| Step::Prune(until, every)),
    ]
}

fn scan() -> impl Strategy<Value = Scan> {
    let limit = (1..80_usize, 1..20_000_usize);
    (any::<(Index, Index)>(), limit).prop_map(|(range, (items, bytes))| Scan {
        range,
        limit: PageLimit { items, bytes },
    })
}

pub(super) fn check(runtime: &Runtime, store: &Store) {
    let config = Config {
        cases: CASES,
        failure_persistence: None,
        ..Config::default()
    };
    let steps = proptest::collection::vec((step(), scan()), 1..12);
    let outcome = TestRunner::new(config).run(&steps, |steps| {
        runtime.block_on(run_steps(steps, store));
        Ok(())
    });
    if let Err(failure) = outcome {
        panic!("{failure}");
    }
}

/// Only even numbers are written, so that range bounds can fall between keys.
fn key(space: &Space, number: usize) -> Bytes {
    let (main, sub) = ((number / 6) as u64, (number % 6) as u32);
    let name = [main.to_be_bytes().as_slice(), &sub.to_be_bytes()].concat();
    [&space.prefix, [APPENDED_SUBSPACE].as_slice(), &name]
        .concat()
        .into()
}

async fn run_steps(steps: Vec<(Step, Scan)>, store: &Store) {
    let space = Space::new(store).await;
    let mut writer = Writer::new(&space);
    let (mut map, mut next, mut pruned) = (BTreeMap::new(), 0, 0);
    let mut held = Vec::new();
    for (step, scan) in steps {
        match step {
            Step::Append(lengths) => {
                let mut ops = Vec::new();
                for length in lengths {
                    let value = vec![next as u8; length].into();
                    ops.push(Op::Set(key(&space, next), value));
                    next += 2;
                }
                ops.iter().for_each(|op| apply_to_map(&mut map, op));
                writer.write(ops).await;
            }
            Step::Prune(until, every) => {
                let until = until.index(next + 1).max(pruned);
                let end = key(&space, until);
                let to_delete = map.range(..end.clone()).step_by(every);
                let to_delete: Vec<Bytes> = to_delete.map(|(key, _)| key.clone()).collect();
                writer.prune((key(&space, pruned), end), &to_delete).await;
                map.retain(|key, _| !to_delete.contains(key));
                pruned = until;
            }
        }
        let view = space.view().await;
        let want: Vec<(Bytes, Bytes)> = map.clone().into_iter().collect();
        let (one, other) = scan.range;
        let (one, other) = (one.index(next + 2), other.index(next + 2));
        let (start, end) = (key(&space, one.min(other)), key(&space, one.max(other)));
        for direction in [Direction::Forward, Direction::Backward] {
            let got = view.scan(&start, &end, scan.limit, direction).await;
            let page = expected_page(&want, (&start, &end), scan.limit, direction);
            assert_eq!(got.unwrap(), page);
        }
        let numbers = [other, one, next].into_iter().chain(one..other);
        let keys = Vec::from_iter(numbers.map(|number| key(&space, number)));
        let values = view.get_many(&keys).await.unwrap();
        let known = keys.iter().map(|key| map.get(key).cloned());
        assert_eq!(values, Vec::from_iter(known));
        held.push((view, want));
    }
    for (view, want) in held {
        let (start, end) = (key(&space, 0), key(&space, next));
        let got = view.scan(&start, &end, NO_LIMIT, Direction::Forward).await;
        assert_eq!(got.unwrap().items, want);
    }
}
