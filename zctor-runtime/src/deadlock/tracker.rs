//! Records the waits, the errors and the request of the actor that this thread polls, until the poll ends: see
//! `deadlock/mod.rs`, `exit/poll_errors.rs` and `cell/supervised/requests.rs`.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Waker};

use crate::deadlock::cycle::{Awaited, WaitCycle};
use crate::deadlock::detector::examine;
use crate::deadlock::{HandedOver, Subtask, Subtasks, Verdict, Wait, Waiter, Waits};
use crate::exit::poll_errors::{CrashReceiver, FailedAsk, PollErrors};
use crate::id::ActorId;
use crate::request::Request;
use crate::util::platform::Instant;

thread_local! {
    /// The address of the waker that the current actor is polled with; 0 outside of actors.
    static ACTOR: Cell<usize> = const { Cell::new(0) };
    /// The actor that is polled, or whose future is. It is left over from the last poll at other times.
    static NUMBER: Cell<Option<ActorId>> = const { Cell::new(None) };
    /// The address of the current actor's system; 0 unless it is [a plain poll](set_plain_poll).
    static PLAIN_POLL: Cell<usize> = const { Cell::new(0) };
    /// That address in other polls, and in those of background futures. It is left over like `NUMBER`.
    static OTHER_POLL: Cell<usize> = const { Cell::new(0) };
    /// The parts of `RECORDS` that are not empty: to be read at the cost of a plain load.
    static RECORDED: Cell<u8> = const { Cell::new(0) };
    static RECORDS: RefCell<Records> = const {
        RefCell::new(Records {
            waits: Vec::new(),
            subtasks: None,
            limited: false,
            verdict: None,
            errors: PollErrors::new(),
            request: None,
        })
    };
    /// The current actor, if this thread is its own: it may block it.
    static OWNER: RefCell<Option<Arc<dyn Waiter>>> = const { RefCell::new(None) };
    /// This thread polls a background future of an actor, whose panic crashes that actor.
    static IN_WORK: Cell<bool> = const { Cell::new(false) };
    /// The system and the spawner, while this thread is in [`spawn_for`].
    static SPAWNS_FOR: Cell<Option<(usize, ActorId)>> = const { Cell::new(None) };
    static NEXT_ID: Cell<u64> = const { Cell::new(0) };
    /// The current actor is being stopped, so that its group can be restarted.
    static LEAVING: Cell<bool> = const { Cell::new(false) };
}

/// The bits of `RECORDED`: there are `waits`; there is a `request`; there are other records.
const WAITS: u8 = 1;
const REQUEST: u8 = 2;
const OTHERS: u8 = 4;

struct Records {
    waits: Vec<Wait>,
    /// These stay with the actor from poll to poll.
    subtasks: Subtasks,
    /// The handler has a time limit.
    limited: bool,
    verdict: Option<Verdict>,
    errors: PollErrors,
    request: Option<Request>,
}

impl Records {
    fn parts(&self) -> u8 {
        let others = self.subtasks.is_some()
            || self.limited
            || self.verdict.is_some()
            || !self.errors.is_empty();
        u8::from(!self.waits.is_empty()) * WAITS
            + u8::from(self.request.is_some()) * REQUEST
            + u8::from(others) * OTHERS
    }
}

#[inline]
fn has_records() -> bool {
    RECORDED.get() != 0
}

/// Changes the records of this thread. None at the very end of a thread, when they are gone. What
/// `change` takes out is dropped by the caller, since the drop may get here again.
#[inline]
fn update<T>(change: impl FnOnce(&mut Records) -> T) -> Option<T> {
    with_records(|records| {
        let result = change(records);
        RECORDED.set(records.parts());
        result
    })
}

/// Like [`update`], but `change` sets `RECORDED` itself.
#[inline]
fn with_records<T>(change: impl FnOnce(&mut Records) -> T) -> Option<T> {
    let result = RECORDS.try_with(|records| Some(change(&mut *records.try_borrow_mut().ok()?)));
    result.ok().flatten()
}

/// Returns a number that is unique in the process: each thread takes many at a time.
fn new_id() -> u64 {
    const MANY: u64 = 1 << 20;
    static RANGES: AtomicU64 = AtomicU64::new(0);
    let mut id = NEXT_ID.get();
    if id.is_multiple_of(MANY) {
        id = RANGES.fetch_add(1, Relaxed) * MANY + 1;
    }
    NEXT_ID.set(id + 1);
    id
}

