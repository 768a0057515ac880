//! A real API server starts on an etcd that was restored from a continuous backup.

use super::*;
use crate::recovery::backup::{Archive, start_from};
use crate::support::wait::eventually;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn apiserver_starts_on_a_restored_etcd() {
    const TEST: &str = "apiserver_starts_on_a_restored_etcd";
    const MAPS: &str = "/api/v1/namespaces/default/configmaps";
    let (Some(program), Some(etcd)) = (apiserver::find(), Etcd::reference(TEST)) else {
        return skip(TEST, "there is no kube-apiserver or no etcd");
    };
    let (directory, etcd, archive) = (
        tempfile::tempdir().unwrap(),
        Program::Etcd(etcd),
        Archive::new(),
    );
    let path = |name: &str| directory.path().join(name);
    let source = Server::start(&etcd, &path("etcd"), &[]);
    let mut backup = archive.run(&source, &[]);
    let (api, _) = Apiserver::start(&program, &path("old"), &source.endpoint(), &[]).await;
    eventually("the namespace exists", async || {
        api.create(MAPS, map("a", "1")).await.status == 201
    })
    .await;
    let created = api.get(&format!("{MAPS}/a")).await.expect(200);
    api.delete(&format!("{MAPS}/a")).await.expect(200);
    assert!(backup.terminate().success());
    drop((api, source));

    let (file, report) = archive.restore(&["--to-revision", &version(&created)]);
    let bump = format!("--bump-revision={}", report["bump_revision"]);
    let restored = start_from(&etcd, &file, &[&bump, "--mark-compacted"]);
    let (api, _) = Apiserver::start(&program, &path("new"), &restored.endpoint(), &[]).await;
    assert_eq!(api.get(&format!("{MAPS}/a")).await.expect(200), created);
    api.create(MAPS, map("b", "2")).await.expect(201);
}
