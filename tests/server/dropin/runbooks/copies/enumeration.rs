//! Interrupts each kind of copy after each file, starts the server, writes, finishes the copy and
//! starts the server again. The default form takes a sample of these situations.

use super::model::{Contents, Order, Program};
use super::*;
use futures_util::FutureExt;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::MetadataExt;
use std::panic::AssertUnwindSafe;
use std::time::{Duration, SystemTime};

/// The default form runs one of this many situations.
const SAMPLE_INTERVAL: usize = 23;
/// The keys that are written during the interruption, and after the copy.
const KEY_DURING: &str = "w";
const KEY_AFTER: &str = "x";

/// A data directory at one moment.
struct Moment {
    contents: Contents,
    /// All keys that were acknowledged, in order.
    keys: &'static str,
    /// The keys that the tables have, without the log.
    flushed_keys: &'static str,
}

impl Moment {
    fn revision(&self) -> i64 {
        1 + self.keys.len() as i64
    }
}

/// Returns two pairs of an older and a newer moment of one member. In the first, a running member
/// was copied and then stopped, which leaves what a crash could leave. In the second, a stopped
/// member was copied, and killed two runs later.
async fn moments(site: &Site) -> [[Moment; 2]; 2] {
    let start = SystemTime::now() - Duration::from_secs(1);
    let moment = |keys, flushed_keys| Moment {
        contents: Contents::read(&site.path("m0")).aged(start),
        keys,
        flushed_keys,
    };

    let server = Server::start(site.command(0));
    site.put("a").await;
    let running = moment("a", "");
    site.put("b").await;
    server.stop();
    let stopped = moment("ab", "ab");
    let stopped_again = moment("ab", "ab");

    for key in ["c", "d"] {
        let server = Server::start(site.command(0));
        site.put(key).await;
        server.stop();
    }
    let server = Server::start(site.command(0));
    site.put("e").await;
    drop(server);
    let killed = moment("abcde", "abcd");

    [[running, stopped], [stopped_again, killed]]
}

/// What the server does while the rest of the files are copied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Meanwhile {
    KeepsRunning,
    IsStopped,
}

/// One interrupted copy.
#[derive(Clone, Copy)]
struct Situation<'a> {
    source: &'a Moment,
    target: &'a Moment,
    program: Program,
    order: Order,
    /// The number of files that were copied before the interruption.
    copied: usize,
}

impl Situation<'_> {
    fn is_backup(&self) -> bool {
        self.source.keys.len() < self.target.keys.len()
    }

    fn older_keys(&self) -> &'static str {
        self.source.keys.min(self.target.keys)
    }

    /// Fails unless the member has had these keys, apart from those that this test adds.
    fn assert_is_real_state(&self, served: &Served) {
        let keys = served.keys.trim_end_matches(['w', 'x']);
        let newer_keys = self.source.keys.max(self.target.keys);
        assert!(
            keys.starts_with(self.older_keys()) && newer_keys.starts_with(keys),
            "no such state has existed: {served:?}"
        );
    }
}

/// What clients have seen in the target directory.
struct Seen {
    keys: String,
    revision: i64,
    /// Whether a server has run in the directory since the copy began.
    has_served: bool,
}

struct Enumeration<'a> {
    site: &'a Site,
    /// The directories whose proposed commands have been run.
    advised: BTreeSet<u64>,
    counts: BTreeMap<&'static str, usize>,
}

