//! Calls handlers of a state without an actor.

use std::any::Any;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context as Cx, Poll, Waker};
use std::time::Duration;

use zctor_executor::Executor as _;
use zctor_executor::block_on::as_worker;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{
    AnswerSlot, AnyTimerName, Cell, DEFAULT_LIMIT, DirectCall, Inbox, Next, Role, SystemInner,
    dispatch,
};
use zctor_runtime::{Context, ExitReason, Handle, HandledBy, Kind, Protocol, Thread};

use crate::handled::{Answered, Handled, SetTimer};
use crate::sim::executor::SimExecutor;
use crate::sim::setup::Setup;
use crate::sim::wake_flag::WakeFlag;

/// An actor without a task, in a system that runs nothing. Its context is passed to handlers.
pub(crate) struct HandlerHarness<P: Protocol> {
    executor: Arc<SimExecutor>,
    ctx: Context<P>,
    handle: Handle<P>,
    /// When the last handler was called.
    called: Instant,
    call: Arc<DirectCall>,
}

impl<P: Protocol> HandlerHarness<P> {
    pub(crate) fn new(given: Vec<Arc<dyn Any + Send + Sync>>) -> HandlerHarness<P> {
        // With seed 0, so that handlers draw the same random numbers each time.
        let executor = SimExecutor::new(Setup::default());
        let system = SystemInner::new("test", Arc::clone(&executor) as _, DEFAULT_LIMIT, true);
        let system = Arc::new(system);
        let cell = Cell::<P>::new(system, None, P::MAILBOX);
        let call = Arc::new(DirectCall {
            given,
            ..DirectCall::default()
        });
        cell.set_role(Role::Called(Arc::clone(&call)));
        HandlerHarness {
            call,
            called: executor.now(),
            executor,
            ctx: Context::new(Arc::clone(&cell)),
            handle: Handle::first(cell),
        }
    }

    /// Calls a handler at a given time. While the handler waits, the clock goes on when there is
    /// nothing else to wait for.
    pub(crate) async fn call<S>(&mut self, at: Duration, state: &mut S, message: P) -> Handled<P>
    where
        P: HandledBy<S>,
    {
        self.executor.state().move_clock(at);
        self.called = self.executor.now();
        let mut slot = AnswerSlot::default();
        let envelope = message.seal_with(&mut slot);
        let kind = P::kind(&envelope);
        let ctx = &mut self.ctx;
        ctx.cell().at_message(kind);
        let failure = {
            let executor = &self.executor;
            let mut handler = pin!(dispatch(state, envelope, ctx));
            let polled = poll_fn(|cx| poll_handler(handler.as_mut(), P::THREAD, executor, cx));
            polled.await.err()
        };
        let failure = failure.or_else(|| ctx.take_failure());
        let stopping = self.handle.cell().mailbox.is_closed();
        let mut sent = Vec::new();
        if let Some((_, own)) = ctx.parts_if_any() {
            while let Some((envelope, _)) = own.sent.next(&mut None) {
                sent.push(P::open(envelope));
            }
        }
        let mut inbox = Inbox::new(&self.handle.cell().mailbox, &self.handle.cell().taken);
        loop {
            match inbox.next_high().map_or_else(|| inbox.next(), Next::Item) {
                Next::Item(envelope) => sent.push(P::open(envelope)),
                Next::Behind => {}
                Next::Nothing | Next::Closed => break,
            }
        }
        let open = "its reply is deferred, and was not sent yet";
        Handled {
            kind,
            answered: Answered::new::<P>(kind, slot, open),
            failure,
            sent,
            timers: Vec::new(),
            stopping,
            call: Arc::clone(&self.call),
        }
    }

    /// Takes the timers that the last handler has set, by the time at which they fire.
    pub(crate) fn take_timers(&mut self) -> Vec<SetTimer<P>> {
        let called = self.called;
        let cell = Arc::clone(self.handle.cell());
        let Some((_, own)) = self.ctx.parts_if_any() else {
            return Vec::new();
        };
        own.timers
            .take_all(&cell, |at, every, name, message| SetTimer {
                after: at.saturating_duration_since(called),
                every,
                name: name.map(AnyTimerName::leak),
                message,
            })
    }
}

impl<P: Protocol> Drop for HandlerHarness<P> {
    fn drop(&mut self) {
        let cell = self.handle.cell();
        cell.any().end_unstarted(ExitReason::Normal);
        // Drops the actors and futures that handlers have spawned.
        cell.system.executor.terminate(false);
        cell.system.tasks.close();
    }
}

/// Polls a handler as if on a worker thread, or on a dedicated thread. While it waits, the clock
/// moves from timer to timer.
fn poll_handler<F: Future>(
    mut handler: Pin<&mut F>,
    thread: Thread,
    executor: &SimExecutor,
    cx: &Cx<'_>,
) -> Poll<F::Output> {
    let woken = WakeFlag::new(false, cx.waker());
    let waker = Waker::from(Arc::clone(&woken));
    let mut inner = Cx::from_waker(&waker);
    loop {
        let mut poll = || handler.as_mut().poll(&mut inner);
        let polled = match thread {
            Thread::Dedicated => poll(),
            _ => as_worker(poll),
        };
        if polled.is_ready() {
            return polled;
        }
        while !woken.take() {
            if !executor.advance(None) {
                return Poll::Pending;
            }
        }
    }
}

/// Polls a call that must not wait.
///
/// # Panics
/// If it waits. `instead` is the call that allows it.
#[track_caller]
pub(crate) fn without_waiting<P: Protocol, T>(
    kind: P::Kind,
    call: impl Future<Output = T>,
    instead: &str,
) -> T {
    match pin!(call).poll(&mut Cx::from_waker(Waker::noop())) {
        Poll::Ready(done) => done,
        Poll::Pending => panic!(
            "the handler of `{}::{}` has to wait for something outside of it: call it with \
             `{instead}`",
            P::NAME,
            kind.name()
        ),
    }
}
