//! Settings of the Raft cluster that a member bootstraps or joins.

use super::layers::{Layers, variable};
use super::listen::listen_urls;
use super::table::*;
use super::{HostUrl, RawSettings, StoreKind, tls_files, values};
use crate::error::UsageError;
use crate::net::tls::{self, Side};
use crate::net::transport::listener::ListenAddress;
use crate::server::membership::peer_urls;
use crate::store::local::{ETCD_DATABASE, FORMAT, TAKEOVER_DIR};
use crate::store::raft::{Policy, Raft};
use clap::Args;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The maximum election timeout in milliseconds, as in etcd.
const ELECTION_TIMEOUT_MAX: u64 = 50_000;
/// The minimum election timeout in heartbeats, as in etcd.
const HEARTBEATS_MIN: u64 = 5;
/// The default advertised peer URL, as in etcd.
const PEER_URL: &str = "http://localhost:2380";

/// The validated cluster settings of a Raft member.
#[derive(Debug, Clone)]
pub struct ClusterConfig {
    /// Peer listen URLs. May be empty.
    pub listen: Vec<HostUrl>,
    /// Advertised peer URLs. Never empty.
    pub advertised: Vec<HostUrl>,
    /// The names and peer URLs of the initial members, including this one.
    pub initial: BTreeMap<String, Vec<HostUrl>>,
    /// The error to report if this member does not match `initial`. It is deferred because a member
    /// with existing data reads the membership from its data directory, and because no names have
    /// been resolved yet.
    pub unlisted: Option<UsageError>,
    /// Distinguishes clusters that have the same initial members.
    pub token: String,
    /// Whether this member joins an existing cluster to which it has been added.
    pub joins: bool,
    /// The Raft heartbeat interval.
    pub heartbeat: Duration,
    /// The election timeout, in heartbeats.
    pub election_heartbeats: usize,
    /// The restrictions on membership changes.
    pub policy: Policy,
    /// When corruption checks run.
    pub corruption_check: CorruptionCheck,
    /// The source address of outgoing peer connections, if one is required.
    pub source_address: Option<IpAddr>,
    /// TLS options, if peers use TLS.
    pub tls: Option<tls::Options>,
    /// Whether the operator relies on the network to keep others away from the peer ports.
    pub allows_any_peer: bool,
    /// The certificate and key for outgoing peer connections, if they differ from those in `tls`.
    pub client_identity: Option<(PathBuf, PathBuf)>,
}

/// Returns the certificate and key files for outgoing peer connections.
fn client_identity(layers: &Layers) -> Result<Option<(PathBuf, PathBuf)>, UsageError> {
    match (
        layers.value(PEER_CLIENT_CERT_FILE)?,
        layers.value(PEER_CLIENT_KEY_FILE)?,
    ) {
        (Some(certificate), Some(key)) => Ok(Some((certificate, key))),
        (Some(_), None) => {
            let problem = "a certificate needs its key: add --peer-client-key-file";
            Err(layers.get(PEER_CLIENT_CERT_FILE).refuse(problem))
        }
        (None, Some(_)) => {
            let problem = "a key needs its certificate: add --peer-client-cert-file";
            Err(layers.get(PEER_CLIENT_KEY_FILE).refuse(problem))
        }
        (None, None) => Ok(None),
    }
}

/// Returns the source address for peer connections: the first routable advertised IP address.
fn source_address(layers: &Layers, advertised: &[HostUrl]) -> Result<Option<IpAddr>, UsageError> {
    if !layers.value(SET_MEMBER_LOCALADDR)? {
        return Ok(None);
    }

    let address = |url: &HostUrl| match &url.place {
        ListenAddress::Tcp { host, .. } => host.parse::<IpAddr>().ok(),
        ListenAddress::Unix(_) => None,
    };
    let mut addresses = advertised.iter().filter_map(address);
    let routable = addresses.find(|ip| !ip.is_loopback() && !ip.is_unspecified());
    if routable.is_none() {
        tracing::warn!(
            "--set-member-localaddr is ignored: --initial-advertise-peer-urls has no \
             non-loopback IP address"
        );
    }
    Ok(routable)
}

/// The schedule of corruption checks, which compare the members' keyspaces.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CorruptionCheck {
    /// The interval of periodic checks.
    pub every: Option<Duration>,
    /// The interval of checks that run only if there has been a compaction.
    pub after_compactions: Option<Duration>,
    /// Whether to check before serving clients.
    pub at_start: bool,
}

