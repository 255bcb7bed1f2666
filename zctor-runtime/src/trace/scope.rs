//! The scope of running code: the actor that it belongs to, and the cause of the messages that it
//! sends. The scope is in thread-locals for the time of each poll.

use std::cell::{Cell, RefCell};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use pin_project_lite::pin_project;

use crate::failure::Failure;
use crate::id::ActorId;
use crate::trace::cause::{Cause, Trace};
use crate::trace::spans::{self, EnteredSpan, OwnedSpan};

thread_local! {
    static SENDER: Cell<Sender> = const { Cell::new(Sender::OUTSIDE) };
    /// True if `TRACE` has a cause. Unlike `TRACE` it has no destructor, so it is read by one load.
    static HAS_CAUSE: Cell<bool> = const { Cell::new(false) };
    static TRACE: RefCell<Trace> = const { RefCell::new(Trace::NONE) };
}

/// The identity of an actor among all systems. The addresses are only compared.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Sender {
    /// The address of its system.
    pub(crate) system: usize,
    /// The address of the description of its protocol.
    pub(crate) protocol: usize,
    pub(crate) id: ActorId,
}

impl Sender {
    const OUTSIDE: Sender = Sender {
        system: 0,
        protocol: 0,
        id: ActorId::NONE,
    };

    #[inline]
    pub(crate) fn current() -> Sender {
        SENDER.get()
    }
}

/// Returns false if [`current_trace`] is certain to be empty.
#[inline]
pub(crate) fn may_have_cause() -> bool {
    spans::are_enabled() || HAS_CAUSE.get()
}

/// Returns the current span, and the steps that the running code belongs to.
pub(crate) fn current_trace() -> Trace {
    if !may_have_cause() {
        return Trace::NONE;
    }
    let (depth, steps) = with_cause(|cause| (cause.depth, cause.steps.clone())).unwrap_or_default();
    Trace::new(Cause {
        span: OwnedSpan::current(),
        depth,
        steps,
        ..Cause::default()
    })
}

/// Returns the number of nested handlers in the current trace, for a message to another node.
#[cfg(feature = "extend")]
pub fn trace_depth() -> u8 {
    with_cause(|cause| cause.depth).unwrap_or(0)
}

/// Calls `deliver` at the depth of a message from another node, so that an endless chain begins new traces.
#[cfg(feature = "extend")]
pub fn at_trace_depth<T>(depth: u8, deliver: impl FnOnce() -> T) -> T {
    let trace = Trace::new(Cause {
        depth,
        ..Cause::default()
    });
    let mut scope = Scope {
        sender: Sender::current(),
        trace,
    };
    let _entered = scope.enter();
    deliver()
}

/// Marks the running handler as failed, whatever it returns.
pub(crate) fn mark_failed() {
    with_cause(|cause| cause.failed = true);
}

fn with_cause<T>(action: impl FnOnce(&mut Cause) -> T) -> Option<T> {
    if !HAS_CAUSE.get() {
        return None;
    }
    let result = TRACE.try_with(|trace| trace.borrow_mut().0.as_deref_mut().map(action));
    result.ok().flatten()
}

/// Exchanges `trace` with the trace of this thread.
fn swap(trace: &mut Trace) {
    // A thread that is ending has none.
    let _ = TRACE.try_with(|current| {
        HAS_CAUSE.set(trace.0.is_some());
        std::mem::swap(&mut *current.borrow_mut(), trace);
    });
}

#[allow(missing_debug_implementations)]
pub struct Scope {
    pub(crate) sender: Sender,
    pub(crate) trace: Trace,
}

impl Scope {
    /// Returns the scope of the running code, for work that continues it elsewhere.
    pub(crate) fn current() -> Scope {
        Scope {
            sender: Sender::current(),
            trace: current_trace(),
        }
    }

    #[inline]
    pub fn around<F>(self, future: F) -> Scoped<F> {
        Scoped {
            future,
            scope: self,
        }
    }

    /// Like [`around`](Scope::around), but also makes the future in the scope: a hook that is no
    /// `async fn` runs when it is called.
    #[inline]
    pub(crate) fn call<F>(mut self, make: impl FnOnce() -> F) -> Scoped<F> {
        let entered = self.enter();
        let future = make();
        drop(entered);
        self.around(future)
    }

    /// Makes this the scope of the thread, until the guard is dropped.
    #[inline]
    pub(crate) fn enter(&mut self) -> Entered<'_> {
        Entered {
            outer: SENDER.replace(self.sender),
            _cause: match self.trace.0 {
                Some(_) => Some(EnteredCause::new(&mut self.trace)),
                None => None,
            },
        }
    }
}

pub(crate) struct Entered<'a> {
    outer: Sender,
    _cause: Option<EnteredCause<'a>>,
}

impl Drop for Entered<'_> {
    #[inline]
    fn drop(&mut self) {
        SENDER.set(self.outer);
    }
}

struct EnteredCause<'a> {
    /// The place of the scope's trace, which holds the thread's previous trace meanwhile.
    outer: &'a mut Trace,
    _span: Option<EnteredSpan>,
}

impl EnteredCause<'_> {
    fn new(trace: &mut Trace) -> EnteredCause<'_> {
        let span = trace.0.as_ref().and_then(|it| it.span.as_ref()?.enter());
        swap(trace);
        EnteredCause {
            outer: trace,
            _span: span,
        }
    }
}

impl Drop for EnteredCause<'_> {
    fn drop(&mut self) {
        swap(self.outer);
    }
}

pin_project! {
    /// A future that is polled in a scope.
    pub struct Scoped<F> {
        #[pin]
        future: F,
        scope: Scope,
    }
}

impl<F: Future> Future for Scoped<F> {
    type Output = F::Output;

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        let _entered = this.scope.enter();
        this.future.poll(cx)
    }
}

/// The scope of a handler, which records the handler's end in its span and its steps.
#[allow(missing_debug_implementations)]
pub struct HandlerScope(pub(crate) Scope);

impl HandlerScope {
    #[inline]
    pub fn around<F>(self, future: F) -> ScopedHandler<F> {
        ScopedHandler {
            future,
            scope: self,
        }
    }

    #[inline]
    fn end(&mut self, failed: bool) {
        if self.0.trace.0.is_some() {
            self.record_end(failed);
        }
    }

    fn record_end(&mut self, failed: bool) {
        let cause = std::mem::take(&mut self.0.trace).into_cause();
        let failed = failed || cause.failed;
        for step in &cause.steps {
            step.end(failed);
        }
        if failed && let Some(span) = &cause.span {
            span.record_failure();
        }
    }
}

impl Drop for HandlerScope {
    /// Records a failure if the handler has not returned: it panicked, or the actor was killed.
    #[inline]
    fn drop(&mut self) {
        self.end(true);
    }
}

pin_project! {
    /// The future of a handler in its scope.
    pub struct ScopedHandler<F> {
        #[pin]
        future: F,
        scope: HandlerScope,
    }
}

impl<F: Future<Output = Result<(), Failure>>> Future for ScopedHandler<F> {
    type Output = F::Output;

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        let result = {
            let _entered = this.scope.0.enter();
            ready!(this.future.poll(cx))
        };
        this.scope.end(result.is_err());
        Poll::Ready(result)
    }
}
