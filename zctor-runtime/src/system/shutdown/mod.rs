//! The shutdown of a system.
//!
//! A task stops the users' actors (`turns.rs`), in the order that `order.rs` decides and by the times of
//! `schedule.rs`. This file waits for that task, lets others pass the actors that hang (`hangs.rs`), kills the children
//! that delay others (`laggards.rs`) and then all actors that are late, lets the services finish phase by phase
//! (`system/phases.rs`), and ends the threads. Meanwhile actors add what they lose to `state.rs`.

pub(crate) mod error;
mod hangs;
pub(crate) mod implicit;
mod laggards;
pub(crate) mod losses;
pub(crate) mod order;
pub(crate) mod schedule;
mod sightings;
pub(crate) mod state;
pub mod turns;

use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, SeqCst};
use std::task::{Context, Poll};
use std::time::Duration;

use scopeguard::ScopeGuard;
use zctor_executor::block_on::on_actor_thread;
use zctor_executor::deadline::Deadline;
use zctor_executor::{Executor, in_real_time};

use crate::deadlock::Waits;
use crate::deadlock::cycle::Awaited;
use crate::deadlock::tracker::Note;
use crate::failure::Failure;
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::system::inner::SystemInner;
use crate::system::log_entry::LogEntry;
use crate::system::phases::ShutdownPhase;
use crate::system::shutdown::losses::Loss;
use crate::system::shutdown::schedule::Moment;
use crate::tasks::background::spawn_detached;
use crate::tasks::wait::wait;
use crate::util::platform::Instant;

/// In a box, because the compiler would copy the long future into each function that polls it.
type Ending = Pin<Box<dyn Future<Output = Result<(), Failure>> + Send>>;

/// A future that shuts a system down and waits for the result: see
/// [`System::shutdown`](crate::System::shutdown).
///
/// A handler that awaits the shutdown of its own system would wait for itself. So it gets an error,
/// and the shutdown completes when the handler has returned. A handler that blocks its dedicated
/// thread with `.wait()` instead is killed when the shutdown timeout expires.
///
/// # Errors
/// [`ShutdownError`](crate::ShutdownError) in a [`Failure`], if actors had to be killed or work was lost; and the error of a handler
/// that waits for itself.
///
/// # Cancel safety
/// If the future is dropped before it was polled, nothing happens. If it is dropped later, the
/// shutdown continues in the background, and its error is reported.
///
/// ```
/// use zctor::prelude::*;
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// system.shutdown().wait()
/// # }
/// ```
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Shutdown {
    end: Ending,
    executor: Arc<dyn Executor>,
    note: Note,
}

impl Shutdown {
    pub(crate) fn new(system: Arc<SystemInner>) -> Shutdown {
        Shutdown::by(&Arc::clone(&system), async move {
            if !on_actor_thread() {
                return shut_down_even_if_dropped(system).await;
            }
            match in_background(Arc::clone(&system)).await {
                Ok(result) => result,
                // Another caller has ended the threads, and that task with them.
                Err(_) => shut_down(system).await,
            }
        })
    }

    #[doc(hidden)]
    pub fn by(
        system: &SystemInner,
        end: impl Future<Output = Result<(), Failure>> + Send + 'static,
    ) -> Shutdown {
        Shutdown {
            end: Box::pin(end),
            executor: Arc::clone(&system.executor),
            note: Note::default(),
        }
    }

    /// Blocks this thread until the system has shut down.
    ///
    /// # Errors
    /// [`ShutdownError`](crate::ShutdownError) in a [`Failure`], if actors had to be killed or work was lost. In a handler on a
    /// shared worker thread it fails immediately, and does not start the shutdown.
    pub fn wait(self) -> Result<(), Failure> {
        wait(self)?
    }
}

impl Future for Shutdown {
    type Output = Result<(), Failure>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let cycle = self.note.verdict();
        let polled = self.end.as_mut().poll(cx);
        if polled.is_ready() {
            self.note.clear();
        } else if let Some(cycle) = cycle {
            self.note.clear();
            return Poll::Ready(Err(Failure::msg(format!(
                "deadlock: {cycle}; that goes on when this handler has returned"
            ))));
        } else if self.executor.in_actor_task() {
            let target = || Arc::<Waits>::default() as _;
            self.note.pending(cx, &target, "", Awaited::Shutdown);
        }
        polled
    }
}

impl fmt::Debug for Shutdown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Shutdown")
    }
}

