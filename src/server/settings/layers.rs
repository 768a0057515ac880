//! Setting precedence: flags, then the environment, then the config file, then the defaults.

use super::defaults::DEFAULTS;
use super::raw::RawSettings;
use super::{file, spelling};
use crate::error::UsageError;
use crate::units::duration;
use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::path::{Path, PathBuf};

/// The start of the name of every setting's environment variable.
const VARIABLE_PREFIX: &str = "KVTOOL_";

/// The source of a setting's value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// The built-in default.
    Default,
    /// The config file.
    File(PathBuf),
    /// The named environment variable.
    Environment(String),
    /// A flag.
    Flag,
}

/// A setting's value and its source.
#[derive(Debug, Clone)]
pub struct Setting {
    /// The flag name.
    pub key: &'static str,
    /// The value. An empty string means unset.
    pub text: String,
    /// The source of the value.
    pub source: Source,
}

impl Setting {
    /// Returns an error that names this setting, its value and its source.
    pub fn refuse(&self, problem: impl fmt::Display) -> UsageError {
        let Self { key, text, source } = self;
        UsageError::new(match source {
            Source::File(path) => format!("{}: {key}: {text}: {problem}", path.display()),
            Source::Environment(variable) => format!("{variable}={text}: {problem}"),
            Source::Flag | Source::Default => format!("--{key} {text}: {problem}"),
        })
    }

    /// Returns the file, variable or flag that the value came from, or `default`.
    pub(crate) fn origin(&self) -> String {
        match &self.source {
            Source::Default => "default".to_owned(),
            Source::File(path) => path.display().to_string(),
            Source::Environment(variable) => variable.clone(),
            Source::Flag => format!("--{}", self.key),
        }
    }

    /// Returns whether the setting has a value, other than that of a switch that is off.
    pub(super) fn is_set(&self) -> bool {
        !self.text.is_empty() && self.text != "false"
    }

    /// Returns whether the value equals the default, as most values from `--print-config` do.
    pub(super) fn is_default(&self) -> bool {
        let Self { key, text, .. } = self;
        // Durations are compared by value, because they have several spellings.
        let is_same_time = |default: &str| {
            let time = duration::parse(text);
            time.is_ok() && time == duration::parse(default)
        };
        let mut defaults = DEFAULTS.iter().filter(|(known, _)| known == key);
        defaults.any(|(_, default)| default == text || is_same_time(default))
    }
}

/// All settings, each taken from the source with the highest precedence.
#[derive(Debug)]
pub struct Layers {
    settings: Vec<Setting>,
}

impl Layers {
    /// Merges flags, this process's environment, the config file and the defaults.
    ///
    /// # Errors
    ///
    /// Fails if a variable is not UTF-8, or the config file is unreadable or invalid.
    pub fn of_process(flags: &RawSettings, config_file: Option<&Path>) -> Result<Self, UsageError> {
        let variables = variables(VARIABLE_PREFIX)?;
        Self::merge(flags, |name| variables.get(name).cloned(), config_file)
    }

    /// Merges flags, `environment`, the config file and the defaults.
    ///
    /// # Errors
    ///
    /// Fails if the config file is unreadable or invalid.
    pub fn merge(
        flags: &RawSettings,
        environment: impl Fn(&str) -> Option<String>,
        config_file: Option<&Path>,
    ) -> Result<Self, UsageError> {
        // `RawSettings` has a field for each flag. As a JSON object, it can be indexed by the name
        // of a flag, which yields a string only if that flag was given.
        let flags = serde_json::to_value(flags).unwrap_or_default();
        let config_file = match config_file {
            Some(path) => Some((path, file::read(path)?)),
            None => None,
        };

        Ok(Self::of(|key| {
            if let Some(text) = flags[key].as_str() {
                return Some((text.to_owned(), Source::Flag));
            }
            if let Some(found) = from_environment(&environment, variable(key)) {
                return Some(found);
            }

            let (path, file) = config_file.as_ref()?;
            let text = file.get(key)?.clone();
            Some((text, Source::File(path.to_path_buf())))
        }))
    }

    /// Builds the settings from `given`, falling back to the defaults.
    pub fn of(given: impl Fn(&str) -> Option<(String, Source)>) -> Self {
        let setting = |&(key, default): &(&'static str, &str)| {
            let default = || (default.to_owned(), Source::Default);
            let (text, source) = given(key).unwrap_or_else(default);
            let text = spelling::standard(key, text);
            Setting { key, text, source }
        };
        Self {
            settings: DEFAULTS.iter().map(setting).collect(),
        }
    }

    /// Returns all settings, in the order of `DEFAULTS`.
    pub(crate) fn all(&self) -> &[Setting] {
        &self.settings
    }

    /// Returns the setting `key`, which must be in `DEFAULTS`.
    pub fn get(&self, key: &str) -> &Setting {
        match self.settings.iter().find(|setting| setting.key == key) {
            Some(setting) => setting,
            None => unreachable!("unknown setting {key}"),
        }
    }

