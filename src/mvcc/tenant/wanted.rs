//! Asks the leader to open a tenant, so that the other servers can forward its writes and renewals.
//!
//! The request is a record of the server's own instance: a random `u64`, and the tenant's name.

use crate::error::Result;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::background::follow_record;
use crate::store::{Batch, BatchId, Op, Store};
use futures_util::future::ready;
use futures_util::{Stream, StreamExt};

const META: &str = "wanted";

/// Asks for the tenant `name`. A later request can hide this one, so the caller must repeat it.
pub(crate) async fn ask(store: &Store, own: &Layout, name: &str) -> Result<()> {
    let record = [&rand::random::<u64>().to_be_bytes()[..], name.as_bytes()].concat();
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![Op::Set(own.meta(META), record.into())],
    };
    Ok(store.apply(batch).await?)
}

/// Yields the name in each request that is made from now on.
pub(crate) fn follow(store: Store, own: &Layout) -> impl Stream<Item = String> + use<> {
    let mut last = None;
    follow_record(store, own.meta(META)).filter_map(move |record| {
        let is_new = last.replace(record.clone()).is_some_and(|it| it != record);
        let name = record.as_ref().and_then(|it| it.get(size_of::<u64>()..));
        let name = name.and_then(|it| String::from_utf8(it.to_vec()).ok());
        ready(name.filter(|_| is_new))
    })
}
