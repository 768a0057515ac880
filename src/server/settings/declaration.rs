//! What the table says about a setting, and the functions with which it says so.

use super::values;
use crate::client::host_url::HostUrl;
use clap::builder::PossibleValuesParser;
use clap::{Arg, ValueHint};
use std::ops::Deref;
use std::path::PathBuf;
use std::time::Duration;

/// Turns the text of a setting into its value, or says what is wrong with it.
type Parser<T> = fn(&str) -> Result<T, String>;

/// How a value is written on the command line and in the config file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    /// Any one value.
    Text,
    /// The path of a file.
    File,
    /// The path of a directory.
    Directory,
    /// One of these words.
    Choice(&'static [&'static str]),
    /// A boolean. As in etcd, the flag is `--flag`, `--flag=true` or `--flag=false`.
    Switch,
    /// Usually an integer, which has several spellings.
    Number,
    /// An integer that may end in `y`.
    Years,
    /// A duration with a unit.
    Duration,
    /// Comma-separated values, or a list in the config file.
    List,
    /// A list of URLs.
    Urls,
}

/// The servers to which a setting applies. The others refuse it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    /// All servers.
    Any,
    /// The members of a Raft cluster.
    Raft,
    /// Servers with `--store fdb`.
    Fdb,
    /// Those of them that have `--cache-dir`.
    DiskCache,
    /// Servers with `--cluster-size`.
    ManagedCluster,
    /// Those of them that have `--restore-from`.
    Restore,
    /// Servers with `--follow`.
    Standby,
    /// Servers with `--shard-group`.
    ShardNode,
    /// Servers with `--instance-from`.
    Tenants,
}

/// The form that a setting has in etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum InEtcd {
    /// None. Under the name `etcd`, only the `KVTOOL_` variable sets it.
    Absent,
    /// A flag of the same name.
    Flag,
    /// This feature gate. Older versions of etcd have a flag of the same name as the setting.
    Gate(&'static str),
}

/// Everything about a setting except the type of its value.
#[derive(Debug)]
pub(crate) struct Declaration {
    /// The name of the flag, and the key in the config file.
    pub(crate) name: &'static str,
    /// A deprecated name that still works.
    pub(crate) alias: Option<&'static str>,
    /// The default. An empty string means unset.
    pub(crate) default: &'static str,
    pub(crate) syntax: Syntax,
    pub(crate) scope: Scope,
    /// Whether the subcommands that open a store have the flag too.
    pub(super) is_in_toolkit: bool,
    pub(crate) in_etcd: InEtcd,
    /// etcd's default, if it is another.
    pub(crate) etcd_default: Option<&'static str>,
    /// Whether etcd takes an empty flag for the default.
    pub(crate) etcd_ignores_empty: bool,
    value_name: &'static str,
    /// The section of the help, or an empty string for the general one.
    heading: &'static str,
    /// The lines of the help, as in a doc comment.
    help: &'static str,
    /// Gives the flag the properties that its syntax does not imply.
    adjust: Option<fn(Arg) -> Arg>,
}

impl Declaration {
    /// Returns whether both declare the same setting.
    pub(crate) fn is(&self, other: &Self) -> bool {
        self.name == other.name
    }

    /// Returns the flag, whose ID is its name. It has no default, so that the other sources of the
    /// setting apply if it is not given.
    pub(super) fn flag(&self) -> Arg {
        let mut flag = Arg::new(self.name)
            .long(self.name)
            .aliases(self.alias)
            .value_name(self.value_name);
        if !self.heading.is_empty() {
            flag = flag.help_heading(self.heading);
        }

        let paragraphs = self.paragraphs();
        flag = flag.help(&paragraphs[0]);
        if paragraphs.len() > 1 {
            flag = flag.long_help(paragraphs.join("\n\n"));
        }

        flag = match self.syntax {
            Syntax::File => flag.value_hint(ValueHint::FilePath),
            Syntax::Directory => flag.value_hint(ValueHint::DirPath),
            Syntax::Choice(words) => {
                flag.value_parser(PossibleValuesParser::new(words.iter().copied()))
            }
            Syntax::Switch => flag
                .num_args(0..=1)
                .require_equals(true)
                .default_missing_value("true")
                .value_parser(["true", "false"]),
            _ => flag,
        };
        match self.adjust {
            Some(adjust) => adjust(flag),
            None => flag,
        }
    }

