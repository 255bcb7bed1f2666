//! Rows: the tables that handlers append to, the views that follow their states, and typed reads of both.
//!
//! `#[actor]` passes an enum's tables to `declared.rs`, `convert/` finds their columns, and `tables.rs` keeps
//! them. `view.rs` computes the rows of each changed state, and `fill.rs` those of states that were stored
//! before the view. `open.rs` takes part in each commit. `read.rs` is the typed read, on top of `paging.rs`.
//! `renamed.rs` reports a column that seems renamed, and `progress.rs` reads which shards are filled.
//! `omitted.rs` has the keys that are too large for a view's table, and `gate.rs` keeps reads from a view that
//! lacks rows.
//!
//! Each database has its statements in `backend/`, and `api/append.rs` gives the context its method.

pub(crate) mod convert;
pub(crate) mod declared;
pub(crate) mod fill;
mod filling;
mod gate;
mod omitted;
pub(crate) mod open;
pub(crate) mod paging;
pub(crate) mod progress;
pub(crate) mod read;
mod renamed;
pub(crate) mod tables;
pub(crate) mod view;
