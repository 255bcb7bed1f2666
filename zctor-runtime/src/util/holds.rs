//! [`Holds`]: what `#[handlers]` tells the runtime about the functions of a state.

use std::fmt;

/// Tells if a state may implement the hook `ready`, how it is inspected, and which of its handlers
/// can await. Generated code also gets the unchanged state from it.
#[derive(Debug)]
pub struct Holds<S> {
    may_hold: bool,
    inspect: Option<Inspect<S>>,
    handlers: Handlers,
}

/// The facts about the handlers of one `impl`.
#[derive(Debug, Clone, Copy)]
pub struct Handlers {
    awaiting: Awaiting,
    parts: &'static [Part],
}

/// The names of the handlers in a `#[part]`, and the facts of its `impl`.
pub type Part = (&'static [&'static str], Handlers);

/// The handlers that can await, by their names.
#[derive(Debug, Clone, Copy)]
pub enum Awaiting {
    /// These are `async fn`s, and all others are plain.
    Only(&'static [&'static str]),
    /// These are plain. `#[handlers]` has not seen the others, which return any future.
    Except(&'static [&'static str]),
}

/// A function that writes a state as text.
pub type Inspect<S> = fn(&S, &mut dyn fmt::Write) -> fmt::Result;

/// Writes a state for `#[handlers(inspect)]`.
///
/// # Errors
/// If the writer fails.
pub fn inspect_by_debug<S: fmt::Debug>(state: &S, out: &mut dyn fmt::Write) -> fmt::Result {
    write!(out, "{state:#?}")
}

impl<S> Holds<S> {
    /// The hook has to be called, and each handler can await.
    pub const MAYBE: Holds<S> = Holds::new(true, Awaiting::Except(&[]));
    /// The state has the default hook, which takes all messages, and no handler can await.
    pub const NEVER: Holds<S> = Holds::new(false, Awaiting::Only(&[]));

    const fn new(may_hold: bool, awaiting: Awaiting) -> Holds<S> {
        Holds {
            may_hold,
            inspect: None,
            handlers: Handlers {
                awaiting,
                parts: &[],
            },
        }
    }

    /// Returns the same facts for a wrapper of the state, which `inspect` writes if the state is inspectable.
    #[must_use]
    pub const fn wrapped<W>(self, inspect: Inspect<W>) -> Holds<W> {
        Holds {
            may_hold: self.may_hold,
            inspect: if self.inspect.is_some() {
                Some(inspect)
            } else {
                None
            },
            handlers: self.handlers,
        }
    }

    /// Returns true if the state may postpone messages.
    #[must_use]
    pub const fn ever(self) -> bool {
        self.may_hold
    }

    /// Sets the function of `#[handlers(inspect)]`.
    #[must_use]
    pub const fn inspect(mut self, function: Inspect<S>) -> Holds<S> {
        self.inspect = Some(function);
        self
    }

    /// Sets the handlers that can await.
    #[must_use]
    pub const fn awaiting(mut self, handlers: Awaiting) -> Holds<S> {
        self.handlers.awaiting = handlers;
        self
    }

    /// Adds the facts of the actor's parts.
    #[must_use]
    pub const fn with_parts(mut self, parts: &'static [Part]) -> Holds<S> {
        self.handlers.parts = parts;
        self
    }

    /// Returns the facts about the handlers.
    #[must_use]
    pub const fn handlers(self) -> Handlers {
        self.handlers
    }

    /// Returns the function of `#[handlers(inspect)]`.
    #[must_use]
    pub const fn inspector(self) -> Option<Inspect<S>> {
        self.inspect
    }

    /// Returns the state as a mutable reference.
    #[inline(always)]
    pub const fn state(self, state: &mut S) -> &mut S {
        state
    }

    /// Returns the state as a shared reference.
    #[inline(always)]
    pub const fn seen(self, state: &S) -> &S {
        state
    }
}

impl Handlers {
    /// Returns the facts of the `impl` that has this handler.
    fn of(&self, handler: &str) -> &Handlers {
        let part = self.parts.iter().find(|part| part.0.contains(&handler));
        part.map_or(self, |part| &part.1)
    }

    /// Returns true if the handler with this name can await.
    #[must_use]
    pub fn awaits(&self, handler: &str) -> bool {
        match self.of(handler).awaiting {
            Awaiting::Only(names) => names.contains(&handler),
            Awaiting::Except(names) => !names.contains(&handler),
        }
    }
}
