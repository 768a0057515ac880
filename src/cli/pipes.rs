//! Refuses `-` wherever it would be taken for the name of a file.
//!
//! The rule covers every argument that names a file or a directory, so that a new one cannot create
//! a file called `-` by accident. An argument that does treat `-` as a pipe is listed here.

use crate::error::UsageError;
use crate::files::input::STDIN;
use clap::{Arg, ArgMatches, Command, ValueHint};

/// The flags for which `-` is standard input or output, in whichever command has them.
const PIPE_FLAGS: [&str; 3] = ["snapshot", "audit-log", "new-user-password-file"];
/// The commands for whose positional arguments `-` is standard input.
const PIPE_COMMANDS: [&str; 4] = [
    "kvtool load",
    "kvtool diff",
    "kvtool snapshot status",
    "kvtool snapshot restore",
];
/// The names of values that are paths or may be. The URL of an archive may be a directory.
const PATH_VALUES: [&str; 5] = ["FILE", "DIR", "PATH", "URL", "OUTPUTS"];

/// Fails if `-` is the value of a path that cannot be a pipe.
pub(super) fn check(root: &Command, mut matches: &ArgMatches) -> Result<(), UsageError> {
    let mut command = root;
    let mut name = root.get_name().to_owned();
    loop {
        for arg in command.get_arguments() {
            let values = matches.try_get_raw(arg.get_id().as_str()).ok().flatten();
            let is_dash = values.is_some_and(|mut values| values.any(|value| value == STDIN));
            if is_dash && is_path(arg) && !takes_pipe(&name, arg) {
                return Err(refusal(&name, arg));
            }
        }

        let Some((inner_name, inner_matches)) = matches.subcommand() else {
            return Ok(());
        };
        let Some(inner) = command.find_subcommand(inner_name) else {
            return Ok(());
        };
        name = format!("{name} {inner_name}");
        command = inner;
        matches = inner_matches;
    }
}

fn is_path(arg: &Arg) -> bool {
    // clap gives every `PathBuf` the hint `AnyPath`.
    let has_path_hint = matches!(
        arg.get_value_hint(),
        ValueHint::AnyPath | ValueHint::FilePath | ValueHint::DirPath
    );
    let value_names = arg.get_value_names().unwrap_or_default();
    let mut alternatives = value_names.iter().flat_map(|name| name.split('|'));
    has_path_hint || alternatives.any(|name| PATH_VALUES.contains(&name))
}

fn takes_pipe(command: &str, arg: &Arg) -> bool {
    match arg.get_long() {
        Some(flag) => PIPE_FLAGS.contains(&flag),
        None => PIPE_COMMANDS.contains(&command),
    }
}

fn refusal(command: &str, arg: &Arg) -> UsageError {
    let subject = match arg.get_long() {
        Some(flag) => format!("--{flag}"),
        None => format!("`{command}`"),
    };
    UsageError::new(format!(
        "{subject} cannot use a pipe, so it does not take -: give a name instead, or ./- for a \
         file that is really called so"
    ))
}
