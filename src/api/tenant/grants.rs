//! The access of tenants that Kamaji manages.
//!
//! The name in a certificate is that of a user in the operators' instance, and the user's only role
//! names the instance. Such a user and role are a *grant*.

use super::pool::Pool;
use crate::error::{Error, Result};
use crate::pb::etcdserverpb::AuthUserGetRequest;
use parking_lot::Mutex;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// How often the grants in use are checked. A user of Kamaji that loses its role keeps its access
/// until the next check.
const REVOCATION_INTERVAL: Duration = Duration::from_millis(250);

/// Returns the instance of a user that Kamaji has added, which has the name of its only role.
pub(super) async fn instance_of_user(pool: &Pool, user: &str) -> Result<String> {
    let name = user.to_owned();
    let mut roles = match pool.operators.user(AuthUserGetRequest { name }).await {
        Err(Error::UserNotFound) => Vec::new(),
        found => found?.roles,
    };
    if roles.len() != 1 {
        pool.warn(user, &Error::PermissionDenied);
        return Err(Error::PermissionDenied);
    }
    Ok(roles.remove(0))
}

/// The users of Kamaji that have connected, each with its role.
#[derive(Default)]
pub(super) struct GrantsInUse(Mutex<HashSet<(String, String)>>);

impl GrantsInUse {
    /// Records that `user` has connected to the instance of `role`.
    pub(super) fn insert(&self, user: String, role: String) {
        self.0.lock().insert((user, role));
    }

    /// Closes an instance when a user of Kamaji loses the role of that name. Its connections and watch
    /// streams must then show again that they may use it.
    pub(super) async fn apply_revocations(&self, pool: &Arc<Pool>) -> ! {
        let own = &pool.operators;
        // The check is skipped while the auth state and the number of grants in use are the same as
        // at the last check that found nothing to revoke.
        let mut checked = None;
        loop {
            sleep(REVOCATION_INTERVAL).await;
            let seen = (own.state().auth, self.0.lock().len());
            if checked == Some(seen) {
                continue;
            }

            // Copy the grants in use before reading the valid ones. In the other order, a grant
            // that was given and used in between would look revoked.
            let used = self.0.lock().clone();
            if let Ok(valid) = own.grants().await {
                for grant in used.difference(&valid) {
                    self.0.lock().remove(grant);
                    let (_, role) = grant;
                    pool.release(role).await;
                }
                checked = used.is_subset(&valid).then_some(seen);
            }
        }
    }
}
