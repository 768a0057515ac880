//! `kvtool check`: verifies a source without changing it. `mvcc::check` has the rules for stored
//! data.
//!
//! - `cluster`: compares the members of a running cluster, and checks its leases.
//! - `etcd`: checks a snapshot or the directory of a stopped etcd.
//! - `replay`: compares the keys of any source with the result of its history.

pub(super) mod cluster;
mod etcd;
mod replay;

use super::all_groups::{self, Cluster};
use super::all_tenants;
use super::each::Reported;
use super::scope::ScopeArgs;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::client::{Client, ConnectError, ServerKind, foundationdb, kine};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::snapshot::corrupt;
use crate::copy::upstream::tenants::{Manifest, snapshot_of, some_of};
use crate::error::{EXIT_DATA, Error, UsageError};
use crate::mvcc::check::{self, Findings, Kind};
use crate::mvcc::reader::KeyspaceReader;
use crate::output::encoding::printable;
use crate::output::{OutputArgs, progress};
use crate::shard::clusters::Service;
use crate::shard::snapshot::SavedKeys;
use crate::source::service::MASTER_SNAPSHOT;
use crate::source::store::Stored;
use crate::source::{HashCheck, Location, OperandArgs, Source};
use crate::store::{Store, StoreError};
use anyhow::{Result, bail, ensure};
use bytes::Bytes;
use clap::Args;
use serde::Serialize;

/// How much of a description is shown to people.
const MESSAGE_CHARS_MAX: usize = 2000;
/// What the files of one member cannot show.
const OTHER_MEMBERS: &str = "whether other members have the same data: check the running cluster";

/// Verify a snapshot, data directory, instance or cluster
///
/// Reads all data, changes nothing, and lists what is wrong and what was not verified. In stored
/// data it verifies checksums, the structure of the files, etcd's WAL, the current keys against
/// their history and index, lease attachments and blobs. In a running cluster it verifies the
/// hashes of all members, the current keys against their history, lease attachments and alarms.
/// Members that --endpoints omits are reached at their advertised URLs.
///
/// The master of a sharded service stands for all groups, an operator's certificate for all
/// tenants, and a data directory or a directory of snapshots for all its instances. In the snapshot
/// of a sharded service, each partition's file is verified against its hash and the configuration.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool check backup.db.gz
  kvtool check /var/lib/kvtool
  kvtool check --store fdb --instance prod
  kvtool check --endpoints 10.0.0.5:2379 -o json

The exit code is 5 if the data is damaged, and 3 if a member could not be checked.

JSON and YAML fields:
  source, revision (null if it is unreadable or has none), checked (counts), problem_count,
  problems (the first 1000), notes, not_verified
  problems: kind (checksum, record, history, index, lease, blob, hash, alarm or member), message
  For all tenants: tenants (each with name, error and the fields above)
  For a sharded service: master and groups (each with name, error and the fields above)")]
pub struct CheckArgs {
    /// Revision at which to compare members, and keys with history
    ///
    /// Defaults to the latest revision. Stored data is always checked completely.
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// Accept a snapshot that lacks its hash
    ///
    /// A restore needs the same flag for such a file. A hash that is present is still verified.
    #[arg(long)]
    skip_hash_check: bool,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    source: OperandArgs,
}

#[derive(Default, Serialize)]
struct Report {
    source: String,
    revision: Option<i64>,
    #[serde(flatten)]
    findings: Findings,
    not_verified: Vec<&'static str>,
}

pub(crate) async fn run(mut args: CheckArgs) -> Result<()> {
    let (location, revision) = args.source.state(args.rev)?;
    args.rev = revision;
    let scope = match &location {
        Location::Server(client) => args.scope.resolve(client).await?,
        Location::TenantSnapshots(_) => args.scope.requested().unwrap_or(Scope::Tenants),
        _ => args.scope.requested().unwrap_or(Scope::Keyspace),
    };

    match (scope, &location) {
        (Scope::Keyspace | Scope::Group(_), _) => {
            let (report, outcome) = run_one(&location, &args).await?;
            let printed = args.output.print(&report, draw);
            outcome.and(printed)
        }
        _ if args.rev.is_some() => bail!(UsageError::new(
            "each tenant or group has its own revisions: omit --rev, or choose one with --tenant \
             or --own-keyspace"
        )),
        (Scope::Service, Location::Server(master)) => Box::pin(run_on_service(master, &args)).await,
        (Scope::Tenants, Location::Server(client)) => {
            let manifest = all_tenants::list(client).await?;
            all_tenants::each(&manifest, &args.output, draw, async |name: &str| {
                let location = Location::Server(Box::new(client.for_tenant(name)));
                run_one(&location, &args).await
            })
            .await
        }
        (Scope::Tenants, Location::TenantSnapshots(directory)) => {
            let manifest = Manifest::read(directory)?;
            all_tenants::each(&manifest, &args.output, draw, async |name: &str| {
                let file = snapshot_of(directory, name);
                ensure!(
                    file.exists(),
                    corrupt(&format!("{} is missing", file.display()))
                );
                run_one(&Location::Snapshot(file), &args).await
            })
            .await
        }
        _ => bail!(UsageError::new(
            "--all-tenants and --all-groups need a running server"
        )),
    }
}

