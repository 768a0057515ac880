//! The habits of etcdctl's users, applied to the whole command tree so that every subcommand
//! supports them.
//!
//! - `-w` and `--write-out` are aliases of `--output`.
//! - `--rev` and `--revision` are aliases of each other.
//! - `--node` and `--password-file` supply the values of other connection flags.
//! - Connection and output flags may precede the subcommand.
//! - `snapshot status`, `snapshot restore` and `version` tolerate connection flags.

use super::typed::Typed;
use super::{etcdctl_variables, node};
use crate::client::endpoint::{ClientArgs, read_password_file};
use crate::error::UsageError;
use crate::output::encoding::shell_word;
use crate::output::{OutputArgs, progress};
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command};
use std::env;
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

pub(super) const NODE: &str = "node";
const PASSWORD: &str = "password";
const PASSWORD_FILE: &str = "password-file";
const TENANT: &str = "tenant";

/// Adds the aliases to the flags of `command` and its subcommands.
pub(super) fn with_aliases(command: Command) -> Command {
    let has_flag = |long| {
        command
            .get_arguments()
            .any(|arg| arg.get_long() == Some(long))
    };
    let has_rev = has_flag("rev");
    let has_revision = has_flag("revision");

    let command = command.mut_args(|arg| match arg.get_long() {
        Some("output") => arg.visible_short_alias('w').alias("write-out"),
        Some("rev") if !has_revision => arg.visible_alias("revision"),
        Some("revision") if !has_rev => arg.visible_alias("rev"),
        _ => arg,
    });
    command.mut_subcommands(with_aliases)
}

/// Returns the flags with which another command reaches the same keyspace, quoted for a shell. They
/// include no password. Variables become flags, because they may be set for this command alone.
pub(super) fn connection_flags(matches: &ArgMatches) -> Vec<String> {
    if let Some((_, inner)) = matches.subcommand() {
        return connection_flags(inner);
    }

    let mut flags = Vec::new();
    for id in ["endpoints", "cacert", "cert", "key", TENANT, PASSWORD_FILE] {
        if source(matches, id).is_some_and(|origin| origin != ValueSource::DefaultValue) {
            let values = raw_values(matches, id);
            flags.push(format!("--{id}={}", shell_word(&values.join(","))));
        }
    }

    // `KVTOOL_USER` may hold `name:password`. Turning it into `--user=name` would override the
    // variable and lose the password, so a user from a variable is left out.
    if source(matches, "user") == Some(ValueSource::CommandLine) {
        let name = value::<String>(matches, "user").and_then(|user| user.split(':').next());
        flags.extend(name.map(|name| format!("--user={}", shell_word(name))));
    }

    for id in ["insecure_skip_tls_verify", "etcdctl_env"] {
        if value::<bool>(matches, id) == Some(&true) {
            flags.push(format!("--{}", id.replace('_', "-")));
        }
    }
    flags
}

/// Points [`connection_flags`] to the server that is named as the source, unless `name` is empty.
pub(super) fn with_endpoints(mut flags: Vec<String>, name: &str) -> Vec<String> {
    if !name.is_empty() {
        flags.retain(|flag| !flag.starts_with("--endpoints="));
        flags.insert(0, format!("--endpoints={}", shell_word(name)));
    }
    flags
}

/// Moves the connection and output flags that precede a subcommand of `command` behind it. The
/// first argument is the program name.
///
/// - A flag moves together with its value, so that the value cannot become a positional argument.
///   `flag_values::attach` must already have joined each optional value to its flag.
/// - The search ends at the innermost subcommand, or at the first word that is neither a subcommand
///   nor such a flag. The words from there on keep their order.
/// - If a required subcommand is missing or unknown, the flags are dropped, so that clap reports
///   the subcommand instead of them.
pub(super) fn reorder(
    mut command: &Command,
    args: impl IntoIterator<Item = OsString>,
) -> Vec<OsString> {
    let shared = shared_flags();
    let mut args = args.into_iter().peekable();
    let mut ordered = Vec::from_iter(args.next());

    let mut early_flags = Vec::new();
    while command.has_subcommands()
        && let Some(arg) = args.peek()
    {
        let word = arg.to_string_lossy().into_owned();
        // A flag that all subcommands inherit, as in `endpoint --cluster health`, moves too.
        let inherited = find_flag(command, &word).filter(|(flag, _)| flag.is_global_set());
        if let Some(subcommand) = command.find_subcommand(&word) {
            command = subcommand;
            ordered.extend(args.next());
        } else if let Some((flag, has_value)) = find_flag(&shared, &word).or(inherited) {
            early_flags.extend(args.next());
            if needs_next_word(flag) && !has_value {
                early_flags.extend(args.next());
            }
        } else {
            break;
        }
    }

    // A command such as `kvtool` itself has only subcommands, and would reject the flags.
    let needs_subcommand = command.has_subcommands() && command.get_arguments().next().is_none();
    if !needs_subcommand {
        ordered.extend(early_flags);
    }
    ordered.extend(args);
    ordered
}

