//! Tests of what `user`, `role` and `auth` add to etcdctl's commands.

use super::like_etcdctl::with_input;
use super::terminal::in_terminal;
use super::{Keyspace, path_in, programs, succeeded};
use crate::support::server::Program;
use crate::support::wait::block_until;
use serde_json::{Value, json};
use std::fs;
use std::io::{Read, Write};
use std::process::Command;

const ROOT: &str = "--user=root:secret";

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

impl Keyspace {
    async fn with_root(program: &Program) -> Self {
        let keyspace = Self::with_cheap_passwords(program).await;
        keyspace.run(&words("user add root:secret"));
        keyspace
    }

    async fn with_authentication(program: &Program) -> Self {
        let keyspace = Self::with_root(program).await;
        keyspace.as_root("auth enable");
        keyspace
    }

    fn as_root(&self, line: &str) -> String {
        self.run(&[words(line), vec![ROOT]].concat())
    }

    fn allows(&self, user: &str, line: &str) -> bool {
        let mut command = self.command(&words(line));
        let output = command.args(["--user", user]).output().unwrap();
        assert!(
            matches!(output.status.code(), Some(0 | 2 | 4)),
            "{output:?}"
        );
        output.status.success()
    }

    /// Runs `user ensure`, and returns its changes.
    fn ensure(&self, arguments: &str) -> Value {
        let report = self.as_root(&format!("user ensure {arguments} -o json"));
        serde_json::from_str::<Value>(&report).unwrap()["changes"].take()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn enable_refuses_to_lock_its_caller_out() {
    for program in programs("auth enable") {
        let keyspace = Keyspace::with_root(&program).await;
        keyspace.run(&words("user add alice:wonderland"));
        keyspace.run(&words("user add admin --no-password"));
        keyspace.run(&words("user grant-role admin root"));

        for (line, cause) in [
            ("auth enable", "has no user"),
            ("auth enable --user root:typo", "not the password of root"),
            ("auth enable --user admin:", "not the password of admin"),
            ("auth enable --user alice:wonderland", "the role root"),
            ("auth enable --user nobody:secret", "the role root"),
        ] {
            let (code, _, error) = keyspace.fail(&words(line));
            assert!(code == 4 && error.contains(cause), "{line}: {error}");
            // This needs no user, so authentication is still disabled.
            assert_eq!(keyspace.run(&words("role list")), "", "{line}");
        }

        keyspace.run(&words("user grant-role alice root"));
        keyspace.run(&words("auth enable --user alice:wonderland"));
        keyspace.fail(&words("role list"));
        keyspace.as_root("auth disable");
        keyspace.run(&words("auth enable --force"));
        assert!(keyspace.as_root("auth status").contains("Status: true"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn enable_needs_no_snapshot_of_kvtool() {
    let keyspace = Keyspace::with_root(&Program::Kvtool).await;
    let mut enable = keyspace.command(&["auth", "enable", ROOT]);
    // A snapshot would need a temporary file, and so cause a warning.
    let output = enable.env("TMPDIR", "/nonexistent").output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert!(keyspace.as_root("auth status").contains("Status: true"));
}

#[tokio::test(flavor = "multi_thread")]
async fn ensure_gives_one_prefix_and_changes_only_what_differs() {
    for program in programs("user ensure") {
        let keyspace = Keyspace::with_authentication(&program).await;
        let shop = "shop --prefix /shop/ --new-user-password";
        let all_steps = json!(["add-user", "add-role", "grant-permission", "grant-role"]);
        assert_eq!(keyspace.ensure(&format!("{shop} one")), all_steps);
        assert!(keyspace.allows("shop:one", "put /shop/a 1"));
        assert!(!keyspace.allows("shop:one", "put /shop0 1"));
        assert!(!keyspace.allows("shop:one", "get /shop"));

        let status = keyspace.as_root("auth status");
        assert_eq!(keyspace.ensure(&format!("{shop} one")), json!([]));
        assert_eq!(keyspace.as_root("auth status"), status);

        let changes = keyspace.ensure(&format!("{shop} two --read-only"));
        assert_eq!(changes, json!(["set-password", "grant-permission"]));
        assert!(!keyspace.allows("shop:one", "get /shop/a"));
        assert!(keyspace.allows("shop:two", "get /shop/a"));
        assert!(!keyspace.allows("shop:two", "put /shop/a 2"));

        // A server would accept these passwords, and store none.
        keyspace.ensure("worker --prefix /work/ --no-password");
        for command in ["ensure worker --prefix /work/", "passwd worker"] {
            let line = format!("user {command} --new-user-password one {ROOT}");
            let (code, _, error) = keyspace.fail(&words(&line));
            assert!(code == 4 && error.contains("cannot get one"), "{error}");
        }

        let unchanged = keyspace.ensure("worker --prefix /work/ --no-password");
        assert_eq!(unchanged, json!([]));
        let line = format!("user ensure shop --prefix /shop/ --no-password {ROOT}");
        let (code, _, error) = keyspace.fail(&words(&line));
        assert!(code == 4 && error.contains("has a password"), "{error}");

        // An interrupted run may have left only the user.
        keyspace.as_root("user add jobs:one");
        let changes = keyspace.ensure("jobs --prefix /jobs/ --new-user-password one");
        assert_eq!(
            changes,
            json!(["add-role", "grant-permission", "grant-role"])
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ensure_refuses_to_give_more_than_was_asked() {
    let keyspace = Keyspace::with_authentication(&Program::Kvtool).await;
    keyspace.ensure("shop --prefix /shop/ --no-password");
    for line in [
        "role add readers",
        "user add alice:wonderland",
        "user grant-role alice readers",
    ] {
        keyspace.as_root(line);
    }

    let status = keyspace.as_root("auth status");
    for (arguments, code, cause) in [
        ("shop --prefix /other/", 4, "prefix /shop/"),
        ("alice --prefix /a/", 4, "revoke-role alice readers"),
        ("readers --prefix /a/", 4, "the user alice has the role"),
        ("root --prefix /a/", 2, "all keys"),
        ("new --prefix=", 2, "is empty"),
        ("new:password --prefix /a/", 2, "colon"),
    ] {
        let line = format!("user ensure {arguments} --no-password {ROOT}");
        let (found, _, error) = keyspace.fail(&words(&line));
        assert!(found == code && error.contains(cause), "{line}: {error}");
    }
    assert_eq!(keyspace.as_root("auth status"), status);

    keyspace.as_root("auth disable");
    let (_, warnings) = keyspace.warned(&words("user ensure app --prefix /app --no-password"));
    assert!(warnings.contains("such as /app2"), "{warnings}");
    assert!(warnings.contains("is disabled"), "{warnings}");
}

#[tokio::test(flavor = "multi_thread")]
async fn one_table_shows_who_may_read_and_write_what() {
    for program in programs("auth permissions") {
        let keyspace = Keyspace::with_authentication(&program).await;
        keyspace.ensure("shop --prefix /shop/ --no-password");
        for line in [
            "user add idle --no-password",
            "role add spare",
            "role grant-permission spare read /a /t",
            "role grant-permission spare write /shop",
            "role grant-permission spare read /z --from-key",
        ] {
            keyspace.as_root(line);
        }

        let rows = [
            "USER  ROLE   READ  WRITE  KEYS",
            "idle  -      no    no     -",
            "root  root   yes   yes    all keys",
            "shop  shop   yes   yes    prefix /shop/",
            "-     spare  yes   no     keys from /a to before /t",
            "-     spare  no    yes    key /shop",
            "-     spare  yes   no     keys from /z",
        ];
        let table = keyspace.as_root("auth permissions");
        assert_eq!(Vec::from_iter(table.lines()), rows);

        let for_key = keyspace.as_root("auth permissions /shop/a -o json");
        let expected = json!({"enabled": true, "permissions": [
            {"user": "root", "role": "root", "access": "readwrite", "key": "", "range_end": "\0"},
            {"user": "shop", "role": "shop", "access": "readwrite", "key": "/shop/", "range_end": "/shop0"},
            {"user": null, "role": "spare", "access": "read", "key": "/a", "range_end": "/t"},
        ]});
        assert_eq!(serde_json::from_str::<Value>(&for_key).unwrap(), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_is_the_first_line_of_a_file_or_a_pipe() {
    let keyspace = Keyspace::with_authentication(&Program::Kvtool).await;
    let file = path_in(&keyspace.data, "password");
    fs::write(&file, "\u{feff}from a f\u{ef}le\r\nignored\r\n").unwrap();
    keyspace.run(&["user", "add", "a", "--new-user-password-file", &file, ROOT]);
    assert!(keyspace.allows("a:from a f\u{ef}le", "user get a"));

    let passwd = || keyspace.command(&["user", "passwd", "a", ROOT]);
    assert!(with_input(passwd(), "from a pipe\n").status.success());
    // A command that fails earlier in the pipe must not empty the password.
    assert_eq!(with_input(passwd(), "").status.code(), Some(2));
    assert_eq!(with_input(passwd(), "padded \r\n").status.code(), Some(2));
    assert!(keyspace.allows("a:from a pipe", "user get a"));
    assert_eq!(keyspace.fail(&["user", "add", "b:", ROOT]).0, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_terminal_asks_twice_for_a_new_password() {
    let keyspace = Keyspace::with_authentication(&Program::Kvtool).await;
    for (repeated, is_added) in [("typo", false), ("typed", true)] {
        let line = format!("user add a {ROOT} $(tty >device)");
        let Some(mut child) = in_terminal(&keyspace, &line) else {
            return;
        };

        let mut keyboard = child.stdin.take().unwrap();
        let mut screen = child.stdout.take().unwrap();
        for (prompt, typed) in [("for a: ", "typed"), ("again: ", repeated)] {
            let mut shown = Vec::new();
            while !shown.ends_with(prompt.as_bytes()) {
                let mut byte = [0];
                screen.read_exact(&mut byte).unwrap();
                shown.extend(byte);
            }

            // The terminal discards what is typed before its echo is off.
            let device = fs::read_to_string(path_in(&keyspace.data, "device")).unwrap();
            block_until("the echo is off", || {
                let mut stty = Command::new("stty");
                stty.args(["--all", "--file", device.trim()]);
                succeeded(stty).contains(" -echo ")
            });
            writeln!(keyboard, "{typed}").unwrap();
        }
        assert_eq!(child.wait().unwrap().success(), is_added);
        assert_eq!(keyspace.allows("a:typed", "user get a"), is_added);
    }
}
