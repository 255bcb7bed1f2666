//! Asks whose messages may be handled more than once: [`IdempotentAsk`], and [`Retrying`], which tries
//! again when it fails.

use std::convert::Infallible;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::deadline::Deadline;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{AnAsk, ForwardedError, Refused, Request};
use zctor_runtime::{Ask, AskError, Handle, Protocol, RecipientAsk, Reply, Sent, wait};

use crate::retry::delay::Delay;
use crate::retry::policy::Retry;

/// The ask of a variant with `#[idempotent]`. It can be retried, because its message is safe to
/// handle twice.
///
/// It has the methods of [`Ask`], and [`retry`](IdempotentAsk::retry).
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::Retry;
///
/// #[actor]
/// enum Site {
///     #[idempotent]
///     #[reply(String, error = std::io::Error)]
///     Page { path: String },
/// }
/// struct SiteState { calls: u32 }
///
/// #[handlers]
/// impl SiteActor for SiteState {
///     fn page(&mut self, path: String) -> Result<String, std::io::Error> {
///         self.calls += 1;
///         match self.calls {
///             1 | 2 => Err(std::io::ErrorKind::ConnectionReset.into()),
///             _ => Ok(format!("the page {path}")),
///         }
///     }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let site = Site::spawn(&system, SiteState { calls: 0 });
/// let retry = Retry::times(3).backoff(Duration::from_millis(1), Duration::from_millis(9));
/// let page = site.page("/news".to_owned()).retry(retry).also_when_failed();
/// assert_eq!(page.wait()?, "the page /news");
/// # system.shutdown().wait() }
/// ```
#[must_use = "it does nothing unless it is awaited, waited for with `.wait()`, or sent with `.send()`"]
pub struct IdempotentAsk<P: Protocol, T, E: 'static = Infallible> {
    handle: Handle<P>,
    make: Make<P, T, E>,
    limit: Option<Duration>,
    /// None until it is first polled.
    ask: Option<Ask<P, T, E>>,
}

type Make<P, T, E> = Box<dyn FnMut(&Handle<P>) -> Ask<P, T, E> + Send>;

// Nothing in it is pinned.
impl<P: Protocol, T, E> Unpin for IdempotentAsk<P, T, E> {}

/// Returns an ask that `make` can make again for each try.
pub fn idempotent<P: Protocol, T, E>(
    handle: &Handle<P>,
    make: impl FnMut(&Handle<P>) -> Ask<P, T, E> + Send + 'static,
) -> IdempotentAsk<P, T, E> {
    IdempotentAsk {
        handle: handle.clone(),
        make: Box::new(make),
        limit: None,
        ask: None,
    }
}

impl<P: Protocol, T, E> IdempotentAsk<P, T, E> {
    fn make(&mut self) -> Ask<P, T, E> {
        let ask = (self.make)(&self.handle);
        match self.limit {
            Some(limit) => ask.timeout(limit),
            None => ask,
        }
    }

    /// Converts this ask into an [`Ask`], which cannot be retried.
    pub fn once(mut self) -> Ask<P, T, E> {
        self.ask.take().unwrap_or_else(|| self.make())
    }

    /// Like [`Ask::timeout`], for each attempt.
    pub fn timeout(mut self, limit: Duration) -> Self {
        self.limit = Some(limit);
        self.ask = self.ask.map(|ask| ask.timeout(limit));
        self
    }

    /// Like [`Ask::wait`].
    ///
    /// # Errors
    /// The errors of the ask.
    pub fn wait(self) -> Result<T, AskError<E>> {
        self.once().wait()
    }

    /// Like [`Ask::send`].
    pub fn send(self) -> Sent<T, E> {
        self.once().send()
    }

    /// Like [`Ask::forward`].
    pub fn forward(self, reply: Reply<T, impl ForwardedError<E>>)
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        self.once().forward(reply);
    }

    /// Like [`Ask::forward_with`].
    pub fn forward_with<F>(self, reply: Reply<T, F>, convert: impl FnOnce(E) -> F + Send + 'static)
    where
        T: Send + 'static,
        E: Send + 'static,
        F: 'static,
    {
        self.once().forward_with(reply, convert);
    }
}

