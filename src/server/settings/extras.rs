//! The settings of a server that are not in [`Settings`]. Programs can build that
//! struct by a literal, so it cannot get further fields.

use super::disk_cache::disk_cache;
use super::membership::Membership;
use super::memory::MemoryPlan;
use super::standby::standby;
use super::{Backend, Layers, Settings, parse};
use crate::api::tenant::{Access, KAMAJI};
use crate::error::UsageError;
use crate::files::input::Input;
use crate::store::disk_cache;
use crate::units::duration;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The most that is read of a file with a password.
const PASSWORD_FILE_BYTES_MAX: u64 = 4096;

/// The validated further settings.
#[derive(Clone)]
pub(crate) struct Extras {
    /// The options of the disk cache, if the server has one.
    pub(crate) cache: Option<disk_cache::Options>,
    /// Whether a Raft member repairs its corrupt state.
    pub(crate) may_repair: bool,
    /// How much a Raft member is preferred as the leader.
    pub(crate) leader_priority: i64,
    /// Whether a Raft member acknowledges entries before they are durable.
    pub(crate) skips_syncs: bool,
    /// Whether the server compresses the values that it writes.
    pub(crate) compresses: bool,
    /// The least time between two extra progress notifications, or zero for none.
    pub(crate) extra_progress_interval: Duration,
    /// How the memory limit is divided, if the server has one.
    pub(crate) memory: Option<MemoryPlan>,
    /// The file of the audit log, if the server has one.
    pub(crate) audit_log: Option<PathBuf>,
    /// The source, if the server is a standby.
    pub(crate) standby: Option<Arc<crate::copy::standby::Options>>,
    pub(crate) access: Access,
    /// The number of the change of `--instance-from` that this server may make, or 0.
    pub(crate) tenancy_change: u64,
    /// Whether the server creates its own instance if the store lacks it.
    pub(crate) creates_instances: bool,
    /// Whether FoundationDB measures the load of the transaction tag.
    pub(crate) reports_load: bool,
    /// The ID of this server's datacenter in FoundationDB.
    pub(crate) datacenter: Option<String>,
    /// The password with which the server turns authentication on.
    pub(crate) root_password: Option<String>,
    /// The desired members, if the cluster manages them.
    pub(crate) membership: Option<Membership>,
    /// The data directory of a server that runs under the name `etcd`.
    pub(crate) etcd_dir: Option<PathBuf>,
    /// Whether the server runs under that name, with any backend.
    pub(crate) is_named_etcd: bool,
}

impl Extras {
    /// Fails if a value is invalid or does not apply to the selected backend.
    pub(crate) fn validate(layers: &Layers, settings: &Settings) -> Result<Self, UsageError> {
        let cache = disk_cache(layers)?;
        let audit_log = &layers.get("audit-log").text;
        Ok(Self {
            memory: MemoryPlan::of(layers, settings, cache.as_ref())?,
            audit_log: (!audit_log.is_empty()).then(|| audit_log.into()),
            cache,
            etcd_dir: None,
            is_named_etcd: false,
            standby: standby(layers, settings)?.map(Arc::new),
            access: access(layers, settings)?,
            tenancy_change: parse(layers.get("instance-from-change"), str::parse)?,
            creates_instances: creates_instances(layers, settings)?,
            reports_load: reports_load(layers)?,
            datacenter: Some(layers.get("fdb-datacenter-id").text.clone())
                .filter(|id| !id.is_empty()),
            root_password: root_password(layers, settings)?,
            membership: Membership::validate(layers, settings)?,
            compresses: parse(layers.get("compress-values"), str::parse)?,
            extra_progress_interval: extra_progress_interval(layers)?,
            may_repair: parse(layers.get("auto-repair"), str::parse)?,
            leader_priority: leader_priority(layers, settings)?,
            skips_syncs: parse(layers.get("unsafe-no-fsync"), str::parse)?,
        })
    }
}

fn extra_progress_interval(layers: &Layers) -> Result<Duration, UsageError> {
    let setting = layers.get("watch-extra-progress-interval");
    let interval = parse(setting, duration::parse)?;
    if !interval.is_zero() && !(1..=100).contains(&interval.as_millis()) {
        return Err(setting.refuse("must be from 1ms to 100ms, or 0 for no extra notifications"));
    }
    Ok(interval)
}

fn leader_priority(layers: &Layers, settings: &Settings) -> Result<i64, UsageError> {
    let setting = layers.get("leader-priority");
    match setting.text.parse() {
        Ok(priority) if priority == 0 || settings.group.is_some() => Ok(priority),
        Ok(_) => Err(setting.refuse("applies only to the members of a Raft cluster")),
        Err(_) => Err(setting.refuse("must be a whole number, such as 1 or -1")),
    }
}

fn root_password(layers: &Layers, settings: &Settings) -> Result<Option<String>, UsageError> {
    let setting = layers.get("root-password-file");
    if setting.text.is_empty() {
        return Ok(None);
    }
    if settings.tenants.is_some() || !layers.get("follow").text.is_empty() {
        return Err(setting.refuse("conflicts with --instance-from and --follow: each tenant has its own users, and a standby has those of its source"));
    }

    let input = Input::open(Path::new(&setting.text)).and_then(Input::into_text);
    let text = input.and_then(|input| io::read_to_string(input.take(PASSWORD_FILE_BYTES_MAX)));
    let text = text.map_err(|error| setting.refuse(format!("cannot read the file: {error}")))?;
    match text.lines().next().filter(|line| !line.is_empty()) {
        Some(password) => Ok(Some(password.to_owned())),
        None => Err(setting.refuse("the first line of the file must hold the password")),
    }
}

fn creates_instances(layers: &Layers, settings: &Settings) -> Result<bool, UsageError> {
    let creates = parse(layers.get("fdb-create-instances"), str::parse)?;
    Ok(creates || !matches!(settings.home, Backend::Fdb(_)))
}

fn reports_load(layers: &Layers) -> Result<bool, UsageError> {
    let setting = layers.get("fdb-auto-throttle");
    let reports_load: bool = parse(setting, str::parse)?;
    if reports_load && layers.get("fdb-transaction-tag").text.is_empty() {
        return Err(setting.refuse("requires --fdb-transaction-tag"));
    }
    Ok(reports_load)
}

fn access(layers: &Layers, settings: &Settings) -> Result<Access, UsageError> {
    let operators = layers.get("instances-operators");
    if settings.tenants.is_none() && !operators.text.is_empty() {
        return Err(operators.refuse("requires --instance-from"));
    }
    let names = operators.text.split(',').map(str::trim);
    let operators = Vec::from_iter(names.filter(|name| !name.is_empty()).map(str::to_owned));

    let rule = layers.get("instance-from");
    let is_kamaji = rule.text == KAMAJI;
    if is_kamaji && operators.is_empty() {
        return Err(rule.refuse("requires --instances-operators with the common name of the DataStore's client certificate"));
    }

    let creates: bool = parse(layers.get("instances-create"), str::parse)?;
    Ok(Access {
        operators,
        rotations: parse(layers.get("instances-ca-rotations"), str::parse)?,
        creates: creates && !is_kamaji && creates_instances(layers, settings)?,
        is_kamaji,
    })
}
