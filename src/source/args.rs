//! The flags and operands that name a source.

#[cfg(feature = "backup")]
use super::backup::{Archived, BackupArgs};
use super::dump::Format;
use super::login::LoginArgs;
use super::operand::{Operand, Point};
use crate::client::endpoint::ClientArgs;
#[cfg(feature = "backup")]
use crate::copy::backup::{Archive, Target};
use crate::copy::upstream::tenants::{MANIFEST, snapshot_of};
use crate::error::UsageError;
use crate::files::input::{self, STDIN};
use crate::output::encoding::shell_bytes;
use crate::output::progress;
use crate::server::settings::{Backend, FdbArgs};
use crate::shard::snapshot::SavedKeys;
use crate::store::local::{ETCD_DATABASE, FORMAT, TAKEOVER_DIR};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, FromArgMatches, ValueHint};
use std::ffi::OsStr;
use std::fmt;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

const TENANT_OF_STORE: &str =
    "--tenant applies to a server or an archive: in a store, use --instance";

/// Where a source is.
pub(crate) enum Location {
    Server(Box<ClientArgs>),
    /// A snapshot, or etcd's database.
    Snapshot(PathBuf),
    /// The database in etcd's data directory, which stands for the writes in the WAL too.
    EtcdDirectory(PathBuf),
    /// The snapshot of a sharded service, or of one of its partitions.
    ServiceSnapshot(PathBuf),
    /// The directory with the snapshots of all tenants.
    TenantSnapshots(PathBuf),
    /// A snapshot or a dump.
    File {
        path: PathBuf,
        format: Option<Format>,
        /// The instance to read from a dump of all tenants.
        tenant: Option<String>,
    },
    /// A store, and the name of the instance if one was given.
    Store(Backend, Option<String>),
    #[cfg(feature = "backup")]
    Backup(Box<Archived>),
}

impl Location {
    /// Returns whether the source is an archive, of which each state must be opened separately.
    pub(crate) fn is_archive(&self) -> bool {
        #[cfg(feature = "backup")]
        if let Self::Backup(_) = self {
            return true;
        }
        false
    }

    /// Selects the state of an archive by its revision. Other sources take one with each read.
    pub(crate) fn at_revision(self, revision: Option<i64>) -> Self {
        match (self, revision) {
            #[cfg(feature = "backup")]
            (Self::Backup(mut archived), Some(revision)) => {
                archived.target = Target::Revision(revision);
                Self::Backup(archived)
            }
            (location, _) => location,
        }
    }

    /// Like [`at_revision`](Self::at_revision), but also for a time, which only an archive has.
    fn at(self, point: Option<&Point>) -> Result<Self, UsageError> {
        let Some(Point::Time(time)) = point else {
            return Ok(self.at_revision(point.and_then(Point::revision)));
        };

        #[cfg(feature = "backup")]
        if let Self::Backup(mut archived) = self {
            let invalid = |cause| UsageError::new(format!("{time:?} is invalid: {cause}"));
            archived.target = time.parse().map_err(invalid)?;
            return Ok(Self::Backup(archived));
        }
        Err(UsageError::new(format!(
            "{time:?} is not a revision, and only a backup archive has times"
        )))
    }
}

/// The source of a command that has no other argument. Flatten this struct last.
#[derive(Debug, Args)]
pub(crate) struct OperandArgs {
    /// What to read, as with --source [default: the server at --endpoints]
    #[arg(value_name = "SOURCE", conflicts_with = "source", help_heading = None::<&str>)]
    operand: Option<Operand>,
    #[command(flatten)]
    pub(crate) flags: SourceArgs,
}

impl OperandArgs {
    /// Returns the source, and the revision to read in it. `rev` is the command's `--rev`.
    pub(crate) fn state(&mut self, rev: Option<i64>) -> Result<State, UsageError> {
        if self.operand.is_some() {
            self.flags.source = self.operand.take();
        }
        self.flags.state(rev)
    }
}

/// A source, and the revision to read in it unless that is its latest.
type State = (Location, Option<i64>);

