//! Advice for an operator on a bad day: the situation, numbered steps, and what they discard.
//!
//! Logs and JSON have an [`Advice`] as one line of prose. Errors and RPCs carry the advice itself
//! beside that text, so that the command line can complete its commands and show it as steps.
//!
//! Operators paste commands in a hurry. A procedure that discards data therefore begins with a
//! snapshot or a copy, goes on only if that has succeeded, and uses a new file name every time. A
//! command that does not know how to reach its server ends with a placeholder. A shell rejects that
//! line, so it cannot change whichever server has the default endpoint.
//!
//! - `details`: the metadata in which a server sends advice.
//! - `explanation`: the text of an error, with any advice that it ends with.
//! - `procedures`: the steps that many messages share.

mod details;
mod explanation;
pub(crate) mod procedures;

pub(crate) use crate::pb::kvtool::admin::v1::paragraph::Part;
pub(crate) use crate::pb::kvtool::admin::v1::{Advice, Details, Procedure};
pub use explanation::Explanation;

use crate::pb::kvtool::admin::v1::{Paragraph, Step};
use std::fmt::{self, Display};

/// Stands for the flags that reach the server that gives the advice. A client that has asked that
/// server fills them in.
pub(crate) const OWN_FLAGS: &str = "<connection flags>";
/// Stands for the flags that reach other servers, which only the operator can fill in.
pub(crate) const CLUSTER_FLAGS: &str = "<flags of the cluster>";
/// The note for a command that has `--endpoints`. A client that adds its own credentials drops it.
pub(crate) const MAY_NEED_CREDENTIALS: &str = "The snapshot may need TLS flags or --user";

/// Expands to the command that saves what one server has, without connection flags. The name has no
/// extension, because it is that of a directory if the server has tenants.
macro_rules! save_snapshot {
    () => {
        r#"kvtool snapshot save "$(mktemp -u snapshot.XXXXXX)" --as-is"#
    };
}

/// Expands to a line in backticks that saves a snapshot and then runs `$command` on the same server.
macro_rules! after_snapshot {
    ($command:literal) => {
        concat!(
            "`",
            $crate::advice::save_snapshot!(),
            " <connection flags> && ",
            $command,
            " <connection flags>`"
        )
    };
}

/// Expands to the advice to raise the revision, for a message that has no other steps.
macro_rules! raise_revision {
    () => {
        concat!(
            "raise the cluster's revision, which discards its history, with ",
            $crate::advice::after_snapshot!("kvtool compact --bump-revision 1000000000")
        )
    };
}

pub(crate) use {after_snapshot, raise_revision, save_snapshot};

impl Advice {
    pub(crate) fn new(situation: impl Into<String>) -> Self {
        Self {
            situation: situation.into(),
            paragraphs: Vec::new(),
        }
    }

    pub(crate) fn note(self, sentence: impl Into<String>) -> Self {
        self.with(Part::Note(sentence.into()))
    }

    pub(crate) fn offer(self, procedure: Procedure) -> Self {
        self.with(Part::Procedure(procedure))
    }

    fn with(mut self, part: Part) -> Self {
        self.paragraphs.push(Paragraph { part: Some(part) });
        self
    }

    pub(crate) fn parts(&self) -> impl Iterator<Item = &Part> {
        self.paragraphs.iter().flat_map(|paragraph| &paragraph.part)
    }

    pub(crate) fn steps_mut(&mut self) -> impl Iterator<Item = &mut Step> {
        let paragraphs = self.paragraphs.iter_mut();
        paragraphs.flat_map(|paragraph| match &mut paragraph.part {
            Some(Part::Procedure(procedure)) => procedure.steps.as_mut_slice(),
            _ => &mut [],
        })
    }

    pub(crate) fn remove_note(&mut self, sentence: &str) {
        let note = Some(Part::Note(sentence.to_owned()));
        self.paragraphs.retain(|paragraph| paragraph.part != note);
    }

    fn has_steps(&self) -> bool {
        self.parts().any(|part| matches!(part, Part::Procedure(_)))
    }
}

impl Procedure {
    pub(crate) fn new(condition: impl Into<String>) -> Self {
        Self {
            condition: condition.into(),
            steps: Vec::new(),
        }
    }

    /// Adds a step that has no command.
    pub(crate) fn step(mut self, action: impl Into<String>) -> Self {
        self.steps.push(Step {
            action: action.into(),
            command: None,
            is_chained: false,
            discards: None,
        });
        self
    }

    /// Adds a step with one command.
    pub(crate) fn run(mut self, action: impl Into<String>, command: impl Into<String>) -> Self {
        self.steps.push(Step {
            action: action.into(),
            command: Some(command.into()),
            is_chained: false,
            discards: None,
        });
        self
    }

    /// Adds a command that runs in the same shell as the previous one, and only if that succeeds.
    pub(crate) fn and_run(mut self, action: impl Into<String>, command: impl Into<String>) -> Self {
        self.steps.push(Step {
            action: action.into(),
            command: Some(command.into()),
            is_chained: true,
            discards: None,
        });
        self
    }

    /// Says what the last step discards.
    pub(crate) fn discarding(mut self, loss: impl Into<String>) -> Self {
        if let Some(step) = self.steps.last_mut() {
            step.discards = Some(loss.into());
        }
        self
    }

    /// Returns a sentence for each step that discards something.
    pub(crate) fn losses(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for (number, step) in (1..).zip(&self.steps) {
            if let Some(loss) = &step.discards {
                sentences.push(format!("Step {number} discards {loss}"));
            }
        }
        sentences
    }
}

impl Display for Advice {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.situation)?;
        for part in self.parts() {
            match part {
                Part::Note(sentence) => write!(formatter, ". {sentence}")?,
                Part::Procedure(procedure) => write!(formatter, ". {procedure}")?,
            }
        }
        Ok(())
    }
}

impl Display for Procedure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.condition)?;

        let mut number = 0;
        for chain in self.steps.chunk_by(|_, next| next.is_chained) {
            for step in chain {
                number += 1;
                let separator = if number == 1 { ':' } else { ';' };
                write!(formatter, "{separator} ({number}) {}", step.action)?;
            }

            let commands = Vec::from_iter(chain.iter().filter_map(|step| step.command.as_deref()));
            if !commands.is_empty() {
                write!(formatter, ": `{}`", commands.join(" && "))?;
            }
        }

        for loss in self.losses() {
            write!(formatter, ". {loss}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_joins_the_commands_that_depend_on_each_other() {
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
}
