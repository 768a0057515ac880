//! YAML in the layout of `kubectl get -o yaml`.

use super::one_line;
use serde_json::Value;

/// The words that YAML 1.1 reads as something other than text.
const RESERVED: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

/// Renders an object as a YAML document.
pub(crate) fn document(object: &Value) -> String {
    format!("{}\n", render(object).trim_start())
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

/// Renders the text that follows a colon or a dash: a scalar on the same line, or a block below it.
fn render(value: &Value) -> String {
    let indented = |value: &Value| render(value).replace('\n', "\n  ");
    match value {
        Value::Array(items) if !items.is_empty() => {
            let item = |item: &Value| format!("\n- {}", indented(item).trim_start());
            items.iter().map(item).collect()
        }
        Value::Object(fields) if !fields.is_empty() => {
            let field = |(name, value): (&String, &Value)| match value {
                Value::Array(_) => format!("\n{}:{}", scalar(name), render(value)),
                _ => format!("\n{}:{}", scalar(name), indented(value)),
            };
            fields.iter().map(field).collect()
        }
        Value::String(text) => format!(" {}", block(text).unwrap_or_else(|| scalar(text))),
        value => format!(" {value}"),
    }
}

/// Renders text of several lines as a literal block, unless that needs escapes or indicators.
fn block(text: &str) -> Option<String> {
    let is_simple = text.contains('\n')
        && text.chars().all(|c| c == '\n' || is_safe(c))
        && !text.starts_with([' ', '\n'])
        && !text.ends_with("\n\n")
        && !text.contains(" \n");
    if !is_simple {
        return None;
    }

    // `|` keeps the final line break of a block, and `|-` removes it.
    match text.strip_suffix('\n') {
        Some(lines) => Some(format!("|\n{lines}")),
        None => Some(format!("|-\n{text}")),
    }
}

/// Renders text on one line, without quotes if every parser reads it as text.
fn scalar(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '/')
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "-_./:=@ ".contains(c))
        && !text.contains(": ")
        && !text.ends_with([':', ' '])
        && !RESERVED.iter().any(|word| word.eq_ignore_ascii_case(text));
    if is_plain {
        text.to_owned()
    } else {
        one_line(text)
    }
}
