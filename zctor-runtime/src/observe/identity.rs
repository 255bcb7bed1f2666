//! Tells systems apart.

use std::sync::Arc;

use crate::system::System;

impl System {
    /// Returns true if both are clones of one system. Comparing names is not enough, because two
    /// systems can have the same name.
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
