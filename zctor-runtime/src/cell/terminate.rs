//! The registration and the end of an actor, and reserved actors, which have no task yet.

use std::sync::Arc;
use std::sync::atomic::Ordering::AcqRel;

use crate::cell::core::Core;
use crate::cell::core::Links;
use crate::cell::flags::RESERVED;
use crate::cell::parent_link::ParentLink;
use crate::executor::message_hooks;
use crate::exit::{Exit, ExitReason, ShutdownReason};
use crate::lifecycle::watchers::Scope;
use crate::metrics::actor::ActorMeter;
use crate::system::registry::{AnyActor, Refusal};

impl Core {
    /// Marks the actor as one that gets its task later.
    pub(crate) fn reserve(&self) {
        self.signal(RESERVED);
    }

    /// Returns true if the actor was reserved. The caller then starts its task, or ends it.
    pub(crate) fn claim(&self) -> bool {
        self.has_signal(RESERVED) && self.signals.fetch_and(!RESERVED, AcqRel) & RESERVED != 0
    }

    /// Returns true if the actor has no task yet.
    pub(crate) fn is_reserved(&self) -> bool {
        self.has_signal(RESERVED)
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.stage.has_ended()
    }

    /// Returns the reason for which the actor has ended or is about to end, as far as it is known,
    /// for the errors of senders.
    pub(crate) fn end_reason(&self) -> Option<ExitReason> {
        let reason = self.stage.reason();
        if let None | Some(ExitReason::Shutdown) = reason
            && let Some(supervisor) = self.parent_link().and_then(ParentLink::dropped_supervisor)
        {
            let supervisor = supervisor.clone();
            let why = ShutdownReason::LastHandleDropped { supervisor };
            return Some(ExitReason::ShutdownFor(Box::new(why)));
        }
        reason.map(ExitReason::truncated)
    }

    /// Returns the reason of a kill: by a link, or by a call.
    pub(crate) fn kill_reason(&self) -> ExitReason {
        let by_link = self.links_if_any().and_then(Links::kill_reason);
        by_link.unwrap_or(ExitReason::Killed)
    }

    /// Ends the actor: frees its id and name, ends its own thread, records the end, and tells those
    /// that wait for it.
    pub(crate) fn finish(&self, reason: ExitReason) {
        self.measure(ActorMeter::ended);
        self.system.registry.remove(self.id, self.name());
        self.end_thread();
        self.record_end(&reason);
        self.set_ended(reason);
    }

    /// Marks the actor as ended for good, which is its last step.
    pub(crate) fn set_ended(&self, reason: ExitReason) {
        // The supervisor is told first: a command that follows on the end finds it done.
        if let Some(link) = self.parent_link() {
            link.report_end(&reason, !self.is_final());
        }
        self.stage.set_ended(reason);
        if message_hooks::is_on() {
            self.system.executor.on_actor_end(self.id);
        }
        self.end_limits();
        if let Some(links) = self.links_if_any()
            && let Some(exit) = self.exit()
        {
            links.announce(Scope::Actor, self.peer(), &exit);
        }
        if let Some(link) = self.parent_link() {
            link.wake_supervisor();
        }
    }

    /// Returns the end of the actor, if it has ended.
    pub(crate) fn exit(&self) -> Option<Exit> {
        let reason = self.stage.ended()?;
        Some(Exit::new(self.label(), self.incarnation(), reason))
    }
}

impl dyn AnyActor {
    /// Registers the actor, and starts its own thread if it has one.
    pub(crate) fn register(self: &Arc<Self>) -> Result<(), Refusal> {
        self.system.registry.add(Arc::clone(self))?;
        self.start_thread()?;
        self.measure(ActorMeter::spawned);
        Ok(())
    }
}

impl dyn AnyActor + '_ {
    /// Ends an actor that has no task.
    pub(crate) fn end_unstarted(&self, reason: ExitReason) {
        let core = self.core();
        if let Some(child_table) = core.child_table() {
            child_table.abandon();
        }
        core.stage.set_exit_reason(&reason);
        core.set_ending();
        self.drop_all_mail();
        core.finish(reason);
    }
}
