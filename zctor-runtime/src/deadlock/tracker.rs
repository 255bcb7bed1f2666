//! Records the waits and errors of the actor that this thread polls, until the poll is over: see
//! `deadlock/mod.rs`.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Waker};

use crate::deadlock::cycle::{Awaited, WaitCycle};
use crate::deadlock::detector::examine;
use crate::deadlock::{HandedOver, Subtask, Subtasks, Verdict, Wait, Waiter, Waits};
use crate::exit::poll_errors::{CrashReceiver, FailedAsk, PollErrors};
use crate::util::ordered_map::OrderedMap;

thread_local! {
    /// The address of the waker that the current actor is polled with; 0 outside of actors.
    static ACTOR: Cell<usize> = const { Cell::new(0) };
    /// `RECORDS` is not empty: to be read at the cost of a plain load.
    static RECORDED: Cell<bool> = const { Cell::new(false) };
    static RECORDS: RefCell<Records> = const {
        RefCell::new(Records {
            waits: Vec::new(),
            subtasks: None,
            limited: false,
            verdict: None,
            errors: PollErrors::new(),
        })
    };
    /// The current actor, if this thread is its own: it may block it.
    static OWNER: RefCell<Option<Arc<dyn Waiter>>> = const { RefCell::new(None) };
    static NEXT_ID: Cell<u64> = const { Cell::new(0) };
    /// The current actor is being stopped, so that its group can be restarted.
    static LEAVING: Cell<bool> = const { Cell::new(false) };
}

struct Records {
    waits: Vec<Wait>,
    /// These stay with the actor from poll to poll.
    subtasks: Subtasks,
    /// The handler has a time limit.
    limited: bool,
    verdict: Option<Verdict>,
    errors: PollErrors,
}

impl Records {
    fn is_empty(&self) -> bool {
        self.waits.is_empty()
            && self.subtasks.is_none()
            && !self.limited
            && self.verdict.is_none()
            && self.errors.is_empty()
    }
}

/// Changes the records of this thread. None at the very end of a thread, when they are gone. What
/// `change` takes out is dropped by the caller, since the drop may get here again.
#[inline]
fn update<T>(change: impl FnOnce(&mut Records) -> T) -> Option<T> {
    let result = RECORDS.try_with(|records| {
        let mut records = records.try_borrow_mut().ok()?;
        let result = change(&mut records);
        RECORDED.set(!records.is_empty());
        Some(result)
    });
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
pub(crate) struct Note(u64);

impl Note {
    /// Records that the future stays pending, if an actor polls it in a handler.
    #[inline]
    pub(crate) fn pending(
        &mut self,
        cx: &Context<'_>,
        target: &dyn Fn() -> Arc<dyn Waiter>,
        message: &'static str,
        what: Awaited,
        handed_over: Option<&HandedOver>,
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
            subtask: None,
        };
        if actor == address(cx) {
            // Made in its place: to copy it right after it was written stalls the processor.
            update(|records| records.waits.extend(std::iter::once_with(wait)));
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
    pub(crate) fn clear(&mut self) {
        let id = std::mem::take(&mut self.0);
        if id != 0 && RECORDED.get() {
            remove(id);
        }
    }

    /// Takes the deadlock that this wait is part of, if one was found.
    #[inline]
    pub(crate) fn verdict(&self) -> Option<WaitCycle> {
        if self.0 == 0 || !RECORDED.get() {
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
        let subtasks = records
            .subtasks
            .get_or_insert_with(|| Box::new(OrderedMap::new()));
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
        if let Some(place) = records.waits.iter().position(|wait| wait.id == id) {
            return Some(records.waits.swap_remove(place));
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
/// is closed when the poll is over. None outside of actors.
pub(crate) fn crash_receiver() -> Option<CrashReceiver> {
    if current_actor() == 0 {
        return None;
    }
    update(|records| records.errors.add_caller())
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

/// Returns a number that no other actor has while this one is polled; 0 outside of actors.
pub(crate) fn current_actor() -> usize {
    ACTOR.try_with(Cell::get).unwrap_or(0)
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

/// Begins the poll of an actor, and withdraws the waits that it came to rest with, if any.
#[inline]
pub(crate) fn begin_poll(waits: Option<&Waits>, cx: &Context<'_>) {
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
/// returns the actor itself, for a search.
#[inline]
pub(crate) fn end_poll(actor: &dyn Waiter, shared: &dyn Fn() -> Arc<dyn Waiter>) -> bool {
    ACTOR.set(0);
    RECORDED.get() && publish(actor, shared)
}

fn publish(actor: &dyn Waiter, shared: &dyn Fn() -> Arc<dyn Waiter>) -> bool {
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
    if RECORDED.get() {
        drop(clear());
    }
    // Most of the time an awaited actor is at work, and there is nothing to search for.
    if goes_on == Some(false) {
        examine(shared());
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
    ACTOR.set(0);
    let errors = if RECORDED.get() {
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
    let waits = false;
    Some(Blocked {
        owner,
        before,
        waits,
    })
}

impl Blocked {
    /// Called when the future stays pending, before the thread sleeps until `waker` wakes it.
    pub(crate) fn pause(&mut self, waker: &Waker) {
        if RECORDED.get() {
            self.owner.waits().set_waker(Some(waker.clone()));
            self.waits = publish(&*self.owner, &|| Arc::clone(&self.owner));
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
