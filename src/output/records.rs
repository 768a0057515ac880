//! Streaming output of key-value records.

use super::encoding::{Encoded, Encoding, NAME_CHARS_MAX, printable, printable_key};
use super::objects::ObjectArgs;
use super::{manifest, yaml};
use crate::kubernetes::Decoded;
use crate::kubernetes::secrets::{REDACTED, may_reveal};
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use clap::ValueEnum;
use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};
use std::collections::HashMap;
use std::io::{self, Write};

/// The widest that the key column gets. A longer key pushes only its own value to the right.
const KEY_COLUMN_CHARS_MAX: usize = 120;
const VALUE_COLUMN_CHARS_MAX: usize = 60;
/// The room that a narrow terminal keeps for values.
const VALUE_COLUMN_CHARS_MIN: usize = 20;
/// The names and widths of the columns before the key.
const NUMBER_COLUMNS: [(&str, usize); 4] = [
    ("MODIFIED", 10),
    ("VERSION", 8),
    ("LEASE", 16),
    ("BYTES", 8),
];
/// The order in which a narrow terminal drops columns.
const LEAST_IMPORTANT: [&str; 3] = ["LEASE", "VERSION", "BYTES"];
/// The columns that a read without values cannot fill. etcd then omits the leases too.
const READ_WITH_VALUES: [&str; 2] = ["LEASE", "BYTES"];
const TENANT_COLUMN: &str = "TENANT";
const GAP: &str = "  ";
/// How much of the description of an object a comment or a cell shows.
const TEXT_CHARS_MAX: usize = 1000;
const DELETED: &str = "(deleted)";
/// The first and the last line of a dump in YAML, which has no closing bracket to show its end.
pub(crate) const YAML_START: &str = "# kvtool dump";
pub(crate) const YAML_END: &str = "# end of kvtool dump";

/// An output format for records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum RecordFormat {
    /// One JSON record per line
    Jsonl,
    /// One JSON document
    Json,
    /// One YAML document
    Yaml,
    /// Aligned columns; long values are truncated
    Table,
}

/// Writes records and the enclosing document. Until [`Printer::finish`] is called the document is
/// unterminated, so a reader can detect truncated output.
pub struct Printer<W> {
    out: W,
    format: RecordFormat,
    encoding: Encoding,
    /// Whether records include their values and leases.
    values: bool,
    revision: i64,
    /// Whether the start of the document has been written.
    opened: bool,
    /// The number of records written so far.
    written: u64,
    /// The instance that the next records are from, if the dump covers all tenants.
    tenant: Option<String>,
    /// The width of the column of tenants, if there is one.
    tenant_width: Option<usize>,
    key_width: usize,
    /// The width of the terminal that shows a table, or `None` for a file or a pipe.
    terminal_width: Option<usize>,
    /// The columns for which the terminal has no room.
    dropped_columns: Vec<&'static str>,
    /// Whether a record with the version 0 is a deletion.
    is_history: bool,
    /// How Kubernetes objects are shown, or `None` if values are not decoded.
    objects: Option<ObjectArgs>,
    /// Whether a table omits undecoded values that may reveal a Secret.
    hides_secrets: bool,
    /// The granted TTLs to print with leases.
    pub(crate) lease_ttls: HashMap<i64, i64>,
    /// Whether a limit has left records out, which a document says in the field `more`.
    pub(crate) has_more: bool,
}

impl<W: Write> Printer<W> {
    /// Creates a printer without writing anything. `revision` goes into the document header.
    pub fn new(out: W, format: RecordFormat, encoding: Encoding, revision: i64) -> Self {
        Self {
            out,
            format,
            encoding,
            values: true,
            revision,
            opened: false,
            written: 0,
            tenant: None,
            tenant_width: None,
            key_width: 0,
            terminal_width: None,
            dropped_columns: Vec::new(),
            is_history: false,
            objects: None,
            hides_secrets: false,
            lease_ttls: HashMap::new(),
            has_more: false,
        }
    }

    /// Omits values and leases from all records.
    pub fn without_values(mut self) -> Self {
        self.values = false;
        self
    }

    /// Fits a table into a terminal of this width, if there is one.
    pub(crate) fn within(mut self, terminal_width: Option<usize>) -> Self {
        self.terminal_width = terminal_width;
        self
    }

