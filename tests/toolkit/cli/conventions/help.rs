//! Tests of the help, and of the answers to a command line that is almost right.

use super::leaves;
use crate::support::server::{Program, free_port};
use crate::toolkit::cli::{Keyspace, failed, kvtool, path_in, succeeded};

fn output_of(line: &str) -> String {
    succeeded(kvtool(&Vec::from_iter(line.split(' '))))
}

#[test]
fn the_help_of_an_everyday_command_fits_and_points_to_the_rest() {
    for name in ["put", "get", "del", "dump", "compact", "status"] {
        let help = output_of(&format!("{name} --help"));
        // The aim is 60 lines. The limit leaves room for a new flag or example.
        assert!(help.lines().count() <= 70, "{help}");
        assert!(!help.contains("--dial-timeout"), "{help}");
        assert!(help.contains("kvtool help connection"), "{help}");
        assert!(help.contains(&format!("kvtool help {name} ")), "{help}");
    }
    assert!(!output_of("compact -h").contains("compact_revision"));
    assert!(output_of("help compact").contains("compact_revision"));
}

#[test]
fn only_the_full_help_of_a_benchmark_describes_its_load() {
    for (name, description) in [("kubernetes", "REQUESTS/S"), ("all", "incompressible")] {
        let summary = output_of(&format!("bench {name} --help"));
        assert!(!summary.contains(description), "{summary}");
        assert!(summary.contains("compacts the server"), "{summary}");
        assert!(output_of(&format!("help bench {name}")).contains(description));
    }
}

#[test]
fn every_flag_is_in_the_full_help_or_in_a_topic_to_which_that_points() {
    let topics = ["connection", "sources", "foundationdb"].map(|name| {
        let line = format!("help {name}");
        (output_of(&line), line)
    });

    for leaf in leaves() {
        let mut help = output_of(&format!("help {}", leaf.path.join(" ")));
        for (text, line) in &topics {
            if help.contains(&format!("  kvtool {line} ")) {
                help += text;
            }
        }

        for flag in leaf.command.get_arguments() {
            let is_universal = matches!(flag.get_long(), Some("help" | "version"));
            let is_listed = help.contains(&format!(" {flag}"));
            assert!(
                is_listed || is_universal || flag.is_hide_set(),
                "{flag}: {help}"
            );
        }
    }
}

#[test]
fn the_flags_of_serve_are_grouped_by_task() {
    let help = output_of("serve --help");
    assert!(help.contains("--cluster-size <"), "{help}");
    assert!(!help.contains("--bcrypt-cost"), "{help}");
    assert!(help.contains("\n  authentication "), "{help}");

    let task = output_of("help serve authentication");
    assert!(task.contains("--bcrypt-cost"), "{task}");
    assert!(!task.contains("--cluster-size <"), "{task}");

    let (code, _, error) = failed(kvtool(&["help", "serve", "cooking"]));
    assert!(code == 2 && error.contains("cooking"), "{error}");
}

#[test]
fn a_wrong_or_incomplete_command_is_told_what_to_type() {
    for (line, advice) in [
        ("compact", "needs --revision, REVISION, --keep-last,"),
        ("compact", "\n  kvtool compact --keep-last "),
        ("put", "needs KEY\n\nFor example:\n  kvtool put "),
        ("-w json health", "`kvtool status --check`"),
        ("options", "`kvtool help connection`"),
        ("check perf", "`kvtool bench put`"),
    ] {
        let (code, out, error) = failed(kvtool(&Vec::from_iter(line.split(' '))));
        assert_eq!((code, out.as_str()), (2, ""), "{line}");
        assert!(error.contains(advice), "{line}: {error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_without_a_server_ignores_the_connection_flags_of_an_etcdctl_script() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let file = path_in(&keyspace.data, "saved.db");
    keyspace.warned(&["snapshot", "save", &file]);
    let plain = kvtool(&["snapshot", "status", &file]).output().unwrap();

    let endpoints = format!("--endpoints=127.0.0.1:{}", free_port());
    let flags = ["--cacert", "ca.crt", "--cert=me.crt", "--key", "me.key"];
    let args = [
        &[endpoints.as_str(), "snapshot", "status"][..],
        &flags[..],
        &[file.as_str()],
    ]
    .concat();
    let output = kvtool(&args).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(output.stdout, plain.stdout);
    let note = String::from_utf8_lossy(&output.stderr);
    assert!(
        note.contains("--endpoints, --cacert, --cert, --key"),
        "{note}"
    );
}
