//! The records that each server keeps about itself in the store: its peer record (`registry`) and
//! its last applied batch (`writer_record`).

pub(crate) mod host;
pub(crate) mod registry;
pub(crate) mod writer_record;
