//! Decides whether a copy of one keyspace covers all that the source's address stands for.

use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::tenants::some_of;
use crate::copy::upstream::{Result, SourceError};
use crate::error::UsageError;

/// Fails unless `scope` is a single keyspace.
pub fn require_keyspace(scope: &Scope) -> Result<()> {
    let situation = match scope {
        Scope::Keyspace => return Ok(()),
        Scope::Tenants => return Err(SourceError::HasTenants),
        Scope::Service => {
            "the master of a sharded service, whose keys are in its groups".to_owned()
        }
        Scope::Group(name) => format!("only the group {} of a sharded service", some_of(&[name])),
    };
    let message = format!(
        "the source is {situation}, and a migration copies one cluster. To copy the whole service, \
         run `kvtool snapshot save DIR` on its master, and then `kvtool shard restore`. To copy \
         only this cluster, add --own-keyspace"
    );
    Err(UsageError::new(message).into())
}
