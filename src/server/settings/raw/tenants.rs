//! The flags for tenants.

use super::BooleanFlag;
use clap::Args;
use serde::Serialize;

/// How connections select their instances, and the limits of those.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct TenantFlags {
    /// Select each connection's instance by client certificate
    ///
    /// RULE is the certificate field that names the instance: client-cert (the common name),
    /// client-cert:san-dns or client-cert:san-uri. With the RULE kamaji, Kamaji creates, moves and
    /// deletes an instance for each control plane. Requires an https client URL and
    /// --trusted-ca-file. Without this flag, all connections use --instance.
    #[arg(long, value_name = "RULE", help_heading = "Multi-tenancy")]
    instance_from: Option<String>,
    /// Change --instance-from for the whole cluster [default: 0]
    ///
    /// A server whose --instance-from differs from the cluster's serves no client. Its error gives
    /// the NUMBER of the next change, and says what happens to the existing keys. Each NUMBER works
    /// once, so the flag can stay in the settings.
    #[arg(long, value_name = "NUMBER", help_heading = "Multi-tenancy")]
    instance_from_change: Option<String>,
    /// Names of the certificates that belong to operators
    ///
    /// A comma-separated list, compared with the field that --instance-from names. Operators can
    /// change the membership, manage instances, and use any instance with --tenant, regardless of
    /// its users and roles. Their certificates must come from the first CA in --trusted-ca-file.
    /// Requires --instance-from.
    #[arg(long, value_name = "NAMES", help_heading = "Multi-tenancy")]
    instances_operators: Option<String>,
    /// CAs that count as one, as OLD=NEW,...
    ///
    /// A tenant belongs to the CA of its first client, and refuses the clients of other CAs. Use this
    /// setting when a CA gets a new key, and keep it afterwards. Each CA is given as the SHA-256 hash of
    /// its public key, which the server logs when it refuses a client. OLD=NEW=NEWER adds a third.
    #[arg(long, value_name = "HASHES", help_heading = "Multi-tenancy")]
    instances_ca_rotations: Option<String>,
    /// Create a tenant's instance on its first request [default: true]
    ///
    /// With false, only `kvtool instance` creates instances, so a deleted tenant stays deleted.
    #[arg(long, boolean(), help_heading = "Multi-tenancy")]
    instances_create: Option<String>,
    /// Maximum number of open instances [default: 1024]
    ///
    /// Requires --instance-from.
    #[arg(long, value_name = "COUNT", help_heading = "Multi-tenancy")]
    instances_max: Option<String>,
    /// Size limit per instance, such as 2GiB [default: none]
    ///
    /// Requires --instance-from. Use `kvtool instance` to override it for one instance.
    #[arg(long, value_name = "BYTES", help_heading = "Multi-tenancy")]
    instances_size: Option<String>,
    /// Requests per second per instance [default: none]
    ///
    /// Requires --instance-from. Use `kvtool instance` to override it for one instance.
    #[arg(long, value_name = "COUNT", help_heading = "Multi-tenancy")]
    instances_requests: Option<String>,
    /// Bytes written per second per instance [default: none]
    ///
    /// Accepts units, such as 4MiB. Requires --instance-from. Use `kvtool instance` to
    /// override it for one instance.
    #[arg(long, value_name = "BYTES", help_heading = "Multi-tenancy")]
    instances_write_bytes: Option<String>,
}
