//! Checks a snapshot or the directory of a stopped etcd.

use super::Report;
use crate::bolt::Database;
use crate::client::errors::error_message;
use crate::copy::upstream::snapshot::matches_hash;
use crate::error::Error;
use crate::mvcc::check::{self, Findings, Kind, quoted};
use crate::output::progress;
use crate::pb::authpb::{Role, User};
use crate::server::takeover::verify_member;
use crate::source::snapshot::Snapshot;
use crate::store::local::ETCD_DATABASE;
use anyhow::Result;
use prost::Message;
use serde_json::Value;
use std::io::{self, ErrorKind};
use std::panic::resume_unwind;
use std::thread;

/// The buckets whose records etcd parses when it starts, apart from keys, leases and alarms.
const PARSED_BUCKETS: [&str; 7] = [
    "auth",
    "authRoles",
    "authUsers",
    "cluster",
    "members",
    "members_removed",
    "meta",
];

/// Adds the revision and the findings to a report. This blocks.
pub(super) fn check(snapshot: &Snapshot, needs_hash: bool, report: &mut Report) -> Result<()> {
    let findings = &mut report.findings;
    let database = &snapshot.reader.database;
    let bar = progress::sized("checking");
    // The bar covers the hash and the changes, each of which reads the file.
    bar.set_length(2 * snapshot.file.metadata()?.len());

    let advance = |bytes| bar.inc(bytes);
    let (hash_matches, newest) = thread::scope(|scope| {
        let hashing = scope.spawn(|| matches_hash(&snapshot.file, &advance));
        let newest = check_database(snapshot, findings, &advance);
        let hashed = hashing.join();
        (hashed.unwrap_or_else(|panic| resume_unwind(panic)), newest)
    });
    // This is `None` if the file has no hash at its end.
    let hash_matches = hash_matches?;
    if hash_matches == Some(false) {
        let message = "the snapshot does not match the SHA-256 at its end";
        findings.add(Kind::Checksum, message.to_owned());
    }
    bar.finish_and_clear();
    report.revision = Some(newest?);

    if hash_matches.is_none() {
        // Such a file is either a copy of a live database, which never had a hash, or a snapshot
        // that has lost it. A member's own database is exempt, because it looks like the latter
        // just after the leader has sent it.
        let is_copy = !snapshot.path.ends_with(ETCD_DATABASE);
        if needs_hash && is_copy && database.is_bare_snapshot().map_err(Error::from)? {
            let message = "the snapshot was cut off before its hash, so a restore refuses it: save \
                           it again, or accept the risk with --skip-hash-check";
            findings.add(Kind::Checksum, message.to_owned());
        }
        report.not_verified.push(
            "the bytes within values, because the file has no hash at its end; restoring it needs \
             --skip-hash-check",
        );
        check_log(snapshot, report)?;
    }
    Ok(())
}

/// Checks the pages and the records, and returns the latest revision.
fn check_database(
    snapshot: &Snapshot,
    findings: &mut Findings,
    progress: &dyn Fn(u64),
) -> Result<i64, Error> {
    let database = &snapshot.reader.database;
    for problem in database.verify()? {
        findings.add(Kind::Checksum, problem);
    }

    let newest = check::snapshot::check(&snapshot.reader, findings, progress)?;
    if let Err(error) = check_records(database, findings) {
        findings.add_damage("the members and users", error)?;
    }
    Ok(newest)
}

fn check_records(database: &Database, findings: &mut Findings) -> Result<(), Error> {
    for name in PARSED_BUCKETS {
        let Some(bucket) = database.bucket(name)? else {
            continue;
        };
        bucket.walk::<Error>(|key, value, _| {
            if !can_be_parsed(name, key, value) {
                let message = format!("record {} of bucket {name} is malformed", quoted(key));
                findings.add(Kind::Record, message);
            }
            Ok(())
        })?;
    }
    Ok(())
}

fn can_be_parsed(bucket: &str, key: &[u8], value: &[u8]) -> bool {
    let is_id = || u64::from_str_radix(&String::from_utf8_lossy(key), 16).is_ok();
    let is_json = || serde_json::from_slice(value).is_ok_and(|json: Value| json.is_object());
    match (bucket, key) {
        ("authRoles", _) => Role::decode(value).is_ok(),
        ("authUsers", _) => User::decode(value).is_ok(),
        ("members", _) => is_id() && is_json(),
        ("members_removed", _) => is_id(),
        ("auth", b"authRevision") | ("meta", b"consistent_index" | b"term") => value.len() == 8,
        ("cluster", b"downgrade") | ("meta", b"confState") => is_json(),
        ("cluster", b"clusterVersion") | ("meta", b"storageVersion") => {
            let text = String::from_utf8_lossy(value);
            // A version consists of exactly three numbers, such as 3.6.0.
            let numbers = text.split('.').map(|number| number.parse::<u32>().is_ok());
            numbers.eq([true; 3])
        }
        _ => true,
    }
}

/// Checks the WAL and the `.snap` files that belong to etcd's own database.
fn check_log(snapshot: &Snapshot, report: &mut Report) -> Result<()> {
    let findings = &mut report.findings;
    match verify_member(&snapshot.path, &snapshot.reader.database) {
        Ok(None) => report.not_verified.push(
            "etcd's WAL, because there is no directory member/wal next to the database; \
                   etcd cannot start on a directory without its WAL",
        ),
        Ok(Some(verified)) => {
            findings.count("wal_files", verified.files);
            if verified.is_torn {
                let note = "the WAL ends with a partial record, which etcd removes when it starts";
                findings.notes.push(note.to_owned());
            }
            if verified.lacks_snap_file {
                let note =
                    "no .snap file covers the start of the WAL, and etcd before 3.7 needs one";
                findings.notes.push(note.to_owned());
            }
            report.not_verified.push(super::OTHER_MEMBERS);
        }
        Err(error) if error.downcast_ref().is_some_and(is_system_error) => return Err(error),
        Err(error) => findings.add(Kind::Checksum, error_message(&error)),
    }
    Ok(())
}

/// Returns whether a file could not be read, which says nothing about its contents.
fn is_system_error(error: &io::Error) -> bool {
    error.kind() != ErrorKind::InvalidData && error.raw_os_error().is_some()
}
