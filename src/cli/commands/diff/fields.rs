//! Compares two Kubernetes objects or JSON documents field by field.

use crate::kubernetes::{self, Decoded, secrets};
use crate::output::objects::ObjectArgs;
use crate::output::one_line;
use crate::pb::mvccpb::KeyValue;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;

/// A field that differs.
#[derive(Debug, Serialize)]
pub(super) struct Field {
    /// The path in jq's notation.
    pub(super) path: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) a: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) b: Option<Value>,
}

/// A part of a document. The real value is compared, and the redacted one is shown.
#[derive(Clone, Copy)]
struct Part<'a> {
    real: Option<&'a Value>,
    shown: Option<&'a Value>,
}

impl Part<'_> {
    fn get(self, index: impl serde_json::value::Index) -> Self {
        Self {
            real: self.real.and_then(|value| value.get(&index)),
            shown: self.shown.and_then(|value| value.get(&index)),
        }
    }
}

/// Returns the fields that differ, or nothing if one of the values has no fields.
pub(super) fn compare(a: &KeyValue, b: &KeyValue, objects: ObjectArgs) -> Vec<Field> {
    let mut fields = Vec::new();
    if let (Some(a), Some(b)) = (parse(a, objects), parse(b, objects)) {
        let [a, b] = [&a, &b].map(|(real, shown)| Part {
            real: Some(real),
            shown: Some(shown),
        });
        walk("", a, b, &mut fields);
    }
    fields
}

/// Returns the real and the redacted form of a value.
fn parse(kv: &KeyValue, objects: ObjectArgs) -> Option<(Value, Value)> {
    let real = match kubernetes::decode_with(&kv.value, objects.managed_fields()) {
        Some(Decoded::Object { object, .. }) => object,
        Some(_) => return None,
        None if objects.hides(kv) => return None,
        None => serde_json::from_slice(&kv.value).ok()?,
    };

    let mut shown = real.clone();
    if !objects.show_secrets {
        secrets::redact(&mut shown);
    }
    (real.is_object() || real.is_array()).then_some((real, shown))
}

/// Adds the differences at or below `path`, such as `.spec.containers[0]`, to `fields`.
fn walk(path: &str, a: Part<'_>, b: Part<'_>, fields: &mut Vec<Field>) {
    // jq needs a dot before a leading bracket.
    let parent = if path.is_empty() { "." } else { path };
    match (a.real, b.real) {
        (old, new) if old == new => {}
        (Some(Value::Object(old)), Some(Value::Object(new))) => {
            for name in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
                let is_word = name.starts_with(|c: char| c.is_ascii_alphabetic())
                    && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
                let path = if is_word {
                    format!("{path}.{name}")
                } else {
                    format!("{parent}[{}]", one_line(name))
                };
                walk(&path, a.get(name), b.get(name), fields);
            }
        }
        (Some(Value::Array(old)), Some(Value::Array(new))) => {
            for index in 0..old.len().max(new.len()) {
                walk(
                    &format!("{parent}[{index}]"),
                    a.get(index),
                    b.get(index),
                    fields,
                );
            }
        }
        _ => fields.push(Field {
            path: parent.to_owned(),
            a: a.shown.cloned(),
            b: b.shown.cloned(),
        }),
    }
}
