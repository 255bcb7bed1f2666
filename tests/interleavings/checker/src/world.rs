//! The threads of one run, what they wait for, and the virtual clock.
//!
//! Shuttle has no time, so all blocking goes through [`wait`]. When no thread can run, the clock jumps to the first
//! deadline. If there is none, a wake-up was lost.

use std::any::Any;
use std::cell::RefCell;
use std::mem::ManuallyDrop;
use std::panic::Location;
use std::rc::Rc;
use std::task::{Poll, Waker};
use std::time::Duration;

use crate::buffers::{self, Store};
use crate::dice::Dice;
use crate::explore::fail;
use crate::trace::Trace;

/// A run with more steps is considered a livelock.
const MOST_STEPS: u64 = 300_000;
/// A deadline after this time is considered to be none.
const LATEST: Duration = Duration::from_secs(3600);
/// A thread gives way once in so many steps, because an actor that waits for a sender spins without a hint.
const STEPS_PER_YIELD: u64 = 1_000;

pub type Site = &'static Location<'static>;

#[derive(Default)]
pub struct World {
    pub now: Duration,
    pub threads: Vec<Thread>,
    /// The index of the thread that runs.
    pub current: usize,
    /// The thread that unwinds. All threads share one real thread, so the real `panicking` cannot tell.
    pub unwinding: Option<usize>,
    /// The time that the current thread has read in its last step, if that step read the clock.
    pub time_read: Option<Duration>,
    pub(crate) steps: u64,
    /// The location of the current thread's next step.
    pub(crate) site: Option<Site>,
    pub(crate) dice: Dice,
    pub(crate) trace: Option<Trace>,
    /// The stores that other threads do not see yet. None if all stores are seen immediately.
    pub(crate) delayed: Option<Vec<Store>>,
}

#[derive(Default)]
pub struct Thread {
    pub name: String,
    pub is_unparked: bool,
    pub has_ended: bool,
    pub locals: Vec<Local>,
    blocked: Option<Blocked>,
}

/// A thread-local of one thread.
pub struct Local {
    /// The address of its `LocalKey`.
    pub key: usize,
    /// None once it is destroyed.
    pub value: Option<Rc<dyn Any>>,
    pub needs_drop: bool,
}

struct Blocked {
    wait: Wait,
    waker: Waker,
    site: Site,
}

/// An event for which threads wait.
#[derive(Clone, Copy, PartialEq)]
pub enum Event {
    /// A change of the lock or channel at this address.
    Change(usize),
    Unpark(usize),
    Exit(usize),
}

impl Event {
    pub fn change_of<T: ?Sized>(object: &T) -> Event {
        Event::Change(std::ptr::from_ref(object).addr())
    }
}

/// The conditions that end a wait. The first one counts.
#[derive(Clone, Copy, Default)]
pub struct Wait {
    event: Option<Event>,
    deadline: Option<Duration>,
    /// The wait ends at this step, or before the clock would jump.
    step: Option<u64>,
}

impl Wait {
    pub fn for_event(event: Event, deadline: Option<Duration>) -> Wait {
        Wait {
            event: Some(event),
            deadline,
            step: None,
        }
    }

    pub fn until(deadline: Duration) -> Wait {
        Wait {
            deadline: Some(deadline),
            ..Wait::default()
        }
    }

    pub(crate) fn until_step(step: u64) -> Wait {
        Wait {
            step: Some(step),
            ..Wait::default()
        }
    }
}

std::thread_local! {
    /// Never dropped, because a failure exits the process in the middle of a run.
    static WORLD: ManuallyDrop<RefCell<World>> = ManuallyDrop::default();
}

pub fn with<T>(change: impl FnOnce(&mut World) -> T) -> T {
    WORLD.with(|world| change(&mut world.borrow_mut()))
}

impl World {
    pub fn current_thread(&mut self) -> &mut Thread {
        &mut self.threads[self.current]
    }

    fn wake_if(&mut self, mut is_due: impl FnMut(&Wait) -> bool) {
        for thread in &mut self.threads {
            if let Some(blocked) = thread.blocked.take_if(|it| is_due(&it.wait)) {
                blocked.waker.wake();
            }
        }
    }

    pub(crate) fn move_clock(&mut self, to: Duration) {
        self.now = self.now.max(to);
        self.wake_if(|wait| wait.deadline.is_some_and(|deadline| deadline <= to));
    }

