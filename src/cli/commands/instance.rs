//! `kvtool instance`: manages the instances of a multi-tenant server.

use super::confirm::confirm;
use crate::client::ConnectError;
use crate::client::endpoint::chain;
use crate::error::UsageError;
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::{OutputArgs, bytes, or_dash, table};
use crate::pb::kvtool::control::v1::instances_client::InstancesClient;
use crate::pb::kvtool::control::v1::{
    self, AllowRequest, Allowance, CreateRequest, DeleteRequest, ListRequest,
};
use crate::retry::is_transient;
use crate::server::settings::HostUrl;
use crate::units::{duration, limit};
use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use serde::Serialize;
use std::error::Error as _;
use std::time::Duration;
use tonic::transport::{Channel, Endpoint};
use tonic::{Request, Response, Status};

/// List, create, limit and delete instances
///
/// An instance is an isolated keyspace. With --instance-from, a server selects the instance from
/// each client's certificate. These subcommands connect to a running server's
/// --listen-control-urls. If several servers share a store, any of them will do. Limits are stored
/// with the instance, and every server that has it open applies them within a second.
///
/// An instance that reaches its size limit rejects writes, like a full etcd. After the limit is
/// raised, its owner must clear the alarm (`etcdctl alarm disarm`). Requests above a rate limit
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
  write_bytes_per_second; null means unknown or unlimited)
  delete prints only deleted (the instance name)")]
pub struct InstanceArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List all instances
    #[command(after_help = "Examples:\n  kvtool instance list -o json")]
    List {
        #[command(flatten)]
        common: Common,
    },
    /// Create an instance before its first client connects
    #[command(after_help = "\
Examples:
  kvtool instance create team-a --size 2GiB --requests 500")]
    Create {
        /// Instance name, as it appears in client certificates
        #[arg(value_name = "NAME")]
        name: String,
        #[command(flatten)]
        bounds: LimitArgs,
        #[command(flatten)]
        common: Common,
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
    /// Delete an instance and all its data
    ///
    /// Clients that keep using it get a new, empty instance.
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

#[derive(Debug, Args)]
struct Common {
    #[command(flatten)]
    output: OutputArgs,
    /// Control URL: unix://PATH or http://127.0.0.1:PORT
    #[arg(
        long,
        env = "KVTOOL_CONTROL_URL",
        hide_env_values = true,
        value_name = "URL"
    )]
    control_url: HostUrl,
    /// Timeout for the request
    #[arg(long, value_name = "DURATION", default_value = "60s", value_parser = duration::parse)]
    command_timeout: Duration,
}

#[derive(Debug, Serialize)]
struct Report {
    instances: Vec<Row>,
}

#[derive(Debug, Serialize)]
struct Row {
    name: String,
    open: bool,
    revision: Option<i64>,
    keys: Option<u64>,
    size_bytes: Option<u64>,
    quota_bytes: Option<u64>,
    requests_per_second: Option<u64>,
    write_bytes_per_second: Option<u64>,
}

#[derive(Debug, Serialize)]
struct Deleted {
    deleted: String,
}

pub(crate) async fn run(args: InstanceArgs) -> Result<()> {
    match args.action {
        Action::List { common } => {
            let mut client = common.connect().await?;
            let response = client.list(common.request(ListRequest {})).await?;
            let instances = response.into_inner().instances;
            let instances = instances.into_iter().map(row).collect();
            common.output.print(&Report { instances }, draw)
        }
        Action::Create {
            name,
            bounds,
            common,
        } => {
            let mut client = common.connect().await?;
            let request = CreateRequest {
                allowance: Some(bounds.to_proto()),
                name,
            };
            let made = client.create(common.request(request)).await;
            common.print(unwrap_response(made, "no instance was created")?)
        }
        Action::Quota {
            name,
            bounds,
            common,
        } => {
            let mut client = common.connect().await?;
            let request = AllowRequest {
                allowance: Some(bounds.to_proto()),
                name: name.clone(),
                default_size_bytes: bounds.size == Some(LimitValue::Default),
                default_requests_per_second: bounds.requests == Some(LimitValue::Default),
                default_write_bytes_per_second: bounds.write_bytes == Some(LimitValue::Default),
            };
            let changed = client.allow(common.request(request)).await;
            common.print(unwrap_response(
                changed,
                &format!("{name} was not changed"),
            )?)
        }
        Action::Delete { name, yes, common } => {
            if !yes {
                confirm(
                    &format!("delete {name} and all its data"),
                    "its name",
                    &name,
                )?;
            }
            let mut client = common.connect().await?;
            let request = DeleteRequest { name: name.clone() };
            let deleted = client.delete(common.request(request)).await;
            unwrap_response(deleted, &format!("{name} was not deleted"))?;
            let deleted = Deleted { deleted: name };
            common
                .output
                .print(&deleted, |it| format!("deleted {}", it.deleted))
        }
    }
}

