//! Keeps a word that is meant for a flag from becoming a key, a value, a path or the end of a range.
//!
//! clap takes the word after a switch for a positional argument. It does the same after a flag whose
//! value is optional, such as `--node`.

use super::habits::{enabling_variable, find_flag, needs_next_word, shared_flags};
use crate::error::UsageError;
use crate::output::encoding::shell_word;
use crate::server::settings::spelling::boolean;
use clap::{Arg, ArgAction, Command};
use std::collections::HashMap;
use std::ffi::OsString;

/// The dashes into which editors and chat programs turn the hyphens of a flag.
const DASHES: [char; 7] = [
    '\u{2010}', '\u{2011}', '\u{2012}', '\u{2013}', '\u{2014}', '\u{2015}', '\u{2212}',
];

/// Joins each optional value to its flag with `=`, and resolves the value of a switch, as in
/// `--prefix=true`. The first argument is the program name.
///
/// # Errors
///
/// Fails if a positional argument may have been meant for the flag before it, or if a switch is
/// both on and off.
pub(super) fn attach(
    mut command: &Command,
    args: impl IntoIterator<Item = OsString>,
) -> Result<Vec<OsString>, UsageError> {
    let shared = shared_flags();
    let mut scopes = vec![&shared, command];
    let mut args = Vec::from_iter(args).into_iter();
    let mut attached = Vec::from_iter(args.next());
    // The flag directly before the current word, and whether it has got a value.
    let mut previous: Option<(&Arg, bool)> = None;
    let mut positionals = 0;
    let mut switches = HashMap::new();
    // The error for a word that may turn the delete of one key into that of a range.
    let mut stray = None;
    while let Some(arg) = args.next() {
        let word = arg.to_string_lossy().into_owned();
        attached.push(arg);
        if word.starts_with('-') && word != "-" {
            let mut scopes = scopes.iter().rev();
            // Nothing after `--` is a flag, and clap reports an unknown one.
            let Some((flag, has_value)) = scopes.find_map(|scope| find_flag(scope, &word)) else {
                break;
            };
            if needs_next_word(flag) && !has_value {
                attached.extend(args.next());
            }
            if let Some((name, is_on)) = switch(flag, &word)? {
                if switches.insert(name, is_on) == Some(!is_on) {
                    let message = format!("--{name} is both true and false: give it only once");
                    return Err(UsageError::new(message));
                }
                attached.pop();
                attached.extend(is_on.then(|| format!("--{name}").into()));
            }
            previous = Some((flag, has_value || needs_next_word(flag)));
            continue;
        }
        let before = previous.take();
        if let Some(subcommand) = command.find_subcommand(&word) {
            command = subcommand;
            scopes.push(subcommand);
            continue;
        }
        // A command that was copied from a page may also have a no-break space before a flag.
        let typed = word.trim_start().replace(DASHES, "-");
        if typed.starts_with('-') && typed != word {
            let meant = format!("--{}", typed.trim_start_matches('-'));
            let error = UsageError::new(format!(
                "{} looks like a flag, but begins with another character than a hyphen: type it \
                 again or, if it is an argument of the command, put it after --",
                shell_word(&word)
            ));
            if scopes
                .iter()
                .any(|scope| find_flag(scope, &meant).is_some())
            {
                return Err(error);
            }
            stray = Some(error);
        }
        if let Some((flag, has_value)) = before {
            let name = flag.get_long().unwrap_or_default();
            let values = flag.get_possible_values();
            let is_open = flag.is_require_equals_set() && !has_value;
            if is_open && values.iter().any(|value| value.matches(&word, true)) {
                attached.truncate(attached.len() - 2);
                attached.push(format!("--{name}={word}").into());
                continue;
            }
            // `--range` excuses other doubtful words, but not what may be its own value.
            let is_boolean = word.to_lowercase().parse::<bool>().is_ok()
                || name == "range" && boolean(word.trim_start_matches('=')).is_some();
            if is_boolean && !has_value || is_open && positionals > 0 {
                return Err(ambiguous(&word, flag));
            }
            if is_open
                || positionals > 0
                || !has_value && boolean(word.trim_start_matches('=')).is_some()
            {
                stray = Some(ambiguous(&word, flag));
            }
        }
        positionals += 1;
    }
    if attached.last().is_some_and(|last| last == "--") {
        positionals += args.len();
    }
    let deletes_range = positionals > 1 && find_flag(command, "--range").is_some();
    attached.extend(args);
    match stray {
        Some(error) if deletes_range && switches.get("range") != Some(&true) => Err(error),
        _ => Ok(attached),
    }
}

