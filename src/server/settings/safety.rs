//! Finds settings about security or data that have no effect, or that another port would bypass.

use super::declaration::{Declaration, Scope};
use super::layers::{Layers, Source};
use super::table::*;
use super::{Backend, HostUrl, Settings, tls};
use crate::error::UsageError;
use crate::net::tls::{Side, trusts_any_of};

type Check = fn(&Layers, &Settings) -> Option<UsageError>;

/// Returns the problems of settings that are otherwise valid.
pub(crate) fn problems<'a>(
    layers: &'a Layers,
    settings: &'a Settings,
) -> impl Iterator<Item = UsageError> {
    const CHECKS: [Check; 7] = [
        unused_client_tls,
        unused_peer_tls,
        unused_data_variable,
        unused_tenant_setting,
        open_client_port,
        open_peer_port,
        tenants_as_peers,
    ];
    CHECKS
        .into_iter()
        .filter_map(move |check| check(layers, settings))
}

fn unused_client_tls(layers: &Layers, settings: &Settings) -> Option<UsageError> {
    if settings.tls.is_some() {
        return None;
    }
    Some(tls::find_request(layers, Side::Client)?.refuse(
        "no client URL uses TLS, so traffic would be neither encrypted nor verified: use https in \
         --listen-client-urls, or remove the TLS settings",
    ))
}

fn unused_peer_tls(layers: &Layers, settings: &Settings) -> Option<UsageError> {
    let cluster = settings.cluster.as_ref()?;
    if cluster.tls.is_some() || cluster.listen.is_empty() {
        return None;
    }
    Some(tls::find_request(layers, Side::Peer)?.refuse(
        "no peer URL uses TLS, so traffic would be neither encrypted nor verified: use https in \
         --listen-peer-urls, or remove the peer TLS settings",
    ))
}

/// Other settings reject a flag that does not apply, but not a variable, because several servers may
/// share an environment. These variables are the ones without which a server would serve other data.
fn unused_data_variable(layers: &Layers, settings: &Settings) -> Option<UsageError> {
    let if_set = |key: &Declaration| Some(layers.get(key)).filter(|setting| setting.is_set());
    let is_default = |key: &Declaration| layers.get(key).source == Source::Default;

    if let Some(cluster) = if_set(FDB_CLUSTER_FILE).or(if_set(FDB_CONNECTION_STRING))
        && is_default(STORE)
        && is_default(DATA_DIR)
    {
        return Some(cluster.refuse("requires --store fdb: add that flag or unset the variable"));
    }
    if let Some(members) = if_set(INITIAL_CLUSTER)
        && matches!(settings.backend, Backend::Local(_))
    {
        return Some(members.refuse("requires --store raft: use that or unset the variable"));
    }
    if let Some(archive) = if_set(RESTORE_FROM)
        && if_set(CLUSTER_SIZE).is_none()
    {
        return Some(archive.refuse("requires --cluster-size, which is 1 for a single member"));
    }
    None
}

fn unused_tenant_setting(layers: &Layers, settings: &Settings) -> Option<UsageError> {
    if settings.tenants.is_some() {
        return None;
    }
    let setting = layers.find_explicit(Scope::Tenants)?;
    Some(setting.refuse("requires --instance-from, without which all clients share one keyspace"))
}

fn open_client_port(layers: &Layers, settings: &Settings) -> Option<UsageError> {
    let requires_certificates = settings.tls.as_ref()?.authorities.is_some();
    // A client without a certificate gets no instance, or must log in.
    let is_guarded = settings.tenants.is_some() || layers.get(ROOT_PASSWORD_FILE).is_set();
    if !requires_certificates || is_guarded {
        return None;
    }

    let mut urls = settings.listen.iter().chain(&settings.listen_http);
    let open = urls.find(|url| !url.tls && !url.is_on_this_machine())?;
    Some(layers.get(TRUSTED_CA_FILE).refuse(format!(
        "the clients of {open} would need no certificate: use https there, or a loopback address"
    )))
}

/// Whoever is accepted on the peer port counts as a member, and can read and write all keys.
fn open_peer_port(layers: &Layers, settings: &Settings) -> Option<UsageError> {
    let cluster = settings.cluster.as_ref()?;
    if cluster.allows_any_peer {
        return None;
    }

    // With one of these settings, only those who have credentials may reach the keys.
    let credentials: [&Declaration; 6] = [
        TRUSTED_CA_FILE,
        ROOT_PASSWORD_FILE,
        SHARD_AUTH_FILE,
        FOLLOW_CERT,
        FOLLOW_USER,
        PEER_TRUSTED_CA_FILE,
    ];
    let mut demands = credentials.into_iter().map(|key| layers.get(key));
    let demand = demands.find(|setting| setting.is_set())?;
    let verifies_peers = (cluster.tls.as_ref()).is_some_and(|tls| tls.authorities.is_some());
    let is_open = |url: &&HostUrl| !(url.is_on_this_machine() || url.tls && verifies_peers);
    let open = cluster.listen.iter().find(is_open)?;
    Some(demand.refuse(format!(
        "anyone who can reach the peer port {open} could read and write all keys without \
         credentials: use https in all peer URLs and add --peer-trusted-ca-file, on every member, \
         or add --peer-allow-unauthenticated if the network lets only the members connect"
    )))
}

/// Unlike ordinary clients, tenants are not all trusted with every key.
fn tenants_as_peers(layers: &Layers, settings: &Settings) -> Option<UsageError> {
    let cluster = settings.cluster.as_ref()?;
    let peers = cluster.tls.as_ref()?;
    let admits_any_name = peers.allowed_names.is_empty() && peers.allowed_hosts.is_empty();
    let is_local = cluster.listen.iter().all(HostUrl::is_on_this_machine);
    if settings.tenants.is_none() || !admits_any_name || is_local || cluster.allows_any_peer {
        return None;
    }

    let peer_cas = peers.authorities.as_ref()?;
    let tenant_cas = settings.tls.as_ref()?.authorities.as_ref()?;
    if peer_cas != tenant_cas && !trusts_any_of(peer_cas, tenant_cas) {
        return None;
    }
    Some(layers.get(PEER_TRUSTED_CA_FILE).refuse(
        "a tenant's certificate would be accepted as a member's: use another CA for peers, or add \
         --peer-cert-allowed-cn",
    ))
}
