//! Released names of `error` that have since moved or been renamed. New code should not use them.

#![allow(missing_docs)]

impl crate::error::Error {
    #[doc(hidden)]
    #[deprecated(note = "use `is_permanent`")]
    pub fn is_lasting(&self) -> bool {
        self.is_permanent()
    }
}
