//! The record of whether a cluster has tenants, and of how they are selected.
//!
//! A server without `--instance-from` would give all tenants one keyspace, and a server with another
//! rule would give them each other's. So a server serves clients only while it agrees with the
//! record, which is in its own instance.
//!
//! The first server to start writes the record from its settings. To change the rule, an operator
//! gives the new one together with `--instance-from-change N`, where `N` is one more than the
//! number of changes so far. A plain switch could be left in the settings, and would then also
//! approve the next mistake. A number is valid only once.

use crate::api::tenant::{KAMAJI, Rule};
use crate::error::{Error, Result};
use crate::mvcc::Instance;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::background::follow_record;
use crate::mvcc::tenant::catalog::{self, META_TENANCY as META};
use crate::mvcc::tenant::replace;
use crate::store::{ApplyError, Batch, BatchId, Consistency, Guard, Op, Store};
use bytes::Bytes;
use futures_util::StreamExt;
use std::future::pending;
use std::pin::pin;

/// The rule of a cluster without tenants.
const NONE: &str = "none";
/// The rule of a cluster that has tenants, but no record of how they were selected.
const UNKNOWN: &str = "unknown";
/// Attempts to write the record while other servers do.
const ATTEMPTS_MAX: u32 = 10;

/// The stored record. As text it looks like `2 client-cert`.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Record {
    /// How often the rule has been changed with `--instance-from-change`.
    changes: u64,
    /// The value of `--instance-from`, or [`NONE`] or [`UNKNOWN`].
    rule: String,
}

impl Record {
    fn encode(&self) -> Bytes {
        format!("{} {}", self.changes, self.rule).into()
    }

    fn decode(record: &[u8]) -> Result<Self> {
        let parse = || {
            let (changes, rule) = str::from_utf8(record).ok()?.split_once(' ')?;
            Some(Self {
                changes: changes.parse().ok()?,
                rule: rule.to_owned(),
            })
        };
        parse().ok_or(Error::CorruptRecord {
            subspace: 'm',
            detail: "the tenancy record is malformed",
        })
    }
}

/// The tenancy that a server's settings ask for, which may differ from the [`Record`].
#[derive(Debug, Clone, Copy)]
pub(super) struct Wish {
    pub(super) rule: Option<Rule>,
    pub(super) is_kamaji: bool,
    /// The value of `--instance-from-change`, or 0.
    pub(super) change: u64,
    /// Whether a client can present a certificate.
    pub(super) has_tls: bool,
}

impl Wish {
    fn rule(&self) -> &'static str {
        match self.rule {
            None => NONE,
            _ if self.is_kamaji => KAMAJI,
            Some(Rule::CommonName) => "client-cert",
            Some(Rule::Dns) => "client-cert:san-dns",
            Some(Rule::Uri) => "client-cert:san-uri",
        }
    }
}

/// What a starting server does about the record.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Decision {
    /// The record agrees with the settings.
    Serve,
    /// The server stores this record, and then serves.
    Write(Record),
    /// The server disagrees with this record.
    Refuse(Record),
}

/// Decides what a starting server does.
///
/// Releases up to 0.3.0 wrote no record, and a snapshot does not contain it. So a cluster without a
/// record may still have tenants. `has_only_tenants` is the sign of that: clients have written to
/// other instances, but never to the server's own.
fn decide(stored: Option<Record>, wish: &Wish, has_only_tenants: bool) -> Decision {
    let from_settings = |changes| Record {
        changes,
        rule: wish.rule().to_owned(),
    };

    // A server whose clients can present certificates, on data that only tenants have written, has
    // probably lost its `--instance-from`. It must not record that there are no tenants.
    let may_have_lost_rule = wish.rule.is_none() && wish.has_tls && has_only_tenants;
    let record = match stored {
        Some(record) => record,
        None if may_have_lost_rule => Record {
            changes: 0,
            rule: UNKNOWN.to_owned(),
        },
        None => return Decision::Write(from_settings(0)),
    };

    // There is nothing to compare a rule with, so the first server that has one is trusted.
    if record.rule == UNKNOWN && wish.rule.is_some() {
        return Decision::Write(from_settings(record.changes));
    }
    if record.rule == wish.rule() {
        return Decision::Serve;
    }

    // `--instance-from-change` must give the number of the next change. It therefore allows no
    // further change if it stays in the settings.
    if record.changes.checked_add(1) == Some(wish.change) {
        Decision::Write(from_settings(wish.change))
    } else {
        Decision::Refuse(record)
    }
}

