//! Durable actors on a real PostgreSQL server, through the public interface.
//!
//! Each test starts servers of its own. They need the packages `postgresql`, `pgbouncer` and `openssl`:
//!
//!     cargo test -p zctor-durable --test postgres -- --include-ignored

#![cfg(unix)]

mod abandoned;
mod blocking;
mod callers;
mod chores;
mod copy;
mod delivery;
mod departures;
mod direct;
mod failing;
mod flushing;
mod intake;
mod intake_backlog;
mod large_keys;
mod logins;
#[path = "../durable/meter.rs"]
mod meter;
mod names;
mod node_keys;
mod node_limit;
#[allow(dead_code)]
#[path = "../durable/notebook.rs"]
mod notebook;
mod outages;
mod passwords;
mod pipeline;
mod printer;
mod program;
mod refusals;
mod repairs;
mod rig;
mod round_trips;
mod row_locks;
mod rows;
mod servers;
#[allow(dead_code)]
#[path = "../durable/rows/shelf.rs"]
mod shelf;
mod starts;
mod store_check;
#[path = "../../../tests/support/mod.rs"]
mod support;
mod table_upkeep;
mod tls;
mod urls;
mod versions;
mod wallet;
mod warnings;

use zctor_rig as postgres;
