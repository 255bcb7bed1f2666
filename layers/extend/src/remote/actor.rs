//! References to actors and proxies of any protocol.

use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, Weak};

use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{
    AnyActor, ExitReport, FailureKind, Monitor, Observer, Scope, Watcher, foreign_label,
};
use zctor_runtime::{ActorId, ActorLabel, Exit, Handle, Protocol, System};

use crate::cells::progress::{Marks, Progress};
use crate::cells::proxy::{MaybeProxy, Proxy};

/// A reference to a local actor or a proxy of any protocol. It is not a handle, so it does not keep
/// the actor running.
#[derive(Clone)]
pub struct Actor(pub(crate) Arc<dyn AnyActor>);

/// A reference like [`Actor`] that does not keep the actor's memory either. A route refers to its
/// own proxy in this way, because the proxy owns the route.
#[derive(Debug, Clone)]
pub struct WeakActor(pub(crate) Weak<dyn AnyActor>);

/// An [`Actor`] that counts as a handle, and so keeps the actor running. Do not drop it under a
/// lock, because the drop may call a [`Route`](crate::Route).
#[derive(Debug)]
pub struct StrongActor(Actor);

impl Actor {
    /// Returns the actor of `handle`.
    pub fn of<P: Protocol>(handle: &Handle<P>) -> Actor {
        Actor(Arc::clone(handle.cell()) as _)
    }

    /// Returns a new handle, even if no other is left. Returns `None` if the actor's protocol is
    /// not `P`.
    pub fn handle<P: Protocol>(&self) -> Option<Handle<P>> {
        let cell = Arc::clone(&self.0).into_any().downcast().ok()?;
        Some(Handle::new(&cell))
    }

    /// Returns a reference that counts as a handle.
    pub fn hold(&self) -> StrongActor {
        self.0.add_holder();
        StrongActor(self.clone())
    }

    /// Returns true if the actor has a handle or a [`StrongActor`].
    pub fn is_held(&self) -> bool {
        self.0.has_holders()
    }

    /// Returns true if the actor has begun to exit permanently, or has exited.
    pub fn is_ending(&self) -> bool {
        self.0.is_ending()
    }

    /// Returns true if the actor has had its turn in a shutdown, and refuses messages.
    pub fn is_closed_by_shutdown(&self) -> bool {
        self.0.is_closed_by_shutdown()
    }

    /// Returns true if the actor is considered dead, although its handler still blocks a thread.
    pub fn is_given_up(&self) -> bool {
        self.0.is_given_up()
    }

    /// Returns true if this is the only reference, and the actor has no monitor or link.
    pub fn is_unused(&self) -> bool {
        Arc::strong_count(&self.0) == 1 && lock(&self.0.links().watchers).len() == 0
    }

    /// Returns true if the actor has exited permanently.
    pub fn has_ended(&self) -> bool {
        self.0.has_ended()
    }

    /// Returns the id, which is unique within the actor's system.
    pub fn id(&self) -> ActorId {
        self.0.id
    }

    /// Returns the label by which errors and reports name the actor.
    pub fn label(&self) -> ActorLabel {
        self.0.core().label()
    }

    /// Returns true if the actor belongs to `system`.
    pub fn is_of(&self, system: &System) -> bool {
        Arc::ptr_eq(&self.0.system, system.inner())
    }

    /// Returns the route of a proxy, if that route is an `R`.
    pub fn route<R: 'static>(&self) -> Option<&R> {
        self.0.proxy()?.route.as_any().downcast_ref()
    }

    /// Returns true for a proxy, and false for a local actor.
    pub fn is_proxy(&self) -> bool {
        self.0.is_proxy()
    }

    /// Tells `observer` of the exit of each incarnation, or immediately if the actor has exited.
    pub fn observe(&self, observer: Arc<dyn Observer>) {
        let watcher = Watcher::Observer(Arc::clone(&observer));
        let scope = Scope::Incarnation;
        if let Err(exit) = self.0.watch(Monitor { watcher, scope }) {
            observer.exited(&exit, true);
        }
    }

    /// Tells this actor that a linked actor of another node has exited, in the incarnation `start`.
    /// The linked actor is named by its `proxy` if it has one here, and otherwise by `label`.
    pub fn link_ended(&self, proxy: Option<&Actor>, label: &str, start: u64, report: ExitReport) {
        let (label, variants) = match proxy {
            Some(actor) => (actor.label(), actor.0.profile.variants),
            None => (foreign_label(label), &[][..]),
        };
        let reason = report.reason(label.clone(), variants);
        self.0.link_ended(&Exit::new(label, start, reason));
    }

    /// Counts `count` tells of the variant `message` as lost, in the metrics and the events. With a
    /// `reason`, the next tell to this proxy fails with that reason. Pass `None` for tells from a
    /// third node, because their sender counts the failure.
    pub fn record_lost(
        &self,
        message: &'static str,
        count: u64,
        kind: FailureKind,
        reason: Option<&str>,
    ) {
        if let Some(reason) = reason {
            self.0.fail_next_tell(count, reason);
        }
        self.0.record_lost(message, count, kind, reason);
    }

    /// Like [`record_lost`](Actor::record_lost), for tells that the other node cannot decode. The next tell is sent.
    #[doc(hidden)]
    pub fn record_unreadable(&self, message: &'static str, count: u64, reason: Option<&str>) {
        self.0
            .record_lost(message, count, FailureKind::Refused, reason);
    }

    /// Tells the relay of a proxy why the other node has refused its tells of the variant `message`.
    #[doc(hidden)]
    pub fn report_refusal(&self, message: &'static str, reason: &str) {
        if let Some(proxy) = self.0.proxy() {
            proxy.add_news(|news| news.refusals.push((message, reason.to_owned())));
        }
    }

    /// Passes the result of `Inlet::progress` to the relay of a proxy. The first call must precede the relay's start.
    #[doc(hidden)]
    pub fn report_progress(&self, progress: Progress, marks: Marks) {
        if let Some(proxy) = self.0.proxy() {
            proxy.add_news(|news| news.add(progress, marks));
        }
    }

    /// Tells the relay of a proxy that one of the nodes leaves in order.
    #[doc(hidden)]
    pub fn report_closing(&self) {
        self.0.proxy().into_iter().for_each(Proxy::set_closing);
    }

    /// Tells the monitors and links of a proxy that an incarnation of its actor has exited. If
    /// `for_good` is true, the proxy refuses all later messages. Call this only on a proxy.
    pub fn exited(&self, incarnation: u64, report: ExitReport, for_good: bool) {
        let core = self.0.core();
        let reason = report.reason_of(core);
        let mut scope = Scope::Incarnation;
        if for_good {
            scope = Scope::Actor;
            core.begin_end(&reason);
            core.stage.set_ended(reason.clone());
            core.interrupt_senders(true);
        }
        let exit = Exit::new(core.label(), incarnation, reason);
        core.announce(scope, &exit);
    }
}

impl WeakActor {
    /// Returns true if this refers to `actor`.
    pub fn is(&self, actor: &Actor) -> bool {
        std::ptr::addr_eq(self.0.as_ptr(), Arc::as_ptr(&actor.0))
    }

    /// Returns the actor, unless its memory is freed.
    pub fn upgrade(&self) -> Option<Actor> {
        self.0.upgrade().map(Actor)
    }
}

impl Deref for StrongActor {
    type Target = Actor;

    fn deref(&self) -> &Actor {
        &self.0
    }
}

impl Drop for StrongActor {
    fn drop(&mut self) {
        self.0.0.release();
    }
}

impl fmt::Debug for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Actor({})", self.label())
    }
}
