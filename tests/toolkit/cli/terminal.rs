//! Tests of what only a terminal shows: progress bars and the screen of `kvtool top`.

use super::Keyspace;
use super::top::keep_writing;
use crate::support;
use crate::support::server::Program;
use crate::support::skip;
use std::io::{Read, Write};
use std::process::{Child, Command, Stdio};

/// Runs kvtool in a terminal that util-linux's `script` provides. Returns `None` without `script`.
pub(super) fn in_terminal(keyspace: &Keyspace, args: &str) -> Option<Child> {
    let line = format!("stty cols 80 rows 30; exec timeout --foreground 60 \"$PROGRAM\" {args}");
    let child = Command::new("script")
        .args(["-qefc", &line, "/dev/null"])
        .envs([
            ("PROGRAM", support::KVTOOL),
            ("TERM", "xterm"),
            ("SHELL", "/bin/sh"),
        ])
        .env("KVTOOL_ENDPOINTS", keyspace.server.endpoint())
        .current_dir(keyspace.data.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn();
    child
        .inspect_err(|_| skip(args, "script is not installed"))
        .ok()
}

/// Returns the rest of the output of a command that must succeed.
fn finish(mut child: Child) -> String {
    let mut screen = Vec::new();
    child
        .stdout
        .take()
        .unwrap()
        .read_to_end(&mut screen)
        .unwrap();
    let screen = String::from_utf8_lossy(&screen).into_owned();
    assert!(child.wait().unwrap().success(), "{screen}");
    screen
}

#[tokio::test(flavor = "multi_thread")]
async fn long_work_shows_its_rate_and_the_time_left() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for (args, step) in [
        ("snapshot save backup.db", "downloading"),
        (
            "snapshot restore backup.db --data-dir restored",
            "restoring",
        ),
        ("migrate --data-dir copy", "restoring"),
        ("migrate --data-dir copy", "catching up"),
    ] {
        keyspace.put("key", "value").await;
        let Some(child) = in_terminal(&keyspace, args) else {
            return;
        };
        let screen = finish(child);
        let is_bar = |line: &str| [step, "/s", " left"].iter().all(|part| line.contains(part));
        assert!(screen.split('\r').any(is_bar), "{args}: {screen}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn top_escapes_keys_and_restores_the_terminal() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let writing = keep_writing(&keyspace, "/\x1b]0;title\x07/key");
    let Some(mut child) = in_terminal(&keyspace, "top --interval 200ms") else {
        return;
    };
    let mut screen = String::new();
    while !screen.contains(r"/\u{1b}]0;title\u{7}/") {
        let mut chunk = [0; 1 << 16];
        let length = child.stdout.as_mut().unwrap().read(&mut chunk).unwrap();
        assert!(length > 0, "{screen}");
        screen += &String::from_utf8_lossy(&chunk[..length]);
    }
    writing.abort();
    child.stdin.as_mut().unwrap().write_all(b"q").unwrap();
    screen += &finish(child);
    assert!(
        screen.contains("leader") && screen.contains("FSYNC") && !screen.contains("\x1b]0;"),
        "{screen}"
    );
    let leaves_the_alternate_screen = "\x1b[?1049l";
    assert!(screen.contains(leaves_the_alternate_screen), "{screen}");
}
