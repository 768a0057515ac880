//! What the tasks of one member share: its keyspace, and the way to the source.

use super::Options;
use super::link::{Command, Link};
use super::task::Task;
use crate::client::Client;
use crate::copy::upstream::continuity::Checkpoint;
use crate::copy::upstream::{Result, Upstream};
use crate::mvcc::Instance;
use crate::mvcc::keyspace::State;
use crate::mvcc::keyspace::standby::{Mismatch, Phase, StandbyRecord};
use bytes::Bytes;
use std::cell::{Cell, RefCell};
use std::sync::Arc;
use tokio::sync::{mpsc, watch};

pub(super) const NO_PASSWORD: &str = "clients need no password despite --follow-user, because a \
    standby has the users of its source, and authentication is disabled: add the user root and run \
    `kvtool auth enable --user root <connection flags>`, on the source or after the promotion";

/// One member of a standby.
pub(super) struct Standby<'a> {
    pub(super) options: &'a Options,
    pub(super) instance: Instance,
    pub(super) link: Arc<Link>,
    record: watch::Receiver<StandbyRecord>,
    /// The newest checkpoint of the source that this member has read.
    seen: Cell<Checkpoint>,
    /// The stored list of the source's members, as the dialer knows it.
    members: RefCell<Bytes>,
}

impl<'a> Standby<'a> {
    /// Connects `instance` to a new link, and returns the receiver of the operator's commands too.
    pub(super) fn new(
        options: &'a Options,
        instance: &Instance,
    ) -> (Self, mpsc::Receiver<Command>) {
        // A former source that was restarted with `--follow` has no record, because it has never
        // been a standby. It must copy nothing until `kvtool resync` replaces it, so it gets a
        // stand-in record that says that it has been promoted.
        let mut own_data = StandbyRecord::default();
        own_data.set_phase(Phase::Promoted);
        let record = instance.standby_record();

        let (link, commands) = Link::new(options.is_proxy);
        instance.follow(link.clone());
        options.dialer.discover(Vec::new());

        let standby = Self {
            options,
            instance: instance.clone(),
            link,
            record: record.unwrap_or_else(|| watch::channel(own_data).1),
            seen: Cell::default(),
            members: RefCell::default(),
        };
        (standby, commands)
    }

    pub(super) fn record(&self) -> StandbyRecord {
        *self.record.borrow()
    }

    pub(super) async fn wait_for(
        &self,
        condition: impl FnMut(&StandbyRecord) -> bool,
    ) -> StandbyRecord {
        // The sender of a record that can change lives as long as the instance.
        let _ = self.record.clone().wait_for(condition).await;
        self.record()
    }

    /// Returns whether the standby has been given a password, but asks its own clients for none.
    pub(super) fn lacks_password(&self, state: &State) -> bool {
        self.options.args.user.is_some() && !state.auth.enabled
    }

    /// Logs a warning each time that [`lacks_password`](Self::lacks_password) becomes true.
    pub(super) async fn warn_without_password(&self) {
        loop {
            self.instance
                .wait_for_state(|state| self.lacks_password(state))
                .await;
            tracing::warn!("{NO_PASSWORD}");
            self.instance
                .wait_for_state(|state| state.auth.enabled)
                .await;
        }
    }

    /// Returns how far the source is known to have come.
    pub(super) fn checkpoint(&self) -> Checkpoint {
        let record = self.record();
        self.seen.get().max(Checkpoint {
            raft_index: record.raft_index,
            revision: record.raft_revision,
        })
    }

    pub(super) fn advance_checkpoint(&self, seen: Checkpoint) {
        self.seen.set(self.seen.get().max(seen));
    }

    /// Connects to the first usable endpoint after that of `last`, and stores the new client in
    /// `last`. A caller that keeps `last` thus tries another member after each failure. With
    /// `&mut None`, any usable endpoint is taken.
    pub(super) async fn connect_after(&self, last: &mut Option<Client>) -> Result<Upstream<'a>> {
        self.load_members().await;
        let dialer = &self.options.dialer;
        let client = match last {
            Some(last) => dialer.connect_behind(last).await?,
            None => dialer.connect().await?,
        };

        let mut source = Upstream::over(dialer, last.insert(client).clone()).await?;
        self.check_identity(&source.client, source.cluster).await?;
        source.seen = self.checkpoint();
        source.revision_bytes_max = self.revision_bytes_max();
        Ok(source)
    }

    /// Returns the memory that one revision of the source may take.
    pub(super) fn revision_bytes_max(&self) -> usize {
        self.instance.resources().memory.pool_bytes() / 2
    }

    /// Passes the stored URLs to the dialer. It keeps the previous ones while the store is
    /// unavailable.
    pub(super) async fn load_members(&self) {
        if let Ok(urls) = self.instance.source_members().await
            && urls != *self.members.borrow()
        {
            let text = String::from_utf8_lossy(&urls);
            let stored = text.lines().map(str::to_owned);
            self.options.dialer.discover(stored.collect());
            self.members.replace(urls);
        }
    }

    /// Fails unless `client`, whose server reports `cluster`, is connected to the source.
    pub(super) async fn check_identity(&self, client: &Client, cluster: u64) -> Result<()> {
        let record = self.record();
        if cluster != record.source {
            return Err(Mismatch::Cluster.because(client.url()));
        }

        // The ID alone is no proof, because clusters with default settings share one. If the
        // source's address has been given to the standby, it would otherwise follow itself. It
        // recognizes itself by the fence in the server's record.
        let is_itself = |remote: StandbyRecord| record.owns(remote.fence);
        if cluster == self.instance.cluster_id()
            && client.standby_record().await?.is_some_and(is_itself)
        {
            return Err(Mismatch::Cluster.because(client.url()));
        }
        Ok(())
    }

    /// Waits until the copy's history has been compared with the source's, and makes sure that
    /// `source` has not been restored since then.
    ///
    /// The task that measures the lag makes that comparison before it connects the link, so a
    /// connected link is the sign of it. After a wait, `source` is replaced by a new connection.
    pub(super) async fn await_check(&self, task: Task, source: &mut Upstream<'a>) -> Result<()> {
        if self.link.client().is_none() {
            // The task that reconnects reports the error, so this task's own error is cleared.
            self.link.errors.lock().remove(&task);
            self.link.connected().await;
            *source = self.connect_after(&mut None).await?;
        }

        let state = self.instance.state();
        source.check_continues(state.revision, state.auth).await
    }
}
