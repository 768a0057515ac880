//! Decodes one record of a dump.

use crate::pb::mvccpb::KeyValue;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

/// A key in a dump.
#[derive(Debug, Clone)]
pub(crate) struct Record {
    /// The line on which the record starts.
    pub(crate) line: u64,
    pub(crate) kv: KeyValue,
    /// The granted TTL of the lease, if the dump has it. It is 0 if the lease had expired.
    pub(crate) lease_ttl: Option<i64>,
}

/// The fields of a record that matter for a load or a comparison.
#[derive(Deserialize)]
#[serde(expecting = "a record of `kvtool dump`")]
struct Fields {
    key: Option<String>,
    key_base64: Option<String>,
    key_hex: Option<String>,
    value: Option<String>,
    value_base64: Option<String>,
    value_hex: Option<String>,
    mod_revision: Option<i64>,
    lease: Option<String>,
    lease_ttl: Option<i64>,
}

impl Record {
    /// Decodes the JSON of a record, or returns what is wrong with it.
    pub(super) fn parse(line: u64, json: &[u8]) -> Result<Self, String> {
        let fields: Fields = serde_json::from_slice(json).map_err(describe_malformed)?;

        let key = decode("key", [fields.key, fields.key_base64, fields.key_hex])?;
        let key = key.ok_or("the record has no key, so the input is not from `kvtool dump`")?;
        let value = decode(
            "value",
            [fields.value, fields.value_base64, fields.value_hex],
        )?;
        let value = value.ok_or(
            "the record has no value: make the dump without --keys-only, --history and --decode",
        )?;

        let lease = match fields.lease {
            Some(id) => u64::from_str_radix(&id, 16).map_err(|_| "the lease is not hexadecimal")?,
            None => 0,
        };

        let kv = KeyValue {
            key: key.into(),
            value: value.into(),
            mod_revision: fields.mod_revision.unwrap_or_default(),
            lease: lease as i64,
            ..KeyValue::default()
        };
        let lease_ttl = if lease == 0 { None } else { fields.lease_ttl };
        Ok(Self {
            line,
            kv,
            lease_ttl,
        })
    }
}

/// Says what is wrong with the JSON of a record. serde's position counts from the start of the
/// record, so it is reworded.
fn describe_malformed(error: serde_json::Error) -> String {
    if error.is_eof() {
        return "the record is truncated".to_owned();
    }

    let text = error.to_string();
    let cause = text
        .rsplit_once(" at line ")
        .map_or(&text[..], |(cause, _)| cause);
    match error.line() {
        1 => format!(
            "the record is malformed at column {}: {cause}",
            error.column()
        ),
        line => format!("the record is malformed in its line {line}: {cause}"),
    }
}

/// Decodes a key or a value, which `name` says. A dump has it in one of three `fields`: as text, in
/// base64 or in hexadecimal. Returns `None` if all are absent, and fails if several are present.
fn decode(name: &str, fields: [Option<String>; 3]) -> Result<Option<Vec<u8>>, String> {
    let (bytes, encoding) = match fields {
        [None, None, None] => return Ok(None),
        [Some(text), None, None] => return Ok(Some(text.into_bytes())),
        [None, Some(text), None] => (STANDARD.decode(text).ok(), "base64"),
        [None, None, Some(text)] => (from_hex(&text), "hex"),
        _ => return Err(format!("the record has more than one {name}")),
    };
    match bytes {
        None => Err(format!("{name}_{encoding} is not valid {encoding}")),
        bytes => Ok(bytes),
    }
}

fn from_hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: Option<&u8>| char::from(*byte?).to_digit(16);
    let byte = |pair: &[u8]| Some((digit(pair.first())? * 16 + digit(pair.get(1))?) as u8);
    text.as_bytes().chunks(2).map(byte).collect()
}
