//! Tests of which records a text yields.

use super::{DumpFile, Format, Record};
use crate::files::input::{Input, STDIN};
use anyhow::Result;
use std::io::Cursor;

fn read(text: &str, format: Option<Format>) -> Result<Vec<Record>> {
    let input = Input::new(Cursor::new(text.to_owned()))?;
    let file = DumpFile::check(input, STDIN.as_ref(), format, None)?;

    let mut records = Vec::new();
    file.read(|record| {
        records.push(record);
        Ok(())
    })?;
    Ok(records)
}

/// Returns the records as `KEY=VALUE` with spaces between them, or the error.
fn outcome(text: &str, format: Option<Format>) -> String {
    let pair = |record: &Record| {
        let kv = &record.kv;
        format!("{}={}", kv.key.escape_ascii(), kv.value.escape_ascii())
    };
    match read(text, format) {
        Ok(records) => Vec::from_iter(records.iter().map(pair)).join(" "),
        Err(error) => format!("error: {error}"),
    }
}

#[test]
fn every_spelling_of_a_dump_has_the_same_records() {
    for yaml in [
        "revision: 3\nrecords:\n- key: \"a\"\n  value: \"1.10\"\n  version: 1\n- key: \"b\"\n  value: \"x\\ny\"\n  version: 1",
        "%YAML 1.1\n---\n# note\nrecords: # two\n\n    -   value: 1.10\n        key: a\n# note\n    -\n      key: 'b'\n      value: |-\n        x\n        y\nrevision: 3\n...\n",
        "\"records\":\r\n  - {key: a, value: 1.10}\r\n  - key: b\r\n    value: 'x\r\n\r\n      y'\r\n",
        "records: [\n  {key: a, value: 1.10},\n  {key: b, value: \"x\\ny\"},\n]\n",
        "{\n  revision: 3,\n  records: [{key: a, value: 1.10}, {key: b, value: \"x\\ny\"}],\n}\n",
        "- key: a\n  value: 1.10\n---\n- key: b\n  value: \"x\\ny\"\n",
        "key: a\nvalue: 1.10\n---\nkey: b\nvalue: \"x\\ny\"\n",
        "revision: 2\nrecords:\n- {key: a, value: 1.10, version: 1}\nrevision: 3\nrecords:\n- {key: b, value: \"x\\ny\", version: 1}\n",
    ] {
        assert_eq!(outcome(yaml, None), r"a=1.10 b=x\ny", "{yaml}");
    }
}

#[test]
fn a_map_keeps_the_spelling_and_the_line_of_each_value() {
    for map in [
        "{\"/a\": 1.10,\n\"b\": true,\n\n\"10\": \"\"}",
        "/a: 1.10 # note\n\"b\": true\n\n10: ''",
    ] {
        assert_eq!(outcome(map, None), "/a=1.10 b=true 10=", "{map}");
        let records = read(map, None).unwrap();
        let lines = Vec::from_iter(records.iter().map(|record| record.line));
        assert_eq!(lines, [1, 2, 4], "{map}");
    }

    let text = "/a: |\n  - b\n  # c\n\n  !!binary\nd: 010\n";
    assert_eq!(outcome(text, None), r"/a=- b\n# c\n\n!!binary\n d=010");
}

#[test]
fn records_without_a_document_are_decoded_only_if_they_show_their_origin() {
    let from_etcdctl = r#"{"key":"L2E=","create_revision":2,"value":"Yg=="}"#;
    assert_eq!(outcome(from_etcdctl, None), "/a=b");
    let from_dump = r#"{"key":"L2E=","value":"Yg==","create_revision":2}"#;
    assert_eq!(outcome(from_dump, None), "L2E==Yg==");
    let typed = r#"{"key":"name","value":"blue"}"#;
    assert_eq!(outcome(typed, None), "name=blue");

    let bare = r#"{"key":"L2E=","value":"Yg=="}"#;
    assert_eq!(outcome(bare, Some(Format::Etcdctl)), "/a=b");
    assert_eq!(outcome(bare, Some(Format::Dump)), "L2E==Yg==");
    for ambiguous in [
        bare,
        r#"{"create_revision":2,"key":"L2E=","value":"Yg=="}"#,
        r#"{"value":"Yg==","create_revision":2,"key":"L2E="}"#,
        r#"{"key":"////","create_revision":2,"value":"Yg=="}"#,
        &format!("{from_etcdctl}{typed}{typed}"),
    ] {
        let error = outcome(ambiguous, None);
        assert!(error.contains("--input-format etcdctl"), "{error}");
    }
}

