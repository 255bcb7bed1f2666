//! `Context` methods for timers, receive timeouts and time limits.

use std::fmt;
use std::time::{Duration, SystemTime};

use crate::actor::context::Context;
use crate::actor::events::timer_name::{AnyTimerName, IntoTimerName};
use crate::actor::events::timers::TimerKey;
use crate::actor::kinds::durable::not_durable;
use crate::actor::kinds::replicated::not_replicated;
use crate::protocol::Protocol;
use crate::system::System;
use crate::system::clock::Timeout;

impl<P: Protocol> Context<P> {
    /// Runs `future` with a timeout of `limit`. The timeout starts at this call, and follows the
    /// system's clock, which is virtual in a simulation or with a test clock. The returned future
    /// does not borrow the context.
    ///
    /// The timeout is checked after each poll of `future`, so a future that is immediately ready
    /// succeeds even with a timeout of zero. A timeout beyond the clock's range, such as
    /// `Duration::MAX`, never expires. A future that blocks its thread is not interrupted.
    ///
    /// For an ask, prefer [`Ask::timeout`](crate::Ask::timeout), because its error names the actor.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Fetcher { #[reply(usize)] Fetch }
    /// struct FetcherState;
    /// #[handlers]
    /// impl FetcherActor for FetcherState {
    ///     async fn fetch(&mut self, ctx: &mut Context<Fetcher>) -> Result<usize, Failure> {
    ///         // In place of a server that does not answer.
    ///         let answer = std::future::pending::<String>();
    ///         Ok(ctx.timeout(Duration::from_secs(5), answer).await?.len())
    ///     }
    /// }
    ///
    /// // Five seconds of virtual time.
    /// let sim = zctor::sim::Sim::new(1);
    /// let fetcher = Fetcher::spawn(sim.system(), FetcherState);
    /// let error = fetcher.fetch().wait().unwrap_err();
    /// let with_causes = format!("{:#}", Failure::from(error));
    /// assert!(with_causes.ends_with("the time limit of 5s was over"));
    /// ```
    pub fn timeout<F: IntoFuture>(&self, limit: Duration, future: F) -> Timeout<F::IntoFuture> {
        not_replicated!("timeout", timer);
        System::of(&self.cell().system).timeout(limit, future)
    }

    /// Sends `message` to this actor after `delay`. The message does not count against the
    /// mailbox's capacity, and the timer does not keep the actor alive.
    pub fn send_after(&mut self, delay: Duration, message: P) -> TimerKey {
        not_replicated!("send_after", timer);
        if self.effects().is_some() {
            return self.redirect_timer(None, (delay, None), false, message);
        }
        let (cell, own) = self.parts();
        own.timers.after(cell, delay, message, None)
    }

    /// Sends a message to this actor every `period`, starting one period from now. `make` returns
    /// the message.
    ///
    /// The timer fires at multiples of the period after this call, however long the handlers take.
    /// At most one of its messages is pending at a time: if a handler takes longer than a period,
    /// the missed ticks are skipped, so there is never a burst of them.
    ///
    /// # Panics
    /// If `period` is zero.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Clock { #[internal] Tick }
    /// #[derive(Default)]
    /// struct ClockState { ticks: u32 }
    /// #[handlers]
    /// impl ClockActor for ClockState {
    ///     fn on_start(&mut self, ctx: &mut Context<Clock>) {
    ///         ctx.send_every(Duration::from_millis(2), || Clock::Tick);
    ///     }
    ///     fn tick(&mut self, ctx: &mut Context<Clock>) {
    ///         self.ticks += 1;
    ///         if self.ticks == 3 { ctx.stop() }
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let clock = Clock::spawn(&system, ClockState::default());
    /// clock.stopped().wait()?;
    /// # system.shutdown().wait() }
    /// ```
    pub fn send_every(
        &mut self,
        period: Duration,
        make: impl FnMut() -> P + Send + 'static,
    ) -> TimerKey {
        not_replicated!("send_every", timer);
        assert!(!period.is_zero(), "the period of `send_every` is zero");
        if self.effects().is_some() {
            return self.redirect_timer(None, (period, None), true, { make }());
        }
        let (cell, own) = self.parts();
        own.timers.every(cell, period, Box::new(make), None)
    }

