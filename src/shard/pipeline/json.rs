//! Edits JSON values. Numbers and strings keep their exact text, and other values are left alone.

use bytes::Bytes;
use serde_json::value::{RawValue, to_raw_value};
use std::collections::BTreeMap;

/// The deepest nesting that [`remove_fields`] follows.
pub(super) const DEPTH_MAX: usize = 128;

/// The fields of a JSON object, unparsed.
type Object = BTreeMap<String, Box<RawValue>>;

/// A document is nested too deeply, or has a field name that is not valid Unicode.
pub(super) struct Unsupported;

/// Replaces each document of `value` for which `edit` returns a new one. A value may hold several
/// documents, as in JSON Lines. Editing ends at the first text that is not JSON.
fn edit_documents(
    value: &Bytes,
    mut edit: impl FnMut(&RawValue) -> Result<Option<Box<RawValue>>, Unsupported>,
) -> Result<Bytes, Unsupported> {
    let mut documents = serde_json::Deserializer::from_slice(value).into_iter::<&RawValue>();
    let (mut edited, mut copied) = (Vec::new(), 0);
    while let Some(Ok(document)) = documents.next() {
        if let Some(replacement) = edit(document)? {
            let end = documents.byte_offset();
            edited.extend_from_slice(&value[copied..end - document.get().len()]);
            edited.extend_from_slice(replacement.get().as_bytes());
            copied = end;
        }
    }
    if copied == 0 {
        return Ok(value.clone());
    }
    edited.extend_from_slice(&value[copied..]);
    Ok(edited.into())
}

/// Sets top-level fields in each JSON object of `value`.
pub(super) fn with_fields(value: &Bytes, fields: &Object) -> Bytes {
    let edited = edit_documents(value, |document| {
        let Ok(mut object) = serde_json::from_str::<Object>(document.get()) else {
            return Ok(None);
        };
        object.extend(fields.clone());
        Ok(to_raw_value(&object).ok())
    });
    edited.unwrap_or_else(|Unsupported| value.clone())
}

/// Sets one top-level field in each JSON object of `value`.
pub(crate) fn with_number(value: &Bytes, field: &str, number: u64) -> Bytes {
    let fields = to_raw_value(&number).map(|number| (field.to_owned(), number));
    with_fields(value, &fields.into_iter().collect())
}

/// Removes the fields with these names, at any depth.
pub(super) fn remove_fields(value: &Bytes, names: &[String]) -> Result<Bytes, Unsupported> {
    edit_documents(value, |document| remove_within(document, names, 0))
}

/// Returns `value` without the named fields, or `None` if it has none.
fn remove_within(
    value: &RawValue,
    names: &[String],
    depth: usize,
) -> Result<Option<Box<RawValue>>, Unsupported> {
    if depth > DEPTH_MAX {
        return Err(Unsupported);
    }
    let mut has_changed = false;
    let mut descend = |child: &mut Box<RawValue>| -> Result<(), Unsupported> {
        if let Some(replacement) = remove_within(child, names, depth + 1)? {
            (*child, has_changed) = (replacement, true);
        }
        Ok(())
    };
    let text = value.get();
    let edited = if text.starts_with('{') {
        let mut object: Object = serde_json::from_str(text).map_err(|_| Unsupported)?;
        let before = object.len();
        object.retain(|name, _| !names.contains(name));
        object.values_mut().try_for_each(&mut descend)?;
        (has_changed || object.len() < before).then(|| to_raw_value(&object))
    } else if text.starts_with('[') {
        let mut items: Vec<Box<RawValue>> = serde_json::from_str(text).map_err(|_| Unsupported)?;
        items.iter_mut().try_for_each(&mut descend)?;
        has_changed.then(|| to_raw_value(&items))
    } else {
        None
    };
    edited.transpose().map_err(|_| Unsupported)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_removed_at_any_depth_and_other_text_is_kept() {
        let remove = |text: &str| remove_fields(&text.to_owned().into(), &["pin".to_owned()]).ok();
        for (given, expected) in [
            (r#"{"pin":1,"n":1e400}"#, r#"{"n":1e400}"#),
            (r#" [{"a": {"p\u0069n": 1}}] "#, r#" [{"a":{}}] "#),
            ("{\"pin\":1}\n{\"a\": 2}\n", "{}\n{\"a\": 2}\n"),
            (r#"{"b": "pin", "a": 1}"#, r#"{"b": "pin", "a": 1}"#),
            ("pin", "pin"),
            ("", ""),
        ] {
            assert_eq!(remove(given).unwrap(), expected);
        }
        assert_eq!(remove(&("[".repeat(200) + &"]".repeat(200))), None);
    }

    #[test]
    fn fields_are_added_only_to_objects() {
        let add = |text: &'static str| with_number(&text.into(), "t", 7);
        assert_eq!(add("{\"t\":1,\"a\":1.10}\n"), "{\"a\":1.10,\"t\":7}\n");
        assert_eq!(add("[1]"), "[1]");
        assert_eq!(add("text"), "text");
    }
}
