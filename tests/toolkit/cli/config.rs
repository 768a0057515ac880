//! Tests that `kvtool serve` reads a config file as people write and save it.

use super::{command, failed, succeeded};
use serde_json::Value;
use std::process::Command;
use tempfile::TempDir;

const PLAIN: &str = "\
name: 'm\u{fc}nchen'
listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
quota-backend-bytes: 8589934592
grpc-keepalive-timeout: 30000000000
forward-writes: false
";

/// Returns a command that prints the settings of a config file with this content.
fn print(directory: &TempDir, content: impl AsRef<[u8]>) -> Command {
    std::fs::write(directory.path().join("c.yaml"), content).unwrap();
    let args = ["serve", "--config-file=c.yaml", "--print-config", "-ojson"];
    let mut command = command("kvtool", &args);
    command.current_dir(directory);
    command
}

fn settings(content: impl AsRef<[u8]>) -> Value {
    let directory = TempDir::new().unwrap();
    serde_json::from_str(&succeeded(print(&directory, content))).unwrap()
}

#[test]
fn encodings_and_spellings_give_the_same_settings() {
    let expected = settings(PLAIN);
    assert_eq!(expected["name"]["value"], "m\u{fc}nchen");
    assert_eq!(expected["name"]["source"], "c.yaml");
    let utf16 = |text: &str, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    };
    let marked = format!("\u{feff}{PLAIN}");
    let with = |from: &str, to: &str| PLAIN.replace(from, to).into_bytes();
    let urls = "http://127.0.0.1:1,http://127.0.0.1:2";
    for content in [
        utf16(&marked.replace('\n', "\r\n"), u16::to_le_bytes),
        utf16(&marked, u16::to_be_bytes),
        marked.clone().into_bytes(),
        [&b"# Latin-1: \xfc\n"[..], PLAIN.as_bytes()].concat(),
        format!("---\n{PLAIN}---\n# nothing\n").into_bytes(),
        format!("{PLAIN}data-dir:\ninstance: ''\ncors: []\nlog-level: ~\n").into_bytes(),
        with(": ", ":\t"),
        with(urls, "\n  - http://127.0.0.1:1\n  - http://127.0.0.1:2"),
        with(
            urls,
            "[\n  'http://127.0.0.1:1',\n  'http://127.0.0.1:2',\n]",
        ),
        with("8589934592", "8_589_934_592"),
        with("8589934592", "8.589934592e+09"),
        with("30000000000", "30_000_000_000"),
        with("false", "No"),
    ] {
        let text = String::from_utf8_lossy(&content);
        assert_eq!(settings(&content), expected, "{text}");
    }
}

#[test]
fn text_that_looks_like_a_number_stays_text() {
    for text in ["1.10", "0x1F", "1e3", "1_000", "True", "007"] {
        let settings = settings(format!("name: {text}"));
        assert_eq!(settings["name"]["value"], text);
    }
}

#[test]
fn merge_keys_share_settings_between_tls_sections() {
    let settings = settings(
        "listen-client-urls: https://127.0.0.1:1\n\
         client-transport-security: &tls {cert-file: client, key-file: key}\n\
         peer-transport-security: {cert-file: peer, <<: *tls}\n",
    );
    assert_eq!(settings["peer-cert-file"]["value"], "peer");
    assert_eq!(settings["peer-key-file"]["value"], "key");
}

#[test]
fn repeated_key_is_an_error() {
    let directory = TempDir::new().unwrap();
    let (code, _, error) = failed(print(&directory, "name: a\nname: b\n"));
    assert_eq!(code, 2);
    assert!(error.contains("c.yaml: name is repeated"), "{error}");
}

#[test]
fn errors_name_the_file_and_the_cause() {
    let directory = TempDir::new().unwrap();
    let aliases = |value: String, count| format!("a: &a {value}\nb: [{}]", "*a,".repeat(count));
    let owned = |text: &str| text.as_bytes().to_vec();
    for (content, cause) in [
        (owned("grpc-keepalive-timeout: 20"), "means 20 nanoseconds"),
        (owned("auth-token-ttl: soon"), "auth-token-ttl: soon"),
        (owned("auto-compaction-mode: x"), "auto-compaction-mode: x"),
        (owned("cache-bytes: 1.5"), "not a number of bytes"),
        (
            owned("name: a\n---\nname: b"),
            "more than one YAML document",
        ),
        (b"name: m\xfcnchen".to_vec(), "save the file as UTF-8"),
        (owned("a\0:\0 \0b\0"), "save it as UTF-8"),
        (owned("cors:\n\t- '*'"), "line 2 is indented with a tab"),
        (owned("name:\u{a0}a\ncors: b"), "line 1 contains a no-break"),
        (owned("```yaml\nname: a\n```"), "line 1 is a Markdown code"),
        (vec![b'['; 400_000], "more than 1000 opening brackets"),
        ("- ".repeat(1000).into_bytes(), "more than 32 levels"),
        (
            aliases(format!("[{}]", "x,".repeat(2000)), 2000).into_bytes(),
            "more than 10000 values",
        ),
        (
            aliases("x".repeat(100_000), 2000).into_bytes(),
            "aliases expand to more than",
        ),
    ] {
        let (code, _, error) = failed(print(&directory, content));
        assert_eq!(code, 2, "{error}");
        assert!(error.starts_with("kvtool: c.yaml: "), "{error}");
        assert!(error.contains(cause), "{cause}: {error}");
    }
}
