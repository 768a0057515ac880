//! Converts UTF-16, which Windows PowerShell writes, to UTF-8. Invalid text is an error, because
//! a replacement character would change a stored value.

use super::Input;
use std::io::{self, Cursor, ErrorKind, Read};

/// The number of bytes that are converted at a time.
const CHUNK_BYTES: u64 = 64 << 10;

/// Makes a UTF-16 code unit from two bytes. The function thus stands for a byte order.
type Unit = fn([u8; 2]) -> u16;

/// Returns the length of the byte-order mark, and the byte order if the text is UTF-16. Without a
/// mark, the first character must be ASCII.
pub(super) fn encoding(head: &[u8]) -> (usize, Option<Unit>) {
    match head {
        [0xef, 0xbb, 0xbf, ..] => (3, None),
        [0xff, 0xfe, ..] => (2, Some(u16::from_le_bytes)),
        [0xfe, 0xff, ..] => (2, Some(u16::from_be_bytes)),
        [1..0x80, 0, ..] => (0, Some(u16::from_le_bytes)),
        [0, 1..0x80, ..] => (0, Some(u16::from_be_bytes)),
        _ => (0, None),
    }
}

/// UTF-16 text that is read as UTF-8.
pub(super) struct Utf16 {
    input: Input,
    unit: Unit,
    converted: Cursor<String>,
}

impl Utf16 {
    pub(super) fn new(input: Input, unit: Unit) -> Self {
        Self {
            input,
            unit,
            converted: Cursor::default(),
        }
    }

    fn convert_chunk(&mut self) -> io::Result<String> {
        let mut bytes = Vec::new();
        (&mut self.input)
            .take(CHUNK_BYTES)
            .read_to_end(&mut bytes)?;
        let last_unit = bytes.last_chunk().copied().map(self.unit);
        // The second half of a surrogate pair belongs to the same chunk.
        if matches!(last_unit, Some(0xd800..0xdc00)) {
            (&mut self.input).take(2).read_to_end(&mut bytes)?;
        }

        let (pairs, odd_byte) = bytes.as_chunks();
        let units = Vec::from_iter(pairs.iter().copied().map(self.unit));
        match String::from_utf16(&units) {
            Ok(text) if odd_byte.is_empty() => Ok(text),
            _ => {
                let cause = "the UTF-16 text is truncated or malformed";
                Err(io::Error::new(ErrorKind::InvalidData, cause))
            }
        }
    }
}

impl Read for Utf16 {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.converted.position() == self.converted.get_ref().len() as u64 {
            self.converted = Cursor::new(self.convert_chunk()?);
        }
        self.converted.read(buffer)
    }
}
