//! Finds the subcommand that a command line names, even if the line is incomplete or wrong.

use super::habits::{find_flag, needs_next_word};
use clap::Command;
use std::ffi::OsString;

/// A command line, split behind its innermost subcommand.
pub(super) struct Typed<'a> {
    pub(super) command: &'a Command,
    /// The names of the subcommands that lead to `command`.
    pub(super) path: Vec<&'a str>,
    /// The words after them.
    pub(super) rest: &'a [OsString],
}

impl<'a> Typed<'a> {
    /// Splits `args`, of which the first is the program name.
    pub(super) fn split(root: &'a Command, args: &'a [OsString]) -> Self {
        let mut typed = Self {
            command: root,
            path: Vec::new(),
            rest: args.get(1..).unwrap_or_default(),
        };

        let mut words = typed.rest.iter();
        while let Some(word) = words.next() {
            let word = word.to_string_lossy();
            if let Some(subcommand) = typed.command.find_subcommand(&*word) {
                typed.command = subcommand;
                typed.path.push(subcommand.get_name());
                typed.rest = words.as_slice();
                continue;
            }

            // A command such as `instance` has flags that may precede its subcommand.
            let Some((flag, has_value)) = find_flag(typed.command, &word) else {
                break;
            };
            let asks_for_help = flag.get_long() == Some("help");
            if asks_for_help {
                break;
            }
            if needs_next_word(flag) && !has_value {
                words.next();
            }
        }
        typed
    }

    /// Returns the words after the subcommand, up to the first flag.
    pub(super) fn leading_words(&self) -> Vec<&'a str> {
        let words = self.rest.iter().map_while(|word| word.to_str());
        words.take_while(|word| !word.starts_with('-')).collect()
    }
}
