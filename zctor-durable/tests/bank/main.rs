//! Processes of the examples `bank` and `tickets` under faults, and beside nodes of the last release.
//!
//! The tests need Linux, the packages `postgresql`, `pgbouncer`, `pgpool2` and `procps`, and the Git
//! history. The page of `tickets` needs `chromium` and `npm`, and `faults::full_disk` needs root.
//! `pods` needs root, `iproute2`, `socat`, `curl` and `openssl`, and the soak needs `gnuplot-nox`:
//!
//!     cargo test -p zctor-durable --test bank -- --ignored
//!
//! They build the programs, unless `ZCTOR_BANK`, `ZCTOR_TICKETS`, `ZCTOR_LAST_BANK` and `ZCTOR_LAST_TICKETS` name
//! them.
//! A test that builds the last release ends the reason in its `#[ignore]` with "the Git history", by which
//! `.ci/run` puts it into the group `releases`.
//! `faults/mod.rs`, and `tests/rig` in the root of the repository, list more variables.

#![cfg(target_os = "linux")]

mod copies;
mod faults;
mod lists;
mod pods;
mod pooler;
mod readiness;
mod releases;
mod row_security;
mod setup;
mod tickets;
mod troubles;
mod watches;