    /// Starts the timers that `#[every]` declares.
    #[inline]
    pub(crate) fn start_ticks(&mut self) {
        for tick in P::EVERY {
            let (cell, own) = self.parts();
            own.timers
                .every(cell, tick.period, Box::new(tick.make), None);
        }
    }

    /// Cancels a timer. Its message is not handled after this call, even if it was already pending.
    /// Returns false if the timer had already fired for the last time, or was already cancelled.
    ///
    /// To cancel a future or a stream, use [`abort`](Context::abort).
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Egg { Boil }
    /// struct EggState;
    /// #[handlers]
    /// impl EggActor for EggState {
    ///     fn boil(&mut self, ctx: &mut Context<Egg>) {
    ///         let timer = ctx.send_after(Duration::from_secs(240), Egg::Boil);
    ///         assert!(ctx.cancel(timer));
    ///         assert!(!ctx.cancel(timer));
    ///         ctx.stop();
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// # let egg = Egg::spawn(&system, EggState);
    /// # egg.boil()?;
    /// # assert!(egg.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "cancel_timer")]
    #[doc(alias = "abort")]
    pub fn cancel(&mut self, timer: TimerKey) -> bool {
        not_replicated!("cancel", timer);
        if let (Some(number), Some(effects)) = (timer.number(), self.effects()) {
            return effects.cancel_timer(number);
        }
        self.parts_if_any()
            .is_some_and(|(cell, own)| own.timers.cancel(cell, timer))
    }

    /// Returns the timer with this name, so that you can set, reset or cancel it. Each name has one
    /// timer, so setting it again cancels the earlier timer, even if that timer's message was
    /// already pending. Use it to debounce, for example.
    ///
    /// A name is a `String`, or anything that converts to a [`TimerName`](crate::TimerName): a
    /// `&'static str`, a `u64`, or both. `"save"` and `"save".to_owned()` are the same name.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// /// Saves when there was no key for a while.
    /// #[actor]
    /// enum Editor { Type(char), #[internal] Save }
    /// #[derive(Default)]
    /// struct EditorState { text: String, saved: Option<String> }
    /// #[handlers]
    /// impl EditorActor for EditorState {
    ///     fn r#type(&mut self, value: char, ctx: &mut Context<Editor>) {
    ///         self.text.push(value);
    ///         ctx.timer("save").after(Duration::from_millis(20), Editor::Save);
    ///     }
    ///     fn save(&mut self, ctx: &mut Context<Editor>) {
    ///         assert!(!ctx.timer("save").is_set());
    ///         self.saved = Some(self.text.clone());
    ///         ctx.stop();
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let editor = Editor::spawn(&system, EditorState::default());
    /// "hello".chars().for_each(|letter| editor.r#type(letter).or_drop());
    /// assert!(editor.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    pub fn timer(&mut self, name: impl IntoTimerName) -> NamedTimer<'_, P> {
        not_replicated!("timer", timer);
        NamedTimer {
            name: name.into_any(),
            ctx: self,
        }
    }

    /// Sets an idle timeout: sends a message to this actor when it has handled no message for
    /// `limit`, and again after each further `limit` without a message. `make` returns the message.
    /// For example, the actor of a customer can stop itself when the customer has gone.
    ///
    /// The timeout starts at this call, and starts again whenever a handler returns, including the
    /// handlers of messages from timers and pipes. An actor has one receive timeout, so a second
    /// call replaces the first.
    ///
    /// The message does not count against the mailbox's capacity, and the timeout does not keep the
    /// actor alive.
    ///
    /// # Panics
    /// If `limit` is zero.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Session { Line(String), #[internal] Idle }
    /// struct SessionState;
    /// #[handlers]
    /// impl SessionActor for SessionState {
    ///     fn on_start(&mut self, ctx: &mut Context<Session>) {
    ///         ctx.set_receive_timeout(Duration::from_millis(20), || Session::Idle);
    ///     }
    ///     fn line(&mut self, _value: String) {}
    ///     fn idle(&mut self, ctx: &mut Context<Session>) { ctx.stop() }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let session = Session::spawn(&system, SessionState);
    /// session.line("hello".to_owned()).or_drop(); // it may have timed out already
    /// assert!(session.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    pub fn set_receive_timeout(
        &mut self,
        limit: Duration,
        make: impl FnMut() -> P + Send + 'static,
    ) {
        not_replicated!("set_receive_timeout", timer);
        not_durable!("set_receive_timeout", idle);
        assert!(
            !limit.is_zero(),
            "the limit of `set_receive_timeout` is zero"
        );
        let (cell, own) = self.parts();
        own.timers.set_receive_timeout(cell, limit, Box::new(make));
    }

    /// Cancels the timeout of [`set_receive_timeout`](Context::set_receive_timeout). Returns
    /// false if there was none.
    pub fn clear_receive_timeout(&mut self) -> bool {
        not_replicated!("clear_receive_timeout", timer);
        not_durable!("clear_receive_timeout", idle);
        self.parts_if_any()
            .is_some_and(|(cell, own)| own.timers.clear_receive_timeout(cell))
    }

    /// Passes a timer to the hook, which must be installed.
    fn redirect_timer(
        &mut self,
        name: Option<AnyTimerName>,
        (delay, at): (Duration, Option<SystemTime>),
        repeats: bool,
        message: P,
    ) -> TimerKey {
        let timer = crate::actor::kinds::effects::Timer {
            name: name.map(|name| name.to_string()),
            delay,
            at,
            repeats,
        };
        let now = self.cell().system.executor.now();
        let effects = self.effects().expect("the caller has checked");
        TimerKey::numbered(now, effects.set_timer(timer, message))
    }
}

