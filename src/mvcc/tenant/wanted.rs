//! Asks the leader to open a tenant, so that the other servers can forward its writes and renewals.
//!
//! Each request is a record of the server's own instance, which stays until a leader takes it. One
//! more record changes with every request, so that the leader needs only one watch.

use crate::error::Result;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::background::follow_record;
use crate::store::{Batch, BatchId, Consistency, Direction, Op, PageLimit, Store};
use bytes::Bytes;
use futures_util::future::ready;
use futures_util::{Stream, StreamExt};

/// A random `u64` and the name in the last request. Only a leader of release 0.8.0 reads the name.
const META: &str = "wanted";
/// The range of the requests, whose keys end in the tenant's name.
const REQUESTS: [&str; 2] = ["wanted/", "wanted0"];
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// Asks for the tenant `name`.
pub(crate) async fn ask(store: &Store, host_layout: &Layout, name: &str) -> Result<()> {
    let nonce = crate::runtime::random::random::<u64>().to_be_bytes();
    let last = [&nonce[..], name.as_bytes()].concat();
    let request = host_layout.meta(&[REQUESTS[0], name].concat());
    let ops = vec![
        Op::Set(request, Bytes::new()),
        Op::Set(host_layout.meta(META), last.into()),
    ];
    write(store, ops).await
}

/// Passes the name in each waiting request to `open`, and removes the request.
pub(crate) async fn take(store: &Store, host_layout: &Layout, open: impl Fn(&str)) -> Result<()> {
    let [start, end] = REQUESTS.map(|bound| host_layout.meta(bound));
    loop {
        let view = store.view(Consistency::Linearizable).await?;
        let page = view.scan(&start, &end, PAGE, Direction::Forward).await?;
        if page.items.is_empty() {
            return Ok(());
        }

        for (key, _) in &page.items {
            open(&String::from_utf8_lossy(&key[start.len()..]));
        }
        let removals = page.items.into_iter().map(|(key, _)| Op::Clear(key));
        write(store, removals.collect()).await?;
    }
}

async fn write(store: &Store, ops: Vec<Op>) -> Result<()> {
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops,
    };
    Ok(store.apply(batch).await?)
}

/// Yields at once, and then whenever further requests have been made.
pub(crate) fn follow(store: Store, host_layout: &Layout) -> impl Stream<Item = ()> + use<> {
    let mut last = None;
    follow_record(store, host_layout.meta(META)).filter_map(move |record| {
        let previous = last.replace(record.clone());
        ready((previous != Some(record)).then_some(()))
    })
}
