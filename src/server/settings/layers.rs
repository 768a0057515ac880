//! Setting precedence: flags, then the environment, then the config file, then the defaults.

use super::declaration::{Declaration, Key, Scope};
use super::raw::RawSettings;
use super::{file, spelling, table};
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
pub(crate) struct Setting {
    pub declaration: &'static Declaration,
    /// The value. An empty string means unset.
    pub text: String,
    /// The source of the value.
    pub source: Source,
}

impl Setting {
    /// Returns the name of the flag.
    pub(crate) fn name(&self) -> &'static str {
        self.declaration.name
    }

    /// Parses the value. An error names the setting and where its value came from.
    pub(super) fn parse<T, E: fmt::Display>(
        &self,
        parser: impl FnOnce(&str) -> Result<T, E>,
    ) -> Result<T, UsageError> {
        parser(&self.text).map_err(|problem| self.refuse(problem))
    }

    /// Returns an error that names this setting, its value and its source.
    pub fn refuse(&self, problem: impl fmt::Display) -> UsageError {
        let (key, text) = (self.name(), &self.text);
        UsageError::new(match &self.source {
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
            Source::Flag => format!("--{}", self.name()),
        }
    }

    /// Returns whether the setting has a value, other than that of a switch that is off.
    pub(super) fn is_set(&self) -> bool {
        !self.text.is_empty() && self.text != "false"
    }

    /// Returns whether the value equals the default, as most values from `--print-config` do.
    pub(super) fn is_default(&self) -> bool {
        let default = self.declaration.default;
        // Durations are compared by value, because they have several spellings.
        let time = duration::parse(&self.text);
        self.text == default || (time.is_ok() && time == duration::parse(default))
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
        let config_file = match config_file {
            Some(path) => Some((path, file::read(path)?)),
            None => None,
        };

        Ok(Self::of(|setting| {
            if let Some(text) = flags.get(setting) {
                return Some((text.to_owned(), Source::Flag));
            }
            if let Some(found) = from_environment(&environment, variable(setting.name)) {
                return Some(found);
            }

            let (path, file) = config_file.as_ref()?;
            let text = file.get(setting.name)?.clone();
            Some((text, Source::File(path.to_path_buf())))
        }))
    }

    /// Builds the settings from `given`, falling back to the defaults.
    pub(crate) fn of(given: impl Fn(&Declaration) -> Option<(String, Source)>) -> Self {
        let setting = |declaration: &'static Declaration| {
            let default = || (declaration.default.to_owned(), Source::Default);
            let (text, source) = given(declaration).unwrap_or_else(default);
            Setting {
                declaration,
                text: spelling::standard(declaration.syntax, text),
                source,
            }
        };
        Self {
            settings: table::ALL.iter().copied().map(setting).collect(),
        }
    }

    /// Returns all settings, in the order of the table.
    pub(crate) fn all(&self) -> &[Setting] {
        &self.settings
    }

    /// Returns the value of a setting.
    ///
    /// # Errors
    ///
    /// Fails if the value is invalid. The error names the setting and its source.
    pub(crate) fn value<T>(&self, key: &Key<T>) -> Result<T, UsageError> {
        self.get(key).parse(key.parser)
    }

    /// Returns the text and the source of a setting.
    pub(crate) fn get(&self, declaration: &Declaration) -> &Setting {
        let mut settings = self.settings.iter();
        match settings.find(|setting| setting.declaration.is(declaration)) {
            Some(setting) => setting,
            None => unreachable!("only the table declares settings, and all of them are here"),
        }
    }

    /// Returns a setting unless its text is empty.
    pub(super) fn non_empty(&self, declaration: &Declaration) -> Option<&Setting> {
        Some(self.get(declaration)).filter(|setting| !setting.text.is_empty())
    }

    /// Returns a setting of this scope that a flag or the config file sets explicitly.
    ///
    /// A file from `--print-config` lists every setting, so a value in a file counts only if it
    /// differs from the default. The environment never counts, because several servers may share
    /// it.
    pub(super) fn find_explicit(&self, scope: Scope) -> Option<&Setting> {
        let is_asked_for = |setting: &Setting| match setting.source {
            Source::Flag => true,
            Source::File(_) => !setting.is_default(),
            Source::Environment(_) | Source::Default => false,
        };
        let mut settings = self.settings.iter();
        settings.find(|setting| setting.declaration.scope == scope && is_asked_for(setting))
    }

    /// Returns all settings as a config file, with the source of each in a comment.
    pub fn to_yaml(&self) -> String {
        let mut yaml = String::new();
        for setting in &self.settings {
            let key = setting.name();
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
    use table::*;

    fn flags(args: &[&str]) -> RawSettings {
        let command = RawSettings::augment_args(Command::new("serve"));
        let args = std::iter::once(&"serve").chain(args);
        RawSettings::from_arg_matches(&command.try_get_matches_from(args).unwrap()).unwrap()
    }

    #[test]
    fn help_has_unwrapped_paragraphs_and_the_default() {
        let flag = CACHE_DIR_BYTES.flag();
        let summary = "Size of the cache in --cache-dir [default: 4GiB]";
        assert_eq!(flag.get_help().unwrap().to_string(), summary);
        let help = flag.get_long_help().unwrap().to_string();
        let details = help.strip_prefix(&format!("{summary}\n\n")).unwrap();
        assert!(details.contains("4KiB. All instances"), "{details}");

        let flag = KEY_FILE.flag();
        let summary = "Private key for --cert-file (PEM)";
        assert_eq!(flag.get_help().unwrap().to_string(), summary);
        assert!(flag.get_long_help().is_none());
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
        let found = |key: &Declaration| {
            let setting = layers.get(key);
            (setting.text.as_str(), setting.source.clone())
        };
        assert_eq!(found(NAME), ("flag", Source::Flag));
        let variable = Source::Environment("KVTOOL_INSTANCE".to_owned());
        assert_eq!(found(INSTANCE), ("environment", variable));
        assert_eq!(found(MAX_TXN_OPS), ("7", Source::File(path)));
        assert_eq!(found(STORE), ("raft", Source::Default));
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
        for key in ALL {
            assert_eq!(read.get(key).text, printed.get(key).text, "{}", key.name);
        }
        assert!(printed.to_yaml().contains("--name\n"));
        assert!(printed.to_yaml().contains("store: raft # default\n"));
    }
}
