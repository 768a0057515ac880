//! The protobuf messages of Kubernetes' built-in kinds.
//!
//! `tools/kubernetes-schema` generates `schema.txt`. Each line has the name of a message, which for
//! a kind is `APIVERSION.KIND`, and then its fields as `NUMBER:NAME:TYPE`.
//!
//! - `NAME` is the name in JSON. It ends in `?` if an empty value is omitted. It is empty if the
//!   field's own fields appear in its place.
//! - `TYPE` is a message or one of the types that `protobuf.rs` decodes by itself. The prefix `*`
//!   makes it optional, `[]` a list, and `{}` a map with string keys.

use foldhash::HashMap;
use std::sync::LazyLock;

/// A field of a message.
pub(super) struct Field {
    pub(super) number: u64,
    pub(super) name: &'static str,
    pub(super) omits_empty: bool,
    pub(super) kind: &'static str,
}

static MESSAGES: LazyLock<HashMap<&str, Vec<Field>>> = LazyLock::new(|| {
    let lines = include_str!("schema.txt").lines();
    let message = |line: &'static str| {
        let (name, fields) = line.split_once(' ').unwrap_or((line, ""));
        (name, fields.split(' ').filter_map(field).collect())
    };
    lines
        .filter(|line| !line.starts_with('#'))
        .map(message)
        .collect()
});

fn field(text: &'static str) -> Option<Field> {
    let (number, rest) = text.split_once(':')?;
    let (name, kind) = rest.split_once(':')?;
    Some(Field {
        number: number.parse().ok()?,
        name: name.trim_end_matches('?'),
        omits_empty: name.ends_with('?'),
        kind,
    })
}

/// Returns the fields of a message.
pub(super) fn message(name: &str) -> Option<&'static [Field]> {
    MESSAGES.get(name).map(Vec::as_slice)
}

/// Returns the API version and the name of each message that has the metadata of an object.
pub(super) fn kinds() -> impl Iterator<Item = (&'static str, &'static str)> {
    let is_metadata = |field: &Field| field.kind.ends_with(".ObjectMeta");
    let kinds = MESSAGES
        .iter()
        .filter(move |(_, fields)| fields.iter().any(is_metadata));
    kinds.filter_map(|(name, _)| name.rsplit_once('.'))
}
