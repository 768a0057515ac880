//! The servers that a run measures.

use super::args::{ServerArgs, Target};
use super::plan::{Plan, Workload};
use super::thresholds::Thresholds;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::store::fdb;
use anyhow::{Context, Result};
use clap::ValueEnum;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};
use tokio::time::timeout;

/// The no-op server generates its keys before listening, which takes a second or two per million.
const NOOP_START_TIMEOUT: Duration = Duration::from_secs(60);
/// The maximum number of servers in a comparison.
const SERVERS_MAX: usize = 8;
const ROUNDS_MAX: usize = 1000;
/// The name of the load generator among the monitored processes.
const GENERATOR: &str = "bench";

/// One server to measure.
#[derive(Debug)]
pub struct BenchServer {
    /// The name in reports.
    pub name: String,
    /// The connection flags. For the no-op server, the endpoint is replaced once it runs.
    pub client: ClientArgs,
    /// The built-in baseline to measure instead of a server, if any.
    pub target: Option<Target>,
    /// The server's known local processes.
    pub pids: Vec<u32>,
}

/// The servers of a run and the settings for comparing them.
#[derive(Debug)]
pub struct BenchServers {
    /// The servers. The first is compared with the others.
    pub all: Vec<BenchServer>,
    /// The number of runs per server.
    pub rounds: usize,
    /// The idle time before each run.
    pub rest: Duration,
    /// The minimum acceptable throughput ratio.
    pub fail_below: Option<f64>,
    /// The limits on the first server's rate and latency.
    pub(super) thresholds: Thresholds,
    /// The maximum acceptable percentage of failed requests in a run.
    pub max_error_rate: f64,
    /// Whether to delete the written keys afterwards.
    pub cleanup: bool,
    /// The names and IDs of the `--watch-pid` processes.
    pub watched: Vec<(String, u32)>,
    /// The cluster used by the FoundationDB baselines.
    pub fdb: fdb::Options,
}

impl BenchServers {
    /// Validates the flags without starting or contacting anything.
    pub fn new(args: &ServerArgs, client: &ClientArgs) -> Result<Self, UsageError> {
        let first = match args.target {
            Some(target) => parse_server(name_of(target), client),
            None => BenchServer {
                name: client.endpoints.join(","),
                client: client.clone(),
                target: None,
                pids: Vec::new(),
            },
        };
        let mut all = vec![BenchServer {
            name: args.name.clone().unwrap_or(first.name.clone()),
            ..first
        }];
        all.extend(args.compare.iter().map(|spec| parse_server(spec, client)));

        if all.len() > SERVERS_MAX {
            return usage_error(format!(
                "at most {SERVERS_MAX} servers can be compared in one run"
            ));
        }
        if let Some(name) = duplicate_name(&all) {
            return usage_error(format!(
                "two servers are called {name}: give names with --name and --compare ENDPOINT,NAME"
            ));
        }

        if !(1..=ROUNDS_MAX).contains(&args.rounds) {
            return usage_error(format!("--rounds must be from 1 to {ROUNDS_MAX}"));
        }
        if args
            .fail_below
            .is_some_and(|ratio| !(ratio.is_finite() && ratio > 0.0))
        {
            return usage_error("--fail-below must be more than 0");
        }

        for (name, pid) in processes("--pid", &args.pid)? {
            let Some(server) = all.iter_mut().find(|server| server.name == name) else {
                return usage_error(format!(
                    "--pid names {name}, but no server in this run has that name"
                ));
            };
            if !server.pids.contains(&pid) {
                server.pids.push(pid);
            }
        }

        Ok(Self {
            all,
            rounds: args.rounds,
            rest: args.rest,
            fail_below: args.fail_below,
            thresholds: args.thresholds,
            max_error_rate: args.max_error_rate,
            cleanup: args.cleanup,
            watched: processes("--watch-pid", &args.watch_pid)?,
            fdb: args.fdb.options()?,
        })
    }

    /// Returns the name and ID of the load generator, followed by the `--watch-pid` processes.
    pub fn other_processes(&self) -> Vec<(String, u32)> {
        let generator = (GENERATOR.to_owned(), std::process::id());
        [generator]
            .into_iter()
            .chain(self.watched.clone())
            .collect()
    }

