//! The stage that removes fields from JSON values. It cuts them out of the text, so all other bytes
//! stay as they are.
//!
//! A value need not be strict JSON: it may contain `NaN`, for example. So the parser reads a
//! *normalized* copy, which has the same length. The byte ranges that it finds there are then cut
//! from the original.

use super::{Rejection, Stage, lenient};
use crate::shard::request::Batch;
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use std::fmt;
use std::ops::Range;

/// The deepest nesting that the stage follows.
const DEPTH_MAX: usize = 128;

/// Removes named fields from JSON values, at any depth.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Sanitize {
    fields: Vec<String>,
    /// Whether a value that cannot be parsed is rejected even if it shows none of the fields.
    #[serde(default)]
    strict: bool,
}

impl Stage for Sanitize {
    fn process<'a>(&'a self, _: u64, batch: &'a mut Batch) -> BoxFuture<'a, Result<(), Rejection>> {
        let result = batch.pairs.values_mut().try_for_each(|value| {
            *value = self.clean(value).map_err(Rejection::Invalid)?;
            Ok(())
        });
        ready(result).boxed()
    }
}

impl Sanitize {
    /// Returns `value` without the fields, or the reason to reject it. A value may hold several
    /// documents, as in JSON Lines.
    fn clean(&self, value: &Bytes) -> Result<Bytes, String> {
        let text = lenient::normalize(value);
        let mut search = Search {
            names: &self.fields,
            original: value,
            text: &text,
            cuts: Vec::new(),
        };

        // A value such as `"pin": 1}` begins with a valid document, the string `"pin"`, and fails
        // only at the colon. So after an error, the search for field names starts at the end of the
        // last object or array, and not at the error.
        let mut searched_end = 0;
        for document in serde_json::Deserializer::from_slice(&text).into_iter::<&RawValue>() {
            let document = match document {
                Ok(document) => document,
                Err(error) => {
                    self.check_unparsed(&value[searched_end..], &error)?;
                    break;
                }
            };

            search.visit(document, 0)?;
            if document.get().starts_with(['{', '[']) {
                searched_end = search.span(document).end;
            }
        }
        Ok(cut(value, search.cuts))
    }

    /// Decides about the `rest` of a value, at which parsing has failed with `error`. Nothing can
    /// be removed from it, so it is rejected if it seems to contain a field, or if the stage is
    /// strict.
    fn check_unparsed(&self, rest: &[u8], error: &serde_json::Error) -> Result<(), String> {
        if let Some(name) = self.find_name(rest) {
            return Err(format!(
                "the field {name:?} cannot be removed from a value that is not JSON in UTF-8 \
                 ({error}): send valid JSON, or omit the field"
            ));
        }
        if self.strict {
            return Err(format!(
                "the value is not JSON in UTF-8 ({error}), and the stage is strict: send \
                 valid JSON"
            ));
        }
        Ok(())
    }

    /// Returns a field whose name appears in unparsed text, in quotes and before a colon. Zero
    /// bytes are ignored, which finds ASCII names in UTF-16 and UTF-32.
    fn find_name(&self, text: &[u8]) -> Option<String> {
        let text = Vec::from_iter(text.iter().copied().filter(|byte| *byte != 0));
        // Broken text may have unbalanced quotes, so every part before a quote is a candidate.
        let parts = || text.split(|byte| *byte == b'"');
        let pairs = parts().zip(parts().skip(1));
        let names = pairs.filter(|(_, after)| after.trim_ascii_start().starts_with(b":"));
        let mut names = names.filter_map(|(name, _)| lenient::decode_string(name));
        names.find(|name| self.fields.contains(name))
    }
}

/// Collects the parts of a value that must be removed.
struct Search<'a> {
    names: &'a [String],
    original: &'a [u8],
    /// The normalized copy of `original`, from which all parsed values borrow.
    text: &'a [u8],
    /// The byte ranges to remove, in ascending order.
    cuts: Vec<Range<usize>>,
}

