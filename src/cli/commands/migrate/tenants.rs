//! Copies all instances of a server with tenants, each under its own name, with its limits and its CA.
//!
//! A server can have thousands of tenants, so `--follow` does not keep a watch for each. It copies
//! their changes in *rounds*, one tenant after another. The last round is an ordinary run.

use super::follow::CutOver;
use super::{MigrateArgs, Part, Report, Run, connect, draw, plan, unless_interrupted};
use crate::cli::commands::all_tenants;
use crate::cli::commands::restore_target::{NewDirectory, Target};
use crate::cli::interruptible;
use crate::client::Dialer;
use crate::copy::upstream::SourceError;
use crate::copy::upstream::tenants::{Manifest, some_of};
use crate::error::{Error, Interrupted, UsageError};
use crate::mvcc::snapshot::{Mirror, has_copy_or_reserve};
use crate::output::progress;
use crate::store::Store;
use anyhow::{Context, Result, ensure};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// The pause between two rounds.
const ROUND_PAUSE: Duration = Duration::from_secs(1);

/// How far the rounds have copied each tenant.
type Positions = BTreeMap<String, Position>;

#[derive(Clone, Copy, PartialEq, Eq)]
struct Position {
    cluster: u64,
    revision: i64,
}

/// The tenants of one round, and the store that is ready for their copies.
struct Round {
    manifest: Manifest,
    /// The store stays open, because the time to open it grows with the number of tenants.
    target: Target,
    /// A new directory is finished only after the last tenant.
    new_directory: Option<NewDirectory>,
}

/// Shows the plan of each tenant. Their copies must fit in the target together.
pub(super) async fn dry_run(args: &MigrateArgs, dialer: &Dialer) -> Result<()> {
    let (backend, _) = args.target.clone().backend()?;
    let manifest = all_tenants::list(&args.client).await?;
    check_instance_flag(args, &manifest)?;

    let mut planned_bytes = 0;
    let plan_one = async |name: &str| {
        let dialer = dialer.for_tenant(Some(name));
        let target = (backend.clone(), name.to_owned());
        let plan = plan::make(args, &dialer, target, planned_bytes).await?;
        planned_bytes += plan.copy_bytes;
        Ok((plan, Ok(())))
    };
    let plan_all = all_tenants::each(&manifest, &args.output, plan::draw, plan_one);
    interruptible(plan_all).await
}

/// Copies all tenants, including those that are created before the cut-over.
pub(super) async fn copy_all(run: &mut Run<'_>) -> Result<()> {
    let args = run.args;
    let mut positions = Positions::new();
    if let Some(cut_over) = run.cut_over {
        follow(run, cut_over, &mut positions).await?;
    }

    let round = Round::begin(args, &mut positions).await?;
    let names = Vec::from_iter(round.manifest.tenants.keys().cloned());
    let copy_one = async |name: &str| {
        let report = round.copy(run, name, Part::LastRound).await?;
        let outcome = report.check(args);
        Ok((report, outcome))
    };
    let copied = all_tenants::each(&round.manifest, &args.output, draw, copy_one).await;
    round.finish(copied).await?;

    let listed = all_tenants::list(&args.client).await?.tenants.into_keys();
    let new = Vec::from_iter(listed.filter(|name| names.binary_search(name).is_err()));
    ensure!(
        new.is_empty(),
        "the tenants {} were created during the copy: run the command again",
        some_of(&new)
    );
    Ok(())
}

