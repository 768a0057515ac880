//! Checks the client libraries. Below API version 730, the main library silently ignores an external
//! one that it cannot use, so the server would lose its cluster only during the upgrade.
#![allow(unsafe_code)]

use super::Options;
use crate::pb::kvtool::admin::v1::ClientLibrary;
use libloading::Library;
use std::env::consts::DLL_SUFFIX;
use std::env::{split_paths, var_os};
use std::error::Error as _;
use std::ffi::{CStr, c_char, c_int};
use std::path::{Path, PathBuf};

/// `api_version_already_set`.
const ALREADY_SELECTED: c_int = 2201;
/// A main library that has one of these functions needs it in the others too. 8.0 has removed them.
const BLOB_GRANULES: [&str; 4] = [
    "fdb_database_purge_blob_granules",
    "fdb_database_wait_purge_granules_complete",
    "fdb_transaction_get_blob_granule_ranges",
    "fdb_transaction_read_blob_granules",
];

#[derive(Debug, thiserror::Error)]
enum Unusable {
    #[error("it cannot be loaded ({0})")]
    Load(String),
    #[error("it is not a client library of FoundationDB 7.1 or later")]
    NotAClient,
    #[error(
        "it lacks {0}, which the main library needs: make the newest library the main one (--fdb-client-library), and the older one external"
    )]
    Lacks(&'static str),
    #[error("the main library has rejected it: see the client's log in --fdb-trace-dir")]
    Rejected,
    #[error("the directory has no readable file whose name ends in {DLL_SUFFIX}")]
    EmptyDirectory,
}

/// Describes the main library, and then the external ones. The network must have been set up, because
/// the main library rejects one that is already loaded.
pub(super) fn check(options: &Options, api_version: i32) -> Vec<ClientLibrary> {
    let path =
        (options.library.clone()).unwrap_or_else(|| libloading::library_filename("fdb_c").into());
    let main = load(&path).ok();
    let mut libraries = vec![describe(
        &path,
        main.filter(|library| select(library, api_version).is_some()),
        None,
    )];

    let mut files = paths_in_variable("FDB_NETWORK_OPTION_EXTERNAL_CLIENT_LIBRARY");
    let mut directories = paths_in_variable("FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY");
    directories.extend(options.external_client_dir.clone());
    for directory in directories {
        let entries = std::fs::read_dir(&directory)
            .into_iter()
            .flatten()
            .flatten();
        let (library_files, other_files): (Vec<_>, Vec<_>) = entries
            .map(|entry| entry.path())
            .partition(|file| file.to_string_lossy().ends_with(DLL_SUFFIX));
        // A directory may stay empty between upgrades.
        let has_other_files = !other_files.is_empty();
        if library_files.is_empty() && (has_other_files || directory.read_dir().is_err()) {
            libraries.push(describe(&directory, None, Some(Unusable::EmptyDirectory)));
        }
        files.extend(library_files);
    }

    files.sort();
    for path in &files {
        libraries.push(check_external(path, main, api_version));
    }
    libraries
}

/// Loads and describes one external library.
fn check_external(path: &Path, main: Option<&Library>, api_version: i32) -> ClientLibrary {
    let library = match load(path) {
        Ok(library) => library,
        Err(error) => return describe(path, None, Some(error)),
    };
    let Some(was_selected) = select(library, api_version) else {
        return describe(path, None, Some(Unusable::NotAClient));
    };
    describe(path, Some(library), problem(library, main, was_selected))
}

/// Returns the paths that an environment variable lists.
fn paths_in_variable(name: &str) -> Vec<PathBuf> {
    let paths = var_os(name).filter(|value| !value.is_empty());
    paths.iter().flat_map(split_paths).collect()
}

/// Loads a library for good, because FoundationDB's cannot be unloaded.
fn load(path: &Path) -> Result<&'static Library, Unusable> {
    // SAFETY: the operator has given this file as a client library, so it is loaded in any case.
    match unsafe { Library::new(path.as_os_str()) } {
        Ok(library) => Ok(Box::leak(Box::new(library))),
        Err(error) => Err(Unusable::Load(error.source().unwrap_or(&error).to_string())),
    }
}

fn has_function(library: &Library, function: &str) -> bool {
    // SAFETY: the address is not used.
    unsafe { library.get::<*const ()>(function) }.is_ok()
}

