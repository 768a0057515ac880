//! Translates one piece of a YAML file to JSON. Every scalar but null becomes a string with its
//! original spelling, because keys and values are text: `1.10` is not `1.1`, and `010` is not `10`.

use crate::error::UsageError;
use crate::source::dump::object::without_position;
use crate::source::dump::{NOT_A_DUMP, at_line};
use serde::de::{self, Deserialize, DeserializeSeed, Deserializer, IgnoredAny};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde_yaml::Value;
use std::fmt;

/// The largest piece that the YAML parser gets. It may need a hundred times as much memory.
const PARSED_BYTES_MAX: usize = 16 << 20;
/// The maximum nesting of brackets. The parser's time grows with the square of it.
const OPEN_BRACKETS_MAX: usize = 1000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// A field at the top level.
    Field,
    /// An item of a list of records.
    Item,
    /// A whole document in brackets.
    Whole,
}

/// Some lines that are valid YAML by themselves.
pub(super) struct Piece {
    pub(super) kind: Kind,
    /// The number and the indentation of the first line.
    pub(super) line: u64,
    pub(super) indent: usize,
    pub(super) text: String,
}

impl Piece {
    /// Returns one line of JSON. A field or an item comes without the brackets of its parent.
    pub(super) fn to_json(&self) -> Result<String, UsageError> {
        if let Some(json) = self.unedited_record() {
            return Ok(json);
        }
        self.check_limits()?;

        let json = translate(&self.text).map_err(|error| {
            let line = error.location().map_or(1, |location| location.line());
            let last_line = self.text.lines().count();
            let lines_before = line.min(last_line).saturating_sub(1) as u64;
            let problem = format!("the YAML is malformed: {}", without_position(&error));
            at_line(self.line + lines_before, problem)
        })?;
        match (self.kind, json.bytes().next()) {
            (Kind::Whole, _) => Ok(json),
            (Kind::Field, Some(b'{')) | (Kind::Item, Some(b'[')) => {
                Ok(json[1..json.len() - 1].to_owned())
            }
            _ => Err(at_line(self.line, NOT_A_DUMP)),
        }
    }

    /// Translates a record as `kvtool dump` writes it, with one field on each line and its value in
    /// JSON. This is much faster than the YAML parser, and has none of its limits.
    fn unedited_record(&self) -> Option<String> {
        let mut fields = Vec::new();
        for line in self.text.trim_start().strip_prefix("- ")?.lines() {
            let (name, value) = line.trim_ascii().split_once(": ")?;
            if !name
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
            {
                return None;
            }

            if value.bytes().all(|byte| byte.is_ascii_digit()) {
                fields.push(format!("\"{name}\":\"{value}\""));
            } else if value.starts_with('"') && serde_json::from_str::<IgnoredAny>(value).is_ok() {
                fields.push(format!("\"{name}\":{value}"));
            } else {
                return None;
            }
        }
        Some(format!("{{{}}}", fields.join(",")))
    }

    fn check_limits(&self) -> Result<(), UsageError> {
        let mut open_brackets: usize = 0;
        let mut deepest = 0;
        for byte in self.text.bytes() {
            match byte {
                b'{' | b'[' => open_brackets += 1,
                b'}' | b']' => open_brackets = open_brackets.saturating_sub(1),
                _ => {}
            }
            deepest = open_brackets.max(deepest);
        }

        if self.text.len() > PARSED_BYTES_MAX || deepest > OPEN_BRACKETS_MAX {
            let limit = PARSED_BYTES_MAX >> 20;
            let problem = format!(
                "this part of the YAML has more than {limit} MiB or {OPEN_BRACKETS_MAX} open \
                 brackets: convert the file to JSON"
            );
            return Err(at_line(self.line, problem));
        }
        Ok(())
    }
}

/// The parser reveals either the kind of a value or its spelling, so this reads the text twice.
fn translate(yaml: &str) -> Result<String, serde_yaml::Error> {
    // The parser hides the standard tag for base64, which would then be stored as text. As a tag of
    // an application, it shows. Only the shape of this copy is used, so no string is changed.
    let shape: Value = serde_yaml::from_str(&yaml.replace("!!binary", "!binary"))?;
    ToJson(&shape).deserialize(serde_yaml::Deserializer::from_str(yaml))
}

/// Translates a value whose shape is known.
struct ToJson<'a>(&'a Value);

fn json_string(text: String) -> String {
    serde_json::Value::String(text).to_string()
}

impl<'de> DeserializeSeed<'de> for ToJson<'_> {
    type Value = String;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<String, D::Error> {
        match self.0 {
            Value::Null => IgnoredAny::deserialize(deserializer).map(|_| "null".to_owned()),
            Value::Sequence(_) => deserializer.deserialize_seq(self),
            Value::Mapping(_) => deserializer.deserialize_map(self),
            Value::Tagged(_) => Err(de::Error::custom(
                "a tag such as !!binary is not supported: put text in quotes, and other bytes in \
                 the value_base64 of a record",
            )),
            _ => String::deserialize(deserializer).map(json_string),
        }
    }
}

impl<'de> Visitor<'de> for ToJson<'_> {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list or a map")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<String, A::Error> {
        let mut translated: Vec<String> = Vec::new();
        for shape in self.0.as_sequence().into_iter().flatten() {
            translated.extend(items.next_element_seed(ToJson(shape))?);
        }
        Ok(format!("[{}]", translated.join(",")))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<String, A::Error> {
        let mut translated = Vec::new();
        for (name_shape, shape) in self.0.as_mapping().into_iter().flatten() {
            let name = entries.next_key_seed(ToJson(name_shape))?;
            let value = entries.next_value_seed(ToJson(shape))?;
            match name {
                Some(name) if name.starts_with('"') => translated.push(format!("{name}:{value}")),
                _ => return Err(de::Error::custom("a key is not text: put it in quotes")),
            }
        }
        Ok(format!("{{{}}}", translated.join(",")))
    }
}