#[diagnostic::do_not_recommend]
impl<P: Protocol, R: Send + 'static, E: Send + 'static> AnAsk<R, E> for IdempotentAsk<P, R, E> {
    fn erase(self) -> RecipientAsk<R, E> {
        self.once().erase()
    }
}

impl<P: Protocol, T, E> Future for IdempotentAsk<P, T, E> {
    type Output = Result<T, AskError<E>>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.get_mut();
        let ask = this.ask.take().unwrap_or_else(|| this.make());
        Pin::new(this.ask.insert(ask)).poll(cx)
    }
}

impl<P: Protocol, T, E> fmt::Debug for IdempotentAsk<P, T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "IdempotentAsk({})", self.handle.label())
    }
}

/// An ask that is retried when it fails: see [`IdempotentAsk::retry`].
///
/// It is lazy, like [`Ask`]: the first attempt begins when it is awaited, waited for with
/// [`wait`](Retrying::wait), or sent with [`send`](Retrying::send).
///
/// # Cancel safety
/// Like [`Ask`]. If the future is dropped between two attempts, no further attempt is made.
#[must_use = "it does nothing unless it is awaited, waited for with `.wait()`, or sent with `.send()`"]
pub struct Retrying<P: Protocol, T, E: 'static = Infallible> {
    ask: IdempotentAsk<P, T, E>,
    policy: Retry,
    /// Chooses the errors to retry after, in place of the default.
    when: Option<When<E>>,
    /// Choose further errors to retry after.
    also: Vec<When<E>>,
    /// When the first try began.
    began: Option<Instant>,
    failed: u32,
    /// True if one of the failed tries may have been handled.
    maybe_handled: bool,
    request: Retried,
    state: State<P, T, E>,
}

/// Lets supervisors tell that the attempts belong together.
struct Retried(Request);

impl Drop for Retried {
    fn drop(&mut self) {
        self.0.end(false);
    }
}

type When<E> = Box<dyn FnMut(&AskError<E>) -> bool + Send>;

enum State<P: Protocol, T, E: 'static> {
    Before,
    Trying(Box<Ask<P, T, E>>),
    /// The first try failed before this was polled.
    Failed(AskError<E>),
    Waiting(Delay<P>),
}

// Nothing in it is pinned.
impl<P: Protocol, T, E> Unpin for Retrying<P, T, E> {}

impl<P: Protocol, T, E> IdempotentAsk<P, T, E> {
    /// Retries the ask according to `policy`. By default it is retried after the errors `Timeout`,
    /// `Crashed`, `Full`, `NoReply`, `CircuitOpen` and `Limited`, and after `Stopped` if a
    /// supervisor may restart the actor. So the ask can succeed even if the actor crashes or is
    /// killed, provided that it is restarted soon. `Unreachable` and `NodeLeft` are treated like
    /// `Stopped`. An ask to a replicated actor is also retried after `Unavailable`,
    /// `OutcomeUnknown` and `Rejected`.
    ///
    /// A declared error from the handler is a reply, so it is not retried. If another attempt could
    /// succeed, call [`also_when_failed`](Retrying::also_when_failed). To choose among all errors,
    /// use [`also_when`](Retrying::also_when) or [`when`](Retrying::when), which can also retry
    /// `HandlerFailed`. Whatever you choose,
    /// there is no retry after a permanent exit of the actor, a deadlock, an encoding error, or
    /// `.wait()` in a handler.
    ///
    /// If the attempts crash a supervised actor, the first attempt and up to three retries are one restart in
    /// the supervisor's budget. This includes crashes in the asks, forwards, background work, timers and messages of
    /// `ctx.send` that the handler starts, but not behind a tell or a link.
    ///
    /// An attempt that timed out may still be handled, and so the message may be handled several
    /// times: `#[idempotent]` promises that this is harmless.
    pub fn retry(self, policy: Retry) -> Retrying<P, T, E> {
        Retrying {
            // An ask that was polled before this call may be queued already.
            maybe_handled: self.ask.is_some(),
            ask: self,
            policy,
            when: None,
            also: Vec::new(),
            began: None,
            failed: 0,
            request: Retried(Request::default()),
            state: State::Before,
        }
    }
}

