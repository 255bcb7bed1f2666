//! The futures of a test that waits for a message of a probe, or for none.

use std::fmt;
use std::panic::Location;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use zctor_kinds::internals::{TimedWait, block_on_check};

use zctor_runtime::{ActorLabel, Kind, Protocol};

use crate::probe_log::{Got, Log, Wanted};

/// A future of a probe's next message, returned by
/// [`Probe::next`](crate::test_kit::Probe::next) and
/// [`Probe::expect`](crate::test_kit::Probe::expect). Await it, or in synchronous code
/// call [`wait`](Expect::wait). The timeout counts from the first poll, and is 3 seconds unless you
/// set it with [`timeout`](Expect::timeout) or
/// [`Probe::timeout`](crate::test_kit::Probe::timeout). It follows the clock of the
/// probe's system. With a [`TestClock`](crate::test_kit::TestClock) it is in real time,
/// because a test cannot move the clock while it waits.
///
/// # Panics
/// If the timeout expires, or the next message is not the expected one. The panic message names the
/// expected message, and lists the messages that have arrived. The future panics instead of
/// returning an error, so that the test fails.
///
/// # Cancel safety
/// If the future is dropped, no message is lost.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::test::Probe;
///
/// #[actor] enum Oracle { #[reply(u32)] Answer }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let probe = Probe::<Oracle>::new(&system);
/// let answer = probe.handle().answer().send();
/// zctor::wait(async {
///     let got = probe.expect(OracleKind::Answer).timeout(Duration::from_secs(60)).await;
///     got.reply(42u32);
/// })?;
/// assert_eq!(answer.wait()?, 42);
/// # system.shutdown().wait() }
/// ```
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Expect<P: Protocol> {
    pub(crate) wanted: Wanted<P::Kind>,
    pub(crate) probe: ActorLabel,
    pub(crate) wait: TimedWait<Log<P>>,
    /// The location in the test, for a panic of the future.
    pub(crate) location: &'static Location<'static>,
}

impl<P: Protocol> Expect<P> {
    /// Sets the timeout. With a timeout of zero, the message must already have arrived.
    pub fn timeout(mut self, limit: Duration) -> Self {
        self.wait.limit = limit;
        self
    }

    /// Blocks this thread until the message arrives. In a simulation, the wait drives the
    /// simulation.
    ///
    /// # Panics
    /// In the same cases as the future, and if this method is called in a handler on a shared
    /// worker thread.
    #[track_caller]
    pub fn wait(mut self) -> Got<P> {
        block_on_check(|cx| self.poll_got(cx))
    }

    fn poll_got(&mut self, cx: &mut Context<'_>) -> Poll<Result<Got<P>, String>> {
        let wanted = self.wanted;
        let why = match ready!(self.wait.poll(cx, |log| log.take(wanted))) {
            Some(Ok(got)) => return Poll::Ready(Ok(got)),
            Some(Err(other)) => format!("the next message is `{other}`"),
            None => format!("it has not come {}", self.wait.within()),
        };
        let wanted = match wanted {
            Wanted::Any => "a message".to_owned(),
            Wanted::Next(kind) | Wanted::First(kind) => format!("`{}::{}`", P::NAME, kind.name()),
        };
        Poll::Ready(Err(self.error(&format!("{wanted}, and {why}"))))
    }

    fn error(&self, text: &str) -> String {
        let messages = self.wait.on.with(|log| log.describe());
        format!("the probe {} expected {text}\n{messages}", self.probe)
    }

    /// Panics in the future: the test's location is not in the panic itself.
    fn fail(&self, error: &str) -> ! {
        panic!("{error}\nexpected at {}", self.location)
    }
}

impl<P: Protocol> Unpin for Expect<P> {}

impl<P: Protocol> Future for Expect<P> {
    type Output = Got<P>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Got<P>> {
        let got = ready!(self.poll_got(cx));
        Poll::Ready(got.unwrap_or_else(|error| self.fail(&error)))
    }
}

impl<P: Protocol> fmt::Debug for Expect<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Expect")
            .field("probe", &self.probe)
            .field("wanted", &self.wanted)
            .field("limit", &self.wait.limit)
            .finish_non_exhaustive()
    }
}

/// A check that a probe receives nothing for a while, returned by
/// [`Probe::expect_none`](crate::test_kit::Probe::expect_none). Await it, or in
/// synchronous code call [`wait`](Quiet::wait).
///
/// # Panics
/// If the probe has a message that the test has not taken. The panic message lists all messages.
///
/// # Cancel safety
/// Dropping the future has no effect.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::sim::Sim;
/// use zctor::test::Probe;
///
/// #[actor] enum Lamp { On }
///
/// let sim = Sim::new(1);
/// let probe = Probe::<Lamp>::new(sim.system());
/// probe.expect_none(Duration::from_secs(3600)).wait();
/// assert_eq!(sim.elapsed(), Duration::from_secs(3600));
/// ```
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Quiet<P: Protocol>(pub(crate) Expect<P>);

impl<P: Protocol> Quiet<P> {
    /// Blocks this thread until the time has passed. In a simulation, the wait drives the
    /// simulation.
    ///
    /// # Panics
    /// In the same cases as the future, and if this method is called in a handler on a shared
    /// worker thread.
    #[track_caller]
    pub fn wait(mut self) {
        block_on_check(|cx| self.poll_quiet(cx));
    }

    fn poll_quiet(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), String>> {
        let Quiet(expect) = self;
        let next = ready!(expect.wait.poll(cx, |log| log.next()));
        Poll::Ready(next.map_or(Ok(()), |next| {
            let (within, next) = (expect.wait.within(), next.name());
            let text = format!("nothing {within}, and got `{}::{next}`", P::NAME);
            Err(expect.error(&text))
        }))
    }
}

impl<P: Protocol> Future for Quiet<P> {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if let Err(error) = ready!(self.poll_quiet(cx)) {
            self.0.fail(&error);
        }
        Poll::Ready(())
    }
}

impl<P: Protocol> fmt::Debug for Quiet<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Quiet")
            .field("probe", &self.0.probe)
            .field("within", &self.0.wait.limit)
            .finish_non_exhaustive()
    }
}
