//! The flags of an actor. Its task checks some of them at each poll, and others before each message.

use std::sync::atomic::Ordering::{AcqRel, Acquire, SeqCst};

use crate::cell::core::Core;
use crate::deadlock::Waits;
use crate::system::registry::NotRegistered;
use crate::util::platform::IN_BROWSER;

/// The actor was killed, and ends before its next message.
pub const KILLED: u32 = 1;
/// Signals have arrived that do not come through the mailbox.
pub(crate) const ARRIVED: u32 = 1 << 1;
/// The actor stops because its system shuts down.
pub const SHUTDOWN: u32 = 1 << 2;
/// The actor answers no more asks.
pub const ENDING: u32 = 1 << 3;
/// The actor counts as ended, although it blocks its thread.
pub(crate) const GIVEN_UP: u32 = 1 << 4;
/// The actor has a thread of its own.
pub(crate) const DEDICATED: u32 = 1 << 5;
/// The actor has rested in a handler that waits for another actor.
pub(crate) const WAITED: u32 = 1 << 6;
/// The current handler works for a retried ask: see `supervised/requests.rs`.
pub(crate) const IN_REQUEST: u32 = 1 << 7;
/// `Context::fail` was called.
pub const FAILED: u32 = 1 << 8;
/// The incarnation ends after the current message, and leaves the mail to the next one.
pub const SUSPENDED: u32 = 1 << 9;
/// The supervisor has stopped the actor permanently.
pub const FINAL: u32 = 1 << 10;
/// A relay passes messages to the actor, and is told of its progress: see `route/relayed.rs`.
pub const HOSTED: u32 = 1 << 11;
/// The actor has no task yet. The thread that clears this flag starts one, or ends the actor.
pub(crate) const RESERVED: u32 = 1 << 12;
/// The children are killed with the actor, and theirs with them.
pub const KILLED_BELOW: u32 = 1 << 13;
/// One incarnation is over, and the supervisor has not begun the next.
pub const PAUSED: u32 = 1 << 14;
/// The actor is halted by a tool, or is asked for its state: see `observed/inspection.rs`.
pub(crate) const INSPECTED: u32 = 1 << 15;
/// The actor reports its next wake to the tasks that wait for quiet: see `work.rs`.
pub(crate) const REPORTS_WAKE: u32 = 1 << 16;
/// Wakers wait for the end of the current poll.
pub(crate) const AFTER_POLL: u32 = 1 << 17;
/// The actor is a child of `spawn_child`, and its spawner is its parent.
pub(crate) const SPAWNED_CHILD: u32 = 1 << 18;
/// The shutdown lets the supervisor of this child stop it.
pub(crate) const HAS_TURN: u32 = 1 << 19;
/// The incarnation has failed before any shutdown had begun.
pub const FAILED_EARLY: u32 = 1 << 20;
/// Like `REPORTS_WAKE`, for the end of its work.
pub(crate) const REPORTS_REST: u32 = 1 << 21;
/// The actor has exited permanently, and has told all that wait for that.
pub(crate) const EXITED: u32 = 1 << 22;
/// The actor stops because its last handle is gone, and nothing has told it to.
pub const ABANDONED: u32 = 1 << 23;
/// The actor stops for a failure or a restart, which must not wait for the backlogs of its children.
pub const HURRIED: u32 = 1 << 24;
/// The name or `detach` counts as one holder, until the actor exits.
pub(super) const PINNED: u32 = 1 << 25;

impl Core {
    pub fn set_flags(&self, flags: u32) {
        self.flags.fetch_or(flags, AcqRel);
    }

    pub fn has_flag(&self, flags: u32) -> bool {
        self.flags.load(Acquire) & flags != 0
    }

    /// Returns true if the task has no flag to check before it polls the handler.
    #[inline]
    pub(crate) fn is_plain(&self) -> bool {
        !self.has_flag(KILLED | DEDICATED | SUSPENDED | HOSTED | IN_REQUEST)
    }

    pub(crate) fn is_killed(&self) -> bool {
        self.has_flag(KILLED)
    }

    /// Returns whether its children are killed with it, and not stopped.
    pub(crate) fn kills_below(&self) -> bool {
        self.has_flag(KILLED_BELOW)
    }

    /// Gives the actor a thread of its own. Called before it is spawned.
    pub(crate) fn set_dedicated(&self) {
        // A browser has one thread, which all actors must share fairly.
        if !IN_BROWSER {
            self.set_flags(DEDICATED);
        }
    }

    pub fn is_dedicated(&self) -> bool {
        self.has_flag(DEDICATED)
    }

    /// Starts the thread of its own, if it is to have one. If that fails, removes the actor from
    /// the registry.
    pub(crate) fn start_thread(&self) -> Result<(), NotRegistered> {
        if !self.is_dedicated() {
            return Ok(());
        }
        let label = self.label();
        let name = label
            .name()
            .map_or_else(|| label.to_string(), str::to_owned);
        let started = self.system.executor.start_dedicated(self.id.owner(), &name);
        started.map_err(|error| {
            self.system.registry.remove(self.id, self.name());
            NotRegistered::NoThread(error)
        })
    }

    /// Ends the thread of its own, if it has one.
    pub(crate) fn end_thread(&self) {
        if self.is_dedicated() {
            self.system.executor.end_dedicated(self.id.owner());
        }
    }

    /// Announces that no more asks are answered, before the reply channels are dropped.
    pub(crate) fn set_ending(&self) {
        if !self.has_flag(ENDING) {
            self.set_flags(ENDING);
        }
    }

    #[inline]
    pub(crate) fn has_waited(&self) -> bool {
        self.flags.load(SeqCst) & WAITED != 0
    }

    /// Returns the actor's waits, and makes [`has_waited`](Core::has_waited) true.
    #[inline]
    pub(crate) fn mark_waiting(&self) -> &Waits {
        if !self.has_waited() {
            self.flags.fetch_or(WAITED, SeqCst);
        }
        self.waits()
    }

    /// Ends the actor after the current handler, as by a crash.
    pub(crate) fn set_failed(&self) {
        self.set_flags(FAILED);
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.has_flag(FAILED)
    }

    /// Returns whether it must not take another message: it was killed, has failed, or
    /// leaves the rest to its next incarnation.
    #[inline]
    pub fn is_over(&self) -> bool {
        self.has_flag(KILLED | FAILED | SUSPENDED)
    }

    /// Returns true if [`is_over`](Core::is_over) does, or if the actor is inspected or has a request to end. So one check
    /// before each message suffices.
    #[inline]
    pub(crate) fn is_interrupted(&self) -> bool {
        self.has_flag(KILLED | FAILED | SUSPENDED | INSPECTED | IN_REQUEST)
    }

    /// Returns whether its supervisor or its system has told it to end.
    pub fn is_told_to_end(&self) -> bool {
        self.has_flag(SHUTDOWN | SUSPENDED | FINAL)
    }

    /// Returns whether it has ended, or will not finish the current message.
    pub fn is_ending(&self) -> bool {
        self.has_flag(KILLED | ENDING)
    }

    pub fn is_given_up(&self) -> bool {
        self.has_flag(GIVEN_UP)
    }

    pub fn is_suspended(&self) -> bool {
        self.has_flag(SUSPENDED)
    }

    pub fn is_final(&self) -> bool {
        self.has_flag(FINAL)
    }
}
