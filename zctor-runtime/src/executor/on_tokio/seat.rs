//! The state that a system keeps for each thread on which its runners are polled.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, mpsc};
use std::time::{Duration, Instant};

use crossbeam_utils::CachePadded;
use crossbeam_utils::atomic::AtomicCell;
use tokio::runtime::{Handle, RuntimeFlavor};

use crate::executor::on_tokio::runners::{Backlog, IdleRunners};
use crate::executor::steal_backoff::MessageRate;
use crate::executor::task::Runnable;
use crate::executor::threads::Progress;
use crate::util::lock::{SpinMutex, lock, spin_lock};

/// A runtime that polls no new task for so long has no thread that drives it.
const UNDRIVEN_AFTER: Duration = Duration::from_secs(1);

/// By default tokio releases the tasks that have yielded after 61 rounds, of up to four polls each.
const KEPT_YIELDS: usize = 256;

thread_local! {
    static LOCALS: RefCell<Vec<Rc<Local>>> = const { RefCell::new(Vec::new()) };
}

/// A thread of the host, as the driver thread sees it.
#[derive(Default)]
pub(super) struct Seat {
    pub(super) progress: Progress,
    /// The task that the current task has scheduled last. The same runner polls it next.
    pub(super) slot: AtomicCell<Option<Runnable>>,
    /// The backlog of the runner that this thread polls.
    pub(super) backlog: Backlog,
    pub(super) rate: MessageRate,
    /// The runners that tokio may keep for this thread, where no other worker can steal them.
    pub(super) kept: KeptRunners,
    /// The turn of `progress` in which the driver thread has last woken another worker.
    pub(super) nudged_at: AtomicUsize,
    has_thread_ended: AtomicBool,
    /// The row of this thread in the counters of the metrics, or `usize::MAX`.
    pub(super) row: usize,
}

impl Seat {
    /// Takes the tasks that wait for the current task.
    pub(super) fn take_tasks(&self) -> impl Iterator<Item = Runnable> + use<> {
        self.backlog.take().into_iter().chain(self.slot.take())
    }
}

/// The runners that may wait for one thread: the last one that it has woken, and those that have
/// yielded on it lately. A number may be out of date, which does no harm. 0 is no runner.
#[derive(Default)]
pub(super) struct KeptRunners {
    woken: AtomicU64,
    yielded: SpinMutex<VecDeque<u64>>,
}

impl KeptRunners {
    #[inline]
    pub(super) fn woken(&self, runner: u64) {
        self.woken.store(runner, Relaxed);
    }

    pub(super) fn yielded(&self, runner: u64) {
        let mut yielded = spin_lock(&self.yielded);
        if yielded.back() != Some(&runner) {
            if yielded.len() == KEPT_YIELDS {
                yielded.pop_front();
            }
            yielded.push_back(runner);
        }
    }

    pub(super) fn take(&self) -> impl Iterator<Item = u64> + use<> {
        let yielded = std::mem::take(&mut *spin_lock(&self.yielded));
        yielded.into_iter().chain([self.woken.swap(0, Relaxed)])
    }
}

pub(super) type SeatRef = Arc<CachePadded<Seat>>;

/// A seat, with the parts that only its own thread uses.
pub(super) struct Local {
    seats: Arc<Seats>,
    pub(super) seat: SeatRef,
    pub(super) idle_runners: RefCell<IdleRunners>,
    /// A runner is polling a task on this thread.
    pub(super) is_running: Cell<bool>,
    /// The slot was filled during the current task. It saves an atomic swap after most tasks.
    pub(super) has_filled_slot: Cell<bool>,
    /// False if the seat's backlog is certainly empty, which saves its lock.
    pub(super) has_backlog: Cell<bool>,
    /// The last decision of `sharing.rs` for this thread, and the time at which it expires.
    pub(super) decision: Cell<(bool, Instant)>,
    /// The tick and the group of tasks in which it was last asked for.
    pub(super) decided_at: Cell<(u32, usize)>,
    /// The current task, if it was woken while it ran.
    pub(super) yielded: Cell<Option<Runnable>>,
    /// The runner or its task has worked for so long that tokio must poll sockets and timers before it continues.
    pub(super) is_turn_used_up: Cell<bool>,
}

impl Drop for Local {
    fn drop(&mut self) {
        self.seat.has_thread_ended.store(true, SeqCst);
    }
}

/// The threads that run, or have run, the tasks of one system.
pub(super) struct Seats {
    pub(super) runtime: Handle,
    pub(super) has_one_thread: bool,
    all: Mutex<Vec<SeatRef>>,
    /// The address of the seat that a runtime with one thread has used last.
    driver: AtomicUsize,
    /// The tasks run on our own threads from now on.
    is_closed: AtomicBool,
}

impl Seats {
    pub(super) fn new(runtime: Handle) -> Arc<Seats> {
        Arc::new(Seats {
            has_one_thread: runtime.runtime_flavor() == RuntimeFlavor::CurrentThread,
            runtime,
            all: Mutex::default(),
            driver: AtomicUsize::new(0),
            is_closed: AtomicBool::new(false),
        })
    }

