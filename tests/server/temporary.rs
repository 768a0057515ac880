//! Tests of `kvtool serve -- COMMAND`.
#![allow(clippy::unwrap_used)]

use crate::support::{self, KVTOOL};
use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, Output, Stdio};
use tempfile::TempDir;

/// An empty directory, which is both the working directory and the `TMPDIR` of its servers.
struct Sandbox(TempDir);

impl Sandbox {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// Returns a command that runs the shell script against a server. `$0` is kvtool there.
    fn serve(&self, flags: &str, script: &str) -> Command {
        // The test runner's parent may ignore signals, which children inherit.
        let mut command = support::clean("env");
        command.args(["--default-signal=HUP,INT", KVTOOL, "serve"]);
        command.args(flags.split_whitespace());
        command.args(["--", "sh", "-c", script, KVTOOL]);
        command.current_dir(self.0.path());
        command.env("TMPDIR", self.0.path());
        command.stdin(Stdio::null());
        command
    }

    fn run(&self, flags: &str, script: &str) -> Output {
        self.serve(flags, script).output().unwrap()
    }

    /// Starts a script, and waits until it has printed a line. Its input stays open.
    fn start(&self, script: &str) -> Child {
        let mut command = self.serve("", script);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();

        let mut line = String::new();
        let mut stdout = BufReader::new(child.stdout.as_mut().unwrap());
        stdout.read_line(&mut line).unwrap();
        assert!(!line.is_empty(), "the script did not start");
        child
    }

    fn count_entries(&self) -> usize {
        fs::read_dir(self.0.path()).unwrap().count()
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn send(signal: &str, child: &Child) {
    let pid = child.id().to_string();
    let sent = Command::new("kill").args(["-s", signal, &pid]).status();
    assert!(sent.unwrap().success());
}

#[test]
fn command_reaches_the_server_and_decides_the_output_and_the_exit_code() {
    let script = r#"[ "$ETCDCTL_ENDPOINTS" = "$KVTOOL_ENDPOINTS" ] && ETCDCTL_USER=root "$0" put a b &&
        "$0" get a --print-value-only && exit 42"#;
    for store in ["raft", "local", "memory"] {
        let sandbox = Sandbox::new();
        let output = sandbox.run(&format!("--store {store}"), script);
        let stderr = text(&output.stderr);
        assert_eq!(output.status.code(), Some(42), "{store}: {stderr}");
        assert_eq!(text(&output.stdout), "OK\nb\n");
        assert!(!stderr.contains("ready to serve"), "{stderr}");
        assert_eq!(sandbox.count_entries(), 0, "{store}");
    }
}

#[test]
fn several_servers_run_at_once_with_their_own_keys() {
    let sandbox = Sandbox::new();
    let mut first = sandbox.start(r#""$0" put a b; read line; "$0" get a | grep -q b"#);

    let second = sandbox.run("", r#""$0" get a"#);
    assert!(second.status.success(), "{}", text(&second.stderr));
    assert_eq!(text(&second.stdout), "");
    assert_eq!(sandbox.count_entries(), 1, "the first still has its data");

    // Waiting closes the script's input.
    assert!(first.wait().unwrap().success());
    assert_eq!(sandbox.count_entries(), 0);
}

#[test]
fn server_with_a_certificate_serves_tls() {
    let script = r#"echo "$KVTOOL_ENDPOINTS"; "$0" put a b --insecure-skip-tls-verify"#;
    let output = Sandbox::new().run("--auto-tls", script);
    assert!(output.status.success(), "{}", text(&output.stderr));
    assert!(text(&output.stdout).starts_with("https://"), "{output:?}");
}

#[test]
fn given_data_directory_and_log_are_kept() {
    let sandbox = Sandbox::new();
    let flags = "--data-dir kept --log-outputs server.log";
    assert!(sandbox.run(flags, r#""$0" put a b"#).status.success());

    let output = sandbox.run(flags, r#""$0" get a --print-value-only"#);
    assert_eq!(text(&output.stdout), "b\n", "{}", text(&output.stderr));
    let log = fs::read_to_string(sandbox.0.path().join("server.log")).unwrap();
    assert!(log.contains("ready to serve client requests"), "{log}");
}

#[test]
fn signal_ends_the_command_and_leaves_nothing_behind() {
    for (signal, code) in [("HUP", 129), ("INT", 130), ("TERM", 143)] {
        let sandbox = Sandbox::new();
        let mut server = sandbox.start("echo started; exec sleep 170");
        assert_eq!(sandbox.count_entries(), 1);

        send(signal, &server);
        assert_eq!(server.wait().unwrap().code(), Some(code), "{signal}");
        assert_eq!(sandbox.count_entries(), 0, "{signal}");
    }
}

#[test]
fn command_can_use_the_server_while_it_handles_a_signal() {
    let sandbox = Sandbox::new();
    let script = r#"trap '"$0" put a b; exit 7' TERM; echo started; while sleep 0.1; do :; done"#;
    let mut server = sandbox.start(script);

    send("TERM", &server);
    let mut printed = String::new();
    let mut stdout = server.stdout.take().unwrap();
    stdout.read_to_string(&mut printed).unwrap();
    assert_eq!(printed, "OK\n");
    assert_eq!(server.wait().unwrap().code(), Some(7));
}

#[test]
fn directory_of_a_killed_server_is_deleted_by_the_next() {
    let sandbox = Sandbox::new();
    let mut killed = sandbox.start("echo started; read line");
    killed.kill().unwrap();
    killed.wait().unwrap();
    assert_eq!(sandbox.count_entries(), 1);

    assert!(sandbox.run("", "true").status.success());
    assert_eq!(sandbox.count_entries(), 0);
}

#[test]
fn command_does_not_run_if_the_server_cannot_start() {
    let sandbox = Sandbox::new();
    let output = sandbox.run("--max-txn-ops 0", "echo ran");
    assert_eq!(output.status.code(), Some(2));
    assert!(text(&output.stderr).contains("--max-txn-ops 0"));
    assert_eq!(text(&output.stdout), "");
    assert_eq!(sandbox.count_entries(), 0);
}

#[test]
fn missing_command_has_the_exit_code_of_a_shell() {
    let mut command = support::kvtool();
    command.args(["serve", "--store=memory", "--", "./no-such-program"]);
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(127));
    assert!(text(&output.stderr).contains("cannot run ./no-such-program"));
}

#[test]
fn command_inherits_what_the_shell_has_given_and_nothing_of_the_server() {
    let sandbox = Sandbox::new();
    let report = "ulimit -Sn; grep THP_enabled /proc/self/status; ls /proc/self/fd";
    let run = |wrapper: &str| {
        let script = format!("ulimit -Sn 500; {wrapper} sh -c '{report}' 7</dev/null");
        let mut shell = support::clean("sh");
        shell.args(["-c", &script, KVTOOL]);
        let output = shell.env("TMPDIR", sandbox.0.path()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        text(&output.stdout)
    };

    let expected = run("");
    assert!(expected.lines().any(|line| line == "7"), "{expected}");
    assert_eq!(run(r#""$0" serve --"#), expected);
}
