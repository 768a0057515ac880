//! The YAML config file, whose keys are the flag names.

use super::raw::{ALIASES, DEFAULTS};
use crate::error::UsageError;
use crate::output::one_line;
use serde_yaml::{Mapping, Value};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// The maximum config file size: far above any real file, and still cheap to parse.
const CONFIG_FILE_BYTES_MAX: u64 = 1024 * 1024;
/// The client and peer TLS sections of etcd's config file, with the prefix of their flags.
const TLS_SECTIONS: [(&str, &str); 2] = [
    ("client-transport-security", ""),
    ("peer-transport-security", "peer-"),
];
/// The keys of those sections, with the suffix of their flags.
const TLS_KEYS: [(&str, &str); 10] = [
    ("cert-file", "cert-file"),
    ("key-file", "key-file"),
    ("trusted-ca-file", "trusted-ca-file"),
    ("client-cert-auth", "client-cert-auth"),
    ("client-cert-file", "client-cert-file"),
    ("client-key-file", "client-key-file"),
    ("auto-tls", "auto-tls"),
    ("allowed-cn", "cert-allowed-cn"),
    ("allowed-hostname", "cert-allowed-hostname"),
    (
        "skip-client-san-verification",
        "skip-client-san-verification",
    ),
];
/// Settings that etcd's config file gives as a number of nanoseconds.
const DURATION_KEYS: [&str; 6] = [
    "corrupt-check-time",
    "compact-hash-check-time",
    "grpc-keepalive-interval",
    "grpc-keepalive-timeout",
    "warning-unary-request-duration",
    "watch-progress-notify-interval",
];

/// Reads a config file and returns its settings by key.
pub(super) fn read(path: &Path) -> Result<BTreeMap<&'static str, String>, UsageError> {
    let refused = |problem| UsageError::new(format!("{}: {problem}", path.display()));
    parse(&text(path)?).map_err(refused)
}

/// Reads an etcd config file and returns its non-null values, keyed by etcd flag name.
pub(crate) fn read_etcd(path: &Path) -> Result<Vec<(String, String)>, UsageError> {
    let refused = |problem| UsageError::new(format!("{}: {problem}", path.display()));
    let mut given = Vec::new();
    for (key, value) in flatten(&text(path)?).map_err(refused)? {
        let value = match value {
            Value::Null => continue,
            Value::Sequence(values) => {
                let texts = values.iter().map(|value| flag_value(&key, value));
                texts
                    .collect::<Result<Vec<_>, _>>()
                    .map(|texts| texts.join(","))
            }
            // The TLS sections are already flattened, and no other nested setting is supported.
            Value::Mapping(_) => Ok("{...}".to_owned()),
            value => flag_value(&key, &value),
        };
        given.push((key, value.map_err(refused)?));
    }
    Ok(given)
}

fn text(path: &Path) -> Result<String, UsageError> {
    let usage = |problem: String| UsageError::new(format!("{}: {problem}", path.display()));
    let mut text = String::new();
    File::open(path)
        .and_then(|file| {
            file.take(CONFIG_FILE_BYTES_MAX + 1)
                .read_to_string(&mut text)
        })
        .map_err(|error| usage(format!("cannot read the config file: {error}")))?;
    if text.len() as u64 > CONFIG_FILE_BYTES_MAX {
        return Err(usage(format!(
            "the config file is larger than {CONFIG_FILE_BYTES_MAX} bytes: check the path"
        )));
    }
    Ok(text)
}

fn parse(text: &str) -> Result<BTreeMap<&'static str, String>, String> {
    let mut settings = BTreeMap::new();
    for (key, value) in flatten(text)? {
        let key = canonical_key(&key)?;
        if settings.insert(key, flag_value(key, &value)?).is_some() {
            return Err(format!("{key} is given twice"));
        }
    }
    Ok(settings)
}

/// Returns all keys and values, with etcd's TLS sections flattened to flag names.
fn flatten(text: &str) -> Result<Vec<(String, Value)>, String> {
    let top = match serde_yaml::from_str(text) {
        Ok(Value::Null) => Mapping::new(),
        Ok(Value::Mapping(mapping)) => mapping,
        Ok(_) => {
            return Err("not a mapping of settings: expected lines such as 'name: a'".to_owned());
        }
        Err(error) => return Err(format!("not valid YAML: {error}")),
    };
    let mut flat = Vec::new();
    for (key, value) in top {
        let key = key.as_str().unwrap_or_default();
        let Some((section, prefix)) = TLS_SECTIONS.iter().find(|(section, _)| *section == key)
        else {
            flat.push((key.to_owned(), value));
            continue;
        };
        let held = match value {
            Value::Null => continue,
            Value::Mapping(held) => held,
            _ => return Err(format!("{section} must contain indented settings")),
        };
        for (key, value) in held {
            let key = key.as_str().unwrap_or_default();
            let Some((_, end)) = TLS_KEYS.iter().find(|(name, _)| *name == key) else {
                flat.push((format!("{section}.{key}"), value));
                continue;
            };
            // On both ports, these flags have the side as a prefix.
            let prefix = match prefix.is_empty() && *end != key {
                true => "client-",
                false => *prefix,
            };
            flat.push((format!("{prefix}{end}"), value));
        }
    }
    Ok(flat)
}

