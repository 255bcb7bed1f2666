//! Texts of the errors that asks are answered with, by the traits that these errors have.
//!
//! Generated code calls `(&&&ErrorOf::<E>::NEW).text(error)` with the three traits in scope. The
//! compiler chooses the first that fits: `Display`, `Debug`, or no text.

use std::fmt::{Debug, Display};
use std::marker::PhantomData;

use crate::exit::poll_errors::AnyError;
use crate::messaging::ask_error::AskError;

/// Selects the text for errors of the type `E`.
#[doc(hidden)]
#[derive(Debug)]
pub struct ErrorOf<E>(PhantomData<fn() -> E>);

impl<E> ErrorOf<E> {
    /// The only value.
    pub const NEW: Self = ErrorOf(PhantomData);
}

/// Text of an `E` with `Display`.
#[doc(hidden)]
pub trait TextByDisplay {
    /// Returns the text of the `E` in an `AskError::Failed`.
    fn text(&self, error: AnyError<'_>) -> Option<String>;
}

impl<E: Display + Debug + 'static> TextByDisplay for &&ErrorOf<E> {
    fn text(&self, error: AnyError<'_>) -> Option<String> {
        failed::<E>(error).map(ToString::to_string)
    }
}

/// Text of an `E` with `Debug`.
#[doc(hidden)]
pub trait TextByDebug {
    /// Returns the text of the `E` in an `AskError::Failed`.
    fn text(&self, error: AnyError<'_>) -> Option<String>;
}

impl<E: Debug + 'static> TextByDebug for &ErrorOf<E> {
    fn text(&self, error: AnyError<'_>) -> Option<String> {
        failed::<E>(error).map(|error| format!("{error:?}"))
    }
}

/// No text: a handler cannot end by such an `E`, as that is no error.
#[doc(hidden)]
pub trait NoText {
    /// Returns None.
    fn text(&self, error: AnyError<'_>) -> Option<String>;
}

impl<E> NoText for ErrorOf<E> {
    fn text(&self, _: AnyError<'_>) -> Option<String> {
        None
    }
}

fn failed<E: Debug + 'static>(error: AnyError<'_>) -> Option<&E> {
    match error {
        AnyError::Declared(error) => error.downcast_ref(),
        AnyError::OfCaller(error) => match error.downcast_ref::<AskError<E>>()? {
            AskError::Failed(error) => Some(error),
            _ => None,
        },
    }
}
