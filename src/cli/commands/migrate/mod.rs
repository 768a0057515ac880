//! `kvtool migrate`: copies the keyspace of a running server to another backend.
//!
//! The first run restores a snapshot of the source into the target. The result is called the copy.
//! Every run then applies the source's later changes to the copy, copies what has no revisions, and
//! compares both sides. With `--follow`, the run keeps applying changes until the cut-over, which
//! is the moment at which the operator has stopped the writers and wants the final comparison.
//!
//! - `catch_up` applies the source's changes to the copy, and `follow` does so until the cut-over.
//! - `unversioned` copies leases, users and roles.
//! - `verify` compares both sides, and `plan` is the dry run.
//! - `coverage` refuses a source that is more than one keyspace, unless `tenants` can copy it.

mod catch_up;
mod coverage;
mod follow;
mod plan;
mod tenants;
mod unversioned;
mod verify;

use super::restore_target::{NewDirectory, Target, TargetArgs, inspect};
use super::scope::ScopeArgs;
use super::snapshot::REMOVAL_GRACE;
use crate::cli::{interrupted, interruptible};
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::client::kine::ONLY_SLASH_KEYS;
use crate::client::scan::KeyRange;
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::{Snapshot, SourceError, Upstream};
use crate::error::Error;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::snapshot::tenant_restore::Settings;
use crate::mvcc::snapshot::{
    Bump, Mirror, UNKNOWN_LEASE_SECONDS, copied_revision, has_copy_or_reserve,
};
use crate::mvcc::tenant::owner::{self, CaKey};
use crate::output::{OutputArgs, progress};
use crate::server::settings::Backend;
use crate::server::takeover::check_space_in;
use anyhow::{Context, Result, ensure};
use catch_up::{catch_up, with_remedy};
use clap::Args;
use coverage::require_keyspace;
use follow::{CutOver, follow};
use futures_util::FutureExt;
use futures_util::future::{Fuse, LocalBoxFuture};
use serde::Serialize;
use std::cell::Cell;
use std::time::Duration;
use unversioned::{copy_leases, copy_users};
use verify::Comparison;

/// How often `--anew` starts over in one run.
const RESTARTS_MAX: usize = 3;

/// Copy a running etcd, kine or kvtool to another backend
///
/// The source keeps serving. The copy includes revisions, history, leases, users and roles, but not
/// cluster members. Running the command again copies only the new writes. With an operator's
/// certificate, all tenants are copied. A sharded service needs `kvtool snapshot save` instead.
///
/// To migrate, start it with --follow under normal load. When the lag is small, stop all writers,
/// press Ctrl-C, and start a server on the target. Once a server has opened the target, nothing
/// more can be copied to it. To switch without stopping the writers, see `kvtool promote`.
#[derive(Debug, Args)]
#[command(mut_arg("all_groups", |flag| flag.hide(true)))]
#[command(after_help = "\
Examples:
  kvtool migrate --endpoints http://10.0.0.5:2379 --data-dir /var/lib/kvtool --dry-run
  kvtool migrate --endpoints http://10.0.0.5:2379 --data-dir /var/lib/kvtool --follow
  kvtool migrate --endpoints http://10.0.0.5:2379 --store fdb --instance prod
  kvtool migrate --endpoints unix:///var/lib/rancher/k3s/server/kine.sock \\
      --data-dir /var/lib/kvtool --follow --until-quiet 10s

The first run starts from a snapshot, so the target must not already have an instance of that name.
Later writes are read from the source's history. Without --follow, keep that history until the last
run: kube-apiserver compacts it every five minutes (--etcd-compaction-interval). Each run finishes
by comparing both sides. For FoundationDB, the snapshot is stored temporarily in TMPDIR.

From a source without snapshots, such as kine, the first run copies the live keys with their
revisions. Earlier history, users and roles are not copied.

JSON and YAML fields:
  revision (of the copy), source_revision, changes (copied by this run), leases, compared (false
  if the check was skipped, or if the source has compacted the copy's revision), comparison (hashes,
  keys or null), warnings
  With --dry-run: dry_run, endpoint, method (snapshot, listing or changes), revision (null without
  a copy), source_revision, keys, leases (null if unknown), source_bytes, free_bytes
  With tenants: tenants (each with name, error and the fields above)")]
