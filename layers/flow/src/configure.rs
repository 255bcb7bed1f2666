//! The methods that read guards, and change their settings at run time, for all actors of an enum or for one.

use std::error::Error;
use std::fmt;

use zctor_runtime::internals::{Sealed, SystemInner};
use zctor_runtime::{BreakerSettings, Failure, Handle, Kind, Protocol, Rate, Result, System};

use crate::breaker::{CircuitBreaker, report_rate_without_window};
use crate::guards::group::Groups;
use crate::guards::of_actor::{breaker, row_of, variant_id};
use crate::limiter::RateLimiter;

const NO_LIMIT: &str = "the variant has no `#[limit]`";
const NO_BREAKER: &str = "the variant has no `#[breaker]`";

/// The methods of [`System`] for circuit breakers and rate limits. The prelude imports them.
pub trait SystemGuards: Sealed {
    /// Replaces the rate of a `#[limit]` for all actors of the enum `P` in this system, including the workers
    /// and keys that start later. An actor that has [its own rate](HandleGuards::configure_limit) keeps it.
    ///
    /// The call replaces every number, including a `burst` that you omit, so repeat that with [`Rate::burst`].
    ///
    /// Permits that were used stay used, so no series of reloads admits more than its most generous settings would
    /// alone. Senders that wait keep their order, and get their permits at the new rate.
    ///
    /// # Errors
    /// If the variant has no `#[limit]`, or the rate is [invalid](zctor_runtime::InvalidRate). The old rate then stays.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::flow_control::Rate;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Mailer { #[limit(100, per = "1s", shared)] Deliver(String) }
    /// # struct MailerState;
    /// # #[handlers] impl MailerActor for MailerState { fn deliver(&mut self, _value: String) {} }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// system.configure_limit::<Mailer>(MailerKind::Deliver, Rate::new(1, Duration::from_secs(3600)))?;
    /// let mailers = Mailer::pool(&system, 4, |_| MailerState);
    /// mailers.next().deliver("welcome".into())?;
    /// assert!(mailers.next().deliver("invoice".into()).unwrap_err().is_limited());
    /// # system.shutdown().wait() }
    /// ```
    fn configure_limit<P: Protocol>(&self, message: P::Kind, rate: Rate) -> Result<()>;

    /// Replaces the settings of a `#[breaker]` for all actors of the enum `P` in this system, like
    /// [`configure_limit`](SystemGuards::configure_limit). Of the attribute's options, only `ignore` and `shared` stay.
    /// But settings with a [`rate`](BreakerSettings::rate) and no window keep the attribute's window, and are reported.
    ///
    /// Each breaker keeps its state. An open one admits trial calls when the new recovery time has passed since
    /// it opened. A closed one keeps its failures unless you change its window, and compares them with the new
    /// threshold at the next outcome.
    ///
    /// # Errors
    /// If the variant has no `#[breaker]`, or the settings are [invalid](zctor_runtime::InvalidBreaker). The old
    /// settings then stay.
    fn configure_breaker<P: Protocol>(
        &self,
        message: P::Kind,
        settings: BreakerSettings,
    ) -> Result<()>;
}

impl SystemGuards for System {
    fn configure_limit<P: Protocol>(&self, message: P::Kind, rate: Rate) -> Result<()> {
        let (system, variant) = (self.inner(), &P::VARIANTS[message.index()]);
        if variant.limit().is_none() {
            return Err(refused::<P>(message, NO_LIMIT));
        }
        rate.check().map_err(|error| refused::<P>(message, error))?;
        let id = variant_id::<P>(message);
        let group = system.extensions.get::<Groups<RateLimiter>>().of(
            id,
            rate,
            variant.shares_limit,
            &system.executor,
        );
        group.configure(rate);
        Ok(())
    }

    fn configure_breaker<P: Protocol>(
        &self,
        message: P::Kind,
        settings: BreakerSettings,
    ) -> Result<()> {
        let (system, variant) = (self.inner(), &P::VARIANTS[message.index()]);
        let settings = checked::<P>(system, message, settings)?;
        let id = variant_id::<P>(message);
        let group = system.extensions.get::<Groups<CircuitBreaker>>().of(
            id,
            settings,
            variant.shares_breaker,
            &system.executor,
        );
        group.configure(settings);
        Ok(())
    }
}

/// The methods of [`Handle`] for circuit breakers and rate limits. The prelude imports them.
pub trait HandleGuards<P: Protocol>: Sealed {
    /// Returns the circuit breaker of a variant with `#[breaker]`, or `None` for other variants.
    /// Use it to inspect the breaker, or to open or close it manually. All handles of this actor
    /// share the breaker, and it survives restarts.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::CircuitState;
    ///
    /// #[actor]
    /// enum Oracle {
    ///     #[reply(u32)]
    ///     #[breaker(failures = 3)]
    ///     Answer,
    /// }
    /// struct OracleState;
    /// #[handlers]
    /// impl OracleActor for OracleState { fn answer(&self) -> u32 { 42 } }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let oracle = Oracle::spawn(&system, OracleState);
    /// let breaker = oracle.breaker(OracleKind::Answer).expect("it has one");
    /// breaker.force_open();
    /// assert!(oracle.answer().wait().unwrap_err().is_circuit_open());
    /// breaker.force_close();
    /// assert_eq!(oracle.answer().wait()?, 42);
    /// assert_eq!(breaker.state(), CircuitState::Closed);
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    fn breaker(&self, message: P::Kind) -> Option<CircuitBreaker>;