impl Enumeration<'_> {
    fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    /// Returns whether the server started during the interruption.
    async fn run(&mut self, situation: Situation<'_>, meanwhile: Meanwhile) -> bool {
        let Situation {
            source,
            target,
            program,
            ..
        } = situation;
        let directory = self.site.path("m0");
        let names = situation.order.of(&source.contents);
        let (first_files, other_files) = names.split_at(situation.copied);
        let mut seen = Seen {
            keys: target.keys.to_owned(),
            revision: target.revision(),
            has_served: false,
        };

        self.count("situations");
        target.contents.write(&directory);
        program.copy(&source.contents, first_files, &directory);

        let mut running = self
            .start(situation, &mut seen, other_files.is_empty())
            .await;
        let has_started = running.is_some();
        if has_started {
            assert!(self.write(KEY_DURING, &mut seen).await);
        }
        if meanwhile == Meanwhile::IsStopped
            && let Some(server) = running.take()
        {
            stop_and_check(self.site, server);
        }

        program.copy(&source.contents, other_files, &directory);
        if let Some(server) = running {
            self.write(KEY_AFTER, &mut seen).await;
            server.stop();
        }

        if let Some(server) = self.start(situation, &mut seen, true).await {
            stop_and_check(self.site, server);
        } else {
            // A refusal must not spoil a copy that needs no choice once it is complete.
            let needs_choice = program == Program::CpNoClobber
                || (situation.is_backup() && program != Program::CpRecursive);
            assert!(has_started || needs_choice, "a complete copy is refused");
        }
        has_started
    }

    /// Returns whether the write was acknowledged.
    async fn write(&mut self, key: &str, seen: &mut Seen) -> bool {
        let Ok(mut client) = Client::connect(&self.site.urls[0].0).await else {
            return false;
        };
        let Ok(response) = client.kv.put(put_request(key, "")).await else {
            return false;
        };

        seen.keys += key;
        seen.revision = response.into_inner().header.unwrap().revision;
        true
    }

    /// Starts the server, and checks what it serves or how it refuses.
    async fn start(
        &mut self,
        situation: Situation<'_>,
        seen: &mut Seen,
        is_copied: bool,
    ) -> Option<Server> {
        let before = Contents::read(&self.site.path("m0"));
        match try_start(self.site.command(0)) {
            Ok(server) => {
                let served = Served::by(self.site).await;
                self.check_served(situation, seen, &served, &before, is_copied);
                *seen = Seen {
                    keys: served.keys,
                    revision: served.revision,
                    has_served: true,
                };
                Some(server)
            }
            Err(refusal) => {
                self.check_refusal(situation, seen, &refusal, &before, is_copied)
                    .await;
                None
            }
        }
    }

    fn check_served(
        &mut self,
        situation: Situation<'_>,
        seen: &Seen,
        served: &Served,
        before: &Contents,
        is_copied: bool,
    ) {
        let source = situation.source;
        situation.assert_is_real_state(served);
        if is_copied && !seen.has_served {
            assert!(served.has(source.keys), "the copy is ignored: {served:?}");
        }

        if served.has(&seen.keys) && served.revision >= seen.revision {
            return self.count("served all writes");
        }

        // Only the state that was copied may replace acknowledged writes, and only earlier ones.
        assert!(
            !seen.keys.contains(KEY_AFTER),
            "a write is lost: {served:?}"
        );
        assert_eq!(served.keys, source.keys, "{} were written", seen.keys);
        if served.is_raised_above(seen.revision) {
            assert_eq!(situation.program, Program::CpRecursive);
            return self.count("served the source at a raised revision");
        }

        // Nothing tells such a directory from a copy into an empty one.
        assert!(
            is_copied && newest_lists(before) == newest_lists(&source.contents),
            "the revision was {}: {served:?}",
            seen.revision
        );
        self.count("served the source, with no later file left");
    }

    async fn check_refusal(
        &mut self,
        situation: Situation<'_>,
        seen: &Seen,
        refusal: &str,
        before: &Contents,
        is_copied: bool,
    ) {
        let directory = self.site.path("m0");
        let after = Contents::read(&directory);
        assert!(data_of(&after) == data_of(before), "changed: {refusal}");

        if !refusal.contains(MIXED) {
            // A server that has run during the copy may have replaced or deleted files of the
            // source.
            let is_incomplete = !is_copied || seen.has_served;
            assert!(refusal.contains("corrupt") && is_incomplete, "{refusal}");
            assert!(!seen.keys.contains(KEY_AFTER), "{refusal}");
            return self.count("refused as corrupt");
        }
        self.count("refused with choices");
        assert!(after == *before, "changed: {refusal}");

        let mut hasher = DefaultHasher::new();
        (data_of(before), refusal).hash(&mut hasher);
        if !self.advised.insert(hasher.finish()) {
            return;
        }

        let is_undisturbed = is_copied && !seen.has_served;
        let mut has_last_write = !seen.keys.contains(KEY_AFTER);
        for choice in [COPY_AGAIN, KEEP_NEWER, KEEP_OLDER] {
            if !refusal.contains(choice) {
                assert!(!is_undisturbed, "no `{choice}` in {refusal}");
                continue;
            }

            self.count("commands");
            let served = choose(self.site, refusal, choice).await;
            situation.assert_is_real_state(&served);
            assert!(served.is_raised_above(seen.revision), "{served:?}");
            match choice {
                COPY_AGAIN => assert_eq!(served.keys, situation.source.keys),
                KEEP_NEWER => assert!(served.has(situation.target.flushed_keys), "{served:?}"),
                _ if is_undisturbed => assert_eq!(served.keys, situation.older_keys()),
                _ => {}
            }
            has_last_write |= served.has(KEY_AFTER);
            before.write(&directory);
        }
        assert!(has_last_write, "a write is lost: {refusal}");
    }
}