/// Like [`shut_down`], but another task takes over if this future is dropped.
pub async fn shut_down_even_if_dropped(system: Arc<SystemInner>) -> Result<(), Failure> {
    let unfinished = scopeguard::guard(Arc::clone(&system), |it| drop(in_background(it)));
    let result = shut_down(system).await;
    ScopeGuard::into_inner(unfinished);
    result
}

/// Stops the users' actors, then the services, and ends the threads. All callers get the same result.
pub fn shut_down(system: Arc<SystemInner>) -> Ending {
    Box::pin(take_steps(system))
}

async fn take_steps(system: Arc<SystemInner>) -> Result<(), Failure> {
    if let Some(result) = system.shutdown.result() {
        return Ok(result?);
    }
    turns::begin(&system, system.shutdown_limit, None);
    let real = in_real_time(&system.executor);
    let start = system.shutdown.schedule().start();
    let mut end = start.checked_add(system.shutdown_limit);
    let mut in_time = stop_actors(&system).await;
    let was_orderly = in_time;
    // The killed actors are dropped on other threads. Meanwhile a paused clock would jump to their timers.
    let _pinned = (!was_orderly).then(|| system.executor.pin_clock());
    if !was_orderly {
        // An actor that blocks a thread is given up after the grace. Only then do the actors
        // that waited for that thread get another, and their own grace.
        end = real.now().checked_add(system.grace.saturating_mul(2));
        let late = system.registry.of_users();
        system.shutdown.add_killed(&late);
        late.iter().for_each(|actor| actor.kill_late());
        // Tokio does not replace a blocked worker.
        system.executor.leave_runtime();
        in_time = actors_end_before(&system, Deadline::new(Arc::clone(&real), end).into()).await;
    }
    finish_services(&system, &real, end, was_orderly).await;
    // After the services, because a durable job that hangs in such work must not keep its claim.
    finish_blocking_jobs(&system, &real, end).await;
    // These are left if their service has run out of time.
    let actors = system.registry.all().into_iter();
    actors.filter(|it| it.is_service()).for_each(|it| it.kill());
    // A thread that is blocked cannot be joined.
    system.executor.terminate(in_time);
    // `terminate` has ended the actors that only waited for a thread. The others are running, and get a grace
    // period before they are given up. Tokio's workers are not joined, so one may be in the middle of an actor's
    // exit.
    system.executor.await_release(&mut || {
        let actors = system.registry.all();
        actors.iter().all(|actor| actor.is_given_up()) && system.ending.load(Acquire) == 0
    });
    system.executor.context().enter(|| {
        for actor in system.registry.all() {
            actor.give_up();
        }
        system.tasks.close();
    });
    system.executor.context().end();
    report(&system)
}

/// Stops the users' actors. Returns false if some have not ended within the limit.
async fn stop_actors(system: &SystemInner) -> bool {
    let schedule = system.shutdown.schedule();
    let mut ticket = None;
    let mut closed = |cx: &Context<'_>| system.lifetime.poll_ended(&mut ticket, cx).map(drop);
    let limit = system.shutdown_limit;
    let looks = || schedule.looks().chain(laggards::looks(limit));
    let mut last = Duration::ZERO;
    while let Some(next) = looks().filter(|it| *it > last).min() {
        if ready_before(&mut closed, schedule.after(next)).await
            && actors_end_before(system, schedule.after(next)).await
        {
            return true;
        }
        // This future may have been polled late.
        let elapsed = schedule.elapsed();
        last = looks()
            .filter(|it| *it <= elapsed)
            .fold(next, Duration::max);
        look(system, last);
    }
    turns::close(system);
    actors_end_before(system, schedule.after(limit)).await
}

/// Acts on the actors that delay a shutdown. The task of the turns may have no thread, if they block them all.
fn look(system: &SystemInner, now: Duration) {
    let shutdown = &system.shutdown;
    let actors = system.registry.of_users();
    laggards::look(system, &actors);
    let schedule = shutdown.schedule();
    if system.is_closed() || now >= schedule.time_for_order(shutdown.has_killed_child.load(SeqCst))
    {
        return turns::close(system);
    }
    hangs::look(system, &actors, now);
    if now >= schedule.twelfths(8) && shutdown.time_of_services().is_none() {
        // A tree is still running, but these must begin no message in the last third.
        turns::hosted_workers(system).for_each(|it| it.take_turn());
    }
}

