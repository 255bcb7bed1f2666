//! Faults under load, each with an exact audit of the balances.
//!
//! Some clients make deposits, transfers and delayed deposits, and repeat each request with its
//! idempotency key until it is answered. Others have no keys and never retry, and each of their
//! answered calls must be applied exactly once. Each read must see all answered deposits. SIGKILL
//! leaves the kernel's cache intact, so these tests do not cover a power loss.
//!
//! `--nocapture` shows the times of the recoveries. They depend on the machine, so they fail a test
//! only on request.
//!
//! | variable | meaning |
//! |---|---|
//! | `ZCTOR_LONG_TESTS=N` | N rounds of each fault instead of one, with clients that never slow down; a round on SQLite has 25 kills |
//! | `ZCTOR_FAULT_SEED=N` | the seed that a test has printed: the same choices, but not the same timing |
//! | `ZCTOR_FULL_SPEED=1` | the clients send without pauses |
//! | `ZCTOR_CHECK_TIMES=1` | a time that misses its target fails the test; add `--test-threads 1` |

mod database;
mod full_disk;
mod mixed;
mod nodes;
mod restores;
mod run;
mod slow;
mod sqlite;
mod stage;
