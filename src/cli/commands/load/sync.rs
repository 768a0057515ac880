//! Decides which keys `--sync` and `--move` delete, before the load writes anything.
//!
//! Both read the server's keys at one revision, and look each of them up in the input. `--sync`
//! deletes those that the input lacks, and `--move` those of which it has a copy under a new name.

use super::cluster::Cluster;
use super::input::{Entry, Rules};
use super::leases::may_have_holder;
use super::removal::{self, Doomed};
use super::rewrite::Rewrite;
use super::writer::{Compared, Writer};
use crate::cli::commands::confirm::confirm;
use crate::cli::commands::diff::details;
use crate::cli::commands::refusal;
use crate::client::scan::KeyRange;
use crate::client::{ServerKind, kine};
use crate::error::UsageError;
use crate::kubernetes;
use crate::mvcc::check::quoted;
use crate::output::objects::ObjectArgs;
use crate::output::{Format, progress};
use crate::pb::mvccpb::KeyValue;
use crate::shard::Version;
use crate::source::dump::{DumpFile, Spool, invalid};
use crate::source::{Query, Records, Source, Values};
use anyhow::{Result, bail};
use clap::Args;
use std::collections::{HashMap, HashSet};
use std::io::{self, Write};

/// The highest value of `--max-deletes`. Each key takes about 100 bytes of memory besides its name.
pub(super) const DELETES_MAX: i64 = 10_000_000;
const REDACTED: ObjectArgs = ObjectArgs {
    show_secrets: false,
    show_managed_fields: false,
};

/// The flags with which a load also deletes.
#[derive(Debug, Clone, Args)]
pub(super) struct SyncArgs {
    /// Make this prefix equal to the input: overwrite, and delete the keys that it lacks
    ///
    /// All keys of the input must begin with PREFIX, after --rewrite-prefix. The command first shows
    /// the differences, and asks for a confirmation. A key that another client changes after that
    /// comparison is neither overwritten nor deleted, and the exit code is 4.
    #[arg(long = "sync", value_name = "PREFIX", value_parser = whole_prefix, conflicts_with_all = ["skip_existing", "is_move"])]
    pub(super) sync_prefix: Option<String>,
    /// Confirm --sync, and do not show the differences
    #[arg(long, requires = "sync_prefix")]
    yes: bool,
    /// Most keys that --sync may delete [default: as many as the input has]
    #[arg(long, value_name = "KEYS", requires = "sync_prefix", value_parser = clap::value_parser!(u32).range(..=DELETES_MAX))]
    max_deletes: Option<u32>,
    /// Afterwards, delete the old keys of --rewrite-prefix from this server
    ///
    /// Both prefixes must end in a separator. An old key is deleted only if it still has the value
    /// that was copied.
    #[arg(
        long = "move",
        requires = "rewrite_prefix",
        conflicts_with = "skip_existing"
    )]
    is_move: bool,
}

fn whole_prefix(text: &str) -> Result<String, String> {
    match text.chars().last() {
        None => Err("the prefix is empty, so it would cover all keys".to_owned()),
        Some(last) if last.is_alphanumeric() => Err(format!(
            "it would also cover a key such as {:?}: end it with a separator such as /",
            format!("{text}2")
        )),
        Some(_) => Ok(text.to_owned()),
    }
}

/// The records of the input, by the keys under which they are looked up on the server. The note of
/// each says whether the server has that key.
pub(super) type Index = Spool<bool>;

impl SyncArgs {
    pub(super) fn deletes(&self) -> bool {
        self.sync_prefix.is_some() || self.is_move
    }

    /// Fails if `--move` would take a neighbor's keys for old ones or, when it is repeated, the new.
    pub(super) fn check(&self, rewrites: &[Rewrite]) -> Result<(), UsageError> {
        if !self.is_move {
            return Ok(());
        }

        for Rewrite { old, new } in rewrites {
            for prefix in [old, new] {
                whole_prefix(prefix).map_err(|problem| {
                    UsageError::new(format!("--move cannot use {prefix:?}: {problem}"))
                })?;
            }

            let mut targets = rewrites.iter().map(|rewrite| rewrite.new.as_str());
            if let Some(new) = targets.find(|new| new.starts_with(old) || old.starts_with(new)) {
                return Err(UsageError::new(format!(
                    "the prefixes {old:?} and {new:?} overlap: move the keys to a third prefix first"
                )));
            }
        }
        Ok(())
    }

