//! The settings of the disk cache.

use super::{Layers, parse};
use crate::error::UsageError;
use crate::store::disk_cache::{CAPACITY_BYTES_MIN, Options};
use crate::units::size;

/// Returns the options of the disk cache, or `None` if the server has none.
///
/// # Errors
///
/// Fails if the size is invalid or has no directory, or the store is not FoundationDB.
pub(crate) fn disk_cache(layers: &Layers) -> Result<Option<Options>, UsageError> {
    let store = &layers.get("store").text;
    let directory = layers.get("cache-dir");
    let problem = if store != "fdb" {
        format!("requires --store fdb, because --store {store} is not remote: remove this setting")
    } else if directory.text.is_empty() {
        "requires --cache-dir: add that flag or remove this setting".to_owned()
    } else {
        return Ok(Some(Options {
            directory: directory.text.clone().into(),
            capacity_bytes: parse(layers.get("cache-dir-bytes"), capacity_bytes)?,
        }));
    };

    // The server has no disk cache. That is an error only if a setting asks for one.
    match layers.find_explicit("cache-dir") {
        // An empty flag turns off a directory from the environment or the config file.
        Some(setting) if !setting.text.is_empty() => Err(setting.refuse(problem)),
        _ => Ok(None),
    }
}

fn capacity_bytes(text: &str) -> Result<usize, String> {
    match size::parse(text)? {
        ..CAPACITY_BYTES_MIN => Err(format!(
            "the size must be {}MiB or more",
            CAPACITY_BYTES_MIN >> 20
        )),
        bytes => Ok(bytes),
    }
}
