//! Tests the free space that a snapshot needs.

use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::PutRequest;
use crate::store::{Store, memory::Memory};
use crate::support::mount::Mount;

/// Other instances in the same store do not count.
#[tokio::test]
async fn snapshot_needs_free_space_only_for_its_instance() {
    let Some(mount) = Mount::new("a_snapshot_needs_room", "size=8m") else {
        return;
    };
    std::fs::create_dir(mount.data()).expect("room");
    let options = Options {
        scratch: mount.data(),
        ..Options::default()
    };
    let store = Store::Memory(Memory::new());
    let open = async |name| {
        let opened = Instance::open(store.clone(), name, options.clone()).await;
        opened.expect("a keyspace")
    };
    let (large, small) = (open("large").await, open("small").await);
    for number in 0..20u8 {
        let put = PutRequest {
            key: vec![number].into(),
            value: vec![number; 1 << 20].into(),
            ..PutRequest::default()
        };
        large.put(put).await.expect("put");
    }
    let take = async |instance: &Instance| instance.snapshot("3.7.0".to_owned()).await;
    assert!(take(&small).await.is_ok());
    assert!(take(&large).await.is_err());
    large.close().await;
    small.close().await;
}