/// Removes etcdctl's connection flags, with a note, from the commands that it too runs without a
/// server. Scripts often keep those flags in one variable, and give it to every command.
pub(super) fn without_unused_connection_flags(
    root: &Command,
    args: Vec<OsString>,
) -> Vec<OsString> {
    let typed = Typed::split(root, &args);
    if !matches!(
        typed.path[..],
        ["snapshot", "status" | "restore"] | ["version"]
    ) {
        return args;
    }

    let connection = ClientArgs::augment_args(Command::new("connection"));
    let is_etcdctl_flag =
        |flag: &Arg| ![NODE, PASSWORD_FILE, TENANT].contains(&flag.get_id().as_str());
    let mut kept = args[..args.len() - typed.rest.len()].to_vec();
    let mut ignored = Vec::new();
    let mut words = typed.rest.iter().cloned();
    while let Some(word) = words.next() {
        let text = word.to_string_lossy().into_owned();
        let is_own = find_flag(typed.command, &text).is_some();
        match find_flag(&connection, &text) {
            Some((flag, has_value)) if !is_own && is_etcdctl_flag(flag) => {
                ignored.push(format!("--{}", flag.get_long().unwrap_or_default()));
                if needs_next_word(flag) && !has_value {
                    words.next();
                }
            }
            _ => kept.push(word),
        }
        if text == "--" {
            break;
        }
    }
    kept.extend(words);

    if !ignored.is_empty() {
        progress::note(format_args!(
            "ignoring {}, because this command uses no server",
            ignored.join(", ")
        ));
    }
    kept
}

/// Returns a command with the flags that may precede a subcommand.
pub(super) fn shared_flags() -> Command {
    let output = OutputArgs::augment_args(Command::new("shared"));
    with_aliases(ClientArgs::augment_args(output))
}

/// Returns the flag of `command` that the word `text` names, and whether the word has its value too.
pub(super) fn find_flag<'a>(command: &'a Command, text: &str) -> Option<(&'a Arg, bool)> {
    let mut flags = command.get_arguments();
    if let Some(long) = text.strip_prefix("--") {
        let name = long.split('=').next()?;
        let is_alias = |flag: &Arg| flag.get_all_aliases().unwrap_or_default().contains(&name);
        let flag = flags.find(|flag| flag.get_long() == Some(name) || is_alias(flag))?;
        return Some((flag, long.contains('=')));
    }

    let short = text.strip_prefix('-')?.chars().next()?;
    let shorts = |flag: &Arg| flag.get_short_and_visible_aliases().unwrap_or_default();
    let flag = flags.find(|flag| shorts(flag).contains(&short))?;
    Some((flag, text.len() > 2))
}

/// Returns whether clap takes the word after a flag without `=` for its value.
pub(super) fn needs_next_word(flag: &Arg) -> bool {
    flag.get_action().takes_values() && !flag.is_require_equals_set()
}

/// Adds the flags that `--node` stands for, except those that are given. Returns whether it is set.
pub(super) fn expand_node(
    matches: &ArgMatches,
    args: &mut Vec<OsString>,
) -> Result<bool, UsageError> {
    if source(matches, NODE).is_none() {
        return Ok(false);
    }

    let end_of_flags = args.iter().take_while(|arg| *arg != "--").count();
    // The new flags go before any `--`, after which they would be positional arguments.
    for (flag, value) in node::flags(value::<String>(matches, NODE).map(String::as_str))? {
        if source(matches, flag) != Some(ValueSource::CommandLine) {
            args.insert(end_of_flags, format!("--{flag}={value}").into());
        }
    }
    Ok(true)
}

