//! Methods of [`Handle`] for supervisors.

use std::borrow::Borrow;

use zctor_runtime::internals::{Sealed, States};
use zctor_runtime::{ActorLabel, Child, ChildName, Handle, Protocol};

use crate::children::error::ChildError;
use crate::children::in_tree::InTree;
use crate::children::info::{ChildCounts, ChildInfo};
use crate::children::options::{AutoShutdown, Restart};
use crate::children::queue::Request;
use crate::children::record::StateOrigin;
use crate::children::settings::restart_of;
use crate::children::spec::ChildSpec;
use crate::children::table::ChildTable;
use crate::supervision::handle_calls::CommandCall;
use crate::supervision::handle_calls::{Administer, StartChild};
use crate::supervision::supervisor::Supervisor;
use crate::supervision::tree::Tree;

impl<P: Supervisor> SupervisorExt<P> for Handle<P> {}

/// The methods that the [`Handle`] of a supervisor has for its children. The prelude imports this trait.
pub trait SupervisorExt<P: Supervisor>: Borrow<Handle<P>> + Sealed {
    /// Returns the children in the order in which they start, each with its state. Like OTP's
    /// `supervisor:which_children/1`, but it does not wait for the supervisor.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// #[supervisor]
    /// enum House { #[child] Hall(Lamp), #[child(count = 2)] Room(Lamp) }
    /// struct HouseState;
    /// impl HouseChildren for HouseState {
    ///     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState) }
    ///     fn room(&mut self, _: &HouseHandle, _index: usize) -> Child<Lamp> { Lamp::child(LampState) }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let house = House::start(&system, HouseState).wait()?;
    /// let names: Vec<_> = house.which_children().iter().map(|child| child.name().to_string()).collect();
    /// assert_eq!(names, ["hall", "room[0]", "room[1]"]);
    /// assert_eq!(house.which_children()[0].to_string(), "hall: Lamp#2, permanent worker, running, 0 restarts");
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    fn which_children(&self) -> Vec<ChildInfo> {
        let table = self.borrow().cell().child_table();
        table.map_or_else(Vec::new, |table| table.info())
    }

    /// Returns the number of children. Like OTP's `supervisor:count_children/1`, but it does not
    /// wait for the supervisor.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # #[supervisor]
    /// # enum House { #[child] Hall(Lamp), #[child(count = 2)] Room(Lamp) }
    /// # struct HouseState;
    /// # impl HouseChildren for HouseState {
    /// #     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState) }
    /// #     fn room(&mut self, _: &HouseHandle, _index: usize) -> Child<Lamp> { Lamp::child(LampState) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let house = House::start(&system, HouseState).wait()?;
    /// house.terminate_child(HouseChild::Hall).wait()?;
    /// let counts = house.count_children();
    /// assert_eq!((counts.specs(), counts.active(), counts.workers()), (3, 2, 3));
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    fn count_children(&self) -> ChildCounts {
        let mut counts = ChildCounts::default();
        for child in self.borrow().which_children() {
            counts.add(&child);
        }
        counts
    }

    /// Stops a child within its shutdown timeout, and does not restart it. Unless the child is
    /// temporary, the supervisor keeps it in its list, so that
    /// [`restart_child`](crate::SupervisorExt::restart_child) can start it again. Like OTP's
    /// `supervisor:terminate_child/2`.
    ///
    /// The child's actor exits permanently. A child that awaits its own termination in a handler
    /// would wait for itself, so it gets [`ChildError::Deadlock`], and exits when the handler has
    /// returned.
    ///
    /// # Errors
    /// If there is no such child, or the supervisor has exited.
    fn terminate_child(&self, child: impl Into<ChildName>) -> Administer {
        administer(self.borrow(), Request::Terminate, child.into())
    }

    /// Starts a child that was terminated, or has exited by itself and was not restarted. Like
    /// OTP's `supervisor:restart_child/2`, it does not retry a start that fails. Temporary
    /// children, and dynamic ones that have exited by themselves, cannot be started again.
    ///
    /// The started child is a new actor. Handles of the old actor stay dead, and the accessor, such
    /// as `shop.stock()`, returns a handle of the new one.
    ///
    /// # Errors
    /// If there is no such child, if the child is running, is about to be restarted or does not
    /// start, or if the supervisor has exited.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # #[supervisor]
    /// # enum House { #[child] Hall(Lamp), #[child(count = 2)] Room(Lamp) }
    /// # struct HouseState;
    /// # impl HouseChildren for HouseState {
    /// #     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState) }
    /// #     fn room(&mut self, _: &HouseHandle, _index: usize) -> Child<Lamp> { Lamp::child(LampState) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let house = House::start(&system, HouseState).wait()?;
    /// house.terminate_child(HouseChild::Room(1)).wait()?;
    /// assert!(!house.room(1).is_alive());
    /// house.restart_child(HouseChild::Room(1)).wait()?;
    /// assert!(house.room(1).is_alive());
    /// # system.shutdown().wait() }
    /// ```
    fn restart_child(&self, child: impl Into<ChildName>) -> Administer {
        administer(self.borrow(), Request::Restart, child.into())
    }

