//! `kvtool instance`: manages the instances of a multi-tenant server.

mod connection;
mod list;
mod restore;

use super::confirm::confirm;
use crate::client::tenant::{explain, tenants_client};
use crate::error::retry::is_transient;
use crate::error::{Error, UsageError};
use crate::mvcc::instance::open;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::tenant::catalog;
use crate::pb::kvtool::admin::v1::SuspendTenantRequest;
use crate::pb::kvtool::control::v1::{
    AllowRequest, Allowance, CreateRequest, DeleteRequest, Instance,
};
use crate::server::open_store;
use crate::server::settings::{Backend, FdbArgs};
use crate::store::local::BlockCache;
use crate::store::{check_name, fdb};
use crate::units::limit;
use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use connection::Common;
use serde::Serialize;
use tonic::{Response, Status};

/// List, create, limit, suspend, restore and delete the instances of tenants
///
/// An instance is an isolated keyspace, not a server. Each tenant has one, with the tenant's name.
/// With --instance-from, a server selects the instance from
/// each client's certificate. These subcommands connect to a running server's
/// --listen-control-urls, or to --endpoints with an operator's certificate. If several servers share
/// a store, any of them will do. Limits and suspensions are stored with the instance, and every
/// server that has it open applies them within a second.
///
/// An instance that reaches its size limit rejects writes, like a full etcd. Its alarm ends
/// once a tenth of the limit is free again. Requests above a rate limit
/// fail with etcd's "too many requests" error. Each server counts rates separately.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool serve --listen-control-urls unix:///run/kvtool-control.sock ...
  export KVTOOL_CONTROL_URL=unix:///run/kvtool-control.sock
  kvtool instance list
  kvtool instance create team-a --size 2GiB --requests 500 --write-bytes 4MiB
  kvtool instance quota team-a --size 4GiB --requests none
  kvtool instance quota team-a --size default
  kvtool instance list -o json | jq -r '.instances[] | select(.open).name'
  kvtool instance delete team-a --yes

JSON and YAML fields:
  instances (each with name, open, revision, keys, size_bytes, quota_bytes, requests_per_second,
  write_bytes_per_second, suspended, load and alarms; null means unknown or unlimited)
  load: calls_per_second, written_bytes_per_second, refusals_per_second
  delete prints only deleted (the instance name)")]
pub struct InstanceArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List all instances
    ///
    /// The load is that of all given servers during one second. The table is sorted by it, and
    /// JSON and YAML by name.
    #[command(after_help = "Examples:\n  kvtool instance list -o json")]
    List {
        #[command(flatten)]
        common: Common,
    },
    /// Create an instance before its first client connects
    #[command(after_help = "\
Examples:
  kvtool instance create team-a --size 2GiB --requests 500
  kvtool instance create default --store fdb --if-not-exists")]
    Create {
        /// Instance name, as it appears in client certificates
        #[arg(value_name = "NAME")]
        name: String,
        #[command(flatten)]
        bounds: LimitArgs,
        /// Succeed and change nothing if the instance exists
        #[arg(long)]
        if_not_exists: bool,
        /// Write to this store directly, without a server
        ///
        /// This creates the instance that servers with --fdb-create-instances=false wait for.
        #[arg(long, value_parser = ["fdb"], conflicts_with_all = ["size", "requests", "write_bytes"])]
        store: Option<String>,
        #[command(flatten)]
        common: Common,
        #[command(flatten)]
        fdb: Box<FdbArgs>,
    },
    /// Show or change the limits of an instance
    #[command(after_help = "\
Examples:
  kvtool instance quota team-a
  kvtool instance quota team-a --size 4GiB --requests none")]
    Quota {
        /// Instance name
        #[arg(value_name = "NAME")]
        name: String,
        #[command(flatten)]
        bounds: LimitArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Refuse a tenant's clients, but keep its data
    #[command(after_help = "Examples:\n  kvtool instance suspend team-a")]
    Suspend(NameArgs),
    /// Admit the clients of a suspended tenant again
    #[command(after_help = "Examples:\n  kvtool instance resume team-a")]
    Resume(NameArgs),
    Restore(Box<restore::RestoreArgs>),
    /// Delete an instance and all its data
    ///
    /// Clients that keep using it get a new, empty instance, unless the servers run with
    /// --instances-create=false.
    #[command(after_help = "Examples:\n  kvtool instance delete team-a --yes")]
    Delete {
        /// Instance name
        #[arg(value_name = "NAME")]
        name: String,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        common: Common,
    },
}

