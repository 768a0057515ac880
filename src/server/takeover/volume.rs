//! Checks that kvtool's data ends up on the volume that holds etcd's.
//!
//! A container may have its volume at `member` instead of at the data directory. Whatever is written
//! next to `member` is then lost with the container, and the next one would take etcd's data over
//! again.

use super::MEMBER;
use crate::store::local::{ETCD_DATABASE, TAKEOVER_DIR};
use anyhow::{Result, bail};
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

/// Fails if etcd's database in `data_dir` is on another mount than that directory.
pub(super) fn check_same(data_dir: &Path) -> Result<()> {
    if is_separate(data_dir) {
        bail!(
            "its database is on another volume than the data directory, where kvtool would keep \
             its data and might lose it with the container. Mount or link the volume at {0} \
             instead, and move etcd's files on it so that the database is again at {1}",
            data_dir.display(),
            data_dir.join(ETCD_DATABASE).display()
        );
    }
    Ok(())
}

/// Warns about a directory that an earlier version took over without that check. Refusing to start
/// would have the container replaced, and so lose the data.
pub(super) fn warn_if_separate(data_dir: &Path) {
    if is_separate(data_dir) {
        tracing::error!(
            data = %data_dir.join(TAKEOVER_DIR).display(),
            volume = %data_dir.join(MEMBER).display(),
            "the keyspace is not on the volume that etcd used, and is lost if the data directory \
             is: save a snapshot now, and restore it to a data directory on a persistent volume"
        );
    }
}

/// Returns whether etcd's database is on another mount than `data_dir`.
///
/// Device numbers do not reveal a bind mount. But the kernel refuses a rename between two mounts
/// before it looks for the file, so renaming one that does not exist is a harmless test.
fn is_separate(data_dir: &Path) -> bool {
    let name = format!(".kvtool-{:x}", rand::random::<u128>());
    let database = data_dir.join(ETCD_DATABASE).canonicalize();
    let renamed =
        database.and_then(|path| fs::rename(path.with_file_name(&name), data_dir.join(&name)));
    renamed.is_err_and(|error| error.kind() == ErrorKind::CrossesDevices)
}
