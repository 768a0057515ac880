//! Decodes one record, or the entries of a map.

use super::invalid;
use super::object::{Field, Object};
use crate::mvcc::check::quoted;
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::collections::HashMap;

/// The fields that take the place of the value after `--history` or `--decode`.
const VALUE_SUBSTITUTES: [&str; 4] = ["deleted", "object", "encrypted", "envelope"];
const EMPTY_KEY: &str = "the key is empty";

/// A key in a dump.
#[derive(Debug, Clone)]
pub(crate) struct Record {
    /// The line on which the record starts.
    pub(crate) line: u64,
    pub(crate) kv: KeyValue,
    /// The granted TTL of the lease, if the dump has it. It is 0 if the lease had expired.
    pub(crate) lease_ttl: Option<i64>,
}

/// What the fields `key` and `value` hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Encoding {
    /// Text, as in `kvtool dump`.
    Text,
    /// Base64, as in the JSON of `etcdctl get` and `kvtool get`.
    Base64,
}

impl From<KeyValue> for Record {
    /// Returns the only record of a dump that has this key.
    fn from(kv: KeyValue) -> Self {
        Self {
            line: 1,
            kv,
            lease_ttl: None,
        }
    }
}

impl Record {
    pub(super) fn decode(object: &Object<'_>, encoding: Encoding) -> Result<Self> {
        let key = match bytes(object, ["key", "key_base64", "key_hex"], encoding)? {
            Some(key) if key.is_empty() => return Err(object.invalid(EMPTY_KEY)),
            Some(key) => key,
            None => {
                return Err(object.invalid(
                    "the record has no key, so the input is truncated or is no dump: if it is a \
                     map from keys to values, add --input-format map",
                ));
            }
        };

        let has_substitute = || VALUE_SUBSTITUTES.iter().any(|name| object.has(name));
        let value = match bytes(object, ["value", "value_base64", "value_hex"], encoding)? {
            Some(value) => value,
            // etcdctl omits an empty value.
            None if encoding == Encoding::Base64 && !has_substitute() => Vec::new(),
            None => {
                return Err(object.invalid(
                    "the record has no value: make the dump without --keys-only, --history and \
                     --decode or, if it is a map from keys to values, add --input-format map",
                ));
            }
        };

        let lease = lease(object, encoding)?;
        let lease_ttl = object.integer("lease_ttl")?;
        Ok(Self {
            line: object.line,
            kv: KeyValue {
                key: key.into(),
                value: value.into(),
                mod_revision: object.integer("mod_revision")?.unwrap_or_default(),
                lease,
                ..KeyValue::default()
            },
            lease_ttl: if lease == 0 { None } else { lease_ttl },
        })
    }
}

/// Calls `visit` with a record for each entry of a map from keys to values.
pub(super) fn visit_map(
    map: &Object<'_>,
    mut visit: impl FnMut(Record) -> Result<()>,
) -> Result<()> {
    let mut lines_by_key = HashMap::new();
    for Field { line, name, json } in map.fields() {
        if name.is_empty() {
            return Err(invalid(line, EMPTY_KEY));
        }

        let problem_with_key = |problem: &str| {
            invalid(
                line,
                format!("the key {} {problem}", quoted(name.as_bytes())),
            )
        };
        if let Some(first) = lines_by_key.insert(name, line) {
            return Err(problem_with_key(&format!(
                "is on line {first} too: remove one of them"
            )));
        }

        let value = map_value(json).map_err(problem_with_key)?;
        let kv = KeyValue {
            key: name.to_owned().into(),
            value: value.into(),
            ..KeyValue::default()
        };
        visit(Record {
            line,
            kv,
            lease_ttl: None,
        })?;
    }
    Ok(())
}

/// Returns the text to store for a value of a map, or what is wrong with it.
fn map_value(json: &str) -> Result<String, &'static str> {
    match json.bytes().next() {
        Some(b'"') => serde_json::from_str(json).map_err(|_| "has a value that is not Unicode"),
        Some(b'{' | b'[') => Err(
            "has a list or a map for its value: write that as one string, or give each of its \
             entries a key of its own",
        ),
        Some(b'n') => Err("has no value: write \"\" for an empty one"),
        // A number keeps its spelling, so that the version 1.10 does not become 1.1.
        _ => Ok(json.to_owned()),
    }
}

/// Decodes a key or a value, which is in one of three fields. Returns `None` if all are absent.
fn bytes(
    object: &Object<'_>,
    [plain, base64, hex]: [&str; 3],
    encoding: Encoding,
) -> Result<Option<Vec<u8>>> {
    let decoded = match [object.text(plain)?, object.text(base64)?, object.text(hex)?] {
        [None, None, None] => return Ok(None),
        [Some(text), None, None] if encoding == Encoding::Text => Ok(text.into_bytes()),
        [Some(text), None, None] => STANDARD.decode(text).map_err(|_| {
            format!(
                "the {plain} is not valid base64: if the keys and values are text, add \
                 --input-format dump"
            )
        }),
        [None, Some(text), None] => STANDARD
            .decode(text)
            .map_err(|_| format!("{base64} is not valid base64")),
        [None, None, Some(text)] => {
            hex::decode(text).map_err(|_| format!("{hex} is not valid hex"))
        }
        _ => Err(format!("the record has more than one {plain}")),
    };
    decoded.map(Some).map_err(|problem| object.invalid(problem))
}

/// Returns the ID of the lease, or 0. A dump has it in a hexadecimal string, and etcdctl in decimal.
fn lease(object: &Object<'_>, encoding: Encoding) -> Result<i64> {
    match object.get("lease")? {
        Some(json) if encoding == Encoding::Text && json.starts_with('"') => {
            let id = u64::from_str_radix(json.trim_matches('"'), 16);
            let id = id.map_err(|_| object.invalid("the lease is not hexadecimal"))?;
            Ok(id as i64)
        }
        _ => Ok(object.integer("lease")?.unwrap_or_default()),
    }
}
