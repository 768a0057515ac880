//! Runs an etcdctl script against kvtool and a real etcd, which must produce the same output.
//!
//! - `KVTOOL_TEST_ETCDCTL`: the etcdctl binary (default: `etcdctl37` and `etcdctl`, if installed).
//! - `KVTOOL_TEST_ETCD`: the etcd to compare with. Without one, only the script's own expectations
//!   are checked.
//! - `KVTOOL_TEST_LONG=1`: also run `check perf`, which takes a minute.

use crate::support;
use crate::support::client::Client;
use crate::support::server::{Etcd, Program, Server, version_of};
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::{RangeResponse, StatusRequest};
use prost::Message;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc;

/// The expected output of a step on any server.
enum Expect {
    /// Exactly this text on stdout.
    Prints(&'static str),
    /// This text somewhere in stdout or stderr.
    Says(&'static str),
    /// The same output as with a real etcd.
    Same,
    /// Success only, because the output contains times or sizes.
    Succeeds,
    /// This many lines, after which the command is killed.
    Lines(usize),
}
use Expect::*;

/// A command's arguments, its stdin and its expected output.
type Step = (&'static str, &'static str, Expect);

const SCRIPT: &[Step] = &[
    // Puts and gets, with every flag.
    ("put foo bar", "", Prints("OK\n")),
    ("get foo", "", Prints("foo\nbar\n")),
    ("put foo bar2 --prev-kv", "", Prints("OK\nfoo\nbar\n")),
    ("put foo1 value1", "", Prints("OK\n")),
    ("put foo2 value0", "", Prints("OK\n")),
    ("put goo other", "", Prints("OK\n")),
    ("put from-stdin", "a value", Prints("OK\n")),
    ("get from-stdin", "", Prints("from-stdin\na value\n")),
    (
        "get foo --prefix",
        "",
        Prints("foo\nbar2\nfoo1\nvalue1\nfoo2\nvalue0\n"),
    ),
    (
        "get foo fop",
        "",
        Prints("foo\nbar2\nfoo1\nvalue1\nfoo2\nvalue0\n"),
    ),
    (
        "get foo1 --from-key --keys-only",
        "",
        Prints("foo1\n\nfoo2\n\nfrom-stdin\n\ngoo\n\n"),
    ),
    ("get foo --rev 2", "", Prints("foo\nbar\n")),
    (
        "get foo --prefix --limit 2",
        "",
        Prints("foo\nbar2\nfoo1\nvalue1\n"),
    ),
    ("get foo --prefix --limit 2 -w json", "", Same),
    (
        "get foo --prefix --order DESCEND --sort-by KEY --print-value-only",
        "",
        Prints("value0\nvalue1\nbar2\n"),
    ),
    (
        "get foo --prefix --order ASCEND --sort-by VALUE --keys-only",
        "",
        Prints("foo\n\nfoo2\n\nfoo1\n\n"),
    ),
    (
        "get foo --prefix --order DESCEND --sort-by MODIFY -w json",
        "",
        Same,
    ),
    ("get foo --prefix --sort-by CREATE -w fields", "", Same),
    (
        "get foo --prefix --sort-by VERSION --order DESCEND -w simple",
        "",
        Same,
    ),
    ("get foo --prefix --count-only -w fields", "", Same),
    ("get foo --prefix --keys-only -w json", "", Same),
    ("get foo --consistency s -w json", "", Same),
    ("get foo --prefix -w protobuf", "", Same),
    ("get --prefix  -w json", "", Same),
    ("get no-such-key -w json", "", Same),
    (
        "get foo --rev 9999",
        "",
        Says("required revision is a future revision"),
    ),
    ("put foo bar3 --ignore-lease --ignore-value", "", Same),
    ("put foo --ignore-value", "", Prints("OK\n")),
    ("put no-such-key --ignore-value", "", Says("key not found")),
    (
        "put foo x --lease 1234",
        "",
        Says("requested lease not found"),
    ),
    ("get foo -w json", "", Same),
    // Deleting.
    ("put d1 v1", "", Prints("OK\n")),
    ("put d2 v2", "", Prints("OK\n")),
    ("put d3 v3", "", Prints("OK\n")),
    ("del d1 --prev-kv", "", Prints("1\nd1\nv1\n")),
    (
        "del d --prefix --prev-kv",
        "",
        Prints("2\nd2\nv2\nd3\nv3\n"),
    ),
    ("del d --prefix -w json", "", Same),
    ("del nothing", "", Prints("0\n")),
    // Transactions.
    (
        "txn",
        "mod(\"t\") = \"0\"\n\nput t created\nget foo\n\nget t\n\n",
        Prints("SUCCESS\n\nOK\n\nfoo\nbar2\n"),
    ),
    (
        "txn",
        "mod(\"t\") = \"0\"\n\nput t created\n\nget t\ndel t --prev-kv\n\n",
        Prints("FAILURE\n\nt\ncreated\n\n1\nt\ncreated\n"),
    ),
    (
        "txn -w json",
        "value(\"foo\") = \"bar2\"\ncreate(\"foo\") > \"0\"\nver(\"foo\") > \"1\"\n\nput foo txn\nget foo --prefix\n\n\n",
        Same,
    ),
    (
        "txn",
        "\n\nput twice 1\nput twice 2\n\n\n",
        Says("duplicate key given in txn request"),
    ),
    // Watching.
    ("watch foo --rev 1", "", Lines(12)),
    ("watch foo --prefix --rev 2 --prev-kv", "", Lines(20)),
    ("watch d --prefix --rev 1 -w json", "", Lines(1)),
    ("watch -i", "watch foo\nprogress\n", Lines(1)),
    ("endpoint hashkv", "", Same),
    // Leases. `LEASE` stands for the id that `lease grant` printed.
    ("lease grant 1000", "", Says("granted with TTL(1000s)")),
    ("put leased/1 v --lease LEASE", "", Prints("OK\n")),
    ("put leased/2 v --lease LEASE", "", Prints("OK\n")),
    ("lease list", "", Same),
    ("lease timetolive LEASE", "", Same),
    (
        "lease timetolive LEASE --keys -w simple",
        "",
        Says("leased/"),
    ),
    (
        "lease keep-alive LEASE --once",
        "",
        Says("keepalived with TTL(1000)"),
    ),
    ("get leased/1 -w json", "", Same),
    ("lease revoke LEASE", "", Says("revoked")),
    ("lease revoke LEASE", "", Says("requested lease not found")),
    ("lease timetolive LEASE", "", Says("already expired")),
    ("get leased --prefix", "", Prints("")),
    ("lease grant 9000000001", "", Says("too large lease TTL")),
    ("lock lock-name echo locked", "", Prints("locked\n")),
    // Maintenance. Hashes cover lease ids from here on, so they are not compared.
    ("endpoint health", "", Says("is healthy")),
    ("endpoint status", "", Succeeds),
    ("endpoint status -w json", "", Succeeds),
    ("endpoint status -w table", "", Succeeds),
    ("endpoint hashkv", "", Succeeds),
    (
        "compaction 5 --physical",
        "",
        Prints("compacted revision 5\n"),
    ),
    (
        "compaction 5",
        "",
        Says("required revision has been compacted"),
    ),
    (
        "compaction 99999",
        "",
        Says("required revision is a future revision"),
    ),
    (
        "get foo --rev 3",
        "",
        Says("required revision has been compacted"),
    ),
    ("get foo --rev 5", "", Same),
    (
        "watch foo --rev 3",
        "",
        Says("required revision has been compacted"),
    ),
    ("endpoint hashkv", "", Succeeds),
    ("defrag", "", Says("Finished defragmenting etcd member")),
    ("alarm list", "", Prints("")),
    ("alarm disarm", "", Prints("")),
    ("member list", "", Says("started, ")),
    ("get foo --prefix -w json", "", Same),
];

/// A session with one server, and the server-specific values to mask in its output.
struct Session<'a> {
    etcdctl: &'a Path,
    endpoint: String,
    names: Vec<(String, &'static str)>,
    lease: String,
}

impl<'a> Session<'a> {
    async fn new(etcdctl: &'a Path, server: &Server) -> Self {
        let endpoint = server.endpoint();
        let mut client = Client::connect(&endpoint).await.expect("connects");
        let status = client.maintenance.status(StatusRequest {}).await;
        let header = status.expect("has a status").into_inner().header;
        let header = header.expect("has a header");
        let names = vec![
            (endpoint.clone(), "ENDPOINT"),
            (endpoint["http://".len()..].to_owned(), "ENDPOINT"),
            (header.cluster_id.to_string(), "CLUSTER"),
            (header.member_id.to_string(), "MEMBER"),
            (format!("raft_term\":{}", header.raft_term), "TERM"),
            (format!("\"RaftTerm\" : {}", header.raft_term), "TERM"),
        ];
        Self {
            etcdctl,
            endpoint,
            names,
            lease: String::new(),
        }
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(self.etcdctl);
        command.env_remove("ETCDCTL_API");
        command.args(["--endpoints", &self.endpoint]);
        // Two spaces in a row stand for an empty argument.
        for argument in arguments.split(' ') {
            command.arg(argument.replace("LEASE", &self.lease));
        }
        command.stdin(Stdio::piped());
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    /// Runs a step and returns its output and any failure status, with server-specific values
    /// masked.
    fn run(&mut self, step: &Step) -> String {
        let (arguments, input, expect) = step;
        let mut command = self.command(arguments);
        let mut child = command
            .spawn()
            .unwrap_or_else(|error| panic!("{command:?}: {error}"));
        let mut stdin = child.stdin.take().expect("piped");
        stdin.write_all(input.as_bytes()).expect("takes its input");
        let (stdout, stderr) = if let Lines(count) = expect {
            let stdout = child.stdout.take().expect("piped");
            let lines = first_lines(stdout, *count);
            child.kill().expect("is running");
            child.wait().expect("ends");
            (lines.into_bytes(), String::new())
        } else {
            drop(stdin);
            let output = child.wait_with_output().expect("ends");
            let mut stderr = String::from_utf8_lossy(&output.stderr).into_owned();
            if !output.status.success() {
                stderr = format!("{}\n{stderr}", output.status);
            }
            (output.stdout, stderr)
        };
        let stdout = if arguments.contains("-w protobuf") {
            let mut response = RangeResponse::decode(&stdout[..]).expect("is a range response");
            for kv in &mut response.kvs {
                assert!(!kv.key.is_empty());
            }
            let header = response.header.as_mut().expect("has a header");
            (header.cluster_id, header.member_id, header.raft_term) = (0, 0, 0);
            format!("{response:#?}")
        } else {
            String::from_utf8_lossy(&stdout).into_owned()
        };
        if arguments.starts_with("lease grant")
            && let Some(id) = stdout.split(' ').nth(1)
        {
            self.lease = id.to_owned();
        }
        check(arguments, expect, &stdout, &stderr);
        match expect {
            Says(_) | Succeeds => String::new(),
            _ => self.mask(&format!("{stdout}{}", error_text(&stderr))),
        }
    }

    fn mask(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for (name, mask) in &self.names {
            text = text.replace(name, mask);
        }
        if !self.lease.is_empty() {
            let number = i64::from_str_radix(&self.lease, 16).unwrap_or(0);
            text = text.replace(&self.lease, "LEASE");
            text = text.replace(&format!(":{number}"), ":LEASE");
        }
        match text.split_once("remaining(") {
            Some((before, after)) => {
                let rest = after.trim_start_matches(|c: char| c.is_ascii_digit());
                format!("{before}remaining({rest}")
            }
            None => text,
        }
    }
}

/// Returns stderr without etcdctl's JSON log lines, which contain times and source locations.
fn error_text(stderr: &str) -> String {
    let lines = stderr.lines().filter(|line| !line.starts_with('{'));
    Vec::from_iter(lines).join("\n")
}

fn first_lines(stdout: impl std::io::Read + Send + 'static, count: usize) -> String {
    let (sender, lines) = mpsc::channel();
    std::thread::spawn(move || {
        for line in BufReader::new(stdout).lines().map_while(Result::ok) {
            if sender.send(line).is_err() {
                return;
            }
        }
    });
    let mut text = String::new();
    for _ in 0..count {
        match lines.recv_timeout(TIMEOUT) {
            Ok(line) => text += &format!("{line}\n"),
            Err(_) => panic!("{count} lines were expected, this came: {text}"),
        }
    }
    text
}

fn check(arguments: &str, expect: &Expect, stdout: &str, stderr: &str) {
    let fails = match expect {
        Prints(text) => stdout != *text || !stderr.is_empty(),
        Says(text) => !stdout.contains(text) && !stderr.contains(text),
        Succeeds => stdout.is_empty() || stderr.starts_with("exit status"),
        Same | Lines(_) => false,
    };
    assert!(!fails, "{arguments} printed {stdout:?} and {stderr:?}");
}

fn etcdctls() -> Vec<PathBuf> {
    let candidates = match std::env::var_os("KVTOOL_TEST_ETCDCTL") {
        Some(path) => vec![PathBuf::from(path)],
        None => vec![PathBuf::from("etcdctl37"), PathBuf::from("etcdctl")],
    };
    let works = |path: &PathBuf| version_of(path, "version").is_some();
    candidates.into_iter().filter(works).collect()
}

#[tokio::test]
async fn script_output_matches_etcd() {
    support::repeat_on(&["raft3", "fdb"]);
    match etcdctls().first() {
        Some(etcdctl) => compare(etcdctl).await,
        None => support::skip("etcdctl", "no etcdctl; set KVTOOL_TEST_ETCDCTL"),
    }
}

/// The second etcdctl may be an older version.
#[tokio::test]
async fn script_output_matches_etcd_with_a_second_etcdctl() {
    support::repeat_on(&["raft3", "fdb"]);
    match etcdctls().get(1) {
        Some(etcdctl) => compare(etcdctl).await,
        None => support::skip("another etcdctl", "no second etcdctl"),
    }
}

/// Runs the script on kvtool, and on a real etcd if there is one.
async fn compare(etcdctl: &Path) {
    let version = version_of(etcdctl, "version").expect("was asked before");
    let directories = tempfile::tempdir().expect("a temporary directory");
    let subject = directories.path().join("subject");
    let subject = Server::start(&Program::subject(), &subject, &[]);
    let mut left = Session::new(etcdctl, &subject).await;
    let reference = Etcd::reference("the script on etcd").map(|etcd| {
        let directory = directories.path().join("reference");
        Server::start(&Program::Etcd(etcd), &directory, &[])
    });
    let mut right = match &reference {
        Some(server) => Some(Session::new(etcdctl, server).await),
        None => None,
    };
    for step in SCRIPT {
        let (printed, expected) = std::thread::scope(|scope| {
            let asked = right
                .as_mut()
                .map(|right| scope.spawn(move || right.run(step)));
            let printed = left.run(step);
            (printed, asked.map(|asked| asked.join()))
        });
        if let Some(expected) = expected {
            let expected = expected.expect("etcd does as the script says");
            assert_eq!(printed, expected, "etcdctl {version:?}: {}", step.0);
        }
    }
    let compared = match &reference {
        Some(_) => "compared with a real etcd",
        None => "nothing to compare with: no etcd 3.7",
    };
    support::note(
        "etcdctl",
        &format!("{version:?}: {} commands, {compared}", SCRIPT.len()),
    );
}

/// Attempts at `check perf`, whose result also depends on the disk and on other load.
const PERF_ATTEMPTS: usize = 3;

#[tokio::test]
async fn check_perf_passes() {
    let Some(etcdctl) = etcdctls().into_iter().next() else {
        return support::skip("etcdctl check perf", "no etcdctl; set KVTOOL_TEST_ETCDCTL");
    };
    if !support::is_idle("etcdctl check perf") {
        return;
    }
    let directory = tempfile::tempdir().expect("a temporary directory");
    let server = Server::start(&Program::subject(), directory.path(), &[]);
    let session = Session::new(&etcdctl, &server).await;
    let mut printed = String::new();
    for _ in 0..PERF_ATTEMPTS {
        let output = session.command("check perf").output().expect("runs");
        printed = String::from_utf8_lossy(&output.stdout).into_owned();
        let verdicts = |line: &&str| line.contains("PASS") || line.contains("FAIL");
        let lines = Vec::from_iter(printed.lines().filter(verdicts));
        support::note("etcdctl check perf", &lines.join("; "));
        if output.status.success() && printed.contains("PASS: Throughput") {
            return;
        }
    }
    panic!("{printed}");
}
