//! The flags for a Raft cluster.

use super::BooleanFlag;
use crate::server::settings::InitialMembersArgs;
use clap::Args;
use serde::Serialize;

/// How the member finds its peers, and how the membership changes.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct ClusterFlags {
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
    /// How long a signal waits until the cluster can spare this server [default: 0s]
    ///
    /// The server keeps serving until the other members have a quorum without it, or have removed
    /// it. After a start, it is ready only once it has connected to all members that are up.
    /// Requires --cluster-size.
    #[arg(long, value_name = "DURATION", help_heading = "Cluster")]
    shutdown_wait: Option<String>,
    /// Backup archive to restore if all servers are empty
    ///
    /// This is the URL that `kvtool backup run` writes to, or a snapshot file. Requires
    /// --cluster-size.
    #[arg(long, value_name = "URL", help_heading = "Restore")]
    restore_from: Option<String>,
    /// Restore this time or revision, or `latest`, as a copy
    ///
    /// The copy does not inherit the archive: its backup needs another URL, or --take-over.
    #[arg(long, value_name = "WHEN", help_heading = "Restore")]
    restore_at: Option<String>,
    /// File with the age secret keys of an encrypted --restore-from
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Restore")]
    restore_identity: Option<String>,
    /// Let --restore-from use the cloud's metadata service [default: false]
    #[arg(long, boolean(), help_heading = "Restore")]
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
    /// Prefer the member with the highest number as the leader [default: 0]
    ///
    /// Any member can win an election. It then transfers the leadership to a member with a higher
    /// priority, once that one is healthy and has caught up. Give -1 to a member that should not stay
    /// the leader. `kvtool move-leader` overrides the priorities for 300 election timeouts.
    #[arg(
        long,
        value_name = "NUMBER",
        allow_negative_numbers = true,
        help_heading = "Cluster"
    )]
    leader_priority: Option<String>,
    /// Connect to peers from the advertised address [default: false]
    ///
    /// The source address is the first non-loopback IP address in --initial-advertise-peer-urls.
    #[arg(long, boolean(), help_heading = "Cluster")]
    set_member_localaddr: Option<String>,
    /// Reject membership changes that risk quorum [default: true]
    #[arg(long, boolean(), help_heading = "Cluster")]
    strict_reconfig_check: Option<String>,
    /// Maximum number of learners [default: 1]
    #[arg(long, value_name = "COUNT", help_heading = "Cluster")]
    max_learners: Option<String>,
}

impl From<InitialMembersArgs> for ClusterFlags {
    fn from(args: InitialMembersArgs) -> Self {
        Self {
            initial_cluster: args.initial_cluster,
            initial_advertise_peer_urls: args.initial_advertise_peer_urls,
            initial_cluster_token: args.initial_cluster_token,
            ..Self::default()
        }
    }
}

/// When the members compare their keyspaces, and whether they repair them.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct CorruptionFlags {
    /// Interval between corruption checks; 0 disables [default: 0s]
    ///
    /// A check compares the keyspaces of all members and raises the CORRUPT alarm for a member that
    /// differs. It does not apply to a single server or to FoundationDB.
    #[arg(long, value_name = "DURATION", help_heading = "Corruption checks")]
    corrupt_check_time: Option<String>,
    /// Check for corruption after compactions [default: false]
    #[arg(long, boolean(), help_heading = "Corruption checks")]
    compact_hash_check_enabled: Option<String>,
    /// How often to look for a compaction to check [default: 1m]
    #[arg(long, value_name = "DURATION", help_heading = "Corruption checks")]
    compact_hash_check_time: Option<String>,
    /// Check for corruption before serving clients [default: false]
    ///
    /// The server refuses to start if its keyspace differs from that of a reachable member.
    #[arg(long, boolean(), help_heading = "Corruption checks")]
    initial_corrupt_check: Option<String>,
    /// Replace corrupt data with the leader's [default: true]
    ///
    /// A member whose data files are corrupt fetches a Raft snapshot and keeps its log. It gives up
    /// after ten attempts.
    #[arg(long, boolean(), help_heading = "Corruption checks")]
    auto_repair: Option<String>,
}
