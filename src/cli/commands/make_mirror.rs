//! `kvtool make-mirror`: copies keys to another cluster through its API, and then each change.

use super::member::Common;
use super::refusal;
use super::scope::OneKeyspaceArgs;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::client::kine::{self, Kine};
use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest, within_rate};
use crate::client::watch::{RangeWatch, Step};
use crate::client::{Client, Dialer, default_args};
use crate::error::UsageError;
use crate::error::retry::{Backoff, may_succeed_later};
use crate::files::input::password;
use crate::output::{Format, one_line, progress};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{
    DeleteRangeRequest, LeaseGrantRequest, LeaseRevokeRequest, PutRequest, RequestOp, TxnRequest,
};
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use clap::{Args, ValueHint};
use serde_json::json;
use std::ffi::OsString;
use std::io::{self, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use tonic::Status;

/// The keys and values of one transaction, unless it has only one. etcd's default limit is 1.5 MiB.
const TXN_BYTES_MAX: usize = 1 << 20;
/// The TTL of the lease that shows whether two addresses lead to one keyspace.
const PROBE_TTL_SECONDS: i64 = 60;

/// Copy keys to another cluster, and then keep copying their changes
///
/// As in etcdctl, the copies have no leases and other revisions, and the destination keeps the keys
/// that only it has. So a mirror is no standby and no backup, and does not suit Kubernetes: for those,
/// see `kvtool serve --follow` and `kvtool backup`.
///
/// The command waits for a source that is unavailable. It stops if a write fails, and names the --rev
/// with which to go on.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool make-mirror 10.0.0.2:2379 --prefix /config/
  kvtool make-mirror 10.0.0.2:2379 --prefix /config/ --dest-prefix /copy/config/

JSON and YAML fields:
  One document once the first copy is complete: keys, revision")]
pub(crate) struct MakeMirrorArgs {
    /// Endpoints of the cluster to write to
    #[arg(value_name = "DESTINATION")]
    destination: String,
    /// Copy only the keys with this prefix
    #[arg(long, value_name = "PREFIX")]
    prefix: Option<OsString>,
    /// Replace --prefix with this in the copies
    #[arg(long, value_name = "PREFIX")]
    dest_prefix: Option<OsString>,
    /// Remove --prefix in the copies
    #[arg(long, conflicts_with = "dest_prefix")]
    no_dest_prefix: bool,
    /// Make no first copy, and begin with the changes of this revision
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(0..))]
    rev: Option<i64>,
    /// The most keys that one transaction writes
    #[arg(long, value_name = "COUNT", default_value_t = 128, value_parser = clap::value_parser!(u32).range(1..))]
    max_txn_ops: u32,
    #[command(flatten)]
    keyspace: OneKeyspaceArgs,
    #[command(flatten)]
    login: DestinationLogin,
    #[command(flatten)]
    common: Common,
}

/// The credentials for the destination, which gets none of those for the source.
#[derive(Debug, Args)]
struct DestinationLogin {
    /// CA bundle for verifying the destination's certificate
    #[arg(long, value_name = "FILE")]
    dest_cacert: Option<PathBuf>,
    /// Client certificate file for the destination
    #[arg(long, value_name = "FILE", requires = "dest_key")]
    dest_cert: Option<PathBuf>,
    /// Private key file for --dest-cert
    #[arg(long, value_name = "FILE", requires = "dest_cert")]
    dest_key: Option<PathBuf>,
    /// User for the destination
    #[arg(long, value_name = "NAME[:PASSWORD]")]
    dest_user: Option<String>,
    /// Password for --dest-user
    #[arg(long, value_name = "PASSWORD", requires = "dest_user")]
    dest_password: Option<String>,
    /// File whose first line is the password for --dest-user
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, requires = "dest_user", conflicts_with = "dest_password")]
    dest_password_file: Option<PathBuf>,
}

