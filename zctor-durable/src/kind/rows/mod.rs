//! The tables of an enum. `tables.rs` has them, as `declared.rs` has got them from `#[actor]`. Handlers write
//! them through `append.rs` and `view.rs`, `fill.rs` adds a view's rows for older keys, and `read.rs` is the
//! typed read.

pub(crate) mod append;
pub(crate) mod declared;
pub(super) mod fill;
pub(crate) mod read;
pub(crate) mod tables;
pub(super) mod view;
