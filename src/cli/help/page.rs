//! Lays out paragraphs and lists for the width of the terminal.

use crate::output::terminal;
use clap::builder::styling::Style;
use std::io::{IsTerminal, Write};

/// The width in a file or a pipe.
const DEFAULT_WIDTH: usize = 80;
const WIDTH_MIN: usize = 50;
const WIDTH_MAX: usize = 100;
/// A longer term gets a line of its own, so that it does not narrow all descriptions of its list.
const TERM_CHARS_MAX: usize = 28;
/// The indentation of a command that continues from the previous line.
const CONTINUATION: &str = "      ";

/// An entry of a list, such as a flag and its description.
pub(super) struct Row {
    pub(super) term: String,
    pub(super) description: String,
}

impl Row {
    pub(super) fn new(term: impl Into<String>, description: impl Into<String>) -> Self {
        Self {
            term: term.into(),
            description: description.into(),
        }
    }
}

/// A help text that is being written. Blank lines separate its blocks.
pub(in crate::cli) struct Page {
    blocks: Vec<String>,
    width: usize,
    heading: Style,
}

impl Page {
    /// Starts a page that will be printed to `stream`.
    pub(in crate::cli) fn new(stream: &impl IsTerminal) -> Self {
        let heading = if stream.is_terminal() && terminal::allows_color() {
            Style::new().bold()
        } else {
            Style::new()
        };
        let width = terminal::width().unwrap_or(DEFAULT_WIDTH);
        Self {
            blocks: Vec::new(),
            width: width.clamp(WIDTH_MIN, WIDTH_MAX),
            heading,
        }
    }

    pub(in crate::cli) fn print(&self, stream: &mut impl Write) -> std::io::Result<()> {
        stream.write_all(format!("{}\n", self.blocks.join("\n\n")).as_bytes())?;
        stream.flush()
    }

    pub(super) fn usage(&mut self, usage: &str) {
        let title = self.title("Usage");
        self.blocks.push(format!("{title} {usage}"));
    }

    /// Adds text. A paragraph is filled to the width, unless it has indented lines, as examples do.
    pub(super) fn paragraphs(&mut self, text: &str) {
        for paragraph in text.split("\n\n").filter(|text| !text.is_empty()) {
            if !paragraph.contains("\n ") {
                self.blocks.push(fill(paragraph, self.width).join("\n"));
                continue;
            }

            let mut lines = Vec::new();
            let mut is_continued = false;
            for line in paragraph.lines() {
                match line.strip_suffix(':') {
                    Some(title) if lines.is_empty() => lines.push(self.title(title)),
                    _ if line.starts_with("  kvtool") || is_continued => {
                        lines.extend(break_command(line, self.width));
                    }
                    _ => lines.push(line.to_owned()),
                }
                is_continued = line.ends_with('\\');
            }
            self.blocks.push(lines.join("\n"));
        }
    }

    /// Adds terms and their descriptions in two columns, unless there are none.
    pub(super) fn list(&mut self, title: &str, rows: &[Row]) {
        if rows.is_empty() {
            return;
        }

        let lengths = rows.iter().map(|row| row.term.len());
        let fitting = lengths.filter(|length| *length <= TERM_CHARS_MAX);
        let term_width = fitting.max().unwrap_or(TERM_CHARS_MAX);
        let room = self.width - term_width - 4;

        let mut lines = vec![self.title(title)];
        for row in rows {
            let mut term = row.term.as_str();
            if term.len() > term_width || row.description.is_empty() {
                lines.push(format!("  {term}"));
                term = "";
            }
            for line in row.description.lines().flat_map(|text| fill(text, room)) {
                lines.push(format!("  {term:term_width$}  {line}"));
                term = "";
            }
        }
        self.blocks.push(lines.join("\n"));
    }

    fn title(&self, title: &str) -> String {
        let style = self.heading;
        format!("{style}{title}:{style:#}")
    }
}

/// Breaks text into lines between words. A label such as `[default:` stays with its value.
fn fill(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let mut words = text.split_whitespace();
    while let Some(word) = words.next() {
        let mut word = word.to_owned();
        if word.starts_with('[')
            && word.ends_with(':')
            && let Some(value) = words.next()
        {
            word = format!("{word} {value}");
        }

        match lines.last_mut() {
            Some(line) if line.len() + word.len() < width => *line += &format!(" {word}"),
            _ => lines.push(word),
        }
    }
    lines
}

/// Breaks a long shell command before its flags, so that it can still be pasted. A comment moves
/// above it.
pub(in crate::cli) fn break_command(command: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut rest = command.to_owned();
    if command.len() > width
        && let Some((start, comment)) = command.split_once("  # ")
    {
        lines.push(format!("  # {comment}"));
        rest = start.trim_end().to_owned();
    }

    while rest.len() > width {
        // A backslash would not continue the line inside quotes or a comment.
        let can_break = |start: &str| {
            let is_quoted = ['\'', '"'].map(|quote| start.matches(quote).count() % 2) != [0, 0];
            let fits = start.len() + " \\".len() <= width;
            fits && !is_quoted && !start.contains('#') && !start.trim().is_empty()
        };
        let mut flags = rest.rmatch_indices(" --").map(|(index, _)| index);
        let Some(index) = flags.find(|index| can_break(&rest[..*index])) else {
            break;
        };

        lines.push(format!("{} \\", &rest[..index]));
        rest = format!("{CONTINUATION}{}", rest[index..].trim_start());
    }
    lines.push(rest);
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_command_breaks_only_where_a_shell_continues_it() {
        assert_eq!(
            break_command("  kvtool a --one 1 --two 'x --y' --three", 31),
            ["  kvtool a --one 1 \\", "      --two 'x --y' --three"]
        );
        assert_eq!(
            break_command("  kvtool a --one   # and not --two", 30),
            ["  # and not --two", "  kvtool a --one"]
        );
    }
}
