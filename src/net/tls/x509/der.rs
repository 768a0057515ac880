//! A strict reader of ASN.1 in the Distinguished Encoding Rules (DER).
//!
//! An *element* is a tag byte, a length and that many bytes of content, which may be further
//! elements. For example, `30 03 02 01 05` is a sequence that holds the integer 5.
//!
//! Every method returns `None` for input that is not the one valid encoding of its value.

use time::{Date, Month};

pub(super) const BOOLEAN: u8 = 0x01;
pub(super) const INTEGER: u8 = 0x02;
pub(super) const BIT_STRING: u8 = 0x03;
pub(super) const OCTET_STRING: u8 = 0x04;
pub(super) const OID: u8 = 0x06;
pub(super) const ENUMERATED: u8 = 0x0a;
pub(super) const UTC_TIME: u8 = 0x17;
pub(super) const GENERALIZED_TIME: u8 = 0x18;
pub(super) const SEQUENCE: u8 = 0x30;
pub(super) const SET: u8 = 0x31;

/// Returns the tag of the field `[number]`, if that field holds a plain value.
pub(super) const fn primitive(number: u8) -> u8 {
    0x80 | number
}

/// Returns the tag of the field `[number]`, if that field holds further elements.
pub(super) const fn constructed(number: u8) -> u8 {
    0xa0 | number
}

/// Turns a condition into a result that `?` can return.
pub(super) fn require(condition: bool) -> Option<()> {
    condition.then_some(())
}

/// The elements that have not been read yet.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Der<'a>(pub(super) &'a [u8]);

impl<'a> Der<'a> {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether the next element has this tag.
    pub(super) fn is_at(&self, tag: u8) -> bool {
        self.0.first() == Some(&tag)
    }

    /// Reads an element, and returns its tag and its content.
    pub(super) fn any(&mut self) -> Option<(u8, &'a [u8])> {
        let (&[tag, first], rest) = self.0.split_first_chunk()?;
        // X.509 has no tags of several bytes.
        require(tag & 0x1f != 0x1f)?;

        // A length below 128 is the byte itself. Otherwise the low bits give the number of bytes
        // that hold the length, which must not be more than it needs.
        let (length, rest) = match first {
            0..=0x7f => (usize::from(first), rest),
            0x81..=0x84 => {
                let (digits, rest) = rest.split_at_checked(usize::from(first & 0x7f))?;
                let length = (digits.iter()).fold(0, |sum, digit| sum << 8 | usize::from(*digit));
                require(digits[0] != 0 && length > 0x7f)?;
                (length, rest)
            }
            _ => return None,
        };

        let (content, rest) = rest.split_at_checked(length)?;
        self.0 = rest;
        Some((tag, content))
    }

    /// Reads an element with this tag, and returns its content.
    pub(super) fn read(&mut self, tag: u8) -> Option<Self> {
        require(self.is_at(tag))?;
        self.any().map(|(_, content)| Self(content))
    }