/// Says what a change from `record` to the wished rule does to the existing keys.
fn consequence(record: &Record, wish: &Wish, own_instance: &str) -> String {
    match (record.rule.as_str(), wish.rule) {
        _ if wish.is_kamaji => "each client gets the instance that its user's role names, or is refused, and no keys move".to_owned(),
        (NONE, _) => format!(
            "the existing keys stay in the instance {own_instance}, which only operators can use, and each \
             tenant starts empty"
        ),
        (_, None) => format!(
            "all clients share the instance {own_instance}, and the tenants' keys stay stored but are not \
             served"
        ),
        _ => "each client gets the instance that another field of its certificate names, and no \
              keys move"
            .to_owned(),
    }
}

fn refusal(record: &Record, wish: &Wish, own_instance: &str) -> String {
    let describe = |rule: &str| match rule {
        NONE => "no --instance-from".to_owned(),
        UNKNOWN => "tenants".to_owned(),
        rule => format!("--instance-from {rule}"),
    };
    format!(
        "the cluster runs with {}, but this server has {}, so it serves no client: correct the \
         setting, or add --instance-from-change {} to change it for the whole cluster, after which {}",
        describe(&record.rule),
        describe(wish.rule()),
        record.changes.saturating_add(1),
        consequence(record, wish, own_instance)
    )
}

/// Compares the settings with the record, and writes it if it is missing or is to be changed.
/// Returns the reason if the server must not serve.
pub(super) async fn check(own: &Instance, wish: &Wish) -> Result<Option<String>> {
    let store = own.store();
    let key = own.layout().meta(META);
    for _ in 0..ATTEMPTS_MAX {
        let (_, expected) = store.view_and_get(&key, Consistency::Linearizable).await?;
        let stored = expected.as_deref().map(Record::decode).transpose()?;
        let has_only_tenants = stored.is_none() && has_only_tenants(own).await?;
        let record = match decide(stored.clone(), wish, has_only_tenants) {
            Decision::Serve => return Ok(None),
            Decision::Refuse(record) => return Ok(Some(refusal(&record, wish, own.name()))),
            Decision::Write(record) => record,
        };

        let batch = Batch {
            id: BatchId::NOBODY,
            ops: vec![Op::Set(key.clone(), record.encode())],
            guard: Some(Guard {
                key: key.clone(),
                expected,
            }),
        };
        match (store.apply(batch).await, stored) {
            (Ok(()), Some(before)) if before.changes != record.changes => {
                let consequence = consequence(&before, wish, own.name());
                tracing::warn!(rule = record.rule, "changed --instance-from: {consequence}");
                return Ok(None);
            }
            (Ok(()), _) => return Ok(None),
            // Another server wrote first, or the outcome is unknown. The next read shows the
            // result.
            (Err(ApplyError::Conflict | ApplyError::Unknown), _) => {}
            (Err(error), _) => return Err(error.into()),
        }
    }
    Err(Error::Timeout)
}

/// Returns whether this member's copy has a record that agrees with the settings.
pub(super) async fn agrees_locally(own: &Instance, wish: &Wish) -> Result<bool> {
    let key = own.layout().meta(META);
    let (_, record) = own
        .store()
        .view_and_get(&key, Consistency::Serializable)
        .await?;
    let stored = record.as_deref().map(Record::decode).transpose()?;
    Ok(decide(stored, wish, false) == Decision::Serve)
}

