//! The help of one command, and the descriptions of flags.

use super::full_name;
use super::page::{Page, Row};
use super::topics::{COMMAND_WITH_ALL_TOPICS, TOPICS, Topic, purpose_of_task};
use clap::builder::StyledStr;
use clap::{Arg, Command};

const ARGUMENTS: &str = "Arguments";
const OPTIONS: &str = "Options";
/// The commands that only kvtool's own developers need, which the short help leaves out.
const FOR_DEVELOPERS: [&str; 2] = ["kvtool bench all", "kvtool bench memory"];

/// How much a page says.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Detail {
    /// One sentence for each flag, and no JSON fields.
    Summary,
    Full,
}

/// The flags under one heading.
pub(super) struct Section<'a> {
    heading: &'a str,
    flags: Vec<&'a Arg>,
}

impl Section<'_> {
    /// Returns the word that selects this section in `kvtool help serve TASK`.
    pub(super) fn name(&self) -> String {
        if self.heading == OPTIONS {
            return "general".to_owned();
        }
        self.heading.to_lowercase().replace(' ', "-")
    }

    pub(super) fn write(&self, page: &mut Page, detail: Detail) {
        let rows = self.flags.iter().map(|flag| flag_row(flag, detail));
        page.list(self.heading, &Vec::from_iter(rows));
    }
}

/// Writes the help of a command, which must have been built.
pub(super) fn write(page: &mut Page, command: &Command, detail: Detail) {
    page.paragraphs(&text(command.get_long_about().or(command.get_about())));
    page.usage(&usage(command));
    let examples = command.get_before_long_help().or(command.get_before_help());
    page.paragraphs(&text(examples));

    let subcommands = command
        .get_subcommands()
        .filter(|inner| !inner.is_hide_set())
        .filter(|inner| detail == Detail::Full || !FOR_DEVELOPERS.contains(&full_name(inner)));
    page.list("Commands", &Vec::from_iter(subcommands.map(command_row)));

    let mut pointers = Vec::new();
    if tasks(command).is_empty() {
        pointers = write_own_flags(page, command, detail);
    } else if detail == Detail::Summary {
        write_common_flags(page, command);
    } else {
        for section in sections(listed_flags(command)) {
            section.write(page, detail);
        }
    }

    let notes = text(match detail {
        Detail::Summary => command.get_after_help(),
        Detail::Full => command.get_after_long_help().or(command.get_after_help()),
    });
    let mut omitted = "Each flag in detail";
    for paragraph in notes.split("\n\n") {
        if detail == Detail::Summary && lists_fields(paragraph) {
            omitted = "Each flag in detail, and the JSON fields";
        } else {
            page.paragraphs(paragraph);
        }
    }

    if detail == Detail::Summary {
        pointers.push(Row::new(help_command(command), omitted));
    }
    page.list("More help", &pointers);
}

/// Writes the text of a topic, and its flags.
pub(super) fn write_topic(page: &mut Page, topic: &Topic) {
    for paragraphs in topic.texts {
        page.paragraphs(paragraphs);
    }

    let sample = command_with_all_topics();
    let flags = listed_flags(&sample).filter(|flag| has_heading_of(topic, flag));
    for section in sections(flags) {
        section.write(page, Detail::Full);
    }
}

/// Returns the sections of a command that has too many flags for one page. Such a command marks
/// the less common ones with `hide_short_help`. Other commands have no tasks.
pub(super) fn tasks(command: &Command) -> Vec<Section<'_>> {
    if !command.get_arguments().any(Arg::is_hide_short_help_set) {
        return Vec::new();
    }
    sections(listed_flags(command).filter(|flag| !flag.is_positional()))
}

pub(super) fn command_row(command: &Command) -> Row {
    Row::new(command.get_name(), text(command.get_about()))
}

/// Writes the flags that no topic explains, and returns pointers to the topics of the others.
fn write_own_flags(page: &mut Page, command: &Command, detail: Detail) -> Vec<Row> {
    let sample = command_with_all_topics();
    let mut own = Vec::from_iter(listed_flags(command));
    let mut pointers = Vec::new();

    for topic in &TOPICS {
        // A command may add a flag of its own under a shared heading, which the topic lacks.
        let is_shared = |flag: &Arg| {
            let is_same = |other: &Arg| other.get_long() == flag.get_long();
            let mut shared = listed_flags(&sample).filter(|other| has_heading_of(topic, other));
            has_heading_of(topic, flag) && shared.any(is_same)
        };
        if own.iter().any(|flag| is_shared(flag)) {
            own.retain(|flag| !is_shared(flag));
            pointers.push(topic.pointer());
        }
    }

    for section in sections(own.into_iter()) {
        section.write(page, detail);
    }
    pointers
}

/// Writes the common flags of a command that has tasks, and the list of those.
fn write_common_flags(page: &mut Page, command: &Command) {
    let summary = |flag| flag_row(flag, Detail::Summary);
    let arguments = listed_flags(command).filter(|flag| flag.is_positional());
    page.list(ARGUMENTS, &Vec::from_iter(arguments.map(summary)));

    let tasks = tasks(command);
    let flags = tasks.iter().flat_map(|task| task.flags.iter().copied());
    let common = flags.filter(|flag| !flag.is_hide_short_help_set());
    page.list("Common options", &Vec::from_iter(common.map(summary)));

    let names = tasks.iter().map(Section::name);
    let rows = names.map(|name| Row::new(name.as_str(), purpose_of_task(&name)));
    let title = format!("All options, with `{} TASK`", help_command(command));
    page.list(&title, &Vec::from_iter(rows));
}

