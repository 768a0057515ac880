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
