//! An actor that its first message starts, as a keyed actor is. Begin with `demand.rs`.

mod deliver_parked;
pub(crate) mod demand;
mod unstarted;
