//! The message loop of one incarnation: its start, its messages, and its stop. `turn/` selects the
//! messages.

use std::future::poll_fn;
use std::ops::DerefMut;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{self, Poll};

use pin_project_lite::pin_project;

use crate::actor::behavior::Behavior;
use crate::actor::context::Context;
use crate::actor::extras::Extras;
use crate::actor::failed_handler::unless_survived;
use crate::actor::handler::Counters;
use crate::actor::turn::Turn;
use crate::cell::ending::Ended;
use crate::cell::work::Doing;
use crate::cell::{Cell, Core, in_own_frame, is_large};
use crate::children::arguments::Arguments;
use crate::children::factory::{AnyChild, Factories};
use crate::exit::{Exit, ExitKind, Place, ShutdownReason};
use crate::failure::Failure;
use crate::lifecycle::state::{LoopEnd, MessageLoop};
use crate::messaging::reply_channel;
use crate::meter::Meter;
use crate::protocol::Protocol;
use crate::util::catch_panic;

fn kind(end: &LoopEnd, core: &Core) -> ExitKind {
    match end {
        LoopEnd::Orderly => core.orderly_reason().kind(),
        LoopEnd::Shutdown(_) => ExitKind::Shutdown,
        LoopEnd::Failed(_) => ExitKind::Error,
        LoopEnd::Remote(reason) => reason.kind(),
    }
}

/// Called before the state is dropped, and with it the replies that it keeps. Their callers are told of the end, even
/// if another incarnation follows.
pub fn begin_end(core: &Core, end: &LoopEnd) -> Ended {
    if !core.may_go_on(kind(end, core)) {
        core.set_ending();
    }
    core.ended()
}

#[inline(never)]
fn drop_state<S>(core: &Core, end: &LoopEnd, state: S) {
    reply_channel::ended_with(begin_end(core, end), || drop(state));
}

/// Like [`drop_state`], but after its last stop a supervisor leaves its state to its children.
fn leave_state<P, S>(cell: &Arc<Cell<P>>, end: &LoopEnd, state: S)
where
    P: Protocol,
    S: DerefMut<Target: Behavior<P> + Sized> + Send + 'static,
{
    let is_last = matches!(end, LoopEnd::Orderly) && !cell.may_go_on(kind(end, cell));
    let Some(children) = cell.supervised().filter(|_| is_last) else {
        return drop_state(cell, end, state);
    };
    cell.set_ending();
    children.keep_state(cell, Box::new(Stopped(Some(state), Arc::clone(cell))));
}

/// The state of a supervisor after its `on_stop`. It is None only during its drop.
struct Stopped<P: Protocol, S>(Option<S>, Arc<Cell<P>>);

impl<P: Protocol, S: DerefMut<Target: Behavior<P> + Sized>> Factories for Stopped<P, S> {
    fn child(&mut self, name: &'static str, index: usize, given: Option<Arguments>) -> AnyChild {
        match &mut self.0 {
            Some(state) => (&mut **state, &self.1).child(name, index, given),
            None => AnyChild::none(),
        }
    }
}

impl<P: Protocol, S> Drop for Stopped<P, S> {
    fn drop(&mut self) {
        reply_channel::ended_with(self.1.ended(), || self.0 = None);
    }
}

pub fn boxed<P, S>(cell: &Arc<Cell<P>>, state: S) -> MessageLoop
where
    P: Protocol,
    S: Behavior<P>,
{
    if const { is_large::<P>() } {
        return in_own_frame(|| Box::pin(run::<P, S>(state, Arc::clone(cell))));
    }
    Box::pin(run::<P, S>(state, Arc::clone(cell)))
}