    /// Like [`read`](Self::read), but returns the element with its tag and length.
    pub(super) fn encoded(&mut self, tag: u8) -> Option<&'a [u8]> {
        let before = self.0;
        self.read(tag)?;
        Some(&before[..before.len() - self.0.len()])
    }

    /// Calls `read` if the next element has this tag. Returns `Some(None)` if that element is
    /// absent, and `None` if it is malformed.
    pub(super) fn optional<T>(
        &mut self,
        tag: u8,
        read: impl FnOnce(&mut Self, u8) -> Option<T>,
    ) -> Option<Option<T>> {
        if !self.is_at(tag) {
            return Some(None);
        }
        read(self, tag).map(Some)
    }

    /// Calls `read` until no element is left.
    pub(super) fn all<T>(mut self, mut read: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let mut items = Vec::new();
        while !self.is_empty() {
            items.push(read(&mut self)?);
        }
        Some(items)
    }

    /// Reads a Boolean that is false if it is absent.
    pub(super) fn flag(&mut self) -> Option<bool> {
        match self.optional(BOOLEAN, Self::read)? {
            None | Some(Self([0])) => Some(false),
            Some(Self([0xff])) => Some(true),
            Some(_) => None,
        }
    }

    /// Reads an integer of any size, in big-endian two's complement.
    pub(super) fn integer(&mut self, tag: u8) -> Option<&'a [u8]> {
        match self.read(tag)?.0 {
            // The first byte must not merely repeat the sign of the second.
            [] | [0, 0..=0x7f, ..] | [0xff, 0x80..=0xff, ..] => None,
            digits => Some(digits),
        }
    }

    /// Reads an integer that fits in 64 bits.
    pub(super) fn number(&mut self, tag: u8) -> Option<i64> {
        let digits = self.integer(tag).filter(|digits| digits.len() <= 8)?;
        // Starting from 0 or -1 extends the sign to 64 bits.
        let sign = -i64::from(digits[0] >> 7);
        Some((digits.iter()).fold(sign, |sum, digit| sum << 8 | i64::from(*digit)))
    }

    /// Reads a bit string, and returns the number of unused bits at its end and its bytes.
    pub(super) fn bits(&mut self) -> Option<(u8, &'a [u8])> {
        let (&unused, bytes) = self.read(BIT_STRING)?.0.split_first()?;
        // The unused bits must be zero, and there are at most seven.
        let unused_max = bytes.last().map_or(0, |last| last.trailing_zeros().min(7));
        (u32::from(unused) <= unused_max).then_some((unused, bytes))
    }

    /// Reads an object identifier whose parts may have any size.
    pub(super) fn large_oid(&mut self) -> Option<&'a [u8]> {
        let oid = self.read(OID)?.0;
        let is_complete = oid.last().is_some_and(|last| last & 0x80 == 0);
        // A part that starts with 0x80 has a leading zero, which DER forbids.
        (is_complete && oid_parts(oid).all(|part| part[0] != 0x80)).then_some(oid)
    }

    /// Reads an object identifier whose parts fit in 31 bits, which is Go's limit.
    pub(super) fn oid(&mut self) -> Option<&'a [u8]> {
        // Five bytes hold 35 bits, so the first may use only three of its seven.
        let fits = |part: &[u8]| part.len() < 5 || (part.len() == 5 && part[0] < 0x88);
        self.large_oid().filter(|oid| oid_parts(oid).all(fits))
    }

    /// Reads a time in one of the two forms of RFC 5280, as seconds since 1970. The forms are
    /// `YYMMDDhhmmssZ` and `YYYYMMDDhhmmssZ`.
    pub(super) fn time(&mut self) -> Option<i64> {
        let (tag, digits) = if self.is_at(UTC_TIME) {
            (UTC_TIME, 12)
        } else {
            (GENERALIZED_TIME, 14)
        };
        let text = self.read(tag)?.0.strip_suffix(b"Z")?;
        require(text.len() == digits && text.iter().all(u8::is_ascii_digit))?;

        let pair = |digits: &[u8]| (digits[0] - b'0') * 10 + (digits[1] - b'0');
        let pairs = Vec::from_iter(text.chunks(2).map(pair));
        let (century, &[year, month, day, hour, minute, second]) = pairs.split_last_chunk()?;

        // A year of two digits is between 1950 and 2049.
        let century = *century.first().unwrap_or(if year < 50 { &20 } else { &19 });
        let year = i32::from(century) * 100 + i32::from(year);
        let date = Date::from_calendar_date(year, Month::try_from(month).ok()?, day).ok()?;
        let time = date.with_hms(hour, minute, second).ok()?;
        Some(time.assume_utc().unix_timestamp())
    }

    /// Reads an algorithm identifier, and returns its content: an OID and optional parameters.
    pub(super) fn algorithm(&mut self) -> Option<&'a [u8]> {
        let content = self.read(SEQUENCE)?;
        let mut fields = content;
        fields.oid()?;
        require(fields.is_empty() || fields.any().is_some())?;
        Some(content.0)
    }
}

/// Splits an object identifier into its parts. Each byte holds seven bits of a part, and its
/// highest bit is set if the part continues.
fn oid_parts(oid: &[u8]) -> impl Iterator<Item = &[u8]> {
    oid.split_inclusive(|byte| byte & 0x80 == 0)
}

/// Writes an object identifier that [`Der::oid`] has read as numbers with dots between them.
pub(super) fn oid_text(oid: &[u8]) -> String {
    let number = |part: &[u8]| (part.iter()).fold(0, |sum, byte| sum << 7 | u32::from(byte & 0x7f));
    let mut numbers = oid_parts(oid).map(number);
    // The first part holds two numbers, as 40 times the first plus the second: 42 is `1.2`. The
    // first number is at most 2, and then the second may be 40 or more.
    let both = numbers.next().unwrap_or_default();
    let first = (both / 40).min(2);
    let start = format!("{first}.{}", both - 40 * first);
    numbers.fold(start, |text, number| format!("{text}.{number}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_of_time_are_read() {
        let read =
            |tag, text: &str| Der(&[&[tag, text.len() as u8], text.as_bytes()].concat()).time();
        assert_eq!(read(UTC_TIME, "491231235959Z"), Some(2_524_607_999));
        assert_eq!(read(UTC_TIME, "500101000000Z"), Some(-631_152_000));
        assert_eq!(
            read(GENERALIZED_TIME, "20500101000000Z"),
            Some(2_524_608_000)
        );
        for invalid in [
            "230229000000Z",
            "231301000000Z",
            "230101000060Z",
            "2301010000Z",
        ] {
            assert_eq!(read(UTC_TIME, invalid), None, "{invalid}");
        }
    }

    #[test]
    fn object_identifiers_are_written_with_dots() {
        assert_eq!(oid_text(&[0x2a, 0x86, 0x48, 1]), "1.2.840.1");
        assert_eq!(oid_text(&[0x88, 0x37, 3]), "2.999.3");
    }
}
