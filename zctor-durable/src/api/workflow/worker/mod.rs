//! Workers: enums without keys and states, whose messages are jobs.
//!
//! A job is a stored tell to a key that no other job has. `work/jobs/` chooses and claims the jobs, and this
//! folder runs them. Begin with `runner.rs`.

mod attempt;
pub(crate) mod builder;
mod ending;
mod runner;

use std::any::Any;
use std::convert::Infallible;
use std::pin::Pin;

use zctor::extend::{self, Envelope, Port, SharedArguments, SharedHandler};
use zctor::{Context, Failure};

use super::ask::DurableWorker;

/// The handler of a job. It sends its reply to the port in the envelope.
pub type RunningJob<'a> = Pin<Box<dyn Future<Output = Result<(), Failure>> + Send + 'a>>;

/// The enum of a worker whose handlers the state `S` has.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a worker",
    label = "only a worker is started with `worker`",
    note = "start a durable actor that has a key with `{Self}::durable(&store, factory)`",
    note = "on another enum, write `#[actor(durable, worker)]`"
)]
pub trait RunBy<S>: DurableWorker {
    /// Calls the handler of a job.
    fn run<'a>(state: &'a S, job: Envelope<Self>, ctx: &'a mut Context<Self>) -> RunningJob<'a>
    where
        S: Sync;
}

/// Collects the fields of a job.
#[must_use]
pub fn arguments<const N: usize>(fields: [Box<dyn Any + Send>; N]) -> SharedArguments {
    SharedArguments::new(fields.into())
}

/// Runs the handler of a job with `#[reply(T)]`.
pub fn answer<T: Send + 'static>(
    port: Port<T, Infallible>,
    handler: SharedHandler<'_>,
) -> RunningJob<'_> {
    reply_with(port, handler, Ok)
}

/// Runs the handler of a job with `#[reply(T, error = E)]`.
pub fn answer_or_fail<T, E>(port: Port<T, E>, handler: SharedHandler<'_>) -> RunningJob<'_>
where
    T: Send + 'static,
    E: Send + 'static,
{
    reply_with(port, handler, |result: Result<T, E>| result)
}

fn reply_with<R: Any, T: Send + 'static, E: Send + 'static>(
    port: Port<T, E>,
    handler: SharedHandler<'_>,
    into_reply: fn(R) -> Result<T, E>,
) -> RunningJob<'_> {
    const UNSEEN: &str = "`#[handlers]` has not seen all handlers of the worker; write each of them in \
                          an impl with that attribute, and not through a macro call";
    Box::pin(async move {
        let reply = handler.ok_or(UNSEEN)?.await.into_result::<R>()?;
        extend::settle(port, Ok(into_reply(reply)));
        Ok(())
    })
}
