//! A connection that outlasts restarts and elections.

use crate::cli::commands::keys::watch;
use crate::client::diagnosis::requiring_leader;
use crate::client::kine::{self, Kine};
use crate::client::{Client, Dialer, is_denied};
use crate::error::retry::{Backoff, COMMAND_PAUSE, may_succeed_later};
use crate::pb::etcdserverpb::{
    RangeRequest, RangeResponse, ResponseHeader, TxnRequest, TxnResponse, WatchCreateRequest,
};
use anyhow::{Result, bail};
use bytes::Bytes;
use tonic::Status;

#[derive(Clone)]
pub(super) struct Connection<'a> {
    dialer: &'a Dialer,
    pub(super) client: Client,
    /// Whether a server has rejected the login of the last attempt to fail over.
    pub(super) is_locked_out: bool,
}

impl<'a> Connection<'a> {
    pub(super) async fn open(dialer: &'a Dialer) -> Result<Self> {
        let mut client = dialer.connect().await?;
        if Kine::detect(&mut client).await?.is_some() {
            bail!(kine::refusal(
                "the server is kine, which has no locks or elections"
            ));
        }
        Ok(Self {
            dialer,
            client,
            is_locked_out: false,
        })
    }

    /// Continues with the next endpoint that responds, if there is one.
    pub(super) async fn fail_over(&mut self) {
        match self.dialer.connect_behind(&self.client).await {
            Ok(client) => {
                self.client = client;
                self.is_locked_out = false;
            }
            Err(error) => self.is_locked_out = error.downcast_ref().is_some_and(is_denied),
        }
    }

    /// Repeats a request for as long as the cluster is unavailable. It must be safe to repeat.
    pub(super) async fn retry<T, F>(&mut self, send: impl Fn(Client) -> F) -> Result<T, Status>
    where
        F: Future<Output = Result<tonic::Response<T>, Status>>,
    {
        let mut backoff = Backoff::endless();
        loop {
            match send(self.client.clone()).await {
                Err(status) if may_succeed_later(&status) => backoff.pause().await,
                response => return Ok(response?.into_inner()),
            }
            self.fail_over().await;
        }
    }

    pub(super) async fn read(&mut self, range: &RangeRequest) -> Result<RangeResponse, Status> {
        let send = |mut client: Client| async move {
            let request = requiring_leader(client.request(range.clone()));
            client.kv.range(request).await
        };
        self.retry(send).await
    }

    pub(super) async fn txn(&mut self, txn: &TxnRequest) -> Result<TxnResponse, Status> {
        let send = |mut client: Client| async move {
            let request = requiring_leader(client.request(txn.clone()));
            client.kv.txn(request).await
        };
        self.retry(send).await
    }

    /// Waits until a key or a range may have changed since the response that had the header `seen`.
    ///
    /// A watch that breaks or is compacted counts as a change. The caller then reads again, which
    /// finds another endpoint or reports the error.
    pub(super) async fn wait_for_change(
        &mut self,
        key: Bytes,
        range_end: Bytes,
        seen: Option<ResponseHeader>,
    ) {
        let request = WatchCreateRequest {
            key,
            range_end,
            start_revision: seen.unwrap_or_default().revision + 1,
            ..WatchCreateRequest::default()
        };
        if let Ok(mut responses) = watch::open(&mut self.client, &request).await {
            while let Ok(Some(response)) = responses.message().await
                && !response.canceled
            {
                if !response.events.is_empty() {
                    return;
                }
            }
        }
        tokio::time::sleep(COMMAND_PAUSE).await;
    }
}
