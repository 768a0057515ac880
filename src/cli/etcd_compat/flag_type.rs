//! Validates flag values as etcd does, with the error messages of Go's `flag` package.

use crate::server::settings::spelling;
use crate::units::duration;
use std::num::IntErrorKind;
use std::ops::RangeInclusive;

const UNSIGNED: RangeInclusive<i128> = 0..=u64::MAX as i128;
const SIGNED: RangeInclusive<i128> = i64::MIN as i128..=i64::MAX as i128;

// The messages of Go's `flag` package.
const PARSE: &str = "parse error";
const RANGE: &str = "value out of range";

/// The type of a flag's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Any string.
    Text,
    /// Any string, or no value. etcd ignores it.
    Ignored,
    /// A boolean. A flag without a value is true.
    Switch,
    /// An unsigned integer.
    Unsigned,
    /// A signed integer.
    Signed,
    /// A duration.
    Duration,
    /// One of these strings.
    OneOf(&'static [&'static str]),
    /// A comma-separated list of these strings.
    SomeOf(&'static [&'static str]),
}

impl Kind {
    /// Returns whether the flag takes a value only after `=`, never from the next argument.
    pub(super) fn stands_alone(self) -> bool {
        matches!(self, Self::Switch | Self::Ignored)
    }

    /// Validates a value from a flag or an environment variable.
    pub(crate) fn check(self, text: &str) -> Result<(), String> {
        let parsed = |is_good: bool| {
            if is_good {
                Ok(())
            } else {
                Err(PARSE.to_owned())
            }
        };
        match self {
            Self::Text | Self::Ignored => Ok(()),
            Self::Switch => parsed(parse_bool(text).is_some()),
            Self::Unsigned => Ok(check_integer(text, UNSIGNED)?),
            Self::Signed => Ok(check_integer(text, SIGNED)?),
            Self::Duration => parsed(is_duration(text)),
            Self::OneOf(words) if words.contains(&text) => Ok(()),
            Self::OneOf(_) => Err("invalid value".to_owned()),
            Self::SomeOf(words) => match text.split(',').find(|word| !words.contains(word)) {
                Some(wrong) => Err(format!("invalid value \"{wrong}\"")),
                None => Ok(()),
            },
        }
    }

    /// Rewrites a number or a boolean from a config file in the syntax of a flag. A duration that
    /// is a plain number counts nanoseconds, so `5000` becomes `5000ns`.
    pub(super) fn respell(self, text: String) -> String {
        let respelled = match self {
            Self::Switch => spelling::boolean(&text).map(|value| value.to_string()),
            Self::Unsigned | Self::Signed => {
                spelling::integer(&text).map(|number| number.to_string())
            }
            Self::Duration => spelling::integer(&text).map(|number| format!("{number}ns")),
            _ => None,
        };
        respelled.unwrap_or(text)
    }

    /// Validates a value from a config file after [`Kind::respell`]. There, a value may be empty
    /// and etcd does not check choices.
    pub(super) fn check_in_file(self, text: &str) -> Result<(), String> {
        match self {
            Self::OneOf(_) | Self::SomeOf(_) => Ok(()),
            _ if text.is_empty() => Ok(()),
            kind => kind.check(text),
        }
    }
}

