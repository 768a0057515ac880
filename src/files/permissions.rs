//! Keeps the files and directories that hold keys or values private to their owner.

use rustix::process::geteuid;
use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

/// The permission bits of the group and of other users.
const OTHERS: u32 = 0o077;

/// Takes all permissions on a file or directory away from everyone but its owner. Returns whether
/// that changed anything. A missing path and a device such as `/dev/stdout` are left alone.
///
/// A failure is only logged, because some file systems have no permissions, and a process that is
/// not the owner may depend on them.
pub(crate) fn restrict(path: &Path) -> bool {
    match try_restrict(path) {
        Ok(has_changed) => has_changed,
        Err(error) if error.kind() == ErrorKind::NotFound => false,
        Err(error) => {
            tracing::warn!(
                %error,
                "other users may be able to read the keys and values in {0}: run `chmod go= {0}` \
                 as its owner",
                path.display()
            );
            false
        }
    }
}

fn try_restrict(path: &Path) -> io::Result<bool> {
    let metadata = fs::metadata(path)?;
    let mode = metadata.permissions().mode();
    if mode & OTHERS == 0 || !(metadata.is_file() || metadata.is_dir()) {
        return Ok(false);
    }
    fs::set_permissions(path, Permissions::from_mode(mode & !OTHERS))?;
    Ok(true)
}

/// Restricts a data directory and those of its subdirectories that `holds_data` selects by name.
///
/// A data directory that belongs to another user, as a Kubernetes volume often does, keeps its mode
/// because this process may depend on it. The subdirectories protect the data then.
pub(crate) fn restrict_data_dir(path: &Path, holds_data: impl Fn(&str) -> bool) {
    let is_owner = fs::metadata(path).is_ok_and(|metadata| metadata.uid() == geteuid().as_raw());
    if is_owner && restrict(path) {
        let directory = path.display();
        tracing::info!(%directory, "made the data directory private to its owner");
    }

    for entry in fs::read_dir(path).into_iter().flatten().flatten() {
        if entry.file_name().to_str().is_some_and(&holds_data) {
            restrict(&entry.path());
        }
    }
}

/// Creates or empties a file, which is private before anything is written to it.
pub(crate) fn create_private(path: &Path) -> io::Result<File> {
    let mut options = File::options();
    options.write(true).create(true).truncate(true).mode(0o600);
    let file = options.open(path)?;
    restrict(path);
    Ok(file)
}
