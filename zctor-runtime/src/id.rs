//! The identity of an actor in errors, reports and lists.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use zctor_executor::task::Owner;

/// The ID of an actor: a number that is unique within its system, and is never reused.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Lamp { On }
/// # #[derive(Default)] struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let (a, b) = (Lamp::spawn(&system, LampState), Lamp::spawn(&system, LampState));
/// assert!(a.id() < b.id());
/// # system.shutdown().wait() }
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ActorId(u64);

impl ActorId {
    /// The number of no actor.
    #[doc(hidden)]
    pub const NONE: ActorId = ActorId(0);

    #[doc(hidden)]
    pub fn new(number: u64) -> ActorId {
        ActorId(number)
    }

    #[doc(hidden)]
    pub fn of(owner: Owner) -> ActorId {
        ActorId(owner.0)
    }

    /// Returns the number by which the executor knows the actor's tasks.
    #[doc(hidden)]
    pub fn owner(self) -> Owner {
        Owner(self.0)
    }

    /// Returns the id with this number, the inverse of [`get`](ActorId::get). The result need not
    /// belong to any actor.
    #[must_use]
    pub fn from_number(number: u64) -> ActorId {
        ActorId(number)
    }

    /// Returns the number itself.
    #[must_use]
    pub fn get(self) -> u64 {
        self.0
    }
}

impl fmt::Display for ActorId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}

impl fmt::Debug for ActorId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// An actor's protocol, ID and name, as errors and reports show them: `Counter#7`, or
/// `Counter#7 "main"` if it has a name. A child of a supervisor without such a name is shown with
/// its name among its siblings. A keyed actor is shown with its key: `Room["lobby"]`.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let lamp = Lamp::builder(LampState).name("hall").spawn(&system)?;
/// assert_eq!(lamp.label().to_string(), "Lamp#1 \"hall\"");
/// assert_eq!(lamp.label().protocol(), "Lamp");
/// # system.shutdown().wait() }
/// ```
#[derive(Clone)]
pub struct ActorLabel {
    protocol: &'static str,
    id: ActorId,
    name: Name,
}

/// The name or key of an actor. It has the size of the name alone, because the result of each ask has room for a label.
#[derive(Clone)]
enum Name {
    Plain(Arc<str>),
    Other(Option<Arc<Keyed>>),
}

struct Keyed {
    name: Option<Arc<str>>,
    key: Arc<str>,
}

impl ActorLabel {
    #[doc(hidden)]
    pub fn new(protocol: &'static str, id: ActorId, name: Option<Arc<str>>) -> ActorLabel {
        let name = name.map_or(Name::Other(None), Name::Plain);
        ActorLabel { protocol, id, name }
    }

    pub(crate) fn keyed(
        protocol: &'static str,
        id: ActorId,
        name: Option<Arc<str>>,
        key: Arc<str>,
    ) -> ActorLabel {
        let name = Name::Other(Some(Arc::new(Keyed { name, key })));
        ActorLabel { protocol, id, name }
    }

    /// Returns the name of the actor's enum.
    #[must_use]
    pub fn protocol(&self) -> &'static str {
        self.protocol
    }

    /// Returns the actor's ID.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.id
    }

    /// Returns the label without the name, for texts that have it already.
    #[doc(hidden)]
    pub fn short(&self) -> impl fmt::Display {
        let ActorLabel { protocol, id, .. } = self;
        format!("{protocol}{id}")
    }

    /// Returns the name that the actor was spawned under, or else its name among its siblings,
    /// if any.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        match &self.name {
            Name::Plain(name) => Some(name),
            Name::Other(keyed) => keyed.as_ref()?.name.as_deref(),
        }
    }

    /// Returns the key of a keyed actor, as the label shows it. For the crate `zctor-keyed` this is
    /// the key's `Debug` format, so a string is in quotes, and a long key is cut.
    #[must_use]
    pub fn key(&self) -> Option<&str> {
        match &self.name {
            Name::Plain(_) => None,
            Name::Other(keyed) => Some(&keyed.as_ref()?.key),
        }
    }
}

impl PartialEq for ActorLabel {
    fn eq(&self, other: &ActorLabel) -> bool {
        (self.protocol, self.id, self.name()) == (other.protocol, other.id, other.name())
    }
}

impl Eq for ActorLabel {}

impl Hash for ActorLabel {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.protocol, self.id, self.name()).hash(state);
    }
}

impl fmt::Display for ActorLabel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(key) = self.key() {
            return write!(f, "{}[{key}]", self.protocol);
        }
        write!(f, "{}{}", self.protocol, self.id)?;
        match self.name() {
            Some(name) => write!(f, " {name:?}"),
            None => Ok(()),
        }
    }
}

impl fmt::Debug for ActorLabel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
