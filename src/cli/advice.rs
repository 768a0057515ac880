//! Shows advice and other long messages: as steps in a terminal, and as one line elsewhere.

use super::help::break_command;
use crate::advice::{Advice, Explanation, MAY_NEED_CREDENTIALS, OWN_FLAGS, Part, Procedure};
use crate::output::encoding::shell_word;
use crate::output::terminal;

const WIDTH_MIN: usize = 40;
/// Longer lines of prose are hard to read.
const WIDTH_MAX: usize = 100;
const COMMAND_INDENT: &str = "       ";
const ENDPOINTS: &str = "--endpoints=";

/// Returns `message` as its reader should see it.
///
/// `flags` reach the server that has sent it, if that is known. `width` is that of the terminal, or
/// `None` for a file or a pipe.
pub(super) fn show(
    message: &Explanation,
    flags: Option<&[String]>,
    width: Option<usize>,
) -> String {
    let Some(mut advice) = message.advice().cloned() else {
        // A message of several lines has a layout of its own.
        return match width {
            Some(width) if message.len() > 2 * width && !message.contains('\n') => {
                fill(message, "", "", width)
            }
            _ => message.to_string(),
        };
    };
    if let Some(flags) = flags {
        add_flags(&mut advice, flags);
    }

    match width {
        Some(width) => draw(&advice, width),
        None => without_controls(&advice.to_string()),
    }
}

/// The advice that servers have sent. All members of a cluster often send the same.
#[derive(Default)]
pub(super) struct Received {
    messages: Vec<Message>,
}

struct Message {
    explanation: Explanation,
    senders: Vec<String>,
    /// The endpoint of the first sender.
    endpoint: String,
}

impl Received {
    /// Keeps `explanation` if it has advice, and returns whether it has.
    pub(super) fn add(&mut self, sender: &str, endpoint: &str, explanation: Explanation) -> bool {
        if explanation.advice().is_none() {
            return false;
        }

        match self
            .messages
            .iter_mut()
            .find(|known| known.explanation == explanation)
        {
            Some(known) => known.senders.push(sender.to_owned()),
            None => self.messages.push(Message {
                explanation,
                senders: vec![sender.to_owned()],
                endpoint: endpoint.to_owned(),
            }),
        }
        true
    }

    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        self.messages.iter().map(|message| &*message.explanation)
    }

    /// Draws each advice once, for stdout. `flags` are the connection flags of this command, if
    /// they are valid for the senders.
    pub(super) fn draw(&self, flags: Option<&[String]>) -> Vec<String> {
        let draw_one = |message: &Message| {
            let flags = flags.map(|flags| with_endpoint(flags, &message.endpoint));
            let explanation = message.explanation.context(message.senders.join(", "));
            show(&explanation, flags.as_deref(), terminal::width())
        };
        self.messages.iter().map(draw_one).collect()
    }
}

fn with_endpoint(flags: &[String], endpoint: &str) -> Vec<String> {
    let mut replaced = vec![format!("{ENDPOINTS}{}", shell_word(endpoint))];
    let others = flags.iter().filter(|flag| !flag.starts_with(ENDPOINTS));
    replaced.extend(others.cloned());
    replaced
}

/// Completes the commands for the server that `flags` reach, and for those that the advice names.
fn add_flags(advice: &mut Advice, flags: &[String]) {
    // A command that names its server is about all of that server's data, and not one tenant's.
    let is_credential =
        |flag: &&String| !flag.starts_with(ENDPOINTS) && !flag.starts_with("--tenant=");
    let credentials = Vec::from_iter(flags.iter().filter(is_credential));
    let uses_tls = flags.iter().any(|flag| flag.contains("https://"));

    let mut is_complete = true;
    for command in advice.steps_mut().flat_map(|step| &mut step.command) {
        if let Some(start) = command.strip_suffix(OWN_FLAGS) {
            *command = format!("{start}{}", flags.join(" ")).trim_end().to_owned();
        } else if let Some((_, url)) = command.split_once(ENDPOINTS) {
            // A user who connects with TLS must not be led to send a password without it.
            if uses_tls && !url.contains("https://") {
                is_complete = false;
                continue;
            }
            for flag in &credentials {
                *command += &format!(" {flag}");
            }
        }
    }

    if is_complete {
        advice.remove_note(MAY_NEED_CREDENTIALS);
    }
}

fn draw(advice: &Advice, width: usize) -> String {
    let paragraph = |sentences: &[String]| fill(&(sentences.join(". ") + "."), "", "", width);
    let mut blocks = vec![paragraph(std::slice::from_ref(&advice.situation))];

    let mut sentences = Vec::new();
    for part in advice.parts() {
        match part {
            Part::Note(sentence) => sentences.push(sentence.clone()),
            Part::Procedure(procedure) => {
                if !sentences.is_empty() {
                    blocks.push(paragraph(&sentences));
                }
                blocks.push(draw_steps(procedure, width));
                sentences = procedure.losses();
            }
        }
    }

    if !sentences.is_empty() {
        blocks.push(paragraph(&sentences));
    }
    blocks.join("\n\n")
}

