//! Hides the fields of a type from the compiler's checks of `Send` and `Sync`.
//!
//! The types of fjall and foyer refer to each other in cycles, so the compiler cannot cache those
//! checks. It would repeat them for a second or more in each service that holds a store.

use std::borrow::Borrow;
use std::fmt;
use std::ops::Deref;

/// A `T` behind a trait object.
pub(super) struct Erased<T>(Box<dyn Borrow<T> + Send + Sync>);

impl<T: Send + Sync + 'static> From<T> for Erased<T> {
    fn from(value: T) -> Self {
        Self(Box::new(value))
    }
}

impl<T> Deref for Erased<T> {
    type Target = T;

    fn deref(&self) -> &T {
        (*self.0).borrow()
    }
}

impl<T: fmt::Debug> fmt::Debug for Erased<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        T::fmt(self, f)
    }
}
