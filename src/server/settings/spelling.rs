//! The spellings of numbers and booleans that YAML and Go allow, reduced to one.

use super::defaults::DEFAULTS;

/// Returns the value of a numeric or boolean setting in its standard spelling. Any other text is
/// returned unchanged, so that `name: 1.10` stays `1.10`.
pub(crate) fn standard(key: &str, text: String) -> String {
    let default = DEFAULTS.iter().find(|(known, _)| *known == key);
    // The default shows the type of a setting.
    let standard = match default.map_or("", |(_, default)| default) {
        "true" | "false" => boolean(&text).map(|value| value.to_string()),
        default if default == "none" || default.parse::<u64>().is_ok() => {
            let number = match key {
                "self-signed-cert-validity" => text.trim_end_matches('y'),
                _ => &text,
            };
            integer(number).map(|number| number.to_string())
        }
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

    #[test]
    fn only_numeric_and_boolean_settings_are_respelled() {
        for (key, text, expected) in [
            ("max-txn-ops", "1_000", "1000"),
            ("max-txn-ops", "0x10", "16"),
            ("max-txn-ops", "1.5", "1.5"),
            ("max-txn-ops", "inf", "inf"),
            ("quota-backend-bytes", "8.589934592e+09", "8589934592"),
            ("quota-backend-bytes", "-1", "-1"),
            ("quota-backend-bytes", "2GiB", "2GiB"),
            ("instances-requests", "1e3", "1000"),
            ("self-signed-cert-validity", "10y", "10"),
            ("auto-tls", "Yes", "true"),
            ("auto-tls", "maybe", "maybe"),
            ("name", "1.0", "1.0"),
            ("initial-cluster-token", "on", "on"),
        ] {
            assert_eq!(standard(key, text.to_owned()), expected, "{key}");
        }
    }
}