impl DestinationLogin {
    fn client_args(&self, endpoints: &str, source: &ClientArgs) -> Result<ClientArgs> {
        let mut password = self.dest_password.clone();
        if let Some(path) = &self.dest_password_file {
            password = Some(password::read(path).map_err(|error| {
                UsageError::new(format!("--dest-password-file {}: {error}", path.display()))
            })?);
        }

        // Without this check, the client would send the source's password from KVTOOL_PASSWORD.
        let lacks_password = |user: &String| password.is_none() && !user.contains(':');
        ensure!(
            !self.dest_user.as_ref().is_some_and(lacks_password),
            UsageError::new("--dest-user has no password: add --dest-password-file")
        );
        Ok(ClientArgs {
            cacert: self.dest_cacert.clone(),
            cert: self.dest_cert.clone(),
            key: self.dest_key.clone(),
            user: self.dest_user.clone(),
            password,
            dial_timeout: source.dial_timeout,
            command_timeout: source.command_timeout,
            ..default_args(endpoints.split(',').map(str::to_owned).collect())
        })
    }
}

struct Mirror<'a> {
    source: &'a Dialer,
    destination: Client,
    prefix: &'a [u8],
    new_prefix: &'a [u8],
    txn_ops_max: usize,
    /// The first revision of which not all changes have been written.
    next_revision: i64,
}

pub(crate) async fn run(args: MakeMirrorArgs) -> Result<()> {
    let prefix = args.prefix.as_deref().unwrap_or_default().as_bytes();
    let new_prefix = match &args.dest_prefix {
        Some(new_prefix) if !new_prefix.is_empty() => new_prefix.as_bytes(),
        _ if args.no_dest_prefix => &[],
        _ => prefix,
    };
    let source = Dialer::new(&args.common.client)?;
    let destination = args.login.client_args(&args.destination, &source.args)?;

    let mut client = source.connect().await?;
    if Kine::detect(&mut client).await?.is_some() {
        bail!(kine::refusal(
            "the source is kine, whose watches do not show whether changes are missing"
        ));
    }
    args.keyspace.check(&source, &client).await?;
    let destination = Dialer::new(&destination)?;
    let mut mirror = Mirror {
        source: &source,
        destination: destination.connect().await?,
        prefix,
        new_prefix,
        txn_ops_max: args.max_txn_ops as usize,
        next_revision: args.rev.unwrap_or_default(),
    };
    args.keyspace
        .check(&destination, &mirror.destination)
        .await?;
    mirror.refuse_loop(&client).await?;

    // The revision 1 is that of an empty keyspace, and etcdctl makes a first copy for it too.
    if mirror.next_revision <= 1 {
        let keys = mirror.copy().await?;
        report(keys, mirror.next_revision - 1, args.common.output.format)?;
    }
    mirror.follow(client).await
}

fn report(keys: u64, revision: i64, format: Format) -> io::Result<()> {
    let line = match format {
        Format::Table => format!("copied {keys} keys at revision {revision}; following changes"),
        Format::Json | Format::Yaml => one_line(json!({"keys": keys, "revision": revision})),
    };
    writeln!(io::stdout(), "{line}")
}

