//! Translates YAML to JSON in constant memory, and keeps each part on its line.
//!
//! The YAML parser needs a whole document in memory, and gives no line numbers for what it has
//! read. So the text is cut by its indentation into *pieces*, each of which is valid YAML by itself:
//!
//! ```yaml
//! revision: 7     # A field at the top level is one piece.
//! records:
//! - key: color    # Each item of a list of records is another.
//!   value: blue
//! ```
//!
//! An alias therefore cannot refer to another piece.
//!
//! - `piece`: translates one piece.

mod piece;

use super::json::Place;
use super::{NOT_A_DUMP, RECORD_BYTES_MAX, at_line, too_long};
use crate::error::UsageError;
use crate::output::records::{YAML_END, YAML_START};
use piece::{Kind, Piece};
use std::collections::VecDeque;
use std::io::{self, BufRead, Read};

/// Reads YAML, and yields JSON. An error in the YAML is an `io::Error` with a [`UsageError`] in it.
pub(super) struct Translator<R> {
    input: R,
    /// The number of lines that were read.
    lines: u64,
    has_ended: bool,
    /// Whether any line had more than a comment.
    has_content: bool,
    /// Whether the comment that starts a dump was read, and the one that ends it is still to come.
    awaits_end: bool,
    /// The JSON that the reader has not taken yet.
    json: VecDeque<u8>,
    /// The line on which the JSON so far ends.
    json_line: u64,
    document: Document,
}

/// The state of the current document.
#[derive(Default)]
struct Document {
    /// The indentation of its top level.
    indent: usize,
    /// The piece to which the last line belongs.
    piece: Option<Piece>,
    /// Whether the JSON has an open object for the top level.
    is_object_open: bool,
    /// Whether the JSON has an open list of records.
    is_list_open: bool,
    /// Whether the document has shown itself to be a dump, in which every record has a version.
    expects_version: bool,
    /// Whether the last piece was such a record, but had no version.
    lacks_version: bool,
}

impl<R: BufRead> Read for Translator<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.json.is_empty() && !self.has_ended {
            self.advance().map_err(io::Error::other)?;
        }
        self.json.read(buffer)
    }
}

impl<R: BufRead> Translator<R> {
    pub(super) fn new(input: R) -> Self {
        Self {
            input,
            lines: 0,
            has_ended: false,
            has_content: false,
            awaits_end: false,
            json: VecDeque::new(),
            json_line: 1,
            document: Document::default(),
        }
    }

    /// Reads one line.
    fn advance(&mut self) -> Result<(), UsageError> {
        let mut line = String::new();
        let mut limited = self.input.by_ref().take(RECORD_BYTES_MAX as u64);
        match limited.read_line(&mut line) {
            Err(error) => return Err(at_line(self.lines + 1, error)),
            Ok(RECORD_BYTES_MAX) => return Err(too_long(self.lines + 1)),
            Ok(0) if self.awaits_end => return Err(self.lacks_end()),
            // `dump --decode` writes only comments for the values that it cannot decode.
            Ok(0) if !self.has_content => return Err(at_line(1, NOT_A_DUMP)),
            Ok(0) => {
                self.has_ended = true;
                return self.end_document();
            }
            Ok(_) => self.lines += 1,
        }

        // If files were concatenated, each part may begin with a byte-order mark.
        let line = line.trim_start_matches('\u{feff}');
        match line.trim_ascii_end() {
            YAML_START if self.awaits_end => return Err(self.lacks_end()),
            YAML_START => self.awaits_end = true,
            YAML_END => self.awaits_end = false,
            _ => {}
        }
        if begins_with_word(line, "---") || begins_with_word(line, "...") {
            self.end_document()?;
            return self.add_line(&line[3..]);
        }
        self.add_line(line)
    }

    fn lacks_end(&self) -> UsageError {
        let problem = format!("the dump is truncated, because it lacks the line `{YAML_END}`");
        at_line(self.lines, problem)
    }

    fn add_line(&mut self, line: &str) -> Result<(), UsageError> {
        let content = line.trim_start_matches(' ');
        let indent = line.len() - content.len();
        if let Some(kind) = self.kind_of_new_piece(content, indent) {
            self.has_content = true;
            if self.document.piece.is_none() {
                self.document.indent = indent;
            }
            if kind == Kind::Item && !self.document.is_list_open {
                self.open_list();
            }
            self.end_piece()?;
            if kind == Kind::Field && self.document.is_list_open {
                self.close_list()?;
            }
            self.document.piece = Some(Piece {
                kind,
                line: self.lines,
                indent,
                text: String::new(),
            });
        }

        if let Some(piece) = &mut self.document.piece {
            if piece.text.len() + line.len() > RECORD_BYTES_MAX {
                return Err(too_long(piece.line));
            }
            piece.text += line;
        }
        Ok(())
    }

