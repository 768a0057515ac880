//! Tests of the dumps that are easily taken for something else.

use super::{Keyspace, path_in};
use crate::support::server::Program;
use std::fs;

#[tokio::test(flavor = "multi_thread")]
async fn record_with_sorted_fields_is_text_if_its_key_is_a_path() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let file = path_in(&keyspace.data, "sorted.jsonl");
    // Both the key and the value are valid base64.
    let record = r#"{"create_revision":2,"key":"/app/foo","value":"true","version":1}"#;
    fs::write(&file, record).unwrap();

    keyspace.warned(&["load", &file]);
    let dump = keyspace.run(&["dump"]);
    assert!(
        dump.contains(r#""key":"/app/foo","value":"true""#),
        "{dump}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn record_with_short_words_is_text() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let file = path_in(&keyspace.data, "words.jsonl");
    // All of these keys and values are valid base64.
    for (record, loaded) in [
        (r#"{"key":"city","value":"Oslo"}"#, r#""key":"city""#),
        (
            r#"{"create_revision":2,"key":"test","value":"name"}"#,
            r#""key":"test""#,
        ),
    ] {
        fs::write(&file, record).unwrap();
        keyspace.warned(&["load", &file]);
        let dump = keyspace.run(&["dump"]);
        assert!(dump.contains(loaded), "{dump}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dump_with_the_character_del_is_no_snapshot() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "\x7f").await;
    let file = path_in(&keyspace.data, "dump.jsonl");
    fs::write(&file, keyspace.run(&["dump"])).unwrap();

    keyspace.warned(&["diff", &file]);
}

#[tokio::test(flavor = "multi_thread")]
async fn decoded_dump_with_only_comments_is_refused() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "no object").await;
    let file = path_in(&keyspace.data, "decoded.yaml");
    let (decoded, _) = keyspace.warned(&["dump", "--decode", "kubernetes", "-o", "yaml"]);
    fs::write(&file, decoded).unwrap();

    let (code, _, error) = keyspace.fail(&["load", &file]);
    assert!(code == 2 && error.contains("malformed"), "{error}");
}
