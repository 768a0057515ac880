//! Parses `--auth-token`, which has the same syntax as in etcd.

use super::{at_least_one, duration};
use crate::mvcc::auth::{Jwt, TokenOptions};
use std::time::Duration;

/// The default lifetime of a JSON Web Token, as in etcd.
const JWT_TTL: Duration = Duration::from_secs(300);

/// Parses `simple` or `jwt,OPTION=VALUE,...`. `simple_ttl` is the value of `--auth-token-ttl`.
pub(super) fn tokens(text: &str, simple_ttl: &str) -> Result<TokenOptions, String> {
    let mut parts = text.split(',');
    match parts.next() {
        Some("simple") => {
            let seconds = at_least_one(simple_ttl)?;
            Ok(TokenOptions::Simple(Duration::from_secs(seconds)))
        }
        Some("jwt") => jwt(parts),
        _ => Err("the token type must be simple or jwt".to_owned()),
    }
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
