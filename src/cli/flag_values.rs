//! Keeps a word that is meant for a flag from becoming a key, a value, a path or the end of a range.
//!
//! clap takes the word after a switch for a positional argument. It does the same after a flag whose
//! value is optional, such as `--node`.

use super::etcdctl_variables::enabling_variable;
use super::habits::{find_flag, needs_next_word, shared_flags};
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
/// A stray word does the most harm in `del`, where a second positional argument turns the delete of
/// one key into that of a range. So there are two levels of suspicion:
///
/// - Every command refuses a word that is probably meant for a flag, a known flag that begins with
///   another character than a hyphen, and a switch that is both on and off.
/// - A word that is only doubtful is refused if the command would delete a range, unless `--range`
///   confirms that.
///
/// [`classify`] has the rules for the word after a flag.
pub(super) fn attach(
    command: &Command,
    args: impl IntoIterator<Item = OsString>,
) -> Result<Vec<OsString>, UsageError> {
    let shared = shared_flags();
    let mut args = Vec::from_iter(args).into_iter();
    let mut line = Line {
        command,
        scopes: vec![&shared, command],
        words: Vec::from_iter(args.next()),
        positionals: 0,
        switches: HashMap::new(),
        doubt: None,
    };

    let mut previous_flag = None;
    while let Some(arg) = args.next() {
        let word = arg.to_string_lossy().into_owned();
        let flag_before = previous_flag.take();
        line.words.push(arg);

        if word.starts_with('-') && word != "-" {
            // Nothing after `--` is a flag, and clap reports an unknown one.
            let Some(flag) = line.find_flag(&word) else {
                break;
            };
            previous_flag = Some(line.read_flag(flag, &word, &mut args)?);
        } else if let Some(subcommand) = line.command.find_subcommand(&word) {
            line.command = subcommand;
            line.scopes.push(subcommand);
        } else {
            line.check_dashes(&word)?;
            line.read_word(&word, flag_before)?;
        }
    }

    // If the loop stopped at `--`, all remaining words are positional arguments.
    if line.words.last().is_some_and(|last| last == "--") {
        line.positionals += args.len();
    }
    line.words.extend(args);

    if line.deletes_unconfirmed_range()
        && let Some(doubt) = line.doubt
    {
        return Err(doubt);
    }
    Ok(line.words)
}

/// The part of a command line that has been read. The current word is the last of `words`.
struct Line<'a> {
    /// The innermost subcommand so far.
    command: &'a Command,
    /// The commands whose flags are allowed here, innermost last.
    scopes: Vec<&'a Command>,
    /// The words that clap will get.
    words: Vec<OsString>,
    /// The number of positional arguments.
    positionals: usize,
    /// Whether each switch that was given in its long form is on.
    switches: HashMap<&'a str, bool>,
    /// The error for the last doubtful word. It is returned only if the command turns out to delete
    /// a range without `--range`.
    doubt: Option<UsageError>,
}

/// A flag on the command line.
#[derive(Clone, Copy)]
struct Flag<'a> {
    arg: &'a Arg,
    /// Whether the flag has got its value, in the same word or in the next one.
    has_value: bool,
}

