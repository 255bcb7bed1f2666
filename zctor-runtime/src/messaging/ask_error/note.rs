//! Reads and writes the [`AskNote`] of an [`AskError`]: whether the message may have been handled,
//! and the error of a forwarded ask.

use std::panic::AssertUnwindSafe;

use crate::ask_note::AskNote;
use crate::failure::Failure;
use crate::id::ActorLabel;
use crate::messaging::ask_error::AskError;
use crate::messaging::reply_channel::Reply;

/// Defines the methods that treat all variants with an actor alike, from the variants and their
/// further fields.
macro_rules! for_variants {
    ($($variant:ident $(($field:ident))?),* $(,)?) => {
        /// Returns the name of the variant, and the name of the message unless the handler answered.
        pub(in crate::messaging) fn names(&self) -> (&'static str, Option<&'static str>) {
            match self {
                AskError::Failed(_) => ("Failed", None),
                $(AskError::$variant { message, .. } => (stringify!($variant), Some(message)),)*
            }
        }

        pub(crate) fn actor(&self) -> Option<&ActorLabel> {
            match self {
                AskError::Failed(_) => None,
                $(AskError::$variant { actor, .. })|* => Some(actor),
            }
        }

        fn actor_mut(&mut self) -> Option<&mut ActorLabel> {
            match self {
                AskError::Failed(_) => None,
                $(AskError::$variant { actor, .. })|* => Some(actor),
            }
        }

        /// Returns an error of the same variant and with the same further fields, for another ask.
        fn relabel(&self, actor: ActorLabel, message: &'static str) -> Self {
            match self {
                AskError::Failed(_) => AskError::NoReply { actor, message },
                $(AskError::$variant { $($field,)? .. } => {
                    AskError::$variant { actor, message $(, $field: Clone::clone($field))? }
                })*
            }
        }

        /// Returns the same error without the type `E`, or the `E` of `Failed`.
        pub(in crate::messaging) fn without_failed<F>(self) -> Result<AskError<F>, E> {
            match self {
                AskError::Failed(error) => Err(error),
                $(AskError::$variant { actor, message $(, $field)? } => {
                    Ok(AskError::$variant { actor, message $(, $field)? })
                })*
            }
        }
    };
}

impl<E> AskError<E> {
    for_variants! {
        Timeout(limit),
        Stopped(reason),
        Crashed(crash),
        Full,
        NoReply,
        Deadlock(cycle),
        CircuitOpen(retry_after),
        Limited(retry_after),
        WaitInHandler,
        WaitInRuntime,
        Unreachable(node),
        NodeLeft(node),
        Encoding(problem),
        Unavailable(reason),
        OutcomeUnknown(reason),
        Rejected(reason),
        HandlerFailed(cause),
    }

    pub(in crate::messaging) fn edit_note(&mut self, edit: &mut dyn FnMut(&mut AskNote)) {
        if let Some(actor) = self.actor_mut() {
            actor.edit_note(edit);
        }
    }

    pub(super) fn has_note(&self, fact: fn(&AskNote) -> bool) -> bool {
        self.actor().and_then(ActorLabel::note).is_some_and(fact)
    }

    /// Returns an error of the same kind for another ask.
    pub(super) fn same_kind(&self, actor: ActorLabel, message: &'static str) -> Self {
        let error = self.relabel(actor, message);
        #[cfg(feature = "extend")]
        let error = error.coded(
            self.actor()
                .and_then(ActorLabel::note)
                .map_or(0, |note| note.code),
        );
        error
    }

    /// Returns what the sender has recorded by [`handled`](AskError::handled).
    pub(in crate::messaging) fn noted_as_handled(&self) -> Option<bool> {
        self.actor()?.note()?.may_have_been_handled
    }

    /// Sets the result of [`may_have_been_handled`](AskError::may_have_been_handled). Allocates
    /// only if the variant says otherwise.
    #[cold]
    pub(crate) fn handled(mut self, maybe: bool) -> Self {
        if self.may_have_been_handled() != maybe {
            self.edit_note(&mut |note| note.may_have_been_handled = Some(maybe));
        }
        self
    }

    /// Returns the actor that has forwarded the ask, and the error of the forwarded ask.
    pub(in crate::messaging) fn forward_error(&self) -> Option<(&ActorLabel, &Failure)> {
        let actor = self.actor()?;
        Some((actor, actor.note()?.forward_error.as_deref()?))
    }

    pub(crate) fn is_forwarded(&self) -> bool {
        self.forward_error().is_some()
    }

    /// Records that the ask was forwarded, and has failed with `error`.
    pub(in crate::messaging) fn forwarded(mut self, error: Failure) -> Self {
        let mut error = Some(AssertUnwindSafe(error));
        self.edit_note(&mut |note| note.forward_error = error.take());
        self
    }

    /// Answers `reply` with this error of a forwarded ask.
    #[cold]
    pub(in crate::messaging) fn pass_to<T>(self, reply: Reply<T, E>) {
        match self.without_failed() {
            Ok(error) => reply.fail_forward(root_cause(error)),
            Err(failed) => reply.fail(failed),
        }
    }
}

/// Returns the error of the last ask in a chain of forwards. The errors between are dropped, so
/// neither the message nor the recursion of a drop grows with the chain.
fn root_cause(mut error: AskError) -> Failure {
    let mut root = None;
    if error.is_forwarded() {
        error.edit_note(&mut |note| root = note.forward_error.take());
    }
    root.map_or_else(|| error.into(), |root| root.0)
}
