//! Tells what each object of a file stands for.

use super::json::Place;
use super::object::Object;
use super::record::Encoding;
use crate::mvcc::check::quoted;
use anyhow::Result;
use clap::ValueEnum;

const KEY_FIELDS: [&str; 3] = ["key", "key_base64", "key_hex"];
/// The other fields of a record.
const RECORD_FIELDS: [&str; 9] = [
    "tenant",
    "value",
    "value_base64",
    "value_hex",
    "create_revision",
    "mod_revision",
    "version",
    "lease",
    "lease_ttl",
];
const DOCUMENT_FIELDS: [&str; 6] = ["revision", "records", "header", "kvs", "count", "more"];

/// The value of `--input-format`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Records whose key and value are text, as from `kvtool dump`
    Dump,
    /// Records whose key and value are base64, as from `etcdctl get -w json`
    Etcdctl,
    /// A map from keys to values
    Map,
}

/// What an object stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Record(Encoding),
    /// A record without a document around it, whose encoding the whole file must show.
    LooseRecord,
    Map,
    /// The fields that accompany a list of records.
    Document,
}

impl Role {
    pub(super) fn of(object: &Object<'_>, place: Place, format: Option<Format>) -> Result<Self> {
        Ok(match (place, format) {
            (Place::TopLevel, Some(Format::Map)) => Self::Map,
            (_, Some(Format::Map)) => {
                return Err(object.invalid("this is a list of records: omit --input-format map"));
            }
            (Place::Document, _) => Self::Document,
            (Place::TopLevel, _) if is_empty_export(object)? => Self::Document,
            (Place::TopLevel, None) if is_map(object) => Self::Map,
            (Place::Records, _) | (_, Some(Format::Dump)) => Self::Record(Encoding::Text),
            (Place::Kvs, _) | (_, Some(Format::Etcdctl)) => Self::Record(Encoding::Base64),
            (Place::TopLevel | Place::Array, None) => Self::LooseRecord,
        })
    }

    /// Fails if an object has a field that would be ignored. It may be misspelled, or show that the
    /// file is from another program, whose other fields mean something else too.
    pub(super) fn check_fields(self, object: &Object<'_>) -> Result<()> {
        let is_known = |name: &str| match self {
            Self::Map => true,
            Self::Document => DOCUMENT_FIELDS.contains(&name),
            Self::Record(_) | Self::LooseRecord => {
                KEY_FIELDS.contains(&name) || RECORD_FIELDS.contains(&name)
            }
        };

        match object.names().find(|name| !is_known(name)) {
            None => Ok(()),
            Some(name) => Err(object.invalid(format!(
                "the field {} is unknown: correct it or, if the file is from another program, \
                 convert it to records with `key` and either `value` or `value_base64`",
                quoted(name.as_bytes())
            ))),
        }
    }
}

fn has_own_names(object: &Object<'_>) -> bool {
    object.names().any(|name| !DOCUMENT_FIELDS.contains(&name))
}

/// Returns whether this is the output of a `get` that has found no key, which has no list at all.
fn is_empty_export(object: &Object<'_>) -> Result<bool> {
    let has_header = object
        .get("header")?
        .is_some_and(|json| json.starts_with('{'));
    Ok(has_header && !has_own_names(object))
}

/// An error message, such as `404: Not Found` from a download, is a valid map too. So a map is
/// recognized only if one of its keys looks like a path, as most keys in etcd do.
fn is_map(object: &Object<'_>) -> bool {
    let is_record = KEY_FIELDS.iter().any(|name| object.has(name));
    let has_path = object.names().any(is_path);
    !is_record && (has_path || object.names().next().is_none())
}

/// Sentences and markup can have a slash too.
fn is_path(name: &str) -> bool {
    name.contains('/') && !name.contains([' ', '<'])
}