impl Search<'_> {
    /// Returns the byte range of `value` in the text. The parser does not report positions, but the
    /// value borrows from the text, so its address gives the offset.
    fn span(&self, value: &RawValue) -> Range<usize> {
        let start = value.get().as_ptr().addr() - self.text.as_ptr().addr();
        start..start + value.get().len()
    }

    /// Adds the cuts for all objects in `value`, which is nested `depth` levels deep.
    fn visit(&mut self, value: &RawValue, depth: usize) -> Result<(), String> {
        if depth > DEPTH_MAX {
            return Err(format!("a JSON value has more than {DEPTH_MAX} levels"));
        }

        let invalid = |error| format!("a JSON value is invalid: {error}");
        let text = value.get();
        if text.starts_with('[') {
            for item in serde_json::from_str::<Vec<&RawValue>>(text).map_err(invalid)? {
                self.visit(item, depth + 1)?;
            }
        } else if text.starts_with('{') {
            let members = serde_json::Deserializer::from_str(text).deserialize_map(Members);
            self.visit_members(&members.map_err(invalid)?, depth)?;
        }
        Ok(())
    }

    fn visit_members(&mut self, members: &[Member<'_>], depth: usize) -> Result<(), String> {
        let mut has_kept_field = false;
        for (index, (name, value)) in members.iter().enumerate() {
            let quoted = self.span(name);
            let name = lenient::decode_string(&self.original[quoted.start + 1..quoted.end - 1]);
            if !name.is_some_and(|name| self.names.contains(&name)) {
                has_kept_field = true;
                self.visit(value, depth + 1)?;
                continue;
            }

            // One comma must go with the field. Removing `pin` cuts `,"pin":2` from
            // `{"a":1,"pin":2}`. If no field before it is kept, the comma after it goes instead,
            // which cuts `"pin":2,` from `{"pin":2,"a":1}`. A last remaining field has no comma.
            let cut = if has_kept_field {
                let (_, previous_value) = members[index - 1];
                self.span(previous_value).end..self.span(value).end
            } else if let Some((next_name, _)) = members.get(index + 1) {
                quoted.start..self.span(next_name).start
            } else {
                quoted.start..self.span(value).end
            };
            self.cuts.push(cut);
        }
        Ok(())
    }
}

/// The name and the value of a field, unparsed.
type Member<'a> = (&'a RawValue, &'a RawValue);

/// Lists the fields of an object in order, also those whose name occurs twice.
struct Members;

impl<'a> Visitor<'a> for Members {
    type Value = Vec<Member<'a>>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}

/// Returns `value` without the ranges in `cuts`.
fn cut(value: &Bytes, cuts: Vec<Range<usize>>) -> Bytes {
    if cuts.is_empty() {
        return value.clone();
    }

    let mut kept = Vec::with_capacity(value.len());
    let mut copied = 0;
    for range in cuts {
        kept.extend_from_slice(&value[copied..range.start]);
        copied = range.end;
    }
    kept.extend_from_slice(&value[copied..]);
    kept.into()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn clean(value: &[u8], strict: bool) -> Result<Bytes, String> {
        let fields = vec!["pin".to_owned(), "clé".to_owned()];
        Sanitize { fields, strict }.clean(&Bytes::copy_from_slice(value))
    }

    #[test]
    fn fields_are_removed_at_any_depth_and_other_bytes_are_kept() {
        let cases: [(&[u8], &[u8]); 14] = [
            (br#"{"pin":1,"n":1e400}"#, br#"{"n":1e400}"#),
            (br#" [{"a": {"p\u0069n": 1}}] "#, br#" [{"a": {}}] "#),
            (b"{\"pin\":1}\n{\"a\": 2}\n", b"{}\n{\"a\": 2}\n"),
            (br#"{"b": "pin", "a": 1}"#, br#"{"b": "pin", "a": 1}"#),
            (br#"{"pin":1,"pin":2,"b":3,"pin":4,"pin":5}"#, br#"{"b":3}"#),
            (br#"{"a":{"pin":1},"a":2}"#, br#"{"a":{},"a":2}"#),
            (br#"{"\ud800":"\"","pin":1}"#, br#"{"\ud800":"\""}"#),
            (b"\xef\xbb\xbf{\"pin\":1}", b"\xef\xbb\xbf{}"),
            (b"{}\xef\xbb\xbf{\"pin\":1}", b"{}\xef\xbb\xbf{}"),
            (br#"{"a":NaN,"pin":Infinity}"#, br#"{"a":NaN}"#),
            (br#"[-Infinity,{"pin":"NaN"}]"#, b"[-Infinity,{}]"),
            (b"{\"cl\xe9\":1,\"a\":\"\xe9\"}", b"{\"a\":\"\xe9\"}"),
            (b"{\"pin\":\"1\n2\",\"a\":\"\t\"}", b"{\"a\":\"\t\"}"),
            (b"", b""),
        ];
        for (given, expected) in cases {
            for strict in [false, true] {
                assert_eq!(clean(given, strict).unwrap(), expected);
            }
        }
    }

    #[test]
    fn unparsed_text_is_rejected_if_it_shows_a_field_or_the_stage_is_strict() {
        let utf16 = r#"{"pin" : 1}"#.encode_utf16().flat_map(u16::to_le_bytes);
        let shown: [&[u8]; 6] = [
            br#"{"pin":1,}"#,
            br#"{"pin":"12"#,
            br#""p\u0069n": 1}"#,
            b"{}\n// \"note\n{\"pin\":1}",
            br#"INFO {"pin":1}"#,
            &Vec::from_iter(utf16),
        ];
        for given in shown {
            assert!(clean(given, false).unwrap_err().contains("\"pin\""));
        }
        let others: [&[u8]; 4] = [b"pin", br#"the "pin" is"#, b"\xff\0\"\\", br#"{"a":"#];
        for given in others {
            assert_eq!(clean(given, false).unwrap(), given);
            assert!(clean(given, true).unwrap_err().contains("strict"));
        }
        let deep = "[".repeat(200) + &"]".repeat(200);
        assert!(clean(deep.as_bytes(), false).is_err());
    }
}
