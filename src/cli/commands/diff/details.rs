//! Says how two versions of a key differ.

use super::fields::{self, Field};
use super::lines;
use crate::kubernetes::{self, secrets::REDACTED};
use crate::output::encoding::{printable, printable_key};
use crate::output::objects::ObjectArgs;
use crate::output::one_line;
use crate::pb::mvccpb::KeyValue;
use serde::Serialize;
use serde_json::Value;

/// How much of a value or a field is shown to people.
const VALUE_CHARS_MAX: usize = 120;

/// The old and the new version of a key, and what has changed in between.
#[derive(Serialize)]
pub(crate) struct Details {
    #[serde(skip_serializing_if = "Option::is_none")]
    a: Option<Version>,
    #[serde(skip_serializing_if = "Option::is_none")]
    b: Option<Version>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fields: Vec<Field>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lines: Vec<String>,
    #[serde(skip)]
    is_same_value: bool,
}

/// A key on one side.
#[derive(Serialize)]
struct Version {
    mod_revision: i64,
    bytes: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    lease: Option<String>,
    /// The kind of a Kubernetes object, or the start of any other value.
    #[serde(skip_serializing_if = "Option::is_none")]
    summary: Option<String>,
}

impl Version {
    fn new(kv: &KeyValue, objects: Option<ObjectArgs>) -> Self {
        let summary = |objects: ObjectArgs| match kubernetes::decode(&kv.value) {
            Some(decoded) => printable(decoded.summary().as_bytes(), VALUE_CHARS_MAX),
            None if objects.hides(kv) => REDACTED.to_owned(),
            None => printable(&kv.value, VALUE_CHARS_MAX),
        };
        Self {
            mod_revision: kv.mod_revision,
            bytes: kv.value.len(),
            lease: (kv.lease != 0).then(|| format!("{:x}", kv.lease)),
            summary: objects.map(summary),
        }
    }

    /// Describes the value, unless values are not shown.
    fn value(&self) -> Option<String> {
        Some(format!("{} ({} bytes)", self.summary.as_ref()?, self.bytes))
    }
}

/// Returns a line with the key and the kind of its change, and below it the details.
pub(crate) fn draw(
    old: Option<&KeyValue>,
    new: Option<&KeyValue>,
    objects: Option<ObjectArgs>,
) -> String {
    let (sign, kv) = match (old, new) {
        (None, None) => return String::new(),
        (None, Some(kv)) => ('+', kv),
        (Some(kv), None) => ('-', kv),
        (Some(kv), Some(_)) => ('~', kv),
    };
    let key = printable_key(&kv.key);
    format!("{sign} {key}\n{}", Details::new(old, new, objects).draw())
}

impl Details {
    /// `old` is `None` for an added key, and `new` for a removed one. `objects` says how values are
    /// shown, and is `None` if they are not.
    pub(crate) fn new(
        old: Option<&KeyValue>,
        new: Option<&KeyValue>,
        objects: Option<ObjectArgs>,
    ) -> Self {
        let mut details = Self {
            a: old.map(|kv| Version::new(kv, objects)),
            b: new.map(|kv| Version::new(kv, objects)),
            fields: Vec::new(),
            lines: Vec::new(),
            is_same_value: old.map(|kv| &kv.value) == new.map(|kv| &kv.value),
        };

        if let (Some(old), Some(new), Some(objects)) = (old, new, objects) {
            details.fields = fields::compare(old, new, objects);
            if details.fields.is_empty()
                && let (Some(old), Some(new)) = (text(old, objects), text(new, objects))
            {
                details.lines = lines::changed(old, new);
            }
        }
        details
    }

    /// Describes the new value, if there is one.
    pub(crate) fn new_value(&self) -> Option<String> {
        self.b.as_ref()?.value()
    }

    /// Returns the indented lines that say how a key has changed. These show the changed lines of a
    /// long text or the changed fields of an object, or else a summary of both values. A changed
    /// lease comes last. There are none for an added or removed key, or if values are not shown.
    pub(crate) fn draw(&self) -> String {
        let (Some(old), Some(new)) = (&self.a, &self.b) else {
            return String::new();
        };
        let (Some(old_value), Some(new_value)) = (old.value(), new.value()) else {
            return String::new();
        };

        let mut text = String::new();
        if !self.lines.is_empty() {
            text += &change_block("value", &self.lines);
        }
        for field in &self.fields {
            text += &field_details(field);
        }

        if text.is_empty() && !self.is_same_value {
            text += &change_line("value", Some(&old_value), Some(&new_value));
        }
        if old.lease != new.lease {
            text += &change_line("lease", old.lease.as_deref(), new.lease.as_deref());
        }
        text
    }
}

/// Returns a value if it is plain text that may be shown.
fn text(kv: &KeyValue, objects: ObjectArgs) -> Option<&str> {
    if objects.hides(kv) || kubernetes::decode(&kv.value).is_some() {
        return None;
    }
    str::from_utf8(&kv.value).ok()
}

/// Shows the changed lines of a field that holds a long text, and both values of any other field.
fn field_details(field: &Field) -> String {
    if let (Some(Value::String(old)), Some(Value::String(new))) = (&field.a, &field.b) {
        let changed_lines = lines::changed(old, new);
        if !changed_lines.is_empty() {
            return change_block(&field.path, &changed_lines);
        }
    }

    let old = field.a.as_ref().map(shortened);
    let new = field.b.as_ref().map(shortened);
    change_line(&field.path, old.as_deref(), new.as_deref())
}

/// Returns an indented line such as `.spec.replicas: 2 -> 3`.
fn change_line(name: &str, old: Option<&str>, new: Option<&str>) -> String {
    let old = old.unwrap_or("(none)");
    let new = new.unwrap_or("(none)");
    format!("    {name}: {old} -> {new}\n")
}

/// Returns `name` as a heading, with `lines` indented below it.
fn change_block(name: &str, lines: &[String]) -> String {
    format!("    {name}:\n      {}\n", lines.join("\n      "))
}

fn shortened(value: &Value) -> String {
    let text = one_line(value);
    match text.char_indices().nth(VALUE_CHARS_MAX) {
        Some((at, _)) => format!("{}...", &text[..at]),
        None => text,
    }
}
