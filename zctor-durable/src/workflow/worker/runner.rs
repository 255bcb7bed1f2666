//! [`Runner`]: runs each job that the dispatcher delivers in a task, and commits its result.
//!
//! A running job keeps its shard on this node, so no other node starts it unless this one is taken over.
//! When the shard must leave, the job is cancelled after a moment. That stores nothing, so it uses no attempt.

use std::future::poll_fn;
use std::marker::PhantomData;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use zctor::System;
use zctor::extend::{self, Applier, Envelope, LogEntry, RouteError, ShutdownHook, ShutdownPhase};

use super::RunBy;
use crate::actor::attempts::StoredAttempt;
use crate::actor::guarded::{guarded, with_timeout};
use crate::actor::input::Unhandled;
use crate::actor::shared::KindState;
use crate::actor::staged::Staged;
use crate::backend::records::Write;
use crate::call::route::{Attempt, Inbox, Miss};
use crate::delivery::turn::{Disposition, Ticket, TicketSink, UncountedFailure};
use crate::engine::holds::Pass;
use crate::engine::tenure::Tenure;
use crate::engine::transaction::{Chain, Lost, Transaction};
use crate::format::body::Body;
use crate::format::messages;
use crate::workflow::ask::DurableWorker;

/// The time in which a job may still finish when its shard must leave. Most calls of another service do,
/// and then need no repetition.
const GRACE: Duration = Duration::from_secs(2);

/// The time between two looks at a job's shard, and between two commits of its result.
const PAUSE: Duration = Duration::from_millis(500);

pub(super) struct Runner<W, S> {
    kind: Arc<KindState>,
    /// The system of the actors, whose threads have the user's tokio runtime.
    system: System,
    state: S,
    worker: PhantomData<fn() -> W>,
}

impl<W, S> TicketSink for Runner<W, S>
where
    W: DurableWorker + RunBy<S>,
    S: Send + Sync + 'static,
{
    fn deliver(self: Arc<Self>, tickets: Vec<Ticket>) {
        if tickets.is_empty() {
            return;
        }
        self.system.clone().spawn(async move {
            // There are several only if the enum had keys when they were stored.
            for ticket in tickets {
                self.run(ticket).await;
            }
        });
    }
}

impl<W: DurableWorker, S: Send + Sync> Inbox for Runner<W, S> {
    fn attempt(&self, _: &str, attempt: Attempt, _: Option<&str>) {
        if let Some(caller) = attempt.caller {
            let reason = format!("`{}` is a worker on the node that has its shard", W::NAME);
            caller.settle(Err(Miss::of(RouteError::Unavailable(reason))));
        }
    }
}

