//! The settings of a standby.

use super::declaration::{Declaration, Scope};
use super::table::*;
use super::{Layers, Settings};
use crate::client::Dialer;
use crate::client::default_args;
use crate::copy::standby::{Options, describe};
use crate::error::UsageError;
use crate::files::input::password;
use std::path::Path;

/// Returns the options of `--follow`, or `None` without that setting.
pub(super) fn standby(layers: &Layers, settings: &Settings) -> Result<Option<Options>, UsageError> {
    let Some(follow) = layers.non_empty(FOLLOW) else {
        return match layers.find_explicit(Scope::Standby) {
            Some(setting) => Err(setting.refuse("requires --follow")),
            None => Ok(None),
        };
    };

    if settings.tenants.is_some() || layers.find_explicit(Scope::ShardNode).is_some() {
        return Err(follow.refuse("a standby cannot have tenants or be a shard node"));
    }
    let pairs: [(&Declaration, &Declaration); 2] = [
        (FOLLOW_CERT, FOLLOW_KEY),
        (FOLLOW_USER, FOLLOW_PASSWORD_FILE),
    ];
    for (one, other) in pairs {
        if layers.non_empty(one).is_some() != layers.non_empty(other).is_some() {
            return Err(UsageError::new(format!(
                "--{} and --{} require each other",
                one.name, other.name
            )));
        }
    }
    if layers.non_empty(FOLLOW_CERT).is_some() {
        check_client_certificates(settings)?;
    }

    let mut args = default_args(follow.text.split(',').map(String::from).collect());
    args.cacert = layers.value(FOLLOW_CACERT)?;
    args.cert = layers.value(FOLLOW_CERT)?;
    args.key = layers.value(FOLLOW_KEY)?;
    args.user = layers.value(FOLLOW_USER)?;
    if let Some(file) = layers.non_empty(FOLLOW_PASSWORD_FILE) {
        let password = password::read(Path::new(&file.text));
        args.password = Some(password.map_err(|error| file.refuse(error))?);
    }

    let mut dialer = Dialer::new(&args).map_err(|error| follow.refuse(describe(&error.into())))?;
    dialer.password_file = layers.value(FOLLOW_PASSWORD_FILE)?;
    Ok(Some(Options {
        dialer: dialer.without_silent_reconnects().sharing_logins(),
        args,
        is_proxy: layers.value(FOLLOW_PROXY)?,
        is_own_keyspace_only: layers.value(FOLLOW_OWN_KEYSPACE)?,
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
