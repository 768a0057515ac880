//! Prints keys and responses as etcdctl does.

use crate::cli::commands::decryption::{Decryption, DecryptionArgs};
use crate::kubernetes::Decoded;
use crate::output::objects::ObjectArgs;
use crate::output::{manifest, one_line};
use crate::pb::etcdserverpb::{DeleteRangeResponse, PutResponse, RangeResponse, ResponseHeader};
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap::Args;
use clap::builder::PossibleValue;
use serde_json::{Value, json};
use std::io::{self, BufWriter, IsTerminal, Stdout, Write};

#[derive(Debug, Args)]
#[command(mut_arg("encryption_config", |arg| arg.requires("decode")))]
pub(super) struct PrintArgs {
    /// Show Kubernetes objects as kubectl does, with Secrets redacted
    #[arg(long, value_name = "FORMAT", value_parser = ["kubernetes"])]
    decode: Option<String>,
    /// Print keys and values in hexadecimal, except in JSON
    #[arg(long, conflicts_with = "decode")]
    hex: bool,
    #[command(flatten)]
    objects: ObjectArgs,
    #[command(flatten)]
    decryption: DecryptionArgs,
    /// Output format
    #[arg(short, long, value_name = "FORMAT", default_value = "simple", value_parser = [PossibleValue::new("simple").alias("table"), "json".into()])]
    output: String,
}

pub(super) struct Printer {
    pub(super) out: BufWriter<Stdout>,
    pub(super) is_json: bool,
    is_hex: bool,
    is_terminal: bool,
    /// How to show Kubernetes objects, or `None` without `--decode`.
    objects: Option<ObjectArgs>,
    decryption: Decryption,
}

impl Printer {
    pub(super) fn new(args: &PrintArgs) -> Result<Self> {
        Ok(Self {
            out: BufWriter::new(io::stdout()),
            is_json: args.output == "json",
            is_hex: args.hex,
            is_terminal: io::stdout().is_terminal(),
            objects: args.decode.as_ref().map(|_| args.objects),
            decryption: args.decryption.open()?,
        })
    }

    /// Writes bytes and a line break. A terminal gets control characters in an escaped form.
    pub(super) fn line(&mut self, bytes: impl AsRef<[u8]>) -> io::Result<()> {
        if !self.is_terminal {
            self.out.write_all(bytes.as_ref())?;
            return writeln!(self.out);
        }

        for c in String::from_utf8_lossy(bytes.as_ref()).chars() {
            if c.is_control() && !matches!(c, '\n' | '\t') {
                write!(self.out, "{}", c.escape_default())?;
            } else {
                write!(self.out, "{c}")?;
            }
        }
        writeln!(self.out)
    }

    /// Writes a key or a value.
    pub(super) fn data(&mut self, bytes: &[u8]) -> io::Result<()> {
        if !self.is_hex {
            return self.line(bytes);
        }
        for byte in bytes {
            write!(self.out, "\\x{byte:02x}")?;
        }
        writeln!(self.out)
    }

    fn decode(&mut self, kv: &KeyValue) -> Option<Decoded> {
        let objects = self.objects?;
        if kv.value.is_empty() {
            return None;
        }

        let mut plain = kv.clone();
        self.decryption.apply(&mut plain);
        objects.decode(&plain)
    }

    /// Writes a value. With `--decode`, a Kubernetes object is written as a YAML document.
    pub(super) fn value(&mut self, kv: &KeyValue) -> io::Result<()> {
        match self.decode(kv) {
            Some(ref decoded @ Decoded::Object { ref object, .. }) => {
                let comment = manifest::comment(&decoded.summary());
                write!(self.out, "---\n{comment}{}", manifest::document(object))
            }
            Some(other) => self.line(manifest::comment(&other.summary()).trim_end()),
            None => self.data(&kv.value),
        }
    }

    pub(super) fn pair(&mut self, kv: &KeyValue) -> io::Result<()> {
        self.data(&kv.key)?;
        self.value(kv)
    }

    /// Returns the JSON form of a key and its value. Unlike the methods above, it writes nothing.
    pub(super) fn json(&mut self, kv: &KeyValue) -> Value {
        let (name, value) = match self.decode(kv) {
            Some(Decoded::Object { object, .. }) => ("object", object),
            Some(Decoded::Encrypted(encryption)) => ("encrypted", json!(encryption)),
            Some(Decoded::Envelope(envelope)) => ("envelope", json!(envelope)),
            None => ("value", STANDARD.encode(&kv.value).into()),
        };
        without_defaults(json!({
            "key": STANDARD.encode(&kv.key), name: value, "lease": kv.lease, "version": kv.version,
            "create_revision": kv.create_revision, "mod_revision": kv.mod_revision,
        }))
    }

    pub(super) fn range_json(&mut self, range: &RangeResponse) -> Value {
        let kvs = Vec::from_iter(range.kvs.iter().map(|kv| self.json(kv)));
        json!({"header": header(range.header), "kvs": kvs, "more": range.more, "count": range.count})
    }

    pub(super) fn put_json(&mut self, put: &PutResponse) -> Value {
        let previous = put.prev_kv.as_ref().map(|kv| self.json(kv));
        json!({"header": header(put.header), "prev_kv": previous})
    }

    pub(super) fn delete_json(&mut self, delete: &DeleteRangeResponse) -> Value {
        let previous = Vec::from_iter(delete.prev_kvs.iter().map(|kv| self.json(kv)));
        json!({"header": header(delete.header), "deleted": delete.deleted, "prev_kvs": previous})
    }

    /// Prints the response to a read at once.
    pub(super) fn range(&mut self, range: &RangeResponse) -> io::Result<()> {
        if self.is_json {
            let json = without_defaults(self.range_json(range));
            self.line(one_line(json))?;
        } else {
            for kv in &range.kvs {
                self.pair(kv)?;
            }
        }
        self.out.flush()
    }

    /// Prints the response to a write: either `json`, or `summary` and the previous versions.
    pub(super) fn response(mut self, json: Value, summary: &str, old: &[KeyValue]) -> Result<()> {
        if self.is_json {
            self.line(one_line(without_defaults(json)))?;
        } else {
            self.line(summary)?;
            for kv in old {
                self.pair(kv)?;
            }
        }
        Ok(self.out.flush()?)
    }
}

/// Removes the fields that are zero or empty, as Go's encoder does.
pub(crate) fn without_defaults(mut object: Value) -> Value {
    let defaults = [json!(null), json!(0), json!(false), json!(""), json!([])];
    if let Value::Object(fields) = &mut object {
        fields.retain(|_, value| !defaults.contains(value));
    }
    object
}

pub(crate) fn header(header: Option<ResponseHeader>) -> Value {
    let Some(header) = header else {
        return Value::Null;
    };
    without_defaults(json!({
        "cluster_id": header.cluster_id, "member_id": header.member_id,
        "revision": header.revision, "raft_term": header.raft_term,
    }))
}
