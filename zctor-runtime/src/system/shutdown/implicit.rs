//! Shutdowns that the program does not await: at the drop of the system or of its tokio runtime.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;

use zctor_executor::block_on::on_actor_thread;
use zctor_executor::deadline::Deadline;
use zctor_executor::in_real_time;

use crate::failure::Failure;
use crate::system::inner::SystemInner;
use crate::system::log_entry::LogEntry;
use crate::system::shutdown::{in_background, shut_down, turns};
use crate::tasks::wait::wait_unless_worker;
use crate::util::platform::IN_BROWSER;

/// Shuts down and waits for the end, even on a thread that the handlers need.
pub fn shut_down_here(system: &Arc<SystemInner>) -> Result<(), Failure> {
    free_this_thread(system);
    wait_unless_worker(shut_down(Arc::clone(system))).unwrap_or(Ok(()))
}

/// Shuts down when the last owned system is dropped, and waits on this thread for the end, as
/// far as it can come meanwhile.
pub(crate) fn shut_down_unowned(system: Arc<SystemInner>) {
    if IN_BROWSER && system.registry.len() > 0 && !system.is_shutting_down() {
        // A page outlives the function that has made its system, so this drop is usually a mistake.
        system.report(
            LogEntry::warn("shutdown"),
            format_args!(
                "it was dropped, so its actors stop; to keep them until the page closes, call \
                 `std::mem::forget(system)`"
            ),
        );
    }
    if on_actor_thread() {
        drop(in_background(system));
    } else if free_this_thread(&system) {
        shut_down_within_grace(&system);
    } else if let Some(Err(failure)) = wait_unless_worker(shut_down(Arc::clone(&system))) {
        system.report_failure(&failure);
    }
}

/// Returns true if the handlers' tokio runtime needs this thread, which is about to block. Then the
/// actors leave that runtime, and what begins from now on, such as the stop hooks, finds another.
fn free_this_thread(system: &SystemInner) -> bool {
    let is_needed = system.executor.needs_this_thread();
    if is_needed {
        system.executor.context().replace();
        system.executor.leave_runtime();
    }
    is_needed
}

/// Shuts down because the tokio runtime on which the actors ran is being dropped.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
pub(crate) fn shut_down_without_runtime(system: &Arc<SystemInner>) {
    let has_actors = system.registry.len() > 0;
    if has_actors {
        system.report(
            LogEntry::error("shutdown"),
            format_args!(
                "its tokio runtime was dropped, so it shuts down; end with \
                 `system.shutdown().await` while the runtime runs"
            ),
        );
    }
    begin_within_grace(system);
    let loss = || crate::system::shutdown::losses::Loss::Runtime;
    system.shutdown.note_loss(has_actors.into(), loss);
    shut_down_within_grace(system);
}

/// Begins a shutdown whose steps divide the grace, because the process often exits after that time.
fn begin_within_grace(system: &Arc<SystemInner>) {
    turns::begin(system, system.grace.min(system.shutdown_limit), None);
}

/// Shuts down on our own threads, and waits for the grace at most: a handler that waits for the old
/// runtime already can only continue when this thread does.
fn shut_down_within_grace(system: &Arc<SystemInner>) {
    begin_within_grace(system);
    let mut patience = Deadline::after(&in_real_time(&system.executor), system.grace);
    let mut result = in_background(Arc::clone(system));
    let known = wait_unless_worker(poll_fn(|cx| match Pin::new(&mut result).poll(cx) {
        Poll::Ready(result) => Poll::Ready(result.ok()),
        // The result is about to come.
        Poll::Pending if system.executor.is_terminated() => Poll::Pending,
        Poll::Pending => patience.poll_passed(cx).map(|()| None),
    }));
    match known.flatten() {
        Some(Ok(())) => {}
        Some(Err(failure)) => system.report_failure(&failure),
        None => report_unfinished(system),
    }
}

/// Reports the work that is lost if the process exits now, as it often does after such a drop.
fn report_unfinished(system: &SystemInner) {
    let actors = system.registry.all();
    if let Some(first) = actors.first().map(|actor| actor.label()) {
        let queued: usize = actors.iter().map(|actor| actor.queued()).sum();
        let others = match actors.len() - 1 {
            0 => String::new(),
            others => format!(" and {others} more"),
        };
        system.report(
            LogEntry::warn("shutdown").actor(&first),
            format_args!(
                "{first}{others} did not stop within {:?}; the shutdown continues in the background, \
                 but the running handlers and about {queued} queued messages are lost if the \
                 process exits first; end with `system.shutdown().await`",
                system.grace,
            ),
        );
    }
    system.log.flush();
}
