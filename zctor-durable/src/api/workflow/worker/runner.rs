//! [`Runner`]: runs each job that the queue has claimed in a task, and commits its result.

use std::marker::PhantomData;
use std::sync::Arc;

use zctor::System;
use zctor::extend::{self, Applier, Envelope, RouteError};

use super::RunBy;
use super::attempt::{Failed, JobAttempt, Policy};
use crate::actor::guarded::{guarded, with_timeout};
use crate::actor::input::Unhandled;
use crate::actor::staged::Staged;
use crate::api::workflow::ask::DurableWorker;
use crate::backend::jobs::change::Action;
use crate::base::time::Millis;
use crate::engine::call::route::{Attempt, Inbox, Miss};
use crate::format::messages;
use crate::work::jobs::claim::Claim;

/// The pause of a job whose body cannot be read from the store.
const PAUSE: Millis = 500;

pub(super) struct Runner<W, S> {
    policy: Policy,
    /// The system of the actors, whose threads have the user's tokio runtime.
    system: System,
    state: S,
    worker: PhantomData<fn() -> W>,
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
    pub(super) fn new(policy: Policy, system: System, state: S) -> Runner<W, S> {
        Runner {
            policy,
            system,
            state,
            worker: PhantomData,
        }
    }

    pub(super) fn start(self: &Arc<Self>, claim: Claim) {
        self.system.spawn(Arc::clone(self).run(claim));
    }

    async fn run(self: Arc<Self>, mut claim: Claim) {
        let engine = &self.policy.kind.engine;
        let Some(job) = claim.load().await else {
            let record = claim.released(engine.now() + PAUSE);
            return drop(claim.end(Action::Record(Some(record))).await);
        };
        let tenure = claim.tenure();
        let mut attempt = JobAttempt::new(&self.policy, claim, &job, &tenure);
        let message = attempt.stored.body.message;
        let work = async {
            let action = self.work(&mut attempt).await;
            if let Some(tenure) = attempt.reserve_asker(&action) {
                return Some((action, tenure));
            }
            attempt.commit(action).await;
            None
        };
        // Outside of the job's span, the outcome is traced like a stored one.
        if let Some((action, tenure)) = engine.traces.job(W::NAME, message, work).await {
            attempt.hand_off(action, tenure).await;
        }
    }

    async fn work(&self, attempt: &mut JobAttempt<'_>) -> Action {
        // It may be the job's decoder that ends the process.
        if let Some(action) = attempt.give_up_poison() {
            return action;
        }
        let mut applier = Applier::<W>::new(&self.system, W::NAME);
        let message = attempt.stored.body.message;
        let (job, reply) = match messages::receive::<W>(message, Some(applier.actor()), true) {
            Ok(decoded) => decoded,
            Err(error) => return attempt.set_aside(&error),
        };
        let variant = extend::variant::<W>(&job);
        let mut job = Unhandled(Some(job));
        if let Some(action) = attempt.check_start(variant.name()) {
            return action;
        }
        let (mut metered, staged) = (attempt.meter(variant.name()), attempt.staged());
        let handler = async { self.call(job.take(), &mut applier, staged).await };
        let Some(handled) = attempt.claim.run(handler).await else {
            return attempt.release();
        };
        match handled.and_then(|()| Ok(attempt.stored.answer(variant, reply)?)) {
            Ok(remains) => {
                metered.end(false);
                attempt.succeed(remains)
            }
            // The actors that it calls may have stopped already.
            Err(Failed { delay: None, .. }) if self.system.is_shutting_down() => {
                attempt.release_after_failure()
            }
            Err(failed) => {
                metered.end(true);
                attempt.fail(failed)
            }
        }
    }

    async fn call(
        &self,
        job: Envelope<W>,
        applier: &mut Applier<W>,
        staged: Staged,
    ) -> Result<(), Failed> {
        let ctx = applier.context();
        extend::set_effects(ctx, staged);
        let handler = guarded(async { W::run(&self.state, job, ctx).await });
        let limit = self.policy.kind.settings.handler_timeout;
        let handled = with_timeout(&self.system, limit, handler).await;
        let changes = extend::effects::<Staged, W>(ctx).map(|staged| &staged.changes);
        handled.map_err(|error| Failed {
            error: error.to_string(),
            delay: changes.and_then(|it| it.retry_after),
        })?;
        if changes.is_some_and(|it| !it.writes.is_empty() || it.refusal.is_some()) {
            let error = "a worker has no key, so it cannot call `ctx.send` or set a timer; reply, and let \
                         the actor that has started the job take the next step";
            return Err(error.to_owned().into());
        }
        Ok(())
    }
}
