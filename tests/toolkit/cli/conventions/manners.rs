//! Tests that every command behaves as a shell and its user expect: with `-`, a closed pipe, Ctrl-C,
//! `NO_COLOR` and a narrow terminal.

use super::{Leaf, leaves};
use crate::support::server::{Program, free_port};
use crate::support::wait::block_until;
use crate::support::{self, skip};
use crate::toolkit::cli::{Keyspace, kvtool, path_in};
use clap::{Arg, ValueHint};
use std::collections::HashSet;
use std::fs;
use std::io::{self, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Output, Stdio};
use tempfile::TempDir;

/// What the shell prints if it runs the command after kvtool.
const WENT_ON: &str = "the shell went on";

/// A shell script in a terminal of 80 columns, which util-linux's `script` provides.
struct Terminal {
    script: Child,
    directory: TempDir,
}

impl Terminal {
    /// Runs kvtool and then another command. Returns `None` without `script`.
    fn run(args: &str, endpoint: &str) -> Option<Self> {
        let directory = TempDir::new().unwrap();
        // The test runner's parent may ignore SIGINT, which children inherit.
        let line = format!(
            "stty cols 80 rows 30; exec env --default-signal=INT \
             bash -c '\"$PROGRAM\" {args}; echo {WENT_ON}'"
        );
        let script = support::clean("script")
            .args(["-qefc", &line, "/dev/null"])
            .env("PROGRAM", support::KVTOOL)
            .env("KVTOOL_ENDPOINTS", endpoint)
            .envs([("TERM", "xterm"), ("SHELL", "/bin/sh"), ("NO_COLOR", "1")])
            .current_dir(&directory)
            .stdin(Stdio::piped())
            .stdout(fs::File::create(directory.path().join("screen")).unwrap())
            .spawn();

        let Ok(script) = script else {
            skip("a terminal", "script is not installed");
            return None;
        };
        Some(Self { script, directory })
    }

    fn screen(&self) -> String {
        let bytes = fs::read(self.directory.path().join("screen")).unwrap();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    fn has_ended(&mut self) -> bool {
        self.script.try_wait().unwrap().is_some()
    }

    /// Types Ctrl-C until the shell ends, because some commands finish their work after the first.
    fn interrupt(&mut self) {
        block_until("the shell ends", || {
            // The write fails if the shell has just ended.
            let _ = self.script.stdin.as_mut().unwrap().write_all(b"\x03");
            self.has_ended()
        });
    }
}

/// Returns whether a screen has an escape sequence that sets a color or a style.
fn has_color(screen: &str) -> bool {
    let is_parameter = |c: char| c.is_ascii_digit() || c == ';';
    let mut sequences = screen.split("\x1b[").skip(1);
    sequences.any(|sequence| sequence.trim_start_matches(is_parameter).starts_with('m'))
}

/// Returns the words of a command with its required arguments. `dash` gets `-`, and the others 1.
fn command_line(leaf: &Leaf, dash: Option<&Arg>) -> Vec<String> {
    let mut words = leaf.path.clone();
    for arg in leaf.command.get_arguments() {
        let is_dash = dash.is_some_and(|dash| dash.get_id() == arg.get_id());
        let value = if is_dash { "-" } else { "1" };
        if is_dash || arg.is_required_set() {
            words.push(match arg.get_long() {
                Some(flag) => format!("--{flag}={value}"),
                None => value.to_owned(),
            });
        }
    }

    match leaf.path[0].as_str() {
        "serve" => words.push("--print-config".to_owned()),
        "compact" => words.push("--older-than=1h".to_owned()),
        // On its full screen, Ctrl-C is a key like q.
        "top" => words.push("--once".to_owned()),
        _ => {}
    }
    words
}

fn names_a_file(arg: &Arg) -> bool {
    let value_names = arg.get_value_names().unwrap_or_default();
    let is_path = |name: &str| ["FILE", "DIR", "PATH"].contains(&name);
    let has_hint = matches!(
        arg.get_value_hint(),
        ValueHint::AnyPath | ValueHint::DirPath
    );
    has_hint || value_names.iter().any(|name| is_path(name.as_str()))
}

/// Checks that `-` is not taken for the name of a file, and returns whether it was refused.
fn check_dash(leaf: &Leaf, arg: &Arg, closed_endpoint: &str) -> bool {
    let directory = TempDir::new().unwrap();
    let words = command_line(leaf, Some(arg));
    let mut command = kvtool(&[]);
    command.args(&words).current_dir(&directory);
    command.env("KVTOOL_ENDPOINTS", closed_endpoint);
    let output = command.env("KVTOOL_DIAL_TIMEOUT", "1s").output().unwrap();

    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!directory.path().join("-").exists(), "{words:?}");
    assert!(!error.contains("No such file"), "{words:?}: {error}");
    output.status.code() == Some(2) && error.contains("cannot use a pipe")
}

/// Returns whether a client has begun a request, which it does with an HTTP/2 HEADERS frame.
fn has_request(connection: &TcpStream) -> bool {
    const PREFACE_BYTES: usize = 24;
    const FRAME_HEADER_BYTES: usize = 9;
    const HEADERS: u8 = 1;

    let mut received = [0; 4096];
    connection.set_nonblocking(true).unwrap();
    let length = connection.peek(&mut received).unwrap_or(0);

    let mut offset = PREFACE_BYTES;
    while let Some(&[high, middle, low, kind, ..]) = received.get(offset..length) {
        if kind == HEADERS {
            return true;
        }
        offset += FRAME_HEADER_BYTES + u32::from_be_bytes([0, high, middle, low]) as usize;
    }
    false
}