pub struct MigrateArgs {
    /// Stay caught up until the cut-over, and show the lag
    ///
    /// The source may go on compacting, and may restart. While the command is following, SIGINT or
    /// SIGTERM starts the cut-over: it copies the last changes, compares both sides and exits. The
    /// exit code is 0 only if the source had no further writes. A second signal interrupts it. The
    /// command fails if the source is restored, or fenced by `kvtool promote`.
    ///
    /// The copy serves no clients meanwhile. For a copy that does, run a standby with `kvtool serve
    /// --follow`.
    #[arg(long)]
    follow: bool,
    /// Cut over when the source has had no writes for this long
    #[arg(long, value_name = "DURATION", requires = "follow", value_parser = crate::units::duration::parse)]
    until_quiet: Option<Duration>,
    /// Check both sides and show what would be copied
    #[arg(long)]
    dry_run: bool,
    /// Do not compare both sides after copying
    ///
    /// Hashing reads all data on both sides, and etcd accepts no writes during that time. If the
    /// source has no comparable hash, all keys are compared instead.
    #[arg(long)]
    skip_hash_check: bool,
    /// Start over if the needed history was compacted
    ///
    /// Replaces an earlier run's copy with a new snapshot if the source has compacted revisions
    /// that the copy lacks.
    #[arg(long)]
    anew: bool,
    /// Succeed although the source cannot give all its data
    ///
    /// Otherwise the command fails after copying if the source has a CORRUPT alarm or a fence, cannot
    /// list its leases, or has users but offers no snapshots.
    #[arg(long)]
    allow_incomplete: bool,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    client: ClientArgs,
}

#[derive(Debug, Default, Serialize)]
struct Report {
    revision: i64,
    source_revision: i64,
    changes: usize,
    leases: usize,
    compared: bool,
    comparison: Option<Comparison>,
    warnings: Vec<String>,
    /// Whether the warnings name data that the source could not give.
    #[serde(skip)]
    is_incomplete: bool,
    /// The cluster ID of the source.
    #[serde(skip)]
    cluster: u64,
}

impl Report {
    /// Fails if the copy lacks something that the operator expects it to have.
    fn check(&self, args: &MigrateArgs) -> Result<()> {
        ensure!(
            !args.follow || self.source_revision <= self.revision,
            "the cut-over is incomplete: stop all writers and run the command again"
        );
        ensure!(
            !self.is_incomplete || args.allow_incomplete,
            "the copy may lack data, as the warnings explain: to accept it, run the command again \
             with --allow-incomplete"
        );
        Ok(())
    }
}

/// The part that the copy of one keyspace has in the command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Part {
    /// The keyspace must be all that the source's address stands for, until the end.
    Whole,
    /// The operator has asked for this keyspace alone.
    OwnKeyspace,
    /// A tenant before the cut-over, of which only the changes are needed.
    EarlyRound,
    /// A tenant at the end of the command.
    LastRound,
}

/// What the copies of one command share.
struct Run<'a> {
    args: &'a MigrateArgs,
    dialer: &'a Dialer,
    /// The end of `--follow`, if that flag is set.
    cut_over: Option<&'a CutOver>,
    interruption: Fuse<LocalBoxFuture<'a, Result<!>>>,
}

/// The copying of one keyspace.
struct Migration<'a> {
    source: Upstream<'a>,
    target: &'a Target,
    /// The CAs that the keyspace belongs to, if it is one of the source's tenants.
    owner: &'a [CaKey],
    part: Part,
    /// The end of `--follow`, if this keyspace is followed by itself.
    cut_over: Option<&'a CutOver>,
    compare: bool,
    anew: bool,
}

pub(crate) async fn run(args: MigrateArgs) -> Result<()> {
    let requested = args.scope.requested();
    let dialer = Dialer::new(&args.client)?;
    let target = args.target.clone().backend()?;
    let (scope, part) = match requested {
        Some(scope) => (scope, Part::OwnKeyspace),
        None => {
            let mut source = Upstream::connect(&dialer).await?;
            (source.scope().await?, Part::Whole)
        }
    };

    if scope == Scope::Tenants && args.dry_run {
        return tenants::dry_run(&args, &dialer).await;
    }
    let cut_over = args.follow.then(|| CutOver::new(args.until_quiet));
    let mut run = Run::new(&args, &dialer, cut_over.as_ref());
    if scope == Scope::Tenants {
        return tenants::copy_all(&mut run).await;
    }

    require_keyspace(&scope)?;
    if args.dry_run {
        let plan = interruptible(plan::make(&args, &dialer, target, 0)).await?;
        return args.output.print(&plan, plan::draw);
    }

    let instance = target.1.clone();
    match Box::pin(run.copy(target, part)).await {
        Err(error)
            if matches!(
                error.downcast_ref::<SourceError>(),
                Some(SourceError::HasTenants)
            ) =>
        {
            check_has_own_name(&dialer, &instance).await?;
            progress::note("the source now has tenants, which are copied too");
            tenants::copy_all(&mut run).await
        }
        copied => {
            let report = copied?;
            args.output.print(&report, draw)?;
            report.check(&args)
        }
    }
}

