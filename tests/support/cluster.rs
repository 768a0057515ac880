//! A temporary FoundationDB cluster with a single `fdbserver` process.

use super::port::free_port;
use super::report::skip;
use std::ffi::OsString;
use std::io::{BufRead, BufReader};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::OnceLock;

/// Shell script that runs the server until its stdin closes, which happens however the test process
/// ends. If the server exits earlier, because it was killed or the disk stalled, the script
/// restarts it on the same files. `$1` is the data directory and the remaining arguments are the
/// server command.
const SUPERVISOR: &str = r#"
    directory=$1; shift
    {
        trap 'kill -9 $!; wait $! 2>/dev/null; exit' TERM
        while :; do
            "$@" >/dev/null 2>&1 </dev/null &
            echo $! >"$directory/process"
            echo started
            wait $! 2>/dev/null
            sleep 0.1
        done
    } & servers=$!
    read -r _
    kill $servers; wait $servers 2>/dev/null
    rm -rf "$directory"
"#;

/// TLS files, used on both ends of every connection.
#[derive(Debug, Clone)]
pub struct Tls {
    /// The certificate, PEM.
    pub certificate: PathBuf,
    /// Its private key, PEM.
    pub key: PathBuf,
    /// The CA certificate that verifies the other end, PEM.
    pub authority: PathBuf,
}

impl Tls {
    /// Returns the TLS flags for FoundationDB's programs. kvtool takes the same flags with a
    /// `prefix`.
    pub fn flags(&self, prefix: &str) -> Vec<OsString> {
        let files = [
            ("certificate", &self.certificate),
            ("key", &self.key),
            ("ca", &self.authority),
        ];
        let flag = |(name, path): (&str, &PathBuf)| {
            let name = format!("--{prefix}tls-{name}-file");
            [name.into(), path.clone().into_os_string()]
        };
        files.into_iter().flat_map(flag).collect()
    }
}

/// Where a cluster keeps its data. The default is the ssd engine in the temporary directory.
#[derive(Clone, Copy, Default)]
struct Storage<'a> {
    /// The directory that holds the cluster's own.
    parent: Option<&'a Path>,
    /// The size of the memory engine, if the cluster uses that.
    memory: Option<&'a str>,
}

/// A running cluster.
pub struct Cluster {
    directory: PathBuf,
    launcher: Vec<String>,
    fdbcli: PathBuf,
    /// TLS flags for FoundationDB's programs. Empty without TLS.
    tls: Vec<OsString>,
    /// The supervisor script, which runs the server as long as its stdin is open.
    supervisor: Child,
    supervisor_output: BufReader<ChildStdout>,
}

