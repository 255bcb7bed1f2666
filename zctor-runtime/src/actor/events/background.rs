//! `Context` methods that run futures, streams and blocking work in the background.
//!
//! A future is first polled after the handler: it may compute or take a lock before its first
//! `.await`, which must not delay the handler. So an ask in it is queued a moment later.

use futures_core::Stream;

use crate::actor::context::Context;
use crate::actor::events::pipes::{NewPipe, Pipes};
use crate::actor::kinds::durable::not_durable;
use crate::actor::kinds::replicated::not_replicated;
use crate::executor::task::TaskTag;
use crate::id::ActorId;
use crate::lifecycle::signals::Tag;
use crate::protocol::Protocol;
use crate::system::System;
use crate::system::blocking::BlockingError;

/// Identifies a future or a stream that was given to an actor, for [`Context::abort`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PipeKey(Tag);

/// Any [`Stream`]. This trait only adds a message of the compiler for other types.
#[diagnostic::on_unimplemented(
    message = "`attach` needs a `Stream`, and `{Self}` is not a stream",
    note = "wrap a receiver of tokio in `tokio_stream::wrappers::ReceiverStream`",
    note = "for a future, use `ctx.pipe`"
)]
pub trait AnyStream {
    type Item;

    fn stream(self) -> impl Stream<Item = Self::Item> + Send + 'static
    where
        Self: Send + 'static;
}

#[diagnostic::do_not_recommend]
impl<S: Stream> AnyStream for S {
    type Item = S::Item;

    fn stream(self) -> impl Stream<Item = S::Item> + Send + 'static
    where
        S: Send + 'static,
    {
        self
    }
}

