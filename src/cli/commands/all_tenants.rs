//! `--all-tenants`: repeats a command for each instance of a server.

use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::client::{Client, tenant};
use crate::error::{Interrupted, UsageError};
use crate::output::{OutputArgs, progress};
use crate::upstream::tenants::{self, Manifest, some_of};
use anyhow::{Result, ensure};
use clap::Args;
use serde::Serialize;
use std::io::IsTerminal;

#[derive(Debug, Clone, Copy, Args)]
pub(super) struct AllTenantsArgs {
    /// Cover all instances of a server that has tenants
    ///
    /// The certificate must be in the server's --instances-operators. A failure does not keep the
    /// command from the other instances.
    #[arg(long)]
    all_tenants: bool,
}

impl AllTenantsArgs {
    pub(super) fn is_set(self) -> Result<bool> {
        ensure!(
            !self.all_tenants || tenant::selected().is_none(),
            UsageError::new("--all-tenants conflicts with --tenant")
        );
        Ok(self.all_tenants)
    }
}

/// A report, and whether the command has nevertheless failed.
pub(super) type Reported<R> = (R, Result<()>);

#[derive(Serialize)]
struct Reports<R> {
    tenants: Vec<Named<R>>,
}

#[derive(Serialize)]
struct Named<R> {
    name: String,
    error: Option<String>,
    #[serde(flatten)]
    report: Option<R>,
}

/// Returns the instances of the server.
pub(super) async fn list(client: &ClientArgs) -> Result<Manifest> {
    let client = Client::connect(client).await?;
    Ok(Manifest::of(&tenants::list(&client).await?))
}

/// Selects each instance in turn, calls `run`, and prints all reports at the end. A failure does
/// not stop the loop unless the user has interrupted the command. The first error is returned.
pub(super) async fn each<R: Serialize>(
    manifest: &Manifest,
    output: &OutputArgs,
    draw: impl Fn(&R) -> String,
    mut run: impl AsyncFnMut(&str) -> Result<Reported<R>>,
) -> Result<()> {
    let mut tenants = Vec::new();
    let mut failed = Vec::new();
    let mut first_error = None;
    for (index, name) in manifest.tenants.keys().enumerate() {
        // A progress bar would collide with those of the instance's steps.
        if std::io::stderr().is_terminal() {
            let number = index + 1;
            let count = manifest.tenants.len();
            progress::note(format_args!("{number} of {count}: {}", some_of(&[name])));
        }

        tenant::select(Some(name));
        let (report, outcome) = match progress::about(name, run(name)).await {
            Ok((report, outcome)) => (Some(report), outcome),
            Err(error) if error.is::<Interrupted>() => return Err(error),
            Err(error) => (None, Err(error)),
        };

        let error = outcome.as_ref().err().map(error_message);
        if error.is_some() {
            failed.push(name.clone());
        }
        first_error = first_error.or(outcome.err());
        tenants.push(Named {
            name: name.clone(),
            error,
            report,
        });
    }

    output.print(&Reports { tenants }, |Reports { tenants }| {
        let draw_tenant = |tenant: &Named<R>| {
            let report = tenant.report.iter().map(&draw);
            let lines = report.chain(tenant.error.iter().map(|error| format!("failed: {error}")));
            let text = Vec::from_iter(lines)
                .join("\n")
                .trim_end()
                .replace('\n', "\n  ");
            format!("{}:\n  {text}\n", some_of(&[&tenant.name]))
        };
        tenants.iter().map(draw_tenant).collect()
    })?;

    match first_error {
        Some(error) => Err(error.context(format!("the command failed for {}", some_of(&failed)))),
        None => Ok(()),
    }
}
