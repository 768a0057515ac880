use super::*;
use futures_util::poll;
use std::pin::pin;

const MIB: usize = 1 << 20;
const SHARE: usize = 16 * MIB;

fn memory() -> Arc<Memory> {
    Memory::new(3 * SHARE)
}

fn is_unused(memory: &Memory) -> bool {
    memory.usage().iter().all(|(_, bytes)| *bytes == 0)
}

#[test]
fn large_requests_are_rejected_first_and_every_connection_keeps_a_minimum() {
    let memory = memory();
    let (busy, other) = (
        Account::open(&memory, 99 * MIB),
        Account::open(&memory, MIB),
    );
    assert_eq!(other.reserve(2 * MIB).err(), Some(Refusal::Connection));
    let take = |bytes| Vec::from_iter(std::iter::from_fn(|| busy.reserve(bytes).ok()));
    let (large, small) = (take(MIB), take(16 << 10));
    assert_eq!(large.len(), 14);
    assert!((120..=128).contains(&small.len()), "{}", small.len());
    assert_eq!(other.reserve(MIB).err(), Some(Refusal::Server));
    drop(other.reserve(16 << 10).unwrap());
    drop((large, small));
    drop((busy, other));
    assert!(is_unused(&memory));
}

#[tokio::test(start_paused = true)]
async fn large_read_waits_and_is_then_rejected_but_a_small_one_proceeds() {
    let memory = memory();
    let [mut first, mut second, mut small] = [(); 3].map(|()| Reservation::new(&memory, None));
    first.add(SHARE - MIB).unwrap();
    assert_eq!(second.add(2 * MIB), Err(Error::MemoryLimit));
    {
        let mut waiting = pin!(second.wait());
        assert!(poll!(&mut waiting).is_pending() && memory.is_contended());
        small.add(100 << 10).unwrap();
        assert_eq!(waiting.await, Err(Error::MemoryLimit));
    }
    assert_eq!((memory.rejected.get(), memory.is_contended()), (1, false));
    assert_eq!(second.add(2 * MIB), Err(Error::MemoryLimit));
    drop(first);
    second.wait().await.unwrap();
    second.add(3 * MIB).unwrap();
    second.trim();
    assert_eq!(memory.usage()[2], ("reads", 3 * MIB));
    assert_eq!(second.add(SHARE), Err(Error::ReadTooLarge { max: SHARE }));
}

#[test]
fn cached_range_of_any_size_fits() {
    let memory = memory();
    let mut read = Reservation::new(&memory, None);
    read.add_cached(100 * SHARE).unwrap();
    assert_eq!(memory.usage()[2], ("reads", SHARE / 4));
}

#[test]
fn one_connection_leaves_memory_for_the_reads_of_others() {
    let (memory, slots) = (memory(), ReadSlots::default());
    let start = |slots: &ReadSlots| {
        let mut read = Reservation::new(&memory, Some(slots.clone()));
        read.add(MIB).ok().map(|()| read)
    };
    let reads = Vec::from_iter(std::iter::from_fn(|| start(&slots)));
    assert_eq!(reads.len(), 8);
    assert!(start(&ReadSlots::default()).is_some());
    drop(reads);
    assert!(is_unused(&memory));
}

#[tokio::test(start_paused = true)]
async fn all_waits_of_a_read_share_one_time_limit() {
    let memory = Memory::new(3 << 20);
    let mut read = Reservation::new(&memory, None);
    for expected in [Ok(()), Err(Error::MemoryLimit)] {
        read.trim();
        let mut other = Reservation::new(&memory, None);
        other.add(1 << 20).unwrap();
        let release = async move {
            tokio::time::sleep(Duration::from_secs(15)).await;
            drop(other);
        };
        assert_eq!(tokio::join!(read.wait_for(1 << 20), release).0, expected);
    }
}