impl<'a> Line<'a> {
    fn find_flag(&self, word: &str) -> Option<Flag<'a>> {
        let mut scopes = self.scopes.iter().rev();
        let (arg, has_value) = scopes.find_map(|scope| find_flag(scope, word))?;
        Some(Flag { arg, has_value })
    }

    /// Takes the value of a flag from `remaining_args` if clap would do so, and resolves a switch.
    fn read_flag(
        &mut self,
        mut flag: Flag<'a>,
        word: &str,
        remaining_args: &mut impl Iterator<Item = OsString>,
    ) -> Result<Flag<'a>, UsageError> {
        if needs_next_word(flag.arg) && !flag.has_value {
            self.words.extend(remaining_args.next());
            flag.has_value = true;
        }

        if let Some((name, is_on)) = switch(flag.arg, word)? {
            if self.switches.insert(name, is_on) == Some(!is_on) {
                let message = format!("--{name} is both true and false: give it only once");
                return Err(UsageError::new(message));
            }
            // clap accepts no value for a switch, so one that is off is left out.
            self.words.pop();
            if is_on {
                self.words.push(format!("--{name}").into());
            }
        }
        Ok(flag)
    }

    /// Checks for a flag that was copied from a page, and now begins with a dash or a no-break
    /// space. A known flag is refused. Any other such word is doubtful.
    fn check_dashes(&mut self, word: &str) -> Result<(), UsageError> {
        let with_hyphens = word.trim_start().replace(DASHES, "-");
        if !with_hyphens.starts_with('-') || with_hyphens == word {
            return Ok(());
        }

        let error = UsageError::new(format!(
            "{} looks like a flag, but begins with another character than a hyphen: type it again \
             or, if it is an argument of the command, put it after --",
            shell_word(word)
        ));
        let long_form = format!("--{}", with_hyphens.trim_start_matches('-'));
        if self.find_flag(&long_form).is_some() {
            return Err(error);
        }
        self.doubt = Some(error);
        Ok(())
    }

    /// Reads a word that is neither a flag nor a subcommand.
    fn read_word(&mut self, word: &str, flag_before: Option<Flag<'_>>) -> Result<(), UsageError> {
        if let Some(flag) = flag_before {
            match classify(word, flag, self.positionals) {
                WordAfterFlag::Value => {
                    // One word replaces the flag and its value.
                    let name = flag.arg.get_long().unwrap_or_default();
                    self.words.truncate(self.words.len() - 2);
                    self.words.push(format!("--{name}={word}").into());
                    return Ok(());
                }
                WordAfterFlag::Refused => return Err(ambiguous(word, flag.arg)),
                WordAfterFlag::Doubtful => self.doubt = Some(ambiguous(word, flag.arg)),
                WordAfterFlag::Positional => {}
            }
        }
        self.positionals += 1;
        Ok(())
    }

    /// Returns whether this is a `del` with the end of a range, but without `--range`.
    fn deletes_unconfirmed_range(&self) -> bool {
        // `del` is recognized by its `--range` flag. Its second argument is the end of the range.
        let deletes_range = self.positionals > 1 && find_flag(self.command, "--range").is_some();
        deletes_range && self.switches.get("range") != Some(&true)
    }
}

/// How to treat a word that follows a flag, and that clap would take for a positional argument.
enum WordAfterFlag {
    /// It is the optional value of the flag.
    Value,
    /// It is probably meant for the flag.
    Refused,
    /// It is a positional argument, but may be meant for the flag.
    Doubtful,
    Positional,
}

/// Classifies the word after a flag, given the number of positional arguments before it. The first
/// row that applies decides.
///
/// | The flag | The word | Result | Example |
/// |---|---|---|---|
/// | lacks its optional value | is a possible value | value | `del a --node k3s` |
/// | has no value | is `true` or `false` | refused | `del a --prefix true` |
/// | is `--range` without a value | is any boolean | refused | `del a --range no` |
/// | lacks its optional value | is a later argument | refused | `put a --node k0s` |
/// | lacks its optional value | is the first argument | doubtful | `del --node host z` |
/// | has no value | is any boolean | doubtful | `del --force yes z` |
/// | is any flag | is a later argument | doubtful | `del a --user root secret` |
fn classify(word: &str, flag: Flag<'_>, positionals_before: usize) -> WordAfterFlag {
    let lacks_optional_value = flag.arg.is_require_equals_set() && !flag.has_value;
    let values = flag.arg.get_possible_values();
    if lacks_optional_value && values.iter().any(|value| value.matches(word, true)) {
        return WordAfterFlag::Value;
    }

    let is_true_or_false = word.to_lowercase().parse::<bool>().is_ok();
    if !flag.has_value && is_true_or_false {
        return WordAfterFlag::Refused;
    }

    // In `del a --range no`, the user may mean "no range", but clap would delete from `a` to `no`.
    // Calling the word doubtful would not prevent that, because `--range` confirms doubtful words.
    let may_be_boolean_value = !flag.has_value && boolean(word.trim_start_matches('=')).is_some();
    if may_be_boolean_value && flag.arg.get_long() == Some("range") {
        return WordAfterFlag::Refused;
    }

    let is_later_argument = positionals_before > 0;
    if lacks_optional_value && is_later_argument {
        return WordAfterFlag::Refused;
    }

    if lacks_optional_value || may_be_boolean_value || is_later_argument {
        return WordAfterFlag::Doubtful;
    }
    WordAfterFlag::Positional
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
        // A switch that is off is removed from the command line. clap would then read its variable,
        // and turn the switch on against the user's wish.
        (Some(false), Some(variable)) => format!("{word} conflicts with {variable}: unset it"),
        (Some(is_on), _) => return Ok(Some((name, is_on))),
    };
    Err(UsageError::new(problem))
}

/// Returns the error for a word that may be either a value for `flag` or a positional argument.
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
