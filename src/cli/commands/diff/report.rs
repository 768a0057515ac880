//! Prints differences as they are found, so that memory use does not depend on their number.

use super::fields::{self, Field};
use super::lines;
use crate::kubernetes::{self, secrets::REDACTED};
use crate::output::encoding::{Name, printable, printable_key};
use crate::output::objects::ObjectArgs;
use crate::output::{Format, one_line, yaml};
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use serde::Serialize;
use serde_json::{Value, json};
use std::io::{self, BufWriter, StdoutLock, Write};

/// How much of the name of a source, and of a value or a field, is shown to people.
const SOURCE_CHARS_MAX: usize = 1000;
const VALUE_CHARS_MAX: usize = 120;

/// What one side was read from.
#[derive(Serialize)]
pub(super) struct Origin {
    pub(super) source: String,
    pub(super) revision: i64,
}

/// A key that differs.
#[derive(Serialize)]
struct Difference {
    change: &'static str,
    #[serde(flatten)]
    key: Name,
    #[serde(skip_serializing_if = "Option::is_none")]
    a: Option<Version>,
    #[serde(skip_serializing_if = "Option::is_none")]
    b: Option<Version>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fields: Vec<Field>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lines: Vec<String>,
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

#[derive(Default, Serialize)]
struct Totals {
    added: u64,
    removed: u64,
    changed: u64,
    unchanged: u64,
}

/// The output of a comparison.
pub(super) struct Report {
    out: BufWriter<StdoutLock<'static>>,
    format: Format,
    /// How values are shown, or `None` if they are not.
    objects: Option<ObjectArgs>,
    totals: Totals,
    /// Whether no difference has been printed so far.
    is_empty: bool,
}

impl Report {
    pub(super) fn begin(
        format: Format,
        objects: Option<ObjectArgs>,
        [a, b]: &[Origin; 2],
    ) -> Result<Self> {
        let mut out = BufWriter::new(io::stdout().lock());
        let header = json!({"a": a, "b": b});
        match format {
            Format::Table => {
                for (sign, origin) in [("---", a), ("+++", b)] {
                    let source = printable(origin.source.as_bytes(), SOURCE_CHARS_MAX);
                    writeln!(out, "{sign} {source}@{}", origin.revision)?;
                }
            }
            Format::Json => {
                let a = one_line(a);
                let b = one_line(b);
                write!(out, "{{\"a\":{a},\"b\":{b},\"differences\":[")?;
            }
            Format::Yaml => write!(out, "{}differences:", yaml(&header)?)?,
        }

        Ok(Self {
            out,
            format,
            objects,
            totals: Totals::default(),
            is_empty: true,
        })
    }

    pub(super) fn add_unchanged(&mut self) {
        self.totals.unchanged += 1;
    }

    /// Prints a key that differs. `old` is `None` if it was added, and `new` if it was removed.
    pub(super) fn add(&mut self, old: Option<&KeyValue>, new: Option<&KeyValue>) -> Result<()> {
        let (sign, change, total, kv) = match (old, new) {
            (None, None) => return Ok(()),
            (None, Some(kv)) => ('+', "added", &mut self.totals.added, kv),
            (Some(kv), None) => ('-', "removed", &mut self.totals.removed, kv),
            (Some(kv), Some(_)) => ('~', "changed", &mut self.totals.changed, kv),
        };
        *total += 1;

        let mut difference = Difference {
            lines: Vec::new(),
            change,
            key: Name::new("key", kv.key.to_vec()),
            a: old.map(|kv| self.version(kv)),
            b: new.map(|kv| self.version(kv)),
            fields: match (old, new, self.objects) {
                (Some(old), Some(new), Some(objects)) => fields::compare(old, new, objects),
                _ => Vec::new(),
            },
        };
        if difference.fields.is_empty()
            && let Some((old, new)) = old.zip(new)
            && let (Some(old_text), Some(new_text)) = (self.text(old), self.text(new))
        {
            difference.lines = lines::changed(old_text, new_text);
        }

        let is_first = self.is_empty;
        self.is_empty = false;
        let text = match self.format {
            Format::Table => {
                let is_same_value = old.map(|kv| &kv.value) == new.map(|kv| &kv.value);
                let key = printable_key(&kv.key);
                format!("{sign} {key}\n{}", details(&difference, is_same_value))
            }
            Format::Json => format!(
                "{}\n{}",
                if is_first { "" } else { "," },
                one_line(&difference)
            ),
            // Field names in values are arbitrary text, which only the one-line form quotes.
            Format::Yaml => format!("\n- {}", one_line(&difference)),
        };
        Ok(self.out.write_all(text.as_bytes())?)
    }

    /// Returns a value if it is plain text that may be shown.
    fn text<'a>(&self, kv: &'a KeyValue) -> Option<&'a str> {
        if self.objects?.hides(kv) || kubernetes::decode(&kv.value).is_some() {
            return None;
        }
        str::from_utf8(&kv.value).ok()
    }

    fn version(&self, kv: &KeyValue) -> Version {
        let summary = |objects: ObjectArgs| match kubernetes::decode(&kv.value) {
            Some(decoded) => printable(decoded.summary().as_bytes(), VALUE_CHARS_MAX),
            None if objects.hides(kv) => REDACTED.to_owned(),
            None => printable(&kv.value, VALUE_CHARS_MAX),
        };
        Version {
            mod_revision: kv.mod_revision,
            bytes: kv.value.len(),
            lease: (kv.lease != 0).then(|| format!("{:x}", kv.lease)),
            summary: self.objects.map(summary),
        }
    }

    pub(super) fn finish(mut self) -> Result<()> {
        let totals = &self.totals;
        match self.format {
            Format::Table => writeln!(
                self.out,
                "{} added, {} removed, {} changed, {} unchanged",
                totals.added, totals.removed, totals.changed, totals.unchanged
            )?,
            Format::Json => {
                // The totals are further fields of the object that `begin` has opened, so they lose
                // their own opening brace. Their closing brace ends the document.
                writeln!(self.out, "\n],{}", one_line(totals).trim_start_matches('{'))?;
            }
            Format::Yaml => {
                let list = if self.is_empty { " []" } else { "" };
                write!(self.out, "{list}\n{}", yaml(totals)?)?;
            }
        }
        Ok(self.out.flush()?)
    }
}

/// Returns the indented lines that say how a key has changed. These show the changed lines of a
/// long text or the changed fields of an object, or else a summary of both values. A changed lease
/// comes last. There are none for an added or removed key, or if values are not shown.
fn details(difference: &Difference, is_same_value: bool) -> String {
    let (Some(old), Some(new)) = (&difference.a, &difference.b) else {
        return String::new();
    };
    let (Some(old_summary), Some(new_summary)) = (&old.summary, &new.summary) else {
        return String::new();
    };

    let mut text = String::new();
    if !difference.lines.is_empty() {
        text += &change_block("value", &difference.lines);
    }
    for field in &difference.fields {
        text += &field_details(field);
    }

    if text.is_empty() && !is_same_value {
        let old_value = format!("{old_summary} ({} bytes)", old.bytes);
        let new_value = format!("{new_summary} ({} bytes)", new.bytes);
        text += &change_line("value", Some(&old_value), Some(&new_value));
    }
    if old.lease != new.lease {
        text += &change_line("lease", old.lease.as_deref(), new.lease.as_deref());
    }
    text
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