/// The flags that select a source. Flatten this struct last, because of its help headings.
#[derive(Debug, Args)]
#[command(next_help_heading = "Source (default: the server at --endpoints)")]
pub(crate) struct SourceArgs {
    /// Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE
    ///
    /// The kind is detected, and - is standard input. Append @REVISION, or @TIME for an archive, to
    /// read an earlier state.
    #[arg(long, value_name = "SOURCE")]
    source: Option<Operand>,
    /// Revision to read, or a time in an archive [default: the latest]
    ///
    /// Times have the forms '2026-12-26 14:03', RFC 3339, 14:03, 'yesterday 14:03' and '10m ago'.
    /// A time without an offset is in the local zone.
    #[arg(long, value_name = "REVISION|TIME")]
    at: Option<Point>,
    /// Read a snapshot file
    ///
    /// The file may be etcd's or kvtool's, compressed or not, or a copy of etcd's member/snap/db.
    /// It may be a pipe, - for standard input, or the URL of an object. The snapshot of all tenants
    /// or of a sharded service is a directory.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with_all = ["data_dir", "store"])]
    snapshot: Option<PathBuf>,
    /// Read the data directory of a stopped etcd or kvtool
    ///
    /// The directory is not modified. kvtool's logs are copied to TMPDIR while they are read.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    data_dir: Option<String>,
    /// Read this storage backend directly
    #[arg(long, value_parser = ["raft", "local", "fdb"])]
    store: Option<String>,
    /// Instance to read in the store [default: `default`, or the only one]
    #[arg(long, value_name = "NAME")]
    pub(crate) instance: Option<String>,
    #[cfg(feature = "backup")]
    #[command(flatten)]
    backup: BackupArgs,
    #[command(flatten)]
    fdb: FdbArgs,
    #[command(flatten)]
    endpoints_flag: EndpointsFlag,
    #[command(flatten)]
    client: ClientArgs,
}

impl SourceArgs {
    /// Returns the source, and the revision to read in it. `rev` is the command's `--rev`.
    pub(crate) fn state(&self, rev: Option<i64>) -> Result<State, UsageError> {
        let location = self.location()?.at_revision(rev);
        // The state of an archive that `--at` selects is read at its end.
        if self.has_backup() && self.at.is_some() && rev.is_none() {
            return Ok((location, None));
        }
        Ok((
            location,
            self.point(rev)?.and_then(|point| point.revision()),
        ))
    }

    /// Returns the source that the flags select. Fails if some of them do not apply to it.
    fn location(&self) -> Result<Location, UsageError> {
        let location = self.selected(None)?;
        let is_store = matches!(location, Location::Store(..) | Location::EtcdDirectory(_));
        if !is_store && self.fdb != FdbArgs::default() {
            return Err(UsageError::new(
                "the FoundationDB flags require --store fdb",
            ));
        }
        if !is_store && self.instance.is_some() {
            return Err(UsageError::new("--instance requires --data-dir or --store"));
        }
        if is_store && self.client.tenant.is_some() {
            return Err(UsageError::new(TENANT_OF_STORE));
        }
        location.at(self.point(None)?.as_ref())
    }

    /// Returns the one state that `@`, `--at` or `--rev` names.
    fn point(&self, rev: Option<i64>) -> Result<Option<Point>, UsageError> {
        let in_name = self.source.as_ref().and_then(|source| source.point.clone());
        let points = [in_name, self.at.clone(), rev.map(Point::Revision)];
        let mut given = points.into_iter().flatten();
        match (given.next(), given.next()) {
            (point, None) => Ok(point),
            _ => Err(UsageError::new(
                "give the revision or the time only once: with --rev, with --at or after an @",
            )),
        }
    }

    /// Returns the state to read, and the server to which a command writes what it reads there.
    pub(crate) fn state_and_target(
        &mut self,
        rev: Option<i64>,
        login: &LoginArgs,
    ) -> Result<(State, ClientArgs), UsageError> {
        if login.is_given() && self.name().is_empty() {
            return Err(UsageError::new("the --source-* flags require --source"));
        }

        // Here `--endpoints` names the target, so it does not conflict with another source. Nor
        // does `--tenant` with a snapshot.
        let target = self.client.clone();
        self.endpoints_flag.0 = false;
        if self
            .snapshot
            .as_ref()
            .is_some_and(|path| !has_tenants(path))
        {
            self.client.tenant = None;
        }
        let (location, revision) = self.state(rev)?;
        Ok(((login.apply(location)?, revision), target))
    }