/// Returns the files without their times, and without the zeros that a start cuts off a log file.
fn data_of(contents: &Contents) -> Vec<(&PathBuf, &[u8])> {
    const ZEROS: [u8; 4096] = [0; 4096];

    let mut files = Vec::new();
    for (name, file) in &contents.files {
        let mut bytes = file.bytes.as_slice();
        for zeros in [&ZEROS[..], &[0]] {
            while let Some(rest) = bytes.strip_suffix(zeros) {
                bytes = rest;
            }
        }
        files.push((name, bytes));
    }
    files
}

/// Returns the highest number of a table list in each tree.
fn newest_lists(contents: &Contents) -> BTreeMap<&Path, u64> {
    let mut newest = BTreeMap::new();
    for name in contents.files.keys() {
        let file_name = name.file_name().unwrap().to_str().unwrap();
        if let Some(Ok(number)) = file_name.strip_prefix('v').map(str::parse::<u64>) {
            let highest = newest.entry(name.parent().unwrap()).or_insert(number);
            *highest = number.max(*highest);
        }
    }
    newest
}

/// Returns the interruptions after each file that the copy changes, and the one before the copy.
fn situations<'a>(source: &'a Moment, target: &'a Moment) -> Vec<Situation<'a>> {
    let mut situations = Vec::new();
    for program in Program::ALL {
        let is_changed = |name: &PathBuf| match (program, target.contents.files.get(name)) {
            (Program::CpRecursive, _) | (_, None) => true,
            (Program::CpNoClobber, Some(_)) => false,
            (_, Some(existing)) => *existing != source.contents.files[name],
        };

        for &order in program.orders() {
            let names = order.of(&source.contents);
            for copied in 0..=names.len() {
                if copied == 0 || is_changed(&names[copied - 1]) {
                    situations.push(Situation {
                        source,
                        target,
                        program,
                        order,
                        copied,
                    });
                }
            }
        }
    }
    situations
}

