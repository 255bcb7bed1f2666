//! A crash: the actor, what it was doing, and the panic or error.
//!
//! Only the panic hook knows the *site* of a panic: its location and backtrace. The hook cannot
//! change the payload, so it leaves the site with its thread, where the code that catches the panic
//! finds it by its text.

use std::any::Any;
use std::backtrace::Backtrace;
use std::cell::Cell;
use std::error::Error;
use std::fmt;
use std::sync::Arc;

use crate::exit::is_refusal;
use crate::failure::{Failure, RefusedByStop, WithCauses};
use crate::id::ActorLabel;
use crate::util::catch_panic::{self, Contained};
use crate::util::in_full::in_full;

/// The panic or error that crashed an actor.
#[derive(Clone)]
pub struct Crash(Arc<Report>);

struct Report {
    actor: ActorLabel,
    place: Place,
    batch: Option<usize>,
    /// The actor has kept its state, by `on_error = resume`. Users never get such a report.
    is_resumed: bool,
    /// Contained, as the drop of the user's error may panic.
    cause: Contained<Cause>,
}

/// The location of an actor in its own code: the handler or hook that was running, for example when
/// the actor crashed.
#[doc(alias = "Location")]
#[doc(alias = "CrashSite")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Place {
    /// The future that makes the state: see
    /// [`Spawn::spawn_from`](crate::Spawn::spawn_from).
    State,
    /// The hook `on_start`.
    Start,
    /// The hook `on_restart`.
    Restart,
    /// The factory of a supervised child. The string is the name of the child's declaration, or of
    /// its protocol if it has no declaration.
    Factory(&'static str),
    /// The start of the children of a supervisor.
    Children,
    /// The handler of this message.
    Message(&'static str),
    /// The hook `ready`, called for this message.
    Ready(&'static str),
    /// The function that makes the message of a timer.
    Timer,
    /// A future given to `pipe`, or a stream given to `attach`.
    Pipe,
    /// The function that makes the message of a monitor or of a link.
    Notice,
    /// The hook `on_stop`.
    Stop,
    /// The start of the actor's dedicated thread.
    Thread,
    /// The future of a `Task`.
    Task,
}

/// Displays as a phrase, such as ``in the handler of `Add` ``.
impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Place::State => f.write_str("in the future that makes its state"),
            Place::Start => f.write_str("in `on_start`"),
            Place::Restart => f.write_str("in `on_restart`"),
            Place::Factory(_) => f.write_str("in its factory"),
            Place::Children => f.write_str("at the start of its children"),
            Place::Message(name) => write!(f, "in the handler of `{name}`"),
            Place::Ready(name) => write!(f, "in `ready`, asked for `{name}`"),
            Place::Timer => f.write_str("in the maker of a timer's message"),
            Place::Pipe => f.write_str("in a future or stream that it was given"),
            Place::Notice => f.write_str("in the maker of a notice's message"),
            Place::Stop => f.write_str("in `on_stop`"),
            Place::Thread => f.write_str("at the start of its thread"),
            Place::Task => f.write_str("in its future"),
        }
    }
}

pub enum Cause {
    /// The text of a panic, and its site if backtraces are captured.
    Panic(String, Option<Arc<PanicSite>>),
    Error(Failure),
    /// The error that an ask was answered with, and a text that names the ask.
    Ask(Failure, String),
}

/// Advice for a panic of tokio that finds no runtime.
#[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
const NO_TOKIO: &str = "; with the feature `tokio` of zctor, handlers run inside one";
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
const NO_TOKIO: &str = "; a simulation has none, as its time is virtual: use \
     `ctx.system().sleep(…)`, and doubles for what talks to the network";

impl Cause {
    pub fn panic(payload: Payload) -> Cause {
        let (payload, site) = take_site(payload);
        Cause::Panic(Cause::take_text(payload), site.map(Arc::new))
    }

    /// Returns the cause of a panic that stays to be resumed, without its site.
    pub(crate) fn of_resumed_panic(payload: &(dyn Any + Send)) -> Cause {
        let original = payload
            .downcast_ref::<WithSite>()
            .map_or(payload, |both| &*both.0);
        Cause::Panic(Cause::text_of(original), None)
    }

    /// Returns the text of a panic, and drops its payload.
    pub fn take_text(payload: Payload) -> String {
        let text = Cause::text_of(&*payload);
        // The payload is the user's: its drop may panic as well.
        catch_panic::dispose(payload);
        text
    }

    /// Returns the text of a panic.
    pub fn text_of(payload: &(dyn Any + Send)) -> String {
        let text = text(payload).unwrap_or("a value that is not a text");
        // Tokio says this of its timers, sockets and tasks alike.
        if text.starts_with("there is no reactor running") {
            return format!("{text}{NO_TOKIO}");
        }
        text.to_owned()
    }
}