/// Types Ctrl-C while a command waits for a server that never answers. Returns whether it got as
/// far as that, which it does not if it needs other arguments than those of [`command_line`].
fn check_ctrl_c(leaf: &Leaf) -> Option<bool> {
    let silent_server = TcpListener::bind("127.0.0.1:0").unwrap();
    silent_server.set_nonblocking(true).unwrap();
    let endpoint = silent_server.local_addr().unwrap().to_string();
    // A command such as `put` would otherwise wait for its value to be typed.
    let line = format!("{} </dev/null", command_line(leaf, None).join(" "));
    let mut terminal = Terminal::run(&line, &endpoint)?;

    // A connection is not enough. Some commands connect and then fail on their input, after which
    // the shell rightly goes on.
    let mut connections = Vec::new();
    let mut is_waiting = false;
    block_until(&line, || {
        connections.extend(silent_server.incoming().map_while(Result::ok));
        is_waiting = connections.iter().any(has_request);
        is_waiting || terminal.has_ended()
    });
    if is_waiting {
        terminal.interrupt();
    }

    // The terminal echoes Ctrl-C, so the screen shows what came after it.
    let screen = terminal.screen();
    let after_ctrl_c = screen.split_once("^C").map_or("", |(_, rest)| rest);
    assert!(!after_ctrl_c.contains(WENT_ON), "{line}: {screen}");
    assert!(!has_color(&screen), "{line}: {screen:?}");
    Some(is_waiting)
}

/// Runs a command whose stdout is a pipe that nobody reads.
fn with_closed_pipe(mut command: Command) -> Output {
    let (reader, writer) = io::pipe().unwrap();
    drop(reader);
    command.stdout(writer).output().unwrap()
}

#[test]
fn every_command_has_unix_manners() {
    let closed_endpoint = format!("127.0.0.1:{}", free_port());
    let mut checked_flags = HashSet::new();
    let mut refused = 0;
    let mut interrupted = 0;

    for leaf in leaves() {
        let mut help = kvtool(&[]);
        help.args(&leaf.path).arg("--help");
        let output = with_closed_pipe(help);
        assert!(output.status.success(), "{:?}: {output:?}", leaf.path);

        for arg in leaf.command.get_arguments().filter(|arg| names_a_file(arg)) {
            // Many commands share a flag, and one of them is enough.
            let is_new = checked_flags.insert(format!("{arg} {:?}", arg.get_help()));
            if is_new || arg.is_positional() {
                refused += usize::from(check_dash(&leaf, arg, &closed_endpoint));
            }
        }

        let mut flags = leaf.command.get_arguments();
        if flags.any(|flag| flag.get_long() == Some("endpoints")) {
            let Some(was_waiting) = check_ctrl_c(&leaf) else {
                return;
            };
            interrupted += usize::from(was_waiting);
        }
    }

    assert!(refused >= 40, "only {refused} arguments refused a dash");
    assert!(interrupted >= 40, "only {interrupted} were interrupted");
}

#[test]
fn a_server_in_a_terminal_obeys_no_color_and_stops_the_script_on_ctrl_c() {
    let url = format!("http://127.0.0.1:{}", free_port());
    let line = format!("serve --store memory --listen-client-urls {url}");
    let Some(mut terminal) = Terminal::run(&line, &url) else {
        return;
    };
    block_until("the server logs its URL", || {
        terminal.screen().contains(&url) || terminal.has_ended()
    });
    terminal.interrupt();

    let screen = terminal.screen();
    assert!(screen.contains("INFO") && !has_color(&screen), "{screen:?}");
    assert!(!screen.contains(WENT_ON), "{screen}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_closed_pipe_does_not_change_the_exit_code() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    let dump = path_in(&keyspace.data, "dump.jsonl");
    fs::write(&dump, keyspace.run(&["dump"])).unwrap();
    keyspace.put("a", "2").await;

    for (args, succeeds) in [
        (&["load", dump.as_str(), "--dry-run"][..], false),
        (&["diff", dump.as_str()], false),
        (&["dump"], true),
        (&["get", "a"], true),
        (&["status", "--check"], true),
    ] {
        let expected = keyspace.command(args).output().unwrap().status;
        assert_eq!(expected.success(), succeeds, "{args:?}");
        let output = with_closed_pipe(keyspace.command(args));
        assert_eq!(output.status, expected, "{args:?}: {output:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn tables_stay_tables_at_80_columns_and_have_whole_keys() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let key = format!("/registry/pods/{}-1", "long".repeat(300));
    keyspace.put(&key, "1").await;
    for args in [&["dump", "-o", "table"][..], &["inspect-keyspace"]] {
        assert!(keyspace.run(args).contains(&key), "{args:?}");
    }

    for (line, columns) in [
        ("status", ["ENDPOINT", "LEADER", "ALARMS"]),
        ("member list", ["ID", "NAME", "CLIENT URLS"]),
        ("inspect-keyspace", ["PREFIX", "KEYS", "BYTES"]),
    ] {
        let Some(mut terminal) = Terminal::run(line, &keyspace.server.endpoint()) else {
            return;
        };
        block_until(line, || terminal.has_ended());

        let screen = terminal.screen();
        let is_header = |line: &str| columns.iter().all(|column| line.contains(column));
        let table = Vec::from_iter(screen.lines().skip_while(|line| !is_header(line)));
        assert!(table.len() > 1, "{screen}");
        assert!(table[1..].iter().all(|line| line.len() <= 80), "{screen}");
    }
}
