//! Compares two Kubernetes objects or JSON documents field by field.

use crate::kubernetes::{self, Decoded, secrets};
use crate::output::objects::ObjectArgs;
use crate::output::one_line;
use crate::pb::mvccpb::KeyValue;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::iter::zip;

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
#[derive(Clone, Copy, Default)]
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

    /// Returns an element of an array that is taken to end at `len`.
    fn element(self, index: usize, len: usize) -> Self {
        if index < len {
            self.get(index)
        } else {
            Self::default()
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
            // Without their common end, an insertion or a removal shifts no later element.
            let end = common_end(old, new);
            let (old_len, new_len) = (old.len() - end, new.len() - end);
            for index in 0..old_len.max(new_len) {
                let path = format!("{parent}[{index}]");
                walk(
                    &path,
                    a.element(index, old_len),
                    b.element(index, new_len),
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

/// Returns how many elements are equal at the end of two arrays, after those at the start.
fn common_end(old: &[Value], new: &[Value]) -> usize {
    let start = zip(old, new).take_while(|(old, new)| old == new).count();
    let from_end = zip(old[start..].iter().rev(), new[start..].iter().rev());
    from_end.take_while(|(old, new)| old == new).count()
}