    /// Returns the rate limiter of a variant with `#[limit]`, or `None` for other variants. All
    /// handles of this actor share the limiter, and with `shared` so do all actors of its enum.
    #[must_use]
    fn limiter(&self, message: P::Kind) -> Option<RateLimiter>;

    /// Gives this actor its own rate for a `#[limit]`, which [`System::configure_limit`](SystemGuards::configure_limit) no longer changes.
    ///
    /// The rate survives restarts. A keyed actor can lose it once it has stopped and no handle of it is left, so
    /// set it in `on_start`, through `ctx.handle()`. For an actor on another node, it applies only to the
    /// messages from this node.
    ///
    /// # Errors
    /// If the variant has no `#[limit]`, the limit is `shared`, or the rate is [invalid](zctor_runtime::InvalidRate).
    fn configure_limit(&self, message: P::Kind, rate: Rate) -> Result<()>;

    /// Gives this actor its own settings for a `#[breaker]`, which [`System::configure_breaker`](SystemGuards::configure_breaker) no longer changes.
    /// They last as long as a rate from [`configure_limit`](HandleGuards::configure_limit).
    ///
    /// # Errors
    /// If the variant has no `#[breaker]`, the breaker is `shared`, or the settings are [invalid](zctor_runtime::InvalidBreaker).
    fn configure_breaker(&self, message: P::Kind, settings: BreakerSettings) -> Result<()>;
}

impl<P: Protocol> HandleGuards<P> for Handle<P> {
    fn breaker(&self, message: P::Kind) -> Option<CircuitBreaker> {
        breaker(self.cell(), message).cloned()
    }

    fn limiter(&self, message: P::Kind) -> Option<RateLimiter> {
        let limit = row_of(self.cell(), message).limit.as_ref()?;
        Some(limit.member.guard.clone())
    }

    fn configure_limit(&self, message: P::Kind, rate: Rate) -> Result<()> {
        let limit = row_of(self.cell(), message).limit.as_ref();
        let limiter = &limit.ok_or_else(|| refused::<P>(message, NO_LIMIT))?.member;
        if limiter.is_shared() {
            let advice =
                "its limit is `shared`, so change it for all actors with `System::configure_limit`";
            return Err(refused::<P>(message, advice));
        }
        rate.check().map_err(|error| refused::<P>(message, error))?;
        limiter.configure(rate);
        Ok(())
    }

    fn configure_breaker(&self, message: P::Kind, settings: BreakerSettings) -> Result<()> {
        let breaker = row_of(self.cell(), message).breaker.as_ref();
        let breaker = breaker.ok_or_else(|| refused::<P>(message, NO_BREAKER))?;
        if breaker.is_shared() {
            let advice = "its breaker is `shared`, so change it for all actors with `System::configure_breaker`";
            return Err(refused::<P>(message, advice));
        }
        breaker.configure(checked::<P>(&self.cell().system, message, settings)?);
        Ok(())
    }
}

/// Returns the settings that a breaker gets. A rate without a window is no error, because that would stop a program
/// at its start that has run with an earlier version.
fn checked<P: Protocol>(
    system: &SystemInner,
    message: P::Kind,
    settings: BreakerSettings,
) -> Result<BreakerSettings> {
    let declared = P::VARIANTS[message.index()].breaker();
    let declared = declared.ok_or_else(|| refused::<P>(message, NO_BREAKER))?;
    settings
        .check()
        .map_err(|error| refused::<P>(message, error))?;
    if !settings.lacks_window() {
        return Ok(settings);
    }
    let breaker = format!("the breaker of `{}::{}`", P::NAME, message.name());
    report_rate_without_window(system, &breaker, declared.window.is_some());
    Ok(settings.with_window_of(&declared))
}

fn refused<P: Protocol>(message: P::Kind, cause: impl Into<Failure>) -> Failure {
    Failure::from(NotConfigured {
        actor: P::NAME,
        message: message.name(),
        cause: cause.into(),
    })
}

#[derive(Debug)]
struct NotConfigured {
    actor: &'static str,
    message: &'static str,
    cause: Failure,
}

impl fmt::Display for NotConfigured {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let NotConfigured {
            actor,
            message,
            cause,
        } = self;
        write!(f, "cannot configure `{actor}::{message}`: {cause}")
    }
}

impl Error for NotConfigured {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(self.cause.as_error())
    }
}
