//! etcd's `--discovery-*` flags, with which the members of a new cluster find each other.
//!
//! They either look up DNS SRV records (`--discovery-srv`), or meet in a *registry*: another etcd
//! cluster (`--discovery-endpoints`), in which each member registers under a shared token.

use super::flag_type::Kind;
use crate::client::default_args;
use crate::client::endpoint::ClientArgs;
use crate::server::membership::discovery::{Discovery, Registry};
use crate::server::membership::dns_discovery::Domain;
use crate::units::duration;
use anyhow::{Result, anyhow, bail};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

/// The minimum keepalive interval, as in etcd's client. etcd closes connections that ping more
/// often.
const KEEPALIVE_MIN: Duration = Duration::from_secs(10);

/// A discovery flag, with the type of its value and etcd's default.
#[derive(Debug, Clone, Copy)]
pub(super) struct DiscoveryFlag {
    pub(super) name: &'static str,
    pub(super) kind: Kind,
    pub(super) default: &'static str,
}

const fn flag(name: &'static str, kind: Kind, default: &'static str) -> DiscoveryFlag {
    DiscoveryFlag {
        name,
        kind,
        default,
    }
}

const TOKEN: DiscoveryFlag = flag("discovery-token", Kind::Text, "");
const ENDPOINTS: DiscoveryFlag = flag("discovery-endpoints", Kind::Text, "");
const SRV: DiscoveryFlag = flag("discovery-srv", Kind::Text, "");
const SRV_NAME: DiscoveryFlag = flag("discovery-srv-name", Kind::Text, "");
const DIAL_TIMEOUT: DiscoveryFlag = flag("discovery-dial-timeout", Kind::Duration, "2s");
const REQUEST_TIMEOUT: DiscoveryFlag = flag("discovery-request-timeout", Kind::Duration, "5s");
const KEEPALIVE_TIME: DiscoveryFlag = flag("discovery-keepalive-time", Kind::Duration, "2s");
const KEEPALIVE_TIMEOUT: DiscoveryFlag = flag("discovery-keepalive-timeout", Kind::Duration, "6s");
const INSECURE_TRANSPORT: DiscoveryFlag =
    flag("discovery-insecure-transport", Kind::Switch, "true");
const INSECURE_SKIP_TLS_VERIFY: DiscoveryFlag =
    flag("discovery-insecure-skip-tls-verify", Kind::Switch, "false");
const CERT: DiscoveryFlag = flag("discovery-cert", Kind::Text, "");
const KEY: DiscoveryFlag = flag("discovery-key", Kind::Text, "");
const CACERT: DiscoveryFlag = flag("discovery-cacert", Kind::Text, "");
const USER: DiscoveryFlag = flag("discovery-user", Kind::Text, "");
const PASSWORD: DiscoveryFlag = flag("discovery-password", Kind::Text, "");

pub(super) const FLAGS: [DiscoveryFlag; 15] = [
    TOKEN,
    ENDPOINTS,
    SRV,
    SRV_NAME,
    DIAL_TIMEOUT,
    REQUEST_TIMEOUT,
    KEEPALIVE_TIME,
    KEEPALIVE_TIMEOUT,
    INSECURE_TRANSPORT,
    INSECURE_SKIP_TLS_VERIFY,
    CERT,
    KEY,
    CACERT,
    USER,
    PASSWORD,
];

/// Returns the discovery flag that a user calls `name`.
pub(super) fn find(name: &str) -> Option<DiscoveryFlag> {
    FLAGS.into_iter().find(|flag| flag.name == name)
}

