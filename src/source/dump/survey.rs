//! The first pass over a file, which finds its errors and the encoding of its records.
//!
//! The records of `kvtool dump` and of `etcdctl get -w json` both have the fields `key` and `value`,
//! but the first holds text there and the second base64. A document shows which it is by the name of
//! its list. Once `jq` has taken the records out, only they can show it, and text such as `name` is
//! valid base64 too. So each record gives a [`Sign`], and a file whose signs are weak or disagree is
//! refused.

use super::format::{Format, Role};
use super::json::Place;
use super::object::Object;
use super::record::{Encoding, Record, visit_map};
use crate::error::UsageError;
use anyhow::{Result, bail};

/// The fields that only `kvtool dump` writes.
const DUMP_FIELDS: [&str; 6] = [
    "tenant",
    "key_base64",
    "key_hex",
    "value_base64",
    "value_hex",
    "lease_ttl",
];

/// What a record without a document shows about its encoding.
enum Sign {
    Text,
    Doubtful,
    Base64,
}

impl Sign {
    fn of(object: &Object<'_>) -> Self {
        // A dump begins each record with these fields. etcdctl puts the value after the revisions.
        let first_names = object.names().take(3);
        let is_in_dump_order = first_names.eq(["key", "value", "create_revision"]);
        if is_in_dump_order || DUMP_FIELDS.iter().any(|name| object.has(name)) {
            return Self::Text;
        }
        let Ok(decoded) = Record::decode(object, Encoding::Base64) else {
            return Self::Text;
        };

        // Text that is valid base64 by chance rarely decodes to other text.
        let decoded_key = str::from_utf8(&decoded.kv.key);
        let decodes_to_text = decoded_key.is_ok_and(|key| !key.contains(char::is_control));
        let is_in_etcdctl_order = object.names().take(2).eq(["key", "create_revision"]);
        if decodes_to_text && is_in_etcdctl_order {
            return Self::Base64;
        }

        // Most keys begin with a slash, and many of those are valid base64, such as `/app/foo`. But
        // the base64 of a key begins with a slash only if that key has a byte that no text has.
        let begins_with_slash = matches!(decoded.kv.key.first(), Some(0xfc..));
        if begins_with_slash && !is_in_etcdctl_order {
            return Self::Text;
        }

        // A word of four letters often decodes to text, as `city` does. Its value must then agree.
        let is_long_key = decoded.kv.key.len() > 3;
        let has_text_value = str::from_utf8(&decoded.kv.value).is_ok();
        let reads_like_base64 = decodes_to_text && (is_long_key || has_text_value);

        let is_padded = decoded.kv.key.len() % 3 > 0;
        if reads_like_base64 || is_padded || is_in_etcdctl_order {
            return Self::Doubtful;
        }
        Self::Text
    }
}

/// What is known about a file from the objects so far.
#[derive(Default)]
pub(super) struct Survey {
    format: Option<Format>,
    /// Whether the file has any object, which may be a document without records.
    has_object: bool,
    pub(super) records: u64,
    pub(super) has_leases: bool,
    /// The revision of the last document.
    pub(super) revision: Option<i64>,
    /// Whether the last document says that a limit has left keys out. Earlier ones may be its pages.
    pub(super) is_partial: bool,
    /// Whether the documents have etcdctl's form.
    is_export: bool,
    has_map: bool,
    has_value: bool,
    text_signs: u64,
    doubtful_signs: u64,
    base64_signs: u64,
    /// The first error that counts only if the loose records turn out to be text.
    error_as_text: Option<anyhow::Error>,
}

impl Survey {
    pub(super) fn new(format: Option<Format>) -> Self {
        Self {
            format,
            ..Self::default()
        }
    }

    pub(super) fn add(&mut self, object: &Object<'_>, place: Place) -> Result<()> {
        let role = Role::of(object, place, self.format)?;

        // A sequence of objects without a key may be anything, such as a log in JSON.
        let is_beside_map = self.has_map || (role == Role::Map && self.records > 0);
        if is_beside_map && self.format.is_none() {
            return Err(object.invalid(
                "the file has several objects, and not all of them have a key: if they are maps \
                 from keys to values, add --input-format map",
            ));
        }

        self.has_object = true;
        match role {
            Role::Document => self.add_document(object)?,
            Role::Map => self.add_map(object)?,
            Role::Record(encoding) => self.add_record(object, encoding)?,
            Role::LooseRecord => self.add_loose_record(object)?,
        }
        role.check_fields(object)
    }

    fn add_record(&mut self, object: &Object<'_>, encoding: Encoding) -> Result<()> {
        self.count(object);
        Record::decode(object, encoding).map(drop)
    }

    fn count(&mut self, record: &Object<'_>) {
        self.records += 1;
        self.has_value |= record.names().any(|name| name.starts_with("value"));
        self.has_leases |= record.has("lease");
    }

    fn add_document(&mut self, document: &Object<'_>) -> Result<()> {
        self.is_partial = document
            .fields()
            .any(|field| field.name == "more" && field.json.trim_matches('"') == "true");
        if let Some(header) = document.get("header")? {
            self.is_export = true;
            self.revision = Object::parse(document.line, header.as_bytes())?.integer("revision")?;
            return Ok(());
        }

        // Dumps in YAML that were concatenated form one document with several revisions.
        for field in document.fields().filter(|field| field.name == "revision") {
            self.revision = field.json.trim_matches('"').parse().ok();
        }
        Ok(())
    }

    fn add_map(&mut self, map: &Object<'_>) -> Result<()> {
        self.has_map = true;
        self.has_value = true;
        visit_map(map, |_| {
            self.records += 1;
            Ok(())
        })
    }

    fn add_loose_record(&mut self, object: &Object<'_>) -> Result<()> {
        self.count(object);
        let as_text = Record::decode(object, Encoding::Text);
        match Sign::of(object) {
            Sign::Text => {
                self.text_signs += 1;
                return as_text.map(drop);
            }
            Sign::Doubtful => self.doubtful_signs += 1,
            Sign::Base64 => self.base64_signs += 1,
        }

        if self.error_as_text.is_none() {
            self.error_as_text = as_text.err();
        }
        Ok(())
    }

    /// Returns the encoding of the loose records, or fails if the file is incomplete or ambiguous.
    pub(super) fn conclude(&mut self) -> Result<Encoding> {
        if !self.has_object {
            bail!(UsageError::new(
                "it is empty: check whether the command that wrote it has failed, or has found no key"
            ));
        }
        if self.is_partial && self.is_export {
            bail!(UsageError::new(
                "it has only some keys of its range: export them without --limit, or take these \
                 out of the export with `jq .kvs`"
            ));
        }

        // Loading an export without values would empty every key.
        if self.records > 0 && !self.has_value && self.format != Some(Format::Etcdctl) {
            bail!(UsageError::new(
                "no record has a value: export the keys without --keys-only or, if all values are \
                 empty, add --input-format etcdctl"
            ));
        }

        let has_few_doubts = self.doubtful_signs == 0 || self.doubtful_signs < self.text_signs;
        if self.base64_signs == 0 && has_few_doubts {
            return self.error_as_text.take().map_or(Ok(Encoding::Text), Err);
        }
        if self.text_signs == 0 && self.doubtful_signs <= self.base64_signs {
            return Ok(Encoding::Base64);
        }
        bail!(UsageError::new(
            "the keys and values may be base64: add --input-format etcdctl to decode them, or \
             --input-format dump to take them as they are"
        ))
    }
}
