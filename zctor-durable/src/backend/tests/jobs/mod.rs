//! The contract of `backend/jobs/`.

mod changes;
mod faults;
mod limits;
mod nodes;
mod rig;
mod searches;