impl CorruptionCheck {
    fn validate(layers: &Layers) -> Result<Self, UsageError> {
        let every = layers.value(CORRUPT_CHECK_TIME)?;
        let compaction_interval = layers.value(COMPACT_HASH_CHECK_TIME)?;
        let checks_compactions = layers.value(COMPACT_HASH_CHECK_ENABLED)?;
        Ok(Self {
            every: Some(every).filter(|time| !time.is_zero()),
            after_compactions: checks_compactions.then_some(compaction_interval),
            at_start: layers.value(INITIAL_CORRUPT_CHECK)?,
        })
    }
}

/// The bootstrap configuration of a cluster, as given to one member.
#[derive(Debug, Clone)]
pub struct InitialMembers {
    /// The name of this member.
    pub name: String,
    /// The names and peer URLs of all initial members.
    pub initial: BTreeMap<String, Vec<HostUrl>>,
    /// Distinguishes clusters that have the same initial members.
    pub token: String,
}

/// Flags for bootstrapping a cluster from a snapshot.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Cluster")]
pub struct InitialMembersArgs {
    /// Name of the member to restore [default: default]
    #[arg(long, requires = "initial_cluster")]
    name: Option<String>,
    /// Members of the new cluster, as NAME=URL,...
    ///
    /// The list includes this member. By default, the server that starts on the directory forms a
    /// single-member cluster.
    #[arg(long, value_name = "MEMBERS", env = "KVTOOL_INITIAL_CLUSTER")]
    initial_cluster: Option<String>,
    /// Peer URLs of this member [default: http://localhost:2380]
    #[arg(long, value_name = "URLS", requires = "initial_cluster")]
    initial_advertise_peer_urls: Option<String>,
    /// Unique token for the new cluster [default: etcd-cluster]
    ///
    /// Distinguishes clusters that are bootstrapped with the same members.
    #[arg(long, value_name = "TOKEN", requires = "initial_cluster")]
    initial_cluster_token: Option<String>,
}

impl InitialMembersArgs {
    /// Returns whether flags request a cluster. The environment does not count, because it may be
    /// meant for a server on this machine.
    pub fn are_flags(&self) -> bool {
        let members = self.initial_cluster.as_ref();
        let variable = std::env::var(variable(INITIAL_CLUSTER.name)).ok();
        let others = [
            &self.name,
            &self.initial_advertise_peer_urls,
            &self.initial_cluster_token,
        ];
        // clap fills `initial_cluster` from the flag or from the variable. The value is known to
        // come from the flag only if it differs from the variable.
        let is_list_from_flag = members.is_some() && members != variable.as_ref();
        is_list_from_flag || others.into_iter().any(Option::is_some)
    }
}

impl InitialMembers {
    /// Validates the flags and environment variables. Returns `None` if no cluster is requested.
    ///
    /// # Errors
    ///
    /// Fails if a value is invalid or this member is not in the list.
    pub fn given(args: InitialMembersArgs) -> Result<Option<Self>, UsageError> {
        if args.initial_cluster.is_none() {
            return Ok(None);
        }

        let flags = RawSettings::default()
            .with(NAME, args.name)
            .with(INITIAL_CLUSTER, args.initial_cluster)
            .with(
                INITIAL_ADVERTISE_PEER_URLS,
                args.initial_advertise_peer_urls,
            )
            .with(INITIAL_CLUSTER_TOKEN, args.initial_cluster_token);
        let layers = Layers::of_process(&flags, None)?;
        let name = layers.value(NAME)?;
        let mut advertised = layers.value(INITIAL_ADVERTISE_PEER_URLS)?;
        if advertised.is_empty() {
            advertised = values::urls(PEER_URL).unwrap_or_default();
        }

        let (members, unlisted) = Self::validate(&layers, &name, &advertised, false)?;
        // `unlisted` results from comparing the URLs as text. It stands only if they also differ
        // once their names are resolved.
        let listed = Vec::from_iter(members.initial.get(&name).cloned());
        match (unlisted, peer_urls::find_now(&advertised, &listed)) {
            (Some(unlisted), Ok(None)) => Err(unlisted),
            (Some(unlisted), Err(error)) => Err(UsageError::new(format!("{unlisted}; {error}"))),
            _ => Ok(Some(members)),
        }
    }

