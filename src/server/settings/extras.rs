//! The settings of a server that are not in [`Settings`](super::Settings). Programs can build that
//! struct by a literal, so it cannot get further fields.

use super::disk_cache::disk_cache;
use super::{Layers, parse};
use crate::error::UsageError;
use crate::store::disk_cache;

/// The validated further settings.
pub(crate) struct Extras {
    /// The options of the disk cache, if the server has one.
    pub(crate) cache: Option<disk_cache::Options>,
    /// Whether a Raft member repairs its corrupt state.
    pub(crate) may_repair: bool,
}

impl Extras {
    /// Fails if a value is invalid or does not apply to the selected backend.
    pub(crate) fn validate(layers: &Layers) -> Result<Self, UsageError> {
        Ok(Self {
            cache: disk_cache(layers)?,
            may_repair: parse(layers.get("auto-repair"), str::parse)?,
        })
    }
}