    /// Reads the input, and fails if it does not fit the flags. This blocks.
    pub(super) fn index(&self, file: &DumpFile, rules: &Rules) -> Result<Index> {
        let mut index = Index::new(&file.path);
        if !self.deletes() {
            return Ok(index);
        }
        if self.sync_prefix.is_some() && file.is_partial {
            bail!(UsageError::new(
                "it has only some keys of its range, and --sync would delete the others: dump them \
                 without --limit"
            ));
        }

        let mut keys = HashSet::new();
        file.read(|mut record| {
            let old_key = rules.apply(&mut record);
            let old_key = old_key.filter(|key| *key != record.kv.key);
            if !keys.insert(record.kv.key.clone()) {
                let key = quoted(&record.kv.key);
                let problem = format!("an earlier record also goes to {key}: remove one of them");
                return Err(invalid(record.line, problem));
            }

            match (&self.sync_prefix, old_key) {
                (Some(prefix), old_key) => check_place(&record.kv.key, old_key.as_deref(), prefix)
                    .map_err(|problem| invalid(record.line, problem))?,
                (None, Some(old_key)) => record.kv.key = old_key,
                (None, None) => return Ok(()),
            }
            // A key whose lease had expired is not loaded.
            if record.lease_ttl == Some(0) {
                return Ok(());
            }
            index.insert(record, false)
        })?;
        Ok(index)
    }
}

/// Fails unless a key is written below the prefix of `--sync`, and comes from elsewhere if it is
/// renamed.
fn check_place(key: &[u8], old_key: Option<&[u8]>, prefix: &str) -> Result<(), String> {
    if !key.starts_with(prefix.as_bytes()) {
        return Err(format!(
            "{} is outside the prefix of --sync: dump only that prefix, or add --rewrite-prefix",
            quoted(key)
        ));
    }
    match old_key.filter(|old_key| old_key.starts_with(prefix.as_bytes())) {
        Some(old_key) => Err(format!(
            "--sync would delete or replace {}, which is the original of a renamed key: choose \
             prefixes that do not overlap",
            quoted(old_key)
        )),
        None => Ok(()),
    }
}

/// The keys that a load deletes after its writes.
#[derive(Default)]
pub(super) struct Plan {
    doomed: Vec<Doomed>,
    pub(super) compared: Option<Compared>,
    /// The first key that the load would take from a client's lease, by a delete or a write.
    leased: Option<String>,
    /// The first of the doomed keys that kube-apiserver reads.
    object: Option<String>,
}

impl Plan {
    async fn add(&mut self, kv: &KeyValue, cluster: &mut Cluster<'_>) -> Result<()> {
        self.doomed.push(kv.into());
        self.note_loss_of_lease(kv);

        let may_be_object = self.object.is_none() && !cluster.writer.is_service();
        if may_be_object
            && kubernetes::decode(&kv.value).is_some()
            && cluster.prefix_of(&kv.key).await?.is_some()
        {
            self.object = Some(quoted(&kv.key));
        }
        Ok(())
    }

    fn note_loss_of_lease(&mut self, kv: &KeyValue) {
        if may_have_holder(kv.lease) {
            self.leased.get_or_insert_with(|| quoted(&kv.key));
        }
    }

    /// Fails if a key belongs to a program that would not expect its loss.
    fn refuse_keys_in_use(&self) -> Result<()> {
        let problem = match (&self.object, &self.leased) {
            (Some(key), _) => format!(
                "{key} is a Kubernetes object, whose finalizers would not run: delete it with kubectl"
            ),
            (None, Some(key)) => format!(
                "{key} has a lease, so a running client may rely on it: stop that client, and let \
                 the lease expire"
            ),
            (None, None) => return Ok(()),
        };
        bail!(refusal(&format!(
            "{problem}, or add --force to go on anyway"
        )))
    }

    pub(super) async fn delete(&self, writer: &Writer, batch_keys: usize) -> Result<()> {
        // As with writes, each Kubernetes object gets a revision of its own.
        let batch_keys = if self.object.is_some() { 1 } else { batch_keys };
        removal::delete_all(writer, &self.doomed, batch_keys).await
    }
}

/// Compares the server with the input.
pub(super) struct Planner<'a> {
    pub(super) args: &'a SyncArgs,
    pub(super) server: Source,
    pub(super) index: Index,
    pub(super) cluster: Cluster<'a>,
    pub(super) format: Format,
    pub(super) is_forced: bool,
}