    /// Rejects a workload that one of the servers does not support.
    pub fn check(&self, workload: &Workload) -> Result<(), UsageError> {
        let is_put_or_get = matches!(workload, Workload::Put | Workload::Get { .. });
        if let Some(shard) = self.all.iter().find(|server| server.is_shard())
            && (self.cleanup || !is_put_or_get)
        {
            let name = &shard.name;
            return usage_error(format!(
                "{name} supports only put and get, without --cleanup"
            ));
        }

        if let Some(baseline) = self.all.iter().find(|server| server.is_fdb_baseline())
            && !matches!(workload, Workload::Put | Workload::TxnPut { .. })
        {
            return usage_error(format!(
                "{} supports only put and txn-put, not {}",
                baseline.name,
                workload.name()
            ));
        }
        Ok(())
    }
}

impl BenchServer {
    /// Returns whether this is the data plane of the sharded service.
    pub fn is_shard(&self) -> bool {
        matches!(self.target, Some(Target::Shard | Target::ShardNumbered))
    }

    /// Returns whether this is a FoundationDB baseline.
    pub fn is_fdb_baseline(&self) -> bool {
        matches!(
            self.target,
            Some(Target::FdbPerPut | Target::FdbFirstInBatch)
        )
    }
}

/// Prompts for a missing password, once for all `servers`. Call it before installing signal
/// handlers, so that Ctrl-C still aborts the prompt.
pub fn ask_password<'a>(servers: impl IntoIterator<Item = &'a mut BenchServer>) -> Result<()> {
    let mut credentials = None;
    // Built-in baselines need no authentication.
    for server in servers.into_iter().filter(|server| server.target.is_none()) {
        if credentials.is_none() {
            credentials = server.client.credentials()?;
        }
        (server.client.user, server.client.password) = credentials.clone().unzip();
    }
    Ok(())
}

/// Returns the name of a target in flags and reports.
fn name_of(target: Target) -> &'static str {
    match target {
        Target::Noop => "noop",
        Target::Bare => "bare",
        Target::FdbPerPut => "fdb-per-put",
        Target::FdbFirstInBatch => "fdb-first-in-batch",
        Target::Shard => "shard",
        Target::ShardNumbered => "shard-numbered",
    }
}

/// Parses a value of `--compare`, such as `a:2379+b:2379,etcd` or `noop`.
fn parse_server(spec: &str, client: &ClientArgs) -> BenchServer {
    let (endpoint, name) = spec.split_once(',').unwrap_or((spec, spec));
    let mut server = BenchServer {
        name: name.to_owned(),
        client: ClientArgs {
            endpoints: endpoint.split('+').map(str::to_owned).collect(),
            ..client.clone()
        },
        target: Target::value_variants()
            .iter()
            .copied()
            .find(|target| name_of(*target) == endpoint),
        pids: Vec::new(),
    };

    // The sharded service is reached at --endpoints, so its spec holds no address.
    if server.is_shard() {
        server.client = client.clone();
    }
    server
}

fn duplicate_name(servers: &[BenchServer]) -> Option<&str> {
    for (index, server) in servers.iter().enumerate() {
        let earlier = &servers[..index];
        if earlier.iter().any(|other| other.name == server.name) {
            return Some(&server.name);
        }
    }
    None
}

/// Parses the `NAME=PID` values of `flag`.
fn processes(flag: &str, specs: &[String]) -> Result<Vec<(String, u32)>, UsageError> {
    let parse = |spec: &String| {
        let (name, pid) = spec.rsplit_once('=')?;
        Some((name.to_owned(), pid.parse().ok()?))
    };
    specs
        .iter()
        .map(|spec| {
            parse(spec).ok_or_else(|| {
                UsageError::new(format!(
                    "{flag} {spec}: expected NAME=PID, such as etcd=1234"
                ))
            })
        })
        .collect()
}

fn usage_error<T>(message: impl Into<String>) -> Result<T, UsageError> {
    Err(UsageError::new(message))
}

/// A running no-op server, which is killed on drop.
#[derive(Debug)]
pub struct Noop {
    // The child exits when its stdin closes, even if this process is killed.
    child: Child,
    port: u16,
}