/// Parses a boolean as Go does.
pub(super) fn parse_bool(text: &str) -> Option<bool> {
    match text {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

/// Validates an integer in Go syntax, which includes `0x10`, `0b11`, `0o17`, `017` and single
/// underscores between digits.
fn check_integer(text: &str, range: RangeInclusive<i128>) -> Result<(), &'static str> {
    // Go accepts a sign, even `+`, only for a signed type.
    let has_sign = range.contains(&-1) && text.starts_with(['+', '-']);
    let digits = if has_sign { &text[1..] } else { text };
    let lowercase = digits.to_lowercase();
    let (radix, digits) = match lowercase.strip_prefix('0') {
        Some(rest) if !rest.is_empty() => match rest.split_at_checked(1) {
            Some(("x", digits)) => (16, digits),
            Some(("b", digits)) => (2, digits),
            Some(("o", digits)) => (8, digits),
            _ => (8, rest),
        },
        _ => (10, lowercase.as_str()),
    };

    // Reject the forms that Rust would accept and Go does not.
    let has_misplaced_sign = digits.starts_with(['+', '-']);
    let has_valid_underscores =
        !digits.ends_with('_') && !digits.contains("__") && !lowercase.starts_with('_');
    if has_misplaced_sign || !has_valid_underscores {
        return Err(PARSE);
    }

    let sign = if text.starts_with('-') { -1 } else { 1 };
    match i128::from_str_radix(&digits.replace('_', ""), radix) {
        Ok(number) if range.contains(&(sign * number)) => Ok(()),
        Ok(_) => Err(RANGE),
        Err(error) if *error.kind() == IntErrorKind::PosOverflow => Err(RANGE),
        Err(_) => Err(PARSE),
    }
}

/// Returns whether Go accepts the duration: it may be signed, has no days, and is at most 292
/// years.
fn is_duration(text: &str) -> bool {
    let span = duration::parse_compact(text.strip_prefix(['+', '-']).unwrap_or(text));
    let fits = span.is_ok_and(|span| i64::try_from(span.as_nanos()).is_ok());
    fits && !text.contains('d')
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected results were recorded from etcd 3.7.1.
    #[test]
    fn validates_values_like_etcd() {
        let levels = Kind::SomeOf(&["write-only", "gone"]);
        for (kind, taken, refused) in [
            (Kind::Text, &["", "a b"][..], &[][..]),
            (Kind::Ignored, &["", "x"], &[]),
            (Kind::Switch, &["T", "0"], &[("", PARSE), ("yes", PARSE)]),
            (
                Kind::Unsigned,
                &["0", "7", "0x10", "0b11", "010", "0o17", "0_7", "1_000"],
                &[
                    ("", PARSE),
                    ("abc", PARSE),
                    ("1.5", PARSE),
                    ("-1", PARSE),
                    ("+1", PARSE),
                    ("0x", PARSE),
                    ("0x-1", PARSE),
                    ("09", PARSE),
                    ("1__0", PARSE),
                    ("_1", PARSE),
                    ("18446744073709551616", RANGE),
                ],
            ),
            (
                Kind::Signed,
                &["+1", "-1", "-0x1", "-9223372036854775808"],
                &[
                    ("--1", PARSE),
                    ("1.5", PARSE),
                    ("9223372036854775808", RANGE),
                ],
            ),
            (
                Kind::Duration,
                &["0", "5s", "+5s", "-5s", ".5s", "5.s", "1h30m"],
                &[
                    ("", PARSE),
                    ("5", PARSE),
                    ("1d", PARSE),
                    ("99999999999h", PARSE),
                ],
            ),
            (
                Kind::OneOf(&["exit"]),
                &["exit"],
                &[("x", "invalid value"), ("", "invalid value")],
            ),
            (
                levels,
                &["gone", "gone,write-only"],
                &[
                    ("", "invalid value \"\""),
                    ("gone,x", "invalid value \"x\""),
                ],
            ),
        ] {
            for text in taken {
                assert_eq!(kind.check(text), Ok(()), "{kind:?} {text}");
            }
            for (text, why) in refused {
                assert_eq!(kind.check(text), Err((*why).to_owned()), "{kind:?} {text}");
            }
        }
    }

    #[test]
    fn config_file_accepts_nanoseconds_and_any_choice() {
        for (kind, text, is_taken) in [
            (Kind::Duration, "5000", true),
            (Kind::Duration, "5s", true),
            (Kind::Duration, "x", false),
            (Kind::OneOf(&["exit"]), "x", true),
            (Kind::Switch, "yes", true),
            (Kind::Switch, "x", false),
            (Kind::Unsigned, "abc", false),
            (Kind::Unsigned, "1e+06", true),
            (Kind::Unsigned, "", true),
        ] {
            assert_eq!(
                kind.check_in_file(&kind.respell(text.to_owned())).is_ok(),
                is_taken,
                "{kind:?} {text}"
            );
        }
    }
}