/// Draws the condition and the numbered steps. Each command has lines of its own, and can be pasted.
pub(super) fn draw_steps(procedure: &Procedure, width: usize) -> String {
    let mut lines = vec![fill(&format!("{}:", procedure.condition), "", "", width)];
    for (number, step) in (1..).zip(&procedure.steps) {
        // One line of prose has `&&` to stop after a failure. Here the reader has to.
        let action = if step.is_chained {
            format!("If that succeeds, {}", step.action)
        } else {
            capitalized(&step.action)
        };
        let end = if step.command.is_some() { ':' } else { '.' };
        let label = format!("  {number}. ");
        lines.push(fill(&format!("{action}{end}"), &label, "     ", width));

        if let Some(command) = &step.command {
            let room = width.max(WIDTH_MIN) - COMMAND_INDENT.len();
            for line in break_command(&without_controls(command), room) {
                lines.push(format!("{COMMAND_INDENT}{line}"));
            }
        }
    }
    lines.join("\n")
}

/// Breaks prose into lines, but never within backticks. The first line begins with `label`, and the
/// others with `indent`.
pub(super) fn fill(text: &str, label: &str, indent: &str, width: usize) -> String {
    let width = width.clamp(WIDTH_MIN, WIDTH_MAX);
    let text = without_controls(text);

    let mut lines: Vec<String> = Vec::new();
    let mut is_in_backticks = false;
    let words = text.split(|character| {
        is_in_backticks ^= character == '`';
        character == ' ' && !is_in_backticks
    });
    for word in words {
        match lines.last_mut() {
            None => lines.push(format!("{label}{word}")),
            Some(line) if line.len() + word.len() < width => *line += &format!(" {word}"),
            Some(_) => lines.push(format!("{indent}{word}")),
        }
    }
    lines.join("\n")
}

fn capitalized(text: &str) -> String {
    let mut characters = text.chars();
    let first = characters.next().map(|first| first.to_ascii_uppercase());
    first.into_iter().chain(characters).collect()
}

/// Keeps a server's text from controlling the terminal.
fn without_controls(text: &str) -> String {
    text.replace(char::is_control, "?")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::advice::CLUSTER_FLAGS;

    fn lost_quorum(url: &str) -> Explanation {
        let procedure = Procedure::new("Otherwise, on m3")
            .run(
                "save it",
                format!("kvtool snapshot save a --endpoints={url}"),
            )
            .and_run("continue", "kvtool force-new-cluster --online")
            .discarding("the old revisions");
        Advice::new("no quorum")
            .note("Bring the disks back")
            .offer(procedure)
            .note(MAY_NEED_CREDENTIALS)
            .into()
    }

    fn flags() -> [String; 3] {
        ["--endpoints=https://m1", "--cacert=ca.crt", "--tenant=a"].map(String::from)
    }

    #[test]
    fn terminal_shows_steps_with_the_credentials_of_the_connection() {
        let shown = show(&lost_quorum("https://m3"), Some(&flags()), Some(60));
        let expected = [
            "no quorum.",
            "",
            "Bring the disks back.",
            "",
            "Otherwise, on m3:",
            "  1. Save it:",
            "       kvtool snapshot save a --endpoints=https://m3 \\",
            "             --cacert=ca.crt",
            "  2. If that succeeds, continue:",
            "       kvtool force-new-cluster --online",
            "",
            "Step 2 discards the old revisions.",
        ];
        assert_eq!(shown, expected.join("\n"));
    }

    #[test]
    fn credentials_of_a_tls_connection_go_to_no_plain_url() {
        let text = lost_quorum("http://m3");
        assert_eq!(show(&text, Some(&flags()), None), &*text);
    }

    #[test]
    fn only_commands_for_the_sender_get_its_endpoint() {
        let procedure = Procedure::new("Now")
            .raise_revision(CLUSTER_FLAGS)
            .run_after_snapshot("copy again", "kvtool resync");
        let text = Explanation::from(Advice::new("it differs").offer(procedure));

        let mut received = Received::default();
        assert!(received.add("m2", "https://m2", text.clone()));
        assert!(received.add("m3", "https://m3", text.clone()));
        assert!(!received.add("m3", "https://m3", "no leader".into()));
        assert_eq!(received.texts().count(), 1);

        let shown = show(&text, Some(&with_endpoint(&flags(), "https://m2")), None);
        assert!(shown.contains("resync --endpoints=https://m2 --cacert=ca.crt --tenant=a`"));
        assert!(shown.contains(&format!("1000000000 {CLUSTER_FLAGS}`")));
    }

    #[test]
    fn server_cannot_control_the_terminal() {
        let text = lost_quorum("\x1b[2J").context("\x1b[2J");
        for width in [None, Some(80)] {
            assert!(!show(&text, None, width).contains('\x1b'));
        }
    }
}
