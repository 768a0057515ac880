//! The demo's data, its writers, and the check of what they wrote.

use crate::pb::kvtool::data::v1::{Pair, ScanRequest};
use crate::shard::client::ShardClient;
use anyhow::Result;
use bytes::Bytes;
use parking_lot::Mutex;
use serde::Serialize;
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::sleep;

/// The key prefixes.
const PREFIXES: [&str; 6] = ["ant/", "bee/", "cat/", "dog/", "eel/", "fox/"];
/// The number of keys in each batch of the initial data.
const BATCH_KEYS: usize = 500;
/// The pause between the appends of one writer.
const APPEND_PAUSE: Duration = Duration::from_millis(25);

/// Returns one pair of the initial data.
fn pair(number: usize) -> Pair {
    let prefix = PREFIXES[number % PREFIXES.len()];
    Pair {
        key: format!("{prefix}data/{number:08}").into(),
        value: format!("{number:0100}").into(),
    }
}

fn log_key(index: usize) -> String {
    format!("{}log", PREFIXES[index])
}

/// Writes the initial data, while all keys are still in one partition.
pub(super) async fn fill(client: &ShardClient, keys: usize) -> Result<()> {
    for first in (0..keys).step_by(BATCH_KEYS) {
        let numbers = first..keys.min(first + BATCH_KEYS);
        client.upsert(numbers.map(pair).collect()).await?;
    }
    Ok(())
}

/// The result of comparing the stored data with the writes.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Verdict {
    /// Keys of the initial data that have their value.
    pub(super) keys_intact: usize,
    pub(super) appends_acknowledged: usize,
    pub(super) appends_lost: usize,
    pub(super) appends_duplicated: usize,
}

/// Writers that append unique words to one key under each prefix, which is called its log.
///
/// An acknowledged word must end up in its log exactly once. A word whose append has failed may be
/// there or not, but never twice.
#[derive(Default)]
pub(super) struct Load {
    /// The acknowledged words, each with the index of its prefix.
    acknowledged: Mutex<Vec<(usize, String)>>,
    is_over: AtomicBool,
}

impl Load {
    pub(super) fn acknowledged(&self) -> usize {
        self.acknowledged.lock().len()
    }

    pub(super) fn stop(&self) {
        self.is_over.store(true, Ordering::Relaxed);
    }

    /// Appends until the load is stopped. The client retries each append under one request ID.
    pub(super) async fn write(&self, client: &ShardClient, writer: usize) {
        let mut number = 0;
        while !self.is_over.load(Ordering::Relaxed) {
            let index = (writer + number) % PREFIXES.len();
            let word = format!("{writer}.{number}");
            let appended = client.append(log_key(index), format!("{word} ")).await;
            if appended.is_ok() {
                self.acknowledged.lock().push((index, word));
            }
            number += 1;
            sleep(APPEND_PAUSE).await;
        }
    }

    /// Reads all keys, and compares them with the initial data and the acknowledged appends.
    pub(super) async fn verify(&self, client: &ShardClient, keys: usize) -> Result<Verdict> {
        let mut scan = client.scan(ScanRequest::default());
        let mut stored: HashMap<Bytes, Bytes> = HashMap::new();
        while let Some(page) = scan.page().await? {
            stored.extend(page.into_iter().map(|pair| (pair.key, pair.value)));
        }

        let log = |index: usize| {
            let value = stored.get(log_key(index).as_bytes()).cloned();
            String::from_utf8_lossy(&value.unwrap_or_default()).into_owned()
        };
        let logs: Vec<String> = (0..PREFIXES.len()).map(log).collect();
        let is_intact = |pair: &Pair| stored.get(&pair.key) == Some(&pair.value);
        Ok(Verdict {
            keys_intact: (0..keys).map(pair).filter(is_intact).count(),
            ..compare(&self.acknowledged.lock(), &logs)
        })
    }
}

fn compare(acknowledged: &[(usize, String)], logs: &[String]) -> Verdict {
    let mut counts: HashMap<(usize, &str), usize> = HashMap::new();
    for (index, log) in logs.iter().enumerate() {
        for word in log.split_whitespace() {
            *counts.entry((index, word)).or_default() += 1;
        }
    }

    let is_lost = |(index, word): &&(usize, String)| !counts.contains_key(&(*index, word.as_str()));
    let lost = acknowledged.iter().filter(is_lost);
    Verdict {
        keys_intact: 0,
        appends_acknowledged: acknowledged.len(),
        appends_lost: lost.count(),
        appends_duplicated: counts.values().filter(|count| **count > 1).count(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_and_duplicated_appends_are_counted() {
        let acknowledged = ["once", "twice", "lost", "misplaced"].map(|it| (0, it.to_owned()));
        let logs = ["twice once unacknowledged twice ", "misplaced "].map(str::to_owned);
        let verdict = compare(&acknowledged, &logs);
        assert_eq!((verdict.appends_lost, verdict.appends_duplicated), (2, 1));
    }
}
