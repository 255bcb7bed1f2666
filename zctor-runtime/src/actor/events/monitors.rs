//! `Context` methods for monitors and links, which report the ends of other actors.

use std::sync::Arc;

use crate::actor::context::Context;
use crate::actor::events::local_events::Monitoring;
use crate::actor::kinds::durable::not_durable;
use crate::actor::kinds::replicated::not_replicated;
use crate::cell::monitored::links::{link, unlink};
use crate::cell::monitored::watchers::{Monitor, Scope, Watcher};
use crate::exit::Exit;
use crate::lifecycle::signals::{Signal, Tag};
use crate::messaging::handle::Handle;
use crate::protocol::Protocol;
use crate::system::registry::AnyActor;
use crate::util::catch_panic;

/// Identifies a monitor of an actor, for [`Context::demonitor`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MonitorKey(Tag);

impl<P: Protocol> Context<P> {
    /// Monitors `other`: when `other` has exited permanently, `gone` converts its [`Exit`] into a
    /// message to this actor. Use it, for example, to remove the handle of `other` from a map. A
    /// restart of `other` sends no message.
    ///
    /// Each monitor sends exactly one notification, immediately if `other` has already exited. The
    /// notification arrives after everything that `other` had sent to this actor, and does not
    /// count against the mailbox's capacity.
    ///
    /// A monitor keeps neither actor alive, and is removed when this actor exits. Once this actor
    /// has been told to stop, it gets no more notifications, and no more messages from its timers.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::Exit;
    ///
    /// #[actor] enum Guest { Leave }
    /// struct GuestState;
    /// #[handlers] impl GuestActor for GuestState {
    ///     fn leave(&mut self, ctx: &mut Context<Guest>) { ctx.stop() }
    /// }
    ///
    /// #[actor]
    /// enum Room { Enter(GuestHandle), #[internal] Gone(Exit) }
    /// #[derive(Default)]
    /// struct RoomState { guests: Vec<GuestHandle> }
    /// #[handlers]
    /// impl RoomActor for RoomState {
    ///     fn enter(&mut self, value: GuestHandle, ctx: &mut Context<Room>) {
    ///         ctx.monitor(&value, Room::Gone);
    ///         self.guests.push(value);
    ///     }
    ///     fn gone(&mut self, value: Exit, ctx: &mut Context<Room>) {
    ///         self.guests.retain(|guest| guest.id() != value.id());
    ///         if self.guests.is_empty() { ctx.stop() }
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let room = Room::spawn(&system, RoomState::default());
    /// let guest = Guest::spawn(&system, GuestState);
    /// room.enter(guest.clone())?;
    /// guest.leave()?;
    /// assert!(room.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "watch")]
    pub fn monitor<Q: Protocol>(
        &mut self,
        other: &Handle<Q>,
        gone: impl FnOnce(Exit) -> P + Send + 'static,
    ) -> MonitorKey {
        not_replicated!("monitor", local);
        not_durable!("monitor", watch);
        self.monitor_within(other, gone, Scope::Actor)
    }

    /// Like [`monitor`](Context::monitor), but sends the notification even if a supervisor restarts
    /// `other`. Use it if you rely on the state of `other`, because a restart replaces that state.
    /// Before you monitor `other` again, check `is_alive`, because the notification for a dead actor comes immediately.
    pub fn monitor_incarnation<Q: Protocol>(
        &mut self,
        other: &Handle<Q>,
        gone: impl FnOnce(Exit) -> P + Send + 'static,
    ) -> MonitorKey {
        not_replicated!("monitor_incarnation", local);
        not_durable!("monitor_incarnation", watch);
        self.monitor_within(other, gone, Scope::Incarnation)
    }

    fn monitor_within<Q: Protocol>(
        &mut self,
        other: &Handle<Q>,
        gone: impl FnOnce(Exit) -> P + Send + 'static,
        scope: Scope,
    ) -> MonitorKey {
        let (cell, own) = self.parts();
        let tag = own.new_tag(cell);
        let me: Arc<dyn AnyActor> = Arc::clone(cell) as _;
        let other: Arc<dyn AnyActor> = Arc::clone(other.cell()) as _;
        let watcher = Watcher::Actor(Arc::downgrade(&me), tag);
        let watched = match other.watch(Monitor { watcher, scope }) {
            Ok(ticket) => Some((Arc::downgrade(&other), ticket)),
            Err(exit) => {
                cell.arrive(Signal::ActorEnded(tag, exit));
                None
            }
        };
        let make = Box::new(gone);
        own.monitors.insert(tag, Monitoring { make, watched });
        MonitorKey(tag)
    }