    /// Prints records with the version 0 as deletions.
    pub(crate) fn with_deletions(mut self) -> Self {
        self.is_history = true;
        self
    }

    /// Decodes Kubernetes' values. YAML output then has one document for each object.
    pub(crate) fn with_objects(mut self, objects: ObjectArgs) -> Self {
        self.objects = Some(objects);
        self
    }

    /// Omits the values that may reveal a Secret from a table.
    pub(crate) fn without_secrets(mut self) -> Self {
        self.hides_secrets = true;
        self
    }

    /// Gives a table a column for these tenants, if there are any.
    pub(crate) fn with_tenants<'a>(mut self, names: impl Iterator<Item = &'a str>) -> Self {
        let widest = names.map(|name| tenant_cell(name).chars().count()).max();
        self.tenant_width = widest.map(|width| width.max(TENANT_COLUMN.len()));
        self
    }

    /// Announces the records of a keyspace. A document of several tenants has no revision.
    pub(crate) fn begin_keyspace(&mut self, tenant: Option<String>, revision: i64) {
        if tenant.is_none() {
            self.revision = revision;
        }
        self.tenant = tenant;
        self.lease_ttls.clear();
    }

    /// Writes a batch of records.
    ///
    /// # Errors
    ///
    /// Fails if a record cannot be encoded or written.
    pub fn print(&mut self, batch: &[KeyValue]) -> Result<()> {
        self.open_document(batch)?;
        for kv in batch {
            match self.format {
                RecordFormat::Jsonl => {
                    self.write_json(kv)?;
                    self.out.write_all(b"\n")?;
                }
                RecordFormat::Json => {
                    self.out
                        .write_all(if self.written == 0 { b"\n" } else { b",\n" })?;
                    self.write_json(kv)?;
                }
                RecordFormat::Yaml if self.objects.is_some() => self.write_manifest(kv)?,
                RecordFormat::Yaml => {
                    if self.written == 0 {
                        self.out.write_all(b"\n")?;
                    }
                    let item = yaml(&[self.record(kv)?])?;
                    self.out.write_all(item.as_bytes())?;
                }
                RecordFormat::Table => self.write_row(kv)?,
            }
            self.written += 1;
        }
        Ok(())
    }

    /// Closes the document and flushes it.
    ///
    /// # Errors
    ///
    /// Fails if the output cannot be written.
    pub fn finish(mut self) -> Result<()> {
        self.open_document(&[])?;
        match self.format {
            RecordFormat::Json if self.has_more => self.out.write_all(b"\n],\"more\":true}\n")?,
            RecordFormat::Json if self.written == 0 => self.out.write_all(b"]}\n")?,
            RecordFormat::Json => self.out.write_all(b"\n]}\n")?,
            RecordFormat::Yaml if self.objects.is_some() => {}
            RecordFormat::Yaml if self.written == 0 => writeln!(self.out, " []\n{YAML_END}")?,
            RecordFormat::Yaml if self.has_more => writeln!(self.out, "more: true\n{YAML_END}")?,
            RecordFormat::Yaml => writeln!(self.out, "{YAML_END}")?,
            RecordFormat::Table if !self.dropped_columns.is_empty() => {
                let names = self.dropped_columns.join(", ");
                writeln!(self.out, "(no room for {names})")?;
            }
            _ => {}
        }
        self.out.flush()?;
        Ok(())
    }

    /// Writes the start of the document, unless that has been done.
    fn open_document(&mut self, first_batch: &[KeyValue]) -> Result<()> {
        if self.opened {
            return Ok(());
        }
        self.opened = true;

        let revision = self.revision;
        match self.format {
            RecordFormat::Jsonl => {}
            RecordFormat::Yaml if self.objects.is_some() => {}
            RecordFormat::Json => write!(self.out, "{{\"revision\":{revision},\"records\":[")?,
            RecordFormat::Yaml => write!(self.out, "{YAML_START}\nrevision: {revision}\nrecords:")?,
            RecordFormat::Table => self.write_table_header(first_batch)?,
        }
        Ok(())
    }

    fn write_json(&mut self, kv: &KeyValue) -> Result<()> {
        let record = self.record(kv)?;
        // Convert to io::Error so that a broken pipe is still recognized.
        serde_json::to_writer(&mut self.out, &record).map_err(io::Error::from)?;
        Ok(())
    }

    fn is_deletion(&self, kv: &KeyValue) -> bool {
        self.is_history && kv.version == 0
    }

    fn decode(&self, kv: &KeyValue) -> Option<Decoded> {
        self.objects?.decode(kv)
    }

    fn record<'a>(&self, kv: &'a KeyValue) -> Result<Record<'a>> {
        let is_deletion = self.is_deletion(kv);
        let decoded = self.decode(kv);
        let key = self.encoding.encode(&kv.key)?;
        let has_raw_value = self.values && !is_deletion && decoded.is_none();
        let value = if has_raw_value {
            Some(self.encoding.encode(&kv.value)?)
        } else {
            None
        };

        Ok(Record {
            kv,
            tenant: self.tenant.clone(),
            key,
            value,
            decoded,
            is_deletion,
            lease: lease(kv).filter(|_| self.values),
            lease_ttl: self.lease_ttls.get(&kv.lease).copied(),
        })
    }

    /// Writes an object as a YAML document, and any other record as a comment.
    fn write_manifest(&mut self, kv: &KeyValue) -> Result<()> {
        let decoded = self.decode(kv);
        let summary = if self.is_deletion(kv) {
            DELETED.to_owned()
        } else {
            summary(kv, decoded.as_ref())
        };
        let mut key = printable_key(&kv.key);
        if let Some(tenant) = &self.tenant {
            key += &format!(" of {}", tenant_cell(tenant));
        }
        let comment =
            manifest::comment(&format!("{key} at revision {}: {summary}", kv.mod_revision));

        match decoded {
            Some(Decoded::Object { object, .. }) => {
                write!(self.out, "---\n{comment}{}", manifest::document(&object))?;
            }
            _ => self.out.write_all(comment.as_bytes())?,
        }
        Ok(())
    }

    /// Writes the table header. Later rows are not known yet, so the first batch sets the key
    /// column's width.
    fn write_table_header(&mut self, first_batch: &[KeyValue]) -> Result<()> {
        let keys = first_batch.iter().map(|kv| printable_key(&kv.key));
        let widest_key = keys.map(|key| key.chars().count()).max().unwrap_or(0);
        self.key_width = widest_key.clamp("KEY".len(), KEY_COLUMN_CHARS_MAX);
        if let Some(width) = self.terminal_width {
            self.drop_columns(width);
        }

        let value = if self.values { "VALUE" } else { "" };
        let start = self.first_cells(TENANT_COLUMN, NUMBER_COLUMNS.map(|(name, _)| name));
        self.write_line(&start, "KEY", value)
    }

    /// Drops columns of numbers until the keys and the start of the values fit into `width`.
    fn drop_columns(&mut self, width: usize) {
        let mut text_width = self.key_width;
        if self.values {
            text_width += GAP.len() + VALUE_COLUMN_CHARS_MIN;
        }

        for name in LEAST_IMPORTANT {
            if self.has_column(name) && self.first_cells("", [""; 4]).len() + text_width > width {
                self.dropped_columns.push(name);
            }
        }
    }

    fn has_column(&self, name: &str) -> bool {
        let is_read = self.values || !READ_WITH_VALUES.contains(&name);
        is_read && !self.dropped_columns.contains(&name)
    }

    /// Returns the start of a line, up to the key.
    fn first_cells(&self, tenant: &str, numbers: [&str; 4]) -> String {
        let mut cells = String::new();
        if let Some(width) = self.tenant_width {
            cells += &format!("{tenant:width$}{GAP}");
        }
        for ((name, width), number) in NUMBER_COLUMNS.into_iter().zip(numbers) {
            if self.has_column(name) {
                cells += &format!("{number:>width$}{GAP}");
            }
        }
        cells
    }

    fn write_row(&mut self, kv: &KeyValue) -> Result<()> {
        let (bytes, value) = if self.is_deletion(kv) {
            ("-".to_owned(), DELETED.to_owned())
        } else if !self.values {
            ("-".to_owned(), String::new())
        } else if self.hides_secrets && may_reveal(&kv.key, &kv.value) {
            (kv.value.len().to_string(), REDACTED.to_owned())
        } else {
            let summary = summary(kv, self.decode(kv).as_ref());
            (kv.value.len().to_string(), summary)
        };

        let lease = lease(kv).unwrap_or_else(|| "-".to_owned());
        let numbers = [
            &kv.mod_revision.to_string(),
            &kv.version.to_string(),
            &lease,
            &bytes,
        ];
        let tenant = tenant_cell(self.tenant.as_deref().unwrap_or_default());
        let start = self.first_cells(&tenant, numbers.map(String::as_str));
        self.write_line(&start, &printable_key(&kv.key), &value)
    }

    fn write_line(&mut self, start: &str, key: &str, value: &str) -> Result<()> {
        let key_width = self.key_width;
        let mut line = format!("{start}{key:key_width$}{GAP}");

        // The value ends at the edge of a terminal, unless the key leaves it almost no room.
        let room = self.terminal_width.map_or(usize::MAX, |width| {
            let left = width.saturating_sub(line.chars().count());
            left.max(VALUE_COLUMN_CHARS_MIN)
        });
        if value.chars().count() > room {
            line.extend(value.chars().take(room - "...".len()));
            line += "...";
        } else {
            line += value;
        }

        writeln!(self.out, "{}", line.trim_end())?;
        Ok(())
    }
}

