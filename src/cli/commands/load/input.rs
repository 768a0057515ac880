//! Parses a dump. `dump` breaks lines at fixed places in all of its formats, so the input is read
//! line by line in constant memory, and every error has a line number.

use crate::error::UsageError;
use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use flate2::read::MultiGzDecoder;
use serde::Deserialize;
use std::fmt::Display;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use tokio::sync::mpsc;

/// The size of a batch. With the overhead of a transaction, it stays below etcd's default limit.
const BATCH_BYTES: usize = 512 << 10;
/// The maximum size of a record, far above the largest request that a server accepts by default.
const RECORD_BYTES_MAX: usize = 256 << 20;
const BUFFER_BYTES: usize = 256 << 10;

/// A key to load.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) line: u64,
    pub(super) key: Bytes,
    pub(super) value: Bytes,
    pub(super) lease: i64,
    /// The granted TTL of the lease, if the dump has it. It is 0 if the lease had expired.
    pub(super) lease_ttl: Option<i64>,
    /// Whether the server is known to have the key.
    pub(super) replaces: bool,
}

/// A replacement of one key prefix by another.
#[derive(Debug, Clone)]
pub(super) struct Rewrite {
    old: String,
    new: String,
}

impl Rewrite {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut signs = text.match_indices('=').map(|(at, _)| at);
        let Some(at) = signs.find(|at| !text[..*at].ends_with('\\')) else {
            return Err("the form is OLD=NEW, such as /prod/=/staging/".to_owned());
        };
        Ok(Self {
            old: text[..at].replace("\\=", "="),
            new: text[at + 1..].to_owned(),
        })
    }

    fn apply(&self, key: &[u8]) -> Option<Vec<u8>> {
        let rest = key.strip_prefix(self.old.as_bytes())?;
        Some([self.new.as_bytes(), rest].concat())
    }
}

/// How records become batches.
pub(super) struct Rules {
    pub(super) rewrites: Vec<Rewrite>,
    pub(super) has_leases: bool,
    pub(super) batch_keys: usize,
}

/// Sends the batches of a dump, including all records before an error. This blocks.
pub(super) fn read(input: impl Read, rules: &Rules, out: &mpsc::Sender<Vec<Entry>>) -> Result<()> {
    let mut lines = Lines {
        input: BufReader::with_capacity(BUFFER_BYTES, unpacked(input)?),
        text: Vec::new(),
        number: 0,
    };
    let (mut batch, mut bytes) = (Vec::new(), 0);
    let parsed = parse(&mut lines, |line, json| {
        let entry = entry(line, json, rules).map_err(|problem| invalid(line, problem))?;
        // A transaction names each key three times.
        let size = 3 * entry.key.len() + entry.value.len();
        if batch.len() == rules.batch_keys || (!batch.is_empty() && bytes + size > BATCH_BYTES) {
            out.blocking_send(std::mem::take(&mut batch))?;
            bytes = 0;
        }
        batch.push(entry);
        bytes += size;
        Ok(())
    });
    if !batch.is_empty() {
        out.blocking_send(batch)?;
    }
    parsed
}

/// Decompresses the input if it starts like gzip or zstd.
fn unpacked<'a>(mut input: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let mut magic = Vec::new();
    input.by_ref().take(4).read_to_end(&mut magic)?;
    let whole = Cursor::new(magic.clone()).chain(input);
    Ok(match magic[..] {
        [0x1f, 0x8b, ..] => Box::new(MultiGzDecoder::new(whole)),
        [0x28, 0xb5, 0x2f, 0xfd] => Box::new(zstd::Decoder::new(whole)?),
        _ => Box::new(whole),
    })
}

fn invalid(line: u64, problem: impl Display) -> anyhow::Error {
    UsageError::new(format!("line {line}: {problem}")).into()
}

struct Lines<R> {
    input: R,
    /// The current line, with its line break.
    text: Vec<u8>,
    number: u64,
}

impl<R: BufRead> Lines<R> {
    /// Moves to the next line that is not blank. Returns `false` at the end.
    fn advance(&mut self) -> Result<bool> {
        loop {
            self.text.clear();
            let mut limited = self.input.by_ref().take(RECORD_BYTES_MAX as u64);
            match limited.read_until(b'\n', &mut self.text) {
                Err(error) => return Err(invalid(self.number + 1, error)),
                Ok(0) => return Ok(false),
                Ok(RECORD_BYTES_MAX) => return Err(too_long(self.number + 1)),
                Ok(_) => self.number += 1,
            }
            if !self.line().is_empty() {
                return Ok(true);
            }
        }
    }

    fn line(&self) -> &[u8] {
        self.text.trim_ascii_end()
    }
}

fn too_long(line: u64) -> anyhow::Error {
    invalid(
        line,
        format!("the record exceeds {} MiB", RECORD_BYTES_MAX >> 20),
    )
}

/// Calls `visit` with the line number and the JSON of each record.
fn parse(
    lines: &mut Lines<impl BufRead>,
    mut visit: impl FnMut(u64, &[u8]) -> Result<()>,
) -> Result<()> {
    while lines.advance()? {
        let line = lines.line();
        if line.starts_with(b"revision: ") {
            return parse_yaml(lines, visit);
        } else if !line.starts_with(b"{\"revision\":") {
            visit(lines.number, line)?;
        } else if line.ends_with(b"\"records\":[") {
            parse_json(lines, &mut visit)?;
        } else if !line.ends_with(b"\"records\":[]}") {
            let problem = "the dump is truncated or was reformatted: convert a reformatted one \
                           with `jq -c '.records[]'`";
            return Err(invalid(lines.number, problem));
        }
    }
    Ok(())
}

