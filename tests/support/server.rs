//! Runs kvtool or a real etcd as a child process.

use super::cluster::Cluster;
pub use super::port::free_port;
use super::three_members::Trio;
use super::wait::TIMEOUT;
use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Arc, Condvar, Mutex};
use std::time::{Duration, Instant};

/// Number of log lines kept to be printed when a test fails.
const LOG_LINES: usize = 4000;

/// A refused connection is retried after this interval, or at the next log line.
const CONNECT_RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// An etcd binary found on this machine.
#[derive(Debug, Clone)]
pub struct Etcd {
    /// Path of the binary.
    pub path: PathBuf,
    /// Major and minor version.
    pub version: (u32, u32),
    /// Whether fsync is enabled. Only needed for measurements.
    pub durable: bool,
}

impl Etcd {
    /// Returns the etcd named by `KVTOOL_TEST_ETCD`, or else `etcd37` or `etcd` from `PATH`.
    pub fn find() -> Option<Self> {
        match std::env::var_os("KVTOOL_TEST_ETCD") {
            Some(path) => Self::at(&PathBuf::from(path)),
            None => ["etcd37", "etcd"]
                .iter()
                .find_map(|name| Self::at(Path::new(name))),
        }
    }

    /// Like [`find`](Self::find), but reports a skip unless the etcd has version 3.7 or later.
    pub fn reference(test: &str) -> Option<Self> {
        let etcd = Self::find().filter(|etcd| etcd.version >= (3, 7));
        if etcd.is_none() {
            super::skip(test, "no etcd 3.7 to compare with; set KVTOOL_TEST_ETCD");
        }
        etcd
    }

    /// Returns the etcd at `path`, or `None` if it does not run.
    pub fn at(path: &Path) -> Option<Self> {
        Some(Self {
            path: path.to_path_buf(),
            version: version_of(path, "--version")?,
            durable: false,
        })
    }
}

/// Returns the first `major.minor` in a program's version output, or `None` if it does not run.
pub fn version_of(program: &Path, argument: &str) -> Option<(u32, u32)> {
    let output = Command::new(program)
        .arg(argument)
        .stdin(Stdio::null())
        .output()
        .ok()?;

    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    text.split_whitespace().find_map(|word| {
        let mut parts = word.trim_start_matches('v').split('.');
        Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
    })
}

/// The server program to run.
#[derive(Debug, Clone)]
pub enum Program {
    /// The kvtool of this build.
    Kvtool,
    /// A real etcd.
    Etcd(Etcd),
}

impl Program {
    /// Returns the server under test: kvtool, or the etcd named by `KVTOOL_TEST_SUBJECT`. Running
    /// against a real etcd validates the tests themselves.
    pub fn subject() -> Self {
        match std::env::var_os("KVTOOL_TEST_SUBJECT") {
            Some(path) => Self::Etcd(
                Etcd::at(&PathBuf::from(path)).expect("KVTOOL_TEST_SUBJECT names an etcd"),
            ),
            None => Self::Kvtool,
        }
    }

    fn command(&self, data_dir: &Path, port: u16) -> Command {
        let client = format!("http://127.0.0.1:{port}");
        match self {
            Self::Kvtool => {
                let mut command = super::kvtool();
                command.arg("serve");
                super::timers::extend_requests(&mut command);
                add_backend_flags(&mut command, data_dir);
                command.args(["--listen-client-urls", &client]);
                command
            }
            Self::Etcd(etcd) => {
                let peer = format!("http://127.0.0.1:{}", free_port());
                let mut command = super::clean(&etcd.path);
                command.arg("--data-dir").arg(data_dir);
                command.args(["--logger", "zap", "--name", "default"]);
                command.args(["--listen-client-urls", &client]);
                command.args(["--advertise-client-urls", &client]);
                command.args(["--listen-peer-urls", &peer]);
                command.args(["--initial-advertise-peer-urls", &peer]);
                command.args(["--initial-cluster", &format!("default={peer}")]);
                if etcd.version >= (3, 5) && !etcd.durable {
                    command.arg("--unsafe-no-fsync");
                }
                command
            }
        }
    }
}

/// Returns kvtool's backend from `KVTOOL_TEST_STORE`: `raft` (default), `raft3`, `local` or `fdb`.
pub fn test_store() -> String {
    std::env::var("KVTOOL_TEST_STORE").unwrap_or_else(|_| "raft".to_owned())
}

