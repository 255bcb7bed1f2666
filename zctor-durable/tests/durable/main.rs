//! The promises of durable actors. Most tests run in a simulation, also those on a SQLite file, so
//! their times are exact.
//!
//! `scripts/put-bugs-back` checks that the explorations of `faults` and `nodes::faults` find the bugs
//! in `tests/bugs`.

mod account;
mod async_handlers;
mod backups;
mod bad_files;
mod chores;
mod crashes;
mod dead_letters;
mod errands;
mod error_kinds;
mod fairness;
mod faults;
mod format;
mod health;
mod history;
mod message_defaults;
mod meter;
mod nodes;
mod notebook;
mod outages;
mod overload;
mod parts;
mod paused_clock;
mod plans;
mod real_values;
mod receipts;
mod rig;
mod rows;
mod samples;
mod shapes;
mod spellings;
mod sql;
mod state_defaults;
mod store_check;
#[path = "../../../tests/support/mod.rs"]
mod support;
mod tells;
mod timers;
mod transactions;
mod unawaited;
mod unknown_fields;
mod upgrades;
mod values;
mod verdicts;
mod wallet;
mod watches;
mod workflows;

use std::time::Duration;

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(60 * 60);
const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);
