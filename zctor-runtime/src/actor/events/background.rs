//! `Context` methods that run futures, streams and blocking work in the background.
//!
//! A future is first polled after the handler: it may compute or take a lock before its first
//! `.await`, which must not delay the handler. So an ask in it is queued a moment later.

use futures_core::Stream;
use zctor_executor::task::{Owner, TaskTag};

use crate::actor::context::Context;
use crate::actor::events::local_events::Source;
use crate::actor::events::pipes::{NewPipe, Pipes};
use crate::actor::kinds::durable::not_durable;
use crate::actor::kinds::replicated::not_replicated;
use crate::exit::Place;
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
    /// The future runs on the system's workers, so it must not block its thread. It does not keep the actor
    /// alive. Its message does not count against the mailbox's capacity, and can overtake the messages that wait there.
    ///
    /// A future that a handler starts is part of that handler's work, so a graceful stop waits for it, and handles its
    /// message before `on_stop`. [`Handle::stop`](crate::Handle::stop) has the limit of that wait. A stop drops a future
    /// from `on_start`, and one that the handler of such a future's output starts, because that is how an actor reads a
    /// socket. [`abort_at_stop`](Context::abort_at_stop) and [`finish_before_stop`](Context::finish_before_stop)
    /// override the rule. A crash or a kill drops all futures.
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
    /// The future runs on the system's workers, so it must not block its thread. It is dropped when
    /// this actor has exited, even if a supervisor restarts the actor, and does not keep the actor
    /// alive. [`abort`](Context::abort) cancels the future earlier. If a future must outlive this
    /// actor, spawn it from an actor that lives longer. The exit or the restart waits until the future is dropped, at
    /// most for the system's [`grace`](crate::SystemBuilder::grace).
    ///
    /// A graceful stop waits for the future by the same rule as for [`pipe`](Context::pipe).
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
        let scope = zctor_trace::Scope::current();
        let work = move || scope.run(work);
        let blocking = System::of(&self.cell().system).spawn_blocking(work);
        self.pipe(blocking, done)
    }

    /// Polls `stream` in the background. `each` converts every item into a message to this actor,
    /// and the messages are handled in order. A timer that fires takes turns with the pending items, instead of waiting
    /// for all of them.
    ///
    /// An item with `#[latest]` replaces the pending item of this stream that has its key. Up to 1,024 of them can
    /// be pending, and the stream pauses if it has yielded that many in a row without waiting.
    ///
    /// Otherwise the stream gets backpressure: while 16 items are pending, it is not polled until the actor
    /// has handled some of them. Once the handler has proved slow, the stream reads ahead only what that handler
    /// finishes in about a second, and at least one item. [`one_at_a_time`](Context::one_at_a_time) turns reading ahead
    /// off. The messages do not count against the mailbox's capacity. The
    /// stream is dropped when it ends, when it is aborted, and when this actor exits. It does not
    /// keep the actor alive. If the stream panics, so does this actor, as with
    /// [`pipe`](Context::pipe).
    ///
    /// Once the actor begins to stop, the stream is not polled again, unless it
    /// [brings answers](Context::finish_before_stop). If the stop comes from outside, or from `ctx.handle().stop()`, the actor handles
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
        task: fn(Owner) -> TaskTag,
        add: impl FnOnce(&mut Pipes<P>, NewPipe<'_, P>),
    ) -> PipeKey {
        let (cell, own) = self.parts();
        let (tag, task) = (own.new_tag(cell), task(cell.id.owner()));
        let is_work = match cell.place() {
            Place::Message(_) => own.handles != Source::Future,
            Place::Stop => true,
            _ => false,
        };
        add(
            &mut own.pipes,
            NewPipe {
                cell,
                tag,
                task,
                is_work,
            },
        );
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

    /// Makes a graceful stop wait for a future or a stream that it would otherwise drop.
    ///
    /// For a future from `on_start`, the stop waits as for one that a handler has started: see [`pipe`](Context::pipe).
    ///
    /// A stream stays polled for as long as a caller waits for a deferred reply. Use that in a client whose answers
    /// come through a stream, because a stopping client still sends its queued requests.
    ///
    /// ```
    /// use std::collections::VecDeque;
    /// use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Client { #[reply(u32, deferred)] Call(u32), #[internal] Answer(u32) }
    /// struct ClientState {
    ///     requests: UnboundedSender<u32>,
    ///     answers: Option<UnboundedReceiver<u32>>,
    ///     callers: VecDeque<Reply<u32>>,
    /// }
    /// #[handlers]
    /// impl ClientActor for ClientState {
    ///     fn on_start(&mut self, ctx: &mut Context<Client>) {
    ///         let mut answers = self.answers.take().unwrap();
    ///         let answers = futures_util::stream::poll_fn(move |cx| answers.poll_recv(cx));
    ///         let key = ctx.attach(answers, Client::Answer);
    ///         ctx.finish_before_stop(key);
    ///     }
    ///     fn call(&mut self, request: u32, reply: Reply<u32>) -> zctor::Result<()> {
    ///         self.callers.push_back(reply);
    ///         Ok(self.requests.send(request)?)
    ///     }
    ///     fn answer(&mut self, answer: u32) { self.callers.pop_front().unwrap().send(answer) }
    /// }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let (requests, echoes) = unbounded_channel();
    /// let state = ClientState { requests, answers: Some(echoes), callers: VecDeque::new() };
    /// let client = Client::spawn(&system, state);
    /// let call = client.call(7).send();
    /// client.stop();
    /// assert_eq!(call.await?, 7);
    /// # system.shutdown().await }
    /// ```
    ///
    /// The wait has the limit that [`Handle::stop`](crate::Handle::stop) describes.
    /// The call does nothing if the future or stream has finished.
    #[doc(alias = "TaskTracker")]
    #[doc(alias = "graceful")]
    pub fn finish_before_stop(&mut self, pipe: PipeKey) {
        not_replicated!("finish_before_stop", effect);
        not_durable!("finish_before_stop", task);
        if let Some((_, own)) = self.parts_if_any() {
            own.set_awaited(pipe.0, true);
        }
    }

    /// Makes a stop drop a future that a handler has started, instead of waiting for it. Use it for a future that does
    /// not end by itself, such as an accept loop or a long poll.
    ///
    /// The futures that the handler of its output starts are dropped too. Like all futures, it still runs in a stop
    /// while a caller waits for a deferred reply.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Feed { Follow }
    /// struct FeedState;
    /// #[handlers]
    /// impl FeedActor for FeedState {
    ///     fn follow(&mut self, ctx: &mut Context<Feed>) {
    ///         let key = ctx.spawn(std::future::pending());
    ///         ctx.abort_at_stop(key);
    ///     }
    /// }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let feed = Feed::spawn(&system, FeedState);
    /// feed.follow()?;
    /// system.shutdown().await // neither waits for the future, nor fails
    /// # }
    /// ```
    pub fn abort_at_stop(&mut self, pipe: PipeKey) {
        not_replicated!("abort_at_stop", effect);
        not_durable!("abort_at_stop", task);
        if let Some((_, own)) = self.parts_if_any() {
            own.set_awaited(pipe.0, false);
        }
    }

    /// Makes a stream of [`attach`](Context::attach) read its next item only when the handler of the last one has
    /// returned. Call it directly after `attach`.
    ///
    /// Use it for a consumer of a queue that others share: a crash then loses only the item in its handler, and not the
    /// 16 that the stream may have read ahead. Do not use it if a handler waits for something that only polling the
    /// stream brings about, such as the response on a connection that the stream drives.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Consumer { #[internal] Job(u32) }
    /// struct ConsumerState;
    /// #[handlers]
    /// impl ConsumerActor for ConsumerState {
    ///     fn on_start(&mut self, ctx: &mut Context<Consumer>) {
    ///         let key = ctx.attach(futures_util::stream::iter(1..), Consumer::Job);
    ///         ctx.one_at_a_time(key);
    ///     }
    ///     fn job(&mut self, job: u32, ctx: &mut Context<Consumer>) {
    ///         if job == 3 { ctx.stop() }
    ///     }
    /// }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let consumer = Consumer::spawn(&system, ConsumerState);
    /// consumer.stopped().await;
    /// assert_eq!(consumer.dropped(), 0); // job 4 was never read
    /// # system.shutdown().await }
    /// ```
    #[doc(alias = "prefetch")]
    pub fn one_at_a_time(&mut self, stream: PipeKey) {
        not_replicated!("one_at_a_time", effect);
        not_durable!("one_at_a_time", stream);
        if let Some((_, own)) = self.parts_if_any() {
            own.pipes.set_one_at_a_time(stream.0);
        }
    }
}
