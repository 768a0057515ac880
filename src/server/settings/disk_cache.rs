//! The settings of the disk cache.

use super::declaration::Scope;
use super::table::{CACHE_DIR, CACHE_DIR_BYTES, STORE};
use super::{Layers, StoreKind};
use crate::error::UsageError;
use crate::store::disk_cache::Options;

/// Returns the options of the disk cache, or `None` if the server has none.
///
/// # Errors
///
/// Fails if the size is invalid or has no directory, or the store is not FoundationDB.
pub(crate) fn disk_cache(layers: &Layers) -> Result<Option<Options>, UsageError> {
    let problem = if layers.value(STORE)? != StoreKind::Fdb {
        let store = &layers.get(STORE).text;
        format!("requires --store fdb, because --store {store} is not remote: remove this setting")
    } else if let Some(directory) = layers.value(CACHE_DIR)? {
        return Ok(Some(Options {
            directory,
            capacity_bytes: layers.value(CACHE_DIR_BYTES)?,
        }));
    } else {
        "requires --cache-dir: add that flag or remove this setting".to_owned()
    };

    // The server has no disk cache. That is an error only if a setting asks for one.
    match layers.find_explicit(Scope::DiskCache) {
        // An empty flag turns off a directory from the environment or the config file.
        Some(setting) if !setting.text.is_empty() => Err(setting.refuse(problem)),
        _ => Ok(None),
    }
}
