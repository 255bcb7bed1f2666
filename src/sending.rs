//! Asks, tells and their errors, and weak handles.
//!
//! The methods of a generated handle return the futures in this module. Begin with [`Ask`], which
//! waits for a reply and takes a timeout, and [`Tell`], which waits for a free slot in a bounded
//! mailbox. [`wait`] blocks on any future in synchronous code. The guide explains [messages and
//! mailboxes](crate::guide::messages) and [errors](crate::guide::errors).
//!
//! [`Handle`](crate::Handle), [`AskError`](crate::AskError) and [`TellError`](crate::TellError) are
//! in the crate root.

#[cfg(feature = "flow-control")]
pub use zctor_flow::IdempotentAsk;
pub use zctor_runtime::{
    Ask, AskRecipient, Nested, NotSent, OrDrop, RecipientAsk, RecipientError, RecipientTell,
    SendError, Sent, Tell, Undelivered, WaitCycle, WaitInHandler, WeakHandle, WeakRecipient, wait,
};
