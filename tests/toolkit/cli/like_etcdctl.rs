//! Runs one script with etcdctl and with kvtool, on a server each, and compares what they print.

use super::{Keyspace, command, programs};
use crate::support::server::{Program, version_of};
use crate::support::{self, skip};
use serde_json::Value;
use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// A step is a command line, with `!` before it if it fails, and its standard input after `<`. Two
/// spaces enclose an empty argument. `LEASE` is the ID that the last `lease grant` has printed.
const SCRIPT: &[&str] = &[
    "auth status",
    "auth status -w json",
    "user list",
    "role list -w json",
    "! auth enable --user root:secret",
    "user add root:secret",
    "! user add root:other",
    "user add alice --interactive=false <wonderland\n",
    "user add bob --new-user-password a:b -w json",
    "user add with:colon --new-user-password c",
    r"user add DOMAIN\carol --no-password",
    "user list",
    "user list -w json",
    "role add shop",
    "! role add shop",
    "role add empty -w json",
    "role grant-permission shop readwrite /shop/ --prefix",
    "role grant-permission --prefix=true shop READ /shared/",
    "role grant-permission shop write /one",
    "role grant-permission shop read /a /c",
    "role grant-permission shop read zone --from-key -w json",
    "! role grant-permission shop everything /a",
    "! role grant-permission shop read /a /c --prefix",
    "! role grant-permission missing read /a",
    "role get shop",
    "role get shop -w json",
    "role get empty",
    "role get empty -w json",
    "role grant-permission empty read  --prefix",
    "role get empty -w json",
    "role list",
    "user grant-role alice shop",
    "user grant-role bob empty -w json",
    "! user grant-role alice missing",
    "user get alice",
    "user get alice -w json",
    "user get alice --detail",
    "user get root",
    "! user get missing",
    "auth enable --user root:secret",
    "auth enable --user root:secret",
    "! user list",
    "--user root:secret auth status",
    "--user root:secret auth status -w json",
    "--user root:secret role get root",
    "--user root:secret role get root -w json",
    "--user root:secret user get root --detail",
    "! --user root:secret user delete root",
    "--user alice:wonderland put /shop/a 1",
    "! --user alice:wonderland put /shared/a 1",
    "! --user alice:wonderland user list",
    "--user alice:wonderland user get alice",
    "--user bob --password a:b get /shop/a",
    "--user root:secret user passwd alice --interactive=false <mirror\n",
    "! --user alice:wonderland get /shop/a",
    "--user alice:mirror get /shop/a",
    "--user root:secret role revoke-permission shop /shop/ --prefix",
    "! --user alice:mirror get /shop/a",
    "--user root:secret auth disable",
    "role revoke-permission shop /one",
    "role revoke-permission shop /a /c",
    "role revoke-permission shop zone --from-key",
    "! role revoke-permission shop /never",
    "user revoke-role alice shop",
    "! user revoke-role alice shop",
    "role delete shop",
    "user delete alice",
    "! user delete alice",
    "lease list -w simple",
    "lease grant 600 -w json",
    "lease revoke LEASE -w json",
    "lease grant 900",
    "lease list -w simple",
    "lease timetolive LEASE --keys",
    "put /leased 1 --lease LEASE",
    "lease timetolive LEASE",
    "lease timetolive LEASE --keys",
    "lease timetolive LEASE --keys -w json",
    "lease keep-alive LEASE --once",
    "lease keep-alive LEASE --once -w json",
    "lease revoke LEASE",
    "get /leased",
    "lease timetolive LEASE",
    "lease timetolive LEASE -w json",
    "lease keep-alive LEASE",
    "! lease keep-alive LEASE --once",
    "! lease revoke LEASE",
    "! lease revoke not-hexadecimal",
    "compaction 3 --physical",
    "! compaction 3",
    "! compaction 99",
    "! get /shop/a --rev 2",
    "downgrade validate 3.6",
    "! downgrade validate 3.1",
];

/// Steps that change nothing, so that both programs can ask one server.
const QUESTIONS: &[&str] = &[
    "endpoint health",
    "endpoint health -w json",
    "-w json endpoint --cluster health",
    "endpoint hashkv",
    "endpoint hashkv --cluster --rev 4 -w json",
    "! endpoint hashkv --rev 99",
    "endpoint status -w json",
];

/// The JSON fields that differ between two servers or two runs. Only their presence is compared.
const VARYING: &str = "cluster_id member_id raft_term ID id ttl took dbSize dbSizeInUse \
                       dbSizeQuota raftIndex raftAppliedIndex";

struct Side {
    program: PathBuf,
    lease: String,
}

impl Side {
    fn new(program: impl Into<PathBuf>) -> Self {
        Self {
            program: program.into(),
            lease: "LEASE".to_owned(),
        }
    }