impl<W, S> Runner<W, S>
where
    W: DurableWorker + RunBy<S>,
    S: Send + Sync + 'static,
{
    pub(super) fn new(kind: &Arc<KindState>, system: System, state: S) -> Runner<W, S> {
        Runner {
            kind: Arc::clone(kind),
            system,
            state,
            worker: PhantomData,
        }
    }

    /// A ticket that is dropped without a disposition comes again, here or on the shard's next owner.
    async fn run(&self, ticket: Ticket) {
        let (system, tenure) = (&self.system, Arc::clone(ticket.tenure()));
        let mut shutdown =
            system.shutdown_hook(ShutdownPhase::Leases, format!("a job of {}", W::NAME));
        if system.is_shutting_down() || !ticket.prepare(system.now()) || !ticket.begin(system.now())
        {
            return;
        }
        let Ok(_permit) = tenure.enter() else {
            return;
        };
        let (engine, (cancel, mut discarded)) = (&self.kind.engine, oneshot::async_channel());
        let pass = engine
            .holds
            .pass(&ticket.message.lane.to, Some(cancel), system)
            .await;
        if ticket.is_outdated(&engine.holds) {
            return;
        }
        // A repair cannot wait for a job, which may run for an hour.
        pass.leave();
        let body = Arc::clone(&ticket.message.body);
        let message = Body::parse(&body).message;
        let traces = &engine.traces;
        let mut work = pin!(traces.job(W::NAME, message, self.work(ticket, &pass)));
        let mut leave = pin!(self.until_leaving(&tenure, &mut shutdown));
        poll_fn(|cx| match work.as_mut().poll(cx) {
            Poll::Pending if Pin::new(&mut discarded).poll(cx).is_ready() => Poll::Ready(()),
            Poll::Pending => leave.as_mut().poll(cx),
            ready => ready,
        })
        .await;
    }

    /// Waits until a running job must be cancelled.
    async fn until_leaving(&self, tenure: &Tenure, shutdown: &mut ShutdownHook) {
        if !self.kind.engine.is_shared() {
            shutdown.due().await;
        } else {
            // A shutdown closes the shards too.
            while !tenure.is_closed() && !self.has_lost(tenure) {
                self.system.sleep(PAUSE).await;
            }
        }
        // After a takeover, another node runs the job already.
        if !self.has_lost(tenure) {
            self.system.sleep(GRACE).await;
        }
    }

    /// Returns true if nothing can be committed any more. In a system that has ended, no sleep waits.
    fn has_lost(&self, tenure: &Tenure) -> bool {
        tenure.term.has_ended() || self.system.has_ended()
    }

    async fn work(&self, ticket: Ticket, pass: &Pass) {
        let engine = &self.kind.engine;
        let attempt = StoredAttempt::of(&ticket, &self.kind.parts);
        let mut applier = Applier::<W>::new(&self.system, W::NAME);
        let (job, take_reply) =
            match messages::decode_stored::<W>(&attempt.body, || applier.actor()) {
                Ok((job, take_reply)) => (job, take_reply),
                Err(error) => {
                    ticket.end(Disposition::Unreadable);
                    return self
                        .kind
                        .parts
                        .delivery
                        .report_unreadable(&ticket.message.lane, &error);
                }
            };
        let variant = extend::variant::<W>(&job).name();
        let mut job = Unhandled(Some(job));
        let staged = &mut self.staged(&ticket);
        let failure = match &ticket.uncounted {
            Some(UncountedFailure::Poison(crashes)) => {
                Some(attempt.give_up_poison(staged, *crashes))
            }
            Some(UncountedFailure::Refused(error)) => Some(attempt.fail(staged, error)),
            None if attempt.is_overdue(engine.now()) => Some(attempt.expire(staged)),
            None => {
                let mut metered =
                    self.kind
                        .traffic
                        .begin(Arc::clone(&ticket.message.lane.name), variant, None);
                let handled = self.call(job.take(), &mut applier, &ticket).await;
                match handled.and_then(|()| attempt.answer(take_reply)) {
                    Ok(answer) => {
                        metered.end(false);
                        attempt.consume(staged);
                        attempt.send(staged, answer);
                        None
                    }
                    // The actors that it calls may have stopped already.
                    Err(_) if self.system.is_shutting_down() => return,
                    Err(error) => {
                        metered.end(true);
                        Some(attempt.fail(staged, &error))
                    }
                }
            }
        };
        if !pass.enter() {
            return;
        }
        attempt.record(variant, failure.as_ref());
        if let Some(failure) = &failure {
            engine.traces.failed();
            let (name, verb) = (W::NAME, failure.verb);
            let text = format_args!("worker {name} {verb} the job `{variant}`, which {failure}");
            engine.system.report(LogEntry::error("durable"), text);
        }
        ticket.end(failure.map_or(Disposition::Gone, |failure| failure.disposition));
        let writes = std::mem::take(&mut staged.changes.writes);
        self.commit(ticket, writes).await;
    }

    fn staged(&self, ticket: &Ticket) -> Staged {
        let to = ticket.message.lane.to.clone();
        let mut staged = Staged::new(Arc::clone(&self.kind), to, Vec::new());
        staged.origin = Some(StoredAttempt::of(ticket, &self.kind.parts).origin());
        staged
    }

    async fn call(
        &self,
        job: Envelope<W>,
        applier: &mut Applier<W>,
        ticket: &Ticket,
    ) -> Result<(), String> {
        let ctx = applier.context();
        extend::set_effects(ctx, self.staged(ticket));
        let handler = guarded(async { W::run(&self.state, job, ctx).await });
        with_timeout(&self.system, self.kind.settings.handler_timeout, handler)
            .await
            .map_err(|error| error.to_string())?;
        let changes = extend::effects::<Staged, W>(ctx).map(|staged| &staged.changes);
        if changes.is_some_and(|it| !it.writes.is_empty() || it.refusal.is_some()) {
            let error = "a worker has no key, so it cannot call `ctx.send` or set a timer; reply, and let \
                         the actor that has started the job take the next step";
            return Err(error.to_owned());
        }
        Ok(())
    }

    /// Commits a job's result. A job can be long, so its result outlasts a fault of the store.
    async fn commit(&self, mut ticket: Ticket, writes: Vec<Write>) {
        let tenure = Arc::clone(ticket.tenure());
        loop {
            let chain = Chain::of(&tenure.term);
            let (done, outcome) = oneshot::async_channel();
            // The ticket must live until the outcome is known, even if this task does not.
            let then = move |stored| drop(done.send((Unsettled(Some(ticket)), stored)));
            let transaction = Transaction::new(Some(&chain), writes.clone(), then);
            self.kind.engine.submit(transaction);
            let Ok((mut unsettled, stored)) = outcome.await else {
                return;
            };
            if !matches!(stored, Err(Lost::Aborted(_))) || self.has_lost(&tenure) {
                return unsettled.take().settle(stored);
            }
            self.system.sleep(PAUSE).await;
            ticket = unsettled.take();
        }
    }
}

/// A ticket whose result is not known to be stored. If it is dropped, its job is read again.
struct Unsettled(Option<Ticket>);

impl Unsettled {
    fn take(&mut self) -> Ticket {
        self.0.take().expect("a ticket is taken once")
    }
}

impl Drop for Unsettled {
    fn drop(&mut self) {
        if let Some(ticket) = self.0.take() {
            ticket.end(Disposition::Lost);
        }
    }
}
