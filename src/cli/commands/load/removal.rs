//! Deletes keys, each on the condition that no other client has changed it since it was read.

use super::CONCURRENT_BATCHES;
use super::hazards::describe_keys;
use super::service::status;
use super::writer::{Writer, get, is_too_large, mod_revision_is};
use crate::cli::commands::refusal;
use crate::output::progress;
use crate::pb::etcdserverpb::compare::CompareResult;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{DeleteRangeRequest, RequestOp, TxnRequest};
use crate::pb::mvccpb::KeyValue;
use crate::shard::{Condition, Swap, Version};
use anyhow::{Result, bail};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use tonic::Status;

/// A key to delete, as it was read.
pub(super) struct Doomed {
    pub(super) key: Bytes,
    mod_revision: i64,
    /// What a sharded service compares, because its keys have no revisions.
    version: Version,
}

impl From<&KeyValue> for Doomed {
    fn from(kv: &KeyValue) -> Self {
        Self {
            // A copy does not keep the whole response in memory.
            key: Bytes::copy_from_slice(&kv.key),
            mod_revision: kv.mod_revision,
            version: Version::of(&kv.value),
        }
    }
}

/// Deletes and counts the keys. If any has changed, it stays, and this fails after the others.
pub(super) async fn delete_all(writer: &Writer, keys: &[Doomed], batch_keys: usize) -> Result<()> {
    if writer.is_dry_run {
        for doomed in keys {
            writer.count_deleted(&doomed.key);
        }
        return Ok(());
    }

    let bar = progress::counted("deleting", "keys");
    bar.set_length(keys.len() as u64);
    let batches = keys.chunks(batch_keys).map(|batch| {
        bar.inc(batch.len() as u64);
        delete_batch(writer, batch)
    });
    let outcomes = stream::iter(batches).buffered(CONCURRENT_BATCHES);
    let changed: Vec<&Bytes> = outcomes.try_concat().await?;
    bar.finish_and_clear();

    if let Some(changed) = describe_keys(changed.into_iter()) {
        bail!(refusal(&format!(
            "another client has changed {changed} meanwhile, which is therefore not deleted: stop \
             that client, and run the command again"
        )));
    }
    Ok(())
}

/// Returns the keys that have changed, and are therefore still there.
async fn delete_batch<'a>(writer: &Writer, batch: &'a [Doomed]) -> Result<Vec<&'a Bytes>> {
    let is_done = batch.len() > 1 && writer.retry(async || attempt(writer, batch).await).await?;

    let mut changed = Vec::new();
    for doomed in batch {
        if is_done || delete_one(writer, doomed).await? {
            writer.count_deleted(&doomed.key);
        } else {
            changed.push(&doomed.key);
        }
    }
    Ok(changed)
}

/// Returns whether the key is gone. That includes a key that another client has deleted, or an
/// earlier attempt whose response was lost.
async fn delete_one(writer: &Writer, doomed: &Doomed) -> Result<bool> {
    let key = &doomed.key;
    let delete = async || {
        if attempt(writer, std::slice::from_ref(doomed)).await? {
            return Ok(true);
        }
        match &writer.service {
            Some(service) => Ok(service.router.get(key).await.map_err(status)?.is_none()),
            None => Ok(writer.read_once(key, 0).await?.is_none()),
        }
    };
    writer.retry(delete).await
}

/// Deletes all keys in one transaction, or returns `false` and deletes none.
async fn attempt(writer: &Writer, batch: &[Doomed]) -> Result<bool, Status> {
    let deleted = match &writer.service {
        Some(service) => {
            let swaps = Vec::from_iter(batch.iter().map(|doomed| Swap {
                key: doomed.key.clone(),
                condition: Condition::has_version(Some(doomed.version)),
                value: None,
            }));
            let refused = service.router.swap_all(&swaps).await.map_err(status);
            refused.map(|values| values.is_none())
        }
        None => in_keyspace(writer, batch).await,
    };
    match deleted {
        Err(status) if is_too_large(&status) && batch.len() > 1 => Ok(false),
        deleted => deleted,
    }
}

async fn in_keyspace(writer: &Writer, batch: &[Doomed]) -> Result<bool, Status> {
    let operation = |request| RequestOp {
        request: Some(request),
    };
    let mut transaction = TxnRequest::default();
    for Doomed {
        key, mod_revision, ..
    } in batch
    {
        let unchanged = mod_revision_is(CompareResult::Equal, key, *mod_revision);
        transaction.compare.push(unchanged);
        let delete = DeleteRangeRequest {
            key: key.clone(),
            ..DeleteRangeRequest::default()
        };
        transaction
            .success
            .push(operation(Request::RequestDeleteRange(delete)));
    }
    // kine accepts only the transaction that kube-apiserver sends, which has this read.
    if let [only] = batch {
        transaction
            .failure
            .push(operation(Request::RequestRange(get(&only.key))));
    }

    let mut client = writer.client();
    let request = client.request(transaction);
    Ok(client.kv.txn(request).await?.into_inner().succeeded)
}
