//! Tests of elections that do not wait for the election timeout.

use super::*;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

async fn proxy(listener: TcpListener, url: String) {
    let mut connections = JoinSet::new();
    loop {
        let (mut near, _) = listener.accept().await.unwrap();
        let mut far = TcpStream::connect(url.trim_start_matches("http://"))
            .await
            .unwrap();
        connections.spawn(async move { tokio::io::copy_bidirectional(&mut near, &mut far).await });
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_is_replaced_when_it_ends_but_not_when_its_proxy_does() {
    let (root, mut listeners) = (tempfile::tempdir().unwrap(), Vec::new());
    for _ in 0..3 {
        listeners.push(Listener::bind("127.0.0.1", 0, None).await.unwrap());
    }
    let mut urls: Vec<_> = listeners.iter().map(Listener::url).collect();
    // No other test can take the port on this address once it is free.
    let front = TcpListener::bind("127.0.0.119:0").await.unwrap();
    let url = format!("http://{}", front.local_addr().unwrap());
    let proxy = crate::runtime::task::spawn(proxy(front, std::mem::replace(&mut urls[0], url)));
    // Only the first member's election timeout ever passes.
    let timeouts = [(1, 60), (2, 100_000), (3, 100_000)]
        .into_iter()
        .zip(listeners);
    let members = timeouts.map(|((id, ticks), it)| open_with(ticks, root.path(), id, &urls, it));
    let mut cluster = TestCluster {
        members: members.collect(),
        urls,
        root,
    };
    cluster.assert_replicates("before").await;
    let mut leadership = cluster.members[1].0.leadership();
    leadership.mark_unchanged();

    proxy.abort();
    sleep(Duration::from_secs(1)).await;
    assert!(!leadership.has_changed().unwrap());

    let (leader, port) = cluster.members.remove(0);
    port.close().await;
    leader.close().await.unwrap();
    timeout(FOREVER, cluster.assert_replicates("after"))
        .await
        .unwrap();
}
