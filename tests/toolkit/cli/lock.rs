//! Tests of `lock` and `elect`, together with etcdctl.

use super::{Keyspace, etcdctl, failed, kvtool, path_in, piped, programs};
use crate::support::server::{Program, Server};
use crate::support::wait::block_until;
use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, ChildStdout, Command};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

/// A shell with a child that outlasts it, ignores SIGTERM, and says if it has survived.
const STUBBORN: &str = "(trap '' TERM; echo $ETCD_LOCK_KEY; sleep 100; echo survived) & wait";

/// A process that is killed if the test fails.
struct Running {
    child: Child,
    stdout: BufReader<ChildStdout>,
}

impl Running {
    fn start(command: Command) -> Self {
        let mut child = piped(command);
        let stdout = BufReader::new(child.stdout.take().unwrap());
        Self { child, stdout }
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        let length = self.stdout.read_line(&mut line).unwrap();
        assert_ne!(length, 0, "{:?}", self.finish());
        line.trim_end().to_owned()
    }

    fn signal(&self, name: &str) {
        let mut kill = Command::new("kill");
        kill.args(["-s", name, &self.child.id().to_string()]);
        assert!(kill.status().unwrap().success());
    }

    /// Waits until the process and all its descendants have ended, which closes their stdout.
    /// Returns the exit code, the rest of stdout, and stderr.
    fn finish(&mut self) -> (Option<i32>, String, String) {
        let mut rest = String::new();
        self.stdout.read_to_string(&mut rest).unwrap();
        let errors = std::io::read_to_string(self.child.stderr.take().unwrap()).unwrap();
        (self.child.wait().unwrap().code(), rest, errors)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns a command whose endpoint does not come after a `--`.
fn at(endpoint: &str, args: &[&str]) -> Command {
    kvtool(&[&["--endpoints", endpoint], args].concat())
}

fn lock(keyspace: &Keyspace, script: &str) -> Command {
    let args = ["lock", "l", "--ttl=10m", "--", "sh", "-c", script];
    at(&keyspace.server.endpoint(), &args)
}

fn wait_for_contenders(keyspace: &Keyspace, count: usize) {
    let counted = || keyspace.run(&["get", "l/", "--prefix", "--count-only"]);
    block_until("the contenders", || counted().trim() == count.to_string());
}

/// Relays one connection to the server. Aborting the task cuts it, and there is no second one.
async fn relay(server: &Server) -> (String, JoinHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = listener.local_addr().unwrap().to_string();
    let port = server.port();
    let task = tokio::spawn(async move {
        let (mut near, _) = listener.accept().await.unwrap();
        let mut far = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        let _ = tokio::io::copy_bidirectional(&mut near, &mut far).await;
    });
    (endpoint, task)
}

#[tokio::test(flavor = "multi_thread")]
async fn kvtool_and_etcdctl_take_a_lock_in_turn() {
    for program in programs("lock") {
        let keyspace = Keyspace::new(&program).await;
        let mut first = Running::start(keyspace.command(&["lock", "l", "--ttl=600"]));
        assert!(first.line().starts_with("l/"));

        let [held, log] = ["held", "turns"].map(|name| path_in(&keyspace.data, name));
        let mut waiting = Vec::new();
        for number in 0..6 {
            let script = format!(
                "mkdir {held} && echo {number} $ETCD_LOCK_REV >>{log} && sleep 0.1 && rmdir {held}"
            );
            let args = ["lock", "l", "--ttl=600", "--", "sh", "-c", &script];
            let Some(reference) = etcdctl(&keyspace, &args) else {
                return;
            };
            let command = if number % 3 == 0 {
                reference
            } else {
                lock(&keyspace, &script)
            };
            waiting.push(Running::start(command));
            wait_for_contenders(&keyspace, number + 2);
        }

        // A contender that gives up must not let those behind it pass the holder.
        waiting[1].signal("TERM");
        assert_eq!(waiting.remove(1).finish().0, Some(130));
        wait_for_contenders(&keyspace, 6);
        assert!(!fs::exists(&log).unwrap());

        first.signal("TERM");
        for mut contender in waiting.into_iter().chain([first]) {
            let (code, _, errors) = contender.finish();
            assert_eq!(code, Some(0), "{errors}");
        }
        assert_eq!(keyspace.run(&["get", "l/", "--prefix"]), "");

        let log = fs::read_to_string(log).unwrap();
        let rows = Vec::from_iter(log.lines().filter_map(|line| line.split_once(' ')));
        assert_eq!(String::from_iter(rows.iter().map(|row| row.0)), "02345");
        let revisions = rows.iter().map(|row| row.1.parse::<i64>().unwrap());
        assert!(
            revisions.is_sorted_by(|earlier, later| earlier < later),
            "{log}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_holder_that_is_cut_off_stops_its_command_before_the_next_starts() {
    for program in programs("a lost lock") {
        let keyspace = Keyspace::new(&program).await;
        let log = path_in(&keyspace.data, "turns");
        let (endpoint, link) = relay(&keyspace.server).await;
        let script = format!(
            "(trap 'echo warned' TERM; echo started
              for _ in $(seq 2000); do echo old >>{log}; sleep 0.05; done) & wait"
        );
        let mut old = Running::start(at(&endpoint, &["lock", "l", "--", "sh", "-c", &script]));
        assert_eq!(old.line(), "started");

        let script = format!("echo new >>{log}; sleep 0.5");
        let Some(new) = etcdctl(
            &keyspace,
            &["lock", "l", "--ttl=600", "--", "sh", "-c", &script],
        ) else {
            return;
        };
        let mut new = Running::start(new);
        wait_for_contenders(&keyspace, 2);
        link.abort();

        assert_eq!(new.finish().0, Some(0));
        assert!(fs::read_to_string(log).unwrap().ends_with("old\nnew\n"));
        let (code, rest, errors) = old.finish();
        assert_eq!((code, rest.as_str()), (Some(3), "warned\n"), "{errors}");
        assert!(errors.contains("the lock was lost"), "{errors}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_holder_keeps_its_lock_through_another_endpoint() {
    for program in programs("a lock that fails over") {
        let keyspace = Keyspace::new(&program).await;
        let (endpoint, link) = relay(&keyspace.server).await;
        let endpoints = format!("{endpoint},{}", keyspace.server.endpoint());
        // The command runs for longer than the TTL.
        let args = ["lock", "l", "--", "sh", "-c", "echo started; sleep 11"];
        let mut holder = Running::start(at(&endpoints, &args));
        holder.line();
        link.abort();

        let (code, _, errors) = holder.finish();
        assert_eq!(code, Some(0), "{errors}");
        assert_eq!(keyspace.run(&["get", "l/", "--prefix"]), "");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_process_outlasts_a_deleted_lock_or_a_killed_kvtool() {
    for program in programs("a deleted lock") {
        let mut keyspace = Keyspace::new(&program).await;
        let mut holder = Running::start(lock(&keyspace, STUBBORN));
        keyspace.delete(&holder.line()).await;
        let (code, rest, errors) = holder.finish();
        assert_eq!((code, rest.as_str()), (Some(4), ""), "{errors}");

        let mut holder = Running::start(lock(&keyspace, STUBBORN));
        holder.line();
        holder.signal("KILL");
        assert_eq!(holder.finish(), (None, String::new(), String::new()));
    }
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread")]
async fn a_child_with_a_process_group_of_its_own_is_stopped_too() {
    // The last command keeps the shell from replacing itself with `timeout`.
    const SCRIPT: &str = "timeout 200 sh -c 'echo $ETCD_LOCK_KEY; sleep 30; echo survived'; true";
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for signal in [None, Some("TERM"), Some("KILL")] {
        let mut holder = Running::start(lock(&keyspace, SCRIPT));
        let key = holder.line();
        match signal {
            Some(name) => holder.signal(name),
            None => keyspace.delete(&key).await,
        }
        assert_eq!(holder.finish().1, "", "{signal:?}");
    }
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread")]
async fn the_end_of_an_outer_lock_stops_the_command_of_an_inner_one() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    // A guard in the outer session might still win the race with its SIGKILL. So the command also
    // counts the processes in that session, which the inner kvtool leads.
    let script = format!(
        r#"exec {} lock inner --endpoints {} -- sh -c '
            cut -d " " -f 6 /proc/[0-9]*/stat 2>/dev/null | grep -cx $PPID
            timeout 200 sh -c "echo started; sleep 30; echo survived"; true'"#,
        crate::support::KVTOOL,
        keyspace.server.endpoint()
    );
    let mut holder = Running::start(lock(&keyspace, &script));
    let in_outer_session = holder.line();
    holder.line();
    holder.signal("KILL");
    assert_eq!(holder.finish().1, "");
    assert_eq!(in_outer_session, "1");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_password_is_named_as_the_cause_of_a_lost_lock() {
    let mut keyspace = Keyspace::with_cheap_passwords(&Program::Kvtool).await;
    keyspace.run(&["user", "add", "job:old"]);
    keyspace.run(&["user", "grant-role", "job", "root"]);
    keyspace.client.enable_auth().await;

    let script = "echo started; sleep 100";
    let args = ["lock", "l", "--user=job:old", "--", "sh", "-c", script];
    let mut holder = Running::start(at(&keyspace.server.endpoint(), &args));
    holder.line();
    keyspace.run(&[
        "user",
        "passwd",
        "job",
        "--new-user-password=new",
        "--user=job:old",
    ]);
    let (_, _, errors) = holder.finish();
    assert!(errors.contains("password"), "{errors}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_contender_whose_key_is_deleted_does_not_run_its_command() {
    let keyspace = Keyspace::new(&Program::subject()).await;
    let mut holder = Running::start(lock(&keyspace, STUBBORN));
    holder.line();
    let mut waiter = Running::start(lock(&keyspace, "echo ran"));
    wait_for_contenders(&keyspace, 2);

    keyspace.run(&["del", "l/", "--prefix"]);
    let (code, output, errors) = waiter.finish();
    assert_eq!((code, output.as_str()), (Some(4), ""), "{errors}");
}

#[tokio::test(flavor = "multi_thread")]
async fn lock_passes_on_signals_and_exit_codes_and_then_releases() {
    let keyspace = Keyspace::new(&Program::subject()).await;
    assert_eq!(failed(lock(&keyspace, "exit 7")).0, 7);
    assert_eq!(keyspace.fail(&["lock", "l", "/no/such/program"]).0, 127);
    assert_eq!(keyspace.fail(&["lock", "", "true"]).0, 2);

    // The shell dies at once, and its child still has the lock while it cleans up.
    let script = format!(
        "(trap 'sleep 0.5; {} get l/ --prefix --count-only --endpoints {}; exit' TERM
          echo started; while :; do sleep 0.1; done) & wait",
        crate::support::KVTOOL,
        keyspace.server.endpoint()
    );
    let mut holder = Running::start(lock(&keyspace, &script));
    holder.line();
    // Ctrl-Z must not stop the renewals.
    holder.signal("TSTP");
    holder.signal("TERM");
    let (code, rest, errors) = holder.finish();
    assert_eq!((code, rest.as_str()), (Some(143), "1\n"), "{errors}");
    assert_eq!(keyspace.run(&["get", "l/", "--prefix"]), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn kvtool_and_etcdctl_stand_in_one_election_and_see_the_same_leaders() {
    for program in programs("elect") {
        let mut keyspace = Keyspace::new(&program).await;
        let (Some(listener), Some(second)) = (
            etcdctl(&keyspace, &["elect", "-l", "l"]),
            etcdctl(&keyspace, &["elect", "l", "second"]),
        ) else {
            return;
        };
        let mut listeners = [listener, keyspace.command(&["elect", "-l", "l"])].map(Running::start);

        let mut candidates = Vec::new();
        for command in [
            keyspace.command(&["elect", "l", "first"]),
            second,
            keyspace.command(&["elect", "l", "third"]),
        ] {
            candidates.push(Running::start(command));
            wait_for_contenders(&keyspace, candidates.len());
        }

        for (mut leader, proposal) in candidates.into_iter().zip(["first", "second", "third"]) {
            let key = leader.line();
            assert_eq!(leader.line(), proposal);
            for listener in &mut listeners {
                assert_eq!([listener.line(), listener.line()], [key.as_str(), proposal]);
            }

            if proposal == "third" {
                keyspace.delete(&key).await;
                assert_eq!(leader.finish().0, Some(4));
            } else {
                leader.signal("TERM");
                assert_eq!(leader.finish().0, Some(0));
            }
        }

        for mut listener in listeners {
            listener.signal("TERM");
            let (code, rest, errors) = listener.finish();
            assert_eq!((code, rest.as_str()), (Some(0), ""), "{errors}");
        }
    }
}