    /// Removes a child that is not running. Like OTP's `supervisor:delete_child/2`. A declared
    /// child returns when the supervisor itself is restarted.
    ///
    /// # Errors
    /// If there is no such child, if the child is running or is about to be restarted, or if the
    /// supervisor has exited.
    fn delete_child(&self, child: impl Into<ChildName>) -> Administer {
        administer(self.borrow(), Request::Delete, child.into())
    }

    /// Adds a child under a name that no other child has, and starts it. The child comes after all
    /// others, so it is the first to stop. Like OTP's `supervisor:start_child/2`. If the supervisor
    /// itself is restarted, it forgets this child.
    ///
    /// By default, a child made with [`child_with`](zctor_runtime::Spawn::child_with) is permanent. A child
    /// made with [`child`](zctor_runtime::Spawn::child) is temporary, because it has only one state. Set
    /// another restart type with [`restart`](zctor_runtime::Child::restart), and the capacity of the
    /// mailbox with [`mailbox`](zctor_runtime::Child::mailbox).
    ///
    /// # Errors
    /// If the name is taken, if the child does not start (it is then not added), if the child has
    /// only one state but is not temporary, or if the supervisor has exited. A supervisor that is
    /// being restarted starts nothing, and [returns the child in the
    /// error](ChildError::SupervisorRestarting).
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On, #[reply(u8)] Level }
    /// # #[derive(Clone)]
    /// # struct LampState(u8);
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} fn level(&self) -> u8 { self.0 } }
    /// # #[supervisor]
    /// # enum House { #[child] Hall(Lamp) }
    /// # struct HouseState;
    /// # impl HouseChildren for HouseState {
    /// #     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState(1)) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// # let house = House::start(&system, HouseState).wait()?;
    /// let porch = house.start_child("porch", Lamp::child_with(|| LampState(3))).wait()?;
    /// assert_eq!(porch.level().wait()?, 3);
    /// assert_eq!(house.count_children().active(), 2);
    /// # system.shutdown().wait() }
    /// ```
    fn start_child<Q>(&self, name: impl Into<ChildName>, child: Child<Q>) -> StartChild<Q>
    where
        Q: Protocol<Handle: From<Handle<Q>>>,
    {
        let name = name.into();
        let begin = move |child_table: &ChildTable, supervisor: ActorLabel| {
            let spec = spec_of(&name, &child, child_table, &supervisor)?;
            let origin = StateOrigin::Given(Box::new(child.any));
            child_table.admit(spec, Some(name), origin, supervisor)
        };
        StartChild::new(CommandCall::to(self.borrow(), begin))
    }

    /// Returns the supervision tree as it is running now. This method does not wait for the
    /// supervisors, so if the tree is changing, each supervisor may be shown at a different moment.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// #[supervisor] enum House { #[child] Hall(Lamp) }
    /// struct HouseState;
    /// impl HouseChildren for HouseState {
    ///     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState) }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let house = House::start(&system, HouseState).wait()?;
    /// assert_eq!(house.running_tree().to_string(), "\
    /// House#1: running, one_for_one, max 3 restarts within 60s
    /// └── hall: Lamp#2, running, permanent, shutdown 5s");
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    fn running_tree(&self) -> Tree {
        Tree::running(self.borrow().cell().any())
    }
}

fn administer<P: Protocol>(
    supervisor: &Handle<P>,
    request: Request,
    child: ChildName,
) -> Administer {
    Administer(CommandCall::to(supervisor, move |_, _| {
        Ok((request, child))
    }))
}

/// Returns the declaration of a child that `start_child` was given, or the error that is in it.
fn spec_of<Q: Protocol>(
    name: &ChildName,
    child: &Child<Q>,
    table: &ChildTable,
    supervisor: &ActorLabel,
) -> Result<ChildSpec, ChildError> {
    let (settings, names) = (&child.any.settings, || (supervisor.clone(), name.clone()));
    let again = matches!(child.any.states, States::Many(_));
    let restart = restart_of(settings).unwrap_or(match again {
        true => Restart::Permanent,
        false => Restart::Temporary,
    });
    if !again && restart != Restart::Temporary {
        let (supervisor, child) = names();
        return Err(ChildError::OnlyOnce { supervisor, child });
    }
    let never = table.supervision().rules.auto_shutdown == AutoShutdown::Never;
    if settings.significant && (never || restart == Restart::Permanent) {
        let (supervisor, child) = names();
        return Err(ChildError::NotSignificant { supervisor, child });
    }
    let mut spec = ChildSpec::of::<Q>(Q::NAME, Q::NAME).restart(restart);
    spec.rules.significant = settings.significant;
    spec.shutdown = settings.limit;
    spec.capacity = settings.capacity;
    Ok(spec)
}
