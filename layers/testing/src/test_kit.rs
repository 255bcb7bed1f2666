//! Tools for tests of actors, and of code that uses actors.
//!
//! - [`Probe`] is an actor of any protocol that keeps its messages, for a test to
//!   expect, answer and forward.
//! - [`Direct`] calls one handler of a state, without any system:
//!   `Counter::handle(&mut state, Counter::Get)`.
//! - [`Recording`] keeps the messages of a live actor, and replays them into a new
//!   state.
//! - `#[actor(double)]` makes `CounterDouble`: a mock actor with scripted replies, with two methods
//!   for each message.
//! - `ModelTest` sends random messages, and compares the answers with a model. It
//!   needs the feature `proptest`.
//! - [`TestClock`] is a clock for systems with real threads, which stands still until
//!   the test moves it.
//! - [`assert_no_leaks`] shuts a system down, and lists everything that is left of it.
//!
//! Probes and doubles work in real systems and in simulated ones, where their timeouts are in
//! virtual time. See [`sim`](crate::sim) for systems whose runs can be repeated.
//!
//! This module needs zctor's feature `test`, so enable that in your dev-dependencies. Doubles need
//! no feature.

pub use crate::clock::TestClock;
pub use crate::direct::Direct;
pub use crate::expect::{Expect, Quiet};
pub use crate::handled::{Handled, SetTimer};
pub use crate::leaks::{Leak, LeakCheck, Leaks, assert_no_leaks, assert_no_leaks_in};
#[cfg(feature = "proptest")]
pub use crate::model_test::{Answer, Disagreement, ModelTest};
pub use crate::probe::Probe;
pub use crate::probe_log::Got;
pub use crate::recording::{Recorded, Recording};
pub use zctor_kinds::{Double, Verify};
