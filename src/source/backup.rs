//! Reads a backup archive, by restoring one of its states to a temporary snapshot.

use super::snapshot::Snapshot;
use crate::copy::backup::restore::restore;
use crate::copy::backup::{Archive, CredentialArgs, IdentityArgs, Target};
use crate::copy::upstream::snapshot::database;
use crate::files::input::TemporaryFile;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::output::progress;
use anyhow::Result;
use clap::{Args, ValueHint};
use std::path::Path;

#[derive(Debug, Clone, Args)]
pub(super) struct BackupArgs {
    /// Read an archive of `kvtool backup`
    ///
    /// The selected state is restored to an unnamed file in TMPDIR.
    #[arg(long, value_name = "URL", value_hint = ValueHint::DirPath, conflicts_with_all = ["snapshot", "data_dir", "store"])]
    pub(super) backup: Option<String>,
    /// Use only this timeline of the archive
    #[arg(long, value_name = "NUMBER")]
    timeline: Option<u64>,
    #[command(flatten)]
    identities: IdentityArgs,
    #[command(flatten)]
    credentials: CredentialArgs,
}

/// One state in an archive.
pub(crate) struct Archived {
    pub(super) url: String,
    pub(super) target: Target,
    tenant: Option<String>,
    args: BackupArgs,
}

impl Archived {
    pub(super) fn new(url: &str, tenant: Option<String>, args: &BackupArgs) -> Box<Self> {
        Box::new(Self {
            url: url.to_owned(),
            target: Target::default(),
            tenant,
            args: args.clone(),
        })
    }

    pub(super) async fn open(&self) -> Result<Snapshot> {
        let Self {
            url,
            target,
            tenant,
            args,
        } = self;
        let archive = Archive::open(url, args.credentials)?.of_tenant(tenant.as_deref());
        archive.refuse_part(*target).await?;
        let identities = args.identities.load()?;

        let file = TemporaryFile::new(Path::new(""))?.file;
        let restored = restore(
            archive,
            identities,
            args.timeline,
            *target,
            file.try_clone()?,
        )
        .await?;
        progress::note(format_args!("reading {restored}"));

        let reader = SnapshotReader::new(database(&file)?.0)?;
        Ok(Snapshot::new(Path::new(url), reader, file))
    }
}