/// The number of sites that a thread keeps: drops may panic while the first panic unwinds.
const KEPT_SITES: usize = 4;

type Payload = Box<dyn Any + Send>;

thread_local! {
    /// The last panics of this thread, with their texts.
    static SITES: Cell<Vec<(Option<String>, PanicSite)>> = const { Cell::new(Vec::new()) };
}

#[allow(missing_debug_implementations)]
pub struct PanicSite {
    pub location: String,
    pub backtrace: Option<Backtrace>,
}

/// The payload of a panic that is resumed on another thread.
struct WithSite(Payload, PanicSite);

/// Returns the text of a panic, if its payload is one.
fn text(payload: &(dyn Any + Send)) -> Option<&str> {
    let text = payload.downcast_ref::<&str>().copied();
    text.or_else(|| payload.downcast_ref::<String>().map(String::as_str))
}

fn take_sites() -> Vec<(Option<String>, PanicSite)> {
    SITES.try_with(Cell::take).unwrap_or_default()
}

/// Keeps the site of a panic of this thread. A panic without one discards the earlier sites, so
/// that it is not taken for one of them.
pub fn keep_site(payload: &(dyn Any + Send), site: Option<PanicSite>) {
    let mut sites = take_sites();
    if let Some(site) = site {
        sites.truncate(KEPT_SITES - 1);
        sites.insert(0, (text(payload).map(str::to_owned), site));
        // A thread that ends has no crash to report.
        let _ = SITES.try_with(|kept| kept.set(sites));
    }
}

/// Returns the original payload of a panic that this thread has just caught, and its site.
fn take_site(payload: Payload) -> (Payload, Option<PanicSite>) {
    match payload.downcast::<WithSite>() {
        Ok(both) => (both.0, Some(both.1)),
        Err(payload) => {
            let mut sites = take_sites().into_iter();
            let found = sites.find(|(kept, _)| kept.as_deref() == text(&*payload));
            (payload, found.map(|(_, site)| site))
        }
    }
}

/// Packs the site into the payload, for a panic that the task of an actor is to resume.
pub(crate) fn attach_site(payload: Payload) -> Payload {
    match take_site(payload) {
        (payload, Some(site)) => Box::new(WithSite(payload, site)),
        (payload, None) => payload,
    }
}

impl Crash {
    #[doc(hidden)]
    pub fn new(actor: ActorLabel, place: Place, cause: Cause) -> Crash {
        Crash(Arc::new(Report {
            actor,
            place,
            batch: None,
            is_resumed: false,
            cause: Contained::new(cause),
        }))
    }

    /// Sets the size of the batch that the handler had. For a crash without clones.
    pub(crate) fn with_batch(mut self, batch: Option<usize>) -> Crash {
        if let Some(report) = Arc::get_mut(&mut self.0) {
            report.batch = batch;
        }
        self
    }

    /// Marks an error after which the actor continues. For a crash without clones.
    pub(crate) fn resumed(mut self, is_resumed: bool) -> Crash {
        if let Some(report) = Arc::get_mut(&mut self.0) {
            report.is_resumed = is_resumed;
        }
        self
    }

    pub(crate) fn is_resumed(&self) -> bool {
        self.0.is_resumed
    }

    /// Returns the crash as other actors get it: with the text of the error in place of the
    /// error, and not too long.
    ///
    /// Actors that ask one another pass on the crashes that they are told of, and would otherwise
    /// keep the errors of all of them in memory.
    pub(crate) fn truncated(&self) -> Crash {
        let cause = match &*self.0.cause {
            Cause::Panic(text, site) => Cause::Panic(truncate(text), site.clone()),
            Cause::Error(failure) => Cause::Error(summary(failure, &WithCauses(failure))),
            Cause::Ask(failure, text) => Cause::Error(summary(failure, text)),
        };
        Crash::new(self.actor().clone(), self.place(), cause)
            .with_batch(self.batch())
            .resumed(self.is_resumed())
    }

    /// Returns the actor that crashed.
    #[must_use]
    pub fn actor(&self) -> &ActorLabel {
        &self.0.actor
    }

    /// Returns what the actor was doing.
    #[must_use]
    pub fn place(&self) -> Place {
        self.0.place
    }

    /// Returns the size of the batch, if the actor crashed in a batch handler. All messages of that
    /// batch are lost.
    #[must_use]
    pub fn batch(&self) -> Option<usize> {
        self.0.batch
    }

    /// Returns the message of the panic or of the error.
    #[must_use]
    pub fn cause(&self) -> String {
        match &*self.0.cause {
            Cause::Panic(text, _) | Cause::Ask(_, text) => text.clone(),
            Cause::Error(failure) => in_full(|| failure.to_string()),
        }
    }

