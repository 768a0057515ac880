//! An ext4 file system in a file, which can lose its power.

use rustix::process::{Pid, Signal, kill_process};
use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// `EXT4_IOC_SHUTDOWN`, and its flag to flush neither the journal nor the data.
const SHUTDOWN: u32 = 0x8004_587d;
const NO_LOG_FLUSH: u32 = 2;

/// The size of the image, which is sparse.
const BYTES: u64 = 4 << 30;

/// A mounted image, unmounted when dropped.
pub struct Image(TempDir);

fn succeeds(command: &mut Command) -> bool {
    let status = command.stdout(Stdio::null()).stderr(Stdio::null()).status();
    status.is_ok_and(|status| status.success())
}

impl Image {
    /// Creates and mounts an image. Prints a `SKIP` line and returns `None` if that is not
    /// possible.
    pub fn new(test: &str) -> Option<Self> {
        let image = Self(tempfile::tempdir().expect("a temporary directory"));
        fs::create_dir(image.root()).expect("creates");
        let file = File::create(image.file()).expect("creates");
        file.set_len(BYTES).expect("grows");

        if succeeds(Command::new("mkfs.ext4").arg("-q").arg(image.file())) && image.mount() {
            return Some(image);
        }
        super::skip(test, "cannot create and mount an ext4 image");
        None
    }

    fn file(&self) -> PathBuf {
        self.0.path().join("image")
    }

    fn root(&self) -> PathBuf {
        self.0.path().join("root")
    }

    /// Returns a data directory path on the file system, without creating it.
    pub fn data(&self) -> PathBuf {
        self.root().join("data")
    }

    fn mount(&self) -> bool {
        // Each mount gets a new device, because a mount namespace that was created meanwhile keeps
        // the stopped file system on the old one.
        let mut attach = Command::new("losetup");
        let attached = attach.args(["--find", "--show"]).arg(self.file()).output();
        let Some(output) = attached.ok().filter(|output| output.status.success()) else {
            return false;
        };
        let device = String::from_utf8_lossy(&output.stdout).trim().to_owned();

        let mut mount = Command::new("mount");
        // With this interval, the file system commits nothing by itself during a test.
        let is_mounted = succeeds(mount.args(["-o", "commit=600", &device]).arg(self.root()));
        // The device is detached as soon as it is no longer mounted.
        succeeds(Command::new("losetup").args(["--detach", &device]));
        is_mounted
    }

    fn unmount(&self) -> bool {
        succeeds(Command::new("umount").arg("--lazy").arg(self.root()))
    }

    /// Kills the process `server`, and stops the file system at once. All that was not synced is
    /// lost.
    ///
    /// The process must not outlive the file system: ext4 can report success for a sync that
    /// overlaps the shutdown and still lose its data, and the process would acknowledge that write.
    #[allow(unsafe_code)]
    pub fn cut_power(&self, server: u32) {
        let root = File::open(self.root()).expect("opens");
        let server = Pid::from_raw(server as i32).expect("a process ID");
        kill_process(server, Signal::KILL).expect("kills");

        // SAFETY: the descriptor is open, and the request only reads the number behind the pointer.
        let result = unsafe { libc::ioctl(root.as_raw_fd(), SHUTDOWN as _, &NO_LOG_FLUSH) };
        assert_eq!(result, 0, "{}", std::io::Error::last_os_error());
    }

    /// Mounts the image again. No process may use it any longer.
    pub fn restore_power(&self) {
        assert!(
            self.unmount() && self.mount(),
            "cannot mount the image again"
        );
    }
}

impl Drop for Image {
    fn drop(&mut self) {
        self.unmount();
    }
}