fn command_with_all_topics() -> Command {
    let root = crate::cli::command();
    let found = root.find_subcommand(COMMAND_WITH_ALL_TOPICS);
    let mut command = found.cloned().unwrap_or_default();
    command.build();
    command
}

fn has_heading_of(topic: &Topic, flag: &Arg) -> bool {
    let heading = flag.get_help_heading().unwrap_or_default();
    topic
        .heading
        .is_some_and(|start| heading.starts_with(start))
}

/// Returns the arguments of a command, without the hidden ones and those that every program has.
fn listed_flags(command: &Command) -> impl Iterator<Item = &Arg> {
    let is_universal = |flag: &Arg| matches!(flag.get_long(), Some("help" | "version"));
    let flags = command.get_arguments();
    flags.filter(move |flag| !flag.is_hide_set() && !is_universal(flag))
}

/// Groups flags by their headings. Positional arguments and flags without a heading come first.
fn sections<'a>(flags: impl Iterator<Item = &'a Arg>) -> Vec<Section<'a>> {
    let empty = |heading: &'a str| Section {
        heading,
        flags: Vec::new(),
    };
    let mut sections = vec![empty(ARGUMENTS), empty(OPTIONS)];

    for flag in flags {
        let heading = if flag.is_positional() {
            ARGUMENTS
        } else {
            flag.get_help_heading().unwrap_or(OPTIONS)
        };
        match sections
            .iter_mut()
            .find(|section| section.heading == heading)
        {
            Some(section) => section.flags.push(flag),
            None => sections.push(Section {
                heading,
                flags: vec![flag],
            }),
        }
    }

    sections.retain(|section| !section.flags.is_empty());
    sections
}

/// Returns whether a paragraph has a title such as "JSON and YAML fields:".
fn lists_fields(paragraph: &str) -> bool {
    let title = paragraph.lines().next().unwrap_or_default();
    title.ends_with(':') && title.to_lowercase().contains("fields")
}

/// Returns the command that shows the full help, also for a program such as `kvtool-compact`.
fn help_command(command: &Command) -> String {
    let path = full_name(command).trim_start_matches("kvtool");
    format!("kvtool help {}", path.trim_start_matches([' ', '-']))
}

/// Returns the forms of a command line. If one of several flags is required, each gets a line.
fn usage(command: &Command) -> String {
    let rendered = command.clone().render_usage().to_string();
    let usage = rendered.trim_start_matches("Usage: ");

    let mut groups = command.get_groups().filter(|group| group.is_required_set());
    let Some(group) = groups.next() else {
        return usage.to_owned();
    };
    let members = group
        .get_args()
        .filter_map(|id| command.get_arguments().find(|flag| flag.get_id() == id));
    let choices = Vec::from_iter(members.map(ToString::to_string));

    let notation = format!("<{}>", choices.join("|"));
    if !usage.contains(&notation) {
        return usage.to_owned();
    }
    let lines = choices
        .iter()
        .map(|choice| usage.replace(&notation, choice));
    Vec::from_iter(lines).join("\n       ")
}

fn flag_row(flag: &Arg, detail: Detail) -> Row {
    let term = match flag.get_short() {
        Some(short) if flag.get_long().is_some() => format!("-{short}, {flag}"),
        _ => flag.to_string(),
    };

    let mut description = text(flag.get_help());
    description += &values(flag);
    if detail == Detail::Full {
        description += &other_spellings(flag);
        description += &details(flag);
    }
    Row::new(term, description)
}

/// Describes the possible values and the default.
fn values(flag: &Arg) -> String {
    let mut notes = String::new();
    if !flag.get_action().takes_values() {
        return notes;
    }

    let possible = flag.get_possible_values();
    let visible = possible.iter().filter(|value| !value.is_hide_set());
    let names = Vec::from_iter(visible.map(|value| value.get_name()));
    if !names.is_empty() && names != ["true", "false"] && !flag.is_hide_possible_values_set() {
        notes += &format!(" [values: {}]", names.join(", "));
    }

    let defaults = flag.get_default_values().iter();
    let default = Vec::from_iter(defaults.map(|value| value.to_string_lossy())).join(",");
    if !default.is_empty() && !flag.is_hide_default_value_set() {
        notes += &format!(" [default: {default}]");
    }
    notes
}

/// Names the aliases and the environment variable, but never its value, which may be a password.
fn other_spellings(flag: &Arg) -> String {
    let mut notes = String::new();
    for alias in flag.get_visible_short_aliases().unwrap_or_default() {
        notes += &format!(" [alias: -{alias}]");
    }
    for alias in flag.get_visible_aliases().unwrap_or_default() {
        notes += &format!(" [alias: --{alias}]");
    }
    if let Some(variable) = flag.get_env() {
        notes += &format!(" [env: {}]", variable.display());
    }
    notes
}

/// Returns the paragraphs after the summary, and the meaning of each value. Each begins a new line.
fn details(flag: &Arg) -> String {
    let summary = text(flag.get_help());
    let long_help = text(flag.get_long_help());
    let rest = long_help.strip_prefix(&summary).unwrap_or(&long_help);
    let mut details = format!("\n{}", rest.trim_start_matches('.'));

    for value in flag.get_possible_values() {
        if let Some(meaning) = value.get_help()
            && !value.is_hide_set()
        {
            details += &format!("\n{}: {meaning}", value.get_name());
        }
    }
    details
}

fn text(styled: Option<&StyledStr>) -> String {
    styled.map(ToString::to_string).unwrap_or_default()
}
