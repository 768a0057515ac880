//! The output of the commands that scripts for etcdctl parse: its lines, and its JSON fields.

use super::keys::print::{header, without_defaults};
use crate::output::encoding::printable_key;
use crate::output::{Format, OutputArgs, one_line};
use crate::pb::etcdserverpb::ResponseHeader;
use anyhow::Result;
use clap::ValueEnum;
use serde_json::{Value, json};
use std::io::{self, IsTerminal};

/// The result of a command, for people and for programs.
pub(super) struct Reply {
    pub(super) text: String,
    pub(super) json: Value,
}

impl Reply {
    /// Returns the reply to a change, whose response has nothing but a header.
    pub(super) fn done(text: String, response_header: Option<ResponseHeader>) -> Self {
        Self::with_fields(text, response_header, json!({}))
    }

    /// Returns a reply with those of `fields` that are neither zero nor empty.
    pub(super) fn with_fields(
        text: String,
        response_header: Option<ResponseHeader>,
        mut fields: Value,
    ) -> Self {
        fields["header"] = header(response_header);
        let json = without_defaults(fields);
        Self { text, json }
    }

    pub(super) fn print(self, output: &OutputArgs) -> Result<()> {
        // An empty list must have no line, or a shell loop would find one entry in it.
        if self.text.is_empty() && output.format == Format::Table {
            return Ok(());
        }
        // Scripts search etcdctl's JSON for text such as `"revision":7`, so it has no spaces.
        if output.format == Format::Json {
            return Style::Simple
                .output()
                .print(&self.json, |_| one_line(&self.json));
        }
        output.print(&self.json, |_| self.text)
    }
}

/// The output formats of a command that has both etcdctl's lines and a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Style {
    /// The lines that etcdctl prints
    Simple,
    /// Aligned columns
    Table,
    /// One JSON document
    Json,
    /// One YAML document
    Yaml,
}

impl Style {
    pub(super) fn output(self) -> OutputArgs {
        let format = match self {
            Self::Simple | Self::Table => Format::Table,
            Self::Json => Format::Json,
            Self::Yaml => Format::Yaml,
        };
        OutputArgs { format }
    }
}

/// Formats a name or a key. A script gets text as it is, and a terminal gets no control characters.
pub(super) fn shown(name: impl AsRef<[u8]>) -> String {
    match str::from_utf8(name.as_ref()) {
        Ok(text) if !io::stdout().is_terminal() => text.to_owned(),
        _ => printable_key(name.as_ref()),
    }
}

/// Formats names, each on a line of its own.
pub(super) fn lines(names: &[String]) -> String {
    Vec::from_iter(names.iter().map(shown)).join("\n")
}
