//! Pruning, merging and thinning, also when they are interrupted or other commands run.

use super::archive::metric;
use super::mock_s3::MockS3;
use super::s3::archive_at;
use super::*;
use crate::support::wait::block_until;

const SHORT_INTERVAL: &str = "--interval=5ms";

/// Adds revisions that each have a segment of their own.
async fn add_segments(source: &mut Source, backup: &Server, count: usize) {
    for _ in 0..count {
        source.put("key", "value").await;
        let revision = revision(&source.client).await as f64;
        while metric(backup, "revision") < revision {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
}

/// An encrypted archive with several bases, in which revision N has version N - 1 of one key.
struct Filled {
    store: MockS3,
    archive: Archive,
    identity: String,
    last: u64,
    ended: SystemTime,
}

impl Filled {
    async fn new() -> Self {
        let (store, mut source) = (MockS3::start().await, Source::start(&Program::Kvtool).await);
        let (archive, started) = (archive_at(store.port), SystemTime::now());
        let flags = [SHORT_INTERVAL, "--recipient", PUBLIC_KEY];
        for _ in 0..3 {
            let mut backup = archive.run(&source.server, &flags);
            add_segments(&mut source, &backup, 10).await;
            assert!(backup.terminate().success());
            let mut backup = archive.run(
                &source.server,
                &[&flags[..], &["--base-interval=200ms"]].concat(),
            );
            assert!(backup.wait_for_log("stored a base") && backup.terminate().success());
        }
        // The newest segments are never merged, and neither is a run that reaches them.
        let mut backup = archive.run(&source.server, &flags);
        add_segments(&mut source, &backup, 17).await;
        assert!(backup.terminate().success());
        let ended = SystemTime::now();
        // Bases are thinned out once they are older than the time that they span.
        tokio::time::sleep(started.elapsed().unwrap()).await;
        Self {
            identity: format!("--identity={}", archive.save(SECRET_KEY)),
            last: revision(&source.client).await as u64,
            store,
            archive,
            ended,
        }
    }

    /// Returns the flag with which all bases stay in the kept time, but count as old.
    fn keep(&self) -> String {
        format!("--keep={}ms", 7 * self.ended.elapsed().unwrap().as_millis())
    }

    fn count(&self, folder: &str) -> usize {
        let objects = &self.store.bucket().objects;
        objects.keys().filter(|key| key.contains(folder)).count()
    }

    #[track_caller]
    fn assert_has(&self, revision: u64) {
        let at = format!("--at={revision}");
        let dump = ["dump", "--backup", &self.archive.url, &self.identity, &at];
        let (_, output, errors) = self.archive.kvtool(&dump);
        let expected = format!(r#""mod_revision":{revision},"version":{}}}"#, revision - 1);
        assert!(output.contains(&expected), "{revision}: {output}{errors}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn segments_of_format_1_are_merged() {
    let (store, mut source) = (MockS3::start().await, Source::start(&Program::Kvtool).await);
    let archive = archive_at(store.port);
    let mut backup = archive.run(&source.server, &[SHORT_INTERVAL]);
    add_segments(&mut source, &backup, 150).await;
    assert!(backup.terminate().success());
    for object in store.bucket().objects.values_mut() {
        if let Some(rest) = object.strip_prefix(b"kvtool-backup 2") {
            *object = [b"kvtool-backup 1", rest].concat().into();
        }
    }

    let pruned = archive.json("prune", &["--keep=7d"]);
    assert!(pruned["merged_segments"].as_u64() > Some(0), "{pruned}");
    archive.json("verify", &[]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn merging_and_thinning_lose_nothing_at_any_step_or_beside_a_reader() {
    let (filled, mut random) = (Filled::new().await, Random::new(1));
    let Filled {
        store,
        archive,
        identity,
        ..
    } = &filled;
    let original = store.bucket().objects.clone();
    let segments = filled.count("/log/");
    let planned = archive.json("prune", &[&filled.keep(), "--dry-run"]);
    assert!(planned["thinned_bases"].as_u64() >= Some(2), "{planned}");
    assert!(store.bucket().objects == original);
    // Each run gets a few more changes through, and then is cut off.
    for run in 0.. {
        store.bucket().changes_left = Some(1 + run);
        let (code, _, errors) = archive.kvtool(&["backup", "prune", &archive.url, &filled.keep()]);
        assert!(code == 0 || errors.contains("denied access"), "{errors}");
        archive.json("verify", &[]);
        filled.assert_has(2 + random.below(filled.last - 1));
        if code == 0 {
            break;
        }
    }
    store.bucket().changes_left = None;
    assert_eq!(filled.count("/bases/"), 2);
    assert!(filled.count("/merged/") > 0 && filled.count("/log/") + 10 < segments);
    assert_eq!(archive.json("verify", &[identity])["rebuilt_bases"], 1);
    let plan = archive.json("restore", &["unwritten.db", "--dry-run", "--to-revision=9"]);
    assert!(plan["objects"].to_string().contains("merged/"), "{plan}");

    // The whole pruning happens between two requests of another command.
    let thinned = store.bucket().objects.clone();
    archive.json("prune", &["--keep=1ms"]);
    let expired = store.bucket().objects.clone();
    for requests in [1, 2, 4, 6, 8, 9, 10, 11, 13, 20, 40] {
        let prune_to = |objects: &std::collections::BTreeMap<_, _>| {
            let mut bucket = store.bucket();
            (bucket.objects, bucket.replacement) =
                (original.clone(), Some((requests, objects.clone())));
        };
        prune_to(&thinned);
        filled.assert_has(15);
        prune_to(&expired);
        archive.json("list", &[]);
        prune_to(&expired);
        archive.json("verify", &[]);
    }

    // A base stays if the log that would replace it is corrupt.
    let mut damaged = original.clone();
    damaged.insert("a/path/log/000000000004".into(), "corrupt".into());
    store.bucket().replacement = Some((0, damaged));
    assert_eq!(
        archive
            .kvtool(&["backup", "prune", &archive.url, &filled.keep()])
            .0,
        5
    );
    filled.assert_has(15);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_backup_merges_and_reports_what_is_lost() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let flags = [SHORT_INTERVAL, "--keep=1h"];
    let mut backup = archive.run(&source.server, &flags);
    while archive.files("merged").is_empty() {
        add_segments(&mut source, &backup, 10).await;
    }
    assert_eq!(metric(&backup, "problems"), 0.0);
    let history = archive
        .kvtool(&["dump", "--history", "--backup", &archive.url])
        .1;
    assert_eq!(
        history.lines().count() as i64,
        revision(&source.client).await - 1
    );

    // The next merge reads a corrupt segment, and the backup makes the latest state restorable.
    let log = archive.files("log");
    fs::write(&log[log.len() - 3], "corrupt").unwrap();
    while backup.logged("starting timeline 2") == 0 {
        add_segments(&mut source, &backup, 10).await;
    }
    // A backup fails if it is stopped before it has started the timeline.
    assert!(backup.wait_for_log("of timeline 2"));
    assert!(backup.terminate().success());
    assert_eq!(archive.restore(&[]).1["timeline"], 2);

    let merged = archive.files("merged").remove(0);
    let intact = fs::read(&merged).unwrap();
    for length in [0, 100, intact.len() / 2] {
        fs::write(&merged, &intact[..length]).unwrap();
        archive.refuses(&["--timeline=1"], 5, "merged/");
    }
    fs::remove_file(&merged).unwrap();
    let backup = archive.run(&source.server, &flags);
    assert!(backup.wait_for_log("log/000000000002 to log/000000000129 (single or in merged/)"));
    assert_eq!(metric(&backup, "problems"), 1.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pruning_keeps_every_state_of_the_kept_time() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let mut backup = archive.run(&source.server, &["--base-interval=300ms"]);
    let mut times = Vec::new();
    for _ in 0..4 {
        let bases = backup.logged("stored a base");
        source.put("a", "b").await;
        block_until("two bases", || backup.logged("stored a base") > bases + 1);
        times.push(SystemTime::now());
    }
    assert!(backup.terminate().success());
    assert_eq!(archive.json("prune", &["--keep=1h"])["objects"], 0);
    let files = archive.files("log");
    assert_ne!(
        archive.json("prune", &["--keep=1ms", "--dry-run"])["objects"],
        0
    );
    assert_eq!(archive.files("log"), files);

    let keep = times[1].elapsed().unwrap();
    let pruned = archive.json("prune", &[&format!("--keep={}ms", keep.as_millis())]);
    let first = humantime::parse_rfc3339(pruned["first_time"].as_str().unwrap()).unwrap();
    assert!(first.elapsed().unwrap() + Duration::from_millis(2) >= keep);
    archive.refuses(&["--to-revision=2"], 4, "before the earliest");
    for revision in pruned["first_revision"].as_i64().unwrap()..=5 {
        archive.restore(&[&format!("--to-revision={revision}")]);
    }
    archive.json("verify", &[]);

    let newest = archive.files("bases").pop().unwrap();
    let _backup = archive.run(&source.server, &["--base-interval=300ms", "--keep=1ms"]);
    block_until("the backup prunes", || !newest.exists());
}
