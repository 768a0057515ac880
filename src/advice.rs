//! Advice for an operator on a bad day: the situation, numbered steps, and what they discard.
//!
//! Logs, RPCs and JSON carry an [`Advice`] as one string, which reads as prose. The command line
//! parses that string again, and shows it as steps in a terminal.
//!
//! Operators paste commands in a hurry. A procedure that discards data therefore begins with a
//! snapshot or a copy, goes on only if that has succeeded, and uses a new file name every time. A
//! command that does not know how to reach its server ends with a placeholder. A shell rejects that
//! line, so it cannot change whichever server has the default endpoint.
//!
//! - `parse`: reads the string.
//! - `procedures`: the steps that many messages share.

mod parse;
pub(crate) mod procedures;

pub(crate) use parse::split_prose;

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

/// What has happened, and what the operator can do. No text in it ends with a period.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Advice {
    /// Begins in lowercase, like any error.
    pub(crate) situation: String,
    pub(crate) parts: Vec<Part>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Part {
    /// One sentence.
    Note(String),
    Procedure(Procedure),
}

/// One way out of a situation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Procedure {
    /// When and where to take the steps, such as "Otherwise, on m3".
    pub(crate) condition: String,
    pub(crate) steps: Vec<Step>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Step {
    /// An imperative in lowercase.
    pub(crate) action: String,
    pub(crate) command: Option<String>,
    /// Whether the command may run only if that of the previous step has succeeded. The string
    /// joins such commands with `&&`.
    pub(crate) is_chained: bool,
    pub(crate) discards: Option<String>,
}

impl Advice {
    pub(crate) fn new(situation: impl Into<String>) -> Self {
        Self {
            situation: situation.into(),
            parts: Vec::new(),
        }
    }

    pub(crate) fn note(mut self, sentence: impl Into<String>) -> Self {
        self.parts.push(Part::Note(sentence.into()));
        self
    }

    pub(crate) fn offer(mut self, procedure: Procedure) -> Self {
        self.parts.push(Part::Procedure(procedure));
        self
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
        for part in &self.parts {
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
