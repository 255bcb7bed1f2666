//! Background futures and streams of an actor, whose results become its messages.
//!
//! A result waits with its pipe, by number, and a [`Signal`] without a value tells the actor of it:
//! so the signal queue is the same for all protocols, and an aborted pipe drops its results.

use std::any::Any;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::task::{Poll, Waker, ready};
use std::time::Duration;

use futures_core::Stream;
use zctor_executor::background::BackgroundTask;
use zctor_executor::task::TaskTag;
use zctor_trace::Trace;

use crate::actor::events::pipe_results::{Discard, PIPED, Results};
use crate::actor::events::read_ahead::ReadAhead;
use crate::actor::events::readers::Readers;
use crate::actor::events::work::{self, BoxedWork, Tasks};
use crate::cell::{Cell, Core};
use crate::deadlock::tracker;
use crate::exit::crash::attach_site;
use crate::lifecycle::signals::{Signal, Tag};
use crate::protocol::variant::used_options;
use crate::protocol::{Kind, Protocol, with_kind};
use crate::request::Request;
use crate::util::catch_panic::{self, Contained};
use crate::util::ordered_map::OrderedMap;

/// The pipes of one incarnation.
pub(crate) struct Pipes<P: Protocol> {
    running: OrderedMap<Tag, Running<P>>,
    /// The number of streams among them.
    streams: usize,
    /// The number of those with [`Role::Work`].
    work: usize,
    /// The number of those that have finished, and whose output the actor has passed over.
    finished_work: usize,
    /// The streams that are polled although the actor stops.
    answering: OrderedMap<Tag, ()>,
    /// The streams that wait until a handler has returned, with whether it handles their item in a batch.
    unreturned: Vec<(Tag, bool)>,
    readers: Readers,
    tasks: Tasks,
}

struct Running<P: Protocol> {
    #[expect(dead_code, reason = "dropped to abort it")]
    task: BackgroundTask,
    results: Arc<Results<P>>,
    role: Role,
    /// A signal of it was sorted by its role.
    is_sorted: bool,
    /// The stream has ended, and the signal of that is to follow its last item.
    ends_after_items: bool,
    /// The message at the end of a stream.
    then: Option<P>,
    request: Option<Request>,
    /// The cause of its messages.
    cause: Trace,
}

/// The kinds of pipes that a stop treats differently.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// A future that a stop drops, unless a caller waits.
    Future,
    /// A future that a stop waits for.
    Work,
    Stream,
    /// A stream that a stop keeps polling while a caller waits.
    Answers,
}

impl Role {
    pub(crate) fn is_stream(self) -> bool {
        matches!(self, Role::Stream | Role::Answers)
    }
}

/// A pipe that is about to start.
pub(crate) struct NewPipe<'a, P: Protocol> {
    pub(super) cell: &'a Arc<Cell<P>>,
    pub(super) tag: Tag,
    /// Says on which thread it runs.
    pub(super) task: TaskTag,
    /// A future gets [`Role::Work`].
    pub(super) is_work: bool,
}

