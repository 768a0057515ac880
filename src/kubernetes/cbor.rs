//! Converts the CBOR that kube-apiserver writes to JSON.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ciborium::Value as Item;
use serde_json::Value;

/// The tag that marks a document as CBOR (RFC 8949, section 3.4.6).
pub(super) const MAGIC: &[u8] = b"\xd9\xd9\xf7";
/// The tag of bytes that are base64 in JSON. Kubernetes writes text as bytes without a tag.
const BASE64_TAG: u64 = 22;

/// Returns `None` if the item is malformed or has no JSON form.
pub(super) fn decode(item: &[u8]) -> Option<Value> {
    convert(ciborium::from_reader(item).ok()?)
}

fn convert(item: Item) -> Option<Value> {
    Some(match item {
        Item::Null => Value::Null,
        Item::Bool(value) => value.into(),
        Item::Integer(number) => i64::try_from(number).ok()?.into(),
        Item::Float(number) => number.into(),
        Item::Tag(BASE64_TAG, bytes) => STANDARD.encode(bytes.as_bytes()?).into(),
        Item::Tag(_, item) => convert(*item)?,
        Item::Array(items) => Value::Array(items.into_iter().map(convert).collect::<Option<_>>()?),
        Item::Map(fields) => {
            let field = |(name, value)| Some((text(name)?, convert(value)?));
            Value::Object(fields.into_iter().map(field).collect::<Option<_>>()?)
        }
        other => text(other)?.into(),
    })
}

fn text(item: Item) -> Option<String> {
    match item {
        Item::Text(text) => Some(text),
        Item::Bytes(bytes) => Some(String::from_utf8_lossy(&bytes).into_owned()),
        _ => None,
    }
}
