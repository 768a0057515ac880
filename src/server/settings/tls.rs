//! TLS settings: server certificates and client verification.

use super::declaration::{Declaration, Key};
use super::layers::{Layers, Setting};
use super::table::*;
use crate::client::host_url::HostUrl;
use crate::error::UsageError;
use crate::net::tls::{self, Side};
use crate::net::transport::listener::ListenAddress;
use crate::store::local::CERTIFICATES;
use std::path::PathBuf;

/// The error for an https metrics URL without a certificate, in etcd's words.
const NO_METRICS_CERTIFICATE: &str =
    "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url";

/// The settings that exist once for clients and once for peers.
struct Keys {
    certificate: &'static Key<Option<PathBuf>>,
    key: &'static Key<Option<PathBuf>>,
    authorities: &'static Key<Option<PathBuf>>,
    /// The certificate and key for outgoing connections.
    outgoing: &'static [&'static Key<Option<PathBuf>>],
    revoked: &'static Key<Option<PathBuf>>,
    allowed_names: &'static Key<Vec<String>>,
    allowed_hosts: &'static Key<Vec<String>>,
    cert_auth: &'static Key<bool>,
    auto_tls: &'static Key<bool>,
    /// The URLs whose hosts a self-signed certificate covers.
    urls: &'static [&'static Key<Vec<HostUrl>>],
}

impl Keys {
    fn of(side: Side) -> Self {
        match side {
            Side::Client => Self {
                certificate: CERT_FILE,
                key: KEY_FILE,
                authorities: TRUSTED_CA_FILE,
                outgoing: &[],
                revoked: CLIENT_CRL_FILE,
                allowed_names: CLIENT_CERT_ALLOWED_CN,
                allowed_hosts: CLIENT_CERT_ALLOWED_HOSTNAME,
                cert_auth: CLIENT_CERT_AUTH,
                auto_tls: AUTO_TLS,
                urls: &[
                    LISTEN_CLIENT_URLS,
                    LISTEN_METRICS_URLS,
                    ADVERTISE_CLIENT_URLS,
                ],
            },
            Side::Peer => Self {
                certificate: PEER_CERT_FILE,
                key: PEER_KEY_FILE,
                authorities: PEER_TRUSTED_CA_FILE,
                outgoing: &[PEER_CLIENT_CERT_FILE, PEER_CLIENT_KEY_FILE],
                revoked: PEER_CRL_FILE,
                allowed_names: PEER_CERT_ALLOWED_CN,
                allowed_hosts: PEER_CERT_ALLOWED_HOSTNAME,
                cert_auth: PEER_CLIENT_CERT_AUTH,
                auto_tls: PEER_AUTO_TLS,
                urls: &[LISTEN_PEER_URLS, INITIAL_ADVERTISE_PEER_URLS],
            },
        }
    }

    /// Returns the settings that restrict the certificates of the other end.
    fn restrictions(&self) -> [&'static Declaration; 3] {
        [self.revoked, self.allowed_names, self.allowed_hosts]
    }

    /// Returns the settings for CA-issued certificates, which conflict with a self-signed one.
    fn issued(&self) -> impl Iterator<Item = &'static Declaration> {
        let files = [self.certificate, self.key, self.authorities].into_iter();
        let files = files.chain(self.outgoing.iter().copied());
        files.map(|key| &key.declaration).chain(self.restrictions())
    }
}

