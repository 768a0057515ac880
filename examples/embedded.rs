//! A test with its own etcd server. Each server has its own port and data, so such tests can run in
//! parallel.
//!
//! ```sh
//! cargo test --example embedded
//! ```

#[tokio::test]
async fn a_written_key_can_be_read() -> anyhow::Result<()> {
    use kvtool::pb::etcdserverpb::{PutRequest, RangeRequest};
    use kvtool::server::EmbeddedServer;

    // The server stops when it is dropped. Any etcd client can connect to `server.endpoint()`.
    let server = EmbeddedServer::start()?;
    let mut kv = server.client().await?.kv;

    let put = PutRequest {
        key: "greeting".into(),
        value: "hello".into(),
        ..Default::default()
    };
    kv.put(put).await?;
    let get = RangeRequest {
        key: "greeting".into(),
        ..Default::default()
    };
    assert_eq!(kv.range(get).await?.get_ref().kvs[0].value, "hello");
    Ok(())
}
