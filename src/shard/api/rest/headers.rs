//! The headers of conditional and idempotent requests.

use crate::shard::{Condition, Identity, Version, Versions};
use axum::extract::FromRequestParts;
use axum::http::header::{IF_MATCH, IF_NONE_MATCH};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, StatusCode};
use bytes::Bytes;

const IDEMPOTENCY_KEY: &str = "idempotency-key";
/// The maximum length of an idempotency key.
const KEY_BYTES_MAX: usize = 255;

/// Returns the entity tag of a value, with its quotes.
pub(super) fn entity_tag(value: &[u8]) -> String {
    format!("\"{}\"", Version::of(value))
}

/// What the headers of a request ask for.
pub(super) struct Options {
    pub(super) condition: Condition,
    pub(super) identity: Identity,
}

impl<S: Sync> FromRequestParts<S> for Options {
    type Rejection = (StatusCode, String);

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Self::Rejection> {
        Self::parse(&parts.headers).map_err(|problem| (StatusCode::BAD_REQUEST, problem + "\n"))
    }
}

impl Options {
    fn parse(headers: &HeaderMap) -> Result<Self, String> {
        let keys: Vec<_> = headers.get_all(IDEMPOTENCY_KEY).iter().collect();
        let identity = match keys[..] {
            [] => Identity::Automatic,
            [key] if (1..=KEY_BYTES_MAX).contains(&key.len()) => {
                Identity::Key(Bytes::copy_from_slice(key.as_bytes()))
            }
            _ => {
                return Err(format!(
                    "send one Idempotency-Key header of 1 to {KEY_BYTES_MAX} bytes"
                ));
            }
        };

        let condition = Condition {
            if_match: versions(headers, &IF_MATCH)?,
            if_none_match: versions(headers, &IF_NONE_MATCH)?,
        };
        Ok(Self {
            condition,
            identity,
        })
    }
}

/// Parses all lines of `If-Match` or `If-None-Match`. Only the latter matches weak tags.
fn versions(headers: &HeaderMap, name: &HeaderName) -> Result<Option<Versions>, String> {
    let lines = headers.get_all(name).iter();
    let lines: Vec<_> = lines
        .map(|line| String::from_utf8_lossy(line.as_bytes()))
        .collect();
    if lines.is_empty() {
        return Ok(None);
    }

    match parse_tags(&lines.join(","), *name == IF_NONE_MATCH) {
        Some(versions) => Ok(Some(versions)),
        None => Err(format!(
            "the {name} header must be * or a list of ETags, each with its double quotes"
        )),
    }
}

/// Parses `*` or a list of entity tags, such as `"a", W/"b"`. `W/` marks a weak tag. Tags that this
/// service never issues match nothing.
fn parse_tags(text: &str, matches_weak: bool) -> Option<Versions> {
    const SEPARATORS: [char; 3] = [',', ' ', '\t'];
    if text.trim() == "*" {
        return Some(Versions::Any);
    }

    let mut rest = text.trim_start_matches(SEPARATORS);
    let mut versions = Vec::new();
    loop {
        let after_weak_mark = rest.strip_prefix("W/");
        let (tag, after) = after_weak_mark
            .unwrap_or(rest)
            .strip_prefix('"')?
            .split_once('"')?;
        // Tags are compared as text, so another spelling of the same version does not match.
        if let Ok(version) = tag.parse::<Version>()
            && version.to_string() == tag
            && (matches_weak || after_weak_mark.is_none())
        {
            versions.push(version);
        }
        rest = after.trim_start_matches(SEPARATORS);
        if rest.is_empty() {
            return Some(Versions::OneOf(versions));
        }
    }
}
