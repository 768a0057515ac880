//! The opening of a connection, mended for clients that name the server by a URL or a path.
//!
//! etcd clients up to 3.4 make some calls (status, hash, defragment) on a connection of their
//! own, with `http://host:port` as HTTP/2 authority, and those of 3.5.0 all calls with
//! `#initially=[http://host:port]`. On a socket of the file system many clients send its path:
//! `/run/etcd.sock`, or `%2Frun%2Fetcd.sock` where gRPC's C core is below them, as in Python. That
//! is no authority, and the HTTP/2 library resets such a stream before anyone can look at it. Nor is
//! the list `10.0.0.1:2379,10.0.0.2:2379`, which the C core sends when it was given several addresses.
//! Nobody needs the authority either, so it is overwritten with letters that may stand in a name.
//! A header block refers to earlier ones by size and place: the text must keep its length, both as
//! it is sent and as it is read, or everything behind it would be misread.
//! An empty authority, as jetcd sends it with `dns+srv:///`, is left out: no other block refers to it.

use bytes::BytesMut;

/// What an HTTP/2 connection starts with.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const FRAME_HEADER_BYTES: usize = 9;
/// The place of the flags in the header of a frame.
const FLAGS: usize = 4;
/// The largest frame a client may send before it is told of another bound.
const FRAME_BYTES_MAX: usize = 16 * 1024;
const HEADERS: u8 = 1;
const FLAG_PADDED: u8 = 0x8;
const FLAG_PRIORITY: u8 = 0x20;
const PRIORITY_BYTES: usize = 5;
/// The place of `:authority` in the table of well-known headers, where it has no value.
const AUTHORITY: usize = 1;
/// Its name, which gRPC's C core writes out.
const AUTHORITY_NAME: [u8; 10] = *b":authority";

/// What stands in URLs, paths and lists of addresses, and in the name of no host.
const FOREIGN: [u8; 4] = *b"/%#,";
/// The same in the Huffman code of HTTP/2: the number of bits, and the code.
const FOREIGN_CODES: [(usize, u32); 4] = [
    (6, 0b01_1000),
    (6, 0b01_0101),
    (12, 0b1111_1111_1010),
    (8, 0b1111_1010),
];
/// How many letters have codes of so many bits. The codes are numbers that follow each other; longer
/// ones are of nothing that is written in a URL.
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
/// The codes of `0`, `-`, `x` and `X`, which have five to eight bits.
const NAME: [u8; 4] = [0b0_0000, 0b01_0110, 0b111_1001, 0b1111_1100];
const SHORTEST_BITS: usize = 5;

/// The bytes of a connection up to its first request, if that has an authority.
///
/// Else to its end: later requests refer to the first one's, until that is forgotten for newer texts, and
/// then it comes again. An empty one comes with each.
#[derive(Debug, Default)]
pub(super) struct Opening {
    held: BytesMut,
    /// How much of `held` may be passed on.
    ready_bytes: usize,
    preface_seen: bool,
    is_mended: bool,
    over: bool,
}

impl Opening {
    /// Takes what the client sent next.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.held.extend_from_slice(bytes);
        while !self.over && self.pass_one() {}
        if self.over {
            self.ready_bytes = self.held.len();
        }
    }

    /// Whether it is that of HTTP/2, once that can be told.
    pub fn is_http2(&self) -> Option<bool> {
        (self.preface_seen || self.over).then_some(self.preface_seen)
    }

    /// The client sends no more, so nothing is held back.
    pub fn end(&mut self) {
        self.over = true;
        self.ready_bytes = self.held.len();
    }

    /// What may be passed on, at most `limit` bytes of it.
    pub fn take(&mut self, limit: usize) -> BytesMut {
        let taken = self.held.split_to(self.ready_bytes.min(limit));
        self.ready_bytes -= taken.len();
        taken
    }

    /// Everything has been passed on, and what comes now needs no look.
    pub fn is_over(&self) -> bool {
        self.over && self.held.is_empty()
    }

    /// Passes on the preface or one whole frame; whether there was one.
    fn pass_one(&mut self) -> bool {
        let next = &mut self.held[self.ready_bytes..];
        if !self.preface_seen {
            let length = next.len().min(PREFACE.len());
            // Anything else is HTTP/1, whose authority is not of interest.
            self.over = next[..length] != PREFACE[..length];
            self.preface_seen = length == PREFACE.len() && !self.over;
            if self.preface_seen {
                self.ready_bytes += PREFACE.len();
            }
            return self.preface_seen;
        }
        let [a, b, c, kind, ..] = *next else {
            return false;
        };
        let length = u32::from_be_bytes([0, a, b, c]) as usize;
        if length > FRAME_BYTES_MAX {
            self.over = true;
            return false;
        }
        let Some(frame) = next.get_mut(..FRAME_HEADER_BYTES + length) else {
            return false;
        };
        if kind == HEADERS {
            self.is_mended |= mend_frame(frame);
            self.over = !self.is_mended;
        }
        self.ready_bytes += FRAME_HEADER_BYTES + length;
        true
    }
}

/// The authority in a header block.
enum Found<'a> {
    /// Its Huffman flag and its bytes.
    Text(bool, &'a mut [u8]),
    /// The place of the one byte that stands for an empty one.
    Empty(usize),
}

