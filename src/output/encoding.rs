//! Encodings for bytes in text output.

use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap::ValueEnum;
use serde::ser::{Error, SerializeMap};
use serde::{Serialize, Serializer};
use std::borrow::Cow;

/// The maximum length of a name in a table. No instance name is longer.
pub const NAME_CHARS_MAX: usize = 255;

/// The encoding of keys and values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Encoding {
    /// Text if valid UTF-8, otherwise base64
    Auto,
    /// Text; fail on a key or value that is not UTF-8
    Text,
    /// Always base64
    Base64,
    /// Always hexadecimal
    Hex,
}

/// Encoded bytes, with a field name suffix that identifies the encoding.
#[derive(Debug, PartialEq, Eq)]
pub struct Encoded<'a> {
    /// The field name suffix: empty, `_base64` or `_hex`.
    pub suffix: &'static str,
    /// The encoded bytes.
    pub text: Cow<'a, str>,
}

impl Encoding {
    /// Encodes `bytes`.
    ///
    /// # Errors
    ///
    /// Fails if the encoding is [`Encoding::Text`] and the bytes are not UTF-8.
    pub fn encode<'a>(self, bytes: &'a [u8]) -> Result<Encoded<'a>> {
        let (suffix, text) = match (self, std::str::from_utf8(bytes)) {
            (Self::Auto | Self::Text, Ok(text)) => ("", text.into()),
            (Self::Auto, Err(_)) | (Self::Base64, _) => ("_base64", STANDARD.encode(bytes).into()),
            (Self::Hex, _) => ("_hex", hex::encode(bytes).into()),
            (Self::Text, Err(_)) => anyhow::bail!(
                "{} is not valid UTF-8: use --encoding auto, base64 or hex",
                bytes.escape_ascii()
            ),
        };
        Ok(Encoded { suffix, text })
    }
}

/// Bytes that serialize under a field name that shows their encoding, such as `key` or
/// `key_base64`.
#[derive(Debug, PartialEq, Eq)]
pub struct Name {
    field: &'static str,
    bytes: Vec<u8>,
}

impl Name {
    /// Creates a single-field record, to be flattened into a larger one.
    pub fn new(field: &'static str, bytes: Vec<u8>) -> Self {
        Self { field, bytes }
    }

    /// Returns the raw bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

impl Serialize for Name {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Encoded { suffix, text } = Encoding::Auto
            .encode(&self.bytes)
            .map_err(S::Error::custom)?;
        let mut map = serializer.serialize_map(Some(1))?;
        map.serialize_entry(&format!("{}{suffix}", self.field), &text)?;
        map.end()
    }
}

/// Formats bytes for display on one line. Control characters and invalid UTF-8 are escaped, and the
/// result is truncated to `max_chars`.
pub fn printable(bytes: &[u8], max_chars: usize) -> String {
    // A character has at most four bytes, and one more character shows that there is a rest.
    let needed_bytes = max_chars.saturating_add(1).saturating_mul(4);
    let bytes = &bytes[..bytes.len().min(needed_bytes)];

    let mut line = String::new();
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            if c.is_control() || c == '\\' {
                line.extend(c.escape_default());
            } else {
                line.push(c);
            }
        }
        line.extend(chunk.invalid().escape_ascii().map(char::from));
    }

    match line.char_indices().nth(max_chars) {
        Some((at, _)) => format!("{}...", &line[..at]),
        None => line,
    }
}

/// Formats a key like [`printable`], but whole, because two keys may differ only at their ends.
pub(crate) fn printable_key(key: &[u8]) -> String {
    printable(key, usize::MAX)
}

/// Formats text as one shell argument without control characters.
pub(crate) fn shell_word(text: &str) -> String {
    shell_bytes(text.as_bytes())
}

/// Formats one argument so that a shell passes on exactly its bytes.
pub(crate) fn shell_bytes(bytes: &[u8]) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.,:/=@".contains(c);
    match str::from_utf8(bytes) {
        Ok(text) if !text.is_empty() && text.chars().all(is_plain) => text.to_owned(),
        Ok(text) if !text.contains(char::is_control) => {
            format!("'{}'", text.replace('\'', r"'\''"))
        }
        _ => {
            // Use the form `$'...'`, which has escapes. An escaped quote would end the argument in
            // a shell that lacks this form, so `\'` is written as `\x27`. The backslash is already
            // there, because `escape_ascii` has put one before each quote.
            let escaped = bytes.escape_ascii().to_string().replace('\'', "x27");
            format!("$'{escaped}'")
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn encoded(encoding: Encoding, bytes: &[u8]) -> (&'static str, String) {
        let Encoded { suffix, text } = encoding.encode(bytes).unwrap();
        (suffix, text.into_owned())
    }

    #[test]
    fn suffix_identifies_the_encoding() {
        assert_eq!(encoded(Encoding::Auto, b"a"), ("", "a".into()));
        assert_eq!(encoded(Encoding::Auto, b"\xff"), ("_base64", "/w==".into()));
        assert_eq!(encoded(Encoding::Base64, b"a"), ("_base64", "YQ==".into()));
        assert_eq!(encoded(Encoding::Hex, b"\x00\xff"), ("_hex", "00ff".into()));
    }

    #[test]
    fn text_encoding_rejects_invalid_utf8() {
        let error = Encoding::Text.encode(b"k\xff").unwrap_err();
        assert!(error.to_string().contains(r"k\xff"), "{error}");
    }

    #[test]
    fn printable_escapes_and_truncates() {
        assert_eq!(printable(b"a\nb\x1b[0m\xff\\", 99), r"a\nb\u{1b}[0m\xff\\");
        assert_eq!(printable("h\u{e9}llo".as_bytes(), 3), "h\u{e9}l...");
        assert_eq!(printable(&[b'x'; 3], 3), "xxx");
        let wide = "\u{1f600}".repeat(5);
        assert_eq!(printable(wide.as_bytes(), 1), "\u{1f600}...");
    }
}
