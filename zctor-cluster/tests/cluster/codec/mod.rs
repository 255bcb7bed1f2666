//! Generated encoders and decoders.

#![allow(
    dead_code,
    reason = "many types here exist only to be decoded or compared"
)]

mod bad_bytes;
mod changed_values;
mod evolvable;
mod fingerprints;
mod forms;
mod fuzz;
mod serde_attributes;
mod support;
mod upgrade;
