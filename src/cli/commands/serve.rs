//! `kvtool serve`: runs a server.

mod command;
mod inherited;
mod variables;

pub(crate) use inherited::Inherited;

use crate::output::{Format, OutputArgs, table};
use crate::server::process::logging;
use crate::server::serve;
use crate::server::settings::declaration::Declaration;
use crate::server::settings::table::*;
use crate::server::settings::{self, Layers, Log, RawSettings, Source};
use anyhow::{Context, Result};
use clap::{Arg, Args};
use serde_json::{Map, Value, json};
use std::ffi::OsString;
use std::io::{self, Write};
use std::path::PathBuf;

const EXAMPLES: &str = "\
Examples:
  kvtool serve
  kvtool serve --store memory -- go test ./...
  kvtool serve --data-dir /var/lib/kvtool --listen-client-urls http://0.0.0.0:2379 \\
      --advertise-client-urls http://10.0.0.5:2379
  kvtool serve --config-file kvtool.yaml --print-config
  kvtool serve --endpoint fdb://docker:docker@10.0.0.9:4500
  kvtool serve --name a --listen-peer-urls http://10.0.0.5:2380 \\
      --initial-cluster a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380";

/// Run an etcd v3 server
///
/// Every setting can be given as a flag (--data-dir), an environment variable (KVTOOL_DATA_DIR) or
/// a config file key (data-dir). Flags override the environment, which overrides the config file.
/// Sizes take units such as 2GiB, 2Gi or 2GB, and durations take units such as 500ms or 1h30m.
///
/// The server does not start if it would ignore a setting about security or data, such as a
/// certificate without an https URL, or a misspelled variable.
#[derive(Debug, Args)]
#[command(mut_args = hide_unless_common)]
#[command(after_help = format!("\
{EXAMPLES}

On SIGTERM or SIGINT, the server stops accepting requests, gives requests in progress five seconds
to finish, and closes the data directory. A second signal exits immediately. No acknowledged write
is lost in either case."))]
pub struct ServeArgs {
    #[command(flatten)]
    settings: RawSettings,
    /// YAML config file whose keys are the flag names
    #[arg(long, env = "KVTOOL_CONFIG_FILE", value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    config_file: Option<PathBuf>,
    /// FoundationDB cluster, in the syntax of kine
    ///
    /// fdb://DESCRIPTION:ID@HOST:PORT is short for --store fdb and --fdb-connection-string.
    #[arg(
        long,
        value_name = "URL",
        value_parser = connection_string,
        conflicts_with_all = [FDB_CONNECTION_STRING.name, FDB_CLUSTER_FILE.name],
        help_heading = "FoundationDB"
    )]
    endpoint: Option<String>,
    /// Print the effective settings as YAML and exit
    ///
    /// A comment after each setting shows where its value came from.
    #[arg(long)]
    print_config: bool,
    /// Format of --print-config [default: yaml]
    ///
    /// JSON maps each setting to an object with the fields value and source.
    #[arg(
        short,
        long,
        value_name = "FORMAT",
        value_enum,
        requires = "print_config"
    )]
    output: Option<Format>,
    /// Run this command against a temporary server at $ETCDCTL_ENDPOINTS, and exit with its code
    ///
    /// The server listens on a free port, which the command finds in KVTOOL_ENDPOINTS and
    /// ETCDCTL_ENDPOINTS. Without --data-dir, its data directory is deleted afterwards. It writes a
    /// log only with --log-outputs. Signals go to the command, and the server stops when the command
    /// has ended.
    #[arg(last = true, value_name = "COMMAND", conflicts_with = "print_config")]
    command: Vec<OsString>,
}

/// Lets `--help` show only the common flags. It lists the others by task.
fn hide_unless_common(flag: Arg) -> Arg {
    let settings: &[&Declaration] = &[
        NAME,
        DATA_DIR,
        STORE,
        LISTEN_CLIENT_URLS,
        ADVERTISE_CLIENT_URLS,
        LISTEN_METRICS_URLS,
        CERT_FILE,
        KEY_FILE,
        TRUSTED_CA_FILE,
        LISTEN_PEER_URLS,
        INITIAL_ADVERTISE_PEER_URLS,
        INITIAL_CLUSTER,
        CLUSTER_SIZE,
        FDB_CLUSTER_FILE,
        QUOTA_BACKEND_BYTES,
        MAX_MEMORY,
        AUTO_COMPACTION_RETENTION,
        LOG_LEVEL,
    ];
    let names = settings.iter().map(|setting| setting.name);
    let mut names = names.chain(["config-file", "print-config"]);
    let is_common = names.any(|name| flag.get_long() == Some(name));
    let is_shown = is_common || flag.is_positional();
    flag.hide_short_help(!is_shown)
}

/// Returns the connection string in a kine endpoint.
fn connection_string(url: &str) -> Result<String, &'static str> {
    let string = url.strip_prefix("fdb://").filter(|rest| rest.contains('@'));
    string.map(str::to_owned).ok_or(
        "expected fdb:// and the contents of a cluster file, as in fdb://DESCRIPTION:ID@HOST:PORT",
    )
}

/// Runs `kvtool serve`.
pub(crate) async fn run(mut args: ServeArgs, inherited: Inherited) -> Result<()> {
    if let Some(connection_string) = args.endpoint {
        args.settings.use_fdb(connection_string)?;
    }

    let layers = Layers::of_process(&args.settings, args.config_file.as_deref())?;
    let log = Log::validate(&layers)?;
    variables::check_own(&layers)?;
    // With a command, etcd's variables may be meant for that command.
    if args.command.is_empty() {
        variables::check_etcds(&layers, args.config_file.is_some())?;
    }

    if args.print_config {
        settings::validate_strictly(&layers)?;
        return print_config(&layers, args.output.unwrap_or(Format::Yaml));
    }

    // The output of a command must not be mixed with a log that nobody has asked for.
    if args.command.is_empty() || layers.get(LOG_OUTPUTS).source != Source::Default {
        logging::start(&log)?;
    }

    if let Some((program, arguments)) = args.command.split_first() {
        let exit_code = command::run(&layers, program, arguments, inherited).await?;
        // The server has stopped and its directory is gone, so nothing is left to clean up.
        std::process::exit(exit_code);
    }

    let (settings, node) = settings::validate_strictly(&layers)?;
    serve(&settings, None, node).await
}

fn print_config(layers: &Layers, format: Format) -> Result<()> {
    if format == Format::Yaml {
        // Unlike the other formats, this one is a valid config file.
        let written = io::stdout().write_all(layers.to_yaml().as_bytes());
        return written.context("cannot write");
    }

    let mut fields = Map::new();
    let mut rows = table(&["SETTING", "VALUE", "SOURCE"], &[]);
    for setting in layers.all() {
        let key = setting.name().to_owned();
        let value = &setting.text;
        let source = setting.origin();
        fields.insert(key.clone(), json!({"value": value, "source": source}));
        rows.add_row([key, value.clone(), source]);
    }
    OutputArgs { format }.print(&Value::Object(fields), |_| rows.draw())
}