    /// Runs a step, and returns its output without the parts that vary.
    fn run(&mut self, step: &str, keyspace: &Keyspace) -> String {
        let line = step.trim_start_matches("! ").replace("LEASE", &self.lease);
        let (line, input) = line.split_once(" <").unwrap_or((&line, ""));
        let mut command = support::clean(&self.program);
        command.arg(format!("--endpoints=127.0.0.1:{}", keyspace.server.port()));
        command.arg("--command-timeout=60s").args(line.split(' '));

        let output = with_input(command, input);
        let should_succeed = !step.starts_with('!');
        assert_eq!(
            output.status.success(),
            should_succeed,
            "{:?} {step}: {output:?}",
            self.program
        );

        let text = String::from_utf8(output.stdout).unwrap();
        if let Ok(mut json) = serde_json::from_str::<Value>(&text) {
            if line.starts_with("lease grant") {
                self.lease = format!("{:016x}", json["ID"].as_i64().unwrap());
            }
            blank_varying_fields(&mut json);
            json.sort_all_objects();
            return json.to_string();
        }

        if line.starts_with("lease grant") {
            self.lease = text.split(' ').nth(1).unwrap().to_owned();
        }
        let text = text.replace(&self.lease, "LEASE");
        without_number_after("took = ", &without_number_after("remaining(", &text))
    }
}

pub(super) fn with_input(mut command: Command, input: &str) -> std::process::Output {
    command.stdin(Stdio::piped());
    let mut child = super::piped(command);
    // The write fails if the command has ended without reading.
    let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
    child.wait_with_output().unwrap()
}

fn blank_varying_fields(json: &mut Value) {
    match json {
        Value::Array(items) => items.iter_mut().for_each(blank_varying_fields),
        Value::Object(fields) => {
            for (name, value) in fields {
                if VARYING.split(' ').any(|varying| varying == name) {
                    *value = Value::Null;
                }
                blank_varying_fields(value);
            }
        }
        _ => {}
    }
}

/// Removes a number and its unit.
fn without_number_after(marker: &str, text: &str) -> String {
    let Some((before, after)) = text.split_once(marker) else {
        return text.to_owned();
    };
    let rest = after.trim_start_matches(|c: char| c.is_alphanumeric() || c == '.');
    format!("{before}{marker}{rest}")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_script_for_etcdctl_prints_the_same_with_kvtool() {
    const NAME: &str = "like etcdctl";
    let etcdctl = std::env::var_os("KVTOOL_TEST_ETCDCTL").map_or("etcdctl37".into(), PathBuf::from);
    if version_of(&etcdctl, "version").is_none_or(|version| version < (3, 7)) {
        return skip(NAME, "no etcdctl 3.7; set KVTOOL_TEST_ETCDCTL");
    }

    for program in programs(NAME) {
        if matches!(&program, Program::Etcd(etcd) if etcd.version < (3, 7)) {
            skip(NAME, "against a real etcd: it is older than 3.7");
            continue;
        }
        let their_server = Keyspace::with_cheap_passwords(&program).await;
        let our_server = Keyspace::with_cheap_passwords(&program).await;
        let mut theirs = Side::new(&etcdctl);
        let mut ours = Side::new(support::KVTOOL);

        for step in SCRIPT {
            let expected = theirs.run(step, &their_server);
            assert_eq!(ours.run(step, &our_server), expected, "{program:?}: {step}");
        }
        for step in QUESTIONS {
            let expected = theirs.run(step, &our_server);
            assert_eq!(ours.run(step, &our_server), expected, "{program:?}: {step}");
        }

        // The sizes have other units, and the indexes may advance.
        let columns = |side: &mut Side| {
            let line = side.run("endpoint status", &our_server);
            let cells = line.split(", ").enumerate();
            let stable = cells.filter(|(index, _)| ![4, 5, 6, 7, 11, 12].contains(index));
            Vec::from_iter(stable.map(|(_, cell)| cell.to_owned()))
        };
        assert_eq!(columns(&mut ours), columns(&mut theirs));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_endpoint_that_is_down_fails_the_command_but_hides_no_other() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let closed = format!("127.0.0.1:{}", support::server::free_port());
    for question in ["health", "status", "hashkv"] {
        let (code, out, error) = keyspace.fail(&["endpoint", question, "--endpoints", &closed]);
        assert_eq!(code, 3, "{error}");
        assert!(out.starts_with(&keyspace.server.endpoint()), "{out}");
        assert!(!out.contains(&closed) && error.contains(&closed), "{error}");
    }
}

#[test]
fn version_and_completion_have_etcdctls_names() {
    let version = super::succeeded(command("kvtool", &["version"]));
    let first_line = format!("kvtool version: {}\n", env!("CARGO_PKG_VERSION"));
    assert!(version.starts_with(&first_line), "{version}");

    let with_flags = command("kvtool", &["--cacert=ca.crt", "version"]).output();
    assert_eq!(with_flags.unwrap().stdout, version.as_bytes());
    assert!(super::succeeded(command("kvtool", &["completion", "bash"])).contains("complete -F"));
}
