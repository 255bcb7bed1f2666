//! [`StoreError`], and the future of calls on a store.

mod kind;

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use zctor::extend::CallError;
use zctor::sending::WaitInHandler;

pub use self::kind::ErrorKind;

/// The future of a call on a store. Await it, or block on it with `.wait()`.
pub type Pending<T> = zctor::extend::Pending<T, StoreError>;

/// The error of a call on a [`Store`](crate::Store). Its message names the file or key, and the
/// remedy.
///
/// Messages to durable actors fail with `AskError` instead.
///
/// # Examples
///
/// Decide by the [`kind`](StoreError::kind). Log the text instead of sending it to a client, because it can name
/// your database.
///
/// ```
/// # use zctor::System;
/// use zctor_durable::{ErrorKind, Store};
///
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// let empty = Store::memory(&system);
/// let error = empty.retire("Coupon").await.unwrap_err();
/// assert_eq!(error.kind(), ErrorKind::InvalidInput);
/// eprintln!("{error}");
/// # system.shutdown().await
/// # }
/// ```
#[derive(Clone)]
pub struct StoreError {
    text: Arc<str>,
    source: Option<Arc<dyn Error + Send + Sync>>,
    kind: ErrorKind,
    origin: ErrorOrigin,
}

#[derive(Clone, Copy, PartialEq)]
enum ErrorOrigin {
    /// The database or its driver has failed. The text names the action up to this position.
    Database(usize),
    LostFence,
    Elsewhere,
}

impl StoreError {
    /// The action of a failed connection or login.
    pub(crate) const CONNECT: &str = "connect to";

    /// Returns the cause, for example to choose an HTTP status.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    pub(crate) fn of_kind(kind: ErrorKind, text: impl fmt::Display) -> StoreError {
        StoreError {
            text: text.to_string().into(),
            source: None,
            kind,
            origin: ErrorOrigin::Elsewhere,
        }
    }

    pub(crate) fn unavailable(text: impl fmt::Display) -> StoreError {
        StoreError::of_kind(ErrorKind::Unavailable, text)
    }

    pub(crate) fn configuration(text: impl fmt::Display) -> StoreError {
        StoreError::of_kind(ErrorKind::Configuration, text)
    }

    pub(crate) fn invalid_input(text: impl fmt::Display) -> StoreError {
        StoreError::of_kind(ErrorKind::InvalidInput, text)
    }

    pub(crate) fn unstorable(text: impl fmt::Display) -> StoreError {
        StoreError::of_kind(ErrorKind::Unstorable, text)
    }

    pub(crate) fn unreadable(text: impl fmt::Display) -> StoreError {
        StoreError::of_kind(ErrorKind::Unreadable, text)
    }

    /// Returns the error of a node that must join again, although the database works.
    pub(crate) fn lost_fence(text: &str) -> StoreError {
        StoreError {
            origin: ErrorOrigin::LostFence,
            ..StoreError::unavailable(text)
        }
    }

    pub(crate) fn is_lost_fence(&self) -> bool {
        self.origin == ErrorOrigin::LostFence
    }

    /// Returns the error of a failed `action` of the database, such as "read".
    pub(crate) fn of_database(
        kind: ErrorKind,
        action: &str,
        rest: impl fmt::Display,
    ) -> StoreError {
        let action = format!("cannot {action} ");
        StoreError {
            origin: ErrorOrigin::Database(action.len()),
            ..StoreError::of_kind(kind, format_args!("{action}{rest}"))
        }
    }

    pub(crate) fn is_from_database(&self) -> bool {
        matches!(self.origin, ErrorOrigin::Database(_))
    }

    pub(crate) fn is_from_connecting(&self) -> bool {
        matches!(self.origin, ErrorOrigin::Database(end) if self.text[..end].contains(Self::CONNECT))
    }

    /// Returns the part of the text that is the same for a read and a write with one cause.
    pub(crate) fn without_action(&self) -> &str {
        match self.origin {
            ErrorOrigin::Database(start) => &self.text[start..],
            ErrorOrigin::LostFence | ErrorOrigin::Elsewhere => &self.text,
        }
    }

    /// Adds a cause that the text does not yet name.
    pub(crate) fn caused_by(self, cause: impl Error + Send + Sync + 'static) -> StoreError {
        StoreError {
            text: format!("{}: {cause}", self.text).into(),
            source: Some(Arc::new(cause)),
            ..self
        }
    }

    /// Returns an error of the same kind that has this one as its cause.
    pub(crate) fn context(self, text: impl fmt::Display) -> StoreError {
        StoreError::of_kind(self.kind, text).caused_by(self)
    }

    pub(crate) fn with_kind(self, kind: ErrorKind) -> StoreError {
        StoreError { kind, ..self }
    }

    pub(crate) fn with_remedy(mut self, remedy: &str) -> StoreError {
        self.text = format!("{}; {remedy}", self.text).into();
        self
    }
}

impl CallError for StoreError {
    fn timeout(call: String, limit: Duration) -> Self {
        StoreError::unavailable(format_args!(
            "{call} took longer than {limit:?}, and may still take effect"
        ))
    }

    fn wait_in_handler(refusal: WaitInHandler) -> Self {
        StoreError::of_kind(ErrorKind::Other, "the store was not called").caused_by(refusal)
    }
}

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl fmt::Debug for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "StoreError({self})")
    }
}

impl Error for StoreError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(&**self.source.as_ref()?)
    }
}
