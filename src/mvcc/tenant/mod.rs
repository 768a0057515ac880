//! Per-tenant state: the catalog of instances, their policy, their limits and their usage.

pub mod catalog;
pub(crate) mod limits;
pub(crate) mod owner;
pub(crate) mod policy;
pub(crate) mod quota;
pub(crate) mod rate_limit;
pub(crate) mod replace;
pub(crate) mod suspension;
pub(crate) mod usage;
pub(crate) mod wanted;
