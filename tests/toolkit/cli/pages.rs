//! Tests of the pages that `--html` writes.

use super::Keyspace;
use crate::support::server::Program;
use std::fs;

const MARKUP: &str = "<script>\"'&";
const ESCAPED: &str = "&lt;script&gt;&quot;&#39;&amp;";

/// Runs a subcommand with `--html`, and returns the page, which must be self-contained.
fn page_of(keyspace: &Keyspace, args: &[&str]) -> String {
    let (code, out, error) = keyspace.fail(&[args, &["--html", "/no/such/page.html"]].concat());
    assert_eq!((code, &*out), (2, ""), "{error}");
    let path = keyspace.data.path().join("page.html");
    keyspace.run(&[args, &["--html", path.to_str().unwrap()]].concat());
    let page = fs::read_to_string(path).unwrap();
    for forbidden in ["<script", "\x1b", "src=", "url("] {
        assert!(!page.contains(forbidden), "{forbidden} in {page}");
    }
    for link in page.split("href=\"").skip(1) {
        let target = link.strip_prefix('#').unwrap().split('"').next().unwrap();
        assert!(page.contains(&format!("id=\"{target}\"")), "{target}");
    }
    page
}

#[tokio::test(flavor = "multi_thread")]
async fn keyspace_page_has_sizes_churn_and_escaped_keys() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    assert!(page_of(&keyspace, &["inspect-keyspace"]).contains("There are no keys"));
    for n in 0..3 {
        keyspace
            .put(&format!("/r/pods/{n}"), vec![b'x'; 1024 - 9])
            .await;
    }
    let key = format!("/r/{MARKUP}\x1b");
    for _ in 0..12 {
        keyspace.put(&key, vec![b'x'; 1024 - key.len()]).await;
    }
    let page = page_of(&keyspace, &["inspect-keyspace"]);
    for expected in [
        r##"<a href="#zoom1" class="heat0" title="pods/: 3.0 KiB (75.0%), 3 keys, 3 writes""##,
        "left:0.00%;top:0.00%;width:75.00%;height:100.00%",
        &format!(r#"class="heat2" title="{ESCAPED}\u{{1b}}: 1.0 KiB (25.0%), 1 key, 12 writes""#),
        "<td>up to 1.0 KiB</td><td>4</td>",
        &format!(r"<td>/r/{ESCAPED}\u{{1b}}</td><td>1.0 KiB</td><td>12</td>"),
    ] {
        assert!(page.contains(expected), "{expected} is not in {page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn bench_page_has_two_lines_for_each_run() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let alone = [
        "bench",
        "put",
        "--total=40",
        "--clients=4",
        "--name",
        MARKUP,
    ];
    let page = page_of(&keyspace, &alone);
    assert_eq!(page.matches("<polyline").count(), 2);
    let page = page_of(
        &keyspace,
        &[&alone[..], &["--compare=noop", "--rounds=2"]].concat(),
    );
    for name in [ESCAPED, "noop"] {
        assert_eq!(
            page.matches(&format!("<title>{name}</title></polyline>"))
                .count(),
            4
        );
        assert!(
            page.contains(&format!("<td>{name}</td><td>2</td>")),
            "{page}"
        );
    }
    assert!(!page.contains("NaN") && !page.contains("inf"), "{page}");
}