#[derive(Debug, Args)]
struct NameArgs {
    /// Instance name
    #[arg(value_name = "NAME")]
    name: String,
    #[command(flatten)]
    common: Common,
}

#[derive(Debug, Args)]
struct LimitArgs {
    /// Size limit, such as 2GiB
    ///
    /// Covers keys, values and history. "none" removes the limit, and "default" uses the server's
    /// --instances-size.
    #[arg(long, value_name = "BYTES", value_parser = or_default(limit::size))]
    size: Option<LimitValue>,
    /// Requests per second, per server
    ///
    /// "none" removes the limit, and "default" uses the server's --instances-requests.
    #[arg(long, value_name = "COUNT", value_parser = or_default(limit::count))]
    requests: Option<LimitValue>,
    /// Bytes written per second, per server, such as 4MiB
    ///
    /// "none" removes the limit, and "default" uses the server's --instances-write-bytes.
    #[arg(long, value_name = "BYTES", value_parser = or_default(limit::size))]
    write_bytes: Option<LimitValue>,
}

/// The value of a limit flag.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LimitValue {
    /// An explicit limit. 0 means unlimited.
    Explicit(u64),
    /// The default from the server's flags.
    Default,
}

#[derive(Debug, Serialize)]
struct Deleted {
    deleted: String,
}

pub(crate) async fn run(args: InstanceArgs) -> Result<()> {
    match args.action {
        Action::List { common } => list::run(&common).await,
        Action::Suspend(args) => set_suspended(args, true).await,
        Action::Resume(args) => set_suspended(args, false).await,
        Action::Restore(args) => restore::run(*args).await,
        Action::Create {
            name,
            store: Some(_),
            if_not_exists,
            common,
            fdb,
            ..
        } => {
            let instance = create_in_store(name, &fdb, if_not_exists).await;
            fdb::shut_down();
            list::print_one(&common, instance.context("no instance was created")?, None)
        }
        Action::Create {
            name,
            bounds,
            if_not_exists,
            common,
            ..
        } => create(name, &bounds, if_not_exists, &common).await,
        Action::Quota {
            name,
            bounds,
            common,
        } => change_limits(name, &bounds, &common).await,
        Action::Delete { name, yes, common } => {
            if !yes {
                let action = format!("delete {name} and all its data");
                confirm(&action, "its name", &name)?;
            }
            delete(name, &common).await
        }
    }
}

async fn create(
    name: String,
    limits: &LimitArgs,
    if_not_exists: bool,
    common: &Common,
) -> Result<()> {
    let mut client = common.instances().await?;
    let request = CreateRequest {
        allowance: Some(limits.to_proto()),
        name: name.clone(),
    };
    let mut response = client.create(common.request(request)).await;

    let keeps_existing = if_not_exists
        && response
            .as_ref()
            .is_err_and(|status| status.code() == Error::InstanceExists.code());
    if keeps_existing {
        // A request that changes no limit returns the instance as it is.
        let unchanged = AllowRequest {
            name,
            ..AllowRequest::default()
        };
        response = client.allow(common.request(unchanged)).await;
    }

    let instance = unwrap_response(response, "no instance was created")?;
    // The response does not say whether an instance is suspended, but a new one never is.
    let suspended = if keeps_existing { None } else { Some(false) };
    list::print_one(common, instance, suspended)
}