/// Fails unless the copy `instance` has the name of the source's own instance, under which a copy of
/// all tenants continues it. Under another name, it would stay behind as an outdated keyspace.
async fn check_has_own_name(dialer: &Dialer, instance: &str) -> Result<()> {
    let selection = dialer.connect().await?.selection().await?;
    ensure!(
        selection.is_some_and(|own| own.instance == instance),
        "the source now has tenants, and a copy of them keeps the name of each instance, but this \
         copy has another name: start again with a new target, or add --own-keyspace"
    );
    Ok(())
}

async fn connect(dialer: &Dialer) -> Result<Upstream<'_>> {
    let mut source = Upstream::connect(dialer).await?;
    source.check_no_v2_keys().await?;
    Ok(source)
}

impl<'a> Run<'a> {
    fn new(args: &'a MigrateArgs, dialer: &'a Dialer, cut_over: Option<&'a CutOver>) -> Self {
        let interruption = async move {
            // With `--follow`, the first signal may request the cut-over. Only the next one
            // interrupts.
            if let Some(cut_over) = cut_over {
                cut_over.listen().await?;
            }
            interrupted::<!>(REMOVAL_GRACE).await
        };
        Self {
            args,
            dialer,
            cut_over,
            interruption: interruption.boxed_local().fuse(),
        }
    }

    /// Copies one keyspace, for which it opens and closes the store.
    async fn copy(&mut self, (backend, instance): (Backend, String), part: Part) -> Result<Report> {
        let mut source = connect(self.dialer).await?;
        if let Some(store) = inspect(&backend).await? {
            copied_revision(&store, &instance, source.cluster).await?;
        }

        let interruption = &mut self.interruption;
        let filling = fill_new_directory(&mut source, backend.clone(), &instance, interruption);
        let filled = filling.await.map_err(with_remedy)?;

        let target = Target::open(backend, instance).await?;
        let (copied, is_restored) = self.copy_into(source, &target, part, filled, None).await;
        let closed = target.close(is_restored).await;
        let report = copied?;
        closed.map(|()| report)
    }

    /// Copies a keyspace into an open store, and also returns whether the target has its snapshot.
    /// `filled` is the number of changes in that snapshot, if the caller has just restored it.
    async fn copy_into(
        &mut self,
        source: Upstream<'_>,
        target: &Target,
        part: Part,
        filled: Option<usize>,
        settings: Option<Settings>,
    ) -> (Result<Report>, bool) {
        let cluster = source.cluster;
        let mut migration = Migration {
            source,
            target,
            owner: settings
                .as_ref()
                .map_or(&[][..], |settings| &settings.owner[..]),
            part,
            cut_over: match part {
                Part::Whole | Part::OwnKeyspace => self.cut_over,
                Part::EarlyRound | Part::LastRound => None,
            },
            compare: !self.args.skip_hash_check,
            anew: self.args.anew,
        };

        // Once the snapshot is restored, the copy is kept even if a later step fails, because the
        // next run can continue from it. A signal drops `migrate`, so this flag lives outside of it.
        let is_restored = Cell::new(false);
        let migrate = async {
            let restored = migration
                .restore_unless_copied()
                .await
                .context("nothing was copied")?;
            is_restored.set(true);
            let report = migration.complete(filled.or(restored)).await?;
            if let Some(settings) = &settings {
                settings.save(&target.store, &target.instance).await?;
            }
            anyhow::Ok(report)
        };
        let mut copied = unless_interrupted(&mut self.interruption, migrate).await;

        if is_restored.get()
            && let Err(error) = copied
        {
            copied = Err(clean_up(target, cluster, error).await);
        }
        (copied.map_err(with_remedy), is_restored.get())
    }
}

/// Removes a copy that `error` has left unusable, and returns the error to report.
///
/// A copy that has filled FoundationDB is removed too, because it cannot be continued and makes the
/// other instances reject puts.
async fn clean_up(target: &Target, cluster: u64, error: anyhow::Error) -> anyhow::Error {
    let cause = error.downcast_ref().map(SourceError::root);
    let is_full = matches!(cause, Some(SourceError::Local(Error::NoSpace)));
    if is_full && target.store.is_remote_full() {
        let discarded = Mirror::discard(&target.store, &target.instance, cluster).await;
        if discarded.is_ok() {
            return error.context("FoundationDB is full, so the copy was removed");
        }
    }

    target.remove_partial_copy().await;
    error
}

