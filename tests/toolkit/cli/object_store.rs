//! Tests of snapshots in an object store.

use super::{Keyspace, failed, kvtool, path_in, programs, succeeded};
use crate::support::s3::S3;
use serde_json::Value;
use std::fs;

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_is_saved_to_an_object_and_restored_from_it() {
    let Some(store) = S3::start("snapshots in S3") else {
        return;
    };
    for program in programs("snapshots in S3") {
        let mut keyspace = Keyspace::new(&program).await;
        // The plain snapshot takes two parts of an upload.
        for number in 0..9 {
            keyspace.put(&number.to_string(), vec![7; 1_000_000]).await;
        }

        for name in ["daily/plain.db", "daily/packed.db.zst"] {
            let url = format!("s3://bucket/{name}");
            let save = keyspace.command(&["snapshot", "save", &url, "-ojson"]);
            let saved: Value = serde_json::from_str(&succeeded(store.reach(save))).unwrap();
            assert_eq!(saved["file"], url);
            assert_eq!(
                saved["total_size"],
                fs::metadata(store.file(name)).unwrap().len()
            );

            let read = |args: &[&str]| succeeded(store.reach(keyspace.command(args)));
            assert!(read(&["diff", &url]).contains("9 unchanged"));
            for command in [
                &["check"][..],
                &["check", "--snapshot"],
                &["snapshot", "status"],
            ] {
                succeeded(store.reach(kvtool(&[command, &[url.as_str()]].concat())));
            }

            let data = path_in(&keyspace.data, &name.replace('/', "-"));
            let restore = kvtool(&["snapshot", "restore", &url, "--data-dir", &data]);
            let restored = store.reach(restore).output().unwrap();
            assert!(restored.status.success(), "{restored:?}");
            assert!(keyspace.run(&["diff", &data]).contains("9 unchanged"));
        }

        for (url, code, text) in [
            ("s3://bucket", 2, "s3://BUCKET/NAME"),
            ("s3://bucket/daily/", 2, "final slash"),
            ("s3://other/a.db", 3, "cannot upload s3://other/a.db"),
        ] {
            let error = failed(store.reach(keyspace.command(&["snapshot", "save", url])));
            assert!(
                error.0 == code && error.2.contains(text),
                "{url}: {error:?}"
            );
        }
    }

    let mut bytes = fs::read(store.file("daily/plain.db")).unwrap();
    fs::write(store.file("daily/plain.db"), &bytes[..bytes.len() - 32]).unwrap();
    let (code, report, _) = failed(store.reach(kvtool(&["check", "s3://bucket/daily/plain.db"])));
    assert!(code == 5 && report.contains("cut off"), "{report}");

    bytes[5_000_000] ^= 1;
    fs::write(store.file("daily/plain.db"), bytes).unwrap();
    let status = kvtool(&["snapshot", "status", "s3://bucket/daily/plain.db"]);
    let (code, _, error) = failed(store.reach(status));
    assert!(code == 5 && error.contains("hash"), "{error}");
}