async fn change_limits(name: String, limits: &LimitArgs, common: &Common) -> Result<()> {
    let mut client = common.instances().await?;
    let request = AllowRequest {
        allowance: Some(limits.to_proto()),
        name: name.clone(),
        default_size_bytes: limits.size == Some(LimitValue::Default),
        default_requests_per_second: limits.requests == Some(LimitValue::Default),
        default_write_bytes_per_second: limits.write_bytes == Some(LimitValue::Default),
    };
    let response = client.allow(common.request(request)).await;

    let instance = unwrap_response(response, &format!("{name} was not changed"))?;
    list::print_one(common, instance, None)
}

/// Deletes an instance. The request is never repeated, because a second one could delete a new
/// instance with the same name.
async fn delete(name: String, common: &Common) -> Result<()> {
    let mut client = common.instances().await?;
    let request = DeleteRequest { name: name.clone() };
    let response = client.delete(common.request(request)).await;
    unwrap_response(response, &format!("{name} was not deleted"))?;

    let report = Deleted { deleted: name };
    common
        .output
        .print(&report, |report| format!("deleted {}", report.deleted))
}

async fn create_in_store(name: String, fdb: &FdbArgs, if_not_exists: bool) -> Result<Instance> {
    check_name(&name).map_err(|error| UsageError::new(error.to_string()))?;
    let store = open_store(
        Backend::Fdb(Box::new(fdb.options()?)),
        BlockCache::default(),
    )
    .await?;

    if !open::is_stored(&store, &name).await? {
        let layout = Layout::new(store.instance_prefix(&name).await.map_err(Error::from)?);
        open::create(&store, &layout).await?;
    } else if !if_not_exists {
        return Err(Status::from(Error::InstanceExists).into());
    }

    let revision = catalog::find(&store, &name).await?.revision;
    Ok(Instance {
        name,
        revision,
        ..Instance::default()
    })
}

async fn set_suspended(NameArgs { name, common }: NameArgs, is_suspended: bool) -> Result<()> {
    let failure_context = format!("{name} was not changed");
    let request = common.request(SuspendTenantRequest { name, is_suspended });
    let changed = tenants_client(common.connect().await?)
        .suspend_tenant(request)
        .await;
    let instance = unwrap_response(changed, &failure_context)?.instance;
    list::print_one(&common, instance.unwrap_or_default(), Some(is_suspended))
}

/// Unwraps the response to a change. A definite failure gets `failure_context`, which says that
/// nothing was changed. After a transient failure, the outcome is unknown.
fn unwrap_response<T>(response: Result<Response<T>, Status>, failure_context: &str) -> Result<T> {
    let message = match &response {
        Err(status) if is_transient(status) => "the outcome is unknown, see `kvtool instance list`",
        _ => failure_context,
    };
    Ok(response
        .map_err(explain)
        .context(message.to_owned())?
        .into_inner())
}

/// Extends `parse` to accept `default`.
fn or_default(
    parse: fn(&str) -> Result<u64, String>,
) -> impl Fn(&str) -> Result<LimitValue, String> + Clone {
    move |text| match text {
        "default" => Ok(LimitValue::Default),
        text => parse(text)
            .map(LimitValue::Explicit)
            .map_err(|expected| format!("{expected}, or default")),
    }
}

impl LimitArgs {
    fn to_proto(&self) -> Allowance {
        let explicit = |value: Option<LimitValue>| match value {
            Some(LimitValue::Explicit(value)) => Some(value),
            Some(LimitValue::Default) | None => None,
        };
        Allowance {
            size_bytes: explicit(self.size),
            requests_per_second: explicit(self.requests),
            write_bytes_per_second: explicit(self.write_bytes),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::errors::error_message;

    /// A user who wrongly retried a deletion could delete a new instance with the same name.
    #[test]
    fn transient_failure_reports_an_unknown_outcome() {
        let message = |status| {
            let failed = unwrap_response::<()>(Err(status), "a was not deleted");
            error_message(&failed.unwrap_err())
        };
        for status in [Status::deadline_exceeded(""), Status::unavailable("")] {
            let message = message(status);
            assert!(message.starts_with("the outcome is unknown"), "{message}");
        }
        let message = message(Status::not_found("there is none"));
        assert_eq!(message, "a was not deleted: there is none");
    }
}
