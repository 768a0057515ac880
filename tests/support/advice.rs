//! Runs the commands that kvtool proposes, as an operator who pastes them into a shell does.
#![allow(clippy::unwrap_used)]

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Returns the first command in backticks that contains `part`.
pub fn proposed<'a>(text: &'a str, part: &str) -> &'a str {
    let mut commands = text.split('`').skip(1).step_by(2);
    commands.find(|line| line.contains(part)).expect(text)
}

/// Returns a shell that runs `line` in `directory`, with the kvtool of this build.
pub fn shell(line: &str, directory: &Path) -> Command {
    let script = format!("kvtool() {{ \"$0\" \"$@\"; }}; {line}");
    let mut shell = super::clean("sh");
    shell.args(["-c", &script, super::KVTOOL]);
    shell.current_dir(directory).stdin(Stdio::null());
    shell
}

/// Runs a line that must succeed and save one new snapshot or copy, and returns that file's path.
pub fn paste(line: &str, directory: &Path) -> PathBuf {
    let files = || {
        directory
            .read_dir()
            .unwrap()
            .map(|entry| entry.unwrap().path())
    };
    let earlier = Vec::from_iter(files());

    let output = shell(line, directory).output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");

    let saved = files().find(|file| !earlier.contains(file));
    saved.unwrap_or_else(|| panic!("nothing was saved by: {line}"))
}

/// Returns all versions in a snapshot or a data directory.
pub fn history(saved: &Path) -> String {
    let source = if saved.is_dir() {
        "--data-dir"
    } else {
        "--snapshot"
    };

    let mut dump = super::kvtool();
    let output = dump
        .args(["dump", "--history", source])
        .arg(saved)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");

    String::from_utf8(output.stdout).unwrap()
}