/// The recorded wait of one future, which removes it when it is dropped.
#[derive(Debug, Default)]
pub struct Note(u64);

impl Note {
    /// Records that the future stays pending, if an actor polls it in a handler.
    #[inline]
    pub fn pending(
        &mut self,
        cx: &Context<'_>,
        target: &dyn Fn() -> Arc<dyn Waiter>,
        message: &'static str,
        what: Awaited,
    ) {
        self.pending_until(cx, target, message, what, None, None);
    }

    /// Like [`pending`](Note::pending), for an ask.
    #[inline]
    pub(crate) fn pending_until(
        &mut self,
        cx: &Context<'_>,
        target: &dyn Fn() -> Arc<dyn Waiter>,
        message: &'static str,
        what: Awaited,
        handed_over: Option<&HandedOver>,
        deadline: Option<&Instant>,
    ) {
        let actor = ACTOR.get();
        if actor == 0 {
            return;
        }
        if self.0 == 0 {
            self.0 = new_id();
        }
        let wait = || Wait {
            id: self.0,
            target: target(),
            message,
            what,
            handed_over: handed_over.cloned(),
            deadline: deadline.copied(),
            subtask: None,
        };
        if actor == address(cx) {
            with_records(|records| {
                // The `Wait` is built in the vector: a copy right after its writes stalls the processor.
                records.waits.extend(std::iter::once_with(wait));
                RECORDED.set(RECORDED.get() | WAITS);
            });
        } else {
            add_subtask(wait(), cx);
        }
    }

    #[inline]
    pub(crate) fn is_none(&self) -> bool {
        self.0 == 0
    }

    /// Removes the record: the future is ready, or waits for something else.
    #[inline]
    pub fn clear(&mut self) {
        if self.0 != 0 {
            let id = std::mem::take(&mut self.0);
            if has_records() {
                remove(id);
            }
        }
    }

    /// Takes the deadlock that this wait is part of, if one was found.
    #[inline]
    pub fn verdict(&self) -> Option<WaitCycle> {
        if self.0 == 0 || !has_records() {
            return None;
        }
        let own = |verdict: &mut Verdict| verdict.wait == self.0;
        let verdict = update(|records| records.verdict.take_if(own)).flatten();
        verdict.map(|verdict| verdict.cycle)
    }
}

impl Drop for Note {
    #[inline]
    fn drop(&mut self) {
        self.clear();
    }
}

/// Records the wait of a future that is polled with a waker of its own, in place of its earlier
/// record.
#[cold]
fn add_subtask(mut wait: Wait, cx: &Context<'_>) {
    let waker = cx.waker().clone();
    let before = update(|records| {
        let subtasks = records.subtasks.get_or_insert_default();
        let before = subtasks.remove(&wait.id);
        let earlier = before.as_ref().and_then(|wait| wait.subtask.as_ref());
        let polls = 1 + earlier.map_or(0, |subtask| subtask.polls);
        wait.subtask = Some(Arc::new(Subtask { waker, polls }));
        subtasks.insert(wait.id, wait);
        before
    });
    drop(before);
}

#[cold]
fn remove(id: u64) {
    let removed = update(|records| {
        if let Some(position) = records.waits.iter().position(|wait| wait.id == id) {
            return Some(records.waits.swap_remove(position));
        }
        let subtasks = records.subtasks.as_mut()?;
        let removed = subtasks.remove(&id);
        if subtasks.is_empty() {
            records.subtasks = None;
        }
        removed
    });
    drop(removed);
}

/// Records that the handler waits no longer than some time, for whatever it is.
pub(crate) fn limit() {
    if ACTOR.get() != 0 {
        update(|records| records.limited = true);
    }
}

/// Returns the receiver of the reason why the current actor crashes, for the caller of an ask. It
/// is closed when the poll ends. None outside of actors and their background work.
pub(crate) fn crash_receiver() -> Option<CrashReceiver> {
    if current_actor() == 0 && !IN_WORK.get() {
        return None;
    }
    update(|records| records.errors.add_caller())
}

/// Polls a background future of an actor, which works for `request`.
pub(crate) fn poll_work<T>(
    actor: ActorId,
    request: Option<&Request>,
    poll: impl FnOnce() -> T,
) -> T {
    NUMBER.set(Some(actor));
    IN_WORK.set(true);
    if let Some(request) = request {
        set_request(Some(request.clone()));
    }
    let _end = scopeguard::guard((), |()| {
        IN_WORK.set(false);
        if has_records() {
            set_request(None);
            drop(take_errors());
        }
    });
    poll()
}

