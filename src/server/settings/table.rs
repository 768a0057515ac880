//! The declaration of each setting of a server, in the order of `--print-config`.
//!
//! A row has the flag's help, a constant with the type of the value, and the [`Key`]. The flag, the
//! `KVTOOL_` variable, the config file's key and etcd's flag all come from that row. The help gets
//! the default appended. A setting is plain text if its meaning depends on other settings.

use super::declaration::{
    Declaration, Key, Scope, Syntax, choice, directory, file, list, number, switch, text, time,
    url_list, value,
};
use super::values::*;
use crate::api::gateway::Allowed;
use crate::api::tenant::{Rotations, Rule};
use crate::api::version::EtcdVersion;
use crate::client::host_url::HostUrl;
use crate::units::{duration, limit, size};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

/// Defines a constant for each row, and `ALL`. A heading applies to the rows that follow it.
macro_rules! settings {
    ($(
        heading $heading:literal;
        $($(#[doc = $help:literal])+ $constant:ident: $type:ty = $key:expr;)+
    )+) => {
        $($(
            pub(crate) const $constant: &Key<$type> =
                &$key.help($heading, concat!($($help, "\n"),+));
        )+)+

        /// All settings.
        pub(crate) static ALL: &[&Declaration] = &[$($(&$constant.declaration,)+)+];
    };
}

/// Returns the setting that a user calls `name`. The program's own code uses the constants.
pub(crate) fn find(name: &str) -> Option<&'static Declaration> {
    ALL.iter().copied().find(|setting| setting.name == name)
}

settings! {
    heading "";

    /// Name of this member
    ///
    /// On FoundationDB, every server of an instance needs a unique name.
    NAME: String = value("name", "NAME", non_empty).default("default").in_etcd();

    /// Storage backend
    ///
    /// raft replicates the data directory across a cluster, which has one member until more are
    /// added. local uses the data directory without replication. fdb uses a FoundationDB cluster.
    /// memory keeps the data only until the process exits; with --initial-cluster, it is replicated
    /// with Raft.
    STORE: StoreKind = choice("store", "STORE", &["raft", "local", "fdb", "memory"], store)
        .default("raft");

    /// Path to the data directory
    DATA_DIR: PathBuf = Key::new("data-dir", "DIR", Syntax::Directory, non_empty)
        .default("./kvtool.data")
        .in_etcd()
        .etcd_ignores_empty();

    /// Instance (isolated keyspace) to serve
    ///
    /// One store can hold many instances, which cannot see each other's data. An instance is not a
    /// server. With --instance-from, each tenant has an instance, and this one is the operators'.
    INSTANCE: String = value("instance", "NAME", non_empty).default("default");

    /// Compress values above 1 KiB
    ///
    /// Give all servers the same value, because the one that commits a write decides. With false,
    /// new values are stored as they are. A keyspace that is restored or copied is compressed either
    /// way.
    COMPRESS_VALUES: bool = switch("compress-values").default("true");

    /// Acknowledge writes before they are on disk, for tests only
    ///
    /// The Raft log is not synced after each write. No write is lost if the process is killed, but
    /// a power loss or a crash of the machine can lose writes or corrupt the data directory. It has
    /// an effect only with --store raft.
    UNSAFE_NO_FSYNC: bool = switch("unsafe-no-fsync").in_etcd();

    heading "Multi-tenancy";

    /// Select each connection's instance by client certificate
    ///
    /// RULE is the certificate field that names the instance: client-cert (the common name),
    /// client-cert:san-dns or client-cert:san-uri. With the RULE kamaji, Kamaji creates, moves and
    /// deletes an instance for each control plane. Requires an https client URL and
    /// --trusted-ca-file. Without this flag, all connections use --instance.
    INSTANCE_FROM: Option<Rule> = value("instance-from", "RULE", optional);

    /// Change --instance-from for the whole cluster
    ///
    /// A server whose --instance-from differs from the cluster's serves no client. Its error gives
    /// the NUMBER of the next change, and says what happens to the existing keys. Each NUMBER works
    /// once, so the flag can stay in the settings.
    INSTANCE_FROM_CHANGE: u64 = number("instance-from-change", "NUMBER", parsed).default("0");

    /// Names of the certificates that belong to operators
    ///
    /// A comma-separated list, compared with the field that --instance-from names. Operators can
    /// change the membership, manage instances, and use any instance with --tenant, regardless of
    /// its users and roles. Their certificates must come from the first CA in --trusted-ca-file.
    /// Requires --instance-from.
    INSTANCES_OPERATORS: Vec<String> = list("instances-operators", "NAMES", trimmed_names)
        .only(Scope::Tenants);

    /// CAs that count as one, as OLD=NEW,...
    ///
    /// A tenant belongs to the CA of its first client, and refuses the clients of other CAs. Use
    /// this setting when a CA gets a new key, and keep it afterwards. Each CA is given as the
    /// SHA-256 hash of its public key, which the server logs when it refuses a client.
    /// OLD=NEW=NEWER adds a third.
    INSTANCES_CA_ROTATIONS: Rotations = list("instances-ca-rotations", "HASHES", parsed)
        .only(Scope::Tenants);

    /// Create a tenant's instance on its first request
    ///
    /// With false, only `kvtool instance` creates instances, so a deleted tenant stays deleted.
    INSTANCES_CREATE: bool = switch("instances-create").default("true").only(Scope::Tenants);

    /// Maximum number of open instances
    ///
    /// Requires --instance-from.
    INSTANCES_MAX: usize = number("instances-max", "COUNT", at_least_one)
        .default("1024")
        .only(Scope::Tenants);

    /// Size limit per instance, such as 2GiB
    ///
    /// Requires --instance-from. Use `kvtool instance` to override it for one instance.
    INSTANCES_SIZE: u64 = number("instances-size", "BYTES", limit::size)
        .default("none")
        .only(Scope::Tenants);

    /// Requests per second per instance
    ///
    /// Requires --instance-from. Use `kvtool instance` to override it for one instance.
    INSTANCES_REQUESTS: u64 = number("instances-requests", "COUNT", limit::count)
        .default("none")
        .only(Scope::Tenants);

    /// Bytes written per second per instance
    ///
    /// Accepts units, such as 4MiB. Requires --instance-from. Use `kvtool instance` to
    /// override it for one instance.
    INSTANCES_WRITE_BYTES: u64 = number("instances-write-bytes", "BYTES", limit::size)
        .default("none")
        .only(Scope::Tenants);

    heading "Network";

    /// URLs to listen on for clients
    ///
    /// A comma-separated list of http://, https://, unix:// or unixs:// URLs. Each host must be an
    /// IP address or localhost.
    LISTEN_CLIENT_URLS: Vec<HostUrl> = url_list("listen-client-urls")
        .default("http://127.0.0.1:2379")
        .in_etcd()
        .etcd_default("http://localhost:2379");

    /// Separate URLs to listen on for HTTP clients
    ///
    /// A comma-separated list. When it is set, --listen-client-urls serves only gRPC.
    LISTEN_CLIENT_HTTP_URLS: Vec<HostUrl> = url_list("listen-client-http-urls").in_etcd();

    /// Extra URLs to listen on for metrics and health checks
    ///
    /// A comma-separated list. These URLs serve only /metrics, /health, /livez, /readyz and
    /// /debug/vars. The client URLs serve these paths too, except for /metrics with
    /// --instance-from.
    LISTEN_METRICS_URLS: Vec<HostUrl> = url_list("listen-metrics-urls").in_etcd();

    /// URLs to listen on for `kvtool instance` commands
    ///
    /// Each must be unix://PATH, or http:// on a loopback address, because any client that can
    /// connect can delete instances.
    LISTEN_CONTROL_URLS: Vec<HostUrl> = url_list("listen-control-urls");

    /// Serve the etcd API as JSON over HTTP
    ENABLE_GRPC_GATEWAY: bool = switch("enable-grpc-gateway").default("true").in_etcd();

    /// Origins allowed to make cross-origin HTTP requests
    ///
    /// A comma-separated list, or * for any origin. The server's own origin is always allowed if
    /// its host is an IP address or localhost.
    CORS: Allowed = list("cors", "ORIGINS", origins).in_etcd().etcd_default("*");

    /// Host names accepted in HTTP requests without TLS
    ///
    /// A comma-separated list, or * for any host.
    HOST_WHITELIST: Allowed = list("host-whitelist", "HOSTS", hosts).default("*").in_etcd();

    /// Client URLs to advertise [default: --listen-client-urls]
    ADVERTISE_CLIENT_URLS: Vec<HostUrl> = url_list("advertise-client-urls")
        .in_etcd()
        .etcd_default("http://localhost:2379");

    /// Forward writes to the leader
    ///
    /// Applies when several servers serve one instance.
    FORWARD_WRITES: bool = switch("forward-writes").default("true");

    /// Ping interval on idle connections; 0 disables
    GRPC_KEEPALIVE_INTERVAL: Duration = time("grpc-keepalive-interval", duration::parse)
        .default("2h")
        .in_etcd();

    /// Time to wait for a ping response
    ///
    /// The connection is closed if no response arrives in time. 0 disables pings.
    GRPC_KEEPALIVE_TIMEOUT: Duration = time("grpc-keepalive-timeout", duration::parse)
        .default("20s")
        .in_etcd();

    heading "TLS";

    /// Server certificate (PEM), required for https
    CERT_FILE: Option<PathBuf> = file("cert-file").in_etcd();

    /// Private key for --cert-file (PEM)
    KEY_FILE: Option<PathBuf> = file("key-file").in_etcd();

    /// CA certificates for verifying clients (PEM)
    ///
    /// When this is set, every client must present a certificate signed by one of these CAs.
    TRUSTED_CA_FILE: Option<PathBuf> = file("trusted-ca-file").in_etcd();

    /// Authenticate users by client certificate
    ///
    /// The certificate's common name is the user name. Requires --trusted-ca-file, which makes
    /// client certificates mandatory even without this flag.
    CLIENT_CERT_AUTH: bool = switch("client-cert-auth").in_etcd();

    /// Revocation list for client certificates (PEM or DER)
    CLIENT_CRL_FILE: Option<PathBuf> = file("client-crl-file").in_etcd();

    /// Host names allowed in client certificates
    ///
    /// A comma-separated list. A client certificate must be valid for at least one of them. By
    /// default, any host name is allowed.
    CLIENT_CERT_ALLOWED_HOSTNAME: Vec<String> = list("client-cert-allowed-hostname", "HOSTS", names)
        .in_etcd();

    /// Common names allowed in client certificates
    ///
    /// A comma-separated list. By default, any common name is allowed.
    CLIENT_CERT_ALLOWED_CN: Vec<String> = list("client-cert-allowed-cn", "NAMES", names).in_etcd();

    /// Use a self-signed certificate for clients
    ///
    /// The certificate is generated and stored in the data directory.
    AUTO_TLS: bool = switch("auto-tls").in_etcd();

    /// Validity of self-signed certificates in years
    SELF_SIGNED_CERT_VALIDITY: u32 =
        Key::new("self-signed-cert-validity", "YEARS", Syntax::Years, at_least_one)
            .default("1")
            .in_etcd();

    /// Minimum TLS version: TLS1.2 or TLS1.3
    TLS_MIN_VERSION: Option<String> = text("tls-min-version", "VERSION")
        .default("TLS1.2")
        .in_etcd()
        .etcd_ignores_empty();

    /// Maximum TLS version [default: the newest supported]
    TLS_MAX_VERSION: Option<String> = text("tls-max-version", "VERSION").in_etcd();

    /// TLS 1.2 cipher suites, comma-separated [default: all supported]
    CIPHER_SUITES: Option<String> = list("cipher-suites", "NAMES", optional).in_etcd();

    heading "Authentication";

    /// Turn authentication on, with the password of the user root in this file
    ///
    /// At each start, before it serves a client, the server adds that user or resets its password.
    ROOT_PASSWORD_FILE: Option<PathBuf> = file("root-password-file");

    /// Auth token type: simple or jwt
    ///
    /// For JSON Web Tokens, use jwt,sign-method=METHOD,priv-key=FILE,pub-key=FILE,ttl=DURATION.
    AUTH_TOKEN: Option<String> = text("auth-token", "TOKEN")
        .default("simple")
        .in_etcd()
        .etcd_ignores_empty();

    /// Idle lifetime of a simple token in seconds
    ///
    /// Also accepts a duration, such as 5m.
    AUTH_TOKEN_TTL: Duration = number("auth-token-ttl", "SECONDS", seconds)
        .default("300")
        .in_etcd();

    /// bcrypt cost factor for passwords (4 to 31)
    BCRYPT_COST: u32 = number("bcrypt-cost", "COST", bcrypt_cost).default("10").in_etcd();

    heading "Cluster";

    /// URLs to listen on for peer traffic
    ///
    /// A comma-separated list. A single-member cluster does not need one.
    LISTEN_PEER_URLS: Vec<HostUrl> = url_list("listen-peer-urls")
        .only(Scope::Raft)
        .in_etcd()
        .etcd_default("http://localhost:2380");

    /// Peer URLs to advertise [default: --listen-peer-urls]
    ///
    /// A comma-separated list. If --listen-peer-urls is not set either, the default is
    /// http://localhost:2380.
    INITIAL_ADVERTISE_PEER_URLS: Vec<HostUrl> = url_list("initial-advertise-peer-urls")
        .in_etcd()
        .etcd_default("http://localhost:2380");

    /// Initial cluster members, as NAME=URL,...
    ///
    /// Lists every member, including this one, when a cluster is bootstrapped or joined. By
    /// default, this is the only member.
    INITIAL_CLUSTER: BTreeMap<String, Vec<HostUrl>> = list("initial-cluster", "MEMBERS", members)
        .only(Scope::Raft)
        .in_etcd();

    /// Bootstrap a new cluster or join one
    INITIAL_CLUSTER_STATE: bool =
        choice("initial-cluster-state", "INITIAL_CLUSTER_STATE", &["new", "existing"], is_existing)
            .default("new")
            .only(Scope::Raft)
            .in_etcd();

    /// Unique token for a new cluster
    ///
    /// Distinguishes clusters that are bootstrapped with the same members.
    INITIAL_CLUSTER_TOKEN: String = value("initial-cluster-token", "TOKEN", non_empty)
        .default("etcd-cluster")
        .only(Scope::Raft)
        .in_etcd()
        .etcd_ignores_empty();

    /// Let the cluster manage its membership, with this many members
    ///
    /// The first COUNT servers in --initial-cluster are the members. A server that has lost its
    /// data is replaced, and a new size adds or removes members. A value with a / names a file that
    /// holds the number, and a change of that file needs no restart.
    CLUSTER_SIZE: Option<String> = text("cluster-size", "COUNT|FILE");

    /// How long a signal waits until the cluster can spare this server
    ///
    /// The server keeps serving until the other members have a quorum without it, or have removed
    /// it. After a start, it is ready only once it has connected to all members that are up.
    /// Requires --cluster-size.
    SHUTDOWN_WAIT: Duration = time("shutdown-wait", duration::parse)
        .default("0s")
        .only(Scope::ManagedCluster);

    heading "Restore";

    /// Backup archive to restore if all servers are empty
    ///
    /// This is the URL that `kvtool backup run` writes to, or a snapshot file. Requires
    /// --cluster-size.
    RESTORE_FROM: Option<String> = text("restore-from", "URL").only(Scope::ManagedCluster);

    /// Restore this time or revision, or `latest`, as a copy
    ///
    /// The copy does not inherit the archive: its backup needs another URL, or --take-over.
    RESTORE_AT: Option<String> = text("restore-at", "WHEN").only(Scope::Restore);

    /// File with the age secret keys of an encrypted --restore-from
    RESTORE_IDENTITY: Option<PathBuf> = file("restore-identity").only(Scope::Restore);

    /// Let --restore-from use the cloud's metadata service
    RESTORE_INSTANCE_CREDENTIALS: bool = switch("restore-instance-credentials")
        .only(Scope::Restore);

    heading "Cluster";

    /// Raft heartbeat interval in milliseconds
    ///
    /// Also accepts a duration, such as 250ms.
    HEARTBEAT_INTERVAL: u64 = number("heartbeat-interval", "MS", milliseconds)
        .default("100")
        .only(Scope::Raft)
        .in_etcd();

    /// Raft election timeout in milliseconds
    ///
    /// A follower starts an election after this long without a heartbeat. Must be at least 5 times
    /// --heartbeat-interval, and at most 50000. Also accepts a duration, such as 2s.
    ELECTION_TIMEOUT: u64 = number("election-timeout", "MS", milliseconds)
        .default("1000")
        .only(Scope::Raft)
        .in_etcd();

    /// Prefer the member with the highest number as the leader
    ///
    /// Any member can win an election. It then transfers the leadership to a member with a higher
    /// priority, once that one is healthy and has caught up. Give -1 to a member that should not
    /// stay the leader. `kvtool move-leader` overrides the priorities for 300 election timeouts.
    LEADER_PRIORITY: i64 = number("leader-priority", "NUMBER", whole_number)
        .default("0")
        .adjust(|flag| flag.allow_negative_numbers(true));

    /// Connect to peers from the advertised address
    ///
    /// The source address is the first non-loopback IP address in --initial-advertise-peer-urls.
    SET_MEMBER_LOCALADDR: bool = switch("set-member-localaddr")
        .only(Scope::Raft)
        .etcd_gate("SetMemberLocalAddr");

    /// Reject membership changes that risk quorum
    STRICT_RECONFIG_CHECK: bool = switch("strict-reconfig-check")
        .default("true")
        .only(Scope::Raft)
        .in_etcd();

    /// Maximum number of learners
    MAX_LEARNERS: u16 = number("max-learners", "COUNT", at_least_one)
        .default("1")
        .only(Scope::Raft)
        .in_etcd();

    heading "Corruption checks";

    /// Interval between corruption checks; 0 disables
    ///
    /// A check compares the keyspaces of all members and raises the CORRUPT alarm for a member that
    /// differs. It does not apply to a single server or to FoundationDB.
    CORRUPT_CHECK_TIME: Duration = time("corrupt-check-time", duration::parse)
        .default("0s")
        .only(Scope::Raft)
        .in_etcd();

    /// Check for corruption after compactions
    COMPACT_HASH_CHECK_ENABLED: bool = switch("compact-hash-check-enabled")
        .only(Scope::Raft)
        .etcd_gate("CompactHashCheck");

    /// How often to look for a compaction to check
    COMPACT_HASH_CHECK_TIME: Duration = time("compact-hash-check-time", positive_duration)
        .default("1m")
        .only(Scope::Raft)
        .in_etcd();

    /// Check for corruption before serving clients
    ///
    /// The server refuses to start if its keyspace differs from that of a reachable member.
    INITIAL_CORRUPT_CHECK: bool = switch("initial-corrupt-check")
        .only(Scope::Raft)
        .etcd_gate("InitialCorruptCheck");

    /// Replace corrupt data with the leader's
    ///
    /// A member whose data files are corrupt fetches a Raft snapshot and keeps its log. It gives up
    /// after ten attempts.
    AUTO_REPAIR: bool = switch("auto-repair").default("true");

    heading "Standby";

    /// Be a standby of the etcd, kine or kvtool at these client URLs
    ///
    /// The server copies the source with its revisions, leases, users and roles. It serves reads
    /// and watches, and refuses writes until `kvtool promote`. Every member needs this setting from
    /// its first start. The standby finds the source's other members by itself. After the
    /// promotion, the setting keeps the former source fenced. On a fenced server, it names the
    /// source for `kvtool resync`.
    ///
    /// A standby is a cluster of its own, and not a Raft follower of its source. `kvtool migrate
    /// --follow` also keeps a copy current, but does not serve it.
    FOLLOW: Option<String> = list("follow", "URL,...", optional);

    /// Send writes to the source instead of refusing them
    ///
    /// Clients can then use either side. The source's users and roles apply to them.
    FOLLOW_PROXY: bool = switch("follow-proxy").only(Scope::Standby);

    /// Copy only the source's own keyspace
    ///
    /// A standby needs this if its source is the master of a sharded service, or has tenants and
    /// takes the standby for an operator. It has none of the keys of the groups or tenants.
    FOLLOW_OWN_KEYSPACE: bool = switch("follow-own-keyspace").only(Scope::Standby);

    /// CA bundle for verifying the source's certificates
    FOLLOW_CACERT: Option<PathBuf> = file("follow-cacert").only(Scope::Standby);

    /// Client certificate for the source
    ///
    /// The standby must then require certificates from its own clients, except on an http
    /// URL on loopback.
    FOLLOW_CERT: Option<PathBuf> = file("follow-cert").only(Scope::Standby);

    /// Private key for --follow-cert
    FOLLOW_KEY: Option<PathBuf> = file("follow-key").only(Scope::Standby);

    /// User with the root role on the source
    FOLLOW_USER: Option<String> = text("follow-user", "NAME").only(Scope::Standby);

    /// File whose first line is the password for --follow-user
    FOLLOW_PASSWORD_FILE: Option<PathBuf> = file("follow-password-file").only(Scope::Standby);

    heading "Peer TLS";

    /// Certificate for peer connections (PEM)
    ///
    /// Used for both incoming and outgoing connections, unless --peer-client-cert-file is set.
    PEER_CERT_FILE: Option<PathBuf> = file("peer-cert-file").only(Scope::Raft).in_etcd();

    /// Private key for --peer-cert-file (PEM)
    PEER_KEY_FILE: Option<PathBuf> = file("peer-key-file").only(Scope::Raft).in_etcd();

    /// Certificate for outgoing peer connections (PEM)
    ///
    /// Defaults to --peer-cert-file.
    PEER_CLIENT_CERT_FILE: Option<PathBuf> = file("peer-client-cert-file")
        .only(Scope::Raft)
        .in_etcd();

    /// Private key for --peer-client-cert-file (PEM)
    PEER_CLIENT_KEY_FILE: Option<PathBuf> = file("peer-client-key-file")
        .only(Scope::Raft)
        .in_etcd();

    /// CA certificates for verifying peers (PEM)
    PEER_TRUSTED_CA_FILE: Option<PathBuf> = file("peer-trusted-ca-file")
        .only(Scope::Raft)
        .in_etcd();

    /// Use a self-signed certificate for peers
    ///
    /// The certificate is generated and stored in the data directory. Traffic is encrypted, but
    /// peers are not authenticated: any certificate is accepted.
    PEER_AUTO_TLS: bool = switch("peer-auto-tls").only(Scope::Raft).in_etcd();

    /// Accepted for etcd compatibility
    ///
    /// Has no effect. It requires --peer-trusted-ca-file, which already makes peer certificates
    /// mandatory.
    PEER_CLIENT_CERT_AUTH: bool = switch("peer-client-cert-auth").only(Scope::Raft).in_etcd();

    /// Revocation list for peer certificates (PEM or DER)
    PEER_CRL_FILE: Option<PathBuf> = file("peer-crl-file").only(Scope::Raft).in_etcd();

    /// Common names allowed in peer certificates
    ///
    /// A comma-separated list. By default, any common name is allowed.
    PEER_CERT_ALLOWED_CN: Vec<String> = list("peer-cert-allowed-cn", "NAMES", names)
        .only(Scope::Raft)
        .in_etcd();

    /// Host names allowed in peer certificates
    ///
    /// A comma-separated list. A peer certificate must be valid for at least one of them. By
    /// default, any host name is allowed.
    PEER_CERT_ALLOWED_HOSTNAME: Vec<String> = list("peer-cert-allowed-hostname", "HOSTS", names)
        .only(Scope::Raft)
        .in_etcd();

    /// Skip the peer certificate address check
    ///
    /// Accepts a peer from any address, even if its certificate's subject alternative names do not
    /// match that address.
    PEER_SKIP_CLIENT_SAN_VERIFICATION: bool = switch("peer-skip-client-san-verification")
        .only(Scope::Raft)
        .in_etcd();

    /// Rely on the network to protect the peer port
    ///
    /// Anyone who is accepted on the peer port can read and write all keys. If clients need
    /// credentials, a peer URL beyond loopback therefore needs https and --peer-trusted-ca-file.
    /// Use this flag instead if a firewall or a proxy lets only the members connect.
    PEER_ALLOW_UNAUTHENTICATED: bool = switch("peer-allow-unauthenticated").only(Scope::Raft);

    heading "FoundationDB";

    /// Path to the FoundationDB cluster file
    ///
    /// Defaults to the FDB_CLUSTER_FILE variable, then fdb.cluster in the working directory, then
    /// /etc/foundationdb/fdb.cluster.
    FDB_CLUSTER_FILE: Option<PathBuf> = file("fdb-cluster-file").only(Scope::Fdb).in_toolkit();

    /// Connection string to use instead of a cluster file
    ///
    /// The format is DESCRIPTION:ID@HOST:PORT,...
    FDB_CONNECTION_STRING: Option<String> = text("fdb-connection-string", "STRING")
        .only(Scope::Fdb)
        .in_toolkit();

    /// Client library, version 7.1 or later
    ///
    /// Defaults to libfdb_c.so on the system library path.
    FDB_CLIENT_LIBRARY: Option<PathBuf> = file("fdb-client-library").only(Scope::Fdb).in_toolkit();

    /// Directory of client libraries for other versions
    ///
    /// The multi-version client uses the library that matches the cluster.
    FDB_EXTERNAL_CLIENT_DIR: Option<PathBuf> = directory("fdb-external-client-dir")
        .only(Scope::Fdb)
        .in_toolkit();

    /// TLS certificate for FoundationDB (PEM)
    ///
    /// Defaults to the FDB_TLS_CERTIFICATE_FILE variable.
    FDB_TLS_CERTIFICATE_FILE: Option<PathBuf> = file("fdb-tls-certificate-file")
        .only(Scope::Fdb)
        .in_toolkit();

    /// Private key for --fdb-tls-certificate-file (PEM)
    ///
    /// Defaults to the FDB_TLS_KEY_FILE variable. The key's password is read from FDB_TLS_PASSWORD.
    FDB_TLS_KEY_FILE: Option<PathBuf> = file("fdb-tls-key-file").only(Scope::Fdb).in_toolkit();

    /// CA certificates for verifying FoundationDB (PEM)
    ///
    /// Defaults to the FDB_TLS_CA_FILE variable.
    FDB_TLS_CA_FILE: Option<PathBuf> = file("fdb-tls-ca-file").only(Scope::Fdb).in_toolkit();

    /// Peer verification rule, in FoundationDB's syntax
    ///
    /// Defaults to the FDB_TLS_VERIFY_PEERS variable.
    FDB_TLS_VERIFY_PEERS: Option<String> = text("fdb-tls-verify-peers", "RULE")
        .only(Scope::Fdb)
        .in_toolkit();

    /// Write client trace logs to this directory
    FDB_TRACE_DIR: Option<PathBuf> = directory("fdb-trace-dir").only(Scope::Fdb).in_toolkit();

    /// Transaction tag for throttling and quotas
    ///
    /// Applies to all transactions except leader heartbeats.
    FDB_TRANSACTION_TAG: Option<String> = text("fdb-transaction-tag", "TAG")
        .only(Scope::Fdb)
        .in_toolkit();

    /// Transaction priority
    ///
    /// Applies to all transactions except leader heartbeats. Batch transactions yield to other
    /// work, and may stall completely when a machine fails.
    FDB_PRIORITY: bool = choice("fdb-priority", "FDB_PRIORITY", &["default", "batch"], is_batch)
        .default("default")
        .only(Scope::Fdb)
        .in_toolkit();

    /// Let FoundationDB measure the load of --fdb-transaction-tag
    ///
    /// Quotas need this. FoundationDB then also throttles the tag automatically when a storage
    /// server is busy, which can stop all requests for minutes. Manual throttles always apply.
    FDB_AUTO_THROTTLE: bool = switch("fdb-auto-throttle").only(Scope::Fdb);

    /// Prefer the FoundationDB processes of this datacenter
    ///
    /// Use the datacenter_id of the fdbserver processes that are nearest to this server.
    FDB_DATACENTER_ID: Option<String> = text("fdb-datacenter-id", "ID").only(Scope::Fdb);

    /// Create instances that FoundationDB lacks
    ///
    /// With false, the server waits for its own instance and refuses unknown tenants. If all
    /// servers have that, none serves an empty keyspace around a restore. `kvtool instance create`
    /// creates an instance.
    FDB_CREATE_INSTANCES: bool = switch("fdb-create-instances").default("true").only(Scope::Fdb);

    heading "Shard node";

    /// Serve the sharded service as a node of this group
    ///
    /// The client URLs then also serve the gRPC and REST APIs of `kvtool shard serve` for the keys
    /// of this group, and the server registers the group with --shard-master. The default of
    /// --max-request-bytes becomes 10 MiB.
    SHARD_GROUP: Option<String> = text("shard-group", "NAME").only(Scope::ShardNode);

    /// Client URLs of the master, comma-separated
    SHARD_MASTER: Option<String> = list("shard-master", "URLS", optional).only(Scope::ShardNode);

    /// CA bundle for verifying the master and other groups
    SHARD_CACERT: Option<PathBuf> = file("shard-cacert").only(Scope::ShardNode);

    /// Client certificate for the master and other groups
    SHARD_CERT: Option<PathBuf> = file("shard-cert").only(Scope::ShardNode);

    /// Private key for --shard-cert
    SHARD_KEY: Option<PathBuf> = file("shard-key").only(Scope::ShardNode);

    /// User for the master and other groups
    SHARD_USER: Option<String> = text("shard-user", "NAME").only(Scope::ShardNode);

    /// File with the password of --shard-user
    SHARD_PASSWORD_FILE: Option<PathBuf> = file("shard-password-file").only(Scope::ShardNode);

    /// YAML file with the tokens and certificates of clients
    ///
    /// See --auth-file in `kvtool help shard serve`. The etcd API on the same ports reaches the
    /// same keys, so the server starts only if etcd's authentication is on, as with
    /// --root-password-file.
    SHARD_AUTH_FILE: Option<PathBuf> = file("shard-auth-file").only(Scope::ShardNode);

    /// Host names that REST requests may use, comma-separated, or *
    ///
    /// IP addresses and localhost are always allowed.
    SHARD_ALLOWED_HOSTS: Option<String> = list("shard-allowed-hosts", "HOSTS", optional)
        .only(Scope::ShardNode);

    /// YAML file with the stages that writes pass through
    SHARD_PIPELINE: Option<PathBuf> = file("shard-pipeline").only(Scope::ShardNode);

    /// URL to listen on for the control plane
    ///
    /// Requires an admin in --shard-auth-file. An https URL has the TLS settings of the client
    /// URLs.
    SHARD_CONTROL_URL: Option<HostUrl> = value("shard-control-url", "URL", optional)
        .only(Scope::ShardNode);

    /// Directory for the control plane's snapshot files
    SHARD_SNAPSHOT_DIR: Option<PathBuf> = directory("shard-snapshot-dir").only(Scope::ShardNode);

    heading "Limits";

    /// Maximum request size, such as 10MiB
    MAX_REQUEST_BYTES: usize = number("max-request-bytes", "BYTES", request_bytes)
        .default("1572864")
        .in_etcd();

    /// Maximum operations in a transaction
    ///
    /// The limit applies separately to the comparisons and to each branch.
    MAX_TXN_OPS: usize = number("max-txn-ops", "COUNT", at_least_one).default("128").in_etcd();

    /// Storage quota, such as 8GiB
    ///
    /// When keys and their history exceed the quota, the NOSPACE alarm is raised and writes that
    /// add data are rejected. 0 or less is unlimited.
    QUOTA_BACKEND_BYTES: Option<u64> = number("quota-backend-bytes", "BYTES", quota_bytes)
        .default("0")
        .adjust(|flag| flag.allow_hyphen_values(true))
        .in_etcd();

    /// Memory limit for the server, such as 2GiB
    ///
    /// auto follows the limit of the cgroup, or else is the machine's memory, and 0 is unlimited.
    /// Near the limit, caches shrink, large reads wait, and requests are rejected with
    /// RESOURCE_EXHAUSTED. The limit does not cover the data of --store memory. The minimum is
    /// 128MiB.
    MAX_MEMORY: MemoryLimit = value("max-memory", "BYTES", memory_limit).default("auto");

    /// Read cache size, such as 64MiB
    ///
    /// The default shrinks to a quarter of --max-memory if that is less.
    /// With --instance-from, each open instance has its own key cache. With --store raft or local,
    /// a quarter of the size (at most 64MiB) caches disk blocks. 0 disables the key cache.
    CACHE_BYTES: usize = number("cache-bytes", "BYTES", size::parse).default("268435456");

    /// Directory for a disk cache of values from FoundationDB
    ///
    /// Values above 1KiB that do not fit in --cache-bytes are read from this directory instead of
    /// the cluster. Each server needs its own directory, which must hold nothing else. The cache
    /// starts empty every time, and losing it loses no data. Requires --store fdb.
    CACHE_DIR: Option<PathBuf> = directory("cache-dir").only(Scope::DiskCache);

    /// Size of the cache in --cache-dir
    ///
    /// The server reserves this disk space when it starts. Each value takes a multiple of 4KiB. All
    /// instances share the cache. The minimum is 128MiB.
    CACHE_DIR_BYTES: usize = value("cache-dir-bytes", "BYTES", disk_cache_bytes)
        .default("4GiB")
        .only(Scope::DiskCache);

    /// Maximum streams per connection
    ///
    /// 0 is unlimited. The calls of one connection may also use at most 512MiB of memory, which
    /// fits about 28,000 streams. Setting this flag raises that limit to 32KiB per stream.
    MAX_CONCURRENT_STREAMS: u32 = number("max-concurrent-streams", "COUNT", streams)
        .default("4294967295")
        .in_etcd();

    heading "History";

    /// How history retention is measured
    ///
    /// With periodic, --auto-compaction-retention is a duration. With revision, it is a number of
    /// revisions.
    AUTO_COMPACTION_MODE: CompactionMode = choice(
        "auto-compaction-mode",
        "AUTO_COMPACTION_MODE",
        &["periodic", "revision"],
        compaction_mode,
    )
    .default("periodic")
    .in_etcd();

    /// History to keep; 0 disables auto-compaction
    ///
    /// In periodic mode, a duration such as 30m, or a number of hours. In revision mode, a number
    /// of revisions.
    AUTO_COMPACTION_RETENTION: Option<String> =
        number("auto-compaction-retention", "RETENTION", optional)
            .default("0")
            .in_etcd()
            .etcd_ignores_empty();

    /// Interval of watch progress notifications
    ///
    /// Notifications go to idle watchers that requested them. The minimum is 100ms.
    WATCH_PROGRESS_NOTIFY_INTERVAL: Duration =
        time("watch-progress-notify-interval", progress_interval)
            .default("10m")
            .alias("experimental-watch-progress-notify-interval")
            .in_etcd();

    /// Least time between extra progress notifications
    ///
    /// For a moment after a client has requested progress, its watchers with progress_notify are
    /// notified of new revisions without asking. The consistent reads of a Kubernetes API server
    /// then need not wait for its timer. 0 turns the extra notifications off.
    WATCH_EXTRA_PROGRESS_INTERVAL: Duration =
        time("watch-extra-progress-interval", extra_progress_interval).default("5ms");

    heading "Logging";

    /// Minimum log level
    LOG_LEVEL: tracing::Level =
        choice("log-level", "LOG_LEVEL", &["debug", "info", "warn", "error"], log_level)
            .default("info")
            .in_etcd()
            .etcd_ignores_empty();

    /// Log requests slower than this
    ///
    /// At most ten such warnings are logged per second.
    WARNING_UNARY_REQUEST_DURATION: Duration =
        time("warning-unary-request-duration", duration::parse).default("300ms").in_etcd();

    /// Log format
    LOG_FORMAT: bool = choice("log-format", "LOG_FORMAT", &["console", "json"], is_json)
        .default("console")
        .in_etcd()
        .etcd_default("json")
        .etcd_ignores_empty();

    /// Log destinations
    ///
    /// A comma-separated list of stderr, stdout and file paths.
    LOG_OUTPUTS: BTreeSet<Output> = list("log-outputs", "OUTPUTS", log_outputs)
        .default("stderr")
        .in_etcd();

    /// File for one JSON line about each write of a client
    ///
    /// Changes of users, roles and members, and snapshots, get a line too. A line says who did what
    /// at which revision, and never holds a value or a password. The file is reopened after it has
    /// been renamed or deleted. The names stdout and stderr stand for those streams.
    AUDIT_LOG: Option<PathBuf> = file("audit-log");

    heading "";

    /// etcd version to report to clients
    ///
    /// Clients use the version to decide which features are available.
    ETCD_VERSION: EtcdVersion = value("etcd-version", "VERSION", parsed).default("3.7.1");
}
