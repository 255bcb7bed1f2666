//! openraft's runtime on a [`System`]: its tasks, clock and random numbers, so also a simulation.
//!
//! openraft calls its runtime without a receiver. A [`Scope`] therefore makes itself current on the
//! thread for each poll of its futures.

mod channels;
mod scope;
mod time;
pub(crate) mod watch;

use std::convert::Infallible;
use std::io;
use std::time::Duration;

use openraft::rt::{AsyncRuntime, Instant as _};
use tokio::sync::oneshot;
use zctor::System;

pub(crate) use scope::{Scope, scoped};
pub(crate) use time::{Instant, Sleep, sleep, yield_now};

/// The runtime. Only the test suites of openraft make a value of it.
#[derive(Debug)]
pub(crate) struct Runtime(System);

impl AsyncRuntime for Runtime {
    type JoinError = oneshot::error::RecvError;
    type JoinHandle<T: Send + 'static> = oneshot::Receiver<T>;
    type Sleep = Sleep;
    type Instant = Instant;
    type TimeoutError = zctor::TimedOut;
    type Timeout<R, T: Future<Output = R> + Send> = zctor::timers::Timeout<T>;
    type ThreadLocalRng = Random;
    type Mpsc = channels::Channels;
    type Watch = watch::Watch;
    type Oneshot = channels::Channels;
    type Mutex<T: Send + 'static> = channels::Mutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + Send + 'static,
        T::Output: Send + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        let future = Box::pin(future);
        Scope::with(Scope::clone).spawn(async move { drop(sender.send(future.await)) });
        receiver
    }

    fn sleep(duration: Duration) -> Sleep {
        sleep(duration)
    }

    fn sleep_until(deadline: Instant) -> Sleep {
        sleep(deadline - Instant::now())
    }

    fn timeout<R, F: Future<Output = R> + Send>(
        limit: Duration,
        future: F,
    ) -> zctor::timers::Timeout<F> {
        Scope::with(|scope| {
            scope
                .system()
                .timeout(limit.max(scope.min_timeout()), future)
        })
    }

    fn timeout_at<R, F: Future<Output = R> + Send>(
        at: Instant,
        future: F,
    ) -> zctor::timers::Timeout<F> {
        Scope::with(|scope| scope.system().timeout(at - Instant::now(), future))
    }

    /// A task is cancelled only together with all tasks that could join it.
    fn is_panic(_: &Self::JoinError) -> bool {
        true
    }

    fn thread_rng() -> Random {
        Random
    }

    fn new(threads: usize) -> Runtime {
        let system = System::builder().workers(threads).build();
        Runtime(system.expect("a test can start threads"))
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        zctor::wait(scoped(&self.0, future)).expect("a test is no handler")
    }

    fn spawn_blocking<F, T>(work: F) -> impl Future<Output = io::Result<T>> + Send
    where
        F: FnOnce() -> T + Send + 'static,
        T: Send + 'static,
    {
        let work = Scope::with(Scope::clone).system().spawn_blocking(work);
        async { work.await.map_err(|it| io::Error::other(it.to_string())) }
    }
}

/// The random numbers of the current system.
pub(crate) struct Random;

impl rand::TryRng for Random {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok(self.try_next_u64()? as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(Scope::with(|scope| scope.system().random()))
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.try_next_u64()?.to_le_bytes()[..chunk.len()]);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In virtual time, since the suite has upper bounds for its sleeps.
    #[test]
    fn runtime_passes_the_suite_of_openraft() {
        let sim = zctor::sim::Sim::new(0);
        openraft::rt::testing::Suite::test_all_on(&mut Runtime(sim.system().unowned()));
    }
}