/// Returns true if a caller waits for the reason of a crash, which only the end of the poll settles.
pub(crate) fn has_callers() -> bool {
    may_have_callers() && with_records(|records| records.errors.has_callers()) == Some(true)
}

#[inline]
pub(crate) fn may_have_callers() -> bool {
    RECORDED.get() & OTHERS != 0
}

#[inline]
pub(crate) fn has_request() -> bool {
    RECORDED.get() & REQUEST != 0
}

/// Returns the request for which this thread works.
pub(crate) fn request() -> Option<Request> {
    has_request().then(|| with_records(|records| records.request.clone()))??
}

/// Sets that request, until the end of the poll.
pub(crate) fn set_request(request: Option<Request>) {
    update(|records| records.request = request);
}

/// Records an ask of the current actor that was answered with an error.
#[cold]
pub(crate) fn ask_failed(ask: impl FnOnce() -> Option<FailedAsk>) {
    if ACTOR.get() != 0
        && let Some(ask) = ask()
    {
        update(|records| records.errors.add_failed_ask(ask));
    }
}

/// Takes the errors of the current poll, for a handler whose failure does not end the poll.
pub(crate) fn take_errors() -> PollErrors {
    update(|records| std::mem::take(&mut records.errors)).unwrap_or_default()
}

/// Returns a number that no other actor has while this one is polled; 0 outside of actors.
pub(crate) fn current_actor() -> usize {
    ACTOR.try_with(Cell::get).unwrap_or(0)
}

/// Returns the actor that this thread polls, unless it is of another system.
pub(crate) fn polled_in(system: usize) -> Option<ActorId> {
    last_polled_in(system).filter(|_| current_actor() != 0)
}

fn last_polled_in(system: usize) -> Option<ActorId> {
    let polled = match PLAIN_POLL.get() {
        0 => OTHER_POLL.get(),
        plain => plain,
    };
    NUMBER.get().filter(|_| polled == system)
}

/// Like [`polled_in`], but also returns the actor whose background future this thread polls, or that it spawns for.
pub(crate) fn spawner_in(system: usize) -> Option<ActorId> {
    match SPAWNS_FOR.get() {
        Some((of, spawner)) if of == system => Some(spawner),
        _ => last_polled_in(system).filter(|_| current_actor() != 0 || IN_WORK.get()),
    }
}

/// Calls `make`, and counts what it spawns in `system` as spawned by `spawner`.
pub fn spawn_for<T>(system: usize, spawner: ActorId, make: impl FnOnce() -> T) -> T {
    let outer = SPAWNS_FOR.replace(Some((system, spawner)));
    let _restore = scopeguard::guard(outer, |it| SPAWNS_FOR.set(it));
    make()
}

fn address(cx: &Context<'_>) -> usize {
    cx.waker().data() as usize
}

/// Returns whether the current actor must not wait for one that is restarted with it: each would
/// wait for the other.
#[inline]
pub(crate) fn is_leaving() -> bool {
    LEAVING.get()
}

pub(crate) fn set_leaving(leaving: bool) {
    LEAVING.set(leaving);
}

/// Marks the poll that begins as that of an actor which is neither leaving nor on a thread of its
/// own. The mark lasts until the end of the poll.
#[inline]
pub(crate) fn set_plain_poll(system: usize) {
    PLAIN_POLL.set(system);
}

/// Notes the system of any other poll that begins.
pub(crate) fn set_other_poll(system: usize) {
    OTHER_POLL.set(system);
}

/// Returns true in [a plain poll](set_plain_poll) of an actor of this system.
#[inline]
pub(crate) fn is_plain_poll_in(system: usize) -> bool {
    PLAIN_POLL.get() == system
}

/// Begins the poll of an actor, and withdraws the waits that it came to rest with, if any.
#[inline]
pub(crate) fn begin_poll(actor: ActorId, waits: Option<&Waits>, cx: &Context<'_>) {
    NUMBER.set(Some(actor));
    ACTOR.set(address(cx));
    if let Some(waits) = waits {
        withdraw(waits);
    }
}

#[inline]
fn withdraw(waits: &Waits) {
    if waits.withdraw() {
        let (verdict, subtasks) = waits.take_for_poll();
        let earlier = update(|records| {
            let verdict = std::mem::replace(&mut records.verdict, verdict);
            (verdict, std::mem::replace(&mut records.subtasks, subtasks))
        });
        drop(earlier);
    }
}