    /// Returns the state that one side of a comparison names.
    pub(crate) fn side(
        &self,
        operand: &Operand,
        rev: Option<i64>,
        format: Option<Format>,
    ) -> Result<State, UsageError> {
        let mut point = self.point(rev)?;
        let location = if operand.name.is_empty() {
            self.selected(format)?
        } else {
            let location = self.named(&operand.name, format)?;
            // Beside `--backup`, `--at` is meant only for archives.
            let at = self.at.clone();
            let at = at.filter(|_| location.is_archive() || !self.has_backup());
            point = at.or(rev.map(Point::Revision));
            location
        };

        let point = operand.point.clone().or(point);
        let revision = point.as_ref().and_then(Point::revision);
        Ok((location.at(point.as_ref())?, revision))
    }

    /// Returns the name in `--source`, which is empty without that flag.
    pub(crate) fn name(&self) -> &str {
        self.source.as_ref().map_or("", |source| &source.name)
    }

    /// Returns whether a flag names the source, in place of the server at `--endpoints`.
    pub(crate) fn is_named(&self) -> bool {
        !self.name().is_empty() || self.has_flag_for_kind()
    }

    fn has_flag_for_kind(&self) -> bool {
        let is_store = self.store.is_some() || self.data_dir.is_some();
        is_store || self.snapshot.is_some() || self.has_backup()
    }

    fn has_backup(&self) -> bool {
        #[cfg(feature = "backup")]
        return self.backup.backup.is_some();
        #[cfg(not(feature = "backup"))]
        false
    }

    /// Warns if an argument that is taken for a key may have been meant as the source.
    pub(crate) fn warn_if_file(&self, key: &OsStr) {
        if !key.is_empty() && !self.is_named() && has_data(Path::new(key)) {
            let word = shell_bytes(key.as_bytes());
            progress::warn(format_args!(
                "{word} is taken for a key: to read the data at that path, use --source {word}"
            ));
        }
    }

    /// Like [`location`](Self::location), but allows the flags of a store together with another
    /// source, because they may belong to an operand.
    fn selected(&self, format: Option<Format>) -> Result<Location, UsageError> {
        // An unset variable in a script must not lead to the default server.
        if self.source.as_ref().is_some_and(Operand::is_empty) {
            return Err(UsageError::new("the name of the source is empty"));
        }
        if !self.name().is_empty() {
            if self.endpoints_flag.0 || self.has_flag_for_kind() {
                return Err(UsageError::new(
                    "a named source conflicts with --endpoints, --snapshot, --data-dir, --store \
                     and --backup: give one source",
                ));
            }
            return self.named(self.name(), format);
        }

        let is_store = self.store.is_some() || self.data_dir.is_some();
        let is_offline = is_store || self.snapshot.is_some();
        if self.endpoints_flag.0 && is_offline {
            return Err(UsageError::new(
                "--endpoints conflicts with --snapshot, --data-dir and --store: give one source",
            ));
        }
        let can_have_tenant = !is_offline || self.snapshot.as_deref().is_some_and(has_tenants);
        if self.client.tenant.is_some() && !can_have_tenant {
            return Err(UsageError::new(TENANT_OF_STORE));
        }

        #[cfg(feature = "backup")]
        if let Some(url) = &self.backup.backup {
            if self.endpoints_flag.0 {
                return Err(UsageError::new(
                    "--endpoints conflicts with --backup: give one source",
                ));
            }
            return Ok(Location::Backup(Archived::new(
                url,
                self.client.tenant.clone(),
                &self.backup,
            )));
        }

        Ok(match &self.snapshot {
            Some(path) if SavedKeys::is_at(path) => Location::ServiceSnapshot(path.clone()),
            Some(path) if has_tenants(path) => self.tenant_snapshots(path),
            #[cfg(feature = "backup")]
            Some(url) if url.to_string_lossy().contains("://") => {
                Location::Backup(Archived::new(&url.to_string_lossy(), None, &self.backup))
            }
            Some(path) => Location::Snapshot(path.clone()),
            None if is_store => match self.backend()? {
                Backend::Raft(path) | Backend::Local(path) => self.directory(&path),
                backend => Location::Store(backend, self.instance.clone()),
            },
            None => Location::Server(Box::new(self.client.clone())),
        })
    }

    /// Returns the backend that the flags and their environment variables select.
    pub(crate) fn backend(&self) -> Result<Backend, UsageError> {
        Backend::given(self.store.clone(), self.data_dir.clone(), self.fdb.clone())
    }

    /// Selects the snapshot of `--tenant` in `directory`, or else all of them.
    fn tenant_snapshots(&self, directory: &Path) -> Location {
        match &self.client.tenant {
            Some(name) => Location::Snapshot(snapshot_of(directory, name)),
            None => Location::TenantSnapshots(directory.to_owned()),
        }
    }

