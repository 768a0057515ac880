//! Splits the YAML of `kvtool dump` into records. It has one field per line, with a value in JSON.
//!
//! ```yaml
//! revision: 7
//! records:
//! - key: "color"
//!   value: "blue"
//!   version: 1
//! ```
//!
//! Each record is rewritten as a JSON object, so that no YAML parser is needed.

use super::{NOT_A_DUMP, RECORD_BYTES_MAX, Visit, invalid, too_long};
use anyhow::Result;
use serde::de::IgnoredAny;
use std::io::{BufRead, Read};

const REFORMATTED: &str = "this is not the YAML that `kvtool dump` writes: if it was reformatted, \
                           convert it to JSON";

struct Lines<R> {
    input: R,
    /// The current line, with its line break.
    text: Vec<u8>,
    number: u64,
}

impl<R: BufRead> Lines<R> {
    /// Moves to the next line that is not blank. Returns `false` at the end.
    fn advance(&mut self) -> Result<bool> {
        loop {
            self.text.clear();
            let mut limited = self.input.by_ref().take(RECORD_BYTES_MAX as u64);
            match limited.read_until(b'\n', &mut self.text) {
                Err(error) => return Err(invalid(self.number + 1, error)),
                Ok(0) => return Ok(false),
                Ok(RECORD_BYTES_MAX) => return Err(too_long(self.number + 1)),
                Ok(_) => self.number += 1,
            }
            if !self.line().is_empty() {
                return Ok(true);
            }
        }
    }

    fn line(&self) -> &[u8] {
        self.text.trim_ascii_end()
    }
}

/// Parses a document that starts on `line`, and returns its revision.
pub(super) fn parse(input: impl BufRead, line: u64, visit: Visit<'_>) -> Result<i64> {
    let mut lines = Lines {
        input,
        text: Vec::new(),
        number: line - 1,
    };
    lines.advance()?;
    let revision = lines.line().strip_prefix(b"revision: ");
    let revision = revision.and_then(|number| std::str::from_utf8(number).ok()?.parse().ok());
    let revision = revision.ok_or_else(|| invalid(line, NOT_A_DUMP))?;

    // The fields of the current record as JSON, and the line on which that record starts.
    let mut json = Vec::new();
    let mut start_line = 0;
    // YAML has no closing bracket, so a dump that is cut off between two lines still looks valid.
    // To notice that, this tracks whether the current record is complete, or the dump has said that
    // it has no records.
    let mut may_end_here = false;
    loop {
        let has_line = lines.advance()?;
        let line = lines.line();
        if has_line && !lines.text.ends_with(b"\n") {
            return Err(invalid(lines.number, "the dump is truncated"));
        }
        if line.starts_with(b"records:") {
            may_end_here = line.ends_with(b"[]");
            continue;
        }

        // A record ends where the next one begins, or at the end of the input.
        let is_first_field = line.starts_with(b"- ");
        let ends_record = !json.is_empty() && (!has_line || is_first_field);
        if !may_end_here && (!has_line || ends_record) {
            return Err(invalid(lines.number, "the dump is truncated"));
        }
        if ends_record {
            json.push(b'}');
            visit(start_line, &json)?;
            json.clear();
        }
        if !has_line {
            return Ok(revision);
        }

        // A field follows either `- ` or two spaces. After the split, `value` starts with the
        // colon.
        let field = line.get(2..).unwrap_or_default();
        let colon = field.iter().position(|byte| *byte == b':');
        let Some((name, value)) = colon.map(|colon| field.split_at(colon)) else {
            return Err(invalid(lines.number, REFORMATTED));
        };
        if serde_json::from_slice::<IgnoredAny>(&value[1..]).is_err() {
            return Err(invalid(lines.number, REFORMATTED));
        }

        if is_first_field {
            start_line = lines.number;
            may_end_here = false;
        }
        // Every record has a version, and only its optional lease comes later. So a record that has
        // reached its version counts as complete.
        if name == b"version" {
            may_end_here = true;
        }
        json.extend(if is_first_field { b"{\"" } else { b",\"" });
        json.extend([name, &b"\""[..], value].concat());
        if json.len() > RECORD_BYTES_MAX {
            return Err(too_long(start_line));
        }
    }
}
