//! A JSON object whose fields keep their order, their repetitions and their spelling.

use super::{TRUNCATED, invalid};
use anyhow::Result;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;
use std::fmt;

/// A record, a map, or the fields of a document besides its records.
pub(super) struct Object<'a> {
    /// The line on which the object starts.
    pub(super) line: u64,
    json: &'a [u8],
    fields: Vec<(String, &'a RawValue)>,
}

/// One field of an object.
pub(super) struct Field<'a> {
    pub(super) line: u64,
    pub(super) name: &'a str,
    /// The value as it is written in the file.
    pub(super) json: &'a str,
}

impl<'a> Object<'a> {
    pub(super) fn parse(line: u64, json: &'a [u8]) -> Result<Self> {
        match serde_json::from_slice(json) {
            Ok(Fields(fields)) => Ok(Self { line, json, fields }),
            Err(error) if error.is_eof() => Err(invalid(line, TRUNCATED)),
            Err(error) => Err(invalid(
                line + (error.line() as u64).saturating_sub(1),
                format!("the record is malformed: {}", without_position(&error)),
            )),
        }
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.fields.iter().map(|(name, _)| name.as_str())
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.names().any(|other| other == name)
    }

    pub(super) fn fields(&self) -> impl Iterator<Item = Field<'_>> {
        let mut line = self.line;
        let mut counted_bytes = 0;
        self.fields.iter().map(move |(name, value)| {
            // A raw value is a slice of the object's text, so its address gives its position.
            let json = value.get();
            let offset = json.as_ptr().addr() - self.json.as_ptr().addr();
            let passed = &self.json[counted_bytes..offset];
            line += passed.iter().filter(|byte| **byte == b'\n').count() as u64;
            counted_bytes = offset;
            Field { line, name, json }
        })
    }

    /// Returns the JSON of a field, unless that is absent or null.
    pub(super) fn get(&self, name: &str) -> Result<Option<&'a str>> {
        let mut found = self.fields.iter().filter(|(other, _)| other == name);
        let value: Option<&'a RawValue> = found.next().map(|(_, value)| *value);
        if found.next().is_some() {
            return Err(self.invalid(format!("the record has more than one {name}")));
        }
        Ok(value.map(RawValue::get).filter(|json| *json != "null"))
    }

    pub(super) fn text(&self, name: &str) -> Result<Option<String>> {
        let Some(json) = self.get(name)? else {
            return Ok(None);
        };
        serde_json::from_str(json).map_err(|_| {
            self.invalid(format!(
                "the record is malformed: its {name} is not a string"
            ))
        })
    }

    /// Returns a number, which may be in quotes, as etcd's HTTP gateway writes it.
    pub(super) fn integer(&self, name: &str) -> Result<Option<i64>> {
        let digits = self.get(name)?.map(|json| json.trim_matches('"'));
        digits.map(str::parse::<i64>).transpose().map_err(|_| {
            self.invalid(format!(
                "the record is malformed: its {name} is not a 64-bit integer"
            ))
        })
    }

    /// Returns the error for a problem with this object.
    pub(super) fn invalid(&self, problem: impl fmt::Display) -> anyhow::Error {
        invalid(self.line, problem)
    }
}

/// Returns the message of a parser without its position, which counts from the start of one piece
/// of the file.
pub(super) fn without_position(error: &impl fmt::Display) -> String {
    let message = error.to_string();
    match message.split_once(" at line ") {
        Some((cause, _)) => cause.to_owned(),
        None => message,
    }
}

struct Fields<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for Fields<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Fields(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Fields<'de> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut entries: A) -> Result<Self, A::Error> {
        while let Some(field) = entries.next_entry()? {
            self.0.push(field);
        }
        Ok(self)
    }
}
