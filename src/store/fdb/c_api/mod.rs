//! Defines FoundationDB's C API, and forwards each call to a library that is loaded at run time.
//!
//! `foundationdb-sys` only declares these functions. The linker finds them here, so kvtool builds
//! and starts without `libfdb_c`. [`load`] must succeed before any of them is called.
#![allow(unsafe_code)]
// The signatures are dictated by the C API.
#![allow(clippy::too_many_arguments)]

use foundationdb_sys::{
    FDBCallback, FDBConflictRangeType, FDBDatabase, FDBDatabaseOption, FDBFuture, FDBKey,
    FDBKeyValue, FDBMappedKeyValue, FDBMutationType, FDBNetworkOption, FDBStreamingMode,
    FDBTransaction, FDBTransactionOption, fdb_bool_t, fdb_error_t,
};
use libloading::Library;
use std::error::Error;
use std::ffi::{c_char, c_int, c_void};
use std::path::Path;
use std::sync::OnceLock;

/// The default library name, which the system's dynamic loader resolves.
pub(super) const LIBRARY_NAME: &str = "libfdb_c.so";

static API: OnceLock<Api> = OnceLock::new();

/// The reason why the client library cannot be used.
#[derive(Debug, thiserror::Error)]
pub(super) enum LoadError {
    /// The library is missing or was not built for this platform. The error itself says only that
    /// the call failed, and its source has the loader's reason.
    #[error("{}", .0.source().unwrap_or(.0))]
    Open(libloading::Error),
    /// The library is older than 7.1, or is not the FoundationDB client.
    #[error("it has no function {0}")]
    Function(&'static str),
}

/// Opens the client library at `path`, unless one is open already.
///
/// # Safety
///
/// The library's initialization code runs, and the library must be FoundationDB's client.
pub(super) unsafe fn load(path: &Path) -> Result<(), LoadError> {
    if API.get().is_some() {
        return Ok(());
    }

    // SAFETY: the caller vouches for the library.
    let library = unsafe { Library::new(path.as_os_str()) }.map_err(LoadError::Open)?;
    // SAFETY: the signatures are those of fdb_c.h.
    let api = unsafe { Api::resolve(&library) }?;
    // The library's network thread may run until the process exits, so never close the library.
    std::mem::forget(library);
    // If another thread won the race, it opened the same library.
    let _ = API.set(api);
    Ok(())
}

fn api() -> &'static Api {
    API.get().expect("the client library has been loaded")
}

/// Returns the library's function with this name.
///
/// # Safety
///
/// `F` must be the type of that function.
unsafe fn find<F: Copy>(library: &Library, name: &'static str) -> Result<F, LoadError> {
    let symbol = unsafe { library.get::<F>(name) };
    Ok(*symbol.map_err(|_| LoadError::Function(name))?)
}

/// Defines a table of pointers to the library's functions, and a function that calls each.
macro_rules! functions {
    ($(fn $name:ident($($argument:ident: $type:ty),* $(,)?) $(-> $result:ty)?;)*) => {
        struct Api {
            $($name: unsafe extern "C" fn($($type),*) $(-> $result)?,)*
            select_api_version: unsafe extern "C" fn(c_int, c_int) -> fdb_error_t,
            get_client_status: Option<unsafe extern "C" fn(*mut FDBDatabase) -> *mut FDBFuture>,
        }

        impl Api {
            /// # Safety
            ///
            /// The library's functions must have the signatures declared here.
            unsafe fn resolve(library: &Library) -> Result<Self, LoadError> {
                unsafe {
                    Ok(Self {
                        $($name: find(library, stringify!($name))?,)*
                        select_api_version: find(library, "fdb_select_api_version_impl")?,
                        get_client_status: find(library, "fdb_database_get_client_status").ok(),
                    })
                }
            }
        }

        $(
            #[unsafe(no_mangle)]
            unsafe extern "C" fn $name($($argument: $type),*) $(-> $result)? {
                unsafe { (api().$name)($($argument),*) }
            }
        )*
    };
}

include!("functions.rs");

/// A library rejects a header version that is newer than its own. The declarations are the same in
/// older headers, so an older library is given its own version.
#[unsafe(no_mangle)]
unsafe extern "C" fn fdb_select_api_version_impl(runtime: c_int, header: c_int) -> fdb_error_t {
    unsafe { (api().select_api_version)(runtime, header.min(fdb_get_max_api_version())) }
}

/// This function was added in 7.3, so only its callers need such a library.
#[unsafe(no_mangle)]
unsafe extern "C" fn fdb_database_get_client_status(database: *mut FDBDatabase) -> *mut FDBFuture {
    let function = api().get_client_status;
    unsafe { function.expect("the client library is 7.3 or later")(database) }
}
