//! Prints differences as they are found, so that memory use does not depend on their number.

use super::details::{self, Details};
use crate::output::encoding::{Name, printable};
use crate::output::objects::ObjectArgs;
use crate::output::{Format, one_line, yaml};
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use serde::Serialize;
use serde_json::json;
use std::io::{self, BufWriter, StdoutLock, Write};

/// How much of the name of a source is shown to people.
const SOURCE_CHARS_MAX: usize = 1000;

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
    #[serde(flatten)]
    details: Details,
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
                    // A map of keys and a sharded service have no revision.
                    match origin.revision {
                        0 => writeln!(out, "{sign} {source}")?,
                        revision => writeln!(out, "{sign} {source}@{revision}")?,
                    }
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
        let (change, total, kv) = match (old, new) {
            (None, None) => return Ok(()),
            (None, Some(kv)) => ("added", &mut self.totals.added, kv),
            (Some(kv), None) => ("removed", &mut self.totals.removed, kv),
            (Some(kv), Some(_)) => ("changed", &mut self.totals.changed, kv),
        };
        *total += 1;

        let difference = || {
            one_line(Difference {
                change,
                key: Name::new("key", kv.key.to_vec()),
                details: Details::new(old, new, self.objects),
            })
        };
        let is_first = self.is_empty;
        let text = match self.format {
            Format::Table => details::draw(old, new, self.objects),
            Format::Json => format!("{}\n{}", if is_first { "" } else { "," }, difference()),
            // Field names in values are arbitrary text, which only the one-line form quotes.
            Format::Yaml => format!("\n- {}", difference()),
        };
        self.is_empty = false;
        Ok(self.out.write_all(text.as_bytes())?)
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
