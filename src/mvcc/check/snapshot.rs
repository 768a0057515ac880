//! Checks a database in etcd's format. Its pages have no checksums, so damage shows only in their
//! structure and in versions that do not follow from each other.

use super::{Findings, Kind, quoted};
use crate::error::{Error, Result};
use crate::mvcc::snapshot::reader::{SnapshotReader, StoredChange};
use foldhash::HashMap;

/// The latest version of a key.
struct Live {
    create_revision: i64,
    version: i64,
    lease: i64,
}

/// Checks every bucket, and returns the latest revision. `progress` receives the sizes of the
/// changes that were read.
pub(crate) fn check(
    reader: &SnapshotReader,
    findings: &mut Findings,
    progress: &dyn Fn(u64),
) -> Result<i64> {
    let mut live = HashMap::default();
    let mut newest = reader.compacted.max(1);
    let walked = reader.changes::<Error>(|change| {
        findings.count("changes", 1);
        match change {
            Ok(change) => {
                progress((change.kv.key.len() + change.kv.value.len()) as u64);
                let main = change.at.main;
                // Each revision after the compacted one has a change. If 10 follows 7, then 8 and 9
                // were lost.
                if main - 1 > newest {
                    let first = newest + 1;
                    let last = main - 1;
                    let message = format!("revisions {first} to {last} are missing");
                    findings.add(Kind::History, message);
                }
                newest = newest.max(main);
                if let Some(message) = apply_and_verify(&change, &mut live, reader.compacted) {
                    findings.add(Kind::History, message);
                }
            }
            Err(error) => {
                let message = format!("cannot decode the change after revision {newest}: {error}");
                findings.add(Kind::Record, message);
            }
        }
        Ok(())
    });
    findings.count("keys", live.len());

    match walked {
        Ok(()) => {
            let checked = check_leases(reader, &live, findings);
            checked.or_else(|error| findings.add_damage("the leases", error))?;
        }
        Err(error) => {
            findings.add_damage(&format!("the changes after revision {newest}"), error)?
        }
    }

    let checked = check_other_buckets(reader, findings);
    checked.or_else(|error| findings.add_damage("the buckets", error))?;
    Ok(newest)
}

/// Applies a change to `live`. Returns a description if it does not follow from the previous one.
fn apply_and_verify(
    change: &StoredChange<'_>,
    live: &mut HashMap<Box<[u8]>, Live>,
    compacted: i64,
) -> Option<String> {
    let kv = &change.kv;
    let main = change.at.main;
    if kv.key.is_empty() {
        return None;
    }

    let latest = Live {
        create_revision: kv.create_revision,
        version: kv.version,
        lease: kv.lease,
    };
    let before = if change.is_deletion {
        live.remove(&kv.key[..])
    } else {
        live.insert(Box::from(&kv.key[..]), latest)
    };
    // A put keeps the create revision of its key and raises the version by one. A key that did not
    // exist is created by this change, and had version 0.
    let (created, previous_version) = before.map_or((main, 0), |previous| {
        (previous.create_revision, previous.version)
    });

    let expected_version = previous_version.saturating_add(1);

    let problem = if !change.is_deletion && kv.mod_revision != main {
        format!("claims to be modified at revision {}", kv.mod_revision)
    } else if main <= compacted {
        // Compaction may have removed the previous version, so there is nothing to compare with.
        return None;
    } else if change.is_deletion {
        if previous_version != 0 {
            return None;
        }
        "is deleted, but did not exist".to_owned()
    } else if (kv.create_revision, kv.version) != (created, expected_version) {
        format!(
            "has version {} and create revision {}, but its history implies {} and {created}",
            kv.version, kv.create_revision, expected_version
        )
    } else {
        return None;
    };
    Some(format!(
        "key {} at revision {main} {problem}",
        quoted(&kv.key)
    ))
}

fn check_leases(
    reader: &SnapshotReader,
    live: &HashMap<Box<[u8]>, Live>,
    findings: &mut Findings,
) -> Result<()> {
    let leases = reader.leases()?;
    findings.count("leases", leases.len());

    let leased = live.iter().map(|(key, live)| (key, live.lease));
    let is_missing = |lease: &i64| *lease != 0 && !leases.contains_key(lease);
    let mut orphans = Vec::from_iter(leased.filter(|(_, lease)| is_missing(lease)));
    orphans.sort_unstable();
    for (key, lease) in orphans {
        let key = quoted(key);
        let message = format!("key {key} has lease {lease:x}, which does not exist");
        findings.add(Kind::Lease, message);
    }
    Ok(())
}

fn check_other_buckets(reader: &SnapshotReader, findings: &mut Findings) -> Result<()> {
    for name in reader.database.buckets()? {
        if name != "key"
            && let Some(bucket) = reader.database.bucket(&name)?
        {
            bucket.walk::<Error>(|_, _, _| Ok(()))?;
        }
    }
    findings.add_alarms(&reader.alarms()?);
    Ok(())
}
