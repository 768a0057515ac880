//! The file of revoked certificates.

use super::TlsError;
use super::x509::revoked_serials;
use crate::files::pem;
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use tokio::sync::Semaphore;
use tokio_rustls::rustls::pki_types::CertificateRevocationListDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;

/// Brings the file into the page cache, so that a stalled disk holds up a handshake and not its
/// thread. An older list must not be used instead.
pub(super) async fn prefetch(path: PathBuf) {
    static THREADS: Semaphore = Semaphore::const_new(8);
    let permit = THREADS.acquire().await;
    // The handshake reports any error.
    let _ = crate::runtime::task::spawn_blocking(move || drop((super::read(&path), permit))).await;
}

/// Returns the serial numbers in a file that holds one list in DER format, or any number in PEM
/// format. As in etcd, a serial number is revoked whichever CA has issued it, and the signatures and
/// dates of the lists are not checked.
pub(super) fn read(path: &Path) -> Result<HashSet<Vec<u8>>, TlsError> {
    let file = super::read(path)?;
    let from_pem = || {
        let text = pem::ascii(&file);
        let lists = CertificateRevocationListDer::pem_slice_iter(text.as_bytes());
        let lists = lists.map(|list| revoked_serials(&list.ok()?));
        let lists: Vec<_> = lists.collect::<Option<_>>()?;
        if lists.is_empty() {
            return None;
        }
        Some(lists.concat())
    };

    let serials = revoked_serials(&file).or_else(from_pem);
    Ok(serials.ok_or(TlsError::Revoked)?.into_iter().collect())
}
