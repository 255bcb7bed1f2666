//! Finds the traits that a declared error has, although `AskError` demands only `Debug`.
//!
//! Generated code calls `(&&&&&ErrorOf::<E>::NEW).text(error)` with the five traits in scope. The
//! compiler chooses the first that fits: `Error`, a box of an error, `Display`, `Debug`, or nothing.

use std::error::Error;
use std::fmt::{Debug, Display};
use std::marker::PhantomData;

use zctor_runtime::AskError;
use zctor_runtime::internals::{AnyError, Declared};

/// Selects the traits of errors of the type `E`.
#[doc(hidden)]
#[derive(Debug)]
pub struct ErrorOf<E>(PhantomData<fn() -> E>);

impl<E> ErrorOf<E> {
    /// The only value.
    pub const NEW: Self = ErrorOf(PhantomData);
}

/// For an `E` that implements `Error`.
#[doc(hidden)]
pub trait TextByError {
    /// Returns the `E` that `error` is or holds.
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>>;
}

impl<E: Error + 'static> TextByError for &&&&ErrorOf<E> {
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>> {
        failed::<E>(error).map(|error| Declared::Error(error, error))
    }
}

/// For an `E` that holds any error, such as `Failure` or anyhow's error.
#[doc(hidden)]
pub trait TextByBox {
    /// Returns the `E` that `error` is or holds.
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>>;
}

impl<E> TextByBox for &&&ErrorOf<E>
where
    E: AsRef<dyn Error + Send + Sync> + Display + Debug + 'static,
{
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>> {
        failed::<E>(error).map(|error| Declared::Error(error, error.as_ref()))
    }
}

/// For an `E` with `Display`.
#[doc(hidden)]
pub trait TextByDisplay {
    /// Returns the `E` that `error` is or holds.
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>>;
}

impl<E: Display + Debug + 'static> TextByDisplay for &&ErrorOf<E> {
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>> {
        failed::<E>(error).map(|error| Declared::Display(error))
    }
}

/// For an `E` with `Debug`.
#[doc(hidden)]
pub trait TextByDebug {
    /// Returns the `E` that `error` is or holds.
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>>;
}

impl<E: Debug + 'static> TextByDebug for &ErrorOf<E> {
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>> {
        failed::<E>(error).map(|error| Declared::Debug(error))
    }
}

/// No text: a handler cannot end by such an `E`, as that is no error.
#[doc(hidden)]
pub trait NoText {
    /// Returns None.
    fn text<'a>(&self, error: AnyError<'a>) -> Option<Declared<'a>>;
}

impl<E> NoText for ErrorOf<E> {
    fn text<'a>(&self, _: AnyError<'a>) -> Option<Declared<'a>> {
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