impl Planner<'_> {
    /// Returns the keys to delete, or fails if the load must not begin.
    pub(super) async fn plan(mut self, rewrites: &[Rewrite]) -> Result<Plan> {
        let args = self.args;
        match &args.sync_prefix {
            Some(prefix) => self.plan_sync(prefix).await,
            None => self.plan_move(rewrites).await,
        }
    }

    async fn scan(&self, prefix: &str) -> Result<Records> {
        let range = KeyRange::prefix(prefix.as_bytes());
        self.server
            .keys(Query::new(range, None, Values::Whole))
            .await
    }

    /// Returns the input's record for a key of the server, and notes that the server has it.
    fn look_up(&mut self, key: &[u8]) -> Result<Option<Entry>> {
        let Some(kept) = self.index.index.get_mut(key) else {
            return Ok(None);
        };
        kept.note = true;
        Ok(Some(self.index.record(&self.index.index[key])?.into()))
    }

    async fn plan_sync(&mut self, prefix: &str) -> Result<Plan> {
        let writer = self.cluster.writer;
        let input_keys = self.index.index.len();
        let deletes_max = self.args.max_deletes.map_or(input_keys, |max| max as usize);
        let mut records = self.scan(prefix).await?;
        let mut plan = Plan::default();
        let mut compared = if writer.is_service() {
            Compared::Values(HashMap::new())
        } else {
            Compared::At(records.head.revision)
        };

        let bar = progress::counted("comparing", "keys");
        let mut overwritten = 0;
        let mut deleted = 0;
        while let Some(batch) = records.next().await? {
            bar.inc(batch.len() as u64);
            for stored in batch {
                match self.look_up(&stored.key)? {
                    Some(entry) if writer.has_same(&stored, &entry) => {}
                    Some(entry) => {
                        overwritten += 1;
                        // Another lease is normal in a repeated copy, and the key still expires.
                        if entry.lease == 0 {
                            plan.note_loss_of_lease(&stored);
                        }
                        if let Compared::Values(versions) = &mut compared {
                            versions.insert(entry.key.clone(), Version::of(&stored.value));
                        }
                        bar.suspend(|| self.show(Some(stored), Some(entry)));
                    }
                    None if writer.known_kind == Some(ServerKind::Kine)
                        && kine::is_internal(&stored.key) => {}
                    None => {
                        deleted += 1;
                        if deleted <= deletes_max {
                            plan.add(&stored, &mut self.cluster).await?;
                        }
                        bar.suspend(|| self.show(Some(stored), None));
                    }
                }
            }
        }
        bar.finish_and_clear();
        plan.compared = Some(compared);

        let mut created = 0;
        for kept in self.index.index.values().filter(|kept| !kept.note) {
            created += 1;
            self.show(None, Some(self.index.record(kept)?.into()));
        }

        if deleted > deletes_max {
            bail!(refusal(&format!(
                "--sync would delete {deleted} keys and keep {input_keys}, so the input may be \
                 incomplete: if it is not, add --max-deletes {deleted}"
            )));
        }
        if !self.is_forced {
            plan.refuse_keys_in_use()?;
        }
        if !self.args.yes && !writer.is_dry_run && created + overwritten + deleted > 0 {
            let action = format!(
                "create {created}, overwrite {overwritten} and delete {deleted} keys below {prefix:?}"
            );
            confirm(&action, "the prefix", prefix)?;
        }
        Ok(plan)
    }

    /// Prints a difference as `kvtool diff` does, unless the user has confirmed it already.
    fn show(&self, stored: Option<KeyValue>, entry: Option<Entry>) {
        if self.args.yes && !self.cluster.writer.is_dry_run {
            return;
        }

        let loaded = entry.map(|entry| KeyValue {
            key: entry.key,
            value: entry.value,
            lease: entry.lease,
            ..KeyValue::default()
        });
        let [old, new] = [stored, loaded].map(|kv| Some(self.cluster.decryption.decrypted(&kv?)));
        let text = details::draw(old.as_ref(), new.as_ref(), Some(REDACTED));
        // A reader that has closed the pipe, as `head` does, must not change the exit code.
        let _ = match self.format {
            Format::Table => io::stdout().write_all(text.as_bytes()),
            Format::Json | Format::Yaml => io::stderr().write_all(text.as_bytes()),
        };
    }

    async fn plan_move(&mut self, rewrites: &[Rewrite]) -> Result<Plan> {
        let mut plan = Plan::default();
        let mut left_behind = None;
        let bar = progress::counted("comparing", "keys");
        for (position, rewrite) in rewrites.iter().enumerate() {
            let mut records = self.scan(&rewrite.old).await?;
            while let Some(batch) = records.next().await? {
                bar.inc(batch.len() as u64);
                for stored in batch {
                    let mut earlier = rewrites[..position].iter();
                    if earlier.any(|rewrite| stored.key.starts_with(rewrite.old.as_bytes())) {
                        continue;
                    }
                    match self.look_up(&stored.key)? {
                        Some(entry) => {
                            require_copy(&stored, &entry)?;
                            plan.add(&stored, &mut self.cluster).await?;
                        }
                        None => left_behind = left_behind.or_else(|| Some(quoted(&stored.key))),
                    }
                }
            }
        }
        bar.finish_and_clear();

        if plan.doomed.is_empty() {
            bail!(refusal(
                "this server has none of the old keys: omit --move if they are moved already, or \
                 are on another cluster"
            ));
        }
        if !self.is_forced {
            plan.refuse_keys_in_use()?;
        }
        if let Some(key) = left_behind {
            progress::warn(format_args!(
                "old keys that the input lacks are not moved, such as {key}"
            ));
        }
        Ok(plan)
    }
}

/// Fails unless an entry preserves the old key. With `--no-leases`, it need not have its lease.
fn require_copy(stored: &KeyValue, entry: &Entry) -> Result<()> {
    let has_other_lease = entry.lease != 0 && entry.lease != stored.lease;
    if entry.value != stored.value || has_other_lease {
        bail!(refusal(&format!(
            "{} has changed since it was dumped: stop the clients that write it, and dump it again",
            quoted(&stored.key)
        )));
    }
    Ok(())
}
