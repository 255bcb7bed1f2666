//! The system's answers to its executor, when actors block their threads or lose their runtime.

use std::sync::Arc;
use std::time::Duration;

use zctor_executor::task::{Owner, TaskTag};
use zctor_executor::{Replacement, StallHandler};

use crate::id::ActorId;
use crate::system::inner::SystemInner;
use crate::system::log_entry::LogEntry;
use crate::system::registry::AnyActor;
use crate::tasks::background::spawn_detached;

impl StallHandler for SystemInner {
    fn is_killed(&self, actor: Owner) -> bool {
        let actor = self.registry.find(ActorId::of(actor));
        // The next activation of an on-demand actor must not run beside the blocked one.
        let may_give_up = |actor: &dyn AnyActor| !actor.is_on_demand() || actor.is_final();
        actor.is_some_and(|actor| actor.is_killed() && may_give_up(&*actor))
    }

    fn abandon(&self, actor: Owner) {
        let Some(actor) = self.registry.find(ActorId::of(actor)) else {
            return;
        };
        if self.must_report() {
            let (label, place) = (actor.label(), actor.place());
            self.report(
                LogEntry::warn("blocked").actor(&label),
                format_args!(
                    "actor {label} was killed, but blocks its thread {place}: it counts as dead"
                ),
            );
        }
        // That drops values of the user's, which may block as well.
        spawn_detached(Arc::clone(&self.services), async move { actor.give_up() });
    }

    fn describe(&self, task: TaskTag) -> Option<String> {
        let actor = self.registry.find(ActorId::of(task.owner()?))?;
        Some(match task.actor() {
            Some(_) => describe(&*actor),
            None => format!("background work of actor {}", actor.label()),
        })
    }

    fn thread_blocked(&self, task: TaskTag, so_long: Duration, relief: &Replacement) {
        let actor = task
            .actor()
            .and_then(|actor| self.registry.find(ActorId::of(actor)));
        if let Some(actor) = &actor {
            actor.record_blocked(so_long);
        }
        if self.must_report() {
            let holder = match (&actor, task.actor()) {
                (Some(actor), _) => describe(&**actor),
                (None, Some(_)) => "an actor that has ended".to_owned(),
                (None, None) => "a piped future or another task".to_owned(),
            };
            let then = match relief {
                Replacement::Replaced => "another thread does its work now".to_owned(),
                Replacement::NoMore(most) => format!("it is not replaced, as {most} are already"),
                Replacement::Refused(error) => format!("it cannot be replaced: {error}"),
                Replacement::NotOurs => "it belongs to tokio, and cannot be replaced; use \
                     `ctx.spawn_blocking` or `#[actor(thread = dedicated)]`"
                    .to_owned(),
            };
            let (entry, millis) = (LogEntry::warn("blocked"), so_long.as_millis());
            let label = actor.map(|actor| actor.label());
            let actor = label.as_ref();
            self.report(
                LogEntry { actor, ..entry },
                format_args!("a worker is held up for {millis} ms by {holder}; {then}"),
            );
        }
    }

    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    fn runtime_dropped(self: Arc<Self>) {
        crate::system::shutdown::implicit::shut_down_without_runtime(&self);
    }
}

fn describe(actor: &dyn AnyActor) -> String {
    format!("actor {} {}", actor.label(), actor.place())
}
