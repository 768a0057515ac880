//! Checks that the source has no data besides the keyspace that a standby copies.

use super::Options;
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::{Result, Upstream};
use crate::error::UsageError;

/// Fails if a standby would leave out data of the source.
pub(super) async fn check(options: &Options, source: &mut Upstream<'_>) -> Result<()> {
    check_scope(options, source).await?;
    source.check_no_v2_keys().await
}

/// Fails if the source stands for tenants or groups, unless the operator has left those out.
pub(super) async fn check_scope(options: &Options, source: &mut Upstream<'_>) -> Result<()> {
    if options.is_own_keyspace_only {
        return Ok(());
    }

    let problem = match source.scope().await? {
        // The standby of a group takes that group's place in its service.
        Scope::Keyspace | Scope::Group(_) => return Ok(()),
        Scope::Tenants => {
            "the source has tenants, which a standby leaves out: use `kvtool backup run` for them, \
             or follow with one tenant's certificate"
        }
        Scope::Service => {
            "the source is the master of a sharded service, and a standby leaves out the keys of its \
             groups: use `kvtool backup run` for them, or give each group a standby too"
        }
    };
    let flag = "To copy only the source's own keyspace, add --follow-own-keyspace";
    Err(UsageError::new(format!("{problem}. {flag}")).into())
}