    /// Returns the paragraphs of the help, each on one line. The first ends with the default.
    fn paragraphs(&self) -> Vec<String> {
        let unwrap_lines = |lines: &str| Vec::from_iter(lines.split_whitespace()).join(" ");
        let mut paragraphs = Vec::from_iter(self.help.split("\n\n").map(unwrap_lines));
        if !self.default.is_empty() {
            paragraphs[0] += &format!(" [default: {}]", self.default);
        }
        paragraphs
    }
}

/// A setting whose value is a `T`. Its methods set the fields of the [`Declaration`].
pub(crate) struct Key<T> {
    pub(super) declaration: Declaration,
    pub(super) parser: Parser<T>,
}

impl<T> Deref for Key<T> {
    type Target = Declaration;

    fn deref(&self) -> &Declaration {
        &self.declaration
    }
}

impl<T> Key<T> {
    /// Declares a setting that has no default, applies to all servers, and is unknown to etcd.
    pub(super) const fn new(
        name: &'static str,
        value_name: &'static str,
        syntax: Syntax,
        parser: Parser<T>,
    ) -> Self {
        let declaration = Declaration {
            name,
            alias: None,
            default: "",
            syntax,
            scope: Scope::Any,
            is_in_toolkit: false,
            in_etcd: InEtcd::Absent,
            etcd_default: None,
            etcd_ignores_empty: false,
            value_name,
            heading: "",
            help: "",
            adjust: None,
        };
        Self {
            declaration,
            parser,
        }
    }

    pub(super) const fn alias(mut self, name: &'static str) -> Self {
        self.declaration.alias = Some(name);
        self
    }

    pub(super) const fn default(mut self, text: &'static str) -> Self {
        self.declaration.default = text;
        self
    }

    pub(super) const fn only(mut self, scope: Scope) -> Self {
        self.declaration.scope = scope;
        self
    }

    pub(super) const fn in_toolkit(mut self) -> Self {
        self.declaration.is_in_toolkit = true;
        self
    }

    pub(super) const fn in_etcd(mut self) -> Self {
        self.declaration.in_etcd = InEtcd::Flag;
        self
    }

    pub(super) const fn etcd_gate(mut self, name: &'static str) -> Self {
        self.declaration.in_etcd = InEtcd::Gate(name);
        self
    }

    pub(super) const fn etcd_default(mut self, text: &'static str) -> Self {
        self.declaration.etcd_default = Some(text);
        self
    }

    pub(super) const fn etcd_ignores_empty(mut self) -> Self {
        self.declaration.etcd_ignores_empty = true;
        self
    }

    pub(super) const fn help(mut self, heading: &'static str, lines: &'static str) -> Self {
        self.declaration.heading = heading;
        self.declaration.help = lines;
        self
    }

    pub(super) const fn adjust(mut self, adjust: fn(Arg) -> Arg) -> Self {
        self.declaration.adjust = Some(adjust);
        self
    }
}

pub(super) const fn value<T>(
    name: &'static str,
    value_name: &'static str,
    parser: Parser<T>,
) -> Key<T> {
    Key::new(name, value_name, Syntax::Text, parser)
}

pub(super) const fn text(name: &'static str, value_name: &'static str) -> Key<Option<String>> {
    value(name, value_name, values::optional)
}

pub(super) const fn file(name: &'static str) -> Key<Option<PathBuf>> {
    Key::new(name, "FILE", Syntax::File, values::optional)
}

pub(super) const fn directory(name: &'static str) -> Key<Option<PathBuf>> {
    Key::new(name, "DIR", Syntax::Directory, values::optional)
}

pub(super) const fn choice<T>(
    name: &'static str,
    value_name: &'static str,
    words: &'static [&'static str],
    parser: Parser<T>,
) -> Key<T> {
    Key::new(name, value_name, Syntax::Choice(words), parser)
}

/// Declares a switch that is off by default.
pub(super) const fn switch(name: &'static str) -> Key<bool> {
    Key::new(name, "BOOL", Syntax::Switch, values::parsed).default("false")
}

pub(super) const fn number<T>(
    name: &'static str,
    value_name: &'static str,
    parser: Parser<T>,
) -> Key<T> {
    Key::new(name, value_name, Syntax::Number, parser)
}

pub(super) const fn time(name: &'static str, parser: Parser<Duration>) -> Key<Duration> {
    Key::new(name, "DURATION", Syntax::Duration, parser)
}

pub(super) const fn list<T>(
    name: &'static str,
    value_name: &'static str,
    parser: Parser<T>,
) -> Key<T> {
    Key::new(name, value_name, Syntax::List, parser)
}

pub(super) const fn url_list(name: &'static str) -> Key<Vec<HostUrl>> {
    Key::new(name, "URLS", Syntax::Urls, values::urls)
}