impl<P: Protocol> Pipes<P> {
    pub(crate) fn new() -> Pipes<P> {
        Pipes {
            running: OrderedMap::new(),
            streams: 0,
            work: 0,
            finished_work: 0,
            answering: OrderedMap::new(),
            unreturned: Vec::new(),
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
        let scope = cell.scope_with(Trace::current());
        let work = zctor_trace::scoped!(scope, polls work);
        self.run(new, results, None, signalling(cell, work));
        self.set_cause(tag, Trace::current());
    }

    /// Runs a future in the background that has no result but its panic.
    pub(crate) fn spawn<F>(&mut self, new: NewPipe<'_, P>, future: F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let results = Arc::new(Results::new());
        let future = Contained::new(future);
        let scope = new.cell.scope_with(Trace::current().without_span());
        let future = zctor_trace::scoped!(scope, polls future);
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
                    ready!(out.poll_answering(cx));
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
        let scope = cell.scope_with(Trace::current().without_span().unfollowed());
        let items = zctor_trace::scoped!(scope, polls items);
        // The stream reads ahead once this handler has returned or waits. Further handlers may follow in this poll.
        self.unreturned.push((tag, false));
        cell.wake_after_poll(Waker::from(Arc::clone(&results)));
        let work = signalling(cell, finished(tag, items));
        let work = self.readers.count(Arc::clone(cell) as _, work);
        self.run(new, results, Some(then), work);
        self.set_cause(tag, Trace::of_stream(&cell.core));
    }

    fn set_cause(&mut self, tag: Tag, cause: Trace) {
        if !cause.is_empty()
            && let Some(running) = self.running.get_mut(&tag)
        {
            running.cause = cause;
        }
    }

    /// Returns the cause of the messages of a pipe or a stream.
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
        let NewPipe {
            cell,
            tag,
            task,
            is_work,
        } = new;
        let running = Running {
            task: self.tasks.spawn(cell, task, work),
            results,
            role: match stream {
                Some(_) => Role::Stream,
                None if is_work => Role::Work,
                None => Role::Future,
            },
            is_sorted: false,
            ends_after_items: false,
            then: stream.flatten(),
            request: tracker::request(),
            cause: Trace::NONE,
        };
        self.insert(tag, running);
    }

    fn insert(&mut self, tag: Tag, running: Running<P>) {
        self.streams += usize::from(running.role.is_stream());
        self.work += usize::from(running.role == Role::Work);
        self.finished_work += usize::from(running.role == Role::Work && running.is_sorted);
        self.running.insert(tag, running);
    }

    fn remove(&mut self, tag: Tag) -> Option<Running<P>> {
        let running = self.running.remove(&tag)?;
        self.streams -= usize::from(running.role.is_stream());
        self.work -= usize::from(running.role == Role::Work);
        self.finished_work -= usize::from(running.role == Role::Work && running.is_sorted);
        if running.role == Role::Answers {
            self.answering.remove(&tag);
        }
        Some(running)
    }

    /// Returns None if the pipe has finished or was aborted.
    pub(crate) fn role_of(&self, tag: Tag) -> Option<Role> {
        Some(self.running.get(&tag)?.role)
    }

    /// Sets whether a stop waits for a pipe. Returns true if the signals have to be sorted again.
    pub(crate) fn set_awaited(&mut self, tag: Tag, is_awaited: bool) -> bool {
        let Some(mut running) = self.remove(tag) else {
            return false;
        };
        let role = match (running.role.is_stream(), is_awaited) {
            (false, false) => Role::Future,
            (false, true) => Role::Work,
            (true, false) => Role::Stream,
            (true, true) => Role::Answers,
        };
        running.results.set_answering(role == Role::Answers);
        if role == Role::Answers {
            self.answering.insert(tag, ());
        }
        let is_missorted = std::mem::replace(&mut running.role, role) != role && running.is_sorted;
        self.insert(tag, running);
        is_missorted
    }

    pub(crate) fn set_one_at_a_time(&self, tag: Tag) {
        if let Some(running) = self.running.get(&tag) {
            running.results.read_ahead(ReadAhead::set_one_at_a_time);
        }
    }

    /// Returns the number of futures that are work, and whose output was not handled.
    pub(crate) fn work(&self) -> usize {
        self.work
    }

    /// Returns true if one of those has not finished. An output that `ready` holds is no work.
    pub(crate) fn has_running_work(&self) -> bool {
        self.work > self.finished_work
    }

    /// Returns true if a future, or a stream of answers, may still answer a caller.
    pub(crate) fn may_answer(&self) -> bool {
        self.running.len() > self.streams || !self.answering.is_empty()
    }

    /// Called when no caller waits for the stopping actor.
    pub(crate) fn stop_answering(&mut self) {
        let streams = self.answering.take_all().into_iter();
        for running in streams.filter_map(|(tag, ())| self.running.get(&tag)) {
            running.results.set_answering(false);
        }
    }

    /// Returns true if a stream may still yield an item, although the mailbox is closed.
    pub(crate) fn is_reading(&self) -> bool {
        self.has_streams() && self.readers.are_reading()
    }