/// Repeats rounds until the cut-over, also while the source is unavailable.
async fn follow(run: &mut Run<'_>, cut_over: &CutOver, positions: &mut Positions) -> Result<()> {
    // The first round takes the snapshots. A signal during it interrupts the command.
    copy_round(run, positions).await?;
    let _following = cut_over.begin_following("the server and all its tenants");

    let mut last_write_at = Instant::now();
    // The previous failure, which is not reported again.
    let mut reported = String::new();
    while !cut_over.is_signalled() {
        let pause = async {
            sleep(ROUND_PAUSE).await;
            Ok(())
        };
        unless_interrupted(&mut run.interruption, pause).await?;

        let began_at = Instant::now();
        let before = positions.clone();
        match copy_round(run, positions).await.map_err(SourceError::from) {
            Ok(()) if *positions != before => last_write_at = Instant::now(),
            Ok(()) if cut_over.is_quiet(began_at - last_write_at) => break,
            Ok(()) => {}
            Err(error) if error.is_transient() => {
                let message = error.message();
                if message != reported {
                    progress::note(format_args!("{message}; trying again"));
                    reported = message;
                }
            }
            Err(SourceError::Other(error)) => return Err(error),
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// Copies the new changes of each tenant.
async fn copy_round(run: &mut Run<'_>, positions: &mut Positions) -> Result<()> {
    let round = Round::begin(run.args, positions).await?;
    let copy_each = async {
        for name in round.manifest.tenants.keys() {
            let copying = Box::pin(round.copy(run, name, Part::EarlyRound));
            match progress::about(name, copying).await {
                Ok(Report {
                    cluster, revision, ..
                }) => _ = positions.insert(name.clone(), Position { cluster, revision }),
                Err(error) if error.is::<Interrupted>() => return Err(error),
                // The tenant may have been deleted since the round began.
                Err(_) if !has_tenant(run.args, name).await? => {}
                Err(error) => {
                    return Err(error.context(format!("cannot copy {}", some_of(&[name]))));
                }
            }
        }
        Ok(())
    };
    let copied = copy_each.await;
    round.finish(copied).await
}

async fn has_tenant(args: &MigrateArgs, name: &str) -> Result<bool> {
    let manifest = all_tenants::list(&args.client).await?;
    Ok(manifest.tenants.contains_key(name))
}

/// Fails if `--instance` asks for a name that the copy of the server's own instance would not get.
fn check_instance_flag(args: &MigrateArgs, manifest: &Manifest) -> Result<()> {
    let Some(name) = args.target.chosen_instance() else {
        return Ok(());
    };
    ensure!(
        manifest.tenants.get(name).is_some_and(|found| found.is_own),
        UsageError::new(
            "the source has tenants, and each keeps its name: omit --instance, or choose one \
             keyspace with --tenant or --own-keyspace"
        )
    );
    Ok(())
}

impl Round {
    async fn begin(args: &MigrateArgs, positions: &mut Positions) -> Result<Self> {
        let (mut backend, instance) = args.target.clone().backend()?;
        let manifest = all_tenants::list(&args.client).await?;
        check_instance_flag(args, &manifest)?;

        let new_directory = NewDirectory::begin(&mut backend)?;
        let target = Target::open(backend, instance).await?;
        if let Err(error) = prepare(&target.store, &manifest, positions).await {
            // This error is more useful than one of closing the store.
            let _ = target.store.close().await;
            return Err(error.into());
        }

        Ok(Self {
            manifest,
            target,
            new_directory,
        })
    }

    async fn copy(&self, run: &mut Run<'_>, name: &str, part: Part) -> Result<Report> {
        let dialer = run.dialer.for_tenant(Some(name));
        let source = connect(&dialer).await?;
        let target = self.target.for_instance(name);
        let settings = Some(self.manifest.tenants[name].settings().into());
        let (copied, is_restored) = run.copy_into(source, &target, part, None, settings).await;
        if !is_restored {
            target.remove_partial_copy().await;
        }
        copied
    }

    async fn finish(self, copied: Result<()>) -> Result<()> {
        let closed = self.target.store.close().await.map_err(Error::from);
        let closed = closed.context("cannot close the store");
        drop(self.target);

        let is_interrupted = matches!(&copied, Err(error) if error.is::<Interrupted>());
        match self.new_directory {
            // A tenant that has failed must not make the copies of the others unusable.
            Some(directory) if closed.is_ok() && !is_interrupted => copied.and(directory.finish()),
            _ => closed.and(copied),
        }
    }
}

/// Gives `store` the instances of `manifest`.
async fn prepare(
    store: &Store,
    manifest: &Manifest,
    positions: &mut Positions,
) -> Result<(), Error> {
    // The copy from an earlier round would bring a deleted tenant back.
    let deleted = positions.extract_if(.., |name, _| !manifest.tenants.contains_key(name));
    for (name, position) in Vec::from_iter(deleted) {
        Mirror::discard(store, &name, position.cluster).await?;
        store.remove_instance(&name).await?;
    }

    // Servers must refuse each new instance until it has a copy. They would otherwise take one whose
    // copy has failed or has not begun for a new one, and serve it empty. An instance that exists may
    // be in use, so it is left alone until its turn.
    for name in manifest.tenants.keys() {
        if store.find_instance(name).await?.is_none() {
            has_copy_or_reserve(store, name).await?;
        }
    }
    Ok(())
}
