//! Splits JSON into objects in constant memory, wherever its lines are broken.
//!
//! The input is a sequence of objects, of arrays of records, and of documents that have such an
//! array in their field `records` or `kvs`. That covers what `kvtool dump` and `etcdctl get` write,
//! and what `jq` makes of it.

use super::object::Object;
use super::{NOT_A_DUMP, RECORD_BYTES_MAX, TRUNCATED, invalid, too_long};
use crate::error::UsageError;
use anyhow::Result;
use std::io::{self, BufRead};

/// Receives each object of the input.
pub(super) type Visit<'a> = &'a mut dyn FnMut(&Object<'_>, Place) -> Result<()>;

/// Where an object is in the input.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    TopLevel,
    /// In an array at the top level.
    Array,
    /// In the list of a document of `kvtool dump`.
    Records,
    /// In the list of a document of `etcdctl get` or `kvtool get`.
    Kvs,
    /// Around one of those lists, which is then empty.
    Document,
}

impl Place {
    /// Returns the place of the records in a document's field, if it is a field for records.
    pub(super) fn of_list(name: &[u8]) -> Option<Self> {
        match name {
            b"records" => Some(Self::Records),
            b"kvs" => Some(Self::Kvs),
            _ => None,
        }
    }
}

/// Where [`Scanner::read_object`] has stopped.
#[derive(PartialEq, Eq)]
enum Stop {
    /// At the end of the object, or of the input.
    End,
    /// After the bracket that opens a list of records.
    List(Place),
}

struct Scanner<R> {
    input: R,
    /// The line of the next byte.
    line: u64,
    /// The line on which the last object or bracket ended. The error for a truncated list names it.
    last_line: u64,
}

/// Returns whether the start of a text is JSON. YAML can have brackets too, but then usually has no
/// quotes around its first name.
pub(super) fn is_json(head: &[u8]) -> bool {
    let head = head.trim_ascii_start();
    let is_punctuation = |byte: &u8| byte.is_ascii_whitespace() || b"{}[],".contains(byte);
    let first_word = head.iter().find(|byte| !is_punctuation(byte));
    matches!(head.first(), None | Some(b'{' | b'[')) && matches!(first_word, None | Some(b'"'))
}

/// Calls `visit` with each object. A document comes after its records.
pub(super) fn split(input: impl BufRead, visit: Visit<'_>) -> Result<()> {
    let mut scanner = Scanner {
        input,
        line: 1,
        last_line: 1,
    };

    while let Some(first) = scanner.peek_after_space()? {
        match first {
            b'{' => scanner.visit_top_level_object(visit)?,
            b'[' => {
                scanner.input.consume(1);
                scanner.visit_array(Place::Array, visit)?;
            }
            _ => return Err(invalid(scanner.line, NOT_A_DUMP)),
        }
    }
    Ok(())
}

/// Returns the error for a failed read. An error in YAML has its line already.
fn unreadable(line: u64, error: io::Error) -> anyhow::Error {
    match error.downcast::<UsageError>() {
        Ok(error) => error.into(),
        Err(error) => invalid(line, error),
    }
}

impl<R: BufRead> Scanner<R> {
    /// Skips white space, and returns the next byte without consuming it.
    fn peek_after_space(&mut self) -> Result<Option<u8>> {
        loop {
            let buffer = self.input.fill_buf();
            match buffer
                .map_err(|error| unreadable(self.line, error))?
                .first()
            {
                Some(b'\n') => self.line += 1,
                // The last three are the bytes of a UTF-8 byte-order mark. If dumps were
                // concatenated, each part may begin with one.
                Some(b' ' | b'\t' | b'\r' | 0xef | 0xbb | 0xbf) => {}
                next => return Ok(next.copied()),
            }
            self.input.consume(1);
        }
    }

    fn visit_top_level_object(&mut self, visit: Visit<'_>) -> Result<()> {
        let line = self.line;
        let mut json = Vec::new();
        let mut stop = self.read_object(&mut json, 0)?;
        if stop == Stop::End {
            return visit(&Object::parse(line, &json)?, Place::TopLevel);
        }

        // The object is a document. Its records are visited one by one, and the rest is parsed with
        // an empty list in their place.
        while let Stop::List(place) = stop {
            self.visit_array(place, visit)?;
            json.push(b']');
            stop = self.read_object(&mut json, 1)?;
        }
        let document = Object::parse(line, &json)
            .map_err(|_| invalid(self.line, "the dump is truncated or malformed"))?;
        visit(&document, Place::Document)
    }

    /// Visits the records of an array whose opening bracket was consumed.
    fn visit_array(&mut self, place: Place, visit: Visit<'_>) -> Result<()> {
        let mut json = Vec::new();
        self.last_line = self.line;
        loop {
            match self.peek_after_space()? {
                Some(b'{') => {
                    let line = self.line;
                    json.clear();
                    self.read_object(&mut json, 0)?;
                    visit(&Object::parse(line, &json)?, place)?;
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
    /// of the record. It stops early at the list of records of a document, which may be too large
    /// for memory. It also stops at the end of the input, which leaves `json` truncated.
    fn read_object(&mut self, json: &mut Vec<u8>, mut depth: usize) -> Result<Stop> {
        let start_line = self.line;
        let mut is_quoted = false;
        let mut is_escaped = false;
        loop {
            let buffer = self.input.fill_buf();
            let buffer = buffer.map_err(|error| unreadable(self.line, error))?;
            let mut stop = buffer.is_empty().then_some(Stop::End);
            let length_before = json.len();
            for byte in buffer {
                match byte {
                    // A JSON string cannot contain a line break, so the line was cut off.
                    b'\n' if is_quoted => {
                        return Err(invalid(start_line, TRUNCATED));
                    }
                    b'\n' => self.line += 1,
                    _ if is_escaped => is_escaped = false,
                    b'"' => is_quoted = !is_quoted,
                    _ if is_quoted => is_escaped = *byte == b'\\',
                    b'[' if depth == 1 => match list_after(json) {
                        Some(place) => stop = Some(Stop::List(place)),
                        None => depth += 1,
                    },
                    b'{' | b'[' => depth += 1,
                    b'}' | b']' if depth <= 1 => stop = Some(Stop::End),
                    b'}' | b']' => depth -= 1,
                    _ => {}
                }
                if json.len() == RECORD_BYTES_MAX {
                    return Err(too_long(start_line).into());
                }
                json.push(*byte);
                if stop.is_some() {
                    break;
                }
            }

            self.input.consume(json.len() - length_before);
            self.last_line = self.line;
            if let Some(stop) = stop {
                return Ok(stop);
            }
        }
    }
}

/// Returns the place of the records that follow, if `json` ends with the name of their list and a
/// colon.
fn list_after(json: &[u8]) -> Option<Place> {
    let quoted = json.trim_ascii_end().strip_suffix(b":")?.trim_ascii_end();
    let mut parts = quoted.strip_suffix(b"\"")?.rsplit(|byte| *byte == b'"');
    Place::of_list(parts.next()?)
}
