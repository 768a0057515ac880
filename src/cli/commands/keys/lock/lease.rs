//! Keeps the lease of a lock alive, and gives it up before it can expire.
//!
//! A server starts the TTL when it receives a renewal. So a lease certainly lasts for its TTL from
//! the moment at which the last successful renewal was sent. With a TTL of 10 s, and counted from
//! that moment, the next renewal is sent at 2 s. If none has succeeded by 7 s, the lease is given
//! up. Its command is killed at 9 s, and the last second allows for clocks that run at other rates.

use super::connection::Connection;
use crate::cli::commands::refusal;
use crate::client::Client;
use crate::client::ConnectError;
use crate::client::diagnosis::requiring_leader;
use crate::client::errors::status_message;
use crate::error::Error;
use crate::output::progress;
use crate::pb::etcdserverpb::{LeaseGrantRequest, LeaseRevokeRequest};
use anyhow::{Context, Result};
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout, timeout_at};
use tonic::Status;

// These times are in percent of the TTL.
const RENEW_AT: u32 = 20;
const GIVE_UP_AT: u32 = 70;
const KILL_AT: u32 = 90;
/// How long one renewal may take before another endpoint is tried.
const ATTEMPT_TIMEOUT: u32 = 20;
const RETRY_PAUSE: u32 = 2;

/// The longest wait for a release, after which the lease is left to expire.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(10);

/// Why a lock can no longer be relied on.
pub(super) struct Loss {
    pub(super) cause: anyhow::Error,
    /// The time by which the work under the lock must have ended.
    pub(super) kill_at: Instant,
}

impl Loss {
    /// Returns the loss of a lock that another contender may hold already.
    pub(super) fn immediate(cause: anyhow::Error) -> Self {
        Self {
            cause,
            kill_at: Instant::now(),
        }
    }
}

pub(super) struct Lease<'a> {
    connection: Connection<'a>,
    pub(super) id: i64,
    ttl: Duration,
    /// When the grant or the last successful renewal was sent.
    renewed_at: Instant,
}

impl<'a> Lease<'a> {
    pub(super) async fn grant(mut connection: Connection<'a>, ttl: i64) -> Result<Self> {
        let renewed_at = Instant::now();
        let request = connection.client.request(LeaseGrantRequest { id: 0, ttl });
        let granted = connection.client.lease.lease_grant(request).await;
        let granted = granted.context("cannot grant a lease")?.into_inner();
        Ok(Self {
            connection,
            id: granted.id,
            ttl: Duration::from_secs(granted.ttl.unsigned_abs()),
            renewed_at,
        })
    }

    fn share(&self, percent: u32) -> Duration {
        self.ttl / 100 * percent
    }

    /// Renews the lease for as long as that succeeds in time.
    pub(super) async fn keep_alive(&mut self) -> Loss {
        loop {
            sleep_until(self.renewed_at + self.share(RENEW_AT)).await;

            let give_up_at = self.renewed_at + self.share(GIVE_UP_AT);
            let mut problem = "no response".to_owned();
            match timeout_at(give_up_at, self.renew(&mut problem)).await {
                Ok(Some(sent_at)) => self.renewed_at = sent_at,
                Ok(None) => {
                    return Loss::immediate(refusal("its lease was revoked or has expired"));
                }
                Err(_) => {
                    let advice = if self.connection.is_locked_out {
                        "the server no longer accepts the password, so give the current one"
                    } else {
                        "a longer --ttl outlasts a longer outage"
                    };
                    let cause =
                        format!("its lease could not be renewed in time ({problem}): {advice}");
                    return Loss {
                        cause: ConnectError::new(cause).into(),
                        kill_at: self.renewed_at + self.share(KILL_AT),
                    };
                }
            }
        }
    }

    /// Tries until a server responds, and returns when that renewal was sent, or `None` if the lease
    /// is gone. `problem` gets the last error.
    async fn renew(&mut self, problem: &mut String) -> Option<Instant> {
        loop {
            let sent_at = Instant::now();
            let attempt = self.connection.client.renew_lease(self.id);
            match timeout(self.share(ATTEMPT_TIMEOUT), attempt).await {
                Ok(Ok(renewal)) => return (renewal.ttl > 0).then_some(sent_at),
                Ok(Err(status)) => *problem = status_message(&status),
                Err(_) => {}
            }
            sleep(self.share(RETRY_PAUSE)).await;
            self.connection.fail_over().await;
        }
    }

    /// Revokes the lease, which deletes its key. A failure is no error, because the lease expires.
    pub(super) async fn revoke(mut self) {
        let id = self.id;
        let give_up_at = self.renewed_at + self.share(GIVE_UP_AT);
        let deadline = give_up_at.min(Instant::now() + RELEASE_TIMEOUT);
        let send = |mut client: Client| async move {
            let request = requiring_leader(client.request(LeaseRevokeRequest { id }));
            client.lease.lease_revoke(request).await
        };

        let is_gone = |status: &Status| {
            Error::relayed(status.code(), status.message()) == Error::LeaseNotFound
        };
        match timeout_at(deadline, self.connection.retry(send)).await {
            Ok(Ok(_)) => {}
            Ok(Err(status)) if is_gone(&status) => {}
            _ => progress::warn(format_args!(
                "cannot revoke the lease {id:x}, so the next contender waits until it expires"
            )),
        }
    }
}