    /// Returns the kind of the piece that a line begins, or `None` if it begins none.
    fn kind_of_new_piece(&self, content: &str, indent: usize) -> Option<Kind> {
        if is_blank(content) {
            return None;
        }

        let is_item = begins_with_word(content, "-");
        let Some(piece) = &self.document.piece else {
            return match content.chars().next() {
                // This is a directive, such as `%YAML 1.2`.
                Some('%') => None,
                Some('{' | '[') => Some(Kind::Whole),
                _ if is_item => Some(Kind::Item),
                _ => Some(Kind::Field),
            };
        };

        // Such a line may be at the top level, and still belong to the previous field.
        let continues = content.starts_with(['\t', ']', '}']) || begins_with_word(content, ":");
        match piece.kind {
            Kind::Whole => None,
            Kind::Item if is_item => (indent == piece.indent).then_some(Kind::Item),
            Kind::Field if is_item => list_name(piece).map(|_| Kind::Item),
            _ if indent <= self.document.indent && !continues => Some(Kind::Field),
            _ => None,
        }
    }

    /// Opens a list of records. The current piece, if there is one, is the name of that list.
    fn open_list(&mut self) {
        if let Some(piece) = self.document.piece.take() {
            let name = list_name(&piece).unwrap_or_default();
            self.write_field(piece.line, &format!("\"{name}\":"));
        }
        self.write("[");
        self.document.is_list_open = true;
    }

    /// Closes a list of records, because another field follows it.
    fn close_list(&mut self) -> Result<(), UsageError> {
        if !self.document.is_object_open {
            return Err(at_line(self.lines, NOT_A_DUMP));
        }
        self.write("]");
        self.document.is_list_open = false;
        Ok(())
    }

    fn end_piece(&mut self) -> Result<(), UsageError> {
        let Some(piece) = self.document.piece.take() else {
            return Ok(());
        };

        let json = piece.to_json()?;
        let document = &mut self.document;
        if piece.kind == Kind::Field {
            document.expects_version |= json.starts_with("\"revision\":");
            document.lacks_version = false;
            self.write_field(piece.line, &json);
            return Ok(());
        }

        // No string can contain this text, because its quotes would be escaped there.
        let has_version = json.contains("\"version\":");
        document.lacks_version = document.expects_version && !has_version;
        document.expects_version |= has_version;

        // The reader of the JSON needs no commas between records.
        self.move_to(piece.line);
        self.write(&json);
        Ok(())
    }

    fn end_document(&mut self) -> Result<(), UsageError> {
        self.end_piece()?;
        let document = std::mem::take(&mut self.document);

        // A dump of kvtool 0.8.0 has no closing comment, and is valid if it is cut between two lines.
        // Only the lease follows the version of a record, so one with a version counts as complete.
        if document.lacks_version {
            return Err(at_line(
                self.lines,
                "the dump is truncated, because its last record has no version: if you have added \
                 that record, give it `version: 1`",
            ));
        }

        if document.is_list_open {
            self.write("]");
        }
        if document.is_object_open {
            self.write("}");
        }
        Ok(())
    }

    fn write_field(&mut self, line: u64, json: &str) {
        self.move_to(line);
        let separator = if self.document.is_object_open {
            ","
        } else {
            "{"
        };
        self.write(separator);
        self.write(json);
        self.document.is_object_open = true;
    }

    fn move_to(&mut self, line: u64) {
        while self.json_line < line {
            self.write("\n");
            self.json_line += 1;
        }
    }

    fn write(&mut self, json: &str) {
        self.json.extend(json.as_bytes());
    }
}

/// Returns whether a line has nothing but white space and a comment.
fn is_blank(line: &str) -> bool {
    let content = line.trim_ascii();
    // A carriage return ends a comment too.
    content.is_empty() || (content.starts_with('#') && !content.contains('\r'))
}

fn begins_with_word(line: &str, word: &str) -> bool {
    line.strip_prefix(word)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '\t', '\r', '\n']))
}

/// Returns the name of a field whose value has not begun yet, if it names a list of records.
fn list_name(field: &Piece) -> Option<&str> {
    let (name, value) = field.text.split_once(':')?;
    let name = name.trim_matches([' ', '"', '\'']);
    let is_list = Place::of_list(name.as_bytes()).is_some() && value.lines().all(is_blank);
    is_list.then_some(name)
}