impl<P: Protocol> Context<P> {
    /// Runs `future` in the background, while this actor handles other messages. `done` converts
    /// the output into a message to this actor.
    ///
    /// The future runs on the system's workers, so it must not block its thread. It is aborted when
    /// this actor exits, and does not keep the actor alive. Its message does not count against the
    /// mailbox's capacity, and can overtake the messages that wait there. To let a graceful stop wait for
    /// it, call [`finish_before_stop`](Context::finish_before_stop).
    ///
    /// If the future panics, so does this actor, instead of handling the message. Otherwise the
    /// actor would wait forever for the output.
    ///
    /// The future is first polled after this call, and several futures are polled in any order. An
    /// ask is sent when it is polled. To send it now, and so keep the order of messages, use
    /// `ctx.pipe(store.price(7).send(), …)`: see [`Ask::send`](crate::Ask::send).
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Store { #[reply(u32)] Price(u32) }
    /// struct StoreState;
    /// #[handlers] impl StoreActor for StoreState { fn price(&self, value: u32) -> u32 { 3 * value } }
    ///
    /// #[actor]
    /// enum Buyer { Look(u32), #[internal] Priced(Option<u32>) }
    /// struct BuyerState { store: StoreHandle }
    /// #[handlers]
    /// impl BuyerActor for BuyerState {
    ///     fn look(&mut self, value: u32, ctx: &mut Context<Buyer>) {
    ///         let price = self.store.price(value);
    ///         ctx.pipe(async { price.await.ok() }, Buyer::Priced);
    ///     }
    ///     fn priced(&mut self, value: Option<u32>, ctx: &mut Context<Buyer>) {
    ///         assert_eq!(value, Some(21));
    ///         ctx.stop();
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let store = Store::spawn(&system, StoreState);
    /// let buyer = Buyer::spawn(&system, BuyerState { store });
    /// buyer.look(7)?;
    /// assert!(buyer.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "pipe_to_self")]
    #[doc(alias = "tokio::spawn")]
    pub fn pipe<F>(
        &mut self,
        future: F,
        done: impl FnOnce(F::Output) -> P + Send + 'static,
    ) -> PipeKey
    where
        F: Future + Send + 'static, // A local actor can use `pipe_local`.
    {
        not_replicated!("pipe", effect);
        not_durable!("pipe", task);
        self.add_pipe(TaskTag::background, |pipes, new| {
            pipes.pipe(new, future, done)
        })
    }

    /// Runs `future` in the background, while this actor handles other messages. The future has no
    /// output; [`pipe`](Context::pipe) delivers one as a message.
    ///
    /// The future runs on the system's workers, so it must not block its thread. It is aborted when
    /// this actor exits, even if a supervisor restarts the actor, and does not keep the actor
    /// alive. [`abort`](Context::abort) cancels the future earlier. If a future must outlive this
    /// actor, spawn it from an actor that lives longer. The exit or the restart waits until the future is dropped, at
    /// most for the system's [`grace`](crate::SystemBuilder::grace).
    ///
    /// A graceful stop waits for the future only if it is [marked](Context::finish_before_stop), or while the caller of a
    /// deferred or held ask waits. [`Handle::stop`](crate::Handle::stop) has the limit of that wait.
    ///
    /// If the future panics, so does this actor: otherwise the panic would go unnoticed.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Log { Line(String), #[reply(usize)] Lines }
    /// struct LogState(Vec<String>);
    /// #[handlers]
    /// impl LogActor for LogState {
    ///     fn line(&mut self, value: String) { self.0.push(value) }
    ///     fn lines(&self) -> usize { self.0.len() }
    /// }
    ///
    /// #[actor] enum Door { Open }
    /// struct DoorState { log: LogHandle }
    /// #[handlers]
    /// impl DoorActor for DoorState {
    ///     fn open(&mut self, ctx: &mut Context<Door>) {
    ///         let (log, pause) = (self.log.clone(), ctx.system().sleep(Duration::from_millis(5)));
    ///         ctx.spawn(async move {
    ///             pause.await;
    ///             log.line("open for 5 ms".to_owned()).or_drop();
    ///         });
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let log = Log::spawn(&system, LogState(Vec::new()));
    /// let door = Door::spawn(&system, DoorState { log: log.clone() });
    /// door.open()?;
    /// while log.lines().wait()? == 0 {}
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "tokio::spawn")]
    #[doc(alias = "JoinHandle")]
    #[doc(alias = "JoinSet")]
    pub fn spawn(
        &mut self,
        future: impl Future<Output = ()> + Send + 'static, // A local actor can use `spawn_local`.
    ) -> PipeKey {
        not_replicated!("spawn", effect);
        not_durable!("spawn", task);
        self.add_pipe(TaskTag::background, |pipes, new| pipes.spawn(new, future))
    }

    /// Runs `work` on a thread where it may block, while this actor handles other messages. `done`
    /// converts the result into a message to this actor. `done` gets a [`BlockingError`] if the
    /// work panicked or never started. This is [`pipe`](Context::pipe) with
    /// [`System::spawn_blocking`](crate::System::spawn_blocking).
    ///
    /// Several calls run in parallel, each on its own thread, and their messages arrive in the
    /// order in which they finish.
    ///
    /// Work that has started cannot be aborted. If this actor has exited, or the pipe was aborted,
    /// only the result is dropped.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::BlockingError;
    ///
    /// #[actor]
    /// enum Reader { Open(&'static str), #[internal] Read(Result<usize, BlockingError>) }
    /// struct ReaderState;
    /// #[handlers]
    /// impl ReaderActor for ReaderState {
    ///     fn open(&mut self, value: &'static str, ctx: &mut Context<Reader>) {
    ///         let read = move || std::fs::read_to_string(value).map_or(0, |text| text.len());
    ///         ctx.spawn_blocking(read, Reader::Read);
    ///     }
    ///     fn read(&mut self, value: Result<usize, BlockingError>, ctx: &mut Context<Reader>) {
    ///         assert!(value.unwrap() > 0);
    ///         ctx.stop();
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let reader = Reader::spawn(&system, ReaderState);
    /// reader.open("Cargo.toml")?;
    /// assert!(reader.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "block_in_place")]
    pub fn spawn_blocking<T: Send + 'static>(
        &mut self,
        work: impl FnOnce() -> T + Send + 'static,
        done: impl FnOnce(Result<T, BlockingError>) -> P + Send + 'static,
    ) -> PipeKey {
        not_replicated!("spawn_blocking", effect);
        not_durable!("spawn_blocking", task);
        #[cfg(feature = "tracing")]
        let work = {
            let mut scope = crate::trace::scope::Scope::current();
            move || {
                let _entered = scope.enter();
                work()
            }
        };
        let blocking = System::of(&self.cell().system).spawn_blocking(work);
        self.pipe(blocking, done)
    }

    /// Polls `stream` in the background. `each` converts every item into a message to this actor,
    /// and the messages are handled in order.
    ///
    /// An item with `#[latest]` replaces the pending item of this stream that has its key. Up to 1,024 of them can
    /// be pending, and the stream pauses if it has yielded that many in a row without waiting.
    ///
    /// Otherwise the stream gets backpressure: while 16 items are pending, it is not polled until the actor
    /// has handled some of them. The messages do not count against the mailbox's capacity. The
    /// stream is dropped when it ends, when it is aborted, and when this actor exits. It does not
    /// keep the actor alive. If the stream panics, so does this actor, as with
    /// [`pipe`](Context::pipe).
    ///
    /// Once the actor begins to stop, the stream is not polled again. If the stop comes from outside, or from `ctx.handle().stop()`, the actor handles
    /// the pending items after its queued messages, within the [time for background work](crate::Handle::stop). Items that
    /// are left then, held by `ready`, or pending at a restart are dropped, counted and reported. After the actor's own
    /// [`stop`](Context::stop) or [`shut_down`](Context::shut_down), the pending items are dropped and counted, because a
    /// session that has refused its client must not run the next line.
    ///
    /// ```
    /// use std::pin::Pin;
    /// use std::task::{Context as TaskContext, Poll};
    /// use zctor::prelude::*;
    ///
    /// struct Numbers(std::ops::Range<u32>);
    /// impl zctor::Stream for Numbers {
    ///     type Item = u32;
    ///     fn poll_next(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Option<u32>> {
    ///         Poll::Ready(self.0.next())
    ///     }
    /// }
    ///
    /// #[actor]
    /// enum Sum { #[internal] Add(u32), #[internal] Complete }
    /// struct SumState(u32);
    /// #[handlers]
    /// impl SumActor for SumState {
    ///     fn on_start(&mut self, ctx: &mut Context<Sum>) {
    ///         ctx.attach_then(Numbers(0..100), Sum::Add, Sum::Complete);
    ///     }
    ///     fn add(&mut self, value: u32) { self.0 += value }
    ///     fn complete(&mut self, ctx: &mut Context<Sum>) {
    ///         assert_eq!(self.0, 4950);
    ///         ctx.stop();
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let sum = Sum::spawn(&system, SumState(0));
    /// assert!(sum.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "add_stream")]
    #[doc(alias = "StreamExt::for_each")]
    pub fn attach<S>(
        &mut self,
        stream: S,
        each: impl FnMut(S::Item) -> P + Send + 'static,
    ) -> PipeKey
    where
        S: AnyStream + Send + 'static, // A local actor can use `attach_local`.
    {
        not_replicated!("attach", effect);
        not_durable!("attach", stream);
        self.add_pipe(TaskTag::background, |pipes, new| {
            pipes.attach(new, stream.stream(), each, None)
        })
    }

    /// Like [`attach`](Context::attach), with a message `end` after the last item. A stop sends `end` only if the
    /// stream had ended before.
    pub fn attach_then<S>(
        &mut self,
        stream: S,
        each: impl FnMut(S::Item) -> P + Send + 'static,
        end: P,
    ) -> PipeKey
    where
        S: AnyStream + Send + 'static,
    {
        not_replicated!("attach_then", effect);
        not_durable!("attach_then", stream);
        self.add_pipe(TaskTag::background, |pipes, new| {
            pipes.attach(new, stream.stream(), each, Some(end))
        })
    }

    pub(super) fn add_pipe(
        &mut self,
        task: fn(ActorId) -> TaskTag,
        add: impl FnOnce(&mut Pipes<P>, NewPipe<'_, P>),
    ) -> PipeKey {
        let (cell, own) = self.parts();
        let (tag, task) = (own.new_tag(cell), task(cell.id));
        add(&mut own.pipes, NewPipe { cell, tag, task });
        PipeKey(tag)
    }

    /// Cancels a future that was given to [`spawn`](Context::spawn) or [`pipe`](Context::pipe), or
    /// a stream that was given to [`attach`](Context::attach). The future or stream is dropped soon
    /// afterwards. None of its messages is handled after this call, even if one was already
    /// pending. Returns false if it had already finished or been aborted.
    ///
    /// To cancel a timer, use [`cancel`](Context::cancel).
    #[doc(alias = "cancel")]
    #[doc(alias = "AbortHandle")]
    pub fn abort(&mut self, pipe: PipeKey) -> bool {
        not_replicated!("abort", effect);
        not_durable!("abort", task);
        self.parts_if_any()
            .is_some_and(|(cell, own)| own.pipes.abort(cell, pipe.0))
    }

    /// Marks a future of [`pipe`](Context::pipe) or [`spawn`](Context::spawn) as work that must finish. A graceful stop,
    /// [`ctx.stop()`](Context::stop) included, then waits for the future, and handles its message before `on_stop`.
    ///
    /// Without the mark, a stop drops a future for which no caller waits, and that cancels the ask inside it. An accept
    /// loop needs that, but a write would be lost.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Store { #[reply(())] Write(u32), #[reply(usize)] Rows }
    /// struct StoreState(Vec<u32>);
    /// #[handlers]
    /// impl StoreActor for StoreState {
    ///     fn write(&mut self, row: u32) { self.0.push(row) }
    ///     fn rows(&self) -> usize { self.0.len() }
    /// }
    ///
    /// #[actor]
    /// enum Session { Publish(u32), #[internal] Written(Result<(), AskError>) }
    /// struct SessionState { store: StoreHandle }
    /// #[handlers]
    /// impl SessionActor for SessionState {
    ///     fn publish(&mut self, row: u32, ctx: &mut Context<Session>) {
    ///         let key = ctx.pipe(self.store.write(row).send(), Session::Written);
    ///         ctx.finish_before_stop(key);
    ///     }
    ///     fn written(&mut self, result: Result<(), AskError>) -> zctor::Result<()> { Ok(result?) }
    /// }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let store = Store::spawn(&system, StoreState(Vec::new()));
    /// let session = Session::spawn(&system, SessionState { store: store.clone() });
    /// for row in 0..100 {
    ///     session.publish(row)?;
    /// }
    /// session.stop();
    /// session.stopped().await;
    /// assert_eq!(store.rows().await?, 100);
    /// # system.shutdown().await }
    /// ```
    ///
    /// The wait has the limit that [`Handle::stop`](crate::Handle::stop) describes, 5 s at most by default. A crash or
    /// a kill drops a marked future like any other. One that this limit or any restart cuts short is reported.
    /// The call does nothing for a stream, or for a future that has finished.
    #[doc(alias = "TaskTracker")]
    #[doc(alias = "graceful")]
    pub fn finish_before_stop(&mut self, pipe: PipeKey) {
        not_replicated!("finish_before_stop", effect);
        not_durable!("finish_before_stop", task);
        if let Some((_, own)) = self.parts_if_any() {
            own.pipes.mark(pipe.0);
        }
    }
}
