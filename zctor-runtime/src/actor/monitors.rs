//! `Context` methods for monitors and links, which report the ends of other actors.

use std::sync::Arc;

use crate::actor::context::Context;
use crate::actor::local_events::Monitoring;
use crate::actor::replicated::not_replicated;
use crate::cell::links::{link, unlink};
use crate::cell::watchers::{Monitor, Scope, Watcher};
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
    /// Monitors `other`: when it has ended for good, this actor gets the message that `gone`
    /// makes of its [`Exit`].
    ///
    /// There is one notice for each monitor, exactly once, and at once if `other` has ended
    /// already. It comes after everything that `other` had sent to this actor, and is outside
    /// the mailbox's capacity. A monitor keeps neither actor alive, and ends with the one that
    /// set it: once that one is stopped no notice comes, and neither do messages of its timers.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::Exit;
    ///
    /// #[actor] enum Guest { Leave }
    /// struct Visitor;
    /// #[handlers] impl GuestActor for Visitor {
    ///     fn leave(&mut self, ctx: &mut Context<Guest>) { ctx.stop() }
    /// }
    ///
    /// #[actor]
    /// enum Room { Enter(GuestHandle), #[internal] Gone(Exit) }
    /// #[derive(Default)]
    /// struct Table { guests: Vec<GuestHandle> }
    /// #[handlers]
    /// impl RoomActor for Table {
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
    /// let room = Room::spawn(&system, Table::default());
    /// let guest = Guest::spawn(&system, Visitor);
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
        self.monitor_within(other, gone, Scope::Actor)
    }

    /// Like [`monitor`](Context::monitor), but the notice comes also when only the current
    /// incarnation of `other` has ended, and a supervisor restarts it: for actors that rely on
    /// the state of `other`.
    pub fn monitor_incarnation<Q: Protocol>(
        &mut self,
        other: &Handle<Q>,
        gone: impl FnOnce(Exit) -> P + Send + 'static,
    ) -> MonitorKey {
        not_replicated!("monitor_incarnation", local);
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

    /// Removes a monitor. No notice comes after this, also if it was waiting already. Returns
    /// false if it had come, or the monitor was removed before.
    pub fn demonitor(&mut self, monitor: MonitorKey) -> bool {
        not_replicated!("demonitor", local);
        self.parts_if_any()
            .and_then(|(_, own)| own.monitors.remove(&monitor.0))
            .map(Monitoring::remove)
            .is_some()
    }

    /// Links this actor and `other`: when either of them crashes, is killed, or
    /// is ended by a link itself, the other one is ended with
    /// [`ExitReason::Linked`](crate::ExitReason::Linked), as by a kill. An
    /// orderly end does nothing to the other.
    ///
    /// An actor that [traps exits](Context::trap_exits) gets a message instead.
    /// If `other` has ended already, that is as if it ended now. To link twice
    /// is to link once. A link keeps neither alive.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::ExitReason;
    ///
    /// #[actor] enum Half { Join(HalfHandle), Break, #[reply(())] Ping }
    /// struct Pair;
    /// #[handlers]
    /// impl HalfActor for Pair {
    ///     fn join(&mut self, value: HalfHandle, ctx: &mut Context<Half>) { ctx.link(&value) }
    ///     fn r#break(&mut self) -> Result<(), Failure> { Err(Failure::msg("snap")) }
    ///     fn ping(&self) {}
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let (left, right) = (Half::spawn(&system, Pair), Half::spawn(&system, Pair));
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
        // From now on a trapped exit can arrive.
        self.parts();
        let me: Arc<dyn AnyActor> = Arc::clone(self.cell()) as _;
        let other: Arc<dyn AnyActor> = Arc::clone(other.cell()) as _;
        link(&me, &other);
    }

    /// Removes a link, whichever of the two made it. The end of `other` has no effect on this
    /// actor after this; a message of it that was waiting does not come. Returns false if they
    /// were not linked.
    pub fn unlink<Q: Protocol>(&mut self, other: &Handle<Q>) -> bool {
        not_replicated!("unlink", local);
        let (cell, own) = self.parts();
        let unlinked = unlink(cell, other.cell());
        let ended = other.label();
        own.forget_exits(cell, &|exit| *exit.actor() == ended);
        unlinked
    }

    /// Traps exits from now on: when a linked actor ends, in whatever way, this one is not
    /// ended but gets the message that `exited` makes of the [`Exit`]. It comes after
    /// everything that the ended actor had sent, and is outside the mailbox's capacity.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::Exit;
    ///
    /// #[actor] enum Half { Break }
    /// struct Pair;
    /// #[handlers]
    /// impl HalfActor for Pair {
    ///     fn r#break(&mut self) -> Result<(), Failure> { Err(Failure::msg("snap")) }
    /// }
    ///
    /// #[actor] enum Keeper { #[internal] Exited(Exit) }
    /// struct Glue { half: HalfHandle }
    /// #[handlers]
    /// impl KeeperActor for Glue {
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
    /// let half = Half::spawn(&system, Pair);
    /// let keeper = Keeper::spawn(&system, Glue { half: half.clone() });
    /// half.r#break()?;
    /// assert!(keeper.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    pub fn trap_exits(&mut self, exited: impl FnMut(Exit) -> P + Send + 'static) {
        not_replicated!("trap_exits", local);
        let (cell, own) = self.parts();
        let before = own.trap.replace(Box::new(exited));
        catch_panic::dispose(before);
        cell.links().set_trapping(true);
    }
}
