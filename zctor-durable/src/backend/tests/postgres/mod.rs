//! The tests that only concern PostgreSQL.

mod faults;
mod format;
mod locks;
mod opening;
mod plans;
pub(super) mod rig;

use zctor_rig as support;
