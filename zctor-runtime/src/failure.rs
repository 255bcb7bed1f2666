//! [`Failure`]: any error, in one small type.
//!
//! It takes everything that converts into a boxed error. So it cannot be an error itself, nor
//! convert into `Box<dyn Error + Send + Sync>` by `From`: it would convert into itself in two ways.
//! [`Failure::into`] has that conversion, and two features convert it into the errors of anyhow and
//! eyre.

use std::cell::Cell;
use std::error::Error;
use std::fmt;

use crate::util::in_full::in_full;

/// The end of the reason of a rejection for which no handler is to blame. It is a part of the string, so that it
/// passes between nodes of any release.
pub const NO_HANDLER: &str = " (no handler ran)";

/// The cause of an error by which a stop refuses something, unless an `ExitReason` is that cause. The error says so
/// itself, so reports leave this cause out.
#[derive(Debug)]
pub struct RefusedByStop;

impl fmt::Display for RefusedByStop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("refused because of a stop")
    }
}

impl Error for RefusedByStop {}

/// A boxed error of any type, similar to `anyhow::Error`. Handlers can return it, and every zctor
/// error converts into it.
///
/// `?` converts every [`std::error::Error`] that is `Send + Sync + 'static` into a `Failure`, as
/// well as anyhow and eyre errors, boxed errors and strings. Like other catch-all error types,
/// `Failure` does not implement [`Error`] itself; [`as_error`](Failure::as_error) returns the inner
/// error.
///
/// `?` also converts a `Failure` into a `Box<dyn Error>`, and with the features `anyhow` and `eyre`
/// into their errors. To get a `Box<dyn Error + Send + Sync>`, call [`into`](Failure::into) or
/// [`into_error`](Failure::into_error): `result.map_err(Failure::into_error)?`. Each conversion
/// keeps the chain of causes.
///
/// ```
/// use zctor::Failure;
///
/// fn parse(text: &str) -> Result<u16, Failure> {
///     Ok(text.parse::<u16>()?)
/// }
/// assert_eq!(parse("80").unwrap(), 80);
/// assert_eq!(parse("x").unwrap_err().to_string(), "invalid digit found in string");
/// ```
pub struct Failure(BoxedError);

type BoxedError = Box<dyn Error + Send + Sync>;

/// A `Result` whose error defaults to `Failure`, so that `?` works on any error.
///
/// ```
/// fn main() -> zctor::Result<()> {
///     let port: u16 = "8080".parse()?;
///     assert_eq!(port, 8080);
///     Ok(())
/// }
/// ```
pub type Result<T, E = Failure> = std::result::Result<T, E>;

impl Failure {
    /// Creates a failure from a message.
    ///
    /// ```
    /// let failure = zctor::Failure::msg("the shelf is empty");
    /// assert_eq!(failure.to_string(), "the shelf is empty");
    /// ```
    #[must_use]
    pub fn msg(text: impl Into<String>) -> Failure {
        Failure(text.into().into())
    }

    /// Returns the error inside.
    ///
    /// ```
    /// let failure = zctor::Failure::msg("no such till");
    /// assert!(failure.as_error().source().is_none());
    /// ```
    #[must_use]
    pub fn as_error(&self) -> &(dyn Error + Send + Sync + 'static) {
        &*self.0
    }

    /// Returns the error inside, if it is an `E`.
    ///
    /// ```
    /// let failure = zctor::Failure::from("x".parse::<u8>().unwrap_err());
    /// assert!(failure.downcast_ref::<std::num::ParseIntError>().is_some());
    /// assert!(failure.downcast_ref::<std::fmt::Error>().is_none());
    /// ```
    #[must_use]
    pub fn downcast_ref<E: Error + 'static>(&self) -> Option<&E> {
        self.0.downcast_ref()
    }

    /// Returns the error inside by value, if it is an `E`.
    ///
    /// # Errors
    /// Returns the failure unchanged if the inner error is not an `E`.
    ///
    /// ```
    /// let failure = zctor::Failure::from("x".parse::<u8>().unwrap_err());
    /// let failure = failure.downcast::<std::fmt::Error>().unwrap_err();
    /// assert!(failure.downcast::<std::num::ParseIntError>().is_ok());
    /// ```
    pub fn downcast<E: Error + 'static>(self) -> std::result::Result<E, Failure> {
        self.0.downcast().map(|error| *error).map_err(Failure)
    }

    /// Returns the inner error by value, for functions that return a
    /// `Box<dyn Error + Send + Sync>`.
    ///
    /// ```
    /// use std::error::Error;
    /// use zctor::prelude::*;
    ///
    /// fn run() -> Result<(), Box<dyn Error + Send + Sync>> {
    ///     let system = System::new().map_err(Failure::into_error)?;
    ///     system.shutdown().wait().map_err(Failure::into_error)
    /// }
    /// # run().unwrap();
    /// ```
    #[must_use]
    pub fn into_error(self) -> Box<dyn Error + Send + Sync> {
        self.0
    }

    /// Converts into everything that a `Failure` converts into by [`Into`], and
    /// into a `Box<dyn Error + Send + Sync>`.
    ///
    /// The conversion into that box needs a method, because it cannot be a `From` impl: everything
    /// that converts into the box also converts into a `Failure`, so a `Failure` would convert into
    /// itself in two ways.
    ///
    /// ```
    /// use std::error::Error;
    ///
    /// let failure = zctor::Failure::msg("the shelf is empty");
    /// let error: Box<dyn Error + Send + Sync> = failure.into();
    /// assert_eq!(error.to_string(), "the shelf is empty");
    /// ```
    #[must_use]
    pub fn into<T: FromFailure>(self) -> T {
        T::from_failure(self)
    }
}

