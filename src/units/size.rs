//! Sizes in bytes: `4096`, `2GiB`, `2Gi`, `2GB`, `1.5GiB`.

/// Parses a size. `GiB` and `Gi` are powers of 1024, and `GB` and `G` are powers of 1000, as in
/// Kubernetes. Units are case-insensitive.
///
/// # Errors
///
/// Returns a message for a usage error if the text is malformed or the size does not fit in `T`.
pub(crate) fn parse<T: TryFrom<u64>>(text: &str) -> Result<T, String> {
    // Without a unit, the library would round 1.5 to 2 bytes.
    let is_fraction = text.parse::<f64>().is_ok_and(|number| number.fract() > 0.0);
    let bytes = match parse_size::parse_size(text.trim()) {
        Ok(bytes) if !is_fraction => T::try_from(bytes).ok(),
        Err(parse_size::Error::PosOverflow) => None,
        _ => return Err("not a number of bytes, such as 4096, 64MiB or 1.5GB".to_owned()),
    };
    bytes.ok_or_else(|| "the size is too large".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_binary_and_decimal_units() {
        for (text, bytes) in [
            ("0", 0_u64),
            ("8_589_934_592", 8 << 30),
            ("2GiB", 2 << 30),
            ("2Gi", 2 << 30),
            ("2 gib", 2 << 30),
            ("1.5GiB", 3 << 29),
            ("2GB", 2_000_000_000),
            ("2G", 2_000_000_000),
        ] {
            assert_eq!(parse(text), Ok(bytes), "{text}");
        }
        for text in ["", "GiB", "-1", "1.5", "1,5GiB", "2 gigs", "99999999999TiB"] {
            assert!(parse::<u64>(text).is_err(), "{text}");
        }
        assert!(parse::<u16>("64KiB").is_err());
    }
}
