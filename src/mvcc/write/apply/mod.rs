//! Applies the requests that change no key or lease: alarms, auth changes, compactions and
//! downgrades. `standby` applies the changes that a standby copies from its source.

pub(crate) mod alarm;
pub(crate) mod auth_change;
pub(crate) mod compaction;
pub(crate) mod downgrade;
pub(crate) mod standby;