/// Selects the API version, and returns whether the main library had already done so. Returns
/// `None` if the file is not a client library that supports this version.
fn select(library: &Library, version: c_int) -> Option<bool> {
    type Select = extern "C" fn(c_int, c_int) -> c_int;
    // SAFETY: this is the signature in fdb_c.h.
    let function = unsafe { library.get::<Select>("fdb_select_api_version_impl") };
    match function.ok()?(version, version) {
        0 => Some(false),
        ALREADY_SELECTED => Some(true),
        _ => None,
    }
}

/// Returns why the main library cannot use an external `library`, if there is a reason.
fn problem(library: &Library, main: Option<&Library>, was_selected: bool) -> Option<Unusable> {
    let is_missing = |function: &&str| {
        main.is_some_and(|main| has_function(main, function)) && !has_function(library, function)
    };
    if let Some(function) = BLOB_GRANULES.into_iter().find(is_missing) {
        return Some(Unusable::Lacks(function));
    }

    // The main library selects the API version of each library that it accepts. With several
    // threads, it loads copies of the file instead, so the original shows no sign of that.
    let is_copied = var_os("FDB_NETWORK_OPTION_CLIENT_THREADS_PER_VERSION").is_some();
    if was_selected || is_copied {
        return None;
    }
    Some(Unusable::Rejected)
}

/// Returns the version of a library, which must have an API version selected.
fn version(library: &Library) -> Option<String> {
    // SAFETY: this is the signature in fdb_c.h, and the result is a string that the library keeps.
    let text = unsafe {
        let function = library.get::<extern "C" fn() -> *const c_char>("fdb_get_client_version");
        CStr::from_ptr(function.ok()?())
    };
    // The commit and the protocol version follow.
    Some(text.to_string_lossy().split(',').next()?.to_owned())
}

fn describe(path: &Path, library: Option<&Library>, problem: Option<Unusable>) -> ClientLibrary {
    ClientLibrary {
        path: path.display().to_string(),
        version: library.and_then(version),
        error: problem.map(|problem| problem.to_string()),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Compiles a library that only has the names of `functions`, alone in a new directory.
    fn library(root: &Path, api: i32, functions: &[&str]) -> PathBuf {
        let mut source = format!(
            "static int calls;
             int fdb_select_api_version_impl(int version, int header) {{
                 return version > {api} ? 2203 : calls++ ? 2201 : 0;
             }}
             const char *fdb_get_client_version(void) {{ return \"{api},commit,protocol\"; }}"
        );
        source.extend(functions.iter().map(|it| format!("void {it}(void) {{}}")));
        let path = root.join(format!("{api}/client{DLL_SUFFIX}"));
        std::fs::create_dir(path.parent().unwrap()).unwrap();
        std::fs::write(root.join("client.c"), source).unwrap();
        let mut compiler = std::process::Command::new("cc");
        compiler
            .current_dir(root)
            .args(["-shared", "-fPIC", "client.c", "-o"]);
        assert!(compiler.arg(&path).status().unwrap().success());
        path
    }

    #[test]
    fn external_library_needs_the_functions_of_the_main_one() {
        // The usual directory for temporary files may not allow executable code.
        let root =
            tempfile::tempdir_in(std::env::current_exe().unwrap().parent().unwrap()).unwrap();
        let all = BLOB_GRANULES;
        let [six, seven] = [630, 730].map(|api| library(root.path(), api, &all));
        let eight = library(root.path(), 800, &[]);
        let truncated = library(root.path(), 740, &all);
        std::fs::write(&truncated, "").unwrap();
        let external = |main: &Path, external: &Path| {
            let options = Options {
                library: Some(main.into()),
                external_client_dir: external.parent().map(Into::into),
                ..Options::default()
            };
            check(&options, 710).remove(1)
        };
        // No main library has selected its API version, which this first check does.
        assert!(external(&eight, &seven).error().contains("has rejected it"));
        let usable = external(&eight, &seven);
        assert_eq!((usable.version(), usable.error()), ("730", ""));
        for (path, expected) in [
            (eight, "make the newest library the main one"),
            (six, "7.1 or later"),
            (truncated, "cannot be loaded"),
            (root.path().join("client.c"), "no readable file"),
        ] {
            let found = external(&seven, &path);
            assert!(found.error().contains(expected), "{found:?}");
        }
    }
}
