//! The guarantees of keyed actors. Most tests run in a simulation, so their times are exact.
//!
//! `scripts/put-bugs-back` checks that the explorations of `races` find the bugs in `tests/bugs`.

mod bad_input;
#[path = "../../../tests/support/executors.rs"]
mod executors;
mod failures;
mod features;
mod gridlock;
mod handles;
mod health;
mod idle;
mod kept_tells;
mod max_active;
mod memory;
mod races;
mod room;
#[cfg(unix)]
mod rooms_example;
mod shutdown;
#[path = "../../../tests/support/mod.rs"]
mod support;
mod traffic;

use std::time::Duration;

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
