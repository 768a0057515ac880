//! Checks that the committed completions, man pages and reference match the command line.
//!
//! `KVTOOL_REGENERATE=1 cargo test generated::` regenerates them.
#![allow(clippy::unwrap_used)]

use crate::support;
use clap::{Arg, Command};
use std::collections::{BTreeMap, BTreeSet};
use std::{fs, path::Path};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
/// The reference describes a flag only once if this many commands give it the same meaning.
const SHARED_BY: usize = 8;

#[test]
fn completions_and_man_pages_are_up_to_date() {
    let regenerate = std::env::var_os("KVTOOL_REGENERATE").is_some();
    let mut files = kvtool::testing::generated_files();
    files.push(("docs/reference/commands.md".to_owned(), reference().into()));
    let mut known = BTreeSet::new();
    for (name, content) in files {
        let path = Path::new(ROOT).join(&name);
        if regenerate {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, &content).unwrap();
        }
        assert!(
            fs::read(&path).is_ok_and(|committed| committed == content),
            "{name} is out of date: run KVTOOL_REGENERATE=1 cargo test generated:: and \
             commit the result"
        );
        known.insert(name);
    }
    for directory in ["completions", "man"] {
        for entry in fs::read_dir(Path::new(ROOT).join(directory)).unwrap() {
            let name = format!("{directory}/{}", entry.unwrap().file_name().display());
            if regenerate && !known.contains(&name) {
                fs::remove_file(Path::new(ROOT).join(&name)).unwrap();
                continue;
            }
            assert!(
                known.contains(&name),
                "{name} belongs to no subcommand: remove it"
            );
        }
    }
}

/// Renders the manual's reference of the commands.
fn reference() -> String {
    let tree = kvtool::testing::command();
    let mut page = "# Commands\n\n<!-- tests/toolkit/generated.rs generates this page. -->\n\n\
        `kvtool help COMMAND` and the man pages say more about each flag.\n\n\
        | Command | Purpose |\n|---|---|\n"
        .to_owned();
    for command in tree.get_subcommands() {
        let (name, about) = (command.get_name(), command.get_about().unwrap());
        page += &format!("| [`{name}`](#kvtool-{name}) | {} |\n", escaped(about));
    }
    // Only the program knows the flags that it adds to every command.
    let connection = help_topic("connection");
    let (_, flags) = connection.split_once("\nConnection:\n").unwrap();
    let scripts = help_topic("scripts");
    page += &format!(
        "\n## Connection flags and exit codes\n\n```text\nConnection:\n{flags}\n{scripts}```\n"
    );
    let shared = add_shared_flags(&tree, &mut page);
    add_sections("kvtool", &tree, &shared, &mut page);
    page
}

/// Adds a table of the shared flags for each heading of the help, and returns their rows.
fn add_shared_flags(tree: &Command, page: &mut String) -> BTreeSet<String> {
    let mut uses = BTreeMap::<_, usize>::new();
    let mut commands = vec![tree];
    while let Some(command) = commands.pop() {
        commands.extend(subcommands(command));
        for flag in flags(command).filter(|it| !is_connection(it) && !it.is_positional()) {
            let heading = flag.get_help_heading().unwrap_or("General");
            *uses.entry((heading, row(flag))).or_default() += 1;
        }
    }
    uses.retain(|_, count| *count >= SHARED_BY);

    *page += "\n## Shared flags\n\nEach command's section names those that it takes.\n";
    let shared = Vec::from_iter(uses.into_keys());
    for rows in shared.chunk_by(|a, b| a.0 == b.0) {
        *page += &format!("\n| {} | Meaning |\n|---|---|\n", rows[0].0);
        page.extend(rows.iter().map(|(_, row)| row.as_str()));
    }
    shared.into_iter().map(|(_, row)| row).collect()
}

fn subcommands(parent: &Command) -> impl Iterator<Item = &Command> {
    parent.get_subcommands().filter(|it| !it.is_hide_set())
}

fn flags(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|it| !it.is_hide_set())
}

fn is_connection(flag: &Arg) -> bool {
    flag.get_help_heading() == Some("Connection")
}

fn help_topic(name: &str) -> String {
    let mut help = support::kvtool();
    let output = help.env_clear().args(["help", name]).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

fn add_sections(path: &str, parent: &Command, shared: &BTreeSet<String>, page: &mut String) {
    for command in subcommands(parent) {
        let path = format!("{path} {}", command.get_name());
        let about = escaped(command.get_long_about().or(command.get_about()).unwrap());
        *page += &format!(
            "\n{} {path}\n\n{about}\n",
            "#".repeat(path.split(' ').count())
        );
        if let Some(notes) = command.get_after_long_help().or(command.get_after_help()) {
            *page += &format!("\n```text\n{notes}\n```\n");
        }
        add_flags(command, shared, page);
        add_sections(&path, command, shared, page);
    }
}

/// Adds a table of a command's own flags, and names the others.
fn add_flags(command: &Command, shared: &BTreeSet<String>, page: &mut String) {
    let (named, own): (Vec<_>, _) = flags(command)
        .filter(|it| !is_connection(it))
        .partition(|it| shared.contains(&row(it)));
    if !own.is_empty() {
        *page += "\n| Argument | Meaning |\n|---|---|\n";
        page.extend(own.into_iter().map(row));
    }

    let mut names = Vec::from_iter(named.iter().map(|it| match it.get_long().unwrap() {
        name if name.starts_with("fdb-") => "`--fdb-*`".to_owned(),
        name => format!("`--{name}`"),
    }));
    names.dedup();
    if flags(command).any(is_connection) {
        names.push("the [connection flags](#connection-flags-and-exit-codes)".to_owned());
    }
    if !names.is_empty() {
        *page += &format!("\n[Shared flags](#shared-flags): {}.\n", names.join(", "));
    }
}

fn row(flag: &Arg) -> String {
    let mut words = Vec::from_iter(flag.get_short().map(|it| format!("-{it},")));
    words.extend(flag.get_long().map(|it| format!("--{it}")));
    let mut meaning = flag.get_help().map(ToString::to_string).unwrap_or_default();
    if flag.get_action().takes_values() && !flag.is_require_equals_set() {
        words.extend(
            flag.get_value_names()
                .into_iter()
                .flatten()
                .map(ToString::to_string),
        );
        let values = flag.get_possible_values();
        let values = Vec::from_iter(
            values
                .iter()
                .filter(|it| !it.is_hide_set())
                .map(|it| it.get_name()),
        );
        if !values.is_empty() {
            meaning += &format!(" ({})", values.join(", "));
        }
        if let [default] = flag.get_default_values()
            && !flag.is_hide_default_value_set()
        {
            meaning += &format!(" [default: {}]", default.display());
        }
    }
    format!(
        "| `{}` | {} |\n",
        words.join(" ").replace('|', "\\|"),
        escaped(meaning)
    )
}

/// Keeps Markdown from interpreting a help text, apart from its code spans.
fn escaped(text: impl ToString) -> String {
    let (mut result, mut is_code) = (String::new(), false);
    for c in text.to_string().chars() {
        is_code ^= c == '`';
        result.extend((!is_code && "\\|*<".contains(c)).then_some('\\'));
        result.push(c);
    }
    result
}
