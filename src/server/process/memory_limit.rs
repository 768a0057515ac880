//! Finds the memory that the machine and the cgroups allow this process.

use std::fs;
use std::path::{Path, PathBuf};

/// Returns the lowest of the machine's memory and the limits of the process's cgroups.
pub(crate) fn detect() -> Option<usize> {
    detect_in(Path::new("/"))
}

/// Returns the memory of this process that the kernel cannot reclaim.
pub(super) fn resident_bytes() -> Option<usize> {
    kib_field(&fs::read_to_string("/proc/self/status").ok()?, "RssAnon:")
}

/// Returns the bytes in the line that starts with `name`, such as `MemTotal:  8000 kB`.
fn kib_field(text: &str, name: &str) -> Option<usize> {
    let line = text.lines().find_map(|line| line.strip_prefix(name))?;
    line.trim()
        .strip_suffix("kB")?
        .trim()
        .parse::<usize>()
        .ok()?
        .checked_mul(1024)
}

fn detect_in(root: &Path) -> Option<usize> {
    let read = |path: &Path| fs::read_to_string(root.join(path)).unwrap_or_default();
    let machine = kib_field(&read("proc/meminfo".as_ref()), "MemTotal:");
    let cgroups = read("proc/self/cgroup".as_ref());
    let files = cgroups.lines().flat_map(limit_files);
    // A cgroup without a limit has the text `max`.
    let limits = files.filter_map(|file| read(&file).trim().parse().ok());
    limits.chain(machine).min()
}

/// Returns the files with the limits of a cgroup in `/proc/self/cgroup` and of its ancestors. In a
/// container, only the last of them may exist, and it then describes the container.
///
/// `line` is like `0::/a/b` with cgroup v2, and like `4:memory:/a/b` with cgroup v1.
fn limit_files(line: &str) -> Vec<PathBuf> {
    let (mount, names, cgroup): (_, &[_], _) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
        // Above `memory.high`, the kernel slows the process down until it stands still.
        [_, "", cgroup] => ("sys/fs/cgroup", &["memory.max", "memory.high"], cgroup),
        [_, controllers, cgroup] if controllers.split(',').any(|name| name == "memory") => {
            ("sys/fs/cgroup/memory", &["memory.limit_in_bytes"], cgroup)
        }
        _ => return Vec::new(),
    };

    let cgroups = Path::new(cgroup.trim_start_matches('/')).ancestors();
    let files = |cgroup| {
        names
            .iter()
            .map(move |name| Path::new(mount).join(cgroup).join(name))
    };
    cgroups.flat_map(files).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn detected(cgroups: &str, limits: &[(&str, &str)]) -> Option<usize> {
        let root = tempfile::tempdir().unwrap();
        let write = |path: &str, text: &str| {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        };
        write("proc/meminfo", "MemTotal:       8 kB\nMemFree: 1 kB\n");
        write("proc/self/cgroup", cgroups);
        for (path, limit) in limits {
            write(&format!("sys/fs/cgroup/{path}"), limit);
        }
        detect_in(root.path())
    }

    #[test]
    fn lowest_limit_applies_in_both_cgroup_versions() {
        assert_eq!(detected("0::/\n", &[("memory.max", "max\n")]), Some(8192));
        let nested = [("a/b/memory.max", "max\n"), ("a/memory.max", "4096\n")];
        assert_eq!(detected("0::/a/b\n", &nested), Some(4096));
        let throttled = [("memory.max", "4096\n"), ("memory.high", "1024\n")];
        assert_eq!(detected("0::/\n", &throttled), Some(1024));
        let container = [("memory/memory.limit_in_bytes", "2048\n")];
        let cgroups = "5:cpu:/\n4:memory:/docker/1\n0::/\n";
        assert_eq!(detected(cgroups, &container), Some(2048));
    }
}
