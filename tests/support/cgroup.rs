//! Memory limits that the kernel enforces.

use std::fs;
use tempfile::TempDir;

/// A memory cgroup below that of the test. Its processes must have exited when it is dropped.
pub struct Cgroup {
    directory: TempDir,
    limit_file: &'static str,
}

impl Cgroup {
    /// Creates a cgroup. Prints a `SKIP` line and returns `None` if that is not permitted.
    pub fn new(test: &str, limit_mib: u64) -> Option<Self> {
        let memberships = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
        let Some(cgroup) = memberships.lines().find_map(Self::create_below) else {
            super::skip(test, "no permission to create a memory cgroup");
            return None;
        };

        cgroup.limit(limit_mib);
        Some(cgroup)
    }

    /// Creates a cgroup below the one that a line of `/proc/self/cgroup` names. Returns `None` if
    /// that fails, or if the new cgroup cannot limit memory.
    fn create_below(line: &str) -> Option<Self> {
        // A line has the form `ID:CONTROLLERS:PATH`. Only cgroup v1 names its controllers.
        let (parent, limit_file) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
            [_, "memory", path] => (format!("memory{path}"), "memory.limit_in_bytes"),
            [_, "", path] => (path.to_owned(), "memory.max"),
            _ => return None,
        };

        let directory = TempDir::new_in(format!("/sys/fs/cgroup/{parent}")).ok()?;
        let cgroup = Self {
            directory,
            limit_file,
        };
        let can_limit = cgroup.directory.path().join(limit_file).exists();
        can_limit.then_some(cgroup)
    }

    /// Changes the limit.
    pub fn limit(&self, mib: u64) {
        let file = self.directory.path().join(self.limit_file);
        fs::write(file, (mib << 20).to_string()).expect("the limit is above the memory in use");
    }

    /// Returns a shell command that moves the shell into this cgroup.
    pub fn entry(&self) -> String {
        format!("echo $$ >{}/cgroup.procs", self.directory.path().display())
    }
}

impl Drop for Cgroup {
    fn drop(&mut self) {
        // The files of a cgroup cannot be removed one by one.
        let _ = fs::remove_dir(self.directory.path());
    }
}
