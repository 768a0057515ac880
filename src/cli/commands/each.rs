//! Repeats a command for several tenants or groups, and collects the reports.

use crate::client::errors::error_message;
use crate::copy::upstream::tenants::some_of;
use crate::error::Interrupted;
use crate::output::progress;
use anyhow::Result;
use serde::Serialize;
use std::io::IsTerminal;
use std::pin::Pin;

/// A report, and whether the command has nevertheless failed.
pub(super) type Reported<R> = (R, Result<()>);

/// The result of a command for one tenant or group.
#[derive(Serialize)]
pub(super) struct Named<R> {
    name: String,
    error: Option<String>,
    #[serde(flatten)]
    report: Option<R>,
}

impl<R> Named<R> {
    /// Returns the name, and below it the indented text of the report and the error.
    pub(super) fn draw(&self, draw_report: impl Fn(&R) -> String) -> String {
        let mut lines = Vec::new();
        if let Some(report) = &self.report {
            lines.push(draw_report(report).trim_end().to_owned());
        }
        if let Some(error) = &self.error {
            lines.push(format!("failed: {error}"));
        }

        let text = lines.join("\n").trim_end().replace('\n', "\n  ");
        format!("{}:\n  {text}\n", some_of(&[&self.name]))
    }
}

/// The progress of a repeated command.
pub(super) struct Repetition {
    total: usize,
    started: usize,
    failed: Vec<String>,
    first_error: Option<anyhow::Error>,
}

impl Repetition {
    pub(super) fn new(total: usize) -> Self {
        Self {
            total,
            started: 0,
            failed: Vec::new(),
            first_error: None,
        }
    }

    /// Runs the command for `name`. Its failure is only recorded, unless the user has interrupted
    /// the command. The box keeps the futures of the callers small enough for a debug build's stack.
    pub(super) async fn run<R>(
        &mut self,
        name: &str,
        command: Pin<Box<impl Future<Output = Result<Reported<R>>>>>,
    ) -> Result<Named<R>> {
        self.started += 1;
        // A progress bar would collide with those of the command's own steps.
        if std::io::stderr().is_terminal() {
            let Self { started, total, .. } = self;
            progress::note(format_args!("{started} of {total}: {}", some_of(&[name])));
        }

        let (report, outcome) = match progress::about(name, command).await {
            Ok((report, outcome)) => (Some(report), outcome),
            Err(error) if error.is::<Interrupted>() => return Err(error),
            Err(error) => (None, Err(error)),
        };

        let named = Named {
            name: name.to_owned(),
            error: outcome.as_ref().err().map(error_message),
            report,
        };
        if let Err(error) = outcome {
            self.failed.push(name.to_owned());
            self.first_error.get_or_insert(error);
        }
        Ok(named)
    }

    /// Returns the first error, if there was one.
    pub(super) fn finish(self) -> Result<()> {
        let Some(error) = self.first_error else {
            return Ok(());
        };
        Err(error.context(format!("the command failed for {}", some_of(&self.failed))))
    }
}