/// A named timer of an actor: see [`Context::timer`].
#[must_use = "it does nothing until it is set or cancelled"]
pub struct NamedTimer<'a, P: Protocol> {
    name: AnyTimerName,
    ctx: &'a mut Context<P>,
}

impl<P: Protocol> NamedTimer<'_, P> {
    /// Sets the timer like [`Context::send_after`], replacing any earlier timer of this name.
    pub fn after(self, delay: Duration, message: P) -> TimerKey {
        self.once(delay, None, message)
    }

    /// Sets the timer to a wall-clock time, replacing any earlier timer of this name. A time in the
    /// past fires immediately.
    ///
    /// A durable actor stores the time, and in the timer's handler [`Context::time`] is never before
    /// it. Any other actor converts the time to a delay now, so a later change of the clock has no
    /// effect on it.
    #[doc(alias = "cron")]
    #[doc(alias = "schedule")]
    pub fn at(self, time: SystemTime, message: P) -> TimerKey {
        let delay = time.duration_since(self.ctx.time()).unwrap_or_default();
        self.once(delay, Some(time), message)
    }

    fn once(self, delay: Duration, at: Option<SystemTime>, message: P) -> TimerKey {
        if self.ctx.effects().is_some() {
            return self
                .ctx
                .redirect_timer(Some(self.name), (delay, at), false, message);
        }
        let (cell, own) = self.ctx.parts();
        own.timers.after(cell, delay, message, Some(self.name))
    }

    /// Sets the timer like [`Context::send_every`], replacing any earlier timer of this name.
    ///
    /// # Panics
    /// If `period` is zero.
    pub fn every(self, period: Duration, make: impl FnMut() -> P + Send + 'static) -> TimerKey {
        assert!(!period.is_zero(), "the period of `every` is zero");
        if self.ctx.effects().is_some() {
            return self
                .ctx
                .redirect_timer(Some(self.name), (period, None), true, { make }());
        }
        let (cell, own) = self.ctx.parts();
        own.timers
            .every(cell, period, Box::new(make), Some(self.name))
    }

    /// Cancels the timer, even if its message was already pending. Returns false if the timer was
    /// not set.
    pub fn cancel(self) -> bool {
        if let Some(effects) = self.ctx.effects() {
            return effects.cancel_named_timer(&self.name.to_string());
        }
        self.ctx
            .parts_if_any()
            .is_some_and(|(cell, own)| own.timers.cancel_named(cell, &self.name))
    }

    /// Returns whether the timer is set, and has not fired for the last time.
    #[must_use]
    pub fn is_set(self) -> bool {
        if let Some(effects) = self.ctx.effects() {
            return effects.find_timer(&self.name.to_string()).is_some();
        }
        self.ctx
            .parts_if_any()
            .is_some_and(|(_, own)| own.timers.is_set(&self.name))
    }
}

impl<P: Protocol> fmt::Debug for NamedTimer<'_, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "NamedTimer({})", self.name)
    }
}
