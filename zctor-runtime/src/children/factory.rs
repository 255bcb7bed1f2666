//! Children that are not started yet, whatever their protocol. Their states are made and taken in
//! `actor/spawning/child.rs`.

use std::any::Any;
use std::fmt::Debug;
use std::sync::{Arc, Weak};
use std::time::Duration;

use crate::children::arguments::Arguments;
use crate::children::backoff::Backoff;
use crate::children::options::Patience;
use crate::lifecycle::state::MessageLoop;
use crate::system::registry::AnyActor;
use crate::util::catch_panic::Contained;

/// The contents of a [`Child`](crate::Child), as the factories of a supervisor return them.
#[doc(hidden)]
#[expect(
    missing_debug_implementations,
    reason = "it is passed from macro to runtime"
)]
pub struct AnyChild {
    #[doc(hidden)]
    pub settings: ChildSettings,
    #[doc(hidden)]
    pub states: States,
}

#[derive(Clone, Default)]
#[allow(missing_debug_implementations)]
pub struct ChildSettings {
    pub name: Option<Arc<str>>,
    /// The capacity of its mailbox, unless its enum or its supervisor decides that.
    pub capacity: Option<usize>,
    pub limit: Option<Patience>,
    pub restart: Option<Arc<dyn RestartType>>,
    /// Its own budget: the most restarts, and the time in which they are counted.
    pub max_restarts: Option<(u32, Duration)>,
    pub significant: bool,
    pub ends_with_last_handle: bool,
    pub stops_concurrently: bool,
    /// The delay of its restarts, in place of its supervisor's.
    pub backoff: Option<Arc<Backoff>>,
    /// Its factory has left it out.
    pub is_ignored: bool,
}

/// The argument of [`Child::restart`](crate::Child::restart). It brings the code for restarts into the program.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no `zctor::supervising::Restart`",
    label = "pass `Restart::Transient`, for example"
)]
pub trait RestartType: Any + Debug + Send + Sync {
    /// Returns false if the child is never restarted.
    fn restarts(&self) -> bool;

    /// Gives a child of `spawn_child` its restarter, which gets each state from `factory`. Returns the first incarnation.
    fn attach(
        &self,
        child: &Arc<dyn AnyActor>,
        parent: Weak<dyn AnyActor>,
        factory: AnyChild,
    ) -> MessageLoop;
}

/// A state, as the function that begins an incarnation of an actor with it. It returns None for
/// an actor of another protocol.
pub type State = Contained<Box<dyn FnOnce(&Arc<dyn AnyActor>) -> Option<MessageLoop> + Send>>;

#[allow(missing_debug_implementations)]
pub enum States {
    /// One state, until it is taken.
    One(Option<State>),
    /// A state for each start.
    Many(Contained<Box<dyn FnMut() -> State + Send>>),
}

/// The declaration of a supervisor. Its code is linked only into programs whose protocols name one.
pub trait Supervises: Any + Send + Sync {
    /// Gives a new actor its children. `capacity` is that of the mailbox which its spawn asks for.
    fn attach(&self, actor: Arc<dyn AnyActor>, capacity: Option<usize>);
}

/// The factories in the state of a supervisor. It is a trait, so that the engine is compiled once.
pub trait Factories {
    /// Calls the factory of the declaration with this name.
    fn child(&mut self, name: &'static str, index: usize, given: Option<Arguments>) -> AnyChild;
}

impl AnyChild {
    /// Returns a child without a state, for a factory that does not exist.
    pub fn none() -> AnyChild {
        AnyChild {
            settings: ChildSettings::default(),
            states: States::One(None),
        }
    }
}