struct Record<'a> {
    kv: &'a KeyValue,
    tenant: Option<String>,
    key: Encoded<'a>,
    value: Option<Encoded<'a>>,
    decoded: Option<Decoded>,
    is_deletion: bool,
    lease: Option<String>,
    lease_ttl: Option<i64>,
}

impl Serialize for Record<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        if let Some(tenant) = &self.tenant {
            map.serialize_entry("tenant", tenant)?;
        }
        map.serialize_entry(&format_args!("key{}", self.key.suffix), &self.key.text)?;
        if self.is_deletion {
            map.serialize_entry("deleted", &true)?;
            map.serialize_entry("mod_revision", &self.kv.mod_revision)?;
            return map.end();
        }

        match &self.decoded {
            Some(Decoded::Object {
                object,
                unknown_fields,
            }) => {
                map.serialize_entry("object", object)?;
                if *unknown_fields > 0 {
                    map.serialize_entry("unknown_fields", unknown_fields)?;
                }
            }
            Some(Decoded::Encrypted(encryption)) => map.serialize_entry("encrypted", encryption)?,
            Some(Decoded::Envelope(envelope)) => map.serialize_entry("envelope", envelope)?,
            None => {}
        }
        if let Some(value) = &self.value {
            map.serialize_entry(&format_args!("value{}", value.suffix), &value.text)?;
        }

        map.serialize_entry("create_revision", &self.kv.create_revision)?;
        map.serialize_entry("mod_revision", &self.kv.mod_revision)?;
        map.serialize_entry("version", &self.kv.version)?;
        if let Some(lease) = &self.lease {
            map.serialize_entry("lease", lease)?;
        }
        if let Some(ttl) = self.lease_ttl {
            map.serialize_entry("lease_ttl", &ttl)?;
        }
        map.end()
    }
}