fn canonical_key(key: &str) -> Result<&'static str, String> {
    let alias = ALIASES.iter().find(|(old, _)| *old == key);
    let key = alias.map_or(key, |(_, name)| name);
    let found = DEFAULTS.iter().find(|(name, _)| *name == key);
    found.map(|(name, _)| *name).ok_or_else(|| {
        format!("unknown setting '{key}': valid keys are the flags in 'kvtool serve --help'")
    })
}

/// Converts a YAML value to a flag value. `key` may be a deprecated name.
fn flag_value(key: &str, value: &Value) -> Result<String, String> {
    let is_duration = DURATION_KEYS.contains(&key.trim_start_matches("experimental-"));
    Ok(match value {
        Value::String(text) => text.clone(),
        Value::Bool(value) => value.to_string(),
        Value::Number(number) => {
            // Helm writes large integers as floats, such as 8.589934592e+09.
            let float = number.as_f64().filter(|_| number.is_f64());
            let text = float.map_or_else(|| number.to_string(), |float| float.to_string());
            match is_duration && text.parse::<u64>().is_ok() {
                true => format!("{text}ns"),
                false => text,
            }
        }
        _ => {
            return Err(format!(
                "{key} must be one value: write a list as a comma-separated string"
            ));
        }
    })
}

/// Formats a string as a single-line YAML scalar, quoted if necessary.
pub(super) fn scalar(text: &str) -> String {
    let number = text.parse::<u64>().is_ok_and(|n| n.to_string() == text);
    if number || text == "true" || text == "false" {
        return text.to_owned();
    }
    if text.contains('\n') {
        return one_line(text);
    }
    // Writing a string cannot fail.
    serde_yaml::to_string(text).map_or_else(|_| text.to_owned(), |yaml| yaml.trim_end().to_owned())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn parses_keys_and_values_like_etcd() {
        let settings = parse(
            "name: a\n\
             max-txn-ops: 5\n\
             auto-compaction-retention: '1'\n\
             experimental-watch-progress-notify-interval: 600000000000\n\
             grpc-keepalive-interval: 1h30m\n\
             grpc-keepalive-timeout: 2e+10\n\
             quota-backend-bytes: 8.589934592e+09\n\
             client-transport-security:\n  cert-file: c\n  client-cert-auth: true\n\
             peer-transport-security:\n  cert-file: p\n\
             heartbeat-interval: 50\n",
        );
        let expected = [
            ("name", "a"),
            ("max-txn-ops", "5"),
            ("auto-compaction-retention", "1"),
            ("watch-progress-notify-interval", "600000000000ns"),
            ("grpc-keepalive-interval", "1h30m"),
            ("grpc-keepalive-timeout", "20000000000ns"),
            ("quota-backend-bytes", "8589934592"),
            ("cert-file", "c"),
            ("client-cert-auth", "true"),
            ("peer-cert-file", "p"),
            ("heartbeat-interval", "50"),
        ];
        let expected = expected.map(|(key, text)| (key, text.to_owned()));
        assert_eq!(settings, Ok(BTreeMap::from(expected)));
        assert_eq!(parse(""), Ok(BTreeMap::new()));
    }

    #[test]
    fn invalid_files_get_specific_errors() {
        for (text, message) in [
            ("data_dir: x", "unknown setting 'data_dir'"),
            ("wal-dir: x", "unknown setting 'wal-dir'"),
            ("1: x", "unknown setting ''"),
            ("- name", "not a mapping of settings"),
            ("name: [", "not valid YAML"),
            ("name: a\nname: b", "not valid YAML"),
            ("name:", "must be one value"),
            ("listen-client-urls: [a, b]", "must be one value"),
            (
                "client-transport-security: x",
                "must contain indented settings",
            ),
            (
                "client-transport-security: {name: x}",
                "unknown setting 'client-transport-security.name'",
            ),
            (
                "cert-file: a\nclient-transport-security: {cert-file: b}",
                "given twice",
            ),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.contains(message), "{text}: {error}");
        }
    }

    #[test]
    fn rejects_oversized_and_missing_files() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("large.yaml");
        std::fs::write(&path, vec![b'#'; CONFIG_FILE_BYTES_MAX as usize + 1]).unwrap();
        assert!(read(&path).unwrap_err().to_string().contains("larger than"));
        let missing = read(&directory.path().join("none")).unwrap_err();
        assert!(missing.to_string().contains("cannot read the config file"));
    }
}