/// Returns whether a command has a flag with which it may need no endpoint.
pub(super) fn has_other_source(matches: &ArgMatches) -> bool {
    const OTHER_SOURCES: [&str; 8] = [
        "source",
        "operand",
        "b",
        "snapshot",
        "data_dir",
        "store",
        "backup",
        "control_url",
    ];

    let is_given = |id| source(matches, id).is_some_and(|from| from != ValueSource::DefaultValue);
    OTHER_SOURCES.into_iter().any(is_given)
}

/// Fails if a command is about to use the default endpoint, although a variable that kvtool does not
/// read seems to choose another server.
pub(super) fn check_default_endpoint(matches: &ArgMatches) -> Result<(), UsageError> {
    const UNREAD: [&str; 3] = [
        "KVTOOL_ENDPOINT",
        "ETCDCTL_ENDPOINT",
        "ETCDCTL_DISCOVERY_SRV",
    ];
    let has_default = source(matches, "endpoints") == Some(ValueSource::DefaultValue);
    if !has_default || has_other_source(matches) {
        return Ok(());
    }

    match UNREAD.into_iter().find(|name| variable(name).is_some()) {
        Some(name) => Err(UsageError::new(format!(
            "kvtool does not read {name}: set KVTOOL_ENDPOINTS, or give --endpoints"
        ))),
        None => Ok(()),
    }
}

/// Returns where the innermost subcommand has got the value of a flag from.
pub(super) fn source(matches: &ArgMatches, id: &str) -> Option<ValueSource> {
    if let Some((_, inner)) = matches.subcommand() {
        return source(inner, id);
    }
    // In a debug build, clap panics if it is asked about a flag that the command does not have.
    if !matches.ids().any(|known| known == id) {
        return None;
    }
    matches.value_source(id)
}

/// Returns the password from `--password-file` or `ETCDCTL_PASSWORD`, if either applies. The file is
/// read here and not for each connection, because it may be a pipe.
///
/// # Errors
///
/// Fails if the file is unreadable or its first line is empty or too long.
pub(super) fn password(matches: &ArgMatches) -> Result<Option<String>, UsageError> {
    if let Some(path) = value::<PathBuf>(matches, PASSWORD_FILE) {
        return read_password_file(path).map(Some);
    }

    Ok(etcdctl_variables::password(matches))
}

/// Makes `password` the value of `--password` unless that flag is given.
pub(super) fn with_password(command: Command, password: String) -> Command {
    // clap keeps the value for the life of the process.
    let password: &'static str = password.leak();
    mut_all_args(command, &|arg| {
        if arg.get_id() == PASSWORD {
            arg.default_value(password)
        } else {
            arg
        }
    })
}

/// Returns the value of a flag of the innermost subcommand that has it.
pub(super) fn value<'a, T: Clone + Send + Sync + 'static>(
    matches: &'a ArgMatches,
    id: &str,
) -> Option<&'a T> {
    let inner = matches.subcommand().and_then(|(_, inner)| value(inner, id));
    inner.or_else(|| matches.try_get_one(id).ok().flatten())
}

/// Returns the values of an argument of the innermost subcommand, as they were given.
pub(super) fn raw_values(matches: &ArgMatches, id: &str) -> Vec<String> {
    if let Some((_, inner)) = matches.subcommand() {
        return raw_values(inner, id);
    }

    let values = matches.try_get_raw(id).ok().flatten().into_iter().flatten();
    let text_of = |value: &OsStr| value.to_string_lossy().into_owned();
    values.map(text_of).collect()
}

/// Returns the value of an environment variable, unless it is empty.
pub(super) fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// Applies `change` to every argument of `command` and its subcommands.
pub(super) fn mut_all_args(command: Command, change: &dyn Fn(Arg) -> Arg) -> Command {
    command
        .mut_args(change)
        .mut_subcommands(|subcommand| mut_all_args(subcommand, change))
}
