//! The contract of `backend/jobs/`.

mod changes;
pub(super) mod deadlines;
mod faults;
mod limits;
mod nodes;
mod rig;
mod searches;
