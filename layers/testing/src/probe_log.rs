//! The messages of a probe, and the behavior of its actor, which keeps them.

use std::any::{Any, type_name};
use std::collections::VecDeque;
use std::fmt::{self, Write};
use std::future::poll_fn;
use std::sync::Arc;
use std::time::Duration;

use zctor_executor::util::platform::Instant;
use zctor_kinds::internals::Waitable;
use zctor_runtime::internals::{
    AnyChild, AnyDelivery, AnyPort, Behavior, Counters, Delivery, FactoryCall, FailedForward,
    Fault, HookFuture, MessageEnd, PortSlot, Refused, tell,
};
use zctor_runtime::{
    ActorLabel, AskError, Context, Failure, Handle, HandledBy, Kind, Protocol, TellError,
};

/// The messages that a probe has received.
pub(crate) struct Log<P: Protocol> {
    began: Instant,
    /// All messages that have come.
    seen: Vec<Seen<P::Kind>>,
    /// The messages that the test has not taken yet, each with its index in `seen`.
    waiting: VecDeque<(usize, Got<P>)>,
    pub(crate) forward: Option<Forward<P>>,
    closed: bool,
}

struct Seen<K> {
    kind: K,
    at: Duration,
    status: &'static str,
}

/// The actor that messages are forwarded to. With a function that copies messages, the probe keeps
/// copies.
pub(crate) type Forward<P> = (Handle<P>, Option<fn(&P) -> P>);

/// The message that a test waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wanted<K> {
    /// The next message.
    Any,
    /// The next message, which must be of this kind.
    Next(K),
    /// The next message of this kind, after others.
    First(K),
}

/// Only this many messages are listed in an error.
const LISTED: usize = 50;

impl<P: Protocol> Log<P> {
    pub(crate) fn new(now: Instant) -> Log<P> {
        Log {
            began: now,
            seen: Vec::new(),
            waiting: VecDeque::new(),
            forward: None,
            closed: false,
        }
    }

    fn add(&mut self, kind: P::Kind, got: Option<Got<P>>, at: Duration) {
        let status = match got {
            Some(_) => "not taken yet",
            None => "passed on",
        };
        self.waiting.extend(got.map(|got| (self.seen.len(), got)));
        self.seen.push(Seen { kind, at, status });
    }

    /// Takes a message. None if it has not come yet.
    ///
    /// # Errors
    /// The name of the next message, if that must be of another kind.
    pub(crate) fn take(&mut self, wanted: Wanted<P::Kind>) -> Option<Result<Got<P>, &'static str>> {
        let next = self.next()?;
        let position = match wanted {
            Wanted::Next(kind) if kind != next => return Some(Err(next.name())),
            Wanted::Any | Wanted::Next(_) => 0,
            Wanted::First(kind) => self.waiting.iter().position(|(_, got)| got.kind == kind)?,
        };
        let (index, got) = self.waiting.remove(position)?;
        self.seen[index].status = "taken";
        Some(Ok(got))
    }

    /// Returns the kind of the next message.
    pub(crate) fn next(&self) -> Option<P::Kind> {
        Some(self.waiting.front()?.1.kind)
    }

    pub(crate) fn kinds(&self) -> Vec<P::Kind> {
        self.seen.iter().map(|seen| seen.kind).collect()
    }

    /// Keeps no more messages. Returns all that is to be dropped without the lock.
    pub(crate) fn close(&mut self) -> impl Sized + use<P> {
        self.closed = true;
        (std::mem::take(&mut self.waiting), self.forward.take())
    }

    /// Lists the messages that have come.
    pub(crate) fn describe(&self) -> String {
        if self.seen.is_empty() {
            return "nothing has come at all".to_owned();
        }
        let mut text = "what has come, since the probe was made:".to_owned();
        let skipped = self.seen.len().saturating_sub(LISTED);
        if skipped > 0 {
            let _ = write!(text, "\n  ({skipped} earlier ones)");
        }
        for Seen { kind, at, status } in &self.seen[skipped..] {
            let _ = write!(text, "\n  `{}` after {at:?}, {status}", kind.name());
        }
        text
    }
}

/// The behavior of a probe, which adds each message to its log.
pub(crate) struct ProbeBehavior<P: Protocol>(pub(crate) Arc<Waitable<Log<P>>>);

/// Like [`ProbeBehavior`], but of a supervisor. `state` makes its children.
pub(crate) struct SupervisorProbe<P: Protocol, S> {
    pub(crate) probe: ProbeBehavior<P>,
    pub(crate) state: S,
}

