//! Applies the requests that change no key or lease: alarms, auth changes, compactions and
//! downgrades.

pub(crate) mod alarm;
pub(crate) mod auth_change;
pub(crate) mod compaction;
pub(crate) mod downgrade;
