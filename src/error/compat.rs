//! Released names of `error` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after.

#![allow(missing_docs)]

impl crate::error::Error {
    #[doc(hidden)]
    pub fn is_lasting(&self) -> bool {
        self.is_permanent()
    }
}
