//! `Context::spawn_child`, and how a parent forgets children that have ended.

use std::sync::{Arc, Weak};
use std::task::{Context as TaskContext, Wake, Waker};

use crate::actor::context::Context;
use crate::actor::kinds::durable::not_durable;
use crate::actor::kinds::replicated::not_replicated;
use crate::actor::spawning::child::Child;
use crate::actor::spawning::spawn_error::SpawnError;
use crate::actor::task;
use crate::cell::Cell;
use crate::cell::flags::SPAWNED_CHILD;
use crate::children::factory::{AnyChild, States};
use crate::children::options::LIMIT;
use crate::children::stop::Entry;
use crate::children::stop::ON_THE_CHILD;
use crate::exit::ExitReason;
use crate::messaging::handle::Handle;
use crate::protocol::Protocol;
use crate::system::registry::{AnyActor, NotRegistered};
use crate::util::catch_panic::Contained;
use crate::util::lock::lock;

impl<P: Protocol> Context<P> {
    /// Spawns a child: an actor that exits when this actor does. This actor keeps the child alive,
    /// even if the child has no handles.
    ///
    /// So a child that you spawn for each request or connection must stop itself, or the children
    /// accumulate. Alternatively, with [`ends_with_last_handle`](Child::ends_with_last_handle) the
    /// child stops when its last handle is dropped, like an actor without a parent.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Request { #[reply(u32)] Double(u32) }
    /// struct RequestState;
    /// #[handlers] impl RequestActor for RequestState { fn double(&self, value: u32) -> u32 { 2 * value } }
    ///
    /// #[actor]
    /// enum Server { #[reply(RequestHandle)] Accept }
    /// struct ServerState;
    /// #[handlers]
    /// impl ServerActor for ServerState {
    ///     fn accept(&mut self, ctx: &mut Context<Server>) -> Result<RequestHandle, Failure> {
    ///         Ok(ctx.spawn_child(Request::child(RequestState).ends_with_last_handle())?)
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let server = Server::spawn(&system, ServerState);
    /// let request = server.accept().wait()?;
    /// assert_eq!(request.double(21).wait()?, 42);
    /// let stopped = request.stopped();
    /// drop(request);
    /// stopped.wait()?;
    /// # system.shutdown().wait() }
    /// ```
    ///
    /// However this actor exits, its children have exited before its [`stopped`](Handle::stopped)
    /// future completes. The children still run during this actor's `on_stop`, and are stopped
    /// after its state is dropped, one by one, the last one first. Each child handles its queued
    /// messages and runs `on_stop`, and is killed if that takes more than its
    /// [timeout](Child::shutdown). In a shutdown of the system, the children of one enum stop
    /// together, the youngest enum first. The children are killed immediately only if a
    /// supervisor above them is killed, or if this actor is killed because it exceeded its own
    /// shutdown timeout.
    ///
    /// The stop times add up: 3,000 children whose `on_stop` takes 5 ms need 15 seconds. If the
    /// children do not depend on each other, spawn them with
    /// [`stops_concurrently`](Child::stops_concurrently), and they are all told to stop together.
    ///
    /// A child with a [restart type](Child::restart) is restarted, even while this actor is in a handler. The permanent
    /// exit of a child, even by a crash, has no effect on this actor, unless this actor [monitors](Context::monitor) the
    /// child or is [linked](Context::link) to it.
    ///
    /// # Errors
    /// If the name is taken, a shutdown has told all actors to stop, or a setting of the child would have no effect, such as
    /// `backoff` without `restart`.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Desk { Sort(u32) }
    /// struct DeskState;
    /// #[handlers] impl DeskActor for DeskState { fn sort(&mut self, _value: u32) {} }
    ///
    /// #[actor]
    /// enum Office { #[reply(DeskHandle)] Desk }
    /// struct OfficeState;
    /// #[handlers]
    /// impl OfficeActor for OfficeState {
    ///     fn desk(&mut self, ctx: &mut Context<Office>) -> Result<DeskHandle, Failure> {
    ///         Ok(ctx.spawn_child(Desk::child(DeskState).name("desk"))?)
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let office = Office::spawn(&system, OfficeState);
    /// let desk = office.desk().wait()?;
    /// desk.sort(1)?;
    /// office.stop();
    /// office.stopped().wait()?;
    /// assert!(!desk.is_alive());
    /// # system.shutdown().wait() }
    /// ```
    pub fn spawn_child<Q>(&mut self, child: Child<Q>) -> Result<Q::Handle, SpawnError<()>>
    where
        Q: Protocol<Handle: From<Handle<Q>>>,
    {
        not_replicated!("spawn_child", effect);
        not_durable!("spawn_child", child);
        let mailbox = child.own_mailbox();
        let mut child = child.any;
        let settings = child.settings.clone();
        if let Some(text) = child.unusable_setting() {
            let refusal = NotRegistered::Setting(text);
            return Err(SpawnError::new::<Q>(settings.name, refusal, ()));
        }
        let ends_with_last_handle = settings.ends_with_last_handle;
        let system = Arc::clone(&self.cell().system);
        let handle = Handle::first(Cell::<Q>::new(system, settings.name.clone(), mailbox));
        let actor = Arc::clone(handle.cell()) as Arc<dyn AnyActor>;
        if settings.is_ignored {
            actor.end_unstarted(ExitReason::left_out());
            return Ok(Q::Handle::from(handle));
        }
        actor.set_flags(SPAWNED_CHILD);
        let first = if let Some(restart) = settings.restart.filter(|it| it.restarts()) {
            restart.attach(&actor, Arc::<Cell<P>>::downgrade(self.cell()), child)
        } else {
            // The user's code, which may panic, is called before the registration.
            let state = child.next_state().map(Contained::into_inner);
            let first = state.and_then(|state| state(&actor));
            first.expect("a child that was not started has a state of its protocol")
        };
        if let Err(refusal) = actor.register() {
            return Err(SpawnError::new::<Q>(settings.name, refusal, ()));
        }
        task::start(Arc::clone(&actor), first);
        if !ends_with_last_handle {
            actor.add_holder();
        }
        let entry = Entry {
            child: actor,
            limit: settings.limit.unwrap_or(LIMIT),
            setting: settings.limit.is_none().then_some(ON_THE_CHILD),
            is_worker: false,
            keep: false,
            is_holder: !ends_with_last_handle,
            concurrent: settings.stops_concurrently,
        };
        let ended = lock(&self.cell().links().children).add(entry);
        drop(ended);
        if ends_with_last_handle {
            // A name would hold the child like a handle.
            handle.cell().unpin();
            let parent = Arc::<Cell<P>>::downgrade(self.cell());
            let child = Arc::<Cell<Q>>::downgrade(handle.cell());
            // The first call registers the waker. The parent has the child in its list already.
            Arc::new(ForgetChild { parent, child }).wake();
        }
        Ok(Q::Handle::from(handle))
    }
}