async fn enumerate(site: &Site, source: &Moment, target: &Moment) {
    source.contents.write(&site.path(SOURCE));
    let interval = if support::long() { 1 } else { SAMPLE_INTERVAL };
    let first = support::seed::or(1) as usize % interval;
    let mut enumeration = Enumeration {
        site,
        advised: BTreeSet::new(),
        counts: BTreeMap::new(),
    };

    let mut failures = Vec::new();
    let all = situations(source, target).into_iter();
    for situation in all.skip(first).step_by(interval) {
        for meanwhile in [Meanwhile::KeepsRunning, Meanwhile::IsStopped] {
            let names = situation.order.of(&source.contents);
            let description = format!(
                "{:?} {:?}, after {:?}, {meanwhile:?}",
                situation.program,
                situation.order,
                names[..situation.copied].last(),
            );
            println!("{description}");

            // The set of the situations that fail says more than the first of them.
            let run = AssertUnwindSafe(enumeration.run(situation, meanwhile));
            match run.catch_unwind().await {
                Ok(true) => {}
                Ok(false) => break,
                Err(_) => failures.push(description),
            }
        }
    }

    let copy = format!("copies of {} over {}", source.keys, target.keys);
    support::note(&copy, &format!("{:?}", enumeration.counts));
    assert!(failures.is_empty(), "{failures:#?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recent_backup_over_a_stopped_member() {
    let site = Site::new(1);
    let [[older, newer], _] = moments(&site).await;
    enumerate(&site, &older, &newer).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stopped_member_over_a_recent_backup() {
    let site = Site::new(1);
    let [[older, newer], _] = moments(&site).await;
    enumerate(&site, &newer, &older).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_backup_over_a_killed_member() {
    let site = Site::new(1);
    let [_, [older, newer]] = moments(&site).await;
    enumerate(&site, &older, &newer).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_member_over_an_old_backup() {
    let site = Site::new(1);
    let [_, [older, newer]] = moments(&site).await;
    enumerate(&site, &newer, &older).await;
}

/// Lets `copy` change a directory with `target`. Returns each file's contents, its time unless that
/// is the present, and whether a descriptor from before the copy still refers to it.
fn effect_of(
    directory: &Path,
    target: &Contents,
    copy: impl FnOnce(),
) -> Vec<(PathBuf, Vec<u8>, Option<SystemTime>, bool)> {
    target.write(directory);
    let open = |name: &PathBuf| (name.clone(), fs::File::open(directory.join(name)).unwrap());
    let opened = BTreeMap::from_iter(target.files.keys().map(open));
    let recently = SystemTime::now() - Duration::from_secs(60);
    copy();

    let mut effects = Vec::new();
    for (name, file) in Contents::read(directory).files {
        let is_linked = |file: &fs::File| file.metadata().unwrap().nlink() > 0;
        let is_same_file = opened.get(&name).is_some_and(is_linked);
        let old_time = Some(file.modified).filter(|time| *time < recently);
        effects.push((name, file.bytes, old_time, is_same_file));
    }
    effects
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn model_copies_as_the_real_programs_do() {
    let site = Site::new(1);
    let [_, [older, newer]] = moments(&site).await;
    let directory = site.path("m0");

    for program in Program::ALL {
        if program.command().arg("--version").output().is_err() {
            skip(
                "the model of copies",
                &format!("no program for {program:?}"),
            );
            continue;
        }

        for (source, target) in [(&older, &newer), (&newer, &older)] {
            source.contents.write(&site.path(SOURCE));
            let names = Order::FilesFirst.of(&source.contents);
            let modeled = effect_of(&directory, &target.contents, || {
                program.copy(&source.contents, &names, &directory);
            });

            // Some releases of cp report the files that -n skips as a failure.
            let mut printed = Vec::new();
            let real = effect_of(&directory, &target.contents, || {
                let mut command = program.command();
                command.arg(site.path(SOURCE).join(".")).arg(&directory);
                printed = command.output().unwrap().stdout;
            });
            assert!(modeled == real, "{program:?}");

            // Only rsync has an order of its own.
            if program == Program::Rsync {
                let printed = String::from_utf8(printed).unwrap();
                let position = |line| names.iter().position(|name| name == Path::new(line));
                let positions = Vec::from_iter(printed.lines().filter_map(position));
                assert!(positions.len() > 1 && positions.is_sorted(), "{printed}");
            }
        }
    }
}
