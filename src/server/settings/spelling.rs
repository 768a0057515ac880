//! The spellings of numbers and booleans that YAML and Go allow, reduced to one.

use super::declaration::Syntax;

/// Returns the value of a numeric or boolean setting in its standard spelling. Any other text is
/// returned unchanged, so that `name: 1.10` stays `1.10`.
pub(crate) fn standard(syntax: Syntax, text: String) -> String {
    let standard = match syntax {
        Syntax::Switch => boolean(&text).map(|value| value.to_string()),
        Syntax::Number => integer(&text).map(|number| number.to_string()),
        Syntax::Years => integer(text.trim_end_matches('y')).map(|years| years.to_string()),
        _ => None,
    };
    standard.unwrap_or(text)
}

/// Parses a boolean in the syntax of Go or YAML 1.1.
pub(crate) fn boolean(text: &str) -> Option<bool> {
    match text.trim().to_lowercase().as_str() {
        "true" | "t" | "yes" | "y" | "on" | "1" => Some(true),
        "false" | "f" | "no" | "n" | "off" | "0" => Some(false),
        _ => None,
    }
}

/// Parses an integer such as `1_000`, `+5` or `0x10`. Whole floats count too, because Helm writes
/// large integers in the form `8.589934592e+09`.
pub(crate) fn integer(text: &str) -> Option<i128> {
    let digits = text.trim().replace('_', "").to_lowercase();
    for (prefix, radix) in [("0x", 16), ("0o", 8), ("0b", 2)] {
        if let Some(digits) = digits.strip_prefix(prefix) {
            return u64::from_str_radix(digits, radix).ok().map(i128::from);
        }
    }

    digits.parse().ok().or_else(|| {
        let float: f64 = digits.parse().ok()?;
        (float.fract() == 0.0 && float.abs() <= u64::MAX as f64).then_some(float as i128)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::settings::table::*;

    #[test]
    fn only_numeric_and_boolean_settings_are_respelled() {
        for (syntax, text, expected) in [
            (MAX_TXN_OPS.syntax, "1_000", "1000"),
            (MAX_TXN_OPS.syntax, "0x10", "16"),
            (MAX_TXN_OPS.syntax, "1.5", "1.5"),
            (MAX_TXN_OPS.syntax, "inf", "inf"),
            (QUOTA_BACKEND_BYTES.syntax, "8.589934592e+09", "8589934592"),
            (QUOTA_BACKEND_BYTES.syntax, "-1", "-1"),
            (QUOTA_BACKEND_BYTES.syntax, "2GiB", "2GiB"),
            (INSTANCES_REQUESTS.syntax, "1e3", "1000"),
            (SELF_SIGNED_CERT_VALIDITY.syntax, "10y", "10"),
            (AUTO_TLS.syntax, "Yes", "true"),
            (AUTO_TLS.syntax, "maybe", "maybe"),
            (NAME.syntax, "1.0", "1.0"),
            (INITIAL_CLUSTER_TOKEN.syntax, "on", "on"),
        ] {
            assert_eq!(standard(syntax, text.to_owned()), expected, "{text}");
        }
    }
}
