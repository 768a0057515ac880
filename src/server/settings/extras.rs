//! The settings of a server that are not in [`Settings`]. Programs can build that
//! struct by a literal, so it cannot get further fields.

use super::disk_cache::disk_cache;
use super::membership::Membership;
use super::memory::MemoryPlan;
use super::standby::standby;
use super::{Backend, Layers, Settings, parse};
use crate::api::tenant::{Access, KAMAJI};
use crate::error::UsageError;
use crate::store::disk_cache;
use std::path::PathBuf;
use std::sync::Arc;

/// The validated further settings.
#[derive(Clone)]
pub(crate) struct Extras {
    /// The options of the disk cache, if the server has one.
    pub(crate) cache: Option<disk_cache::Options>,
    /// Whether a Raft member repairs its corrupt state.
    pub(crate) may_repair: bool,
    /// How the memory limit is divided, if the server has one.
    pub(crate) memory: Option<MemoryPlan>,
    /// The file of the audit log, if the server has one.
    pub(crate) audit_log: Option<PathBuf>,
    /// The source, if the server is a standby.
    pub(crate) standby: Option<Arc<crate::standby::Options>>,
    pub(crate) access: Access,
    /// The number of the change of `--instance-from` that this server may make, or 0.
    pub(crate) tenancy_change: u64,
    /// Whether the server creates the instances that its store lacks.
    pub(crate) creates_instances: bool,
    /// Whether FoundationDB measures the load of the transaction tag.
    pub(crate) reports_load: bool,
    /// The desired members, if the cluster manages them.
    pub(crate) membership: Option<Membership>,
    /// The data directory of a server that runs under the name `etcd`.
    pub(crate) etcd_dir: Option<PathBuf>,
}

impl Extras {
    /// Fails if a value is invalid or does not apply to the selected backend.
    pub(crate) fn validate(layers: &Layers, settings: &Settings) -> Result<Self, UsageError> {
        let (cache, audit_log) = (disk_cache(layers)?, &layers.get("audit-log").text);
        Ok(Self {
            memory: MemoryPlan::of(layers, settings, cache.as_ref())?,
            audit_log: (!audit_log.is_empty()).then(|| audit_log.into()),
            cache,
            etcd_dir: None,
            standby: standby(layers, settings)?.map(Arc::new),
            access: access(layers, settings)?,
            tenancy_change: parse(layers.get("instance-from-change"), str::parse)?,
            creates_instances: !matches!(settings.home, Backend::Fdb(_))
                || parse(layers.get("fdb-create-instances"), str::parse)?,
            reports_load: reports_load(layers)?,
            membership: Membership::validate(layers, settings)?,
            may_repair: parse(layers.get("auto-repair"), str::parse)?,
        })
    }
}

fn reports_load(layers: &Layers) -> Result<bool, UsageError> {
    let setting = layers.get("fdb-auto-throttle");
    match parse(setting, str::parse)? {
        true if layers.get("fdb-transaction-tag").text.is_empty() => {
            Err(setting.refuse("requires --fdb-transaction-tag"))
        }
        reports_load => Ok(reports_load),
    }
}

fn access(layers: &Layers, settings: &Settings) -> Result<Access, UsageError> {
    let operators = layers.get("instances-operators");
    if settings.tenants.is_none() && !operators.text.is_empty() {
        return Err(operators.refuse("requires --instance-from"));
    }
    let names = operators.text.split(',').map(str::trim);
    let operators = Vec::from_iter(names.filter(|it| !it.is_empty()).map(str::to_owned));
    let rule = layers.get("instance-from");
    let is_kamaji = rule.text == KAMAJI;
    if is_kamaji && operators.is_empty() {
        return Err(rule.refuse("requires --instances-operators with the common name of the DataStore's client certificate"));
    }
    let creates: bool = parse(layers.get("instances-create"), str::parse)?;
    Ok(Access {
        operators,
        creates: creates && !is_kamaji,
        is_kamaji,
    })
}
