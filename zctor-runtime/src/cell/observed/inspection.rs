//! Requests from outside that an actor serves between two messages: to show its state, or to take
//! no more messages. They do not go through the mailbox, which may be long or full.

use std::error::Error;
use std::fmt::{self, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering::AcqRel;

use crate::cell::core::Core;
use crate::cell::flags::INSPECTED;
use crate::exit::Cause;
use crate::tasks::wait::WaitInHandler;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The longest text of a state, in bytes.
const MAX_STATE: usize = 64 << 10;

/// The state of an actor as text: see `System::state_of`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StateText {
    /// The text, of 64 KiB at most.
    pub text: String,
    /// True if the text was truncated.
    pub cut: bool,
}

/// The reason why the state of an actor cannot be shown.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StateError {
    /// No live actor has this id.
    NoSuchActor,
    /// The handlers of the actor have no `#[handlers(inspect)]`.
    NotInspectable,
    /// The actor did not finish its current message before the timeout expired.
    Busy,
    /// The function that formats the state returned an error, or panicked with this message.
    Failed(String),
    /// `.wait()` was called in a handler.
    WaitInHandler(WaitInHandler),
}

impl fmt::Display for StateError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StateError::NoSuchActor => f.write_str("the actor has ended, or never existed"),
            StateError::NotInspectable => {
                f.write_str("the actor does not show its state: write `#[handlers(inspect)]`")
            }
            StateError::Busy => f.write_str("the actor is busy"),
            StateError::Failed(why) => write!(f, "the state could not be written: {why}"),
            StateError::WaitInHandler(error) => error.fmt(f),
        }
    }
}

impl Error for StateError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            Self::WaitInHandler(error) => Some(error),
            _ => None,
        }
    }
}

pub type StateResult = Result<StateText, StateError>;

/// Writes a state. Returns None if it is not inspectable.
type Show<'a> = &'a dyn Fn(&mut dyn Write) -> Option<fmt::Result>;

/// The open requests. The flag `INSPECTED` is set while there is one, under their lock.
#[derive(Default)]
pub(crate) struct Inspection {
    is_halted: bool,
    readers: Vec<oneshot::Sender<StateResult>>,
}

impl Core {
    fn change_inspection<T>(&self, change: impl FnOnce(&mut Inspection) -> T) -> T {
        let mut slot = lock(&self.rare().inspection);
        let inspection = slot.get_or_insert_default();
        let changed = change(inspection);
        if inspection.is_halted || !inspection.readers.is_empty() {
            self.set_flags(INSPECTED);
        } else {
            self.flags.fetch_and(!INSPECTED, AcqRel);
            *slot = None;
        }
        changed
    }

    /// Returns true if the actor was told to take no more messages. (`is_paused` is for an actor
    /// between two incarnations.)
    pub fn is_halted(&self) -> bool {
        self.has_flag(INSPECTED) && self.change_inspection(|it| it.is_halted)
    }

    pub fn set_halted(&self, is_halted: bool) {
        self.change_inspection(|it| it.is_halted = is_halted);
        self.wake();
    }

    pub fn request_state(&self, reader: oneshot::Sender<StateResult>) {
        self.change_inspection(|it| {
            // Else an actor that hangs would keep every request that has timed out.
            it.readers.retain(|reader| !reader.is_closed());
            it.readers.push(reader);
        });
        self.wake();
    }

    /// Answers the requests for the state. Returns true if the actor is halted.
    #[cold]
    pub(crate) fn serve_inspection(&self, show: Show<'_>) -> bool {
        if !self.has_flag(INSPECTED) {
            return false;
        }
        let take = |it: &mut Inspection| (std::mem::take(&mut it.readers), it.is_halted);
        let (readers, is_halted) = self.change_inspection(take);
        if readers.iter().any(|reader| !reader.is_closed()) {
            let state = write_state(show);
            for reader in readers {
                catch_panic::catch(|| reader.send(state.clone()).is_ok());
            }
        }
        is_halted
    }
}

fn write_state(show: Show<'_>) -> StateResult {
    let mut state = Limited(StateText {
        text: String::new(),
        cut: false,
    });
    match catch_unwind(AssertUnwindSafe(|| show(&mut state))) {
        Ok(None) => Err(StateError::NotInspectable),
        Ok(Some(Err(error))) if !state.0.cut => Err(StateError::Failed(error.to_string())),
        Ok(Some(_)) => Ok(state.0),
        Err(panic) => Err(StateError::Failed(Cause::take_text(panic))),
    }
}

/// Fails at [`MAX_STATE`], so that the rest of a large state is not formatted.
struct Limited(StateText);

impl Write for Limited {
    fn write_str(&mut self, more: &str) -> fmt::Result {
        let StateText { text, cut } = &mut self.0;
        if !*cut {
            let fits = more.floor_char_boundary(MAX_STATE - text.len());
            text.push_str(&more[..fits]);
            *cut = fits < more.len();
        }
        if *cut { Err(fmt::Error) } else { Ok(()) }
    }
}