    pub(crate) fn has_streams(&self) -> bool {
        self.streams > 0
    }

    /// Returns false if there is no such pipe.
    pub(crate) fn abort(&mut self, cell: &Cell<P>, tag: Tag) -> bool {
        self.end(cell, tag, Discard::Aborted).is_some()
    }

    /// Drops a pipe and the results that wait. Returns the number of items of a stream among them.
    fn end(&mut self, cell: &Cell<P>, tag: Tag, why: Discard) -> Option<usize> {
        let ended = self.remove(tag)?;
        let items = ended.results.close(cell, why);
        catch_panic::dispose(ended);
        Some(items)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    /// Returns the request of the handler that has started a pipe.
    pub(crate) fn request_of(&self, tag: Tag) -> Option<Request> {
        self.running.get(&tag)?.request.clone()
    }

    /// Drops all pipes, because the incarnation ends.
    pub(crate) fn close(&mut self, cell: &Cell<P>, why: Discard) {
        self.tasks.end(cell);
        let mut items = 0;
        for tag in self.running.keys() {
            items += self.end(cell, tag, why).unwrap_or(0);
        }
        why.report(cell, items);
    }

    /// Returns the role of a pipe, and if it `needs_kind`, the kind of its result with this number, or without a number
    /// of the message at its end. None if the signal is stale, or is to come again after the items of its stream.
    pub(crate) fn lane_of(
        &mut self,
        tag: Tag,
        number: Option<u64>,
        needs_kind: bool,
    ) -> Option<(Option<Role>, Option<P::Kind>)> {
        let running = self.running.get_mut(&tag)?;
        let was_sorted = std::mem::replace(&mut running.is_sorted, true);
        self.finished_work += usize::from(running.role == Role::Work && !was_sorted);
        let kind = match number {
            None if !running.results.is_empty() => {
                running.ends_after_items = true;
                return None;
            }
            _ if !needs_kind => None,
            Some(number) => running.results.kind_of(number),
            None => running.then.take().map(|then| {
                let (then, kind) = with_kind(then);
                running.then = Some(then);
                kind
            }),
        };
        Some((Some(running.role), kind))
    }

    /// Takes the result of a future. None if it was aborted.
    pub(crate) fn take_piped(&mut self, tag: Tag) -> Option<P> {
        let running = self.remove(tag)?;
        let message = running.results.take(PIPED).map(|it| it.message);
        catch_panic::dispose(running);
        message
    }

    /// Takes an item of a stream, and returns whether the signal of the stream's end is due. None if it was aborted.
    pub(crate) fn take_item(&mut self, cell: &Cell<P>, tag: Tag, number: u64) -> Option<(P, bool)> {
        let running = self.running.get(&tag)?;
        let taken = running.results.take(number)?;
        let (item, kind) = with_kind(taken.message);
        if taken.awaits_handler {
            let is_batched = P::VARIANTS[kind.index()].batch().is_some();
            if const { used_options(P::VARIANTS).batch } && is_batched {
                // The stream adds no further item to this batch.
                cell.batches().ask_flush(kind.index());
            }
            self.unreturned.push((tag, is_batched));
        }
        Some((item, taken.is_last && running.ends_after_items))
    }

    /// Notes the time that the handler of an item has taken.
    pub(crate) fn note_time(&self, tag: Tag, took: Duration) {
        if let Some(running) = self.running.get(&tag) {
            running.results.read_ahead(|it| it.note_time(took));
        }
    }

    /// Called between two handlers. An item in an open batch is not handled yet.
    #[inline]
    pub(crate) fn note_returned(&mut self, actor: &Core) {
        if self.unreturned.is_empty() {
            return;
        }
        let is_handled = |(_, is_batched): &mut (Tag, bool)| !*is_batched || actor.collected() == 0;
        let streams = self.unreturned.extract_if(.., is_handled);
        for running in streams.filter_map(|(tag, _)| self.running.get(&tag)) {
            running.results.read_ahead(ReadAhead::note_returned);
        }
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
