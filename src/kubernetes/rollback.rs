//! Turns an earlier version of an object into an update of the current one.
//!
//! The status describes the world as it is now, so an old one would be wrong. Many controllers act
//! only if the generation is higher than the one that they have recorded in the status. So the
//! update keeps the current status, and gets the next generation.

use super::form::portable;
use super::{Decoded, decode, hide_managed_fields, protobuf};
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};
use std::collections::BTreeMap;

/// The fields of a JSON object. Their values stay text, so that no number is rounded.
type Fields = BTreeMap<String, Box<RawValue>>;

/// Returns `earlier` with the status of `current` and the generation after its own. Returns `None`
/// unless both are objects with the same kind, version and encoding.
pub(crate) fn as_update(earlier: &[u8], current: &[u8]) -> Option<Vec<u8>> {
    let (then, _) = object(earlier)?;
    let (now, _) = object(current)?;
    if then["apiVersion"] != now["apiVersion"] || then["kind"] != now["kind"] {
        return None;
    }
    // Kinds such as ConfigMap have no generation.
    let generation = now["metadata"]["generation"].as_u64();
    let generation = generation.map(|generation| generation.saturating_add(1));

    let earlier = portable(earlier)?;
    let current = portable(current)?;
    match [&earlier, &current].map(|value| value.strip_prefix(protobuf::MAGIC)) {
        [Some(earlier), Some(current)] => protobuf::with_status_of(earlier, current, generation),
        [None, None] => json_with_status_of(&earlier, &current, generation),
        _ => None,
    }
}

fn json_with_status_of(earlier: &[u8], current: &[u8], generation: Option<u64>) -> Option<Vec<u8>> {
    let mut update: Fields = serde_json::from_slice(earlier).ok()?;
    let mut current: Fields = serde_json::from_slice(current).ok()?;
    update.remove("status");
    update.extend(current.remove_entry("status"));

    if let Some(generation) = generation {
        let mut metadata: Fields = serde_json::from_str(update.get("metadata")?.get()).ok()?;
        metadata.insert("generation".to_owned(), to_raw_value(&generation).ok()?);
        update.insert("metadata".to_owned(), to_raw_value(&metadata).ok()?);
    }
    serde_json::to_vec(&update).ok()
}

/// Returns whether two objects are known to differ only in what Kubernetes itself maintains.
pub(crate) fn is_same_edit(a: &[u8], b: &[u8]) -> bool {
    let edited_fields = |value| {
        // A field that kvtool does not know may be the one that differs.
        let (mut object, _) = object(value).filter(|(_, unknown_fields)| *unknown_fields == 0)?;
        hide_managed_fields(&mut object);
        object.as_object_mut()?.remove("status");
        object
            .get_mut("metadata")?
            .as_object_mut()?
            .remove("generation");
        Some(object)
    };
    edited_fields(a).is_some_and(|a| Some(a) == edited_fields(b))
}

/// Returns a decoded object, and the number of fields that it lacks.
fn object(value: &[u8]) -> Option<(Value, usize)> {
    match decode(value)? {
        Decoded::Object {
            object,
            unknown_fields,
        } => Some((object, unknown_fields)),
        _ => None,
    }
}
