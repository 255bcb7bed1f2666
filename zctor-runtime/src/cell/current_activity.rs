//! The current activity of an actor, which crashes, reports and the simulation name.

use std::sync::atomic::Ordering::Relaxed;

use crate::cell::core::Core;
use crate::exit::Place;
use crate::meter::MessageEnd;
use crate::protocol::{Kind, Variant};

// `Core::place` is the index of the variant that is handled, or one of these.
const START: u16 = STOPS_ITSELF - 1;
const STOP: u16 = START - 1;
const TIMER: u16 = START - 2;
const PIPE: u16 = START - 3;
const NOTICE: u16 = START - 4;
const RESTART: u16 = START - 5;
const STATE: u16 = START - 6;
const TASK: u16 = START - 7;
/// Added to the index of a variant while the hook `ready` is called for it.
const READY: u16 = 1 << 14;
/// Added to any of them from a call of `ctx.stop()` until the next activity.
const STOPS_ITSELF: u16 = 1 << 15;

impl Core {
    /// Called when the actor begins to handle a message.
    #[inline]
    pub fn at_message(&self, kind: impl Kind) {
        self.place.store(kind.index() as u16, Relaxed);
        self.handled.store(self.handled.load(Relaxed) + 1, Relaxed);
    }

    /// Called when a relay begins to pass a message on, which does not handle the message.
    pub(crate) fn at_forward(&self, kind: impl Kind) {
        self.place.store(kind.index() as u16, Relaxed);
    }

    /// Called when the actor begins to handle a batch of `all` messages, of which it has skipped
    /// some.
    pub(crate) fn at_batch(&self, kind: impl Kind, all: u64, skipped: u64) {
        self.place.store(kind.index() as u16, Relaxed);
        self.handled
            .store(self.handled.load(Relaxed) + all, Relaxed);
        self.measure(|meter| meter.begin_batch(kind.index(), all, skipped));
        (0..skipped).for_each(|_| self.count_end(self.place_name(), MessageEnd::Skipped));
        self.hand_over(all, skipped);
    }

    pub(crate) fn at_ready(&self, kind: impl Kind) {
        self.place.store(READY + kind.index() as u16, Relaxed);
    }

    pub(crate) fn at_timer(&self) {
        self.place.store(TIMER, Relaxed);
    }

    pub(crate) fn at_pipe(&self) {
        self.place.store(PIPE, Relaxed);
    }

    pub fn at_task(&self) {
        self.place.store(TASK, Relaxed);
    }

    pub(crate) fn at_notice(&self) {
        self.place.store(NOTICE, Relaxed);
    }

    pub fn at_start(&self) {
        self.place.store(START, Relaxed);
    }

    pub fn at_opening(&self) {
        self.place.store(STATE, Relaxed);
    }

    pub(crate) fn at_restart(&self) {
        self.place.store(RESTART, Relaxed);
    }

    pub(crate) fn at_stop(&self) {
        self.place.store(STOP, Relaxed);
    }

    /// Notes that the current handler or hook stops its own actor.
    pub(crate) fn note_own_stop(&self) {
        self.place.fetch_or(STOPS_ITSELF, Relaxed);
    }

    pub(crate) fn stops_itself_now(&self) -> bool {
        self.place.load(Relaxed) & STOPS_ITSELF != 0
    }

    fn activity(&self) -> u16 {
        self.place.load(Relaxed) & !STOPS_ITSELF
    }

    pub fn place(&self) -> Place {
        match self.activity() {
            START => Place::Start,
            STOP => Place::Stop,
            RESTART => Place::Restart,
            STATE => Place::State,
            TIMER => Place::Timer,
            PIPE => Place::Pipe,
            TASK => Place::Task,
            NOTICE => Place::Notice,
            place => match place.checked_sub(READY) {
                Some(index) => Place::Ready(self.variant_name(index)),
                None => Place::Message(self.variant_name(place)),
            },
        }
    }

    pub fn variants(&self) -> &'static [Variant] {
        self.profile.variants
    }

    /// Returns the variant that the actor handles, if it handles a message.
    pub fn variant_in_hand(&self) -> Option<&'static Variant> {
        self.variants().get(usize::from(self.activity()))
    }

    /// Returns the name of [that variant](Core::variant_in_hand).
    pub fn place_name(&self) -> Option<&'static str> {
        self.variant_in_hand().map(Variant::name)
    }

    fn variant_name(&self, index: u16) -> &'static str {
        let variant = self.variants().get(index as usize);
        variant.map_or("?", |variant| variant.name())
    }
}
