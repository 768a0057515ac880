//! Rewrites invalid HTTP/2 `:authority` values at the start of a connection.
//!
//! The HTTP/2 library resets a stream with an invalid authority before the server sees it. These
//! clients send one:
//!
//! - etcd clients up to 3.4 send `http://host:port` for status, hash and defragment calls.
//! - The etcd 3.5.0 client sends `#initially=[http://host:port]` for all calls.
//! - On a Unix socket many clients send the path, `/run/etcd.sock`. Those built on gRPC's C core,
//!   such as Python's, send `%2Frun%2Fetcd.sock`.
//! - The C core sends `10.0.0.1:2379,10.0.0.2:2379` when given several addresses.
//!
//! The server does not need the authority, so it is overwritten with valid host name characters.
//! HPACK, the header compression of HTTP/2 (RFC 7541), restricts the replacement. The client and
//! the server each keep a table of recent header fields, and later requests refer to a field by its
//! index in that table. Old fields are evicted by size, so a replacement with another number of
//! characters would make the two tables differ. The number of encoded bytes stays the same too, so
//! that the frame can be rewritten in place.
//!
//! An empty authority, which jetcd sends with `dns+srv:///`, is removed instead. It is encoded as
//! an index into HPACK's static table, so it adds nothing to the table of recent fields.

use bytes::BytesMut;

/// The HTTP/2 connection preface.
pub(crate) const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const FRAME_HEADER_BYTES: usize = 9;
/// Offset of the flags in a frame header.
const FLAGS: usize = 4;
/// The largest frame that a client may send before it receives the server's settings.
const FRAME_BYTES_MAX: usize = 16 * 1024;
const HEADERS: u8 = 1;
const FLAG_PADDED: u8 = 0x8;
const FLAG_PRIORITY: u8 = 0x20;
const PRIORITY_BYTES: usize = 5;
/// Index of `:authority` in the HPACK static table, where its value is empty.
const AUTHORITY: usize = 1;
/// The header name, which gRPC's C core sends as a literal.
const AUTHORITY_NAME: [u8; 10] = *b":authority";

/// Characters that occur in URLs, paths and address lists but never in a host name.
const INVALID_CHARS: [u8; 4] = *b"/%#,";
/// The bit length and HPACK Huffman code of each of those characters.
const INVALID_CHAR_CODES: [(usize, u32); 4] = [
    (6, 0b01_1000),
    (6, 0b01_0101),
    (12, 0b1111_1111_1010),
    (8, 0b1111_1010),
];
/// Each bit length of HPACK's Huffman code, with the number of codes of that length. The characters
/// of a URL have no longer codes than these.
const CODES: [(usize, u32); 10] = [
    (5, 10),
    (6, 26),
    (7, 32),
    (8, 6),
    (10, 5),
    (11, 3),
    (12, 2),
    (13, 6),
    (14, 2),
    (15, 3),
];
/// The codes of `0`, `-`, `x` and `X`, from which a replacement is built. They have five, six,
/// seven and eight bits.
const REPLACEMENT_CODES: [u8; 4] = [0b0_0000, 0b01_0110, 0b111_1001, 0b1111_1100];
/// The length of the shortest Huffman code.
const SHORTEST_BITS: usize = 5;

/// Buffers and rewrites the start of a connection. It stops after the first request if that has a
/// valid authority.
///
/// Otherwise it inspects the whole connection, because an invalid authority is sent again once it
/// is evicted from the HPACK table, and an empty one is sent with every request.
#[derive(Debug, Default)]
pub(crate) struct AuthorityRewriter {
    /// The bytes that have been received but not yet taken.
    buffer: BytesMut,
    /// Number of bytes of `buffer` that are ready to be passed on.
    ready_bytes: usize,
    preface_seen: bool,
    has_rewritten: bool,
    /// Whether further input passes through without inspection.
    is_done: bool,
}

