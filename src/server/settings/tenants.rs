//! The settings of a server with tenants.

use super::Layers;
use super::table::*;
use crate::api::tenant::{Access, KAMAJI, Rule};
use crate::error::UsageError;
use crate::mvcc::TenantLimits;
use crate::net::tls::Options as TlsOptions;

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
    let Some(rule) = layers.value(INSTANCE_FROM)? else {
        return Ok(None);
    };
    if tls.is_none_or(|tls| tls.authorities.is_none()) {
        let problem = "requires client certificates: listen on https and add --trusted-ca-file";
        return Err(layers.get(INSTANCE_FROM).refuse(problem));
    }

    let unless_zero = |limit: u64| (limit > 0).then_some(limit);
    Ok(Some(Tenants {
        rule,
        open_max: layers.value(INSTANCES_MAX)?,
        allowance: TenantLimits {
            size_bytes: unless_zero(layers.value(INSTANCES_SIZE)?),
            requests_per_second: unless_zero(layers.value(INSTANCES_REQUESTS)?),
            write_bytes_per_second: unless_zero(layers.value(INSTANCES_WRITE_BYTES)?),
        },
    }))
}

/// Returns who may use and create instances. `may_create` is false if the store allows no new ones.
pub(super) fn access(layers: &Layers, may_create: bool) -> Result<Access, UsageError> {
    let rule = layers.get(INSTANCE_FROM);
    let operators = layers.get(INSTANCES_OPERATORS);
    if rule.text.is_empty() && !operators.text.is_empty() {
        return Err(operators.refuse("requires --instance-from"));
    }
    let operators = layers.value(INSTANCES_OPERATORS)?;

    let is_kamaji = rule.text == KAMAJI;
    if is_kamaji && operators.is_empty() {
        return Err(rule.refuse("requires --instances-operators with the common name of the DataStore's client certificate"));
    }

    let creates = layers.value(INSTANCES_CREATE)?;
    Ok(Access {
        operators,
        rotations: layers.value(INSTANCES_CA_ROTATIONS)?,
        creates: creates && !is_kamaji && may_create,
        is_kamaji,
    })
}