    /// Returns a setting with this key prefix that a flag or the config file sets explicitly.
    ///
    /// A file from `--print-config` lists every setting, so a value in a file counts only if it
    /// differs from the default. The environment never counts, because several servers may share
    /// it.
    pub(super) fn find_explicit(&self, prefix: &str) -> Option<&Setting> {
        let is_asked_for = |setting: &Setting| match setting.source {
            Source::Flag => true,
            Source::File(_) => !setting.is_default(),
            Source::Environment(_) | Source::Default => false,
        };
        let mut settings = self.settings.iter();
        settings.find(|setting| setting.key.starts_with(prefix) && is_asked_for(setting))
    }

    /// Returns all settings as a config file, with the source of each in a comment.
    pub fn to_yaml(&self) -> String {
        let mut yaml = String::new();
        for setting in &self.settings {
            let key = setting.key;
            let value = file::scalar(&setting.text);
            // Writing to a string cannot fail.
            let _ = writeln!(yaml, "{key}: {value} # {}", setting.origin());
        }
        yaml
    }
}

/// Returns the environment variables with this prefix. A value that is not UTF-8 is an error.
pub fn variables(prefix: &str) -> Result<BTreeMap<String, String>, UsageError> {
    let mut variables = BTreeMap::new();
    for (name, text) in std::env::vars_os() {
        let Some(name) = name.to_str().filter(|name| name.starts_with(prefix)) else {
            continue;
        };
        let text = text.into_string();
        let text = text.map_err(|_| UsageError::new(format!("{name} is not valid UTF-8")))?;
        variables.insert(name.to_owned(), text);
    }
    Ok(variables)
}

/// Returns a variable's value and source. As in etcd, an empty variable counts as unset.
pub fn from_environment(
    environment: impl Fn(&str) -> Option<String>,
    variable: String,
) -> Option<(String, Source)> {
    let text = environment(&variable).filter(|text| !text.is_empty())?;
    Some((text, Source::Environment(variable)))
}

/// Returns the name of a setting's environment variable.
pub fn variable(key: &str) -> String {
    format!("{VARIABLE_PREFIX}{}", key.replace('-', "_").to_uppercase())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use clap::{Args, Command, FromArgMatches};
    use std::collections::BTreeSet;

    fn flags(args: &[&str]) -> RawSettings {
        let command = RawSettings::augment_args(Command::new("serve"));
        let args = std::iter::once(&"serve").chain(args);
        RawSettings::from_arg_matches(&command.try_get_matches_from(args).unwrap()).unwrap()
    }

    #[test]
    fn every_flag_has_a_default_and_every_default_a_flag() {
        let command = RawSettings::augment_args(Command::new("serve"));
        let flags: BTreeSet<_> = command
            .get_arguments()
            .filter_map(|a| a.get_long())
            .collect();
        assert_eq!(flags, DEFAULTS.iter().map(|(key, _)| *key).collect());
    }

    #[test]
    fn help_shows_the_actual_defaults() {
        let command = RawSettings::augment_args(Command::new("serve"));
        let mut checked = 0;
        for (key, default) in DEFAULTS.iter().filter(|(_, default)| !default.is_empty()) {
            let flag = command.get_arguments().find(|a| a.get_long() == Some(key));
            let help = flag.unwrap().get_help().unwrap().to_string();
            assert!(help.ends_with(&format!("[default: {default}]")), "{help}");
            checked += 1;
        }
        assert!(checked > 10);
    }

    #[test]
    fn precedence_is_flag_environment_file_default() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("kvtool.yaml");
        std::fs::write(&path, "name: file\ninstance: file\nmax-txn-ops: 7\n").unwrap();
        let environment = |name: &str| match name {
            "KVTOOL_NAME" | "KVTOOL_INSTANCE" => Some("environment".to_owned()),
            "KVTOOL_MAX_TXN_OPS" => Some(String::new()),
            _ => None,
        };
        let layers = Layers::merge(&flags(&["--name", "flag"]), environment, Some(&path)).unwrap();
        let found = |key| {
            let setting = layers.get(key);
            (setting.text.as_str(), setting.source.clone())
        };
        assert_eq!(found("name"), ("flag", Source::Flag));
        let variable = Source::Environment("KVTOOL_INSTANCE".to_owned());
        assert_eq!(found("instance"), ("environment", variable));
        assert_eq!(found("max-txn-ops"), ("7", Source::File(path)));
        assert_eq!(found("store"), ("raft", Source::Default));
    }

    #[test]
    fn printed_config_round_trips() {
        let given = [
            "--name",
            "a: b #c",
            "--listen-client-urls",
            "http://[::1]:0",
            "--initial-cluster",
            "a=http://a:1,\n  b=http://b:1\n",
        ];
        let printed = Layers::merge(&flags(&given), |_| None, None).unwrap();
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("kvtool.yaml");
        std::fs::write(&path, printed.to_yaml()).unwrap();
        let read = Layers::merge(&RawSettings::default(), |_| None, Some(&path)).unwrap();
        for (key, _) in DEFAULTS {
            assert_eq!(read.get(key).text, printed.get(key).text, "{key}");
        }
        assert!(printed.to_yaml().contains("--name\n"));
        assert!(printed.to_yaml().contains("store: raft # default\n"));
    }
}
