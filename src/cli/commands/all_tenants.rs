//! Repeats a command for each instance of a server.

pub(super) use super::each::Reported;

use super::each::{Named, Repetition};
use crate::client::Client;
use crate::client::endpoint::ClientArgs;
use crate::copy::upstream::tenants::{self, Manifest};
use crate::output::OutputArgs;
use anyhow::Result;
use serde::Serialize;

#[derive(Serialize)]
struct Reports<R> {
    tenants: Vec<Named<R>>,
}

/// Returns the instances of the server.
pub(super) async fn list(client: &ClientArgs) -> Result<Manifest> {
    let client = Client::connect(client).await?;
    let (listed, reserved) = tenants::list_with_reserved(&client).await?;
    let mut manifest = Manifest::of(&listed);
    manifest.reserved = reserved;
    Ok(manifest)
}

/// Calls `run` with the name of each instance, and prints all reports at the end. A failure does
/// not stop the loop unless the user has interrupted the command. The first error is returned.
/// Instances that wait for a restore are an error too.
pub(super) async fn each<R: Serialize>(
    manifest: &Manifest,
    output: &OutputArgs,
    draw: impl Fn(&R) -> String,
    mut run: impl AsyncFnMut(&str) -> Result<Reported<R>>,
) -> Result<()> {
    let mut repetition = Repetition::new(manifest.tenants.len());
    let mut tenants = Vec::new();
    for name in manifest.tenants.keys() {
        tenants.push(repetition.run(name, Box::pin(run(name))).await?);
    }

    output.print(&Reports { tenants }, |Reports { tenants }| {
        tenants.iter().map(|tenant| tenant.draw(&draw)).collect()
    })?;
    repetition.finish()?;
    manifest.check_complete()
}
