//! Tests that command lines work as users of etcdctl and kine write them.

use super::{Keyspace, command, failed, keys, kvtool, succeeded};
use crate::support::{
    self,
    ca::CertificateAuthority,
    cluster::Cluster,
    raft_cluster::RaftCluster,
    server::{Program, Server, free_port},
    skip,
};
use serde_json::Value;
use std::{fs, net::SocketAddr, process::Command};

fn json(args: &[&str]) -> Value {
    serde_json::from_str(&succeeded(command("kvtool", args))).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn revision_is_found_and_compacted_as_with_etcdctl() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let revision = keyspace.put("a", "1").await;
    let status = keyspace.run(&["endpoint", "status", "--write-out=json"]);
    assert!(
        status.contains(&format!("\"revision\":{revision}")),
        "{status}"
    );

    let compacted = keyspace.json(&["compact", &revision.to_string(), "--physical", "-w=json"]);
    assert_eq!(compacted["compact_revision"], revision);
}

#[tokio::test(flavor = "multi_thread")]
async fn flags_take_etcdctl_spellings_and_positions() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    keyspace.put("b", "2").await;
    let url = keyspace.server.endpoint();
    let joined = format!("--endpoints={url}");
    for args in [
        &["--endpoints", &url, "-w", "json", "member", "list"][..],
        &[&joined, "member", "--write-out=json", "list"],
        &[
            "-ojson",
            "--insecure-skip-tls-verify",
            "member",
            "list",
            &joined,
        ],
        // The value of a flag is not a subcommand.
        &["--password", "status", &joined, "member", "list", "-w=json"],
    ] {
        assert_eq!(json(args)["members"].as_array().unwrap().len(), 1);
    }
    assert!(
        keyspace
            .run(&["status", "-w", "simple"])
            .contains("ENDPOINT")
    );
    assert_eq!(keys(&keyspace.run(&["dump", "--revision", "2"])), ["a"]);
    let compacted = keyspace.json(&["compact", "--rev", "2", "-w", "json"]);
    assert_eq!(compacted["compact_revision"], 2);
    let file = keyspace.data.path().join("saved.db");
    let saved = keyspace.json(&["snapshot", "save", file.to_str().unwrap(), "-w", "json"]);
    assert_eq!(saved["total_size"], file.metadata().unwrap().len());
    let (code, _, error) = failed(command("kvtool", &[&joined, "member", "lst"]));
    assert_eq!(code, 2);
    assert!(error.contains("unrecognized subcommand 'lst'"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn etcdctl_variables_are_read_after_flags_and_own_variables() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let up = keyspace.server.endpoint();
    let down = format!("http://127.0.0.1:{}", free_port());
    let status = |args: &[&str], variables: &[(&str, &str)]| {
        let mut command = command("kvtool", &[args, &["status"]].concat());
        command.envs(variables.iter().copied());
        command
    };
    let (etcdctl_up, etcdctl_down) = (("ETCDCTL_ENDPOINTS", &*up), ("ETCDCTL_ENDPOINTS", &*down));
    for command in [
        status(&[], &[etcdctl_up]),
        status(&["--etcdctl-env"], &[etcdctl_up]),
        status(&["--endpoints", &up], &[etcdctl_down]),
        status(&[], &[etcdctl_down, ("KVTOOL_ENDPOINTS", &up)]),
        status(&["--endpoints", &up], &[("KVTOOL_ENDPOINT", &down)]),
    ] {
        assert!(succeeded(command).contains(&up));
    }

    for name in ["KVTOOL_ENDPOINT", "ETCDCTL_DISCOVERY_SRV"] {
        let (code, _, error) = failed(status(&[], &[(name, &up)]));
        assert_eq!(code, 2);
        assert!(error.contains(&format!("does not read {name}")), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn etcdctl_variables_are_not_used_for_another_server() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let url = keyspace.server.endpoint();
    let address = url.trim_start_matches("http://");
    let other = format!("127.0.0.1:{}", free_port());
    let both = format!("{other},{url}");
    // The file does not exist, so a command fails if it uses etcdctl's settings.
    let inspect = |args: &[&str], variables: &[(&str, &str)]| {
        let mut command = command("kvtool", &[&["inspect-keyspace"], args].concat());
        command.env("ETCDCTL_CACERT", "missing.pem");
        command.envs(variables.iter().copied());
        command
    };

    let for_other = ("ETCDCTL_ENDPOINTS", &*other);
    let own = ("KVTOOL_ENDPOINTS", address);
    for command in [
        inspect(&[], &[own]),
        inspect(&[], &[own, for_other]),
        inspect(&["--endpoints", address], &[for_other]),
        inspect(&[address], &[for_other]),
        inspect(&["--source", address], &[for_other]),
        inspect(&["--user=a:b"], &[("KVTOOL_ENDPOINTS", &*url)]),
    ] {
        succeeded(command);
    }
    for command in [
        inspect(&[], &[("ETCDCTL_ENDPOINTS", address)]),
        inspect(&["--endpoints", address], &[]),
        inspect(&["--endpoints", address], &[("ETCDCTL_ENDPOINTS", &*both)]),
        inspect(
            &[],
            &[("ETCDCTL_ENDPOINTS", address), ("KVTOOL_USER", "a:b")],
        ),
        inspect(
            &["--user=a"],
            &[("ETCDCTL_ENDPOINTS", address), ("KVTOOL_PASSWORD", "b")],
        ),
        inspect(&["--etcdctl-env"], &[own]),
        inspect(&[address], &[for_other, ("KVTOOL_ETCDCTL_ENV", "1")]),
    ] {
        let (_, _, error) = failed(command);
        assert!(error.contains("missing.pem"), "{error}");
    }

    // With etcdctl's settings, these passwords would have gone over TLS.
    for command in [
        inspect(&[], &[own, ("KVTOOL_USER", "a:b")]),
        inspect(&["--user=a:b", "--endpoints", address], &[for_other]),
        inspect(&["--user=a:b", address], &[for_other]),
    ] {
        let (code, _, error) = failed(command);
        assert_eq!(code, 2);
        assert!(error.contains("ETCDCTL_CACERT does not apply"), "{error}");
    }
    let file = keyspace.data.path().join("saved.db");
    let file = file.to_str().unwrap();
    keyspace.run(&["snapshot", "save", file]);
    succeeded(inspect(&[file], &[own, ("KVTOOL_USER", "a:b")]));
}

#[tokio::test(flavor = "multi_thread")]
async fn incomplete_variables_fail_only_commands_that_connect() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let file = keyspace.data.path().join("saved.db");
    let file = file.to_str().unwrap();
    keyspace.run(&["snapshot", "save", file]);

    for variable in ["ETCDCTL_CERT", "ETCDCTL_KEY", "ETCDCTL_DISCOVERY_SRV"] {
        for args in [["dump", "--snapshot", file], ["diff", file, file]] {
            let mut offline = command("kvtool", &args);
            offline.env(variable, "value");
            succeeded(offline);
        }
    }

    let url = keyspace.server.endpoint();
    let mut online = command("kvtool", &["dump", "--endpoints", &url]);
    online.env("ETCDCTL_CERT", "value");
    let (code, _, error) = failed(online);
    assert_eq!(code, 2);
    assert!(error.contains("both --cert and --key"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn password_comes_from_a_file_or_from_etcdctl_variables() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &["--bcrypt-cost=4"]);
    let url = server.endpoint();
    super::Client::connect(&url)
        .await
        .unwrap()
        .enable_auth()
        .await;
    let dump = |args: &[&str]| command("kvtool", &[args, &["dump", "--endpoints", &url]].concat());
    let file = tempfile::NamedTempFile::new().unwrap();
    let from_file = [
        "--user=root",
        "--password-file",
        file.path().to_str().unwrap(),
    ];
    for content in ["secret", "secret\n", "\u{feff}secret\r\nignored\r\n"] {
        fs::write(&file, content).unwrap();
        succeeded(dump(&from_file));
    }
    let utf16 = "\u{feff}secret\r\n"
        .encode_utf16()
        .flat_map(u16::to_le_bytes);
    fs::write(&file, Vec::from_iter(utf16)).unwrap();
    succeeded(dump(&from_file));

    let too_long = "x".repeat(100_000);
    for (content, cause) in [
        ("wrong\n", "authentication failed"),
        ("\n", "the first line is empty"),
        ("s\0e\0c\0r\0e\0t\0", "save it as UTF-8"),
        (too_long.as_str(), "the first line is longer than"),
    ] {
        fs::write(&file, content).unwrap();
        let (_, _, error) = failed(dump(&from_file));
        assert!(error.contains(cause), "{error}");
    }
    for (args, password) in [
        (&[][..], "secret"),
        (&["--user=root:secret"], "wrong"),
        (&["--password=secret"], "wrong"),
    ] {
        let mut command = dump(args);
        command.envs([("ETCDCTL_USER", "root"), ("ETCDCTL_PASSWORD", password)]);
        succeeded(command);
    }

    let mut for_other_server = dump(&["--user=root"]);
    for_other_server.env("ETCDCTL_ENDPOINTS", format!("127.0.0.1:{}", free_port()));
    for_other_server.env("ETCDCTL_PASSWORD", "secret");
    let (_, _, error) = failed(for_other_server);
    assert!(error.contains("KVTOOL_PASSWORD"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn status_finds_the_whole_cluster_from_one_endpoint() {
    let mut cluster = RaftCluster::new(2, &[]);
    cluster.start_all();
    let leader = cluster.leader(&[0, 1]).await;
    let url = cluster.endpoint(leader);
    let status = ["status", "--cluster", "-w", "json", "--endpoints", &url];
    // A member publishes its client URLs shortly after the election.
    for _ in 0..600 {
        if json(&status).as_array().unwrap().len() == 2 {
            break;
        }
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
    cluster.kill(1 - leader);
    let (code, out, error) = failed(command("kvtool", &status));
    assert_eq!(code, 3);
    assert!(error.contains("1 of 2 endpoints"), "{error}");
    assert!(out.contains(&url) && out.contains(&cluster.endpoint(1 - leader)));
}

#[tokio::test(flavor = "multi_thread")]
async fn member_add_prints_startup_flags_with_the_name() {
    let mut cluster = RaftCluster::new(1, &[]);
    cluster.start_all();
    let url = cluster.endpoint(cluster.leader(&[0]).await);
    let peer = format!("http://127.0.0.1:{}", free_port());
    let add = [
        "member",
        "add",
        "new one",
        "--learner",
        "--peer-urls",
        &peer,
    ];
    let out = succeeded(command(
        "kvtool",
        &[&add[..], &["--endpoints", &url]].concat(),
    ));
    assert!(out.contains("--name 'new one' "), "{out}");
    assert!(out.contains(&format!("new one={peer}")), "{out}");
}

#[test]
fn serve_takes_a_kine_endpoint() {
    let print = ["serve", "--print-config", "-o", "json", "--endpoint"];
    let settings = json(&[&print[..], &["fdb://a:b@127.0.0.1:1"]].concat());
    assert_eq!(settings["store"]["value"], "fdb");
    let string = &settings["fdb-connection-string"]["value"];
    assert_eq!(string, "a:b@127.0.0.1:1");
    for (args, cause) in [
        (&["sqlite://db"][..], "fdb://DESCRIPTION:ID@HOST:PORT"),
        (
            &["fdb://a:b@127.0.0.1:1", "--store=local"],
            "remove --store",
        ),
    ] {
        let (code, _, error) = failed(command("kvtool", &[&print[..], args].concat()));
        assert_eq!(code, 2);
        assert!(error.contains(cause), "{error}");
    }
    let Some(cluster) = Cluster::get("serve with a kine endpoint") else {
        return;
    };
    let file = fs::read_to_string(cluster.file()).unwrap();
    let endpoint = format!("--endpoint=fdb://{}", file.lines().last().unwrap());
    let address = SocketAddr::from(([127, 0, 0, 1], free_port()));
    let listen = format!("--listen-client-urls=http://{address}");
    let serve = command("kvtool", &["serve", &endpoint, &listen, "--instance=kine"]);
    let server = Server::launch(serve, address);
    let rows = json(&["status", "-w", "json", "--endpoints", &server.endpoint()]);
    assert_eq!(rows[0]["revision"], 1);
}

#[test]
fn the_endpoint_comes_from_the_node_and_never_silently_from_the_default() {
    let isolated = |program: &str| {
        let mut command = Command::new("unshare");
        command.args(["--mount", "--net", "--pid", "--kill-child", program]);
        command
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap());
        command
    };
    if !isolated("ip")
        .arg("link")
        .output()
        .is_ok_and(|it| it.status.success())
    {
        return skip("--node", "it needs root and iproute2");
    }
    let (files, ca) = (tempfile::tempdir().unwrap(), CertificateAuthority::new());
    let tls = ca.write_files(files.path(), ca.issue_to("node", &["127.0.0.1"], 1));
    let mut script = isolated(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/toolkit/cli/node.sh"
    ));
    script.arg(support::KVTOOL);
    let output = script
        .args([tls.authority, tls.certificate, tls.key])
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
}

#[test]
fn help_has_examples_and_own_flags_before_the_connection_flags() {
    for (line, own) in [
        ("del -h", "\nOptions:"),
        ("inspect-keyspace --help", "\nRaw mode:"),
        ("bench put -h", "\nServers:"),
    ] {
        let help = succeeded(command("kvtool", &Vec::from_iter(line.split(' '))));
        let parts = ["\nExamples:", own, "kvtool help connection"];
        let positions = parts.map(|part| help.find(part).expect(part));
        assert!(positions.is_sorted(), "{help}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_is_compressed_as_its_name_says() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    for (name, magic) in [("a.db.gz", [0x1f, 0x8b]), ("a.zst", [0x28, 0xb5])] {
        let path = super::path_in(&keyspace.data, name);
        keyspace.run(&["snapshot", "save", &path]);
        assert_eq!(fs::read(&path).unwrap()[..2], magic);
        assert_eq!(json(&["dump", "--snapshot", &path])["value"], "1");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn watch_takes_no_command_for_the_end_of_a_range() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    let newest = keyspace.put("a", "2").await;
    keyspace.compact(newest).await;

    // A watch that starts fails at once, because its revision is compacted.
    let endpoint = keyspace.server.endpoint();
    for (words, cause) in [
        ("a -- reload", "runs no command"),
        ("a --prefix -- sh -c reload", "runs no command"),
        ("-- -a b", "oldest revision"),
    ] {
        let mut command = kvtool(&["watch", "--rev=2", "--endpoints", &endpoint]);
        command.args(words.split(' '));
        let (_, _, error) = failed(command);
        assert!(error.contains(cause), "{words}: {error}");
    }
}
