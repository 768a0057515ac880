//! The settings of a standby.

use super::{Layers, Settings, parse};
use crate::client::Dialer;
use crate::copy::standby::{Options, describe};
use crate::error::UsageError;
use crate::files::input::password;
use crate::shard::client::default_args;
use std::path::Path;

/// Returns the options of `--follow`, or `None` without that setting.
pub(super) fn standby(layers: &Layers, settings: &Settings) -> Result<Option<Options>, UsageError> {
    let if_set = |key| Some(layers.get(key)).filter(|setting| !setting.text.is_empty());
    let Some(follow) = if_set("follow") else {
        return match layers.find_explicit("follow-") {
            Some(setting) => Err(setting.refuse("requires --follow")),
            None => Ok(None),
        };
    };

    if settings.tenants.is_some() || layers.find_explicit("shard-").is_some() {
        return Err(follow.refuse("a standby cannot have tenants or be a shard node"));
    }
    for (one, other) in [
        ("follow-cert", "follow-key"),
        ("follow-user", "follow-password-file"),
    ] {
        if if_set(one).is_some() != if_set(other).is_some() {
            return Err(UsageError::new(format!(
                "--{one} and --{other} require each other"
            )));
        }
    }
    if if_set("follow-cert").is_some() {
        check_client_certificates(settings)?;
    }

    let mut args = default_args(follow.text.split(',').map(String::from).collect());
    let path = |key| if_set(key).map(|setting| setting.text.clone().into());
    args.cacert = path("follow-cacert");
    args.cert = path("follow-cert");
    args.key = path("follow-key");
    args.user = if_set("follow-user").map(|setting| setting.text.clone());
    if let Some(file) = if_set("follow-password-file") {
        let password = password::read(Path::new(&file.text));
        args.password = Some(password.map_err(|error| file.refuse(error))?);
    }

    let mut dialer = Dialer::new(&args).map_err(|error| follow.refuse(describe(&error.into())))?;
    dialer.password_file = path("follow-password-file");
    Ok(Some(Options {
        dialer: dialer.without_silent_reconnects().sharing_logins(),
        args,
        is_proxy: parse(layers.get("follow-proxy"), str::parse)?,
        is_own_keyspace_only: parse(layers.get("follow-own-keyspace"), str::parse)?,
    }))
}

/// Checks that clients on other machines need a certificate. A standby has a certificate for its
/// source, and would otherwise serve the source's data to clients that have none.
fn check_client_certificates(settings: &Settings) -> Result<(), UsageError> {
    let verifies_clients = settings
        .tls
        .as_ref()
        .is_some_and(|tls| tls.authorities.is_some());
    let urls = settings.listen.iter().chain(&settings.listen_http);
    for url in urls.filter(|url| !(url.tls && verifies_clients)) {
        let problem = format!(
            "clients of {url} need no certificate, so they would gain the access that \
             --follow-cert gives: use https and --trusted-ca-file"
        );
        if !url.is_private() {
            return Err(UsageError::new(problem));
        }
        tracing::warn!(problem, "check the configuration");
    }
    Ok(())
}