impl<P: Protocol, T, E> Retrying<P, T, E> {
    /// Retries only after the errors for which `again` returns true, replacing the default list of
    /// [`IdempotentAsk::retry`]. To add to that list instead, use
    /// [`also_when`](Retrying::also_when). Errors that a retry cannot fix, such as a deadlock, are
    /// never retried.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    /// use zctor::Retry;
    ///
    /// # #[actor]
    /// # enum Site { #[idempotent] #[reply(u32, error = std::io::Error)] Visits }
    /// # struct SiteState;
    /// # #[handlers]
    /// # impl SiteActor for SiteState {
    /// #     fn visits(&mut self) -> Result<u32, std::io::Error> { Err(std::io::ErrorKind::NotFound.into()) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// # let site = Site::spawn(&system, SiteState);
    /// let retry = Retry::times(2).backoff(Duration::from_millis(1), Duration::from_millis(4));
    ///
    /// // After a timeout only: no more after a crash, or when the mailbox is full.
    /// let visits = site.visits().retry(retry).when(|error| error.is_timeout());
    /// assert!(visits.wait().is_err());
    /// assert_eq!(site.stats().handled(), 1);
    ///
    /// // After the usual errors, and after this error of the handler.
    /// let visits = site.visits().retry(retry).also_when(|error| {
    ///     matches!(error, AskError::Failed(error) if error.kind() == std::io::ErrorKind::NotFound)
    /// });
    /// assert!(visits.wait().is_err());
    /// assert_eq!(site.stats().handled(), 1 + 3);
    /// # system.shutdown().wait() }
    /// ```
    pub fn when(mut self, again: impl FnMut(&AskError<E>) -> bool + Send + 'static) -> Self {
        self.when = Some(Box::new(again));
        self
    }

    /// Also retries after the errors for which `again` returns true, in addition to the default
    /// list of [`IdempotentAsk::retry`] or the errors chosen with [`when`](Retrying::when).
    pub fn also_when(mut self, again: impl FnMut(&AskError<E>) -> bool + Send + 'static) -> Self {
        self.also.push(Box::new(again));
        self
    }

    /// Also retries when the handler returns its declared error ([`AskError::Failed`]), whatever
    /// the error is.
    pub fn also_when_failed(self) -> Self {
        self.also_when(|error| matches!(error, AskError::Failed(_)))
    }

    /// Starts the first attempt now: its message is queued before this returns, in order with other
    /// messages. Further attempts are made when the returned future is awaited, or waited for with
    /// [`wait`](Retrying::wait). If the mailbox is full and has `overflow = wait`, the first
    /// attempt is delayed until then too.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor::Retry;
    /// # #[actor] enum Site { #[idempotent] #[reply(u32)] Page(u32) }
    /// # struct SiteState;
    /// # #[handlers] impl SiteActor for SiteState { fn page(&self, value: u32) -> u32 { value } }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let site = Site::spawn(&system, SiteState);
    /// let pages: Vec<_> = (0..3).map(|n| site.page(n).retry(Retry::times(5)).send()).collect();
    /// for (n, page) in (0..).zip(pages) {
    ///     assert_eq!(page.wait()?, n);
    /// }
    /// # system.shutdown().wait() }
    /// ```
    #[must_use = "dropping it ends the retries; await it, or wait for it with `.wait()`"]
    pub fn send(mut self) -> Self {
        if let State::Before = self.state {
            let mut ask = self.try_once();
            self.state = match ask.hand_over() {
                Poll::Ready(Err(error)) => State::Failed(error),
                Poll::Ready(Ok(())) | Poll::Pending => State::Trying(ask),
            };
        }
        self
    }

