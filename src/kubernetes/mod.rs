//! Decodes the keys and values that kube-apiserver stores.
//!
//! - `protobuf`: built-in kinds, which are stored as protobuf in an envelope.
//! - `schema`: the field numbers and JSON names of those kinds.
//! - `cbor`: custom resources that are stored as CBOR instead of JSON.
//! - `compression`: the frame around a compressed value.
//! - `served`: what kube-apiserver changes when it reads an object.
//! - `form`: the version and the encoding in which an object is stored.
//! - `rollback`: an earlier version of an object as an update of the current one.
//! - `key`: the resource and namespace in a key.
//! - `namespace`: the keys of a namespace under any prefix.
//! - `kinds`: the names of a kind, and the directory of its keys.
//! - `encryption`: values that are encrypted at rest.
//! - `ciphertext`: the header of such a value.
//! - `secrets`: the redaction of Secrets.

mod cbor;
mod ciphertext;
mod compression;
pub(crate) mod encryption;
pub(crate) mod form;
pub(crate) mod key;
pub(crate) mod kinds;
pub(crate) mod namespace;
mod protobuf;
pub(crate) mod rollback;
mod schema;
pub(crate) mod secrets;
mod served;

use ciphertext::Ciphertext;
use serde::Serialize;
use serde_json::Value;

/// The prefix of an encrypted value, which continues with `PROVIDER:VERSION:KEY:DATA`.
const ENCRYPTED: &[u8] = b"k8s:enc:";

/// A value that kube-apiserver has written.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Decoded {
    /// An object, in its JSON form.
    Object {
        object: Value,
        /// The number of fields that the schema lacks, and that `object` therefore omits.
        unknown_fields: usize,
    },
    /// A value that is encrypted at rest.
    Encrypted(Encryption),
    /// An object that cannot be decoded.
    Envelope(Envelope),
}

/// The entry of kube-apiserver's encryption configuration that decrypts a value.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub(crate) struct Encryption {
    provider: String,
    version: String,
    key: String,
}

/// What is known about an object without decoding it.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub(crate) struct Envelope {
    #[serde(rename = "apiVersion")]
    api_version: String,
    kind: String,
    bytes: usize,
    error: &'static str,
}

impl Envelope {
    /// Describes a value that is not shown, because it is no object but may be a Secret.
    pub(crate) fn withheld(value: &[u8]) -> Self {
        Self {
            bytes: value.len(),
            error: "the value is not an object, and only --show-secrets prints it",
            ..Self::default()
        }
    }
}

/// Whether a decoded object has the record of which client set which field.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ManagedFields {
    Kept,
    /// kubectl omits the record by default. It is often the larger part of an object.
    Omitted,
}

/// Decodes a value, or returns `None` if it does not look like one of Kubernetes'.
pub(crate) fn decode(value: &[u8]) -> Option<Decoded> {
    decode_with(value, ManagedFields::Kept)
}

/// Like [`decode`], with a choice about the managed fields.
pub(crate) fn decode_with(value: &[u8], managed: ManagedFields) -> Option<Decoded> {
    let mut decoded = if value.starts_with(compression::MAGIC) {
        decode_frame(value, managed)
    } else {
        decode_stored(value, managed)?
    };
    if let Decoded::Object { object, .. } = &mut decoded {
        served::convert(object);
        if managed == ManagedFields::Omitted {
            hide_managed_fields(object);
        }
    }
    Some(decoded)
}

/// Decodes a compressed value. One that cannot be read is an envelope, since it may be a Secret.
fn decode_frame(frame: &[u8], managed: ManagedFields) -> Decoded {
    let error = match compression::expand(frame).map(|plain| decode_stored(&plain, managed)) {
        Ok(Some(Decoded::Encrypted(_)) | None) => "the compressed value is not an object",
        Ok(Some(decoded)) => return decoded,
        Err(error) => error,
    };
    Decoded::Envelope(Envelope {
        bytes: frame.len(),
        error,
        ..Envelope::default()
    })
}

/// Decodes a value that is not compressed: protobuf, an encrypted value, JSON or CBOR.
fn decode_stored(value: &[u8], managed: ManagedFields) -> Option<Decoded> {
    if let Some(envelope) = value.strip_prefix(protobuf::MAGIC) {
        return Some(protobuf::decode(envelope, managed));
    }

    if let Some(rest) = value.strip_prefix(ENCRYPTED) {
        let parts = Ciphertext::split(rest)?;
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let encrypted = Encryption {
            provider: text(parts.provider),
            version: text(parts.version),
            key: text(parts.key_name),
        };
        return Some(Decoded::Encrypted(encrypted));
    }

    let object = document(value)?;
    let is_object = object["apiVersion"].is_string() && object["kind"].is_string();
    is_object.then_some(Decoded::Object {
        object,
        unknown_fields: 0,
    })
}

/// Parses JSON or self-described CBOR.
fn document(bytes: &[u8]) -> Option<Value> {
    match bytes.strip_prefix(cbor::MAGIC) {
        Some(item) => cbor::decode(item),
        None => serde_json::from_slice(bytes).ok(),
    }
}

impl Decoded {
    /// Describes the value in a few words, none of them secret.
    pub(crate) fn summary(&self) -> String {
        match self {
            Self::Object {
                object,
                unknown_fields,
            } => {
                let text = |name: &str| object[name].as_str().unwrap_or_default();
                let kind = format!("{} {}", text("apiVersion"), text("kind"));
                match unknown_fields {
                    0 => kind,
                    count => format!("{kind}, without {count} fields that kvtool does not know"),
                }
            }
            Self::Encrypted(encryption) => {
                format!(
                    "encrypted by {} {} with key {}",
                    encryption.provider, encryption.version, encryption.key
                )
            }
            Self::Envelope(envelope) => {
                let text = format!(
                    "{} {}, {} bytes: {}",
                    envelope.api_version, envelope.kind, envelope.bytes, envelope.error
                );
                text.trim_start_matches([' ', ',']).to_owned()
            }
        }
    }
}

/// Sets the resource version, which kube-apiserver takes from the key's revision.
pub(crate) fn set_resource_version(object: &mut Value, revision: i64) {
    if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
        metadata.insert("resourceVersion".to_owned(), revision.to_string().into());
    }
}

/// Removes the record of which client set which field, as kubectl does by default.
fn hide_managed_fields(object: &mut Value) {
    if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
        metadata.remove("managedFields");
    }
}

/// Returns whether kube-apiserver has encrypted a value at rest.
pub(crate) fn is_encrypted(value: &[u8]) -> bool {
    value.starts_with(ENCRYPTED)
}
