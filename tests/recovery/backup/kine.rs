//! Backs up real kines.

use super::*;
use crate::recovery::migrate::listing::{ApiServer, objects};
use crate::support::kine;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn latest_state_of_a_kine_is_restored() {
    for program in kine::programs("backup of kine") {
        let (data, archive) = (tempfile::tempdir().unwrap(), Archive::new());
        let kine = kine::start(&program, data.path());
        let client = Client::connect(&kine.endpoint()).await.unwrap();
        let mut api = ApiServer::new(client.clone()).await;
        // Each backup is killed, and some revisions have no event.
        for round in 0..3 {
            let backup = archive.run(&kine, &["--base-interval=1s"]);
            for number in 30 * round..30 * (round + 1) {
                api.write(number).await;
            }
            api.record_compaction().await;
            assert!(round != 1 || backup.wait_for_log("stored a base"));
        }
        assert!(archive.run(&kine, &[]).terminate().success());
        archive.json("verify", &[]);
        let (code, output, errors) = archive.kvtool(&["check", "--backup", &archive.url]);
        assert_eq!(code, 0, "{output}{errors}");
        let (file, report) = archive.restore(&[]);
        assert_eq!(report["timeline"], 1);
        for target in programs("restore of kine in etcd") {
            let server = start_from(&target, &file, &[]);
            let restored = Client::connect(&server.endpoint()).await.unwrap();
            assert_eq!(objects(&restored).await, objects(&client).await);
            assert_eq!(report["revision"], revision(&restored).await);
        }
    }
}
