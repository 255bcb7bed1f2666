//! Decides whether the error of a handler or of a hook crashes its actor.
//!
//! Two kinds of error do not crash: that of a handler with `on_error = resume`, and a refusal by another actor while
//! this one or its system stops. The first `?` would otherwise drop the rest of the queue, and skip `on_stop`.

use std::sync::atomic::Ordering::Relaxed;

use crate::cell::Core;
use crate::deadlock::tracker;
use crate::exit::crash::summary;
use crate::exit::{Cause, Crash, ExitReason, Place, is_refusal};
use crate::failure::{Failure, WithCauses};
use crate::system::registry::AnyActor;
use crate::system::shutdown::losses::Loss;
use crate::util::catch_panic;

/// Returns the failure that crashes the actor. Any other is counted and reported, and the actor continues.
///
/// A refusal makes a shutdown fail, unless the handler `is_prompted` by a timer or a monitor, and so had no work to pass on.
#[cold]
pub fn unless_survived(actor: &Core, mut failure: Failure, is_prompted: bool) -> Option<Failure> {
    let may_have_reply = || catch_panic::catch(|| failure.has_undelivered()) == Some(true);
    if actor.system.has_deferred.load(Relaxed) && may_have_reply() {
        // A crash is kept for long, and the caller of a `Reply` in its error would wait as long.
        let original = std::mem::replace(&mut failure, Failure::msg(""));
        failure = summary(&original, &WithCauses(&original));
        catch_panic::dispose(original);
    }
    let resumes = actor.variant_in_hand().is_some_and(|it| it.resumes);
    let is_refused = is_refusal(failure.as_error()) && stops_at_any_level(actor);
    if actor.has_failed() || !(resumes || is_refused) {
        actor.note_failure(&failure);
        return Some(failure);
    }
    let errors = tracker::take_errors();
    let crash = actor.crash_by(errors.cause_of(failure)).resumed(resumes);
    if let Place::Message(_) = crash.place() {
        actor.count_crash(&crash);
    }
    if is_refused && !is_prompted {
        actor.note_dropped(1, || Loss::Refused(crash.clone()));
    }
    match resumes {
        true => actor.system.report_resumed(&crash),
        false => actor.system.report_refused(&crash),
    }
    errors.report(&crash);
    None
}

/// Returns true if a start has failed only because the system shuts down, which is no crash. A key still crashes,
/// because its queued messages would start it again and again.
pub(super) fn is_start_cut_short(actor: &Core, place: Place, failure: &Failure) -> bool {
    matches!(
        place,
        Place::State | Place::Restart | Place::Start | Place::Children
    ) && actor.system.is_shutting_down()
        && !actor.is_on_demand()
        && is_refusal(failure.as_error())
}

/// Reports such a start, and returns the reason of the exit.
pub(super) fn end_without_start(actor: &Core, place: Place, cause: Cause) -> ExitReason {
    // The child of a supervisor has reported its own refusal, or has never run.
    if place != Place::Children {
        let refusal = Crash::new(actor.label(), place, cause);
        actor.system.report_refused(&refusal);
        actor.note_loss(1, || Loss::Refused(refusal));
    }
    ExitReason::Shutdown
}

fn stops_at_any_level(actor: &Core) -> bool {
    let this = actor.system.registry.find(actor.id);
    let mut this_and_above = std::iter::successors(this, |it| it.parent());
    actor.system.is_shutting_down() || this_and_above.any(|it| is_stopping(&*it))
}

/// Returns true if the current state of the actor is to end, or has ended and waits for its children.
fn is_stopping(actor: &dyn AnyActor) -> bool {
    actor.mailbox_state().is_closed()
        || actor.is_told_to_end()
        || actor.is_ending()
        || actor.place() == Place::Stop
        || actor
            .supervised_by()
            .is_some_and(|parent| parent.is_giving_way())
}
