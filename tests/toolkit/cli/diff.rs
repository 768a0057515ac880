//! Tests of `kvtool diff`.

use super::{Keyspace, failed, kvtool, path_in, programs};
use crate::support::server::Program;
use serde_json::{Value, json};
use tempfile::TempDir;

#[tokio::test(flavor = "multi_thread")]
async fn a_golden_file_matches_keys_with_other_leases() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put_leased("a", "1", 7).await;
    let golden = path_in(&keyspace.data, "golden.jsonl");
    std::fs::write(&golden, keyspace.run(&["dump"])).unwrap();

    keyspace.put_leased("a", "1", 8).await;
    assert_eq!(keyspace.fail(&["diff", &golden]).0, 1);
    keyspace.run(&["diff", &golden, "--ignore-lease-ids"]);

    keyspace.put("a", "1").await;
    assert_eq!(keyspace.fail(&["diff", &golden, "--ignore-lease-ids"]).0, 1);
    keyspace.run(&["diff", &golden, "--ignore-leases"]);
    keyspace.put("a", "2").await;
    assert_eq!(keyspace.fail(&["diff", &golden, "--ignore-leases"]).0, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn diff_lists_keys_and_fields() {
    for program in programs("diff") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace
            .put("json", r#"{"a":[1,2],"b.c":null,"d":1}"#)
            .await;
        keyspace.put("lease", "1").await;
        keyspace.put("removed", "1").await;
        keyspace.put("same", "1").await;
        keyspace.put("text", "old").await;
        let files = TempDir::new().unwrap();
        let snapshot = path_in(&files, "backup@1.db");
        keyspace.run(&["snapshot", "save", &snapshot]);
        let same = keyspace.run(&["diff", &snapshot]);
        assert!(
            same.ends_with("0 added, 0 removed, 0 changed, 5 unchanged\n"),
            "{same}"
        );

        keyspace.put("json", r#"{"a":[1,3,4],"d":1}"#).await;
        keyspace.put_leased("lease", "1", 7).await;
        keyspace.delete("removed").await;
        keyspace.put("same", "1").await;
        keyspace.put("text", "\x1b[2J").await;
        keyspace.put("zz\n", "1").await;
        let expected = r#"~ json
    .a[1]: 2 -> 3
    .a[2]: (none) -> 4
    .["b.c"]: null -> (none)
~ lease
    lease: (none) -> 7
- removed
~ text
    value: old (3 bytes) -> \u{1b}[2J (4 bytes)
+ zz\n
1 added, 1 removed, 3 changed, 1 unchanged
"#;
        let endpoint = keyspace.server.endpoint();
        let old = format!("{endpoint}@6");
        for operands in [
            vec![&snapshot[..]],
            vec!["@6", "@12"],
            vec![&old[..], &endpoint[..]],
        ] {
            let (code, text, _) = keyspace.fail(&[vec!["diff"], operands].concat());
            assert_eq!(code, 1);
            assert!(
                text.ends_with(&format!("@6\n+++ {endpoint}@12\n{expected}")),
                "{text}"
            );
        }
        let report: Value =
            serde_json::from_str(&keyspace.fail(&["diff", "@6", "-o=json"]).1).unwrap();
        let fields = json!([
            {"path": ".a[1]", "a": 2, "b": 3},
            {"path": ".a[2]", "b": 4},
            {"path": ".[\"b.c\"]", "a": null},
        ]);
        assert_eq!(report["differences"][0]["fields"], fields);
        assert_eq!(report["changed"], 3);
        let yaml = keyspace.fail(&["diff", "@6", "-o=yaml"]).1;
        assert_eq!(serde_yaml::from_str::<Value>(&yaml).unwrap(), report);
        let empty = keyspace.json(&["diff", "@6", "--prefix=same", "-o=json"]);
        assert_eq!(empty["differences"], json!([]));

        assert_eq!(keyspace.fail(&["diff", "@99"]).0, 4);
        assert_eq!(keyspace.fail(&["diff", "missing.db"]).0, 2);
        // Other commands report an empty directory with code 1.
        assert_eq!(
            failed(kvtool(&["diff", &snapshot, &path_in(&files, "")])).0,
            2
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn diff_shows_the_changed_lines_of_a_long_text_but_not_of_a_secret() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let old = String::from_iter((1..=60).map(|it| format!("line {it}\n")));
    let new = old.replace("line 30\n", "").replace("line 50", "\x1b") + "end";
    for text in [old, new] {
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "data": {"a": text}});
        keyspace.put("/secrets/object", secret.to_string()).await;
        keyspace.put("/secrets/text", text.clone()).await;
        keyspace.put("field", json!({"a": text}).to_string()).await;
        keyspace.put("wide", text.replace('\n', "é")).await;
        keyspace.put("text", text).await;
    }
    let diff = |prefix| keyspace.fail(&["diff", "@6", "--prefix", prefix]).1;
    let lines = [
        ":",
        "-30: line 30",
        "-50: line 50",
        "+49: \\u{1b}",
        "-61: ",
        "+60: end\n0 added",
    ];
    for text in [diff("field"), diff("text")] {
        assert!(text.contains(&lines.join("\n      ")), "{text}");
    }
    assert!(diff("wide").contains("line 29éline 31"));
    assert!(!diff("/secrets/").contains("line"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_inserted_or_removed_element_is_one_difference() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("list", "[1, 2, 2, 3]").await;
    for (value, field) in [
        ("[0, 1, 2, 2, 3]", json!({"path": ".[0]", "b": 0})),
        ("[1, 2, 2, 2, 3]", json!({"path": ".[3]", "b": 2})),
        ("[2, 2, 3]", json!({"path": ".[0]", "a": 1})),
    ] {
        keyspace.put("list", value).await;
        let report = keyspace.fail(&["diff", "@2", "-o=json"]).1;
        let report: Value = serde_json::from_str(&report).unwrap();
        assert_eq!(
            report["differences"][0]["fields"],
            json!([field]),
            "{value}"
        );
    }
}