/// Returns the name and the value of `flag`, if it is a switch and `word` has its long form.
fn switch<'a>(flag: &'a Arg, word: &str) -> Result<Option<(&'a str, bool)>, UsageError> {
    if !matches!(flag.get_action(), ArgAction::SetTrue) || !word.starts_with("--") {
        return Ok(None);
    }
    let name = flag.get_long().unwrap_or_default();
    let value = word.split_once('=').map_or("true", |(_, value)| value);
    let problem = match (boolean(value), enabling_variable(flag)) {
        (None, _) => format!("--{name} takes true or false, not {}", shell_word(value)),
        // A switch that is off is left out, so its variable would apply.
        (Some(false), Some(variable)) => format!("{word} conflicts with {variable}: unset it"),
        (Some(is_on), _) => return Ok(Some((name, is_on))),
    };
    Err(UsageError::new(problem))
}

fn ambiguous(word: &str, flag: &Arg) -> UsageError {
    let values = flag.get_possible_values();
    let takes = if !flag.get_action().takes_values() {
        "a value only after =".to_owned()
    } else if flag.is_require_equals_set() {
        let names = Vec::from_iter(values.iter().map(|value| value.get_name()));
        format!("only {}", names.join(", "))
    } else {
        "only one word".to_owned()
    };
    UsageError::new(format!(
        "{} follows --{}, which takes {takes}: leave it out or, if it is an argument of the \
         command, put all arguments before the flags",
        shell_word(word),
        flag.get_long().unwrap_or_default()
    ))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::{command, habits::reorder};
    use super::*;

    /// Returns the positional arguments that clap finds, or `None` if the line is refused before.
    fn positionals(tree: &Command, parser: &mut Command, line: &str) -> Option<Vec<String>> {
        let args = attach(tree, line.split_whitespace().map(OsString::from)).ok()?;
        let matches = parser.try_get_matches_from_mut(reorder(tree, args)).ok()?;
        let mut matches = &matches;
        let mut command = tree;
        while let Some((name, inner)) = matches.subcommand() {
            command = command.find_subcommand(name).unwrap();
            matches = inner;
        }
        let ids = command.get_positionals().map(|arg| arg.get_id().as_str());
        let words = ids.filter_map(|id| matches.get_raw(id)).flatten();
        Some(words.map(|word| word.display().to_string()).collect())
    }

    /// The possible values of a flag are also what the completions offer after it.
    #[test]
    fn no_value_of_any_flag_becomes_a_positional_argument() {
        let tree = command();
        // A missing argument must not hide where the words have gone.
        let mut parser = command().ignore_errors(true);
        let mut built = command().disable_help_subcommand(true);
        built.build();
        let mut unvisited = vec![("kvtool".to_owned(), &built)];
        let mut parsed = 0;
        while let Some((path, command)) = unvisited.pop() {
            let below = command.get_subcommands();
            unvisited.extend(below.map(|inner| (format!("{path} {}", inner.get_name()), inner)));
            for flag in command.get_arguments().filter(|arg| !arg.is_positional()) {
                let values = flag.get_possible_values();
                let mut words = Vec::from_iter(values.iter().map(|value| value.get_name()));
                assert!(!flag.is_require_equals_set() || !words.is_empty(), "{flag}");
                assert!(flag.get_num_args().unwrap().max_values() <= 1, "{flag}");
                words.extend(["true", "False"]);
                let long = flag.get_long().map(|name| format!("--{name}"));
                let short = flag.get_short().map(|name| format!("-{name}"));
                for name in long.iter().chain(&short) {
                    for word in &words {
                        for given in 0..command.get_positionals().count() {
                            let line = format!("{path} {} {name} {word}", "1 ".repeat(given));
                            if let Some(found) = positionals(&tree, &mut parser, &line) {
                                assert!(!found.iter().any(|found| found == word), "{line}");
                                parsed += 1;
                            }
                        }
                    }
                }
            }
        }
        assert!(parsed > 500, "only {parsed} lines were parsed");
    }

    #[test]
    fn only_ambiguous_lines_are_refused() {
        let tree = command();
        let mut parser = command();
        for (line, expected) in [
            ("del a --node k3s", Some("a")),
            ("--node k3s del a", Some("a")),
            ("--node del k3s", Some("k3s")),
            ("del --node a", Some("a")),
            ("del --node control-plane-1 z", None),
            ("del --node a b --range", Some("a b")),
            ("del a --node control-plane-1", None),
            ("del --node K3s z", None),
            ("del a --force yes", None),
            ("del a --endpoints one:2379, two:2379", None),
            ("del a --user root secret", None),
            ("del a --prev-kv b --range", Some("a b")),
            ("del a --range no", None),
            ("del --range 1 a", None),
            ("del a \u{2014}prefix", None),
            ("del a \u{2013}y", None),
            ("put a \u{2013}prev-kv", None),
            ("put a \u{2212}5", Some("a \u{2212}5")),
            ("put a --node k0s", None),
            ("put a --prev-kv 1", Some("a 1")),
            ("put a --lease 1f true", Some("a true")),
            ("put --prev-kv a true", Some("a true")),
            ("put a --node -- k3s", Some("a k3s")),
        ] {
            let found = positionals(&tree, &mut parser, &format!("kvtool {line}"));
            let found = found.map(|words| words.join(" "));
            assert_eq!(found.as_deref(), expected, "{line}");
        }
    }
}
