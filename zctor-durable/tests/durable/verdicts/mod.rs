//! Proves the verdicts of `check_shapes`: deploys each change in `cases.rs`, and compares what happens.
//!
//! Without `ZCTOR_LONG_TESTS`, a line is deployed only in its first place, or in the first two if it is safe.
//! To add a case, put its types into `types.rs` and into a list in `carriers.rs`.

mod carriers;
mod cases;
mod deployment;
mod programs;
mod proof;
mod release;
mod types;
