//! The subcommands that read and write single keys.

use crate::cli::commands::keys::service::Service;
use crate::cli::commands::member::Common;
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::output::Format;
use crate::shard::{PAIR_BYTES_MAX, Write};
use anyhow::{Context, Result};
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use clap::Args;
use serde::Serialize;
use std::io::{self, Read, Write as _};

#[derive(Debug, Args)]
pub(super) struct Pair {
    /// Key to write
    #[arg(value_name = "KEY")]
    name: String,
    /// Value to write [default: read from standard input]
    #[arg(value_name = "VALUE")]
    value: Option<String>,
}

impl Pair {
    pub(super) fn read(self) -> Result<(Bytes, Bytes)> {
        let value = match self.value {
            Some(value) => value.into(),
            None => {
                let mut value = Vec::new();
                // One byte beyond the limit is enough for the write to be rejected.
                let mut input = io::stdin().lock().take(PAIR_BYTES_MAX as u64 + 1);
                let read = input.read_to_end(&mut value);
                read.context("cannot read the value")?;
                value.into()
            }
        };
        Ok((self.name.into(), value))
    }
}

#[derive(Serialize)]
struct Found {
    key: String,
    found: bool,
    value_base64: Option<String>,
}

async fn service_at(master: &ClientArgs) -> Result<Service> {
    let dialer = Dialer::new(master)?;
    Service::behind(&dialer, dialer.connect().await?)
}

pub(super) async fn get(key: String, common: Common) -> Result<()> {
    let service = service_at(&common.client).await?;
    let value = service.get(key.as_bytes(), false).await?;

    if common.output.format != Format::Table {
        let found = Found {
            key,
            found: value.is_some(),
            value_base64: value.map(|value| STANDARD.encode(value)),
        };
        return common.output.print(&found, |_| String::new());
    }

    let mut out = io::stdout().lock();
    if let Some(value) = value {
        out.write_all(&value)?;
        out.write_all(b"\n")?;
    }
    Ok(out.flush()?)
}

pub(super) async fn write(client: ClientArgs, write: Write) -> Result<()> {
    let service = service_at(&client).await?;
    service.write(write, None).await?;
    Ok(())
}
