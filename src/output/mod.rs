//! Command output: tables for people, and JSON or YAML for scripts.

mod columns;
pub mod encoding;
pub(crate) mod html;
pub(crate) mod json_lines;
pub(crate) mod manifest;
pub(crate) mod objects;
pub mod progress;
pub mod records;
pub(crate) mod terminal;

pub use columns::table;

use anyhow::Context;
use clap::{Args, ValueEnum};
use serde::Serialize;
use serde_yaml::Value;
use std::io::{self, Write};

/// An output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Aligned columns
    #[value(alias = "simple")]
    Table,
    /// One JSON document
    Json,
    /// One YAML document
    Yaml,
}

/// The output format flag.
#[derive(Debug, Clone, Args)]
pub struct OutputArgs {
    /// Output format
    #[arg(short = 'o', long = "output", value_name = "FORMAT", value_enum, default_value_t = Format::Table)]
    pub format: Format,
}

impl OutputArgs {
    /// Prints `output` to stdout. `table` renders it in the table format.
    ///
    /// # Errors
    ///
    /// Fails if the value cannot be serialized or stdout cannot be written. A reader that has closed
    /// the pipe, as `head` does, is no error: the command must go on to its verdict and exit code.
    pub fn print<T: Serialize>(
        &self,
        output: &T,
        table: impl FnOnce(&T) -> String,
    ) -> anyhow::Result<()> {
        let text = match self.format {
            Format::Table => format!("{}\n", table(output).trim_end()),
            Format::Json => format!("{}\n", serde_json::to_string_pretty(output)?),
            Format::Yaml => yaml(output)?,
        };

        let mut out = io::stdout().lock();
        match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            written => written.context("cannot write"),
        }
    }
}

/// Serializes a value as YAML. All strings are quoted, because YAML 1.1 parsers read plain scalars
/// such as `no`, `12:30` and `2001-01-01` as other types.
///
/// # Errors
///
/// Fails if the value cannot be serialized.
pub fn yaml(output: &impl Serialize) -> anyhow::Result<String> {
    let document = serde_yaml::to_value(output)?;
    Ok(format!("{}\n", render_value(&document).trim_start()))
}

/// Renders the text that follows a field name: a scalar on the same line, or a block below it.
fn render_value(value: &Value) -> String {
    let indented = |value: &Value| render_value(value).replace('\n', "\n  ");
    match value {
        Value::Sequence(items) if !items.is_empty() => {
            let item = |item: &Value| format!("\n- {}", indented(item).trim_start());
            items.iter().map(item).collect()
        }
        Value::Mapping(fields) if !fields.is_empty() => {
            let field = |(name, value): (&Value, &Value)| {
                let name = name.as_str().unwrap_or_default();
                format!("\n{name}:{}", indented(value))
            };
            fields.iter().map(field).collect()
        }
        value => format!(" {}", one_line(value)),
    }
}

/// Renders a value as single-line YAML. This is its JSON form, with extra escapes for characters
/// that YAML forbids or treats as line breaks.
pub fn one_line(value: impl Serialize) -> String {
    // Serializing strings and numbers cannot fail.
    let json = serde_json::to_string(&value).unwrap_or_default();
    if json.is_ascii() && !json.contains('\u{7f}') {
        return json;
    }

    let mut line = String::with_capacity(json.len());
    for c in json.chars() {
        match c {
            '\u{7f}'..='\u{9f}'
            | '\u{2028}'
            | '\u{2029}'
            | '\u{feff}'
            | '\u{fffe}'
            | '\u{ffff}' => {
                line += &format!("\\u{:04x}", u32::from(c));
            }
            _ => line.push(c),
        }
    }
    line
}

/// Formats a size with a binary unit, such as `1.5 MiB`.
pub fn bytes(count: u64) -> String {
    const UNITS: [&str; 5] = ["KiB", "MiB", "GiB", "TiB", "PiB"];
    if count < 1024 {
        return format!("{count} B");
    }

    let mut scaled = count as f64 / 1024.0;
    let mut unit = 0;
    // 1023.95 would print as 1024.0 of the smaller unit.
    while scaled >= 1023.95 && unit + 1 < UNITS.len() {
        scaled /= 1024.0;
        unit += 1;
    }
    format!("{scaled:.1} {}", UNITS[unit])
}

/// Formats a latency in microseconds with three significant digits.
pub(crate) fn time(us: f64) -> String {
    let (value, unit) = match us {
        us if us < 1e3 => (us, "us"),
        us if us < 1e6 => (us / 1e3, "ms"),
        us => (us / 1e6, "s"),
    };
    let digits = match value {
        value if value >= 100.0 => 0,
        value if value >= 10.0 => 1,
        _ => 2,
    };
    format!("{value:.digits$} {unit}")
}

/// Rounds to `digits` decimal places, to avoid false precision. With up to five places, JSON and
/// YAML print no exponent.
pub fn round(value: f64, digits: i32) -> f64 {
    let scale = 10f64.powi(digits);
    (value * scale).round() / scale
}

/// Returns the text, or a dash for an empty table cell.
pub fn or_dash(text: Option<String>) -> String {
    text.unwrap_or_else(|| "-".to_owned())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn yaml_quotes_all_strings() {
        let output = json!({"a": [{"b": "no", "c": 1}, ["x"]], "d": {"e": null, "f": []}});
        let lines = [
            "a:",
            "  - b: \"no\"",
            "    c: 1",
            "  - - \"x\"",
            "d:",
            "  e: null",
            "  f: []",
            "",
        ];
        assert_eq!(yaml(&output).unwrap(), lines.join("\n"));
        let texts = [
            "2001-01-01",
            "a\u{7f}",
            "12345678901e9999",
            " it's \"a\\b\" ",
            "a\r\n- b: c #d\n",
            "\0\u{7f}\u{85}\u{2028}\u{feff}\u{ffff}\u{1f600}",
        ];
        let yaml = yaml(&texts).unwrap();
        assert_eq!(yaml.lines().count(), texts.len());
        assert_eq!(serde_yaml::from_str::<Vec<String>>(&yaml).unwrap(), texts);
    }

    #[test]
    fn sizes_use_the_largest_fitting_unit() {
        for (count, text) in [
            (0, "0 B"),
            (1023, "1023 B"),
            (1024, "1.0 KiB"),
            (1536, "1.5 KiB"),
            (1024 * 1024 - 1, "1.0 MiB"),
            (5 << 30, "5.0 GiB"),
            (u64::MAX, "16384.0 PiB"),
        ] {
            assert_eq!(bytes(count), text);
        }
    }

    #[test]
    fn rounds_to_the_given_decimal_places() {
        assert_eq!(round(1.2345, 2), 1.23);
        assert_eq!(round(1234.5, 0), 1235.0);
        let small = [4e-8, 1.2e-5].map(|value| round(value, 5));
        assert_eq!(one_line(small), "[0.0,0.00001]");
    }
}
