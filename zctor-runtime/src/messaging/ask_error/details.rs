//! [`Details`]: the private fields of an `AskError`.

use crate::exit::ExitReason;
use crate::failure::Failure;
use crate::util::cold_option::ColdOption;

/// The facts about a failed ask that its variant does not tell. They are boxed, because few errors have any, and the
/// result of each ask has room for an error.
#[derive(Debug)]
pub struct Details(ColdOption<Box<Facts>>);

#[derive(Debug, Default)]
pub(crate) struct Facts {
    /// Replaces the variant's answer to `may_have_been_handled`.
    pub(crate) may_have_been_handled: Option<bool>,
    /// The actor has stopped after it had waited in vain for the work that was to reply.
    pub(crate) was_given_up: bool,
    /// The failure of the state that had the reply, so the ask was not refused. Its actor may run again.
    pub(crate) failure: Option<ExitReason>,
    /// The code of `extend::refuse`, or 0.
    pub(crate) code: u8,
    /// The message of a panic or of an undeclared error, which the variant has only as a string.
    pub(crate) cause: Option<Failure>,
    /// The error of the ask that this one was forwarded as.
    pub(crate) forward_error: Option<Failure>,
}

impl Details {
    pub(crate) const NONE: Details = Details(ColdOption::NONE);

    pub(super) fn facts(&self) -> Option<&Facts> {
        self.0.as_deref()
    }

    pub(super) fn facts_mut(&mut self) -> &mut Facts {
        self.0.get_or_insert_default()
    }
}
