//! Parses `--auth-token`, which has the same syntax as in etcd.

use super::{Layers, duration, parse};
use crate::error::UsageError;
use crate::mvcc::auth::{Jwt, TokenOptions};
use std::time::Duration;

/// The default lifetime of a JSON Web Token, as in etcd.
const JWT_TTL: Duration = Duration::from_secs(300);

/// Parses `simple` or `jwt,OPTION=VALUE,...`. `--auth-token-ttl` applies only to simple tokens.
pub(super) fn tokens(layers: &Layers) -> Result<TokenOptions, UsageError> {
    let setting = layers.get("auth-token");
    let mut parts = setting.text.split(',');
    match parts.next() {
        Some("simple") => parse(layers.get("auth-token-ttl"), simple_ttl).map(TokenOptions::Simple),
        Some("jwt") => jwt(parts).map_err(|problem| setting.refuse(problem)),
        _ => Err(setting.refuse("the token type must be simple or jwt")),
    }
}

fn simple_ttl(text: &str) -> Result<Duration, &'static str> {
    let ttl = duration::parse_with_default_unit(text, "s").ok();
    ttl.filter(|ttl| ttl.as_secs() > 0)
        .ok_or("expected 1 or more seconds, or a duration such as 5m")
}

fn jwt<'a>(parts: impl Iterator<Item = &'a str>) -> Result<TokenOptions, String> {
    let (mut method, mut private, mut public, mut ttl) = (None, None, None, JWT_TTL);
    let read = |path: &str| {
        let read = std::fs::read(path);
        read.map_err(|error| format!("cannot read {path}: {error}"))
    };
    for part in parts {
        match part.split_once('=') {
            Some(("sign-method", name)) => method = Some(name),
            Some(("priv-key", path)) => private = Some(read(path)?),
            Some(("pub-key", path)) => public = Some(read(path)?),
            Some(("ttl", text)) => ttl = duration::parse(text)?,
            _ => {
                return Err(format!(
                    "{part}: expected sign-method=, priv-key=, pub-key= or ttl= with a value"
                ));
            }
        }
    }
    let method = method.ok_or("jwt requires a signing method, such as sign-method=RS256")?;
    let jwt = Jwt::new(method, private.as_deref(), public.as_deref(), ttl);
    let jwt = jwt.map_err(|error| error.to_string())?;
    Ok(TokenOptions::Jwt(jwt))
}