impl Mirror<'_> {
    /// Fails if the copies could be among the keys that are copied, which would never end.
    async fn refuse_loop(&mut self, source: &Client) -> Result<()> {
        let (from, to) = (self.prefix, self.new_prefix);
        if !from.starts_with(to) && !to.starts_with(from) {
            return Ok(());
        }

        // Separate clusters can have the same ID, but only one keyspace has this lease.
        let id = rand::random_range(1..=i64::MAX);
        let ttl = PROBE_TTL_SECONDS;
        let destination = &mut self.destination;
        let request = destination.request(LeaseGrantRequest { id, ttl });
        let granted = destination.lease.lease_grant(request).await;
        granted.context("cannot write to the destination")?;
        let found = source.look_up_lease(id, false).await;
        let request = destination.request(LeaseRevokeRequest { id });
        destination.lease.lease_revoke(request).await?;

        ensure!(
            found?.granted_ttl == 0,
            refusal(
                "the destination is the source, so the copies would be copied again: give a \
                 --prefix and a --dest-prefix of which neither begins with the other"
            )
        );
        Ok(())
    }

    /// Copies the current keys, and returns their number.
    async fn copy(&mut self) -> Result<u64> {
        let request = ScanRequest {
            range: KeyRange::prefix(self.prefix),
            revision: 0,
            keys_only: false,
            limit: 0,
            page_keys: PAGE_KEYS_MAX as usize,
        };
        let mut scan = Scan::open(self.source, request).await?;
        let bar = progress::counted("copying", "keys");
        bar.set_length(scan.count().await?);

        let mut keys = 0;
        while let Some(page) = scan.next().await? {
            self.write(page.iter().map(|kv| (EventType::Put, kv)))
                .await?;
            keys += page.len() as u64;
            bar.set_position(keys);
        }
        self.next_revision = scan.revision() + 1;
        Ok(keys)
    }

    /// Copies each change, until a write fails or the source no longer has the next change.
    async fn follow(&mut self, mut client: Client) -> Result<()> {
        let mut backoff = Backoff::endless();
        loop {
            let broken = self.follow_until_broken(&client).await?;
            progress::warn(format_args!(
                "the watch of the source has failed, and is opened again: {}",
                error_message(&broken)
            ));

            client = loop {
                backoff.pause().await;
                match self.source.connect_behind(&client).await {
                    Err(error) if is_temporary(&error) => {}
                    connected => break connected?,
                }
            };
        }
    }

    /// Returns the error of the watch, if another one may succeed.
    async fn follow_until_broken(&mut self, client: &Client) -> Result<anyhow::Error> {
        let range = KeyRange::prefix(self.prefix);
        let mut watch = match RangeWatch::open(client, range, self.next_revision, false).await {
            Err(error) if is_temporary(&error) => return Ok(error),
            opened => opened?,
        };

        loop {
            let step = match watch.next().await {
                Err(error) if is_temporary(&error) => return Ok(error),
                step => step?,
            };
            match step {
                Step::Events(events) => self.apply(&events, watch.is_fragment).await?,
                // An older etcd may report progress ahead of its events, so this proves nothing.
                Step::Reached(_) => {}
                Step::StartsAt(_) => bail!(refusal(&format!(
                    "the source has compacted revision {}, so changes may be missing: delete the \
                     copies, and start again without --rev",
                    self.next_revision
                ))),
            }
        }
    }

    /// Writes the changes of each revision together. The last revision of a fragment may continue.
    async fn apply(&mut self, events: &[Event], is_fragment: bool) -> Result<()> {
        let changes = events
            .iter()
            .filter_map(|event| Some((event.r#type(), event.kv.as_ref()?)));
        let changes = Vec::from_iter(changes);

        for together in changes.chunk_by(|(_, a), (_, b)| a.mod_revision == b.mod_revision) {
            let revision = together[0].1.mod_revision;
            self.next_revision = revision;
            let written = self.write(together.iter().copied()).await;
            written.with_context(|| format!("stopped, and can go on with --rev {revision}"))?;
        }
        if !is_fragment && !changes.is_empty() {
            self.next_revision += 1;
        }
        Ok(())
    }

    /// Writes changes of distinct keys, in as few transactions as the limits allow.
    async fn write<'k>(
        &self,
        changes: impl Iterator<Item = (EventType, &'k KeyValue)>,
    ) -> Result<()> {
        let mut operations = Vec::new();
        let mut bytes = 0;
        for (kind, kv) in changes {
            let key = Bytes::from([self.new_prefix, &kv.key[self.prefix.len()..]].concat());
            let size = key.len() + kv.value.len();
            if operations.len() == self.txn_ops_max || bytes + size > TXN_BYTES_MAX {
                self.commit(std::mem::take(&mut operations)).await?;
                bytes = 0;
            }

            bytes += size;
            let request = match kind {
                EventType::Put => Request::RequestPut(PutRequest {
                    key,
                    value: kv.value.clone(),
                    ..PutRequest::default()
                }),
                EventType::Delete => Request::RequestDeleteRange(DeleteRangeRequest {
                    key,
                    ..DeleteRangeRequest::default()
                }),
            };
            operations.push(RequestOp {
                request: Some(request),
            });
        }
        self.commit(operations).await
    }

    /// A write that has timed out is not repeated, because it could still overwrite a later one.
    async fn commit(&self, success: Vec<RequestOp>) -> Result<()> {
        if success.is_empty() {
            return Ok(());
        }
        let txn = TxnRequest {
            success,
            ..TxnRequest::default()
        };
        let send = || async {
            let request = self.destination.request(txn.clone());
            self.destination.kv.clone().txn(request).await
        };
        let written = within_rate(send).await;
        written.context("cannot write to the destination")?;
        Ok(())
    }
}

fn is_temporary(error: &anyhow::Error) -> bool {
    match error.downcast_ref::<Status>() {
        Some(status) => may_succeed_later(status),
        None => crate::cli::exit::is_unavailable(error),
    }
}
