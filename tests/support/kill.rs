//! Kills a command at each of its stages, with strace.

use std::os::unix::process::ExitStatusExt;
use std::process::{Command, Stdio};

/// A series of runs, each of which is killed at a later system call than the one before.
struct Series {
    /// The calls that count, in strace's syntax.
    calls: &'static str,
    /// Whether the calls of other threads than the first count too.
    has_all_threads: bool,
    /// Returns the number of the call at which the next run is killed.
    next: fn(usize) -> usize,
}

/// The first thread takes the steps of a command, and each ends with a rename or a sync. The other
/// threads write the data, with many more syncs, so a sample of those is enough.
const SERIES: [Series; 3] = [
    Series {
        calls: "/^rename",
        has_all_threads: false,
        next: |number| number + 1,
    },
    Series {
        calls: "fsync",
        has_all_threads: false,
        next: |number| number + 1,
    },
    Series {
        calls: "fsync,fdatasync",
        has_all_threads: true,
        next: |number| number * 4,
    },
];

/// A command that writes no store has so few renames and syncs that all of them can be tried.
const SERIES_OF_ALL_THREADS: [Series; 2] = [
    Series {
        calls: "/^rename",
        has_all_threads: true,
        next: |number| number + 1,
    },
    Series {
        calls: "fsync",
        has_all_threads: true,
        next: |number| number + 1,
    },
];

/// Runs `command` again and again, and kills it at another stage each time. `check` is called after
/// each run, including those that reach their end, and must remove what the command has written.
pub fn at_each_stage(test: &str, command: &Command, check: impl FnMut()) {
    run_series(test, command, &SERIES, check);
}

/// Like [`at_each_stage`], for a command that writes a few plain files on any of its threads.
pub fn at_each_stage_of_any_thread(test: &str, command: &Command, check: impl FnMut()) {
    run_series(test, command, &SERIES_OF_ALL_THREADS, check);
}

fn run_series(test: &str, command: &Command, all_series: &[Series], mut check: impl FnMut()) {
    let probe = Command::new("strace")
        .args(["-qq", "-o", "/dev/null", "true"])
        .status();
    if !probe.is_ok_and(|status| status.success()) {
        return super::skip(test, "strace cannot trace a program");
    }

    let mut kills = 0;
    for series in all_series {
        let mut number = 1;
        while is_killed(command, series, number) {
            println!("killed at call {number} of {}", series.calls);
            check();
            kills += 1;
            number = (series.next)(number);
        }
        check();
    }
    assert!(kills >= 2, "the command was killed only {kills} times");
}

/// Returns `false` if the command succeeds before it gets to the call `number`.
fn is_killed(command: &Command, series: &Series, number: usize) -> bool {
    let calls = series.calls;
    let mut strace = Command::new("strace");
    strace.args(["-qq", "-o", "/dev/null"]);
    strace.args(["-e", &format!("trace={calls}")]);
    strace.args(["-e", &format!("inject={calls}:signal=KILL:when={number}")]);
    if series.has_all_threads {
        strace.arg("-f");
    }

    strace.arg(command.get_program()).args(command.get_args());
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => strace.env(name, value),
            None => strace.env_remove(name),
        };
    }
    if let Some(directory) = command.get_current_dir() {
        strace.current_dir(directory);
    }

    let output = strace.stdin(Stdio::null()).output().expect("strace runs");
    // strace ends with the signal that has ended its program.
    let is_killed = output.status.signal() == Some(libc::SIGKILL);
    assert!(is_killed || output.status.success(), "{output:?}");
    is_killed
}
