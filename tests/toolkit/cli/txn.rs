//! Tests of `txn`, and of the TTL and the conditions of `put`.

use super::{Keyspace, etcdctl, failed, lines, path_in, programs, succeeded};
use crate::support::server::Program;
use kvtool::pb::etcdserverpb::{LeaseLeasesRequest, LeaseTimeToLiveRequest};
use std::fs::{self, File};
use std::process::Command;

fn with_input(keyspace: &Keyspace, mut command: Command, input: impl AsRef<[u8]>) -> Command {
    let path = path_in(&keyspace.data, "input");
    fs::write(&path, input).unwrap();
    command.stdin(File::open(path).unwrap());
    command
}

const SCRIPTS: [&str; 6] = [
    "\nput a 1\nput b 2\nput c 3 --prev-kv\n\n\n",
    "value(\"a\") = \"1\"\nver(\"a\") > \"0\"\nc(\"z\") = \"0\"\n  mod(`b`) < \"99\"  \n\n\
     put a 4 --prev-kv=true\nget a z --limit 2\ndel b --prev-kv\n\nget a\n\n",
    "val(\"a\") != \"4\"\n\nput never 1\n\nget \"\" --from-key --sort-by=MODIFY --order DESCEND\n\
     get a --rev 2\nget missing\nget c --keys-only\n\n",
    concat!(
        "\n",
        r#"put "a b" "\"\\\n\t\x00\xff\101\u00e9\U0001f600""#,
        "\n",
        r#"put 'c d' 'no\nescape'"#,
        "\nput json {\"a\":[1,\"it's\"]}\nput empty \"\"\nput negative -- -1\nput \u{e9}\t`x`\n\n\n"
    ),
    "\r\nput a --ignore-value\r\ndel c --prefix --prev-kv\r\n\r\n\r\n",
    "\nget \"\" --prefix\n\n\n",
];

/// Each program runs the scripts on a server of its own, so that the revisions are the same.
#[tokio::test(flavor = "multi_thread")]
async fn txn_has_the_effects_and_the_output_of_etcdctl() {
    for program in programs("txn") {
        let ours = Keyspace::new(&program).await;
        let theirs = Keyspace::new(&program).await;
        for flag in [
            "--write-out=json",
            "--write-out=simple",
            "--interactive",
            "--hex",
        ] {
            for script in SCRIPTS {
                let Some(reference) = etcdctl(&theirs, &["txn", flag]) else {
                    return;
                };
                let [actual, expected] =
                    [(&ours, ours.command(&["txn", flag])), (&theirs, reference)].map(
                        |(keyspace, command)| {
                            let output = with_input(keyspace, command, script).output().unwrap();
                            assert!(output.status.success(), "{script}: {output:?}");
                            output.stdout
                        },
                    );

                if flag.ends_with("json") {
                    let [actual, expected] = [actual, expected].map(|text| {
                        let mut json = lines(str::from_utf8(&text).unwrap()).remove(0);
                        json["header"] = json["header"]["revision"].take();
                        json
                    });
                    assert_eq!(actual, expected, "{script}");
                } else {
                    let [actual, expected] =
                        [actual, expected].map(|text| text.escape_ascii().to_string());
                    assert_eq!(actual, expected, "{flag}: {script}");
                }
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transaction_with_a_mistake_is_not_sent() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put_leased("a", "1", 0x1f).await;
    for (script, advice) in [
        ("", "ends within the compares"),
        ("\nput a 2\nput b", "line 3 (put b): put needs a value"),
        ("\nput a 2\n\nput b 1\n", "ends within the failure requests"),
        ("put a 2\n\n\n\n", "an empty line must precede the requests"),
        (
            "\nvalue(\"a\") = \"1\"\n\nput a 2\n\n",
            "conditions must precede",
        ),
        (
            "\n\nput a 2\n\nput a 3\n\n",
            "line 5 (put a 3): three empty",
        ),
        (
            "value(\"a\") == \"1\"\n\nput a 2\n\n\n",
            "the operator must be",
        ),
        ("mod(\"a\") > \"x\"\n\nput a 2\n\n\n", "a whole number"),
        (
            "m(\"a\") > \"0\" && m(\"b\") > \"0\"\n\nput a 2\n\n\n",
            "a line of its own",
        ),
        ("\nput a \"2\n\n\n", "not closed"),
        ("\nput a \"C:\\dir\"\n\n\n", "unknown escape"),
        ("\nput a 2 3\n\n\n", "unexpected argument '3'"),
        ("\ndel \"\" --prefix\n\n\n", "--force"),
        ("\ndel a z\n\n\n", "--range"),
        ("\ndel a --prefix false\n\n\n", "follows --prefix"),
    ] {
        let (code, _, error) = failed(with_input(&keyspace, keyspace.command(&["txn"]), script));
        assert!(code == 2 && error.contains(advice), "{script:?}: {error}");
    }

    // PowerShell writes UTF-16.
    let script = "\u{feff}# A comment\r\nlease(\"a\") = \"1f\"\r\n\r\nget a --print-value-only\r\n\
                  get a --count-only\r\n\r\n\r\n";
    let utf16 = Vec::from_iter(script.encode_utf16().flat_map(u16::to_le_bytes));
    let output = succeeded(with_input(&keyspace, keyspace.command(&["txn"]), utf16));
    assert_eq!(output, "SUCCESS\n\n1\n\n1\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn put_writes_only_if_its_condition_holds() {
    for program in programs("put with a condition") {
        let keyspace = Keyspace::new(&program).await;
        for (line, is_written, value) in [
            ("put a 0 --if-value=", false, ""),
            ("put a 1 --if-absent", true, "1\n"),
            ("put a 2 --if-absent", false, "1\n"),
            ("put a 3 --if-value 2", false, "1\n"),
            ("put a 4 --if-value 1", true, "4\n"),
            ("put a 5 --if-revision 2", false, "4\n"),
            ("put a 6 --if-revision 3", true, "6\n"),
        ] {
            let args = Vec::from_iter(line.split(' '));
            if is_written {
                assert_eq!(keyspace.run(&args), "OK\n");
            } else {
                let (code, out, error) = keyspace.fail(&args);
                assert!(code == 4 && out.is_empty(), "{line}: {error}");
            }
            assert_eq!(keyspace.run(&["get", "a", "--print-value-only"]), value);
        }

        let done = keyspace.json(&["put", "a", "7", "--if-value=6", "--prev-kv", "-ojson"]);
        assert_eq!(done["prev_kv"]["mod_revision"], 4);
        assert_eq!(done["header"]["revision"], 5);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn put_with_a_ttl_leaves_one_lease_for_each_written_key() {
    for program in programs("put with a TTL") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.run(&["put", "a", "1", "--ttl=1h"]);
        assert_eq!(
            keyspace
                .fail(&["put", "a", "2", "--ttl=600", "--if-absent"])
                .0,
            4
        );
        for wrong in ["--ttl=0", "--ttl=1500ms"] {
            assert_eq!(keyspace.fail(&["put", "a", "3", wrong]).0, 2);
        }

        let leases = &mut keyspace.client.lease;
        let listed = leases
            .lease_leases(LeaseLeasesRequest {})
            .await
            .unwrap()
            .into_inner();
        assert_eq!(listed.leases.len(), 1);
        let request = LeaseTimeToLiveRequest {
            id: listed.leases[0].id,
            keys: true,
        };
        let lease = leases
            .lease_time_to_live(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(lease.granted_ttl, 3600);
        assert_eq!(lease.keys, ["a"]);
    }
}
