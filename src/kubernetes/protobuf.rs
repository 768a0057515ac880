//! Converts Kubernetes' protobuf encoding to the JSON that kube-apiserver would send.
//!
//! That JSON is not protobuf's standard mapping: it follows Go's rules for empty values, and times,
//! quantities and some other types have their own forms. Functions here return `None` for malformed
//! input.

use super::{Decoded, Envelope, ManagedFields, document, schema};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use humantime::Rfc3339Timestamp;
use prost::encoding::{decode_varint, encode_varint};
use serde_json::{Map, Value};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The bytes that precede the envelope.
pub(super) const MAGIC: &[u8] = b"k8s\0";
/// The maximum nesting of messages. Real objects stay below 20.
const DEPTH_MAX: usize = 64;
/// The start of the year 10000, which RFC 3339 cannot express.
const SECONDS_MAX: u64 = 253_402_300_800;

/// The numbers of the object in its envelope, and of the generation in its metadata.
const BODY: u64 = 2;
const GENERATION: u64 = 7;

/// An encoded field.
#[derive(Clone, Copy)]
enum Wire<'a> {
    Number(u64),
    Bytes(&'a [u8]),
}

/// The fields of an encoded message, with their numbers.
struct Fields<'a>(Vec<(u64, Wire<'a>)>);

impl<'a> Fields<'a> {
    fn parse(mut message: &'a [u8]) -> Option<Self> {
        let mut fields = Vec::new();
        while !message.is_empty() {
            let tag = decode_varint(&mut message).ok()?;
            // The low three bits are the wire type, and the others are the field's number. Type 0
            // is a varint, 1 has 64 bits, 2 starts with its length, and 5 has 32 bits.
            let wire_type = tag & 7;
            let number = tag >> 3;
            let length = match wire_type {
                0 => {
                    fields.push((number, Wire::Number(decode_varint(&mut message).ok()?)));
                    continue;
                }
                1 => 8,
                2 => usize::try_from(decode_varint(&mut message).ok()?).ok()?,
                5 => 4,
                _ => return None,
            };
            let (bytes, rest) = message.split_at_checked(length)?;
            fields.push((number, Wire::Bytes(bytes)));
            message = rest;
        }
        Some(Self(fields))
    }

    /// Parses a field that is a message. An absent one has no fields.
    fn of(field: &[Wire<'a>]) -> Option<Self> {
        Self::parse(bytes(field)?)
    }

    /// Encodes the message. A number of fixed width would become a field with a length.
    fn encode(&self) -> Vec<u8> {
        let mut message = Vec::new();
        for (number, wire) in &self.0 {
            match wire {
                Wire::Number(value) => {
                    encode_varint(number << 3, &mut message);
                    encode_varint(*value, &mut message);
                }
                Wire::Bytes(bytes) => {
                    encode_varint((number << 3) | 2, &mut message);
                    encode_varint(bytes.len() as u64, &mut message);
                    message.extend_from_slice(bytes);
                }
            }
        }
        message
    }

    /// Returns every occurrence of a field.
    fn get(&self, number: u64) -> Vec<Wire<'a>> {
        let occurrences = self.0.iter().filter(|(other, _)| *other == number);
        occurrences.map(|(_, wire)| *wire).collect()
    }
}

/// Returns the bytes of a field, given all of its occurrences. As protobuf requires, the last one
/// counts, and an absent field is empty. [`text`] and [`integer`] follow the same rules.
fn bytes<'a>(field: &[Wire<'a>]) -> Option<&'a [u8]> {
    match field.last() {
        None => Some(&[]),
        Some(Wire::Bytes(bytes)) => Some(*bytes),
        Some(Wire::Number(_)) => None,
    }
}