impl AuthorityRewriter {
    /// Adds bytes received from the client.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
        while !self.is_done && self.process_next() {}
        if self.is_done {
            self.ready_bytes = self.buffer.len();
        }
    }

    /// Returns whether the connection uses HTTP/2, or `None` if that is not known yet.
    pub fn is_http2(&self) -> Option<bool> {
        (self.preface_seen || self.is_done).then_some(self.preface_seen)
    }

    /// Marks the end of the input and releases all buffered bytes.
    pub fn end(&mut self) {
        self.is_done = true;
        self.ready_bytes = self.buffer.len();
    }

    /// Removes and returns up to `limit` processed bytes.
    pub fn take(&mut self, limit: usize) -> BytesMut {
        let taken = self.buffer.split_to(self.ready_bytes.min(limit));
        self.ready_bytes -= taken.len();
        taken
    }

    /// Returns whether the buffer is empty and further input needs no inspection.
    pub fn is_over(&self) -> bool {
        self.is_done && self.buffer.is_empty()
    }

    /// Processes the preface or one complete frame, and returns whether there was one.
    fn process_next(&mut self) -> bool {
        let next = &mut self.buffer[self.ready_bytes..];
        if !self.preface_seen {
            let length = next.len().min(PREFACE.len());
            // Anything else is HTTP/1, which needs no rewriting.
            self.is_done = next[..length] != PREFACE[..length];
            self.preface_seen = length == PREFACE.len() && !self.is_done;
            if self.preface_seen {
                self.ready_bytes += PREFACE.len();
            }
            return self.preface_seen;
        }

        // A frame header starts with the length of the payload in three bytes, and then the type.
        let [high, middle, low, kind, ..] = *next else {
            return false;
        };
        let length = u32::from_be_bytes([0, high, middle, low]) as usize;
        if length > FRAME_BYTES_MAX {
            // Leave an oversized frame to the HTTP/2 library instead of buffering it.
            self.is_done = true;
            return false;
        }

        let Some(frame) = next.get_mut(..FRAME_HEADER_BYTES + length) else {
            return false;
        };

        if kind == HEADERS {
            if rewrite_frame(frame) {
                self.has_rewritten = true;
            }
            self.is_done = !self.has_rewritten;
        }
        self.ready_bytes += FRAME_HEADER_BYTES + length;
        true
    }
}

/// The authority in a header block.
enum Found<'a> {
    /// The bytes of a literal value.
    Literal {
        is_huffman: bool,
        bytes: &'a mut [u8],
    },
    /// The offset of the single byte that encodes an empty authority.
    Empty(usize),
}

/// Rewrites the authority in a HEADERS frame, and returns whether that was necessary.
fn rewrite_frame(frame: &mut [u8]) -> bool {
    let (header, payload) = frame.split_at_mut(FRAME_HEADER_BYTES);

    // The header block follows the pad length and the priority, both of which are optional.
    let is_padded = header[FLAGS] & FLAG_PADDED != 0;
    let mut start = usize::from(is_padded);
    if header[FLAGS] & FLAG_PRIORITY != 0 {
        start += PRIORITY_BYTES;
    }

    let block = payload.get_mut(start..).unwrap_or_default();
    match find_authority(block) {
        Some(Found::Literal { is_huffman, bytes }) => {
            if is_huffman {
                rewrite_huffman(bytes)
            } else {
                rewrite_plain(bytes)
            }
        }
        // The byte that encodes the empty authority must go, but the frame must keep its length.
        // So move that byte to the front, and turn it into a pad length of zero. This is impossible
        // if the frame already has a pad length, but no gRPC client pads its headers.
        Some(Found::Empty(at)) if !is_padded => {
            payload[..=start + at].rotate_right(1);
            payload[0] = 0;
            header[FLAGS] |= FLAG_PADDED;
            true
        }
        // `None` also covers truncated and malformed blocks, which the HTTP/2 library rejects.
        _ => false,
    }
}

/// Finds the authority in a header block, unless it is a reference to an earlier block.
fn find_authority(block: &mut [u8]) -> Option<Found<'_>> {
    let mut at = 0;
    loop {
        let first = *block.get(at)?;
        if first & 0x80 != 0 {
            // An indexed header field.
            let (entry, after) = read_integer(block, at, 7)?;
            if entry == AUTHORITY {
                return Some(Found::Empty(at));
            }
            at = after;
        } else if first & 0xe0 == 0x20 {
            // A dynamic table size update.
            let (_size, after) = read_integer(block, at, 5)?;
            at = after;
        } else {
            // A literal header field. Its name is an index, or a string if that index is 0.
            let prefix_bits = if first & 0x40 != 0 { 6 } else { 4 };
            let (name_index, after) = read_integer(block, at, prefix_bits)?;
            at = after;
            let mut is_authority = name_index == AUTHORITY;
            if name_index == 0 {
                let name = read_string(block, at)?;
                is_authority = block[name.start..name.end] == AUTHORITY_NAME;
                at = name.end;
            }

            let value = read_string(block, at)?;
            if is_authority {
                return Some(Found::Literal {
                    is_huffman: value.is_huffman,
                    bytes: block.get_mut(value.start..value.end)?,
                });
            }
            at = value.end;
        }
    }
}

/// Decodes the HPACK integer at `at`, and returns its value and end offset.
fn read_integer(block: &[u8], at: usize, prefix_bits: u32) -> Option<(usize, usize)> {
    // A value that does not fit in the prefix sets all of its bits, and continues with seven bits
    // in each further byte.
    let prefix_max = (1 << prefix_bits) - 1;
    let mut value = usize::from(*block.get(at)?) & prefix_max;
    let mut at = at + 1;
    if value < prefix_max {
        return Some((value, at));
    }

    // Three continuation bytes already exceed the frame size limit.
    for shift in [0, 7, 14] {
        let byte = usize::from(*block.get(at)?);
        value += (byte & 0x7f) << shift;
        at += 1;
        if byte & 0x80 == 0 {
            return Some((value, at));
        }
    }
    None
}