/// Returns the TLS options for one side. `encrypted` is the setting that has an https URL, if any.
///
/// Without one, the TLS settings have no effect. The module `safety` reports that.
pub(super) fn tls_files(
    layers: &Layers,
    side: Side,
    encrypted: Option<&Setting>,
) -> Result<Option<tls::Options>, UsageError> {
    let keys = Keys::of(side);
    let authorities = layers.value(keys.authorities)?;
    let has_cert_auth = layers.value(keys.cert_auth)?;
    let is_self_signed = layers.value(keys.auto_tls)?;

    let Some(encrypted) = encrypted else {
        return Ok(None);
    };

    if has_cert_auth && authorities.is_none() {
        return Err(layers.get(keys.cert_auth).refuse(format!(
            "requires a CA to verify certificates: add --{}",
            keys.authorities.name
        )));
    }
    if is_self_signed {
        return self_signed(layers, side).map(Some);
    }

    let (certificate_flag, key_flag) = (keys.certificate.name, keys.key.name);
    match (layers.value(keys.certificate)?, layers.value(keys.key)?) {
        (Some(certificate), Some(key)) => Ok(Some(tls::Options {
            side,
            certificate,
            key,
            authorities,
            names_users: has_cert_auth,
            ..restrictions(layers, side)?
        })),
        (Some(_), None) => {
            let problem = format!("a certificate needs its key: add --{key_flag}");
            Err(layers.get(keys.certificate).refuse(problem))
        }
        (None, Some(_)) => {
            let problem = format!("a key needs its certificate: add --{certificate_flag}");
            Err(layers.get(keys.key).refuse(problem))
        }
        (None, None) if encrypted.declaration.is(LISTEN_METRICS_URLS) => {
            Err(encrypted.refuse(NO_METRICS_CERTIFICATE))
        }
        (None, None) => {
            Err(encrypted.refuse(format!("https needs --{certificate_flag} and --{key_flag}")))
        }
    }
}

/// Returns a setting that asks for TLS on one side.
pub(super) fn find_request(layers: &Layers, side: Side) -> Option<&Setting> {
    let keys = Keys::of(side);
    let switches: [&Declaration; 2] = [keys.cert_auth, keys.auto_tls];
    let mut settings = keys.issued().chain(switches).map(|key| layers.get(key));
    settings.find(|setting| setting.is_set())
}

/// Returns the options that restrict accepted certificates, TLS versions and ciphers.
fn restrictions(layers: &Layers, side: Side) -> Result<tls::Options, UsageError> {
    let keys = Keys::of(side);
    if layers.non_empty(keys.authorities).is_none()
        && let Some(setting) = keys
            .restrictions()
            .iter()
            .find_map(|key| layers.non_empty(key))
    {
        return Err(setting.refuse(format!(
            "requires client certificates: add --{}",
            keys.authorities.name
        )));
    }

    let mut options = tls::Options {
        revoked: layers.value(keys.revoked)?,
        allowed_names: layers.value(keys.allowed_names)?,
        allowed_hosts: layers.value(keys.allowed_hosts)?,
        ciphers: ciphers(layers)?,
        ..tls::Options::default()
    };

    // By default, a peer's certificate must be valid for the address that it connects from.
    if side == Side::Peer {
        options.is_for_caller = !layers.value(PEER_SKIP_CLIENT_SAN_VERIFICATION)?;
    }
    Ok(options)
}

fn ciphers(layers: &Layers) -> Result<tls::Ciphers, UsageError> {
    let ciphers = tls::Ciphers::default();
    let ciphers = layers
        .get(TLS_MIN_VERSION)
        .parse(|version| ciphers.at_least(version))?;
    let ciphers = layers
        .get(TLS_MAX_VERSION)
        .parse(|version| ciphers.at_most(version))?;
    layers.get(CIPHER_SUITES).parse(|names| ciphers.only(names))
}

/// Returns the options for the self-signed certificate of one side.
fn self_signed(layers: &Layers, side: Side) -> Result<tls::Options, UsageError> {
    let keys = Keys::of(side);
    let setting = layers.get(keys.auto_tls);
    if !layers.value(STORE)?.has_directory() {
        return Err(setting.refuse(
            "requires a data directory to store the certificate: use --store raft or local",
        ));
    }

    if let Some(conflicting) = keys.issued().find_map(|key| layers.non_empty(key)) {
        return Err(conflicting.refuse(format!(
            "conflicts with --{}, which generates a certificate and does not verify clients: \
             set only one of them",
            setting.name()
        )));
    }

    let mut hosts = Vec::new();
    for url in keys
        .urls
        .iter()
        .flat_map(|key| layers.value(key).unwrap_or_default())
    {
        if let ListenAddress::Tcp { host, .. } = url.place
            && !hosts.contains(&host)
        {
            hosts.push(host);
        }
    }

    let directory = layers.value(DATA_DIR)?;
    let directory = directory.join(CERTIFICATES).join(side.to_string());
    let years = layers.value(SELF_SIGNED_CERT_VALIDITY)?;
    Ok(tls::Options {
        side,
        certificate: directory.join("cert.pem"),
        key: directory.join("key.pem"),
        self_signed: Some((hosts, years)),
        ciphers: ciphers(layers)?,
        ..tls::Options::default()
    })
}
