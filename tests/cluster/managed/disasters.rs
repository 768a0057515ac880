//! Lets any number of servers fail at once, and then follows the advice that they print.
//!
//! - `KVTOOL_MANAGED_DISASTERS`: the number of rounds.
//! - `KVTOOL_TEST_SEED`: the random seed. It reproduces the faults but not their timing.

use super::site::{Site, copy, kvtool};
use crate::recovery::backup::Archive;
use crate::support::random::Random;
use crate::support::wait::eventually;
use crate::support::{env_number, note};
use std::fs;

const SERVERS: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Fault {
    Crash,
    LostDisk,
    OldCopy,
    LateVolume,
    OtherSize,
}

/// Runs the first command that a server advises, on all servers at once if it chooses by itself.
fn follow_advice(site: &Site) {
    for number in 0..SERVERS {
        let status = site.status(number);
        let Some((_, command)) = status.split_once("kvtool force-new-cluster --online ") else {
            continue;
        };
        if status.contains("--bump-revision") {
            (0..SERVERS).find(|it| *it != number && site.bump(*it).0);
        }
        let words = Vec::from_iter(command.split('`').next().unwrap().split(' '));
        let words = Vec::from_iter(words.iter().map(|it| it.trim_matches('\'')));
        match words.contains(&"--keep") {
            true => drop(kvtool(
                &[&["force-new-cluster", "--online"], &words[..]].concat(),
            )),
            false => assert!(site.force_everywhere(&[]).len() <= 1),
        }
        return;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_advice_recovers_the_cluster_and_no_last_copy_is_deleted() {
    use Fault::*;
    let seed = crate::support::seed::or(1);
    let (mut random, archive) = (Random::new(seed), Archive::new());
    fs::create_dir(&archive.url).unwrap();
    let mut site = Site::start(SERVERS, SERVERS, &["--restore-from", &archive.url]);
    for round in 0..env_number("KVTOOL_MANAGED_DISASTERS", 2) {
        site.settle().await;
        let [early, late]: [&str; 2] = ["early", "late"].map(|it| &*format!("{it}{round}.").leak());
        site.put(early).await;
        // A server whose generation has not inherited the archive must take it over.
        let flag = format!("--take-over={}", site.generation(0));
        let mut backup = archive.run(site.group.server(0), &[&flag]);
        assert!(backup.terminate().success(), "{}", backup.log());
        let all = [Crash, LostDisk, LostDisk, OldCopy, LateVolume, OtherSize];
        let faults = [(); SERVERS].map(|()| all[random.below(all.len() as u64) as usize]);
        note(
            "disasters",
            &format!("seed {seed}, round {round}: {faults:?}"),
        );
        let kept = [0, 1, 2].map(|number| site.file(&format!("kept-{number}")));
        for number in (0..SERVERS).filter(|it| faults[*it] == OldCopy) {
            site.keys(number).await;
            assert!(site.group.server(number).terminate().success());
            copy(site.group.directory(number), &kept[number]);
            site.group.start(number);
            site.settle().await;
        }
        // The archive and the old copies lack this key.
        let before = site.put(late).await;
        for number in 0..SERVERS {
            site.keys(number).await;
        }
        (0..SERVERS).for_each(|number| site.group.kill(number));
        for (number, fault) in faults.into_iter().enumerate() {
            let directory = site.group.directory(number).to_owned();
            if fault == LateVolume {
                copy(&directory, &kept[number]);
            }
            if matches!(fault, LostDisk | OldCopy | LateVolume) {
                site.group.wipe(number);
            }
            if fault == OldCopy {
                fs::rename(&kept[number], directory).unwrap();
            }
        }
        for (number, fault) in faults.into_iter().enumerate() {
            match fault {
                // Such a server has its data. An empty one would start a cluster of its own.
                OtherSize => site.restart_with_own_size(number, 1),
                _ => site.group.start(number),
            }
        }
        tokio::time::sleep(std::time::Duration::from_millis(random.below(5000))).await;
        for (number, fault) in faults.into_iter().enumerate() {
            if fault == LateVolume {
                site.group.wipe(number);
                fs::rename(&kept[number], site.group.directory(number)).unwrap();
            }
            if matches!(fault, LateVolume | OtherSize) {
                site.group.kill(number);
                site.group.start(number);
            }
        }
        eventually("the cluster recovers", async || {
            follow_advice(&site);
            site.is_healthy()
        })
        .await;
        let keys = site.keys(0).await;
        assert!(keys.contains(early), "{keys}");
        let has_survived = faults
            .iter()
            .any(|it| matches!(it, Crash | LateVolume | OtherSize));
        let is_kept = (0..SERVERS).any(|number| site.replaced(number).contains(late));
        assert!(keys.contains(late) || is_kept || !has_survived, "{keys}");
        // Old copies that form a quorum without the others cannot know of later revisions.
        let is_new = site.put("probe").await.revision > before.revision;
        assert!(is_new || faults.contains(&OldCopy));
    }
}
