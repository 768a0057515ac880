//! What `compact --older-than` remembers: which revision was current at which time.
//!
//! etcd cannot report that, so each run records a *sample* and compacts to the newest sample that is
//! old enough. A sample is a lease without keys. Its ID is [`FIRST_ID`] plus the revision, and its
//! TTL is the time in seconds since the Unix epoch. Unlike a key, a lease changes no revision, needs
//! no permission for a prefix, and appears in no watch or dump. It stays with its keyspace through
//! restores, migrations and standbys.
//!
//! The time that a lease has left would be no measure of its age, because etcd renews all leases
//! when its leader changes.

use super::sample_file::SampleFile;
use crate::client::Client;
use crate::client::errors::error_message;
use crate::client::scan::within_rate;
use crate::error::Error;
use crate::mvcc::keyspace::bump::EPOCH_MS;
use crate::output::progress;
use crate::pb::etcdserverpb::{LeaseGrantRequest, LeaseLeasesRequest, LeaseRevokeRequest};
use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use std::time::Duration;
use tonic::Status;

/// The lease ID that stands for revision 0. It begins with the letters `kv`.
const FIRST_ID: i64 = 0x6b76 << 48;
/// The number of samples in one `--older-than`, however often the command runs.
const SAMPLES_PER_AGE: u32 = 50;
/// The earliest time of a sample. No ordinary lease has a TTL of so many seconds.
const TIME_MIN: i64 = EPOCH_MS / 1000;

/// A revision, and a time at which it had been written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    pub revision: i64,
    /// Seconds since the Unix epoch.
    pub time: i64,
}

/// The samples of one keyspace.
pub struct Samples {
    earlier: Vec<Sample>,
    current: Sample,
    /// The sample from the [`SampleFile`], which counts only while the keyspace is full.
    on_file: Option<Sample>,
}

impl Samples {
    /// Reads the samples up to the `current` revision.
    pub async fn load(client: &Client, file: &SampleFile, current: Sample) -> Result<Self> {
        let request = client.request(LeaseLeasesRequest {});
        let listed = client.lease.clone().lease_leases(request).await;
        let listed = listed.context("cannot list the leases that record the earlier runs")?;

        let mut earlier = Vec::new();
        for id in listed.into_inner().leases.into_iter().map(|lease| lease.id) {
            let revision = id.saturating_sub(FIRST_ID);
            if !(1..=current.revision).contains(&revision) {
                continue;
            }

            let lease = within_rate(|| client.look_up_lease(id, true)).await;
            let lease = lease.context("cannot read the lease that records an earlier run")?;
            // Another client's lease may have such an ID by chance.
            let time = lease.granted_ttl;
            if lease.keys.is_empty() && time >= TIME_MIN {
                earlier.push(Sample { revision, time });
            }
        }

        // A file that is older than a lease is from an earlier time without space.
        let on_file = file.read().filter(|sample| {
            let is_latest = earlier.iter().all(|other| other.time <= sample.time);
            is_latest && sample.revision <= current.revision
        });
        Ok(Self {
            earlier,
            current,
            on_file,
        })
    }

    /// Returns the newest revision that was current at least `age` ago, so that compacting to it
    /// discards nothing newer.
    pub fn older_than(&self, age: Duration) -> Option<i64> {
        let all = self.earlier.iter().chain(&self.on_file);
        let old = all.filter(|sample| self.is_old(sample, age));
        old.map(|sample| sample.revision).max()
    }

    fn is_old(&self, sample: &Sample, age: Duration) -> bool {
        // Times are truncated to seconds, so the sample's whole second must be old enough.
        self.age_of(sample) >= age.saturating_add(Duration::from_secs(1))
    }

    /// A sample from a clock that is ahead has the age 0.
    fn age_of(&self, sample: &Sample) -> Duration {
        Duration::from_secs((self.current.time - sample.time).max(0).unsigned_abs())
    }