    /// Returns the seat of this thread, if it has one. It takes no lock, and does not panic.
    #[inline]
    pub(super) fn local(self: &Arc<Seats>) -> Option<Rc<Local>> {
        let find = |locals: &RefCell<Vec<Rc<Local>>>| {
            let locals = locals.try_borrow().ok()?;
            let is_ours = |local: &&Rc<Local>| Arc::ptr_eq(&local.seats, self);
            let first = locals.first().filter(is_ours);
            first.or_else(|| locals.iter().find(is_ours)).cloned()
        };
        LOCALS.try_with(find).ok().flatten()
    }

    /// Returns the seat of this thread, which is made if there is none.
    #[inline]
    pub(super) fn sit(self: &Arc<Seats>) -> Rc<Local> {
        let local = self.local().unwrap_or_else(|| self.add());
        if self.has_one_thread {
            self.driver.store(Arc::as_ptr(&local.seat).addr(), Relaxed);
        }
        local
    }

    #[cold]
    fn add(self: &Arc<Seats>) -> Rc<Local> {
        let mut all = lock(&self.all);
        all.retain(|seat| !seat.has_thread_ended.load(SeqCst));
        let is_free = |row: &usize| all.iter().all(|seat| seat.row != *row);
        let row = (0..self.runtime.metrics().num_workers()).find(is_free);
        let seat = Arc::new(CachePadded::new(Seat {
            row: row.unwrap_or(usize::MAX),
            ..Seat::default()
        }));
        seat.progress.cpu_time.begin();
        all.push(Arc::clone(&seat));
        drop(all);
        let local = Rc::new(Local {
            seats: Arc::clone(self),
            seat,
            idle_runners: RefCell::default(),
            is_running: Cell::new(false),
            has_filled_slot: Cell::new(false),
            has_backlog: Cell::new(false),
            decision: Cell::new((false, Instant::now())),
            decided_at: Cell::default(),
            yielded: Cell::new(None),
            is_turn_used_up: Cell::new(false),
        });
        forget_closed();
        // At the very end of a thread its storage is gone, and the seat lasts for one poll.
        let _ = LOCALS.try_with(|locals| locals.borrow_mut().push(Rc::clone(&local)));
        local
    }

    pub(super) fn all(&self) -> Vec<SeatRef> {
        lock(&self.all).clone()
    }

    /// Marks the seats as unused. Returns false if that was done before.
    pub(super) fn close(&self) -> bool {
        let was_open = !self.is_closed.swap(true, SeqCst);
        forget_closed();
        was_open
    }

    #[inline]
    pub(super) fn is_closed(&self) -> bool {
        self.is_closed.load(SeqCst)
    }

    /// Returns true if the actors may depend on this thread: it is a worker, or the runtime has one
    /// thread, and no other living thread has driven it since this one did or built the system.
    pub(super) fn need_this_thread(self: &Arc<Seats>) -> bool {
        let Some(local) = self.local().filter(|_| !self.is_closed()) else {
            return false;
        };
        let drives = |seat: &SeatRef| {
            let is_other = !Arc::ptr_eq(seat, &local.seat) && !seat.has_thread_ended.load(SeqCst);
            is_other && Arc::as_ptr(seat).addr() == self.driver.load(Relaxed)
        };
        !lock(&self.all).iter().any(drives)
    }

    /// Returns true if another thread polls a task of the runtime while this one waits.
    fn is_driven(self: &Arc<Seats>) -> bool {
        let (polled, answer) = mpsc::channel();
        let seats = Arc::clone(self);
        self.runtime.spawn(async move {
            seats.sit();
            polled.send(())
        });
        answer.recv_timeout(UNDRIVEN_AFTER) != Err(mpsc::RecvTimeoutError::Timeout)
    }
}

/// Drops this thread's seats of systems that have left their hosts.
fn forget_closed() {
    let closed = LOCALS.try_with(|locals| {
        let mut locals = locals.borrow_mut();
        let closed = locals.extract_if(.., |local| local.seats.is_closed());
        closed.collect::<Vec<_>>()
    });
    // Dropped without the borrow, since it wakes tasks.
    drop(closed);
}

/// Returns true if a runner polls a task on this thread. Its next poll has a new budget of tokio.
#[cold]
pub(crate) fn is_in_runner() -> bool {
    let runs = |locals: &RefCell<Vec<Rc<Local>>>| {
        let locals = locals.borrow();
        locals.iter().any(|local| local.is_running.get())
    };
    LOCALS.try_with(runs).unwrap_or(false)
}

/// Returns true if this thread has left the `block_on` of a current-thread runtime that hosts a
/// system, and no other thread drives that runtime. A wait for one of its actors would never end.
pub(crate) fn would_stall_a_host() -> bool {
    let locals = LOCALS.try_with(|locals| locals.borrow().clone());
    let is_stalled = |local: &Rc<Local>| {
        let seats = &local.seats;
        seats.has_one_thread && seats.need_this_thread() && !seats.is_driven()
    };
    locals.is_ok_and(|locals| locals.iter().any(is_stalled))
}
