//! Unvalidated server settings, one string per flag, and their defaults.

use super::shard::ShardArgs;
use super::{FdbArgs, InitialMembersArgs};
use crate::error::UsageError;
use clap::Args;
use serde::Serialize;

/// All server settings before validation.
///
/// Each field is a flag, an environment variable `KVTOOL_<FLAG>` and a config file key.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct RawSettings {
    /// Name of this member [default: default]
    ///
    /// On FoundationDB, every server of an instance needs a unique name.
    #[arg(long)]
    name: Option<String>,
    /// Path to the data directory [default: ./kvtool.data]
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath)]
    data_dir: Option<String>,
    /// Storage backend [default: raft]
    ///
    /// raft replicates the data directory across a cluster, which has one member until more are
    /// added. local uses the data directory without replication. fdb uses a FoundationDB cluster.
    /// memory keeps the data only until the process exits; with --initial-cluster, it is replicated
    /// with Raft.
    #[arg(long, value_parser = ["raft", "local", "fdb", "memory"])]
    store: Option<String>,
    /// Instance (isolated keyspace) to serve [default: default]
    ///
    /// One store can hold many instances, which cannot see each other's data.
    #[arg(long, value_name = "NAME")]
    instance: Option<String>,

    /// Select each connection's instance by client certificate
    ///
    /// RULE is the certificate field that names the instance: client-cert (the common name),
    /// client-cert:san-dns or client-cert:san-uri. Requires an https client URL and
    /// --trusted-ca-file. Without this flag, all connections use --instance.
    #[arg(long, value_name = "RULE", help_heading = "Multi-tenancy")]
    instance_from: Option<String>,
    /// Names of the certificates that belong to operators
    ///
    /// A comma-separated list, compared with the field that --instance-from names. Operators can
    /// change the membership, manage instances, and use any instance with --tenant, regardless of
    /// its users and roles. Requires --instance-from.
    #[arg(long, value_name = "NAMES", help_heading = "Multi-tenancy")]
    instances_operators: Option<String>,
    /// Create a tenant's instance on its first request [default: true]
    ///
    /// With false, only `kvtool instance` creates instances, so a deleted tenant stays deleted.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Multi-tenancy"
    )]
    instances_create: Option<String>,
    /// Maximum number of open instances [default: 1024]
    ///
    /// Applies only with --instance-from.
    #[arg(long, value_name = "COUNT", help_heading = "Multi-tenancy")]
    instances_max: Option<String>,
    /// Size limit per instance, such as 2GiB [default: none]
    ///
    /// Applies only with --instance-from. Use `kvtool instance` to override it for one instance.
    #[arg(long, value_name = "BYTES", help_heading = "Multi-tenancy")]
    instances_size: Option<String>,
    /// Requests per second per instance [default: none]
    ///
    /// Applies only with --instance-from. Use `kvtool instance` to override it for one instance.
    #[arg(long, value_name = "COUNT", help_heading = "Multi-tenancy")]
    instances_requests: Option<String>,
    /// Bytes written per second per instance [default: none]
    ///
    /// Accepts units, such as 4MiB. Applies only with --instance-from. Use `kvtool instance` to
    /// override it for one instance.
    #[arg(long, value_name = "BYTES", help_heading = "Multi-tenancy")]
    instances_write_bytes: Option<String>,

    /// URLs to listen on for clients [default: http://127.0.0.1:2379]
    ///
    /// A comma-separated list of http://, https://, unix:// or unixs:// URLs. Each host must be an
    /// IP address or localhost.
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    listen_client_urls: Option<String>,
    /// Separate URLs to listen on for HTTP clients
    ///
    /// A comma-separated list. When it is set, --listen-client-urls serves only gRPC.
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    listen_client_http_urls: Option<String>,
    /// Extra URLs to listen on for metrics and health checks
    ///
    /// A comma-separated list. These URLs serve only /metrics, /health, /livez, /readyz and
    /// /debug/vars. The client URLs serve these paths too, except for /metrics with
    /// --instance-from.
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    listen_metrics_urls: Option<String>,
    /// URLs to listen on for `kvtool instance` commands
    ///
    /// Each must be unix://PATH, or http:// on a loopback address, because any client that can
    /// connect can delete instances.
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    listen_control_urls: Option<String>,
    /// Serve the etcd API as JSON over HTTP [default: true]
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Network"
    )]
    enable_grpc_gateway: Option<String>,
    /// Origins allowed to make cross-origin HTTP requests
    ///
    /// A comma-separated list, or * for any origin. The server's own origin is always allowed if
    /// its host is an IP address or localhost.
    #[arg(long, value_name = "ORIGINS", help_heading = "Network")]
    cors: Option<String>,
    /// Host names accepted in HTTP requests without TLS [default: *]
    ///
    /// A comma-separated list, or * for any host.
    #[arg(long, value_name = "HOSTS", help_heading = "Network")]
    host_whitelist: Option<String>,
    /// Client URLs to advertise [default: --listen-client-urls]
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    advertise_client_urls: Option<String>,
    /// Forward writes to the leader [default: true]
    ///
    /// Applies when several servers serve one instance. On FoundationDB, writes are not forwarded
    /// with --instance-from.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Network"
    )]
    forward_writes: Option<String>,
    /// Ping interval on idle connections; 0 disables [default: 2h]
    #[arg(long, value_name = "DURATION", help_heading = "Network")]
    grpc_keepalive_interval: Option<String>,
    /// Time to wait for a ping response [default: 20s]
    ///
    /// The connection is closed if no response arrives in time. 0 disables pings.
    #[arg(long, value_name = "DURATION", help_heading = "Network")]
    grpc_keepalive_timeout: Option<String>,

    /// Server certificate (PEM), required for https
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "TLS")]
    cert_file: Option<String>,
    /// Private key for --cert-file (PEM)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "TLS")]
    key_file: Option<String>,
    /// CA certificates for verifying clients (PEM)
    ///
    /// When this is set, every client must present a certificate signed by one of these CAs.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "TLS")]
    trusted_ca_file: Option<String>,
    /// Authenticate users by client certificate [default: false]
    ///
    /// The certificate's common name is the user name. Requires --trusted-ca-file, which makes
    /// client certificates mandatory even without this flag.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "TLS"
    )]
    client_cert_auth: Option<String>,
    /// Revocation list for client certificates (PEM or DER)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "TLS")]
    client_crl_file: Option<String>,
    /// Host names allowed in client certificates
    ///
    /// A comma-separated list. A client certificate must be valid for at least one of them. By
    /// default, any host name is allowed.
    #[arg(long, value_name = "HOSTS", help_heading = "TLS")]
    client_cert_allowed_hostname: Option<String>,
    /// Common names allowed in client certificates
    ///
    /// A comma-separated list. By default, any common name is allowed.
    #[arg(long, value_name = "NAMES", help_heading = "TLS")]
    client_cert_allowed_cn: Option<String>,
    /// Use a self-signed certificate for clients [default: false]
    ///
    /// The certificate is generated and stored in the data directory.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "TLS"
    )]
    auto_tls: Option<String>,
    /// Validity of self-signed certificates in years [default: 1]
    #[arg(long, value_name = "YEARS", help_heading = "TLS")]
    self_signed_cert_validity: Option<String>,
    /// Minimum TLS version: TLS1.2 or TLS1.3 [default: TLS1.2]
    #[arg(long, value_name = "VERSION", help_heading = "TLS")]
    tls_min_version: Option<String>,
    /// Maximum TLS version [default: the newest supported]
    #[arg(long, value_name = "VERSION", help_heading = "TLS")]
    tls_max_version: Option<String>,
    /// TLS 1.2 cipher suites, comma-separated [default: all supported]
    #[arg(long, value_name = "NAMES", help_heading = "TLS")]
    cipher_suites: Option<String>,

    /// Auth token type: simple or jwt [default: simple]
    ///
    /// For JSON Web Tokens, use jwt,sign-method=METHOD,priv-key=FILE,pub-key=FILE,ttl=DURATION.
    #[arg(long, value_name = "TOKEN", help_heading = "Authentication")]
    auth_token: Option<String>,
    /// Idle lifetime of a simple token in seconds [default: 300]
    ///
    /// Also accepts a duration, such as 5m.
    #[arg(long, value_name = "SECONDS", help_heading = "Authentication")]
    auth_token_ttl: Option<String>,
    /// bcrypt cost factor for passwords (4 to 31) [default: 10]
    #[arg(long, value_name = "COST", help_heading = "Authentication")]
    bcrypt_cost: Option<String>,

    /// URLs to listen on for peer traffic
    ///
    /// A comma-separated list. A single-member cluster does not need one.
    #[arg(long, value_name = "URLS", help_heading = "Cluster")]
    listen_peer_urls: Option<String>,
    /// Peer URLs to advertise [default: --listen-peer-urls]
    ///
    /// A comma-separated list. If --listen-peer-urls is not set either, the default is
    /// http://localhost:2380.
    #[arg(long, value_name = "URLS", help_heading = "Cluster")]
    initial_advertise_peer_urls: Option<String>,
    /// Initial cluster members, as NAME=URL,...
    ///
    /// Lists every member, including this one, when a cluster is bootstrapped or joined. By
    /// default, this is the only member.
    #[arg(long, value_name = "MEMBERS", help_heading = "Cluster")]
    initial_cluster: Option<String>,
    /// Bootstrap a new cluster or join one [default: new]
    #[arg(long, value_parser = ["new", "existing"], help_heading = "Cluster")]
    initial_cluster_state: Option<String>,
    /// Unique token for a new cluster [default: etcd-cluster]
    ///
    /// Distinguishes clusters that are bootstrapped with the same members.
    #[arg(long, value_name = "TOKEN", help_heading = "Cluster")]
    initial_cluster_token: Option<String>,
    /// Let the cluster manage its membership, with this many members
    ///
    /// The first COUNT servers in --initial-cluster are the members. A server that has lost its data
    /// is replaced, and a new size adds or removes members. A value with a / names a file that
    /// holds the number, and a change of that file needs no restart.
    #[arg(long, value_name = "COUNT|FILE", help_heading = "Cluster")]
    cluster_size: Option<String>,
    /// Backup archive to restore if all servers are empty
    ///
    /// This is the URL that `kvtool backup run` writes to. Requires --cluster-size.
    #[arg(long, value_name = "URL", help_heading = "Cluster")]
    restore_from: Option<String>,
    /// File with the age secret keys of an encrypted --restore-from
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Cluster")]
    restore_identity: Option<String>,
    /// Let --restore-from use the cloud's metadata service [default: false]
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Cluster"
    )]
    restore_instance_credentials: Option<String>,
    /// Raft heartbeat interval in milliseconds [default: 100]
    ///
    /// Also accepts a duration, such as 250ms.
    #[arg(long, value_name = "MS", help_heading = "Cluster")]
    heartbeat_interval: Option<String>,
    /// Raft election timeout in milliseconds [default: 1000]
    ///
    /// A follower starts an election after this long without a heartbeat. Must be at least 5 times
    /// --heartbeat-interval, and at most 50000. Also accepts a duration, such as 2s.
    #[arg(long, value_name = "MS", help_heading = "Cluster")]
    election_timeout: Option<String>,
    /// Connect to peers from the advertised address [default: false]
    ///
    /// The source address is the first non-loopback IP address in --initial-advertise-peer-urls.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Cluster"
    )]
    set_member_localaddr: Option<String>,
    /// Reject membership changes that risk quorum [default: true]
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Cluster"
    )]
    strict_reconfig_check: Option<String>,
    /// Maximum number of learners [default: 1]
    #[arg(long, value_name = "COUNT", help_heading = "Cluster")]
    max_learners: Option<String>,
    /// Interval between corruption checks; 0 disables [default: 0s]
    ///
    /// A check compares the keyspaces of all members and raises the CORRUPT alarm for a member that
    /// differs. It does not apply to a single server or to FoundationDB.
    #[arg(long, value_name = "DURATION", help_heading = "Corruption checks")]
    corrupt_check_time: Option<String>,
    /// Check for corruption after compactions [default: false]
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Corruption checks"
    )]
    compact_hash_check_enabled: Option<String>,
    /// How often to look for a compaction to check [default: 1m]
    #[arg(long, value_name = "DURATION", help_heading = "Corruption checks")]
    compact_hash_check_time: Option<String>,
    /// Check for corruption before serving clients [default: false]
    ///
    /// The server refuses to start if its keyspace differs from that of a reachable member.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Corruption checks"
    )]
    initial_corrupt_check: Option<String>,
    /// Replace corrupt data with the leader's [default: true]
    ///
    /// A member whose data files are corrupt fetches a Raft snapshot and keeps its log. It gives up
    /// after ten attempts.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Corruption checks"
    )]
    auto_repair: Option<String>,

    /// Be a standby of the etcd, kine or kvtool at these client URLs
    ///
    /// The server copies the source with its revisions, leases, users and roles. It serves reads and
    /// watches, and refuses writes until `kvtool promote`. Every member needs this setting from its
    /// first start. The standby finds the source's other members by itself. After the promotion, the
    /// setting keeps the former source fenced. On a fenced server, it names the source for `kvtool
    /// resync`.
    #[arg(long, value_name = "URL,...", help_heading = "Standby")]
    follow: Option<String>,
    /// Send writes to the source instead of refusing them [default: false]
    ///
    /// Clients can then use either side. The source's users and roles apply to them.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Standby"
    )]
    follow_proxy: Option<String>,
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
    /// Certificate for peer connections (PEM)
    ///
    /// Used for both incoming and outgoing connections, unless --peer-client-cert-file is set.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_cert_file: Option<String>,
    /// Private key for --peer-cert-file (PEM)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_key_file: Option<String>,
    /// Certificate for outgoing peer connections (PEM)
    ///
    /// Defaults to --peer-cert-file.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_client_cert_file: Option<String>,
    /// Private key for --peer-client-cert-file (PEM)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_client_key_file: Option<String>,
    /// CA certificates for verifying peers (PEM)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_trusted_ca_file: Option<String>,
    /// Use a self-signed certificate for peers [default: false]
    ///
    /// The certificate is generated and stored in the data directory. Traffic is encrypted, but
    /// peers are not authenticated: any certificate is accepted.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Peer TLS"
    )]
    peer_auto_tls: Option<String>,
    /// Accepted for etcd compatibility [default: false]
    ///
    /// Has no effect. It requires --peer-trusted-ca-file, which already makes peer certificates
    /// mandatory.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Peer TLS"
    )]
    peer_client_cert_auth: Option<String>,
    /// Revocation list for peer certificates (PEM or DER)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_crl_file: Option<String>,
    /// Common names allowed in peer certificates
    ///
    /// A comma-separated list. By default, any common name is allowed.
    #[arg(long, value_name = "NAMES", help_heading = "Peer TLS")]
    peer_cert_allowed_cn: Option<String>,
    /// Host names allowed in peer certificates
    ///
    /// A comma-separated list. A peer certificate must be valid for at least one of them. By
    /// default, any host name is allowed.
    #[arg(long, value_name = "HOSTS", help_heading = "Peer TLS")]
    peer_cert_allowed_hostname: Option<String>,
    /// Skip the peer certificate address check [default: false]
    ///
    /// Accepts a peer from any address, even if its certificate's subject alternative names do not
    /// match that address.
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = ["true", "false"],
        help_heading = "Peer TLS"
    )]
    peer_skip_client_san_verification: Option<String>,

    #[command(flatten)]
    #[serde(flatten)]
    pub(super) fdb: FdbArgs,

    #[command(flatten)]
    #[serde(flatten)]
    shard: ShardArgs,

    /// Maximum request size, such as 10MiB [default: 1572864]
    #[arg(long, value_name = "BYTES", help_heading = "Limits")]
    max_request_bytes: Option<String>,
    /// Maximum operations in a transaction [default: 128]
    ///
    /// The limit applies separately to the comparisons and to each branch.
    #[arg(long, value_name = "COUNT", help_heading = "Limits")]
    max_txn_ops: Option<String>,
    /// Storage quota, such as 8GiB [default: 0]
    ///
    /// When keys and their history exceed the quota, the NOSPACE alarm is raised and writes that
    /// add data are rejected. 0 or less is unlimited.
    #[arg(
        long,
        value_name = "BYTES",
        allow_hyphen_values = true,
        help_heading = "Limits"
    )]
    quota_backend_bytes: Option<String>,
    /// Memory limit for the server, such as 2GiB [default: auto]
    ///
    /// auto follows the limit of the cgroup, or else is the machine's memory, and 0 is unlimited.
    /// Near the limit, caches shrink, large reads wait, and requests are rejected with
    /// RESOURCE_EXHAUSTED. The limit does not cover the data of --store memory. The minimum is
    /// 128MiB.
    #[arg(long, value_name = "BYTES", help_heading = "Limits")]
    max_memory: Option<String>,
    /// Read cache size, such as 64MiB [default: 268435456]
    ///
    /// The default shrinks to a quarter of --max-memory if that is less.
    /// With --instance-from, each open instance has its own key cache. With --store raft or local,
    /// a quarter of the size (at most 64MiB) caches disk blocks. 0 disables the key cache.
    #[arg(long, value_name = "BYTES", help_heading = "Limits")]
    cache_bytes: Option<String>,
    /// Directory for a disk cache of values from FoundationDB
    ///
    /// Values above 1KiB that do not fit in --cache-bytes are read from this directory instead of
    /// the cluster. Each server needs its own directory, which must hold nothing else. The cache
    /// starts empty every time, and losing it loses no data. Requires --store fdb.
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath, help_heading = "Limits")]
    cache_dir: Option<String>,
    /// Size of the cache in --cache-dir [default: 4GiB]
    ///
    /// The server reserves this disk space when it starts. Each value takes a multiple of 4KiB. All
    /// instances share the cache. The minimum is 128MiB.
    #[arg(long, value_name = "BYTES", help_heading = "Limits")]
    cache_dir_bytes: Option<String>,
    /// Maximum streams per connection [default: 4294967295]
    ///
    /// 0 is unlimited. The calls of one connection may also use at most 512MiB of memory, which
    /// fits about 28,000 streams. Setting this flag raises that limit to 32KiB per stream.
    #[arg(long, value_name = "COUNT", help_heading = "Limits")]
    max_concurrent_streams: Option<String>,

    /// How history retention is measured [default: periodic]
    ///
    /// With periodic, --auto-compaction-retention is a duration. With revision, it is a number of
    /// revisions.
    #[arg(long, value_parser = ["periodic", "revision"], help_heading = "History")]
    auto_compaction_mode: Option<String>,
    /// History to keep; 0 disables auto-compaction [default: 0]
    ///
    /// In periodic mode, a duration such as 30m, or a number of hours. In revision mode, a number
    /// of revisions.
    #[arg(long, value_name = "RETENTION", help_heading = "History")]
    auto_compaction_retention: Option<String>,
    /// Interval of watch progress notifications [default: 10m]
    ///
    /// Notifications go to idle watchers that requested them. The minimum is 100ms.
    #[arg(
        long,
        alias = "experimental-watch-progress-notify-interval",
        value_name = "DURATION",
        help_heading = "History"
    )]
    watch_progress_notify_interval: Option<String>,

    /// Minimum log level [default: info]
    #[arg(long, value_parser = ["debug", "info", "warn", "error"], help_heading = "Logging")]
    log_level: Option<String>,
    /// Log requests slower than this [default: 300ms]
    ///
    /// At most ten such warnings are logged per second.
    #[arg(long, value_name = "DURATION", help_heading = "Logging")]
    warning_unary_request_duration: Option<String>,
    /// Log format [default: console]
    #[arg(long, value_parser = ["console", "json"], help_heading = "Logging")]
    log_format: Option<String>,
    /// Log destinations [default: stderr]
    ///
    /// A comma-separated list of stderr, stdout and file paths.
    #[arg(long, value_name = "OUTPUTS", help_heading = "Logging")]
    log_outputs: Option<String>,
    /// File for one JSON line about each write of a client
    ///
    /// Changes of users, roles and members, and snapshots, get a line too. A line says who did what
    /// at which revision, and never holds a value or a password. The file is reopened after it has
    /// been renamed or deleted. The names stdout and stderr stand for those streams.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Logging")]
    audit_log: Option<String>,

    /// etcd version to report to clients [default: 3.7.1]
    ///
    /// Clients use the version to decide which features are available.
    #[arg(long, value_name = "VERSION")]
    etcd_version: Option<String>,
}