    /// Wakes a thread if none can run. The error describes a deadlock.
    fn keep_running(&mut self) -> Result<(), String> {
        let alive = || self.threads.iter().filter(|it| !it.has_ended);
        if alive().any(|it| it.blocked.is_none()) || alive().next().is_none() {
            return Ok(());
        }
        let waits = || alive().filter_map(|it| Some(it.blocked.as_ref()?.wait));
        if let Some(step) = waits().filter_map(|wait| wait.step).min() {
            self.wake_if(|wait| wait.step == Some(step));
            return Ok(());
        }
        let Some(first) = waits()
            .filter_map(|wait| wait.deadline)
            .min()
            .filter(|it| *it < LATEST)
        else {
            let location =
                |it: &Thread| Some(format!("{} at {}", it.name, it.blocked.as_ref()?.site));
            return Err(format!(
                "all threads wait: {}",
                Vec::from_iter(alive().filter_map(location)).join(", ")
            ));
        };
        self.move_clock(first);
        Ok(())
    }
}

fn keep_running() {
    with(World::keep_running).unwrap_or_else(|deadlock| fail(&deadlock));
}

/// Lets the scheduler choose the thread that continues, inside of `reschedule`.
fn switch(site: Site, reschedule: impl FnOnce()) {
    let (me, steps) = with(|world| {
        world.steps += 1;
        world.site = Some(site);
        world.unwinding =
            std::thread::panicking().then(|| world.unwinding.unwrap_or(world.current));
        let steps = world.steps;
        world.wake_if(|wait| wait.step.is_some_and(|step| step <= steps));
        (world.current, steps)
    });
    if steps > MOST_STEPS {
        fail(&format!("the run does not end, and is now at {site}"));
    }
    reschedule();
    with(|world| {
        (world.current, world.time_read) = (me, None);
        if let Some(trace) = &mut world.trace {
            trace.step(&world.threads[me].name, site);
        }
    });
}

/// Lets other threads run before an access to shared memory.
#[track_caller]
#[inline(never)]
pub fn step() {
    match with(|world| (world.steps + 1).is_multiple_of(STEPS_PER_YIELD)) {
        true => give_way(),
        false => switch(Location::caller(), || {
            shuttle::thread::sleep(Duration::ZERO)
        }),
    }
}

/// Like [`step`], in a loop that waits for another thread, which then runs first.
#[track_caller]
pub fn give_way() {
    switch(Location::caller(), shuttle::thread::yield_now);
}

/// Blocks the current thread.
#[track_caller]
pub fn wait(wait: Wait) {
    buffers::flush();
    if wait
        .deadline
        .is_some_and(|deadline| deadline <= crate::elapsed())
    {
        return step();
    }
    let (site, mut wait) = (Location::caller(), Some(wait));
    let woken = std::future::poll_fn(|cx| {
        let Some(wait) = wait.take() else {
            return Poll::Ready(());
        };
        let waker = cx.waker().clone();
        with(|world| world.current_thread().blocked = Some(Blocked { wait, waker, site }));
        keep_running();
        Poll::Pending
    });
    switch(site, || shuttle::future::block_on(woken));
}

/// Wakes at most `most` of the threads that wait for `event`.
pub fn wake(event: Event, most: usize) {
    buffers::flush();
    let mut left = 0..most;
    with(|world| world.wake_if(|wait| wait.event == Some(event) && left.next().is_some()));
}

/// Starts a thread, and returns its index.
pub fn spawn(name: Option<String>, work: Box<dyn FnOnce() + Send>) -> usize {
    buffers::flush();
    let (parent, child) = (with(|world| world.current), add_thread(name));
    shuttle::thread::spawn(move || run_thread(child, work));
    with(|world| world.current = parent);
    child
}

pub(crate) fn add_thread(name: Option<String>) -> usize {
    with(|world| {
        let index = world.threads.len();
        let name = name.unwrap_or_else(|| format!("user-{index}"));
        world.threads.push(Thread {
            name,
            ..Thread::default()
        });
        index
    })
}

/// Runs the work of a thread, and then drops its thread-locals, the newest first.
pub(crate) fn run_thread(index: usize, work: impl FnOnce()) {
    with(|world| world.current = index);
    work();
    while let Some(local) = with(|world| {
        let locals = world.threads[index].locals.iter_mut().rev();
        locals
            .filter(|it| it.needs_drop)
            .find_map(|it| it.value.take())
    }) {
        drop(local);
    }
    step();
    wake(Event::Exit(index), usize::MAX);
    with(|world| world.threads[index].has_ended = true);
    keep_running();
}
