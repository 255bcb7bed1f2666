//! `extern crate` gives a renamed dependency its name back, for all macros of a crate.

extern crate actors as zctor;

/// Messages of a bell.
#[zctor::actor]
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum Bell {
    /// Rings it.
    Ring,
}
