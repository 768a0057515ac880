//! Turns the files that people write into text. They are UTF-8, or UTF-16 with a byte-order mark,
//! as Windows PowerShell writes it.

use encoding_rs::{Encoding, UTF_8};
use encoding_rs_io::DecodeReaderBytesBuilder;
use std::io::{self, BufReader, ErrorKind, Read};

/// The error for bytes that are not text in one of those encodings.
#[derive(Debug, thiserror::Error)]
#[error("the text is truncated or has an unknown encoding: save it as UTF-8")]
pub(crate) struct NotText;

impl From<NotText> for io::Error {
    fn from(error: NotText) -> Self {
        Self::new(ErrorKind::InvalidData, error)
    }
}

/// The result of [`decode`].
pub(crate) struct Decoded {
    text: String,
    is_malformed: bool,
}

/// Decodes a whole file, and removes its byte-order marks.
pub(crate) fn decode(bytes: &[u8]) -> Decoded {
    let (text, _, is_malformed) = UTF_8.decode(bytes);
    // Concatenated files have a mark at the start of each part.
    let text = text.replace("\n\u{feff}", "\n");
    Decoded { text, is_malformed }
}

impl Decoded {
    /// Fails if any byte is malformed or zero. UTF-16 without a byte-order mark has zeros.
    pub(crate) fn strict(self) -> Result<String, NotText> {
        if self.is_malformed || self.text.contains('\0') {
            return Err(NotText);
        }
        Ok(self.text)
    }

    /// Has U+FFFD in place of malformed bytes. It is for formats whose comments may be in any
    /// encoding, and whose parser rejects that character elsewhere.
    pub(crate) fn lossy(self) -> String {
        self.text
    }
}

/// Reads a file to its end, and decodes it strictly.
pub(crate) fn read(file: impl Read, bytes_max: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    file.take(bytes_max + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > bytes_max {
        return Err(io::Error::other(format!("it exceeds {bytes_max} bytes")));
    }
    Ok(decode(&bytes).strict()?)
}

/// Converts a stream to UTF-8 without a byte-order mark. A stream that is not marked as UTF-16
/// passes unchecked, so its parser must reject invalid UTF-8.
pub(crate) fn stream(mut bytes: impl Read + Send + 'static) -> io::Result<Box<dyn Read + Send>> {
    let mut mark = Vec::new();
    bytes.by_ref().take(3).read_to_end(&mut mark)?;
    let is_utf16 = Encoding::for_bom(&mark).is_some_and(|(encoding, _)| encoding != UTF_8);

    let text = DecodeReaderBytesBuilder::new()
        .utf8_passthru(true)
        .strip_bom(true)
        .build(io::Cursor::new(mark).chain(bytes));
    if is_utf16 {
        return Ok(Box::new(BufReader::new(WithoutReplacements(text))));
    }
    Ok(Box::new(text))
}

/// Fails at U+FFFD, which the decoder of streams puts in place of malformed input without saying
/// so. It must be read through a buffer, in which the decoder splits no character.
struct WithoutReplacements<R>(R);

impl<R: Read> Read for WithoutReplacements<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.0.read(buffer)?;
        let mut characters = buffer[..count].windows(3);
        if characters.any(|bytes| bytes == "\u{fffd}".as_bytes()) {
            return Err(NotText.into());
        }
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    fn streamed(bytes: Vec<u8>) -> Option<String> {
        let text = stream(io::Cursor::new(bytes)).and_then(io::read_to_string);
        text.ok()
    }

    #[test]
    fn byte_order_mark_selects_the_encoding() {
        let text = "m\u{fc}nchen \u{1f600}\n";
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.into(),
            marked.clone().into_bytes(),
            utf16(&marked, u16::to_le_bytes),
            utf16(&marked, u16::to_be_bytes),
        ] {
            assert_eq!(decode(&bytes).strict().ok().as_deref(), Some(text));
            assert_eq!(streamed(bytes).as_deref(), Some(text));
        }
    }

    #[test]
    fn malformed_text_is_refused() {
        for bytes in [
            &b"m\xfcnchen"[..],
            b"\xef\xbb\xbfm\xfcnchen",
            // An odd number of bytes, and half of a surrogate pair.
            b"\xff\xfea\0b",
            b"\xff\xfea\0\x3d\xd8b\0",
        ] {
            assert!(decode(bytes).strict().is_err(), "{bytes:?}");
            assert_eq!(streamed(bytes.into()), None, "{bytes:?}");
        }
        assert!(decode(&utf16("secret", u16::to_le_bytes)).strict().is_err());
    }

    #[test]
    fn utf8_may_hold_the_replacement_character() {
        let text = "a\u{fffd}";
        assert_eq!(decode(text.as_bytes()).strict().ok().as_deref(), Some(text));
        assert_eq!(streamed(text.into()).as_deref(), Some(text));
    }
}
