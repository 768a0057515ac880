//! The root password, and `--auth-token`, which has the same syntax as in etcd.

use super::Layers;
use super::table::*;
use crate::error::UsageError;
use crate::files::input::password;
use crate::files::pem::{self, Content};
use crate::mvcc::auth::{Jwt, TokenError, TokenOptions};
use crate::units::duration;
use std::path::Path;
use std::time::Duration;

/// The default lifetime of a JSON Web Token, as in etcd.
const JWT_TTL: Duration = Duration::from_secs(300);

/// Reads the password in `--root-password-file`.
pub(super) fn root_password(layers: &Layers) -> Result<Option<String>, UsageError> {
    let setting = layers.get(ROOT_PASSWORD_FILE);
    if setting.text.is_empty() {
        return Ok(None);
    }
    if !layers.get(INSTANCE_FROM).text.is_empty() || !layers.get(FOLLOW).text.is_empty() {
        return Err(setting.refuse("conflicts with --instance-from and --follow: each tenant has its own users, and a standby has those of its source"));
    }

    setting
        .parse(|path| password::read(Path::new(path)))
        .map(Some)
}

/// Parses `simple` or `jwt,OPTION=VALUE,...`. `--auth-token-ttl` applies only to simple tokens.
pub(super) fn tokens(layers: &Layers) -> Result<TokenOptions, UsageError> {
    let setting = layers.get(AUTH_TOKEN);
    let mut parts = setting.text.split(',');
    match parts.next() {
        Some("simple") => layers.value(AUTH_TOKEN_TTL).map(TokenOptions::Simple),
        Some("jwt") => jwt(parts).map_err(|problem| setting.refuse(problem)),
        _ => Err(setting.refuse("the token type must be simple or jwt")),
    }
}

fn jwt<'a>(parts: impl Iterator<Item = &'a str>) -> Result<TokenOptions, String> {
    let mut method = None;
    let mut private_path = None;
    let mut public_path = None;
    let mut ttl = JWT_TTL;
    for part in parts {
        match part.split_once('=') {
            Some(("sign-method", name)) => method = Some(name),
            // As in etcd, an empty value is the same as none.
            Some(("priv-key" | "pub-key" | "ttl", "")) => {}
            Some(("priv-key", path)) => private_path = Some(path),
            Some(("pub-key", path)) => public_path = Some(path),
            Some(("ttl", text)) => ttl = duration::parse(text)?,
            _ => {
                return Err(format!(
                    "{part}: expected sign-method=, priv-key=, pub-key= or ttl= with a value"
                ));
            }
        }
    }

    // An HMAC secret is not PEM.
    let is_secret = method.is_some_and(|method| method.starts_with("HS"));
    let read = |path: Option<&str>, content| {
        let read = path.map(|path| {
            let file = if is_secret {
                std::fs::read(path)
            } else {
                pem::read(Path::new(path), content)
            };
            file.map_err(|error| format!("cannot read {path}: {error}"))
        });
        read.transpose()
    };
    let private_key = read(private_path, Content::PrivateKey)?;
    let public_key = read(public_path, Content::PublicKey)?;

    let method = method.ok_or("jwt requires a signing method, such as sign-method=RS256")?;
    let jwt = Jwt::new(method, private_key.as_deref(), public_key.as_deref(), ttl);
    jwt.map(TokenOptions::Jwt).map_err(|error| match error {
        TokenError::PrivateKey => format!("{}: {error}", private_path.unwrap_or_default()),
        TokenError::PublicKey => format!("{}: {error}", public_path.unwrap_or_default()),
        _ => error.to_string(),
    })
}
