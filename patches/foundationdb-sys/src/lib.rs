//! The declarations of FoundationDB's C API, written by hand.
//!
//! This crate replaces the crate of the same name, whose build needs libclang. It provides the
//! types, constants and functions that the `foundationdb` crate uses with its `fdb-7_3` feature. It
//! links no library, because kvtool defines the functions (`src/store/fdb/c_api`).
//!
//! Names and layouts match `fdb_c.h`, which documents the functions.
#![allow(non_camel_case_types, non_snake_case, non_upper_case_globals)]

mod options;
mod types;

pub use options::*;
pub use types::*;

use std::ffi::{c_char, c_int, c_void};

/// The API version that this crate's types correspond to.
pub const FDB_API_VERSION: u32 = 730;

/// Includes or omits code depending on the API version, which is always 730.
#[macro_export]
macro_rules! if_cfg_api_versions {
    (min = 510, max = 600 => {$($then:tt)*} else {$($else:tt)*}) => {{ $($else)* }};
    (min = 510, max = 600 => $($then:tt)*) => {};
    (min = $min:tt => {$($then:tt)*} else {$($else:tt)*}) => {{ $($then)* }};
    (min = $min:tt => $($then:tt)*) => { $($then)* };
}

macro_rules! functions {
    ($(fn $name:ident $arguments:tt $(-> $result:ty)?;)*) => {
        unsafe extern "C" {
            $(pub fn $name $arguments $(-> $result)?;)*
        }
    };
}

include!("../../../src/store/fdb/c_api/functions.rs");

functions! {
    fn fdb_select_api_version_impl(runtime: c_int, header: c_int) -> fdb_error_t;
    fn fdb_database_get_client_status(database: *mut FDBDatabase) -> *mut FDBFuture;
}
