//! Decides whether the error of a handler or of `on_stop` crashes its actor.
//!
//! Two kinds of error do not crash: that of a handler with `on_error = resume`, and a refusal by another actor while
//! this one stops. In a shutdown many actors stop together, so the first `?` would otherwise drop the rest of the
//! queue, and skip `on_stop`.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use crate::cell::Core;
use crate::deadlock::tracker;
use crate::exit::crash::summary;
use crate::exit::{Place, is_refusal};
use crate::failure::{Failure, WithCauses};
use crate::system::registry::AnyActor;
use crate::util::catch_panic;

/// Returns the failure that crashes the actor. Any other is counted and reported, and the actor continues.
#[cold]
pub(crate) fn unless_survived(actor: &Core, mut failure: Failure) -> Option<Failure> {
    let may_have_reply = || catch_panic::catch(|| failure.has_undelivered()) == Some(true);
    if actor.system.has_deferred.load(Relaxed) && may_have_reply() {
        // A crash is kept for long, and the caller of a `Reply` in its error would wait as long.
        let original = std::mem::replace(&mut failure, Failure::msg(""));
        failure = summary(&original, &WithCauses(&original));
        catch_panic::dispose(original);
    }
    let resumes = actor.variant_in_hand().is_some_and(|it| it.resumes);
    let is_refused = || stops_at_any_level(actor) && is_or_quotes_refusal(actor, &failure);
    if actor.has_failed() || !(resumes || is_refused()) {
        actor.note_failure(&failure);
        return Some(failure);
    }
    let errors = tracker::take_errors();
    let crash = actor.crash_by(errors.cause_of(failure)).resumed(resumes);
    if let Place::Message(_) = crash.place() {
        actor.count_crash(&crash);
    }
    match resumes {
        true => actor.system.report_resumed(&crash),
        false => actor.system.report_refused(&crash),
    }
    errors.report(&crash);
    None
}

fn is_or_quotes_refusal(actor: &Core, failure: &Failure) -> bool {
    // This formats the failure, which is the user's code.
    let text = || catch_panic::catch(|| WithCauses(failure).to_string());
    is_refusal(failure.as_error())
        || text().is_some_and(|text| actor.system.refusals.is_quoted_in(text))
}

fn stops_at_any_level(actor: &Core) -> bool {
    let mut this_and_above = std::iter::successors(actor.system.registry.find(actor.id), parent);
    actor.system.is_shutting_down() || this_and_above.any(|it| is_stopping(&*it))
}

fn parent(child: &Arc<dyn AnyActor>) -> Option<Arc<dyn AnyActor>> {
    match child.parent_link() {
        Some(link) => link.supervisor.upgrade(),
        None => child
            .system
            .registry
            .find(child.system.spawners.of(child.id)?),
    }
}

/// Returns true if the current state of the actor is to end, or has ended and waits for its children.
fn is_stopping(actor: &dyn AnyActor) -> bool {
    actor.mailbox_state().is_closed()
        || actor.is_told_to_end()
        || actor.is_ending()
        || actor.place() == Place::Stop
        || actor
            .parent_link()
            .is_some_and(|link| link.is_restarting() && link.is_started())
}
