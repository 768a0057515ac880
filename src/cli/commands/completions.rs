//! Shell completions and man pages, generated from the clap command tree so that they always match
//! it.

use crate::cli;
use anyhow::Result;
use clap::{Args, Command, ValueEnum};
use clap_complete::Shell;
use clap_mangen::{
    Man,
    roff::{Roff, bold, roman},
};
use std::io::{self, Write};

/// Print a shell completion script
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool completions bash >/etc/bash_completion.d/kvtool
  kvtool completions zsh >~/.zfunc/_kvtool
  kvtool completions fish >~/.config/fish/completions/kvtool.fish")]
pub struct CompletionsArgs {
    /// Shell to generate completions for
    shell: Shell,
}

pub(crate) fn run(args: &CompletionsArgs) -> Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(&completions(args.shell))?;
    out.flush()?;
    Ok(())
}

/// Returns the path and content of every generated file in the repository.
///
/// # Errors
///
/// Fails if a man page cannot be rendered.
pub fn files() -> io::Result<Vec<(String, Vec<u8>)>> {
    let mut files = Vec::new();
    for shell in Shell::value_variants() {
        let name = clap_complete::Generator::file_name(shell, "kvtool");
        files.push((format!("completions/{name}"), completions(*shell)));
    }

    let mut tree = cli::command().disable_help_subcommand(true);
    tree.build();
    man_pages(&tree, &mut files)?;
    Ok(files)
}

fn man_pages(command: &Command, files: &mut Vec<(String, Vec<u8>)>) -> io::Result<()> {
    let (name, page) = man_page(command.clone())?;
    files.push((format!("man/{name}"), page));

    for subcommand in command.get_subcommands() {
        if !subcommand.is_hide_set() {
            man_pages(subcommand, files)?;
        }
    }
    Ok(())
}

fn completions(shell: Shell) -> Vec<u8> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut cli::command(), "kvtool", &mut script);
    script
}

fn man_page(command: Command) -> io::Result<(String, Vec<u8>)> {
    let notes = command
        .get_after_long_help()
        .or(command.get_after_help())
        .map(ToString::to_string)
        .unwrap_or_default();
    let examples = command.get_before_help().map(ToString::to_string);
    let with_options = command.get_arguments().next().is_some();
    let with_subcommands = command.has_subcommands();
    let environment = render_environment(&command);
    let man = Man::new(command)
        .source(concat!("kvtool ", env!("CARGO_PKG_VERSION")))
        .manual("kvtool");

    let mut page = Vec::new();
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    man.render_synopsis_section(&mut page)?;
    man.render_description_section(&mut page)?;
    render_notes(&examples.unwrap_or_default()).to_writer(&mut page)?;
    if with_options {
        man.render_options_section(&mut page)?;
    }
    if with_subcommands {
        man.render_subcommands_section(&mut page)?;
    }
    environment.to_writer(&mut page)?;

    // A title such as `Examples:` starts its own section. Notes that begin without one would seem
    // to belong to the previous section, so they get a heading.
    if notes
        .lines()
        .next()
        .is_some_and(|line| !line.ends_with(':'))
    {
        page.extend(b".SH NOTES\n");
    }
    render_notes(&notes).to_writer(&mut page)?;
    Ok((man.get_filename(), page))
}

/// Renders the ENVIRONMENT section.
fn render_environment(command: &Command) -> Roff {
    let mut page = Roff::new();
    let variables: Vec<_> = command
        .get_arguments()
        .filter_map(|flag| flag.get_env()?.to_str().zip(flag.get_long()))
        .collect();

    if !variables.is_empty() {
        page.control("SH", ["ENVIRONMENT"]);
        page.text([roman("A flag overrides its environment variable.")]);
    }
    for (variable, flag) in variables {
        page.control("TP", []);
        page.text([bold(variable)]);
        page.text([roman(format!("equivalent to --{flag}"))]);
    }
    page
}

/// Renders `after_help` text: paragraphs are filled, and titled blocks keep their line breaks.
fn render_notes(notes: &str) -> Roff {
    let mut page = Roff::new();
    for paragraph in notes.split("\n\n") {
        match paragraph.split_once(":\n") {
            Some((title, block)) if block.starts_with(' ') => {
                page.control("SH", [title.to_uppercase().as_str()]);
                page.control("nf", []);
                for line in block.lines() {
                    page.text([roman(line)]);
                }
                page.control("fi", []);
            }
            _ if paragraph.is_empty() => {}
            _ => {
                page.control("PP", []);
                page.text([roman(paragraph)]);
            }
        }
    }
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_keep_their_examples_line_by_line() {
        let page = render_notes("Examples:\n  a\n  b\n\nWords that\nflow.").to_roff();
        assert_eq!(
            page,
            ".SH EXAMPLES\n.nf\n  a\n  b\n.fi\n.PP\nWords that\nflow.\n"
        );
    }
}