fn text(field: &[Wire<'_>]) -> Option<String> {
    Some(String::from_utf8_lossy(bytes(field)?).into_owned())
}

fn integer(field: &[Wire<'_>]) -> Option<i64> {
    match field.last() {
        None => Some(0),
        Some(Wire::Number(number)) => Some(*number as i64),
        Some(Wire::Bytes(_)) => None,
    }
}

/// Decodes an envelope and the object in it.
pub(super) fn decode(encoded: &[u8], managed: ManagedFields) -> Decoded {
    let Some((api_version, kind, body)) = open_envelope(encoded) else {
        let envelope = Envelope {
            bytes: encoded.len(),
            error: "the envelope is malformed",
            ..Envelope::default()
        };
        return Decoded::Envelope(envelope);
    };

    let mut decoder = Decoder {
        depth: 0,
        unknown_fields: 0,
        managed,
    };
    let message = schema::message(&format!("{api_version}.{kind}"));
    let error = match message.map(|message| decoder.message(message, body)) {
        Some(Some(mut object)) => {
            object.insert("apiVersion".to_owned(), api_version.into());
            object.insert("kind".to_owned(), kind.into());
            return Decoded::Object {
                object: object.into(),
                unknown_fields: decoder.unknown_fields,
            };
        }
        Some(None) => "the object is malformed",
        None => "kvtool does not know this kind",
    };

    let envelope = Envelope {
        api_version,
        kind,
        bytes: body.len(),
        error,
    };
    Decoded::Envelope(envelope)
}

/// Returns the API version, the kind and the encoded object.
fn open_envelope(encoded: &[u8]) -> Option<(String, String, &[u8])> {
    let envelope = Fields::parse(encoded)?;
    let type_meta = Fields::of(&envelope.get(1))?;
    let body = bytes(&envelope.get(BODY))?;
    Some((text(&type_meta.get(1))?, text(&type_meta.get(2))?, body))
}

/// Returns a stored value that has the object of the envelope `earlier`, but the status of
/// `current` and this `generation`. All other fields keep their bytes, even unknown ones.
pub(super) fn with_status_of(
    earlier: &[u8],
    current: &[u8],
    generation: Option<u64>,
) -> Option<Vec<u8>> {
    let (api_version, kind, body) = open_envelope(earlier)?;
    let (.., current_body) = open_envelope(current)?;
    let known = schema::message(&format!("{api_version}.{kind}"))?;
    let number_of = |name: &str| Some(known.iter().find(|field| field.name == name)?.number);

    let mut body = body.to_vec();
    if let Some(status) = number_of("status") {
        body = with_field(&body, status, &Fields::parse(current_body)?.get(status))?;
    }
    if let Some(generation) = generation {
        let number = number_of("metadata")?;
        let metadata = bytes(&Fields::parse(&body)?.get(number))?;
        let metadata = with_field(metadata, GENERATION, &[Wire::Number(generation)])?;
        body = with_field(&body, number, &[Wire::Bytes(&metadata)])?;
    }

    let envelope = with_field(earlier, BODY, &[Wire::Bytes(&body)])?;
    Some([MAGIC, &envelope].concat())
}

/// Replaces the occurrences of a field. Returns `None` if that would change another field.
fn with_field(message: &[u8], number: u64, occurrences: &[Wire<'_>]) -> Option<Vec<u8>> {
    let mut fields = Fields::parse(message).filter(|fields| fields.encode() == message)?;
    fields.0.retain(|(other, _)| *other != number);
    fields
        .0
        .extend(occurrences.iter().map(|wire| (number, *wire)));
    fields.0.sort_by_key(|(number, _)| *number);
    Some(fields.encode())
}

/// Returns a string field of any message.
pub(super) fn text_field(message: &[u8], number: u64) -> Option<String> {
    text(&Fields::parse(message)?.get(number))
}

struct Decoder {
    depth: usize,
    unknown_fields: usize,
    managed: ManagedFields,
}

impl Decoder {
    fn message(&mut self, known: &[schema::Field], encoded: &[u8]) -> Option<Map<String, Value>> {
        if self.depth == DEPTH_MAX {
            return None;
        }
        self.depth += 1;

        let fields = Fields::parse(encoded)?;
        let is_unknown = |number: u64| known.iter().all(|field| field.number != number);
        self.unknown_fields += fields
            .0
            .iter()
            .filter(|(number, _)| is_unknown(*number))
            .count();

        let mut object = Map::new();
        for field in known {
            let occurrences = fields.get(field.number);
            if (field.omits_empty && occurrences.is_empty()) || self.is_unwanted(field) {
                continue;
            }
            match self.value(field.kind, &occurrences)? {
                // A field without a name is embedded: its own fields appear in its place.
                Value::Object(inline) if field.name.is_empty() => object.extend(inline),
                _ if field.name.is_empty() => {}
                // Decoding no occurrences gives the empty value to compare with.
                value if field.omits_empty && value == self.value(field.kind, &[])? => {}
                value => {
                    object.insert(field.name.to_owned(), value);
                }
            }
        }

        self.depth -= 1;
        Some(object)
    }

    /// Returns whether the caller would remove a field of the current message anyway.
    fn is_unwanted(&self, field: &schema::Field) -> bool {
        // The object itself has the depth 1, and its metadata 2.
        self.managed == ManagedFields::Omitted && self.depth == 2 && field.name == "managedFields"
    }

    /// Decodes the occurrences of a field. Without any, returns the empty value of its type. `kind`
    /// is that type in the notation of [`schema`], such as `*int`, `[]string` or `{}bytes`.
    fn value(&mut self, kind: &str, field: &[Wire<'_>]) -> Option<Value> {
        if field.is_empty() && kind.starts_with(['*', '[', '{']) {
            return Some(Value::Null);
        }
        if let Some(kind) = kind.strip_prefix("[]") {
            let items = field.iter().map(|item| self.value(kind, &[*item]));
            return items.collect::<Option<_>>().map(Value::Array);
        }
        if let Some(kind) = kind.strip_prefix("{}") {
            let entries = field.iter().map(|entry| self.entry(kind, *entry));
            return entries.collect::<Option<_>>().map(Value::Object);
        }

        Some(match kind.trim_start_matches('*') {
            "string" => text(field)?.into(),
            "bytes" => STANDARD.encode(bytes(field)?).into(),
            "int" => integer(field)?.into(),
            "bool" => (integer(field)? != 0).into(),
            "time" | "microtime" | "json" if bytes(field)?.is_empty() => Value::Null,
            "time" => time(&Fields::of(field)?, humantime::format_rfc3339_seconds)?,
            "microtime" => time(&Fields::of(field)?, humantime::format_rfc3339_micros)?,
            "json" => document(bytes(&Fields::of(field)?.get(1))?)?,
            "quantity" if field.is_empty() => "0".into(),
            "quantity" => text(&Fields::of(field)?.get(1))?.into(),
            "intorstring" => {
                let parts = Fields::of(field)?;
                // Field 1 says whether the value is the integer in field 2 or the string in field
                // 3.
                match integer(&parts.get(1))? {
                    0 => integer(&parts.get(2))?.into(),
                    _ => text(&parts.get(3))?.into(),
                }
            }
            name => self.message(schema::message(name)?, bytes(field)?)?.into(),
        })
    }

    /// Decodes an entry of a map whose values have the type `kind`.
    fn entry(&mut self, kind: &str, entry: Wire<'_>) -> Option<(String, Value)> {
        let entry = Fields::of(&[entry])?;
        let mut value = entry.get(2);
        if kind.starts_with("[]") {
            // A map cannot hold a list, so the list is wrapped in a message.
            value = Fields::of(&value)?.get(1);
        }
        Some((text(&entry.get(1))?, self.value(kind, &value)?))
    }
}

/// Formats a timestamp. One outside the years 1970 to 9999 becomes its number of seconds.
fn time(timestamp: &Fields<'_>, format: fn(SystemTime) -> Rfc3339Timestamp) -> Option<Value> {
    let seconds = integer(&timestamp.get(1))?;
    let nanos = integer(&timestamp.get(2))?.clamp(0, 999_999_999) as u32;
    Some(match u64::try_from(seconds) {
        Ok(seconds) if seconds < SECONDS_MAX => {
            let time = UNIX_EPOCH + Duration::new(seconds, nanos);
            format(time).to_string().into()
        }
        _ => seconds.into(),
    })
}
