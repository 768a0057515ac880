use super::*;
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::VecDeque;
use std::sync::Arc;

const MIB: u64 = 1 << 20;
const STEP: Duration = Duration::from_millis(100);
/// For how many steps a storage server keeps a write in its queue.
const QUEUE_STEPS: usize = 50;

/// Returns the figures of the memory engine with its default size.
fn with_free(free_mib: u64) -> Figures {
    Figures {
        free_bytes: free_mib * MIB,
        queued_bytes: 0,
        capacity_bytes: Some(1000 * MIB),
        last_resort_bytes: Some((free_mib + 48) * MIB),
    }
}

fn write(space: &Space, mebibytes: u64) {
    static VALUE: [u8; MIB as usize] = [0; MIB as usize];
    let op = Op::Set(Bytes::from_static(b"key"), Bytes::from_static(&VALUE));
    space.note_write(&vec![op; mebibytes as usize]);
}

#[test]
fn the_level_follows_the_free_space() {
    use Level::*;
    for (free_mib, unreported_mib, before, expected) in [
        (101, 0, Enough, Enough),
        (99, 0, Enough, Full),
        (300, 250, Enough, Full),
        (149, 0, Full, Full),
        (151, 0, Full, Enough),
        (0, 0, Enough, UsingReserve),
        (0, 49, UsingReserve, Full),
        (20, 0, UsingReserve, Full),
    ] {
        let level = decide(&with_free(free_mib), unreported_mib * MIB, before);
        assert_eq!(level, expected, "{free_mib} {unreported_mib} {before:?}");
    }
}

#[test]
fn a_reserve_of_unknown_size_is_not_used() {
    let figures = Figures {
        last_resort_bytes: None,
        ..with_free(0)
    };
    assert_eq!(decide(&figures, 0, Level::Enough), Level::Full);
}

#[tokio::test(start_paused = true)]
async fn a_missing_status_does_not_make_the_store_full_for_good() {
    let space = Space::default();
    space.report(Some(with_free(300)), Written::default());
    write(&space, 250);
    assert!(space.is_full());

    sleep(FIGURES_AGE_MAX).await;
    let included = space.report_due().await;
    space.report(None, included);
    assert!(!space.is_full());
}

/// A storage server whose figures are late by a random time.
struct Cluster {
    free_bytes: u64,
    /// The bytes that were committed in each of the last steps.
    queue: VecDeque<u64>,
    /// The figures that the status shows.
    published: Figures,
}

impl Cluster {
    fn step(&mut self, committed_bytes: u64, random: &mut StdRng) {
        self.queue.push_back(committed_bytes);
        let stored_bytes = self.queue.pop_front().unwrap_or_default();
        self.free_bytes = self.free_bytes.saturating_sub(stored_bytes);
        if random.random_bool(0.1) {
            self.published = Figures {
                free_bytes: self.free_bytes,
                queued_bytes: self.queue.iter().sum(),
                ..with_free(0)
            };
        }
    }

    /// Returns the most that the ratekeeper admits in one step. It lets the writes of seven seconds,
    /// which count twice in its queue, take four fifths of the free space.
    fn allowance_bytes(&self) -> u64 {
        self.free_bytes * 4 / 5 / 2 / 70
    }
}

/// Runs servers that write whenever they may, for five minutes. A compaction frees all space after
/// every `compaction_steps`. Returns the least free space, and the number of rejected writes.
async fn simulate(seed: u64, compaction_steps: u32) -> (u64, u32) {
    let mut random = StdRng::seed_from_u64(seed);
    let empty = with_free(900);
    let cluster = Arc::new(Mutex::new(Cluster {
        free_bytes: empty.free_bytes,
        queue: VecDeque::from(vec![0; QUEUE_STEPS]),
        published: empty,
    }));

    let servers =
        Vec::from_iter((0..random.random_range(1..=3)).map(|_| Arc::new(Space::default())));
    let mut reporters = tokio::task::JoinSet::<()>::new();
    for space in &servers {
        let space = Arc::clone(space);
        let cluster = Arc::clone(&cluster);
        reporters.spawn(async move {
            let mut included = Written::default();
            loop {
                let figures = cluster.lock().published;
                space.report(Some(figures), included);
                included = space.report_due().await;
            }
        });
    }

    let mut least_free_bytes = u64::MAX;
    let mut rejected = 0;
    let mut admitted_bytes = 0;
    for step in 1..=3000 {
        sleep(STEP).await;
        let mut cluster = cluster.lock();
        admitted_bytes += cluster.allowance_bytes().min(2 * MIB);
        let mut mebibytes = admitted_bytes / MIB;
        admitted_bytes %= MIB;

        let space = &servers[random.random_range(0..servers.len())];
        if space.is_full() {
            rejected += 1;
            mebibytes = 0;
        }
        write(space, mebibytes);
        cluster.step(mebibytes * MIB, &mut random);

        least_free_bytes = least_free_bytes.min(cluster.free_bytes);
        if step % compaction_steps == 0 {
            cluster.free_bytes = empty.free_bytes;
        }
    }
    (least_free_bytes, rejected)
}

#[tokio::test(start_paused = true)]
async fn simulated_servers_leave_half_of_the_margin_free() {
    for seed in 0..20 {
        let (least_free_bytes, rejected) = simulate(seed, u32::MAX).await;
        assert!(least_free_bytes > 50 * MIB, "{seed}: {least_free_bytes}");
        assert!(rejected > 0, "{seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn simulated_servers_reject_nothing_while_compaction_keeps_up() {
    for seed in 0..20 {
        let (_, rejected) = simulate(seed, 200).await;
        assert_eq!(rejected, 0, "{seed}");
    }
}