    /// Blocks this thread until the reply arrives.
    ///
    /// # Errors
    /// Returns the error of the last attempt. In a handler on a shared worker thread it fails
    /// immediately.
    pub fn wait(mut self) -> Result<T, AskError<E>> {
        match wait(&mut self) {
            Ok(answer) => answer,
            // The ask returns the error for this.
            Err(_) => {
                let last = match self.state {
                    State::Trying(ask) => ask.wait(),
                    _ => self.ask.wait(),
                };
                last.map_err(|error| {
                    let maybe = self.maybe_handled || error.may_have_been_handled();
                    error.handled(maybe)
                })
            }
        }
    }

    fn executor(&self) -> &Arc<dyn Executor> {
        self.ask.handle.cell().executor()
    }

    fn try_once(&mut self) -> Box<Ask<P, T, E>> {
        let now = self.executor().now();
        let began = *self.began.get_or_insert(now);
        let ask = self.ask.make().attempt_of(&self.request.0);
        match self.policy.left(now.saturating_duration_since(began)) {
            Some(left) => Box::new(ask.at_most(left)),
            None => Box::new(ask),
        }
    }

    /// Returns true if there may be another try after this error.
    fn is_tried_again(&mut self, error: &AskError<E>) -> bool {
        let again = match &mut self.when {
            Some(when) => when(error),
            None => !matches!(error, AskError::Failed(_) | AskError::HandlerFailed { .. }),
        };
        let again = again || self.also.iter_mut().any(|also| also(error));
        again
            && match error {
                // The kind is about another actor, and the next attempt may be forwarded elsewhere.
                _ if error.is_forwarded() => true,
                AskError::Stopped { .. }
                | AskError::Unreachable { .. }
                | AskError::NodeLeft { .. } => self.ask.handle.cell().may_be_back(),
                AskError::Deadlock { .. }
                | AskError::WaitInHandler { .. }
                | AskError::Encoding { .. } => false,
                _ => true,
            }
    }

    /// Returns the start of the next try, or None if there is none.
    fn after(&mut self, error: &AskError<E>) -> Option<Deadline> {
        self.failed += 1;
        // After the shutdown no clock runs, and there is no other try.
        if !self.is_tried_again(error) || self.executor().is_terminated() {
            return None;
        }
        let executor = Arc::clone(self.executor());
        let now = executor.now();
        let passed = now.saturating_duration_since(self.began.unwrap_or(now));
        let not_before = error.retry_after();
        let wait = self
            .policy
            .wait(self.failed, passed, not_before, executor.random())?;
        let at = now.checked_add(wait)?;
        Some(Deadline::new(executor, Some(at)))
    }
}

impl<P: Protocol, T, E> Future for Retrying<P, T, E> {
    type Output = Result<T, AskError<E>>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.get_mut();
        loop {
            let error = match &mut this.state {
                State::Before => {
                    this.state = State::Trying(this.try_once());
                    continue;
                }
                State::Waiting(delay) => {
                    let has_exited = ready!(delay.poll(cx));
                    this.state = State::Before;
                    if !has_exited {
                        continue;
                    }
                    // No further attempt, because an open breaker would answer it first.
                    let (message, actor) = (this.ask.make().message(), this.ask.handle.cell());
                    let error = AskError::refused(Refused::Closed, &**actor, message);
                    return Poll::Ready(Err(error.counted(actor).handled(this.maybe_handled)));
                }
                State::Trying(ask) => match ready!(Pin::new(&mut **ask).poll(cx)) {
                    Ok(answer) => {
                        this.request.0.end(true);
                        return Poll::Ready(Ok(answer));
                    }
                    Err(error) => error,
                },
                State::Failed(_) => match std::mem::replace(&mut this.state, State::Before) {
                    State::Failed(error) => error,
                    _ => continue,
                },
            };
            this.maybe_handled |= error.may_have_been_handled();
            match this.after(&error) {
                Some(deadline) => {
                    this.state = State::Waiting(Delay::new(this.ask.handle.cell(), deadline))
                }
                None => return Poll::Ready(Err(error.handled(this.maybe_handled))),
            }
        }
    }
}

impl<P: Protocol, T, E> fmt::Debug for Retrying<P, T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Retrying({}, {} failed)",
            self.ask.handle.label(),
            self.failed
        )
    }
}