    /// Returns the initial members, and a deferred error if the member `name` does not match them.
    fn validate(
        layers: &Layers,
        name: &str,
        advertised: &[HostUrl],
        is_restart: bool,
    ) -> Result<(Self, Option<UsageError>), UsageError> {
        let cluster = layers.get(INITIAL_CLUSTER);
        let is_name_character = |letter: char| letter.is_alphanumeric() || ".-_".contains(letter);
        let mut initial = match layers.value(INITIAL_CLUSTER) {
            // A member with data reads its membership from disk, so it can ignore a placeholder
            // such as `none`. A malformed list of addresses is still an error, because the member
            // asks the servers in that list whether its own data is outdated.
            Err(error) if is_restart && cluster.text.chars().all(is_name_character) => {
                tracing::warn!(%error, "ignoring --initial-cluster, because this member has data");
                BTreeMap::new()
            }
            parsed => parsed?,
        };

        if initial.is_empty() {
            initial.insert(name.to_owned(), advertised.to_vec());
        }
        if initial.contains_key("") && !initial.contains_key(name) {
            return Err(cluster.refuse(format!(
                "only other members may lack a name: add {name}=URL"
            )));
        }

        let listed = check_member_listed(&initial, name, advertised);
        let members = Self {
            name: name.to_owned(),
            initial,
            token: layers.value(INITIAL_CLUSTER_TOKEN)?,
        };
        Ok((members, listed.err().map(|problem| cluster.refuse(problem))))
    }
}

impl ClusterConfig {
    /// Validates the cluster settings of the member `name`.
    pub(super) fn validate(
        layers: &Layers,
        name: &str,
        seen: &mut HashSet<ListenAddress>,
    ) -> Result<Self, UsageError> {
        let listen_setting = layers.get(LISTEN_PEER_URLS);
        let listen = listen_urls(layers, LISTEN_PEER_URLS, seen)?;
        let mut advertised = layers.value(INITIAL_ADVERTISE_PEER_URLS)?;
        if advertised.is_empty() {
            advertised = if listen.is_empty() {
                values::urls(PEER_URL).unwrap_or_default()
            } else {
                listen.clone()
            };
        }

        let joins = layers.value(INITIAL_CLUSTER_STATE)?;
        let (members, unlisted) =
            InitialMembers::validate(layers, name, &advertised, has_stored_members(layers))?;
        let InitialMembers { initial, token, .. } = members;
        // As in etcd, a joining member uses the URLs that it was added with, regardless of its
        // flags.
        let is_listed_joiner = joins && initial.contains_key(name);
        let unlisted = if is_listed_joiner { None } else { unlisted };

        // The servers of a cluster that manages its membership find each other by their names.
        let is_managed =
            layers.value(STORE)? == StoreKind::Memory || !layers.get(CLUSTER_SIZE).text.is_empty();
        if is_managed && initial.contains_key("") {
            let problem = "with --cluster-size or --store memory, every member needs a name";
            return Err(layers.get(INITIAL_CLUSTER).refuse(problem));
        }
        if initial.len() > 1 && listen.is_empty() {
            let problem =
                "a cluster of several members needs a peer listener: add --listen-peer-urls";
            return Err(layers.get(INITIAL_CLUSTER).refuse(problem));
        }

        // Behind a proxy that terminates TLS, outgoing peer connections still need certificates.
        let mut all_urls = advertised.iter().chain(initial.values().flatten());
        let has_certificate = !layers.get(PEER_CERT_FILE).text.is_empty();
        let calls_with_tls = has_certificate && all_urls.any(|url| url.tls);
        let is_encrypted = listen.iter().any(|url| url.tls) || calls_with_tls;
        let tls = tls_files(layers, Side::Peer, is_encrypted.then_some(listen_setting))?;

        let (heartbeat, election_heartbeats) = raft_timing(layers)?;
        Ok(Self {
            listen,
            initial,
            unlisted,
            token,
            joins,
            heartbeat,
            election_heartbeats,
            policy: Policy {
                is_strict: layers.value(STRICT_RECONFIG_CHECK)?,
                learners_max: layers.value(MAX_LEARNERS)?.into(),
            },
            corruption_check: CorruptionCheck::validate(layers)?,
            source_address: source_address(layers, &advertised)?,
            tls,
            allows_any_peer: layers.value(PEER_ALLOW_UNAUTHENTICATED)?,
            advertised,
            client_identity: client_identity(layers)?,
        })
    }

    /// Returns whether the member has peer ports, and none of them accepts a plain connection.
    pub(crate) fn listens_only_with_tls(&self) -> bool {
        !self.listen.is_empty() && self.listen.iter().all(|url| url.tls)
    }