    /// Returns true if a panic caused the crash, and false if a returned error did.
    #[must_use]
    pub fn is_panic(&self) -> bool {
        matches!(*self.0.cause, Cause::Panic(..))
    }

    /// Returns the source location of the panic, as `file:line:column`. Returns `None` for a
    /// returned error, and without `capture_backtraces`.
    #[must_use]
    pub fn location(&self) -> Option<&str> {
        Some(&self.site()?.location)
    }

    /// Returns the backtrace of the panic. Returns `None` if there is no
    /// [`location`](Crash::location), or if another panic at that location got a backtrace less
    /// than a second earlier.
    ///
    /// Do not print the backtrace in a handler, because its symbols are resolved when it is first
    /// printed, which can take a large part of a second.
    #[must_use]
    pub fn backtrace(&self) -> Option<&Backtrace> {
        self.site()?.backtrace.as_ref()
    }

    fn site(&self) -> Option<&PanicSite> {
        match &*self.0.cause {
            Cause::Panic(_, site) => site.as_deref(),
            Cause::Error(_) | Cause::Ask(..) => None,
        }
    }

    /// Returns the error, if a handler or hook returned one.
    #[must_use]
    pub fn failure(&self) -> Option<&Failure> {
        match &*self.0.cause {
            Cause::Panic(..) => None,
            Cause::Error(failure) | Cause::Ask(failure, _) => Some(failure),
        }
    }

    /// Returns the `source()` of an error that holds this crash.
    ///
    /// `Crash` does not implement `Error`, because `Error::cause` would then hide
    /// [`Crash::cause`] on a `Box<Crash>` or a `&&Crash`.
    pub(crate) fn as_source(&self) -> &(dyn Error + 'static) {
        match &*self.0.cause {
            Cause::Error(failure) => failure.as_error(),
            other => other,
        }
    }
}

impl fmt::Display for Crash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.place)?;
        match self.0.batch {
            None => {}
            Some(1) => f.write_str(" with a batch of 1 message")?,
            Some(batch) => write!(f, " with a batch of {batch} messages")?,
        }
        write!(f, ": {}", *self.0.cause)
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cause::Panic(text, _) => write!(f, "panicked: {text}"),
            Cause::Error(failure) => WithCauses(failure).fmt(f),
            Cause::Ask(_, text) => f.write_str(text),
        }
    }
}

impl fmt::Debug for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Error for Cause {}

impl fmt::Debug for Crash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {self}", self.0.actor)
    }
}

/// Returns a failure that has only this text, and is a refusal if `failure` is one.
pub(crate) fn summary(failure: &Failure, text: &dyn fmt::Display) -> Failure {
    match is_refusal(failure.as_error()) {
        true => RefusedFor(truncate(text)).into(),
        false => Failure::msg(truncate(text)),
    }
}

/// The text of an error whose cause was the refusal by a stop.
pub(crate) struct RefusedFor(pub(crate) String);

impl fmt::Display for RefusedFor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for RefusedFor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

impl Error for RefusedFor {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(&RefusedByStop)
    }
}

/// The longest text of an error that other actors get, in bytes. An actor that crashes by such
/// an error reports its text again, with more around it.
const MAX_TEXT: usize = 400;

/// Returns the text of an error. If it is too long the middle is cut out, since the root cause
/// stands at the end.
pub fn truncate(error: &dyn fmt::Display) -> String {
    // `Display` is the user's code.
    let text = catch_panic::catch(|| error.to_string());
    let text = text.unwrap_or_else(|| "an error that cannot be shown".to_owned());
    if text.len() <= MAX_TEXT {
        return text;
    }
    let head = text.floor_char_boundary(MAX_TEXT / 4);
    let tail = text.floor_char_boundary(text.len() - MAX_TEXT / 2);
    format!("{} … {}", &text[..head], &text[tail..])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::ActorId;

    #[test]
    fn nested_errors_stay_short() {
        let label = || ActorLabel::new("Größe", ActorId::new(1), None);
        let place = Place::Message("Get");
        let mut crash = Crash::new(label(), place, Cause::Panic("the first".to_owned(), None));
        assert_eq!(crash.clone().truncated().to_string(), crash.to_string());
        for _ in 0..10_000 {
            let error = Failure::msg(format!("`Größe` {}", crash.truncated()));
            crash = Crash::new(label(), place, Cause::Error(error));
        }
        let text = crash.to_string();
        assert!(text.len() < 2 * MAX_TEXT, "{text}");
        assert!(text.ends_with("panicked: the first"), "{text}");
    }
}
