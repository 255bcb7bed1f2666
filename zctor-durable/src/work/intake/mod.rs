//! Jobs and tells from outside of handlers. Each is an *entry*, until a commit makes it an ordinary stored message.
//!
//! `shared.rs` commits the entries of `store.job(…).await`. `drain.rs` fetches the entries that callers have inserted
//! into `zctor_intake` in their own transactions. Both get their rows from `rows.rs`.

pub(crate) mod drain;
pub(crate) mod rows;
pub(crate) mod shared;
