//! References to actors and stand-ins of any protocol, and the making of a stand-in.

use std::ops::Deref;
use std::sync::{Arc, Weak};
use std::task::{Wake, Waker};

use crate::cell::Cell;
use crate::cell::role::Role;
use crate::cell::route::{Command, Route, StandIn};
use crate::cell::watchers::{Monitor, Observer, Scope, Watcher};
use crate::exit::Exit;
use crate::id::{ActorId, ActorLabel};
use crate::messaging::handle::Handle;
use crate::metrics::failures::FailureKind;
use crate::protocol::Protocol;
use crate::protocol::remote_report::{Report, foreign_label};
use crate::system::System;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;

/// An actor or a stand-in. It does not keep the actor alive.
#[derive(Clone)]
pub struct Actor(pub(super) Arc<dyn AnyActor>);

/// Like [`Actor`], but it does not keep the memory either.
pub struct WeakActor(Weak<dyn AnyActor>);

/// Like [`Actor`], but it counts as a handle. Its drop may call a [`Route`].
pub struct Hold(Actor);

/// The waker of a stand-in, which the drop of its last handle calls.
struct Released(Arc<dyn Route>);

impl Wake for Released {
    fn wake(self: Arc<Self>) {
        self.0.command(Command::Release);
    }
}

/// Returns the first handle of a new stand-in.
pub fn stand_in<P: Protocol>(
    system: &System,
    name: &str,
    route: impl FnOnce(WeakActor) -> Arc<dyn Route>,
) -> Handle<P> {
    let cell = Cell::<P>::supervising(Arc::clone(system.inner()), None, P::MAILBOX, None);
    let route = route(WeakActor(Arc::<Cell<P>>::downgrade(&cell)));
    cell.mailbox.close();
    cell.set_waker(Waker::from(Arc::new(Released(Arc::clone(&route)))));
    // The cell is new, so it has no name yet.
    let _ = cell.rare().name.set(name.into());
    cell.set_role(Role::Proxy(StandIn::new(route)));
    cell.stage.set_started();
    Handle::first(cell)
}

impl Actor {
    pub fn of<P: Protocol>(handle: &Handle<P>) -> Actor {
        Actor(Arc::clone(handle.cell()) as _)
    }

    /// Returns a new handle, also if there was none left. None for another protocol.
    pub fn handle<P: Protocol>(&self) -> Option<Handle<P>> {
        let cell = Arc::clone(&self.0).into_any().downcast().ok()?;
        Some(Handle::new(&cell))
    }

    pub fn hold(&self) -> Hold {
        self.0.hold();
        Hold(self.clone())
    }

    pub fn is_held(&self) -> bool {
        self.0.is_held()
    }

    pub fn is_ending(&self) -> bool {
        self.0.is_ending()
    }

    /// Returns true if the actor counts as dead while it blocks a thread.
    pub fn is_given_up(&self) -> bool {
        self.0.is_given_up()
    }

    /// Returns true if this is the only reference, and the actor has no monitor or link.
    pub fn is_unused(&self) -> bool {
        Arc::strong_count(&self.0) == 1 && lock(&self.0.links().watchers).len() == 0
    }

    pub fn has_ended(&self) -> bool {
        self.0.has_ended()
    }

    pub fn id(&self) -> ActorId {
        self.0.id
    }

    pub fn label(&self) -> ActorLabel {
        self.0.core().label()
    }

    pub fn is_of(&self, system: &System) -> bool {
        Arc::ptr_eq(&self.0.system, system.inner())
    }

    /// Returns the route of a stand-in.
    pub fn route(&self) -> Option<&dyn Route> {
        Some(&*self.0.stand_in()?.route)
    }

    /// Tells `observer` of the end of each incarnation; at once if the actor has ended.
    pub fn observe(&self, observer: Arc<dyn Observer>) {
        let watcher = Watcher::Observer(Arc::clone(&observer));
        let scope = Scope::Incarnation;
        if let Err(exit) = self.0.watch(Monitor { watcher, scope }) {
            observer.exited(&exit, true);
        }
    }

    /// Applies the end of a linked actor of another node, which has a `stand_in` here or only a
    /// `label`.
    pub fn link_ended(&self, stand_in: Option<&Actor>, label: &str, start: u64, report: Report) {
        let (label, variants) = match stand_in {
            Some(actor) => (actor.label(), actor.0.profile.variants),
            None => (foreign_label(label), &[][..]),
        };
        let reason = report.reason(label.clone(), variants);
        self.0.exit_signal(&Exit::new(label, start, reason));
    }

    /// Counts tells of a stand-in as lost. With a `reason`, the next sender gets an error.
    pub fn record_lost(
        &self,
        message: &'static str,
        count: u64,
        kind: FailureKind,
        reason: Option<&str>,
    ) {
        self.0.record_lost(message, count, kind, reason);
    }

    /// Tells the monitors and links of a stand-in that an incarnation of its actor has ended.
    pub fn exited(&self, incarnation: u64, report: Report, for_good: bool) {
        let core = self.0.core();
        let reason = report.reason_of(core);
        let mut scope = Scope::Incarnation;
        if for_good {
            scope = Scope::Actor;
            core.begin_end(&reason);
            core.stage.set_ended(reason.clone());
            core.end_limits();
        }
        let exit = Exit::new(core.label(), incarnation, reason);
        core.announce(scope, &exit);
    }
}

impl WeakActor {
    pub fn is(&self, actor: &Actor) -> bool {
        std::ptr::addr_eq(self.0.as_ptr(), Arc::as_ptr(&actor.0))
    }

    pub fn upgrade(&self) -> Option<Actor> {
        self.0.upgrade().map(Actor)
    }
}

impl Deref for Hold {
    type Target = Actor;

    fn deref(&self) -> &Actor {
        &self.0
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        self.0.0.release();
    }
}
