//! The registration and the end of an actor, and reserved actors, which have no task yet.

use std::sync::Arc;
use std::sync::atomic::Ordering::AcqRel;

use crate::cell::core::{Core, Links};
use crate::cell::flags::RESERVED;
use crate::cell::monitored::watchers::Scope;
use crate::exit::{Exit, ExitReason, ShutdownReason};
use crate::meter::Meter;
use crate::system::registry::{AnyActor, NotRegistered};
use crate::util::lock::lock;

impl Core {
    /// Marks the actor as one that gets its task later.
    pub(crate) fn reserve(&self) {
        self.set_flags(RESERVED);
    }

    /// Returns true if the actor was reserved. The caller then starts its task, or ends it.
    pub fn claim(&self) -> bool {
        self.has_flag(RESERVED) && self.flags.fetch_and(!RESERVED, AcqRel) & RESERVED != 0
    }

    /// Returns true if the actor has no task yet.
    pub fn is_reserved(&self) -> bool {
        self.has_flag(RESERVED)
    }

    pub fn has_ended(&self) -> bool {
        self.stage.has_ended()
    }

    /// Returns the reason for which the actor has ended or is about to end, as far as it is known,
    /// for the errors of senders.
    pub fn end_reason(&self) -> Option<ExitReason> {
        let mut reason = self.stage.reason();
        if reason.is_none() && self.is_on_demand() && self.refuses_starts() {
            // An inactive actor refuses messages without having ended.
            reason = Some(ExitReason::Shutdown);
        }
        if let None | Some(ExitReason::Shutdown) = reason
            && self.executor().has_lost_runtime()
        {
            let why = ShutdownReason::Said("the tokio runtime of its system was dropped".into());
            return Some(ExitReason::ShutdownFor(Box::new(why)));
        }
        if let None | Some(ExitReason::Shutdown) = reason
            && let Some(link) = self.supervised_by()
            && let Some(supervisor) = link.dropped_supervisor()
        {
            let supervisor = supervisor.clone();
            let why = ShutdownReason::LastHandleDropped { supervisor };
            return Some(ExitReason::ShutdownFor(Box::new(why)));
        }
        reason.map(ExitReason::truncated)
    }

    /// Returns the reason of a kill: by a link, or by a call.
    pub(crate) fn kill_reason(&self) -> ExitReason {
        let links = self.links_if_any();
        let by_link = links.and_then(|links| lock(&links.kill_reason).clone());
        by_link.unwrap_or(ExitReason::Killed)
    }

    /// Stores the reason of the end for senders, before their asks are dropped.
    #[inline]
    pub fn begin_end(&self, reason: &ExitReason) {
        self.stage.set_exit_reason(reason);
        self.set_ending();
    }

    /// Returns true for a supervisor, and for an actor that has ever spawned a child.
    #[inline]
    pub(crate) fn has_had_children(&self) -> bool {
        let spawned = |links: &Links| lock(&links.children).was_used();
        self.supervised().is_some() || self.links_if_any().is_some_and(spawned)
    }

    /// Ends the children of a supervisor without waiting for them.
    pub(crate) fn abandon_children(&self) {
        if let Some(children) = self.supervised() {
            children.end_stop(false);
        }
    }

    /// Ends the actor: frees its id and name, ends its own thread, records the end, and tells those
    /// that wait for it.
    pub fn finish(&self, reason: ExitReason) {
        self.measure(Meter::ended);
        self.note_exit(&reason);
        if let Some(children) = self.supervised() {
            children.exited(self, &reason);
        }
        // A shutdown that finds the registry empty still waits until this actor's handles and watchers see its end.
        self.system.ending.fetch_add(1, AcqRel);
        let ending = scopeguard::guard(&self.system.ending, |count| _ = count.fetch_sub(1, AcqRel));
        self.system.registry.remove(self.id, self.name());
        // Otherwise a weak handle could be upgraded until the task is dropped. A route decides itself when its cell ends.
        if !self.is_on_demand() && !self.is_proxy() {
            self.unpin();
        }
        self.end_thread();
        self.record_end(&reason);

        // The supervisor is told first: a command that follows on the end finds it done.
        if let Some(link) = self.supervised_by() {
            link.report_end(&reason, !self.is_final());
        }
        if let Some(demand) = self.on_demand() {
            demand.end(self, &reason);
        }
        self.stage.set_ended(reason);
        if let Some(simulator) = &self.system.simulator {
            simulator.on_actor_end(self.id);
        }
        self.interrupt_senders(true);
        if self.is_watched()
            && let Some(exit) = self.exit()
        {
            self.announce(Scope::Actor, &exit);
        }
        if let Some(link) = self.supervised_by() {
            link.wake_supervisor();
        }
        drop(ending);
        self.end_work();
    }

    /// Returns the end of the actor, if it has ended.
    pub(crate) fn exit(&self) -> Option<Exit> {
        let reason = self.stage.ended()?;
        Some(Exit::new(self.label(), self.incarnation(), reason))
    }
}

impl dyn AnyActor {
    /// Registers the actor, and starts its own thread if it has one.
    pub fn register(self: &Arc<Self>) -> Result<(), NotRegistered> {
        let core = self.core();
        core.system.registry.add(Arc::clone(self))?;
        core.start_thread()?;
        core.measure(Meter::spawned);
        if let Some(children) = core.supervised() {
            children.registered(core);
        }
        Ok(())
    }
}

impl dyn AnyActor + '_ {
    /// Ends the actor if it is still reserved.
    pub fn end_if_reserved(&self, reason: ExitReason) {
        if self.claim() {
            self.end_unstarted(reason);
        }
    }

    /// Ends an actor that has no task.
    pub fn end_unstarted(&self, reason: ExitReason) {
        self.abandon_children();
        self.begin_end(&reason);
        self.drop_all_mail();
        self.finish(reason);
    }
}