impl Noop {
    /// Starts the no-op server as a child of this executable, so that it has its own process like a
    /// real server.
    pub async fn start(plan: &Plan, is_bare: bool) -> Result<Self> {
        let program = std::env::current_exe().context("cannot find the current executable")?;
        let keys = &plan.data.keys;
        // `kvtool-bench` takes no `bench` subcommand.
        let is_bench_binary = program
            .file_stem()
            .is_some_and(|name| name.to_string_lossy().ends_with("-bench"));

        let mut command = Command::new(&program);
        if !is_bench_binary {
            command.arg("bench");
        }
        command
            .arg("noop-server")
            .arg("--prefix")
            .arg(String::from_utf8_lossy(&keys.prefix()).as_ref())
            .args(["--key-size", &keys.key_bytes().to_string()])
            .args(["--key-space", &keys.count().to_string()])
            .args(["--value-size", &plan.data.values.value_bytes().to_string()]);
        if is_bare {
            command.arg("--bare");
        }

        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            // Keep Ctrl-C from reaching the child, because its usage is read after the run stops.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .context("cannot start the no-op server")?;

        let mut line = String::new();
        if let Some(stdout) = child.stdout.take() {
            let mut stdout = BufReader::new(stdout);
            timeout(NOOP_START_TIMEOUT, stdout.read_line(&mut line))
                .await
                .context("the no-op server did not start in time")??;
        }

        let port = line.trim().parse();
        let port = port.context("the no-op server exited before listening")?;
        Ok(Self { child, port })
    }

    /// Returns the connection flags for this server.
    pub fn client(&self, client: &ClientArgs) -> ClientArgs {
        ClientArgs {
            endpoints: vec![format!("http://127.0.0.1:{}", self.port)],
            user: None,
            password: None,
            ..client.clone()
        }
    }

    /// Returns the process ID.
    pub fn pid(&self) -> Option<u32> {
        self.child.id()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bench::args::CommonArgs;
    use clap::Parser;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        common: CommonArgs,
    }

    fn sides(flags: &[&str]) -> Result<BenchServers, String> {
        let flags = ["test"].iter().chain(flags);
        let common = Flags::try_parse_from(flags).unwrap().common;
        BenchServers::new(&common.sides, &common.client).map_err(|error| error.to_string())
    }

    #[test]
    fn names_and_addresses_come_from_the_flags() {
        let sides = sides(&[
            "--endpoints=a:1",
            "--name=ours",
            "--compare=b:2,theirs",
            "--compare=noop",
            "--compare=bare",
            "--pid=theirs=42",
        ])
        .unwrap();
        let names: Vec<_> = sides.all.iter().map(|side| side.name.as_str()).collect();
        assert_eq!(names, ["ours", "theirs", "noop", "bare"]);
        assert_eq!(sides.all[1].client.endpoints, ["b:2"]);
        assert_eq!(sides.all[1].pids, [42]);
        assert_eq!(sides.all[2].target, Some(Target::Noop));
        assert_eq!(sides.all[3].target, Some(Target::Bare));
        assert_eq!(sides.all[1].target, None);
    }

    #[test]
    fn one_server_entry_may_have_several_endpoints_and_pids() {
        let flags = "--compare=b:2+c:3,two --pid=two=7 --pid=two=8 --pid=two=7";
        let sides = sides(&Vec::from_iter(flags.split(' '))).unwrap();
        assert_eq!(sides.all[1].client.endpoints, ["b:2", "c:3"]);
        assert_eq!(sides.all[1].pids, [7, 8]);
    }

    #[test]
    fn naming_a_server_noop_does_not_select_the_baseline() {
        let sides = sides(&["--compare=b:2,noop"]).unwrap();
        assert_eq!(sides.all[1].target, None);
    }

    #[test]
    fn password_is_shared_by_servers_and_skipped_for_baselines() {
        let mut servers = sides(&["--endpoints=a:1", "--compare=b:2", "--user=root:x"]).unwrap();
        ask_password(&mut servers.all).unwrap();
        for BenchServer { client, .. } in &servers.all {
            let login = (client.user.as_deref(), client.password.as_deref());
            assert_eq!(login, (Some("root"), Some("x")));
        }
        let mut noop = sides(&["--target=noop", "--user=root"]).unwrap();
        ask_password(&mut noop.all).unwrap();
        assert_eq!(noop.all[0].client.password, None);
    }

    #[test]
    fn invalid_flags_produce_usage_errors() {
        for (flags, part) in [
            (
                vec!["--endpoints=a:1", "--compare=a:1"],
                "two servers are called a:1",
            ),
            (vec!["--pid=etcd=1"], "no server in this run has that name"),
            (vec!["--pid=etcd"], "NAME=PID"),
            (vec!["--watch-pid=1"], "--watch-pid 1: expected NAME=PID"),
            (vec!["--compare=noop", "--rounds=0"], "--rounds"),
            (vec!["--compare=noop", "--fail-below=0"], "--fail-below"),
        ] {
            let error = sides(&flags).unwrap_err();
            assert!(error.contains(part), "{flags:?}: {error}");
        }
    }
}
