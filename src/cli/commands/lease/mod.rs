//! `kvtool lease`: grants, renews, revokes and lists leases, with etcdctl's arguments and output.

mod keep_alive;
mod list;

use super::keys::print::header;
use super::keys::{parse_lease, parse_ttl};
use super::member::Common;
use super::reply::{Reply, shown};
use crate::client::Client;
use crate::pb::etcdserverpb::{LeaseGrantRequest, LeaseRevokeRequest, ResponseHeader};
use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap::{Args, Subcommand};
use serde_json::{Value, json};

/// Grant, renew, revoke and list leases
///
/// A lease ends once it has not been renewed for its time to live (TTL). The keys that were written
/// with it are then deleted.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool lease list
  kvtool lease grant 60
  kvtool lease timetolive 694d77aa9e38260f --keys")]
pub(crate) struct LeaseArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    List(Box<list::ListArgs>),
    /// Create a lease
    #[command(after_help = "\
Examples:
  kvtool lease grant 60
  lease=$(kvtool lease grant 10m | cut -d ' ' -f 2)

JSON and YAML fields:
  ID (a decimal number), TTL, and the fields of the response's header")]
    Grant {
        /// Time to live, in seconds or as a duration
        #[arg(value_parser = parse_ttl)]
        ttl: i64,
        #[command(flatten)]
        common: Common,
    },
    /// End a lease, and delete its keys
    #[command(after_help = "\
Examples:
  kvtool lease revoke 694d77aa9e38260f

JSON and YAML fields:
  header")]
    Revoke {
        /// Lease ID in hexadecimal
        #[arg(value_parser = parse_lease)]
        id: i64,
        #[command(flatten)]
        common: Common,
    },
    /// Show the TTL and the remaining time of a lease
    ///
    /// As in etcdctl, a lease that does not exist is called expired, and is no error.
    #[command(after_help = "\
Examples:
  kvtool lease timetolive 694d77aa9e38260f --keys

JSON and YAML fields:
  id (a decimal number), ttl (the remaining seconds, or -1), granted-ttl, keys (in base64, or null),
  and the fields of the response's header")]
    Timetolive {
        /// Lease ID in hexadecimal
        #[arg(value_parser = parse_lease)]
        id: i64,
        /// Also show the keys of the lease
        #[arg(long)]
        keys: bool,
        #[command(flatten)]
        common: Common,
    },
    KeepAlive(Box<keep_alive::KeepAliveArgs>),
}

pub(crate) async fn run(LeaseArgs { action }: LeaseArgs) -> Result<()> {
    match action {
        Action::List(args) => list::run(*args).await,
        Action::KeepAlive(args) => keep_alive::run(*args).await,
        Action::Grant { ttl, common } => {
            let client = Client::connect(&common.client).await?;
            grant(client, ttl).await?.print(&common.output)
        }
        Action::Revoke { id, common } => {
            let mut client = Client::connect(&common.client).await?;
            let request = client.request(LeaseRevokeRequest { id });
            let response = client.lease.lease_revoke(request).await?.into_inner();
            Reply::done(format!("lease {id:016x} revoked"), response.header).print(&common.output)
        }
        Action::Timetolive { id, keys, common } => {
            let client = Client::connect(&common.client).await?;
            time_to_live(&client, id, keys).await?.print(&common.output)
        }
    }
}

async fn grant(mut client: Client, ttl: i64) -> Result<Reply> {
    let request = client.request(LeaseGrantRequest { ttl, id: 0 });
    let lease = client.lease.lease_grant(request).await?.into_inner();
    let fields = json!({"ID": lease.id, "TTL": lease.ttl, "Error": lease.error});
    Ok(Reply {
        text: format!("lease {:016x} granted with TTL({}s)", lease.id, lease.ttl),
        json: beside_header(fields, lease.header),
    })
}

async fn time_to_live(client: &Client, id: i64, wants_keys: bool) -> Result<Reply> {
    let mut lease = client.look_up_lease(id, wants_keys).await?;
    lease.keys.sort();

    let mut text = format!("lease {id:016x} ");
    if lease.granted_ttl == 0 {
        text += "already expired";
    } else {
        text += &format!(
            "granted with TTL({}s), remaining({}s)",
            lease.granted_ttl, lease.ttl
        );
        if wants_keys {
            let keys = Vec::from_iter(lease.keys.iter().map(shown));
            text += &format!(", attached keys([{}])", keys.join(" "));
        }
    }

    let keys = Vec::from_iter(lease.keys.iter().map(|key| STANDARD.encode(key)));
    let keys = (!keys.is_empty()).then_some(keys);
    let fields =
        json!({"id": id, "ttl": lease.ttl, "granted-ttl": lease.granted_ttl, "keys": keys});
    let json = beside_header(fields, lease.header);
    Ok(Reply { text, json })
}

/// Adds the fields of a header to `fields`. For leases, etcdctl does not nest them.
fn beside_header(mut fields: Value, response_header: Option<ResponseHeader>) -> Value {
    if let Value::Object(header) = header(response_header) {
        for (name, value) in header {
            fields[name] = value;
        }
    }
    fields
}
