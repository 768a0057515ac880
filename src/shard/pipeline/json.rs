//! Sets fields in JSON objects. Numbers and strings keep their exact text, and other values are
//! left alone.

use bytes::Bytes;
use serde_json::value::{RawValue, to_raw_value};
use std::collections::BTreeMap;

/// The fields of a JSON object, unparsed.
type Object = BTreeMap<String, Box<RawValue>>;

/// Sets top-level fields in each JSON object of `value`. A value may hold several documents, as in
/// JSON Lines. Editing ends at the first text that is not JSON.
pub(super) fn with_fields(value: &Bytes, fields: &Object) -> Bytes {
    let edit = |document: &RawValue| {
        let mut object: Object = serde_json::from_str(document.get()).ok()?;
        object.extend(fields.clone());
        to_raw_value(&object).ok()
    };

    let mut documents = serde_json::Deserializer::from_slice(value).into_iter::<&RawValue>();
    let mut edited = Vec::new();
    // The offset in `value` up to which it has been copied to `edited`.
    let mut copied = 0;
    while let Some(Ok(document)) = documents.next() {
        if let Some(replacement) = edit(document) {
            let end = documents.byte_offset();
            edited.extend_from_slice(&value[copied..end - document.get().len()]);
            edited.extend_from_slice(replacement.get().as_bytes());
            copied = end;
        }
    }

    if copied == 0 {
        return value.clone();
    }
    edited.extend_from_slice(&value[copied..]);
    edited.into()
}

/// Sets one top-level field in each JSON object of `value`.
pub(crate) fn with_number(value: &Bytes, field: &str, number: u64) -> Bytes {
    let fields = to_raw_value(&number).map(|number| (field.to_owned(), number));
    with_fields(value, &fields.into_iter().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_added_only_to_objects() {
        let add = |text: &'static str| with_number(&text.into(), "t", 7);
        assert_eq!(add("{\"t\":1,\"a\":1.10}\n"), "{\"a\":1.10,\"t\":7}\n");
        assert_eq!(add("[1]"), "[1]");
        assert_eq!(add("text"), "text");
    }
}