impl<P, S> Behavior<P> for SupervisorProbe<P, S>
where
    P: HandledBy<S>,
    S: Send + 'static,
{
    const WHOLE: bool = true;

    fn child(&mut self, call: FactoryCall<P>) -> AnyChild {
        call.on(&mut self.state)
    }

    fn dispatch<'a>(
        &'a mut self,
        envelope: P::Envelope,
        ctx: &'a mut Context<P>,
        counters: Counters<'a>,
    ) -> impl HookFuture + 'a {
        self.probe.dispatch(envelope, ctx, counters)
    }
}

impl<P: Protocol> Behavior<P> for ProbeBehavior<P> {
    const WHOLE: bool = true;
    const SUPERVISES: bool = false;

    async fn dispatch(
        &mut self,
        mut envelope: P::Envelope,
        ctx: &mut Context<P>,
        _: Counters<'_>,
    ) -> Result<(), Failure> {
        let scope = ctx.cell().message_scope(&mut envelope);
        zctor_trace::scoped!(scope, polls self.keep(envelope, ctx)).await
    }
}

impl<P: Protocol> ProbeBehavior<P> {
    /// Adds a message to the log, and forwards it if the probe is a spy.
    async fn keep(&mut self, envelope: P::Envelope, ctx: &mut Context<P>) -> Result<(), Failure> {
        let Some(mut delivery) = self.receive(envelope, ctx) else {
            return Ok(());
        };
        let queued = poll_fn(|cx| delivery.queue(cx, None)).await;
        if let (Err(refused), Some(envelope)) = (queued, delivery.take()) {
            let fault = match refused {
                Refused::Closed => Fault::Stopped,
                _ => Fault::Full,
            };
            let (mut port, message) = (PortSlot::default(), P::kind(&envelope).name());
            let envelope = P::open_with(envelope, &mut port).seal();
            ctx.cell().discard(envelope, fault);
            if let Some(port) = port.0 {
                let error: AskError = AskError::refused(refused, delivery.actor(), message);
                port.fail_forward(FailedForward {
                    fault: Some(fault),
                    error: error.into(),
                });
            }
        }
        Ok(())
    }

    /// Adds a message to the log. Returns it if it is to be forwarded.
    fn receive(&self, envelope: P::Envelope, ctx: &Context<P>) -> Option<Delivery<P>> {
        let kind = P::kind(&envelope);
        let (began, forward, closed) = self
            .0
            .with(|log| (log.began, log.forward.clone(), log.closed));
        if closed {
            ctx.cell().discard(envelope, Fault::Stopped);
            return None;
        }
        let at = ctx
            .cell()
            .system
            .executor
            .now()
            .saturating_duration_since(began);
        if let Some((to, None)) = forward {
            self.0.change(|log| log.add(kind, None, at));
            return Some(Delivery::new(&to, envelope));
        }
        let mut port = PortSlot::default();
        let mut message = P::open_with(envelope, &mut port);
        // Every actor skips a withdrawn ask.
        if port.0.as_ref().is_some_and(|port| port.is_withdrawn()) {
            ctx.cell()
                .count_end(ctx.cell().place_name(), MessageEnd::Skipped);
            return None;
        }
        let mut delivery = None;
        if let Some((to, Some(copy))) = forward {
            let copied = copy(&message);
            let original = std::mem::replace(&mut message, copied);
            delivery = Some(Delivery::new(&to, original.seal_with(&mut port)));
        }
        let got = Got {
            message,
            kind,
            port,
            at,
            by: ctx.cell().label(),
            passed_on: delivery.is_some(),
        };
        self.0.change(|log| log.add(kind, Some(got), at));
        delivery
    }
}

/// A message that a [`Probe`](crate::test_kit::Probe) has received, with the
/// reply channel of its sender if it is an ask.
///
/// If it is dropped without an answer, the caller of an ask gets
/// [`AskError::NoReply`].
///
/// ```
/// use zctor::prelude::*;
/// use zctor::sim::Sim;
/// use zctor::test::Probe;
///
/// #[derive(Debug, PartialEq)]
/// #[actor]
/// enum Bank { Deposit(u32), #[reply(u32, error = String)] Withdraw(u32) }
///
/// let sim = Sim::new(1);
/// let probe = Probe::<Bank>::new(sim.system());
/// let bank = probe.handle();
///
/// bank.deposit(5).unwrap();
/// assert_eq!(probe.expect(BankKind::Deposit).wait().message(), &Bank::Deposit(5));
///
/// let taken = bank.withdraw(3).send();
/// probe.expect(BankKind::Withdraw).wait().reply(2u32);
/// assert_eq!(taken.wait().unwrap(), 2);
///
/// let refused = bank.withdraw(9).send();
/// probe.next().wait().fail("no money".to_owned());
/// assert!(matches!(refused.wait(), Err(AskError::Failed(why)) if why == "no money"));
/// ```
#[doc(alias = "Received")]
#[doc(alias = "ReceivedMessage")]
#[must_use = "dropped, the caller of an ask gets `NoReply`"]
pub struct Got<P: Protocol> {
    pub(crate) message: P,
    pub(crate) kind: P::Kind,
    pub(crate) port: PortSlot,
    pub(crate) at: Duration,
    pub(crate) by: ActorLabel,
    /// This is a copy, and the message itself was forwarded to another actor.
    pub(crate) passed_on: bool,
}

