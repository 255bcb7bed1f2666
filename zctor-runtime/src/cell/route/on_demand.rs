//! [`OnDemand`]: an actor that its first message starts, and whose cell outlives its *activations*.

use std::any::Any;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::task::{Context, Poll};

use crate::cell::Core;
use crate::cell::deliver::Retries;
use crate::cell::restarter::Restarter;
use crate::exit::ExitReason;
use crate::mailbox::refused::Refused;
use crate::system::key_set::KeySet;
use crate::system::registry::AnyActor;
use crate::util::wait_queue::Ticket;

/// An actor that its first message starts. Its mailbox is closed while it has no state. An activation is named by its number, from 1.
pub trait OnDemand: Restarter + Any + Send + Sync {
    fn actor(&self) -> Arc<dyn AnyActor>;
    /// Returns the key for the actor's label.
    fn key(&self) -> Option<Arc<str>>;
    fn key_set(&self) -> Option<&KeySet>;
    /// Returns where the messages go that the mailbox refuses.
    fn parking(&self) -> &dyn Parking;
    /// Returns the number of deferred replies whose callers still wait. It is not in `Rare`, to save memory.
    fn open_replies(&self) -> &AtomicU32;

    fn is_active(&self) -> bool;
    /// Returns the number of activations that have begun.
    fn activations(&self) -> u64;
    /// Returns the activation that would handle a message now, and begins it.
    fn want(&self, actor: &dyn AnyActor) -> Result<u64, ExitReason>;
    /// Called by a future that waits for this actor's reply or start.
    fn note_waiting_caller(&self, core: &Core);
    /// Ready when this activation has started, or has ended without a start.
    fn poll_started(
        &self,
        core: &Core,
        number: u64,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
    ) -> Poll<Result<(), ExitReason>>;
    /// Ready when this activation has ended.
    fn poll_ended(
        &self,
        core: &Core,
        number: u64,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
    ) -> Poll<ExitReason>;

    /// The last holder is gone.
    fn release(&self, core: &Core);
    /// The actor's turn in a shutdown has come, so no message may start it any more.
    fn shut_down(&self, core: &Core);
    /// The actor ends permanently.
    fn end(&self, core: &Core, reason: &ExitReason);
}

/// Takes the messages that the closed mailbox of an on-demand actor has refused. It starts the actor, or *parks* them
/// until an activation has ended. `cell` is the actor's `Cell`.
pub trait Parking {
    /// `slot` is an `Option` of the envelope. A message that is refused again stays there.
    fn deliver(&self, cell: &dyn Any, slot: &mut dyn Any) -> Result<(), Refused>;
    /// Reserves one of `slots` among the parked messages. Returns false if the sender is to try the mailbox again.
    fn reserve(
        &self,
        cell: &dyn Any,
        slots: Option<usize>,
        retries: &mut Retries,
    ) -> Result<bool, Refused>;
    /// Ends a reservation. `made` is an `Option` of the key for `#[latest]` and the envelope.
    fn fill(&self, cell: &dyn Any, made: &mut dyn Any);
    /// Ends a reservation without a message.
    fn unreserve(&self, cell: &dyn Any);
}

// The values of `Core::rest`.
pub const AWAKE: u8 = 0;
/// The task waits for a message, and has nothing else to do.
pub const IDLE: u8 = 1;
/// The idle task was asked to stop, and calls its activator before it takes a message.
pub const ASKED: u8 = 2;

impl Core {
    #[inline]
    pub fn on_demand(&self) -> Option<&dyn OnDemand> {
        Some(&***self.on_demand.as_ref()?)
    }

    #[inline]
    pub fn is_on_demand(&self) -> bool {
        self.on_demand.is_some()
    }

    pub(crate) fn key_set(&self) -> Option<&KeySet> {
        self.on_demand()?.key_set()
    }
}