/// Restores a snapshot of the source if `backend` is a data directory without a store. Returns the
/// number of changes restored.
async fn fill_new_directory(
    source: &mut Upstream<'_>,
    mut backend: Backend,
    instance: &str,
    interruption: impl Future<Output = Result<!>>,
) -> Result<Option<usize>> {
    let Some(directory) = NewDirectory::begin(&mut backend)? else {
        return Ok(None);
    };

    let target = Target::open(backend, instance.to_owned()).await?;
    let fill = async {
        let filled = download_and_restore(source, &target).await;
        filled.context("nothing was copied")
    };
    let filled = unless_interrupted(interruption, fill).await;

    // The store is closed in any case, but an error of the restore is reported first.
    let closed = target.close(filled.is_ok()).await;
    let changes = filled?;
    closed?;

    directory.finish()?;
    Ok(Some(changes))
}

async fn unless_interrupted<T>(
    interruption: impl Future<Output = Result<!>>,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    tokio::select! {
        biased;
        result = interruption => result.map(|never| never),
        result = work => result,
    }
}

async fn download_and_restore(source: &mut Upstream<'_>, target: &Target) -> Result<usize> {
    let snapshot = source.snapshot(&target.temp_dir).await?;
    restore(target, snapshot).await
}

/// Restores a snapshot and returns the number of changes in it.
async fn restore(target: &Target, (database, bytes): Snapshot) -> Result<usize> {
    if let Some(path) = &target.directory {
        check_space_in(path, &database, bytes).await?;
    }
    let restored = target.restore(database, Bump::default()).await?;
    target.mark_restored()?;
    Ok(restored.changes)
}

