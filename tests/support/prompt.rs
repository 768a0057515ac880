//! Runs a command that asks for a confirmation, in a terminal.

use super::wait::block_until;
use std::fs;
use std::io::Write;
use std::process::Stdio;

/// Starts `load INPUT --sync=PREFIX`, runs `meanwhile` at its prompt, and confirms. Returns the exit
/// code, or `None` without util-linux's `script`.
pub async fn sync_around(
    endpoint: &str,
    input: &str,
    prefix: &str,
    meanwhile: impl Future<Output = ()>,
) -> Option<i32> {
    let screen = tempfile::NamedTempFile::new().expect("a file");
    let line = r#""$PROGRAM" load "$INPUT" --sync="$PREFIX" --max-deletes=9"#;
    let mut script = super::clean("script")
        .args(["-qefc", line, "/dev/null"])
        .envs([
            ("PROGRAM", super::KVTOOL),
            ("INPUT", input),
            ("PREFIX", prefix),
            ("SHELL", "/bin/sh"),
            ("KVTOOL_ENDPOINTS", endpoint),
        ])
        .stdin(Stdio::piped())
        .stdout(screen.reopen().expect("the file"))
        .spawn()
        .ok()?;

    block_until("the prompt", || {
        fs::read_to_string(&screen).is_ok_and(|text| text.contains("to confirm"))
    });
    meanwhile.await;
    let mut keyboard = script.stdin.take().expect("a pipe");
    writeln!(keyboard, "{prefix}").expect("an open pipe");
    script.wait().expect("an exit code").code()
}
