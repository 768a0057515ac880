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

/// Fails if etcd's database in the data directory `given` is on another mount than that directory.
pub(super) fn check_same(given: &Path) -> Result<()> {
    if is_separate(given) {
        bail!(
            "its database is on another volume than the data directory, where kvtool would keep \
             its data and might lose it with the container. Mount or link the volume at {0} \
             instead, and move etcd's files on it so that the database is again at {1}",
            given.display(),
            given.join(ETCD_DATABASE).display()
        );
    }
    Ok(())
}

/// Warns about a directory that an earlier version took over without that check. Refusing to start
/// would have the container replaced, and so lose the data.
pub(super) fn warn_if_separate(given: &Path) {
    if is_separate(given) {
        tracing::error!(
            data = %given.join(TAKEOVER_DIR).display(),
            volume = %given.join(MEMBER).display(),
            "the keyspace is not on the volume that etcd used, and is lost if the data directory \
             is: save a snapshot now, and restore it to a data directory on a persistent volume"
        );
    }
}

/// Device numbers do not reveal a bind mount. But the kernel refuses a rename between two mounts
/// before it looks for the file, so renaming one that does not exist is a harmless test.
fn is_separate(given: &Path) -> bool {
    let name = format!(".kvtool-{:x}", rand::random::<u128>());
    let database = given.join(ETCD_DATABASE).canonicalize();
    let renamed =
        database.and_then(|path| fs::rename(path.with_file_name(&name), given.join(&name)));
    renamed.is_err_and(|error| error.kind() == ErrorKind::CrossesDevices)
}
