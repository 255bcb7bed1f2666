//! zctor's actors across processes and machines.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

pub mod link;
