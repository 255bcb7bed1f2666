//! Background futures and streams of an actor, whose results become its messages.
//!
//! A result waits with its pipe, by number, and a [`Signal`] without a value tells the actor of it:
//! so the signal queue is the same for all protocols, and an aborted pipe drops its results.

use std::any::Any;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use futures_core::Stream;

use crate::actor::events::pipe_results::{Loss, PIPED, Results};
use crate::actor::events::readers::Readers;
use crate::actor::events::work::{self, BoxedWork, Tasks};
use crate::cell::Cell;
use crate::deadlock::tracker;
use crate::executor::background::BackgroundTask;
use crate::executor::task::TaskTag;
use crate::exit::crash::attach_site;
use crate::lifecycle::signals::{Signal, Tag};
use crate::protocol::{Protocol, with_kind};
use crate::request::Request;
#[cfg(feature = "tracing")]
use crate::trace::{Trace, scope::current_trace, spans::Source};
use crate::util::catch_panic::{self, Contained};
use crate::util::ordered_map::OrderedMap;

/// The pipes of one incarnation.
pub(crate) struct Pipes<P: Protocol> {
    running: OrderedMap<Tag, Running<P>>,
    /// The number of streams among them.
    streams: usize,
    /// The number of futures among them that must finish before a stop.
    marked: usize,
    readers: Readers,
    tasks: Tasks,
}

struct Running<P: Protocol> {
    #[expect(dead_code, reason = "dropped to abort it")]
    task: BackgroundTask,
    results: Arc<Results<P>>,
    role: Role,
    /// The message at the end of a stream.
    then: Option<P>,
    request: Option<Request>,
    /// The cause of its messages.
    #[cfg(feature = "tracing")]
    cause: Trace,
}

/// The kinds of pipes that a stop treats differently.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Future,
    /// A future that was given to `finish_before_stop`.
    Marked,
    Stream,
}

/// A pipe that is about to start.
pub(crate) struct NewPipe<'a, P: Protocol> {
    pub(super) cell: &'a Arc<Cell<P>>,
    pub(super) tag: Tag,
    /// Says on which thread it runs.
    pub(super) task: TaskTag,
}

impl<P: Protocol> Pipes<P> {
    pub(crate) fn new() -> Pipes<P> {
        Pipes {
            running: OrderedMap::new(),
            streams: 0,
            marked: 0,
            readers: Readers::default(),
            tasks: Tasks::default(),
        }
    }

