use super::*;
use futures_util::poll;
use std::pin::pin;
use std::time::Duration;

const MIB: usize = 1 << 20;
const POOL: usize = 16 * MIB;

fn memory() -> Arc<Memory> {
    Memory::new(POOL)
}

fn is_unused(memory: &Memory) -> bool {
    Share::ALL.iter().all(|it| memory.used_bytes(*it) == 0)
}

#[test]
fn large_requests_are_rejected_first_and_every_connection_keeps_a_minimum() {
    let memory = memory();
    let (busy, other) = (
        Account::open(&memory, 99 * MIB),
        Account::open(&memory, MIB),
    );
    assert_eq!(
        other.reserve(Share::Requests, 2 * MIB).err(),
        Some(Refusal::Connection)
    );
    let take = |bytes| {
        Vec::from_iter(std::iter::from_fn(|| {
            busy.reserve(Share::Requests, bytes).ok()
        }))
    };
    let (large, small) = (take(MIB), take(16 << 10));
    assert_eq!(large.len(), 14);
    assert!((120..=128).contains(&small.len()), "{}", small.len());
    assert_eq!(
        other.reserve(Share::Requests, MIB).err(),
        Some(Refusal::Server(Share::Requests))
    );
    drop(other.reserve(Share::Requests, 16 << 10).unwrap());
    drop((large, small));
    drop((busy, other));
    assert!(is_unused(&memory));
}

#[tokio::test(start_paused = true)]
async fn large_read_waits_and_is_then_rejected_but_a_small_one_proceeds() {
    let memory = memory();
    let [mut first, mut second, mut small] = [(); 3].map(|()| Reservation::new(&memory, None));
    first.add(POOL - MIB).unwrap();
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
    assert_eq!(memory.used_bytes(Share::Reads), 3 * MIB);
    assert_eq!(second.add(POOL), Err(Error::ReadTooLarge { max: POOL }));
}

#[test]
fn cached_range_of_any_size_fits() {
    let memory = memory();
    let mut read = Reservation::new(&memory, None);
    read.add_cached(100 * POOL).unwrap();
    assert!(memory.used_bytes(Share::Reads) < POOL / 10);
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
    let memory = Memory::new(MIB);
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

#[test]
fn idle_streams_take_the_free_memory_but_leave_some_for_requests() {
    let memory = memory();
    let client = Account::open(&memory, usize::MAX);
    let take = |share| Vec::from_iter(std::iter::from_fn(|| client.reserve(share, 16 << 10).ok()));
    let streams = take(Share::Calls);
    assert_eq!(memory.used_bytes(Share::Calls), POOL);
    drop(client.reserve(Share::Requests, 2 * MIB).unwrap());
    assert_eq!(take(Share::Requests).len() * (16 << 10), POOL / 8);
    assert!(memory.can_queue(MIB) && !memory.can_queue(POOL / 8));
    drop(streams);
    assert!(memory.can_queue(POOL - MIB));
}

#[tokio::test(start_paused = true)]
async fn read_gets_the_memory_that_another_share_or_a_raised_limit_frees() {
    let memory = memory();
    let mut read = Reservation::new(&memory, None);
    let mut queued = memory.queue(POOL);
    assert_eq!(read.add(POOL / 2), Err(Error::MemoryLimit));
    {
        let mut waiting = pin!(read.wait());
        assert!(poll!(&mut waiting).is_pending());
        queued.resize(POOL / 4);
        waiting.await.unwrap();
    }
    assert_eq!(memory.used_bytes(Share::Reads), POOL / 4 * 3);
    assert_eq!(read.add(POOL), Err(Error::MemoryLimit));
    memory.resize(2 * POOL);
    read.wait().await.unwrap();
    read.add(POOL).unwrap();
}
