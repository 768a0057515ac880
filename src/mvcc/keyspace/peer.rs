//! Encoding of the record with which a server registers itself.

use super::records::{get_varint, put_varint};
use super::truncated;
use crate::error::{Error, Result};
use bytes::{Buf, BufMut, Bytes, BytesMut};

/// The name and addresses of one server of the instance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerRecord {
    /// A secret that another server presents to prove that it reads the same store. Regenerated on
    /// every open.
    pub token: u128,
    /// When the record was last written, in milliseconds since the Unix epoch.
    pub written_ms: i64,
    /// The server's name.
    pub name: String,
    /// The advertised client URLs.
    pub client_urls: Vec<String>,
    /// The advertised peer URLs.
    pub peer_urls: Vec<String>,
}

impl PeerRecord {
    /// Encodes the record for subspace `m`.
    pub fn encode(&self) -> Bytes {
        let mut out = BytesMut::new();
        out.put_u128(self.token);
        out.put_i64(self.written_ms);
        put_text(&mut out, &self.name);
        for urls in [&self.client_urls, &self.peer_urls] {
            put_varint(&mut out, urls.len() as u64);
            for url in urls {
                put_text(&mut out, url);
            }
        }
        out.freeze()
    }

    /// Decodes a record from subspace `m`.
    ///
    /// # Errors
    ///
    /// Fails if the record is malformed.
    pub fn decode(mut record: Bytes) -> Result<Self> {
        if record.len() < 24 {
            return Err(truncated('m'));
        }
        Ok(Self {
            token: record.get_u128(),
            written_ms: record.get_i64(),
            name: get_text(&mut record)?,
            client_urls: get_texts(&mut record)?,
            peer_urls: get_texts(&mut record)?,
        })
    }
}

fn put_text(out: &mut BytesMut, text: &str) {
    put_varint(out, text.len() as u64);
    out.put_slice(text.as_bytes());
}

fn get_text(record: &mut Bytes) -> Result<String> {
    let length = usize::try_from(get_varint(record, 'm')?).ok();
    let Some(length) = length.filter(|length| *length <= record.len()) else {
        return Err(truncated('m'));
    };
    let text = record.split_to(length);
    String::from_utf8(text.into()).map_err(|_| Error::CorruptRecord {
        subspace: 'm',
        detail: "invalid UTF-8",
    })
}

fn get_texts(record: &mut Bytes) -> Result<Vec<String>> {
    let count = get_varint(record, 'm')?;
    (0..count).map(|_| get_text(record)).collect()
}
