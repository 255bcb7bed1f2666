//! The data of the API, as `internals/inspector-api.md` describes it, and the memory of earlier frames.
//!
//! Begin with [`frame::Frame`]. Times are seconds. The folder is the lowest layer of the crate.

pub(crate) mod actor;
pub(crate) mod encode;
pub(crate) mod event;
pub(crate) mod frame;
pub(crate) mod health;
pub(crate) mod incident;
pub(crate) mod kind;
pub(crate) mod limits;
pub(crate) mod recurrence;
pub(crate) mod share;
pub(crate) mod text;
pub(crate) mod track;
pub(crate) mod trend;