/// Adds the backend flags. On FoundationDB, the directory path serves as the instance name.
fn add_backend_flags(command: &mut Command, data_dir: &Path) {
    match test_store().as_str() {
        "fdb" => {
            let cluster = Cluster::get("KVTOOL_TEST_STORE=fdb").expect("FoundationDB is installed");
            command.args(["--store", "fdb", "--fdb-cluster-file"]);
            command.arg(cluster.file()).arg("--instance").arg(data_dir);
        }
        "local" => {
            command
                .args(["--store", "local", "--data-dir"])
                .arg(data_dir);
        }
        "raft" => {
            command.arg("--data-dir").arg(data_dir);
        }
        "raft3" => {
            super::permits::take(3);
            command.args(Trio::at(data_dir).flags(0));
        }
        other => panic!("KVTOOL_TEST_STORE={other}: raft, raft3, local or fdb"),
    }
}

/// A running server. Dropping it kills the process, and prints its log if the test is failing.
pub struct Server {
    child: Child,
    log: Arc<Log>,
    address: SocketAddr,
    /// Other members of the same cluster, which are started and killed with this one.
    others: Vec<Server>,
}

impl Server {
    /// Starts a server on a free port and waits until it is ready.
    pub fn start(program: &Program, data_dir: &Path, arguments: &[&str]) -> Self {
        Self::start_at(program, data_dir, free_port(), arguments)
    }

    /// Starts a server on `port` and waits until it is ready.
    pub fn start_at(program: &Program, data_dir: &Path, port: u16, arguments: &[&str]) -> Self {
        Self::spawn(program, data_dir, port, arguments).wait_until_serving(program)
    }

