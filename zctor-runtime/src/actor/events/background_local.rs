//! `Context` methods that run futures and streams which are not `Send`, on the thread of a local actor.
//!
//! As with the actor's state, the future stays in a table of that thread. `pipes.rs` gets a `Send` key to it.

use std::pin::Pin;
use std::task::{self, Poll};

use futures_core::Stream;
use pin_project_lite::pin_project;
use zctor_executor::block_on::as_worker;
use zctor_executor::task::TaskTag;

use crate::actor::context::Context;
use crate::actor::events::background::PipeKey;
use crate::protocol::Protocol;
use crate::util::catch_panic::Contained;
use crate::util::thread_bound::ThreadBound;

/// Fails the build unless the protocol `P` has `thread = local`.
macro_rules! only_local {
    ($method:literal) => {
        const {
            assert!(
                P::ZCTOR_LOCAL,
                concat!(
                    "`ctx.",
                    $method,
                    "_local` needs `#[actor(thread = local)]`, because other actors move between ",
                    "threads. Add that option, or use `ctx.",
                    $method,
                    "`"
                )
            )
        }
    };
}

impl<P: Protocol> Context<P> {
    /// Like [`pipe`](Context::pipe), for a future that is not `Send`. Only an actor with `thread = local` can call it.
    ///
    /// The future and `done` run on the actor's thread, whenever the actor is idle, awaits something, or yields in a
    /// backlog. So they wait while a handler blocks or computes, and the actor waits while they do. `.wait()` fails there.
    ///
    /// ```
    /// use std::rc::Rc;
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor(thread = local)]
    /// enum View { Load, #[internal] Loaded(usize) }
    /// struct ViewState { title: Rc<str> }
    /// #[handlers]
    /// impl ViewActor for ViewState {
    ///     fn load(&mut self, ctx: &mut Context<View>) {
    ///         let (title, pause) = (Rc::clone(&self.title), ctx.system().sleep(Duration::from_millis(1)));
    ///         ctx.pipe_local(async move { pause.await; title.len() }, View::Loaded);
    ///     }
    ///     fn loaded(&mut self, value: usize, ctx: &mut Context<View>) {
    ///         assert_eq!(value, 4);
    ///         ctx.stop();
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let view = View::spawn_from(&system, || async { Ok::<_, Failure>(ViewState { title: "news".into() }) });
    /// view.load()?;
    /// assert!(view.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    ///
    /// In any other actor, the call does not build:
    ///
    /// ```compile_fail,E0080
    /// # use zctor::prelude::*;
    /// #[actor] enum View { Load, Loaded(()) }
    /// # struct ViewState;
    /// # #[handlers] impl ViewActor for ViewState {
    /// fn load(&mut self, ctx: &mut Context<View>) { ctx.pipe_local(async {}, View::Loaded); }
    /// # fn loaded(&mut self, _value: ()) {} }
    /// # fn main() -> zctor::Result<()> { Ok(View::spawn(&System::new()?, ViewState).load()?) }
    /// ```
    pub fn pipe_local<F: Future + 'static>(
        &mut self,
        future: F,
        done: impl FnOnce(F::Output) -> P + 'static,
    ) -> PipeKey {
        only_local!("pipe");
        // As in `pipes.rs`: two panics in one drop would abort the process.
        let (future, done) = (Contained::new(future), Contained::new(done));
        let message = OnThread::new(async {
            let output = future.await;
            done.into_inner()(output)
        });
        self.add_pipe(TaskTag::beside, |pipes, new| {
            pipes.pipe(new, message, |it| it)
        })
    }

    /// Like [`spawn`](Context::spawn), for a future that is not `Send`. It runs as with
    /// [`pipe_local`](Context::pipe_local).
    pub fn spawn_local(&mut self, future: impl Future<Output = ()> + 'static) -> PipeKey {
        only_local!("spawn");
        let future = OnThread::new(future);
        self.add_pipe(TaskTag::beside, |pipes, new| pipes.spawn(new, future))
    }

    /// Like [`attach`](Context::attach), for a stream that is not `Send`. It runs as with
    /// [`pipe_local`](Context::pipe_local). For a message after the last item, chain one more item to the stream.
    pub fn attach_local<S: Stream + 'static>(
        &mut self,
        stream: S,
        each: impl FnMut(S::Item) -> P + 'static,
    ) -> PipeKey {
        only_local!("attach");
        let (stream, each) = (Contained::new(stream), Contained::new(each));
        let messages = OnThread::new(Mapped { stream, each });
        self.add_pipe(TaskTag::beside, |pipes, new| {
            pipes.attach(new, messages, |it| it, None)
        })
    }
}

pin_project! {
    /// Makes messages of a stream's items, because an item need not be `Send` either.
    struct Mapped<S, M> {
        #[pin]
        stream: Contained<S>,
        each: Contained<M>,
    }
}

impl<S: Stream, M: FnMut(S::Item) -> P, P> Stream for Mapped<S, M> {
    type Item = P;

    fn poll_next(self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Option<P>> {
        let this = self.project();
        let item = this.stream.as_pin_mut().poll_next(cx);
        item.map(|item| item.map(&mut **this.each))
    }
}

/// A `Send` future or stream that polls one of the current thread.
struct OnThread<T>(ThreadBound<Pin<Box<T>>>);

impl<T: 'static> OnThread<T> {
    fn new(value: T) -> OnThread<T> {
        OnThread(ThreadBound::new(Box::pin(value)))
    }
}

impl<F: Future + 'static> Future for OnThread<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<F::Output> {
        with(&self.0, |future| future.as_mut().poll(cx))
    }
}

impl<S: Stream + 'static> Stream for OnThread<S> {
    type Item = S::Item;

    fn poll_next(self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Option<S::Item>> {
        with(&self.0, |stream| stream.as_mut().poll_next(cx))
    }
}

/// Panics on another thread, which crashes the actor like any panic of its background work.
fn with<T: 'static, R>(value: &ThreadBound<T>, work: impl FnOnce(&mut T) -> R) -> R {
    let Some(value) = value.get() else {
        panic!(
            "`pipe_local`, `spawn_local` or `attach_local` was called on another thread than the actor's"
        );
    };
    // A `.wait()` is refused, because the actor could not run meanwhile, and no deadlock would be detected.
    as_worker(|| work(&mut value.borrow_mut()))
}
