//! Adds and removes groups.
//!
//! A keyspace stores its group name and plane ID, so it cannot serve as two groups or in two
//! planes. Its change record shows how current it is: a different keyspace with the same name has
//! not seen the group's latest assignments.

use super::backend::{Group, Keyspace, delete, mod_revision_equals, put};
use super::config::Configuration;
use super::layout::{change_key, data_range, name_key, name_text, number_text};
use super::operator::{
    Operator, PAGE_KEYS, Record, WRONG_KEYSPACE, keys_only, read, read_key, successor,
};
use super::{Error, Result};
use crate::pb::etcdserverpb::TxnRequest;
use bytes::Bytes;
use std::time::Duration;
use tokio::time::timeout;

/// The timeout for reading the change record of each other group.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

impl<K: Keyspace> Operator<K> {
    /// Adds a group or updates its URLs. The first group is assigned all keys. With `force`, the
    /// keyspace replaces a lost one and serves whatever data it holds.
    ///
    /// # Errors
    ///
    /// Fails if the keyspace is unavailable, outdated or belongs to another group, or a change is
    /// in progress.
    pub async fn join(&self, name: &str, endpoints: Vec<String>, force: bool) -> Result<()> {
        if self.configuration(None).await?.plane.is_empty() {
            let plane = number_text(rand::random());
            self.run_change(|known| known.named(&plane)).await?;
        }
        self.check_newest(name).await?;
        let group = self.0.group_at(name, &endpoints)?;
        let state = |known: &Configuration| (known.groups.contains_key(name), known.load(name) > 0);
        let before = state(&self.verify_or_claim(&group, force).await?);
        let joined = |known: &Configuration| match state(known) == before {
            true => known.joined(name, endpoints.clone()),
            false => Err(Error::Refused(
                "the group was changed concurrently: try again",
            )),
        };
        self.run_change(joined).await
    }

    /// Fails if another reachable group has seen a later configuration. The master keyspace was
    /// then restored from a backup, and following its old configuration would delete newer writes.
    async fn check_newest(&self, joining: &str) -> Result<()> {
        let known = self.configuration(None).await?;
        for name in known.groups.keys().filter(|name| *name != joining) {
            let group = self.0.group(&known, name)?;
            let result = timeout(PROBE_TIMEOUT, read_key(&group, &change_key())).await;
            if let Ok(Ok(Some(record))) = result
                && Record::read(&record.value)?.number > known.number
                && self.configuration(None).await? == known
            {
                return Err(Error::Ahead(name.clone()));
            }
        }
        Ok(())
    }

    /// Verifies that a keyspace belongs to its group, or claims it for the group. Claiming needs
    /// `force` if the group owns partitions.
    ///
    /// Returns the configuration that was checked against. Fails if a change is in progress.
    async fn verify_or_claim(&self, group: &Group<K>, force: bool) -> Result<Configuration> {
        loop {
            // The transaction below detects any change made after these reads.
            let record = read_key(group, &change_key()).await?;
            let record_at = record.as_ref().map_or(0, |it| it.mod_revision);
            let found = read_key(group, &name_key()).await?;
            let known = self.configuration(None).await?;
            known.next()?;
            let text = name_text(&known.plane, &group.name);
            let is_named = found.as_ref().map(|found| found.value == text);
            let record = record.map(|it| Record::read(&it.value)).transpose()?;
            let seen = record.filter(|_| is_named == Some(true));
            let seen = seen.map_or(0, |record| record.number);
            match known.owned_by(&group.name).map(|it| it.since).max() {
                Some(since) if seen >= since => return Ok(known),
                Some(_) if !force => return Err(WRONG_KEYSPACE),
                _ => {}
            }
            if is_named == Some(false) {
                return Err(Error::Refused(
                    "that keyspace is already a group of this or another plane: if its data \
                     is no longer needed, delete its keys under kvtool/shard/",
                ));
            }
            // The new record fences off all earlier changes.
            let newest = Record {
                number: seen.max(known.number),
                process: rand::random(),
                revision: 0,
            };
            let request = TxnRequest {
                compare: vec![
                    mod_revision_equals(&name_key(), found.map_or(0, |it| it.mod_revision)),
                    mod_revision_equals(&change_key(), record_at),
                ],
                success: vec![
                    put(&name_key(), text, 0),
                    put(&change_key(), newest.text()?, 0),
                ],
                failure: Vec::new(),
            };
            if group.txn(request).await?.succeeded {
                return Ok(known);
            }
        }
    }

    /// Moves a group's partitions to other groups and removes the group.
    ///
    /// # Errors
    ///
    /// Fails if the group does not exist, no other group can take its partitions, or a move fails.
    pub async fn leave(&self, name: &str) -> Result<()> {
        loop {
            let known = self.configuration(None).await?;
            known.endpoints(name)?;
            if known.load(name) == 0 {
                let group = self.0.group(&known, name)?;
                let found = read_key(&group, &name_key()).await;
                self.run_change(|known| known.left(name)).await?;
                return match found {
                    Ok(Some(found)) => release(&group, found.mod_revision).await,
                    Ok(None) => Ok(()),
                    // The keyspace may be lost, and it is no longer a group anyway.
                    Err(error) => {
                        tracing::debug!(%error, name, "removed an unreachable group without cleaning up its keyspace");
                        Ok(())
                    }
                };
            }
            let next = known.next_move(Some(name));
            let (id, to) = next.ok_or(Error::Refused("no other group can take its partitions"))?;
            self.relocate(id, &to).await?;
        }
    }
}

/// Deletes the leftovers of canceled changes from a keyspace, then its group name. Stops if the
/// keyspace has rejoined. Session keys expire with their leases.
async fn release<K: Keyspace>(group: &Group<K>, named_at: i64) -> Result<()> {
    let delete = async |start: &Bytes, end: &Bytes| {
        let request = TxnRequest {
            compare: vec![mod_revision_equals(&name_key(), named_at)],
            success: vec![delete(start, end)],
            failure: Vec::new(),
        };
        group.txn(request).await
    };
    let (start, end) = data_range(b"", None);
    loop {
        let page = read(group, keys_only(&start, &end, PAGE_KEYS)).await?;
        let Some(last) = page.kvs.last() else {
            delete(&name_key(), &Bytes::new()).await?;
            return Ok(());
        };
        if !delete(&start, &successor(&last.key)).await?.succeeded {
            return Ok(());
        }
    }
}
