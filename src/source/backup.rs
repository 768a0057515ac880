//! Reads a backup archive, by restoring one of its states to a temporary snapshot. The URL of a
//! snapshot in an object store looks the same, so that is read here too.

use super::HashCheck;
use super::snapshot::{Snapshot, unreadable};
use crate::copy::backup::restore::restore;
use crate::copy::backup::{Archive, CredentialArgs, IdentityArgs, Object, Target};
use crate::copy::upstream::snapshot::database;
use crate::error::UsageError;
use crate::files::input::{Input, TemporaryFile};
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::output::progress;
use anyhow::{Context, Result, ensure};
use clap::{Args, ValueHint};
use std::os::fd::AsRawFd;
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

    pub(super) async fn open(&self, hash: HashCheck) -> Result<Snapshot> {
        let restored = self.restore().await;
        if restored
            .as_ref()
            .is_err_and(anyhow::Error::is::<UsageError>)
            && let Ok(object) = Object::open(&self.url, self.args.credentials)
            && object.exists().await.unwrap_or(false)
        {
            return self.download(&object, hash).await;
        }
        restored
    }

    async fn download(&self, object: &Object, hash: HashCheck) -> Result<Snapshot> {
        let url = self.url.clone();
        ensure!(
            self.args.backup.as_ref() != Some(&url) && !matches!(self.target, Target::Time(_)),
            UsageError::new(format!(
                "{url} is a snapshot, and not an archive: give it as --snapshot, without a time"
            ))
        );

        let copy = object.download().await;
        let copy = copy.with_context(|| format!("cannot download {url}"))?;
        let open = move || {
            let input = Input::open(Path::new(&format!("/dev/fd/{}", copy.as_raw_fd())));
            let input = input
                .map_err(unreadable)
                .with_context(|| format!("cannot read {url}"))?;
            Snapshot::open(input, Path::new(&url), hash)
        };
        crate::runtime::task::spawn_blocking(open).await?
    }

    async fn restore(&self) -> Result<Snapshot> {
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
        let mut snapshot = Snapshot::new(Path::new(url), reader, file);
        snapshot.is_from_archive = true;
        Ok(snapshot)
    }
}
