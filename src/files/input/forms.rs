//! Recognizes the forms of a backup that kvtool cannot read, so that none is called corrupt.

use super::compression;
use encoding_rs::Encoding;
use std::io::{self, ErrorKind};

/// The start of a zip archive.
pub(crate) const ZIP: &[u8] = b"PK\x03\x04";

/// The position and the bytes of a signature, and what the file is then.
const SIGNATURES: [(usize, &[u8], &str); 18] = [
    (
        0,
        b"\xfd7zXZ\0",
        "compressed with xz: pipe it through `xz -dc`",
    ),
    (
        0,
        b"\x5d\0\0",
        "compressed with lzma: pipe it through `xz -dc`",
    ),
    (
        0,
        b"BZh",
        "compressed with bzip2: pipe it through `bzip2 -dc`",
    ),
    (
        0,
        b"\x04\x22\x4d\x18",
        "compressed with lz4: pipe it through `lz4 -dc`",
    ),
    (
        0,
        b"\x89LZO",
        "compressed with lzop: pipe it through `lzop -dc`",
    ),
    (
        0,
        b"\xff\x06\0\0sNaPpY",
        "compressed with Snappy: decompress it first",
    ),
    (0, b"7z\xbc\xaf\x27\x1c", "a 7z archive: extract it first"),
    (0, b"Rar!\x1a\x07", "a RAR archive: extract it first"),
    (0, ZIP, "a zip archive: extract it first"),
    (257, b"ustar", "a tar archive: extract it first"),
    (
        0,
        b"age-encryption.org/",
        "encrypted with age: decrypt it first",
    ),
    (
        0,
        b"-----BEGIN AGE ",
        "encrypted with age: decrypt it first",
    ),
    (0, b"-----BEGIN PGP ", OPENPGP),
    (
        0,
        b"Salted__",
        "encrypted with `openssl enc`: decrypt it first",
    ),
    (
        0,
        b"SQLite format 3\0",
        "an SQLite database: if it is kine's, run kine and use --endpoints",
    ),
    (
        0,
        b"version https://git-lfs",
        "a Git LFS pointer: run `git lfs pull`",
    ),
    (0, b"\xff\xfe\0\0{", "text in UTF-32: save it as UTF-8"),
    (0, b"\0\0\xfe\xff", "text in UTF-32: save it as UTF-8"),
];
const OPENPGP: &str = "encrypted with OpenPGP: pipe it through `gpg --decrypt`";

/// Returns the error for an input that may be intact. `what` completes the sentence "it is".
pub(crate) fn unsupported(what: &str) -> io::Error {
    io::Error::new(ErrorKind::Unsupported, format!("it is {what}"))
}

/// Fails if the first bytes are those of an archive, of an encrypted file or of another database.
pub(crate) fn reject_foreign(head: &[u8]) -> io::Result<()> {
    let has_signature = |offset: usize, signature| {
        head.get(offset..)
            .is_some_and(|rest| rest.starts_with(signature))
    };
    let mut signatures = SIGNATURES.iter();
    if let Some((_, _, what)) =
        signatures.find(|(offset, signature, _)| has_signature(*offset, *signature))
    {
        return Err(unsupported(what));
    }

    // An input has already been decompressed once.
    if compression::Format::of(head).is_some() {
        return Err(unsupported("compressed twice: decompress it first"));
    }

    match head {
        [b'\n'..0x7f, 0, b'\n'..0x7f, 0, b'\n'..0x7f, 0, ..]
        | [0, b'\n'..0x7f, 0, b'\n'..0x7f, 0, b'\n'..0x7f, ..] => Err(unsupported(
            "text in UTF-16 without a byte-order mark: save it as UTF-8",
        )),
        // Binary OpenPGP has no signature. It starts with a packet that holds a session key, and
        // these are the tag, the length and the version of such a packet.
        [0x84 | 0x8c | 0xc1 | 0xc3, _, 3..=6, ..] | [0x85 | 0xc1, _, _, 3 | 6, ..] => {
            Err(unsupported(OPENPGP))
        }
        _ => Ok(()),
    }
}

/// Returns whether the first bytes are text in UTF-8, or begin with a byte-order mark.
pub(crate) fn is_text(head: &[u8]) -> bool {
    if Encoding::for_bom(head).is_some() {
        return true;
    }

    // DEL counts too, because it is the one control character of ASCII that JSON does not escape.
    let is_printable = |byte: &u8| *byte >= b' ' || byte.is_ascii_whitespace();
    // `head` may end in the middle of a character. The UTF-8 error then has no length, and does not
    // count.
    let error = std::str::from_utf8(head).err();
    head.iter().all(is_printable) && error.is_none_or(|error| error.error_len().is_none())
}
