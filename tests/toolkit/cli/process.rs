//! Tests of process behavior: flags, environment variables, output, signals and exit codes.

use super::{Keyspace, LARGE_VALUE_BYTES, command, failed, piped, programs, succeeded};
use crate::support;
use crate::support::server::Program;
use std::{fs, io::Read, path::Path, process::Command, time::Duration};
use tempfile::TempDir;

#[tokio::test(flavor = "multi_thread")]
async fn server_errors_exit_with_4_and_print_the_server_message() {
    for program in programs("refusals") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("a", "1").await;
        keyspace.put("a", "2").await;
        keyspace.compact(3).await;
        let (code, out, error) = keyspace.fail(&["dump", "--rev", "2"]);
        assert_eq!((code, &*out), (4, ""));
        assert!(
            error.contains("required revision has been compacted"),
            "{error}"
        );
        for args in [
            &["dump", "--rev", "99"][..],
            &["compact", "--revision", "99"],
            &["compact", "--revision", "99", "--dry-run"],
        ] {
            let (code, out, error) = keyspace.fail(args);
            assert_eq!((code, &*out), (4, ""));
            assert!(
                error.contains("required revision is a future revision"),
                "{error}"
            );
        }
    }
}

#[test]
fn usage_errors_exit_with_2() {
    for args in [
        &["dump", "--no-such-flag"][..],
        &["dump", "--prefix", "a", "--from", "b"],
        &["dump", "--from", "b", "--to", "a"],
        &["dump", "--rev", "0"],
        &["dump", "--command-timeout", "5"],
        &["dump", "--endpoints", "no-port"],
        &["dump", "--endpoints", "ftp://a:1"],
        &["dump", "--cert", "/no/such/file"],
        &[
            "dump",
            "--endpoints",
            "https://a:1",
            "--cacert",
            "/no/such/file",
        ],
        &["dump", "--user", "root"],
        &["compact"],
        &["compact", "--revision", "1", "--keep-last", "1"],
        &["compact", "--revision", "-1"],
        &["inspect-keyspace", "--separator", "ab"],
        &["inspect-keyspace", "--growth", "soon"],
        &["inspect-keyspace", "--growth", "0s"],
        &["no-such-verb"],
        &[],
    ] {
        let (code, out, error) = failed(command("kvtool", args));
        assert_eq!((code, &*out), (2, ""), "{args:?}: {error}");
        assert!(!error.is_empty());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn subcommands_have_standalone_binaries() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("/a/b", "1").await;
    let endpoint = keyspace.server.endpoint();
    for (program, args) in [
        ("kvtool-compact", &["--keep-last", "0"][..]),
        ("kvtool-inspect-keyspace", &["-o", "yaml"]),
    ] {
        let help = succeeded(command(program, &["--help"]));
        assert!(help.contains(&format!("Usage: {program} ")), "{help}");
        assert!(help.contains("Examples:"), "{help}");
        let version = succeeded(command(program, &["--version"]));
        // An optimized build also prints its commit.
        let words = Vec::from_iter(version.split_whitespace().take(2));
        assert_eq!(words, [program, env!("CARGO_PKG_VERSION")]);
        let (code, _, error) = failed(command(program, &["--no-such-flag"]));
        assert_eq!(code, 2);
        assert!(error.contains(program), "{error}");
        succeeded(command(
            program,
            &[args, &["--endpoints", &endpoint]].concat(),
        ));
    }
    assert_eq!(
        keyspace.fail(&["dump", "--rev", "1"]).0,
        4,
        "kvtool-compact has compacted"
    );
}

#[test]
fn a_standalone_binary_finds_kvtool_on_the_path_or_says_that_it_is_missing() {
    let built = Path::new(support::KVTOOL).parent().unwrap();
    let directory = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let alone = directory.path().join("renamed");
    fs::hard_link(env!("CARGO_BIN_EXE_kvtool-serve"), &alone).unwrap();
    // The binary must not mistake itself for kvtool.
    std::os::unix::fs::symlink(&alone, directory.path().join("kvtool")).unwrap();
    let with_path = |path: &Path| {
        let mut command = Command::new(&alone);
        command.arg("--version").env("PATH", path);
        command
    };
    assert!(succeeded(with_path(built)).starts_with("kvtool-serve "));
    let (code, _, error) = failed(with_path(directory.path()));
    assert_eq!(code, 1);
    assert!(error.contains("kvtool is neither next to"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_environment_variable_counts_as_unset() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let mut dump = keyspace.command(&["dump"]);
    for variable in ["CACERT", "CERT", "KEY", "USER", "DIAL_TIMEOUT"] {
        dump.env(format!("KVTOOL_{variable}"), "");
    }
    assert_eq!(succeeded(dump), "");
}

#[test]
fn completions_exist_for_every_shell() {
    for shell in ["bash", "zsh", "fish", "powershell", "elvish"] {
        let script = succeeded(command("kvtool", &["completions", shell]));
        assert!(script.contains("inspect-keyspace"), "{shell}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unwritable_output_is_an_error() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    let directory = TempDir::new().unwrap();
    let file = directory.path().join("saved.db");
    for args in [
        &["dump"][..],
        &["status"],
        &["inspect-keyspace", "-o", "json"],
        &["snapshot", "save", file.to_str().unwrap()],
    ] {
        let mut command = keyspace.command(args);
        let full = fs::OpenOptions::new()
            .write(true)
            .open("/dev/full")
            .unwrap();
        let output = command.stdout(full).output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{args:?}");
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(error.contains("cannot write: No space left"), "{error}");
    }
}

/// Symlinks and FIFOs are never replaced.
#[tokio::test(flavor = "multi_thread")]
async fn snapshot_save_replaces_only_regular_files() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let directory = TempDir::new().unwrap();
    let [file, link, pipe] = ["saved.db", "link", "pipe"].map(|name| directory.path().join(name));
    let save = |path: &Path| keyspace.command(&["snapshot", "save", path.to_str().unwrap()]);
    fs::write(&file, "before").unwrap();
    std::os::unix::fs::symlink(&file, &link).unwrap();
    succeeded(save(&link));
    assert!(link.is_symlink());
    assert_ne!(fs::read(&file).unwrap(), b"before");
    let made = Command::new("mkfifo").arg(&pipe).status().unwrap();
    assert!(made.success());
    let (code, _, error) = failed(save(&pipe));
    assert_eq!(code, 2);
    assert!(error.contains("is not a regular file"), "{error}");
    assert!(!pipe.is_file());
}

const SIGHUP: u32 = 1;
const SIGINT: u32 = 2;

fn catches(signal: u32, pid: &str) -> bool {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let caught = status
        .lines()
        .find_map(|line| line.strip_prefix("SigCgt:"))
        .unwrap();
    u64::from_str_radix(caught.trim(), 16).unwrap() & (1 << (signal - 1)) != 0
}

/// Waits until the process has installed its SIGINT handler.
fn until_it_catches_signals(pid: &str) {
    while !catches(SIGINT, pid) {
        // Sleep rather than spin, which would compete with the process for CPU.
        std::thread::sleep(Duration::from_millis(2));
    }
}

/// Includes a subcommand blocked on a separate thread, here waiting for a writer to open a FIFO.
#[tokio::test(flavor = "multi_thread")]
async fn interrupted_subcommand_exits_immediately_with_130() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let directory = TempDir::new().unwrap();
    let pipe = directory.path().join("pipe");
    let made = Command::new("mkfifo").arg(&pipe).status().unwrap();
    assert!(made.success());
    let inspect = keyspace.command(&["inspect-keyspace", "--growth", "1h"]);
    // The test runner's parent may ignore SIGHUP, which children inherit.
    let status = |hangup: &str| {
        let program = support::KVTOOL;
        let mut status = command("/usr/bin/env", &[hangup, program, "snapshot", "status"]);
        status.arg(&pipe);
        status
    };
    for (signal, subcommand) in [
        ("-INT", inspect),
        ("-TERM", status("--default-signal=HUP")),
        ("-HUP", status("--default-signal=HUP")),
    ] {
        let subcommand = piped(subcommand);
        let pid = subcommand.id().to_string();
        until_it_catches_signals(&pid);
        let killed = Command::new("kill").args([signal, &pid]).status().unwrap();
        assert!(killed.success());
        let output = subcommand.wait_with_output().unwrap();
        assert_eq!(output.status.code(), Some(130));
        assert_eq!(
            String::from_utf8_lossy(&output.stderr),
            "kvtool: interrupted\n"
        );
    }
    // SIGHUP stays ignored when started as by `nohup`.
    let mut subcommand = piped(status("--ignore-signal=HUP"));
    let pid = subcommand.id().to_string();
    until_it_catches_signals(&pid);
    assert!(!catches(SIGHUP, &pid));
    subcommand.kill().unwrap();
    subcommand.wait().unwrap();
}

/// The subcommand is blocked writing to a full pipe.
#[tokio::test(flavor = "multi_thread")]
async fn blocked_subcommand_can_be_interrupted() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    // Larger than the pipe buffer.
    keyspace.put("a", vec![b'v'; 10 * LARGE_VALUE_BYTES]).await;
    let mut dump = piped(keyspace.command(&["dump"]));
    let mut out = dump.stdout.take().unwrap();
    out.read_exact(&mut [0]).unwrap();
    let pid = dump.id().to_string();
    let killed = Command::new("kill").args(["-TERM", &pid]).status().unwrap();
    assert!(killed.success());
    assert_eq!(dump.wait().unwrap().code(), Some(130));
}