async fn run_on_service(master: &ClientArgs, args: &CheckArgs) -> Result<()> {
    let service = Service::connect(master).await?;
    let check_one = async |cluster: Cluster| {
        if let Some(name) = &cluster.group {
            let client = Client::connect(&cluster.client).await?;
            service.require_group(&client, name).await?;
        }
        run_one(&Location::Server(Box::new(cluster.client)), args).await
    };
    let (reports, outcome) = all_groups::each(&service, check_one).await?;
    outcome.and(reports.print(&args.output, draw))
}

async fn run_one(location: &Location, args: &CheckArgs) -> Result<Reported<Report>> {
    let mut report = Report {
        source: location.to_string(),
        ..Report::default()
    };
    match check(location, args, &mut report).await {
        Err(error) if is_damage(&error) => {
            report.findings.add(Kind::Checksum, error_message(&error));
            report.not_verified.push("the data after that problem");
        }
        checked => checked?,
    }
    let outcome = verdict(&report);
    Ok((report, outcome))
}

/// Turns a report into the command's result. Corrupt data takes precedence over members that could
/// not be checked, which has another exit code.
fn verdict(report: &Report) -> Result<()> {
    let Findings {
        problem_count,
        problems,
        ..
    } = &report.findings;
    if problems
        .iter()
        .any(|problem| problem.kind != Kind::Member.name())
    {
        let message = format!("{} failed the check", report.source);
        bail!(Error::Store(StoreError::Unreadable(message.into())));
    }
    if *problem_count > 0 {
        bail!(ConnectError::new(
            "the check is incomplete: not all members could be compared"
        ));
    }
    Ok(())
}

/// Returns whether an error shows corrupt data. Data in a newer format has the same exit code, but
/// may be intact.
fn is_damage(error: &anyhow::Error) -> bool {
    #[cfg(feature = "backup")]
    if let Some(crate::copy::backup::ArchiveError::NewerFormat(_)) = error.downcast_ref() {
        return false;
    }
    let is_unsupported = matches!(
        error.downcast_ref::<Error>(),
        Some(Error::NewerFormat { .. } | Error::UnreleasedFormat { .. })
    );
    crate::cli::exit::exit_code(error) == EXIT_DATA && !is_unsupported
}

async fn check(location: &Location, args: &CheckArgs, report: &mut Report) -> Result<()> {
    let revision = args.rev;
    let source = Source::open(location, HashCheck::Skip).await?;

    match &source {
        Source::Snapshot(snapshot) => {
            let needs_hash = !args.skip_hash_check && !snapshot.is_from_archive;
            // The blocking task owns the report while it runs, and returns it even after an error.
            let snapshot = snapshot.clone();
            let mut task_report = std::mem::take(report);
            let task = move || {
                (
                    etcd::check(&snapshot, needs_hash, &mut task_report),
                    task_report,
                )
            };
            let (checked, returned) = crate::runtime::task::spawn_blocking(task).await?;
            *report = returned;
            checked?;
        }
        Source::Store { stored, .. } => {
            report.revision = Some(check_store(stored, &mut report.findings).await?);
            if stored.others.is_empty() {
                report
                    .not_verified
                    .push("other instances in the same store");
            }
            if stored.paths.is_some() {
                report.not_verified.push(OTHER_MEMBERS);
            }
        }
        Source::Server(server) => {
            if source.known_kind().await? == Some(ServerKind::Kine) {
                bail!(kine::refusal(
                    "the server is kine, which has no hashes and no complete history to verify: \
                     use the tools of its database"
                ));
            }
            let findings = &mut report.findings;
            cluster::compare_members(server, revision, findings).await?;
            let (revision, leased) = replay::check(&source, revision, findings).await?;
            cluster::check_leases(server, leased, findings).await?;
            report.revision = Some(revision);

            let stored = if foundationdb::is_store_of(&server.connect().await?).await {
                "the records in FoundationDB: use --store fdb"
            } else {
                "the files on the members' disks: stop a member and use --data-dir"
            };
            report.not_verified.push(stored);
            return Ok(());
        }
        Source::ServiceSnapshot(saved) => {
            let saved = saved.clone();
            let task = move || check_partitions(&saved);
            report.findings = crate::runtime::task::spawn_blocking(task).await?;

            if let Location::ServiceSnapshot(directory) = location
                && let file = directory.join(MASTER_SNAPSHOT)
                && file.exists()
            {
                let (master, _) = Box::pin(run_one(&Location::Snapshot(file), args)).await?;
                report
                    .findings
                    .add_those_of(MASTER_SNAPSHOT, master.findings);
            }
        }
        Source::Groups(_) => bail!(UsageError::new("check each group by itself")),
        Source::Dump(_) => bail!(UsageError::new("a dump has no checksums to verify")),
    }

    // Stored data has been checked completely above. `--rev` also asks for the keys at that
    // revision to be compared with the history, which is done only if the data is intact.
    if revision.is_some() && report.findings.problem_count == 0 {
        let (revision, _) = replay::check(&source, revision, &mut report.findings).await?;
        report.revision = Some(revision);
    }
    Ok(())
}

