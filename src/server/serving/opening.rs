//! Opens the keyspace, and makes the checks that must precede the first request.

use super::Serving;
use crate::api::probes::Starting;
use crate::copy::standby;
use crate::error::{Error, UsageError};
use crate::mvcc::Instance;
use crate::server::membership::member::check_not_alone;
use crate::server::phase::Phase;
use crate::server::takeover::{restore_id, set_refused, was_refused};
use crate::server::tenancy_record;
use crate::store::StoreError;
use anyhow::{Context, Result};
use std::time::Duration;

/// The delay between attempts to open the keyspace.
const OPEN_PAUSE: Duration = Duration::from_millis(500);
/// How often a server without peers tries again if its store is unavailable.
const OPEN_RETRIES: u32 = 3;

impl Serving<'_> {
    /// Returns the keyspace once it may be served, or `None` if the server is asked to stop first.
    pub(super) async fn start(&self) -> Result<Option<Instance>> {
        self.server.phases.enter(self.starting()).await;

        let mut instance = None;
        let started = tokio::select! {
            started = self.server.unless_stopped(self.take_steps(&mut instance)) => started,
            never = Box::pin(self.serve_copy_while_leaderless()) => never,
        };
        if !matches!(started, Ok(Some(()))) {
            self.abandon(instance.take()).await;
        }
        started.map(|_| instance)
    }

    /// The steps of a start. They leave the keyspace in `opened`, so that the caller can close it
    /// if it cancels them.
    async fn take_steps(&self, opened: &mut Option<Instance>) -> Result<()> {
        self.seed_standby().await?;
        let instance = &*opened.insert(self.open().await.context("cannot open the keyspace")?);
        self.wait_for_membership().await?;
        self.agree_on_tenants(instance).await?;
        self.require_root_password(instance).await?;
        self.compare_with_peers(instance).await?;
        self.check_stored_state(instance).await
    }

    pub(super) fn starting(&self) -> Phase {
        let manager = self.server.manager.as_ref();
        Phase::Starting {
            probes: Starting::of(self.store, &self.settings.instance),
            refusal: manager.map(|manager| manager.refusal()),
        }
    }

    /// Ends a start that has failed or was interrupted.
    pub(super) async fn abandon(&self, instance: Option<Instance>) {
        self.server.stop_serving().await;
        if let Some(instance) = instance {
            instance.close().await;
        }
    }

    /// Gives a new standby its first copy of the source.
    async fn seed_standby(&self) -> Result<()> {
        let Some(source) = &self.settings.standby else {
            return Ok(());
        };
        let name = &self.settings.instance;
        Box::pin(standby::seed(
            source,
            self.store,
            name,
            &self.options.scratch,
        ))
        .await
    }

    /// Opens the keyspace. A Raft member retries until the cluster has a quorum.
    async fn open(&self) -> Result<Instance, Error> {
        let mut has_warned = false;
        let mut retries = 0;
        loop {
            let store = self.store.clone();
            let corrupt_reads_before = self.store.member().map(|raft| raft.corrupt_reads());
            let name = &self.settings.instance;
            let resources = self.resources.clone();

            match Instance::open_in_server(
                store,
                name,
                self.options.clone(),
                resources,
                self.server.creates_instance,
            )
            .await
            {
                // FoundationDB ends all read versions when it recovers.
                Err(error @ Error::Store(StoreError::ViewExpired)) => {
                    tracing::warn!(%error, "opening the keyspace again");
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                Err(error) if self.peer_port.is_some() && error.is_transient() => {
                    if !has_warned {
                        tracing::warn!(%error, "waiting for a quorum of cluster members");
                    }
                    has_warned = true;
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                Err(error) if error.is_transient() && retries < OPEN_RETRIES => {
                    retries += 1;
                    tracing::warn!(%error, "opening the keyspace again");
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                // A Raft member that reads corrupt data starts to repair its state, so a later
                // attempt can succeed. The count shows whether this attempt made such a read. If it
                // did not, the error has another cause, and retrying would never end.
                Err(Error::Store(StoreError::Unreadable(_)))
                    if self.store.member().map(|raft| raft.corrupt_reads())
                        != corrupt_reads_before
                        && self.store.member().is_some_and(|raft| raft.can_repair()) =>
                {
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                opened => return opened,
            }
        }
    }

    /// Waits until the manager lets its member serve clients.
    async fn wait_for_membership(&self) -> Result<()> {
        let (Some(manager), Some(raft)) = (&self.server.manager, self.store.member()) else {
            return Ok(());
        };
        tokio::select! {
            biased;
            reason = raft.failed() => Err(reason.into()),
            () = manager.ready(raft) => Ok(()),
        }
    }

    /// Returns once this server's `--instance-from` is the cluster's. A member that has peers waits
    /// for that instead of failing, because they need its vote.
    async fn agree_on_tenants(&self, instance: &Instance) -> Result<()> {
        let wish = self.wish();
        let mut logged_reason = None;
        loop {
            let member = self.store.member();
            let has_peers = member.is_some_and(|raft| raft.members().borrow().members.len() > 1);
            match tenancy_record::check(instance, &wish).await {
                Ok(None) => return Ok(()),
                Ok(Some(reason)) if !has_peers => return Err(UsageError::new(reason).into()),
                Ok(Some(reason)) if logged_reason.as_ref() != Some(&reason) => {
                    tracing::error!("{reason}");
                    logged_reason = Some(reason);
                }
                Ok(Some(_)) => {}
                Err(error) if error.is_transient() => {}
                // A Raft member that reads corrupt data starts to repair its state, so a later
                // attempt can succeed.
                Err(Error::Store(StoreError::Unreadable(_)))
                    if member.is_some_and(|raft| raft.can_repair()) => {}
                Err(error) => {
                    return Err(error).context("cannot read whether the cluster has tenants");
                }
            }
            tokio::time::sleep(OPEN_PAUSE).await;
        }
    }

    async fn require_root_password(&self, instance: &Instance) -> Result<()> {
        while let Some(password) = &self.settings.root_password {
            match instance.require_root_password(password).await {
                Err(error) if error.is_transient() => {}
                done => return done.context("cannot apply --root-password-file"),
            }
            tokio::time::sleep(OPEN_PAUSE).await;
        }
        Ok(())
    }

    /// Runs the initial corruption check, which fails if the keyspace differs from that of another
    /// member. Unreachable members are skipped.
    async fn compare_with_peers(&self, instance: &Instance) -> Result<()> {
        let (Some(cluster), Some(others)) = (&self.settings.cluster, self.others) else {
            return Ok(());
        };
        if !cluster.corruption_check.at_start {
            return Ok(());
        }

        // Limit the wait, so that a peer with a slow disk cannot delay serving.
        let others = others.within(self.options.request_timeout);
        let compared = instance.compare(&others).await;
        let compared = compared.context("--initial-corrupt-check cannot compare the members")?;
        if compared.all_equal() {
            return Ok(());
        }

        let message = "found data inconsistency with peers: one member is corrupt, usually the one that \
                       no other agrees with; remove it, move its data directory aside and add it again";
        Err(Error::Store(StoreError::Unreadable(message.into())).into())
    }

    /// Fails if the stored members or users would defeat a setting.
    async fn check_stored_state(&self, instance: &Instance) -> Result<()> {
        // The list of a managed cluster has spare servers, which its manager adds.
        if let (Some(cluster), Some(raft)) = (&self.settings.cluster, self.store.member())
            && self.server.manager.is_none()
        {
            let is_restored = restore_id(raft.path())?.is_some();
            let checked =
                check_not_alone(cluster, raft, is_restored, was_refused(raft.path())).await;
            // The refusal must last, or this member would take over when the other one restarts.
            let is_refused = is_restored && checked.is_err() && !self.settings.is_named_etcd;
            set_refused(raft.path(), is_refused)?;
            match checked {
                Err(problem) if self.settings.is_named_etcd => {
                    tracing::warn!(%problem, "ignoring --initial-cluster, as etcd does");
                }
                checked => checked?,
            }
        }

        // A server with a root password has turned authentication on, but may not have applied that yet.
        if let Some(node) = &self.server.node
            && self.settings.root_password.is_none()
        {
            node.check_etcd_api(instance)?;
        }
        Ok(())
    }
}