/// Unwraps the response to a change. A definite failure gets the context `undone`. After a
/// transient failure, the outcome is unknown.
fn unwrap_response<T>(response: Result<Response<T>, Status>, undone: &str) -> Result<T> {
    let message = match &response {
        Err(status) if is_transient(status) => "the outcome is unknown, see `kvtool instance list`",
        _ => undone,
    };
    Ok(response.context(message.to_owned())?.into_inner())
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
        let bound = |value: Option<LimitValue>| match value {
            Some(LimitValue::Explicit(bound)) => Some(bound),
            Some(LimitValue::Default) | None => None,
        };
        Allowance {
            size_bytes: bound(self.size),
            requests_per_second: bound(self.requests),
            write_bytes_per_second: bound(self.write_bytes),
        }
    }
}

impl Common {
    async fn connect(&self) -> Result<InstancesClient<Channel>> {
        let url = &self.control_url;
        if !url.is_private() {
            let message =
                format!("{url} is not a control URL: use unix://PATH or http://127.0.0.1:PORT");
            return Err(UsageError::new(message).into());
        }
        let connected = match Endpoint::from_shared(url.to_string()) {
            Ok(endpoint) => {
                endpoint
                    .connect_timeout(self.command_timeout)
                    .connect()
                    .await
            }
            Err(error) => Err(error),
        };
        let channel = connected.map_err(|error| {
            let cause = error.source().map_or_else(|| chain(&error), chain);
            ConnectError::new(format!(
                "cannot reach {url} ({cause}): check that it is in a server's \
                 --listen-control-urls"
            ))
        })?;
        Ok(InstancesClient::new(channel).max_decoding_message_size(usize::MAX))
    }

    fn request<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        request.set_timeout(self.command_timeout);
        request
    }

    fn print(&self, instance: v1::Instance) -> Result<()> {
        let instances = vec![row(instance)];
        self.output.print(&Report { instances }, draw)
    }
}

fn row(instance: v1::Instance) -> Row {
    let limits = instance.allowance.unwrap_or_default();
    Row {
        name: instance.name,
        open: instance.open,
        revision: instance.revision,
        keys: instance.keys,
        size_bytes: instance.size_bytes,
        quota_bytes: limits.size_bytes,
        requests_per_second: limits.requests_per_second,
        write_bytes_per_second: limits.write_bytes_per_second,
    }
}

fn draw(report: &Report) -> String {
    let columns = [
        "NAME",
        "OPEN",
        "REVISION",
        "KEYS",
        "SIZE",
        "QUOTA",
        "REQUESTS/S",
        "WRITES/S",
    ];
    let mut table = table(&columns, &columns[2..]);
    let number = |number: Option<u64>| or_dash(number.map(|number| number.to_string()));
    let amount = |amount: Option<u64>| or_dash(amount.map(bytes));
    for row in &report.instances {
        table.add_row([
            printable(row.name.as_bytes(), NAME_CHARS_MAX),
            if row.open { "yes" } else { "no" }.to_owned(),
            or_dash(row.revision.map(|revision| revision.to_string())),
            number(row.keys),
            amount(row.size_bytes),
            amount(row.quota_bytes),
            number(row.requests_per_second),
            amount(row.write_bytes_per_second),
        ]);
    }
    table.draw()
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

    #[test]
    fn control_characters_in_names_are_escaped() {
        let instance = v1::Instance {
            name: "a\nb\u{1b}[0m".to_owned(),
            ..v1::Instance::default()
        };
        let instances = vec![row(instance)];
        let table = draw(&Report { instances });
        assert!(table.contains(r"a\nb\u{1b}[0m"), "{table}");
    }
}