/// Returns whether the instance with this layout is the own instance of a cluster with tenants.
pub(crate) async fn has_tenants(store: &Store, layout: &Layout) -> Result<bool> {
    let key = layout.meta(META);
    let (_, record) = store.view_and_get(&key, Consistency::Linearizable).await?;
    let stored = record.as_deref().map(Record::decode).transpose()?;
    Ok(stored.is_some_and(|record| record.rule != NONE))
}

/// Gives the restored instance `own` the record that the archive of its tenants has. If the archive
/// has none, the record says that there are tenants, with an unknown rule.
#[cfg(feature = "backup")]
pub(super) async fn restore(store: &Store, own: &str, archived: Option<&str>) -> Result<()> {
    let record = match archived {
        Some(text) => Record::decode(text.as_bytes())?,
        None => Record {
            changes: 0,
            rule: UNKNOWN.to_owned(),
        },
    };
    let key = catalog::layout(store, own).await?.meta(META);
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![Op::Set(key, record.encode())],
    };
    Ok(store.apply(batch).await?)
}

/// Returns whether clients have written to other instances, but never to `own`.
async fn has_only_tenants(own: &Instance) -> Result<bool> {
    // A new instance starts at revision 1.
    if own.state().revision > 1 {
        return Ok(false);
    }

    // A store on this server's disk belongs to one cluster. On FoundationDB, the other instances
    // may be unrelated clusters, and are no sign of tenants.
    if !own.store().is_on_disk() {
        return Ok(false);
    }

    let instances = catalog::list_details(own.store()).await?;
    let mut written_names = instances
        .iter()
        .filter(|instance| instance.is_written)
        .map(|instance| &instance.entry.name);
    Ok(written_names.any(|name| name != own.name() && replace::original_of(name).is_none()))
}

/// Completes with the reason to stop serving once another server has changed the rule. Never
/// completes if no other server shares the store.
pub(super) async fn changed(own: &Instance, wish: &Wish) -> String {
    if own.store().is_shared() {
        let mut records = pin!(follow_record(own.store().clone(), own.layout().meta(META)));
        while let Some(record) = records.next().await {
            let record = record.and_then(|bytes| Record::decode(&bytes).ok());
            if let Some(record) = record.filter(|record| record.rule != wish.rule()) {
                return refusal(&record, wish, own.name());
            }
        }
    }
    pending().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rule_changes_only_with_the_number_of_the_next_change() {
        let record = |text: &str| Record::decode(text.as_bytes()).expect("a record");
        let write = |text| Decision::Write(record(text));
        let refuse = |text| Decision::Refuse(record(text));
        let (off, on, uri) = (None, Some(Rule::CommonName), Some(Rule::Uri));
        for (stored, rule, change, has_only_tenants, expected) in [
            (None, off, 0, false, write("0 none")),
            (None, on, 0, true, write("0 client-cert")),
            (None, off, 0, true, refuse("0 unknown")),
            (
                Some("0 unknown"),
                uri,
                0,
                false,
                write("0 client-cert:san-uri"),
            ),
            (None, off, 1, true, write("1 none")),
            (Some("0 client-cert"), on, 1, false, Decision::Serve),
            (
                Some("0 client-cert"),
                off,
                0,
                false,
                refuse("0 client-cert"),
            ),
            (
                Some("0 client-cert"),
                uri,
                0,
                false,
                refuse("0 client-cert"),
            ),
            (Some("0 none"), on, 0, false, refuse("0 none")),
            (Some("0 none"), on, 1, false, write("1 client-cert")),
            // A server still has the settings of an earlier change.
            (Some("2 none"), on, 1, false, refuse("2 none")),
            (Some("2 none"), on, 2, false, refuse("2 none")),
            (Some("2 none"), on, 9, false, refuse("2 none")),
        ] {
            let wish = Wish {
                rule,
                change,
                is_kamaji: false,
                has_tls: true,
            };
            let decision = decide(stored.map(record), &wish, has_only_tenants);
            assert_eq!(decision, expected, "{stored:?} {wish:?}");
        }
    }
}
