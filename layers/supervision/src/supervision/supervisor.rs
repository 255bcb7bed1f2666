//! The protocols of supervisors.

use zctor_runtime::internals::{Plain, opening, spawn, spawn_with};
use zctor_runtime::{Handle, HandledBy, HandlerError, Protocol, System};

use crate::children::spec::{ChildSpec, Supervision};
use crate::supervision::starting::Starting;
use crate::supervision::tree::Tree;

/// The protocol of a supervisor: an actor that starts, restarts and stops its children.
/// `#[supervisor]` implements it.
///
/// [`start`](Supervisor::start) has an example.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a supervisor",
    label = "not an enum with `#[supervisor]`",
    note = "a supervisor is declared by an enum of its children: `#[supervisor] enum {Self} {{ #[child] … }}`"
)]
pub trait Supervisor: Protocol<Handle: From<Handle<Self>>> {
    #[doc(hidden)]
    const CHILDREN: &'static [ChildSpec];
    #[doc(hidden)]
    const SUPERVISION: Supervision;

    /// Starts a supervisor and all its children in the order of their declaration, each after the
    /// previous child's `on_start` has returned. The future does nothing until it is awaited, or
    /// waited for with `.wait()`.
    ///
    /// If a child does not start, the children that were already started are stopped in reverse
    /// order. The error names the failed child, even in a nested supervisor.
    ///
    /// Keep the supervisor's handle, because the supervisor stops when its last handle is dropped,
    /// and a child's handle does not keep it alive. For example, after
    /// `let hall = House::start(&system, plan).wait()?.hall();` both the house and the hall stop
    /// immediately. Alternatively, [`detach`](Handle::detach) keeps the supervisor alive until its
    /// system shuts down.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Lamp { #[reply(u8)] Level }
    /// struct LampState(u8);
    /// #[handlers] impl LampActor for LampState { fn level(&self) -> u8 { self.0 } }
    ///
    /// #[supervisor]
    /// enum House {
    ///     #[child]
    ///     Hall(Lamp),
    /// }
    /// struct HouseState { level: u8 }
    /// impl HouseChildren for HouseState {
    ///     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState(self.level)) }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let house = House::start(&system, HouseState { level: 7 }).wait()?;
    /// assert_eq!(house.hall().level().wait()?, 7);
    /// # system.shutdown().wait() }
    /// ```
    fn start<S>(system: &System, state: S) -> Starting<Self, S>
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        Starting::new(system, state, |system, state| spawn(system, Plain(state)))
    }

    /// Like [`start`](Supervisor::start), but the state comes from a future: see
    /// [`Spawn::spawn_from`](zctor_runtime::Spawn::spawn_from). The children start when the state is ready.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { #[reply(u8)] Level }
    /// # struct LampState(u8);
    /// # #[handlers] impl LampActor for LampState { fn level(&self) -> u8 { self.0 } }
    /// # #[supervisor] enum House { #[child] Hall(Lamp) }
    /// # struct HouseState { level: u8 }
    /// # impl HouseChildren for HouseState {
    /// #     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState(self.level)) }
    /// # }
    /// async fn plan(text: &str) -> Result<HouseState, std::num::ParseIntError> {
    ///     Ok(HouseState { level: text.parse()? })
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::builder().quiet().build()?;
    /// let house = House::start_from(&system, plan("7")).wait()?;
    /// assert_eq!(house.hall().level().wait()?, 7);
    /// assert!(House::start_from(&system, plan("high")).wait().is_err());
    /// # system.shutdown().wait() }
    /// ```
    fn start_from<F, S, E>(system: &System, state: F) -> Starting<Self, F>
    where
        Self: HandledBy<S>,
        F: Future<Output = Result<S, E>> + Send + 'static,
        S: Send + 'static,
        E: HandlerError + 'static,
    {
        let spawn = |system: &System, state| spawn_with(system, |cell| opening(cell, state));
        Starting::new(system, state, spawn)
    }

    /// Returns the declared tree of this supervisor. A supervisor that is among its own
    /// descendants is shown once more, without its children.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// #[supervisor]
    /// enum House {
    ///     #[child]
    ///     Hall(Lamp),
    ///     #[child(dynamic)]
    ///     Annex(House),
    /// }
    /// assert_eq!(House::tree().to_string(), "\
    /// House: one_for_one, max 3 restarts within 60s
    /// ├── hall: Lamp, permanent, shutdown 5s
    /// └── annex: House, dynamic, temporary, shutdown infinity, one_for_one, max 3 restarts within 60s, as above");
    /// ```
    #[must_use]
    fn tree() -> Tree {
        Tree::declared(Self::NAME, &Self::SUPERVISION)
    }
}
