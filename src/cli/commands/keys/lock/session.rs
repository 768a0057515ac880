//! Reaches all processes of a session.
//!
//! A system call can signal only a process group, and programs such as `timeout` start groups of their
//! own. Linux lists those in `/proc`. On other systems, only the group of the session's leader is known.

use rustix::process::{Pid, Signal, kill_process_group, test_kill_process_group};
use std::collections::HashSet;
use std::fs;
use std::iter;
use std::path::Path;

/// Kills the session `$session`, as a script for `/bin/sh`. The second pass finds the groups that were
/// started during the first. The name of a process may have line breaks, so only the last line counts.
pub(super) const KILL_SCRIPT: &str = r#"
    kill -s KILL -- "-$session"
    for pass in 1 2; do
        for file in /proc/[0-9]*/stat; do
            stat=
            while read -r line; do stat=$line; done <"$file"
            set -- ${stat##*") "}
            [ "$4" != "$session" ] || kill -s KILL -- "-$3"
        done
    done"#;

/// A session, which has the ID of its leader.
#[derive(Clone, Copy)]
pub(super) struct Session(pub(super) Pid);

impl Session {
    pub(super) fn send(self, signal: Signal) {
        for group in self.groups() {
            // This fails if all processes have ended, or have changed their user.
            let _ = kill_process_group(group, signal);
        }
    }

    pub(super) fn has_processes(self) -> bool {
        self.groups()
            .any(|group| test_kill_process_group(group).is_ok())
    }

    /// Returns each process group once.
    fn groups(self) -> impl Iterator<Item = Pid> {
        let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
        let listed = processes.filter_map(move |process| self.group_of(&process.path()));

        let mut seen = HashSet::new();
        iter::once(self.0)
            .chain(listed)
            .filter(move |group| seen.insert(*group))
    }

    /// Returns the group of the process with this directory, if it belongs to the session.
    fn group_of(self, process: &Path) -> Option<Pid> {
        let stat = fs::read(process.join("stat")).ok()?;
        let stat = String::from_utf8_lossy(&stat);

        // The name is in parentheses. The state, the parent, the group and the session follow.
        let (_, fields) = stat.rsplit_once(") ")?;
        let mut ids = fields.split(' ').skip(2);
        let group = ids.next()?.parse().ok()?;
        let session: i32 = ids.next()?.parse().ok()?;
        if session != self.0.as_raw_nonzero().get() {
            return None;
        }
        Pid::from_raw(group)
    }
}
