//! The records that each server keeps about itself in the store: its peer record (`registry`) and
//! its last applied batch (`writer_record`). The tenants of a server share a `host` and its `pacer`.

pub(crate) mod host;
mod pacer;
pub(crate) mod registry;
pub(crate) mod writer_record;
