//! Data directories that mix the files of two states, because one was copied over the other.

mod enumeration;
mod model;

use super::*;
use crate::support::advice;

/// The parts of a refusal.
const MIXED: &str = "mixes the files of two states";
const COPY_AGAIN: &str = "To use the directory that was copied here";
const KEEP_NEWER: &str = "To keep the newer state";
const KEEP_OLDER: &str = "To go back to the older state";
/// The directory that is copied over the member's.
const SOURCE: &str = "backup";

/// What the first member serves.
#[derive(Debug)]
struct Served {
    /// Each key is one letter.
    keys: String,
    revision: i64,
}

impl Served {
    async fn by(site: &Site) -> Self {
        Self {
            keys: String::from_utf8(site.keys(0).await.concat()).unwrap(),
            revision: header(&site.client(0).await).await.revision,
        }
    }

    fn has(&self, keys: &str) -> bool {
        keys.chars().all(|key| self.keys.contains(key))
    }

    fn is_raised_above(&self, revision: i64) -> bool {
        self.revision > revision.max(1_000_000_000)
    }
}

/// Returns the server once it is ready, or else its error.
fn try_start(command: Command) -> Result<Server, String> {
    let mut server = Server::spawn(command);
    let entry = server.until(|line| line["level"] == "fatal" || line["msg"] == READY);
    for line in &server.log {
        assert!(!line.to_string().contains("panicked"), "{line}");
    }

    match entry["error"].as_str() {
        Some(error) => Err(error.to_owned()),
        None => Ok(server),
    }
}

fn stop_and_check(site: &Site, server: Server) {
    server.stop();
    site.shell("$K check --data-dir m0");
}

/// Runs the command that follows `choice` in a refusal, with `source` for its placeholder.
fn run_proposed(site: &Site, refusal: &str, choice: &str, source: &str) {
    let (_, rest) = refusal.split_once(choice).expect(refusal);
    let line = advice::proposed(rest, "cp -a").replace("<source>", source);
    let saved = advice::paste(&line, site.directory.path());
    assert!(saved.join("data/current").exists());
    fs::remove_dir_all(saved).unwrap();
}

/// Follows the steps of a refusal, and returns what the server then serves.
async fn choose(site: &Site, refusal: &str, choice: &str) -> Served {
    run_proposed(site, refusal, choice, SOURCE);
    let server = try_start(site.command(0)).unwrap();
    let served = Served::by(site).await;
    stop_and_check(site, server);
    served
}

/// Starts the member, writes `key` and stops the member. Returns what it served at the end.
async fn write_and_stop(site: &Site, key: &'static str) -> Served {
    let server = try_start(site.command(0)).unwrap();
    site.put(key).await;
    let served = Served::by(site).await;
    server.stop();
    served
}

/// Leaves a backup of the running member with the key `a`, and the stopped member with `a` and `b`.
async fn site_with_backup() -> Site {
    let site = Site::new(1);
    let server = Server::start(site.command(0));
    site.put("a").await;
    site.shell("cp -a m0 backup");
    site.put("b").await;
    server.stop();
    site
}