impl<P: Protocol> Got<P> {
    /// Returns the message.
    #[must_use]
    pub fn message(&self) -> &P {
        &self.message
    }

    /// Takes the message out. The caller of an ask gets
    /// [`AskError::NoReply`].
    #[must_use]
    pub fn into_message(self) -> P {
        self.message
    }

    /// Returns the kind of the message.
    #[must_use]
    pub fn kind(&self) -> P::Kind {
        self.kind
    }

    /// Returns when the probe received the message, as the time since the probe was spawned, by the
    /// clock of the probe's system.
    #[must_use]
    pub fn at(&self) -> Duration {
        self.at
    }

    /// Returns true if the message is an ask whose caller is still waiting for the reply.
    #[must_use]
    pub fn is_awaited(&self) -> bool {
        self.port.0.as_ref().is_some_and(|port| port.is_awaited())
    }

    /// Answers the ask. If its caller has stopped waiting, or the message was sent as a tell, the
    /// value is dropped.
    ///
    /// # Panics
    /// If the message is not an ask, or its reply has another type. The panic message names the
    /// actor, the message and both types. A number without a suffix is an `i32`, so write
    /// `reply(2u32)`.
    #[track_caller]
    pub fn reply<T: Any + Send>(self, value: T) {
        let (text, port) = self.port("answered");
        if let Err(port) = port.answer(Box::new(value)) {
            let (wanted, found) = (port.reply_type(), type_name::<T>());
            panic!("{text} was answered with a `{found}`, and its reply is a `{wanted}`");
        }
    }

    /// Answers the ask with the error of its `#[reply(T, error = E)]`: the
    /// caller gets [`AskError::Failed`](zctor_runtime::AskError::Failed).
    ///
    /// # Panics
    /// If the message is not an ask, or its variant declares no error or an error of another type.
    #[track_caller]
    pub fn fail<E: Any + Send>(self, error: E) {
        let (text, port) = self.port("failed");
        if let Err(port) = port.fail(Box::new(error)) {
            let found = type_name::<E>();
            let why = match port.error_type() {
                Some(wanted) => format!("its error is a `{wanted}`"),
                None => "its `#[reply]` has no `error`".to_owned(),
            };
            panic!("{text} was failed with a `{found}`, and {why}");
        }
    }

    /// Forwards the message to another actor of the protocol, with the reply channel of its sender.
    /// It does not wait for a free slot in the mailbox.
    ///
    /// # Errors
    /// If the actor `to` has exited or its mailbox is full. The error contains the message, and the
    /// message's caller gets [`AskError::NoReply`].
    ///
    /// # Panics
    /// If the message was forwarded by [`Probe::spy`](crate::test_kit::Probe::spy)
    /// already.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    /// use zctor::test::Probe;
    ///
    /// #[actor] enum Oracle { #[reply(u32)] Answer }
    /// struct OracleState;
    /// #[handlers] impl OracleActor for OracleState { fn answer(&self) -> u32 { 42 } }
    ///
    /// let sim = Sim::new(1);
    /// let oracle = Oracle::spawn(sim.system(), OracleState);
    /// let probe = Probe::<Oracle>::new(sim.system());
    /// let answer = probe.handle().answer().send();
    /// probe.next().wait().forward(&oracle).unwrap();
    /// assert_eq!(answer.wait().unwrap(), 42);
    /// ```
    #[track_caller]
    pub fn forward(mut self, to: &Handle<P>) -> Result<(), TellError<P>> {
        assert!(!self.passed_on, "{} was passed on already", self.text());
        tell(to, self.message.seal_with(&mut self.port))
    }

    fn text(&self) -> String {
        format!(
            "`{}::{}` of the probe {}",
            P::NAME,
            self.kind.name(),
            self.by
        )
    }

    #[track_caller]
    fn port(self, done: &str) -> (String, Box<dyn AnyPort>) {
        let text = self.text();
        assert!(
            !self.passed_on,
            "{text} was {done}, and had been passed on before"
        );
        match self.port.0 {
            Some(port) => (text, port),
            None => panic!("{text} was {done}, and it is no ask"),
        }
    }
}

impl<P: Protocol + fmt::Debug> fmt::Debug for Got<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Got")
            .field("message", &self.message)
            .field("at", &self.at)
            .field("awaited", &self.is_awaited())
            .finish_non_exhaustive()
    }
}
