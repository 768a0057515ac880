//! Reads advice from its string, which is all that an RPC or a chain of errors passes on.
//!
//! The result only determines how the text is shown. Other texts, such as the advice of an earlier
//! release, are shown as they are.

use super::{Advice, Part, Procedure};

impl Advice {
    /// Returns `None` unless `text` has numbered steps. Any context that precedes the advice
    /// becomes part of its situation.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut sentences = split_prose(text, ". ").into_iter();
        let mut advice = Self::new(sentences.next()?);
        for sentence in sentences {
            if let Some(Part::Procedure(procedure)) = advice.parts.last_mut()
                && let Some((number, loss)) = parse_loss(sentence)
                && let Some(step) = procedure.steps.get_mut(number.checked_sub(1)?)
            {
                step.discards = Some(loss.to_owned());
            } else if let Some(procedure) = parse_procedure(sentence) {
                advice = advice.offer(procedure);
            } else {
                advice = advice.note(sentence);
            }
        }

        // The comparison ensures that a text which only resembles advice loses none of its words.
        let is_procedure = |part: &Part| matches!(part, Part::Procedure(_));
        let has_steps = advice.parts.iter().any(is_procedure);
        (has_steps && advice.to_string() == text).then_some(advice)
    }
}

/// Returns the number of the step, and what it discards.
fn parse_loss(sentence: &str) -> Option<(usize, &str)> {
    let (number, loss) = sentence.strip_prefix("Step ")?.split_once(" discards ")?;
    Some((number.parse().ok()?, loss))
}

fn parse_procedure(sentence: &str) -> Option<Procedure> {
    let (condition, mut rest) = sentence.split_once(": (1) ")?;
    let mut procedure = Procedure::new(condition);
    loop {
        let next_number = format!("; ({}) ", procedure.steps.len() + 2);
        let Some((step, later_steps)) = rest.split_once(&next_number) else {
            return add_step(procedure, rest);
        };
        procedure = add_step(procedure, step)?;
        rest = later_steps;
    }
}

/// Adds the step in `text`. If that ends with a chain of commands, the last one is its own, and
/// the others belong to the steps before it.
fn add_step(procedure: Procedure, text: &str) -> Option<Procedure> {
    let with_line = text
        .strip_suffix('`')
        .and_then(|rest| rest.split_once(": `"));
    let Some((action, line)) = with_line else {
        return Some(procedure.step(text));
    };

    let mut procedure = procedure.step(action);
    let commands = split_commands(line);
    let first = procedure.steps.len().checked_sub(commands.len())?;
    for (index, command) in commands.into_iter().enumerate() {
        let step = &mut procedure.steps[first + index];
        step.command = Some(command.to_owned());
        step.is_chained = index > 0;
    }
    Some(procedure)
}

/// Splits `text` at each `separator` that is not between backticks.
pub(crate) fn split_prose<'a>(text: &'a str, separator: &str) -> Vec<&'a str> {
    let mut is_in_backticks = false;
    split_where(text, separator, |character| {
        is_in_backticks ^= character == '`';
        !is_in_backticks
    })
}

/// Splits a shell's line at each `&&` that is not in single quotes, as that of a path would be.
fn split_commands(line: &str) -> Vec<&str> {
    let mut is_quoted = false;
    let mut is_escaped = false;
    split_where(line, " && ", |character| {
        is_quoted ^= character == '\'' && !is_escaped;
        is_escaped = character == '\\' && !is_quoted && !is_escaped;
        !is_quoted
    })
}

/// Splits `text` at `separator`. `may_split` sees every character in order, and says whether a
/// separator that begins there counts.
fn split_where<'a>(
    text: &'a str,
    separator: &str,
    mut may_split: impl FnMut(char) -> bool,
) -> Vec<&'a str> {
    let mut pieces = Vec::new();
    let mut start = 0;
    for (index, character) in text.char_indices() {
        if may_split(character) && index >= start && text[index..].starts_with(separator) {
            pieces.push(&text[start..index]);
            start = index + separator.len();
        }
    }
    pieces.push(&text[start..]);
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::advice::procedures::{force_stopped, quoted, replace_member};

    #[test]
    fn string_joins_the_commands_that_depend_on_each_other() {
        let procedure = Procedure::new("On m3")
            .step("stop it")
            .run("save it", "save")
            .and_run("force it", "force")
            .discarding("the history")
            .run("check it", "check");
        let advice = Advice::new("it is lost").note("Wait").offer(procedure);
        assert_eq!(
            advice.to_string(),
            "it is lost. Wait. On m3: (1) stop it; (2) save it; (3) force it: `save && force`; \
             (4) check it: `check`. Step 3 discards the history"
        );
    }

    #[test]
    fn advice_survives_its_string_with_any_directory() {
        for directory in [
            "/data",
            "/a. b",
            "/a && b",
            "/it's && b",
            r"/a\",
            "/é: (1) x",
        ] {
            let advice = Advice::new("it has forked")
                .offer(replace_member("To keep the cluster's history", None))
                .note("Think first")
                .offer(force_stopped("To keep this one", &quoted(directory)));
            assert_eq!(Advice::parse(&advice.to_string()), Some(advice));
        }
    }

    #[test]
    fn other_texts_are_no_advice() {
        for text in [
            "",
            "it failed. Run `a && b` on m3. Step 2 discards all",
            "it failed. Now: (1) do it: `a && b`",
            "it failed. Now: (1) do it: `a`; (2) go on: `b && c`",
            "it failed. Now: (1) do it. Step 0 discards all",
            "it failed. Now: (1) do it. Step 1 discards this. Step 1 discards that",
        ] {
            assert_eq!(Advice::parse(text), None, "{text}");
        }
    }
}
