//! The methods that treat all variants of an [`AskError`] alike: they convert it, and read and write its details.

use crate::failure::Failure;
use crate::id::ActorLabel;
use crate::messaging::ask_error::AskError;
use crate::messaging::ask_error::details::{Details, Facts};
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

        pub(crate) fn facts(&self) -> Option<&Facts> {
            match self {
                AskError::Failed(_) => None,
                $(AskError::$variant { details, .. })|* => details.facts(),
            }
        }

        /// Returns `None` for `Failed`. Otherwise it allocates, unless the error has facts already.
        fn facts_mut(&mut self) -> Option<&mut Facts> {
            match self {
                AskError::Failed(_) => None,
                $(AskError::$variant { details, .. })|* => Some(details.facts_mut()),
            }
        }

        /// Returns an error of the same variant and with the same further fields, for another ask.
        fn relabel(&self, actor: ActorLabel, message: &'static str) -> Self {
            let details = Details::NONE;
            match self {
                AskError::Failed(_) => AskError::NoReply { actor, message, details },
                $(AskError::$variant { $($field,)? .. } => {
                    AskError::$variant { actor, message, details $(, $field: Clone::clone($field))? }
                })*
            }
        }

        /// Returns the same error without the type `E`, or the `E` of `Failed`.
        pub(in crate::messaging) fn without_failed<F>(self) -> Result<AskError<F>, E> {
            match self {
                AskError::Failed(error) => Err(error),
                $(AskError::$variant { actor, message, details $(, $field)? } => {
                    Ok(AskError::$variant { actor, message, details $(, $field)? })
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

    /// Changes the facts of any variant but `Failed`.
    pub(super) fn with(mut self, edit: impl FnOnce(&mut Facts)) -> Self {
        if let Some(facts) = self.facts_mut() {
            edit(facts);
        }
        self
    }

    /// Sets the `source()` of an error whose `Display` leaves `cause` out.
    pub(super) fn caused_by(self, cause: &str) -> Self {
        self.with(|facts| facts.cause = Some(Failure::msg(cause)))
    }

    /// Returns an error of the same kind for another ask.
    pub(super) fn same_kind(&self, actor: ActorLabel, message: &'static str) -> Self {
        self.relabel(actor, message).coded(self.code())
    }

    /// Returns what the sender has recorded by [`handled`](AskError::handled).
    pub(in crate::messaging) fn noted_as_handled(&self) -> Option<bool> {
        self.facts()?.may_have_been_handled
    }

    /// Sets the result of [`may_have_been_handled`](AskError::may_have_been_handled). Allocates
    /// only if the variant says otherwise.
    #[cold]
    #[doc(hidden)]
    pub fn handled(self, maybe: bool) -> Self {
        if self.may_have_been_handled() == maybe {
            return self;
        }
        self.with(|facts| facts.may_have_been_handled = Some(maybe))
    }

    /// Returns the actor that has forwarded the ask, and the error of the forwarded ask.
    pub(in crate::messaging) fn forward_error(&self) -> Option<(&ActorLabel, &Failure)> {
        Some((self.actor()?, self.facts()?.forward_error.as_ref()?))
    }

    #[doc(hidden)]
    pub fn is_forwarded(&self) -> bool {
        self.forward_error().is_some()
    }

    /// Records that the ask was forwarded, and has failed with `error`.
    pub(in crate::messaging) fn forwarded(self, error: Failure) -> Self {
        self.with(|facts| facts.forward_error = Some(error))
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
    if error.is_forwarded()
        && let Some(root) = error.facts_mut().and_then(|it| it.forward_error.take())
    {
        return root;
    }
    error.into()
}