/// Parses the rest of a JSON document, which has one record per line.
fn parse_json(
    lines: &mut Lines<impl BufRead>,
    mut visit: impl FnMut(u64, &[u8]) -> Result<()>,
) -> Result<()> {
    while lines.advance()? {
        match lines.line() {
            b"]}" => return Ok(()),
            line => visit(lines.number, line.strip_suffix(b",").unwrap_or(line))?,
        }
    }
    Err(invalid(
        lines.number,
        "the dump is truncated: it ends without ]}",
    ))
}

/// Parses the rest of a YAML document, which has one field per line, with a value in JSON.
fn parse_yaml(
    lines: &mut Lines<impl BufRead>,
    mut visit: impl FnMut(u64, &[u8]) -> Result<()>,
) -> Result<()> {
    let (mut json, mut start, mut is_whole) = (Vec::new(), 0, false);
    loop {
        let has_line = lines.advance()?;
        let line = lines.line();
        if has_line && !lines.text.ends_with(b"\n") {
            return Err(invalid(lines.number, "the dump is truncated"));
        }
        if line.starts_with(b"records:") {
            is_whole = line.ends_with(b"[]");
            continue;
        }
        let is_first_field = line.starts_with(b"- ");
        if !is_whole && (!has_line || (is_first_field && !json.is_empty())) {
            return Err(invalid(lines.number, "the dump is truncated"));
        }
        if !json.is_empty() && (!has_line || is_first_field) {
            json.push(b'}');
            visit(start, &json)?;
            json.clear();
        }
        if !has_line {
            return Ok(());
        }
        let field = line.get(2..).unwrap_or_default();
        let colon = field.iter().position(|byte| *byte == b':');
        let Some((name, value)) = colon.map(|colon| field.split_at(colon)) else {
            return Err(invalid(
                lines.number,
                "this is not the YAML that `kvtool dump` writes",
            ));
        };
        if is_first_field {
            (start, is_whole) = (lines.number, false);
        }
        // Every record has a version, and only its lease follows.
        is_whole |= name == b"version";
        json.extend(if is_first_field { b"{\"" } else { b",\"" });
        json.extend([name, &b"\""[..], value].concat());
        if json.len() > RECORD_BYTES_MAX {
            return Err(too_long(start));
        }
    }
}

/// The fields of a record that matter for a load.
#[derive(Deserialize)]
#[serde(expecting = "a record of `kvtool dump`")]
struct Record {
    key: Option<String>,
    key_base64: Option<String>,
    key_hex: Option<String>,
    value: Option<String>,
    value_base64: Option<String>,
    value_hex: Option<String>,
    lease: Option<String>,
    lease_ttl: Option<i64>,
}

fn entry(line: u64, json: &[u8], rules: &Rules) -> Result<Entry, String> {
    let record: Record = serde_json::from_slice(json).map_err(|error| {
        let text = error.to_string();
        let cause = text.rsplit_once(" at line ").map_or(&text[..], |it| it.0);
        match error.is_eof() {
            true => "the record is truncated".to_owned(),
            false => format!(
                "the record is malformed at column {}: {cause}",
                error.column()
            ),
        }
    })?;
    let key = decode("key", [record.key, record.key_base64, record.key_hex])?;
    let key = key.ok_or("the record has no key")?;
    let rewritten = rules.rewrites.iter().find_map(|it| it.apply(&key));
    let key = rewritten.unwrap_or(key);
    if key.is_empty() {
        return Err("the key is empty".to_owned());
    }
    let value = decode(
        "value",
        [record.value, record.value_base64, record.value_hex],
    )?;
    let value = value.ok_or(
        "the record has no value: make the dump without --keys-only, --history and --decode",
    )?;
    let lease = match record.lease.filter(|_| rules.has_leases) {
        Some(id) => u64::from_str_radix(&id, 16).map_err(|_| "the lease is not hexadecimal")?,
        None => 0,
    };
    Ok(Entry {
        line,
        key: key.into(),
        value: value.into(),
        lease: lease as i64,
        lease_ttl: record.lease_ttl.filter(|_| lease != 0),
        replaces: false,
    })
}

/// Decodes the one field that is present, of the text, the base64 and the hexadecimal one.
fn decode(name: &str, fields: [Option<String>; 3]) -> Result<Option<Vec<u8>>, String> {
    let (bytes, encoding) = match fields {
        [None, None, None] => return Ok(None),
        [Some(text), None, None] => return Ok(Some(text.into_bytes())),
        [None, Some(text), None] => (STANDARD.decode(text).ok(), "base64"),
        [None, None, Some(text)] => (from_hex(&text), "hex"),
        _ => return Err(format!("the record has more than one {name}")),
    };
    match bytes {
        None => Err(format!("{name}_{encoding} is not valid {encoding}")),
        bytes => Ok(bytes),
    }
}

fn from_hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: Option<&u8>| char::from(*byte?).to_digit(16);
    let byte = |pair: &[u8]| Some((digit(pair.first())? * 16 + digit(pair.get(1))?) as u8);
    text.as_bytes().chunks(2).map(byte).collect()
}