/// The position of a string's bytes in a header block.
struct StringLiteral {
    is_huffman: bool,
    start: usize,
    end: usize,
}

/// Locates the string literal at `at`. Returns `None` if it does not end within the block.
fn read_string(block: &[u8], at: usize) -> Option<StringLiteral> {
    let is_huffman = block.get(at)? & 0x80 != 0;
    let (length, start) = read_integer(block, at, 7)?;
    let end = start + length;
    (end <= block.len()).then_some(StringLiteral {
        is_huffman,
        start,
        end,
    })
}

/// Overwrites an authority in plain text if it is invalid, and returns whether it was.
fn rewrite_plain(authority: &mut [u8]) -> bool {
    let is_invalid = authority
        .iter()
        .any(|letter| INVALID_CHARS.contains(letter));
    if is_invalid {
        authority.fill(b'x');
    }
    is_invalid
}

/// Overwrites a Huffman-encoded authority if it is invalid, and returns whether it was.
fn rewrite_huffman(authority: &mut [u8]) -> bool {
    let Some(measured) = measure(authority) else {
        return false;
    };
    if !measured.has_invalid_letter {
        return false;
    }
    write_replacement(authority, measured.letters, measured.bits);
    true
}

/// What must be known of a Huffman string in order to replace it.
#[derive(Default)]
struct Measured {
    /// The number of characters.
    letters: usize,
    /// The length of their codes, without the padding of the last byte.
    bits: usize,
    /// Whether one of the characters is among `INVALID_CHARS`.
    has_invalid_letter: bool,
}

/// Measures a Huffman string. Returns `None` if it has a longer code than any URL has.
fn measure(text: &[u8]) -> Option<Measured> {
    let mut measured = Measured::default();
    loop {
        match read_code(text, measured.bits) {
            NextCode::Letter { length, code } => {
                if INVALID_CHAR_CODES.contains(&(length, code)) {
                    measured.has_invalid_letter = true;
                }
                measured.letters += 1;
                measured.bits += length;
            }
            NextCode::EndOfText => return Some(measured),
            NextCode::TooLong => return None,
        }
    }
}

/// What comes next in a Huffman string.
enum NextCode {
    /// A character, whose `code` has `length` bits.
    Letter { length: usize, code: u32 },
    /// No complete code is left. The last byte is padded with ones, which read as the start of a
    /// longer code.
    EndOfText,
    /// A code that is longer than those in `CODES`.
    TooLong,
}

/// Reads the Huffman code that begins at bit `start`, by trying each length in turn.
///
/// The codes of one length are consecutive numbers, which continue where the shorter codes end. For
/// example, the ten codes of five bits are 0 to 9. Five bits with a value of 10 or more are thus
/// the start of a longer code, and the 26 codes of six bits begin at 2 * 10 = 20.
fn read_code(text: &[u8], start: usize) -> NextCode {
    let mut code: u32 = 0;
    let mut length: usize = 0;
    // The lowest code that has `length` bits.
    let mut first_code: u32 = 0;

    for (bits, count) in CODES {
        while length < bits {
            let at = start + length;
            let Some(byte) = text.get(at / 8) else {
                return NextCode::EndOfText;
            };
            code = code << 1 | u32::from(byte >> (7 - at % 8) & 1);
            first_code <<= 1;
            length += 1;
        }

        if code - first_code < count {
            return NextCode::Letter { length, code };
        }
        first_code += count;
    }
    NextCode::TooLong
}

/// Writes a Huffman-encoded host name with exactly this many characters and bits.
///
/// Each character takes at least five bits. The spare bits are spread over the first characters, up
/// to three each, by choosing the code of that length from `REPLACEMENT_CODES`. For example, four
/// characters in 25 bits have five spare bits, and become `Xx00` with 8 + 7 + 5 + 5 bits.
fn write_replacement(text: &mut [u8], letters: usize, bits: usize) {
    let extra_bits_max = REPLACEMENT_CODES.len() - 1;
    let Some(mut spare_bits) = bits.checked_sub(letters * SHORTEST_BITS) else {
        return;
    };
    if spare_bits > letters * extra_bits_max {
        // The string would have been shorter unencoded, so encoders do not produce it.
        return;
    }

    let mut at = 0;
    for _ in 0..letters {
        let extra_bits = spare_bits.min(extra_bits_max);
        spare_bits -= extra_bits;

        // Copy the code bit by bit, from its highest one, since codes are not aligned to bytes.
        let code = REPLACEMENT_CODES[extra_bits];
        for bit in (0..SHORTEST_BITS + extra_bits).rev() {
            let shift = 7 - at % 8;
            let byte = &mut text[at / 8];
            *byte = *byte & !(1 << shift) | (code >> bit & 1) << shift;
            at += 1;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
