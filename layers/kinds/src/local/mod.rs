//! Actors with `thread = local`, whose state is not `Send`. Begin with `state.rs`.

pub(crate) mod source;
pub(crate) mod state;
pub(crate) mod transfer;
