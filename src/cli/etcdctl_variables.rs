//! Lets the connection flags fall back to etcdctl's variables.
//!
//! A shell often has those variables for one cluster while kvtool is pointed at another. That one
//! must get neither their password nor their TLS settings, so they apply together or not at all.
//! Only `ETCDCTL_ENDPOINTS` always applies, because the default endpoint would be the wrong server.

use super::habits::{NODE, has_other_source, mut_all_args, raw_values, source, value, variable};
use super::without_empty_variable;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::server::settings::spelling;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command};
use std::ffi::OsString;
use std::path::Path;

const ENDPOINTS: &str = "ETCDCTL_ENDPOINTS";
/// Each of these shows that kvtool has its own settings for a server. A user or a password
/// does not, and needs the TLS settings of the server that it goes to.
const OWN_VARIABLES: [&str; 5] = [
    "KVTOOL_ENDPOINTS",
    "KVTOOL_CACERT",
    "KVTOOL_CERT",
    "KVTOOL_KEY",
    "KVTOOL_INSECURE_SKIP_TLS_VERIFY",
];
/// The arguments that name a source, which may be a server.
const SOURCES: [&str; 4] = ["source", "operand", "a", "b"];

/// Makes the connection flags of `command` read those of etcdctl's variables that apply to `args`.
pub(super) fn add_fallbacks(mut command: Command, args: &[OsString]) -> Command {
    let mut fallbacks = set_only_for_etcdctl();
    if fallbacks.is_empty() {
        return command;
    }

    // Without the variables, a flag may lack another that it requires, so errors are ignored here.
    let lenient = mut_all_args(command.clone(), &without_empty_variable).ignore_errors(true);
    let matches = lenient.try_get_matches_from(args);
    if !matches.is_ok_and(|matches| apply_to(&matches)) {
        fallbacks.retain(|(_, etcdctl_name)| etcdctl_name == ENDPOINTS);
    }

    for (kvtool_name, etcdctl_name) in fallbacks {
        // clap keeps the name for the life of the process.
        let etcdctl_name: &'static str = etcdctl_name.leak();
        command = mut_all_args(command, &|arg| {
            if arg.get_env().is_some_and(|name| *name == *kvtool_name) {
                arg.env(etcdctl_name)
            } else {
                arg
            }
        });
    }
    command
}

/// Returns `ETCDCTL_PASSWORD`, if it applies.
pub(super) fn password(matches: &ArgMatches) -> Option<String> {
    let lacks_password = value::<String>(matches, "user").is_some_and(|user| !user.contains(':'))
        && variable("KVTOOL_PASSWORD").is_none();
    if !lacks_password || !apply_to(matches) {
        return None;
    }
    variable("ETCDCTL_PASSWORD")
}

/// Fails if a password would be sent without TLS only because etcdctl's TLS files do not apply. They
/// would make an endpoint without a scheme use TLS, and it may be another name of their server.
pub(super) fn check_ignored_tls(matches: &ArgMatches) -> Result<(), UsageError> {
    let has = |id| source(matches, id).is_some();
    if !has("user") || has("cacert") || has("cert") {
        return Ok(());
    }

    let mut servers = named_servers(matches);
    // Such a source is a revision or a time of the server at the endpoints.
    let is_relative =
        |name: &String| name != "-" && !name.contains(':') && !Path::new(name).exists();
    if !has_other_source(matches) || source_names(matches).iter().any(is_relative) {
        servers.extend(raw_values(matches, "endpoints"));
    }

    let lacks_scheme = |server: &&String| {
        let scheme = server.trim().split(':').next();
        !matches!(scheme, Some("" | "http" | "https" | "unix" | "unixs"))
    };
    let mut tls_files = ["ETCDCTL_CACERT", "ETCDCTL_CERT"].into_iter();
    let ignored = tls_files.find(|name| variable(name).is_some());
    match ignored.zip(servers.iter().find(lacks_scheme)) {
        Some((name, server)) => Err(UsageError::new(format!(
            "{name} does not apply to this command, so the password would go to {server} without \
             TLS: add --etcdctl-env to use etcdctl's variables, or write the endpoint with \
             https:// or http://"
        ))),
        None => Ok(()),
    }
}

/// Returns the name of a variable, of kvtool or of etcdctl, that turns a switch on.
pub(super) fn enabling_variable(switch: &Arg) -> Option<String> {
    let kvtool_name = switch.get_env()?.to_str()?;
    let is_on = |name: &String| variable(name).and_then(|text| spelling::boolean(&text));
    let names = [kvtool_name.to_owned(), etcdctl_name_of(kvtool_name)];
    names.into_iter().find(|name| is_on(name) == Some(true))
}

/// Returns whether etcdctl's variables are meant for the servers of a command line.
fn apply_to(matches: &ArgMatches) -> bool {
    if value::<bool>(matches, "etcdctl_env") == Some(&true) {
        return true;
    }
    if OWN_VARIABLES
        .into_iter()
        .any(|name| variable(name).is_some())
    {
        return false;
    }

    // As in etcdctl, variables that name no server are for whichever the command line names.
    let Some(endpoints) = variable(ENDPOINTS) else {
        return true;
    };
    let is_listed = |server: &String| {
        let mut listed = endpoints.split(',').map(address_of);
        listed.any(|address| address == address_of(server))
    };
    source(matches, NODE).is_none() && named_servers(matches).iter().all(is_listed)
}

/// Returns the servers that the command line itself names.
fn named_servers(matches: &ArgMatches) -> Vec<String> {
    let mut servers = Vec::new();
    if source(matches, "endpoints") == Some(ValueSource::CommandLine) {
        servers = raw_values(matches, "endpoints");
    }

    for name in &source_names(matches) {
        let port = address_of(name).rsplit_once(':').map(|(_, port)| port);
        let has_port = port.is_some_and(|port| port.parse::<u16>().is_ok());
        if has_port && !Path::new(name).exists() {
            servers.extend(name.split(',').map(str::to_owned));
        }
    }
    servers
}

/// Returns the sources on the command line, without the revision or time that may follow each.
fn source_names(matches: &ArgMatches) -> Vec<String> {
    let operands = SOURCES.into_iter().flat_map(|id| raw_values(matches, id));
    operands
        .map(|operand| operand.split('@').next().unwrap_or_default().to_owned())
        .collect()
}

/// Returns an endpoint without its scheme.
fn address_of(endpoint: &str) -> &str {
    let address = endpoint
        .split_once("://")
        .map_or(endpoint, |(_, rest)| rest);
    address.trim().trim_end_matches('/')
}

/// Returns the connection variables that are set only under etcdctl's name. Each pair has both
/// names, as in `("KVTOOL_CACERT", "ETCDCTL_CACERT")`.
fn set_only_for_etcdctl() -> Vec<(String, String)> {
    let flags = ClientArgs::augment_args(Command::new("connection"));
    let names = flags
        .get_arguments()
        .filter_map(|arg| arg.get_env()?.to_str());
    names
        .map(|kvtool_name| (kvtool_name.to_owned(), etcdctl_name_of(kvtool_name)))
        .filter(|(kvtool_name, etcdctl_name)| {
            variable(kvtool_name).is_none() && variable(etcdctl_name).is_some()
        })
        .collect()
}

fn etcdctl_name_of(kvtool_name: &str) -> String {
    kvtool_name.replacen("KVTOOL_", "ETCDCTL_", 1)
}