impl RawSettings {
    /// Returns settings with only the cluster bootstrap flags set.
    pub(super) fn from_initial_members(args: InitialMembersArgs) -> Self {
        Self {
            name: args.name,
            initial_cluster: args.initial_cluster,
            initial_advertise_peer_urls: args.initial_advertise_peer_urls,
            initial_cluster_token: args.initial_cluster_token,
            ..Self::default()
        }
    }

    /// Selects the FoundationDB cluster with this connection string, as `--endpoint` does.
    pub(crate) fn use_fdb(&mut self, connection_string: String) -> Result<(), UsageError> {
        let store = self.store.get_or_insert_with(|| "fdb".to_owned());
        if *store != "fdb" {
            return Err(UsageError::new(format!(
                "--endpoint selects FoundationDB: remove --store {store}"
            )));
        }
        self.fdb.fdb_connection_string = Some(connection_string);
        Ok(())
    }

    /// Returns settings with only the backend flags set.
    pub(super) fn from_backend(
        store: Option<String>,
        data_dir: Option<String>,
        fdb: FdbArgs,
    ) -> Self {
        Self {
            store,
            data_dir,
            fdb,
            ..Self::default()
        }
    }
}

/// The default of each setting, in `--print-config` order. An empty string means unset.
pub(crate) const DEFAULTS: &[(&str, &str)] = &[
    ("name", "default"),
    ("store", "raft"),
    ("data-dir", "./kvtool.data"),
    ("instance", "default"),
    ("instance-from", ""),
    ("instances-operators", ""),
    ("instances-create", "true"),
    ("instances-max", "1024"),
    ("instances-size", "none"),
    ("instances-requests", "none"),
    ("instances-write-bytes", "none"),
    ("listen-client-urls", "http://127.0.0.1:2379"),
    ("listen-client-http-urls", ""),
    ("listen-metrics-urls", ""),
    ("listen-control-urls", ""),
    ("enable-grpc-gateway", "true"),
    ("cors", ""),
    ("host-whitelist", "*"),
    ("advertise-client-urls", ""),
    ("forward-writes", "true"),
    ("grpc-keepalive-interval", "2h"),
    ("grpc-keepalive-timeout", "20s"),
    ("cert-file", ""),
    ("key-file", ""),
    ("trusted-ca-file", ""),
    ("client-cert-auth", "false"),
    ("client-crl-file", ""),
    ("client-cert-allowed-hostname", ""),
    ("client-cert-allowed-cn", ""),
    ("auto-tls", "false"),
    ("self-signed-cert-validity", "1"),
    ("tls-min-version", "TLS1.2"),
    ("tls-max-version", ""),
    ("cipher-suites", ""),
    ("auth-token", "simple"),
    ("auth-token-ttl", "300"),
    ("bcrypt-cost", "10"),
    ("listen-peer-urls", ""),
    ("initial-advertise-peer-urls", ""),
    ("initial-cluster", ""),
    ("initial-cluster-state", "new"),
    ("initial-cluster-token", "etcd-cluster"),
    ("cluster-size", ""),
    ("restore-from", ""),
    ("restore-identity", ""),
    ("restore-instance-credentials", "false"),
    ("heartbeat-interval", "100"),
    ("election-timeout", "1000"),
    ("set-member-localaddr", "false"),
    ("strict-reconfig-check", "true"),
    ("max-learners", "1"),
    ("corrupt-check-time", "0s"),
    ("compact-hash-check-enabled", "false"),
    ("compact-hash-check-time", "1m"),
    ("initial-corrupt-check", "false"),
    ("auto-repair", "true"),
    ("follow", ""),
    ("follow-proxy", "false"),
    ("follow-cacert", ""),
    ("follow-cert", ""),
    ("follow-key", ""),
    ("follow-user", ""),
    ("follow-password-file", ""),
    ("peer-cert-file", ""),
    ("peer-key-file", ""),
    ("peer-client-cert-file", ""),
    ("peer-client-key-file", ""),
    ("peer-trusted-ca-file", ""),
    ("peer-auto-tls", "false"),
    ("peer-client-cert-auth", "false"),
    ("peer-crl-file", ""),
    ("peer-cert-allowed-cn", ""),
    ("peer-cert-allowed-hostname", ""),
    ("peer-skip-client-san-verification", "false"),
    ("fdb-cluster-file", ""),
    ("fdb-connection-string", ""),
    ("fdb-client-library", ""),
    ("fdb-external-client-dir", ""),
    ("fdb-tls-certificate-file", ""),
    ("fdb-tls-key-file", ""),
    ("fdb-tls-ca-file", ""),
    ("fdb-tls-verify-peers", ""),
    ("fdb-trace-dir", ""),
    ("fdb-transaction-tag", ""),
    ("fdb-priority", "default"),
    ("shard-group", ""),
    ("shard-master", ""),
    ("shard-cacert", ""),
    ("shard-cert", ""),
    ("shard-key", ""),
    ("shard-user", ""),
    ("shard-password-file", ""),
    ("shard-auth-file", ""),
    ("shard-allowed-hosts", ""),
    ("shard-pipeline", ""),
    ("shard-control-url", ""),
    ("shard-snapshot-dir", ""),
    ("max-request-bytes", "1572864"),
    ("max-txn-ops", "128"),
    ("quota-backend-bytes", "0"),
    ("max-memory", "auto"),
    ("cache-bytes", "268435456"),
    ("cache-dir", ""),
    ("cache-dir-bytes", "4GiB"),
    ("max-concurrent-streams", "4294967295"),
    ("auto-compaction-mode", "periodic"),
    ("auto-compaction-retention", "0"),
    ("watch-progress-notify-interval", "10m"),
    ("log-level", "info"),
    ("warning-unary-request-duration", "300ms"),
    ("log-format", "console"),
    ("log-outputs", "stderr"),
    ("audit-log", ""),
    ("etcd-version", "3.7.1"),
];

/// Deprecated flag names that etcd still accepts, with their current names.
pub(crate) const ALIASES: &[(&str, &str)] = &[(
    "experimental-watch-progress-notify-interval",
    "watch-progress-notify-interval",
)];
