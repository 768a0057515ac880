//! Splits an encrypted value without the configuration that has its key.

/// How many characters after a colon are enough to count as more of a key's name.
const CONTINUATION_CHARS_MIN: usize = 4;

/// The parts of an encrypted value, which has the form `k8s:enc:PROVIDER:VERSION:NAME:DATA`.
pub(super) struct Ciphertext<'a> {
    pub(super) provider: &'a [u8],
    pub(super) version: &'a [u8],
    pub(super) key_name: &'a [u8],
    pub(super) data: &'a [u8],
}

impl<'a> Ciphertext<'a> {
    /// Splits what follows `k8s:enc:`.
    pub(super) fn split(text: &'a [u8]) -> Option<Self> {
        let mut parts = text.splitn(3, |byte| *byte == b':');
        let provider = parts.next()?;
        let version = parts.next()?;
        let rest = parts.next()?;

        let (key_name, colon_and_data) = rest.split_at(name_length(rest));
        Some(Self {
            provider,
            version,
            key_name,
            data: colon_and_data.get(1..).unwrap_or_default(),
        })
    }
}

/// Returns the length of the key's name in `NAME:DATA`.
///
/// The name may contain colons: k3s and RKE2 use names such as `aescbckey-2027-01-04T12:05:10Z`. The
/// data is random, so it may contain them too. The name therefore goes on to a later colon only if
/// the text up to there is unlike random bytes. About one value in 30,000 passes that test by chance.
fn name_length(text: &[u8]) -> usize {
    let mut length = text.iter().take_while(|byte| **byte != b':').count();
    for (position, byte) in text.iter().enumerate().skip(length + 1) {
        if *byte == b':' {
            let continuation = &text[length + 1..position];
            let is_part_of_time = matches!(
                continuation,
                [b'0'..=b'5', b'0'..=b'9'] | [b'0'..=b'5', b'0'..=b'9', b'Z']
            );
            if is_part_of_time || continuation.len() >= CONTINUATION_CHARS_MIN {
                length = position;
            }
        } else if !byte.is_ascii_alphanumeric() && !b"+-._".contains(byte) {
            break;
        }
    }
    length
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_may_have_colons_and_the_data_may_too() {
        for name in [
            "key1",
            "prod:key1",
            "k-2027-01-04T12:05:10Z",
            "k-12:05:10+02:00",
        ] {
            for data in [&b""[..], b"\xff:", b":", b"a:\x01", b"ab\x80cdef:"] {
                let text = [&b"aesgcm:v1:"[..], name.as_bytes(), b":", data].concat();
                let parts = Ciphertext::split(&text).unwrap();
                assert_eq!(parts.key_name, name.as_bytes());
                assert_eq!(parts.data, data);
            }
        }
    }
}
