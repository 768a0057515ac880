//! Gives a child process what this process has inherited, and nothing that the server has changed.
//!
//! The libraries of the Raft log and of FoundationDB open files without `O_CLOEXEC`. A command could
//! write into those, and a process that it leaves behind would keep them open.

#![allow(unsafe_code)]

use libc::{F_GETFD, F_SETFD, FD_CLOEXEC};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::fs;
use std::os::fd::RawFd;
use tokio::process::Command;

/// How far the descriptors are searched beyond the highest listed one. The server may open more of
/// them before the fork, and a system without `/dev/fd` lists none.
const UNLISTED_MAX: RawFd = 256;

/// The state of a process that its children inherit.
pub(crate) struct Inherited {
    /// The descriptors that stay open in a child, such as those of a shell's redirections.
    descriptors: Vec<RawFd>,
    file_limit: Rlimit,
    #[cfg(target_os = "linux")]
    are_huge_pages_disabled: bool,
}

impl Inherited {
    pub(crate) fn of_this_process() -> Self {
        // SAFETY: `F_GETFD` changes nothing, and fails with -1 if the descriptor is not open.
        let stays_open = |descriptor: &RawFd| unsafe { libc::fcntl(*descriptor, F_GETFD) } == 0;
        Self {
            descriptors: (0..descriptor_bound()).filter(stays_open).collect(),
            file_limit: getrlimit(Resource::Nofile),
            #[cfg(target_os = "linux")]
            are_huge_pages_disabled: rustix::thread::transparent_huge_pages_are_disabled()
                .unwrap_or_default(),
        }
    }

    /// Makes `command` start in this state. Call it right before the command is spawned.
    pub(crate) fn pass_on(self, command: &mut Command) {
        let bound = descriptor_bound();
        // SAFETY: The closure only makes system calls, and neither allocates nor takes a lock.
        unsafe { command.pre_exec(move || self.restore(bound)) };
    }

    fn restore(&self, bound: RawFd) -> std::io::Result<()> {
        for descriptor in (0..bound).filter(|descriptor| !self.descriptors.contains(descriptor)) {
            // SAFETY: The flag takes effect only at `exec`, and a closed descriptor is left alone.
            unsafe { libc::fcntl(descriptor, F_SETFD, FD_CLOEXEC) };
        }

        // This fails only on a kernel without huge pages.
        #[cfg(target_os = "linux")]
        let _ = rustix::thread::disable_transparent_huge_pages(self.are_huge_pages_disabled);
        Ok(setrlimit(Resource::Nofile, self.file_limit)?)
    }
}

/// Returns a number above all open descriptors.
fn descriptor_bound() -> RawFd {
    let entries = fs::read_dir("/dev/fd").into_iter().flatten().flatten();
    let listed = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<RawFd>().ok());
    listed.max().unwrap_or_default() + UNLISTED_MAX
}
