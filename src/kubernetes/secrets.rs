//! Hides the values of Secrets, and the copies that deployment tools make of them.
//!
//! Such tools store a whole Secret in an annotation, often compressed or in base64. A copy cannot
//! be recognized then, so only what is known to be harmless is shown.

use super::Decoded;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value};

/// Replaces a secret value. It is not base64, so Kubernetes rejects a redacted Secret.
pub(crate) const REDACTED: &str = "(redacted)";
/// The fields of a Secret that hold no values.
const PUBLIC_FIELDS: [&str; 5] = ["apiVersion", "immutable", "kind", "metadata", "type"];
/// The annotations that Kubernetes itself gives to the token of a service account.
const PUBLIC_ANNOTATIONS: [&str; 2] = [
    "kubernetes.io/service-account.name",
    "kubernetes.io/service-account.uid",
];
/// The length from which a value is searched for in labels. Shorter ones would match by chance.
const SEARCHED_BYTES_MIN: usize = 4;

/// Redacts each Secret in a document, at any depth and also as JSON or YAML within a string, which
/// may be in base64. Returns whether there was one.
pub(crate) fn redact(document: &mut Value) -> bool {
    match document {
        Value::String(text) if has_manifest(text) || has_encoded_manifest(text) => {
            *document = REDACTED.into();
            true
        }
        Value::Array(items) => redact_each(items.iter_mut()),
        Value::Object(fields) => {
            // All three must run, so this is `|` rather than `||`.
            let has_secret =
                redact_secret(fields) | redact_list(fields) | redact_each(fields.values_mut());
            if has_secret
                && let Some(metadata) = fields.get_mut("metadata")
                && let Some(Value::Object(annotations)) = metadata.get_mut("annotations")
            {
                hide_except(annotations, &PUBLIC_ANNOTATIONS);
            }
            has_secret
        }
        _ => false,
    }
}

fn redact_each<'a>(documents: impl Iterator<Item = &'a mut Value>) -> bool {
    let mut has_secret = false;
    for document in documents {
        has_secret |= redact(document);
    }
    has_secret
}

/// Hides the values of an object if it is a Secret, and returns whether it is one.
fn redact_secret(fields: &mut Map<String, Value>) -> bool {
    // A reference to a Secret has the same kind, but none of these fields.
    let is_secret = fields.get("kind").is_some_and(|kind| *kind == "Secret");
    let contents = ["data", "stringData", "metadata"];
    if !is_secret || !contents.iter().any(|name| fields.contains_key(*name)) {
        return false;
    }

    hide_copies_in_labels(fields);
    hide_except(fields, &PUBLIC_FIELDS);
    true
}

/// Hides each label of a Secret that contains one of its values, as it is stored or decoded.
fn hide_copies_in_labels(fields: &mut Map<String, Value>) {
    let stored = |name: &str| {
        let values = fields.get(name).and_then(Value::as_object).into_iter();
        values.flat_map(Map::values).filter_map(Value::as_str)
    };
    let decode = |text| String::from_utf8(STANDARD.decode(text).ok()?).ok();
    let decoded = stored("data").filter_map(decode);
    let as_stored = stored("data").chain(stored("stringData"));
    let mut values: Vec<String> = as_stored.map(str::to_owned).chain(decoded).collect();
    values.retain(|value| value.len() >= SEARCHED_BYTES_MIN);

    let metadata = fields.get_mut("metadata");
    let Some(Value::Object(labels)) = metadata.and_then(|metadata| metadata.get_mut("labels"))
    else {
        return;
    };
    let is_copy = |text: &str| values.iter().any(|value| text.contains(value.trim_end()));
    for label in labels.values_mut() {
        if label.as_str().is_some_and(is_copy) {
            hide(label);
        }
    }
}

/// Hides the items of an object if it is a list of Secrets, whose items need not name their kind.
fn redact_list(fields: &mut Map<String, Value>) -> bool {
    let is_list = fields.get("kind").is_some_and(|kind| *kind == "SecretList");
    if is_list && let Some(items) = fields.get_mut("items") {
        hide(items);
        return true;
    }
    false
}

fn hide_except(fields: &mut Map<String, Value>, public: &[&str]) {
    for (name, value) in fields {
        if !public.contains(&name.as_str()) {
            hide(value);
        }
    }
}

/// Replaces all values, and keeps the names of the fields.
fn hide(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(hide),
        Value::Array(items) => items.iter_mut().for_each(hide),
        _ => *value = REDACTED.into(),
    }
}

/// Returns whether text contains a Secret with data, in JSON or YAML, which may be quoted.
fn has_manifest(text: &str) -> bool {
    let is_secret = |value: &str| {
        let rest = (value.strip_prefix("SecretList")).or(value.strip_prefix("Secret"));
        rest.is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
    };
    let has_field = |field| values_of(text, field).next().is_some();
    // The first test is fast, and rules out nearly all texts.
    text.contains("Secret")
        && values_of(text, "kind").any(is_secret)
        && (has_field("data") || has_field("stringData"))
}

fn has_encoded_manifest(text: &str) -> bool {
    let decoded = STANDARD.decode(text);
    decoded.is_ok_and(|bytes| has_manifest(&String::from_utf8_lossy(&bytes)))
}

/// Returns the text that follows each occurrence of a field in JSON or YAML.
fn values_of<'a>(text: &'a str, field: &'a str) -> impl Iterator<Item = &'a str> {
    let is_filler = |c: char| c.is_whitespace() || matches!(c, '"' | '\'' | '\\');
    text.match_indices(field).filter_map(move |(start, _)| {
        let before = &text[..start];
        // The name must start a word. In a quoted manifest, it may follow an escaped line break,
        // which ends with the letter `n`.
        let is_word = !before.ends_with(char::is_alphanumeric) || before.ends_with("\\n");
        if !is_word {
            return None;
        }
        let rest = text[start + field.len()..].trim_start_matches(is_filler);
        let value = rest.strip_prefix(':')?;
        Some(value.trim_start_matches(is_filler))
    })
}

/// Returns whether a value may reveal a Secret if it is shown as it is stored.
pub(crate) fn may_reveal(key: &[u8], value: &[u8]) -> bool {
    match super::decode(value) {
        Some(Decoded::Object { mut object, .. }) => redact(&mut object),
        Some(Decoded::Encrypted(_)) => false,
        Some(Decoded::Envelope(_)) => true,
        None => {
            String::from_utf8_lossy(key).contains("/secrets/")
                || has_manifest(&String::from_utf8_lossy(value))
        }
    }
}
