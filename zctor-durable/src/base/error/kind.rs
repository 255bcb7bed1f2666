//! [`ErrorKind`]: the cause of an error, as a value that a program can match.

use std::error::Error;
use std::fmt::Debug;

use zctor::{AskError, extend};

/// The cause of a failed call to a durable actor, or of a [`StoreError`](crate::StoreError).
///
/// Match it to choose an HTTP status. It does not say whether a change was stored: the variant of
/// `AskError` [does](crate::guide::durable_reference#errors-of-a-call).
/// [The guide](crate::guide::durable#errors-of-a-durable-actor) has a status for each kind.
///
/// # Examples
///
/// With the `Wallet` of the [crate's example](crate):
///
/// ```
#[doc = include_str!("../../hidden_wallet.txt")]
/// use zctor_durable::ErrorKind;
///
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// # let wallets = Wallet::durable(&store, |_| WalletState::default()).await?;
/// let alice = wallets.get("alice");
/// alice.deposit(100).id("request-1").await?;
///
/// let other_amount = alice.deposit(5).id("request-1").await.unwrap_err();
/// assert_eq!(ErrorKind::of(&other_amount), ErrorKind::ReusedId);
///
/// let overdrawn = alice.transfer("bob".to_owned(), 500).await.unwrap_err();
/// assert_eq!(ErrorKind::of(&overdrawn), ErrorKind::Declared);
///
/// let long_key = wallets.get("x".repeat(600)).deposit(5).await.unwrap_err();
/// assert_eq!(ErrorKind::of(&long_key), ErrorKind::InvalidInput);
/// # system.shutdown().await
/// # }
/// ```
// Nodes exchange the numbers, so they never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The handler has replied with its declared error, which is in `AskError::Failed`.
    Declared = 1,
    /// A key, an ID, a message, a cursor or another argument is invalid or too large.
    InvalidInput = 2,
    /// The ID of the call, job or tell was used for another message to the same key or worker.
    ReusedId = 3,
    /// The handler has made a state, reply, row, tell or timer that cannot be stored, for example
    /// because it is too large, or because a constraint in the database refuses it.
    Unstorable = 4,
    /// The handler has returned an undeclared error, or has exceeded its `handler_timeout`.
    HandlerFailed = 5,
    /// The handler, a view or the factory has panicked.
    Panic = 6,
    /// A stored value, or a reply from a receipt or another node, is damaged or does not fit this program's types.
    Unreadable = 7,
    /// The database or a node is down, overloaded or slow, or a rollout is under way, so a retry may
    /// succeed. A command may have been applied, so repeat it with the same ID.
    ///
    /// This is not the same as `AskError::Unavailable`: it includes timeouts and unknown outcomes. A state with a
    /// higher [version](crate::DurableBuilder::version) than this program's has this kind too.
    Unavailable = 8,
    /// The store's location, a setting, a role's rights or the database's schema must be corrected. Only a
    /// `StoreError` has this kind. Calls and repairs are `Unavailable` meanwhile, as in any outage of the store.
    Configuration = 9,
    /// Any other cause, such as a deadlock. Match it with `_`, because a later version
    /// may give such a cause another kind.
    Other = 10,
}

impl ErrorKind {
    /// Returns the kind of an error from a durable actor's handle or watch.
    ///
    /// The errors of a watch do not carry their cause. So there, `AskError::Rejected` has the kind `Other`, even
    /// after a panic, and `AskError::Unavailable` has the kind `Unavailable`, even for an unreadable state.
    #[must_use]
    pub fn of<E: Debug>(error: &AskError<E>) -> ErrorKind {
        // An ordinary actor has forwarded the ask.
        if extend::is_forwarded(error) {
            let cause = error.source().and_then(|it| it.downcast_ref::<AskError>());
            return cause.map_or(ErrorKind::Other, ErrorKind::of);
        }
        ErrorKind::from_code(extend::error_code(error)).unwrap_or_else(|| match error {
            AskError::Failed(_) => ErrorKind::Declared,
            AskError::Crashed { .. } => ErrorKind::Panic,
            AskError::Encoding { .. } if error.may_have_been_handled() => ErrorKind::Unreadable,
            AskError::Encoding { .. } => ErrorKind::InvalidInput,
            AskError::Timeout { .. }
            | AskError::Stopped { .. }
            | AskError::Full { .. }
            | AskError::NoReply { .. }
            | AskError::CircuitOpen { .. }
            | AskError::Limited { .. }
            | AskError::Unreachable { .. }
            | AskError::NodeLeft { .. }
            | AskError::Unavailable { .. }
            | AskError::OutcomeUnknown { .. } => ErrorKind::Unavailable,
            _ => ErrorKind::Other,
        })
    }

    pub(crate) fn code(self) -> u8 {
        self as u8
    }

    /// Returns None for 0, and for the codes of later releases.
    pub(crate) fn from_code(code: u8) -> Option<ErrorKind> {
        use ErrorKind::*;
        let all = [
            Declared,
            InvalidInput,
            ReusedId,
            Unstorable,
            HandlerFailed,
            Panic,
            Unreadable,
            Unavailable,
            Configuration,
            Other,
        ];
        all.into_iter().find(|kind| kind.code() == code)
    }
}
