//! Deletes the keys of a lease that is being revoked.
//!
//! A lease can have more keys than fit in one batch. The overlay then either commits the deletions
//! in steps, which become visible together, or lets an expired lease lose its keys in *parts*, each
//! with a revision of its own. A corrupt key is skipped, so that it does not keep the others alive.

use crate::error::{Error, Result};
use crate::mvcc::overlay::Overlay;
use bytes::Bytes;

/// Number of keys that are read at a time, including their values.
const READ_KEYS: usize = 256;
/// Minimum number of keys for which a range read is tried before the point reads.
const SCANNED_KEYS_MIN: usize = 64;

/// Deletes the keys attached to a lease, skipping corrupt ones. Returns whether none is left. Fails
/// if corruption prevents every deletion, so a retry either makes progress or reports the error.
pub async fn delete(overlay: &mut Overlay, lease: i64) -> Result<bool> {
    let mut deletion = Deletion {
        lease,
        next: Some(Bytes::new()),
        has_deleted: false,
        corruption: None,
    };
    while let Some(from) = deletion.next.clone() {
        if overlay.is_too_large() {
            break;
        }
        if overlay.is_step_over() {
            overlay.end_step().await?;
        }
        if let Err(error) = deletion.delete_page(overlay, &from).await {
            overlay.resume_after(error).await?;
        }
    }

    match deletion.corruption {
        Some(error) if !deletion.has_deleted => Err(error),
        corruption => Ok(corruption.is_none() && deletion.next.is_none()),
    }
}

/// The progress of [`delete`].
struct Deletion {
    lease: i64,
    /// Where to continue, or `None` at the end.
    next: Option<Bytes>,
    has_deleted: bool,
    /// The error of the last corrupt key.
    corruption: Option<Error>,
}

impl Deletion {
    /// Deletes one page of keys, or fewer if the batch or the step becomes full.
    async fn delete_page(&mut self, overlay: &mut Overlay, from: &Bytes) -> Result<()> {
        let (keys, next_page) = overlay.attached_page(self.lease, from).await?;
        for chunk in keys.chunks(READ_KEYS) {
            if overlay.is_step_over() {
                self.next = chunk.first().cloned();
                return Ok(());
            }

            if chunk.len() >= SCANNED_KEYS_MIN && self.corruption.is_none() {
                match overlay.prefetch_neighbors(chunk).await {
                    // Reading the keys one by one shows which are corrupt.
                    Err(error) if error.is_corruption() => {}
                    read => read?,
                }
            }
            overlay.prefetch_revoked_keys(chunk.to_vec()).await?;

            for key in chunk {
                self.next = Some(key.clone());
                if overlay.is_too_large() || overlay.is_step_full() {
                    return Ok(());
                }
                match self.delete_key(overlay, key).await {
                    Ok(()) => {}
                    // A read of a corrupt key can take long, and all other writes wait meanwhile.
                    // So give up on the remaining keys after the deadline. The first failure alone
                    // may exceed it, and stopping there would never get past that key. So only a
                    // later failure ends the loop.
                    Err(_) if self.corruption.is_some() && overlay.check_deadline().is_err() => {
                        self.next = None;
                        return Ok(());
                    }
                    Err(error) if error.is_corruption() => self.corruption = Some(error),
                    Err(error) => return Err(error),
                }
            }
        }

        self.next = next_page;
        if self.next.is_some() {
            // Reads from memory or a local disk never suspend, so yield to other tasks.
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    /// Deletes a key if it is attached to the lease.
    async fn delete_key(&mut self, overlay: &mut Overlay, key: &Bytes) -> Result<()> {
        let current = overlay.get(key).await?;
        if let Some(current) = current.filter(|current| current.lease == self.lease) {
            overlay.delete(key.clone(), &current);
            overlay.tally.add_deletes(1);
            self.has_deleted = true;
        }
        Ok(())
    }
}
