//! Parsers for limits given on the command line.

/// Parses a positive number, or `none`, which is returned as 0.
///
/// # Errors
///
/// Fails on any other input, including a literal 0.
pub fn count(text: &str) -> Result<u64, String> {
    match text {
        "none" => Ok(0),
        text => match text.parse() {
            Ok(number @ 1..) => Ok(number),
            _ => Err("expected a number of 1 or more, or none".to_owned()),
        },
    }
}

/// Parses a positive size with an optional unit, or `none`, which is returned as 0.
///
/// # Errors
///
/// Fails on any other input, including a literal 0, and on overflow.
pub fn size(text: &str) -> Result<u64, String> {
    match (text, super::size::parse::<u64>(text)) {
        ("none", _) => Ok(0),
        (_, Ok(bytes @ 1..)) => Ok(bytes),
        _ => Err("expected a number of bytes, such as 4096 or 2GiB, or none".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_numbers_units_and_none() {
        assert_eq!(size("4096"), Ok(4096));
        assert_eq!(size("2GiB"), Ok(2 << 30));
        assert_eq!((size("none"), count("none")), (Ok(0), Ok(0)));
        for text in ["", "0", "0KiB", "-1", "2XB", "noneKiB", "99999999999TiB"] {
            assert!(size(text).is_err(), "{text}");
        }
        assert_eq!(count("7"), Ok(7));
        assert!(count("0").is_err());
        assert!(count("7KiB").is_err());
    }
}