/// Waits until `end` for the users' jobs of `spawn_blocking`.
async fn finish_blocking_jobs(
    system: &SystemInner,
    real: &Arc<dyn Executor>,
    end: Option<Instant>,
) {
    let watcher = system.watchers.add();
    let finished = |cx: &Context<'_>| {
        watcher.take_reports(cx);
        match system.watchers.blocking_jobs() {
            0 => Poll::Ready(()),
            _ => Poll::Pending,
        }
    };
    if !ready_before(finished, Deadline::new(Arc::clone(real), end).into()).await {
        let left = system.watchers.blocking_jobs();
        system.shutdown.note_loss(left, || Loss::Blocking);
    }
}

/// Lets the services finish, phase by phase. `end` is the deadline that the actors had.
async fn finish_services(
    system: &SystemInner,
    real: &Arc<dyn Executor>,
    end: Option<Instant>,
    was_orderly: bool,
) {
    // Services get a moment even after actors that were just in time. On a test's clock they get no
    // more than that, since their timers stand still.
    let moment = real.now().checked_add(system.grace);
    let end = match system.services.real_time() {
        Some(_) => moment,
        None if was_orderly => end.zip(moment).map(|(end, moment)| end.max(moment)),
        None => end,
    };
    for phase in ShutdownPhase::OF_SERVICES {
        finish_phase(system, phase, real, end).await;
    }
}

/// Lets the services of a phase finish their work, by `end` at the latest.
async fn finish_phase(
    system: &SystemInner,
    phase: ShutdownPhase,
    clock: &Arc<dyn Executor>,
    mut end: Option<Instant>,
) {
    system.phases.begin(phase);
    if system.phases.has_hooks_after(phase) {
        // A service that cannot finish, say without a majority, leaves time to the later ones.
        let now = clock.now();
        let left = end.map(|end| end.saturating_duration_since(now));
        end = left.map(|left| {
            let most = left.saturating_sub(system.grace.min(left / 4));
            now + system.phases.needed_by(phase).clamp(left / 2, most)
        });
    }
    let mut ticket = None;
    let done = |cx: &Context<'_>| system.phases.poll_done(phase, &mut ticket, cx);
    if !ready_before(done, Deadline::new(Arc::clone(clock), end).into()).await {
        for work in system.phases.give_up(phase) {
            system.report(
                LogEntry::warn("shutdown"),
                format_args!("the shutdown waits no longer for {work}"),
            );
        }
    }
}

/// Returns the result of a shutdown that is over. The first caller records it as the last event.
fn report(system: &SystemInner) -> Result<(), Failure> {
    let (result, first) = system.shutdown.finish(&system.name, system.shutdown_limit);
    if first {
        if let Err(error) = &result
            && !error.killed.is_empty()
        {
            let failed = EventKind::ShutdownFailed {
                limit: error.limit,
                killed: error.killed().into(),
                stuck: error.stuck().into(),
            };
            system.events.record(EventKinds::BLOCKED, None, failed);
        }
        system.events.close();
    }
    system.log.flush();
    Ok(result?)
}

/// Shuts down in a task of its own, for callers that may not wait or may not live to see the
/// end. If the receiver is dropped, a failure is reported on stderr.
pub(crate) fn in_background(
    system: Arc<SystemInner>,
) -> oneshot::AsyncReceiver<Result<(), Failure>> {
    // Now, since the task may have to wait for a thread.
    turns::begin(&system, system.shutdown_limit, None);
    let (sender, receiver) = oneshot::async_channel();
    spawn_detached(Arc::clone(&system.services), async move {
        let result = shut_down(Arc::clone(&system)).await;
        if let Err(unsent) = sender.send(result)
            && let Err(failure) = unsent.into_inner()
        {
            system.report_failure(&failure);
        }
    });
    receiver
}

/// Returns whether the users' actors end before this moment.
async fn actors_end_before(system: &SystemInner, moment: Moment) -> bool {
    let mut ticket = None;
    let ended = |cx: &Context<'_>| system.registry.poll_only_services(&mut ticket, cx);
    ready_before(ended, moment).await
}

/// Returns whether `poll` is ready before this moment.
async fn ready_before(mut poll: impl FnMut(&Context<'_>) -> Poll<()>, mut moment: Moment) -> bool {
    poll_fn(|cx| match poll(cx) {
        Poll::Ready(()) => Poll::Ready(true),
        Poll::Pending if moment.has_passed(cx) => Poll::Ready(false),
        Poll::Pending => Poll::Pending,
    })
    .await
}
