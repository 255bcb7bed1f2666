//! Turns what the user gives to `spawn_from` of a local actor into a `Send` future of a [`LocalState`].
//!
//! The functions of `Spawn` require `Send`. So `#[actor]`
//! gives a local enum inherent functions of the same names, which call these and then `Spawn`.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};

use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{FutureForEachStart, OneFuture};
use zctor_runtime::{Child, Failure, HandledBy, HandlerError, Protocol, Spawn};

use crate::local::state::{LocalFuture, LocalState};
use crate::local::transfer::{LocalSend, LocalSync, Transfer};

/// A future that makes a state on the thread which polls it.
pub type LocalStart<P, S> = Pin<Box<dyn Future<Output = Result<LocalState<P, S>, Failure>> + Send>>;

/// The factory of a pool of local actors.
pub type LocalFactory<P, S> = Box<dyn FnMut(usize) -> LocalStart<P, S> + Send>;

/// A `Send` future of a `Result<S, E>`, or a `Send` closure that returns any such future.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is neither a future of a `Result` with a state, nor a closure that returns one",
    label = "expected `|| async {{ Ok::<_, Failure>(State::new()) }}`",
    note = "an actor with `thread = local` makes its state on its own thread"
)]
pub trait LocalSource<Kind, S, E>: 'static {
    /// Returns the future. It is called on the actor's thread.
    fn open(self) -> impl Future<Output = Result<S, E>>;
}

impl<F: Future<Output = Result<S, E>> + 'static, S, E> LocalSource<OneFuture, S, E> for F {
    fn open(self) -> impl Future<Output = Result<S, E>> {
        self
    }
}

impl<C, F, S, E> LocalSource<FutureForEachStart, S, E> for C
where
    C: FnOnce() -> F + 'static,
    F: Future<Output = Result<S, E>>,
{
    fn open(self) -> impl Future<Output = Result<S, E>> {
        self()
    }
}

/// Like [`LocalSource`], but a closure is called for each start.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is neither a future of a `Result` with a state, nor a closure that returns one for each start",
    label = "expected `|| async {{ Ok::<_, Failure>(State::new()) }}`",
    note = "the closure is called again for a restart, so clone the future's arguments inside the closure"
)]
pub trait LocalChild<Kind, S, E>: 'static {
    /// Prepares the child.
    fn child<P: Spawn + HandledBy<LocalState<P, S>>>(self) -> Child<P>
    where
        Self: LocalSend;
}

impl<F, S: 'static, E: HandlerError + 'static> LocalChild<OneFuture, S, E> for F
where
    F: Future<Output = Result<S, E>> + 'static,
{
    fn child<P: Spawn + HandledBy<LocalState<P, S>>>(self) -> Child<P>
    where
        F: LocalSend,
    {
        P::child_from(local_state(self))
    }
}

impl<C, F, S: 'static, E: HandlerError + 'static> LocalChild<FutureForEachStart, S, E> for C
where
    C: FnMut() -> F + 'static,
    F: Future<Output = Result<S, E>> + 'static,
{
    fn child<P: Spawn + HandledBy<LocalState<P, S>>>(mut self) -> Child<P>
    where
        C: LocalSend,
    {
        let mut factory = local_factory(move |_| self());
        P::child_from(move || factory(0))
    }
}

/// Returns a future that opens `source` in its first poll, and binds the state to that thread.
pub fn local_state<P: Protocol, K: 'static, S: 'static, E: HandlerError + 'static>(
    source: impl LocalSource<K, S, E> + LocalSend,
) -> LocalStart<P, S> {
    let source = Transfer::new(source);
    Box::pin(async move {
        let making = LocalFuture::new(async move {
            let made = source.into_inner().open().await;
            made.map(LocalState::new).map_err(E::into_failure)
        });
        making.await
    })
}

/// Returns a factory whose futures call `factory` on the thread of each worker.
pub fn local_factory<P: Protocol, F, S: 'static, E: HandlerError + 'static>(
    factory: impl FnMut(usize) -> F + LocalSend + 'static,
) -> LocalFactory<P, S>
where
    F: Future<Output = Result<S, E>>,
{
    let shared = Arc::new(Mutex::new((Some(Transfer::new(factory)), Vec::new())));
    Box::new(move |index| {
        let shared = Arc::clone(&shared);
        local_state(move || async move { call_in_turn(&shared, index).await.await })
    })
}

/// Calls an `FnMut` that several threads share. It is taken out of the lock for the call, so that an actor which
/// waits for its turn can still be killed.
async fn call_in_turn<F>(
    shared: &Mutex<(
        Option<Transfer<impl FnMut(usize) -> F + 'static>>,
        Vec<Waker>,
    )>,
    index: usize,
) -> F {
    let taken = poll_fn(|cx| {
        let waker = cx.waker().clone();
        let (factory, waiting) = &mut *lock(shared);
        if factory.is_none() {
            waiting.push(waker);
        }
        factory.take().map_or(Poll::Pending, Poll::Ready)
    });
    let mut factory = scopeguard::guard(taken.await.into_inner(), |factory| {
        let free = (Some(Transfer::new(factory)), Vec::new());
        let (_, waiting) = std::mem::replace(&mut *lock(shared), free);
        catch_panic::wake_all(waiting);
    });
    factory(index)
}

/// Returns a factory whose futures call `factory` on the thread of each key.
pub fn local_keys<P: Protocol, K: Send + 'static, F, S: 'static, E: HandlerError + 'static>(
    factory: impl Fn(K) -> F + LocalSend + LocalSync + 'static,
) -> Box<dyn Fn(K) -> LocalStart<P, S> + Send + Sync>
where
    F: Future<Output = Result<S, E>>,
{
    let factory = Arc::new(Transfer::new(factory));
    Box::new(move |key| {
        let factory = Arc::clone(&factory);
        local_state(move || factory.with(|factory| factory(key)))
    })
}

/// No type implements this trait. It is the bound of a local enum's `spawn`, `child` and similar functions.
#[diagnostic::on_unimplemented(
    message = "an actor with `thread = local` makes its state on its own thread, so it takes a future of the state",
    label = "this would be made on another thread",
    note = "write `spawn_from(&system, || async {{ Ok::<_, Failure>(State::new()) }})`",
    note = "likewise, use `builder_from`, `child_from`, `pool_from`, `pool_builder_from` or `keyed_from`"
)]
pub trait MadeOnItsThread {
    /// Stands for the body of such a function.
    fn unreachable<T>(self) -> T;
}

/// Like [`MadeOnItsThread`], for `spawn_with_context` and its relatives.
#[diagnostic::on_unimplemented(
    message = "an actor with `thread = local` cannot make its state with its context",
    label = "this needs a state that is `Send`",
    note = "make the state with `spawn_from`, `builder_from` or `child_from`, and use the context in the hook `on_start`"
)]
pub trait MadeWithoutContext {
    /// Stands for the body of such a function.
    fn unreachable<T>(self) -> T;
}
