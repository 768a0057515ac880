//! Refuses the environment variables that are meant for the server, but that it would ignore.
//!
//! Not every unknown variable is a mistake: scripts have their own, such as `KVTOOL_VERSION`, and
//! Kubernetes adds some for each Service. No error shows a value, which may be a password.

use crate::cli::{Cli, variables_of};
use crate::error::UsageError;
use crate::server::settings::layers::variable;
use crate::server::settings::{Layers, Source, table};
use clap::CommandFactory;
use strsim::osa_distance;

/// A variable with one of these words is taken for a setting, even if it resembles none.
const SECURITY_WORDS: [&str; 9] = [
    "AUTH",
    "CA",
    "CERT",
    "CERTIFICATE",
    "CRL",
    "KEY",
    "PASSWORD",
    "SSL",
    "TLS",
];
/// So is a variable whose name begins with one of these.
const DATA_PREFIXES: [&str; 5] = ["CONFIG", "DATA", "INITIAL_", "RESTORE", "STORAGE"];
/// A misspelled name has at most one wrong character for this many right ones.
const CHARACTERS_PER_TYPO: usize = 5;
const TYPOS_MAX: usize = 2;

/// Fails if a `KVTOOL_*` variable is unknown, but seems to be meant as a setting.
pub(super) fn check_own(layers: &Layers) -> Result<(), UsageError> {
    let settings = layers.all().iter().map(|setting| setting.name());
    let settings = Vec::from_iter(settings.chain(["config-file"]).map(variable));
    let mut of_toolkit = variables_of(&Cli::command());
    of_toolkit.push(variable("password"));

    for (suffix, _) in variables("KVTOOL_") {
        let name = format!("KVTOOL_{suffix}");
        if settings.contains(&name) || of_toolkit.contains(&name) || suffix.starts_with("TEST_") {
            continue;
        }

        let typos_max = TYPOS_MAX.min(suffix.len() / CHARACTERS_PER_TYPO).max(1);
        let uppercase = name.to_uppercase();
        let is_misspelled = |setting: &&String| osa_distance(setting, &uppercase) <= typos_max;
        let is_sensitive = suffix.split('_').any(|word| SECURITY_WORDS.contains(&word))
            || DATA_PREFIXES.iter().any(|start| suffix.starts_with(start));
        let is_continued = |setting: &&String| setting.starts_with(&format!("{name}_"));

        let advice = match settings.iter().find(is_misspelled) {
            Some(setting) => format!("use {setting}"),
            None if !is_sensitive => continue,
            None => match settings.iter().find(is_continued) {
                Some(setting) => format!("use {setting}"),
                None => "see `kvtool help serve` for the settings".to_owned(),
            },
        };
        return Err(refusal(&name, &advice));
    }
    Ok(())
}

/// Fails if an `ETCD_*` variable would change a setting that the server has left at its default.
pub(super) fn check_etcds(layers: &Layers, has_config_file: bool) -> Result<(), UsageError> {
    for (suffix, value) in variables("ETCD_") {
        let key = match suffix.as_str() {
            // The image of Bitnami reads this one.
            "ROOT_PASSWORD" => table::ROOT_PASSWORD_FILE.name.to_owned(),
            "DISCOVERY_SRV" | "DISCOVERY_ENDPOINTS" => table::INITIAL_CLUSTER.name.to_owned(),
            _ => suffix.replace('_', "-").to_lowercase(),
        };

        let is_ignored = match layers.all().iter().find(|setting| setting.name() == key) {
            Some(setting) => setting.source == Source::Default && setting.text != value,
            None => key == "config-file" && !has_config_file,
        };
        if is_ignored {
            let advice = format!("use {} or --{key}", variable(&key));
            return Err(refusal(&format!("ETCD_{suffix}"), &advice));
        }
    }
    Ok(())
}

fn refusal(name: &str, advice: &str) -> UsageError {
    let name = name.escape_debug();
    UsageError::new(format!(
        "`kvtool serve` does not read {name}: unset it, and {advice}"
    ))
}

/// Returns the variables that have a value, each with the part of its name that follows `prefix`.
fn variables(prefix: &str) -> impl Iterator<Item = (String, String)> {
    std::env::vars_os().filter_map(move |(name, value)| {
        let suffix = name.to_str()?.strip_prefix(prefix)?;
        let value = value.to_string_lossy().into_owned();
        if value.is_empty() || is_of_service(suffix, &value) {
            return None;
        }
        Some((suffix.to_owned(), value))
    })
}

/// Returns whether Kubernetes has set the variable for a Service whose name begins like it.
fn is_of_service(name: &str, value: &str) -> bool {
    name.split('_').any(|word| word == "SERVICE")
        || name.contains("PORT_")
        || (name.ends_with("PORT") && value.contains("://"))
}
