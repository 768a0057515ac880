//! TLS settings: server certificates and client verification.
//!
//! Peer settings have the prefix `peer-`. Client settings have no prefix.

use super::layers::{Layers, Setting};
use super::{at_least_one, parse, values};
use crate::error::UsageError;
use crate::net::tls::{self, Side};
use crate::net::transport::listener::ListenAddress;
use crate::store::local::CERTIFICATES;
use std::path::PathBuf;

/// The error for an https metrics URL without a certificate, in etcd's words.
const NO_METRICS_CERTIFICATE: &str =
    "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url";

/// Returns the TLS options for one side. `encrypted` is the setting that has an https URL, if any.
///
/// Without one, the TLS settings have no effect. The module `safety` reports that.
pub(super) fn tls_files(
    layers: &Layers,
    side: Side,
    encrypted: Option<&Setting>,
) -> Result<Option<tls::Options>, UsageError> {
    let prefix = match side {
        Side::Client => "",
        Side::Peer => "peer-",
    };
    let setting = |key: &str| layers.get(&format!("{prefix}{key}"));
    let if_set = |key| Some(setting(key)).filter(|setting| !setting.text.is_empty());
    let if_enabled = |key| {
        let is_wanted = parse(setting(key), str::parse::<bool>)?;
        Ok::<_, UsageError>(is_wanted.then(|| setting(key)))
    };

    let certificate = if_set("cert-file");
    let key = if_set("key-file");
    let authorities = if_set("trusted-ca-file");
    let cert_auth = if_enabled("client-cert-auth")?;
    let auto_tls = if_enabled("auto-tls")?;

    let Some(encrypted) = encrypted else {
        return Ok(None);
    };

    if let (Some(cert_auth), None) = (cert_auth, authorities) {
        return Err(cert_auth.refuse(format!(
            "requires a CA to verify certificates: add --{prefix}trusted-ca-file"
        )));
    }
    if let Some(auto_tls) = auto_tls {
        return self_signed(layers, side, auto_tls).map(Some);
    }

    match (certificate, key) {
        (Some(certificate), Some(key)) => Ok(Some(tls::Options {
            side,
            certificate: certificate.text.clone().into(),
            key: key.text.clone().into(),
            authorities: authorities.map(|setting| setting.text.clone().into()),
            names_users: cert_auth.is_some(),
            ..restrictions(layers, prefix, authorities.is_some())?
        })),
        (Some(certificate), None) => Err(certificate.refuse(format!(
            "a certificate needs its key: add --{prefix}key-file"
        ))),
        (None, Some(key)) => Err(key.refuse(format!(
            "a key needs its certificate: add --{prefix}cert-file"
        ))),
        (None, None) => Err(encrypted.refuse(match encrypted.key {
            "listen-metrics-urls" => NO_METRICS_CERTIFICATE.to_owned(),
            _ => format!("https needs --{prefix}cert-file and --{prefix}key-file"),
        })),
    }
}

/// Returns a setting that asks for TLS on one side.
pub(super) fn find_request(layers: &Layers, side: Side) -> Option<&Setting> {
    let (issued, switches) = match side {
        Side::Client => (&CLIENT_ISSUED[..], ["client-cert-auth", "auto-tls"]),
        Side::Peer => (&PEER_ISSUED[..], ["peer-client-cert-auth", "peer-auto-tls"]),
    };
    let mut settings = issued.iter().chain(&switches).map(|key| layers.get(key));
    settings.find(|setting| setting.is_set())
}