/// The discovery flags that were set.
#[derive(Debug, Default, PartialEq)]
pub(super) struct DiscoveryFlags(pub(crate) BTreeMap<&'static str, String>);

impl DiscoveryFlags {
    /// Returns whether discovery is requested.
    pub(super) fn is_wanted(&self) -> bool {
        self.has_registry() || self.0.contains_key(SRV.name)
    }

    fn has_registry(&self) -> bool {
        self.0.contains_key(TOKEN.name) || self.0.contains_key(ENDPOINTS.name)
    }

    /// Returns where to find the initial members, or `None` if they are listed statically.
    pub(super) fn validate(&self, initial_cluster: &str) -> Result<Option<Discovery>> {
        let Some(name) = self.0.get(SRV.name) else {
            let registry = self.registry(initial_cluster)?;
            return Ok(registry.map(|registry| Discovery::Registry(Box::new(registry))));
        };
        if !initial_cluster.is_empty() || self.has_registry() {
            bail!(
                "multiple discovery or bootstrap flags are set: keep only one of --initial-cluster, \
                 --discovery-endpoints and --discovery-srv"
            );
        }

        Ok(Some(Discovery::Dns(Domain {
            name: name.clone(),
            cluster: self.text(SRV_NAME).to_owned(),
        })))
    }

    /// Returns the discovery registry, or `None` if there is none.
    fn registry(&self, initial_cluster: &str) -> Result<Option<Registry>> {
        if !self.has_registry() {
            return Ok(None);
        }
        if !initial_cluster.is_empty() {
            bail!(
                "multiple discovery or bootstrap flags are set: remove --initial-cluster or \
                 --discovery-endpoints"
            );
        }

        let token = self.text(TOKEN);
        let endpoints = self.text(ENDPOINTS);
        if token.is_empty() || endpoints.is_empty() {
            bail!("both --discovery-token and --discovery-endpoints must be set");
        }
        let endpoints: Vec<_> = endpoints.split(',').map(str::trim).collect();
        if endpoints.contains(&"") {
            bail!("--discovery-endpoints must not contain empty endpoints");
        }

        let optional = |flag| Some(self.text(flag).to_owned()).filter(|text| !text.is_empty());
        let file = |flag| optional(flag).map(PathBuf::from);
        let cert = file(CERT);
        let key = file(KEY);
        if cert.is_some() != key.is_some() {
            bail!("--discovery-cert and --discovery-key must be set together");
        }

        let skips_verification = self.text(INSECURE_SKIP_TLS_VERIFY) == "true";
        let is_encrypted = skips_verification || self.text(INSECURE_TRANSPORT) == "false";
        // An explicit scheme overrides these flags.
        let url = |endpoint: &str| {
            if is_encrypted && !endpoint.contains("://") {
                format!("https://{endpoint}")
            } else {
                endpoint.to_owned()
            }
        };

        let servers = ClientArgs {
            cacert: file(CACERT),
            cert,
            key,
            insecure_skip_tls_verify: skips_verification,
            user: optional(USER),
            password: optional(PASSWORD),
            dial_timeout: self.time(DIAL_TIMEOUT)?,
            command_timeout: self.time(REQUEST_TIMEOUT)?,
            keepalive_time: self.time(KEEPALIVE_TIME)?.max(KEEPALIVE_MIN),
            keepalive_timeout: self.time(KEEPALIVE_TIMEOUT)?,
            ..default_args(endpoints.into_iter().map(url).collect())
        };
        let token = token.to_owned();
        Ok(Some(Registry { token, servers }))
    }

    /// Returns the value of a flag, or else its default.
    fn text(&self, flag: DiscoveryFlag) -> &str {
        self.0.get(flag.name).map_or(flag.default, String::as_str)
    }

    fn time(&self, flag: DiscoveryFlag) -> Result<Duration> {
        let (name, text) = (flag.name, self.text(flag));
        duration::parse(text).map_err(|problem| anyhow!("--{name} {text}: {problem}"))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn registry(given: &[(&'static str, &str)], initial_cluster: &str) -> Result<Option<Registry>> {
        let given = given.iter().map(|(name, text)| (*name, (*text).to_owned()));
        DiscoveryFlags(given.collect()).registry(initial_cluster)
    }

    const TOKEN: (&str, &str) = ("discovery-token", "t");
    const ENDPOINTS: (&str, &str) = ("discovery-endpoints", "a:1, http://b:2");

    #[test]
    fn rejects_inconsistent_flags() {
        for (given, initial_cluster, expected) in [
            (&[TOKEN][..], "", "both --discovery-token and"),
            (&[ENDPOINTS], "", "both --discovery-token and"),
            (&[TOKEN, ENDPOINTS], "a=http://a:1", "multiple discovery"),
            (
                &[TOKEN, ("discovery-endpoints", "a:1,")],
                "",
                "--discovery-endpoints must not contain empty endpoints",
            ),
            (
                &[TOKEN, ENDPOINTS, ("discovery-key", "k")],
                "",
                "--discovery-cert and --discovery-key",
            ),
            (
                &[TOKEN, ENDPOINTS, ("discovery-dial-timeout", "-1s")],
                "",
                "--discovery-dial-timeout -1s",
            ),
        ] {
            let message = registry(given, initial_cluster).unwrap_err().to_string();
            assert!(message.contains(expected), "{message}");
        }
        assert!(registry(&[], "a=http://a:1").unwrap().is_none());
    }

    #[test]
    fn uses_etcd_defaults_and_adds_https_when_requested() {
        let found = registry(&[TOKEN, ENDPOINTS], "").unwrap().unwrap();
        assert_eq!(found.token, "t");
        assert_eq!(found.servers.endpoints, ["a:1", "http://b:2"]);
        assert_eq!(found.servers.command_timeout, Duration::from_secs(5));
        assert_eq!(found.servers.keepalive_time, KEEPALIVE_MIN);
        for flag in [
            ("discovery-insecure-transport", "false"),
            ("discovery-insecure-skip-tls-verify", "true"),
        ] {
            let found = registry(&[TOKEN, ENDPOINTS, flag], "").unwrap().unwrap();
            assert_eq!(found.servers.endpoints, ["https://a:1", "http://b:2"]);
        }
    }
}
