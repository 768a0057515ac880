//! The YAML config file, whose keys are the flag names.

use super::declaration::{Declaration, InEtcd, Syntax};
use super::spelling;
use super::table::{self, GRPC_KEEPALIVE_INTERVAL, GRPC_KEEPALIVE_TIMEOUT};
use crate::error::UsageError;
use crate::files::yaml::{self, Document, Node};
use crate::output::one_line;
use std::collections::BTreeMap;
use std::path::Path;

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

/// A duration of fewer nanoseconds was most likely meant as seconds or milliseconds.
const NANOSECONDS_MIN: i128 = 1_000_000;
/// The YAML key that includes the entries of another mapping.
const MERGE_KEY: &str = "<<";

/// What [`read_etcd`] returns for a nested or tagged value, which no setting accepts.
pub(crate) const UNSUPPORTED: &str = "{...}";

/// The contents of a config file.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct ConfigFile<S> {
    /// The settings that have a value.
    pub(crate) settings: S,
    /// Likely mistakes that do not stop the startup. Each message names the file.
    pub(crate) warnings: Vec<String>,
}

/// Reads a config file and returns its settings by key. It tolerates none of the likely mistakes.
pub(super) fn read(path: &Path) -> Result<BTreeMap<&'static str, String>, UsageError> {
    let file = read_with(path, |warnings| {
        let document = Document::read(path).map_err(describe)?;
        let mut settings = BTreeMap::new();
        for (key, value) in flatten(document.root, warnings)? {
            let setting = setting_of(&key)?;
            let key = setting.name;
            let is_list = matches!(setting.syntax, Syntax::List | Syntax::Urls);
            if matches!(&value, Node::List(items) if items.len() > 1) && !is_list {
                return Err(format!("{key} must be one value, not a list"));
            }

            let text = flag_value(key, value)?;
            if let Some(problem) = missing_unit(key, &text) {
                return Err(problem);
            }
            // As in etcd, an empty value means the default.
            if !text.is_empty() && settings.insert(key, with_unit(key, text)).is_some() {
                return Err(format!("{key} is given twice"));
            }
        }
        Ok(settings)
    })?;

    match file.warnings.into_iter().next() {
        Some(mistake) => Err(UsageError::new(mistake)),
        None => Ok(file.settings),
    }
}

/// Reads an etcd config file and returns its non-null values, keyed by etcd flag name.
pub(crate) fn read_etcd(path: &Path) -> Result<ConfigFile<Vec<(String, String)>>, UsageError> {
    read_with(path, |warnings| {
        let (document, has_more) = Document::read_first(path).map_err(describe)?;
        if has_more {
            warnings.push("only the first YAML document is read: remove the '---' after it".into());
        }

        let mut settings = Vec::new();
        for (key, value) in flatten(document.root, warnings)? {
            let text = match value {
                Node::Null => continue,
                // As in etcd, an unknown key may have any value.
                value => flag_value(&key, value).unwrap_or_else(|_| UNSUPPORTED.to_owned()),
            };
            let is_keepalive =
                key == GRPC_KEEPALIVE_INTERVAL.name || key == GRPC_KEEPALIVE_TIMEOUT.name;
            match missing_unit(&key, &text) {
                // With such a value, the server would close healthy connections.
                Some(problem) if is_keepalive => {
                    warnings.push(format!("{problem}; using the default"));
                }
                problem => {
                    warnings.extend(problem);
                    let text = with_unit(&key, text);
                    settings.push((key, text));
                }
            }
        }
        Ok(settings)
    })
}

/// Runs `read`, and adds the path to its error and its warnings.
fn read_with<S>(
    path: &Path,
    read: impl FnOnce(&mut Vec<String>) -> Result<S, String>,
) -> Result<ConfigFile<S>, UsageError> {
    let with_path = |message: String| format!("{}: {message}", path.display());
    let mut warnings = Vec::new();
    let settings = read(&mut warnings).map_err(|problem| UsageError::new(with_path(problem)))?;
    let warnings = warnings.into_iter().map(with_path).collect();
    Ok(ConfigFile { settings, warnings })
}

fn describe(error: yaml::Error) -> String {
    match error {
        yaml::Error::Read(error) => format!("cannot read the config file: {error}"),
        error => error.to_string(),
    }
}

/// Returns all keys and values, with etcd's TLS sections flattened to flag names.
fn flatten(root: Node, warnings: &mut Vec<String>) -> Result<Vec<(String, Node)>, String> {
    let top = entries(root, warnings)
        .ok_or("not a mapping of settings: expected lines such as 'name: a'")?;

    let mut flat = Vec::new();
    for (key, value) in top {
        let Some((section, prefix)) = TLS_SECTIONS.iter().find(|(section, _)| *section == key)
        else {
            flat.push((key, value));
            continue;
        };

        let section_entries = entries(value, warnings)
            .ok_or_else(|| format!("{section} must contain indented settings"))?;
        for (key, value) in section_entries {
            let Some((_, suffix)) = TLS_KEYS.iter().find(|(name, _)| *name == key) else {
                flat.push((format!("{section}.{key}"), value));
                continue;
            };
            // Most flags of the client section have no prefix, such as `cert-file`. Those that
            // restrict the other end do, such as `client-cert-allowed-cn`.
            let needs_client_prefix = *suffix != key || key == "skip-client-san-verification";
            let prefix = if prefix.is_empty() && needs_client_prefix {
                "client-"
            } else {
                *prefix
            };
            flat.push((format!("{prefix}{suffix}"), value));
        }
    }
    Ok(flat)
}