impl Cluster {
    /// Returns the cluster shared by this process. Prints a `SKIP` line and returns `None` if
    /// FoundationDB is not installed.
    pub fn get(test: &str) -> Option<&'static Self> {
        static CLUSTER: OnceLock<Cluster> = OnceLock::new();
        let programs = programs(test)?;
        let address = Ipv4Addr::LOCALHOST.into();
        let start = || Self::start(&programs, &[], address, None, Storage::default());
        Some(CLUSTER.get_or_init(start))
    }

    /// Starts a private cluster, into which the test may inject faults.
    pub fn own(test: &str) -> Option<Self> {
        Self::behind(test, &[], Ipv4Addr::LOCALHOST.into())
    }

    /// Starts a private cluster through `launcher`, at an address in the launcher's network
    /// namespace.
    pub fn behind(test: &str, launcher: &[String], address: IpAddr) -> Option<Self> {
        Self::on_disk(test, launcher, address, &std::env::temp_dir())
    }

    /// Like [`behind`](Self::behind), with the cluster's files in `parent`.
    pub fn on_disk(
        test: &str,
        launcher: &[String],
        address: IpAddr,
        parent: &Path,
    ) -> Option<Self> {
        let storage = Storage {
            parent: Some(parent),
            memory: None,
        };
        Some(Self::start(
            &programs(test)?,
            launcher,
            address,
            None,
            storage,
        ))
    }

    /// Starts a private cluster with a memory engine of this size, such as `1GiB`.
    pub fn in_memory(test: &str, size: &str) -> Option<Self> {
        let storage = Storage {
            parent: None,
            memory: Some(size),
        };
        let address = Ipv4Addr::LOCALHOST.into();
        Some(Self::start(&programs(test)?, &[], address, None, storage))
    }

    /// Starts a private cluster that accepts only TLS.
    pub fn encrypted(test: &str, tls: &Tls) -> Option<Self> {
        let programs = programs(test)?;
        let address = Ipv4Addr::LOCALHOST.into();
        Some(Self::start(
            &programs,
            &[],
            address,
            Some(tls),
            Storage::default(),
        ))
    }

    fn start(
        (fdbserver, fdbcli): &(PathBuf, PathBuf),
        launcher: &[String],
        address: IpAddr,
        tls: Option<&Tls>,
        storage: Storage<'_>,
    ) -> Self {
        let parent = storage
            .parent
            .map_or_else(std::env::temp_dir, Path::to_owned);
        let directory = tempfile::tempdir_in(parent);
        let directory = directory.expect("a temporary directory").keep();
        let address = SocketAddr::new(address, free_port());
        let file = directory.join("fdb.cluster");
        let public = match tls {
            Some(_) => format!("{address}:tls"),
            None => address.to_string(),
        };
        let tls = tls.map(|tls| tls.flags("")).unwrap_or_default();
        std::fs::write(&file, format!("test:test@{public}\n")).expect("writes the file");

        let mut supervisor = Command::new("sh")
            .args(["-c", SUPERVISOR, "keeper"])
            .arg(&directory)
            .args(launcher)
            .arg(fdbserver)
            .args(["--public-address", &public])
            .args(&tls)
            .args(
                storage
                    .memory
                    .map(|size| format!("--storage-memory={size}")),
            )
            .arg("--datadir")
            .arg(&directory)
            .arg("--logdir")
            .arg(&directory)
            .arg("--cluster-file")
            .arg(&file)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("there is a shell");
        let mut output = BufReader::new(supervisor.stdout.take().expect("piped"));
        wait_started(&mut output);

        let cluster = Self {
            directory,
            launcher: launcher.to_vec(),
            fdbcli: fdbcli.clone(),
            tls,
            supervisor_output: output,
            supervisor,
        };
        let engine = storage.memory.map_or("ssd", |_| "memory");
        cluster.command(&format!("configure new single {engine}"));
        cluster
    }

    /// Runs an `fdbcli` command.
    pub fn command(&self, command: &str) {
        let output = launched(&self.launcher, &self.fdbcli)
            .args(["--timeout", "60", "--exec", command])
            .arg("-C")
            .arg(self.file())
            .args(&self.tls)
            .output()
            .expect("it was found");
        assert!(output.status.success(), "{output:?}");
    }

    /// Returns a command for another of FoundationDB's programs, such as `fdbbackup`.
    pub fn tool(&self, name: &str) -> Command {
        let mut command = Command::new(program(name).expect("it comes with fdbcli"));
        command.current_dir(&self.directory);
        command
    }

    /// Waits until the cluster responds.
    pub fn wait_available(&self) {
        self.command("getversion");
    }

    /// Kills the server with `kill -9` and waits until it is restarted on the same files.
    pub fn restart(&mut self) {
        self.signal("KILL");
        wait_started(&mut self.supervisor_output);
    }

    /// Waits until the server has ended, and its files are deleted.
    pub fn stop(&mut self) {
        // Waiting closes the supervisor's stdin.
        let _ = self.supervisor.wait();
    }

    /// Returns the path of the cluster file.
    pub fn file(&self) -> PathBuf {
        self.directory.join("fdb.cluster")
    }

    /// Sends the server a signal, such as `STOP`.
    pub fn signal(&self, signal: &str) {
        let process = std::fs::read_to_string(self.directory.join("process"));
        let process = process.expect("the supervisor writes the pid file");
        let sent = Command::new("kill")
            .args([&format!("-{signal}"), process.trim()])
            .status();
        assert!(sent.is_ok_and(|status| status.success()), "kill -{signal}");
    }
}

/// Waits until the supervisor reports that it has started a server.
fn wait_started(output: &mut impl BufRead) {
    let read = output.read_line(&mut String::new());
    read.expect("the supervisor reports each start");
}

/// Returns a command that runs `program` through `launcher`.
fn launched(launcher: &[String], program: &PathBuf) -> Command {
    match launcher {
        [] => Command::new(program),
        [first, others @ ..] => {
            let mut command = Command::new(first);
            command.args(others).arg(program);
            command
        }
    }
}

/// Returns the paths of `fdbserver` and `fdbcli`.
pub fn programs(test: &str) -> Option<(PathBuf, PathBuf)> {
    let found = program("fdbserver").zip(program("fdbcli"));
    if found.is_none() {
        skip(test, "no fdbserver and fdbcli");
    }
    found
}

fn program(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut programs = std::env::split_paths(&path).map(|directory| directory.join(name));
    programs.find(|path| path.is_file())
}