    /// Fails unless `initial` lists the member `name` at the addresses that it advertises.
    pub(crate) async fn check_listed(&self, name: &str) -> Result<(), UsageError> {
        let Some(unlisted) = &self.unlisted else {
            return Ok(());
        };
        let listed = Vec::from_iter(self.initial.get(name).cloned());
        match peer_urls::find(&self.advertised, &listed).await {
            Ok(Some(_)) => Ok(()),
            Ok(None) => Err(unlisted.clone()),
            Err(error) => Err(UsageError::new(format!("{unlisted}; {error}"))),
        }
    }

    /// Returns how long a request may take. As in etcd, that covers an election and a slow disk.
    pub(super) fn request_timeout(&self) -> Duration {
        Duration::from_secs(5) + 2 * self.heartbeat * self.election_heartbeats as u32
    }

    /// Returns the minimum lease TTL in seconds. As in etcd, it outlasts an election, so that
    /// clients can keep leases alive across a leader change.
    pub fn min_ttl_seconds(&self) -> i64 {
        let heartbeats = 3 * self.election_heartbeats / 2;
        let time = self.heartbeat * heartbeats as u32;
        time.as_secs_f64().ceil() as i64
    }

    /// Returns this configuration with `name` as the only initial member.
    pub fn alone(&self, name: &str) -> Self {
        Self {
            initial: BTreeMap::from([(name.to_owned(), self.advertised.clone())]),
            unlisted: None,
            joins: false,
            ..self.clone()
        }
    }

    /// Returns this configuration with other initial members, in `--initial-cluster` syntax, and
    /// another token.
    ///
    /// # Errors
    ///
    /// Fails if the list is malformed or does not match the member `name`.
    pub fn with_initial_members(
        &self,
        name: &str,
        members: &str,
        token: &str,
    ) -> Result<Self, String> {
        let initial = values::members(members)?;
        check_member_listed(&initial, name, &self.advertised)?;
        Ok(Self {
            initial,
            unlisted: None,
            token: token.to_owned(),
            ..self.clone()
        })
    }
}

/// Returns whether the membership comes from the data directory alone, be it kvtool's or etcd's.
fn has_stored_members(layers: &Layers) -> bool {
    let data_dir = Path::new(&layers.get(DATA_DIR).text);
    let is_member = |store: &Path| store.join(FORMAT).is_file() && Raft::is_member(store);
    matches!(layers.value(STORE), Ok(StoreKind::Raft))
        && layers.get(CLUSTER_SIZE).text.is_empty()
        && (is_member(data_dir)
            || is_member(&data_dir.join(TAKEOVER_DIR))
            || data_dir.join(ETCD_DATABASE).is_file())
}

/// Checks that the member `name` is listed with its advertised URLs.
fn check_member_listed(
    initial: &BTreeMap<String, Vec<HostUrl>>,
    name: &str,
    advertised: &[HostUrl],
) -> Result<(), String> {
    let texts = |urls: &[HostUrl]| urls.iter().map(HostUrl::to_string).collect::<BTreeSet<_>>();
    let Some(listed) = initial.get(name) else {
        return Err(format!("this member is not in the list: add {name}=URL"));
    };
    if peer_urls::find_literally(advertised, std::slice::from_ref(listed)).is_none() {
        let advertised_urls = Vec::from_iter(texts(advertised)).join(",");
        return Err(format!(
            "the URLs of {name} differ from --initial-advertise-peer-urls, {advertised_urls}: they \
             must match, and member names must be unique"
        ));
    }
    Ok(())
}

/// Returns the heartbeat interval, and the election timeout in heartbeats.
fn raft_timing(layers: &Layers) -> Result<(Duration, usize), UsageError> {
    let heartbeat = layers.value(HEARTBEAT_INTERVAL)?;
    let election = layers.get(ELECTION_TIMEOUT);
    let timeout = layers.value(ELECTION_TIMEOUT)?;

    if timeout < heartbeat.saturating_mul(HEARTBEATS_MIN) {
        return Err(election.refuse(format!(
            "must be at least {HEARTBEATS_MIN} heartbeats, and --heartbeat-interval is \
             {heartbeat} ms"
        )));
    }
    if timeout > ELECTION_TIMEOUT_MAX {
        return Err(election.refuse(format!(
            "too long: the maximum is {ELECTION_TIMEOUT_MAX} ms"
        )));
    }

    let heartbeats = timeout / heartbeat;
    Ok((
        Duration::from_millis(heartbeat),
        usize::try_from(heartbeats).unwrap_or(usize::MAX),
    ))
}
