//! The tests that only concern PostgreSQL.

mod altered;
mod answers;
mod bloat;
mod connections;
mod faults;
mod format;
mod holders;
mod job_races;
mod job_starts;
mod locks;
mod migrations;
mod opening;
mod plans;
mod releases;
pub(super) mod rig;
mod rights;
mod row_locks;
mod scans;
mod schema_copies;
mod table_locks;
mod table_plans;
mod table_starts;
mod upgrades;

use zctor_rig as support;
