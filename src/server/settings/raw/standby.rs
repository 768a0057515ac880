//! The flags for a standby.

use super::BooleanFlag;
use clap::Args;
use serde::Serialize;

/// The source of a standby, and the credentials for it.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct StandbyFlags {
    /// Be a standby of the etcd, kine or kvtool at these client URLs
    ///
    /// The server copies the source with its revisions, leases, users and roles. It serves reads and
    /// watches, and refuses writes until `kvtool promote`. Every member needs this setting from its
    /// first start. The standby finds the source's other members by itself. After the promotion, the
    /// setting keeps the former source fenced. On a fenced server, it names the source for `kvtool
    /// resync`.
    ///
    /// A standby is a cluster of its own, and not a Raft follower of its source. `kvtool migrate
    /// --follow` also keeps a copy current, but does not serve it.
    #[arg(long, value_name = "URL,...", help_heading = "Standby")]
    follow: Option<String>,
    /// Send writes to the source instead of refusing them [default: false]
    ///
    /// Clients can then use either side. The source's users and roles apply to them.
    #[arg(long, boolean(), help_heading = "Standby")]
    follow_proxy: Option<String>,
    /// Copy only the source's own keyspace [default: false]
    ///
    /// A standby needs this if its source is the master of a sharded service, or has tenants and
    /// takes the standby for an operator. It has none of the keys of the groups or tenants.
    #[arg(long, boolean(), help_heading = "Standby")]
    follow_own_keyspace: Option<String>,
    /// CA bundle for verifying the source's certificates
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Standby")]
    follow_cacert: Option<String>,
    /// Client certificate for the source
    ///
    /// The standby must then require certificates from its own clients, except on an http
    /// URL on loopback.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Standby")]
    follow_cert: Option<String>,
    /// Private key for --follow-cert
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Standby")]
    follow_key: Option<String>,
    /// User with the root role on the source
    #[arg(long, value_name = "NAME", help_heading = "Standby")]
    follow_user: Option<String>,
    /// File whose first line is the password for --follow-user
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Standby")]
    follow_password_file: Option<String>,
}
