//! [`AskNote`]: the facts about a failed ask for which `AskError` has no field.
//!
//! Programs construct the variants of `AskError` and match all of their fields, so a variant cannot
//! gain a field. The note is therefore inside the `ActorLabel` that each variant but `Failed` has.

use std::panic::AssertUnwindSafe;

use crate::failure::Failure;

/// The facts about a failed ask that its variant of `AskError` does not tell.
#[derive(Default)]
pub(crate) struct AskNote {
    /// Replaces the variant's answer to `may_have_been_handled`.
    pub(crate) may_have_been_handled: Option<bool>,
    /// The actor has stopped after it had waited in vain for the work that was to reply.
    pub(crate) was_given_up: bool,
    /// The `ExitReason` of the state that has had the reply, if that has failed. Its actor may run again.
    pub(crate) failure: Option<AssertUnwindSafe<Failure>>,
    /// The code of `extend::refuse`, or 0.
    #[cfg(feature = "extend")]
    pub(crate) code: u8,
    /// The error of the ask that this one was forwarded as. It is never changed, so a label stays
    /// unwind safe.
    pub(crate) forward_error: Option<AssertUnwindSafe<Failure>>,
}