/// Returns the entries of a mapping with its merge keys resolved, or `None` for another kind of
/// value. As in etcd, the last value of a repeated key applies.
fn entries(node: Node, warnings: &mut Vec<String>) -> Option<Vec<(String, Node)>> {
    let written = match node {
        Node::Null => Vec::new(),
        Node::Map(written) => written,
        _ => return None,
    };

    let mut resolved: Vec<(String, Node)> = Vec::new();
    let mut merged = Vec::new();
    for (key, value) in written {
        if key == MERGE_KEY {
            match value {
                Node::List(sources) => merged.extend(sources),
                source => merged.push(source),
            }
        } else if let Some((_, earlier)) = resolved.iter_mut().find(|(known, _)| *known == key) {
            warnings.push(format!("{key} is repeated: remove all but one"));
            *earlier = value;
        } else {
            resolved.push((key, value));
        }
    }

    // A merged entry applies only if the mapping does not have that key yet.
    for source in merged {
        for (key, value) in entries(source, warnings)? {
            if !resolved.iter().any(|(known, _)| *known == key) {
                resolved.push((key, value));
            }
        }
    }
    Some(resolved)
}

fn setting_of(key: &str) -> Result<&'static Declaration, String> {
    let mut settings = table::ALL.iter().copied();
    let found = settings.find(|setting| setting.name == key || setting.alias == Some(key));
    found.ok_or_else(|| {
        format!("unknown setting '{key}': valid keys are the flags in 'kvtool help serve'")
    })
}

/// Converts a YAML value to a flag value. A list becomes a comma-separated string.
fn flag_value(key: &str, value: Node) -> Result<String, String> {
    let items = match value {
        Node::List(items) => items,
        value => vec![value],
    };
    let mut texts = Vec::new();
    for item in items {
        match item {
            Node::Null => {}
            Node::Text(text) => texts.push(text),
            Node::Tagged => return Err(format!("{key} has a YAML tag: write a plain value")),
            Node::List(_) | Node::Map(_) => {
                return Err(format!("{key} must be one value or a list of values"));
            }
        }
    }
    Ok(texts.join(","))
}

/// Returns the nanoseconds of a duration of etcd that is written as a plain number.
/// `key` may be a deprecated name.
fn nanoseconds(key: &str, text: &str) -> Option<i128> {
    let setting = table::find(key.trim_start_matches("experimental-"))?;
    if setting.syntax != Syntax::Duration || setting.in_etcd != InEtcd::Flag {
        return None;
    }
    spelling::integer(text)
}

/// Appends `ns` to a duration that is a plain number, and returns any other text unchanged.
fn with_unit(key: &str, text: String) -> String {
    nanoseconds(key, &text).map_or(text, |number| format!("{number}ns"))
}

/// Describes a plain number that is too small to be meant as nanoseconds.
fn missing_unit(key: &str, text: &str) -> Option<String> {
    let number = nanoseconds(key, text).filter(|number| (1..NANOSECONDS_MIN).contains(number))?;
    Some(format!(
        "{key}: {text} means {number} nanoseconds: add a unit, such as {number}s or {number}ms"
    ))
}

/// Formats a string as a single-line YAML scalar, quoted if necessary.
pub(super) fn scalar(text: &str) -> String {
    let is_number = text.parse::<u64>().is_ok_and(|n| n.to_string() == text);
    if is_number || text == "true" || text == "false" {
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

    fn parse(text: &str) -> Result<BTreeMap<&'static str, String>, String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        read(file.path()).map_err(|error| error.to_string())
    }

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
            ("quota-backend-bytes", "8.589934592e+09"),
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
    fn settings_with_several_values_may_be_lists() {
        for name in ["follow", "shard-master", "instances-operators"] {
            let expected = BTreeMap::from([(name, "a,b".to_owned())]);
            assert_eq!(parse(&format!("{name}: [a, b]")), Ok(expected));
        }
    }

    #[test]
    fn invalid_files_get_specific_errors() {
        for (text, message) in [
            ("data_dir: x", "unknown setting 'data_dir'"),
            ("wal-dir: x", "unknown setting 'wal-dir'"),
            ("1: x", "unknown setting '1'"),
            ("- name", "not a mapping of settings"),
            ("name: [", "not valid YAML"),
            ("name: [a, b]", "must be one value"),
            ("cors: [[a]]", "must be one value"),
            ("name: !vault a", "has a YAML tag"),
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
        std::fs::write(&path, vec![b'#'; (1 << 20) + 1]).unwrap();
        assert!(read(&path).unwrap_err().to_string().contains("larger than"));
        let missing = read(&directory.path().join("none")).unwrap_err();
        assert!(missing.to_string().contains("cannot read the config file"));
    }
}
