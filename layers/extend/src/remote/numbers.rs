//! [`Numbers`]: a relay's record of a target that reports the end of each message by its number.
//!
//! It counts those ends, and puts the messages that the target has not begun back into the relay's mailbox.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use zctor_executor::util::catch_panic;
use zctor_flow::CircuitBreaker;
use zctor_flow::internals::{OpenWatch, breaker};
use zctor_runtime::internals::{
    Cell, FailureKind, Fault, Mark, MessageEnd, Passage, Recall, used_options,
};
use zctor_runtime::{CircuitState, Handle, Kind, Protocol};

use crate::cells::feed::News;
use crate::cells::hosted::{Hosted, MaybeHosted};
use crate::cells::progress::{Intake, Progress};
use crate::remote::inlet::Inlet;
use crate::remote::kept::Kept;
use crate::remote::pace::Pace;
use crate::remote::put_back::{count_unfinished, put_back};
use crate::remote::window::{Entry, Window};

/// A message in the window.
pub(super) struct Sent<P: Protocol> {
    /// None if the target is in this process, and has the envelope itself.
    pub(super) kept: Option<Kept<P>>,
    /// Its pass, so that its breaker is asked again if it comes back.
    pub(super) admission: Option<Arc<dyn Passage>>,
}

/// The breaker of a variant that was passed on.
struct Watched {
    breaker: CircuitBreaker,
    watch: OpenWatch,
    /// A message was passed on since the last recall.
    has_sent: bool,
}

pub(super) struct Numbers<P: Protocol> {
    relay: Arc<Cell<P>>,
    target: Handle<P>,
    window: Window<Sent<P>>,
    last: Progress,
    /// The last reason for which the target's node has refused a tell of each variant.
    refusals: BTreeMap<&'static str, String>,
    breakers: BTreeMap<usize, Watched>,
    /// A message that was to be passed on when the target stopped. It is newer than those of the window.
    pub(super) unsent: Option<P::Envelope>,
}

impl<P: Protocol> Numbers<P> {
    pub(super) fn new(relay: &Arc<Cell<P>>, target: &Handle<P>, pace: Pace) -> Numbers<P> {
        Numbers {
            relay: Arc::clone(relay),
            target: target.clone(),
            window: Window::new(pace),
            last: Progress::default(),
            refusals: BTreeMap::new(),
            breakers: BTreeMap::new(),
            unsent: None,
        }
    }

    pub(super) fn next_number(&self) -> u64 {
        self.window.sent() + 1
    }

    /// Returns the number of the oldest unfinished message, or else of the next one.
    pub(super) fn oldest(&self) -> u64 {
        self.window.oldest().unwrap_or(self.next_number())
    }

    pub(super) fn allows(&self, is_high: bool) -> bool {
        // Held messages keep their slots in the relay's mailbox. A mailbox that drops messages reserves none, and so needs a
        // limit here.
        let mailbox = &self.relay.mailbox;
        let holds_too_many = |capacity| self.window.held() / 2 >= capacity && !mailbox.is_closed();
        self.window.allows(is_high, self.last.room)
            && (is_high || !mailbox.capacity().is_some_and(holds_too_many))
    }

    /// Returns true if the target's mailbox is full of held messages, and no other message is on its way.
    pub(super) fn is_stalled(&self) -> bool {
        self.last.intake == Intake::Stalled && self.window.on_the_way() == 0
    }

    /// Adds a message that was passed on, with the size of its encoding.
    pub(super) fn add(&mut self, kind: P::Kind, sent: Sent<P>, bytes: usize) {
        let (relay, variant) = (&self.relay, &P::VARIANTS[kind.index()]);
        let now = || relay.executor().now();
        if self.window.len() > self.window.held() {
            sent.admission.iter().for_each(|it| it.wait_elsewhere());
        }
        self.window
            .add((kind.index(), variant.is_high()), (sent, bytes), now);
        relay.set_own_waiting(self.window.len());
        if const { used_options(P::VARIANTS).breaker }
            && let Some(breaker) = breaker(relay, kind)
        {
            let watched = self
                .breakers
                .entry(kind.index())
                .or_insert_with(|| Watched {
                    breaker: breaker.clone(),
                    watch: OpenWatch::new(breaker),
                    has_sent: false,
                });
            if !std::mem::replace(&mut watched.has_sent, true) {
                watched.watch.register(relay.task_context().waker());
            }
        }
    }

    /// Recalls the messages of each variant whose breaker has opened. The relay refuses them when they are back.
    pub(super) fn recall_for_breakers(&mut self) {
        for (variant, watched) in &mut self.breakers {
            let breaker = &watched.breaker;
            if watched.has_sent && !breaker.is_closed() && breaker.state() == CircuitState::Open {
                watched.has_sent = false;
                Inlet::of(&self.target).recall(Recall::Variant(P::VARIANTS[*variant].name()));
            }
        }
    }

