//! Splits a line into words as etcdctl does. Double quotes allow the escapes of Go, and single
//! quotes none. A quote inside a word is an ordinary character, so `{"a":1}` needs no quotes.

use anyhow::{Context, Result};
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;

const UNCLOSED: &str = "a quote is not closed: for a line break, write \\n in double quotes";

pub(super) fn split(mut line: &str) -> Result<Vec<OsString>> {
    let mut words = Vec::new();
    while !line.is_empty() {
        // Backquotes count only in conditions.
        let quoted = if line.starts_with('`') {
            None
        } else {
            take_quoted(line)?
        };
        let (word, rest) = quoted.unwrap_or_else(|| {
            let end = line.find(|c: char| c.is_ascii_whitespace());
            let (word, rest) = line.split_at(end.unwrap_or(line.len()));
            (word.into(), rest)
        });
        words.push(OsString::from_vec(word));
        line = rest.trim_ascii_start();
    }
    Ok(words)
}

/// Returns the quoted word at the start of `text` and the text behind it, or `None` if `text` does
/// not begin with a quote.
pub(super) fn take_quoted(text: &str) -> Result<Option<(Vec<u8>, &str)>> {
    let Some(quote @ ('"' | '\'' | '`')) = text.chars().next() else {
        return Ok(None);
    };

    let mut word = Vec::new();
    let mut rest = &text[1..];
    loop {
        let end = rest.find(|c: char| c == quote || (c == '\\' && quote == '"'));
        let (plain, special) = rest.split_at(end.context(UNCLOSED)?);
        word.extend_from_slice(plain.as_bytes());
        if special.starts_with(quote) {
            return Ok(Some((word, &special[1..])));
        }

        let unescaped = unescape(&special[1..], &mut word);
        rest =
            unescaped.context("unknown escape: write a backslash as \\\\, or use single quotes")?;
    }
}

/// Appends what the escape at the start of `text` stands for, and returns the text behind it.
fn unescape<'a>(text: &'a str, word: &mut Vec<u8>) -> Option<&'a str> {
    const LETTERS: &str = "abfnrtv\\\"";
    const BYTES: &[u8] = b"\x07\x08\x0c\n\r\t\x0b\\\"";

    let letter = text.chars().next()?;
    if let Some(index) = LETTERS.find(letter) {
        word.push(BYTES[index]);
        return Some(&text[1..]);
    }

    let (digits, radix) = match letter {
        'x' => (1..3, 16),
        'u' => (1..5, 16),
        'U' => (1..9, 16),
        _ => (0..3, 8),
    };
    let end = digits.end;
    let number = text.get(digits).filter(|number| !number.starts_with('+'))?;
    let number = u32::from_str_radix(number, radix).ok()?;
    match letter {
        'u' | 'U' => word.extend(char::from_u32(number)?.to_string().bytes()),
        _ => word.push(u8::try_from(number).ok()?),
    }
    Some(&text[end..])
}
