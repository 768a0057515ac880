//! Turns changes of the source's leases, users and roles into records.

use crate::copy::backup::Time;
use crate::copy::backup::error::Result;
use crate::copy::backup::segment::Record;
use crate::copy::upstream::Upstream;
use crate::copy::upstream::unversioned::{LeaseChanges, Users};
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::snapshot::Lease;
use crate::mvcc::snapshot::extension::Auth;
use std::collections::{BTreeMap, HashMap};

/// Returns the granted TTLs of leases.
pub(super) fn ttls(leases: &[Lease]) -> BTreeMap<i64, i64> {
    leases
        .iter()
        .map(|lease| (lease.id, lease.ttl_seconds))
        .collect()
}

/// Returns how the source's leases differ from the `known` ones, and updates those. `known` maps
/// IDs to TTLs. It is `None` before the first read, whose record therefore lists all leases.
pub(super) async fn lease_changes(
    source: &mut Upstream<'_>,
    known: &mut Option<HashMap<i64, i64>>,
) -> Result<Option<Record>> {
    let has_all_leases = known.is_none();
    let no_leases = HashMap::new();
    let old = known.as_ref().unwrap_or(&no_leases);
    let changes = source.lease_changes(old).await?;
    let Some(LeaseChanges { granted, ended }) = changes else {
        return Ok(None);
    };
    if !has_all_leases && granted.is_empty() && ended.is_empty() {
        return Ok(None);
    }

    let record = Record {
        has_all_leases,
        granted: granted.iter().map(|lease| lease.id).collect(),
        ended,
        ttls: ttls(&granted),
        ..observation(source).await?
    };

    let known = known.get_or_insert_default();
    known.extend(&record.ttls);
    for id in &record.ended {
        known.remove(id);
    }
    Ok(Some(record))
}

/// Returns the source's users and roles unless its auth state is the `known` one, and updates that.
pub(super) async fn auth_changes(
    source: &mut Upstream<'_>,
    known: &mut (bool, u64),
) -> Result<Option<Record>> {
    let (enabled, revision) = *known;
    let state = Some(AuthState { enabled, revision });
    let directory = crate::files::input::temp_dir();
    let Users::Changed(database) = source.users(state, &directory).await? else {
        return Ok(None);
    };

    let auth = Auth::read(&database)?;
    let mut record = observation(source).await?;
    *known = (auth.enabled, auth.revision);
    record.auth = Some(auth);
    Ok(Some(record))
}

/// Returns a record that has only the source's current revision and the time.
async fn observation(source: &mut Upstream<'_>) -> Result<Record> {
    Ok(Record {
        revision: source.revision().await?,
        millis: Time::now().millis(),
        ..Record::default()
    })
}
