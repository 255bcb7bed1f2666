//! [`LocalState`]: the `Send` state that the runtime sees of an actor with `thread = local`.
//!
//! The user's state and the future of its running handler stay in a table of the actor's dedicated thread.
//! The message loop, supervisors, pools and keys get only `Send` keys to that table, so none of them has
//! code for local actors. The price is a few allocations for each message of such an actor.

use std::cell::RefCell;
use std::fmt;
use std::mem;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{self, Poll, ready};

use zctor_executor::util::thread_bound::ThreadBound;
use zctor_runtime::internals::Holds;
use zctor_runtime::{Context, Failure, Output, Protocol};

/// A state `S` that stays on the thread which has made it.
pub struct LocalState<P: Protocol, S> {
    state: ThreadBound<S>,
    /// Replaces the message loop's context during a handler. A future in the table cannot borrow from the loop,
    /// so it owns the real context meanwhile. The spare is kept, because its drop would free the actor's arena.
    spare: Option<Context<P>>,
}

/// The future of a handler or hook of a local actor.
type LocalHandler<'a, T> = Pin<Box<dyn Future<Output = Result<T, Failure>> + 'a>>;

/// Boxes the future of a handler whose reply is a `T`.
pub fn local_handler<'a, T>(handler: impl Future<Output: Output<T>> + 'a) -> LocalHandler<'a, T> {
    Box::pin(async { handler.await.into_result() })
}

impl<P: Protocol, S: 'static> LocalState<P, S> {
    /// Binds a state to the current thread.
    pub(crate) fn new(state: S) -> Self {
        LocalState {
            state: ThreadBound::new(state),
            spare: None,
        }
    }

    /// Calls the hook `ready`. On another thread it returns true, so that the handler reports the mistake.
    #[doc(hidden)]
    pub fn ready(&self, hook: impl FnOnce(&S) -> bool) -> bool {
        self.state.get().is_none_or(|state| hook(&state.borrow()))
    }

    #[doc(hidden)]
    pub fn inspect(&self, facts: Holds<S>, text: &mut dyn fmt::Write) -> fmt::Result {
        let (inspect, state) = facts.inspector().zip(self.state.get()).ok_or(fmt::Error)?;
        inspect(&state.borrow(), text)
    }

    /// Returns a `Send` future that runs a handler or hook.
    #[doc(hidden)]
    pub fn run<'a, T: 'static>(
        &'a mut self,
        ctx: &'a mut Context<P>,
        call: impl for<'b> FnOnce(&'b mut S, &'b mut Context<P>) -> LocalHandler<'b, T> + 'static,
    ) -> LocalCall<'a, P, T> {
        let spare = self.spare.take();
        let spare = spare.unwrap_or_else(|| Context::new(Arc::clone(ctx.cell())));
        let handler = run_owned(self.state.get(), mem::replace(ctx, spare), Box::new(call));
        LocalCall {
            handler: LocalFuture::new(handler),
            ctx,
            spare: &mut self.spare,
        }
    }
}

type HandlerCall<P, S, T> =
    Box<dyn for<'a> FnOnce(&'a mut S, &'a mut Context<P>) -> LocalHandler<'a, T>>;

/// Runs a handler, and returns its reply with the context.
#[expect(
    clippy::await_holding_refcell_ref,
    reason = "`run` borrows the `LocalState` mutably for as long"
)]
async fn run_owned<P: Protocol, S, T>(
    state: Option<Rc<RefCell<S>>>,
    mut ctx: Context<P>,
    call: HandlerCall<P, S, T>,
) -> Result<Returned<P, T>, Failure> {
    let state = state.ok_or_else(wrong_thread)?;
    let result = call(&mut state.borrow_mut(), &mut ctx).await;
    Ok((result, ctx))
}

type Returned<P, T> = (Result<T, Failure>, Context<P>);

/// A running handler of a local actor. If it is dropped early, so is the context, as in any killed actor.
#[expect(missing_debug_implementations, reason = "only generated code has it")]
pub struct LocalCall<'a, P: Protocol, T> {
    handler: LocalFuture<Returned<P, T>>,
    ctx: &'a mut Context<P>,
    spare: &'a mut Option<Context<P>>,
}

impl<P: Protocol, T: 'static> Future for LocalCall<'_, P, T> {
    type Output = Result<T, Failure>;

    fn poll(self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        let this = self.get_mut();
        let (result, ctx) = ready!(Pin::new(&mut this.handler).poll(cx))?;
        *this.spare = Some(mem::replace(this.ctx, ctx));
        Poll::Ready(result)
    }
}

/// A `Send` future that polls a future of the current thread, and fails on any other thread.
pub(super) struct LocalFuture<T>(ThreadBound<LocalHandler<'static, T>>);

impl<T: 'static> LocalFuture<T> {
    pub(super) fn new(future: impl Future<Output = Result<T, Failure>> + 'static) -> Self {
        LocalFuture(ThreadBound::new(Box::pin(future)))
    }
}

impl<T: 'static> Future for LocalFuture<T> {
    type Output = Result<T, Failure>;

    fn poll(self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        let future = self.0.get().ok_or_else(wrong_thread)?;
        future.borrow_mut().as_mut().poll(cx)
    }
}

fn wrong_thread() -> Failure {
    Failure::msg(
        "the state of an actor with `thread = local` was made on another thread: \
         give the future of `local_state` to the actor, instead of awaiting it",
    )
}

impl<P: Protocol, S> fmt::Debug for LocalState<P, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LocalState({})", P::NAME)
    }
}
