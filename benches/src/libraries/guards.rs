//! The options of an ask for libraries that lack them: governor's rate limit, and failsafe's circuit breaker.

use std::num::NonZero;
use std::sync::Arc;

use failsafe::{Config, FailurePolicy, StateMachine, backoff, failure_policy};
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use tokio::runtime::Runtime;

use crate::work::calls::{Callee, FAILURES, PER_SECOND, TIMEOUT, measure_shared};
use crate::work::{Options, Trial};

/// A handle whose asks have the library's own kind of timeout.
#[derive(Clone)]
pub struct Timed<C>(pub C);

#[derive(Clone)]
struct Limited<C>(Arc<DefaultDirectRateLimiter>, C);

impl<C: Callee> Callee for Limited<C> {
    async fn call(&self) -> u64 {
        self.0.check().expect("a permit is free");
        self.1.call().await
    }
}

struct Guarded<P, C>(StateMachine<P, ()>, C);

impl<P, C: Clone> Clone for Guarded<P, C> {
    fn clone(&self) -> Self {
        Guarded(self.0.clone(), self.1.clone())
    }
}

impl<P: FailurePolicy + Send + 'static, C: Callee> Callee for Guarded<P, C> {
    async fn call(&self) -> u64 {
        assert!(self.0.is_call_permitted());
        let reply = self.1.call().await;
        self.0.on_success();
        reply
    }
}

fn limited(callee: impl Callee) -> impl Callee {
    let quota = Quota::per_second(NonZero::new(PER_SECOND).expect("a rate"));
    Limited(Arc::new(RateLimiter::direct(quota)), callee)
}

fn guarded(callee: impl Callee) -> impl Callee {
    let policy = failure_policy::consecutive_failures(FAILURES, backoff::constant(TIMEOUT));
    Guarded(Config::new().failure_policy(policy).build(), callee)
}

pub fn measure<C: Callee>(
    runtime: &Runtime,
    trial: &Trial,
    (options, tasks): (Options, u64),
    callee: C,
) -> f64
where
    Timed<C>: Callee,
{
    match options {
        Options::Plain => measure_shared(runtime, trial, tasks, callee),
        Options::Timeout => measure_shared(runtime, trial, tasks, Timed(callee)),
        Options::Breaker => measure_shared(runtime, trial, tasks, guarded(callee)),
        Options::Limit => measure_shared(runtime, trial, tasks, limited(callee)),
        Options::All | Options::Measured => {
            measure_shared(runtime, trial, tasks, guarded(limited(Timed(callee))))
        }
    }
}