/// Returns the lease ID in hexadecimal, like etcdctl. Many parsers would round a JSON number.
fn lease(kv: &KeyValue) -> Option<String> {
    (kv.lease != 0).then(|| format!("{:x}", kv.lease))
}

fn tenant_cell(name: &str) -> String {
    printable(name.as_bytes(), NAME_CHARS_MAX)
}

/// Describes a value on one line.
fn summary(kv: &KeyValue, decoded: Option<&Decoded>) -> String {
    match decoded {
        Some(decoded) => printable(decoded.summary().as_bytes(), TEXT_CHARS_MAX),
        None => printable(&kv.value, VALUE_COLUMN_CHARS_MAX),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn kv(key: &'static [u8], value: &'static [u8], lease: i64) -> KeyValue {
        KeyValue {
            key: key.into(),
            value: value.into(),
            create_revision: 2,
            mod_revision: 3,
            version: 4,
            lease,
        }
    }

    fn printed(format: RecordFormat, batches: &[&[KeyValue]]) -> String {
        let mut out = Vec::new();
        let mut printer = Printer::new(&mut out, format, Encoding::Auto, 9);
        for batch in batches {
            printer.print(batch).unwrap();
        }
        printer.finish().unwrap();
        String::from_utf8(out).unwrap()
    }

    fn batches() -> [Vec<KeyValue>; 2] {
        [
            vec![kv(b"a", b"1", 0), kv(b"b", b"\xff", 0x694d)],
            vec![kv(b"c\n", b"", 0)],
        ]
    }

    fn expected() -> Value {
        json!([
            {"key": "a", "value": "1", "create_revision": 2, "mod_revision": 3, "version": 4},
            {"key": "b", "value_base64": "/w==", "create_revision": 2, "mod_revision": 3, "version": 4, "lease": "694d"},
            {"key": "c\n", "value": "", "create_revision": 2, "mod_revision": 3, "version": 4},
        ])
    }

    #[test]
    fn machine_readable_formats_contain_the_same_records() {
        let [first, second] = batches();
        let batches: &[&[KeyValue]] = &[&first, &second];
        let lines = printed(RecordFormat::Jsonl, batches);
        let lines: Vec<Value> = lines
            .lines()
            .map(|l| serde_json::from_str(l).unwrap())
            .collect();
        assert_eq!(Value::from(lines), expected());
        let document = json!({"revision": 9, "records": expected()});
        let json = printed(RecordFormat::Json, batches);
        assert_eq!(serde_json::from_str::<Value>(&json).unwrap(), document);
        let yaml = printed(RecordFormat::Yaml, batches);
        assert_eq!(serde_yaml::from_str::<Value>(&yaml).unwrap(), document);
    }

    #[test]
    fn empty_output_is_a_valid_document() {
        let empty = json!({"revision": 9, "records": []});
        assert_eq!(printed(RecordFormat::Jsonl, &[]), "");
        let json = printed(RecordFormat::Json, &[]);
        assert_eq!(serde_json::from_str::<Value>(&json).unwrap(), empty);
        let yaml = printed(RecordFormat::Yaml, &[]);
        assert_eq!(serde_yaml::from_str::<Value>(&yaml).unwrap(), empty);
        assert!(printed(RecordFormat::Table, &[]).starts_with("  MODIFIED"));
    }

    #[test]
    fn an_unfinished_document_does_not_parse() {
        let mut out = Vec::new();
        let mut printer = Printer::new(&mut out, RecordFormat::Json, Encoding::Auto, 9);
        printer.print(&[kv(b"a", b"1", 0)]).unwrap();
        assert!(serde_json::from_slice::<Value>(&out).is_err());
    }

    #[test]
    fn a_table_has_one_line_per_record() {
        let [first, second] = batches();
        let table = printed(RecordFormat::Table, &[&first, &second]);
        assert_eq!(
            table,
            concat!(
                "  MODIFIED   VERSION             LEASE     BYTES  KEY  VALUE\n",
                "         3         4                 -         1  a    1\n",
                "         3         4              694d         1  b    \\xff\n",
                "         3         4                 -         0  c\\n\n",
            )
        );
    }

    #[test]
    fn a_table_in_a_narrow_terminal_gives_up_numbers_and_the_ends_of_values() {
        let mut out = Vec::new();
        let mut printer =
            Printer::new(&mut out, RecordFormat::Table, Encoding::Auto, 9).within(Some(60));
        printer
            .print(&[kv(b"/app/config", &[b'v'; 50], 0)])
            .unwrap();
        printer.finish().unwrap();
        assert_eq!(
            String::from_utf8(out).unwrap(),
            concat!(
                "  MODIFIED     BYTES  KEY          VALUE\n",
                "         3        50  /app/config  vvvvvvvvvvvvvvvvvvvvvv...\n",
                "(no room for LEASE, VERSION)\n",
            )
        );
    }

    #[test]
    fn values_can_be_omitted() {
        let mut out = Vec::new();
        let mut printer =
            Printer::new(&mut out, RecordFormat::Jsonl, Encoding::Hex, 9).without_values();
        printer.print(&[kv(b"a", b"1", 0)]).unwrap();
        printer.finish().unwrap();
        let record: Value = serde_json::from_slice(&out).unwrap();
        assert_eq!(
            record,
            json!({"key_hex": "61", "create_revision": 2, "mod_revision": 3, "version": 4})
        );
    }
}
