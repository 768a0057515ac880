//! `kvtool backup`: continuous backup, with a restore to any moment.

mod groups;
mod maintain;
mod restore;
mod run;

use crate::cli::commands::scope::ScopeArgs;
use crate::cli::interruptible;
use crate::copy::backup::{Archive, CredentialArgs};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::tenants::{MANIFEST, Manifest};
use crate::error::UsageError;
use anyhow::Result;
use clap::{Args, Subcommand, ValueHint};

/// Back up continuously, and restore any time or revision
///
/// The source can be etcd, kine or kvtool. The commands dump, diff, inspect-keyspace and check read
/// an archive with --backup.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup run s3://backups/prod --recipients-file backup.pub --keep 7d
  kvtool backup list s3://backups/prod
  kvtool backup restore s3://backups/prod restored.db --to-time 14:03 --identity backup.key
  kvtool dump --backup /mnt/backup --at '10m ago' --namespace shop | kvtool load")]
pub struct BackupArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Run(Box<run::RunArgs>),
    Restore(restore::RestoreArgs),
    List(maintain::ListArgs),
    Verify(maintain::VerifyArgs),
    Prune(maintain::PruneArgs),
}

#[derive(Debug, Args)]
struct ArchiveArgs {
    /// The archive: a directory, or an s3://, gs:// or az:// URL
    ///
    /// A URL names a bucket and a path in it. S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY,
    /// a credentials file or a web identity, and AWS_REGION or AWS_ENDPOINT_URL. GCS needs
    /// GOOGLE_APPLICATION_CREDENTIALS. Azure needs
    /// AZURE_STORAGE_ACCOUNT_NAME and AZURE_STORAGE_ACCOUNT_KEY.
    #[arg(id = "archive", value_name = "URL", value_hint = ValueHint::DirPath)]
    url: String,
    #[command(flatten)]
    credentials: CredentialArgs,
}

// `backup run` has this flag among its connection flags.
#[derive(Debug, Args)]
struct TenantArgs {
    /// Use the archive of this instance
    #[arg(long, value_name = "NAME")]
    tenant: Option<String>,
}

impl ArchiveArgs {
    /// Opens the archive, and returns the scope that `flags` ask for, or else the archive's own.
    async fn open(&self, tenant: &TenantArgs, flags: ScopeArgs) -> Result<(Archive, Scope)> {
        let archive = Archive::open(&self.url, self.credentials)?;
        let archive = archive.of_tenant(tenant.tenant.as_deref());
        let scope = match flags.requested() {
            Some(scope) => scope,
            None => archive.scope().await?,
        };
        Ok((archive, scope))
    }
}

/// Reads the record of the tenants, which the archive must have.
async fn manifest_of(root: &Archive) -> Result<Manifest> {
    let missing = format!("the archive has no {MANIFEST}, so it is not one of all tenants");
    Ok(root.manifest().await?.ok_or(UsageError::new(missing))?)
}

/// Fails if the user has named a `timeline` for several archives, each of which numbers its own.
fn refuse_timeline(scope: &Scope, timeline: Option<u64>) -> Result<(), UsageError> {
    let fix = match (scope, timeline) {
        (Scope::Tenants, Some(_)) => "each tenant has its own timelines: choose one with --tenant",
        (Scope::Service, Some(_)) => {
            "each group has its own timelines: add /groups/NAME to the URL for one group"
        }
        _ => return Ok(()),
    };
    Err(UsageError::new(fix))
}

pub(crate) async fn run(args: BackupArgs) -> Result<()> {
    match args.action {
        Action::Run(args) => run::run(*args).await,
        Action::Restore(args) => interruptible(restore::run(args)).await,
        Action::List(args) => interruptible(maintain::list(args)).await,
        Action::Verify(args) => interruptible(maintain::verify(args)).await,
        Action::Prune(args) => interruptible(maintain::prune(args)).await,
    }
}
