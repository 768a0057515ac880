//! Splits JSON into records in constant memory, wherever its lines are broken.
//!
//! The input is a sequence of records, of arrays of records, and of documents that have such an
//! array in their field `records`. That covers what `kvtool dump` writes and what `jq` makes of it.

use super::{NOT_A_DUMP, RECORD_BYTES_MAX, Visit, invalid, too_long, yaml};
use anyhow::Result;
use serde::Deserialize;
use std::io::BufRead;

/// The fields of a document besides its records.
#[derive(Deserialize)]
struct Document {
    revision: Option<i64>,
}

/// Where [`Scanner::read_object`] has stopped.
#[derive(PartialEq, Eq)]
enum Stop {
    /// At the end of the object, or of the input.
    End,
    /// After the bracket that opens the field `records`.
    Records,
}

struct Scanner<R> {
    input: R,
    /// The line of the next byte.
    line: u64,
    /// The line on which the last object or bracket ended. The error for a truncated list names it.
    last_line: u64,
}

/// Calls `visit` with each record. Returns the revision of the last document, if there is one.
pub(super) fn parse(input: impl BufRead, visit: Visit<'_>) -> Result<Option<i64>> {
    let mut scanner = Scanner {
        input,
        line: 1,
        last_line: 1,
    };

    let mut json = Vec::new();
    let mut revision = None;
    while let Some(first) = scanner.peek_after_space()? {
        let line = scanner.line;
        json.clear();
        match first {
            b'{' => {
                if scanner.read_object(&mut json, 0)? == Stop::End {
                    visit(line, &json)?;
                    continue;
                }

                // The object is a document. Its records are visited one by one, and the rest is
                // parsed with an empty list in their place.
                scanner.visit_array(visit)?;
                json.push(b']');
                scanner.read_object(&mut json, 1)?;
                let document: Document = serde_json::from_slice(&json)
                    .map_err(|_| invalid(scanner.line, "the dump is truncated or malformed"))?;
                revision = document.revision;
            }
            b'[' => {
                scanner.input.consume(1);
                scanner.visit_array(visit)?;
            }
            // The YAML of a dump begins with its field `revision`.
            b'r' => return yaml::parse(scanner.input, line, visit).map(Some),
            _ => return Err(invalid(line, NOT_A_DUMP)),
        }
    }
    Ok(revision)
}

impl<R: BufRead> Scanner<R> {
    /// Skips white space, and returns the next byte without consuming it.
    fn peek_after_space(&mut self) -> Result<Option<u8>> {
        loop {
            let buffer = self.input.fill_buf();
            match buffer.map_err(|error| invalid(self.line, error))?.first() {
                Some(b'\n') => self.line += 1,
                // The last three are the bytes of a UTF-8 byte-order mark. If dumps were
                // concatenated, each part may begin with one.
                Some(b' ' | b'\t' | b'\r' | 0xef | 0xbb | 0xbf) => {}
                next => return Ok(next.copied()),
            }
            self.input.consume(1);
        }
    }

    /// Visits the records of an array whose opening bracket was consumed.
    fn visit_array(&mut self, visit: Visit<'_>) -> Result<()> {
        let mut json = Vec::new();
        self.last_line = self.line;
        loop {
            match self.peek_after_space()? {
                Some(b'{') => {
                    let line = self.line;
                    json.clear();
                    self.read_object(&mut json, 0)?;
                    visit(line, &json)?;
                }
                Some(b',') => self.input.consume(1),
                Some(b']') => {
                    self.input.consume(1);
                    return Ok(());
                }
                Some(_) => return Err(invalid(self.line, NOT_A_DUMP)),
                None => {
                    let problem = "the dump is truncated: its list of records does not end";
                    return Err(invalid(self.last_line, problem));
                }
            }
        }
    }

    /// Appends the rest of an object to `json`, in which `depth` brackets are open.
    ///
    /// This only tracks strings and brackets to find the end, and leaves validation to the parser
    /// of the record. It stops early at the list `records` of a document, which may be too large
    /// for memory. It also stops at the end of the input, which leaves `json` truncated.
    fn read_object(&mut self, json: &mut Vec<u8>, mut depth: usize) -> Result<Stop> {
        let start_line = self.line;
        let mut is_quoted = false;
        let mut is_escaped = false;
        loop {
            let buffer = self.input.fill_buf();
            let buffer = buffer.map_err(|error| invalid(self.line, error))?;
            let mut stop = buffer.is_empty().then_some(Stop::End);
            let length_before = json.len();
            for byte in buffer {
                match byte {
                    // A JSON string cannot contain a line break, so the line was cut off.
                    b'\n' if is_quoted => {
                        return Err(invalid(start_line, "the record is truncated"));
                    }
                    b'\n' => self.line += 1,
                    _ if is_escaped => is_escaped = false,
                    b'"' => is_quoted = !is_quoted,
                    _ if is_quoted => is_escaped = *byte == b'\\',
                    b'[' if depth == 1 && ends_with_records(json) => stop = Some(Stop::Records),
                    b'{' | b'[' => depth += 1,
                    b'}' | b']' if depth <= 1 => stop = Some(Stop::End),
                    b'}' | b']' => depth -= 1,
                    _ => {}
                }
                json.push(*byte);
                if stop.is_some() {
                    break;
                }
            }

            self.input.consume(json.len() - length_before);
            self.last_line = self.line;
            if json.len() > RECORD_BYTES_MAX {
                return Err(too_long(start_line));
            }
            if let Some(stop) = stop {
                return Ok(stop);
            }
        }
    }
}

/// Returns whether `json` ends with `"records":`, so that the value of that field comes next.
fn ends_with_records(json: &[u8]) -> bool {
    let name = json.trim_ascii_end().strip_suffix(b":");
    name.is_some_and(|name| name.trim_ascii_end().ends_with(b"\"records\""))
}