    /// Counts the ends that the target has reported.
    pub(super) fn read(&mut self, news: News) {
        let (relay, target) = (&self.relay, &self.target);
        self.refusals.extend(news.refusals);
        let (mut handled, mut dropped) = (0, 0);
        let now = relay.executor().now();
        let (mut begun, mut served) = (Vec::new(), BTreeSet::new());
        self.window.update(&news.marks, now, |entry, mark| {
            if let Some(admission) = admission_of(entry) {
                match mark {
                    Mark::Held | Mark::Collected => admission.wait_elsewhere(),
                    Mark::Begun => begun.push((entry.number, Arc::clone(admission))),
                    Mark::Handled => admission.start_elsewhere(false),
                    Mark::Dropped | Mark::Refused | Mark::Recalled => {}
                }
            }
            let name = P::VARIANTS[entry.variant].name();
            match mark {
                Mark::Held | Mark::Collected => return,
                Mark::Begun => {}
                Mark::Handled => {
                    handled += 1;
                    if self.breakers.contains_key(&entry.variant) {
                        served.insert(entry.variant);
                    }
                }
                Mark::Dropped => dropped += 1,
                Mark::Refused => {
                    let reason = self.refusals.get(name).map_or("it was refused", |it| it);
                    count_unfinished(relay, entry.variant, 1, FailureKind::Refused, reason);
                }
                Mark::Recalled => match take_back(target, entry) {
                    Some(envelope) => return refuse_recalled(relay, envelope),
                    None => relay.count_end(Some(name), MessageEnd::Returned),
                },
            }
            release(entry);
        });
        for (number, admission) in begun {
            admission.start_elsewhere(self.window.is_running(number));
        }
        // A handler that blocks its thread reports no beginning, so the next call is timed from the end of the last.
        if const { used_options(P::VARIANTS).breaker } && handled > 0 {
            let next = self.window.next_to_begin().and_then(admission_of);
            next.into_iter().for_each(|it| it.start_elsewhere(false));
        }
        // A deferred reply can fail long after its handler has finished, so these two are totals.
        let (last, mut new) = (self.last, news.progress);
        new.failed = new.failed.clamp(last.failed, self.window.sent());
        new.skipped = new.skipped.clamp(last.skipped, self.window.sent());
        self.last = new;
        let (failed, skipped) = (new.failed - last.failed, new.skipped - last.skipped);
        // A reply that is too late for its caller does not travel, but its service has not been silent.
        served.retain(|it| failed == 0 && !P::VARIANTS[*it].is_deferred());
        for variant in served {
            self.breakers[&variant].breaker.note_answer();
        }
        relay.count_remote_ends(handled, failed, skipped, dropped);
        self.publish();
    }

    fn publish(&self) {
        self.relay.set_own_waiting(self.window.len());
        if !self.relay.overflow.drops() {
            self.relay.mailbox.set_held_elsewhere(self.window.held());
        }
    }

    /// Takes back the messages that the target will never begin, and counts the other unfinished ones as lost.
    pub(super) fn settle(&mut self, kind: FailureKind, reason: &str) {
        let (mut back, mut lost) = (Vec::new(), Vec::new());
        for mut entry in self.window.take_rest() {
            if self.window.is_sealed()
                && let Some(envelope) = take_back(&self.target, &mut entry)
            {
                back.push(envelope);
            } else {
                lost.push(entry);
            }
        }
        for row in lost.chunk_by(|one, next| one.variant == next.variant) {
            count_unfinished(&self.relay, row[0].variant, row.len() as u64, kind, reason);
        }
        lost.iter_mut().for_each(release);
        let hosted = self.target.cell().hosted();
        hosted.into_iter().for_each(Hosted::end_hand_back);
        back.extend(self.unsent.take());
        put_back(&self.relay, back);
        self.publish();
    }
}

fn admission_of<P: Protocol>(entry: &Entry<Sent<P>>) -> Option<&Arc<dyn Passage>> {
    entry.kept.as_ref()?.admission.as_ref()
}

/// Drops what the relay has kept of a message that will not come back.
fn release<P: Protocol>(entry: &mut Entry<Sent<P>>) {
    match entry.kept.take().and_then(|it| it.kept) {
        Some(Kept::Ask(ask)) => ask.release(),
        tell => catch_panic::dispose(tell),
    }
}

fn take_back<P: Protocol>(target: &Handle<P>, entry: &mut Entry<Sent<P>>) -> Option<P::Envelope> {
    let Sent { kept, admission } = entry.kept.take()?;
    let mut envelope = match kept {
        Some(Kept::Tell(envelope)) => envelope,
        Some(Kept::Ask(ask)) => ask.take_back()?,
        None => target.cell().hosted()?.take_back(entry.number)?,
    };
    if let Some(pass) = P::pass(&mut envelope) {
        pass.0 = admission;
    }
    Some(envelope)
}

/// Refuses a message even if its breaker has closed again, because later messages may have run meanwhile.
fn refuse_recalled<P: Protocol>(relay: &Cell<P>, mut envelope: P::Envelope) {
    if let Some(admission) = P::pass(&mut envelope).and_then(|pass| pass.0.take()) {
        admission.refuse();
    }
    relay.discard(envelope, Fault::CircuitOpen);
}
