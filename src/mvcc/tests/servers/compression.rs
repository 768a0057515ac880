//! Tests of compressed values (ADR 6).

use super::*;
use crate::bench::samples::{Resource, samples};
use crate::store::raft::tests::Trio;

fn pod(number: usize) -> Bytes {
    samples(Resource::Pod)[number].clone()
}

/// Returns the total length of the stored chunks.
async fn chunk_bytes(memory: &Memory) -> usize {
    let (start, end) = layout(memory).await.subspace(b'b');
    let page = (memory.view().unwrap()).scan(&start, &end, ALL, Direction::Forward);
    page.unwrap().items.iter().map(|(_, it)| it.len()).sum()
}

#[tokio::test(start_paused = true)]
async fn clients_see_the_same_with_and_without_compression() {
    let long = Bytes::from(samples(Resource::Pod)[..10].concat());
    let values = [pod(0), long, pod(100)];
    let (mut seen, mut sizes) = (Vec::new(), Vec::new());
    for compresses in [true, false] {
        let memory = Memory::shared();
        let one = if compresses {
            Server::open(&memory, "one", LEADS).await
        } else {
            without_compression(&memory, Options::default()).await
        };
        let other = Server::open(&memory, "other", FOLLOWS).await;
        let mut watches = vec![one.watch().await, other.watch().await];
        for value in &values {
            one.instance.put(put("pod", value.clone())).await.unwrap();
            assert_eq!(other.get("pod").await.unwrap().unwrap().value, value);
        }
        watches.push(without_cache(&memory).await.watch_from(1).await);
        let events = join_all(watches.iter_mut().map(|it| it.until(4))).await;
        assert_eq!(events[0][2].prev_kv.as_ref().unwrap().value, values[1]);
        let hash = one.instance.hash_kv(HashKvRequest::default()).await;
        seen.push((events, hash.unwrap().hash));
        sizes.push(chunk_bytes(&memory).await);
    }
    assert!(seen[0] == seen[1]);
    assert_eq!(sizes[1], values.iter().map(Bytes::len).sum::<usize>());
    assert!(sizes[0] * 5 < sizes[1], "{sizes:?}");
}

#[tokio::test]
async fn cache_holds_values_compressed() {
    const PODS: usize = 100;
    let server = Server::open(&Memory::new(), "one", LEADS).await;
    for number in 0..PODS {
        let request = PutRequest {
            key: number.to_string().into(),
            ..put("", pod(number))
        };
        server.instance.put(request).await.unwrap();
    }
    let views = server.store.views();
    assert_eq!(server.get("7").await.unwrap().unwrap().value, pod(7));
    assert_eq!(server.store.views(), views);
    let cache = server.instance.observe().await.coverage;
    assert!(cache.bytes * 5 < PODS * Resource::Pod.value_bytes());
}

#[tokio::test(flavor = "multi_thread")]
async fn follower_counts_the_stored_size_of_values() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let ((_, leader), (_, follower)) = (trio.leader().await, trio.follower().await);
    let one = Server::open_on(Store::Raft(leader), "one", None).await;
    let options = Options {
        is_tenant: true,
        ..Options::default()
    };
    let other = Instance::open(Store::Raft(follower), INSTANCE, options)
        .await
        .unwrap();
    other.status().await.unwrap();
    let read = RangeRequest {
        key: "none".into(),
        ..RangeRequest::default()
    };
    for number in 0..20 {
        one.instance.put(put("pod", pod(number))).await.unwrap();
        other.range(read.clone()).await.unwrap();
    }
    let bytes = other.size_estimate().unwrap() as usize;
    assert!(bytes * 4 < 20 * Resource::Pod.value_bytes(), "{bytes}");
    join_all([one.instance.close(), other.close()]).await;
}

#[tokio::test(start_paused = true)]
async fn corrupt_chunk_is_an_error_until_its_key_is_overwritten() {
    let memory = Memory::new();
    let server = without_cache(&memory).await;
    server.instance.put(put("pod", pod(0))).await.unwrap();
    let key = keys(&memory, b'b').await.remove(0);
    let mut chunk = memory.view().unwrap().get(&key).unwrap().to_vec();
    chunk[500] ^= 1;
    apply(&memory, vec![Op::Set(key, chunk.into())]);
    let read = server.get("pod").await;
    assert!(matches!(read, Err(Error::CorruptRecord { .. })), "{read:?}");
    server.instance.put(put("pod", pod(1))).await.unwrap();
    assert_eq!(server.get("pod").await.unwrap().unwrap().value, pod(1));
}

#[tokio::test(start_paused = true)]
async fn setting_stops_compression_but_not_expansion() {
    let memory = Memory::new();
    let first = Server::open(&memory, "one", LEADS).await;
    first.instance.put(put("one", pod(0))).await.unwrap();
    first.instance.close().await;
    let before = chunk_bytes(&memory).await;
    let second = without_compression(&memory, Options::default()).await;
    let request = PutRequest {
        prev_kv: true,
        ..put("one", pod(1))
    };
    let response = second.instance.put(request).await.unwrap();
    assert_eq!(response.prev_kv.unwrap().value, pod(0));
    assert_eq!(chunk_bytes(&memory).await, before + pod(1).len());
}
