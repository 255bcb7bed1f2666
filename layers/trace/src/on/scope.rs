//! The scope of running code: the actor that it belongs to, and the cause of the messages that it
//! sends. The scope is in thread-locals for the time of each poll.

use std::cell::{Cell, RefCell};
use std::pin::Pin;
use std::task::{Context, Poll};

use pin_project_lite::pin_project;

use crate::on::cause::{Cause, Trace};
use crate::on::spans::{self, EnteredSpan};
use crate::{Actor, Sender};

thread_local! {
    static SENDER: Cell<Sender> = const { Cell::new(Sender::OUTSIDE) };
    /// True if `TRACE` has a cause. Unlike `TRACE` it has no destructor, so it is read by one load.
    static HAS_CAUSE: Cell<bool> = const { Cell::new(false) };
    static TRACE: RefCell<Trace> = const { RefCell::new(Trace::NONE) };
}

impl Sender {
    #[inline]
    pub fn current() -> Sender {
        SENDER.get()
    }
}

/// Returns false if [`Trace::current`] is certain to be empty.
#[inline]
pub fn may_have_cause() -> bool {
    spans::are_enabled() || HAS_CAUSE.get()
}

/// Returns the number of nested handlers in the current trace, for a message to another node.
pub fn trace_depth() -> u8 {
    with_cause(|cause| cause.depth).unwrap_or(0)
}

/// Calls `deliver` at the depth of a message from another node, so that an endless chain begins new traces.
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
pub fn mark_failed() {
    with_cause(|cause| cause.failed = true);
}

pub(crate) fn with_cause<T>(action: impl FnOnce(&mut Cause) -> T) -> Option<T> {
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

pub struct Scope {
    pub(crate) sender: Sender,
    pub(crate) trace: Trace,
}

impl Scope {
    #[inline]
    pub fn new(actor: &impl Actor, trace: Trace) -> Scope {
        let sender = actor.as_sender();
        Scope { sender, trace }
    }

    /// Returns the scope of the running code, for work that continues it elsewhere.
    pub fn current() -> Scope {
        Scope {
            sender: Sender::current(),
            trace: Trace::current(),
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
    pub fn call<F>(mut self, make: impl FnOnce() -> F) -> Scoped<F> {
        let entered = self.enter();
        let future = make();
        drop(entered);
        self.around(future)
    }

    pub fn run<T>(mut self, work: impl FnOnce() -> T) -> T {
        let _entered = self.enter();
        work()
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