#[test]
fn an_export_has_decimal_leases_and_omits_what_is_empty() {
    let export = r#"{"header":{"revision":"9"},"kvs":[
        {"key":"YQ==","mod_revision":"2","value":"Yg==","lease":"16"},
        {"key":"Yw==","mod_revision":3,"lease":7587869753155677001}],"count":2}"#;
    assert_eq!(outcome(export, None), "a=b c=");
    let records = read(export, None).unwrap();
    let leases = Vec::from_iter(records.iter().map(|record| record.kv.lease));
    assert_eq!(leases, [16, 7_587_869_753_155_677_001]);

    assert_eq!(outcome(r#"{"header":{"revision":9}}"#, None), "");
}

#[test]
fn a_flag_decides_what_the_file_cannot() {
    for (text, format, name, expected) in [
        (
            r#"{"kvs":[{"key":"YQ=="}]}"#,
            Format::Etcdctl,
            "etcdctl",
            "a=",
        ),
        (
            r#"{"kvs":[{"key":"a","value":"b"}]}"#,
            Format::Dump,
            "dump",
            "a=b",
        ),
        ("key: a\nother: b\n", Format::Map, "map", "key=a other=b"),
        ("404: Not Found", Format::Map, "map", "404=Not Found"),
        (
            r#"{"code":11,"error":"a/b"}"#,
            Format::Map,
            "map",
            "code=11 error=a/b",
        ),
        ("<b>No</b>: c", Format::Map, "map", "<b>No</b>=c"),
        (
            "a disconnect/reset: c",
            Format::Map,
            "map",
            "a disconnect/reset=c",
        ),
        ("revision: 7\n", Format::Map, "map", "revision=7"),
        ("{\"a\":1}\n{\"b\":2}\n", Format::Map, "map", "a=1 b=2"),
    ] {
        let error = outcome(text, None);
        assert!(error.contains(&format!("--input-format {name}")), "{error}");
        assert_eq!(outcome(text, Some(format)), expected);
    }
}

#[test]
fn an_error_names_its_line() {
    let nested = format!("a: {}", "[".repeat(100_000));
    for (text, cause) in [
        ("failed\n", "line 1: the record is malformed"),
        ("/a: 1\nfailed\n", "line 2: the record is malformed"),
        ("revision: 7\nrecords:", "line 1: the record has no key"),
        ("/a: 1\nb:\n  c: 2\n", "line 2: the key \"b\" has a list or"),
        ("/a: 1\nb:\n- 2\n", "line 2: the key \"b\" has a list or"),
        ("/a: 1\nb:\n", "line 2: the key \"b\" has no value"),
        (
            "/a: 1\nb: 2\n/a: 3\n",
            "line 3: the key \"/a\" is on line 1",
        ),
        ("/a: 1\nb: !!binary YQ==\n", "line 2: the YAML is malformed"),
        ("/a: 1\nb: 'c\n", "line 2: the YAML is malformed"),
        ("{\"a\": 1,\n\"b\": x}", "line 2: the record is malformed"),
        (r#"{"kvs":[{"key":"YQ==","object":{}}]}"#, "has no value"),
        (nested.as_str(), "open brackets"),
    ] {
        let error = outcome(text, None);
        assert!(error.contains(cause), "{cause}: {error}");
    }
}