    /// Removes a monitor. Its notification is not handled after this call, even if it was already
    /// pending. Returns false if the notification was already delivered, or the monitor was already
    /// removed.
    pub fn demonitor(&mut self, monitor: MonitorKey) -> bool {
        not_replicated!("demonitor", local);
        not_durable!("demonitor", watch);
        self.parts_if_any()
            .and_then(|(_, own)| own.monitors.remove(&monitor.0))
            .map(Monitoring::remove)
            .is_some()
    }

    /// Links this actor and `other`. If either actor crashes, is killed, or exits because of
    /// another link, the other actor exits too, as if killed, with
    /// [`ExitReason::Linked`](crate::ExitReason::Linked). An orderly exit has no effect on the
    /// other actor.
    ///
    /// An actor that [traps exits](Context::trap_exits) gets a message instead. If `other` has
    /// already exited, the link acts as if `other` exited now. Linking twice creates only one link.
    /// A link keeps neither actor alive.
    ///
    /// A link ends with the first state of a supervised actor. Only the link to a [restarted](crate::Child::restart) child
    /// of this actor's `spawn_child` lasts until that child has used up its budget.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::ExitReason;
    ///
    /// #[actor] enum Half { Join(HalfHandle), Break, #[reply(())] Ping }
    /// struct HalfState;
    /// #[handlers]
    /// impl HalfActor for HalfState {
    ///     fn join(&mut self, value: HalfHandle, ctx: &mut Context<Half>) { ctx.link(&value) }
    ///     fn r#break(&mut self) -> Result<(), Failure> { Err(Failure::msg("snap")) }
    ///     fn ping(&self) {}
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let (left, right) = (Half::spawn(&system, HalfState), Half::spawn(&system, HalfState));
    /// left.join(right.clone())?;
    /// left.ping().wait()?;
    /// right.r#break()?;
    /// match left.stopped().wait()? {
    ///     ExitReason::Linked(exit) => assert_eq!(exit.id(), right.id()),
    ///     other => panic!("{other}"),
    /// }
    /// # system.shutdown().wait() }
    /// ```
    pub fn link<Q: Protocol>(&mut self, other: &Handle<Q>) {
        not_replicated!("link", local);
        not_durable!("link", watch);
        // From now on a trapped exit can arrive.
        self.parts();
        let me: Arc<dyn AnyActor> = Arc::clone(self.cell()) as _;
        let other: Arc<dyn AnyActor> = Arc::clone(other.cell()) as _;
        link(&me, &other);
    }

    /// Removes the link to `other`, whichever of the two actors made it. After this call the exit
    /// of `other` has no effect on this actor, and a pending message about that exit is discarded.
    /// Returns false if the actors were not linked.
    pub fn unlink<Q: Protocol>(&mut self, other: &Handle<Q>) -> bool {
        not_replicated!("unlink", local);
        not_durable!("unlink", watch);
        let (cell, own) = self.parts();
        let unlinked = unlink(cell, other.cell());
        let ended = other.label();
        own.forget_exits(cell, &|exit| *exit.actor() == ended);
        unlinked
    }

    /// Traps exits from now on: when a linked actor exits, for any reason, this actor keeps
    /// running, and `exited` converts the [`Exit`] into a message to it. The message arrives after
    /// everything that the linked actor had sent, and does not count against the mailbox's
    /// capacity.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::Exit;
    ///
    /// #[actor] enum Half { Break }
    /// struct HalfState;
    /// #[handlers]
    /// impl HalfActor for HalfState {
    ///     fn r#break(&mut self) -> Result<(), Failure> { Err(Failure::msg("snap")) }
    /// }
    ///
    /// #[actor] enum Keeper { #[internal] Exited(Exit) }
    /// struct KeeperState { half: HalfHandle }
    /// #[handlers]
    /// impl KeeperActor for KeeperState {
    ///     fn on_start(&mut self, ctx: &mut Context<Keeper>) {
    ///         ctx.trap_exits(Keeper::Exited);
    ///         ctx.link(&self.half);
    ///     }
    ///     fn exited(&mut self, value: Exit, ctx: &mut Context<Keeper>) {
    ///         assert_eq!(value.to_string(), "Half#1: crashed in the handler of `Break`: snap");
    ///         ctx.stop();
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let half = Half::spawn(&system, HalfState);
    /// let keeper = Keeper::spawn(&system, KeeperState { half: half.clone() });
    /// half.r#break()?;
    /// assert!(keeper.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    pub fn trap_exits(&mut self, exited: impl FnMut(Exit) -> P + Send + 'static) {
        not_replicated!("trap_exits", local);
        not_durable!("trap_exits", watch);
        let (cell, own) = self.parts();
        let before = own.trap.replace(Box::new(exited));
        catch_panic::dispose(before);
        cell.links().set_trapping(true);
    }
}
