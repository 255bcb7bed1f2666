//! Tells systems apart.

use std::sync::Arc;

use crate::system::System;

impl System {
    /// Returns true if both are clones of one system. Names need not differ.
    ///
    /// ```
    /// # use zctor::System;
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// assert!(system.is_same(&system.unowned()));
    /// assert!(!system.is_same(&System::new()?));
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn is_same(&self, other: &System) -> bool {
        Arc::ptr_eq(self.inner(), other.inner())
    }
}
