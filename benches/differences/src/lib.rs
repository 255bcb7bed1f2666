//! Tests the tables of differences in `docs/actors/coming-from.md`.
//!
//! Each rival has a module, with a test for each row of its table. The test runs the row's scenario
//! on the rival, and [`compare`] then runs a function of [`ports`] on zctor, without and with the
//! line that restores the rival's behaviour. All of them describe what happened in a string.
//!
//! After the rows, a module tests defaults on which zctor agrees with the rival. Its last test runs
//! a program under load, and compares it with a port in [`programs`] that has all restoring lines.
//!
//! To add a row, write its test under a doc comment that repeats the row's first cell. The tests of
//! [`tables`] fail until the page and the tests agree.
//!
//! The tests run on one thread with tokio's paused clock, so all durations are exact and take no time.

#![cfg(test)]
#![forbid(unsafe_code)]

mod compare;
mod counter;
mod from_actix;
mod from_kameo;
mod from_ractor;
mod from_tasks;
mod ports;
mod programs;
mod recipients;
mod scenario;
mod tables;
