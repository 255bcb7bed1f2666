//! [`StoreError`], and the future of calls on a store.

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use zctor::WaitInHandler;
use zctor::extend::CallError;

/// The future of a call on a store. Await it, or block on it with `.wait()`.
pub type Pending<T> = zctor::extend::Pending<T, StoreError>;

/// The error of a call on a [`Store`](crate::Store). Its message names the file or key, and the
/// remedy.
///
/// Messages to durable actors fail with `AskError` instead.
#[derive(Clone)]
pub struct StoreError {
    text: Arc<str>,
    source: Option<Arc<dyn Error + Send + Sync>>,
    /// True if the database works, but this node has lost its fence and must join again.
    pub(crate) is_lost_fence: bool,
    is_invalid_input: bool,
}

impl StoreError {
    /// Returns true if a read of [`Rows`](crate::Rows) has an invalid cursor, limit or condition, or if a
    /// look at a key or the change of a message has an invalid argument. A retry would not help, so answer the client with status 400.
    #[must_use]
    pub fn is_invalid_input(&self) -> bool {
        self.is_invalid_input
    }

    pub(crate) fn invalid_input(text: impl fmt::Display) -> StoreError {
        StoreError {
            is_invalid_input: true,
            ..StoreError::new(text)
        }
    }

    pub(crate) fn new(text: impl fmt::Display) -> StoreError {
        let (text, source) = (text.to_string().into(), None);
        StoreError {
            text,
            source,
            is_lost_fence: false,
            is_invalid_input: false,
        }
    }

    /// Returns an error whose text does not yet name the cause.
    pub(crate) fn caused(
        text: impl fmt::Display,
        cause: impl Error + Send + Sync + 'static,
    ) -> Self {
        StoreError {
            text: format!("{text}: {cause}").into(),
            source: Some(Arc::new(cause)),
            is_lost_fence: false,
            is_invalid_input: false,
        }
    }

    pub(crate) fn with_remedy(mut self, remedy: &str) -> StoreError {
        self.text = format!("{}; {remedy}", self.text).into();
        self
    }
}

impl CallError for StoreError {
    fn timeout(call: String, limit: Duration) -> Self {
        StoreError::new(format_args!(
            "{call} took longer than {limit:?}, and may still take effect"
        ))
    }

    fn wait_in_handler(refusal: WaitInHandler) -> Self {
        StoreError::caused("the store was not called", refusal)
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
