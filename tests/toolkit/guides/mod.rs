//! Runs the shell blocks of the README and the guides as they are printed. `run.sh` explains how.

use crate::support;
use crate::support::skip;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::{env, fs, thread};

const NAME: &str = "guides";
/// The time after which a page counts as hung.
const PAGE_TIMEOUT: &str = "10m";
/// The namespaces that keep the blocks' ports, files and processes away from this machine.
const ISOLATE: [&str; 6] = [
    "--mount",
    "--net",
    "--pid",
    "--fork",
    "--kill-child",
    "--mount-proc",
];

/// Returns the pages, or only the one whose file name is in `KVTOOL_GUIDE`.
fn pages(root: &Path) -> Vec<PathBuf> {
    let guides = fs::read_dir(root.join("docs/guides")).expect("the guides");
    let mut pages = vec![root.join("README.md")];
    pages.extend(guides.map(|entry| entry.expect("a guide").path()));
    // `cli/recipes.sh` runs the blocks of this guide, which need no namespaces.
    pages.retain(|page| !page.ends_with("toolkit.md"));
    if let Ok(name) = env::var("KVTOOL_GUIDE") {
        pages.retain(|page| page.ends_with(&name));
    }
    assert!(!pages.is_empty(), "KVTOOL_GUIDE names no page");
    pages
}

/// Runs the blocks of one page, and returns the exit status and the output.
fn run(root: &Path, page: &Path) -> (ExitStatus, String) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let mut command = Command::new("timeout");
    command.args(["--signal=KILL", PAGE_TIMEOUT, "unshare"]);
    command
        .args(ISOLATE)
        .arg(root.join("tests/toolkit/guides/run.sh"));
    command.arg(support::KVTOOL).arg(page);
    // A reader's shell has no proxy and no settings for kvtool or etcdctl.
    let kept = ["PATH", "HOME", "LD_LIBRARY_PATH", "KVTOOL_TEST_KINE"];
    let kept = kept.map(|name| Some((name, env::var_os(name)?)));
    command.env_clear().envs(kept.into_iter().flatten());
    command.current_dir(directory.path()).stdin(Stdio::null());
    let output = command.output().expect("timeout runs");
    let text = [output.stdout, output.stderr].concat();
    (output.status, String::from_utf8_lossy(&text).into_owned())
}

#[test]
fn shell_blocks_run_as_printed() {
    // One block needs kine.
    crate::support::needs("slow build");
    let succeeds = |command: &mut Command| command.output().is_ok_and(|it| it.status.success());
    for program in ["etcdctl", "curl", "openssl", "ip", "script", "setpriv"] {
        if !succeeds(Command::new("sh").args(["-c", &format!("command -v {program}")])) {
            return skip(NAME, &format!("{program} is not installed"));
        }
    }
    if !succeeds(Command::new("unshare").args(ISOLATE).arg("true")) {
        return skip(NAME, "the blocks need namespaces, and those need root");
    }
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut failures = Vec::new();
    for pages in pages(root).chunks(4) {
        thread::scope(|scope| {
            let runs = Vec::from_iter(pages.iter().map(|it| scope.spawn(|| run(root, it))));
            for (page, running) in pages.iter().zip(runs) {
                let (status, text) = running.join().expect("ends");
                for reason in text.lines().filter_map(|it| it.strip_prefix("SKIP ")) {
                    skip(NAME, reason);
                }
                if !status.success() {
                    failures.push(format!("{}: {status}\n{text}", page.display()));
                }
            }
        });
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