    /// Returns whether the current sample is worth a lease.
    fn needs_current(&self, age: Duration) -> bool {
        !self.earlier.iter().any(|sample| {
            let is_past = sample.time <= self.current.time;
            let is_recent = is_past && self.age_of(sample) < age / SAMPLES_PER_AGE;
            is_recent || sample.revision == self.current.revision
        })
    }

    /// Records the current sample, and removes those that a compaction by `age` makes useless.
    /// Returns whether the keyspace is full.
    pub async fn save(
        &mut self,
        client: &Client,
        file: &SampleFile,
        age: Duration,
    ) -> Result<bool> {
        let mut is_full = false;
        if self.needs_current(age) {
            let granted = self.try_grant_current(client).await;
            is_full = !granted
                .context("cannot record this run in a lease (--keep-last does not need one)")?;
        }

        if !is_full {
            self.on_file = None;
            file.remove();
        } else if self.on_file.is_none_or(|sample| self.is_old(&sample, age))
            && let Err(error) = file.write(self.current)
        {
            // The earlier samples may still allow a compaction.
            progress::warn(format_args!(
                "cannot record this run: {}",
                error_message(&error)
            ));
        }

        self.remove_useless(client, age).await?;
        Ok(is_full)
    }

    async fn remove_useless(&self, client: &Client, age: Duration) -> Result<()> {
        let target = self.older_than(age).unwrap_or_default();
        for sample in self.earlier.iter().filter(|old| old.revision < target) {
            let id = FIRST_ID + sample.revision;
            let revoke = || async move {
                let request = client.request(LeaseRevokeRequest { id });
                client.lease.clone().lease_revoke(request).await
            };
            match within_rate(revoke).await {
                // Another run has been faster.
                Err(status) if error_of(&status) == Error::LeaseNotFound => {}
                revoked => drop(revoked.context("cannot remove the lease of an earlier run")?),
            }
        }
        Ok(())
    }

    /// Returns `false` if the keyspace has no space for the lease.
    async fn try_grant_current(&self, client: &Client) -> Result<bool> {
        let id = FIRST_ID.checked_add(self.current.revision);
        let grant = LeaseGrantRequest {
            id: id.context("the revision is too high")?,
            ttl: self.current.time,
        };
        ensure!(grant.ttl >= TIME_MIN, "the clock is not set");

        let send = || async move {
            client
                .lease
                .clone()
                .lease_grant(client.request(grant))
                .await
        };
        let Err(status) = within_rate(send).await else {
            return Ok(true);
        };
        match error_of(&status) {
            // Another run has been faster.
            Error::LeaseExists => Ok(true),
            Error::NoSpace => Ok(false),
            _ => Err(status.into()),
        }
    }
}

fn error_of(status: &Status) -> Error {
    Error::relayed(status.code(), status.message())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    fn samples_at(time: i64, revision: i64) -> Samples {
        let earlier = [(1000, 5), (1100, 20), (1060, 9)];
        Samples {
            earlier: Vec::from(earlier.map(|(time, revision)| Sample { revision, time })),
            current: Sample { revision, time },
            on_file: None,
        }
    }

    #[test]
    fn picks_the_newest_that_is_old_enough() {
        let target = |time, age| samples_at(time, 30).older_than(age);
        assert_eq!(target(1060, MINUTE), None);
        assert_eq!(target(1061, MINUTE), Some(5));
        assert_eq!(target(1061, MINUTE + Duration::from_millis(1)), None);
        assert_eq!(target(1159, MINUTE), Some(9));
        assert_eq!(target(5000, MINUTE), Some(20));
        assert_eq!(target(10, Duration::ZERO), None);
    }

    #[test]
    fn frequent_runs_and_idle_keyspaces_add_no_samples() {
        let hour = 60 * MINUTE;
        assert!(!samples_at(1171, 30).needs_current(hour));
        assert!(samples_at(1172, 30).needs_current(hour));
        assert!(!samples_at(9000, 20).needs_current(hour));
        // Samples from a clock that is ahead do not keep a run from recording its own.
        assert!(samples_at(900, 30).needs_current(hour));
    }
}
