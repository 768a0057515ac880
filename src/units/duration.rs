//! Durations in the syntax of etcd's flags: `300ms`, `5s`, `1m30s`, `1.5h`, and as people write
//! them: `2 weeks`, `1h 30min`.

use std::time::Duration;

/// Parses a duration such as `1m30s` or `2 weeks`. `0` needs no unit.
///
/// # Errors
///
/// Returns a message for a usage error if the text is malformed or the duration overflows.
pub fn parse(text: &str) -> Result<Duration, String> {
    // humantime takes `5M` for months, which is more likely a mistake for minutes.
    let is_ambiguous = text
        .split(|c: char| !c.is_alphabetic())
        .any(|unit| unit == "M");
    match (parse_compact(text), humantime::parse_duration(text)) {
        (Err(_), Ok(spelled_out)) if !is_ambiguous => Ok(spelled_out),
        (compact, _) => compact,
    }
}

/// Like [`parse`], but rejects zero.
pub(crate) fn parse_positive(text: &str) -> Result<Duration, String> {
    match parse(text)? {
        Duration::ZERO => Err("the duration must be greater than 0".to_owned()),
        length => Ok(length),
    }
}

/// Parses only the syntax of etcd's flags, with `d` for days.
pub(crate) fn parse_compact(text: &str) -> Result<Duration, String> {
    if text == "0" {
        return Ok(Duration::ZERO);
    }
    if text.is_empty() {
        return Err(expected("an empty string"));
    }

    let mut unparsed = text;
    let mut seconds = 0.0;
    while !unparsed.is_empty() {
        let number_len = prefix_len(unparsed, |c| c.is_ascii_digit() || c == '.');
        let (number, tail) = unparsed.split_at(number_len);
        let unit_len = prefix_len(tail, |c| !c.is_ascii_digit() && c != '.');
        let (unit, tail) = tail.split_at(unit_len);
        let number: f64 = number.parse().map_err(|_| expected(text))?;
        seconds += number * seconds_per(unit).ok_or_else(|| expected(text))?;
        unparsed = tail;
    }
    Duration::try_from_secs_f64(seconds).map_err(|_| format!("the duration {text} is too long"))
}

/// Parses a duration for a flag whose plain numbers are in `unit`, such as `ms`.
pub(crate) fn parse_with_default_unit(text: &str, unit: &str) -> Result<Duration, String> {
    match text.parse::<u64>() {
        Ok(number) => parse(&format!("{number}{unit}")),
        Err(_) => parse(text),
    }
}

/// Returns the length in bytes of the longest prefix whose characters all match.
fn prefix_len(text: &str, matches: impl Fn(char) -> bool) -> usize {
    text.find(|c| !matches(c)).unwrap_or(text.len())
}

fn seconds_per(unit: &str) -> Option<f64> {
    Some(match unit {
        "ns" => 1e-9,
        "us" | "\u{b5}s" | "\u{3bc}s" => 1e-6,
        "ms" => 1e-3,
        "s" => 1.0,
        "m" => 60.0,
        "h" => 3600.0,
        "d" => 86_400.0,
        _ => return None,
    })
}

fn expected(text: &str) -> String {
    format!(
        "{text} is not a duration: expected a number and a unit, such as 300ms, 5s, 1m30s or \
         2h"
    )
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn parses_etcd_durations() {
        for (text, millis) in [
            ("0", 0),
            ("0s", 0),
            ("300ms", 300),
            ("5s", 5_000),
            ("1m30s", 90_000),
            ("1.5h", 5_400_000),
            ("2h3m4.5s", 7_384_500),
            ("1d", 86_400_000),
            ("2 weeks", 1_209_600_000),
            ("1h 30min", 5_400_000),
        ] {
            assert_eq!(parse(text), Ok(Duration::from_millis(millis)), "{text}");
        }
    }

    #[test]
    fn rejects_invalid_durations() {
        for text in ["", "5", "s", "5x", "-1s", "1..2s", "5s3", "5M", "1e400h"] {
            let error = parse(text).unwrap_err();
            assert!(error.contains("duration"), "{text}: {error}");
        }
        assert!(
            parse("99999999999999999999h")
                .unwrap_err()
                .contains("too long")
        );
    }
}