/// Whether there was something to mend.
fn mend_frame(frame: &mut [u8]) -> bool {
    let (header, payload) = frame.split_at_mut(FRAME_HEADER_BYTES);
    let is_padded = header[FLAGS] & FLAG_PADDED != 0;
    let mut start = usize::from(is_padded);
    if header[FLAGS] & FLAG_PRIORITY != 0 {
        start += PRIORITY_BYTES;
    }
    let block = payload.get_mut(start..).unwrap_or_default();
    match find_authority(block) {
        Some(Found::Text(huffman, authority)) => mend(huffman, authority),
        // Its byte becomes the length of a padding of nothing, which stands first, so that the frame keeps its
        // length. No gRPC client pads its headers.
        Some(Found::Empty(at)) if !is_padded => {
            payload[..=start + at].rotate_right(1);
            payload[0] = 0;
            header[FLAGS] |= FLAG_PADDED;
            true
        }
        // `None` is also a block cut short or malformed, which is for others to refuse.
        _ => false,
    }
}

/// The authority, unless it stands in an earlier header block.
fn find_authority(block: &mut [u8]) -> Option<Found<'_>> {
    let mut at = 0;
    loop {
        let first = *block.get(at)?;
        if first & 0x80 != 0 {
            // An entry of a table, name and value.
            let (entry, after) = integer(block, at, 7)?;
            if entry == AUTHORITY {
                return Some(Found::Empty(at));
            }
            at = after;
        } else if first & 0xe0 == 0x20 {
            // A new size of the table.
            at = integer(block, at, 5)?.1;
        } else {
            let prefix_bits = if first & 0x40 != 0 { 6 } else { 4 };
            let (name, after) = integer(block, at, prefix_bits)?;
            at = after;
            let mut is_authority = name == AUTHORITY;
            if name == 0 {
                let (_, start, end) = text(block, at)?;
                is_authority = block[start..end] == AUTHORITY_NAME;
                at = end;
            }
            let (huffman, start, end) = text(block, at)?;
            if is_authority {
                return Some(Found::Text(huffman, block.get_mut(start..end)?));
            }
            at = end;
        }
    }
}

/// An integer whose first bits stand at the end of the byte at `at`, and where it ends.
fn integer(block: &[u8], at: usize, prefix_bits: u32) -> Option<(usize, usize)> {
    let full = (1 << prefix_bits) - 1;
    let mut value = usize::from(*block.get(at)?) & full;
    let mut at = at + 1;
    if value < full {
        return Some((value, at));
    }
    // Three further bytes say more than fits into a frame.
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

/// Huffman flag, start and end of the text at `at`.
fn text(block: &[u8], at: usize) -> Option<(bool, usize, usize)> {
    let huffman = block.get(at)? & 0x80 != 0;
    let (length, start) = integer(block, at, 7)?;
    let end = start + length;
    (end <= block.len()).then_some((huffman, start, end))
}

/// Overwrites what is no authority; whether it was none.
fn mend(huffman: bool, authority: &mut [u8]) -> bool {
    if !huffman {
        let is_foreign = authority.iter().any(|letter| FOREIGN.contains(letter));
        if is_foreign {
            authority.fill(b'x');
        }
        return is_foreign;
    }
    let Some((letters, bits, true)) = measure(authority) else {
        return false;
    };
    write_name(authority, letters, bits);
    true
}

/// How many letters a Huffman text has, how many bits they take, and whether any is foreign to the name of a
/// host. What is left of the last byte is filled with ones, which are the beginning of a longer code.
fn measure(text: &[u8]) -> Option<(usize, usize, bool)> {
    let (mut letters, mut end, mut is_foreign) = (0, 0, false);
    loop {
        let (mut code, mut first, mut length) = (0, 0, 0);
        let is_letter = |(bits, count): (usize, u32)| {
            while length < bits {
                let at = end + length;
                let byte = text.get(at / 8)?;
                code = code << 1 | u32::from(byte >> (7 - at % 8) & 1);
                first <<= 1;
                length += 1;
            }
            let is_letter = code - first < count;
            first += count;
            Some(is_letter)
        };
        let found = CODES
            .into_iter()
            .map(is_letter)
            .find(|found| *found != Some(false));
        match found? {
            Some(_) => {
                is_foreign |= FOREIGN_CODES.contains(&(length, code));
                (letters, end) = (letters + 1, end + length);
            }
            None => return Some((letters, end, is_foreign)),
        }
    }
}

/// Writes a name of so many letters that takes so many bits.
fn write_name(text: &mut [u8], letters: usize, bits: usize) {
    let Some(mut more) = bits.checked_sub(letters * SHORTEST_BITS) else {
        return;
    };
    if more > letters * (NAME.len() - 1) {
        // It would have been shorter as it is.
        return;
    }
    let mut at = 0;
    for _ in 0..letters {
        let longer = more.min(NAME.len() - 1);
        more -= longer;
        for bit in (0..SHORTEST_BITS + longer).rev() {
            let place = 7 - at % 8;
            let byte = &mut text[at / 8];
            *byte = *byte & !(1 << place) | (NAME[longer] >> bit & 1) << place;
            at += 1;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
