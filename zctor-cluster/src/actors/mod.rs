//! Actors across nodes: messages, replies, handles and ends, as records in the payloads of a
//! session.
//!
//! Each direction of a session is one ordered stream, and everything here rests on that: a handle
//! is lent before it is used, and an end is reported after all that the actor has sent.
//!
//! | file | job |
//! |---|---|
//! | `record.rs`, `no_reply.rs`, `outbox.rs`, `ledger.rs`, `clock.rs` | pure: the format, the details of a failed ask, the queue, unconfirmed tells, deadlines |
//! | `tables.rs` | the data; begin here |
//! | `host.rs`, `peer.rs` | this node; the lock, the requests and the end of one session |
//! | `exports.rs`, `imports.rs`, `handles.rs` | handles that leave, handles that arrive, and serde for both |
//! | `route.rs` | sending, on the sender's thread |
//! | `hosting.rs`, `credit.rs` | backpressure for remote children, by their progress or else by credit |
//! | `losses.rs`, `traces.rs` | reports of lost tells; the contexts of spans |
//! | `reader.rs`, `replies.rs` | receiving, in the driver's task; replying, on the actor's thread |

pub(crate) mod clock;
pub(crate) mod credit;
pub(crate) mod exports;
pub(crate) mod handles;
pub(crate) mod host;
pub(crate) mod hosting;
pub(crate) mod imports;
mod kept;
pub(crate) mod ledger;
pub(crate) mod losses;
mod no_reply;
pub(crate) mod outbox;
pub(crate) mod peer;
pub(crate) mod reader;
pub(crate) mod record;
pub(crate) mod replies;
pub(crate) mod route;
pub(crate) mod tables;
#[cfg_attr(not(feature = "tracing"), path = "traces_off.rs")]
mod traces;
