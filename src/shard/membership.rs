//! Keyspaces that become groups, and cease to be.
//!
//! A keyspace has the name that it has as a group, so that none is two of them, or that of another plane. Its record of
//! changes says how far it was one: another keyspace under its name has not seen what the group was given since.

use super::backend::{Group, Keyspace, delete, is_of, put};
use super::config::Configuration;
use super::layout::{change_key, data_range, name_key, name_text, number_text};
use super::operator::{Operator, PAGE_KEYS, Record, STRANGER, behind, look, names, read};
use super::{Error, Result};
use crate::pb::etcdserverpb::TxnRequest;
use bytes::Bytes;
use std::time::Duration;
use tokio::time::timeout;

/// How long each of the other groups is asked.
const LOOK_TIME: Duration = Duration::from_secs(2);

impl<K: Keyspace> Operator<K> {
    /// Adds a group, or says where one is now. The first one gets all keys. With `force` a keyspace takes the place of one
    /// that is lost, with what it has.
    pub async fn join(&self, name: &str, endpoints: Vec<String>, force: bool) -> Result<()> {
        if self.configuration(None).await?.plane.is_empty() {
            let plane = number_text(rand::random());
            self.order(|known| known.named(&plane)).await?;
        }
        self.check_newest(name).await?;
        let group = self.0.reach(name, &endpoints)?;
        let state = |known: &Configuration| (known.groups.contains_key(name), known.load(name) > 0);
        let before = state(&self.recognize(&group, force).await?);
        let joined = |known: &Configuration| match state(known) == before {
            true => known.joined(name, endpoints.clone()),
            false => Err(Error::Refused("the group has changed meanwhile: try again")),
        };
        self.order(joined).await
    }

    /// Refuses if one of the other groups that answer has seen a later configuration: what was put back is not the keyspace of
    /// a group alone, and by the old configuration what was written since would be deleted.
    async fn check_newest(&self, joining: &str) -> Result<()> {
        let known = self.configuration(None).await?;
        for name in known.groups.keys().filter(|name| *name != joining) {
            let group = self.0.group(&known, name)?;
            let looked = timeout(LOOK_TIME, look(&group, &change_key())).await;
            if let Ok(Ok(Some(record))) = looked
                && Record::read(&record.value)?.number > known.number
                && self.configuration(None).await? == known
            {
                return Err(Error::Ahead(name.clone()));
            }
        }
        Ok(())
    }

    /// Makes sure that a keyspace is the one of its group, or becomes it: that is only for a group without partitions, of
    /// which it may have been lost, or by force. By which configuration that is so; nothing may be under way.
    async fn recognize(&self, group: &Group<K>, force: bool) -> Result<Configuration> {
        loop {
            // What is changed there after this is noticed below.
            let record = look(group, &change_key()).await?;
            let record_at = record.as_ref().map_or(0, |it| it.mod_revision);
            let found = look(group, &name_key()).await?;
            let known = self.configuration(None).await?;
            known.next()?;
            let text = name_text(&known.plane, &group.name);
            let is_named = found.as_ref().map(|found| found.value == text);
            let record = record.map(|it| Record::read(&it.value)).transpose()?;
            let seen = record.filter(|_| is_named == Some(true));
            let seen = seen.map_or(0, |record| record.number);
            match known.of(&group.name).map(|it| it.since).max() {
                Some(since) if seen >= since => return Ok(known),
                Some(_) if !force => return Err(STRANGER),
                _ => {}
            }
            if is_named == Some(false) {
                return Err(Error::Refused(
                    "that keyspace is a group already, here or in another plane: delete what begins with kvtool/shard/ \
                     there if nobody needs it",
                ));
            }
            // What was ordered before is over for it.
            let newest = Record {
                number: seen.max(known.number),
                process: rand::random(),
                revision: 0,
            };
            let request = TxnRequest {
                compare: vec![
                    is_of(&name_key(), found.map_or(0, |it| it.mod_revision)),
                    is_of(&change_key(), record_at),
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

    /// Moves all partitions of a group to others, and removes it.
    pub async fn leave(&self, name: &str) -> Result<()> {
        loop {
            let known = self.configuration(None).await?;
            known.endpoints(name)?;
            if known.load(name) == 0 {
                let group = self.0.group(&known, name)?;
                let found = look(&group, &name_key()).await;
                self.order(|known| known.left(name)).await?;
                return match found {
                    Ok(Some(found)) => release(&group, found.mod_revision).await,
                    Ok(None) => Ok(()),
                    // It may be lost, and is no group any more.
                    Err(error) => {
                        tracing::debug!(%error, name, "a group has left that does not answer");
                        Ok(())
                    }
                };
            }
            let next = known.next_move(Some(name));
            let (id, to) =
                next.ok_or(Error::Refused("no other group could take its partitions"))?;
            self.relocate(id, &to).await?;
        }
    }
}

/// Takes the name of a group from its keyspace, unless it was given anew, and before that what a change that was given up
/// has left there. What is left of sessions ends by itself.
async fn release<K: Keyspace>(group: &Group<K>, named_at: i64) -> Result<()> {
    let delete = async |start: &Bytes, end: &Bytes| {
        let request = TxnRequest {
            compare: vec![is_of(&name_key(), named_at)],
            success: vec![delete(start, end)],
            failure: Vec::new(),
        };
        group.txn(request).await
    };
    let (start, end) = data_range(b"", None);
    loop {
        let page = read(group, names(&start, &end, PAGE_KEYS)).await?;
        let Some(last) = page.kvs.last() else {
            delete(&name_key(), &Bytes::new()).await?;
            return Ok(());
        };
        if !delete(&start, &behind(&last.key)).await?.succeeded {
            return Ok(());
        }
    }
}
