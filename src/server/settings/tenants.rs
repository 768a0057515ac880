//! The settings of a server with tenants.

use super::{Layers, at_least_one, parse};
use crate::api::tenant::{Access, KAMAJI, Rule};
use crate::error::UsageError;
use crate::mvcc::TenantLimits;
use crate::net::tls::Options as TlsOptions;
use crate::units::limit;

/// Multi-tenancy settings, used when each connection selects its own instance.
#[derive(Debug, Clone, Copy)]
pub struct Tenants {
    /// How a client certificate maps to an instance.
    pub rule: Rule,
    /// The maximum number of open instances.
    pub open_max: usize,
    /// The limits of instances that have none of their own.
    pub allowance: TenantLimits,
}

/// Returns the multi-tenancy settings, or `None` if all connections use one instance.
pub(super) fn tenants(
    layers: &Layers,
    tls: Option<&TlsOptions>,
) -> Result<Option<Tenants>, UsageError> {
    let setting = layers.get("instance-from");
    if setting.text.is_empty() {
        return Ok(None);
    }
    if tls.is_none_or(|tls| tls.authorities.is_none()) {
        let problem = "requires client certificates: listen on https and add --trusted-ca-file";
        return Err(setting.refuse(problem));
    }

    let tenant_limit = |key, parser: fn(&str) -> Result<u64, String>| {
        let value = parse(layers.get(key), parser)?;
        Ok::<_, UsageError>(Some(value).filter(|value| *value > 0))
    };
    Ok(Some(Tenants {
        rule: parse(setting, str::parse)?,
        open_max: parse(layers.get("instances-max"), at_least_one)?,
        allowance: TenantLimits {
            size_bytes: tenant_limit("instances-size", limit::size)?,
            requests_per_second: tenant_limit("instances-requests", limit::count)?,
            write_bytes_per_second: tenant_limit("instances-write-bytes", limit::size)?,
        },
    }))
}

/// Returns who may use and create instances. `may_create` is false if the store allows no new ones.
pub(super) fn access(layers: &Layers, may_create: bool) -> Result<Access, UsageError> {
    let rule = layers.get("instance-from");
    let operators = layers.get("instances-operators");
    if rule.text.is_empty() && !operators.text.is_empty() {
        return Err(operators.refuse("requires --instance-from"));
    }
    let names = operators.text.split(',').map(str::trim);
    let operators = Vec::from_iter(names.filter(|name| !name.is_empty()).map(str::to_owned));

    let is_kamaji = rule.text == KAMAJI;
    if is_kamaji && operators.is_empty() {
        return Err(rule.refuse("requires --instances-operators with the common name of the DataStore's client certificate"));
    }

    let creates: bool = parse(layers.get("instances-create"), str::parse)?;
    Ok(Access {
        operators,
        rotations: parse(layers.get("instances-ca-rotations"), str::parse)?,
        creates: creates && !is_kamaji && may_create,
        is_kamaji,
    })
}
