//! The built-in stages, apart from `sanitize`.

use super::{Rejection, Stage, json, lenient};
use crate::mvcc::TenantLimits;
use crate::mvcc::tenant::rate_limit::Rates;
use crate::shard::request::{Batch, Operation, Stamp};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::to_raw_value;
use std::collections::{BTreeMap, HashMap};
use std::num::NonZeroU64;
use std::time::Duration;
use tokio::time::Instant;

type Processed<'a> = BoxFuture<'a, Result<(), Rejection>>;

/// Gives each write a timestamp that is greater than all earlier ones of its partition. The number
/// is chosen at commit, because only the transaction can prove that it is the greatest.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Timestamp {
    /// The field of JSON objects that receives the timestamp.
    field: Option<String>,
}

impl Stage for Timestamp {
    fn process<'a>(&'a self, _: u64, batch: &'a mut Batch) -> Processed<'a> {
        let field = self.field.clone();
        batch.stamp = Some(Stamp { field });
        ready(Ok(())).boxed()
    }
}

/// Drops or rejects puts and appends that match a key prefix and JSON fields.
#[derive(Deserialize)]
#[serde(try_from = "FilterSettings")]
pub(super) struct Filter(FilterSettings);

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
struct FilterSettings {
    key_prefix: String,
    /// The values that top-level fields must have.
    fields: BTreeMap<String, Value>,
    action: Action,
}

#[derive(Default, Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Action {
    /// Drops the keys that match.
    #[default]
    Drop,
    /// Drops the keys that do not match.
    Keep,
    /// Rejects the whole write if a key matches.
    Reject,
}

impl TryFrom<FilterSettings> for Filter {
    type Error = &'static str;

    fn try_from(settings: FilterSettings) -> Result<Self, Self::Error> {
        if settings.key_prefix.is_empty() && settings.fields.is_empty() {
            return Err("the filter would match every write: set key-prefix or fields");
        }
        Ok(Self(settings))
    }
}

impl Filter {
    fn matches(&self, key: &[u8], value: &[u8]) -> bool {
        let fields = &self.0.fields;
        if !key.starts_with(self.0.key_prefix.as_bytes()) {
            return false;
        }
        if fields.is_empty() {
            return true;
        }

        let Ok(document) = serde_json::from_slice::<Value>(&lenient::normalize(value)) else {
            return false;
        };
        fields
            .iter()
            .all(|(name, wanted)| document.get(name) == Some(wanted))
    }
}

impl Stage for Filter {
    fn process<'a>(&'a self, _: u64, batch: &'a mut Batch) -> Processed<'a> {
        if batch.operation == Operation::Remove {
            return ready(Ok(())).boxed();
        }

        let mut result = Ok(());
        let pairs = &mut batch.pairs;
        match self.0.action {
            Action::Drop => pairs.retain(|key, value| !self.matches(key, value)),
            Action::Keep => pairs.retain(|key, value| self.matches(key, value)),
            Action::Reject if pairs.iter().any(|(key, value)| self.matches(key, value)) => {
                result = Err(Rejection::Invalid(
                    "the write matches the filter".to_owned(),
                ));
            }
            Action::Reject => {}
        }
        ready(result).boxed()
    }
}

/// Sets top-level fields in values that are JSON objects.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Enrich {
    fields: BTreeMap<String, Value>,
}

impl Stage for Enrich {
    fn process<'a>(&'a self, _: u64, batch: &'a mut Batch) -> Processed<'a> {
        let fields = self.fields.iter();
        let fields =
            fields.filter_map(|(name, value)| Some((name.clone(), to_raw_value(value).ok()?)));
        let fields = fields.collect();
        for value in batch.pairs.values_mut() {
            *value = json::with_fields(value, &fields);
        }
        ready(Ok(())).boxed()
    }
}

/// Limits the writes to each partition that pass through this server.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct RateLimit {
    writes_per_second: NonZeroU64,
    bytes_per_second: Option<NonZeroU64>,
    #[serde(skip)]
    partitions: Mutex<HashMap<u64, PartitionRate>>,
}

struct PartitionRate {
    rates: Rates,
    /// When its buckets are full again, so that forgetting them changes nothing.
    refilled_at: Instant,
}

impl Stage for RateLimit {
    fn process<'a>(&'a self, partition: u64, batch: &'a mut Batch) -> Processed<'a> {
        let limits = TenantLimits {
            requests_per_second: Some(self.writes_per_second.get()),
            write_bytes_per_second: self.bytes_per_second.map(NonZeroU64::get),
            ..TenantLimits::default()
        };

        let mut partitions = self.partitions.lock();
        let now = Instant::now();
        // Splits and merges keep creating partition IDs, so unused entries must go.
        if !partitions.contains_key(&partition) {
            partitions.retain(|_, rate| rate.refilled_at > now);
        }
        let rate = partitions
            .entry(partition)
            .or_insert_with(|| PartitionRate {
                rates: Rates::default(),
                refilled_at: now,
            });

        let bytes = batch.bytes() as u64;
        let result = if rate.rates.admit(&limits, bytes) {
            // A bucket fills in a second, once it has made up for this write.
            let debt_seconds = self.bytes_per_second.map_or(0, |limit| bytes / limit);
            let refilled_at = now + Duration::from_secs(debt_seconds + 2);
            rate.refilled_at = rate.refilled_at.max(refilled_at);
            Ok(())
        } else {
            Err(Rejection::Overloaded(format!(
                "partition {partition} has reached its rate limit: retry later"
            )))
        };
        ready(result).boxed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shard::request::Write;

    #[tokio::test(start_paused = true)]
    async fn rate_limit_forgets_only_idle_partitions() {
        let settings = "{writes-per-second: 10, bytes-per-second: 10}";
        let stage: RateLimit = serde_yaml::from_str(settings).unwrap();
        let mut small = Batch::from(Write::Remove("k".into()));
        let mut large = Batch::from(Write::Remove("k".repeat(1000).into()));
        stage.process(0, &mut large).await.unwrap();
        for partition in 1..50 {
            stage.process(partition, &mut small).await.unwrap();
            tokio::time::advance(Duration::from_secs(1)).await;
        }

        assert!(stage.partitions.lock().len() < 5);
        assert!(stage.process(0, &mut small).await.is_err());
    }
}
