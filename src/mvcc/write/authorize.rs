//! Checks that a caller has the permissions that a request needs.

use crate::error::Result;
use crate::mvcc::auth::{Caller, Need, Rules};
use crate::mvcc::overlay::Overlay;
use crate::mvcc::write::request::Request;
use crate::pb::etcdserverpb::request_op::Request as Op;
use crate::pb::etcdserverpb::{DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest};
use std::collections::HashSet;

/// Authorizes a request against the rules in `overlay`.
///
/// # Errors
///
/// Fails if the caller is not authorized or the store cannot be read.
pub async fn check(overlay: &mut Overlay, caller: &Caller, request: &Request) -> Result<()> {
    if !overlay.state.auth.enabled || *caller == Caller::Server {
        return Ok(());
    }

    let rules = overlay.rules().await?;
    let mut authorizer = Authorizer {
        rules: &rules,
        caller,
        overlay,
        leases: HashSet::new(),
    };

    match request {
        Request::Put(put) => authorizer.put(put).await,
        Request::Delete(delete) => authorizer.delete(delete),
        Request::Txn(txn) => authorizer.txn(txn).await,
        Request::LeaseGrant(_) => rules.check_known(caller),
        Request::LeaseKeepAlive(keep_alive) => authorizer.lease(keep_alive.id).await,
        Request::LeaseRevoke(id) => authorizer.lease(*id).await,
        Request::Compact(_)
        | Request::Alarm(_)
        | Request::Downgrade(_)
        | Request::Auth(_)
        | Request::LeaseExpire(_)
        | Request::Local(_) => rules.check_admin(caller),
    }
}

/// Authorizes a read-only transaction. Both branches are checked, whichever one runs.
///
/// # Errors
///
/// Fails if the caller is not authorized or the store cannot be read.
pub async fn check_reads(overlay: &mut Overlay, caller: &Caller, txn: &TxnRequest) -> Result<()> {
    if !overlay.state.auth.enabled || *caller == Caller::Server {
        return Ok(());
    }

    let rules = overlay.rules().await?;
    let mut authorizer = Authorizer {
        rules: &rules,
        caller,
        overlay,
        leases: HashSet::new(),
    };
    authorizer.txn(txn).await?;
    // Check the auth revision even if the transaction accesses no key.
    rules.check_revision(caller)
}

struct Authorizer<'a> {
    rules: &'a Rules,
    caller: &'a Caller,
    overlay: &'a mut Overlay,
    /// The leases that have been checked. One check per lease is enough, because nothing changes
    /// until the whole request is authorized.
    leases: HashSet<i64>,
}

impl Authorizer<'_> {
    fn keys(&self, need: Need, key: &[u8], range_end: &[u8]) -> Result<()> {
        self.rules.check(self.caller, need, key, range_end)
    }

    fn range(&self, range: &RangeRequest) -> Result<()> {
        self.keys(Need::Read, &range.key, &range.range_end)
    }

    fn delete(&self, delete: &DeleteRangeRequest) -> Result<()> {
        self.keys(Need::Write, &delete.key, &delete.range_end)?;
        if delete.prev_kv {
            self.keys(Need::Read, &delete.key, &delete.range_end)?;
        }
        Ok(())
    }

    async fn put(&mut self, put: &PutRequest) -> Result<()> {
        self.keys(Need::Write, &put.key, &[])?;
        if put.lease != 0 {
            self.lease(put.lease).await?;
        }
        if put.prev_kv {
            self.keys(Need::Read, &put.key, &[])?;
        }
        Ok(())
    }

    async fn txn(&mut self, txn: &TxnRequest) -> Result<()> {
        for compare in &txn.compare {
            self.keys(Need::Read, &compare.key, &compare.range_end)?;
        }
        for op in txn.success.iter().chain(&txn.failure) {
            match &op.request {
                Some(Op::RequestRange(range)) => self.range(range)?,
                Some(Op::RequestPut(put)) => self.put(put).await?,
                Some(Op::RequestDeleteRange(delete)) => self.delete(delete)?,
                Some(Op::RequestTxn(txn)) => Box::pin(self.txn(txn)).await?,
                None => {}
            }
        }
        Ok(())
    }

    /// Using, renewing or revoking a lease requires write access to all of its keys.
    async fn lease(&mut self, id: i64) -> Result<()> {
        if !self.leases.insert(id) {
            return Ok(());
        }
        self.rules.check_known(self.caller)?;
        if self.rules.check_admin(self.caller).is_ok() || self.overlay.lease(id).await?.is_none() {
            return Ok(());
        }

        // This check runs in the sequencer, so all writes wait for it, and a lease can have many
        // keys. It therefore searches only the gaps between the ranges that the caller may write.
        // For a caller who may write from "b" to "d", those are the keys before "b" and from "d"
        // on. Scanning the permitted ranges would be slow, also because it passes over deleted
        // keys.
        for (mut from, until) in self.rules.write_gaps(self.caller) {
            while let Some(key) = self
                .overlay
                .next_attached(id, &from, until.as_ref())
                .await?
            {
                // This fails if the caller may not write the key. Otherwise the search continues at
                // the end of the permitted range.
                match self.rules.reach(self.caller, Need::Write, &key)? {
                    Some(end) => from = end,
                    None => break,
                }
            }
        }
        Ok(())
    }
}
