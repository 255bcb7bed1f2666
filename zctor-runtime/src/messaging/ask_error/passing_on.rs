//! Passes an [`AskError`] on: to the caller of a function, or to an HTTP client.

use crate::messaging::ask_error::AskError;

/// The words by which zctor-codec refuses a variant. Only that message says so, because another node sends no more than the text.
const UNKNOWN_VARIANT: &str = "` has no remote variant `";

impl<E> AskError<E> {
    /// Converts the declared error, and keeps every other variant.
    ///
    /// ```
    /// let error = zctor::AskError::Failed(404).map_err(|code| format!("status {code}"));
    /// assert_eq!(error.into_failed().unwrap(), "status 404");
    /// ```
    pub fn map_err<F>(self, convert: impl FnOnce(E) -> F) -> AskError<F> {
        self.without_failed()
            .unwrap_or_else(|error| AskError::Failed(convert(error)))
    }

    /// Returns the HTTP status for a request that has failed with this error.
    ///
    /// Only a request that was [certainly not handled](AskError::may_have_been_handled) gets a status that invites a
    /// retry:
    ///
    /// | status | error |
    /// |---|---|
    /// | 429 | not handled: `Limited` |
    /// | 400 | not handled: `Encoding`, for example because the message is too large |
    /// | 503 | not handled: `Full`, `CircuitOpen`, `Stopped`, `Timeout`, `Unreachable`, `Unavailable`, and `Encoding` of a variant that an older node does not know |
    /// | 504 | `Timeout` of a message that may still be handled |
    /// | 500 | all others |
    ///
    /// Only you know what a declared error means, so match `Failed` first, which otherwise is 500. With 429 and 503,
    /// send [`retry_after`](AskError::retry_after) as the header `Retry-After`.
    #[must_use]
    pub fn http_status(&self) -> u16 {
        match self {
            AskError::Timeout { .. } if self.may_have_been_handled() => 504,
            _ if self.may_have_been_handled() => 500,
            AskError::Limited { .. } => 429,
            AskError::Encoding { problem, .. } if !problem.contains(UNKNOWN_VARIANT) => 400,
            AskError::Deadlock { .. }
            | AskError::WaitInHandler { .. }
            | AskError::WaitInRuntime { .. } => 500,
            _ => 503,
        }
    }
}

/// Separates the declared error of an ask from the failure to get a reply, so that `??` passes each on with its own
/// type.
///
/// A single `?` passes on the whole [`AskError`], which has the message of a declared error, but hides its type
/// from `downcast_ref` and `From`.
///
/// ```
/// use std::num::ParseIntError;
/// use zctor::prelude::*;
/// use zctor::sending::Nested;
///
/// #[actor]
/// enum Parser { #[reply(u32, error = ParseIntError)] Parse(String) }
/// # struct ParserState;
/// # #[handlers] impl ParserActor for ParserState {
/// #     fn parse(&self, value: String) -> Result<u32, ParseIntError> { value.parse() }
/// # }
///
/// async fn double(parser: &ParserHandle, text: &str) -> zctor::Result<u32> {
///     Ok(2 * parser.parse(text.to_owned()).await.nested()??)
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// # let parser = Parser::spawn(&system, ParserState);
///
/// let error = zctor::wait(double(&parser, "x"))?.unwrap_err();
/// assert!(error.downcast_ref::<ParseIntError>().is_some());
/// # system.shutdown().wait() }
/// ```
pub trait Nested<T, E> {
    /// Returns the handler's own `Result`.
    ///
    /// # Errors
    /// If the ask got no reply: every variant but `Failed`.
    fn nested(self) -> Result<Result<T, E>, AskError>;
}

impl<T, E> Nested<T, E> for Result<T, AskError<E>> {
    fn nested(self) -> Result<Result<T, E>, AskError> {
        match self.map_err(AskError::without_failed) {
            Ok(reply) => Ok(Ok(reply)),
            Err(Err(declared)) => Ok(Err(declared)),
            Err(Ok(error)) => Err(error),
        }
    }
}

/// The declared error of a reply, into which `forward` converts the error `E` of an ask.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`forward` cannot convert the ask's error `{E}` into the reply's error `{Self}`",
    label = "`{Self}` does not implement `From<{E}>`",
    note = "convert it yourself: `ask.forward_with(reply, |error| …)`",
    note = "a variant that declares no error has the error `Infallible`: for such an ask, write `|never| match never {{}}`"
)]
pub trait ForwardedError<E>: Send + 'static {
    fn of_forwarded(error: E) -> Self;
}

#[diagnostic::do_not_recommend]
impl<E, F: From<E> + Send + 'static> ForwardedError<E> for F {
    fn of_forwarded(error: E) -> F {
        F::from(error)
    }
}