/// Returns the options that restrict accepted certificates, TLS versions and ciphers.
fn restrictions(
    layers: &Layers,
    prefix: &str,
    requires_certificate: bool,
) -> Result<tls::Options, UsageError> {
    // Unlike other client settings, these have a prefix: `client-crl-file` matches `peer-crl-file`.
    let is_peer = !prefix.is_empty();
    let side_prefix = if is_peer { prefix } else { "client-" };
    let list = |key: &str| -> Result<Vec<String>, UsageError> {
        let setting = layers.get(key);
        if !setting.text.is_empty() && !requires_certificate {
            return Err(setting.refuse(format!(
                "requires client certificates: add --{prefix}trusted-ca-file"
            )));
        }
        let names = setting.text.split(',').filter(|name| !name.is_empty());
        Ok(names.map(str::to_owned).collect())
    };

    // This setting is one path and no list, so any commas in it are put back.
    let revoked = list(&format!("{side_prefix}crl-file"))?.join(",");
    let mut options = tls::Options {
        revoked: Some(revoked)
            .filter(|path| !path.is_empty())
            .map(PathBuf::from),
        allowed_names: list(&format!("{side_prefix}cert-allowed-cn"))?,
        allowed_hosts: list(&format!("{side_prefix}cert-allowed-hostname"))?,
        ciphers: ciphers(layers)?,
        ..tls::Options::default()
    };

    // By default, a peer's certificate must be valid for the address that it connects from.
    if is_peer {
        let skip = layers.get(&format!("{prefix}skip-client-san-verification"));
        options.is_for_caller = !parse(skip, str::parse::<bool>)?;
    }
    Ok(options)
}

fn ciphers(layers: &Layers) -> Result<tls::Ciphers, UsageError> {
    let ciphers = tls::Ciphers::default();
    let ciphers = parse(layers.get("tls-min-version"), |version| {
        ciphers.at_least(version)
    })?;
    let ciphers = parse(layers.get("tls-max-version"), |version| {
        ciphers.at_most(version)
    })?;
    parse(layers.get("cipher-suites"), |names| ciphers.only(names))
}

/// Returns the options for the self-signed certificate that `setting` requests.
fn self_signed(layers: &Layers, side: Side, setting: &Setting) -> Result<tls::Options, UsageError> {
    if ["fdb", "memory"].contains(&layers.get("store").text.as_str()) {
        return Err(setting.refuse(
            "requires a data directory to store the certificate: use --store raft or local",
        ));
    }

    let (urls, issued) = match side {
        Side::Client => (&CLIENT_URLS[..], &CLIENT_ISSUED[..]),
        Side::Peer => (&PEER_URLS[..], &PEER_ISSUED[..]),
    };
    let mut issued = issued.iter().map(|key| layers.get(key));
    if let Some(conflicting) = issued.find(|other| !other.text.is_empty()) {
        return Err(conflicting.refuse(format!(
            "conflicts with --{}, which generates a certificate and does not verify clients: \
             set only one of them",
            setting.key
        )));
    }

    let mut hosts = Vec::new();
    for url in urls
        .iter()
        .flat_map(|key| values::urls(&layers.get(key).text).unwrap_or_default())
    {
        if let ListenAddress::Tcp { host, .. } = url.place
            && !hosts.contains(&host)
        {
            hosts.push(host);
        }
    }

    let directory = PathBuf::from(&layers.get("data-dir").text);
    let directory = directory.join(CERTIFICATES).join(side.to_string());
    let years = parse(layers.get("self-signed-cert-validity"), at_least_one)?;
    Ok(tls::Options {
        side,
        certificate: directory.join("cert.pem"),
        key: directory.join("key.pem"),
        self_signed: Some((hosts, years)),
        ciphers: ciphers(layers)?,
        ..tls::Options::default()
    })
}

/// The settings whose hosts a self-signed client certificate covers.
const CLIENT_URLS: [&str; 3] = [
    "listen-client-urls",
    "listen-metrics-urls",
    "advertise-client-urls",
];

const PEER_URLS: [&str; 2] = ["listen-peer-urls", "initial-advertise-peer-urls"];

/// The settings for CA-issued certificates, which conflict with a self-signed certificate.
const CLIENT_ISSUED: [&str; 6] = [
    "cert-file",
    "key-file",
    "trusted-ca-file",
    "client-crl-file",
    "client-cert-allowed-cn",
    "client-cert-allowed-hostname",
];

const PEER_ISSUED: [&str; 8] = [
    "peer-cert-file",
    "peer-key-file",
    "peer-trusted-ca-file",
    "peer-client-cert-file",
    "peer-client-key-file",
    "peer-crl-file",
    "peer-cert-allowed-cn",
    "peer-cert-allowed-hostname",
];