impl AnyChild {
    /// Returns the error for a setting that would have no effect on a child of `spawn_child`.
    fn unusable_setting(&self) -> Option<&'static str> {
        let settings = &self.settings;
        let restarts = settings.restart.as_ref().is_some_and(|it| it.restarts());
        Some(if settings.is_ignored {
            return None;
        } else if settings.significant {
            "`.significant()` is for the child of a supervisor; to exit with a child of `spawn_child`, call `ctx.link` or `ctx.monitor`"
        } else if restarts && !matches!(self.states, States::Many(_)) {
            "it has only one state, and so cannot be restarted; make it with `child_with`, or pass a closure to `child_from`, and use the context in `on_start`; to restart a `Task` or a pool, declare it in a `#[supervisor]`"
        } else if !restarts && settings.backoff.is_some() {
            "`.backoff(…)` is for a child that is restarted; add `.restart(Restart::Transient)`"
        } else if !restarts && settings.max_restarts.is_some() {
            "`.max_restarts(…)` is for a child that is restarted; add `.restart(Restart::Transient)`"
        } else {
            return None;
        })
    }
}

/// A waker for the end of a child, which then removes the child from its parent's list.
struct ForgetChild {
    parent: Weak<dyn AnyActor>,
    child: Weak<dyn AnyActor>,
}

impl Wake for ForgetChild {
    fn wake(self: Arc<Self>) {
        let Some(child) = self.child.upgrade() else {
            return;
        };
        let waker = Waker::from(Arc::clone(&self));
        // The start of the child calls this as well, and then the waker is registered again.
        let ended = child
            .stage
            .poll_ended(&mut None, &TaskContext::from_waker(&waker));
        if ended.is_ready()
            && let Some(parent) = self.parent.upgrade()
            && let Some(links) = parent.links_if_any()
        {
            let entry = lock(&links.children).remove(child.id);
            drop(entry);
        }
    }
}
