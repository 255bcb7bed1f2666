//! Lints that the user has allowed or expects, and parts.

use core::cell::Cell;
use core::future::ready;

use zctor::prelude::*;

/// An address of the old form.
#[deprecated]
#[derive(Debug)]
#[non_exhaustive]
pub struct OldAddress(pub String);

/// Allows a lint on the enum.
#[actor]
#[derive(Debug)]
#[expect(deprecated, reason = "customers still have such addresses")]
#[non_exhaustive]
pub enum Customer {
    /// Moves house.
    Relocate(OldAddress),
}

/// Allows a lint on a variant, and has a conditional parameter.
#[actor(on_error = resume)]
#[derive(Debug)]
#[non_exhaustive]
pub enum Shelf<#[cfg(false)] Absent> {
    /// Counts an aisle.
    #[part(Counts)]
    #[reply(u8)]
    Count(u8),
    /// Counts later.
    #[part(Counts)]
    #[reply(u8)]
    Later,
    /// The opposite of [`Count`].
    ///
    /// [`Count`]: Self::Count
    #[expect(deprecated, reason = "parcels still have such addresses")]
    Redirect(OldAddress),
}

/// A state that is not `Sync`.
#[derive(Debug)]
pub struct ShelfState(Cell<u8>);

#[handlers(Shelf)]
impl Counts for ShelfState {
    #[inline]
    fn count(&self, #[expect(unused_variables, reason = "there is one aisle")] aisle: u8) -> u8 {
        self.0.get()
    }

    #[inline]
    async fn later(&self) -> u8 {
        ready(()).await;
        self.0.get()
    }
}
