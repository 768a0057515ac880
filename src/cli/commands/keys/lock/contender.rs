//! One key in the queue for a lock.

use super::Claim;
use super::connection::Connection;
use super::lease::{Lease, Loss};
use crate::cli::commands::keys::{condition, operation};
use crate::cli::commands::refusal;
use crate::client::scan::KeyRange;
use crate::client::{Dialer, is_denied};
use crate::error::UsageError;
use crate::error::retry::COMMAND_PAUSE;
use crate::output::encoding::printable_key;
use crate::output::progress;
use crate::pb::etcdserverpb::compare::{CompareResult, TargetUnion};
use crate::pb::etcdserverpb::range_request::{SortOrder, SortTarget};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{PutRequest, RangeRequest, RangeResponse, TxnRequest};
use anyhow::{Context, Result};
use bytes::Bytes;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use tonic::Status;

/// Returns a request for the oldest key of a lock, or with `Descend` for its newest.
pub(super) fn keys_of(name: &OsStr, order: SortOrder) -> Result<RangeRequest, UsageError> {
    if name.is_empty() {
        return Err(UsageError::new("the name is empty"));
    }

    let KeyRange { start, end } = KeyRange::prefix(&[name.as_bytes(), b"/"].concat());
    Ok(RangeRequest {
        key: start,
        range_end: end,
        sort_target: SortTarget::Create.into(),
        sort_order: order.into(),
        limit: 1,
        ..RangeRequest::default()
    })
}

/// The proof that a lock is held.
pub(super) struct Held {
    pub(super) key: Bytes,
    /// The read of the key, after all older keys had gone.
    pub(super) response: RangeResponse,
}

impl Held {
    pub(super) fn revision(&self) -> i64 {
        self.response.header.unwrap_or_default().revision
    }
}

/// The lease and the key fail over separately, so that a hanging read cannot delay a renewal.
pub(super) struct Contender<'a> {
    lease: Lease<'a>,
    place: Place<'a>,
}

impl<'a> Contender<'a> {
    /// Grants the lease. The caller must go on to [`acquire`](Self::acquire), which renews it.
    pub(super) async fn new(dialer: &'a Dialer, claim: Claim<'_>) -> Result<Self> {
        let newest = keys_of(claim.name, SortOrder::Descend)?;
        let connection = Connection::open(dialer).await?;
        let lease = Lease::grant(connection.clone(), claim.ttl).await?;

        let key = [&newest.key[..], format!("{:x}", lease.id).as_bytes()].concat();
        let put = PutRequest {
            key: key.into(),
            value: claim.value,
            lease: lease.id,
            ..PutRequest::default()
        };
        let place = Place {
            connection,
            newest,
            put,
            created_at: None,
        };
        Ok(Self { lease, place })
    }

    /// Joins the queue, and waits until no older key is left.
    pub(super) async fn acquire(&mut self) -> Result<Held> {
        tokio::select! {
            biased;
            loss = self.lease.keep_alive() => Err(loss.cause.context("the place in the queue was lost")),
            held = self.place.advance() => held,
        }
    }

    /// Keeps the lock for as long as that is possible.
    pub(super) async fn until_lost(&mut self) -> Loss {
        tokio::select! {
            loss = self.lease.keep_alive() => loss,
            cause = self.place.until_gone() => Loss::immediate(cause),
        }
    }

    pub(super) async fn release(self) {
        self.lease.revoke().await;
    }
}

/// A place in the queue.
struct Place<'a> {
    connection: Connection<'a>,
    /// The request for the newest key in the queue.
    newest: RangeRequest,
    /// The request that creates the contender's key.
    put: PutRequest,
    /// The revision at which the key was created, once that is known.
    created_at: Option<i64>,
}

impl Place<'_> {
    async fn advance(&mut self) -> Result<Held> {
        let key = self.put.key.clone();
        // The condition keeps a repeated request from writing the key twice.
        let join = TxnRequest {
            compare: vec![condition(
                key.clone(),
                CompareResult::Equal,
                TargetUnion::CreateRevision(0),
            )],
            success: vec![operation(Request::RequestPut(self.put.clone()))],
            failure: Vec::new(),
        };
        let joined = self.connection.txn(&join).await;
        joined.with_context(|| format!("cannot write {}", printable_key(&key)))?;
        self.read_own().await?;

        let older = RangeRequest {
            max_create_revision: self.created_at.unwrap_or_default() - 1,
            ..self.newest.clone()
        };
        let line = progress::timed("waiting".to_owned());
        loop {
            let found = self.connection.read(&older).await?;
            let Some(ahead) = found.kvs.first() else {
                // The key may have been deleted during the wait.
                let response = self.read_own().await?;
                return Ok(Held { key, response });
            };

            let shown = printable_key(&ahead.key);
            if ahead.lease == 0 {
                line.suspend(|| {
                    progress::warn(format_args!(
                        "waiting for {shown}, which has no lease and so never expires: choose a \
                         name below which there are no other keys"
                    ));
                });
            }
            line.set_message(format!("waiting for {shown}"));
            let ahead = ahead.key.clone();
            self.connection
                .wait_for_change(ahead, Bytes::new(), found.header)
                .await;
        }
    }

    /// Reads the contender's key. Fails if it is gone, or has lost its place by being created again.
    async fn read_own(&mut self) -> Result<RangeResponse> {
        let own = RangeRequest {
            key: self.put.key.clone(),
            ..RangeRequest::default()
        };
        let response = self.connection.read(&own).await?;
        match response.kvs.first() {
            Some(kv)
                if *self.created_at.get_or_insert(kv.create_revision) == kv.create_revision =>
            {
                Ok(response)
            }
            _ => Err(refusal(&format!(
                "the key {} was deleted",
                printable_key(&own.key)
            ))),
        }
    }

    /// Waits until the key is gone, or may no longer be read. Any other error says nothing about the
    /// lock, and the lease decides how long an outage may last.
    async fn until_gone(&mut self) -> anyhow::Error {
        let is_inconclusive = |status: &Status| !is_denied(status);
        loop {
            match self.read_own().await {
                Ok(seen) => {
                    let key = self.put.key.clone();
                    self.connection
                        .wait_for_change(key, Bytes::new(), seen.header)
                        .await;
                }
                Err(error) if error.downcast_ref().is_some_and(is_inconclusive) => {
                    tokio::time::sleep(COMMAND_PAUSE).await;
                    self.connection.fail_over().await;
                }
                Err(error) => return error,
            }
        }
    }
}
