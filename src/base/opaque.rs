//! Hides a large type from the compiler's checks of `Send` and `Sync`.

use std::borrow::Borrow;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

/// A shared value, like `Arc<T>`, that is known to be `Send` and `Sync` without a look at its fields.
///
/// For each future that must be `Send`, the compiler walks through every type that the future can reach. A whole node has thousands, and
/// hundreds of futures reach it. The walk ends at a trait object, so the handles of large components keep their insides in one. Each
/// access costs an indirect call.
pub struct Opaque<T>(Arc<dyn Borrow<T> + Send + Sync>);

impl<T: Send + Sync + 'static> Opaque<T> {
    /// Hides `value`.
    pub fn new(value: T) -> Self {
        Self(Arc::new(value))
    }
}

impl<T> Deref for Opaque<T> {
    type Target = T;

    fn deref(&self) -> &T {
        (*self.0).borrow()
    }
}

impl<T> Clone for Opaque<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T: fmt::Debug> fmt::Debug for Opaque<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        T::fmt(self, formatter)
    }
}