/// Verifies each file in the snapshot of a sharded service. This blocks.
fn check_partitions(saved: &SavedKeys) -> Findings {
    let mut findings = Findings::default();
    let partitions = saved.partitions(b"", None);
    let bar = progress::counted("checking", "partitions");
    bar.set_length(partitions.size_hint().0 as u64);
    for partition in partitions {
        match partition {
            Ok(partition) => {
                findings.count("partitions", 1);
                findings.count("keys", partition.count() as usize);
            }
            Err(error) => findings.add(Kind::Checksum, error.to_string()),
        }
        bar.inc(1);
    }
    bar.finish_and_clear();
    findings
}

async fn check_store(stored: &Stored, findings: &mut Findings) -> Result<i64> {
    if let Store::Local(local) = &stored.reader.store {
        let bar = progress::sized("verifying the files");
        bar.set_length(stored.bytes);
        let local = local.clone();
        let shown = bar.clone();
        let verify = move || local.verify_files(&|bytes| shown.inc(bytes));
        let verified = crate::runtime::task::spawn_blocking(verify).await?;
        bar.finish_and_clear();
        for error in verified.map_err(|error| stored.explain(Error::from(error).into()))? {
            findings.add(Kind::Checksum, error.to_string());
        }
    }

    let bar = progress::sized("checking");
    // The total is only an estimate, and counts compressed bytes. So it grows if it is exceeded.
    let advance = |bytes: u64| {
        let done = bar.position() + bytes;
        progress::advance(&bar, done, stored.bytes.max(done));
    };
    let checked = async {
        let revision = check::instance::check(&stored.reader, findings, &advance).await?;
        for (name, prefix) in &stored.others {
            let mut found = Findings::default();
            let checked = check_other(&stored.reader.store, prefix, &mut found, &advance).await;
            findings.add_those_of(&some_of(&[name]), found);
            checked?;
        }
        Ok::<_, Error>(revision)
    };
    let checked = checked.await;
    bar.finish_and_clear();

    // The check has read a copy of the directory, but the messages must name the original.
    if let Some((copy, original)) = &stored.paths {
        for problem in &mut findings.problems {
            problem.message = problem.message.replace(copy, original);
        }
    }
    checked.map_err(|error| stored.explain(error.into()))
}

/// Checks a further instance of a store. One that no server has opened yet, or that waits for a
/// restore, has no data to verify.
async fn check_other(
    store: &Store,
    prefix: &Bytes,
    findings: &mut Findings,
    advance: &dyn Fn(u64),
) -> Result<(), Error> {
    if !KeyspaceReader::has_data(store, prefix).await? {
        findings.notes.push("it has no data yet".to_owned());
        return Ok(());
    }
    let reader = KeyspaceReader::open(store.clone(), prefix.clone()).await?;
    check::instance::check(&reader, findings, advance).await?;
    Ok(())
}

fn draw(report: &Report) -> String {
    let findings = &report.findings;
    let problems = findings
        .problems
        .iter()
        .map(|problem| (problem.kind, &problem.message));
    let notes = findings.notes.iter().map(|note| ("note", note));
    let mut text = String::new();
    for (kind, message) in problems.chain(notes) {
        // The keys in a message are escaped already, so their backslashes must not be escaped
        // again.
        let parts = message
            .split('\\')
            .map(|part| printable(part.as_bytes(), MESSAGE_CHARS_MAX));
        text += &format!("{kind:8}  {}\n", Vec::from_iter(parts).join("\\"));
    }

    let counts = findings.checked.iter();
    let counts = counts.map(|(what, count)| format!("{count} {}", what.replace('_', " ")));
    let counts = Vec::from_iter(counts).join(", ");
    match report.revision {
        Some(revision) => text += &format!("checked {counts} at revision {revision}\n"),
        None if counts.is_empty() => {}
        None => text += &format!("checked {counts}\n"),
    }
    for what in &report.not_verified {
        text += &format!("not verified: {what}\n");
    }

    match findings.problem_count {
        0 => text + "no problems found",
        1 => text + "1 problem found",
        count => text + &format!("{count} problems found"),
    }
}
