//! Reads JSON as common writers produce it: with a byte-order mark, with Latin-1 bytes or control
//! characters in strings, or with `NaN` and `Infinity`.

/// The texts outside strings that JSON does not allow, each with a substitute of the same length.
const SUBSTITUTES: [(&[u8], &[u8]); 4] = [
    (b"\xef\xbb\xbf", b"   "),
    (b"NaN", b"[ ]"),
    (b"Infinity", b"[      ]"),
    (b"-Infinity", b"[       ]"),
];

/// Returns a copy of `value` in which those deviations are replaced by valid JSON. Every other byte
/// keeps its offset.
pub(super) fn normalize(value: &[u8]) -> Vec<u8> {
    let mut text = Vec::with_capacity(value.len());
    for chunk in value.utf8_chunks() {
        text.extend_from_slice(chunk.valid().as_bytes());
        text.resize(text.len() + chunk.invalid().len(), b'?');
    }

    let mut offset = 0;
    let mut is_in_string = false;
    while let Some(&byte) = text.get(offset) {
        match byte {
            b'"' => is_in_string = !is_in_string,
            // Skip the escaped character, which may be a quote.
            b'\\' if is_in_string => offset += 1,
            // The bytes below the space are control characters.
            ..b' ' if is_in_string => text[offset] = b'?',
            _ if is_in_string => {}
            _ => {
                let matching = SUBSTITUTES
                    .iter()
                    .find(|(invalid, _)| text[offset..].starts_with(invalid));
                if let Some((_, substitute)) = matching {
                    text[offset..offset + substitute.len()].copy_from_slice(substitute);
                }
            }
        }
        offset += 1;
    }
    text
}

/// Decodes the bytes between the quotes of a string, as UTF-8 or else as Latin-1.
pub(super) fn decode_string(bytes: &[u8]) -> Option<String> {
    let text = match str::from_utf8(bytes) {
        Ok(text) => text.to_owned(),
        Err(_) => bytes.iter().copied().map(char::from).collect(),
    };
    if !text.contains('\\') {
        return Some(text);
    }
    serde_json::from_str(&format!("\"{text}\"")).ok()
}