/// Runs `state` until the actor is told to stop and has handled its mail.
///
/// Start, serve and stop are one `async` block, because each `async fn` would store its arguments a second time in the
/// future of every actor. What only some kinds of actors do is behind [`Extras`].
pub fn run<P, S>(state: S, cell: Arc<Cell<P>>) -> impl Future<Output = LoopEnd> + Send
where
    P: Protocol,
    S: Behavior<P>,
{
    let mut state = catch_panic::contain(state);
    async move {
        let end = 'life: {
            // Start.
            let mut ctx = Context::new(Arc::clone(&cell));
            if let Some(previous) = begin_restart(&cell) {
                if let Err(failure) = state.on_restart(previous, &mut ctx).await {
                    break 'life LoopEnd::failed(Place::Restart, failure);
                }
                cell.at_start();
            }
            let started = state.on_start(&mut ctx).await;
            if let Some(end) = failed_start(started, ctx.take_failure()) {
                break 'life end;
            }
            let mut turn = Turn::new::<S>(&cell);
            Extras::<P, S>::after_start(&mut ctx, &cell);

            // Serve: handle messages until there is none, and then wait.
            'serve: loop {
                loop {
                    let handled = {
                        let mut message = None;
                        let Poll::Ready(batch) = turn.next(&mut *state, &mut ctx, &mut message)
                        else {
                            break;
                        };
                        if let Some(envelope) = &message {
                            turn.begin::<S>(envelope, &cell);
                        }
                        if let Some(envelope) = message {
                            let one = state.dispatch(envelope, &mut ctx, Counters(&cell));
                            Handling::One { one }
                        } else if let Some(batch) = batch {
                            let batch = state.dispatch_batch(batch, &mut ctx);
                            Handling::Batch { batch }
                        } else {
                            break 'serve;
                        }
                    }
                    .await; // Inside the block, `message` would enlarge the future of every actor.
                    turn.end();
                    if let Err(failure) = handled
                        && let Some(failure) = unless_survived(&cell, failure, ctx.is_prompted())
                    {
                        break 'life LoopEnd::failed(cell.place(), failure);
                    }
                    Extras::<P, S>::after_message(&cell);
                    if turn.rest_after_single::<S>(&ctx) {
                        break;
                    }
                }
                if Extras::may_wait(&mut *state, &mut turn.mails, &mut ctx) {
                    woken().await;
                    cell.set_doing(Doing::Work);
                    Extras::after_wait(&mut *state, &mut ctx);
                }
            }

            // Stop.
            let end = Extras::<P, S>::before_stop(turn.finish::<S>(), &mut ctx);
            if let Some(end) = begin_stop(&cell, end, ctx.take_failure()) {
                break 'life end;
            }
            let stopped = at_end(&cell, state.on_stop(&mut ctx)).await;
            let end = after_stop(&cell, stopped, ctx.take_failure(), ctx.take_leaving());
            if !matches!(end, LoopEnd::Failed(_)) {
                poll_fn(|_| ctx.poll_last_work()).await;
            }
            end
        };
        if const { P::SUPERVISES.is_some() } {
            leave_state(&cell, &end, state);
        } else {
            drop_state(&cell, &end, state);
        }
        end
    }
}

/// Returns the exit of the last incarnation, if `on_restart` is to be called.
fn begin_restart(core: &Core) -> Option<Exit> {
    let previous = core.restarter()?.previous(core)?;
    core.at_restart();
    core.measure(Meter::restarted);
    Some(previous)
}

/// Returns the end of an incarnation whose `on_start` has returned an error, or has called `ctx.fail`.
fn failed_start(started: Result<(), Failure>, failure: Option<Failure>) -> Option<LoopEnd> {
    Some(LoopEnd::failed(Place::Start, started.err().or(failure)?))
}

/// Returns the end of an incarnation that skips `on_stop`, because it has `ended` or has called `ctx.fail`.
fn begin_stop(core: &Core, ended: Option<LoopEnd>, failure: Option<Failure>) -> Option<LoopEnd> {
    let end = ended.or_else(|| Some(LoopEnd::failed(core.place(), failure?)));
    if end.is_none() {
        core.at_stop();
    }
    end
}

/// Returns the end of an incarnation whose `on_stop` has returned.
fn after_stop(
    core: &Core,
    stopped: Result<(), Failure>,
    failure: Option<Failure>,
    why: Option<Box<ShutdownReason>>,
) -> LoopEnd {
    match stopped
        .err()
        .and_then(|it| unless_survived(core, it, false))
        .or(failure)
    {
        Some(failure) => LoopEnd::failed(Place::Stop, failure),
        None => why.map_or(LoopEnd::Orderly, LoopEnd::Shutdown),
    }
}

/// Runs the hook `on_stop` in the context for the ends of actors.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
async fn at_end<T>(core: &Core, hook: impl Future<Output = T>) -> T {
    let mut hook = std::pin::pin!(hook);
    poll_fn(|cx| {
        let mut polled = Poll::Pending;
        let mut poll = || polled = hook.as_mut().poll(cx);
        core.system.executor.context().enter_to_stop(&mut poll);
        polled
    })
    .await
}

#[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
fn at_end<F>(_core: &Core, hook: F) -> F {
    hook
}

pin_project! {
    /// The future of a handler. It is one type for messages and batches, so that it is stored once.
    #[project = HandlingNow]
    enum Handling<A, B> {
        One { #[pin] one: A },
        Batch { #[pin] batch: B },
    }
}

impl<A, B> Future for Handling<A, B>
where
    A: Future<Output = Result<(), Failure>>,
    B: Future<Output = Result<(), Failure>>,
{
    type Output = Result<(), Failure>;

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        match self.project() {
            HandlingNow::One { one } => one.poll(cx),
            HandlingNow::Batch { batch } => batch.poll(cx),
        }
    }
}

/// Ends the current poll of the task. Ready in the next one.
fn woken() -> impl Future<Output = ()> + Send {
    let mut first = true;
    poll_fn(move |_| match std::mem::take(&mut first) {
        true => Poll::Pending,
        false => Poll::Ready(()),
    })
}