/// A type that [`Failure::into`] converts into.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "a `Failure` does not convert into `{Self}`",
    label = "this type has no `From<Failure>`",
    note = "anyhow's and eyre's errors have it with the features `anyhow` and `eyre` of zctor"
)]
pub trait FromFailure {
    #[doc(hidden)]
    fn from_failure(failure: Failure) -> Self;
}

#[diagnostic::do_not_recommend]
impl<T> FromFailure for T
where
    Failure: Into<T>,
{
    fn from_failure(failure: Failure) -> T {
        Into::into(failure)
    }
}

impl FromFailure for BoxedError {
    fn from_failure(failure: Failure) -> BoxedError {
        failure.0
    }
}

/// Converts every [`Error`] that is `Send + Sync + 'static`, and anything else that converts into a
/// boxed error, such as anyhow and eyre errors and strings.
impl<E: Into<Box<dyn Error + Send + Sync>>> From<E> for Failure {
    fn from(error: E) -> Failure {
        Failure(error.into())
    }
}

impl From<Failure> for Box<dyn Error> {
    fn from(failure: Failure) -> Box<dyn Error> {
        failure.0
    }
}

#[cfg(feature = "anyhow")]
impl From<Failure> for anyhow::Error {
    fn from(failure: Failure) -> anyhow::Error {
        anyhow::anyhow!(failure.0)
    }
}

#[cfg(feature = "eyre")]
impl From<Failure> for eyre::Report {
    fn from(failure: Failure) -> eyre::Report {
        eyre::eyre!(failure.0)
    }
}

thread_local! {
    static HAS_SHOWN_UNDELIVERED: Cell<bool> = const { Cell::new(false) };
}

/// Called by the `Display` of each error that contains an undelivered message.
pub(crate) fn note_undelivered() {
    HAS_SHOWN_UNDELIVERED.set(true);
}

impl Failure {
    /// Returns true if this error or one of its causes contains an undelivered message. Those errors are generic, so
    /// no downcast finds them. They make themselves known when they are displayed.
    pub(crate) fn has_undelivered(&self) -> bool {
        HAS_SHOWN_UNDELIVERED.set(false);
        self.visit_causes(&mut |_, _| {});
        HAS_SHOWN_UNDELIVERED.get()
    }

    /// Calls `visit` with the error and then with each cause, and with their messages. Skips a
    /// cause whose message is part of the one before.
    fn visit_causes(&self, visit: &mut dyn FnMut(&(dyn Error + 'static), &str)) {
        let mut shown = String::new();
        let mut next = Some(self.as_error() as &(dyn Error + 'static));
        while let Some(error) = next.filter(|it| !it.is::<RefusedByStop>()) {
            let text = in_full(|| error.to_string());
            if shown.is_empty() || !quotes(&shown, &text) {
                visit(error, &text);
                shown = text;
            }
            next = error.source();
        }
    }
}

/// Returns true if `message` ends with `cause`, or has it between a colon and a deeper cause or an
/// advice, as in `cannot listen: no such port; choose another`.
fn quotes(message: &str, cause: &str) -> bool {
    message.ends_with(cause)
        || message.contains(&format!(": {cause}: "))
        || message.contains(&format!(": {cause}; "))
}

/// An error and its causes on one line: `the price is unreadable: invalid digit
/// found in string`. A cause that an error names itself is not repeated.
pub(crate) struct WithCauses<'a>(pub(crate) &'a Failure);

impl WithCauses<'_> {
    /// Returns the text, with what `describe` says of an error in place of the
    /// error's own words.
    pub(crate) fn text(
        &self,
        describe: &mut dyn FnMut(&(dyn Error + 'static)) -> Option<String>,
    ) -> String {
        let mut all = String::new();
        self.0.visit_causes(&mut |error, text| {
            if !all.is_empty() {
                all.push_str(": ");
            }
            all.push_str(&in_full(|| describe(error)).unwrap_or_else(|| text.to_owned()));
        });
        all
    }
}

impl fmt::Display for WithCauses<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text(&mut |_| None))
    }
}

/// `{}` formats only the error's own message. `{:#}` adds its causes on the same line, for a log.
impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match f.alternate() {
            true => WithCauses(self).fmt(f),
            false => fmt::Display::fmt(&self.0, f),
        }
    }
}

impl AsRef<dyn Error + Send + Sync> for Failure {
    fn as_ref(&self) -> &(dyn Error + Send + Sync + 'static) {
        self.as_error()
    }
}

/// Formats the message and its causes for people to read, because `main` prints this format when it
/// returns a failure. A cause that is already part of an error's message is not repeated.
impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (mut written, mut before) = (Ok(()), "");
        self.visit_causes(&mut |_, text| {
            written = written.and_then(|()| write!(f, "{before}{text}"));
            before = "\n  caused by: ";
        });
        written
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug)]
    struct Layer(&'static str, Option<Box<Layer>>);

    impl fmt::Display for Layer {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }
    }

    impl Error for Layer {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            self.1.as_deref().map(|layer| layer as _)
        }
    }

    #[test]
    fn causes_are_shown_once() {
        let shown = |texts: &[&'static str]| {
            let layer = texts
                .iter()
                .rev()
                .fold(None, |inner, text| Some(Box::new(Layer(text, inner))));
            WithCauses(&Failure::from(*layer.unwrap())).to_string()
        };
        assert_eq!(shown(&["no price"]), "no price");
        assert_eq!(shown(&["no price", "no file"]), "no price: no file");
        assert_eq!(
            shown(&["no price: no file", "no file"]),
            "no price: no file"
        );
        assert_eq!(
            shown(&["no price: no file", "no file", "no disk"]),
            "no price: no file: no disk"
        );
    }
}