/// Ends a poll that left the actor pending. Returns whether it waits for other actors. `shared`
/// returns the actor itself, for a search, and `mark_waiting` is like [`Waiter::mark_waiting`].
#[inline(always)]
pub(crate) fn end_poll<'a>(
    mark_waiting: impl FnOnce() -> &'a Waits,
    shared: impl Fn() -> Arc<dyn Waiter>,
) -> bool {
    leave_actor();
    match RECORDED.get() {
        0 => false,
        WAITS => {
            if !publish_waits(mark_waiting()) {
                examine(shared());
            }
            true
        }
        _ => end_poll_with_others(&shared),
    }
}

#[inline(never)]
fn end_poll_with_others(shared: &dyn Fn() -> Arc<dyn Waiter>) -> bool {
    if has_request() {
        set_request(None);
    }
    publish(shared)
}

#[inline]
fn leave_actor() {
    ACTOR.set(0);
    PLAIN_POLL.set(0);
}

/// Like [`publish`], if there are no other records. Returns false if the caller has to search.
#[inline(never)]
fn publish_waits(published: &Waits) -> bool {
    let goes_on = with_records(|records| {
        let goes_on = published.publish(&mut records.waits, &mut records.subtasks, false);
        records.waits.clear();
        // Earlier subtasks were withdrawn at the start of the poll, so none come back.
        debug_assert!(records.subtasks.is_none());
        RECORDED.set(0);
        goes_on
    });
    goes_on != Some(false)
}

/// Publishes the waits, and drops all other records. Returns true if there were waits.
#[inline(never)]
fn publish(shared: &dyn Fn() -> Arc<dyn Waiter>) -> bool {
    let actor = shared();
    let mut goes_on = None;
    update(|records| {
        if !records.waits.is_empty() || records.subtasks.is_some() {
            let Records {
                waits,
                subtasks,
                limited,
                ..
            } = records;
            goes_on = Some(actor.mark_waiting().publish(waits, subtasks, *limited));
        }
        // The vector now holds the waits of the previous poll. They can be dropped in place: the poll
        // is over, so a drop that calls `update` has nothing to record.
        records.waits.clear();
    });
    if has_records() {
        drop(clear());
    }
    // Most of the time an awaited actor is at work, and there is nothing to search for.
    if goes_on == Some(false) {
        examine(actor);
    }
    goes_on.is_some()
}

/// Drops the records, and returns the errors.
#[cold]
fn clear() -> PollErrors {
    let rare = update(|records| {
        records.limited = false;
        let errors = std::mem::take(&mut records.errors);
        (errors, records.verdict.take(), records.subtasks.take())
    });
    while let Some(Some(wait)) = update(|records| records.waits.pop()) {
        drop(wait);
    }
    rare.map_or_else(PollErrors::new, |(errors, ..)| errors)
}

/// Ends the last poll of an actor, and returns its errors.
pub(crate) fn end_last_poll() -> PollErrors {
    leave_actor();
    let errors = if has_records() {
        set_request(None);
        clear()
    } else {
        PollErrors::new()
    };
    set_owner(None);
    errors
}

/// Sets the actor that has this thread for itself, before it is polled, or None when it is gone.
pub(crate) fn set_owner(owner: Option<Arc<dyn Waiter>>) {
    let before = OWNER.replace(owner);
    drop(before);
}

/// A handler that blocks its actor's own thread with `.wait()`.
pub(crate) struct Blocked {
    owner: Arc<dyn Waiter>,
    before: usize,
    waits: bool,
}

/// Called when a thread begins to wait for a future, which it polls with `waker`.
pub(crate) fn block(waker: &Waker) -> Option<Blocked> {
    let before = current_actor();
    if before == 0 {
        return None;
    }
    let owner = OWNER.with_borrow(Option::clone)?;
    ACTOR.set(waker.data() as usize);
    Some(Blocked {
        owner,
        before,
        waits: false,
    })
}

impl Blocked {
    /// Called when the future stays pending, before the thread sleeps until `waker` wakes it.
    pub(crate) fn pause(&mut self, waker: &Waker) {
        if has_records() {
            self.owner.waits().set_waker(Some(waker.clone()));
            self.waits = publish(&|| Arc::clone(&self.owner));
        }
    }

    /// Called when the thread has woken.
    pub(crate) fn resume(&mut self) {
        if std::mem::take(&mut self.waits) {
            withdraw(self.owner.waits());
        }
    }
}

impl Drop for Blocked {
    fn drop(&mut self) {
        self.owner.waits().set_waker(None);
        ACTOR.set(self.before);
    }
}