    /// Runs a future in the background. `make` makes a message of its result.
    pub(crate) fn pipe<F, M>(&mut self, new: NewPipe<'_, P>, future: F, make: M)
    where
        F: Future + Send + 'static,
        M: FnOnce(F::Output) -> P + Send + 'static,
    {
        let NewPipe { cell, tag, .. } = new;
        let results = Arc::new(Results::new());
        let (out, actor) = (Arc::clone(&results), Arc::clone(cell));
        // Each value gets a separate `Contained`, which catches a panic in its drop. Two panics in one drop would
        // abort the process.
        let (future, make) = (Contained::new(future), Contained::new(make));
        let work = async move {
            let message = async move {
                let result = future.await;
                make.into_inner()(result)
            };
            match caught(message).await {
                Ok(message) => out
                    .put_output(&actor, message)
                    .then_some(Signal::PipeDone(tag)),
                Err(panic) => Some(Signal::Panicked(tag, panic)),
            }
        };
        #[cfg(feature = "tracing")]
        let work = cell.scope_with(current_trace()).around(work);
        self.run(new, results, None, signalling(cell, work));
        #[cfg(feature = "tracing")]
        self.set_cause(tag, current_trace());
    }

    /// Runs a future in the background that has no result but its panic.
    pub(crate) fn spawn<F>(&mut self, new: NewPipe<'_, P>, future: F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let results = Arc::new(Results::new());
        let future = Contained::new(future);
        #[cfg(feature = "tracing")]
        let future = new
            .cell
            .scope_with(current_trace().without_span())
            .around(future);
        let work = signalling(new.cell, finished(new.tag, future));
        self.run(new, results, None, work);
    }

    /// Polls a stream in the background. `make` makes a message of each item, and `then` is the
    /// message at its end.
    pub(crate) fn attach<S, M>(&mut self, new: NewPipe<'_, P>, stream: S, make: M, then: Option<P>)
    where
        S: Stream + Send + 'static,
        M: FnMut(S::Item) -> P + Send + 'static,
    {
        let NewPipe { cell, tag, .. } = new;
        let results = Arc::new(Results::new());
        let (out, actor) = (Arc::clone(&results), Arc::clone(cell));
        let (stream, mut make) = (Contained::new(stream), Contained::new(make));
        let items = async move {
            let mut stream = pin!(stream);
            // The number of items that were ready in a row, without a wait of the stream.
            let mut in_a_row = 0;
            while let Some(message) = poll_fn(|cx| {
                if actor.mailbox.is_closed() {
                    return Poll::Pending;
                }
                let next = stream.as_mut().as_pin_mut().poll_next(cx);
                in_a_row = if next.is_ready() { in_a_row + 1 } else { 0 };
                next.map(|item| item.map(&mut *make))
            })
            .await
            {
                let queued = |number| actor.arrive(Signal::StreamItem(tag, number));
                if !out.put_item(&actor, message, &mut in_a_row, &queued) {
                    poll_fn(|cx| out.poll_resumed(cx)).await;
                }
            }
        };
        #[cfg(feature = "tracing")]
        let items = cell
            .scope_with(current_trace().without_span().unfollowed())
            .around(items);
        self.streams += 1;
        let work = signalling(cell, finished(tag, items));
        let work = self.readers.count(Arc::clone(cell) as _, work);
        self.run(new, results, Some(then), work);
        #[cfg(feature = "tracing")]
        self.set_cause(tag, cell.source_trace(Source::Stream, None));
    }

    #[cfg(feature = "tracing")]
    fn set_cause(&mut self, tag: Tag, cause: Trace) {
        if let Some(running) = self.running.get_mut(&tag) {
            running.cause = cause;
        }
    }

    /// Returns the cause of the messages of a pipe or a stream.
    #[cfg(feature = "tracing")]
    pub(crate) fn cause_of(&self, tag: Tag) -> Option<&Trace> {
        Some(&self.running.get(&tag)?.cause)
    }

    /// Starts a background task.
    fn run(
        &mut self,
        new: NewPipe<'_, P>,
        results: Arc<Results<P>>,
        // For a stream, the message at its end.
        stream: Option<Option<P>>,
        work: BoxedWork,
    ) {
        let NewPipe { cell, tag, task } = new;
        let running = Running {
            task: self.tasks.spawn(cell, task, work),
            results,
            role: stream.as_ref().map_or(Role::Future, |_| Role::Stream),
            then: stream.flatten(),
            request: tracker::request(),
            #[cfg(feature = "tracing")]
            cause: Trace::NONE,
        };
        self.running.insert(tag, running);
    }

    fn remove(&mut self, tag: Tag) -> Option<Running<P>> {
        let running = self.running.remove(&tag)?;
        self.streams -= usize::from(running.role == Role::Stream);
        self.marked -= usize::from(running.role == Role::Marked);
        Some(running)
    }

    /// Returns None if the pipe has finished or was aborted.
    pub(crate) fn role_of(&self, tag: Tag) -> Option<Role> {
        Some(self.running.get(&tag)?.role)
    }

    /// Marks a future as one that must finish before a stop.
    pub(crate) fn mark(&mut self, tag: Tag) {
        if let Some(running) = self.running.get_mut(&tag)
            && running.role == Role::Future
        {
            running.role = Role::Marked;
            self.marked += 1;
        }
    }

    pub(crate) fn marked(&self) -> usize {
        self.marked
    }

    /// Returns true if a stream may still yield an item, although the mailbox is closed.
    pub(crate) fn is_reading(&self) -> bool {
        self.has_streams() && self.readers.are_reading()
    }

    pub(crate) fn has_streams(&self) -> bool {
        self.streams > 0
    }

    pub(crate) fn has_futures(&self) -> bool {
        self.running.len() > self.streams
    }

    /// Returns false if there is no such pipe.
    pub(crate) fn abort(&mut self, cell: &Cell<P>, tag: Tag) -> bool {
        self.end(cell, tag, Loss::Aborted).is_some()
    }

    /// Drops a pipe and the results that wait. Returns the number of items of a stream among them.
    fn end(&mut self, cell: &Cell<P>, tag: Tag, loss: Loss) -> Option<usize> {
        let ended = self.remove(tag)?;
        let items = ended.results.close(cell, loss);
        catch_panic::dispose(ended);
        Some(items)
    }

    #[cfg(feature = "extend")]
    pub(crate) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    /// Returns the request of the handler that has started a pipe.
    pub(crate) fn request_of(&self, tag: Tag) -> Option<Request> {
        self.running.get(&tag)?.request.clone()
    }

    /// Drops all pipes, because the incarnation ends.
    pub(crate) fn close(&mut self, cell: &Cell<P>, loss: Loss) {
        self.tasks.end(cell);
        let mut items = 0;
        for tag in self.running.keys() {
            items += self.end(cell, tag, loss).unwrap_or(0);
        }
        loss.report(cell, items);
    }

    /// Returns the kind of a result that waits.
    pub(crate) fn kind_of(&self, tag: Tag, number: u64) -> Option<P::Kind> {
        self.running.get(&tag)?.results.kind_of(number)
    }

    /// Returns the kind of the message at the end of a stream.
    pub(crate) fn kind_of_end(&mut self, tag: Tag) -> Option<P::Kind> {
        let then = &mut self.running.get_mut(&tag)?.then;
        let (message, kind) = with_kind(then.take()?);
        *then = Some(message);
        Some(kind)
    }

    /// Takes the result of a future. None if it was aborted.
    pub(crate) fn take_piped(&mut self, tag: Tag) -> Option<P> {
        let running = self.remove(tag)?;
        let message = running.results.take(PIPED);
        catch_panic::dispose(running);
        message
    }

    /// Takes an item of a stream. None if it was aborted.
    pub(crate) fn take_item(&self, tag: Tag, number: u64) -> Option<P> {
        self.running.get(&tag)?.results.take(number)
    }

    /// Removes a stream that has ended, and returns the message at its end.
    pub(crate) fn finish(&mut self, tag: Tag) -> Option<P> {
        let mut running = self.remove(tag)?;
        let then = running.then.take();
        catch_panic::dispose(running);
        then
    }
}

/// Returns a task that tells the actor of its end by the signal of `work`.
fn signalling<P: Protocol>(
    cell: &Arc<Cell<P>>,
    work: impl Future<Output = Option<Signal>> + Send + 'static,
) -> BoxedWork {
    let actor = Arc::clone(cell);
    Box::pin(async move {
        if let Some(signal) = work.await {
            work::finish(&actor, signal);
        }
    })
}

/// Returns the signal at the end of work without a result.
async fn finished(tag: Tag, work: impl Future<Output = ()>) -> Option<Signal> {
    Some(match caught(work).await {
        Ok(()) => Signal::StreamEnded(tag),
        Err(panic) => Signal::Panicked(tag, panic),
    })
}

/// Returns the result of a future, or its panic.
async fn caught<T>(future: impl Future<Output = T>) -> Result<T, Box<dyn Any + Send>> {
    let mut future = pin!(future);
    poll_fn(
        |cx| match catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(cx))) {
            Ok(polled) => polled.map(Ok),
            Err(panic) => Poll::Ready(Err(attach_site(panic))),
        },
    )
    .await
}