    /// Like [`start`](Self::start), from a shell that first runs `setup`, such as `ulimit -n 64`.
    pub fn start_after(setup: &str, program: &Program, data_dir: &Path) -> Self {
        let port = free_port();
        let server = program.command(data_dir, port);
        let mut shell = super::clean("sh");
        shell.args(["-c", &format!(r#"{setup} && exec "$0" "$@""#)]);
        shell.arg(server.get_program()).args(server.get_args());
        Self::run(shell, SocketAddr::from(([127, 0, 0, 1], port))).wait_until_serving(program)
    }

    fn wait_until_serving(self, program: &Program) -> Self {
        // Both programs listen before they are ready, so wait for the log line rather than the
        // port.
        let ready = match program {
            Program::Kvtool => "ready to serve client requests",
            Program::Etcd(_) => "serving client traffic",
        };
        assert!(self.wait_for_log(ready), "the server did not become ready");
        self
    }

    /// Starts a server without waiting until it is ready.
    pub fn spawn(program: &Program, data_dir: &Path, port: u16, arguments: &[&str]) -> Self {
        let mut command = program.command(data_dir, port);
        command.args(arguments);

        let mut server = Self::run(command, SocketAddr::from(([127, 0, 0, 1], port)));
        if matches!(program, Program::Kvtool) && test_store() == "raft3" {
            server.others = Trio::at(data_dir).start_others(arguments);
        }
        server
    }

    /// Starts kvtool on a FoundationDB cluster without waiting until it is ready.
    pub fn spawn_on(cluster: &Cluster, instance: &str, name: &str, port: u16) -> Self {
        let mut command = super::kvtool();
        let client = format!("http://127.0.0.1:{port}");
        command.args(["serve", "--listen-client-urls", &client]);
        command.args(["--store", "fdb", "--fdb-cluster-file"]);
        command.arg(cluster.file());
        command.args(["--instance", instance, "--name", name]);
        Self::run(command, SocketAddr::from(([127, 0, 0, 1], port)))
    }

    /// Runs a server command and waits until it listens at `address`. A member may not have a
    /// quorum yet.
    pub fn launch(command: Command, address: SocketAddr) -> Self {
        let server = Self::run(command, address);
        assert!(server.ready(), "the server did not become ready");
        server
    }

    /// Runs a server command without waiting for it.
    pub fn run(mut command: Command, address: SocketAddr) -> Self {
        super::timers::apply_to(&mut command);
        command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command
            .spawn()
            .unwrap_or_else(|error| panic!("{command:?}: {error}"));

        let log = Arc::new(Log::default());
        log.follow(child.stdout.take().expect("piped"));
        log.follow(child.stderr.take().expect("piped"));
        Self {
            child,
            log,
            address,
            others: Vec::new(),
        }
    }

    /// Waits until the server listens. Returns false if it exits or times out first.
    pub fn ready(&self) -> bool {
        self.wait_until(|| TcpStream::connect(self.address).is_ok())
    }

    /// Waits until `text` appears in the log. Returns false if the server exits or times out first.
    pub fn wait_for_log(&self, text: &str) -> bool {
        self.wait_until(|| self.log.contains(text))
    }

    fn wait_until(&self, ready: impl Fn() -> bool) -> bool {
        let deadline = Instant::now() + TIMEOUT;
        while !ready() {
            if self.log.ended() || Instant::now() > deadline {
                return ready();
            }
            self.log.wait_change(CONNECT_RETRY_INTERVAL);
        }
        true
    }

    /// Returns the client URL.
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the client port.
    pub fn port(&self) -> u16 {
        self.address.port()
    }

    /// Returns the process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Returns the retained part of the log.
    pub fn log(&self) -> String {
        self.log.text()
    }

    /// Returns how often `text` occurs in the retained log.
    pub fn logged(&self, text: &str) -> usize {
        self.log().matches(text).count()
    }

    /// Sends the server a signal, such as `STOP`.
    pub fn signal(&self, signal: &str) {
        let pid = self.pid().to_string();
        let sent = Command::new("kill")
            .args([format!("-{signal}"), pid])
            .status();
        assert!(sent.is_ok_and(|status| status.success()), "kill -{signal}");
    }

    /// Kills the server with `kill -9`.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        self.others.clear();
    }

    /// Sends `SIGTERM` and waits for the server to exit.
    pub fn terminate(&mut self) -> ExitStatus {
        self.signal("TERM");
        self.wait_exit()
    }

    /// Waits for the server to exit.
    pub fn wait_exit(&mut self) -> ExitStatus {
        let deadline = Instant::now() + TIMEOUT;
        while !self.log.ended() {
            if Instant::now() > deadline {
                panic!("the server does not stop:\n{}", self.log.text());
            }
            self.log.wait_change(CONNECT_RETRY_INTERVAL);
        }

        self.others.clear();
        self.child.wait().expect("the child was not waited for")
    }

    /// Returns a memory field of `/proc/PID/status`, such as `VmRSS`, in KiB.
    pub fn memory_kib(&self, field: &str) -> Option<u64> {
        let text = std::fs::read_to_string(format!("/proc/{}/status", self.pid())).ok()?;
        let line = text.lines().find(|line| line.starts_with(field))?;
        line.split_whitespace().nth(1)?.parse().ok()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            let text = self.log.text();
            let _ = writeln!(std::io::stderr(), "--- log of {}\n{text}", self.endpoint());
        }
    }
}

/// The last lines of a process's stdout and stderr.
#[derive(Default)]
struct Log {
    state: Mutex<LogState>,
    changed: Condvar,
}

#[derive(Default)]
struct LogState {
    lines: VecDeque<String>,
    streams_ended: u8,
}

impl Log {
    fn follow(self: &Arc<Self>, stream: impl Read + Send + 'static) {
        let log = Arc::clone(self);
        std::thread::spawn(move || {
            for line in BufReader::new(stream).lines().map_while(Result::ok) {
                log.change(|state| {
                    if state.lines.len() == LOG_LINES {
                        state.lines.pop_front();
                    }
                    state.lines.push_back(line);
                });
            }
            log.change(|state| state.streams_ended += 1);
        });
    }

    fn change(&self, change: impl FnOnce(&mut LogState)) {
        change(&mut self.state.lock().expect("the lock is not poisoned"));
        self.changed.notify_all();
    }

    fn wait_change(&self, timeout: Duration) {
        let state = self.state.lock().expect("the lock is not poisoned");
        let _ = self.changed.wait_timeout(state, timeout);
    }

    fn contains(&self, text: &str) -> bool {
        let state = self.state.lock().expect("the lock is not poisoned");
        state.lines.iter().any(|line| line.contains(text))
    }

    /// Returns whether both stdout and stderr have closed.
    fn ended(&self) -> bool {
        let state = self.state.lock().expect("the lock is not poisoned");
        state.streams_ended == 2
    }

    fn text(&self) -> String {
        let state = self.state.lock().expect("the lock is not poisoned");
        Vec::from_iter(state.lines.iter().cloned()).join("\n")
    }
}
