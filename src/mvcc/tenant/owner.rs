//! The record of the CA that a tenant belongs to. It is written once, for the tenant's first client.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::Layout;
use crate::store::{ApplyError, Batch, BatchId, Consistency, Guard, Op, Store, StoreError, View};
use bytes::Bytes;

const META: &str = "ca";

/// The SHA-256 hash of a CA's public key.
pub(crate) type Owner = [u8; 32];

pub(crate) async fn load(view: &View, layout: &Layout) -> Result<Option<Owner>> {
    let Some(record) = view.get(&layout.meta(META)).await? else {
        return Ok(None);
    };
    let corrupt = |_| StoreError::Unreadable("the record of the tenant's CA is corrupt".into());
    Ok(Some(Owner::try_from(&record[..]).map_err(corrupt)?))
}

/// Gives an instance to `owner`, unless it belongs to a CA already. Returns the one that has it.
pub(crate) async fn claim(store: &Store, layout: &Layout, owner: Owner) -> Result<Owner> {
    let key = layout.meta(META);
    let batch = Batch {
        id: BatchId::NOBODY,
        ops: vec![Op::Set(key.clone(), Bytes::copy_from_slice(&owner))],
        guard: Some(Guard {
            key,
            expected: None,
        }),
    };

    match store.apply(batch).await {
        Ok(()) => Ok(owner),
        Err(ApplyError::Conflict | ApplyError::Unknown) => {
            let view = store.view(Consistency::Linearizable).await?;
            load(&view, layout).await?.ok_or(Error::Timeout)
        }
        Err(error) => Err(error.into()),
    }
}

/// Gives the new instance `copy` to the CA of the instance that it is about to replace.
pub(crate) async fn pass_on(store: &Store, original: &Layout, copy: &Layout) -> Result<()> {
    let view = store.view(Consistency::Linearizable).await?;
    if let Some(owner) = load(&view, original).await? {
        claim(store, copy, owner).await?;
    }
    Ok(())
}
