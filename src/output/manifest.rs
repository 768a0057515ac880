//! YAML in the layout of `kubectl get -o yaml`.

use super::one_line;
use serde_json::Value;
use std::{iter, mem};

/// The words that YAML 1.1 reads as something other than text.
const RESERVED: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

/// Renders an object as a YAML document.
pub(crate) fn document(object: &Value) -> String {
    let mut document = Document {
        text: String::new(),
        is_at_start: true,
    };
    document.push_value(object, 0);
    document.text + "\n"
}

/// Renders a comment. Characters that a YAML parser might reject or take for a line break are
/// escaped.
pub(crate) fn comment(text: &str) -> String {
    let mut line = "# ".to_owned();
    for c in text.chars() {
        if is_safe(c) {
            line.push(c);
        } else {
            line.extend(c.escape_default());
        }
    }
    line + "\n"
}

fn is_safe(c: char) -> bool {
    c == ' ' || c.is_ascii_graphic() || c.is_alphanumeric()
}

/// A document that is being rendered.
struct Document {
    text: String,
    /// Whether the document or an item of a list has just begun, so that its value follows directly.
    is_at_start: bool,
}

impl Document {
    /// Appends the text that follows a colon or a dash: a scalar on the same line, or a block whose
    /// lines are indented by `depth` levels.
    fn push_value(&mut self, value: &Value, depth: usize) {
        match value {
            Value::Array(items) if !items.is_empty() => {
                for item in items {
                    self.begin_line(depth);
                    self.text += "- ";
                    self.is_at_start = true;
                    self.push_value(item, depth + 1);
                }
            }
            Value::Object(fields) if !fields.is_empty() => {
                for (name, value) in fields {
                    self.begin_line(depth);
                    self.push_scalar(name);
                    self.text.push(':');
                    // The dashes of a list are not indented.
                    self.push_value(value, depth + usize::from(!value.is_array()));
                }
            }
            _ => {
                if !mem::take(&mut self.is_at_start) {
                    self.text.push(' ');
                }
                match value {
                    Value::String(text) if is_block(text) => self.push_block(text, depth),
                    Value::String(text) => self.push_scalar(text),
                    _ => self.text += &value.to_string(),
                }
            }
        }
    }

    fn begin_line(&mut self, depth: usize) {
        if !mem::take(&mut self.is_at_start) {
            self.text.push('\n');
            self.text.extend(iter::repeat_n("  ", depth));
        }
    }

    fn push_block(&mut self, text: &str, depth: usize) {
        // `|` keeps the final line break of a block, and `|-` removes it.
        self.text += if text.ends_with('\n') { "|" } else { "|-" };
        for line in text.lines() {
            self.begin_line(depth);
            self.text += line;
        }
    }

    /// Appends text on one line.
    fn push_scalar(&mut self, text: &str) {
        if is_plain(text) {
            self.text += text;
        } else {
            self.text += &one_line(text);
        }
    }
}

/// Returns whether text has several lines, and needs no escapes or indicators as a literal block.
fn is_block(text: &str) -> bool {
    text.contains('\n')
        && text.chars().all(|c| c == '\n' || is_safe(c))
        && !text.starts_with([' ', '\n'])
        && !text.ends_with("\n\n")
        && !text.contains(" \n")
}

/// Returns whether every parser reads text as text if it has no quotes.
fn is_plain(text: &str) -> bool {
    let is_allowed = |byte: u8| {
        byte.is_ascii_alphanumeric()
            || matches!(byte, b'-' | b'_' | b'.' | b'/' | b':' | b'=' | b'@' | b' ')
    };
    text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '/')
        && text.bytes().all(is_allowed)
        && !text.contains(": ")
        && !text.ends_with([':', ' '])
        && !RESERVED.iter().any(|word| word.eq_ignore_ascii_case(text))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn nested_values_have_the_layout_of_kubectl() {
        let object = json!({
            "a": [[1, "no"], {"b": [], "c": ["one\ntwo\n"]}, "three\nfour"],
            "d": {"e f:": {}, "g": "five\nsix", "h": null},
        });
        let lines = [
            "a:",
            "- - 1",
            "  - \"no\"",
            "- b: []",
            "  c:",
            "  - |",
            "    one",
            "    two",
            "- |-",
            "  three",
            "  four",
            "d:",
            "  \"e f:\": {}",
            "  g: |-",
            "    five",
            "    six",
            "  h: null",
            "",
        ];
        let text = document(&object);
        assert_eq!(text, lines.join("\n"));
        assert_eq!(serde_yaml::from_str::<Value>(&text).unwrap(), object);
    }
}
