//! Jobs and tells from outside of handlers. Each is an *entry*, until a commit makes it an ordinary stored message.
//!
//! `shared.rs` commits the entries of `store.job(…).await`. `drain.rs` fetches the entries that callers have inserted
//! into `zctor_intake` in their own transactions, in the order of `turns.rs`, and `page.rs` commits them.
//! `rows.rs` makes their messages, and `ids.rs` finds an ID that was used for another message.

pub(crate) mod drain;
mod ids;
mod page;
pub(crate) mod rows;
pub(crate) mod shared;
mod turns;
