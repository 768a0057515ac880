//! The properties of a decrypted value that decide whether kube-apiserver can decode it.

use super::{Decoded, cbor, compression, decode, document, protobuf, schema};
use serde_json::Value;
use std::borrow::Cow;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Encoding {
    Protobuf,
    Json,
    Cbor,
}

/// How an object is stored.
pub(crate) struct Form {
    pub(crate) api_version: String,
    pub(crate) kind: String,
    /// The name, which is empty if the object's fields cannot be decoded.
    pub(crate) name: String,
    pub(crate) namespace: String,
    pub(crate) encoding: Encoding,
    pub(crate) is_compressed: bool,
}

impl Form {
    /// Returns `None` if the value is encrypted, malformed or not an object.
    pub(crate) fn of(value: &[u8]) -> Option<Self> {
        let text = |field: &Value| field.as_str().unwrap_or_default().to_owned();
        let (api_version, kind, metadata) = match decode(value)? {
            Decoded::Object { mut object, .. } => (
                text(&object["apiVersion"]),
                text(&object["kind"]),
                object["metadata"].take(),
            ),
            Decoded::Envelope(envelope) => {
                // An object of an unknown kind may be intact. One of a known kind is malformed.
                let message = format!("{}.{}", envelope.api_version, envelope.kind);
                if envelope.kind.is_empty() || schema::message(&message).is_some() {
                    return None;
                }
                (envelope.api_version, envelope.kind, Value::Null)
            }
            Decoded::Encrypted(_) => return None,
        };

        Some(Self {
            api_version,
            kind,
            name: text(&metadata["name"]),
            namespace: text(&metadata["namespace"]),
            encoding: match expanded(value)? {
                bytes if bytes.starts_with(protobuf::MAGIC) => Encoding::Protobuf,
                bytes if bytes.starts_with(cbor::MAGIC) => Encoding::Cbor,
                _ => Encoding::Json,
            },
            is_compressed: value.starts_with(compression::MAGIC),
        })
    }
}

/// Returns the same object without compression and CBOR, which not every kube-apiserver reads.
pub(crate) fn portable(value: &[u8]) -> Option<Vec<u8>> {
    let value = expanded(value)?;
    if value.starts_with(cbor::MAGIC) {
        return serde_json::to_vec(&document(&value)?).ok();
    }
    Some(value.into_owned())
}

fn expanded(value: &[u8]) -> Option<Cow<'_, [u8]>> {
    if value.starts_with(compression::MAGIC) {
        return compression::expand(value).ok();
    }
    Some(value.into())
}
