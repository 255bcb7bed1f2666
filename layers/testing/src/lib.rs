//! The test kit and the simulation of zctor, which re-exports them with its feature `test`.
//!
//! Probes, recordings and direct calls replace one actor or its surroundings. The folder `sim` has the executor of
//! simulated systems, which the direct calls use, too. The runtime knows a simulation only as its `Simulator`, and as
//! the `Tap` of each protocol.
//!
//! Messages of any protocol are opened and sealed by `Protocol::open_with` and `seal_with`, which
//! pass the reply channel of an ask separately. Begin with `probe`, or with `sim`.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_docs, missing_debug_implementations, unreachable_pub)]

mod clock;
mod direct;
mod expect;
mod handled;
mod handler_harness;
mod leaks;
#[cfg(feature = "proptest")]
mod model_test;
mod probe;
mod probe_log;
mod recording;
pub mod sim;
pub mod test_kit;

#[cfg(feature = "proptest")]
pub use proptest;

/// The names that generated code uses, as a part of `zctor::__private`.
#[doc(hidden)]
pub mod private {
    pub use crate::sim::content::{Field, Hidden};
    pub use crate::sim::tap::Simulated;
}