impl Migration<'_> {
    /// Restores a snapshot of the source unless a copy already exists. Returns the number of
    /// changes restored.
    async fn restore_unless_copied(&mut self) -> Result<Option<usize>> {
        if self.has_copy_or_reserve().await? {
            return Ok(None);
        }
        let changes = download_and_restore(&mut self.source, self.target).await?;
        Ok(Some(changes))
    }

    /// Like [`has_copy_or_reserve`]. A reserved instance gets its owner at once, because a server can
    /// open the copy as soon as it is restored, even if a later step fails.
    async fn has_copy_or_reserve(&self) -> Result<bool> {
        let target = self.target;
        if has_copy_or_reserve(&target.store, &target.instance).await? {
            return Ok(true);
        }
        owner::save(&target.store, &layout_of(target).await?, self.owner).await?;
        Ok(false)
    }

    /// Copies the changes since the snapshot or the previous run, starting over if `--anew` allows.
    async fn complete(&mut self, mut restored: Option<usize>) -> Result<Report> {
        for _ in 0..RESTARTS_MAX {
            match self.copy_changes(restored).await {
                Err(SourceError::HistoryGone(_)) if self.anew => {
                    if self.cut_over.is_some() {
                        progress::note("the needed history was compacted; starting over");
                    }
                    restored = Some(self.start_over().await?);
                }
                copied => return Ok(copied?),
            }
        }
        Ok(self.copy_changes(restored).await?)
    }

    /// Replaces a copy that no server has opened with a new snapshot.
    ///
    /// The old copy is deleted only after the download has succeeded, and only if `Mirror::open`
    /// accepts it as a copy of this source.
    async fn start_over(&mut self) -> Result<usize> {
        let snapshot = self.source.snapshot(&self.target.temp_dir).await?;

        let store = &self.target.store;
        let layout = layout_of(self.target).await?;
        let mut former = Mirror::open(store, &layout, self.source.cluster).await?;
        former.abandon().await?;
        // This call discards the abandoned copy, which is now incomplete.
        self.has_copy_or_reserve().await?;

        restore(self.target, snapshot).await
    }

    /// Brings the copy up to date, and with `--follow` keeps it so until the cut-over. `restored`
    /// is the number of changes in the snapshot that this run has restored, if it has restored one.
    async fn copy_changes(&mut self, restored: Option<usize>) -> Result<Report, SourceError> {
        let target = self.target;
        let layout = layout_of(target).await?;
        let mut mirror = Mirror::open(&target.store, &layout, self.source.cluster).await?;

        if self.part == Part::EarlyRound {
            catch_up(&mut self.source, target, &mut mirror).await?;
            self.source.check_health(mirror.revision()).await?;
            return Ok(Report {
                revision: mirror.revision(),
                cluster: self.source.cluster,
                ..Report::default()
            });
        }

        if restored.is_none() && mirror.auth().enabled {
            // A source that was restored since the last run can have other users at the same auth
            // revision, so they are copied again.
            self.source
                .check_continues(mirror.revision(), mirror.auth())
                .await?;
            copy_users(&mut self.source, target, &mut mirror, true).await?;
        }

        let Some(cut_over) = self.cut_over else {
            return self.finish(&mut mirror, restored).await;
        };
        loop {
            follow(&mut self.source, target, &mut mirror, cut_over, self.part).await?;
            let report = self.finish(&mut mirror, restored).await?;
            // If `kvtool promote` has fenced the source, it has no new writes because they go to
            // the promoted standby. The copy would look complete and lack them, so this fails.
            self.source.check_health(report.revision).await?;
            // After a signal, the run ends in any case, and `Report::check` reports any writes that are
            // missing. With `--until-quiet`, a write during the last steps shows that the writers
            // have not stopped, so following resumes.
            if cut_over.is_signalled() || report.source_revision == report.revision {
                return Ok(report);
            }
        }
    }

    /// Copies everything that the copy lacks, and compares both sides.
    async fn finish(
        &mut self,
        mirror: &mut Mirror<'_>,
        restored: Option<usize>,
    ) -> Result<Report, SourceError> {
        let source = &mut self.source;
        let target = self.target;
        catch_up(source, target, mirror).await?;

        // etcd before 3.5 cannot report whether its users or roles have changed. They are then
        // copied again, unless this run has just taken them from a snapshot and has not followed
        // the source since.
        let is_fresh = restored.is_some() && self.cut_over.is_none();
        let may_be_stale = !is_fresh && source.auth_state().await?.is_none();
        let has_users = copy_users(source, target, mirror, may_be_stale).await?;
        let leases = copy_leases(source, mirror).await?;

        // A lease may have expired since the first catch-up. The copy then has its keys without the
        // lease, so their deletions must be copied too.
        catch_up(source, target, mirror).await?;
        let comparison = if self.compare {
            verify::compare(source, mirror).await?
        } else {
            None
        };

        source.check_no_v2_keys().await?;
        if self.part == Part::Whole {
            require_keyspace(&source.scope().await?)?;
        }

        let mut warnings = Vec::new();
        if !has_users {
            let text = "users and roles were not copied, because the source offers no snapshots: \
                        create them again and enable authentication";
            warnings.push(text.to_owned());
        }
        if leases.are_guessed {
            warnings.push(format!(
                "the source cannot list its leases, so each has a TTL of {UNKNOWN_LEASE_SECONDS} s"
            ));
        }
        if leases.is_corrupt {
            let text = "the source has a CORRUPT alarm, which was not copied: either the member's \
                        data may be corrupt, or a promoted standby has later writes";
            warnings.push(text.to_owned());
        }
        let is_incomplete = !warnings.is_empty();
        if source.range == KeyRange::prefix(b"/") {
            warnings.push(ONLY_SLASH_KEYS.to_owned());
        }

        Ok(Report {
            revision: mirror.revision(),
            source_revision: source.revision().await?,
            changes: restored.unwrap_or_default() + mirror.changes(),
            leases: leases.count,
            compared: comparison.is_some(),
            comparison,
            warnings,
            is_incomplete,
            cluster: source.cluster,
        })
    }
}

async fn layout_of(target: &Target) -> Result<Layout> {
    let prefix = target.store.instance_prefix(&target.instance).await;
    Ok(Layout::new(prefix.map_err(Error::from)?))
}

fn draw(report: &Report) -> String {
    let Report {
        revision,
        source_revision,
        changes,
        leases,
        ..
    } = report;
    let compared = match report.comparison {
        Some(Comparison::Hashes) => ", and the hashes match",
        Some(Comparison::Keys) => ", and all keys match",
        None => "; hashes were not compared",
    };

    let mut text = format!(
        "copied {changes} changes and {leases} leases, up to revision {revision}{compared}"
    );
    if source_revision > revision {
        text += &format!(
            "\n{} revisions were written during the copy: run the command again to copy them",
            source_revision - revision
        );
    }
    for warning in &report.warnings {
        text += &format!("\nwarning: {warning}");
    }
    text
}
