//! The settings on a command line, before they are merged and validated.

use super::declaration::Declaration;
use super::table::{ALL, FDB_CONNECTION_STRING, STORE};
use crate::error::UsageError;
use clap::{ArgMatches, Args, Command, FromArgMatches};
use std::collections::BTreeMap;

/// The text of each setting that was given as a flag.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RawSettings(BTreeMap<&'static str, String>);

impl RawSettings {
    /// Reads the flags of `settings`, which the command must have.
    pub(super) fn read(
        matches: &ArgMatches,
        settings: impl Iterator<Item = &'static Declaration>,
    ) -> Self {
        settings.fold(Self::default(), |flags, setting| {
            flags.with(setting, matches.get_one(setting.name).cloned())
        })
    }

    pub(super) fn get(&self, setting: &Declaration) -> Option<&str> {
        self.0.get(setting.name).map(String::as_str)
    }

    /// Adds a flag, if it has a value.
    pub(super) fn with(mut self, setting: &Declaration, text: Option<String>) -> Self {
        self.0.extend(text.map(|text| (setting.name, text)));
        self
    }

    /// Selects the FoundationDB cluster with this connection string, as `--endpoint` does.
    pub(crate) fn use_fdb(&mut self, connection_string: String) -> Result<(), UsageError> {
        let store = self.0.entry(STORE.name).or_insert_with(|| "fdb".to_owned());
        if *store != "fdb" {
            return Err(UsageError::new(format!(
                "--endpoint selects FoundationDB: remove --store {store}"
            )));
        }
        self.0.insert(FDB_CONNECTION_STRING.name, connection_string);
        Ok(())
    }
}

impl Args for RawSettings {
    fn augment_args(command: Command) -> Command {
        let mut flags = Vec::from_iter(ALL.iter().map(|setting| setting.flag()));
        // Unlike `--print-config`, the help has `--data-dir` before `--store`.
        flags.swap(1, 2);
        command.args(flags)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for RawSettings {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self::read(matches, ALL.iter().copied()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0.extend(Self::from_arg_matches(matches)?.0);
        Ok(())
    }
}

/// The flags for connecting to FoundationDB, for the subcommands that take no other settings.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FdbArgs(pub(super) RawSettings);

impl FdbArgs {
    fn settings() -> impl Iterator<Item = &'static Declaration> {
        ALL.iter().copied().filter(|setting| setting.is_in_toolkit)
    }
}

impl Args for FdbArgs {
    fn augment_args(command: Command) -> Command {
        command.args(Self::settings().map(Declaration::flag))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for FdbArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(RawSettings::read(matches, Self::settings())))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        let Self(RawSettings(given)) = Self::from_arg_matches(matches)?;
        self.0.0.extend(given);
        Ok(())
    }
}
