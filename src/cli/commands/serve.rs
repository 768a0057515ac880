//! `kvtool serve`: runs a server.

use crate::server::settings::{Layers, Log, RawSettings, Settings};
use crate::server::{logging, serve};
use anyhow::{Context, Result};
use clap::Args;
use std::io::{self, Write};
use std::path::PathBuf;

/// Run an etcd v3 server
///
/// Every setting can be given as a flag (--data-dir), an environment variable (KVTOOL_DATA_DIR) or
/// a config file key (data-dir). Flags override the environment, which overrides the config file.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool serve
  kvtool serve --data-dir /var/lib/kvtool --listen-client-urls http://0.0.0.0:2379 \\
      --advertise-client-urls http://10.0.0.5:2379
  kvtool serve --config-file kvtool.yaml --print-config
  kvtool serve --name a --listen-peer-urls http://10.0.0.5:2380 \\
      --initial-cluster a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380

On SIGTERM or SIGINT, the server stops accepting requests, gives requests in progress five seconds
to finish, and closes the data directory. A second signal exits immediately. No acknowledged write
is lost in either case.")]
pub struct ServeArgs {
    #[command(flatten)]
    settings: RawSettings,
    /// YAML config file whose keys are the flag names
    #[arg(long, env = "KVTOOL_CONFIG_FILE", value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    config_file: Option<PathBuf>,
    /// Print the effective settings as YAML and exit
    ///
    /// A comment after each setting shows where its value came from.
    #[arg(long)]
    print_config: bool,
}

/// Runs `kvtool serve`.
pub async fn run(args: ServeArgs) -> Result<()> {
    let layers = Layers::of_process(&args.settings, args.config_file.as_deref())?;
    let log = Log::validate(&layers)?;
    if args.print_config {
        Settings::validate(&layers)?;
        let written = io::stdout().write_all(layers.to_yaml().as_bytes());
        return written.context("cannot write");
    }
    logging::start(&log)?;
    serve(&Settings::validate(&layers)?, None).await
}