    /// Finds the data in a directory, which may be kvtool's or etcd's. If kvtool has taken over
    /// from an etcd, the directory has both, and kvtool's subdirectory holds the newer data.
    fn directory(&self, path: &Path) -> Location {
        let takeover_dir = path.join(TAKEOVER_DIR);
        if takeover_dir.join(FORMAT).is_file() {
            return Location::Store(Backend::Raft(takeover_dir), self.instance.clone());
        }

        let database = path.join(ETCD_DATABASE);
        if database.is_file() && !path.join(FORMAT).is_file() {
            return Location::EtcdDirectory(database);
        }
        Location::Store(Backend::Raft(path.to_owned()), self.instance.clone())
    }

    /// Returns the source that an operand names: a path, a URL, endpoints or `fdb:INSTANCE`.
    fn named(&self, operand: &str, format: Option<Format>) -> Result<Location, UsageError> {
        #[cfg(feature = "backup")]
        if Archive::is_named_by(operand) {
            return Ok(Location::Backup(Archived::new(
                operand,
                self.client.tenant.clone(),
                &self.backup,
            )));
        }

        let path = Path::new(operand);
        let has_port = operand
            .rsplit_once(':')
            .is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        if SavedKeys::is_at(path) {
            Ok(Location::ServiceSnapshot(path.to_owned()))
        } else if has_tenants(path) {
            Ok(self.tenant_snapshots(path))
        } else if path.is_dir() {
            Ok(self.directory(path))
        } else if path.exists() || operand == STDIN {
            Ok(Location::File {
                path: path.to_owned(),
                format,
                tenant: self.client.tenant.clone(),
            })
        } else if let Some(instance) = operand.strip_prefix("fdb:") {
            let backend = Backend::Fdb(Box::new(self.fdb.options()?));
            Ok(Location::Store(backend, Some(instance.to_owned())))
        } else if operand.contains("://") || has_port {
            let mut client = self.client.clone();
            client.endpoints = operand.split(',').map(str::to_owned).collect();
            Ok(Location::Server(Box::new(client)))
        } else {
            Err(UsageError::new(format!(
                "{operand} is not a file or a directory: name a snapshot, a dump, a data \
                 directory, a server (HOST:PORT) or an instance (fdb:NAME)"
            )))
        }
    }
}

/// Returns whether a directory has the snapshots of all tenants.
fn has_tenants(path: &Path) -> bool {
    path.join(MANIFEST).is_file()
}

/// Returns whether a path is that of a file, a data directory or an archive.
fn has_data(path: &Path) -> bool {
    #[cfg(feature = "backup")]
    if path.to_str().is_some_and(Archive::is_named_by) {
        return true;
    }

    // In `get NAME >NAME`, the shell has just created an empty file.
    let files = [path.to_owned(), path.join(FORMAT), path.join(ETCD_DATABASE)];
    let mut found = files.iter().filter_map(|file| file.metadata().ok());
    found.any(|file| file.is_file() && file.len() > 0)
        || SavedKeys::is_at(path)
        || has_tenants(path)
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Server(client) => f.write_str(&client.endpoints.join(",")),
            Self::Snapshot(path)
            | Self::ServiceSnapshot(path)
            | Self::TenantSnapshots(path)
            | Self::EtcdDirectory(path)
            | Self::File { path, .. } => f.write_str(&input::name(path)),
            #[cfg(feature = "backup")]
            Self::Backup(archived) => f.write_str(&archived.url),
            Self::Store(backend, instance) => match backend.directory() {
                Some(path) => write!(f, "{}", path.display()),
                None => write!(f, "fdb:{}", instance.as_deref().unwrap_or("default")),
            },
        }
    }
}

/// Whether `--endpoints` is on the command line, as opposed to in the environment.
///
/// The flag conflicts with `--snapshot`, but its environment variable must not. In
/// `dump --snapshot FILE | load`, that variable is meant for the second command, and the first one
/// sees it too. A conflict declared with clap would apply to both forms.
#[derive(Debug)]
pub(crate) struct EndpointsFlag(pub(crate) bool);

impl FromArgMatches for EndpointsFlag {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let source = matches.value_source("endpoints");
        Ok(Self(source == Some(ValueSource::CommandLine)))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for EndpointsFlag {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}