fn refusal_of(site: &Site) -> String {
    try_start(site.command(0)).err().expect("a refusal")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn move_in_two_passes_is_not_taken_for_a_rollback() {
    let site = site_with_backup().await;
    site.shell("cp -an m0/. backup || true; rm -r m0; mv backup m0");

    let refusal = refusal_of(&site);
    let before = site.files();
    site.shell("$K force-new-cluster --data-dir m0 --dry-run");
    assert_eq!(site.files(), before);

    let served = choose(&site, &refusal, KEEP_NEWER).await;
    assert!(
        served.keys == "ab" && served.is_raised_above(3),
        "{served:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_backup_does_not_lower_the_revision() {
    let site = site_with_backup().await;
    write_and_stop(&site, "c").await;
    site.shell("cp -r m0 later; cp -r backup/. m0");
    let first = write_and_stop(&site, "d").await;
    assert_eq!(first.keys, "ad");

    site.shell("rm -r m0/replaced; cp -r later/. m0");
    let second = choose(&site, &refusal_of(&site), KEEP_OLDER).await;
    assert_eq!(second.keys, "abc");
    assert!(second.is_raised_above(first.revision), "{second:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forcing_a_new_cluster_uses_a_copied_backup() {
    let site = site_with_backup().await;
    site.shell("mv m0 latest");

    for has_flag in [true, false] {
        site.shell("rm -rf m0; cp -a latest m0; cp -r backup/. m0");
        let mut command = site.command(0);
        if has_flag {
            command.arg("--force-new-cluster");
        } else {
            site.shell("$K force-new-cluster --data-dir m0");
        }

        let _server = try_start(command).unwrap();
        let served = Served::by(&site).await;
        assert!(
            served.keys == "a" && served.is_raised_above(3),
            "{served:?}"
        );
    }
}

/// The marker is the first file that a server changes when it goes back to a backup.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn proposed_command_completes_an_interrupted_rollback() {
    let site = site_with_backup().await;
    write_and_stop(&site, "c").await;
    site.shell("cp -r backup/. m0; touch m0/ROLLED_BACK");

    let refusal = refusal_of(&site);
    let served = choose(&site, &refusal, "If they are lost").await;
    assert!(
        served.keys == "a" && served.is_raised_above(4),
        "{served:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_that_is_stopped_during_a_rollback_does_not_undo_it() {
    let site = site_with_backup().await;
    let server = Server::start(site.command(0));
    site.put("c").await;
    site.shell("cp -r backup/data m0");
    server.stop();
    site.shell("cp -r backup/log backup/ACKNOWLEDGED m0");

    assert_eq!(write_and_stop(&site, "d").await.keys, "ad");
}

/// A member that runs during the copy goes on writing to a log file that the backup lacks.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_to_a_later_log_file_do_not_prevent_a_rollback() {
    let site = site_with_backup().await;
    if site.path("m0").metadata().unwrap().created().is_err() {
        return skip("writes during a rollback", "no creation times of files");
    }
    let server = Server::start(site.command(0));
    site.shell("$K bench put --total 40 --value-size 1000000 --clients 1 --key-space 1");
    server.stop();
    site.shell("cp -r backup/. m0; touch $(ls m0/log/*.raftlog | tail -n +2)");

    let served = write_and_stop(&site, "d").await;
    assert!(
        served.keys == "ad" && served.is_raised_above(43),
        "{served:?}"
    );
}

/// Both trees have written their next lists, but `current` and `ACKNOWLEDGED` are as before. With
/// `--touch`, the files have the times that a later `cp -r` of the whole directory can give them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn power_loss_during_a_flush_is_not_taken_for_a_copy() {
    for flag in ["", "--touch"] {
        let site = site_with_backup().await;
        let pack = "tar -cC backup --exclude log --exclude reach .";
        site.shell(&format!("{pack} | tar -xC m0 {flag}"));

        let served = write_and_stop(&site, "c").await;
        assert_eq!((served.keys.as_str(), served.revision), ("abc", 4));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_of_a_cluster_go_back_only_together() {
    let site = Site::new(2);
    let write_and_stop_all = async |key| {
        let servers = site.start(&[0, 1]);
        site.put(key).await;
        site.keys(1).await;
        for server in servers {
            server.stop();
        }
    };
    write_and_stop_all("a").await;
    site.shell("cp -r m0 backup0; cp -r m1 backup1");
    write_and_stop_all("b").await;

    for member in [0, 1] {
        site.shell(&format!("cp -r backup{member}/. m{member}"));
        let refusal = try_start(site.command(member)).err().expect("a refusal");
        assert!(refusal.contains("add it again"), "{refusal}");
        run_proposed(&site, &refusal, "go back too", &format!("backup{member}"));
    }

    let _servers = site.start(&[0, 1]);
    assert_eq!(site.keys(0).await, ["a"]);
}
